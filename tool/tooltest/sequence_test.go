package tooltest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A cinema gives each ticket the next ID of a sequence, which its digest does not show.
type cinema struct {
	Films, Guests map[int]string
	Tickets       map[int]cinemaTicket

	lastID     int
	leavesGaps bool // a failed insert uses up an ID, as in PostgreSQL
}

type cinemaTicket struct {
	Guest int `json:"guest"`
	Film  int `json:"film"`
}

func newCinema(leavesGaps bool) *cinema {
	c := &cinema{
		Films:      map[int]string{},
		Guests:     map[int]string{1: "Ann", 2: "Bob", 3: "Cy"},
		Tickets:    map[int]cinemaTicket{},
		leavesGaps: leavesGaps,
	}
	for id := 1; id <= 20; id++ {
		c.Films[id] = fmt.Sprint("film ", id)
	}
	return c
}

func (c *cinema) digest() (string, error) {
	state, err := json.Marshal(c)
	return string(state), err
}

func (c *cinema) sell(_ context.Context, in cinemaTicket) (int, error) {
	if c.Films[in.Film] == "" || c.Guests[in.Guest] == "" {
		if c.leavesGaps {
			c.lastID++
		}
		return 0, errors.New("a foreign key is violated")
	}
	c.lastID++
	c.Tickets[c.lastID] = in
	return c.lastID, nil
}

func (c *cinema) tools() ([]*tool.Tool, error) {
	type byID struct {
		ID int `json:"id"`
	}
	sell, errSell := tool.New(tool.Spec[cinemaTicket, int]{
		Name:     "sell",
		Classify: func(cinemaTicket) (plan.Call, error) { return plan.WritesTree("tickets"), nil },
		Run:      c.sell,
	})
	getFilm, errGet := tool.New(tool.Spec[byID, string]{
		Name:     "get_film",
		Classify: func(byID) (plan.Call, error) { return plan.ReadsTree("films"), nil },
		Run:      func(_ context.Context, in byID) (string, error) { return c.Films[in.ID], nil },
	})
	return []*tool.Tool{sell, getFilm}, errors.Join(errSell, errGet)
}

func TestGapsInASequenceCostNoExtraWorlds(t *testing.T) {
	countWorlds := func(leavesGaps bool) int {
		worlds := 0
		tooltest.Check(t, tooltest.World[*cinema]{
			New: func() (*cinema, error) {
				worlds++
				return newCinema(leavesGaps), nil
			},
			Digest: (*cinema).digest,
			Examples: []tool.Call{
				{Name: "sell", Arguments: `{"guest":2,"film":1}`},
				{Name: "get_film", Arguments: `{"id":1}`},
			},
		}, (*cinema).tools)
		return worlds
	}
	without, with := countWorlds(false), countWorlds(true)
	t.Logf("%d worlds without gaps, and %d with them", without, with)
	// The two runs draw different random messages, so their counts are never quite equal.
	assert.Less(t, with, without*3/2)
}
