package main

import (
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
)

// A workspace has the two keys of the agent's directory.
type workspace struct {
	local  string // by its path on this machine
	shared string // by its name in the cluster
}

func newWorkspace(name string, root *keys.Root) (workspace, error) {
	sharedRoot, err := keys.OpenShared(name, root.Name())
	if err != nil {
		return workspace{}, err
	}
	defer sharedRoot.Close()
	local, err := root.Follow(".")
	if err != nil {
		return workspace{}, err
	}
	shared, err := sharedRoot.Follow(".")
	return workspace{local.Key, shared.Key}, err
}

// share adds the claims that a root of [keys.OpenShared] has for the same files. The other
// direction is not possible, because shared keys have lost their letter case. The local claims stay
// for hosts that claim absolute paths, as the tools of MCP servers do.
func (w workspace) share(call plan.Call) plan.Call {
	var shared []plan.Claim
	for _, claim := range call.Claims {
		rest, inside := strings.CutPrefix(claim.Key, w.local+"/")
		above := claim.Tree && strings.HasPrefix(w.local, claim.Key+"/")
		if !inside && !above && claim.Key != w.local {
			continue
		}
		claim.Key = w.shared
		if inside {
			for name := range strings.SplitSeq(rest, "/") {
				claim.Key += "/" + keys.Fold(name)
			}
		}
		shared = append(shared, claim)
	}
	call.Claims = append(shared, call.Claims...)
	return call
}
