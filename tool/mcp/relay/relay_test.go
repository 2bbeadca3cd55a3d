package relay

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

func TestMessagesPassUnchanged(t *testing.T) {
	lines := []string{
		`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2099-01-01"}}`,
		`{ "new": 1.50, "method": "future/method", "id": 9007199254740993, "jsonrpc": "2.0" }` + "\r",
		`{"jsonrpc":"2.0","id":9007199254740992,"method":"ping"}`,
		`{"jsonrpc":"2.0","id":"1","method":"tools/call","params":{"name":"<\ud83d>` + "\xff" + `","a":1,"a":2}}`,
		`{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"?"}}`,
		"[" + ask(7, "ping") + ", " + ask(8, "ping") + "]",
		answer(9, `"mean":NaN`),
	}
	inWorld(t, noRules(), func(w *world) {
		w.client.say(lines...)
		assert.Equal(w, lines, w.server.got())
		w.server.say(lines...)
		assert.Equal(w, lines, w.client.got())
		assert.Empty(w, w.warnings)
	})
}

func TestReadsOverlapAndOtherCallsRunAlone(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(ask(0, "tools/list"))
		w.server.say(answer(0, toolList))
		w.client.say(toolCall(1, "look"), toolCall(2, "look"), toolCall(3, "put"), toolCall(4, "look"), ask(5, "ping"))
		w.serverGets(ask(0, "tools/list"), toolCall(1, "look"), toolCall(2, "look"), ask(5, "ping"))
		w.server.say(answer(2), answer(3)) // it cannot answer what it has not got
		w.serverGets()
		w.server.say(answer(1))
		w.serverGets(toolCall(3, "put"))
		w.server.say(answer(3))
		w.serverGets(toolCall(4, "look"))
	})
}

func TestEveryFormOfAnswerFreesTheClaims(t *testing.T) {
	for _, line := range []string{
		`{"result":{},"jsonrpc":"2.0","id":1.0}`,
		`{"jsonrpc":"2.0","id":1,"error":{"code":-32602,"message":"no"}}`,
		answer(1, `"mean":NaN`),
		"[" + answer(1) + "]",
	} {
		inWorld(t, noRules(), func(w *world) {
			w.client.say(toolCall(1, "put"))
			require.True(w, w.holdsClaims())
			w.server.say(line)
			assert.False(w, w.holdsClaims(), line)
		})
	}
}

func TestBrokenLinesNeitherTakeNorFreeClaims(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		lines := []string{strings.TrimSuffix(toolCall(1, "put"), "}"), ask(2, "tools/call"), toolCall(1, "put")}
		w.client.say(lines...)
		w.serverGets(lines[1:]...)
		w.clientGetsErrors(map[int]string{1: "is not valid JSON"})
		w.server.say(`{"level":"info","id":1,"text":"started"}`)
		assert.True(w, w.holdsClaims())
	})
}

func TestALongWaitForAnotherClientIsReported(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		for id, wait := range []time.Duration{time.Second, time.Minute} {
			other, err := w.domain.Enqueue(exec.Request{By: exec.Caller{Lane: "an agent"}})
			require.NoError(w, err)
			w.client.say(toolCall(id, "put"))
			time.Sleep(wait)
			other.Release()
			w.serverGets(toolCall(id, "put"))
			w.server.say(answer(id))
		}
		require.Len(w, w.warnings, 1)
		assert.Equal(w, "call 2 waits for call 1 of an agent (exclusive)", <-w.warnings)
	})
}

func TestCallsOfABatchKeepTheirOrder(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say("[" + toolCall(1, "put") + "," + toolCall(2, "put") + "," + ask(3, "ping") + "]")
		w.serverGets(toolCall(1, "put"), ask(3, "ping"))
		w.server.say(answer(1))
		w.serverGets(toolCall(2, "put"))
	})
}

func TestCancelledCalls(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), toolCall(2, "put"), toolCall(3, "put"), toolCall(4, "put"), cancel(2), cancel(1))
		w.serverGets(toolCall(1, "put"), cancel(1))
		w.server.say(answer(1))
		w.client.say(cancel(3))
		time.Sleep(grace - time.Second)
		w.serverGets(toolCall(3, "put"), cancel(3))
		time.Sleep(time.Second)
		w.serverGets(toolCall(4, "put"))
		assert.Equal(w, []string{answer(1)}, w.client.got())
	})
}

func TestAConfirmedCancelIsPassedOnButFreesNoWrite(t *testing.T) {
	for _, c := range []struct {
		tool, words    string
		cancels, holds bool
	}{
		{"put", "Request cancelled", true, true},
		{"put", "Request cancelled", false, false},
		{"put", "request cancelled by the peer", true, false},
		{"look", "Request cancelled", true, false},
	} {
		inWorld(t, noRules(), func(w *world) {
			w.client.say(ask(9, "tools/list"))
			w.server.say(answer(9, toolList))
			w.client.say(toolCall(1, c.tool))
			if c.cancels {
				w.client.say(cancel(1))
			}
			failure := `{"jsonrpc":"2.0","id":1,"error":{"code":0,"message":"` + c.words + `"}}`
			w.server.say(failure)
			assert.Equal(w, []string{answer(9, toolList), failure}, w.client.got())
			assert.Equal(w, c.holds, w.holdsClaims(), c)
			time.Sleep(grace)
			assert.False(w, w.holdsClaims())
			assert.Empty(w, w.client.got())
		})
	}
}

