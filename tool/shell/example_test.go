//go:build unix

package shell_test

import (
	"context"
	"fmt"
	"os"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/shell"
)

func newRoot() (root *keys.Root, remove func()) {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		panic(err)
	}
	os.WriteFile(dir+"/notes.txt", []byte("one\ntwo\n"), 0o644)
	if root, err = keys.OpenRoot(dir); err != nil {
		panic(err)
	}
	return root, func() { root.Close(); os.RemoveAll(dir) }
}

// How do I give a model a shell, and ask a person before it changes anything?
func Example() {
	root, remove := newRoot()
	defer remove()
	bash, err := shell.New(root, shell.Overlap("go vet"))
	if err != nil {
		panic(err)
	}
	tools, err := tool.NewSet(bash)
	if err != nil {
		panic(err)
	}
	p := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			return shell.Policy(root, c, shell.Overlap("go vet")), nil
		},
		Approve: func(_ context.Context, q tool.Question) (tool.Answer, error) {
			fmt.Printf("May %s run? (%s) No.\n", q.Scope, q.Reason)
			return tool.Answer{Text: "keep the notes"}, nil
		},
	}
	results, err := p.Run(context.Background(), tools, []tool.Call{
		{Name: "shell", Arguments: `{"command": "grep -n two notes.txt"}`},
		{Name: "shell", Arguments: `{"command": "rm notes.txt"}`},
		{Name: "shell", Arguments: `{"command": "grep -c three notes.txt"}`},
	})
	if err != nil {
		panic(err)
	}
	for _, r := range results {
		fmt.Println(r.Text())
	}
	// Output:
	// May rm notes.txt run? (rm is not known to only read) No.
	// 2:two
	//
	// shell was not run: it needs approval, and was rejected (keep the notes). Nothing was done.
	// 0
	//
	// [exit code 1]
}

// How do I classify the commands of a shell tool of my own? Run them with bash --norc -p in the
// root, and with shell.Env.
func ExampleClassify() {
	root, remove := newRoot()
	defer remove()
	edit, _ := root.Writes("notes.txt")
	for _, command := range []string{"git log -3 -- src", "cat notes.txt", "cat other.txt", "sort -o notes.txt notes.txt"} {
		c, err := shell.Classify(root, command)
		fmt.Printf("%s: waits for an edit of notes.txt: %t, runs alone: %t %v\n", command, plan.Conflict(c, edit), c.Exclusive(), err)
	}
	// Output:
	// git log -3 -- src: waits for an edit of notes.txt: true, runs alone: false <nil>
	// cat notes.txt: waits for an edit of notes.txt: true, runs alone: false <nil>
	// cat other.txt: waits for an edit of notes.txt: false, runs alone: false <nil>
	// sort -o notes.txt notes.txt: waits for an edit of notes.txt: true, runs alone: true sort -o is not known to only read
}
