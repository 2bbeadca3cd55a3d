package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type ReadArgs struct {
	Path string `json:"path" jsonschema:"the file to read"`
}

func newRead(files map[string]string) *tool.Tool {
	read, err := tool.New(tool.Spec[ReadArgs, string]{
		Name:        "read",
		Description: "Read a file.",
		Classify:    func(in ReadArgs) (plan.Call, error) { return plan.Reads(in.Path), nil },
		Run: func(_ context.Context, in ReadArgs) (string, error) {
			text, ok := files[in.Path]
			if !ok {
				return "", fmt.Errorf("there is no file %s", in.Path)
			}
			return text, nil
		},
	})
	if err != nil {
		panic(err)
	}
	return read
}

// How do I run the calls of a model?
func Example() {
	tools, err := tool.NewSet(newRead(map[string]string{"go.mod": "module example"}))
	if err != nil {
		panic(err)
	}
	response := `{"role": "assistant", "stop_reason": "tool_use", "content": [
		{"type": "tool_use", "id": "1", "name": "read", "input": {"path": "go.mod"}},
		{"type": "tool_use", "id": "2", "name": "read", "input": {"path": "go.sum"}},
		{"type": "tool_use", "id": "3", "name": "read", "input": {"file": "go.mod"}}]}`
	calls, err := tool.ParseCalls([]byte(response))
	if err != nil {
		panic(err)
	}
	results, err := tool.Run(context.Background(), tools, calls)
	if err != nil {
		panic(err)
	}
	for i, r := range results {
		fmt.Println(calls[i].ID, r.IsError, r.Text())
	}
	// Output:
	// 1 false module example
	// 2 true there is no file go.sum
	// 3 true read was not run: its arguments are invalid. Nothing was done.
	// - the arguments: additional properties 'file' not allowed
	// - the arguments: missing property 'path'
	// The arguments were: {"file": "go.mod"}
}

// What does a provider get to know about my tools?
func Example_definitions() {
	tools, err := tool.NewSet(newRead(nil))
	if err != nil {
		panic(err)
	}
	data, err := json.MarshalIndent(tools.List(), "", "  ")
	if err != nil {
		panic(err)
	}
	fmt.Println(string(data))
	// Output:
	// [
	//   {
	//     "name": "read",
	//     "description": "Read a file.",
	//     "parameters": {
	//       "type": "object",
	//       "properties": {
	//         "path": {
	//           "type": "string",
	//           "description": "the file to read"
	//         }
	//       },
	//       "required": [
	//         "path"
	//       ],
	//       "additionalProperties": false
	//     },
	//     "output": {
	//       "type": "string"
	//     }
	//   }
	// ]
}

// How do I ask a person before a call runs?
func Example_approval() {
	tools, err := tool.NewSet(newRead(map[string]string{"a": "text", "key.pem": "secret"}))
	if err != nil {
		panic(err)
	}
	p := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if strings.Contains(c.Call.Arguments, ".pem") {
				return tool.Verdict{Action: tool.Ask, Reason: "it is a key"}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(_ context.Context, q tool.Question) (tool.Answer, error) {
			fmt.Printf("May %s run with %s? (%s) No.\n", q.Call.Call.Name, q.Call.Arguments, q.Reason)
			return tool.Answer{Text: "use the test key"}, nil
		},
	}
	results, err := p.Run(context.Background(), tools, []tool.Call{
		{Name: "read", Arguments: `{"path":"a"}`},
		{Name: "read", Arguments: `{"path":"key.pem"}`},
	})
	if err != nil {
		panic(err)
	}
	for _, r := range results {
		fmt.Println(r.Text())
	}
	// Output:
	// May read run with {"path":"key.pem"}? (it is a key) No.
	// text
	// read was not run: it needs approval, and was rejected (use the test key). Nothing was done.
}

// Timeout bounds the time of a body, without the waits before it. For a bound that includes them, see Spec.
func Timeout(d time.Duration) tool.Middleware {
	return func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			ctx, cancel := context.WithTimeout(ctx, d)
			defer cancel()
			r, err := next(ctx, c)
			if errors.Is(err, context.DeadlineExceeded) {
				return tool.Result{Code: tool.TimedOut}, nil
			}
			return r, err
		}
	}
}

// Retry calls the body again after an error that is temporary.
func Retry(attempts int) tool.Middleware {
	return func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (r tool.Result, err error) {
			for range attempts {
				if r, err = next(ctx, c); !errors.Is(err, errTemporary) {
					break
				}
			}
			return r, err
		}
	}
}

var errTemporary = errors.New("service unavailable")

// How do I add timeouts and retries?
func Example_middleware() {
	attempts := 0
	fetch, err := tool.New(tool.Spec[struct{}, string]{Name: "fetch", Run: func(context.Context, struct{}) (string, error) {
		if attempts++; attempts < 3 {
			return "", errTemporary
		}
		return fmt.Sprintf("there after %d attempts", attempts), nil
	}})
	if err != nil {
		panic(err)
	}
	tools, err := tool.NewSet(fetch)
	if err != nil {
		panic(err)
	}
	p := &tool.Pipeline{Middleware: []tool.Middleware{Retry(5), Timeout(time.Minute)}} // a minute for each attempt
	results, err := p.Run(context.Background(), tools, []tool.Call{{Name: "fetch"}})
	if err != nil {
		panic(err)
	}
	fmt.Println(results[0].Text())
	// Output: there after 3 attempts
}

// How can a tool call other tools?
func Example_toolsThatCallTools() {
	tools, err := tool.NewSet(newRead(map[string]string{"a": "one\ntwo", "b": "three"}))
	if err != nil {
		panic(err)
	}
	count, err := tool.New(tool.Spec[struct{}, int]{
		Name:       "count_lines",
		MakesCalls: true,
		Run: func(ctx context.Context, _ struct{}) (int, error) {
			results, err := tool.Run(ctx, tools, []tool.Call{
				{Name: "read", Arguments: `{"path":"a"}`},
				{Name: "read", Arguments: `{"path":"b"}`},
			})
			lines := 0
			for _, r := range results {
				lines += 1 + strings.Count(r.Text(), "\n")
			}
			return lines, err
		},
	})
	if err != nil {
		panic(err)
	}
	if err := tools.Swap(nil, count); err != nil {
		panic(err)
	}
	// The observer, like every other part of the pipeline, sees the inner calls too.
	p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Committed {
			fmt.Println(e.Call.Call.Name, e.Call.Parent != nil)
		}
		return nil
	}}
	results, err := p.Run(context.Background(), tools, []tool.Call{{Name: "count_lines"}}, exec.In(exec.NewDomain()))
	if err != nil {
		panic(err)
	}
	fmt.Println(results[0].Text())
	// Output:
	// read true
	// read true
	// count_lines false
	// 3
}
