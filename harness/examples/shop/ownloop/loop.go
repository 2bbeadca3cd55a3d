package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/examples/shop/internal/login"
	"github.com/keywave-go/keywave/harness/service"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A loop is the conversation with a model. The service stores the last message of each conversation,
// with its questions and results. The history for the model is the loop's own.
type loop struct {
	svc     *service.Service
	history history
	turns   []exec.Option // with a domain that no tool uses

	// model returns the next calls. It gets the results of all calls so far, and the user's new text.
	model func(seen []string, text string) []tool.Call
}

// newLoop needs two different domains: one for the calls of the tools, and one for whole turns.
func newLoop(ctx context.Context, db *sql.DB, tools tool.Tools, domain, turns exec.Domain) (loop, error) {
	history, err := openHistory(ctx, db)
	if err != nil {
		return loop{}, err
	}
	store, err := service.NewSQLStore(ctx, db)
	if err != nil {
		return loop{}, err
	}
	pipeline := &tool.Pipeline{
		Policy:         askAboutRefunds,
		SkipDependents: true,
		Budget:         tool.Budget{Result: 50_000, Files: 5 << 20}, // one huge result would fail every later request
	}
	tenant := exec.Tenant(login.Tenant)
	svc, err := service.New(pipeline, tools, store, exec.In(domain), tenant, exec.GracePeriod(5*time.Second))
	return loop{svc, history, []exec.Option{exec.In(turns), tenant}, standInModel}, err
}

// A reply has the open questions, or else the results of all calls of the conversation.
type reply struct {
	Questions []service.Question `json:"questions,omitempty"`
	Results   []string           `json:"results,omitempty"`
}

// begin waits until no other request works on the conversation. The turn then runs to its end, even
// if the client hangs up.
func (l loop) begin(ctx context.Context, conversation string) (_ context.Context, end func(), err error) {
	gate, err := exec.NewGate(l.turns...)
	if err != nil {
		return nil, nil, err
	}
	lock := gate.Reserve("turn", func() plan.Call { return plan.Writes(conversation) })
	if _, err := lock.Enter(ctx); err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Minute)
	return ctx, func() { cancel(); lock.Leave() }, nil
}

// ask takes a message of the user, who can write again instead of answering. If the model has failed
// after an answer, ask with an empty text continues the turn. It also closes any open question.
func (l loop) ask(ctx context.Context, conversation, text string) (reply, error) {
	ctx, end, err := l.begin(ctx, conversation)
	if err != nil {
		return reply{}, err
	}
	defer end()
	earlier, err := l.svc.Cancel(ctx, conversation) // closes open questions, returns the last results
	return l.goOn(ctx, conversation, text, earlier, err)
}

// answer takes an approval or a result. After a double click, the error is tool.ErrNoQuestion.
func (l loop) answer(ctx context.Context, conversation, question string, a tool.Answer) (reply, error) {
	ctx, end, err := l.begin(ctx, conversation)
	if err != nil {
		return reply{}, err
	}
	defer end()
	message, err := l.svc.Answer(ctx, conversation, question, a)
	return l.goOn(ctx, conversation, "", message, err)
}

// goOn takes what the service has returned, and asks the model until it makes no more calls.
func (l loop) goOn(ctx context.Context, conversation, text string, m service.Message, err error) (reply, error) {
	for err == nil {
		var calls []tool.Call
		calls, err = l.askModel(ctx, conversation, text, m)
		if err != nil || len(calls) == 0 {
			break
		}
		text = ""
		m, err = l.svc.Run(ctx, conversation, calls)
	}
	return l.show(ctx, conversation, err)
}

// askModel gives the model the results of m and the user's text, if any, and stores its calls.
func (l loop) askModel(ctx context.Context, conversation, text string, m service.Message) ([]tool.Call, error) {
	if err := l.history.addResults(ctx, conversation, m); err != nil {
		return nil, err
	}
	seen, err := l.history.read(ctx, conversation)
	if err != nil {
		return nil, err
	}
	calls := l.model(seen, text)
	for i := range calls { // a provider's IDs can be missing, or come again in the next message
		calls[i].ID = rand.Text()
	}
	return calls, l.history.addCalls(ctx, conversation, len(seen), calls)
}

// show returns the reply after the last error of the service.
func (l loop) show(ctx context.Context, conversation string, err error) (reply, error) {
	if errors.Is(err, tool.ErrPending) {
		questions, err := l.svc.Questions(ctx, conversation)
		return reply{Questions: questions}, err
	}
	if err != nil {
		return reply{}, err
	}
	results, err := l.history.read(ctx, conversation)
	return reply{Results: results}, err
}

// last is for a client that has lost its reply, or has loaded the page again.
func (l loop) last(ctx context.Context, conversation string) (reply, error) {
	ctx, end, err := l.begin(ctx, conversation)
	if err != nil {
		return reply{}, err
	}
	defer end()
	message, err := l.svc.Last(ctx, conversation)
	if err == nil {
		err = l.history.addResults(ctx, conversation, message)
	}
	return l.show(ctx, conversation, err)
}

// standInModel turns a text such as "refund 1, close 1" into calls. Without a text, it makes none.
func standInModel(_ []string, text string) (calls []tool.Call) {
	if text == "" {
		return nil
	}
	for part := range strings.SplitSeq(text, ",") {
		name, id, _ := strings.Cut(strings.TrimSpace(part), " ")
		calls = append(calls, tool.Call{Name: name, Arguments: fmt.Sprintf(`{"id": %s}`, id)})
	}
	return calls
}
