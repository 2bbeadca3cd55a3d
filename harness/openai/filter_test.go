package openai

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/filtered"
	"github.com/keywave-go/keywave/harness/session"
)

func TestOnlyANamedContentFilterIsErrFiltered(t *testing.T) {
	const inResponses = 200
	for _, tt := range []struct {
		status              int
		members             string
		isFiltered, isFinal bool
	}{
		{400, `"type":null,"code":"content_filter","innererror":{"code":"ResponsibleAIPolicyViolation"}`, true, false},
		{400, `"code":400,"type":"content_filter"`, true, false},
		{400, `"code":"content_policy_violation"`, true, false},
		{400, `"code":"bio_policy"`, true, false},
		{400, `"code":"data_inspection_failed"`, true, false},
		{400, `"code":"1301"`, true, false},
		{400, `"message":"litellm.ContentPolicyViolationError: no"`, true, false},
		{400, `"message":"InternalError.Algo.DataInspectionFailed"`, true, false},
		{400, `"message":"See the content management policy."`, true, false},
		{400, `"message":"Content Exists Risk"`, true, false},
		{403, `"message":"Your input was flagged."`, true, false},
		{400, `"code":"invalid_prompt","message":"Invalid prompt: we've limited access to this content for safety reasons."`, true, false},
		{400, `"message":{"error":"Violated guardrail policy"},"type":"None","code":"400"`, true, false},
		{400, `"message":"{'error': 'Violated guardrail policy', 'response': 'No.'}","code":"400"`, true, false},
		{403, `"code":403,"message":"No.","metadata":{"error_type":"content_policy_violation"}`, true, false},
		{inResponses, `"code":"invalid_prompt","message":"Your prompt was flagged."`, true, false},
		{inResponses, `"code":"cyber_policy"`, true, true},

		{inResponses, `"code":"misalignment_policy_violation"`, false, false},
		{400, `"code":"content_filter_error"`, false, false},
		{400, `"message":"Duplicate function content_filter."`, false, false},
		{400, `"message":"Wrong type [input_value='my prompt was flagged']"`, false, false},
		{403, `"code":"policy_violation","message":"This account is suspended."`, false, false},
		{400, `"code":400,"message":"A role is wrong.","metadata":{"error_type":"invalid_prompt"}`, false, false},
		{429, `"code":"content_filter"`, false, false},
		{500, `"code":"content_filter"`, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			body := `{"error":{` + tt.members + `}}`
			api, serve := Chat, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, tt.status) }
			if tt.status == inResponses {
				api, serve = Responses, events(`{"type":"response.failed","response":`+body+`}`)
			}
			model, err := New(Config{Model: "m", BaseURL: "http://mock", API: api, Client: &http.Client{Transport: transport(serve)}})
			require.NoError(t, err)
			_, err = model(t.Context(), harness.Request{Messages: hello})
			require.Error(t, err)
			assert.Equal(t, tt.isFiltered, errors.Is(err, harness.ErrFiltered), body)
			assert.Equal(t, tt.isFinal, filtered.IsFinal(err), body)
			if tt.isFiltered {
				assert.ErrorContains(t, err, harness.ErrFiltered.Error())
			}
		})
	}
}

func TestABlockCostsOtherSessionsNoReasoning(t *testing.T) {
	var last []byte
	serve := func(w http.ResponseWriter, r *http.Request) {
		last, _ = io.ReadAll(r.Body)
		if bytes.Contains(last, []byte("TABOO")) {
			http.Error(w, `{"error":{"message":"Your input was flagged.","metadata":{"flagged_input":"reasoning is not allowed"}}}`, http.StatusForbidden)
			return
		}
		events(`{"choices":[{"delta":{"content":"Yes."},"finish_reason":"stop"}]}`, "[DONE]")(w, r)
	}
	for _, reasoning := range []string{`"reasoning_content":%q`, `"thinking_blocks":[{"thinking":%q}]`} {
		model, err := New(Config{Model: "m", BaseURL: "http://mock", Client: &http.Client{Transport: transport(serve)}})
		require.NoError(t, err)
		for _, thought := range []string{"TABOO", "TABOO", "harmless"} {
			answer := session.Message{Role: session.RoleAssistant, Content: hello[0].Content, Native: fmt.Appendf(nil, `{"server":"mock",`+reasoning+`}`, thought)}
			_, err = model(t.Context(), harness.Request{Messages: []session.Message{hello[0], answer, hello[0]}, Stream: func(string) {}})
		}
		assert.NoError(t, err)
		assert.Contains(t, string(last), "harmless")
	}
}

func TestASessionOutlivesAnUnknownFilterIfTheHostMarksIt(t *testing.T) {
	serve := func(w http.ResponseWriter, r *http.Request) {
		request, _ := io.ReadAll(r.Body)
		if bytes.Contains(request, []byte("TABOO")) {
			http.Error(w, `{"error":{"message":"Stopped by house rule 7."}}`, http.StatusForbidden)
			return
		}
		events(`{"choices":[{"delta":{"content":"Yes."},"finish_reason":"stop"}]}`, "[DONE]")(w, r)
	}
	for _, marks := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			model, err := New(Config{Model: "m", BaseURL: "http://mock", Client: &http.Client{Transport: transport(serve)}})
			require.NoError(t, err)
			wrapped := func(ctx context.Context, r harness.Request) (session.Message, error) {
				message, err := model(ctx, r)
				if marks && err != nil && strings.Contains(err.Error(), "house rule") {
					err = fmt.Errorf("%w: %w", harness.ErrFiltered, err)
				}
				return message, err
			}
			agent, err := harness.New(t.Context(), session.OpenMemory(), harness.Config{Model: wrapped})
			require.NoError(t, err)
			_, err = agent.Ask(t.Context(), "TABOO")
			require.Error(t, err)
			_, err = agent.Ask(t.Context(), "Hello.")
			assert.Equal(t, marks, err == nil, err)
		})
	}
}
