package bench

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"iter"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Report says what has happened to the tool calls of recorded sessions, and what other ways to run them would have made of
// them. JSON has durations in nanoseconds.
type Report struct {
	Messages int `json:"messages"` // with tool calls; copies do not count
	Several  int `json:"several"`  // of these, with more than one call
	Judged   int `json:"judged"`   // of those, with a log that shows whether conflicting calls overlapped
	Copies   int `json:"copies"`   // of messages, in the logs of sessions that were resumed

	Programs     int `json:"programs"`     // calls that are programs of Codex
	ProgramCalls int `json:"programCalls"` // calls in these programs, as far as their text and the log show

	// Overlaps are messages with calls that used one resource at the same time, although one of them
	// wrote it. In keywave's own logs, they include messages in which such calls ran in reversed order.
	//
	// They also include messages whose programs have made such calls to an MCP server. Nothing else
	// is checked within programs, so the other counts take each program for one call.
	Overlaps []Finding `json:"overlaps"`
	Unclear  int       `json:"unclear"` // messages in which a command or an unknown tool ran beside other calls
	NoStart  int       `json:"noStart"` // messages with several calls whose log does not say when they started

	// Unchecked counts the messages in keywave's own logs whose calls ran together or in reversed
	// order, and which the rules cannot judge: see [ReplayWith]. They do not count as Judged.
	Unchecked int `json:"unchecked,omitempty"`

	Waits Waits `json:"waits"`

	// EquallyLong says that Waits is about a provider's messages, which have no times. Each call
	// counts as one second, and Recorded is 0. If other messages have times, Waits is about those.
	EquallyLong bool `json:"equallyLong,omitempty"`

	// Conflicting counts the messages of a provider in which, by the rules, two calls use the same
	// resource and one of them writes it. What a tool without claims uses is not known, so its calls
	// do not count.
	Conflicting int `json:"conflicting"`

	// Conflicts has those messages for each pair of tools, the most frequent pair first. The example
	// is two calls from the first place, with their arguments as the detail.
	Conflicts []Finding `json:"conflicts,omitempty"`

	// NoRule has the sorted names of the tools that have no rule. Their calls are not checked. They
	// count as running alone, except as [Waits] describes.
	NoRule []string `json:"noRule,omitempty"`

	// Faster are messages whose results keyed would have had clearly earlier. That leaves out the
	// messages in which an MCP call of Codex waited 100 ms or more, as it does for an approval.
	Faster []Finding `json:"faster"`

	// Unread says which logs could not be read completely. Replay leaves it to its caller.
	Unread []string `json:"unread,omitempty"`

	untimedLacksRules bool // a provider's message has a call that no rule fits
	untimedHasPair    bool // a provider's message has two calls whose claims can be compared

	claimsDisagree bool // one of the Overlaps is in a log of keywave
	reversed       int  // how many messages of the Overlaps are there for a reversed order
	inPrograms     int  // how many are there for the calls of their programs

	// These lists have the first tools, for the summary.
	uncheckedTools    []string // have made a message count as Unchecked
	uncheckedMCPTools []string // were called by programs, and no rule fits them
	guessedTools      []string // need a rule before the simulated times can be trusted

	arrivedApart   bool // the calls of a message in Waits did not arrive at once
	countsApproval bool // the time of a call in Waits includes a wait for an approval
	delaysArrival  bool // a call in Waits ran during a question, but arrives after it in the simulation

	untimed Waits  // of a provider's messages
	unknown []Call // a call of each of the first tools that count in Waits without a fitting rule
}

// Waits are the times from the arrival of the last call of a message to its last result.
//
// The logs of keywave do not say whether a call reads or writes. If a call overlapped another there
// and no rule says what it uses, it counts as a read. Rolling and Keyed are then guesses, which can
// be too low or too high, and [Report.Summary] leaves them out.
type Waits struct {
	Single   time.Duration `json:"single"`   // messages with one call
	Messages int           `json:"messages"` // those with several calls whose log has all times; the rest is about them
	Recorded time.Duration `json:"recorded"`
	Rolling  time.Duration `json:"rolling"`
	Keyed    time.Duration `json:"keyed"`

	// Serial is the time of running the calls one by one. It is set only with [Report.EquallyLong].
	Serial time.Duration `json:"serial,omitempty"`

	// Waves is the time of the default scheduler, which plans a whole message. So it is set only if
	// the calls of each message arrived at once, and not if the other times are guesses.
	Waves time.Duration `json:"waves,omitempty"`
}

