package tool_test

import (
	"encoding/json"
	"strconv"
	"testing"
	"time"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// These tests run with every version of Go. Since Go 1.27, encoding/json calls the methods below.
type (
	urgency int
	initial struct{ Letter string }
)

func (u urgency) MarshalJSONTo(e *jsontext.Encoder) error {
	return e.WriteToken(jsontext.String(strconv.Itoa(int(u))))
}

func (u *urgency) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	token, err := d.ReadToken()
	if err != nil || token.Kind() == 'n' {
		return err
	}
	n, err := strconv.Atoi(token.String())
	*u = urgency(n)
	return err
}

func (i initial) AppendText(b []byte) ([]byte, error) { return append(b, i.Letter...), nil }

func onJSONv2() bool {
	written, _ := json.Marshal(urgency(1))
	return string(written) == `"1"`
}

// assertArrives sends what encoding/json writes for a value, and expects the same back.
func assertArrives[In any](t *testing.T, value In) {
	t.Helper()
	echo, err := echoOf[In]("")
	require.NoError(t, err)
	written, err := json.Marshal(value)
	require.NoError(t, err)
	assert.NoError(t, validate(echo.Parameters, written), "the model is told to write this")
	assert.NoError(t, validate(echo.Output, written))
	result := run(t, new(tool.Pipeline), newSet(t, echo), call("echo", string(written)))[0]
	require.False(t, result.IsError, result.Text())
	assert.JSONEq(t, string(written), result.Text())
}

func TestArgumentsArriveByTheRulesOfTheGoVersion(t *testing.T) {
	type search struct {
		Paging  Paging  `json:"paging"`
		Urgency urgency `json:"urgency"`
	}
	assertArrives(t, search{Paging{Page: 5}, 2})

	assertArrives(t, struct {
		Where Paging `json:",embed"`
		Count int    `json:",embed"`
	}{Paging{Page: 5}, 3})
}

func TestAResultThatAppendsTextMatchesItsSchema(t *testing.T) {
	echo, err := echoOf[struct{ Initial initial }]("")
	require.NoError(t, err)
	written, err := json.Marshal(struct{ Initial initial }{initial{"K"}})
	require.NoError(t, err)
	assert.NoError(t, validate(echo.Output, written))
}

func TestOptionsThatWouldLoseArgumentsAreRefused(t *testing.T) {
	type catchAll struct {
		Rest map[string]int `json:",embed"`
	}
	type rawCatchAll struct {
		Rest json.RawMessage `json:",embed"`
	}
	type dated struct {
		Day time.Time `json:"day,format:DateOnly"`
	}
	if !onJSONv2() { // it ignores both options
		assertArrives(t, catchAll{map[string]int{"a": 1}})
		assertArrives(t, rawCatchAll{json.RawMessage(`{"a":1}`)})
		assertArrives(t, dated{time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)})
		return
	}
	_, err := echoOf[catchAll]("")
	assert.ErrorContains(t, err, `field Rest: the option "embed"`)
	_, err = echoOf[rawCatchAll]("")
	assert.ErrorContains(t, err, `field Rest: the option "embed"`)
	_, err = echoOf[struct {
		catchAll
		Rest int
	}]("")
	assert.ErrorContains(t, err, `field Rest: the option "embed"`)
	_, err = echoOf[dated]("")
	assert.ErrorContains(t, err, `field Day: encoding/json refuses the option "format"`)
}

func TestTheModelReadsWhyItsBase64IsWrong(t *testing.T) {
	echo, err := echoOf[struct{ Data []byte }]("")
	require.NoError(t, err)
	result := run(t, new(tool.Pipeline), newSet(t, echo), call("echo", `{"Data":"hello world"}`))[0]
	assert.Equal(t, tool.InvalidArguments, result.Code)
	assert.Contains(t, result.Text(), "illegal base64 data at input byte 5")
}
