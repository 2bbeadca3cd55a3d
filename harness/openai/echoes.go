package openai

import (
	"cmp"
	"encoding/json"
	"strings"
)

// withoutEchoes leaves out the copies that some gateways add to a stream: after the pieces of each
// call, they send it again in one piece, with the same id.
//
// The id alone cannot tell, because some servers give all calls the same one. But if the model
// repeats a call, both usually arrive in the same way, and the other calls with that id have no copy.
func withoutEchoes(calls []*call) []*call {
	type content struct{ id, name, arguments string }
	streamed := map[content]*call{}
	originals := map[*call]*call{} // by their copies
	uncopied := map[content]int{}
	for _, c := range calls {
		key := content{c.id, c.name, inOneSpelling(c.arguments.String())}
		original := streamed[key]
		if original != nil && c.id != "" && c.cameWhole() {
			originals[c] = original
			uncopied[key]--
			continue
		}
		uncopied[key]++
		if !c.cameWhole() {
			streamed[key] = c
		}
	}

	lacksCopies := map[string]bool{} // by id
	for key, n := range uncopied {
		if n > 0 {
			lacksCopies[key.id] = true
		}
	}
	var kept []*call
	for _, c := range calls {
		original := originals[c]
		switch {
		case original == nil || lacksCopies[c.id]:
			kept = append(kept, c)
		case original.extra == nil: // a signature can come with the copy alone
			original.extra = c.extra
		}
	}
	return kept
}

// cameWhole reports whether the call has arguments, and its first piece had all of them.
func (c *call) cameWhole() bool { return c.inFirstPiece > 0 && c.inFirstPiece == c.arguments.Len() }

// inOneSpelling undoes what a gateway changes if it decodes arguments and encodes them again.
func inOneSpelling(arguments string) string {
	if !json.Valid([]byte(arguments)) {
		return cmp.Or(arguments, "{}")
	}
	decoder := json.NewDecoder(strings.NewReader(arguments))
	decoder.UseNumber()
	var value any
	_ = decoder.Decode(&value)        // it is valid
	encoded, _ := json.Marshal(value) // it came from JSON
	return string(encoded)
}
