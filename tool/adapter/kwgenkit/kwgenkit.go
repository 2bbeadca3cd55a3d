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
// Genkit returns at the first error of a tool, and at an unknown tool or invalid arguments. The calls
// of that message that have not started then never start. Those that run go on, as without keywave.
//
// Genkit shows a tool no id, so it can mix up the results of calls with equal names and arguments.
// The adapter corrects that before the next request to the model. It cannot do so in the streamed
// chunk with the results, or in a message that was interrupted. The effects have the right order.
//
// The adapter only moves results, so it keeps what your middleware has changed in them. A hook that
// changes a result must keep its Metadata, by which the adapter tells those of equal calls apart.
//
// Some of the middleware that comes with newer versions of Genkit does not work with the adapter.
// The README of package adapter lists it.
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
// Genkit accepts only once, use [Prepare].
func Generate(ctx context.Context, guard *adapter.Guard, g *genkit.Genkit, opts ...ai.GenerateOption) (*ai.ModelResponse, error) {
	registry, option := prepare(guard, g, nil)
	defer registry.run.giveUp() // a resume can also fail without an error of a tool
	return ai.Generate(ctx, registry, append([]ai.GenerateOption{option}, opts...)...)
}

// Prepare returns a registry and an option for one call of [ai.Generate], [ai.GenerateStream],
// [ai.GenerateData] or the like. Pass both. The option includes the given middleware.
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
	r.run.registered = r.Registry
	return r, ai.WithMiddleware(append([]ai.ModelMiddleware{r.run.middleware}, middleware...)...)
}

// A run is one call of Generate.
type run struct {
	guard      *adapter.Guard
	registered api.Registry            // has the tools that a model can call without being offered them
	message    atomic.Pointer[message] // the latest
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
		m, err := newMessage(r.guard, req.Tools, requestsIn(resp.Message))
		if err != nil {
			return nil, err
		}
		m.givenUp.Store(slices.ContainsFunc(m.notOffered, r.isUnknown))
		r.message.Store(m)
		return resp, nil
	}
}

func (r *run) isUnknown(name string) bool { return ai.LookupTool(r.registered, name) == nil }

// A registry wraps tools when Genkit looks them up. A wrapper of an ai.Tool would not do: Genkit
// ignores it in favour of a registered tool of the same name.
type registry struct {
	api.Registry
	run *run
}

// Register receives the registry of a Genkit, and adds nothing to it.
func (r *registry) Register(inner api.Registry) { r.Registry = inner }

func (r *registry) NewChild() api.Registry { return &registry{r.Registry.NewChild(), r.run} }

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
	notRun  = "Not run, because an earlier call was interrupted. Make this call again."
	givenUp = "Not run, because another call has failed."
)

func (t tool) RunJSON(ctx context.Context, input json.RawMessage, cb func(context.Context, json.RawMessage) error) (json.RawMessage, error) {
	m := t.run.message.Load()
	c := m.take(t.Name(), string(input))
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
		if m.givenUp.Load() {
			// An error could reach Genkit before the one that has ended the message, and hide it.
			c.output, err = json.Marshal(ai.MultipartToolResponse{Output: givenUp})
			return cmp.Or(err, adapter.ErrResult)
		}
		c.output, err = t.Action.RunJSON(ctx, input, cb)
		if interrupted, _ := ai.IsToolInterruptError(err); interrupted {
			return errors.Join(err, exec.ErrPaused)
		}
		giveUpAfter(err) // before the call leaves, or the next one could start first
		return err
	})
	giveUpAfter(err)
	if interrupted, _ := ai.IsToolInterruptError(err); !interrupted && errors.Is(err, exec.ErrPaused) {
		return json.Marshal(ai.MultipartToolResponse{Output: notRun})
	}
	if isResult(err) {
		c.output, err = json.Marshal(ai.MultipartToolResponse{Output: err.Error()})
	}
	return m.markedOutput(c), err
}
