// Package relay stands between an MCP client and one server, and holds a tool call back while an
// earlier one conflicts with it. It implements the command keywave mcp:
//
//	config := relay.Config{Command: []string{"mcp-server-filesystem", "."}}
//	err := relay.Run(ctx, config, os.Stdin, os.Stdout)
//
// Messages are passed on byte for byte, so the relay works with methods, members and versions of
// the protocol that it does not know. Calls also wait for those of the user's other processes; see
// package exec/machine. In harness/cmd/keywave, MCP.md has the set-up, MCP-RULES.md the rules, and
// MCP-FAILURES.md the limits.
//
// # Waits
//
// The relay reports a waiting call to the client with one progress notification, whose value is 0.
// MCP requires progress to increase, so if the server then reports 0 too, the relay drops that
// notification.
//
// If the server answers input_required, the client is expected to repeat the call with that input.
// Its later calls wait for that, for up to 2 minutes. The calls of other clients do not.
//
// If the server sends the client a request, such as a question for the user, the request and its
// answer are passed on at once. The client may need another call to find the answer. To prevent a
// deadlock, a new call waits at most 30 seconds while the question is open, and then fails.
//
// After the client has closed the connection, the waiting calls still run, unless none can start
// for 30 seconds. With a server over HTTP, the relay also waits for outstanding answers, until
// nothing has happened for that long.
//
// # Bad input
//
// These rules apply to the relay, to keywave mcp --config, and to package tool/mcp:
//
//   - If a line from the client is not a JSON-RPC message, or calls a tool without an id, the client
//     gets an error, and the server gets nothing.
//   - A damaged response fails only its own request. The error says that the request has run.
//   - A line from the server that is not a message fails no call. keywave mcp quotes it on standard error.
//   - A message that is too large is treated like such a line or response.
//   - A request is refused if an open one has the same id, or if too many are open or waiting.
//   - If a batch (a JSON array) has tool calls, its messages are sent and answered separately.
//   - NaN and Infinity, which Python writes although they are not JSON, do not keep a message from being
//     delivered. In a client's call, they reach the server unchanged.
//   - If the client or the server stops reading, the connection to it is closed.
//
// The relay passes a server's NaN and stray lines on to the client. The other two decode messages,
// so they replace that NaN with null, and drop those lines.
//
// # A server over HTTP
//
// The relay finishes sending one call before it sends the next, but waits at most 2 seconds for
// that. Each call has its own connection, so the server can still read them in another order.
//
// The relay uses a ping to find out whether the server has lost the session. It repeats a call in a
// new session only if the server has refused both the call and the ping with the same status, below
// 500. Because the relay changes no result, the model is not told of the new session, although what
// it had selected or opened in the old one is gone.
//
// # A server's process
//
// The server gets keywave's environment, and the variable KEYWAVE_PARENTS of package exec/machine.
// The command passes on the server's standard error and exit code, and forwards the signals INT,
// TERM, HUP and QUIT to it. On Windows, Ctrl+C closes the server's input, and kills the server two
// seconds later. The command's own errors have the exit code 2. Once Run's context is done and its
// server has ended, the client has one second to read the last messages.
//
// A server has no terminal, and the programs that it starts end with it. The commands ssh and sudo
// keep the terminal, because they may ask for a password; on Unix, their programs can outlive them.
// On Windows, a browser that a server has started for a login ends with the server too.
//
// On Windows, arguments reach a batch file such as npx.cmd unchanged. An argument is refused if it
// has %, a line break, an odd number of quotes, or one of &|<>^() between quotes.
package relay
