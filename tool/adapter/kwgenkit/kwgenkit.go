// Package kwgenkit keeps the tool calls of Genkit safe.
//
//	response, err := kwgenkit.Generate(ctx, guard, g, ai.WithPrompt(task), ai.WithTools(read, edit))
//
// # What holds
//
// Conflicting calls run in the model's order, and the model gets the results in that order, also
// after an interrupt. This holds for registered and unregistered tools. Prompt.Execute uses a
// registry of its own, so its calls are not guarded.
//
// When a tool interrupts, later calls that conflict with it are not run. Their result tells the
// model to make them again. They do not interrupt too, because their tools would take the restart
// for an approval.
//
// A hook, such as ToolApproval, can keep a call from its tool. The adapter cannot see hooks, so a
// later conflicting call waits for 10 seconds, or the time of [exec.Patience]. The model is then told
// to repeat that call, and all later ones that have not started.
//
// Resume with [Generate], in a loop, until a response has no interrupt. Give each interrupt of the
// last response a restart or a response, and pass no others. Conflicting restarts run in the order
// in which you pass them, so keep that of [ai.ModelResponse.Interrupts]. A call that the model must
// repeat runs after all of them. Decline a call with a response, because equal restarts can get
// each other's metadata.
//
// Genkit returns at the first error of a tool, and at an unknown tool or invalid arguments. The calls
// of that message that have not started then never start. Those that run go on, as without keywave.
//
// Genkit shows a tool no id, so it can mix up the results of calls with equal names and arguments.
// The adapter corrects that before the next request to the model. It cannot do so in the streamed
// chunk with the results, or in a message that was interrupted. In such a message, the effects can
// be out of order too: if the calls X, Y, X ask for approval, they can take effect as X, X, Y.
//
// The adapter only moves results, so it keeps what your middleware has changed in them. A hook that
// changes a result must keep its Metadata, by which the adapter tells those of equal calls apart.
//
// Some of the middleware that comes with newer versions of Genkit has limits with the adapter.
// The README of package adapter lists them.
package kwgenkit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/firebase/genkit/go/ai"
	"github.com/firebase/genkit/go/core/api"
	"github.com/firebase/genkit/go/genkit"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
)

// Generate is [genkit.Generate] with the guard before all tools. For [ai.WithMiddleware], which
// Genkit 1.4 accepts only once, use [Prepare]. To stream, pass [ai.WithStreaming].
func Generate(ctx context.Context, guard *adapter.Guard, g *genkit.Genkit, opts ...ai.GenerateOption) (*ai.ModelResponse, error) {
	registry, option := prepare(guard, g, nil)
	defer registry.run.giveUp() // a resume can also fail without an error of a tool
	if err := registry.run.expectRestarts(opts); err != nil {
		return nil, err
	}
	return ai.Generate(withGenkit(ctx, g), registry, append([]ai.GenerateOption{option}, opts...)...)
}

// withGenkit returns the context that [genkit.Generate] passes on. Newer versions put g into it
// under a private key, where middleware such as Fallback looks for it. The error ends the call
// before Genkit traces or logs anything.
func withGenkit(ctx context.Context, g *genkit.Genkit) context.Context {
	passedOn := ctx
	keep := func(inner context.Context, _ any) ([]*ai.Message, error) {
		passedOn = inner
		return nil, context.Canceled
	}
	_, _ = genkit.Generate(ctx, g, ai.WithMessagesFn(keep))
	return passedOn
}

// Prepare returns a registry and an option for one call of [ai.Generate], [ai.GenerateStream],
// [ai.GenerateData] or the like. Pass both. The option includes the given middleware.
//
// Do not resume that way, but with [Generate], which can also stream. Prepare cannot see the
// restarts, so they would run in any order. With Genkit 1.4, an ordered resume must therefore do
// without [ai.WithMiddleware]. Prepare also cannot put Genkit into the context, which middleware such
// as Fallback needs.
//
// Cancel the context of that call when it has returned. Otherwise queued restarts can still start
// after a resume that Genkit has refused.
func Prepare(guard *adapter.Guard, g *genkit.Genkit, middleware ...ai.ModelMiddleware) (api.Registry, ai.GenerateOption) {
	return prepare(guard, g, middleware)
}

func prepare(guard *adapter.Guard, g *genkit.Genkit, middleware []ai.ModelMiddleware) (*registry, ai.GenerateOption) {
	r := &registry{run: &run{guard: guard}}
	r.run.message.Store(&message{order: guard.NewOrder()}) // restarts come before the first response
	genkit.RegisterAction(g, r)
	r.run.tools.Store(r)
	return r, ai.WithMiddleware(append([]ai.ModelMiddleware{r.run.middleware}, middleware...)...)
}

