// Package bench compares keywave's schedulers with the rolling pool, which runs reads together and
// every write alone. It simulates the calls in virtual time, so it runs no tools and needs no
// model.
//
// Use [Compare] if you know the claims and durations of your calls, or have written a scheduler (a
// [plan.Admission]). It returns how long your messages take with that scheduler and with the pool.
// Its example is a whole program that reads a provider's responses and a rules file, and prints a
// table.
//
// Use [Replay] for recorded sessions, which package bench/transcript reads. It reports where
// the logs show that conflicting calls have overlapped, and how long the same calls would have taken
// with the pool and with keywave. The command keywave replay prints that report:
//
//	keywave replay --html page.html ~/.codex/sessions
//
// Module bench/peers compares keywave with errgroup and other executors in real time. README.md, in
// the directory of this package, has all figures and their methods.
package bench
