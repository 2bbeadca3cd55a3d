package tooltest_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A desk is the database of a help desk with 16 tools. Each request to it is atomic.
type desk struct {
	mu       sync.Mutex
	Tickets  map[string]*ticket  `json:"tickets"`
	Users    map[string]*user    `json:"users"`
	Comments map[string][]string `json:"comments"`
	Plans    map[int]int         `json:"plans"` // prices
	Created  int                 `json:"created"`
	Votes    int                 `json:"votes"`
}

type ticket struct {
	Title  string `json:"title"`
	Owner  string `json:"owner"`
	Status string `json:"status"`
	Fee    int    `json:"fee"`
	Label  string `json:"label"`
}

type user struct {
	Name   string `json:"name"`
	Credit int    `json:"credit"`
	Plan   int    `json:"plan"`
}

var emails = []string{"ann@example.com", "bob@example.com", "cy@example.com", "dee@example.com"}

const ticketCount = 6

func ticketID(i int) string { return fmt.Sprint("T-", 101+i) }

// newDesk gives only one ticket a fee and only two a comment, so most examples miss them.
func newDesk() (*desk, error) {
	d := &desk{
		Tickets:  map[string]*ticket{},
		Users:    map[string]*user{},
		Comments: map[string][]string{"T-102": {"Any news?"}, "T-105": {"It is urgent."}},
		Plans:    map[int]int{11: 5, 12: 8, 13: 9},
	}
	for i, email := range emails {
		d.Users[email] = &user{Name: strings.ToUpper(email[:2]), Credit: 50, Plan: 11 + i%2}
	}
	for i := range ticketCount {
		d.Tickets[ticketID(i)] = &ticket{Title: "It does not work.", Owner: emails[i%len(emails)], Status: "open"}
	}
	d.Tickets["T-104"].Fee = 20
	return d, nil
}

func (d *desk) dump() (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	text, err := json.Marshal(d)
	return string(text), err
}

func ticketKey(id string) string  { return "tickets/" + id }
func userKey(email string) string { return "users/" + strings.ToLower(email) }

func ticketKeys(ids []string) (keys []string) {
	for _, id := range ids {
		keys = append(keys, ticketKey(id))
	}
	return keys
}

// A declaration is a tool of a fixture: its parameters, and its right classification.
type declaration struct {
	name, parameters string
	classify         func(in arguments) plan.Call
}

var deskDeclarations = []declaration{
	{"get_ticket", "id", func(in arguments) plan.Call { return plan.Reads(ticketKey(in.ID)) }},
	{"list_tickets", "", func(arguments) plan.Call { return plan.ReadsTree("tickets") }},
	{"get_owner", "id", func(in arguments) plan.Call { return plan.ReadsTree(ticketKey(in.ID), "users") }},
	{"get_comments", "id", func(in arguments) plan.Call { return plan.Reads("comments/" + in.ID) }},
	{"get_user", "email", func(in arguments) plan.Call { return plan.Reads(userKey(in.Email)) }},
	{"create_ticket", "email text", func(arguments) plan.Call { return plan.WritesTree("tickets") }},
	{"set_title", "id text", func(in arguments) plan.Call { return plan.Writes(ticketKey(in.ID)) }},
	{"set_status", "id status", func(in arguments) plan.Call {
		if in.Status == "refunded" {
			return plan.WritesTree(ticketKey(in.ID), "users")
		}
		return plan.Writes(ticketKey(in.ID))
	}},
	{"label_tickets", "ids text", func(in arguments) plan.Call { return plan.Writes(ticketKeys(in.IDs)...) }},
	{"delete_ticket", "id cascade?", func(in arguments) plan.Call { return plan.Writes(ticketKey(in.ID), "comments/"+in.ID) }},
	{"add_comment", "id text", func(in arguments) plan.Call {
		return plan.Join(plan.Reads(ticketKey(in.ID)), plan.Writes("comments/"+in.ID))
	}},
	{"rename_user", "email text", func(in arguments) plan.Call { return plan.Writes(userKey(in.Email)) }},
	{"transfer", "from to amount", func(in arguments) plan.Call { return plan.Writes(userKey(in.From), userKey(in.To)) }},
	{"set_price", "plan amount", func(in arguments) plan.Call { return plan.Writes(fmt.Sprint("plans/", in.Plan)) }},
	{"charge", "email", func(in arguments) plan.Call {
		return plan.Join(plan.ReadsTree("plans"), plan.Writes(userKey(in.Email)))
	}},
	{"vote", "", func(arguments) plan.Call { return plan.Writes("votes") }},
}

// deskExamples returns one call of each tool. They name random records, so they rarely collide.
func deskExamples(random *rand.Rand) []tool.Call {
	return examplesOf(deskDeclarations, func() map[string]any {
		id, users := ticketID(random.IntN(ticketCount)), random.Perm(len(emails))
		return map[string]any{
			"id": id, "ids": []string{id}, "text": "Hello", "status": "closed", "amount": 3,
			"email": emails[users[0]], "from": emails[users[0]], "to": emails[users[1]], "plan": 11 + random.IntN(3),
		}
	})
}

var errNotFound = errors.New("not found")

// request returns the JSON of an operation's answer.
func (d *desk) request(_ context.Context, operation string, in arguments) (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	answer, err := d.apply(operation, in)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(answer)
	return string(text), err
}

