package relay

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAnErrorWithoutAnIDIsQuotedWhenTheServerEnds(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		stray := func(text string) string { return `{"jsonrpc":"2.0","id":null,"error":{"message":"` + text + `"}}` }
		w.client.say(toolCall(1, "a"), toolCall(2, "b"))
		w.serverGets(toolCall(1, "a"))
		w.server.say(stray("earlier"), answer(1))
		w.serverGets(toolCall(2, "b"))
		w.client.say(ask(3, "ping"))
		w.serverGets(ask(3, "ping"))
		w.server.say(stray("the shelf is full"))
		assert.Len(w, w.client.got(), 3, "the errors are passed on too")

		w.server.End()
		got := strings.Join(w.client.got(), "\n")
		assert.Regexp(w, `"id":2,.*may have had an effect.*the shelf is full`, got)
		assert.Regexp(w, `"id":3,.*the shelf is full`, got)
		assert.NotContains(w, got, "earlier")
	})
}

func TestAnErrorThatCanBeAboutAnotherRequestIsOnlyPassedOn(t *testing.T) {
	const stray = `{"jsonrpc":"2.0","id":null,"error":{"message":"private"}}`
	const cancel = `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}`
	for _, c := range []struct{ hadError, isCancelled, isQuoted bool }{{}, {isCancelled: true}, {true, true, true}} {
		inWorld(t, noRules(), func(w *world) {
			w.client.say(ask(1, "resources/read"))
			w.serverGets(ask(1, "resources/read"))
			if c.hadError {
				w.server.say(stray)
				w.client.got()
			}
			if c.isCancelled {
				w.client.say(cancel)
				w.serverGets(cancel)
			}
			w.client.say(toolCall(2, "a"))
			w.serverGets(toolCall(2, "a"))
			w.server.say(stray)
			assert.Equal(w, []string{stray}, w.client.got())

			w.server.End()
			got := strings.Join(w.client.got(), "\n")
			assert.Contains(w, got, "may have had an effect")
			assert.Equal(w, c.isQuoted, strings.Contains(got, "private"), "%+v", c)
		})
	}
}

func TestARefusedCancelOfAWriteDoesNotPassItsErrorToTheNextCall(t *testing.T) {
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "a"), `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}`)
		w.server.say(`{"jsonrpc":"2.0","id":null,"error":{"code":-32600,"message":"invalid request"}}`)
		time.Sleep(time.Minute)
		w.client.say(toolCall(2, "b"))
		w.server.say(`{"jsonrpc":"2.0","id":null,"error":{"message":"private"}}`)
		w.client.got()

		w.server.End()
		got := strings.Join(w.client.got(), "\n")
		assert.Contains(w, got, "may have had an effect")
		assert.NotContains(w, got, "private")
	})
}
