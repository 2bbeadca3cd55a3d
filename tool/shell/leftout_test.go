package shell

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLeftOutNamesEachCauseAndFitsIntoANotice(t *testing.T) {
	command := "go test\n" + strings.Repeat("é", 1000)
	for _, out := range []output{{ExitCode: 1}, {TimedOut: true}, {KilledBackground: true}, {ExitCode: -1, KilledBackground: true}} {
		for _, isTooLong := range []bool{false, true} {
			text := out.missing(command, 2*time.Minute, isTooLong)
			assert.Equal(t, out.TimedOut, strings.Contains(text, "after 120 s"), text)
			assert.Equal(t, out.TimedOut || out.ExitCode < 0, strings.Contains(text, `"go test\né`), text)
			assert.Equal(t, out.KilledBackground, strings.Contains(text, "were killed"), text)
			assert.Equal(t, isTooLong, strings.Contains(text, "32 KiB"), text)
			assert.LessOrEqual(t, len(text), 300, text)
		}
	}
}
