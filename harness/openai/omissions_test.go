package openai

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A pickyServer refuses requests by their images or their reasoning. An image is one letter.
type pickyServer struct {
	t      *testing.T
	config Config
	log    string

	refuses string // a pattern for the letters of the images; empty: none
	status  int
	wording string
	stale   string // reasoning that it cannot verify

	answers, requests int
	accepted, images  string // of the last request that was answered
}

const damaged = "The image data you provided does not represent a valid image."

func newPickyServer(t *testing.T, refuses, wording string) *pickyServer {
	s := &pickyServer{t: t, log: filepath.Join(t.TempDir(), "log"), refuses: refuses, wording: wording}
	s.config = Config{Model: "m", BaseURL: "http://first.invalid", API: Responses}
	s.config.Client = &http.Client{Transport: transport(s.serve)}
	return s
}

func (s *pickyServer) serve(w http.ResponseWriter, r *http.Request) {
	s.requests++
	body, _ := io.ReadAll(r.Body)
	images := ""
	for _, found := range regexp.MustCompile(`base64,(.*?)"`).FindAllStringSubmatch(string(body), -1) {
		data, _ := base64.StdEncoding.DecodeString(found[1])
		images += string(data)
	}
	switch {
	case s.refuses != "" && regexp.MustCompile(s.refuses).MatchString(images):
		http.Error(w, fmt.Sprintf(`{"error":{"message":%q}}`, s.wording), cmp.Or(s.status, 400))
	case s.stale != "" && strings.Contains(string(body), s.stale):
		http.Error(w, "The encrypted content could not be verified.", 400)
	case s.config.API == Chat:
		s.accepted, s.images = string(body), images
		events(saysHi, stop)(w, r)
	default:
		s.accepted, s.images = string(body), images
		s.answers++
		fmt.Fprintf(w, `{"output":[{"type":"reasoning","encrypted_content":"sealed-%d"},`+
			`{"type":"message","content":[{"type":"output_text","text":"Hi"}]}]}`, s.answers)
	}
}

func imagesOf(letters string) (blocks []tool.Block) {
	for _, letter := range []byte(letters) {
		blocks = append(blocks, tool.Block{File: &tool.File{MediaType: "image/png", Data: []byte{letter}}})
	}
	return blocks
}

func (s *pickyServer) model() harness.Model {
	model, err := New(s.config)
	require.NoError(s.t, err)
	s.requests = 0
	return model
}

// outcome returns the images that the model has seen, and the number of requests, as in "ab:2".
func (s *pickyServer) outcome() string { return fmt.Sprint(s.images, ":", s.requests) }

// turns runs a turn for each word, with its letters as images. Each has a new model, and opens the log again.
func (s *pickyServer) turns(words string) string {
	var outcomes []string
	for letters := range strings.SplitSeq(words, " ") {
		log, err := session.Open(s.log)
		require.NoError(s.t, err)
		agent, err := harness.New(s.t.Context(), log, harness.Config{Model: s.model()})
		require.NoError(s.t, err)
		_, err = agent.Ask(s.t.Context(), "Look.", imagesOf(letters)...)
		require.NoError(s.t, err)
		require.NoError(s.t, log.Close())
		outcomes = append(outcomes, s.outcome())
	}
	return strings.Join(outcomes, " ")
}

func TestOnlyRefusedImagesStayOut(t *testing.T) {
	for _, tt := range []struct {
		refuses, turns, want string
		status               int
		wordings             []string
	}{
		{"X", "a X b cX c", "a:1 a:2 ab:1 ab:2 abc:1", 400, []string{
			damaged,
			"Animated GIF images are not supported",
			"You uploaded an unsupported image.",
			"The image you provided requires 47628 patches after processing, exceeding the limit of 30000.",
			"This model does not support images larger than 8000 pixels.",
		}},
		{"X", "a X b", "a:1 a:2 ab:1", 500, []string{"Failed to load image or audio file", "image: unknown format"}},
		{"X", "a X b", "a:1 a:2 ab:1", 415, []string{"The image cannot be used."}},
		{"X", "a X b", "a:1 a:2 ab:1", 422, []string{"The image cannot be used."}},
		{"...", "ab c", "ab:1 c:3", 400, []string{"This model takes 2 images."}},
		{"...", "a b c d efg", "a:1 ab:1 c:2 cd:1 cd:3", 400, []string{
			"Exceeded maximum number of images (2) allowed in the request.",
			"Exceeded limit on max data-uri per request: 2",
			"At most 2 image(s) may be provided in one request.",
			"Request contains 3 images, exceeding the maximum of 2 allowed per request",
		}},
		{"...", "ab c", "ab:1 c:2", 500, []string{"too many images in the message, max allowed is 2"}},
	} {
		for _, wording := range tt.wordings {
			for _, api := range []API{Chat, Responses} {
				synctest.Test(t, func(t *testing.T) {
					s := newPickyServer(t, tt.refuses, wording)
					s.config.API, s.status = api, tt.status
					assert.Equal(t, tt.want, s.turns(tt.turns), wording)
					assert.Contains(t, s.accepted, "[image/png, 1 bytes] is left out")
					assert.NotContains(t, s.accepted, "leftOut")
				})
			}
		}
	}
}

