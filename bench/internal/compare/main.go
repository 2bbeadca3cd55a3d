// Command compare prints the figures of README.md and the tables of bench/README.md, and draws the
// chart. It runs in the folder bench, as make bench starts it.
package main

import (
	"fmt"
	"io"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/bench/internal/recorded"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

var admissions = []struct {
	name, colour string
	open         func() plan.Admission
}{
	{"serial", "#767676", plan.NewSerial},
	{"rolling pool", "#222222", plan.NewRolling},
	{"first-fit", "#d55e00", plan.NewFirstFit},
	{"waves", "#0072b2", plan.NewWaves},
	{"keyed", "#008560", plan.NewKeyed},
}

// These are indexes of admissions, and of what compare returns.
const serial, firstFit, waves, keyed = 0, 2, 3, 4

// rivals are the admissions that are compared with the rolling pool.
var rivals = []int{serial, firstFit, waves, keyed}

// A workload is 5,000 random messages of 2 to 8 calls, each of which uses one of 4 keys.
type workload struct {
	writes float64 // their share of the calls
	spread float64 // durations are log-uniform from 1 ms to this many
	limit  int
}

var usual = workload{writes: 1.0 / 3, spread: 1000, limit: exec.DefaultLimit}

const admissionsRule = "|----------------------|-------------:|-------------:|-------------:|-------------:|"

func main() {
	log.SetFlags(0)
	printSummary(os.Stdout)
	fmt.Println()
	printTables(os.Stdout)
	check(os.WriteFile("comparison.svg", chart(), 0o644))
	fmt.Println("\nIn the last table, a cell has the time, rolling pool = 1, and how many messages were slower.")
	fmt.Println("The calls of business tools take equally long unless a row says otherwise, and their claims are model-labelled.")
	fmt.Println("The chart is in bench/comparison.svg.")
}

func printTables(out io.Writer) {
	fmt.Fprintln(out, "| messages       | admission    | time, rolling pool = 1 | longest chain = 1 | slower than the rolling pool | out of order |")
	fmt.Fprintln(out, "|----------------|--------------|-----------------------:|------------------:|-----------------------------:|-------------:|")
	recordings := readRecordings()
	printDetails(out, thousands(len(recordings))+" recorded", compare(usual.limit, recordings))
	printDetails(out, "5,000 random", usual.compare())

	fmt.Fprintln(out)
	printBusiness(out)

	fmt.Fprint(out, "\n| random messages with |")
	for _, i := range rivals {
		fmt.Fprintf(out, " %12s |", admissions[i].name)
	}
	fmt.Fprintln(out, "\n"+admissionsRule)
	for _, percent := range []float64{0, 10, 50, 100} {
		printRow(out, fmt.Sprint(percent, " % writes"), workload{percent / 100, usual.spread, usual.limit})
	}
	for _, spread := range []float64{1, 10, 100_000} {
		longest := time.Duration(spread) * time.Millisecond
		printRow(out, fmt.Sprint("1ms to ", longest), workload{usual.writes, spread, usual.limit})
	}
	for _, limit := range []int{2, 3, 4} {
		printRow(out, fmt.Sprint("limit ", limit), workload{usual.writes, usual.spread, limit})
	}
}

func printDetails(out io.Writer, name string, all []bench.Comparison) {
	for i, c := range all {
		slower := "0"
		if c.Slower > 0 {
			slower = fmt.Sprintf("%d, up to %.2f times", c.Slower, c.Worst)
		}
		fmt.Fprintf(out, "| %-14s | %-12s | %22.3f | %17.3f | %28s | %12d |\n",
			name, admissions[i].name, ratio(c.Time, c.Rolling), ratio(c.Time, c.Chain), slower, c.OutOfOrder)
		name = ""
	}
}

func printRow(out io.Writer, name string, w workload) {
	fmt.Fprintf(out, "| %-20s |", name)
	all := w.compare()
	for _, i := range rivals {
		c := all[i]
		fmt.Fprintf(out, " %12s |", fmt.Sprintf("%.3f (%d)", ratio(c.Time, c.Rolling), c.Slower))
	}
	fmt.Fprintln(out)
}

// thousands formats a number below a million, with a comma.
func thousands(n int) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%d,%03d", n/1000, n%1000)
}

func ratio(a, b time.Duration) float64 { return float64(a) / float64(b) }

// readRecordings returns the recorded messages, without those that start sub-agents: the logs do
// not say what these use. Messages with a call of unknown duration are left out too.
func readRecordings() (messages [][]bench.TimedCall) {
	all, err := recorded.Read("testdata/messages.jsonl.gz")
	check(err)
	for _, m := range all {
		if slices.ContainsFunc(m.Calls, func(c recorded.Call) bool { return c.Access == "spawn" || c.Untimed }) {
			continue
		}
		var calls []bench.TimedCall
		for _, c := range m.Calls {
			calls = append(calls, bench.TimedCall{Class: c.Class(), Takes: c.Estimate * time.Millisecond})
		}
		messages = append(messages, calls)
	}
	return messages
}

func (w workload) compare() []bench.Comparison {
	random := rand.New(rand.NewPCG(1, 1))
	messages := make([][]bench.TimedCall, 5000)
	for i := range messages {
		for range 2 + random.IntN(7) {
			class := plan.Reads(fmt.Sprint(random.IntN(4)))
			if random.Float64() < w.writes {
				class.Claims[0].Access = plan.Write
			}
			messages[i] = append(messages[i], bench.TimedCall{Class: class, Takes: w.duration(random)})
		}
	}
	return compare(w.limit, messages)
}

func (w workload) duration(random *rand.Rand) time.Duration {
	return time.Duration(1000*math.Pow(w.spread, random.Float64())) * time.Microsecond
}

// compare returns a comparison for each of the admissions.
func compare(limit int, messages [][]bench.TimedCall) (all []bench.Comparison) {
	for _, a := range admissions {
		c, err := bench.Compare(a.open, limit, messages...)
		check(err)
		all = append(all, c)
	}
	return all
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
