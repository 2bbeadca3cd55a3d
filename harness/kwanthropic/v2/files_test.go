package kwanthropic_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/tool"
)

func rejecting(file tool.Block) func(string) string {
	return func(request string) string {
		if strings.Contains(request, sentAs(file)) {
			return "Could not process image"
		}
		return ""
	}
}

func TestPDFsAreSentAndOtherFilesAreDescribed(t *testing.T) {
	pdf := pdf("a", 1)
	archive := tool.Block{File: &tool.File{MediaType: "application/zip", Data: []byte("PK")}}
	c := &claude{t: t, steps: 1}
	tools := toolsOf(t, func() tool.Result { return tool.Result{Content: []tool.Block{pdf}} }, "read")
	mustAsk(t, newLog(t), c.model(plain), tools, pdf, archive)
	document := `{"source":{"data":` + sentAs(pdf) + `,"media_type":"application/pdf","type":"base64"},"type":"document"}`
	assert.Equal(t, 2, strings.Count(c.last(), document))
	assert.Contains(t, c.last(), "[application/zip, 2 bytes]")
}

func TestARejectedImageCostsOneRequestAndNoOlderImage(t *testing.T) {
	older, beside, bad := png("older"), png("beside"), png("bad")
	c, log := &claude{t: t, steps: 1, reject: rejecting(bad)}, newLog(t)
	tools := toolsOf(t, func() tool.Result { return tool.Result{Content: []tool.Block{beside, bad}} }, "read")
	mustAsk(t, log, c.model(plain), tools, older)
	assert.Equal(t, 1, images(c.last()))
	assert.Contains(t, c.last(), "is left out")

	mustAsk(t, log, c.model(plain), tools, beside)
	assert.Len(t, c.refusals, 1)
	assert.Contains(t, c.last(), sentAs(older))
	assert.Contains(t, c.last(), sentAs(beside), "the user can send it again")
	assert.Equal(t, 2, c.thinking)
}

func TestAnImageThatIsRejectedLaterIsLeftOutToo(t *testing.T) {
	c, log := &claude{t: t}, newLog(t)
	mustAsk(t, log, c.model(plain), nil, png("bad"))
	c.reject = rejecting(png("bad"))
	mustAsk(t, log, c.model(plain), nil, png("new"))
	assert.Len(t, c.refusals, 2)
	assert.Zero(t, images(c.last()))
}

func TestOlderImagesMakeRoomForNewOnes(t *testing.T) {
	c, log := &claude{t: t}, newLog(t)
	c.reject = func(request string) string {
		if images(request) > 3 {
			return "too many images and documents: 4 + 0 > 3"
		}
		return ""
	}
	for i := range 6 {
		screenshot := png(fmt.Sprint(i))
		mustAsk(t, log, c.model(plain), nil, screenshot)
		assert.Contains(t, c.last(), sentAs(screenshot))
	}
	assert.Len(t, c.refusals, 1)
}

func TestOtherErrorsLoseNoImage(t *testing.T) {
	for refusal, requests := range map[string]int{"max_tokens: too large": 1, "tools.0: draw_image is not valid": 2} {
		c, log := &claude{t: t, reject: func(string) string { return refusal }}, newLog(t)
		_, err := ask(t, log, c.model(plain), nil, png("a"))
		assert.ErrorContains(t, err, refusal)
		assert.Len(t, c.refusals, requests)

		c.reject = nil
		mustAsk(t, log, c.model(plain), nil)
		assert.Equal(t, 1, images(c.last()))
	}
}

func TestARejectedImageIsRememberedIfTheAnswerIsCutOff(t *testing.T) {
	for _, cutOff := range []string{says("max_tokens", text("Half")), started + pieces(text("Half")) + overloaded} {
		bad, good := png("bad"), png("good")
		c, log := &claude{t: t, replies: []string{cutOff, done}, reject: rejecting(bad)}, newLog(t)
		_, err := ask(t, log, c.model(plain), nil, bad)
		require.ErrorIs(t, err, harness.ErrCutOff)
		mustAsk(t, log, c.model(plain), nil, good)
		assert.Len(t, c.refusals, 1)
		assert.Contains(t, c.last(), sentAs(good))
	}
}

func pdf(name string, pages int) tool.Block {
	data := "%PDF-1.7 " + name + strings.Repeat(" page", pages)
	return tool.Block{File: &tool.File{MediaType: "application/pdf", Data: []byte(data)}}
}

