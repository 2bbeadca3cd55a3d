//go:build unix

package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A formTrial is a scenario in progress: one mock server, and the form under test.
type formTrial struct {
	*testing.T
	server   *mockServer
	stateDir string
	client   *formClient
	other    *formClient // another client of the server
}

func (s formTrial) nextCall() *mockCall {
	s.Helper()
	return receiveSoon(s.T, s.server.calls)
}

// noCall gives a call the time to arrive. A busy machine can hide a fault, but cannot cause one.
func (s formTrial) noCall() {
	s.Helper()
	time.Sleep(40 * time.Millisecond)
	require.Empty(s, s.server.calls, "a call has not waited")
}

func (s formTrial) gets(c *formClient, pattern string) {
	s.Helper()
	require.Regexp(s, pattern, receiveSoon(s.T, c.received))
}

func (s formTrial) finish(c *formClient, calls ...*mockCall) {
	s.Helper()
	for _, call := range calls {
		call.answer("finished")
	}
	for range calls {
		s.gets(c, "finished")
	}
}

// change makes a call that runs alone, which shows that no claim is left.
func (s formTrial) change(c *formClient) {
	s.Helper()
	c.send("change")
	s.finish(c, s.nextCall())
}

func (s formTrial) needExhaustive(why string) {
	s.Helper()
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		s.Skip(why + "; set KEYWAVE_EXHAUSTIVE=1")
	}
}

const (
	briefWait = 200 * time.Millisecond

	// callTimeout also runs while a call is being sent, which takes a while on a busy machine.
	callTimeout = 3 * time.Second
)

var (
	formsWithClient  = []form{relayForm, configForm}
	formsWithEntries = []form{configForm, agentForm}
)

