package codemode_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/tool"
)

const uncertainHeading = "These calls have failed, but may have had an effect."

// runWithMishaps runs a program in which the path of a call names what goes wrong with it.
func runWithMishaps(t *testing.T, source string) (r tool.Result) {
	body := func(ctx context.Context, in file) (string, error) {
		switch in.Path {
		case "timeout", "impatient":
			<-ctx.Done()
			return "", ctx.Err()
		case "panic":
			panic("no receipt")
		case "own":
			return "", errors.New("no: it may have had an effect")
		case "large":
			return strings.Repeat("x", 9<<20), nil
		}
		return "done", nil
	}
	has := func(c *tool.Invocation, mishap string) bool { return c.Call.Arguments == `{"path":"`+mishap+`"}` }
	middleware := func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			switch {
			case has(c, "denied"):
				return tool.Result{Code: tool.Denied}, nil
			case has(c, "early"):
				return tool.Result{}, errors.New("no quota")
			case has(c, "impatient"):
				go next(ctx, c)
				time.Sleep(time.Millisecond)
				return tool.Result{}, errors.New("too slow")
			}
			r, err := next(ctx, c)
			switch {
			case has(c, "middleware"):
				return r, errors.New(strings.Repeat("no audit log\n", 2000))
			case has(c, "rollback"):
				return tool.Result{Code: tool.Withheld, Content: tool.Text("It was rolled back.").Content}, nil
			}
			return r, err
		}
	}
	review := func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
		time.Sleep(time.Millisecond) // for a body that middleware has left behind
		if has(c, "review") {
			return r, errors.New("no scanner")
		}
		return r, nil
	}
	tools := newSet(t,
		newTool(t, tool.Spec[file, string]{Name: "pay", Classify: writes, Run: body, RunTimeout: time.Second}),
		newTool(t, tool.Spec[file, string]{Name: "mail", Classify: free, Run: body, RunTimeout: time.Second}),
		newTool(t, tool.Spec[file, string]{Name: "read", Classify: reads, Run: body, RunTimeout: time.Second}),
		newTool(t, tool.Spec[file, string]{Name: "look", ReadOnly: true, Run: body, RunTimeout: time.Second}),
	)
	synctest.Test(t, func(t *testing.T) {
		pipeline := &tool.Pipeline{Middleware: []tool.Middleware{middleware}, Review: review}
		r = run(t, pipeline, tools, codemode.Options{}, source)
	})
	return r
}

func TestC9CaughtErrorsAfterAnEffectAreListed(t *testing.T) {
	for mishap, isListed := range map[string]bool{
		"timeout": true, "panic": true, "middleware": true, "impatient": true, "review": true, "large": true,
		"none": false, "own": false, "denied": false, "early": false, "rollback": false,
	} {
		r := runWithMishaps(t, `const all = [tools.read, tools.pay, tools.look, tools.mail];
			await Promise.allSettled(all.map(f => f({path: "`+mishap+`"})));
			return "value"`)
		want := "^value$"
		if isListed {
			want = "^value\n" + uncertainHeading + ".*\n- tools.pay: call 2: .{9,350}\n- tools.mail: call 4: .*$"
		}
		assert.Regexp(t, want, r.Text(), mishap)
		assert.False(t, r.IsError, mishap)
	}
}

func TestC9AnErrorThatIsShownDoesNotStandForAnEqualOne(t *testing.T) {
	const pay = `await tools.pay({path: "timeout"})`
	assert.NotContains(t, runWithMishaps(t, pay).Text(), uncertainHeading)
	assert.Contains(t, runWithMishaps(t, pay+".catch(() => {});"+pay).Text(), "- tools.pay: 2 calls, numbers 1, 2: ")
}

func TestOnlyTheEffectsOfSuccessesAreSaidToStay(t *testing.T) {
	for mishaps, want := range map[string]string{
		"denied":       "None of its calls ran.",
		"own":          "No call succeeded. A failed call may have had an effect, unless its error says otherwise.",
		"rollback":     "1 of its calls ran, and then ended with an error.",
		"middleware":   "1 of its calls ran, and then ended with an error.",
		"large":        "1 of its calls ran. The effects stay.",
		"none own":     "1 of its calls ran. The effects stay. 1 more failed.",
		"none timeout": "2 of its calls ran. Of these, 1 ended with an error. The effects of the rest stay.",
	} {
		r := runWithMishaps(t, `for (const path of "`+mishaps+`".split(" ")) await tools.pay({path})`)
		assert.Contains(t, strings.Split(r.Text(), "\n"), want)
	}
}
