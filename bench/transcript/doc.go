// Package transcript reads the logs of coding agents, and what other hosts have saved: which tool calls
// a model has asked for in one message, and when they ran.
//
//	log, err := transcript.Read("session.jsonl")
//	for _, message := range log.Messages {
//		…
//	}
//
// It finds out by itself which agent has written a log:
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
// Any other file can have responses, conversations or requests of OpenAI, Anthropic, Gemini or Bedrock,
// also within records of the host's own. Their agent is "provider", and they have no times.
//
//   - Items of the Responses API are one message until the next result. So if a host has saved each
//     result right behind its call, every call counts as a message of its own.
//   - A message that requests repeat is returned each time. The IDs of its calls get a suffix, so that
//     they are equal in copies and only there. Unless an ID is random, a copy is known by the user's
//     texts and the calls before it. Two users with equal ones then count as one, in a log of requests
//     or in two files. And a request in another file counts again if it has trimmed them.
//   - A file that does not show which calls were one message, or which messages are repeats, is an
//     error.
//
// It does not read the histories of frameworks, or traces. What looks like a call in such a form is
// counted in [Log].Unread. That goes by names such as "tool_call", so it can miss calls under other names.
package transcript
