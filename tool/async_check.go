package tool

import (
	"errors"
	"fmt"

	"github.com/keywave-go/keywave/exec"
)

var errExternalInAsync = errors.New("an external tool cannot be async: give it a Run that waits for the result")

// checkAsync returns an error if a setting of the lane would break a promise of [Async].
func checkAsync(l *Lane) error {
	if l.pipeline.AskWhen != AskEach {
		return errors.New("with AskFirst and AskInOrder, a question holds up unrelated calls: use AskEach")
	}
	if err := checkAsyncOptions(l.lane); err != nil {
		return err
	}
	tools, _ := safely(func() ([]*Tool, error) { return l.tools.List(), nil })
	for _, t := range tools {
		if t != nil && t.External {
			return fmt.Errorf("%s: %w", t.Name, errExternalInAsync)
		}
	}
	return nil
}

func checkAsyncOptions(l *exec.Lane) error {
	limit, isKeyed, flushes := l.Settings()
	isSerial := limit == 1 // whatever the admission
	switch {
	case !isKeyed && !isSerial:
		return fmt.Errorf("%w: async calls need the admission plan.NewKeyed: remove exec.Admit", exec.ErrOption)
	case flushes:
		return fmt.Errorf("%w: an async result would come before exec.Flush: save it in Observe", exec.ErrOption)
	}
	return nil
}
