package tooltest_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// listRows returns each row with its key, in an order that does not depend on new IDs or times.
func listRows[K comparable, R any](rows map[K]R, normalize func(string) string) ([]json.RawMessage, error) {
	var list []json.RawMessage
	for key, row := range rows {
		text, err := json.Marshal(map[K]R{key: row})
		if err != nil {
			return nil, err
		}
		list = append(list, text)
	}
	slices.SortFunc(list, func(a, b json.RawMessage) int {
		return strings.Compare(normalize(string(a)), normalize(string(b)))
	})
	return list, nil
}

// A guestList keeps its rows by random IDs, which can sort before or after those of its first rows.
// The rows are pointers, hold a time, and do not repeat their IDs.
type guestList struct {
	mu   sync.Mutex
	rows map[string]*guestRow
}

type guestRow struct {
	Invited    time.Time
	Host, Name string
	Left       bool
}

var firstInvitation = time.Date(2001, 2, 3, 4, 5, 6, 0, time.UTC)

func newGuestList() (*guestList, error) {
	return &guestList{rows: map[string]*guestRow{
		"G-ab": {Invited: firstInvitation, Name: "a"},
		"G-cd": {Invited: firstInvitation, Name: "b"},
		"G-ef": {Invited: firstInvitation, Name: "c", Host: "G-cd"},
	}}, nil
}

// newIDOrTime does not match the IDs or the time of the first rows.
var newIDOrTime = regexp.MustCompile(`[A-Z2-7]{26}|20[2-9]\d-\d\d-\d\dT[\d:.]+`)

func normalizeGuests(text string) string { return newIDOrTime.ReplaceAllString(text, "NEW") }

func (g *guestList) asMap() (string, error) {
	state, err := json.Marshal(g.rows)
	return string(state), err
}

// asAdvised follows the report of noise.
func (g *guestList) asAdvised() (string, error) {
	guests, err := listRows(g.rows, normalizeGuests)
	if err != nil {
		return "", err
	}
	state, err := json.Marshal(map[string]any{"guests": guests})
	return string(state), err
}

func (g *guestList) withoutKeys() (string, error) {
	var rows []string
	for _, row := range g.rows {
		text, err := json.Marshal(row)
		if err != nil {
			return "", err
		}
		rows = append(rows, normalizeGuests(string(text)))
	}
	slices.Sort(rows)
	return "[" + strings.Join(rows, ",") + "]", nil
}

// withArrivals adds what the tool "arrivals" returns for each host. Hosts have random IDs too.
func (g *guestList) withArrivals() (string, error) {
	guests, guestsErr := listRows(g.rows, normalizeGuests)
	arrivals, arrivalsErr := listRows(g.arrivals(), normalizeGuests)
	state, err := json.Marshal(map[string]any{"guests": guests, "arrivals": arrivals})
	return string(state), errors.Join(guestsErr, arrivalsErr, err)
}

// arrivals returns the names of the new guests of each host, in the order of their invitations.
func (g *guestList) arrivals() map[string][]string {
	names := map[string][]string{}
	byTime := func(a, b *guestRow) int { return a.Invited.Compare(b.Invited) }
	for _, row := range slices.SortedFunc(maps.Values(g.rows), byTime) {
		if row.Invited.After(firstInvitation) {
			names[row.Host] = append(names[row.Host], row.Name)
		}
	}
	return names
}

type guestArguments struct {
	ID   string `json:",omitempty"`
	Name string `json:",omitempty"`
}

func (g *guestList) run(name string, in guestArguments) (any, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch name {
	case "count":
		return len(g.rows), nil
	case "arrivals":
		return g.arrivals()[in.ID], nil
	case "invite":
		id := rand.Text()
		// A nanosecond for each row keeps the times apart even if the clock is coarse.
		now := time.Now().UTC().Add(time.Duration(len(g.rows)))
		g.rows[id] = &guestRow{Invited: now, Name: in.Name}
		g.rows[rand.Text()] = &guestRow{Invited: now, Host: id, Name: "partner of " + in.Name}
		return id, nil
	}
	row := g.rows[in.ID]
	if row == nil {
		return nil, errors.New("there is no such guest")
	}
	if name == "leave" {
		for id, other := range g.rows {
			other.Left = other.Left || id == in.ID || other.Host == in.ID
		}
	}
	return *row, nil
}

