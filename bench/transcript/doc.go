// Package transcript reads tool calls from the logs of coding agents, and from conversations that
// other hosts have saved. It reports which calls came in one message, and when they ran.
//
//	log, err := transcript.Read("session.jsonl")
//	for _, message := range log.Messages {
//		…
//	}
//
// It recognizes the logs of these agents by their content:
//
//	claude-code  ~/.claude/projects/**/*.jsonl
//	codex        ~/.codex/sessions/**/*.jsonl, or the output of codex exec --json
//	copilot      ~/.copilot/session-state/*/events.jsonl
//	cursor       ~/.cursor/projects/*/agent-transcripts/**/*.jsonl
//	gemini       ~/.gemini/tmp/*/chats/*
//	keywave      the log of package harness/session
//	opencode     the output of opencode export
//	pi           ~/.pi/agent/sessions/**/*.jsonl
//	qwen         ~/.qwen/projects/*/chats/*.jsonl
//
// Any other file can contain responses, conversations or requests in the format of OpenAI,
// Anthropic, Gemini or Bedrock. They can also be nested in records of the host's own. Such messages
// have the agent "provider", and no times. Reading fails if the file does not show which calls
// belong to one message, or which messages are repeats.
//
// With OpenAI's Responses API, all calls up to the next result count as one message. So if a host
// has saved each result directly after its call, every call counts as a message of its own.
//
// Traces and the histories of frameworks are not supported. [Log].Unread counts what looks like a
// call in such a file. It goes by names such as "tool_call", so it can miss calls under other
// names.
//
// # Repeated messages
//
// Each request repeats the earlier messages of its conversation, and every copy is returned. So
// that you can recognize copies, the IDs of calls get a suffix that makes them equal only in copies
// of one message.
//
// A random ID identifies its call. With other IDs, such as counters, a message is identified by the
// user's texts and the calls that come before it. That can go wrong in two ways. If two
// conversations begin with the same texts and calls, and are in a log of requests or in two files,
// those messages count as copies. And if a request in another file has dropped its oldest messages,
// the rest count as new.
package transcript
