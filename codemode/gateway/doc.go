// Package gateway offers the tools of several MCP servers as one MCP server, on which a model can
// run programs. The command keywave mcp --config uses it:
//
//	servers, err := mcp.ReadConfig("mcp.json")
//	…
//	config := gateway.Config{Name: "/home/me/mcp.json", Servers: servers}
//	err = gateway.Run(ctx, config, new(sdk.StdioTransport))
//
// # What a client sees
//
// The tool run_code, whose programs can call all tools that only read, according to the rules of package tool/rules and of the
// operator. Each other tool is a tool of its own, so that the client asks for approval as usual. The tools in [Config.Allow] are
// for programs too.
//
// A client does not see the calls of a program. Its permissions, hooks and approvals for single tools do not apply to them, only
// those for run_code. That has no readOnlyHint, with which many clients do not ask.
//
// The servers get the client's roots, and the client their instructions. Outside of programs,
// arguments, results and errors are passed on unchanged, and so are the members of progress that
// the protocol defines.
//
// Resources, prompts, completions, log messages, tasks, sampling and elicitation are not passed on.
//
// # Revisions
//
// The client and each server can use different revisions of MCP, from 2024-11-05 to 2026-07-28.
// Only the last one allows structured results that are not objects. An older client gets such a
// result as {"result": value}, and the tool without its output schema.
//
// A server is connected on 2026-07-28 only if it refuses initialize or has no sessions. Any other
// one can ask for roots at any time, which a client can answer only after initialize. With such a
// server, a client with roots is made to fall back to initialize. If it is pinned to 2026-07-28, it
// cannot connect. If it skips server/discover, that server gets no roots, and there is a warning.
//
// A client on 2026-07-28 is asked for its roots by the answer input_required. The first call in
// which a server asks for them therefore begins again. From then on, each call asks before it runs,
// and calls run in the order of the client's repeats. The first program that can write has the same
// effect, but asks before it runs.
//
// # Which calls wait
//
// The calls of one client give the results of running them one by one. A tool without a rule runs
// alone among them: a rule, trustHints or isolated makes it faster (see package tool/mcp). A
// program waits for earlier calls that write, and later ones wait for it. With [Config.Allow], it
// runs alone. An immediate tool waits for nothing.
//
// Each client has server processes of its own. Package exec/machine keeps the conflicting calls of
// all forms of keywave apart. For other clients, a tool without a rule holds up only
// its own server, within its [mcp.Scope], and the local paths in its arguments, without the files
// below them.
//
// That protects only single calls, even within a program. MCP.md in harness/cmd/keywave lists what
// it does not protect.
//
// A server may go on with a call after a cancel, a timeout or a lost connection. Unless the call
// only reads, conflicting calls wait for its answer, at most 30 seconds or [mcp.Server.CancelWait].
//
// # Limits
//
// MCP.md in harness/cmd/keywave has the limits. A call counts as running until the client has read
// its result. With a [sdk.StdioTransport] or [sdk.IOTransport], bad input is treated as package
// tool/mcp/relay describes.
package gateway
