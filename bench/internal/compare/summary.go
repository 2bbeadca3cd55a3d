package main

import (
	"fmt"
	"io"

	"github.com/keywave-go/keywave/bench"
)

// printSummary prints the paragraphs of README.md that have figures. A test compares them.
func printSummary(out io.Writer) {
	retail := readBusiness()["retail"]
	changed, serious := retail.reversed()
	simple := compare(usual.limit, retail.timed(businessCall.simple))
	exact := compare(usual.limit, retail.timed(businessCall.exact))
	spreadSimple := compare(usual.limit, retail.spread(businessCall.simple))
	spreadExact := compare(usual.limit, retail.spread(businessCall.exact))

	recordings := readRecordings()
	coding := compare(usual.limit, recordings)
	random := usual.compare()

	fmt.Fprintf(out, "In %d of the shop's %s messages with several calls, running the calls in reverse changes\n"+
		"a result or the final state. In %d, it changes the final state or which calls succeed.\n\n",
		changed, thousands(len(retail)), serious)

	fmt.Fprintln(out, "| messages with several calls              | one by one | waves | keyed |")
	fmt.Fprintln(out, "|------------------------------------------|-----------:|------:|------:|")
	row := func(name string, c []bench.Comparison) {
		of := func(i int) float64 { return ratio(c[i].Time, c[i].Rolling) }
		fmt.Fprintf(out, "| %-40s | %10.2f | %5.2f | %5.2f |\n", name, of(serial), of(waves), of(keyed))
	}
	row("the shop, equal times, simple claims", simple)
	row("the shop, equal times, exact claims", exact)
	row("the shop, 1 ms to 1 s, simple claims", spreadSimple)
	row("the shop, 1 ms to 1 s, exact claims", spreadExact)
	row("coding agents, recorded times", coding)
	row("5,000 random, a third of the calls write", random)

	fmt.Fprintf(out, "\nWaves were slower than the rolling pool in %d of the random messages, by up to %.2f times,\n"+
		"and keyed in %d of them.\n", random[waves].Slower, random[waves].Worst, random[keyed].Slower)
}
