// Package canonical decides whether two texts are the same arguments. Frameworks, clients and
// databases decode JSON and encode it again, which changes its spelling.
package canonical

import (
	"bytes"
	"io"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// Equal reports whether two texts have the same canonical form.
func Equal(a, b string) bool { return a == b || Arguments(a) == Arguments(b) }

// Arguments returns one text for all spellings of a JSON value: its members are sorted, and it has
// no spaces and no needless escapes. Numbers are exact, whereas RFC 8785 rounds them to 64 bits.
// Empty arguments and null are {}. What is not valid JSON, or repeats a name, stays as it is.
//
// The IDs of stored questions depend on this form, so it must not change.
func Arguments(text string) string {
	trimmed := strings.TrimSpace(text)
	if trimmed == "" || trimmed == "null" {
		return "{}"
	}
	if !jsontext.Value(text).IsValid() {
		return text
	}
	value, err := rewriteNumbers(text)
	if err != nil {
		return text
	}
	if err := value.Format(jsontext.ReorderRawObjects(true)); err != nil {
		return text
	}
	return string(value)
}

func rewriteNumbers(text string) (jsontext.Value, error) {
	var out bytes.Buffer
	decoder := jsontext.NewDecoder(strings.NewReader(text))
	encoder := jsontext.NewEncoder(&out)
	for {
		token, err := decoder.ReadToken()
		if err == io.EOF {
			return out.Bytes(), nil
		}
		if err != nil {
			return nil, err
		}
		if token.Kind() == '0' {
			err = encoder.WriteValue(jsontext.Value(number(token.String())))
		} else {
			err = encoder.WriteToken(token)
		}
		if err != nil {
			return nil, err
		}
	}
}

// number returns a number as its significant digits and a power of ten: 1.50 is 15e-1.
func number(text string) string {
	mantissa, power, hasPower := strings.Cut(strings.ToLower(text), "e")
	exponent, err := strconv.ParseInt(power, 10, 32)
	if hasPower && err != nil {
		return text // no decoder keeps such a number, so it has no other spelling
	}
	mantissa, negative := strings.CutPrefix(mantissa, "-")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits := strings.TrimLeft(whole+fraction, "0")
	significant := strings.TrimRight(digits, "0")
	if significant == "" {
		return "0"
	}
	trailingZeros := len(digits) - len(significant)
	exponent += int64(trailingZeros - len(fraction))
	if negative {
		significant = "-" + significant
	}
	return significant + "e" + strconv.FormatInt(exponent, 10)
}