func TestOlderPDFsMakeRoomOnlyIfThatHelps(t *testing.T) {
	image, first, second, huge := png("image"), pdf("first", 60), pdf("second", 60), pdf("huge", 101)
	c, log := &claude{t: t}, newLog(t)
	c.reject = func(request string) string {
		has := func(file tool.Block) bool { return strings.Contains(request, sentAs(file)) }
		if has(huge) || has(first) && has(second) {
			return "messages.4.content.1.pdf.source.base64.data: A maximum of 100 PDF pages may be provided."
		}
		return ""
	}
	mustAsk(t, log, c.model(plain), nil, image, first)
	for _, next := range []tool.Block{second, huge} {
		mustAsk(t, log, c.model(plain), nil, next)
		assert.Contains(t, c.last(), sentAs(second))
		assert.Contains(t, c.last(), sentAs(image))
	}
	mustAsk(t, log, c.model(plain), nil)
	assert.Len(t, c.refusals, 3)
}

func TestAnImageThatBedrockRejectsInTheStreamIsLeftOut(t *testing.T) {
	rejection := event(object{"type": "error", "error": object{"type": "validationException", "message": "Could not process image"}})
	c := &claude{t: t, replies: []string{rejection, done}}
	mustAsk(t, newLog(t), c.model(plain), nil, png("bad"))
	assert.Len(t, c.accepted, 2)
	assert.Zero(t, images(c.last()))

	c = &claude{t: t, replies: []string{started + pieces(text("Half")) + rejection, done}}
	answer, err := ask(t, newLog(t), c.model(plain), nil, png("bad"))
	assert.ErrorIs(t, err, harness.ErrCutOff)
	assert.Equal(t, "Half", answer, "a request is not repeated after its first text")
}

func TestA413WithoutABodyMakesRoomForANewImage(t *testing.T) {
	c, log := &claude{t: t}, newLog(t)
	proxy := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if images(string(body)) > 3 {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		c.ServeHTTP(w, r)
	})
	model := newModel(oddtools.URL, oddtools.Client(proxy), plain)
	for i := range 8 {
		photo := png(fmt.Sprint(i, strings.Repeat("x", 5000)))
		mustAsk(t, log, model, nil, photo)
		assert.Contains(t, c.last(), sentAs(photo))
	}
}

func TestTwoLimitsOnFilesDoNotTakeTurnsForEver(t *testing.T) {
	huge, image := pdf("huge", 101), png("large")
	c := &claude{t: t}
	c.reject = func(request string) string {
		switch {
		case len(c.refusals) > 9:
			return "stop"
		case strings.Contains(request, sentAs(huge)):
			return "A maximum of 100 PDF pages may be provided."
		case strings.Contains(request, sentAs(image)):
			return "The dimensions exceed the maximum for many-image requests"
		}
		return ""
	}
	mustAsk(t, newLog(t), c.model(plain), nil, huge, image)
	assert.Len(t, c.refusals, 2)
}

func TestAcceptedFilesSurviveOneRejection(t *testing.T) {
	for _, refusal := range []string{"Could not process image", "too many images", "A maximum of 100 PDF pages"} {
		image, document := png("a"), pdf("b", 1)
		c, log := &claude{t: t}, newLog(t)
		mustAsk(t, log, c.model(plain), nil, image, document)
		c.reject = func(string) string {
			c.reject = nil
			return refusal
		}
		mustAsk(t, log, c.model(plain), nil)
		mustAsk(t, log, c.model(plain), nil)
		assert.Len(t, c.refusals, 1)
		assert.Contains(t, c.last(), sentAs(image))
		assert.Contains(t, c.last(), sentAs(document))
		assert.Equal(t, 2, c.thinking)
		assert.NotContains(t, encode(log.Messages()), "leftOut")
	}
}

func TestAnAcceptedImageIsLeftOutAfterTwoRejections(t *testing.T) {
	c, log := &claude{t: t}, newLog(t)
	mustAsk(t, log, c.model(plain), nil, png("bad"))
	c.reject = rejecting(png("bad"))
	mustAsk(t, log, c.model(plain), nil)
	mustAsk(t, log, c.model(plain), nil)
	assert.Len(t, c.refusals, 2)
	assert.Zero(t, images(c.last()))
}