// A Finding is messages in which the same has happened to calls of the same tools.
type Finding struct {
	Text    string        `json:"text"`
	Places  []string      `json:"places"`          // the file and the line of each message
	More    int           `json:"more,omitempty"`  // messages that [ReplaySeq] has left out of Places
	Saved   time.Duration `json:"saved,omitempty"` // in all of them, by keyed
	Example []Call        `json:"example"`         // the calls of one of them, or two that its programs made

	exampleAt string // see ExamplePlace
}

// ExamplePlace says where a person finds the example: the file and the line, or in keywave's own
// logs the file and the step.
func (f Finding) ExamplePlace() string {
	if f.exampleAt == "" && len(f.Places) > 0 { // the finding was read from JSON
		return f.Places[0]
	}
	return f.exampleAt
}

// Count returns the number of messages.
func (f Finding) Count() int { return len(f.Places) + f.More }

// A Call is a recorded call, with the time in which its body ran and the times in which it would have run. Times count from
// the arrival of the first call.
type Call struct {
	Name     string        `json:"name"`
	Detail   string        `json:"detail"`          // its most telling argument
	After    []int         `json:"after,omitempty"` // the indexes of earlier calls that use the same resource, if one writes it
	Arrived  time.Duration `json:"arrived"`
	Recorded Span          `json:"recorded"`
	Rolling  Span          `json:"rolling"`
	Keyed    Span          `json:"keyed"`

	class plan.Call
	takes time.Duration
	unfit error // why no rule classifies the call; nil if one does

	isGuessed   bool // it counts as a read only because keywave ran it beside another call
	isInProgram bool // a program has made it, so it has no place in an order and is not simulated
}

// clearly is how much earlier results must come to be worth a look.
const clearly = 100 * time.Millisecond

// Replay looks for calls that conflict and ran at the same time. It also simulates how the rolling
// pool, [plan.NewKeyed] and [plan.NewWaves] would have run all calls, at most limit of a message at
// once. Each call arrives when it did, and takes as long as it did. A limit below 1 means
// [exec.DefaultLimit], which is 8.
func Replay(messages []*transcript.Message, limit int) *Report {
	return ReplaySeq(slices.Values(messages), limit, 0)
}

// remembered is how many of the last messages are kept in mind at least, to recognize copies.
const remembered = 100_000

// ReplaySeq is [Replay] for any number of messages. If keep is positive, its memory is bounded: a
// finding has at most keep places, and after keep findings in a list, the rest count as one with
// the text "other tools". A copy can count as a message of its own if more than 100,000 others come
// between the two.
func ReplaySeq(messages iter.Seq[*transcript.Message], limit, keep int) *Report {
	return ReplayWith(messages, limit, keep, nil)
}

// ReplayWith is [ReplaySeq] with rules for tools that it does not know.
//
// Agents put the name of an MCP server before those of its tools, and a rule may leave it out:
// "cancel_order" also fits mcp__shop__cancel_order, shop_cancel_order and shop-cancel_order. A
// pattern such as "cancel_*" fits only the first of these, because the others do not show where the
// server's name ends. A rule with a tool's whole name replaces what is known about the tool. The
// rule "*" fits only tools about which nothing else is known. In a provider's messages, only the
// first of these three forms counts, and no tool is known by its name except shells.
//
// In keywave's own logs, only the given rules can show that two calls conflict. Both tools need a
// rule that says what they use, and neither "*" nor the last two forms above count. A conflict
// between two servers counts only if the rules name those servers. Only in these logs is the order
// of conflicting calls checked too, because other agents' times are not exact enough for that.
//
// If a log does not say when calls started, the calls that only read are taken to have started
// together. So the gain comes out too low if the agent ran those one by one.
func ReplayWith(messages iter.Seq[*transcript.Message], limit, keep int, declared rules.Rules) *Report {
	if limit < 1 {
		limit = exec.DefaultLimit
	}
	r := new(Report)
	tools := newRecordedTools(declared)
	defer tools.close()
	seed, seen, older := maphash.MakeSeed(), map[uint64]bool{}, map[uint64]bool{}
	for m := range messages {
		id := maphash.String(seed, identity(m))
		if seen[id] || older[id] {
			r.Copies++
		} else {
			calls, v := tools.calls(m)
			r.add(m, calls, v, limit, keep)
			r.addPrograms(m, tools, v, keep)
		}
		if seen[id] = true; len(seen) == remembered {
			seen, older = map[uint64]bool{}, seen
		}
	}
	if r.arrivedApart || len(r.guessedTools) > 0 {
		r.Waits.Waves = 0
	}
	if r.Waits.Messages == 0 && r.untimed.Messages > 0 {
		r.Waits, r.EquallyLong = r.untimed, true
	}
	mostFrequentFirst := func(a, b Finding) int { return b.Count() - a.Count() }
	slices.SortStableFunc(r.Overlaps, mostFrequentFirst)
	slices.SortStableFunc(r.Conflicts, mostFrequentFirst)
	slices.SortStableFunc(r.Faster, func(a, b Finding) int { return cmp.Compare(b.Saved, a.Saved) })
	return r
}

