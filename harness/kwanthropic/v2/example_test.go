package kwanthropic_test

import (
	"context"
	"fmt"
	"log"

	"github.com/anthropics/anthropic-sdk-go/v2"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/kwanthropic/v2"
	"github.com/keywave-go/keywave/harness/session"
)

// The client reads its key from ANTHROPIC_API_KEY.
func Example() {
	params := anthropic.MessageNewParams{Model: anthropic.ModelClaudeSonnet5_5, MaxTokens: 32000}
	model := kwanthropic.New(anthropic.NewClient().Messages, params)

	config := harness.Config{Model: model, Stream: func(text string) { fmt.Print(text) }}
	err := session.Lead(context.Background(), "chat.jsonl", func(ctx context.Context, chat *session.Log) error {
		agent, err := harness.New(ctx, chat, config)
		if err != nil {
			return err
		}
		_, err = agent.Ask(ctx, "What is a wave?")
		return err
	})
	if err != nil {
		log.Fatal(err)
	}
}
