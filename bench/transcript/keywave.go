package transcript

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
)

// ofKeywave recognizes an event of package session, of any version, also without the first one.
func (e *record) ofKeywave() bool {
	const format = "keywave-session"
	return strings.HasPrefix(e.Format, format) || e.Seq > 0 && e.Writer > 0 ||
		e.Type == "session/start" && bytes.Contains(e.Data, []byte(format))
}

// readKeywave reads the log of package session, as far as its events follow each other.
func readKeywave(file string, damaged damage) (*Log, error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() { // it is read again
		return nil, fmt.Errorf("%s: a log of keywave cannot be read from a pipe; save it to a file", file)
	}
	read := view
	if damaged.tooLarge.count > 0 {
		read = viewOfRecords // package session would read such a record whole
	}
	v, err := read(file)
	if err != nil || v.Damaged || damaged.found() {
		if again, errAgain := viewOfRecords(file); again.Seq > v.Seq {
			v, err = again, errAgain
		}
	}
	log := messagesOf(v, file)
	if err != nil && len(log.Messages) == 0 {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if log.skipped(damaged); err != nil || v.Damaged {
		log.Unread = max(log.Unread, 1)
		log.Problems = append(log.Problems, fmt.Sprintf("the log is damaged after event %d; the rest is left out", v.Seq))
	}
	return log, nil
}

func view(file string) (*session.View, error) {
	v := new(session.View)
	for e, err := range session.Read(file) {
		if err == nil {
			err = v.Add(e)
		}
		if err != nil {
			return v, err
		}
	}
	return v, nil
}

// viewOfRecords reads a copy without foreign lines. Package session does not skip them, because an
// agent must not continue such a log.
func viewOfRecords(file string) (*session.View, error) {
	clean, err := os.CreateTemp("", "keywave-replay")
	if err != nil {
		return new(session.View), err
	}
	defer os.Remove(clean.Name())
	defer clean.Close()
	_, err = records(file, func(_ int, value []byte) {
		for _, data := range elements(value) {
			var line bytes.Buffer
			if e := new(record); decode(data, e) && e.Seq > 0 && json.Compact(&line, data) == nil {
				fmt.Fprintln(clean, &line)
			}
		}
	})
	if err != nil {
		return new(session.View), err
	}
	return view(clean.Name())
}

func messagesOf(v *session.View, file string) *Log {
	log := new(Log)
	step := 0
	for _, t := range v.Turns {
		for _, s := range t.Steps {
			if s.Message != nil { // a request that has failed gets no number
				step++
			}
			m := &Message{Agent: "keywave", File: file, Step: step, Dir: "/"} // paths are relative to the root of the tools
			ends := questionEnds(s)
			for _, c := range s.Calls {
				if c.Started.IsZero() {
					continue // it never ran
				}
				call := &Call{Call: c.Call, Arrived: arrival(s, c, ends), Started: c.Started, Ended: c.Settled}
				m.Calls = append(m.Calls, call)
			}
			if len(m.Calls) > 0 {
				log.Messages = append(log.Messages, m)
			}
		}
	}
	return log
}
