package main

import (
	"fmt"
	"io"

	"github.com/keywave-go/keywave/bench"
)

// printSummary prints the paragraphs of README.md that have figures. A test compares them.
func printSummary(out io.Writer) {
	retail := readBusiness()["retail"]
	singles := singleCalls["retail"]
	several, all := thousands(len(retail)), thousands(len(retail)+singles)
	changed, serious := retail.reversed()
	simple := compare(usual.limit, retail.timed(businessCall.simple))
	exact := compare(usual.limit, retail.timed(businessCall.exact))
	allSimple, allExact := withSingleCalls(simple, singles), withSingleCalls(exact, singles)

	recordings := readRecordings()
	coding := compare(usual.limit, recordings)
	random := usual.compare()

	fmt.Fprintf(out, `- **Running all calls at once is unsafe.** In %d of a shop's %s messages with several calls, the
  reverse order changes something. In %d, it changes the final state or which calls succeed.
- **Running them one by one is slow.** The %s messages take %.1f times as long as with the rolling pool.
- **keywave keeps the order, and is somewhat faster than that pool.** It saves %.0f%% to %.0f%% on the
  %s, and %.0f%% to %.0f%% on all of the shop's %s messages, most of which have one call. For coding
  agents, it saves %.0f%% on %s messages with several calls.

`, changed, several, serious,
		several, ratio(exact[serial].Time, exact[serial].Rolling),
		saved(simple), saved(exact), several, saved(allSimple), saved(allExact), all,
		saved(coding), thousands(len(recordings)))

	fmt.Fprintln(out, "| messages                                 | one by one | waves | keyed |")
	fmt.Fprintln(out, "|------------------------------------------|-----------:|------:|------:|")
	row := func(name string, c []bench.Comparison) {
		of := func(i int) float64 { return ratio(c[i].Time, c[i].Rolling) }
		fmt.Fprintf(out, "| %-40s | %10.2f | %5.2f | %5.2f |\n", name, of(serial), of(waves), of(keyed))
	}
	row("a shop, several calls, simple claims", simple)
	row("a shop, several calls, exact claims", exact)
	row("coding agents, several calls", coding)
	row("5,000 random, a third of the calls write", random)

	fmt.Fprintf(out, "\nWaves were slower than the rolling pool in %d of the random messages, by up to %.2f times,\n"+
		"and keyed in %d of them.\n", random[waves].Slower, random[waves].Worst, random[keyed].Slower)
}

// saved returns the percentage of the rolling pool's time that waves save.
func saved(c []bench.Comparison) float64 { return 100 * (1 - ratio(c[waves].Time, c[waves].Rolling)) }
