package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/internal/agenttest"
)

func TestAlwaysEndsWithTheCommand(t *testing.T) {
	t.Parallel()
	m, dir := agenttest.NewModel(t), t.TempDir()
	for _, args := range [][]string{{"Work."}, {"--continue", "Go on."}} {
		p := agenttest.Start(t, agentIn(t, dir, m.URL, args...))
		m.Next().Call(`write {"path":"a","content":"1"}`)
		p.Sees("until the agent ends", "Run it? ").Types("allow\r")
		m.Next().Say("Done.")
		assert.Zero(t, p.Sees("Done.").ExitCode())
	}
}

func TestThePersonLearnsThatWordsAfterAYesAreNotPassedOn(t *testing.T) {
	t.Parallel()
	m := agenttest.NewModel(t)
	p := agenttest.Start(t, agentIn(t, t.TempDir(), m.URL, "Work."))
	m.Next().Call(`write {"path":"a","content":"1"}`)
	p.Sees("Run it? ").Types("yes, but then stop\r")
	m.Next("a: created").Say("Done.")
	assert.Zero(t, p.Sees("The model does not get the words after a yes", "Done.").ExitCode())
}
