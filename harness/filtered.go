package harness

import (
	"errors"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/filtered"
	"github.com/keywave-go/keywave/harness/session"
)

// ErrFiltered is wrapped by the error of a [Model] whose provider objects to the content of a
// request, and by that of a turn which ends for this reason. Ask the user for another message then.
// See "Content filters" in the package documentation.
var ErrFiltered = filtered.Err

// maxRecoveries is how many blocked steps a turn can recover from, whether the filter is known or
// only guessed. A model that ignores the remark would otherwise repeat its call without end.
const maxRecoveries = 10

// askOrRecover asks the model. If a filter blocks the request, it tries requests without the texts
// that may be the cause. hasNewTask says that the step delivers the message of an [Agent.Ask].
func (s *step) askOrRecover(r Request, hasNewTask bool) (session.Message, error) {
	m, err := s.ask(r, s.loggedCut())
	if isBlocked(m, err) && !filtered.IsFinal(err) {
		m, err = s.ask(r, s.loggedCut()) // a cut is permanent, and a filter can err once
	}
	if !isBlocked(m, err) || s.recoveries >= maxRecoveries {
		return m, err
	}
	s.recoveries++

	var trials []session.Cut
	s.log.View(func(v *session.View) {
		trials = newCutter(v, v.Cut).trials(hasNewTask, filtered.IsFinal(err))
	})
	for _, cut := range trials {
		m, err = s.ask(r, baseCut{cut: cut, isTrial: true})
		if !isBlocked(m, err) {
			break
		}
	}
	return m, err
}

// isBlocked reports whether a filter has kept a [Model] from answering.
func isBlocked(m session.Message, err error) bool {
	return errors.Is(err, ErrFiltered) || emptiedByFilter(m)
}

func emptiedByFilter(m session.Message) bool {
	reason, _, _ := strings.Cut(m.StopReason, ":") // a category can follow
	return cutOffEmpty(m) && withdrawsCalls(reason) && !isMalformed(m)
}