// A run is one call of Generate.
type run struct {
	guard   *adapter.Guard
	tools   atomic.Pointer[registry] // Genkit runs any tool in it, whether or not the model was offered it
	message atomic.Pointer[message]  // the latest
}

func (r *run) giveUp() { r.message.Load().givenUp.Store(true) }

func (r *run) middleware(next ai.ModelFunc) ai.ModelFunc {
	return func(ctx context.Context, req *ai.ModelRequest, cb ai.ModelStreamCallback) (*ai.ModelResponse, error) {
		sortByRefs(req)
		r.message.Load().sortResults(req)
		resp, err := next(ctx, req, cb)
		if err != nil || resp == nil {
			return resp, err
		}
		isKnown := func(name string) bool {
			isOffered := slices.ContainsFunc(req.Tools, func(t *ai.ToolDefinition) bool { return t.Name == name })
			return isOffered || ai.LookupTool(r.tools.Load().Registry, name) != nil
		}
		m, err := newMessage(r.guard, requestsIn(resp.Message), isKnown)
		if err != nil {
			return nil, err
		}
		r.message.Store(m)
		return resp, nil
	}
}

// expectRestarts gives the calls that the options restart their places.
func (r *run) expectRestarts(opts []ai.GenerateOption) error {
	restarts, err := restartsIn(opts)
	if err != nil {
		return err
	}
	// Genkit has not yet registered the tools of the options. It fails if one is missing after that.
	m, err := newMessage(r.guard, restarts, func(string) bool { return true })
	if err != nil {
		return err
	}
	m.isPartial = true
	r.message.Store(m)
	return nil
}

// A registry wraps tools when Genkit looks them up. A wrapper of an ai.Tool would not do: Genkit
// ignores it in favour of a registered tool of the same name.
type registry struct {
	api.Registry
	run *run
}

// Register receives the registry of a Genkit, and adds nothing to it.
func (r *registry) Register(inner api.Registry) { r.Registry = inner }

// NewChild is how Genkit makes room for the unregistered tools of a run.
func (r *registry) NewChild() api.Registry {
	child := &registry{r.Registry.NewChild(), r.run}
	r.run.tools.Store(child)
	return child
}

func (r *registry) ResolveAction(key string) api.Action {
	a := r.Registry.ResolveAction(key)
	if a == nil || a.Desc().Type != api.ActionTypeTool && a.Desc().Type != api.ActionTypeToolV2 {
		return a
	}
	return tool{a, r.run}
}

type tool struct {
	api.Action
	run *run
}

const (
	notRun  = "Not run, because an earlier call was interrupted or held back. Make this call again."
	givenUp = "Not run, because another call has failed."
)

func (t tool) RunJSON(ctx context.Context, input json.RawMessage, cb func(context.Context, json.RawMessage) error) (json.RawMessage, error) {
	m := t.run.message.Load()
	c := m.take(t.Name(), input)
	invalid := validate.Strict(t.Desc().InputSchema).Check(c.Arguments)
	ctx = hint.With(ctx, hint.Facts{Validate: func() error { return invalid }, Enforced: true})
	isResult := func(err error) bool { // invalid arguments end the run, as without a guard
		return hint.IsRefusal(err) && invalid == nil
	}
	giveUpAfter := func(err error) {
		if err != nil && !errors.Is(err, exec.ErrPaused) && !isResult(err) {
			m.givenUp.Store(true)
		}
	}
	err := m.order.Run(ctx, c.Call, func(ctx context.Context) (err error) {
		c.hadTurn.Store(true)
		if m.givenUp.Load() {
			// An error could reach Genkit before the one that has ended the message, and hide it.
			c.output, err = json.Marshal(ai.MultipartToolResponse{Output: givenUp})
			return cmp.Or(err, adapter.ErrResult)
		}
		if m.followsTurnedAway(ctx, t.run.guard, c) {
			return exec.ErrPaused
		}
		c.output, err = t.Action.RunJSON(ctx, input, cb)
		if interrupted, _ := ai.IsToolInterruptError(err); interrupted {
			return errors.Join(err, exec.ErrPaused)
		}
		giveUpAfter(err) // before the call leaves, or the next one could start first
		return err
	})
	if !c.hadTurn.Load() && errors.Is(err, exec.ErrAbsent) { // a hook has kept an earlier call from its tool
		c.turnedAway.Store(true)
		err = exec.ErrPaused
	}
	giveUpAfter(err)
	if interrupted, _ := ai.IsToolInterruptError(err); !interrupted && errors.Is(err, exec.ErrPaused) {
		return json.Marshal(ai.MultipartToolResponse{Output: notRun})
	}
	if isResult(err) {
		c.output, err = json.Marshal(ai.MultipartToolResponse{Output: err.Error()})
	}
	return m.markedOutput(c), err
}
