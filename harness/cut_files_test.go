package harness_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// The provider of these tests has room for eight photos with long captions, or nine without.
const photoBytes, roomForEight = 30_000, 95_000

var errTooManyBytes = errors.New("413 Request Entity Too Large")

func photo(n, size int) tool.Block {
	data := make([]byte, size)
	data[0] = byte(n)
	return tool.Block{File: &tool.File{MediaType: "image/png", Data: data}}
}

// photosIn returns the numbers of the photos that the user has attached.
func photosIn(messages []session.Message) (numbers []int) {
	for _, m := range messages {
		for _, b := range m.Content {
			if b.File != nil {
				numbers = append(numbers, int(b.File.Data[0]))
			}
		}
	}
	return numbers
}

func sendPhotos(t *testing.T, agent *harness.Agent, count int) {
	for n := 1; n <= count; n++ {
		_, err := agent.Ask(t.Context(), "look", photo(n, photoBytes))
		require.NoError(t, err)
	}
}

func TestOldAttachmentsMakeRoomAndKeepTheirText(t *testing.T) {
	for _, refusal := range []error{harness.ErrTooLong, errTooManyBytes} {
		p, log := &provider{window: roomForEight, refusal: refusal, answer: reads(0)}, session.OpenMemory()
		caption := func(n int) string { return strings.Repeat(fmt.Sprint("about ", n, ". "), 400) }
		for n := 1; n <= 9; n++ {
			_, err := p.agent(t, log, 0).Ask(t.Context(), caption(n), photo(n, photoBytes))
			require.NoError(t, err)
		}
		assert.Equal(t, []int{5, 6, 7, 8, 9}, photosIn(p.last))
		assert.Len(t, p.last, 17, "no answer is left out")
		want := caption(1) + "\n[image/png, 30000 bytes]\n[Files are left out, because the context is full.]"
		assert.Equal(t, want, p.last[0].Text())
		log.View(func(v *session.View) {
			require.Len(t, v.Notices, 1)
			assert.Equal(t, "The context is full. The model no longer sees the files of 4 of your messages.", v.Notices[0].Text)
		})
	}
}

func TestALimitOnBytesCostsOneRequest(t *testing.T) {
	for _, wording := range []string{
		"Request exceeds the maximum size (type: request_too_large)",
		"Request payload size exceeds the limit: 20971520 bytes.",
		"Total image size is 52.3MB, which exceeds the allowed limit of 50.0MB.",
		"The message size (30712345 bytes) exceeds 30.000MB limit.",
		"Value at 'body' failed to satisfy constraint: Member must have length less than or equal to 25000000",
	} {
		p := &provider{window: roomForEight, refusal: errors.New(wording), answer: reads(0)}
		sendPhotos(t, p.agent(t, session.OpenMemory(), 0), 10)
		assert.Equal(t, 1, p.overflows, wording)
	}
	p := &provider{window: roomForEight, refusal: errors.New("too many total text bytes"), answer: reads(0)}
	sendPhotos(t, p.agent(t, session.OpenMemory(), 0), 10)
}

