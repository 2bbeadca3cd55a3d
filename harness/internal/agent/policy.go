package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/shell"
)

func (h *Host) pipeline() *tool.Pipeline {
	p := &tool.Pipeline{
		SkipDependents: true, RepairArguments: true,
		Middleware: []tool.Middleware{explainErrors, h.recordChange},
		Budget:     tool.Budget{Result: 50_000, Message: 200_000, Small: 4000, Files: 5 << 20},
	}
	if h.flags.Yes {
		return p
	}
	p.Policy, p.Approve = h.decide, h.approve
	if h.Screen.Piped() {
		pipe := &pipedAnswers{host: h, asked: map[callID]bool{}}
		p.Approve, p.Observe = pipe.approve, pipe.observe
	}
	return p
}

// decide is the policy. Nobody is asked about a call that is certain to fail. It cannot be left to
// fail by itself, because the files can change until then.
func (h *Host) decide(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
	verdict, err := h.judge(ctx, c)
	if err != nil || verdict.Action != tool.Ask {
		return verdict, err
	}
	if _, approved := h.shown.Load(c.Call); approved { // recordChange checks it, with its claims held
		return verdict, nil
	}
	if _, err := h.files.Preview(ctx, c); err != nil {
		return tool.Verdict{Action: tool.Fail, Reason: pointToShell(err).Error()}, ctx.Err()
	}
	return verdict, nil
}

// pointToShell adds to the error for a path outside of the directory how the model can reach it.
func pointToShell(err error) error {
	if errors.Is(err, keys.ErrOutside) {
		return fmt.Errorf("%w; the file tools work only in the directory, so use the shell for this path", err)
	}
	return err
}

// explainErrors is pointToShell for calls that no policy has seen.
func explainErrors(next tool.Handler) tool.Handler {
	return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
		result, err := next(ctx, c)
		return result, pointToShell(err)
	}
}

// judge decides whether a person must approve a call. That is so for commands that do more than
// read the directory, for all calls that write, and for requests to other machines, because they
// can leak what the model has read.
func (h *Host) judge(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
	asks := func(claim plan.Claim) bool { return claim.Access != plan.Read || strings.HasPrefix(claim.Key, "url") }
	switch {
	case c.Tool == h.shell:
		return shell.Policy(h.setup.Root, c, h.setup.Shell...), nil
	case h.changesAtServer(c):
		return tool.Verdict{Action: tool.Ask}, nil
	case c.Tool.MakesCalls: // they are judged one by one
		return tool.Verdict{Action: tool.Allow}, nil
	case !c.Class.Exclusive() && !slices.ContainsFunc(c.Class.Claims, asks):
		return tool.Verdict{Action: tool.Allow}, nil
	}
	return tool.Verdict{Action: tool.Ask}, nil
}

// changesAtServer reports whether a call of an MCP tool can have an effect. Its claims do not tell:
// a tool that sends mail needs none.
func (h *Host) changesAtServer(c *tool.Invocation) bool {
	if h.client == nil {
		return false
	}
	_, isMCP := h.client.Origin(c.Tool.Name)
	return isMCP && !h.client.OnlyReads(c.Tool.Name, c.Arguments)
}

// A shownFile is a file as it was when a person approved its diff.
type shownFile struct {
	path string
	hash [sha256.Size]byte
}

// approve asks the person, and notes which text they have agreed to lose.
func (h *Host) approve(ctx context.Context, q tool.Question) (tool.Answer, error) {
	change, err := h.files.Preview(ctx, q.Call)
	answer, err := h.Screen.Approve(ctx, q, h.preview(ctx, q.Call, change, err))
	if errors.Is(err, screen.ErrNobody) {
		h.unasked.Add(1)
		if q.Call.Tool == h.shell {
			// The screen shows only the first line of an error, so the person is spared this advice.
			err = fmt.Errorf("%w.\n%s", err, whatRunsUnasked(h.flags.Allow))
		}
	}
	if answer.Allow && change != nil && q.Call.Tool.Name != "edit" { // which keeps other changes
		h.shown.Store(q.Call.Call, shownFile{change.Path, sha256.Sum256([]byte(change.Before))})
	}
	return answer, err
}

