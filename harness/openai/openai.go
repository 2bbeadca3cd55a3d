// Package openai connects an agent to a model through one of OpenAI's APIs: Responses for OpenAI
// itself, and chat completions for other servers, such as Ollama, vLLM, llama.cpp and OpenRouter.
//
//	model, err := openai.New(openai.Config{Model: "qwen3", BaseURL: "http://localhost:11434/v1"})
//	agent, err := harness.New(ctx, log, harness.Config{Model: model, Tools: tools})
//
// Each request has the whole conversation, and Responses is told not to store it. A server gets
// back the reasoning and signatures that it has sent; other servers do not get them.
//
// PNG, JPEG, GIF and WebP images are sent. PDFs are not sent to any server, not even to OpenAI: as
// with all other files, the model reads only their type and size.
//
// If a response without calls has commentary before its final answer, the text of the message is
// that answer alone. The commentary is still streamed, stored, and sent back to the same server.
//
// A call that the model writes as text, such as <tool_call>…, counts as its answer and does not run,
// so check the chat template and the tool parser of a local server if you see one.
//
// If a chat stream has a call in pieces and then again whole, with the same ID, that call runs once.
// A copy counts as a repeat by the model instead if it comes in the same way as the first, or if
// another call with that ID has no copy.
//
// Some gateways cut a stream between the two UTF-16 halves of an emoji. In the arguments of a call,
// the halves are joined, and the call does not run if one is missing. In the model's text and
// reasoning, each half becomes U+FFFD. So do the bytes of an event that are not valid UTF-8, even
// in arguments.
//
// Programs that OpenAI hosts (programmatic tool calling) are not supported. Results do not name the
// caller of their call, and a response that has only a program_output counts as an empty answer.
//
// On Azure, set [Config.API] to [Responses], because newer models take tools only through that API.
//
// Ollama drops the beginning of a conversation that exceeds its window, which can be as small as
// 4,096 tokens. Start it with OLLAMA_CONTEXT_LENGTH=64000 or more.
//
// # Gemini and Claude
//
// Google offers Gemini through chat completions too. Set the agent's Window to the model's context
// length, because Gemini can answer an overlong request like one that exceeds a quota:
//
//	model, err := openai.New(openai.Config{
//		Model:   "gemini-3.8-flash",
//		BaseURL: "https://generativelanguage.googleapis.com/v1beta/openai",
//		APIKey:  os.Getenv("GEMINI_API_KEY"),
//	})
//	agent, err := harness.New(ctx, log, harness.Config{Model: model, Tools: tools, Window: 1_000_000})
//
// The thought signatures of calls are sent back. That of a text is sent back only if it comes in the
// message's extra_content, thought_signature or reasoning_details, and so not through LiteLLM. For
// Vertex, pass a Client that renews its tokens.
//
// For Claude, use the module harness/kwanthropic/v2. Anthropic's own compatible endpoint is meant only
// for trying its models, and does not cache the conversation.
//
// # LiteLLM
//
// Over chat completions, LiteLLM gets back the signed reasoning that it has sent: thinking_blocks,
// reasoning_items, and the provider_specific_fields of calls. If a conversation moves to another
// model, they can reach a provider that does not accept them. The request is then sent without them:
// at once if the error names them, and otherwise after all other tries.
//
// If that helps, later requests leave them out too, in all sessions that share the result of [New].
// After an error that may pass by itself, such as the status 403 or 500, it must help twice in a row.
// Nothing is learned from the error of a content filter.
//
// They are not left out after a broken connection. Nor are they after an error about the key, the
// credit, the model's name, the rate or the length, unless it names them. An error that says that
// reasoning cannot be verified is treated as described below.
//
// # Failures
//
// If the server fails or stays silent, or the connection breaks, a request is sent up to four
// times. At a rate limit it is sent up to eight times, over two minutes or more. If text of the
// answer has arrived, the message ends there instead, and is marked as cut off. An answer can have
// 4 MiB. Errors wrap [ErrUnavailable], [ErrTooManyTools] or [harness.ErrTooLong] where these apply.
// Each pause is lengthened at random by up to a half, so that agents do not retry in step. If the
// deadline of the turn ends the retries, its error also names the last failure.
//
// An error wraps [harness.ErrFiltered], and has its words, if the status is 400 or 403 and the
// server names a content filter that this package knows: those of Azure, OpenAI, DeepSeek, Qwen and
// Zhipu, and a few of OpenRouter and LiteLLM. They come from public reports, and have been tested
// only against mocks. Many of those two gateways' own guardrails are not recognized. For such a
// filter, wrap the [harness.Model] in a function that looks for your gateway's words in the error,
// and replaces such an error with fmt.Errorf("%w: %w", harness.ErrFiltered, err).
//
// An error can quote a call or some reasoning. This package knows how llama.cpp, Ollama, Groq and
// validators such as Pydantic usually begin a quote. From there on, nothing in the message counts
// as a complaint about the length or the credit, or makes an error within a stream a bad request.
// A quote in another form can still do so, and any quote can be mistaken for another refusal, such
// as one of reasoning.
//
// An answer is judged by [github.com/keywave-go/keywave/tool.ParseCalls]. So one with several
// choices, or with the legacy function_call, is an error.
//
// Some refusals would meet every later request too, so the request is changed and sent again:
//
//   - If the model has no vision, or the server takes no images now, a text replaces each image.
//   - A short message of the assistant is put between results and a message of the user.
//   - Reasoning that the server does not take back is left out.
//   - If the server demands reasoning with every answer, those that lack it get a placeholder.
//   - Alternatives at the top of a schema move to its description.
//   - If none of these helps, the ids of calls are sent as nine letters or digits, as Mistral's models
//     demand. The log keeps the original ids.
//
// In a chat, the placeholder for a missing or empty reasoning_content is a copy of the text in the
// answer's reasoning_details or, if it has no details, in its reasoning. Summaries are not copied,
// and without such a text the placeholder is one space. The copy makes requests larger.
//
// A gateway can move from a provider that demands placeholders to one that refuses them. So a request
// with placeholders is tried without them before it is given up, or at once if the error is about
// reasoning. If that helps, all sessions leave them out until they are demanded again. If not, it
// costs up to two more requests, also for each shorter conversation that the agent then tries. There
// is no such try after a broken connection, or after an error about the key, the credit, the rate or
// the length. Nor is there one after an error about the model's name or a provider's policy, if this
// package knows its words.
//
// A session can also hold real reasoning from the other provider. That is left out only if this
// package knows the words of the refusal. Otherwise that session fails, or is cut like a long one.
//
// If the server refuses an image, those that came since the model's last answer are replaced by a
// notice, because servers seldom say which one they mean. If that does not help, the older images
// are replaced instead, and then both. If there are too many images, the older ones go first. If
// the server can no longer verify some reasoning, all reasoning up to that point is left out.
//
// The log records these parts, so that later requests leave out the same ones at once. Later images
// and reasoning are sent as usual, and another model or host gets all images again.
//
// An error can pass, so an image that the server has accepted is left out only after a second error,
// or when new images exceed a limit on their number. Reasoning too is left out only after a retry,
// if the status is that of a server's failure, such as 500.
//
// Schemas are always completed as the doc of Tool in package tool describes. Arguments are still
// checked against the schema of the tool.
package openai

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/deadline"
	"github.com/keywave-go/keywave/harness/internal/omit"
	"github.com/keywave-go/keywave/harness/internal/toolong"
	"github.com/keywave-go/keywave/harness/session"
)

