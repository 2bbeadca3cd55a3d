package transcript

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A codexItem is what Codex logs when a call has ended, be it a call of the model or of a program.
type codexItem struct {
	ID, Type string

	// These are read only for MCP calls.
	Server, Tool, Status string
	Arguments            json.RawMessage
	Duration             *codexDuration // without the wait for an approval
}

type codexDuration struct{ Secs, Nanos int64 }

func (d codexDuration) value() time.Duration { return time.Duration(d.Secs*1e9 + d.Nanos) }

func (it codexItem) isMCPCall() bool { return it.Type == "McpToolCall" }

// resourceTools are Codex's own tools, although it logs their calls like those of a server.
var resourceTools = []string{"list_mcp_resources", "list_mcp_resource_templates", "read_mcp_resource"}

// isMCPCallOfProgram leaves out commands and patches, whose times do not show whether they have
// overlapped: Codex can log the start of a quick command after that command has ended.
func (it codexItem) isMCPCallOfProgram() bool {
	return strings.HasPrefix(it.ID, "exec-") && it.isMCPCall() && !slices.Contains(resourceTools, it.Tool)
}

var notInIdentifier = regexp.MustCompile(`\W`)

// name returns the name of an MCP tool as the model and its programs know it.
func (it codexItem) name() string {
	return notInIdentifier.ReplaceAllString("mcp__"+it.Server+"__"+it.Tool, "_")
}

// completed gives a call the times of its item.
func (r *reader) completed(it codexItem, started, ended time.Time) {
	c := r.calls[it.ID]
	if c == nil && r.programs != nil && it.isMCPCallOfProgram() {
		c = new(Call)
		c.ID, c.Name, c.Arguments = it.ID, it.name(), text(it.Arguments)
		r.programs.InPrograms = append(r.programs.InPrograms, c)
		r.calls[it.ID] = c // or a repeated record would overlap its original
	}
	if c == nil {
		return
	}
	r.found, c.Started = true, started
	// A command can go on after the model has got its result.
	if c.Ended.IsZero() || ended.Before(c.Ended) {
		c.Ended = ended
	}
	if !it.isMCPCall() || it.Duration == nil {
		return
	}
	// A duration that cannot be read is 0 too, and must not hide a call that has run.
	atServer := it.Duration.value()
	c.Refused = atServer == 0 && it.Status != "completed"
	if atServer > 0 || c.Refused {
		// Start and end are rounded to milliseconds, so the duration can exceed their distance.
		c.Waited = max(0, ended.Sub(started)-atServer)
	}
}