var formScenarios = []struct {
	name      string
	forms     []form       // nil: all
	transport string       // empty: both
	options   *formOptions // if not nil, the scenario has a process of its own
	run       func(s formTrial)
}{
	{name: "a schema keeps its order", run: func(s formTrial) {
		assert.Contains(s, s.client.tools, `{"z":{},"a":{}}`)
	}},
	{name: "reads overlap and a change runs alone", run: func(s formTrial) {
		s.client.send("look", "look", "change")
		one, two := s.nextCall(), s.nextCall()
		one.answer("finished")
		s.noCall()
		two.answer("finished")
		s.nextCall().answer("finished")
		for range 3 {
			s.gets(s.client, "finished")
		}
	}},
	{name: "overlapping calls arrive in order", transport: "stdio", run: func(s formTrial) {
		// The other client frees its last claim only after its answer, and calls that wait for another
		// process have no order among themselves.
		s.change(s.client)
		var message []string
		for i := range 10 { // the agent runs no more at once
			message = append(message, fmt.Sprintf(`look {"n":%d}`, i))
		}
		s.client.send(message...)
		var calls []*mockCall
		for i := range message {
			calls = append(calls, s.nextCall())
			assert.JSONEq(s, fmt.Sprintf(`{"n":%d}`, i), string(calls[i].Params.Arguments))
		}
		s.finish(s.client, calls...)
	}},
	{name: "an immediate call passes a change", forms: formsWithClient, run: func(s formTrial) {
		s.client.send("change", "stop")
		s.finish(s.client, s.nextCall(), s.nextCall())
	}},
	{name: "a waiting call says why", forms: formsWithClient, transport: "stdio", run: func(s formTrial) {
		s.other.send("change")
		holder := s.nextCall()
		s.client.callWithProgress("change")
		s.gets(s.client, `waits for call \d+ of keywave mcp in process \d+`)
		s.finish(s.other, holder)
		call := s.nextCall()
		call.progress(`"progress":0`)
		call.progress(`"progress":1`)
		s.gets(s.client, `"progress":1`)
		s.finish(s.client, call)
	}},
	{name: "a waiting call names the tool of its own client", forms: formsWithClient, transport: "stdio",
		run: func(s formTrial) {
			s.client.send("look")
			holder := s.nextCall()
			s.client.callWithProgress("change")
			s.gets(s.client, `waits for call \d+ \(.*\): `+s.client.toolName("look"))
			s.finish(s.client, holder)
			s.finish(s.client, s.nextCall())
		}},
	{name: "a repeated call is not overtaken", run: func(s formTrial) {
		s.client.send(`change {"a":1}`, `change {"a":2}`)
		s.nextCall().result(`{"resultType":"input_required","requestState":"s"}`)
		if s.client.form == relayForm { // in the other forms, keywave repeats the call
			s.gets(s.client, "input_required")
			s.noCall()
			s.client.request("tools/call", `{"name":"change","arguments":{"a":1},"requestState":"s"}`)
		}
		repeat := s.nextCall()
		require.JSONEq(s, `{"a":1}`, string(repeat.Params.Arguments))
		repeat.answer("finished")
		s.finish(s.client, s.nextCall())
		s.gets(s.client, "finished")
	}},
	{name: "a printed record ends no call", run: func(s formTrial) {
		s.client.send("change")
		call := s.nextCall()
		call.write(fmt.Sprintf(`{"id":%s,"title":"x"}`, call.ID))
		s.other.send("change")
		s.noCall()
		s.finish(s.client, call)
		s.finish(s.other, s.nextCall())
	}},
	{name: "a line of a log is logged", forms: formsWithClient, options: &formOptions{},
		run: func(s formTrial) {
			s.client.send("change")
			call := s.nextCall()
			call.write("Listening")
			s.finish(s.client, call)
			passesOutputOn := s.client.form == relayForm && s.server.url == ""
			assert.Equal(s, passesOutputOn, len(s.client.printed) > 0)
			stderr := s.client.kill()
			assert.Regexp(s, "a line of the server is no JSON-RPC message: .*Listening", stderr)
		}},
	{name: "an answer can have unused members with null", run: func(s formTrial) {
		const format = `{"jsonrpc":"2.0","id":%s,"method":null,"error":null,"result":%s}`
		s.client.send("change")
		call := s.nextCall()
		call.write(fmt.Sprintf(format, call.ID, `{"content":[{"type":"text","text":"finished"}]}`))
		s.gets(s.client, "finished")
	}},
	{name: "an answer to another id ends no call", run: func(s formTrial) {
		s.client.send("change")
		call := s.nextCall()
		call.write(fmt.Sprintf(`{"jsonrpc":"2.0","id":%s.5,"result":{}}`, call.ID))
		if s.client.form == relayForm {
			s.gets(s.client, `\.5`)
		}
		s.finish(s.client, call)
	}},
	{name: "a damaged answer fails its call", run: func(s formTrial) {
		s.client.send("change")
		s.nextCall().result(`{"content":[`)
		s.gets(s.client, "the call has run, but the answer is not valid JSON")
	}},
	{name: "a result with NaN is delivered", run: func(s formTrial) {
		const result = `"result":{"content":[],"structuredContent":{"mean":NaN}}`
		want := `"mean\\?":null` // the model gets it within a text
		if s.client.form == relayForm {
			want = `"mean":NaN`
		}
		for _, format := range []string{
			`{"jsonrpc":"2.0","id":%s,` + result + `}`,
			`{` + result + `,"jsonrpc":"2.0","id":%s}`,
		} {
			s.client.send("change")
			call := s.nextCall()
			call.write(fmt.Sprintf(format, call.ID))
			s.gets(s.client, want)
		}
	}},
	{name: "progress with Infinity is delivered", forms: formsWithClient, run: func(s formTrial) {
		s.client.callWithProgress("stop") // it never has a wait to report
		call := s.nextCall()
		call.progress(`"progress":1,"total":Infinity`)
		s.gets(s.client, `"progress":1`)
		s.finish(s.client, call)
	}},
	{name: "a call with NaN arrives unchanged", forms: formsWithClient, run: func(s formTrial) {
		const arguments = `{"path":NaN,"a":[-Infinity,"NaN"]}`
		s.client.send("save " + arguments)
		call := s.nextCall()
		assert.Contains(s, call.line, arguments)
		s.other.send(`save {"path":"f"}`) // it waits, because NaN names no file
		s.noCall()
		s.finish(s.client, call)
		s.finish(s.other, s.nextCall())
	}},
	{name: "an id is never rounded", forms: formsWithClient, run: func(s formTrial) {
		for _, id := range []string{"9007199254740993", "-123456789012345678901234567890", "1.5", "1e-7"} {
			fmt.Fprintf(s.client.input, `{"jsonrpc":"2.0","id":%s,"method":"ping"}`+"\n", id)
			assert.Contains(s, receiveSoon(s.T, s.client.received), `"id":`+id+`,"result"`)
		}
	}},
	{name: "a cancellation tells close ids apart", forms: formsWithClient, options: &formOptions{}, run: func(s formTrial) {
		const call = `{"jsonrpc":"2.0","id":%s,"method":"tools/call","params":{"name":%q}}` + "\n"
		fmt.Fprintf(s.client.input, call, "900.5", s.client.toolName("look"))
		s.nextCall()
		fmt.Fprintf(s.client.input, call, "900", s.client.toolName("change"))
		fmt.Fprintln(s.client.input, `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":900.5}}`)
		s.nextCall().answer("finished")
	}},
	{name: "bad lines of the client get errors", forms: formsWithClient, run: func(s formTrial) {
		for line, want := range map[string]string{
			"hello":                      "-32700.*not sent: it is not valid JSON",
			"[7]":                        "-32600.*not sent: it is no JSON-RPC message",
			`{"id":"a","method":"ping"}`: `"id":"a".*-32600`,

			`{"jsonrpc":"2.0","id":true,"method":"ping"}`: "-32600",
			`{"jsonrpc":"2.0","id":"b","method":7}`:       "-32600",

			`{"jsonrpc":"2.0","id":null,"method":"tools/call","params":{"name":"change"}}`: "-32600",
		} {
			fmt.Fprintln(s.client.input, line)
			s.gets(s.client, want)
		}
		s.client.send("change")
		first := s.nextCall()
		s.client.lastID--
		s.client.send("change")
		s.gets(s.client, "-32600.*the same id")
		s.finish(s.client, first)
	}},
	{name: "an error of the client gets no answer", forms: formsWithClient, run: func(s formTrial) {
		const line = `{"jsonrpc":"2.0","id":null,"error":{"code":-32700,"message":"?"}}`
		fmt.Fprintln(s.client.input, line)
		s.change(s.client)
	}},
	{name: "the calls of a batch run separately", forms: formsWithClient, run: func(s formTrial) {
		const call = `{"jsonrpc":"2.0","id":%q,"method":"tools/call","params":{"name":%q}}`
		name := s.client.toolName("change")
		fmt.Fprintf(s.client.input, "["+call+","+call+"]\n", "one", name, "two", name)
		first := s.nextCall()
		s.noCall()
		s.finish(s.client, first)
		s.finish(s.client, s.nextCall())
	}},
	{name: "too many requests are refused", forms: formsWithClient, options: &formOptions{},
		run: func(s formTrial) {
			s.needExhaustive("it makes 10,000 calls")
			limit := map[form]int{relayForm: 10_000, configForm: 500}[s.client.form]
			s.other.send("change")
			holder := s.nextCall()
			s.client.send(slices.Repeat([]string{"change"}, limit+1)...)
			s.gets(s.client, fmt.Sprintf(`"id":%d,.*not sent: %d requests`, s.client.lastID, limit))
			s.client.kill()
			s.finish(s.other, holder)
		}},
	{name: "too much waiting data is refused", forms: formsWithClient, options: &formOptions{},
		run: func(s formTrial) {
			s.needExhaustive("it sends 150 MB")
			s.other.send("change")
			holder := s.nextCall()
			padding := strings.Repeat(" ", 15<<20)
			large := fmt.Sprintf(`{"name":%q%s}`, s.client.toolName("change"), padding)
			for range 9 {
				s.client.request("tools/call", large)
			}
			const refusal = `"id":%d,.*not sent: the calls that wait are larger than 128 MB`
			s.gets(s.client, fmt.Sprintf(refusal, s.client.lastID))
			s.finish(s.other, holder)
			s.nextCall()
			s.client.request("tools/call", large) // it fits, because the first call no longer waits
			s.client.request("ping", "{}")
			s.gets(s.client, `"result"`)
			s.client.kill()
		}},
	{name: "a message that is too large fails its call", run: func(s formTrial) {
		s.needExhaustive("it moves a gigabyte")
		large := strings.Repeat("x", 129<<20)
		s.client.send("change")
		s.nextCall().answer(large)
		s.gets(s.client, `the call has run, but the answer has \d+ bytes`)
		if s.client.form != agentForm {
			s.client.send(`change {"a":"` + large + `"}`)
			s.gets(s.client, `not sent: it has \d+ bytes`)
		}
	}},
	{name: "a cancelled change waits for its answer", forms: formsWithClient, run: func(s formTrial) {
		s.client.send("change")
		call := s.nextCall()
		s.client.cancelLast()
		s.other.send("change")
		s.noCall()
		call.answer("late")
		s.gets(s.client, `"id"`)
		s.finish(s.other, s.nextCall())
	}},
	{name: "a confirmed cancel keeps the claims", forms: formsWithClient,
		options: &formOptions{cancelWait: briefWait}, run: func(s formTrial) {
			s.client.send("change")
			s.server.confirmsCancel.Store(s.nextCall())
			began := time.Now()
			s.client.cancelLast()
			s.change(s.other)
			assert.GreaterOrEqual(s, time.Since(began), briefWait)
		}},
	{name: "a cancelled read frees its claims", forms: formsWithClient, options: &formOptions{}, run: func(s formTrial) {
		s.client.send("look")
		s.nextCall()
		s.client.cancelLast()
	}},
	{name: "a timeout keeps the claims", forms: formsWithEntries, transport: "stdio",
		options: &formOptions{timeout: callTimeout, cancelWait: briefWait}, run: func(s formTrial) {
			began := time.Now()
			s.client.send("change")
			s.nextCall()
			s.change(s.other)
			assert.GreaterOrEqual(s, time.Since(began), callTimeout+briefWait)
			s.gets(s.client, "may have had an effect")
		}},
	{name: "a confirmed timeout keeps the claims", forms: formsWithEntries, transport: "stdio",
		options: &formOptions{timeout: callTimeout, cancelWait: briefWait}, run: func(s formTrial) {
			began := time.Now()
			s.client.send("change")
			s.server.confirmsCancel.Store(s.nextCall())
			s.change(s.other)
			assert.GreaterOrEqual(s, time.Since(began), callTimeout+briefWait)
			s.gets(s.client, "may have had an effect")
		}},
	{name: "a lost connection keeps the claims", transport: "http", options: &formOptions{cancelWait: briefWait}, run: func(s formTrial) {
		s.client.send("change")
		call, began := s.nextCall(), time.Now()
		call.hangUp()
		s.change(s.other)
		assert.GreaterOrEqual(s, time.Since(began), briefWait)
		s.gets(s.client, "may have had an effect")
	}},
	{name: "a change outlives its client", forms: formsWithClient, transport: "http", options: &formOptions{}, run: func(s formTrial) {
		s.client.send("change")
		call := s.nextCall()
		s.client.input.Close()
		s.other.send("change")
		s.noCall()
		call.answer("late")
		s.finish(s.other, s.nextCall())
	}},
	{name: "a server that dies frees the claims", transport: "stdio", options: &formOptions{}, run: func(s formTrial) {
		s.client.send("change")
		s.nextCall().hangUp()
		s.gets(s.client, "may have had an effect")
	}},
	{name: "a restarted server gets a new session", transport: "http", run: func(s formTrial) {
		s.server.restarts.Add(1)
		s.change(s.client)
	}},
	{name: "the scope client shares only paths", transport: "http", options: &formOptions{scope: "client"}, run: func(s formTrial) {
		onFile := fmt.Sprintf(`change {"a":%q}`, filepath.Join(s.server.home, "f"))
		s.client.send(onFile)
		call := s.nextCall()
		s.change(s.other)
		s.other.send(onFile)
		s.noCall()
		s.finish(s.client, call)
		s.finish(s.other, s.nextCall())
	}},
	{name: "a failed look-up skips no call", forms: []form{agentForm}, options: &formOptions{}, run: func(s formTrial) {
		s.client.send("look", "change")
		s.nextCall().result(`{"isError":true,"content":[]}`)
		s.nextCall().answer("finished")
	}},
	{name: "a free tool needs approval", forms: []form{agentForm}, options: &formOptions{asks: true}, run: func(s formTrial) {
		s.client.send("mail")
		s.gets(s.client, "approv")
		s.noCall()
	}},
}

