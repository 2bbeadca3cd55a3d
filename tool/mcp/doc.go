// Package mcp offers the tools of MCP servers as tools of package tool. Their calls run at the same time where that is safe.
//
//	servers, warnings, err := mcp.ReadConfigIn(".", ".mcp.json")
//	…
//	var tools tool.Set
//	client := mcp.Connect(&tools, servers...)
//	defer client.Close()
//	err = client.Ready(ctx) // says which servers are not connected; the tools of the others are there
//
// In the [tool.Set], the tool edit_file of the server files is called files__edit_file. Dots are
// replaced by underscores, so edit.file would have the same name. Of two such tools, only the one
// that comes first in the server's latest list is offered, and [Server.Log] gets a warning.
//
// A call can change the tools of its server. If the server announces that before it answers, the
// Set is up to date when the call returns. The call waits up to 5 seconds for the new list, but
// does not wait for a server that keeps announcing changes. A server built on go-sdk makes its
// announcement some milliseconds late, so a quick call can return before the Set has changed.
//
// An MCP result has content, and can also have a structured result. The model reads the content,
// and also the structured result unless the content already has its names and values. So if it
// shows the same data in another form, such as rounded numbers, the model gets both. Long members
// that the content repeats are left out of a structured result, and so is long base64.
//
// Arguments are checked against the tool's schema before they are sent. If [tool.New] refuses that
// schema, such as one with a list as "items" and no "$schema", the arguments are sent unchecked.
// In a pattern, \w and \d match only ASCII, unlike in Python. So ^\w+$ refuses "Zürich", even if the
// server would accept it.
//
// # Which calls overlap
//
// Servers do not say which of their calls can run at the same time, so you declare that in rules. A
// tool without a rule runs alone. The rules for some servers are built in: see [KnownRules]. For
// any other, add the member "keywave" to its entry in the configuration. Most other MCP clients
// ignore that member.
//
//	{"mcpServers": {
//	  "files": {"command": "npx", "args": ["-y", "@modelcontextprotocol/server-filesystem", "/home/me/src"]},
//	  "notes": {"command": "my-file-server", "keywave": {"rules": "filesystem"}},
//	  "tasks": {"command": "tasks", "keywave": {"rules": {"get_task": {"reads": [{"key": "tasks"}]}}}},
//	  "music": {"command": "music", "keywave": {"isolated": true, "scope": "client"}},
//	  "wiki":  {"url": "https://wiki.example.com/mcp", "keywave": {"trustHints": true, "timeout": "30m"}}
//	}}
//
// Package tool/rules describes rules, and [Server] the other members. Paths in calls are taken to
// be on this machine, and symbolic links are followed.
//
// To wait for other clients of a server, including keywave mcp, set [Server.Scope] and run the calls
// in a domain of package exec/machine.
//
// # Configurations
//
// [ReadConfigIn] reads the files of these clients, in UTF-8 or UTF-16. It replaces their variables,
// and honours the settings that turn servers and tools off:
//
//	client           variables                      turned off by
//	Claude           ${X}, ${X:-default}            permissions.deny, disabledMcpjsonServers,
//	                                                allowedMcpServers, deniedMcpServers
//	VS Code, Cursor  ${env:X}, ${input:x}, envFile  disabledTools
//	Gemini CLI       $X, ${X}                       includeTools, excludeTools, tools.exclude,
//	                                                mcp.allowed, mcp.excluded
//	OpenCode         {env:X}, {file:path}           tools, permission, permissions
//	Codex (TOML)     env_vars, env_http_headers,    enabled_tools, disabled_tools
//	                 bearer_token_env_var
//
// "disabled": true and "enabled": false turn a server off in all these formats. A tool that is
// turned off is not added to the Set. You get a warning if an entry has a setting that keywave
// ignores.
//
// Every list that turns tools off also accepts a tool's name in the Set, such as db__drop.
// Wildcards can follow the two underscores, as in db__d*. Lists of allowed tools, such as
// includeTools, do not accept that name. If a name without a wildcard in an entry's lists matches
// none of the tools that its server first lists, [Server.Log] gets a warning.
//
// Only the named file is read. For .mcp.json and .claude.json, so are the .claude/settings files of
// the project and the user. So a tool stays on if it was turned off only in a client's menus, by an
// administrator, or for a single agent.
//
// ${input:api-key} is replaced by the environment variable API_KEY, or else by the input's default.
// $X without braces is replaced only in a file of Gemini CLI, such as one in a folder .gemini.
//
// In an envFile, a quoted value that begins like C:\a, .\a or \\host keeps all its backslashes. In
// other double quotes, \n, \r\n, \\, \$ and quotes are escapes, and other backslashes stay. Unlike in
// VS Code, a # within a word begins no comment, and a quoted value can have several lines.
//
// A server with the transport HTTP+SSE may name another host for its messages only if its entry has
// "type": "sse". That host does not get the entry's headers.
//
// # Servers that fail
//
// The Client begins with the request initialize, which old servers need. If the server refuses
// that, it tries server/discover. After the HTTP status 400, 404 or 405, it tries the older SSE
// transport. If a server has lost its session, the Client opens a new one, and sends the refused
// calls again.
//
// If the process of a server ends, the Client starts it again after a pause. Until then, calls of
// its tools fail. A call that may have run is never repeated: if the connection ends meanwhile, its
// result says that it may have had an effect. If a result is too large, only its call fails.
// MCP-FAILURES.md in harness/cmd/keywave has the limits.
//
// A new session or process lacks what earlier calls have selected or opened, such as a project. Calls
// still run there, and the first result that the server sends gets a note that warns the model. In a
// loop of your own, send the Notes of each [tool.Result] to the model too. Middleware or a review that
// replaces a result must keep them. There is no note if you continue a conversation with a new
// Client, or if a server over HTTP has no sessions. If several conversations share a Client, only
// the one that gets that first result is warned.
//
// An error without the ID of its request ends no call. If a call then gets no answer, its own error
// quotes that one in two cases: it came in the call's response over Streamable HTTP, or no other
// request was unanswered. Otherwise it could show one conversation the data of another, so it only
// becomes a warning in [Server.Log]. Nothing is quoted if the server has a [Server.Transport].
//
// A request stays unanswered after a cancel, a timeout or a status such as 500, unless it had got
// such an error before. So over stdio and HTTP+SSE, one cancel can end the quotes for the rest of the
// connection. If a server sends an error about a request that already counts as answered, the next
// call can still quote it. To rule this out, give each tenant a Client of its own.
//
// If a server answers input_required, the Client repeats the call. If a server's list of tools does
// not end, the Client stops after ten pages without a new tool, or at the limit on tools. It uses
// the tools that it has by then, and [Server.Log] gets a warning.
//
// A server can keep working on a call after a cancel, a timeout or a lost connection. Set
// [Server.CancelWait], so that the next call does not overlap the rest of it.
//
// # What a server gets
//
// A command gets the variables in its Env and those that programs need, such as PATH, HOME, LANG and the proxy settings. It does
// not get the other variables of this process, because API keys are among them. To pass one on, name it:
//
//	"env": {"GITHUB_TOKEN": "${GITHUB_TOKEN}"}
//
// The Client uses a server's tools and [Client.Instructions], but not its resources and prompts. A
// server can ask for [Server.Roots], and for nothing else. There is no login in a browser, so pass
// the token for a remote server in a header:
//
//	"headers": {"Authorization": "Bearer ${TOKEN}"}
package mcp
