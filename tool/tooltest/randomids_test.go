package tooltest_test

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A guestList keeps its rows by random IDs, which can sort before or after that of its first row.
type guestList struct {
	mu   sync.Mutex
	rows map[string]guestRow
}

type guestRow struct{ ID, Invited, Host, Name string }

var newIDOrTime = regexp.MustCompile(`[A-Z2-7]{26}|at \d+`)

func normalizeGuests(text string) string { return newIDOrTime.ReplaceAllString(text, "NEW") }

func (g *guestList) asMap() (string, error) {
	state, err := json.Marshal(g.rows)
	return string(state), err
}

// asAdvised follows the report of noise.
func (g *guestList) asAdvised() (string, error) {
	rows := slices.SortedFunc(maps.Values(g.rows), func(a, b guestRow) int {
		return cmp.Compare(normalizeGuests(fmt.Sprint(a)), normalizeGuests(fmt.Sprint(b)))
	})
	state, err := json.Marshal(rows)
	return string(state), err
}

func checkGuests(t testing.TB, digest func(*guestList) (string, error), countClaims plan.Call) {
	world := tooltest.World[*guestList]{
		New: func() (*guestList, error) {
			return &guestList{rows: map[string]guestRow{"J1": {ID: "J1", Name: "a"}}}, nil
		},
		Digest:    digest,
		Normalize: normalizeGuests,
		Examples:  []tool.Call{{Name: "count"}, {Name: "invite", Arguments: `{"Name":"a"}`}},
		Pairs:     5,
	}
	type invitation struct{ Name string }
	tooltest.Check(t, world, func(g *guestList) ([]*tool.Tool, error) {
		invite, inviteErr := tool.New(tool.Spec[invitation, string]{
			Name:     "invite",
			Classify: func(in invitation) (plan.Call, error) { return plan.Writes("guests/" + in.Name), nil },
			Run: func(_ context.Context, in invitation) (string, error) {
				g.mu.Lock()
				defer g.mu.Unlock()
				id, partner := rand.Text(), rand.Text()
				now := fmt.Sprint("at ", time.Now().UnixNano())
				g.rows[id] = guestRow{ID: id, Invited: now, Name: in.Name}
				g.rows[partner] = guestRow{ID: partner, Invited: now, Host: id, Name: "partner of " + in.Name}
				return id, nil
			},
		})
		count, countErr := tool.New(tool.Spec[struct{}, int]{
			Name:     "count",
			Classify: func(struct{}) (plan.Call, error) { return countClaims, nil },
			Run: func(context.Context, struct{}) (int, error) {
				g.mu.Lock()
				defer g.mu.Unlock()
				return len(g.rows), nil
			},
		})
		return []*tool.Tool{invite, count}, cmp.Or(inviteErr, countErr)
	})
}

func TestTheAdviceOnRowsWithRandomIDsWorks(t *testing.T) {
	right, wrong := plan.ReadsTree("guests"), plan.Free()

	report := failing.Report(t, func(t testing.TB) { checkGuests(t, (*guestList).asMap, right) })
	assert.Contains(t, report, "sorted by their other fields: compare the text of each row after Normalize")

	checkGuests(t, (*guestList).asAdvised, right)

	report = failing.Report(t, func(t testing.TB) { checkGuests(t, (*guestList).asAdvised, wrong) })
	assert.Contains(t, report, "claims too little")
}
