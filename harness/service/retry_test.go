package service_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/service"
)

// A downStore fails every read, and counts them.
type downStore struct {
	service.Store
	reads int
}

func (d *downStore) Load(context.Context, string, string) ([]byte, int64, error) {
	d.reads++
	return nil, 0, errOutage
}

func TestAStoreThatIsDownGetsFewReadsFor15Seconds(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		store, start := &downStore{Store: s.store}, time.Now()
		_, err := s.processOn(store).Questions(t.Context(), "chat")
		assert.ErrorIs(t, err, errOutage)
		assert.Equal(t, 15*time.Second, time.Since(start))
		assert.Less(t, store.reads, 30)
	})
}

func TestAPauseBetweenReadsEndsAtTheDeadline(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		start := time.Now()
		_, err := s.processOn(&downStore{Store: s.store}).Questions(ctx, "chat")
		assert.ErrorIs(t, err, errOutage)
		assert.Equal(t, 4*time.Second, time.Since(start))
	})
}

func TestResultsThatTheStoreRefusesAreTriedSeldomFor5Minutes(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		store := &link{Store: s.store, fault: func(write int) (bool, bool) { return write <= 2, true }}
		start := time.Now()
		_, err := s.processOn(store).Run(t.Context(), "chat", calls("close 0"))
		assert.ErrorIs(t, err, errOutage)
		assert.Equal(t, 5*time.Minute, time.Since(start))
		assert.Less(t, store.writes, 200)
	})
}

func TestAnUnreadableConversationIsRefusedAtOnce(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		s.plant([]byte("{"))
		start := time.Now()
		_, err := s.process().Questions(t.Context(), "chat")
		assert.ErrorContains(t, err, "cannot be read")
		assert.Zero(t, time.Since(start))
	})
}

// The call finishes during the outage, and the lease runs out.
func TestResultsAreNotOvertakenAfterAnOutage(t *testing.T) {
	for length := 30 * time.Second; length < 34*time.Second; length += 300 * time.Millisecond {
		for _, readerComes := range []time.Duration{length - 10*time.Second, length + 100*time.Millisecond} {
			inShop(t, func(t *testing.T, s *shop) {
				down := outage{s.store, time.Now().Add(time.Second), time.Now().Add(length)}
				go func() { _, _ = s.processOn(down).Run(t.Context(), "chat", calls("close 2")) }()
				time.Sleep(readerComes)
				m, err := s.processOn(down).Last(t.Context(), "chat")
				require.NoError(t, err)
				assert.Equal(t, []string{"close 2"}, outcomes(m))
				time.Sleep(time.Minute)
			})
		}
	}
}

// The client asks again a second after each error.
func TestAShortTimeoutLosesNoResultsAfterAnOutage(t *testing.T) {
	for _, timeout := range []time.Duration{3 * time.Second, 5 * time.Second} {
		for length := 20 * time.Second; length < 28*time.Second; length += 430 * time.Millisecond {
			inShop(t, func(t *testing.T, s *shop) {
				down := outage{s.store, time.Now().Add(time.Second), time.Now().Add(length)}
				go func() { _, _ = s.processOn(down).Run(t.Context(), "chat", calls("close 2")) }()
				var m service.Message
				for err := errOutage; err != nil; {
					time.Sleep(time.Second)
					ctx, cancel := context.WithTimeout(t.Context(), timeout)
					m, err = s.processOn(down).Last(ctx, "chat")
					cancel()
				}
				assert.Equal(t, []string{"close 2"}, outcomes(m), "timeout %v, outage %v", timeout, length)
				time.Sleep(time.Minute)
			})
		}
	}
}

func (s *shop) plantExpiredLease(age time.Duration) {
	expired := time.Now().Add(-age).Format(time.RFC3339)
	s.plant(fmt.Appendf(nil, `{"format":"keywave-conversation/1","leasedUntil":%q}`, expired))
}

func TestTheWaitForADeadRequestLeavesTimeToTakeOver(t *testing.T) {
	for _, c := range []struct{ age, timeout, waits time.Duration }{
		{time.Hour, time.Minute, 0}, // even a living request would have given up
		{time.Minute, time.Minute, 4 * time.Second},
		{time.Minute, time.Second, 750 * time.Millisecond},
		{time.Minute, 80 * time.Millisecond, 60 * time.Millisecond},
	} {
		inShop(t, func(t *testing.T, s *shop) {
			s.plantExpiredLease(c.age)
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			start := time.Now()
			_, err := s.process().Last(ctx, "chat")
			assert.NoError(t, err)
			assert.Equal(t, c.waits, time.Since(start))
		})
	}
}

func TestQuestionsDoNotWaitForADeadRequest(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		s.plantExpiredLease(time.Minute)
		start := time.Now()
		_, err := s.process().Questions(t.Context(), "chat")
		assert.NoError(t, err)
		assert.Zero(t, time.Since(start))
	})
}