func TestAnOldImageThatIsRefusedCostsNoNewOne(t *testing.T) {
	s := newPickyServer(t, "", damaged)
	s.turns("X")
	s.refuses = "X"
	assert.Equal(t, "a:3 ab:1", s.turns("a b"))
}

func TestAnotherModelOrServerGetsTheImagesAgain(t *testing.T) {
	s := newPickyServer(t, "X", damaged)
	assert.Equal(t, ":2", s.turns("X"))
	first := s.config
	s.refuses, s.config.Model = "", "other"
	assert.Equal(t, "X:1", s.turns(""))
	s.config.Model, s.config.BaseURL = first.Model, "http://second.invalid"
	assert.Equal(t, "X:1", s.turns(""))
	s.config = first
	assert.Equal(t, ":1", s.turns(""))
}

func TestAModelThatGainsVisionGetsAllImages(t *testing.T) {
	for _, wording := range []string{
		"image input is not supported", "image_url is only supported by certain models.",
		"m is not a multimodal model", "No endpoints found that support image input",
		"Model does not support images. Please use a model that does.", "unknown variant `image_url`",
		"Vision add-on is not loaded, but images were provided for processing",
		"Received multimodal data but multimodal processing is not enabled",
		"this model is missing data required for image input", "At most 0 image(s) may be provided",
	} {
		s := newPickyServer(t, ".", wording)
		assert.Equal(t, ":2 :2", s.turns("a b"), wording)
		s.refuses = ""
		assert.Equal(t, "abc:1", s.turns("c"), wording)
	}
}

func TestAnOutageCostsImagesForOneStepOnly(t *testing.T) {
	for wording, status := range map[string]int{
		"Image processing is unavailable":          500,
		"image encoder: context deadline exceeded": 500,
		"Cannot load images now":                   503,
		"Timed out while processing 2 images":      504,
		"Timed out while reading the image":        408,
		"Your balance is too low for images":       402,
		"This key may not send images":             403,
	} {
		s := newPickyServer(t, "b", wording)
		s.status = status
		assert.Equal(t, "a:1 :2", s.turns("a b"), wording)
		s.refuses = ""
		assert.Equal(t, "abc:1", s.turns("c"))
	}
}

func TestImagesThatWereNotTheCauseAreNotRecorded(t *testing.T) {
	refusal := whole(400, "The call of make_image has a bad id.")
	s := newScript(t, Config{API: Chat}, events(pieceEvent(0, "a", "f", "{}"), stop), refusal, refusal, refusal, events(saysHi, stop))
	s.Messages = []session.Message{{Role: session.RoleUser, Content: imagesOf("a")}}
	s.step()
	assert.Empty(t, s.step().Native)
	s.step()
	assert.Contains(t, s.sent[5], "image_url")
}

func TestARefusalThatNoImageHasCausedIsNotRepeated(t *testing.T) {
	for wording, letters := range map[string]string{damaged: "", "No.": "a"} {
		s := newScript(t, Config{}, whole(400, wording))
		s.Messages = []session.Message{{Role: session.RoleUser, Content: imagesOf(letters)}}
		_, err := s.model(t.Context(), s.Request)
		assert.ErrorContains(t, err, wording)
		assert.Len(t, s.sent, 1)
	}
}

func TestRefusalsStillFitAfterACut(t *testing.T) {
	s := newPickyServer(t, "X|...", damaged)
	answer := func(messages ...session.Message) session.Message {
		m, err := s.model()(t.Context(), harness.Request{Messages: messages, Stream: func(string) {}})
		require.NoError(t, err)
		return m
	}
	user := func(letters string) session.Message {
		return session.Message{Role: session.RoleUser, Content: imagesOf(letters)}
	}
	second := answer(user("X"), answer(user("X")), user("a"))
	answer(user("Xa"), second, user("b"))
	assert.Equal(t, "ab:1", s.outcome(), "the answer that first recorded X is gone")

	refusing := answer(user("aX"))
	answer(user(""), refusing, user("a"), answer(user("aX"), refusing, user("a")), user("b"))
	assert.Equal(t, "ab:1", s.outcome(), "the user has sent a again, and its first copy is gone")

	result := func(letters string) session.Message {
		return session.Message{Role: session.RoleTool, Results: []session.CallResult{{Content: imagesOf(letters)}}}
	}
	shots := result("aX")
	first := answer(shots)
	assert.Equal(t, result("aX"), shots, "the conversation is unchanged")
	second = answer(shots, first, result("b"))
	assert.Equal(t, "b:1", s.outcome())
	assert.NotContains(t, string(second.Native), "leftOut")
	answer(result(""), first, result("a"))
	assert.Equal(t, "a:1", s.outcome(), "an equal screenshot, after the first is gone")
}

func TestOnlyStaleReasoningStaysOut(t *testing.T) {
	s := newPickyServer(t, "X", damaged)
	s.stale = "sealed-1"
	assert.Equal(t, "a:1 a:3 ab:1", s.turns("a X b"))
	assert.Contains(t, s.accepted, "sealed-2")
}

func TestStoredOmissionsStillApply(t *testing.T) {
	s := newPickyServer(t, "X", damaged)
	s.stale, s.answers = "sealed-1", 3
	stored, err := os.ReadFile("testdata/leftout.jsonl")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.log, stored, 0o600))
	assert.Equal(t, "abc:1 abcd:1", s.turns("c d"))
	assert.Regexp(t, "sealed-2.*sealed-3.*sealed-4", s.accepted)
}
