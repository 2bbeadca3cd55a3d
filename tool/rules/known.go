package rules

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
)

var (
	//go:embed agents.json
	agents []byte
	//go:embed servers.json
	servers []byte

	byAgent  = sync.OnceValues(func() (map[string]Rules, error) { return parseAll(agents) })
	byServer = sync.OnceValues(func() (map[string]Rules, error) { return parseAll(servers) })
)

func parseAll(data []byte) (known map[string]Rules, err error) {
	err = json.Unmarshal(data, &known)
	return known, err
}

// Agent returns rules for the tools of a well-known agent: claude-code, codex, copilot, dsh, gemini, keywave, opencode, pi
// or qwen. Tools that run commands, start agents or ask a person have none.
func Agent(name string) (Rules, error) {
	known, err := byAgent()
	return pick(known, name, "agent", err)
}

// Server returns rules for the tools of a reference server of the Model Context Protocol: fetch, filesystem, git, memory or
// sqlite. For playwright and desktop-commander, it has rules for the tools that stop a call.
func Server(name string) (Rules, error) {
	known, err := byServer()
	return pick(known, name, "server", err)
}

func pick(known map[string]Rules, name, kind string, err error) (Rules, error) {
	if err == nil && known[name] == nil {
		err = fmt.Errorf("rules: there are none for the %s %q", kind, name)
	}
	return maps.Clone(known[name]), err
}
