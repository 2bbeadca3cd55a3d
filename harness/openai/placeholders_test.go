package openai

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

var placeholder = regexp.MustCompile(`"reasoning_content":" "|"text":"None\."`)

// A provider returns its refusal of a request, or nil.
type provider func(request string) http.HandlerFunc

func demanding(request string) http.HandlerFunc {
	if placeholder.MatchString(request) {
		return nil
	}
	return whole(400, "reasoning_text must be passed back")
}

func refusing(part *regexp.Regexp, refusal http.HandlerFunc) provider {
	return func(request string) http.HandlerFunc {
		if part.MatchString(request) {
			return refusal
		}
		return nil
	}
}

// A gateway has a conversation with one answer that has reasoning, and one that has none.
type gateway struct {
	*script
	checks []provider
}

func onBothAPIs(t *testing.T, name string, test func(t *testing.T, g *gateway)) {
	answers := map[API]http.HandlerFunc{Chat: events(deltaEvent(allSigned), stop), Responses: whole(200, response)}
	for api, answer := range answers {
		t.Run(fmt.Sprint(api, "/", name), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := new(gateway)
				g.script = newScript(t, Config{API: api}, func(w http.ResponseWriter, r *http.Request) {
					require.Less(t, len(g.sent), 50)
					for _, check := range g.checks {
						if refuse := check(g.sent[len(g.sent)-1]); refuse != nil {
							refuse(w, r)
							return
						}
					}
					answer(w, r)
				})
				g.step()
				g.Messages = append(g.Messages, session.Message{Role: session.RoleAssistant, Content: tool.Text("Hi").Content}, hello[0])
				test(t, g)
			})
		})
	}
}

// ask sends the conversation, and leaves the requests that this has taken in g.sent.
func (g *gateway) ask(checks ...provider) error {
	g.checks, g.sent = checks, nil
	_, err := g.model(g.t.Context(), g.Request)
	return err
}

func TestRequestsAreAsBeforeOnceAFallbackIsOver(t *testing.T) {
	for words, status := range map[string]int{
		"input[1].content: array too long": 400, "cannot decode the body": 422, "no": 403, "id is required": 400, "failed": 500, "down": 503,
		"reasoning_content is unsupported": 500, "reasoning is not allowed": 400, "encrypted_content is required": 400,
		"reasoning_text must not be passed back": 400, "reasoning_text is invalid, want input_image": 400,
	} {
		onBothAPIs(t, words, func(t *testing.T, g *gateway) {
			g.Messages = append(g.Messages, session.Message{Role: session.RoleUser, Content: imagesOf("a")})
			usual := refusing(placeholder, whole(status, words))
			require.NoError(t, g.ask(usual))
			before := g.sent
			require.NoError(t, g.ask(demanding))
			require.NoError(t, g.ask(usual))
			assert.Equal(t, before, g.sent[len(g.sent)-1:])
			require.NoError(t, g.ask(usual))
			assert.Equal(t, before, g.sent)
		})
	}
}

func TestProvidersCanChangeWithinOneAnswer(t *testing.T) {
	onBothAPIs(t, "", func(t *testing.T, g *gateway) {
		usual := refusing(placeholder, whole(400, "no"))
		once := func(request string) http.HandlerFunc {
			g.checks = []provider{usual}
			return demanding(request)
		}
		assert.NoError(t, g.ask(once))
	})
}

func TestAProviderCanRefuseSignedReasoningToo(t *testing.T) {
	onBothAPIs(t, "", func(t *testing.T, g *gateway) {
		require.NoError(t, g.ask(demanding))
		assert.NoError(t, g.ask(refusing(placeholder, whole(400, "no")), refusing(signedMember, whole(400, "no"))))
	})
}

func TestAnUnrelatedFailureKeepsItsTextAndThePlaceholders(t *testing.T) {
	for name, c := range map[string]struct {
		failure http.HandlerFunc
		more    int
	}{
		"refusal": {whole(400, "no"), 2}, "outage": {whole(503, "down"), 2}, "key": {whole(401, "no"), 0},
		"rate": {whole(429, "no"), 0}, "length": {whole(413, "no"), 0}, "call": {whole(500, "error parsing tool call"), 0},
		"policy": {events(`{"type":"response.failed","response":{"error":{"code":"cyber_policy","message":"no"}}}`), 0},
	} {
		onBothAPIs(t, name, func(t *testing.T, g *gateway) {
			failing := func(string) http.HandlerFunc { return c.failure }
			want := g.ask(failing)
			usual := len(g.sent)
			require.NoError(t, g.ask(demanding))
			assert.EqualError(t, g.ask(demanding, failing), want.Error())
			assert.Equal(t, usual+c.more, len(g.sent))

			assert.EqualError(t, g.ask(failing), want.Error())
			require.NoError(t, g.ask(demanding))
			assert.Equal(t, 1, len(g.sent))
		})
	}
}