// A Config says which model to ask. Only the Model is required.
type Config struct {
	Model   string // such as gpt-6.2-sol or qwen3
	BaseURL string // such as http://localhost:11434/v1; empty: OpenAI
	APIKey  string // is removed from the errors of servers, some of which repeat it
	System  string // instructions that come before the conversation

	Client *http.Client // nil: [http.DefaultClient]

	API API // empty: Responses for api.openai.com and its regions, and Chat for other servers

	// Patch is a JSON object that is merged into each request as in RFC 7386. A member that is
	// null is removed: {"max_tokens": 4096, "stream_options": null}.
	Patch string

	// Silence is for how long the server may send nothing, before or within an answer; 0: 5 minutes.
	Silence time.Duration

	// Notices gets a line with the cause, in one Write, before a request is sent again. It can be
	// nil. If agents share the model, it must be safe for concurrent use.
	Notices io.Writer
}

// An API is a form of requests.
type API string

const (
	Chat      API = "chat" // chat completions
	Responses API = "responses"
)

type model struct {
	Config
	url     *url.URL
	patch   object
	learned atomic.Uint32 // the workarounds that every request needs

	doubtsSigned atomic.Bool // the last answer came only to a request without signed reasoning
}

// New returns a model for an agent.
func New(c Config) (harness.Model, error) {
	if c.Model == "" {
		return nil, errors.New("openai: the name of a model is missing")
	}
	u, err := url.Parse(cmp.Or(c.BaseURL, "https://api.openai.com/v1"))
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("openai: the base URL is not valid: want one such as http://localhost:11434/v1")
	}
	client := *cmp.Or(c.Client, http.DefaultClient)
	if client.CheckRedirect == nil { // the conversation and the key are for this server only
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	c.Client = &client
	if c.Silence = cmp.Or(c.Silence, 5*time.Minute); c.Silence < 0 {
		return nil, errors.New("openai: the limit on silence is negative")
	}
	if c.API == "" && strings.HasSuffix("."+u.Hostname(), ".api.openai.com") {
		c.API = Responses
	}
	path, known := map[API]string{Chat: "chat/completions", Responses: "responses"}[cmp.Or(c.API, Chat)]
	if !known {
		return nil, fmt.Errorf("openai: unknown API %q: want %s or %s", c.API, Chat, Responses)
	}
	m := &model{Config: c, url: u.JoinPath(path)}
	if m.patch, err = parsePatch(c.Patch); err != nil {
		return nil, fmt.Errorf("openai: the patch for requests: %w", err)
	}
	return m.generate, nil
}

