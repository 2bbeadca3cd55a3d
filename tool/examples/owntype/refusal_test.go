package owntype

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// refusalPrefix begins the ordinary result with which this host refuses a call.
const refusalPrefix = "Refused: "

// runWithErrors turns a refusal into an error. Check then knows that the call needs an earlier one.
func runWithErrors(ctx context.Context, t Tool, args json.RawMessage) (string, error) {
	text, err := t.Run(ctx, args)
	if err == nil && strings.HasPrefix(text, refusalPrefix) {
		return "", errors.New(text)
	}
	return text, err
}

var signInSteps = []string{"enter_name", "enter_password", "enter_code"}

// withSignIn adds a tool for each step of a sign-in. Every tool refuses a call that comes too early.
func withSignIn(own []Tool) []Tool {
	stepsDone := 0 // it needs no lock, because the steps run alone
	after := func(steps int, t Tool) Tool {
		guarded := t
		guarded.Run = func(ctx context.Context, args json.RawMessage) (string, error) {
			if stepsDone < steps {
				return refusalPrefix + "first call " + signInSteps[stepsDone], nil
			}
			return t.Run(ctx, args)
		}
		return guarded
	}
	var tools []Tool
	for i, name := range signInSteps {
		tools = append(tools, after(i, Tool{
			Name:   name,
			Schema: `{"type":"object"}`,
			Claims: func(json.RawMessage) plan.Call { return plan.Call{} },
			Run: func(context.Context, json.RawMessage) (string, error) {
				stepsDone = i + 1
				return "accepted", nil
			},
		}))
	}
	for _, t := range own {
		tools = append(tools, after(len(signInSteps), t))
	}
	return tools
}

// The mistake is that of TestAWrongDeclarationIsFound. With runPlain, only a lucky random message
// would find it here.
func TestAWrongDeclarationBehindARefusalIsFound(t *testing.T) {
	signedOut := world
	signedOut.Examples = nil
	for _, name := range signInSteps {
		signedOut.Examples = append(signedOut.Examples, tool.Call{Name: name, Arguments: `{}`})
	}
	signedOut.Examples = append(signedOut.Examples, world.Examples...)
	asWritten := func(name string) string { return name }
	report := failing.Report(t, func(t testing.TB) {
		tooltest.Check(t, signedOut, func(n *notes) ([]*tool.Tool, error) {
			return wrap(runWithErrors, withSignIn(n.tools(asWritten))...)
		})
	})
	assert.Contains(t, report, "claims too little")
}
