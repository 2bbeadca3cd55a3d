package openai

import (
	"cmp"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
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
	uncopied := map[content]int{}  // calls less copies; a gateway can send several copies of one
	for _, c := range calls {
		key := content{c.id, c.name, inOneSpelling(c.arguments.String())}
		original := streamed[key]
		if original != nil && c.id != "" && c.mayEcho(original) {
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
func (c *call) cameWhole() bool {
	inLaterPieces := c.arguments.String()[c.inFirstPiece:]
	return c.inFirstPiece > 0 && strings.TrimSpace(inLaterPieces) == ""
}

// mayEcho reports whether c has come in the way in which a copy of a streamed call does.
func (c *call) mayEcho(streamed *call) bool {
	if c.arguments.Len() == 0 {
		return c.pieces < streamed.pieces
	}
	return c.cameWhole()
}

// inOneSpelling undoes what a gateway changes if it decodes arguments and encodes them again.
func inOneSpelling(arguments string) string {
	value := jsontext.Value(cmp.Or(arguments, "{}"))
	exactIntegers := jsontext.CanonicalizeRawInts(false)
	_ = value.Canonicalize(exactIntegers) // invalid JSON stays as it is
	return string(value)
}
