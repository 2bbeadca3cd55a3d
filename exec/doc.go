// Package exec runs calls concurrently where they do not conflict, and returns their results in
// order.
//
// Say what each call uses, and pass a function that runs call i. Here the read waits for the first
// write, and the two writes overlap:
//
//	calls := []plan.Call{plan.Writes("a"), plan.Reads("a"), plan.Writes("b")}
//	results, err := exec.Run(ctx, calls, func(ctx context.Context, i int) (string, error) {
//		return work[i](ctx)
//	})
//
// Like an errgroup, [Run] stops at the first error. For the tool calls of a model use package tool,
// where the other calls go on after an error. It takes the same options.
//
// # Several sessions
//
// One Run keeps only its own calls apart. Concurrent runs need a common [Domain], which works like
// a table of locks:
//
//	domain := exec.NewDomain() // once for the process
//	results, err := exec.Run(ctx, calls, body, exec.In(domain))
//
// [Tenant] divides a domain among customers that share nothing. [Limit] bounds the calls of one run,
// [Group] those of some tools in all runs, and [Shared] all calls. With [CheckClaims], a storage
// layer makes sure that each call has declared what it uses.
//
// # Sub-agents
//
// The function that runs a call is its body. A body can make inner calls by passing its context to
// Run. They may use only what the outer call has claimed. A domain checks their claims, but trusts
// an inner call that declares nothing. [StrictNesting] refuses such a call, and checks the others
// even without a domain.
//
// For a sub-agent, set [plan.Call.MakesCalls]: the outer call then holds no claims, and the inner
// calls take their own. Work that goes on after its call has returned needs [Detach].
//
// # Claims that depend on earlier calls
//
// What a call uses can depend on something that an earlier call changes, such as where a link
// leads, or which customer an order belongs to. So a call is classified again before it starts, and
// before a later call passes it. That gives the results of running the calls one by one, if
// classifications keep two rules:
//
//  1. Claim what you have looked at: the link as well as its target.
//  2. If a call that is not exclusive can redirect the look-up, claim every possible target.
//
// The simplest way to keep the second rule is to make every call exclusive that can redirect a
// look-up, such as one that makes a link, moves an order to another customer, or replaces tools.
//
// # Lanes and gates
//
// Run and package tool are built on a [Lane], which takes calls at any time. Each is a [Job] that
// goes through these stages:
//
//	Submit → Classify → admission → Prepare → Approve → claims, permits → Run → Settled → Commit
//
// Bodies return in any order, but results are committed in the order of the calls. When a body
// returns, the lane first records its outcome and commits the results whose turn has come. Only
// then does it start the next body, so a result can change how later calls are classified and
// prepared. If that takes over 100 ms, the calls that are ready to start give up their claims and
// permits, so that other lanes need not wait. They queue again afterwards.
//
// A [Gate] keeps the same order where other code starts the calls, such as an agent framework.
package exec