// guestClaims has the claims of some of the tools.
type guestClaims map[string]func(guestArguments) plan.Call

func (claims guestClaims) check(t testing.TB, digest func(*guestList) (string, error)) {
	examples := map[string]string{"invite": `{"Name":"a"}`, "get": `{"ID":"G-ab"}`, "leave": `{"ID":"G-ab"}`}
	world := tooltest.World[*guestList]{New: newGuestList, Digest: digest, Normalize: normalizeGuests, Pairs: 10}
	var current *guestList
	var tools []*tool.Tool
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		made, err := tool.New(tool.Spec[guestArguments, any]{
			Name:     name,
			Classify: func(in guestArguments) (plan.Call, error) { return claims[name](in), nil },
			Run:      func(_ context.Context, in guestArguments) (any, error) { return current.run(name, in) },
		})
		require.NoError(t, err)
		tools = append(tools, made)
		world.Examples = append(world.Examples, tool.Call{Name: name, Arguments: examples[name]})
	}
	tooltest.Check(t, world, func(g *guestList) ([]*tool.Tool, error) {
		current = g
		return tools, nil
	})
}

func (claims guestClaims) report(t *testing.T, digest func(*guestList) (string, error)) string {
	return failing.Report(t, func(t testing.TB) { claims.check(t, digest) })
}

func readsNothing(guestArguments) plan.Call      { return plan.Free() }
func readsGuests(guestArguments) plan.Call       { return plan.ReadsTree("guests") }
func writesGuests(guestArguments) plan.Call      { return plan.WritesTree("guests") }
func readsGuest(in guestArguments) plan.Call     { return plan.Reads("guests/" + in.ID) }
func writesGuest(in guestArguments) plan.Call    { return plan.Writes("guests/" + in.ID) }
func writesNewGuest(in guestArguments) plan.Call { return plan.Writes("guests/new/" + in.Name) }

func TestTheAdviceOnRowsWithRandomIDsWorks(t *testing.T) {
	right := guestClaims{"invite": writesNewGuest, "count": readsGuests}
	wrong := guestClaims{"invite": writesNewGuest, "count": readsNothing}

	assert.Contains(t, right.report(t, (*guestList).asMap), "each with its key, and sort them by their JSON after Normalize")
	right.check(t, (*guestList).asAdvised)
	assert.Contains(t, wrong.report(t, (*guestList).asAdvised), "claims too little")
}

// Only a guest with a partner shows the mistake, and no example or result names that guest.
func TestCheckFindsItsArgumentsInTheKeysOfTheRows(t *testing.T) {
	right := guestClaims{"get": readsGuest, "leave": writesGuests}
	wrong := guestClaims{"get": readsGuest, "leave": writesGuest}

	right.check(t, (*guestList).asAdvised)
	assert.Contains(t, wrong.report(t, (*guestList).asAdvised), `let leave also claim plan.Writes("guests/G-ef")`)
	assert.Empty(t, wrong.report(t, (*guestList).withoutKeys), "the control")
}

// If the digest lacks that order, only a message that lists the arrivals after two invitations shows
// the mistake, and a run may draw none. The wrong claims leave that tool out, so no run is lucky.
func TestADigestNeedsTheOrderThatAToolShows(t *testing.T) {
	right := guestClaims{"invite": writesGuests, "arrivals": readsGuests}
	wrong := guestClaims{"invite": writesNewGuest}

	right.check(t, (*guestList).withArrivals)
	assert.Contains(t, wrong.report(t, (*guestList).withArrivals), "both calls change /arrivals")
	assert.Empty(t, wrong.report(t, (*guestList).asAdvised), "the control")
}
