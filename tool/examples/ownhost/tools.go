package main

import (
	"context"
	"fmt"

	"github.com/keywave-go/keywave/plan"
)

// A Tool is the host's own tool type. Only Claims and InnerTools are there for keywave.
type Tool struct {
	Claims func(Args) plan.Call
	Run    func(context.Context, Args) (string, error)

	ReadOnly      bool // it may run in read-only mode
	NeedsApproval bool
	Preview       func(Args) (string, error) // optional; must give the same text for the same state

	InnerTools []string // all that its sub-agents can call, at any depth; only hooks need this
}

var reviewerTools = []string{"read", "ask_user"}

func (c *Conversation) newTools() map[string]Tool {
	root := c.workspace.root
	return map[string]Tool{
		"read": {
			Claims:   func(in Args) plan.Call { return orAlone(root.Reads(in.Path)) },
			Run:      c.workspace.read,
			ReadOnly: true,
		},
		"edit": {
			Claims:        func(in Args) plan.Call { return orAlone(root.Writes(in.Path)) },
			Run:           c.workspace.edit,
			NeedsApproval: true,
			Preview:       c.workspace.previewEdit,
		},
		"ask_user": {
			Claims:   func(Args) plan.Call { return plan.Call{MakesCalls: true} },
			Run:      func(ctx context.Context, in Args) (string, error) { return c.ask(ctx, in.Text) },
			ReadOnly: true,
		},
		"read_only": {
			Claims: func(Args) plan.Call { return plan.Call{MakesCalls: true} },
			Run: func(context.Context, Args) (string, error) {
				c.readOnly.Store(true)
				return "edits are now refused", nil
			},
			ReadOnly: true,
		},
		"review": {
			Claims: func(Args) plan.Call {
				claims := orAlone(root.Reads("."))
				claims.MakesCalls = true
				return claims
			},
			Run: func(ctx context.Context, in Args) (string, error) {
				return c.subAgent(reviewerTools...).work(ctx, in.Text)
			},
			ReadOnly:   true,
			InnerTools: reviewerTools,
		},
	}
}

// orAlone makes a call exclusive if its path has no key, such as one outside the workspace.
func orAlone(claims plan.Call, err error) plan.Call {
	if err != nil {
		return plan.Call{}
	}
	return claims
}

// read opens the file through the root, which refuses a path that leads out of it.
func (w Workspace) read(_ context.Context, in Args) (string, error) {
	data, err := w.root.ReadFile(in.Path)
	return string(data), err
}

// edit appends to a file. It needs no lock, because no other call uses the file in the meantime.
func (w Workspace) edit(ctx context.Context, in Args) (string, error) {
	old, err := w.read(ctx, in)
	if err != nil {
		return "", err
	}
	err = w.root.WriteFile(in.Path, []byte(old+in.Text), 0o666)
	return "edited", err
}

// previewEdit shows the whole file, so the preview is another one after any change of the file.
func (w Workspace) previewEdit(in Args) (string, error) {
	old, err := w.root.ReadFile(in.Path)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%q becomes %q", old, string(old)+in.Text), nil
}