// whatRunsUnasked tells the model which commands it can use when nobody can approve one. The reason
// for the question would be more exact, but can name files outside the directory.
func whatRunsUnasked(rules []string) string {
	const reads = "Plain commands that only read files in the directory, such as cat, grep and ls, " +
		"need no approval"
	if len(rules) == 0 {
		return reads
	}
	const byRule = "Nor do commands that begin with one of the prefixes below, unless the call has " +
		"a variable, a substitution, a here-document, or a redirection to or from a file. " +
		"Pass text as an argument in single quotes instead, which can span several lines. " +
		"Background jobs need approval, and so can options with which a reading program writes. " +
		"In a list or a pipe, each command must be such a read or have such a prefix"
	// The rules come last, because package tool cuts the end off a very long text.
	return fmt.Sprintf("%s. %s. Allowed prefixes: %q", reads, byRule, rules)
}

// preview says what a call of a file tool would change.
func (h *Host) preview(ctx context.Context, c *tool.Invocation, p *files.Change, err error) screen.Preview {
	path := session.Subject(tool.Call{Arguments: string(c.Arguments)})
	switch {
	case err != nil:
		return screen.Preview{Summary: fmt.Sprintf("%s (no diff: %v)", path, err)}
	case p == nil && c.Tool.Name == "remove":
		return screen.Preview{Summary: path + h.countFiles(ctx, path)}
	case p == nil:
		return screen.Preview{}
	}
	change := outcome.Compare(p.Path, p.Before, p.After)
	summary := fmt.Sprintf("%s (%s)", p.Path, change.Size())
	switch {
	case c.Tool.Name == "move":
		summary = path + " over " + summary
	case p.Created:
		summary = fmt.Sprintf("%s (new, %s)", p.Path, change.Size())
	}
	return screen.Preview{Summary: summary, Diff: change.Diff}
}

// countFiles says how many files are below a directory.
func (h *Host) countFiles(ctx context.Context, dir string) string {
	const enough = 10_000
	p, err := h.setup.Root.Follow(dir)
	if info, statErr := h.setup.Root.Lstat(dir); err != nil || statErr != nil || !info.IsDir() {
		return ""
	}
	n := 0
	err = fs.WalkDir(h.setup.Root.FS(), p.Rel, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			n++
		}
		if n == enough {
			return fs.SkipAll
		}
		return cmp.Or(err, ctx.Err())
	})
	if err != nil || n == enough {
		return fmt.Sprintf(" (files in it: at least %d)", n)
	}
	return fmt.Sprintf(" (files in it: %d)", n)
}

// recordChange adds the diff of a write or an edit to its result, for the views of the log. It
// refuses a call that would replace or remove other text than the question has shown.
func (h *Host) recordChange(next tool.Handler) tool.Handler {
	return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
		stored, shown := h.shown.LoadAndDelete(c.Call)
		before, _ := stored.(shownFile)
		writes := c.Tool.Name == "write" || c.Tool.Name == "edit"
		if !shown && !writes {
			return next(ctx, c)
		}
		p, err := h.files.Preview(ctx, c) // without a question, the body reports the error
		if shown && err != nil && ctx.Err() == nil {
			return tool.Result{}, fmt.Errorf("%s: it has changed since the user saw the diff (%w)", before.path, err)
		}
		if shown && p != nil && before.hash != sha256.Sum256([]byte(p.Before)) {
			return tool.Result{}, fmt.Errorf("%s: it has changed since the user saw the diff; read it", p.Path)
		}
		r, err := next(ctx, c)
		if writes && p != nil && err == nil && !r.IsError {
			outcome.Compare(p.Path, p.Before, p.After).AddTo(&r)
		}
		return r, err
	}
}
