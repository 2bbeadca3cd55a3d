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
//	  "update_task":          {"writes": [{"key": "task", "of": "id"}]},
//	  "list_tasks":           {"reads":  [{"key": "task"}]}
//	}
//
// A tool without a rule runs alone, so you can declare one tool at a time. The rule "*" is for all
// tools without a rule of their own. It keeps their order only if it claims all that they can use,
// including the files and keys that the other rules name.
//
// [Rule] also has settings for tools that share nothing, start sub-agents, or stop other calls.
//
// # Arguments that do not fit
//
// If the arguments of a call do not say what its rule asks for, [Rules.Classify] returns an error,
// and package tool runs the call alone. A guard claims what [Rules.Widest] returns instead.
//
// An argument does not fit if it is a text that is itself a JSON list, object or null, such as
// "[1, 2]". Some tools decode that text, and others take it as it is.
//
// A patch claims the files in its headers "*** Add File:", "*** Update File:", "*** Delete File:"
// and "*** Move to:". They can be indented, if at least one is not. The patch does not fit if any
// other line begins with *** and has a colon, except for "*** Environment ID:".
//
// An id can be a text or a whole number, and 7 is the same id as "7". A number of 2^53 or more,
// which has at least 16 digits, does not fit, because tools round it differently. Its call runs
// alone, or with a guard claims all parts of the key, such as every task. As a text, an id of any
// length claims only its own part.
//
// # Links
//
// Give a tool that can make or move symbolic links the empty rule, so that it runs alone: its
// calls change where the paths of other calls lead.
package rules
