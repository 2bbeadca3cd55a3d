// Package scenarios tests keywave with scenarios from the test suites of two systems that do the same job:
// DeepSeek Harness (agent loop, cancel, code mode) and loopctl (planning, dispatch).
//
// The other files reach keywave only through this one, in these words:
//
//	a.tool("read", safe, a.gated) // calls of this tool return when the test releases them
//	a.call("read", "read")        // the user says something, and the model answers with two calls: c1 and c2
//	a.started()                   // "c1 c2": the calls whose bodies have started
//	a.release("c1")
//	a.log("call", "result")       // "call c1, call c2, result c1"
package scenarios

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// scenario runs f in virtual time, once with the rolling pool and once with the default admission.
func scenario(t *testing.T, f func(t testing.TB, a *agent)) {
	t.Helper()
	for _, mode := range []string{"rolling", "default"} {
		t.Run(mode, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := &agent{t: t, rolling: mode == "rolling", gates: map[string]chan struct{}{}}
				t.Cleanup(a.wait)
				f(t, a)
			})
		})
	}
}

type (
	ctx     = context.Context
	result  = tool.Result                    // of a call
	verdict = tool.Verdict                   // of a policy
	answer  = tool.Answer                    // of a person
	review  = func(r result) (result, error) // what the model gets in place of r
	body    = func(c ctx) (result, error)
)

// agent is a keywave agent with a fake model.
type agent struct {
	t       testing.TB
	rolling bool

	// Configuration, set before the first message. The zero values are keywave's defaults.
	limit        int // calls of a message that run at once
	policy       func(id string) (verdict, error)
	approve      func(c ctx) (answer, error) // asks a person
	middleware   func(c ctx, next body) (result, error)
	review       func(id string) (review, error)
	committed    func(id string)                  // an observer that keywave waits for
	program      func(p *program) (string, error) // run by run_code, in place of the source that a model writes
	programLimit int                              // calls of a program that run at once
	programsOnly bool                             // the model may call run_code, but no other tool

	tools   tool.Set
	disk    disk
	session *session.Log
	loop    *harness.Agent
	asks    sync.WaitGroup // the messages that have no answer yet
	open    atomic.Int64   // how many these are

	mu       sync.Mutex
	user     ctx                      // of the messages of the user
	stop     context.CancelCauseFunc  // cancels it
	bodies   []string                 // ids of the calls whose bodies have started
	gates    map[string]chan struct{} // by id of the call
	answers  []modelAnswer            // that the model has not given yet
	requests []harness.Request
	calls    int // made by the model
}

// start creates the agent when the test has configured it.
func (a *agent) start() {
	if a.loop != nil {
		return
	}
	var err error
	a.session, err = session.New(&a.disk)
	require.NoError(a.t, err)
	c := harness.Config{Model: a.respond, Tools: &a.tools, Pipeline: a.pipeline(), GracePeriod: 24 * time.Hour}
	if a.rolling {
		c.Admission, c.Pipeline.AskWhen = plan.NewRolling, tool.AskInOrder
	}
	if a.program != nil {
		o := codemode.Options{Direct: !a.programsOnly, Admission: c.Admission, Limits: codemode.Limits{Parallel: a.programLimit}}
		c.Tools, err = codemode.New(&a.tools, engine{a}, o)
		require.NoError(a.t, err)
	}
	a.user, a.stop = context.WithCancelCause(a.t.Context())
	a.loop, err = harness.New(a.t.Context(), a.session, c)
	require.NoError(a.t, err)
	a.loop.SetLimit(a.limit)
}

func (a *agent) pipeline() *tool.Pipeline {
	p := new(tool.Pipeline)
	if a.policy != nil {
		p.Policy = func(_ ctx, i *tool.Invocation) (verdict, error) { return a.policy(id(i)) }
	}
	if a.approve != nil {
		p.Approve = func(c ctx, _ tool.Question) (answer, error) { return a.approve(c) }
	}
	if a.middleware != nil {
		p.Middleware = []tool.Middleware{func(next tool.Handler) tool.Handler {
			return func(c ctx, i *tool.Invocation) (result, error) {
				return a.middleware(c, func(c ctx) (result, error) { return next(c, i) })
			}
		}}
	}
	if a.review != nil {
		p.Review = func(_ ctx, i *tool.Invocation, r result) (result, error) {
			change, err := a.review(id(i))
			if err != nil {
				return r, err
			}
			return change(r)
		}
	}
	if a.committed != nil {
		p.Observe = func(_ ctx, e tool.Event) error {
			if e.Stage == tool.Committed {
				a.committed(id(e.Call))
			}
			return nil
		}
	}
	return p
}

