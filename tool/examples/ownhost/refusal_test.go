package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// These tests check the guide's advice for a host whose hooks also follow a refused call.

// formattedAfterwards is an edit of a file, and a hook that then formats a.
func formattedAfterwards(path string) scenario {
	return scenario{
		Messages: map[string][]Call{"m": {{"edit", Args{path, "m.0"}}}},
		After:    []drawnHook{{Tools: []string{"edit"}, Effect: "format", File: "a"}},
		Rejected: "c",
	}
}

func TestHooksFollowARefusedCallAndLoseNoOtherEdit(t *testing.T) {
	w := newWorkspace(t)
	port := order{"deny", "hooks", "question"}.byTheGuide()
	for path, want := range map[string]struct{ refusal, text string }{
		deniedFile: {"denied", "a;theirs"},      // the other edit waits for the hook
		"c":        {"rejected", "atheirs;"},    // it runs during the question
		"a":        {"has changed", "atheirs;"}, // and so makes run refuse the call
	} {
		got := formattedAfterwards(path).besideAnEdit(t, w, port, Args{"a", "theirs"}, 500*time.Millisecond)
		assert.Contains(t, got.Results[0].Text, want.refusal)
		assert.Len(t, got.Hooks, 1, path)
		assert.Equal(t, []string{want.text, "b", "c"}, got.Files)
	}
}

func TestNoHookFollowsACallThatIsStoppedBeforeRun(t *testing.T) {
	w := newWorkspace(t)
	for _, path := range []string{"a", "c"} { // the user answers too late, with yes and with no
		synctest.Test(t, func(t *testing.T) {
			got := formattedAfterwards(path).play(t, w, func(ctx context.Context, p *playback, calls []Call) []Result {
				ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
				defer cancel()
				return order{"hooks", "question"}.byTheGuide().dispatch(ctx, p, calls)
			})
			assert.Empty(t, got.Hooks)
			assert.Equal(t, scenarioFiles, got.Files)
		})
	}
}
