package screen

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestAnExternalCallShowsHowLongItWasOut(t *testing.T) {
	now := time.Now()
	c := &session.Call{External: true, Asked: now}
	assert.Equal(t, "  waits", status(c))
	c.Settled, c.Result = now.Add(3*time.Second), new(tool.Text("printed"))
	assert.Equal(t, "  "+short(3*time.Second), status(c))
}

func TestARefusalIsShownAsAWholeSentence(t *testing.T) {
	pay, err := tool.New(tool.Spec[struct{}, string]{
		Name: "pay", Run: func(context.Context, struct{}) (string, error) { return "paid", nil },
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(pay)
	require.NoError(t, err)
	const start = "pay was not run: it is not allowed ("
	for reason, want := range map[string]string{
		"Too much.":                "Too much.",
		"too much.\nPay less":      "too much",
		"too much.\r\nPay less":    "too much",
		"too much:\n7":             "too much:…",
		strings.Repeat("long", 90): strings.Repeat("long", 66) + "…",
	} {
		p := tool.Pipeline{Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Deny, Reason: reason}, nil
		}}
		results, err := p.Run(t.Context(), tools, []tool.Call{{Name: "pay", Arguments: "{}"}})
		require.NoError(t, err)
		assert.Equal(t, start+want+"). Nothing was done.", failure(&session.Call{Result: &results[0]}))
	}
}

func TestOtherErrorsShowOnlyTheirFirstLine(t *testing.T) {
	for _, tt := range []struct {
		code        tool.Code
		first, rest string
	}{
		{tool.ApprovalUnavailable, "Nobody is here (it is late).", "Try tomorrow."},
		{tool.Denied, "Closed.", "Try tomorrow (after 9). Nothing was done."},
		{tool.ProgramFailed, "The program failed (error).", "pay was not run (late). Nothing was done."},
	} {
		result := tool.Text(tt.first + "\n" + tt.rest)
		result.Code, result.IsError = tt.code, true
		assert.Equal(t, tt.first, failure(&session.Call{Result: &result}))
	}
}
