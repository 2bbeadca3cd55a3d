package order

import (
	"context"
	"fmt"
	"time"
)

// AwaitEnd returns when a change whose outcome is unknown can give up its claims: when running is
// done, because the server has answered or ended, or else after limit. Servers often finish the
// work of a cancelled call without a word. The subject names the call in the log.
func AwaitEnd(running context.Context, limit time.Duration, subject string, log func(text string)) {
	if limit <= 0 {
		return
	}
	log(fmt.Sprintf("%s may still run, so conflicting calls wait for up to %v", subject, limit))
	select {
	case <-running.Done():
	case <-time.After(limit):
	}
}
