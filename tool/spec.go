package tool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/clip"
	"github.com/keywave-go/keywave/tool/internal/schema"
)

// A Spec declares a tool. Pass it to [New].
//
// In is a struct, a pointer to one, or a map with string keys. Its fields are described by tags:
//
//	Path  string `json:"path" jsonschema:"the file to read, relative to the root"`
//	Limit int    `json:"limit,omitempty" jsonschema:"how many lines to read at most"`
//
// The tags jsonschema_description and description are read too, and so are these settings of
// invopop/jsonschema:
//
//	Meal string `json:"meal,omitempty" jsonschema:"required,description=What is served,enum=none,enum=tea"`
//	Days int    `json:"days,omitempty" jsonschema:"default=1,minimum=1,maximum=30"`
//
// A default is only shown: Run gets the zero value. Another setting is an error of [New]. With
// Parameters, these tags are not read.
//
// Fields follow the rules of [encoding/json], and those without omitempty or omitzero are required.
// Null is accepted for a pointer, and wherever that package writes it. The schema shows null only
// for a required pointer, because some providers refuse lists of types. A type that contains itself
// is shown with "$ref". A field that JSON cannot fill, such as a channel or an interface with
// methods, is an error of [New].
//
// OpenAI's strict mode makes every field required, so the model must invent a value for an optional
// pointer. Its Responses API uses that mode by default: send "strict": false, or drop omitempty.
//
// With [json.RawMessage] as In, the tool gets the arguments as they are, and must state its
// Parameters.
//
// Out is what the model gets: text if it is a string, and otherwise JSON. With [Result] as Out, the tool makes its result
// itself. If that has a Code, it is an error, and the code is removed: codes are for hosts.
type Spec[In, Out any] struct {
	Name        string // letters, digits, _ and -, at most 64
	Description string

	// Parameters is a JSON Schema in place of the one that follows from In. Arguments must satisfy both.
	Parameters json.RawMessage

	// Unchecked shows Parameters to the model without checking arguments against it. It is for tools of other servers, which
	// check their arguments themselves.
	Unchecked bool

	// Classify says how a call may overlap others. Without it, or if it returns an error, the call runs alone. It is called
	// more than once for a call, must be quick, and must not change the arguments. If In is a pointer, it can keep in a field
	// without JSON what Run needs too, such as where a path leads: Run is called after the last Classify, with the same in.
	//
	// Keys are compared byte for byte: each resource must have one spelling. Package tool/keys makes such keys of paths and URLs.
	//
	// A classification can depend on what earlier calls change, such as a link. It must then claim
	// what it has looked at. If a call that is not exclusive can redirect the look-up, claim every
	// possible target. A call that can redirect others to anywhere, such as one that makes or moves
	// a link, must be exclusive. Package tool/tooltest finds such mistakes.
	Classify func(in In) (plan.Call, error)

	// ClassifyContext is used in place of Classify if the claims depend on the context, or need a
	// look-up such as a query for the customer of an order. It may be slow, and must return when ctx
	// is done. The same rules hold: claim what you have looked at, here the order. It is called
	//
	//   - when the message comes, for several calls at the same time;
	//   - again if a call of the message has since written something that this one claims, or an
	//     earlier one with MakesCalls has returned;
	//   - in a domain, once more when the call holds its claims, because another session may have
	//     changed the answer. If it then needs other claims, the call is [Denied] and can be made again.
	//
	// Only that last look-up can delay other sessions, and only their conflicting calls. RunTimeout
	// does not bound it, so give the query a timeout of its own. After an error, the call waits for
	// all earlier calls, which may create what it looks for. If none of them writes or makes calls,
	// or if the next look-up fails too, the call is [NotRun] and the model reads the error.
	ClassifyContext func(ctx context.Context, in In) (plan.Call, error)

	// ReadOnly says that no call changes anything. It matters only to [Pipeline.SkipDependents],
	// which otherwise takes a call for a change if it cannot be classified.
	ReadOnly bool

	// Run is the body. It must return soon after ctx is done. An error is the result of the call,
	// and stops no other call, except with [Pipeline.SkipDependents].
	Run func(ctx context.Context, in In) (Out, error)

	// Render returns what the model reads in place of the JSON of out. Programs still get the JSON.
	Render func(in In, out Out) []Block

	// Shorten is Render for a result that exceeds its share of the [Budget]. It returns at most
	// room bytes, such as a shorter page that says where the next one begins. If it returns more
	// or nothing, or if the content is no longer what Render returns for out, the content is cut
	// in its middle. In [Pipeline.Finish], out is decoded from the Value of the result.
	//
	// Calls of programs have no budget. A body knows them by [Invocation.Parent].
	Shorten func(in In, out Out, room int) []Block

	// Failed reports whether a call did not do its work although Run returned no error, such as a
	// command that was killed. It matters only to [Pipeline.SkipDependents]: the result stays as it is.
	Failed func(out Out) bool

	// RunTimeout bounds how long the body runs, with its middleware. Prefer it to Timeout: waits do
	// not count, so a call that succeeds alone also succeeds beside others.
	RunTimeout time.Duration

	// Timeout bounds the time from the message until the call has returned. All waits count: for an
	// approval, for other sessions, and for the wave before the call, which can have later calls.
	Timeout time.Duration

	// External says that the work is done elsewhere: in a browser, by the user, or by a job that ends
	// with a webhook. Such a tool has no Run. Each call is handed out to [Pipeline.Approve], as a
	// [Question] with External, and its [Answer] has the Result. That can come later: see [ErrPending].
	//
	// A call is handed out when the earlier calls that it conflicts with have settled, and after
	// the approval if the policy wants one. Later conflicting calls wait for its result, and others
	// go on as they do beside an approval. It holds no claims and no permit while it is out, so
	// other conversations can use the same keys meanwhile. It has no body, so [Pipeline.Middleware]
	// does not see it: use the Policy and the Review. A result is kept even if the tool was removed
	// meanwhile, and the Review then gets an Invocation without a Tool.
	//
	// Later calls repeat their look-ups after the work, one after another unless the message was
	// paused meanwhile.
	//
	// If the message ends first, or Approve fails, the model reads that the call may have had an
	// effect. That also happens if Approve postpones a call that a body has made. Without an
	// Approve, the call is [NotRun]. The timeouts bound a wait in Approve, but a postponed question
	// does not expire.
	External bool

	// EndsTurn says that the turn of an agent ends after a call that succeeds.
	EndsTurn bool

	// MakesCalls says that the body only makes other calls, such as those of a program or of a sub-agent. See
	// [plan.Call.MakesCalls].
	//
	// Such a call runs alone in its message, unless Classify says otherwise: with [plan.Free],
	// sub-agents work side by side. A domain ([exec.In]) then keeps their conflicting calls apart,
	// but not in the model's order. Without a domain, nothing keeps them apart.
	MakesCalls bool
}

