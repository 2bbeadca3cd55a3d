package kwanthropic

import (
	"slices"

	"github.com/anthropics/anthropic-sdk-go/v2"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// unpairedServerCalls returns the IDs of the calls of Anthropic's own tools, such as web search,
// whose blocks the API would refuse in every later request, because the call or its result is missing.
//
// If Claude calls such a tool beside one of the agent's tools, the result comes only with its next
// answer. That answer may never come, or be cut off, and the agent's shortening can remove either half.
func unpairedServerCalls(messages []session.Message, natives []native) map[string]bool {
	unpaired := map[string]bool{}
	for i, n := range natives {
		for _, stored := range n.Content {
			b := headerOf(stored)
			switch {
			case b.Type == "server_tool_use":
				unpaired[b.ID] = !mayStillRun(messages[i], messages[i+1:])
			case b.ToolUseID != "":
				_, hasCall := unpaired[b.ToolUseID]
				unpaired[b.ToolUseID] = !hasCall
			}
		}
	}
	return unpaired
}

// mayStillRun reports whether the API will run the open calls of its own tools in an answer. It does
// so only if nothing but the results of the agent's tools has followed.
func mayStillRun(answer session.Message, later []session.Message) bool {
	return !answer.CutOff && !slices.ContainsFunc(later, hasMoreThanResults)
}

func hasMoreThanResults(m session.Message) bool {
	isFile := func(b tool.Block) bool { return b.File != nil }
	for _, r := range m.Results {
		if r.IsError && slices.ContainsFunc(r.Content, isFile) { // such a file is sent behind the results
			return true
		}
	}
	return m.Role != session.RoleTool || len(m.Content) > 0
}

// withContainer adds the ID of a container to the host's setting, unless that names a container.
func withContainer(setting anthropic.MessageCreateParamsContainerUnion, id string) anthropic.MessageCreateParamsContainerUnion {
	switch {
	case id == "", setting.OfString.Valid():
	case setting.OfContainers == nil:
		setting.OfString = anthropic.String(id)
	case !setting.OfContainers.ID.Valid(): // it only lists skills
		named := *setting.OfContainers // all agents share the original
		named.ID = anthropic.String(id)
		setting.OfContainers = &named
	}
	return setting
}