func TestOtherRemediesComeFirstWhereReasoningIsAlwaysDemanded(t *testing.T) {
	for words, status := range map[string]int{"unknown variant `image_url`": 400, "m-reasoning is down": 503} {
		onBothAPIs(t, words, func(t *testing.T, g *gateway) {
			require.NoError(t, g.ask(demanding))
			g.Messages = append(g.Messages, session.Message{Role: session.RoleUser, Content: imagesOf("a")})
			once := func(string) http.HandlerFunc {
				g.checks = []provider{demanding}
				return whole(status, words)
			}
			require.NoError(t, g.ask(once))
			assert.Equal(t, 2, len(g.sent), strings.Join(g.sent, "\n"))
		})
	}
}

func TestARefusalWithoutPlaceholdersDoesNotHideAnOutage(t *testing.T) {
	onBothAPIs(t, "", func(t *testing.T, g *gateway) {
		down, always := refusing(placeholder, whole(503, "down")), regexp.MustCompile("")
		require.NoError(t, g.ask(demanding))
		assert.ErrorIs(t, g.ask(down, refusing(always, whole(400, "no"))), ErrUnavailable)
		assert.ErrorIs(t, g.ask(down, refusing(always, whole(413, "no"))), harness.ErrTooLong)
	})
}

func TestADeadlineNamesTheOutageAndNotTheDemandForPlaceholders(t *testing.T) {
	for name, demand := range map[string]http.HandlerFunc{
		"known words":  whole(400, "reasoning_content is missing"),
		"as a failure": whole(500, "reasoning_content is missing"),
		"other words":  whole(400, "no"),
	} {
		onBothAPIs(t, name, func(t *testing.T, g *gateway) {
			require.NoError(t, g.ask(demanding))
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			hanging := func(string) http.HandlerFunc {
				return func(http.ResponseWriter, *http.Request) { <-ctx.Done() }
			}
			g.checks = []provider{func(request string) http.HandlerFunc {
				if placeholder.MatchString(request) {
					return whole(504, "down")
				}
				g.checks = []provider{hanging}
				return demand
			}}
			_, err := g.model(ctx, g.Request)
			assert.ErrorIs(t, err, context.DeadlineExceeded)
			assert.ErrorContains(t, err, "504")
		})
	}
}

func TestASessionContinuesAtOpenAIWithTheFallbacksReasoningLeftOut(t *testing.T) {
	const plain = `{"type":"reasoning","summary":[],"content":[{"type":"reasoning_text","text":"Hm."}]}`
	refusal := whole(400, "Invalid 'input[1].content': array too long. Expected an array with maximum length 0")
	s := newScript(t, Config{API: Responses}, whole(200, `{`+ending+`,"output":[`+plain+`,`+callItem+`]}`), refusal, whole(200, response))
	for range 3 {
		s.step()
	}
	require.Len(t, s.sent, 4)
	assert.Contains(t, s.sent[1], "Hm.")
	assert.NotContains(t, s.sent[2]+s.sent[3], "Hm.")
	assert.Contains(t, s.sent[3], `"abc"`, "later reasoning is sent")
}

func TestPlaceholdersAreForgottenAlsoIfAnotherRemedyIsNeeded(t *testing.T) {
	onBothAPIs(t, "", func(t *testing.T, g *gateway) {
		require.NoError(t, g.ask(demanding))
		strict := refusing(regexp.MustCompile(`"reasoning(_content)?"`), whole(400, "reasoning is not allowed"))
		require.NoError(t, g.ask(strict))
		require.NoError(t, g.ask(strict))
		assert.Equal(t, 1, len(g.sent))
	})
}

func TestDemandedReasoningIsACopyOfThePlainOne(t *testing.T) {
	const (
		first     = `{"type":"reasoning.text","text":"One. ","signature":"s"}`
		second    = `{"type":"reasoning.text","text":"Two."}`
		summary   = `{"type":"reasoning.summary","summary":"Short."}`
		encrypted = `{"type":"reasoning.encrypted","data":"abc"}`
	)
	for members, want := range map[string]string{
		`"reasoning":""`:                                          " ",
		`"reasoning":"One."`:                                      "One.",
		`"reasoning":"One.","reasoning_content":""`:               "One.",
		`"reasoning":"One.","reasoning_content":"Own."`:           "Own.",
		`"reasoning":"Two.","reasoning_details":[` + second + `]`: "Two.",
		`"reasoning_details":[` + first + `,` + second + `]`:      "One. Two.",
		`"reasoning_details":[` + summary + `,` + encrypted + `]`: " ",
	} {
		thoughtless, thinking := events(deltaEvent(readCall), stop), events(deltaEvent(members+","+readCall), stop)
		s := newScript(t, Config{API: Chat}, thinking, thoughtless, whole(400, "reasoning_content is missing"), thoughtless)
		for range 4 {
			s.step()
		}
		require.Len(t, s.sent, 5, members)
		firstAnswer := func(request string) object {
			var body struct{ Messages []object }
			require.NoError(t, json.Unmarshal([]byte(request), &body))
			return body.Messages[1]
		}
		withCopy := firstAnswer(s.sent[2])
		withCopy["reasoning_content"] = want
		assert.Equal(t, withCopy, firstAnswer(s.sent[3]), members)
		assert.Equal(t, withCopy, firstAnswer(s.sent[4]), members)
	}
}
