package tool_test

import (
	"context"
	"fmt"
	"io"
	"log"

	"github.com/keywave-go/keywave/tool"
)

// markErrors leaves keywave's own errors alone, which have a code, and those that a program gets.
func markErrors(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
	if r.IsError && r.Code == "" && c.Parent == nil {
		r.Content = append(tool.Text("Error:").Content, r.Content...)
	}
	return r, nil
}

// OpenAI's APIs have no flag for a failed call, so a model could take "EOF" for the file's content.
// A review does not see calls that a policy has failed, so let its Reason say what is wrong.
func Example_markErrors() {
	read, err := tool.New(tool.Spec[struct{}, string]{
		Name: "read",
		Run:  func(context.Context, struct{}) (string, error) { return "", io.EOF },
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(read)
	if err != nil {
		log.Fatal(err)
	}
	pipeline := &tool.Pipeline{Review: markErrors}
	results, err := pipeline.Run(context.Background(), tools, []tool.Call{{Name: "read"}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(results[0].Text())
	// Output:
	// Error:
	// EOF
}
