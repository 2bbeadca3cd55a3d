package mcp

import (
	"math"
	"regexp"
	"time"
)

// longest stands for a timeout that does not fit into a duration. People write a row of nines for
// "never".
const longest time.Duration = math.MaxInt64

// timeoutOf returns the timeout for a number of units. A negative number gives zero.
func timeoutOf(count float64, unit time.Duration) time.Duration {
	nanoseconds := count * float64(unit)
	if nanoseconds >= float64(longest) {
		return longest
	}
	return time.Duration(max(nanoseconds, 0))
}

var digits = regexp.MustCompile(`\d+`)

// parseTimeout returns the timeout for a text such as "30m".
func parseTimeout(text string) (time.Duration, error) {
	timeout, err := time.ParseDuration(text)
	if err == nil {
		return timeout, nil
	}
	// The error does not tell an overflow from a wrong form, but small numbers in the same form do.
	small, formErr := time.ParseDuration(digits.ReplaceAllString(text, "1"))
	if formErr == nil && small > 0 {
		return longest, nil
	}
	return 0, err
}
