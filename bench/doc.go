// Package bench says what has happened to the tool calls of recorded sessions, and what the rolling pool and keywave would have
// made of them. Command keywave replay prints it:
//
//	keywave replay --html page.html ~/.codex/sessions
//
// [Compare] runs any admission beside the rolling pool. Its example is a whole program that reads
// a provider's responses and a rules file, and prints a table.
//
// Package bench/peers measures keywave beside other ways to run calls at the same time.
package bench