// identity returns the same text for all copies of a message.
func identity(m *transcript.Message) string {
	var id strings.Builder
	for _, c := range m.Calls {
		fmt.Fprintf(&id, "%q", []string{c.ID, c.Name, c.Arguments})
		if len(c.ID) < 16 { // another message can have the same id
			fmt.Fprint(&id, m.File, m.Line, c.Arrived)
		}
	}
	return id.String()
}

func (r *Report) add(m *transcript.Message, calls []Call, v verdict, limit, keep int) {
	r.Messages++
	recorded := measure(m, calls)
	if m.Agent == ofProvider {
		r.addUntimed(calls, limit)
		r.noteConflicts(m, calls, keep)
	}
	if len(calls) == 1 {
		if recorded != nil {
			r.Waits.Single += calls[0].takes
		}
		return
	}
	r.Several++
	r.noteWithoutRule(calls, keep)
	if recorded != nil {
		r.addTimed(m, calls, recorded, limit, keep)
	}
	r.addVerdict(m, calls, v, keep)
}

// addTimed compares the recorded times of a message's calls with those of the schedulers.
func (r *Report) addTimed(m *transcript.Message, calls []Call, recorded []Span, limit, keep int) {
	rolling, keyed := simulate(plan.NewRolling(), calls, limit), simulate(plan.NewKeyed(), calls, limit)
	waves := simulate(plan.NewWaves(), calls, limit)
	for i := range calls {
		calls[i].Recorded, calls[i].Rolling, calls[i].Keyed = recorded[i], rolling[i], keyed[i]
		r.arrivedApart = r.arrivedApart || calls[i].Arrived > 0
		isDelayed := m.Agent == ofKeywave && calls[i].Arrived > recorded[i].Start
		r.delaysArrival = r.delaysArrival || isDelayed
	}
	hasApproval := slices.ContainsFunc(m.Calls, func(c *transcript.Call) bool { return c.Waited >= clearly })
	r.countsApproval = r.countsApproval || hasApproval
	r.noteUnknown(calls)
	r.Waits.Messages++
	r.Waits.Recorded += wait(calls, recorded)
	r.Waits.Rolling += wait(calls, rolling)
	r.Waits.Keyed += wait(calls, keyed)
	r.Waits.Waves += wait(calls, waves)
	if hasGuess(calls) {
		r.noteGuessed(calls)
		return
	}
	if hasApproval { // the simulation lets these waits overlap, but a person answers one at a time
		return
	}
	saved := wait(calls, recorded) - wait(calls, keyed)
	if saved >= clearly {
		r.Faster = found(r.Faster, strings.Join(names(calls), ", "), m, calls, saved, keep)
	}
}

// namedUnknown is how many unknown tools a summary names.
const namedUnknown = 5

func (r *Report) noteWithoutRule(calls []Call, keep int) {
	for _, c := range calls {
		i, noted := slices.BinarySearch(r.NoRule, c.Name)
		hasRoom := keep <= 0 || len(r.NoRule) < keep
		if errors.Is(c.unfit, errNoRule) && !noted && hasRoom {
			r.NoRule = slices.Insert(r.NoRule, i, c.Name)
		}
	}
}

// noteUnknown remembers the tools whose calls run alone only because no rule fits them. It keeps
// one more than the summary names, to know that there are others.
func (r *Report) noteUnknown(calls []Call) {
	for _, c := range calls {
		if c.unfit == nil || !c.class.Exclusive() || len(r.unknown) > namedUnknown {
			continue
		}
		noted := slices.ContainsFunc(r.unknown, func(u Call) bool { return u.Name == c.Name })
		if !noted {
			r.unknown = append(r.unknown, c)
		}
	}
}

