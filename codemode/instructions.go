package codemode

import (
	"fmt"
	"strings"

	"github.com/keywave-go/keywave/tool"
)

// describe returns the description of run_code for the model. Each sentence is a promise that a test checks with a program.
func (v *view) describe(tools []*tool.Tool) string {
	l := v.limits
	return strings.Join([]string{
		"Runs a program that calls tools, and shows what it logs and returns. " +
			"The results of the calls are not shown, unless the program logs or returns them.\n",
		"- `code` is the body of an async function in " + v.runtime.Language() + ": it may use await and return. " +
			"It can reach the language and the tools, but no files, no network, and no modules. " +
			"Do not rely on locales or time zones: format and sort dates, numbers and names yourself.",
		"- Each tool is a function of the object `tools`: `const r = await tools.name({...})`. " +
			"It takes one object, and its promise resolves with what the tool returns: a string, or JSON. " +
			"An integer beyond 2^53, such as a long id, is a BigInt. " +
			"A result of type unknown can be JSON in a string, where JSON.parse rounds such integers. " +
			"A name that is no identifier goes in brackets: `tools[\"a-b\"]({...})`.",
		"- The promise of a call that fails, is not allowed, or has invalid arguments, rejects with an error that has a message. " +
			"A program that does not catch it fails. The effects of its other calls stay.",
		fmt.Sprintf("- Calls that are independent may run at the same time, at most %d of them: make them without await in between, "+
			"and await them with Promise.all or Promise.allSettled.", l.Parallel),
		"- Calls that conflict, such as two edits of one file, run one after the other, in the order in which they are made, also under Promise.all. " +
			"Await what a later call needs before you make that call.",
		"- Await every call: when the program ends, running calls are cancelled, and calls that have not started do not run.",
		"- A string that is returned is shown as it is, anything else as JSON. What console.log gets is shown, too.",
		"- Images and other files in the results of calls are attached for you. Do not return or log their data.",
		fmt.Sprintf("- A program can make %d calls. The next ones fail, and the program goes on. It can log %s and return %s.", l.Calls, size(l.Output), size(l.Output)),
		fmt.Sprintf("- It can compute for %v, and take %v in all. The time in which its calls run, or wait for a person, does not count.", l.Compute, l.Wall),
		fmt.Sprintf("- With its calls, it can take %v. Only waits for a person do not count for that.\n", l.Total),
		declarations(tools),
	}, "\n")
}

func size(bytes int) string {
	if bytes%(1<<10) == 0 {
		return fmt.Sprintf("%d KiB", bytes>>10)
	}
	return fmt.Sprintf("%d bytes", bytes)
}
