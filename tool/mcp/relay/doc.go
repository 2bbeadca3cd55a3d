// Package relay stands between an MCP client and one server, and holds a tool call back while an
// earlier one uses the same thing. It is the command keywave mcp:
//
//	config := relay.Config{Command: []string{"mcp-server-filesystem", "."}}
//	err := relay.Run(ctx, config, os.Stdin, os.Stdout)
//
// Messages are passed on byte for byte, so the relay works with methods, members and versions of
// the protocol that it does not know. Calls also wait for those of the user's other processes; see
// package exec/machine. MCP.md in harness/cmd/keywave has the rules and the limits.
//
// # Waits
//
// The notice of a wait is one notification with the progress 0. The protocol wants progress to
// increase, so the server's own notification with 0 is then left out.
//
// If the server answers input_required, the client's later calls wait for the repeat, for up to 2
// minutes. Other clients go on meanwhile.
//
// A question of the server and its answer pass at once. The client may need another call to find
// the answer. To prevent a deadlock, a new call waits at most 30 seconds while the question is
// open, and then fails.
//
// After the client has closed the connection, the waiting calls still run, unless none can start
// for 30 seconds. Over HTTP, the relay waits as long for answers.
//
// # Bad input
//
// These hold for every form of keywave:
//
//   - A line of the client that is no JSON-RPC message, or calls a tool without an id, gets an
//     error. The server gets nothing.
//   - A damaged response fails only its request, with an error that says that it has run.
//   - A line of the server that is no message ends no call. keywave mcp quotes it on standard error.
//   - A message that is too large counts as such a line or response.
//   - A request is refused if it has the id of an open one, or if too many are open or wait.
//   - The messages of a batch (a JSON array) with tool calls are sent and answered separately.
//   - A message with Python's NaN or Infinity is delivered, and a client's call arrives unchanged.
//   - The connection to a peer that stops reading ends.
//
// The relay's client sees a server's NaN and printed lines as it would without keywave. The other
// forms decode messages, so they put null for that NaN and leave out those lines.
//
// # A server over HTTP
//
// A call is written before the next one, unless that takes 2 seconds. Each has its own connection,
// so the server can read them in another order.
//
// A ping finds out whether the server has lost the session. A call is sent again in a new session
// only if the call and the ping were refused with the same status below 500.
//
// # A server's process
//
// The server gets keywave's environment, and KEYWAVE_PARENTS. The command passes on its standard
// error, its exit code and the signals INT, TERM, HUP and QUIT. On Windows, Ctrl+C closes the
// server's input, and kills the server two seconds later. The command's own errors have the exit
// code 2. Once Run's context is done and its server has ended, the client has one second to read
// the last messages.
//
// A server has no terminal, and the programs that it starts end with it. The commands ssh and sudo
// keep the terminal, because they may ask for a password; on Unix, their programs can outlive them.
// On Windows, a browser that a server has started for a login ends with the server too.
//
// On Windows, arguments reach a batch file such as npx.cmd unchanged. One is refused if it has %, a
// line break, an odd number of quotes, or one of &|<>^() between quotes.
package relay