// What policies, people and reviews answer.
var (
	allow    = verdict{Action: tool.Allow}
	ask      = verdict{Action: tool.Ask}
	approved = answer{Allow: true}
	rejected = answer{}
)

func deny(reason string) verdict      { return verdict{Reason: reason} }
func accept(r result) (result, error) { return r, nil }

func withhold(reason string) review {
	return func(r result) (result, error) { return r, errors.New(reason) }
}

func replace(output string) review {
	return func(result) (result, error) { return text(output), nil }
}

// addNote is a review that accepts a result and adds a note for the model: the id of the call.
func addNote(id string) (review, error) {
	return func(r result) (result, error) { return withNote(r, id), nil }, nil
}

// reviewOf returns a review that answers r for one call, and accepts all others.
func reviewOf(call string, r review) func(id string) (review, error) {
	return func(id string) (review, error) {
		if id == call {
			return r, nil
		}
		return accept, nil
	}
}

func withNote(r result, note string) result {
	r.Notes = append(r.Notes, tool.Note{Content: text("note " + note).Content})
	return r
}

func text(s string) result { return tool.Text(s) }

func image() result {
	return result{Content: []tool.Block{{File: &tool.File{MediaType: "image/png", Data: []byte("x")}}}}
}

// class says how a call may run.
type class int

const (
	exclusive class = iota // nothing runs beside it
	safe                   // it may overlap all other calls
	writes                 // it may overlap calls that do not use the key in its argument
	endsTurn               // exclusive, and its success ends the turn
)

type argument struct {
	Key string `json:"key,omitempty"`
}

// tool adds a tool, in place of the one that has the name.
func (a *agent) tool(name string, c class, b body) {
	if c == exclusive || c == endsTurn {
		a.add(tool.Spec[argument, result]{Name: name, EndsTurn: c == endsTurn}, b)
		return
	}
	a.classified(name, func(string) class { return c }, b)
}

// classified adds a tool whose calls are classified by the key in their argument.
func (a *agent) classified(name string, classify func(key string) class, b body) {
	a.add(tool.Spec[argument, result]{Name: name, Classify: func(in argument) (plan.Call, error) {
		switch classify(in.Key) {
		case safe:
			return plan.Free(), nil
		case writes:
			return plan.Writes(in.Key), nil
		}
		return plan.Call{}, nil
	}}, b)
}

func (a *agent) add(s tool.Spec[argument, result], b body) {
	s.Run = func(c ctx, _ argument) (result, error) {
		a.mu.Lock()
		a.bodies = append(a.bodies, id(tool.InvocationOf(c)))
		a.mu.Unlock()
		return b(c)
	}
	t, err := tool.New(s)
	require.NoError(a.t, err)
	require.NoError(a.t, a.tools.Swap([]string{s.Name}, t))
}

func (a *agent) remove(name string) { require.NoError(a.t, a.tools.Swap([]string{name})) }

// done is the body of a tool that returns at once.
func done(ctx) (result, error) { return text("done"), nil }

// untilCancelled is the body of a tool that returns when it is cancelled.
func untilCancelled(c ctx) (result, error) { <-c.Done(); return result{}, c.Err() }

// gated is the body of a tool that returns when the test releases the call, or ends. It ignores cancels.
func (a *agent) gated(c ctx) (result, error) {
	select {
	case <-a.gate(id(tool.InvocationOf(c))):
	case <-a.t.Context().Done():
	}
	return text("done"), nil
}

func (a *agent) gate(id string) chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.gates[id] == nil {
		a.gates[id] = make(chan struct{})
	}
	return a.gates[id]
}

// release lets calls return.
func (a *agent) release(ids ...string) {
	settle()
	for _, id := range ids {
		close(a.gate(id))
	}
	settle()
}

// settle waits until only the test can make something happen. The methods that return a state do that first.
func settle() {
	time.Sleep(time.Second)
	synctest.Wait()
}

// started returns the ids of the calls whose bodies have started, in alphabetical order.
func (a *agent) started() string {
	settle()
	return strings.Join(slices.Sorted(slices.Values(a.bodies)), " ")
}

// modelAnswer returns the calls of a message of the model. Without calls, the turn ends.
type modelAnswer func(c ctx) (calls []string, err error)

// silence is the answer of a model that does not answer before its request is cancelled.
func silence(c ctx) ([]string, error) { <-c.Done(); return nil, context.Cause(c) }

