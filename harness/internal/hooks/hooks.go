// Package hooks has what an agent and a service both add to the pipeline of their host.
package hooks

import "github.com/keywave-go/keywave/tool"

// Copy returns a new pipeline with the settings of host, which can be nil.
func Copy(host *tool.Pipeline) *tool.Pipeline {
	if host == nil {
		return new(tool.Pipeline)
	}
	return &tool.Pipeline{
		Policy:          host.Policy,
		Approve:         host.Approve,
		AskWhen:         host.AskWhen,
		Session:         host.Session,
		SkipDependents:  host.SkipDependents,
		RepairArguments: host.RepairArguments,
		Middleware:      host.Middleware,
		Review:          host.Review,
		Budget:          host.Budget,
		Observe:         host.Observe,
	}
}
