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
// # Which calls wait
//
// The calls of one client give the results of running them one by one. A tool without a rule runs
// alone among them: a rule, trustHints or isolated makes it faster (see package tool/mcp). A
// program waits for earlier calls that write, and later ones wait for it. With [Config.Allow], it
// runs alone. An immediate tool waits for nothing.
//
// Each client has server processes of its own. Package exec/machine keeps the conflicting calls of
// all forms of keywave apart. For other clients, a tool without a rule holds up only
// its own server, within its [mcp.Scope], and the local paths in its arguments.
//
// That protects single calls, such as two edits of one file. A client that reads a file and later
// writes all of it still overwrites what another one has done in between, also within a program.
// The client's built-in tools do not pass through the gateway.
//
// A server may go on with a call after a cancel, a timeout or a lost connection. Unless the call
// only reads, conflicting calls wait for its answer, at most 30 seconds or [mcp.Server.CancelWait].
//
// # Limits
//
// At most 64 calls of a client run at once or wait for it to read their results, and 500 requests
// can be without a response. The calls that wait can have 128 MB together. A result or request can
// have 16 MB; a larger one fails its call. A request with the id of an open one is refused. With a
// [sdk.StdioTransport] or [sdk.IOTransport], a line that is no message gets an error response.
package gateway