func TestOldAttachmentsMakeRoomForTheScreenshotOfATool(t *testing.T) {
	p := &provider{window: roomForEight, refusal: errTooManyBytes, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	sendPhotos(t, agent, 9)
	p.answer = reads(10, page{Image: photoBytes})
	_, err := agent.Ask(t.Context(), "take a screenshot")
	require.NoError(t, err)
	assert.Positive(t, p.overflows)
	screenshot := p.last[len(p.last)-1].Results[0].Content
	require.Len(t, screenshot, 2)
	assert.NotNil(t, screenshot[1].File)
}

func TestAttachmentsStayIfResultsAreTheCause(t *testing.T) {
	perMinute := errors.New("Request too large for gpt on tokens per min")
	for refusal, c := range map[error]struct {
		window int
		result page
	}{
		errTooManyBytes: {4 * photoBytes / 3, page{Image: photoBytes}},
		// Most of the bytes are the photo's, but a provider counts few tokens for them.
		harness.ErrTooLong: {photoBytes / 2, page{Text: 3000}},
		perMinute:          {photoBytes / 2, page{Text: 3000}},
	} {
		p := &provider{window: c.window, refusal: refusal, answer: reads(0)}
		agent := p.agent(t, session.OpenMemory(), 0)
		sendPhotos(t, agent, 1)
		p.answer = reads(12, c.result)
		_, err := agent.Ask(t.Context(), "read")
		require.NoError(t, err)
		assert.Positive(t, p.overflows)
		assert.Equal(t, []int{1}, photosIn(p.last))
	}
}

func TestAPhotoThatIsRetriedAfterAnOutageStillGetsRoom(t *testing.T) {
	p := &provider{window: roomForEight, refusal: harness.ErrTooLong, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	sendPhotos(t, agent, 9)
	p.refusal = errStop
	_, err := agent.Ask(t.Context(), "look", photo(10, 6*photoBytes))
	require.ErrorIs(t, err, errStop)
	p.refusal = harness.ErrTooLong
	_, err = agent.Continue(t.Context())
	require.NoError(t, err)
	assert.Equal(t, []int{8, 9, 10}, photosIn(p.last))
}

func TestAShortMessageDisplacesTheOldestPhotos(t *testing.T) {
	p := &provider{window: roomForEight, refusal: harness.ErrTooLong, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	for n := 1; n <= 4; n++ {
		_, err := agent.Ask(t.Context(), strings.Repeat("longer ", n), photo(n, photoBytes))
		require.NoError(t, err)
	}
	p.window = tokens(p.last) - 1000
	_, err := agent.Ask(t.Context(), "thanks")
	require.NoError(t, err)
	assert.Equal(t, []int{3, 4}, photosIn(p.last))
}

func TestTheNewestAttachmentsGoLastEvenIfTheyAreLargest(t *testing.T) {
	p := &provider{window: roomForEight, refusal: harness.ErrTooLong, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	sendPhotos(t, agent, 2)
	_, err := agent.Ask(t.Context(), "look", photo(3, 3*photoBytes))
	require.NoError(t, err)
	p.window = tokens(p.last) - 1000
	_, err = agent.Ask(t.Context(), "what is in the last one?")
	require.NoError(t, err)
	assert.Equal(t, []int{3}, photosIn(p.last))
}

func TestOldPhotosStayIfTheLengthIsOnlyAGuess(t *testing.T) {
	p := &provider{window: roomForEight, refusal: errUnexplained, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	sendPhotos(t, agent, 9)
	_, err := agent.Ask(t.Context(), "look", photo(10, photoBytes))
	assert.ErrorIs(t, err, errUnexplained)
}

func TestAPasteThatCanNeverFitCostsNoPhoto(t *testing.T) {
	p := &provider{window: roomForEight, refusal: harness.ErrTooLong, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	sendPhotos(t, agent, 3)
	_, err := agent.Ask(t.Context(), strings.Repeat("x", 10*photoBytes))
	require.ErrorIs(t, err, harness.ErrTooLong)
	_, err = agent.Ask(t.Context(), "ignore that")
	require.NoError(t, err)
	assert.Equal(t, []int{1, 2, 3}, photosIn(p.last))
}

func TestAPhotoThatCanNeverFitCostsNoOtherPhoto(t *testing.T) {
	for _, refusal := range []error{harness.ErrTooLong, errTooManyBytes} {
		p := &provider{window: roomForEight, refusal: refusal, answer: reads(0)}
		agent := p.agent(t, session.OpenMemory(), 0)
		sendPhotos(t, agent, 3)
		_, err := agent.Ask(t.Context(), "and this", photo(4, 20*photoBytes))
		require.ErrorIs(t, err, harness.ErrTooLong)
		_, err = agent.Ask(t.Context(), "a smaller one", photo(5, photoBytes))
		require.NoError(t, err)
		assert.Equal(t, []int{1, 2, 3, 5}, photosIn(p.last))
	}
}

func TestTheTextOfAnOldAttachmentIsClippedIfItMustBe(t *testing.T) {
	p := &provider{window: 8000, refusal: harness.ErrTooLong, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	_, err := agent.Ask(t.Context(), strings.Repeat("x", 22_000), photo(1, 100))
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), strings.Repeat("y", 1500))
	require.NoError(t, err)
	assert.Contains(t, p.last[0].Text(), "bytes of this message are left out")
}

func TestOldAttachmentsGoBeforeTheLatestWork(t *testing.T) {
	for _, photosPerMessage := range []int{1, 4} {
		p := &provider{window: 90_000, refusal: harness.ErrTooLong, answer: reads(0)}
		agent := p.agent(t, session.OpenMemory(), 0)
		for n := range 8 / photosPerMessage {
			_, err := agent.Ask(t.Context(), "look", slices.Repeat([]tool.Block{photo(n, photoBytes)}, photosPerMessage)...)
			require.NoError(t, err)
		}
		p.answer = reads(p.steps+5, page{Text: 10_000})
		_, err := agent.Ask(t.Context(), "read")
		require.NoError(t, err)
		assert.Equal(t, 1, p.overflows)
		assert.Len(t, photosIn(p.last), 4)
		for _, m := range p.last {
			for _, r := range m.Results {
				assert.Greater(t, len(r.Content[0].Text), 10_000)
			}
		}
	}
}

func TestAFewAttachmentsOutlastMuchOldWork(t *testing.T) {
	p := &provider{window: 90_000, refusal: harness.ErrTooLong, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	sendPhotos(t, agent, 3)
	p.answer = reads(40, page{Text: 10_000})
	_, err := agent.Ask(t.Context(), "read")
	require.NoError(t, err)
	assert.Positive(t, p.overflows)
	assert.Equal(t, []int{1, 2, 3}, photosIn(p.last))
}

func TestOldAttachmentsDoNotMultiplyTheRequestsForAnOversizedMessage(t *testing.T) {
	refusalsAfter := func(photos int) int {
		p := &provider{window: 200_000, refusal: harness.ErrTooLong, answer: reads(24, page{Text: 4000})}
		agent := p.agent(t, p.run(t, 0), 0)
		sendPhotos(t, agent, photos)
		_, err := agent.Ask(t.Context(), strings.Repeat("word ", 200_000))
		require.ErrorIs(t, err, harness.ErrTooLong)
		_, err = agent.Ask(t.Context(), "Never mind.")
		require.NoError(t, err)
		assert.Len(t, photosIn(p.last), photos)
		return p.overflows
	}
	assert.LessOrEqual(t, refusalsAfter(8), refusalsAfter(0)*5/2)
}

func TestAHugeResultDoesNotCostTheLastOldAttachment(t *testing.T) {
	p := &provider{window: 20_000, refusal: harness.ErrTooLong, answer: reads(0)}
	agent := p.agent(t, session.OpenMemory(), 0)
	for n := 1; n <= 9; n++ {
		if n == 9 {
			p.answer = reads(9, page{Text: 45_000})
		}
		_, err := agent.Ask(t.Context(), "look", photo(n, 6000))
		require.NoError(t, err)
	}
	assert.Subset(t, photosIn(p.last), []int{7, 8, 9})
}

func TestOldWorkMakesRoomForANewPhotoBeforeTheOnlyOldOne(t *testing.T) {
	p := &provider{window: roomForEight, refusal: harness.ErrTooLong, answer: reads(3, page{Text: 1200})}
	agent := p.agent(t, session.OpenMemory(), 0)
	sendPhotos(t, agent, 1)
	p.window = tokens(p.last) + 100
	_, err := agent.Ask(t.Context(), "look", photo(2, 1000))
	require.NoError(t, err)
	assert.Positive(t, p.overflows)
	assert.Equal(t, []int{1, 2}, photosIn(p.last))
}

func TestAGuessCostsNoMorePhotosThanTheWindowHas(t *testing.T) {
	p, log := &provider{window: roomForEight, refusal: errUnexplained, answer: reads(0)}, session.OpenMemory()
	sendPhotos(t, p.agent(t, log, 0), 8)
	p.window = photoBytes // room for two
	_, err := p.agent(t, log, 12_000).Ask(t.Context(), "look", photo(9, photoBytes))
	assert.ErrorIs(t, err, errUnexplained)
}
