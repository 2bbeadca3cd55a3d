package plan

import "slices"

// NewWaves returns the default Admission, which runs the calls in ordered waves. Each call joins
// the first wave after all earlier calls that it conflicts with. A wave starts when all running
// calls of the previous wave have returned. The same calls always give the same waves, however long
// they take.
//
// The price is that a wave lasts as long as its slowest call. Suppose that a quick write of a is
// followed by a slow read of a and a slow read of b. The read of a is in the second wave, so it
// waits for the read of b, although even the rolling pool would overlap the two. [NewKeyed] avoids
// that wait.
func NewWaves() Admission { return new(waves) }

type waves struct {
	keyed
	messages  indexes // by message: the index after its last call
	wave      indexes // the calls of the current wave that have not started
	unsettled int     // how many calls of the current wave have not settled
}

// Submit adds new calls to the current wave, unless an earlier call waits for the next one: it would have to wait for the
// new calls too.
func (w *waves) Submit(calls ...Call) {
	first := w.submitted()
	excluded := w.waiting - len(w.wave)
	w.keyed.Submit(calls...)
	w.messages = append(w.messages, w.submitted())
	if excluded == 0 {
		at, _ := slices.BinarySearch(w.ready, first)
		w.join(w.ready[at:])
	}
	w.advance()
}

func (w *waves) join(calls []int) {
	w.wave = append(w.wave, calls...)
	w.unsettled += len(calls)
}

// advance forms the next wave if the current one has settled. It consists of the calls that conflict with no earlier one,
// but not of calls that were submitted after a call that is excluded.
func (w *waves) advance() {
	if w.unsettled > 0 || len(w.ready) == 0 {
		return
	}
	end := w.submitted()
	for i := w.committed; i < end; i++ {
		if w.in(i, waiting) && w.call(i).entry.Waits() {
			message, _ := slices.BinarySearch(w.messages, i+1)
			end = w.messages[message]
			break
		}
	}
	at, _ := slices.BinarySearch(w.ready, end)
	if at == 0 { // the excluded call waits for one that waits itself, for example for an approval
		at = len(w.ready)
	}
	w.join(w.ready[:at])
}

func (w *waves) Next() (int, bool) {
	if len(w.wave) == 0 || !w.mayStart(w.wave[0]) {
		return -1, false
	}
	return w.wave[0], true
}

func (w *waves) Start(i int, c Call) bool {
	if !w.in(i, waiting) {
		return false
	}
	early := !w.mayStart(i)
	if w.reclassify(i, c) {
		if early { // it may have got a wave of its own, which it does not need any more
			w.leave(i)
		}
		w.requeue()
		for _, j := range slices.Clone(w.wave) {
			if w.call(j).entry.Waits() {
				w.leave(j)
			}
		}
		w.advance()
	}
	if !w.mayStart(i) || !w.wave.remove(i) {
		return false
	}
	w.ready.remove(i)
	w.start(i)
	return true
}

// leave takes a call out of the current wave if it has not started.
func (w *waves) leave(i int) {
	if w.wave.remove(i) {
		w.unsettled--
	}
}

// Wait takes a call out of the current wave, so that the next one need not wait for it.
func (w *waves) Wait(i int) {
	if w.inWave(i) {
		w.unsettled--
		w.keyed.Wait(i)
		w.advance()
	}
}

// inWave reports whether a call of the current wave runs.
func (w *waves) inWave(i int) bool { return w.in(i, running) && !w.call(i).suspended }

func (w *waves) Settle(i int) {
	if w.inWave(i) {
		w.unsettled--
	}
	w.leave(i)
	w.keyed.Settle(i)
	w.advance()
}

func (w *waves) Commit(i int) {
	w.keyed.Commit(i)
	for len(w.messages) > 0 && w.messages[0] <= w.committed {
		w.messages = w.messages[1:]
	}
	w.advance()
}

func (w *waves) Blocked(i int) (Blocker, bool) {
	if b, blocked := w.keyed.Blocked(i); blocked || !w.in(i, waiting) {
		return b, blocked
	}
	if w.wave.has(i) {
		return Blocker{}, false
	}
	// The call waits for the whole wave. Its last call is named, because that one is waited for in any case.
	last := w.submitted() - 1
	for !w.inWave(last) && !w.wave.has(last) {
		last--
	}
	return w.blocker(i, last), true
}
