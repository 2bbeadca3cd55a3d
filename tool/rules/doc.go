// Package rules classifies the calls of tools that cannot say themselves what they use: the tools of MCP servers and
// frameworks, and those of other agents whose transcripts are read.
//
//	r, err := rules.ReadFile("rules.json")
//	…
//	tool.New(tool.Spec[json.RawMessage, tool.Result]{
//		Name:     "fs__edit_file",
//		Classify: r.Classify("edit_file", root), // root is a *keys.Root
//		…
//	})
//
// In Go, most tools need one of [ReadsPath], [WritesPath], [ReadsKey] and [WritesKey].
// In JSON, [Rules] look like this:
//
//	{
//	  "read_file":            {"reads":  [{"path": "path"}]},
//	  "read_multiple_files":  {"reads":  [{"path": "paths"}]},
//	  "edit_file":            {"writes": [{"path": "path"}], "readsIf": {"dryRun": true}},
//	  "copy_file":            {"reads":  [{"path": "from"}], "writes": [{"path": "to"}]},
//	  "search_files":         {"reads":  [{"path": "path", "default": "."}]},
//	  "fetch":                {"reads":  [{"url": "url"}]},
//	  "get_task":             {"reads":  [{"key": "task", "of": "id"}]},
//	  "list_*":               {"free": true},
//	  "run_agent":            {"makesCalls": true},
//	  "stop_process":         {"immediate": true},
//	  "*":                    {"writes": [{"key": "my-server"}]}
//	}
//
// A tool without a rule runs alone. The rule "*" is for all other tools of a server. The one above
// says that they share nothing with the tools of other servers.
//
// If the arguments of a call do not say what its rule asks for, [Rules.Classify] returns an error.
// [Rules.Widest] gives claims that are safe for such a call.
//
// Give a tool that can make or move symbolic links the empty rule, so that it runs alone: its
// calls change where the paths of other calls lead.
package rules
