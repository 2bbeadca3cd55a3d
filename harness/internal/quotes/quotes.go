// Package quotes tells what a server says in an error from what it only repeats. A quoted call or
// thought can be about anything, including context windows and unpaid bills.
package quotes

import "regexp"

// UnreadableCall is a pattern for the words with which llama.cpp, Ollama and Groq say that they
// cannot parse a call of the model. The call can follow them.
const UnreadableCall = `pars(e|ing) (tool.call|input at pos)|tool.call parsing`

// start matches the words that introduce a quote. The name of a member can be in JSON or in
// Python's notation, and each proxy adds backslashes to it. The comma before it is required,
// because OpenAI's "Invalid 'input': " introduces its own words.
var start = regexp.MustCompile(`(?i)` + UnreadableCall +
	`|tool call validation failed` + // Groq, before the names of wrong arguments
	`|, value: |input_value=` + // validators, about a value of the request
	`|,\s*\\*['"](input|failed_generation)\\*['"]:`) // members in the errors of Pydantic and Groq

// OwnWords returns the text of an error up to its first quote. It drops all the rest, because
// servers do not mark reliably where a quote ends.
func OwnWords(text string) string {
	found := start.FindStringIndex(text)
	if found == nil {
		return text
	}
	return text[:found[0]]
}
