package link

import (
	"cmp"
	"fmt"

	"github.com/go-json-experiment/json"
	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
)

// An Outcome says what has become of a request that has no usable response.
type Outcome string

const (
	NotRun  Outcome = "not run" // it was not sent, or the server has refused it
	Ran     Outcome = "ran"     // the server has finished it
	Unknown Outcome = "unknown" // the server may still work on it
)

// Codes of JSON-RPC errors.
const (
	CodeParse          = -32700
	CodeInvalid        = -32600
	codeNoMethod       = -32601
	codeFailed         = -32603
	codeHeaderMismatch = -32020
	codeUnknownOutcome = -31000
)

// A Failure is an error with which keywave answers in place of the server. It travels in the data
// of the JSON-RPC error, so that no layer has to read another's text.
type Failure struct {
	Outcome Outcome `json:"outcome"`
	Cause   string  `json:"cause"`
	Status  int     `json:"status,omitzero"` // of HTTP
	Code    int     `json:"-"`               // 0: the usual one for the Outcome
}

func failed(outcome Outcome, cause error) *Failure {
	return &Failure{Outcome: outcome, Cause: cause.Error()}
}

func (f *Failure) Error() string {
	switch {
	case f.Outcome == NotRun && f.Status != 0:
		return f.Cause + " (the server has not run the request)"
	case f.Outcome == NotRun:
		return "the request was not sent: " + f.Cause
	case f.Outcome == Ran:
		return "the call has run, but " + f.Cause
	}
	return "the request has no answer, and may have had an effect: " + f.Cause
}

// Wire returns the JSON-RPC error.
func (f *Failure) Wire() *jsonrpc.Error {
	code := codeFailed
	if f.Outcome == Unknown {
		code = codeUnknownOutcome
	}
	data, _ := json.Marshal(map[string]*Failure{"keywave": f}, lenient)
	return &jsonrpc.Error{Code: int64(cmp.Or(f.Code, code)), Message: "keywave: " + f.Error(), Data: data}
}

// Line returns the response to the request with an id.
func (f *Failure) Line(id string) []byte {
	wire, _ := json.Marshal(f.Wire(), lenient)
	return fmt.Appendf(nil, `{"jsonrpc":"2.0","id":%s,"error":%s}`+"\n", id, wire)
}

// FailureIn returns the Failure in the data of a JSON-RPC error, or nil for a server's own error.
func FailureIn(data []byte) *Failure { return Member[*Failure](data, "keywave") }

// RepeatedID refuses a request with the id of an open one. The response to one of them would end
// the other.
func RepeatedID() *Failure {
	const cause = "an earlier request with the same id has no response yet"
	return &Failure{Outcome: NotRun, Cause: cause, Code: CodeInvalid}
}

// MaxWaiting is how many bytes the waiting calls of a client can have together.
const MaxWaiting = 128 << 20

// TooMuchWaiting refuses a call that would exceed [MaxWaiting].
func TooMuchWaiting() *Failure {
	cause := fmt.Sprintf("the calls that wait are larger than %d MB", MaxWaiting>>20)
	return &Failure{Outcome: NotRun, Cause: cause, Code: CodeInvalid}
}

// TooManyRequests refuses a request of a client that is at its limit.
func TooManyRequests(limit int) *Failure {
	cause := fmt.Sprintf("%d requests have no response yet", limit)
	return &Failure{Outcome: NotRun, Cause: cause, Code: CodeInvalid}
}
