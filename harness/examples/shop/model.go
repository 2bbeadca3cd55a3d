package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

var command = regexp.MustCompile(`(balance|reward|refund|print) (\d+)`)

// standInModel lets the example run without a key. It turns "refund 1, balance 7" into calls, and
// then repeats their results. For a real model, use harness/openai or harness/kwanthropic/v2.
func standInModel(_ context.Context, r harness.Request) (session.Message, error) {
	last := r.Messages[len(r.Messages)-1]
	var answer session.Message
	var results []string
	for _, result := range last.Results {
		results = append(results, tool.Result{Content: result.Content}.Text())
	}
	for _, words := range command.FindAllStringSubmatch(last.Text(), -1) {
		call := tool.Call{Name: words[1], Arguments: fmt.Sprintf(`{"id":%s}`, words[2])}
		answer.Calls = append(answer.Calls, call)
	}
	text := strings.Join(results, " ")
	if len(results)+len(answer.Calls) == 0 {
		text = "I understand: balance CUSTOMER, reward ORDER, refund ORDER, print ORDER."
	}
	answer.Content = tool.Text(text).Content
	return answer, nil
}
