package main

import (
	"context"
	"fmt"
	"log"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// logEntries receives what is logged. Unlike a buffer, it can be read while an abandoned call writes.
type logEntries chan string

func (l logEntries) Write(entry []byte) (int, error) {
	l <- string(entry)
	return len(entry), nil
}

func captureLog(t *testing.T) logEntries {
	previous := log.Writer()
	t.Cleanup(func() { log.SetOutput(previous) })
	entries := make(logEntries, 10)
	log.SetOutput(entries)
	return entries
}

// crashAfter ignores a cancel.
func crashAfter(delay time.Duration) error {
	time.Sleep(delay)
	panic("password=example")
}

// addCrash makes a conversation panic at the named place, when it edits or asks for a review.
func addCrash(c *Conversation, place string, delay time.Duration) {
	run := func(context.Context, Args) (string, error) { return "", crashAfter(delay) }
	hook := hookOn(func(context.Context, string, *Args) error { return crashAfter(delay) }, "edit")
	switch place {
	case "tool":
		crashing := c.tools["edit"]
		crashing.Run = run
		c.tools["edit"] = crashing
	case "tool of a sub-agent":
		crashing := c.tools["read"]
		crashing.Run = run
		c.tools["read"] = crashing
	case "question":
		c.user.Ask = func(context.Context, string) (string, error) { return "", crashAfter(delay) }
	case "hook before":
		c.user.Hooks.Before = []Hook{hook}
	case "hook after":
		c.user.Hooks.After = []Hook{hook}
	}
}

func TestAPanicIsLoggedAndItsValueDoesNotReachTheModel(t *testing.T) {
	const crashed = "there was a crash, which may have had an effect"
	review := Call{"review", Args{Text: "check"}}
	for _, tt := range []struct {
		place string
		call  Call
		want  string // if no cancel comes first
	}{
		{"tool", edit, crashed},
		{"tool of a sub-agent", review, crashed},
		{"question", edit, "The call did not run: " + crashed},
		{"hook before", edit, "The call did not run: " + crashed},
		{"hook after", edit, crashed},
	} {
		// The cancel comes after one second, and the grace period ends five seconds later.
		for _, delay := range []time.Duration{0, 2 * time.Second, time.Minute} {
			t.Run(fmt.Sprint(tt.place, " panics after ", delay), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					logged := captureLog(t)
					w := newWorkspace(t)
					c := join(w, 0)
					addCrash(c, tt.place, delay)
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()

					results, _ := c.dispatch(ctx, []Call{tt.call})
					assert.NotContains(t, results[0].Text, "password")
					if delay == 0 {
						assert.Equal(t, tt.want, results[0].Text)
					}

					ofAnotherUser, _ := join(w, 0).send(t, read)
					assert.True(t, strings.HasPrefix(ofAnotherUser[0], "bread"), ofAnotherUser)

					time.Sleep(time.Hour)
					require.Len(t, logged, 1)
					assert.Regexp(t, `(?s)panic: password=example\n.*\.crashAfter\(`, <-logged)
				})
			})
		}
	}
}