// describe returns the text of an error without the key, which some servers repeat.
func (m *model) describe(err error) string {
	text := err.Error()
	if m.APIKey != "" {
		text = strings.ReplaceAll(text, m.APIKey, "[key]")
	}
	if len(text) > 1000 {
		text = text[:1000] + "…"
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

// generate implements [harness.Model].
func (m *model) generate(ctx context.Context, r harness.Request) (session.Message, error) {
	known := workarounds(m.learned.Load())
	var tried tries
	message, err := m.try(ctx, r, known, &tried)
	if err == nil {
		m.doubtsSigned.Store(false)
		return message, nil
	}
	refusal := tried.givenUpAt
	isSuspect := namesSigned(refusal) || mayRefuseReasoning(refusal)
	if !isSuspect || !m.hasSigned(m.newPrompt(r, nil).Request, known) {
		return message, err
	}

	// This starts afresh, because what has not helped can do harm: simple ids lose Gemini's signatures.
	m.notify(refusal, "without signed reasoning")
	message, lastErr := m.try(ctx, r, known|noSigned, &tried)
	mayBeOutage := errors.Is(err, ErrUnavailable) && !namesSigned(refusal)
	switch {
	case lastErr == nil:
		m.noteSignedRefused(refusal)
	case mayBeOutage && errors.Is(lastErr, toolong.ErrUnexplained):
		// The server may be back, and demand its reasoning. With lastErr, the agent would cut the history.
		return message, err
	}
	return message, lastErr
}

// tries is what has become of the requests for one answer.
type tries struct {
	pauses       int
	lastFailure  error // as the caller gets it
	givenUpAt    error // as [model.ask] has returned it; nil: no request was given up
	placeholders placeholderTrial
}

// try sends a request, and repeats or changes it until it is answered or nothing more can help.
func (m *model) try(ctx context.Context, r harness.Request, w workarounds, tried *tries) (session.Message, error) {
	var refused omit.Parts
	for {
		attempt := tried.pauses + 1
		w = tried.placeholders.apply(w)
		p := m.newPrompt(r, refused.Files)
		body, err := m.request(p.Request, w)
		if err != nil {
			return session.Message{}, fmt.Errorf("openai: %w", err)
		}
		a := answer{stream: r.Stream, leftOut: m.omissionsFor(p, w)}
		err = m.ask(ctx, body, &a)
		if ctx.Err() != nil {
			return session.Message{}, deadline.Cause(ctx, tried.lastFailure)
		}
		if err == nil || a.addRefusedCall(err) {
			m.learned.Or(uint32(w & simpleIDs)) // only now it is known that they help
			m.learnFrom(tried.placeholders)
			return m.message(&a)
		}
		reported := tried.placeholders.errorToReport(err)
		tried.lastFailure = m.fail(reported, kindOf(reported))
		pause, again := pauseAfter(err, attempt)
		if a.text.Len() > 0 || !again && len(a.calls) > 0 {
			a.reason, a.endCode = m.describe(err), codeOf(err)
			return m.message(&a) // it counts as cut off
		}
		if blamesReasoning(err) && m.mayRefusePlaceholders(err, p.Request, w, body, tried) {
			m.dropPlaceholders(err, tried)
			continue
		}
		if namesSigned(err) && m.hasSigned(p.Request, w) { // generate has the remedy
			tried.givenUpAt = err
			return session.Message{}, tried.lastFailure
		}
		if next := m.workAround(err, p.Request, w, body, attempt); next != w {
			w = next
			tried.placeholders.endIfDemanded(w)
			continue
		}
		mayBeImages := m.leaveOutImages(err, p, &refused, &w, again)
		if mayBeImages {
			continue
		}
		if !again && m.mayRefusePlaceholders(err, p.Request, w, body, tried) {
			m.dropPlaceholders(err, tried)
			continue
		}
		if !again && m.simpleIDsMayHelp(err, p.Request, w, body) {
			m.notify(err, "with simpler ids of calls")
			w |= simpleIDs
			continue
		}
		if !again {
			tried.givenUpAt = reported
			return session.Message{}, tried.lastFailure
		}
		m.notify(err, fmt.Sprint("in ", pause.Round(time.Second)))
		select {
		case <-time.After(pause):
			tried.pauses++
		case <-ctx.Done():
			return session.Message{}, deadline.Cause(ctx, tried.lastFailure)
		}
	}
}

// message returns the message of an answer, or why the answer cannot be used.
func (m *model) message(a *answer) (session.Message, error) {
	message, err := a.message(m.url.Host)
	if err != nil {
		return message, m.fail(fmt.Errorf("the answer cannot be used: %w", err), nil)
	}
	return message, nil
}

// fail returns the error with which a request is given up.
func (m *model) fail(cause, kind error) error {
	return &failure{
		text:        fmt.Sprintf("openai: %s at %s: %s", m.Model, m.url.Host, m.describe(cause)),
		kind:        kind,
		unexplained: isUnexplained(cause),
	}
}

func (m *model) notify(cause error, how string) {
	if m.Notices != nil {
		fmt.Fprintf(m.Notices, "%s; trying again %s\n", strings.Join(strings.Fields(m.describe(cause)), " "), how)
	}
}

// ask sends a request once and reads the answer, unless the server is silent for too long.
func (m *model) ask(ctx context.Context, body []byte, a *answer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(m.Silence, func() {
		cancel(fmt.Errorf("the server has sent nothing for %v, the limit on silence", m.Silence))
	})
	defer silence.Stop()
	if err := m.post(ctx, body, a, func() { silence.Reset(m.Silence) }); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// A heartbeat is called whenever bytes are written to it.
type heartbeat func()

func (h heartbeat) Write(p []byte) (int, error) {
	h()
	return len(p), nil
}

func (m *model) post(ctx context.Context, body []byte, a *answer, heard heartbeat) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, m.url.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "text/event-stream")
	if m.APIKey != "" {
		r.Header.Set("Authorization", "Bearer "+m.APIKey)
	}
	response, err := m.Client.Do(r)
	if err != nil {
		var withURL *url.Error
		if errors.As(err, &withURL) {
			err = withURL.Err // without the URL, which can contain a key
		}
		return fmt.Errorf("the server cannot be reached: %w", err)
	}
	defer response.Body.Close()
	heard()
	if response.StatusCode == http.StatusOK {
		return a.read(io.TeeReader(response.Body, heard))
	}
	text, _ := io.ReadAll(io.LimitReader(response.Body, 64<<10))
	return &serverError{status: response.StatusCode, body: text, retryAfter: response.Header.Get("Retry-After")}
}
