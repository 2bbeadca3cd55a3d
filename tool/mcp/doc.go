// Package mcp offers the tools of MCP servers as tools of package tool. Their calls run at the same time where that is safe.
//
//	servers, warnings, err := mcp.ReadConfigIn(".", ".mcp.json")
//	…
//	var tools tool.Set
//	client := mcp.Connect(&tools, servers...)
//	defer client.Close()
//	err = client.Ready(ctx) // says which servers are not connected; the tools of the others are there
//
// In the [tool.Set], the tool edit_file of the server files is called files__edit_file. A change of
// tools that a server announces before it answers a call is in the Set when that call returns. The
// call waits up to 5 seconds for the list, and not for a server that announces changes without end.
// A server on go-sdk announces a change some milliseconds late, so a quick answer can come first.
//
// The model reads the content of a result. It also reads the structured result, as far as the content
// lacks its values. So if the content shows the same data in another format, such as rounded
// numbers, the model gets both. Long base64 in a structured result is left out.
//
// # Which calls overlap
//
// Servers do not say which of their calls can run at the same time, so their operator declares it.
// A tool without a rule runs alone. [KnownRules] are built in. Rules for other servers stand in the
// same file, in the member keywave, which MCP clients ignore:
//
//	{"mcpServers": {
//	  "files": {"command": "npx", "args": ["-y", "@modelcontextprotocol/server-filesystem", "/home/me/src"]},
//	  "notes": {"command": "my-file-server", "keywave": {"rules": "filesystem"}},
//	  "tasks": {"command": "tasks", "keywave": {"rules": {"get_task": {"reads": [{"key": "tasks"}]}}}},
//	  "music": {"command": "music", "keywave": {"isolated": true, "scope": "client"}},
//	  "wiki":  {"url": "https://wiki.example.com/mcp", "keywave": {"trustHints": true, "timeout": "30m"}}
//	}}
//
// Package tool/rules describes rules, and [Server] the other members. The paths in calls are those of this machine, and links are
// followed.
//
// To wait for other clients of a server, including keywave mcp, set [Server.Scope] and run the calls
// in a domain of package exec/machine.
//
// # Configurations
//
// [ReadConfigIn] reads the files of these clients, in UTF-8 or UTF-16:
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
// "disabled": true and "enabled": false turn a server off everywhere. A tool that is off does not
// get into the Set. A member of an entry that is not followed gets a warning.
//
// Only the named file counts, and with .mcp.json or .claude.json also the .claude/settings files of
// the project and the user. What was turned off in a client's menus, by an administrator or for a
// single agent does not count.
//
// ${input:api-key} is the variable API_KEY, or else the input's default. $X is replaced only in a
// file of Gemini CLI, such as one in a folder .gemini.
//
// In an envFile, a quoted value that begins like C:\a, .\a or \\host keeps all its backslashes. In
// other double quotes, \n, \r\n, \\, \$ and quotes are escapes, and other backslashes stay. Unlike in
// VS Code, a # within a word begins no comment, and a quoted value can have several lines.
//
// # Servers that fail
//
// A connection begins with initialize, which old servers need. After HTTP 400, 404 or 405, SSE is
// tried, and if initialize is refused, server/discover. If a server has lost the session, a new one
// begins and gets the calls that the old one has refused.
//
// If the process of a server ends, the Client starts it again after a pause. Until then, calls of
// its tools fail. A call that can have run is never repeated: if the connection ends meanwhile, its
// result says that it may have had an effect. If a result is too large, only its call fails.
// MCP.md in harness/cmd/keywave has the limits.
//
// If a server answers input_required, the Client repeats the call. If its list of tools does not
// end, the tools named so far are used, and [Server.Log] gets a warning. That is the case after ten
// pages without a new tool, or at the limit for tools.
//
// A server can go on with a call after a cancel, a timeout or a lost connection. Set
// [Server.CancelWait], so that the next call does not overlap the rest of it.
//
// # What a server gets
//
// A command gets the variables in its Env and those that programs need, such as PATH, HOME, LANG and the proxy settings. It does
// not get the other variables of this process, because API keys are among them. To pass one on, name it:
//
//	"env": {"GITHUB_TOKEN": "${GITHUB_TOKEN}"}
//
// The tools and [Client.Instructions] of a server are used, not its resources and prompts. It can
// ask for [Server.Roots], and for nothing else. There is no login in a browser: a server on the web
// gets its token in headers.
//
//	"headers": {"Authorization": "Bearer ${TOKEN}"}
package mcp
