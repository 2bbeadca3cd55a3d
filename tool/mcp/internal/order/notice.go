package order

import (
	"fmt"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
)

const (
	noticeDelay  = time.Second     // until the client is told; most waits are shorter
	warningDelay = 5 * time.Second // until the log names the other process
)

// startNotices needs Queue.mu.
func (t *Ticket) startNotices() {
	if tell := t.hold.Waits; t.notice == nil && tell != nil {
		t.notice = time.AfterFunc(noticeDelay, func() { t.tellWait("", tell) })
	}
	if t.warning == nil && t.wait.For == exec.WaitDomain {
		subject := fmt.Sprintf("call %d ", t.hold.By.Call+1)
		t.warning = time.AfterFunc(warningDelay, func() { t.tellWait(subject, t.queue.warn) })
	}
}

func (t *Ticket) stopNotices() {
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	if t.notice != nil {
		t.notice.Stop()
	}
	if t.warning != nil {
		t.warning.Stop()
	}
	t.notice, t.warning = nil, nil // a stopped timer still refers to the call
}

func (t *Ticket) tellWait(subject string, tell func(text string)) {
	t.queue.mu.Lock()
	last, lease := t.wait, t.lease
	earlierTool := t.earlierTool()
	t.queue.mu.Unlock()
	if last == nil {
		return
	}
	wait, waits := *last, true
	if wait.For == exec.WaitDomain { // another call can be in its way by now
		wait.Block, waits = lease.Blocked()
	}
	if waits {
		tell(subject + "waits for " + describe(wait, earlierTool))
	}
}

// earlierTool returns the tool of the client's own call that this one waits for, or "". The caller
// holds Queue.mu.
func (t *Ticket) earlierTool() string {
	if t.wait == nil {
		return ""
	}
	earlier := t.queue.tickets[t.wait.Call.Call]
	if earlier == nil {
		return ""
	}
	return earlier.call.Tool
}

// describe says what a call waits for. For an earlier call of the same client it adds earlierTool,
// because clients do not number their calls. It leaves out the key of a server, which is a hash and
// tells a person nothing.
func describe(w exec.Wait, earlierTool string) string {
	if claims.IsWholeServer(w.Block.Mine) || claims.IsWholeServer(w.Block.Other) {
		w.Block.Mine, w.Block.Other = plan.Claim{}, plan.Claim{}
	}
	if claims.IsWholeServer(w.Call.Mine) || claims.IsWholeServer(w.Call.Other) {
		w.Call = plan.Blocker{Call: w.Call.Call, Reason: plan.ByExclusive}
	}
	if claims.IsOnServer(w.Call.Other) {
		w.Call = plan.Blocker{Call: w.Call.Call, Reason: plan.ByOrder}
	}
	if w.For == exec.WaitCall && earlierTool != "" {
		return fmt.Sprintf("%v: %s", w, earlierTool)
	}
	return w.String()
}
