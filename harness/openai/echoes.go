package openai

import (
	"cmp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// withoutEchoes leaves out the copies that some gateways add to a stream: after the pieces of each
// call, they send it again in one piece, with the same id.
//
// The id alone cannot tell, because some servers give all calls the same one. But if the model
// repeats a call, both usually arrive in the same way, and the other calls with that id have no copy.
func withoutEchoes(calls []*call) []*call {
	byID := map[string][]*call{}
	for _, c := range calls {
		if c.id != "" {
			byID[c.id] = append(byID[c.id], c)
		}
	}
	isEcho := map[*call]bool{}
	for _, sameID := range byID {
		for _, e := range echoesAmong(sameID) {
			isEcho[e.copy] = true
			if e.original.extra == nil { // a signature can come with the copy alone
				e.original.extra = e.copy.extra
			}
			if e.original.fields == nil {
				e.original.fields = e.copy.fields
			}
		}
	}
	return slices.DeleteFunc(calls, func(c *call) bool { return isEcho[c] })
}

type echo struct{ original, copy *call }

// echoesAmong returns the echoes among calls that have one id. It returns none unless each of the
// other calls has a copy.
func echoesAmong(calls []*call) []echo {
	type content struct{ name, arguments string }
	streamed := map[content]*call{}
	missingCopies := map[content]int{} // negative if a gateway has sent several copies of one call
	var echoes []echo
	for _, c := range calls {
		key := content{c.name, inOneSpelling(c.arguments.String())}
		original := streamed[key]
		if original != nil && c.mayEcho(original) {
			echoes = append(echoes, echo{original: original, copy: c})
			missingCopies[key]--
			continue
		}
		missingCopies[key]++
		if !c.cameWhole() {
			streamed[key] = c
		}
	}
	for _, missing := range missingCopies {
		if missing > 0 {
			return nil
		}
	}
	return echoes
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
