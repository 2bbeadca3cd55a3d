package link

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"regexp"
	"strconv"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
)

// The SDK rounds some ids, and cannot read Python's NaN and Infinity. A Transport gives it a
// stand-in for such a number, and every Transport writes the number in place of its stand-in. A
// stand-in contains its number, so nothing has to be remembered.
var (
	standInMark = rand.Text() // no peer's text has it
	standIns    = regexp.MustCompile(
		`"` + standInMark + `([-+.\de]+)"|\{"` + standInMark + `":"(NaN|-?Infinity)"\}`)
)

// HasStandIn reports whether JSON has a value that only a [Transport] can write correctly.
func HasStandIn(data []byte) bool { return bytes.Contains(data, []byte(standInMark)) }

func restoreNumbers(line []byte) []byte {
	if !HasStandIn(line) {
		return line
	}
	return standIns.ReplaceAll(line, []byte("$1$2"))
}

// maxNaN bounds the growth of a call, because a stand-in is twelve times as long as NaN.
const maxNaN = 100_000

// protectNaN uses objects as stand-ins, so that no rule takes one for a path or a key. A line with
// more than maxNaN of these numbers stays invalid.
func protectNaN(line []byte) []byte {
	count := 0
	return replaceNaN(line, func(number []byte) []byte {
		count++
		if count > maxNaN {
			return number
		}
		return fmt.Appendf(nil, `{"%s":"%s"}`, standInMark, number)
	})
}

// protectParams returns the params for the SDK. It reports false for a call with too many NaN.
func protectParams(m Message) (params []byte, usable bool) {
	if m.IsCall() && m.hasNaN { // null in place of NaN would make it another call
		params = Raw(protectNaN(m.Line), "params")
		return params, params != nil
	}
	cancelled := m.Cancels()
	if wouldBeRounded(cancelled) {
		return fmt.Appendf(nil, `{"requestId":"%s%s"}`, standInMark, cancelled), true
	}
	return m.Params, true
}

// protectID keeps the SDK from answering, cancelling or ending one request in place of another.
func protectID(id string) jsonrpc.ID {
	value := Member[any]([]byte(id)) // nil, a string or a float64
	if wouldBeRounded(id) {
		value = standInMark + id
	}
	protected, _ := jsonrpc.MakeID(value)
	return protected
}

// wouldBeRounded reports whether an id changes on the SDK's way through float64 to int64.
func wouldBeRounded(id string) bool {
	if id == "" || id[0] == '"' {
		return false
	}
	number, _ := strconv.ParseFloat(id, 64)
	return strconv.FormatInt(int64(number), 10) != id
}
