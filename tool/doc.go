// Package tool runs the tool calls of a model: concurrently where that is safe, with one result for
// each call, in the model's order.
//
// Define each tool, and say in Classify what a call reads or writes:
//
//	cancel, err := tool.New(tool.Spec[Order, string]{
//		Name:        "cancel_order",
//		Description: "Cancel an order.",
//		Classify:    func(in Order) (plan.Call, error) { return plan.Writes("orders/" + in.ID), nil },
//		Run:         func(ctx context.Context, in Order) (string, error) { … },
//		RunTimeout:  10 * time.Second,
//	})
//	tools, err := tool.NewSet(cancel)
//
// Offer the model tools.List(), and run the calls in its response:
//
//	calls, err := tool.ParseCalls(response)
//	results, err := tool.Run(ctx, tools, calls)
//
// A call that fails has an error as its result, and the others go on. A tool without Classify runs
// alone in its message. To keep the calls of concurrent messages apart too, pass [exec.In].
//
// If the claims need a query, use [Spec.ClassifyContext]. Package tooltest finds wrong declarations.
//
// # Policies, approvals and middleware
//
// A [Pipeline] holds the functions that a host puts around each call, in this order:
//
//	Policy      decides whether the call may run
//	Approve     asks a person, if the policy wants it
//	            … the call waits for its claims and a permit, and the policy decides again …
//	Middleware  runs around the body (the tool's Run), for example for retries or traces
//	            … the body returns, and the call has settled …
//	Review      sees the result, in the model's order
//	Budget      shortens what the model reads, in the model's order
//	            … the result is committed …
//	Observe     is called at every stage, for example to write a log
//
// If several people share a Pipeline, set [Pipeline.Session], or one person's "always" counts for
// all. An approval can also come hours later, in another process: see [ErrPending].
// So can the result of a tool that runs elsewhere, such as in a browser: see [Spec.External].
//
// # In a body
//
// A body that takes long can report its progress with [Report]. It can also make calls itself:
// [Run] with the context of the body sends them through the same pipeline.
//
// # Limits
//
// [ParseCalls] reads responses of up to 64 MiB with up to 100,000 calls. The arguments of a call
// can have 32 MiB, and a million names and values. A call with more is refused as invalid.
//
// Tests can use testing/synctest, because all timeouts come from packages time and context.
package tool