// call sends a message of the user, which the model answers with these calls: "read", "edit KEY" or "edit {JSON}".
func (a *agent) call(calls ...string) {
	a.answers = append(a.answers, func(ctx) ([]string, error) { return calls, nil })
	a.send("go")
}

// send sends a message of the user. It does not wait for the answer.
func (a *agent) send(s string) {
	a.start()
	a.mu.Lock()
	user := a.user
	a.mu.Unlock()
	a.open.Add(1)
	a.asks.Go(func() {
		defer a.open.Add(-1)
		_, _ = a.loop.Ask(user, s) // the log has the error
	})
	time.Sleep(time.Millisecond) // until the log has the message, which the disk saves later
}

// steer sends a message of the user for the turn that runs.
func (a *agent) steer(s string) { require.NoError(a.t, a.loop.Steer(s)) }

// respond is the model: it gives the next of the answers, or ends the turn.
func (a *agent) respond(c ctx, r harness.Request) (m session.Message, err error) {
	a.requests = append(a.requests, r)
	if len(a.answers) == 0 {
		return session.Message{Content: text("done").Content}, nil
	}
	next := a.answers[0]
	a.answers = a.answers[1:]
	calls, err := next(c)
	for _, call := range calls {
		a.calls++
		name, arguments, _ := strings.Cut(call, " ")
		if arguments != "" && arguments[0] != '{' {
			arguments = fmt.Sprintf(`{"key":%q}`, arguments)
		}
		m.Calls = append(m.Calls, tool.Call{ID: fmt.Sprint("c", a.calls), Name: name, Arguments: arguments})
	}
	return m, err
}

var errCancel = errors.New("the user pressed stop")

// cancel ends the turn and drops the messages that wait.
func (a *agent) cancel() { a.cancelWith(errCancel, false) }

func (a *agent) cancelWith(cause error, keepMessages bool) {
	a.start()
	if keepMessages {
		a.loop.Cancel(cause)
		return
	}
	a.mu.Lock()
	stop := a.stop
	a.user, a.stop = context.WithCancelCause(a.t.Context())
	a.mu.Unlock()
	stop(cause)
}

// wait returns when the agent is idle.
func (a *agent) wait() { a.asks.Wait() }

func (a *agent) busy() bool {
	settle()
	return a.open.Load() > 0
}

// log returns the events of these kinds: call (its body has started), result, user, note, end (of a turn).
func (a *agent) log(kinds ...string) string {
	settle()
	var lines []string
	var v session.View
	calls := 0 // the first of the last lines that are calls
	for e, err := range a.session.Events() {
		require.NoError(a.t, err)
		require.NoError(a.t, v.Add(e))
		for _, line := range describe(&v, e) {
			kind, _, _ := strings.Cut(line, " ")
			if !slices.Contains(kinds, kind) {
				continue
			}
			lines = append(lines, strings.TrimSpace(line))
			if kind != "call" {
				calls = len(lines)
			}
			slices.Sort(lines[calls:]) // bodies that start at the same time do so in any order
		}
	}
	return strings.Join(lines, ", ")
}

// describe describes the last event in a view.
func describe(v *session.View, e session.Event) (lines []string) {
	switch e.Type {
	case session.Started:
		return []string{"call " + idAt(v, e.At)}
	case session.Committed:
		return []string{"result " + idAt(v, e.At) + " " + outcome(*v.Call(e.At).Result)}
	case session.Ended:
		return []string{"end " + string(e.Reason)}
	case session.Requested:
		turn := v.CurrentTurn()
		step := turn.Steps[len(turn.Steps)-1]
		for _, n := range step.Notes {
			lines = append(lines, described(n.Content)...)
		}
		for _, m := range step.Told {
			lines = append(lines, described(m.Content)...)
		}
	}
	return lines
}

// described describes what the model reads besides results.
func described(content []tool.Block) (lines []string) {
	for _, b := range content {
		switch {
		case strings.HasPrefix(b.Text, "note "):
			lines = append(lines, b.Text)
		case !strings.HasPrefix(b.Text, "Note from "): // the title of a note
			lines = append(lines, "user "+b.Text)
		}
	}
	return lines
}

// outcome returns why a call has no success.
func outcome(r result) string {
	switch {
	case !r.IsError:
		return ""
	case r.Code == "":
		return "failed"
	}
	return strings.ToLower(strings.ReplaceAll(string(r.Code), "_", " "))
}