// found adds a message to the finding with a text. The example is the message with the most conflicts.
func found(all []Finding, text string, m *transcript.Message, calls []Call, saved time.Duration, keep int) []Finding {
	i := slices.IndexFunc(all, func(f Finding) bool { return f.Text == text })
	if i < 0 {
		i = len(all)
	}
	if keep > 0 && i >= keep {
		i, text = keep, "other tools"
	}
	if i == len(all) {
		all = append(all, Finding{Text: text})
	}
	f := &all[i]
	place := m.File
	if m.Line > 0 {
		place += fmt.Sprint(":", m.Line)
	}
	if keep > 0 && len(f.Places) == keep {
		f.More++
	} else {
		f.Places = append(f.Places, place)
	}
	f.Saved += saved
	if f.Example == nil || conflicts(calls) > conflicts(f.Example) {
		f.Example, f.exampleAt = calls, place
		if m.Step > 0 {
			f.exampleAt += fmt.Sprint(", step ", m.Step)
		}
	}
	return all
}

func conflicts(calls []Call) (n int) {
	for _, c := range calls {
		n += len(c.After)
	}
	return n
}

// names returns the tools of the calls, each once.
func names(calls []Call) (all []string) {
	for _, c := range calls {
		all = append(all, c.Name)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// wait returns the time from the arrival of the last call to the last result.
func wait(calls []Call, spans []Span) (d time.Duration) {
	for _, s := range spans {
		d = max(d, s.End-calls[len(calls)-1].Arrived)
	}
	return d
}

// detail returns the argument that tells most about a call.
func detail(arguments string) string {
	var in map[string]any
	_ = json.Unmarshal([]byte(arguments), &in) // some tools take a text
	for _, name := range []string{"file_path", "filePath", "notebook_path", "path", "command", "cmd", "pattern", "url", "query"} {
		if s, ok := in[name].(string); ok && s != "" {
			if strings.Contains(strings.ToLower(name), "path") {
				s = path.Base(strings.ReplaceAll(s, `\`, "/"))
			}
			return strings.Join(strings.Fields(s), " ")
		}
	}
	return ""
}

// elsewhere are the tools whose calls take as long as a person or another agent needs.
var elsewhere = regexp.MustCompile(`^(Agent|Task|AskUserQuestion|(Enter|Exit)PlanMode|task|question|ask_user|exit_plan_mode|request_user_input|read_agent|(spawn|wait|close)_agent|send_input)$`)

// longest is how long a call can take. Longer ones have usually waited for a person, which most logs do not say.
const longest = 10 * time.Minute

// measure returns when the body of each call ran, and sets when the calls arrived and how long they take. It returns nil if
// the log does not have all times, or if they say nothing about the tools.
func measure(m *transcript.Message, calls []Call) []Span {
	first := slices.MinFunc(m.Calls, func(a, b *transcript.Call) int { return a.Arrived.Compare(b.Arrived) }).Arrived
	spans := make([]Span, len(calls))
	for i, c := range m.Calls {
		if m.NoClock || c.Arrived.IsZero() || c.Ended.IsZero() || elsewhere.MatchString(c.Name) || c.Ended.Sub(c.Arrived) > longest {
			return nil
		}
		started := c.Started
		if started.IsZero() {
			started = c.Arrived
			for j, before := range m.Calls[:i] {
				// Agents run alone what writes. Results that come together are of calls that ran together all the same.
				alone := !onlyReads(calls[i].class) || !onlyReads(calls[j].class)
				if alone && before.Ended.After(started) && c.Ended.Sub(before.Ended) > 5*time.Millisecond {
					started = before.Ended
				}
			}
		}
		spans[i] = Span{started.Sub(first), max(started.Sub(first), c.Ended.Sub(first))}
		// No scheduler makes a person answer sooner, so the simulated call includes that wait.
		calls[i].takes = spans[i].End - spans[i].Start
		spans[i].Start = min(spans[i].Start+c.Waited, spans[i].End)
		calls[i].Arrived = max(c.Arrived.Sub(first), calls[max(0, i-1)].Arrived)
	}
	return spans
}

func onlyReads(c plan.Call) bool {
	return !c.Exclusive() && !slices.ContainsFunc(c.Claims, func(c plan.Claim) bool { return c.Access != plan.Read })
}