// ErrSpec is wrapped by the errors of [New].
var ErrSpec = errors.New("invalid tool")

// A Tool is a tool that models can call. It is never changed, and is safe for concurrent use.
//
// Send its Parameters as they are. [New] has added what providers insist on, with the same meaning:
// the top has properties and each array items, no reference leads to the top, and a boolean
// stands for a schema only in additionalProperties and its like. Two forms of a given schema stay
// although OpenAI and Anthropic refuse them: anyOf, oneOf or allOf at the top, and a list as items.
type Tool struct {
	Name        string          `json:"name"`
	Description string          `json:"description,omitempty"`
	Parameters  json.RawMessage `json:"parameters"`       // a JSON Schema of type object
	Output      json.RawMessage `json:"output,omitempty"` // a JSON Schema of the value, if it follows from Out
	EndsTurn    bool            `json:"-"`
	MakesCalls  bool            `json:"-"`
	External    bool            `json:"-"` // see [Spec.External]

	timeout    time.Duration
	runTimeout time.Duration
	readOnly   bool
	schemas    []*jsonschema.Schema                     // that arguments must satisfy
	shape      func() schema.Shape                      // of the arguments, for repairs
	bind       func(json.RawMessage) (boundTool, error) // with arguments that satisfy them
}

// A boundTool is a tool with the arguments of a call.
type boundTool struct {
	classify func() (plan.Call, error)             // nil: the call is exclusive
	lookup   *lookup                               // nil: classify needs none
	run      func(context.Context) (Result, error) // the body
	shorten  func(r Result, room int) []Block      // can be nil, and can return nil
}

