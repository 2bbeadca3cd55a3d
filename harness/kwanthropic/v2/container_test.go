package kwanthropic_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/anthropics/anthropic-sdk-go/v2"
	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/internal/oddtools"
)

// inContainer lets the end of a stream name a container.
func inContainer(stream string) string {
	return strings.Replace(stream, `"stop_reason"`, `"container":{"id":"box"},"stop_reason"`, 1)
}

func TestTheContainerGoesBackUntilTheTurnEnds(t *testing.T) {
	c := &claude{t: t, replies: []string{
		inContainer(says("pause_turn", search)),
		says("tool_use", use("a", "read")), // this one does not repeat the container
		says("end_turn", found, text("Done.")),
		done,
	}}
	log, tools := newLog(t), toolsOf(t, ok, "read")
	mustAsk(t, log, c.model(plain), tools)
	mustAsk(t, log, c.model(plain), tools)
	for i, named := range []bool{false, true, true, false} {
		assert.Equal(t, named, strings.Contains(c.accepted[i], `"container":"box"`), "request %d", i+1)
	}
}

func TestTheHostsSettingsForTheContainerStay(t *testing.T) {
	skills := &anthropic.ContainerParams{Skills: []anthropic.SkillParams{{SkillID: "pdf", Type: "anthropic"}}}
	for want, setting := range map[string]anthropic.MessageCreateParamsContainerUnion{
		`"container":"own"`:                 {OfString: anthropic.String("own")},
		`"container":{"id":"own"}`:          {OfContainers: &anthropic.ContainerParams{ID: anthropic.String("own")}},
		`"container":{"id":"box","skills":`: {OfContainers: skills},
	} {
		params := plain
		params.Container = setting
		c := &claude{t: t, replies: []string{inContainer(says("tool_use", use("a", "read"))), done}}
		mustAsk(t, newLog(t), c.model(params), toolsOf(t, ok, "read"))
		assert.Contains(t, c.last(), want)
	}
	assert.False(t, skills.ID.Valid(), "other agents use the same params")
}

func TestAnExpiredContainerDoesNotEndTheTurn(t *testing.T) {
	for _, status := range []int{http.StatusBadRequest, http.StatusNotFound} {
		replies := []string{inContainer(says("tool_use", use("a", "read"))), says("tool_use", use("b", "read")), done}
		c, rejections := &claude{t: t, replies: replies}, 0
		api := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if bytes.Contains(body, []byte(`"box"`)) {
				rejections++
				http.Error(w, `{"error":{"message":"Container box has expired"}}`, status)
				return
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
			c.ServeHTTP(w, r)
		})
		mustAsk(t, newLog(t), newModel(oddtools.URL, oddtools.Client(api), plain), toolsOf(t, ok, "read"))
		assert.Equal(t, 1, rejections)
	}
}
