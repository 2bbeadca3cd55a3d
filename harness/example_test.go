package harness_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"sync"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type file struct {
	Path string `json:"path"`
	Text string `json:"text,omitempty"`
}

// A whole agent. The model of this example always does the same; a real one asks a provider.
func Example() {
	var notes sync.Map // calls for different files run at the same time
	write, err := tool.New(tool.Spec[file, string]{
		Name:     "write",
		Classify: func(in file) (plan.Call, error) { return plan.Writes(in.Path), nil },
		Run:      func(_ context.Context, in file) (string, error) { notes.Store(in.Path, in.Text); return "done", nil },
	})
	if err != nil {
		log.Fatal(err)
	}
	read, err := tool.New(tool.Spec[file, string]{
		Name:     "read",
		Classify: func(in file) (plan.Call, error) { return plan.Reads(in.Path), nil },
		Run: func(_ context.Context, in file) (string, error) {
			text, found := notes.Load(in.Path)
			if !found {
				return "", fmt.Errorf("%s does not exist", in.Path)
			}
			return text.(string), nil
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(read, write)
	if err != nil {
		log.Fatal(err)
	}

	model := func(_ context.Context, r harness.Request) (session.Message, error) {
		last := r.Messages[len(r.Messages)-1]
		if last.Role == session.RoleUser {
			return session.Message{Calls: []tool.Call{
				{ID: "1", Name: "write", Arguments: `{"path": "a.txt", "text": "alpha"}`},
				{ID: "2", Name: "write", Arguments: `{"path": "b.txt", "text": "beta"}`}, // runs at the same time
				{ID: "3", Name: "read", Arguments: `{"path": "a.txt"}`},                  // waits for the first call
			}}, nil
		}
		return session.Message{Content: tool.Text("It says " + last.Results[2].Content[0].Text + ".").Content}, nil
	}

	ctx := context.Background()
	agent, err := harness.New(ctx, session.OpenMemory(), harness.Config{Model: model, Tools: tools})
	if err != nil {
		log.Fatal(err)
	}
	answer, err := agent.Ask(ctx, "Write alpha into a.txt and beta into b.txt. What does a.txt say?")
	fmt.Println(answer, err)
	// Output: It says alpha. <nil>
}

// A process was killed while it edited a file. The next one goes on with the same log.
func Example_resume() {
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "log.jsonl")
	if err := os.WriteFile(path, []byte(`{"seq":1,"writer":1,"time":"2026-01-02T03:04:05Z","type":"created","format":"keywave-session/2"}
{"seq":2,"writer":1,"time":"2026-01-02T03:04:05Z","type":"told","message":{"role":"user","content":[{"text":"Add a licence."}]}}
{"seq":3,"writer":1,"time":"2026-01-02T03:04:06Z","type":"requested","at":"1.1","messages":[2]}
{"seq":4,"writer":1,"time":"2026-01-02T03:04:07Z","type":"responded","at":"1.1","message":{"role":"assistant","calls":[{"id":"1","name":"edit"}]}}
{"seq":5,"writer":1,"time":"2026-01-02T03:04:07Z","type":"started","at":"1.1.1"}
{"seq":6,"wri`), 0o600); err != nil {
		log.Fatal(err)
	}

	history, err := session.Open(path)
	if err != nil {
		log.Fatal(err)
	}
	defer history.Close()
	model := func(_ context.Context, r harness.Request) (session.Message, error) {
		fmt.Println(r.Messages[len(r.Messages)-1].Results[0].Content[0].Text)
		return session.Message{Content: tool.Text("The licence is there already.").Content}, nil
	}
	ctx := context.Background()
	agent, err := harness.New(ctx, history, harness.Config{Model: model})
	if err != nil {
		log.Fatal(err)
	}
	isStopped := false
	history.View(func(v *session.View) { isStopped = len(v.Turns) > 0 && v.Turns[len(v.Turns)-1].Stopped })
	if isStopped { // Continue would resume what a person has stopped
		return
	}
	answer, err := agent.Continue(ctx)
	fmt.Println(answer, err)
	// Output:
	// edit was interrupted while it ran. It may have had an effect: check before you try again.
	// The licence is there already. <nil>
}
