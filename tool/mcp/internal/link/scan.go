package link

import (
	"bytes"
	"iter"

	"github.com/go-json-experiment/json/jsontext"
)

// The functions in this file read JSON token by token. Decoded, a message that is full of {} would
// take 50 times its size.

// maxValues bounds the JSON that is decoded.
const maxValues = 1_000_000

func tooManyValues(data []byte) bool { return HasMoreValues(data, maxValues) }

// HasMoreValues reports whether JSON has more than limit values, at any depth. The name of a member
// counts as a value.
func HasMoreValues(data []byte, limit int) bool {
	if len(data) <= limit {
		return false
	}
	decoder := jsontext.NewDecoder(bytes.NewBuffer(data), lenient)
	for count := 0; count <= limit; {
		token, err := decoder.ReadToken()
		if err != nil {
			return false
		}
		if token.Kind() != '}' && token.Kind() != ']' {
			count++
		}
	}
	return true
}

// Texts returns the strings in JSON, each with the name of the nearest member. It ends at the first
// error.
func Texts(data []byte) iter.Seq2[string, string] {
	return func(yield func(name, text string) bool) {
		decoder := jsontext.NewDecoder(bytes.NewBuffer(data), lenient)
		names := []string{""} // the nearest one at each depth
		for {
			token, err := decoder.ReadToken()
			if err != nil {
				return
			}
			depth := decoder.StackDepth()
			container, read := decoder.StackIndex(depth)
			switch kind := token.Kind(); {
			case kind == '{' || kind == '[':
				names = append(names[:depth], names[depth-1])
			case kind != '"':
			case container == '{' && read%2 == 1:
				names[depth] = token.String()
			default:
				if !yield(names[depth], token.String()) {
					return
				}
			}
		}
	}
}