func (d *desk) apply(operation string, in arguments) (any, error) {
	switch operation {
	case "list_tickets":
		return slices.Sorted(maps.Keys(d.Tickets)), nil
	case "get_comments":
		return d.Comments[in.ID], nil
	case "create_ticket":
		id := ticketID(ticketCount + d.Created)
		d.Created++
		d.Tickets[id] = &ticket{Title: in.Text, Owner: strings.ToLower(in.Email), Status: "open"}
		return id, nil
	case "label_tickets":
		for _, id := range in.IDs {
			if d.Tickets[id] == nil {
				return nil, errNotFound
			}
			d.Tickets[id].Label = in.Text
		}
	case "transfer":
		from, to := d.Users[strings.ToLower(in.From)], d.Users[strings.ToLower(in.To)]
		if from == nil || to == nil {
			return nil, errNotFound
		}
		from.Credit -= in.Amount
		to.Credit += in.Amount
	case "set_price":
		if _, ok := d.Plans[in.Plan]; !ok {
			return nil, errNotFound
		}
		d.Plans[in.Plan] = in.Amount
	case "get_votes":
		return d.Votes, nil
	case "set_votes":
		d.Votes = in.Amount
	case "get_user", "rename_user", "charge":
		return d.applyToUser(operation, in)
	default:
		return d.applyToTicket(operation, in)
	}
	return "done", nil
}

func (d *desk) applyToUser(operation string, in arguments) (any, error) {
	u := d.Users[strings.ToLower(in.Email)]
	if u == nil {
		return nil, errNotFound
	}
	switch operation {
	case "get_user":
		return u, nil
	case "rename_user":
		u.Name = in.Text
	case "charge":
		u.Credit -= d.Plans[u.Plan]
	}
	return "done", nil
}

func (d *desk) applyToTicket(operation string, in arguments) (any, error) {
	t := d.Tickets[in.ID]
	if t == nil {
		return nil, errNotFound
	}
	switch operation {
	case "get_ticket":
		return t, nil
	case "get_owner":
		return d.Users[t.Owner], nil
	case "set_title":
		t.Title = in.Text
	case "set_status":
		t.Status = in.Status
		if in.Status == "refunded" && t.Fee > 0 {
			d.Users[t.Owner].Credit += t.Fee
			t.Fee = 0
		}
	case "delete_ticket":
		delete(d.Tickets, in.ID)
		if in.Cascade {
			delete(d.Comments, in.ID)
		}
	case "add_comment":
		d.Comments[in.ID] = append(d.Comments[in.ID], in.Text)
	}
	return "done", nil
}

// withVote adds the one tool that makes two requests.
func withVote(request backend) backend {
	return func(ctx context.Context, name string, in arguments) (string, error) {
		if name != "vote" {
			return request(ctx, name, in)
		}
		votes, err := request(ctx, "get_votes", in)
		if err != nil {
			return "", err
		}
		if err := json.Unmarshal([]byte(votes), &in.Amount); err != nil {
			return "", err
		}
		in.Amount++
		return request(ctx, "set_votes", in)
	}
}

// overHTTP returns a backend that reaches another one through a server on loopback.
func overHTTP(t testing.TB, request backend) backend {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in arguments
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		answer, err := request(r.Context(), r.URL.Path[1:], in)
		if err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		}
		io.WriteString(w, answer)
	}))
	t.Cleanup(server.Close)
	server.Client().Transport.(*http.Transport).MaxIdleConnsPerHost = 8
	return func(ctx context.Context, name string, in arguments) (string, error) {
		request, err := http.NewRequestWithContext(ctx, "POST", server.URL+"/"+name, bytes.NewReader(mustJSON(in)))
		if err != nil {
			return "", err
		}
		response, err := server.Client().Do(request)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		answer, err := io.ReadAll(response.Body)
		if response.StatusCode != http.StatusOK {
			return "", errors.New(string(answer))
		}
		return string(answer), err
	}
}

// deskFixture tests the desk behind a transport. Like a real service, it is reset for each world.
func deskFixture(transport func(testing.TB, backend) backend) fixture {
	return func(t testing.TB, random *rand.Rand, m mistake) {
		var current atomic.Pointer[desk]
		request := func(ctx context.Context, name string, in arguments) (string, error) {
			return current.Load().request(ctx, name, in)
		}
		tools, err := toolsOf(deskDeclarations, m, withVote(transport(t, request)))
		world := tooltest.World[*desk]{New: newDesk, Digest: (*desk).dump, Examples: deskExamples(random)}
		tooltest.Check(t, world, func(d *desk) ([]*tool.Tool, error) {
			current.Store(d)
			return tools, err
		})
	}
}

// BenchmarkSixteenTools is one whole test of right declarations, with new tools for each world.
func BenchmarkSixteenTools(b *testing.B) {
	world := tooltest.World[*desk]{New: newDesk, Digest: (*desk).dump, Examples: deskExamples(seeded(1))}
	worlds := 0
	for b.Loop() {
		tooltest.Check(b, world, func(d *desk) ([]*tool.Tool, error) {
			worlds++
			return toolsOf(deskDeclarations, mistake{}, withVote(d.request))
		})
	}
	b.ReportMetric(float64(worlds)/float64(b.N), "worlds/op")
}
