package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// chatTemplate writes a conversation as ChatML. Like Mistral's templates, it demands ids of nine
// characters, but only in a conversation whose task is "strict".
const chatTemplate = `
{%- set strict = messages | selectattr('content', 'equalto', 'strict') | list -%}
{%- if tools -%}
	{{- '<|im_start|>system\n' -}}
	{%- for tool in tools -%}{{- tool | tojson -}}{{- '\n' -}}{%- endfor -%}
	{{- '<|im_end|>\n' -}}
{%- endif -%}
{%- for message in messages -%}
	{{- '<|im_start|>' + message.role + '\n' -}}{{- message.content or '' -}}
	{%- for call in message.tool_calls or [] -%}
		{%- if strict and call.id | length != 9 -%}{{- raise_exception('No.') -}}{%- endif -%}
		{{- '<tool_call>\n{"name": "' + call.function.name + '", "arguments": ' -}}
		{{- call.function.arguments | tojson -}}{{- '}\n</tool_call>\n' -}}
	{%- endfor -%}
	{{- '<|im_end|>\n' -}}
{%- endfor -%}
{%- if add_generation_prompt -%}{{- '<|im_start|>assistant\n' -}}{%- endif -%}`

// twoCallTokens is the answer of the model to everything.
var twoCallTokens = []string{
	"<tool_call>\n" + `{"name": "re`, `ad", "arguments": {"pa`, `th": "a.txt"}}` + "\n</tool_call>",
	"\n<tool_call>\n" + `{"name": "shell", "arguments":`, ` {"command": "wc`, ` -l a.txt"}}` + "\n</tool_call>",
}

// startLlama starts a llama.cpp server with a generated model that answers with these tokens, and
// returns its base URL.
func startLlama(t *testing.T, answer []string) string {
	program := os.Getenv("KEYWAVE_LLAMA_SERVER")
	if program == "" {
		t.Skip("make llama installs the server and runs this test")
	}
	dir := t.TempDir()
	model := filepath.Join(dir, "model.gguf")
	require.NoError(t, os.WriteFile(model, recitingModel(chatTemplate, answer), 0o600))

	log, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	defer log.Close()

	// The server chooses its port: one that is free now can be taken before the server has started.
	server := exec.CommandContext(t.Context(), program, "--model", model, "--offline", "--jinja",
		"--host", "127.0.0.1", "--port", "0", "--threads", "1", "--parallel", "1",
		"--ctx-size", "12288", "--temp", "0")
	server.Env = []string{"HOME=" + dir, "OMP_NUM_THREADS=1", "MKL_NUM_THREADS=1"}
	server.Stdout, server.Stderr = log, log
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		_ = server.Wait() // the end of the test has killed it
		if t.Failed() {
			t.Log(contentOf(t, dir, "log"))
		}
	})
	var url string
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		printed, err := os.ReadFile(log.Name())
		require.NoError(t, err)
		found := listeningLine.FindSubmatch(printed)
		require.NotNil(t, found)
		url = string(found[1])
		response, err := http.Get(url + "/health")
		require.NoError(t, err)
		defer response.Body.Close()
		require.Equal(t, http.StatusOK, response.StatusCode)
	}, 2*time.Minute, 100*time.Millisecond)
	return url + "/v1"
}

var listeningLine = regexp.MustCompile(`listening on (http://127\.0\.0\.1:\d+)\s`)