// pairScenarios say whether the call of a second client waits for that of the first. HOME is the
// home directory, which is also in the server's command.
var pairScenarios = []struct {
	first, second string
	waits         bool
}{
	{"change", "change", true},
	{"look", "change", true},
	{`save {"path":"HOME/f"}`, "look", true},
	{`save {"path":"HOME/f"}`, `save {"path":"f"}`, true},
	{`save {"path":"~/f"}`, `save {"path":"HOME/f"}`, true},
	{`save {"path":"HOME/f"}`, `save {"path":"HOME/g"}`, false},
	{"look", "look", false},
	{"change", "stop", false},
}

func TestMCPInEveryForm(t *testing.T) {
	t.Parallel()
	for _, transport := range []string{"stdio", "http"} {
		t.Run(transport, func(t *testing.T) {
			if transport == "http" && os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
				t.Skip("it starts 20 more processes; set KEYWAVE_EXHAUSTIVE=1")
			}
			t.Parallel()
			s := formTrial{T: t, server: newMockServer(t, transport == "http"), stateDir: t.TempDir()}
			clients, others := s.startAll(), s.startAll()
			for _, s.client = range clients {
				s.other = others[0]
				s.runScenarios(transport)
				for _, s.other = range others {
					s.subtest("beside "+string(s.other.form), formTrial.runPairScenarios)
				}
			}
		})
	}
}

