package line

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A view is what a host has read from the log.
type view struct {
	host      string    // the name of this host
	record    uint64    // the number of its last entry
	confirmed time.Time // when that was sent
	after     uint64    // the number of the last entry that was read
	hosts     map[string]*host
	queue     plan.Queue[origin] // the requests of all hosts
}

// An origin says where a request in the queue comes from.
type origin struct {
	host string
	by   exec.Caller
}

// A host is another process, or this one.
type host struct {
	entry     uint64    // the number of its last entry
	read      time.Time // when that was read
	leaseTime time.Duration
	places    map[uint64]*plan.Entry[origin] // its requests in the queue
}

// A state is the data of a [Record].
type state struct {
	LeaseTime time.Duration
	Requests  []request
}

type request struct {
	// Place orders the requests of all hosts. It is also the fencing token. A new request has none: it gets the number of
	// its first entry, followed by its index there.
	Place uint64 `json:",omitempty"`
	exec.Request
}

const (
	indexBits   = 16
	maxRequests = 1 << indexBits // in one record
)

// join gives this host a new name, so that it starts without an entry in the log.
func (d *Domain) join() {
	d.view = view{host: rand.Text(), hosts: map[string]*host{}}
	for _, l := range d.own {
		l.place, l.queued = 0, nil
	}
}

func (d *Domain) encode(leases []*lease) []byte {
	if len(leases) == 0 {
		return nil
	}
	s := state{LeaseTime: d.leaseTime}
	for _, l := range leases {
		s.Requests = append(s.Requests, request{l.place, l.request})
	}
	data, _ := json.Marshal(s) // has only strings and numbers
	return data
}

// receive updates the view.
func (d *Domain) receive(m message, entries []Entry) error {
	own := slices.IndexFunc(entries, func(e Entry) bool { return e.Host == d.host })
	leaves := m.writes && len(m.leases) == 0
	if own < 0 && m.writes || own >= 0 && len(entries[own].Data) == 0 && !leaves { // another host has removed this one
		d.loseAll()
		d.join()
		return nil
	}
	if leaves && d.unload != nil {
		// The next request reads these entries again, and most will have changed by then.
		d.record = entries[own].Seq
		return nil
	}
	states := make([]state, len(entries))
	for i, e := range entries {
		if len(e.Data) > 0 {
			if err := json.Unmarshal(e.Data, &states[i]); err != nil {
				return fmt.Errorf("entry %d of the log cannot be read: %w", e.Seq, err)
			}
		}
	}
	if m.writes {
		d.confirmed, d.record = m.sent, entries[own].Seq
	}
	d.update(entries, states)
	for i, l := range m.leases {
		if l.place == 0 {
			l.place = place(d.record, i)
		}
		l.queued = d.hosts[d.host].places[l.place]
	}
	d.grant()
	return nil
}

func place(entry uint64, index int) uint64 { return entry<<indexBits + uint64(index) }

// update brings the queue up to date with new entries.
func (d *Domain) update(entries []Entry, states []state) {
	type arrival struct {
		request
		host string
	}
	var arrivals []arrival
	for i, e := range entries {
		before := d.hosts[e.Host]
		h := &host{entry: e.Seq, read: time.Now(), leaseTime: states[i].LeaseTime, places: map[uint64]*plan.Entry[origin]{}}
		for j, r := range states[i].Requests {
			r.Place = cmp.Or(r.Place, place(e.Seq, j))
			if before != nil && before.places[r.Place] != nil {
				h.places[r.Place] = before.places[r.Place]
				delete(before.places, r.Place)
			} else {
				arrivals = append(arrivals, arrival{r, e.Host})
			}
		}
		if before != nil {
			for _, ended := range before.places {
				d.queue.Remove(ended)
			}
		}
		d.hosts[e.Host] = h
		if len(e.Data) == 0 {
			delete(d.hosts, e.Host)
		}
		d.after = max(d.after, e.Seq)
	}
	slices.SortFunc(arrivals, func(a, b arrival) int { return cmp.Compare(a.Place, b.Place) })
	for _, a := range arrivals {
		d.hosts[a.host].places[a.Place] = d.queue.Add(a.Call, origin{a.host, a.By})
	}
}