// id returns c1, c2, ... for the calls of the model, and c1.1, c1.2, ... for those of a program.
func id(i *tool.Invocation) string {
	if i.Parent == nil {
		return i.Call.ID
	}
	return fmt.Sprint(id(i.Parent), ".", i.Index+1)
}

// idAt returns the same for a call at a place in the log.
func idAt(v *session.View, at string) string {
	if c := v.Call(at); c.ID != "" {
		return c.ID
	}
	dot := strings.LastIndexByte(at, '.')
	return idAt(v, at[:dot]) + at[dot:]
}

// text returns what the model reads as the result of its call.
func (a *agent) text(id string) (text string) {
	settle()
	a.session.View(func(v *session.View) {
		for _, t := range v.Turns {
			for _, s := range t.Steps {
				for _, c := range s.Calls {
					if c.ID == id {
						text = c.Result.Text()
					}
				}
			}
		}
	})
	return text
}

// sent returns the messages of the last request to the model, and the names of its tools.
func (a *agent) sent() (messages, tools string) {
	settle()
	r := a.requests[len(a.requests)-1]
	var lines, names []string
	for _, m := range r.Messages {
		lines = append(lines, described(m.Content)...)
		for _, c := range m.Calls {
			lines = append(lines, "call "+c.ID)
		}
		for _, r := range m.Results {
			lines = append(lines, "result "+r.ID+" "+r.Content[0].Text)
		}
	}
	for _, t := range r.Tools {
		names = append(names, t.Name)
	}
	return strings.Join(lines, ", "), strings.Join(names, " ")
}

// disk is a store in memory that is as slow as a disk.
type disk struct {
	mu      sync.Mutex
	records [][]byte
	fails   atomic.Bool // for the next outcome of a call
}

func (d *disk) Append(records [][]byte) error {
	time.Sleep(10 * time.Millisecond)
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, r := range records {
		if strings.Contains(string(r), `"type":"settled"`) && d.fails.Swap(false) {
			return errors.New("disk full")
		}
		d.records = append(d.records, r)
	}
	return nil
}

func (d *disk) Records(n uint64) iter.Seq2[[]byte, error] {
	d.mu.Lock()
	defer d.mu.Unlock()
	records := slices.Clone(d.records[n:])
	return func(yield func([]byte, error) bool) {
		for _, r := range records {
			if !yield(r, nil) {
				return
			}
		}
	}
}

func (d *disk) Close() error { return nil }

// breakLog makes the log refuse the next outcome of a call.
func (a *agent) breakLog() { a.disk.fails.Store(true) }

// run has the model call run_code, and returns what the model reads. The program is a Go function.
func (a *agent) run(f func(p *program) (string, error)) string {
	a.program = f
	a.call(`run_code {"code":"f","description":"f"}`)
	a.wait()
	return a.text("c1")
}

// engine runs programs that are Go functions.
type engine struct{ a *agent }

func (engine) Language() string { return "Go" }

func (e engine) Run(c ctx, _ string, b codemode.Bindings, _ codemode.Limits) (codemode.Outcome, error) {
	value, err := e.a.program(&program{b})
	switch {
	case c.Err() != nil:
		return codemode.Outcome{Failure: codemode.Abort, Message: context.Cause(c).Error()}, nil
	case err != nil:
		return codemode.Outcome{Failure: codemode.Exception, Message: err.Error()}, nil
	}
	data, err := json.Marshal(value)
	return codemode.Outcome{Value: data}, err
}

// program is what a program can reach.
type program struct{ bindings codemode.Bindings }

// call calls a tool and returns a promise of its result.
func (p *program) call(name string) *promise {
	r := &promise{settled: make(chan struct{})}
	p.bindings.Call(name, json.RawMessage(`{}`), func(value json.RawMessage, failure string) {
		r.value = strings.Trim(string(value), `"`)
		if failure != "" {
			r.err = errors.New(failure)
		}
		close(r.settled)
	})
	return r
}

type promise struct {
	settled chan struct{}
	value   string
	err     error
}

func (r *promise) await() (string, error) { <-r.settled; return r.value, r.err }

func (r *promise) pending() bool {
	settle()
	return r.value == "" && r.err == nil
}

// all awaits promises and returns their values, separated by commas.
func all(promises ...*promise) (string, error) {
	var values []string
	var errs []error
	for _, p := range promises {
		v, err := p.await()
		values, errs = append(values, v), append(errs, err)
	}
	return strings.Join(values, ","), errors.Join(errs...)
}