// This tests the protocol, not a model: the template engine, grammar, parser, stream and errors are
// those of the real server.
func TestLlamaServer(t *testing.T) {
	url := startLlama(t, twoCallTokens)
	// work runs the agent until its limit of steps, with this content in a.txt.
	work := func(t *testing.T, content string, args ...string) (screen string, steps []*session.Step) {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "a.txt"), []byte(content), 0o600))
		args = append([]string{"agent", "--dir", dir, "--base-url", url, "--model", "m", "--log", "log.jsonl"}, args...)
		screen, err := keywave(t, args...)
		require.ErrorIs(t, err, harness.ErrLimit, screen)
		return screen, loggedSteps(t, "log.jsonl")
	}
	for _, api := range []string{"--api=chat", "--api=responses"} {
		t.Run("streamed calls run "+api, func(t *testing.T) {
			_, steps := work(t, "apple\n", api, "--max-steps=2", "go")
			require.Len(t, steps, 2)
			for _, step := range steps {
				require.Len(t, step.Calls, 2)
				assert.Contains(t, step.Calls[0].Result.Text(), "apple")
				assert.Contains(t, step.Calls[1].Result.Text(), "1 a.txt")
			}
		})
		t.Run("a full context is shortened "+api, func(t *testing.T) {
			screen, steps := work(t, strings.Repeat("line of text\n", 1000), api, "--max-steps=3", "go")
			assert.Contains(t, screen, "context is full")
			assert.Len(t, steps, 3)
		})
		for where, tokens := range map[string]string{"before": "4", "within": "5"} {
			t.Run("a call that ends "+where+" its arguments does not run "+api, func(t *testing.T) {
				_, steps := work(t, "", api, "--max-steps=1", `--request={"max_tokens":`+tokens+`}`, "go")
				calls := steps[0].Calls
				require.Len(t, calls, 2)
				assert.Zero(t, calls[1].Started)
				if api == "--api=chat" { // under Responses, this server calls every answer completed
					assert.Equal(t, tool.CutOff, calls[1].Result.Code)
				}
			})
		}
	}
	t.Run("ids that the template refuses are replaced", func(t *testing.T) {
		screen, steps := work(t, "", "--max-steps=3", "strict")
		assert.Equal(t, 1, strings.Count(screen, "with simpler ids"), screen)
		assert.Len(t, steps, 3)
	})
}

// The server makes a grammar of all schemas, so one that it cannot read fails every request.
func TestLlamaReadsOddSchemas(t *testing.T) {
	url := startLlama(t, twoCallTokens)
	// offer sends a schema as it is, like a loop of one's own. Three tokens are the call of read.
	offer := func(t *testing.T, schema []byte) (answer string) {
		request := fmt.Sprintf(`{"max_tokens":3,"messages":[{"role":"user","content":"go"}],"tools":[
			{"type":"function","function":{"name":"odd","parameters":%s}},
			{"type":"function","function":{"name":"read","parameters":{"properties":{"path":{}}}}}]}`, schema)
		response, err := http.Post(url+"/chat/completions", "application/json", strings.NewReader(request))
		require.NoError(t, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return string(body)
	}
	for _, c := range append([]oddtools.Case{oddtools.Alternatives, oddtools.Tuple}, oddtools.Schemas...) {
		t.Run(c.Name, func(t *testing.T) {
			odd, err := c.New()
			require.NoError(t, err)
			assert.Contains(t, offer(t, odd.Parameters), `"name":"read"`)
		})
	}
	t.Run("control without keywave", func(t *testing.T) {
		answer := offer(t, []byte(`{"type":"object","properties":{"v":true}}`))
		assert.Contains(t, answer, "Unrecognized schema: true")
		answer = offer(t, []byte(`{"type":"object","properties":{"v":{"$ref":"#"}}}`))
		assert.Contains(t, answer, "Unsupported ref: #")
	})
}

// The model wants to write a filter. The server's grammar decides whether it may.
func TestLlamaFillsAnObjectOfFreeForm(t *testing.T) {
	url := startLlama(t, []string{
		"<tool_call>\n" + `{"name": "fi`, `nd", "arguments": {"filter": {`, `"status": "old"`, "}}}\n</tool_call>",
	})
	ask := func(schema []byte) (arguments string) {
		request := fmt.Sprintf(`{"max_tokens":40,"messages":[{"role":"user","content":"go"}],"tools":[
			{"type":"function","function":{"name":"find","parameters":%s}}]}`, schema)
		response, err := http.Post(url+"/chat/completions", "application/json", strings.NewReader(request))
		require.NoError(t, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		calls, err := tool.ParseCalls(body)
		require.NoError(t, err)
		require.NotEmpty(t, calls, "%s", body)
		return calls[0].Arguments
	}
	const schema = `{"type":"object","properties":{"filter":{"type":"object"%s}},"required":["filter"]}`
	find, err := tool.New(tool.Spec[json.RawMessage, string]{
		Name: "find", Parameters: fmt.Appendf(nil, schema, ""), External: true,
	})
	require.NoError(t, err)
	assert.JSONEq(t, `{"filter":{"status":"old"}}`, ask(find.Parameters))

	control := ask(fmt.Appendf(nil, schema, `,"properties":{}`))
	assert.NotContains(t, control, "status")
}
