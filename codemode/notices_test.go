package codemode_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/tool"
)

// runWithEcho runs a program in which echo(v) is a call whose value is v.
func runWithEcho(t *testing.T, source string) tool.Result {
	echo := newTool(t, tool.Spec[file, tool.Result]{Name: "echo", Run: func(_ context.Context, in file) (tool.Result, error) {
		return tool.Result{Value: json.RawMessage(in.Path)}, nil
	}})
	source = `const echo = v => tools.echo({path: JSON.stringify(v)});` + source
	return run(t, new(tool.Pipeline), newSet(t, echo), codemode.Options{}, source)
}

func TestC9EachCutIsReportedOnce(t *testing.T) {
	const calls = `for (const leftOut of "aba") delete (await echo({leftOut})).leftOut;`
	const notice = "\nThe program got only a part of these results. That matters if it needed the rest, and has not fetched it:\n- tools.echo: a\n- tools.echo: b"
	r := runWithEcho(t, calls+`return "done"`)
	assert.Equal(t, "done"+notice, r.Text())
	assert.False(t, r.IsError)
	assert.Contains(t, runWithEcho(t, calls+`throw 1`).Text(), notice)

	many := runWithEcho(t, `for (let i = 0; i < 200; i++) await echo({leftOut: i + "é".repeat(999)})`).Text()
	assert.Less(t, len(many), 3000)
	assert.Contains(t, many, "\n- and 192 more")
}

func TestC9OtherValuesAreNoCuts(t *testing.T) {
	r := runWithEcho(t, `await Promise.all([{leftOut: ""}, {leftOut: 3}, {leftOut: null}, {a: {leftOut: "x"}},
		{LeftOut: "leftOut"}, ["leftOut"], "leftOut"].map(echo))`)
	assert.Equal(t, "The program returned nothing.", r.Text())
}

func TestC9CaughtCallsBeyondTheLimitAreCounted(t *testing.T) {
	const calls = `await Promise.allSettled(Array(237).fill(1).map(echo));`
	r := runWithEcho(t, calls+`return "done"`)
	assert.Regexp(t, "^done\n.*limit of 200 calls, so 37 more did not run.*$", r.Text())
	assert.False(t, r.IsError)
	assert.Contains(t, runWithEcho(t, calls+`throw 1`).Text(), "37 more")
	assert.Equal(t, "done", runWithEcho(t, strings.Replace(calls, "237", "200", 1)+`return "done"`).Text())
}

func TestC9SuccessfulCallsThatTheProgramHasMissed(t *testing.T) {
	const calls = `const all = [tools.read({path: "a", ms: 10}), tools.read({path: "b"}), tools.edit({path: "c"}), tools.read({path: "d"})];`
	for end, want := range map[string]string{
		`return Promise.any(all)`:                `^a\nThese calls have succeeded.*\n- tools.read: 2 calls, numbers 2, 4\n- tools.edit: call 3\n.*await main.*$`,
		`return (await Promise.all(all)).join()`: `^a,b,c,d$`,
		`throw await all[0]`:                     `4 of its calls ran. The effects stay.$`,
	} {
		synctest.Test(t, func(t *testing.T) {
			r := run(t, new(tool.Pipeline), newJournal().tools(t), codemode.Options{}, calls+end)
			assert.Regexp(t, want, r.Text())
			assert.Equal(t, strings.HasPrefix(end, "throw"), r.IsError)
		})
	}
}

func TestC9TheNumbersOfMissedCallsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const source = `const slow = tools.read({path: "a", ms: 60000});
			for (let i = 0; i < 199; i++) tools.read({path: "b"});
			return slow`
		r := run(t, new(tool.Pipeline), newJournal().tools(t), codemode.Options{}, source)
		assert.Regexp(t, `\n- tools.read: 199 calls, numbers 2, 3, [\d, ]{1,300}… \(\d+ more bytes\)\n`, r.Text())
	})
}

func TestC9AProgramThatDoesNothing(t *testing.T) {
	const main = `async function main() { await echo(1) };`
	r := runWithEcho(t, main)
	assert.Contains(t, r.Text(), "It has made no call.")
	assert.False(t, r.IsError)
	assert.Equal(t, "Logs:\n1", runWithEcho(t, main+`console.log(1)`).Text())
}

func TestC9ACaughtLateApprovalIsReportedOnce(t *testing.T) {
	// The first two questions get this error, and later ones a yes.
	textOf := func(approvalErr error, source string) string {
		asked := 0
		p := &tool.Pipeline{
			Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
				if c.Tool.Name == "edit" {
					return tool.Verdict{Action: tool.Ask}, nil
				}
				return tool.Verdict{Action: tool.Allow}, nil
			},
			Approve: func(context.Context, tool.Question) (tool.Answer, error) {
				asked++
				if asked > 2 {
					return tool.Answer{Allow: true}, nil
				}
				return tool.Answer{}, approvalErr
			},
		}
		const calls = `const r = await Promise.allSettled(["a", "b"].map(path => tools.edit({path})));`
		return run(t, p, newJournal().tools(t), codemode.Options{Direct: true}, calls+source).Text()
	}
	const notice = `\nThese calls did not run.*\n- tools.edit: 2 calls, numbers 1, 2: .*call it directly.*`
	assert.Regexp(t, `^done`+notice+`\nNone of its calls ran.$`, textOf(tool.ErrPending, `return "done"`))
	assert.Regexp(t, `None of its calls ran.`+notice+`$`, textOf(tool.ErrPending, `throw 1`))
	assert.Regexp(t, notice+`\n1 of its calls ran. The effects stay.$`, textOf(tool.ErrPending, `await tools.edit({path: "a"})`))
	assert.Regexp(t, `^Logs:\n.*\n1 of its calls ran`, textOf(tool.ErrPending, `console.log(r[0].reason.message); await tools.edit({path: "a"})`))

	for _, err := range []error{tool.ErrPending, errors.New(`"chat" is down`)} {
		assert.True(t, json.Valid([]byte(textOf(err, `return r.map(x => x.reason.message)`))), err)
	}
	assert.Equal(t, "done", textOf(nil, `return "done"`), "a rejection gets no notice")
}
