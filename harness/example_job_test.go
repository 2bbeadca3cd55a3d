package harness_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// marker lets your page tell a note from the user's words. Refuse messages that begin with it.
const marker = "[note] "

// reportJob is called by the webhook of a job. It returns what the model tells the user.
func reportJob(ctx context.Context, path string, config harness.Config, report string) (answer string, err error) {
	err = session.Lead(ctx, path, func(ctx context.Context, log *session.Log) error {
		agent, err := harness.New(ctx, log, config)
		if err != nil {
			return err
		}
		if err := agent.Note(marker + report); err != nil {
			return err
		}
		answer, err = agent.Continue(ctx)
		if errors.Is(err, tool.ErrPending) { // the model reads the note when the paused turn goes on
			return nil
		}
		return err
	})
	return answer, err
}

// An ordinary tool starts a long job and returns at once. The user can go on writing, and the job's
// report arrives later as a note.
func Example_longJob() {
	export, err := tool.New(tool.Spec[struct{}, string]{
		Name: "export",
		Run: func(context.Context, struct{}) (string, error) {
			// A real tool starts the job here, and tells it the session to report to.
			return "Export 17 has started. Its report will come in a later message.", nil
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(export)
	if err != nil {
		log.Fatal(err)
	}
	// This model starts an export, and after that repeats what it has read last.
	model := func(_ context.Context, r harness.Request) (session.Message, error) {
		last := r.Messages[len(r.Messages)-1]
		switch {
		case len(r.Messages) == 1:
			return session.Message{Calls: []tool.Call{{Name: "export"}}}, nil
		case last.Role == session.RoleTool:
			return session.Message{Content: last.Results[0].Content}, nil
		}
		return session.Message{Content: tool.Text("I have read: " + last.Text()).Content}, nil
	}
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	ctx, path, config := context.Background(), filepath.Join(dir, "chat.jsonl"), harness.Config{Model: model, Tools: tools}

	for _, text := range []string{"Export my orders.", "How is it going?"} {
		err := session.Lead(ctx, path, func(ctx context.Context, chat *session.Log) error {
			agent, err := harness.New(ctx, chat, config)
			if err != nil {
				return err
			}
			answer, err := agent.Ask(ctx, text)
			fmt.Println(answer)
			return err
		})
		if err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(reportJob(ctx, path, config, "Export 17 is done: orders.csv"))
	// Output:
	// Export 17 has started. Its report will come in a later message.
	// I have read: How is it going?
	// I have read: [note] Export 17 is done: orders.csv <nil>
}
