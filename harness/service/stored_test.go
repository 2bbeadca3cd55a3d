package service_test

import (
	"context"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
)

func TestAStoredConversationOfATenantGoesOn(t *testing.T) {
	stored, err := os.ReadFile("testdata/v1-paused-tenant.json")
	require.NoError(t, err)
	inShop(t, func(t *testing.T, s *shop) {
		swapped, err := s.store.CompareAndSwap(t.Context(), "north", "chat", 0, stored)
		require.NoError(t, err)
		require.True(t, swapped)
		north := exec.Tenant(func(context.Context) (string, error) { return "north", nil })
		svc := s.process(north)
		open, err := svc.Questions(t.Context(), "chat")
		require.NoError(t, err)
		require.Len(t, open, 1)

		m, err := svc.Answer(t.Context(), "chat", open[0].ID, yes)
		require.NoError(t, err)
		assert.Equal(t, []string{"refund 1", "close 1", "close 2"}, outcomes(m))
		assert.Equal(t, []string{"refund 1", "close 1"}, s.effects(), "close 2 has run before")
	})
}

func TestStoredConversationsWithAnExternalCallGoOn(t *testing.T) {
	open := func(t *testing.T, s *shop, name string) (question string) {
		stored, err := os.ReadFile("testdata/" + name)
		require.NoError(t, err)
		s.plant(stored)
		found := regexp.MustCompile(`"(?:question|handedOut)":"([^"]*)"`).FindSubmatch(stored)
		if found == nil {
			return "unknown"
		}
		return string(found[1])
	}
	inShop(t, func(t *testing.T, s *shop) {
		question := open(t, s, "v1-out.json")
		_, err := s.diesAfter(2).Answer(t.Context(), "chat", s.questions()[1], yes)
		require.Error(t, err)
		m, err := s.process().Answer(t.Context(), "chat", question, printed)
		require.NoError(t, err)
		assert.Equal(t, []string{"printed", "INTERRUPTED"}, outcomes(m))
	})
	inShop(t, func(t *testing.T, s *shop) {
		question := open(t, s, "v1-crashed-with-id.json")
		m, err := s.process().Answer(t.Context(), "chat", question, printed)
		require.NoError(t, err)
		assert.Equal(t, []string{"printed", "INTERRUPTED"}, outcomes(m))
	})
	inShop(t, func(t *testing.T, s *shop) {
		question := open(t, s, "v1-crashed.json")
		_, err := s.process().Answer(t.Context(), "chat", question, printed)
		require.ErrorIs(t, err, tool.ErrNoQuestion)
		m, err := s.process().Last(t.Context(), "chat")
		require.NoError(t, err)
		assert.Equal(t, []string{"INTERRUPTED", "INTERRUPTED"}, outcomes(m))
	})
}