var validName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// New returns a tool, or an error that says what is wrong with the Spec.
//
// New remembers the schemas of the types In and Out, so it is cheap to build the same tools again,
// for example for each request. A schema in Parameters is compiled each time.
func New[In, Out any](s Spec[In, Out]) (*Tool, error) {
	fail := func(format string, args ...any) (*Tool, error) {
		return nil, fmt.Errorf("%w %s: %w", ErrSpec, clip.Shorten(strconv.Quote(s.Name), 100), fmt.Errorf(format, args...))
	}
	in, out := reflect.TypeFor[In](), reflect.TypeFor[Out]()
	if in.Kind() == reflect.Pointer {
		in = in.Elem()
	}
	switch {
	case !validName.MatchString(s.Name):
		return fail("providers accept names of 1 to 64 letters, digits, _ and -")
	case s.Run == nil && !s.External:
		return fail("Run is missing")
	case s.External && (s.Run != nil || s.Render != nil || s.Failed != nil):
		return fail("Run, Render and Failed are not called if the tool is External")
	case s.Classify != nil && s.ClassifyContext != nil:
		return fail("set Classify or ClassifyContext, not both")
	case s.Timeout < 0:
		return fail("Timeout is %v: it must not be negative", s.Timeout)
	case s.RunTimeout < 0:
		return fail("RunTimeout is %v: it must not be negative", s.RunTimeout)
	case s.Render != nil && out == reflect.TypeFor[Result]():
		return fail("Render is not called if Out is a Result")
	case s.Shorten != nil && s.Render == nil:
		return fail("Shorten needs Render")
	case s.Unchecked && len(s.Parameters) == 0:
		return fail("Unchecked needs Parameters")
	}
	schemas, parameters, err := schema.Input(in, s.Parameters, s.Unchecked)
	if err != nil {
		return fail("%w", err)
	}
	t := &Tool{
		Name: s.Name, Description: s.Description, Parameters: parameters,
		EndsTurn: s.EndsTurn, MakesCalls: s.MakesCalls, readOnly: s.ReadOnly, schemas: schemas,
		timeout: s.Timeout, runTimeout: s.RunTimeout, External: s.External,
	}
	if out != reflect.TypeFor[Result]() {
		t.Output = schema.Output(out)
	}
	given := slices.Clone(s.Parameters) // the caller can change them
	t.shape = sync.OnceValue(func() schema.Shape { return schema.ShapeOf(in, given) })
	decode := json.Unmarshal // it takes less than half the memory of a decoder
	if hasInterface(in, map[reflect.Type]bool{}) {
		decode = decodeNumbers
	}
	t.bind = func(raw json.RawMessage) (boundTool, error) {
		var in In
		if err := decode(raw, &in); err != nil {
			return boundTool{}, err
		}
		return s.with(in), nil
	}
	return t, nil
}

// with binds the tool to the arguments of a call.
func (s *Spec[In, Out]) with(in In) (b boundTool) {
	if s.Classify != nil {
		b.classify = func() (plan.Call, error) { return s.Classify(in) }
	}
	if s.ClassifyContext != nil {
		b.lookup = &lookup{classify: func(ctx context.Context) (plan.Call, error) { return s.ClassifyContext(ctx, in) }}
		b.classify = b.lookup.result
	}
	var last *atomic.Pointer[Out] // middleware can run a body several times at once
	if s.Shorten != nil {
		last = new(atomic.Pointer[Out])
		b.shorten = func(r Result, room int) []Block { return s.shorten(in, last.Load(), r, room) }
	}
	b.run = func(ctx context.Context) (Result, error) {
		out, err := s.Run(ctx, in)
		if err != nil {
			return Result{}, err
		}
		if last != nil {
			last.Store(new(out))
		}
		if s.Failed != nil {
			jobOf(ctx).execution.noteFailed(s.Failed(out))
		}
		r, err := resultOf(out)
		if err == nil && s.Render != nil {
			r.Content = s.Render(in, out)
		}
		return r, err
	}
	return b
}

// shorten calls Shorten, unless that could bring back what a review or middleware has removed.
func (s *Spec[In, Out]) shorten(in In, out *Out, r Result, room int) []Block {
	if out == nil { // the body has run in another process
		if out = new(Out); decodeNumbers(r.Value, out) != nil {
			return nil
		}
	}
	whole, err := Result{Content: s.Render(in, *out)}.clean(s.Name)
	if err != nil || !reflect.DeepEqual(whole.Content, r.Content) {
		return nil
	}
	short, err := Result{Content: s.Shorten(in, *out, room)}.clean(s.Name)
	if err != nil || sizeOf(short.Content) > room {
		return nil
	}
	return short.Content
}
