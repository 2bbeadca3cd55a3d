// Package service runs tool calls whose approvals come later, possibly to another process. It is
// for hosts that have their own loop around the model; package harness has a whole agent.
//
//	store, err := service.NewSQLStore(ctx, db)
//	svc, err := service.New(pipeline, tools, store, exec.Tenant(tenantOf)) // once
//
//	message, err := svc.Run(ctx, conversation, calls) // tool.ErrPending: wait for an answer
//	questions, err := svc.Questions(ctx, conversation)
//	message, err := svc.Answer(ctx, conversation, questions[0].ID, tool.Answer{Allow: true})
//
// The store has the last message of each conversation, and what was allowed with "always". The
// conversation with the model is yours to keep. Store calls there before you pass them to Run, with
// IDs that are unique in the conversation, and add results by those IDs. Begin each message of the
// user with [Service.Cancel], and add its results too. A call that still has none has not run.
//
// Several questions can be open at once. They do not expire, and can be answered in any order.
//
// # Requests at the same time
//
// One request at a time works on a conversation, in all processes that share the store. Each method
// first waits for that request, until its own context is done. So of two equal answers, one runs the
// call and gets the results, and the other gets [tool.ErrNoQuestion].
//
// Calls of different conversations are kept apart by a domain. The default one covers one Service.
// With several processes, pass [exec.In] with a domain of the module harness/postgres.
//
// # Clients that hang up
//
// Once a request has begun to work, cancelling its context does not stop it, but a deadline does.
// Its results are stored, and [Service.Last] returns them until the next Run. A tool or an Approve
// that hangs holds its conversation, so set [tool.Spec.RunTimeout] or a deadline.
//
// # Processes that die
//
// A request holds its conversation with a lease of 15 seconds, which it renews. The start of each
// call is stored before the call runs. If the lease runs out, the next Answer, Last or Cancel ends
// the message and returns its results. A call that has finished keeps its result, one that may have
// started is [tool.Interrupted], and all others are [tool.NotRun], even if their questions were
// open. No call runs twice.
//
// The same happens to a request that cannot reach the store for as long as the lease. The clocks of
// the processes should agree within a few seconds: otherwise a request can be taken for dead, or be
// waited for longer.
//
// # The stored form
//
// A conversation is one JSON object. Its member "format" is "keywave-conversation/1", and a
// conversation in another format is refused and left as it is. It holds arguments and results in
// clear text, and while a request works, also results that no review has seen yet. It is written
// whole when a call starts and when it settles, which suits messages of up to a few hundred calls.
package service
