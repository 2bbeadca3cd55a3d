// Package toolong recognizes the errors with which providers refuse a conversation for its length.
// It ignores what an error quotes, because a wrong verdict cuts the history for good.
package toolong

import (
	"errors"
	"regexp"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/quotes"
)

// ErrUnexplained matches, with [errors.Is], the error of a model whose server has refused a request
// for a cause that is not recognized. The length may be that cause, so a shorter request is worth
// a try.
var ErrUnexplained = errors.New("the server has refused the request")

// "Too many tokens" and "token limit" alone are missing on purpose: limits per minute say so too.
var wordings = regexp.MustCompile(`(?i)context[_ ](length|size|window|limit|overflow)|` +
	`(prompt|input) (is )?too long|(prompt|input) token count.*exceeds|` +
	`max(imum)? (prompt|model|input|allowed input) length|prompt exceeds max length|` +
	`input tokens exceed the configured limit|range of input length|exceeded model token limit|` +
	`.inputs. (tokens \+ .max_new_tokens|must have less than)|` +
	`no user query found in messages|` + // Ollama has dropped the user's message to make room
	`reduce the length of the messages|too many total text bytes|` + sizeWordings.String())

// sizeWordings are those of HTTP and Anthropic, of Gemini and OpenAI, and of Vertex and Bedrock.
var sizeWordings = regexp.MustCompile(`(?i)(request|entity|payload)[_ ]too[_ ]large|` +
	`request payload size exceeds|total image size.*exceeds|` +
	`message size \(\d+ bytes\) exceeds|'body' failed to satisfy.*length less than`)

// Match reports whether the text of an error says that the conversation is too long.
func Match(text string) bool { return wordings.MatchString(quotes.OwnWords(text)) }

// MatchSize reports whether the text of an error objects to the bytes of a request, not to its tokens.
// OpenAI and Groq also call a request too large if it exceeds their limit of tokens per minute.
func MatchSize(text string) bool {
	own := quotes.OwnWords(text)
	return sizeWordings.MatchString(own) && !strings.Contains(strings.ToLower(own), "token")
}
