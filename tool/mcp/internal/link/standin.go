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

// protectIDs keeps the SDK from answering or cancelling one request in place of another.
func protectIDs(request *jsonrpc.Request, m Message) {
	if wouldBeRounded(m.ID) {
		request.ID, _ = jsonrpc.MakeID(standInMark + m.ID)
	}
	cancelled := m.Cancels()
	if wouldBeRounded(cancelled) {
		request.Params = fmt.Appendf(nil, `{"requestId":"%s%s"}`, standInMark, cancelled)
	}
}

// wouldBeRounded reports whether an id changes on the SDK's way through float64 to int64.
func wouldBeRounded(id string) bool {
	if id == "" || id[0] == '"' {
		return false
	}
	number, _ := strconv.ParseFloat(id, 64)
	return strconv.FormatInt(int64(number), 10) != id
}
