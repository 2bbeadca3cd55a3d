package kwanthropic

import (
	"slices"

	"github.com/anthropics/anthropic-sdk-go/v2"
)

// markForCache asks the API to cache the prompt up to its end. The mark is on the last block, because
// Bedrock refuses one on the request. It is set last, because it is no part of the digest.
func (p *prompt) markForCache() {
	content := contentOf(p.params.Messages[len(p.params.Messages)-1])
	mark := content[len(content)-1].GetCacheControl()
	if mark != nil {
		*mark = anthropic.NewCacheControlEphemeralParam()
	}
}

// markSharedPart asks the API to cache the tools and instructions by themselves. It keeps a prefix
// only where a mark is, so without this one, each new session would pay to write them again.
func (p *prompt) markSharedPart(endsWithAgentsTool bool) {
	system, tools := slices.Clone(p.params.System), p.params.Tools // all agents share the original
	switch {
	case len(system) > 0 && system[len(system)-1].Text != "": // the API reads them after the tools
		system[len(system)-1].CacheControl = anthropic.NewCacheControlEphemeralParam()
		p.params.System = system
	case endsWithAgentsTool:
		tools[len(tools)-1].OfTool.CacheControl = anthropic.NewCacheControlEphemeralParam()
	}
}