func TestACallWhoseConnectionBrokeKeepsItsClaimsForAWhile(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"))
		lost := link.Failure{Outcome: link.Unknown, Cause: "unexpected EOF"}
		w.server.says.Write(lost.Line("1"))
		w.clientGetsErrors(map[int]string{1: "unexpected EOF"})
		assert.True(w, w.holdsClaims())
		time.Sleep(grace)
		assert.False(w, w.holdsClaims())
	})
}

func TestQuestionsOfTheServerDoNotDeadlock(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), toolCall(2, "put"))
		w.server.say(ask(1, "sampling/createMessage")) // its ids are not those of the client
		w.client.say(toolCall(3, "put"))               // the client needs this call for its answer
		time.Sleep(grace)
		w.clientGetsErrors(map[int]string{3: "waits for the client's answer to sampling/createMessage"})

		w.client.say(toolCall(4, "put"), answer(1))
		time.Sleep(time.Hour)
		w.serverGets(toolCall(1, "put"), answer(1))
		w.server.say(answer(1), answer(2))
		w.serverGets(toolCall(2, "put"), toolCall(4, "put"))
	})
}

func TestARepeatedIDIsRefusedUntilItIsAnswered(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), toolCall(2, "put"), ask(1, "ping"), toolCall(2, "other"))
		w.clientGetsErrors(map[int]string{1: "same id", 2: "same id"})
		w.server.say(answer(1), answer(2))
		w.client.say(toolCall(1, "again"))
		w.serverGets(toolCall(1, "put"), toolCall(2, "put"), toolCall(1, "again"))
	})
}

func TestAServerThatDiesInACall(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), toolCall(2, "put"), ask(3, "ping"))
		io.WriteString(w.server.says, `{"jsonrpc":"2.0","id":1,"result":{"cont`)
		w.server.End()
		w.clientGetsErrors(map[int]string{
			1: "may have had an effect: the server has ended", 2: "was not sent", 3: "has no answer",
		})
		w.serverGets(toolCall(1, "put"), ask(3, "ping"))
	})
}

func TestTheEndOfInputFollowsTheCallsThatWait(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), toolCall(2, "put"), toolCall(3, "put"))
		w.client.End()
		time.Sleep(grace - time.Second)
		w.server.say(answer(1))
		time.Sleep(grace - time.Second)
		w.serverGets(toolCall(1, "put"), toolCall(2, "put"))
		time.Sleep(time.Second) // the second call hangs
		w.serverGets("EOF")
		w.clientGetsErrors(map[int]string{3: "the client has closed the connection"})
		time.Sleep(grace)
		assert.False(w, w.holdsClaims())
		w.server.End()
		w.clientGetsErrors(map[int]string{2: "may have had an effect"})
	})
}

func TestALastLineWithoutItsEndDoesNotSpoilACallThatWaits(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), toolCall(2, "put"))
		io.WriteString(w.client.says, ask(3, "ping"))
		w.client.End()
		w.serverGets(toolCall(1, "put"), ask(3, "ping"))
		w.server.say(answer(1))
		w.serverGets(toolCall(2, "put"), "EOF")
	})
}

func TestAClientThatStopsReading(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.stopReading(w.T)
		w.client.say(toolCall(1, "put"), toolCall(2, "put"))
		w.server.say(answer(1), answer(2))
		assert.False(w, w.holdsClaims(), "other clients go on at once")
		assert.EqualError(w, <-w.result, "write to the client: it has not read a message for 5m0s")
	})
}

func TestAServerThatStopsReading(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.server.stopReading(w.T)
		w.client.say(ask(1, "ping"), toolCall(2, "put"), cancel(2))
		assert.False(w, w.holdsClaims())
		w.client.say(toolCall(3, "put"))
		assert.EqualError(w, <-w.result, "write to the server: it has not read a message for 5m0s")
		w.clientGetsErrors(map[int]string{1: "has not read", 3: "was not sent"})
	})
}

func TestMemoryIsBounded(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it moves a gigabyte; set KEYWAVE_EXHAUSTIVE=1")
	}
	large := `"text":"` + strings.Repeat("x", 50<<20) + `"`
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), toolCall(2, "put"))
		w.server.say(answer(1, large))
		assert.True(w, w.client.got()[0] == answer(1, large))
		w.client.say(toolCall(3, "put", large), toolCall(4, "put", large), toolCall(5, "put", large))
		w.clientGetsErrors(map[int]string{5: "the calls that wait are larger than 128 MB"})
		w.server.say(answer(2, large, large, large))
		w.clientGetsErrors(map[int]string{2: "at most 134217728 are read"})
		assert.Len(w, w.server.got(), 3, "the next call goes on")
	})
	inWorld(t, noRules(), func(w *world) {
		w.client.stopReading(w.T)
		start := time.Now()
		w.server.say(answer(1, large), answer(2, large), answer(3, large), answer(4, large))
		assert.Equal(w, link.MaxStall, time.Since(start), "the server had to wait")
	})
	inWorld(t, noRules(), func(w *world) {
		for id := range maxRequests + 1 {
			w.client.say(toolCall(id, "put"))
		}
		w.clientGetsErrors(map[int]string{maxRequests: "10000 requests have no response yet"})
	})
}