func (s formTrial) startAll() (all []*formClient) {
	for _, f := range allForms {
		all = append(all, startForm(s.T, f, s.server.serverEntry, s.stateDir, formOptions{trustHints: true}))
	}
	return all
}

// subtest stops at the first failure, because the scenarios share their processes.
func (s formTrial) subtest(name string, run func(formTrial)) {
	passed := s.Run(string(s.client.form)+"/"+name, func(t *testing.T) {
		inner := s
		inner.T = t
		run(inner)
	})
	if !passed {
		s.FailNow()
	}
}

func (s formTrial) runScenarios(transport string) {
	for _, scenario := range formScenarios {
		hasForm := scenario.forms == nil || slices.Contains(scenario.forms, s.client.form)
		if !hasForm || cmp.Or(scenario.transport, transport) != transport {
			continue
		}
		s.subtest(scenario.name, func(s formTrial) {
			if scenario.options != nil {
				s.client = startForm(s.T, s.client.form, s.server.serverEntry, s.stateDir, *scenario.options)
			}
			scenario.run(s)
			s.change(s.other)
		})
	}
}

func (s formTrial) runPairScenarios() {
	for _, pair := range pairScenarios {
		s.Log(pair)
		s.client.send(strings.ReplaceAll(pair.first, "HOME", s.server.home))
		first := s.nextCall()
		s.other.send(strings.ReplaceAll(pair.second, "HOME", s.server.home))
		if pair.waits {
			s.noCall()
			s.finish(s.client, first)
			s.finish(s.other, s.nextCall())
		} else {
			s.finish(s.other, s.nextCall())
			s.finish(s.client, first)
		}
	}
}
