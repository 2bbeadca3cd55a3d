package main

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/openai"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func newModel() (harness.Model, error) {
	if os.Getenv("OPENAI_MODEL") == "" {
		fmt.Println("OPENAI_MODEL is not set, so a stand-in answers.")
		return standInModel, nil
	}
	return openai.New(openai.Config{
		Model:   os.Getenv("OPENAI_MODEL"),
		APIKey:  os.Getenv("OPENAI_API_KEY"),
		BaseURL: os.Getenv("OPENAI_BASE_URL"), // empty for OpenAI
		System:  "You work in a shop. Make all calls for a task in one message, and be brief.",
	})
}

var command = regexp.MustCompile(`(pack|ship|refund) 0*(\d+)`)

// standInModel turns "pack 1, ship 1" into calls, and then repeats their results.
func standInModel(ctx context.Context, r harness.Request) (m session.Message, err error) {
	last := r.Messages[len(r.Messages)-1]
	text := "I only stand in for a model. Ask me to pack, ship or refund orders by their numbers."
	for _, words := range command.FindAllStringSubmatch(strings.ToLower(last.Text()), -1) {
		m.Calls = append(m.Calls, tool.Call{Name: words[1], Arguments: `{"order":` + words[2] + `}`})
		text = "I will see to that."
	}
	if len(last.Results) > 0 {
		text = "Here is what happened."
	}
	for _, result := range last.Results {
		text += " " + tool.Result{Content: result.Content}.Text()
	}
	for word := range strings.SplitAfterSeq(text, " ") {
		if err := sleep(ctx, 80*time.Millisecond); err != nil {
			return session.Message{}, err
		}
		r.Stream(word)
	}
	m.Content = tool.Text(text).Content
	return m, nil
}
