// Package gateway offers the tools of several MCP servers as one MCP server, on which a model can
// also run programs that call those tools. The command "keywave mcp --config" uses it:
//
//	servers, err := mcp.ReadConfig("mcp.json")
//	…
//	config := gateway.Config{Name: "/home/me/mcp.json", Servers: servers}
//	err = gateway.Run(ctx, config, new(sdk.StdioTransport))
//
// # What a client sees
//
// The client sees a tool named run_code, which runs a program. Programs can call all tools that
// only read, according to the rules of package tool/rules and the rules that the operator has
// configured. Every other tool is offered separately, so that the client asks for approval as
// usual. To let programs call such a tool too, list it in [Config.Allow].
//
// The client does not see the calls that a program makes. So its permissions, hooks and approvals
// for individual tools do not apply to those calls. Only the ones for run_code do. run_code has no
// readOnlyHint, because many clients do not ask for approval of a tool with that hint.
//
// The gateway passes the client's roots to the servers, and the servers' instructions to the
// client. For calls outside of programs, it passes on arguments, results and errors unchanged, as
// well as those fields of a progress notification that the protocol defines. The exception is a
// server's first result after a restart or an expired session: a text at its end warns the model
// that the server may have lost its state. For a call of a program, the result of run_code has it.
// For clients that hide the text of a structured result, the structured content repeats the warning
// in the member keywaveWarning, if its schema allows that: see [mcp.Client.Call].
//
// A client gets instructions only when it connects, so it lacks those of a server that has needed
// more than 8 seconds to start, although that server's tools are added later.
//
// Resources, prompts, completions, log messages, tasks, sampling and elicitation are not passed on.
//
// # Revisions of MCP
//
// The client and each server can use different revisions of MCP, from 2024-11-05 to 2026-07-28.
// Only 2026-07-28 allows structured results that are not objects. An older client gets such a
// result as {"result": value}, and sees the tool without its output schema.
//
// The gateway uses 2026-07-28 with a server only if the server refuses the initialize request, or
// if it has no sessions and declares listChanged for its tools. With all other servers, it uses an
// older revision. A stateless server in Python lacks that declaration, so the tools that it adds
// later are not offered. On version 2 of Python's SDK, it gets no roots either. With that version,
// both work through the relay if the client uses 2026-07-28.
//
// The answer to server/discover waits for slow servers, so a client may give up on it and send
// initialize. Its revision is therefore decided by the request that follows server/discover.
//
// # Roots and revision 2026-07-28
//
// A server on an older revision can ask for the client's roots at any time, but a client can answer
// such a request only if it has connected with initialize. So if there is such a server and the
// client has roots, the gateway refuses the client's server/discover request, to make it fall back
// to initialize. A client that is pinned to 2026-07-28 then cannot connect. If the client skips
// server/discover, that server gets no roots, and the gateway gives a warning.
//
// To get the roots of a client on 2026-07-28, the gateway answers a call with input_required, and
// the client repeats the call with its roots. So the first call during which a server asks for
// roots starts again from the beginning. From then on, the gateway asks for the roots before it
// runs any call, and calls run in the order in which the client repeats them.
//
// If [Config.Allow] lets programs write, the gateway also asks for the roots before every call,
// from the first program on. It asks before it runs that program, so that does not run twice.
//
// # Which calls wait
//
// The calls of one client give the same results as if they ran one by one. A tool without a rule
// runs alone among those calls. To let it overlap others, give it a rule, or set trustHints or
// isolated for its server (see package tool/mcp).
//
// A program waits for earlier calls that write, and later calls that write wait for the program. If
// [Config.Allow] lists any tools, every program runs alone. A tool whose rule says "immediate"
// waits for nothing.
//
// Each client has server processes of its own, and package exec/machine keeps the conflicting calls
// of different clients apart, whichever form of keywave they use. A call of a tool without a rule
// makes other clients wait for only two things. One is the tool's own server, if they share it
// according to its [mcp.Scope]. The other is the local paths in the call's arguments, but not the
// files below those paths.
//
// That protects only single calls, even within a program, so another client can change a file
// between two calls. MCP.md in harness/cmd/keywave lists what is not protected.
//
// A server may continue to work on a call after a cancel, a timeout or a lost connection. So unless
// the call only reads, conflicting calls wait for the server's answer. They wait for at most 30
// seconds, or for [mcp.Server.CancelWait] if that is set. A client on revision 2026-07-28 gets no
// answer to a request that it has cancelled.
//
// # Limits
//
// MCP-FAILURES.md in harness/cmd/keywave lists the limits. For these, a call counts as running until
// the client has read its result. With a [sdk.StdioTransport] or [sdk.IOTransport], bad input is
// treated as package tool/mcp/relay describes.
package gateway
