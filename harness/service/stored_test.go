package service_test

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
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
