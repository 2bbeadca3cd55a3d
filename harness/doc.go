// Package harness runs agents: it asks a model, runs the calls of its answer, and asks again with their results, until the
// model is done.
//
//	log, err := session.Open("log.jsonl")
//	agent, err := harness.New(ctx, log, harness.Config{Model: model, Tools: tools})
//	answer, err := agent.Ask(ctx, "Rename the package and run the tests.")
//
// A step is one request to the model and the calls of its answer. A turn is all steps until the model makes no more calls. The
// calls of a step run as package tool describes: at the same time where that is safe, with results in the model's order.
//
// Everything that happens is in the log of package session. To show what an agent does, follow the log.
//
// A tool can have an agent of its own, with a log of its own: pass the context of the body to
// [Agent.Ask]. Set MakesCalls in its [tool.Spec], so that the calls of that agent take their own
// claims. Such a tool runs alone in its message, unless it also has a Classify that returns
// [plan.Free]. Then several sub-agents work at the same time. A [Config.Domain] keeps their calls
// apart where they conflict, but not in the model's order.
//
// An [exec.Group] in [Config.Options] bounds how many sub-agents work at once. Work that outlives
// its call needs the context that [exec.Detach] returns. SERVICES.md, beside this package, is the
// guide for a service with many users.
//
// # Late approvals
//
// The pipeline's Approve function can return [tool.ErrPending] instead of waiting for a person.
// That call and those that must follow it are postponed, the others finish, and [Agent.Ask] returns
// an error that wraps ErrPending. The turn is now paused. It holds nothing, so the process can end.
// [session.View.Questions] lists what it waits for. While it is paused:
//
//	Answer           goes on with the turn, in any process that has opened the log
//	Ask, Cancel      cancel the turn: its questions are closed, and its postponed calls do not run
//	Note             keeps a message for the next request, and leaves the questions open
//	New, Continue    change nothing; Continue returns ErrPending
//	Steer            returns ErrNoTurn
//
// Questions do not expire, and can be answered in any order. The call of an external tool
// ([tool.Spec.External]) is a question too. If the turn ends while it is out, it is INTERRUPTED.
//
// Only a paused turn outlives its process. If the process ends before the pause, or while it works
// on an answer, the turn ends as after any crash, and its other questions are closed too.
//
// # A full context
//
// If the model returns [ErrTooLong], the agent shortens the conversation and asks again. It leaves
// out old results, and if that is not enough, old steps. If the newest results take most of the
// room, it leaves out their middle. A note stands in place of each part; nothing is summarized.
// The instructions stay, and so does what a person has said: messages, refusals and their reasons.
//
// Not every server says why it refuses. So the agent also tries shorter requests after an answer
// that was cut off before it began, and after a refusal that package openai cannot explain. It
// first repeats the whole request once, and keeps a cut only if the server then answers.
//
// If a new message of the user does not fit even then, [Agent.Ask] returns ErrTooLong, and the
// session can go on. A later turn tries the whole message again, in case the model has changed,
// and then keeps only its first and last 1,000 bytes. Long messages that the model has answered
// are shortened like that only if ErrTooLong or the Window shows that they leave no room even for a
// short one. The reason of a refusal counts as a message here.
//
// Each cut takes about half, and between cuts a request only grows at its end, so the caches of
// providers keep working. The log keeps everything.
// It has a [session.Shortened] event for each cut.
//
// Some servers, such as Ollama, cut the input without an error. Set [Config.Window] for them. If a
// server counts far fewer tokens than were sent, the log gets a [session.Warned] event.
// A Window also keeps room for the answer. Without one, a server may cut off an answer where the
// context ends. That looks like any limit on the output, and can end the turn with [ErrCutOff].
//
// # After a crash
//
// [New] completes what an earlier process has left open. It runs no call again:
//
//	the call had settled       its result stays, and is reviewed and shortened as usual
//	its body had started       INTERRUPTED: it may have had an effect
//	its body had not started   NOT_RUN
//
// The result of an interrupted program lists the calls of it that are in the log, and how far each
// has got. If the end of the log is damaged, every call without a result counts as INTERRUPTED.
//
// The next [Agent.Ask] tells the model about it. [Agent.Continue] does so without a new message.
package harness
