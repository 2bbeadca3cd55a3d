package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/agenttest"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
)

func TestTheModelLearnsOfAStopOnlyWithANewTask(t *testing.T) {
	t.Parallel()
	m := agenttest.NewModel(t)
	p := agenttest.Start(t, agentIn(t, t.TempDir(), m.URL))
	p.Sees(agenttest.Prompt).Types("Remove it.\r")
	m.Next()
	p.Types("\x03").Sees("Interrupted.", agenttest.Prompt).Types("\r")
	assert.NotContains(t, m.Next().Body, stopnote.Text)

	p.Types("\x03").Sees("Interrupted.", agenttest.Prompt).Types("List it.\r")
	const answer = `","role":"user"},{"content":"I have stopped that task.","role":"assistant"},{"content":"`
	m.Next(`Remove it.\n` + stopnote.Text + answer + `List it.`).Say("Listed.")
	p.Sees("Listed.", agenttest.Prompt).Types("Thanks.\r")
	assert.Equal(t, 1, strings.Count(m.Next("Thanks.").Body, stopnote.Text))
}

func TestALaterCommandTellsOfAStopButNotOfAShutdown(t *testing.T) {
	t.Parallel()
	for signal, notes := range map[syscall.Signal]int{syscall.SIGINT: 1, syscall.SIGTERM: 0} {
		m, dir := agenttest.NewModel(t), t.TempDir()
		first := agentIn(t, dir, m.URL, "Remove it.")
		p := agenttest.Start(t, first)
		m.Next()
		require.NoError(t, first.Process.Signal(signal))
		require.Equal(t, 2, p.ExitCode())

		p = agenttest.Start(t, agentIn(t, dir, m.URL, "--continue", "List it."))
		request := m.Next("List it.")
		assert.Equal(t, notes, strings.Count(request.Body, stopnote.Text), signal)
		request.Say("Listed.")
		require.Zero(t, p.Sees("Listed.").ExitCode())

		assert.Contains(t, outputOf(t, agentIn(t, dir, m.URL, "--continue")), "(done): List it.")
		assert.NotContains(t, outputOf(t, inDir(t, dir, "log")), stopnote.Text)
		assert.NotContains(t, outputOf(t, inDir(t, dir, "log", "--json")), "I have stopped")
	}
}
