package snapshot_test

import (
	"encoding/json"
	"fmt"
	"io"
	"math/big"
	"net"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter/internal/snapshot"
)

type (
	list   struct{ Items []int }
	other  struct{ Items []int }
	nested struct{ *list }
	tagged struct {
		Numbers []int `json:"Items"`
	}
	chain struct {
		*chain
		Items []int
	}
	cart struct {
		_     sync.Mutex
		Items []int
	}
	custom struct{ Items []int }
)

func (custom) MarshalJSON() ([]byte, error) { return []byte("0"), nil }

func encode(t testing.TB, value any) string {
	data, err := json.Marshal(value)
	require.NoError(t, err)
	return string(data)
}

func TestLaterChangesDoNotReachASnapshot(t *testing.T) {
	items, counts, record := []int{1, 2}, map[int]int{1: 1}, &list{}
	values := []any{
		nil, 1, []int(nil), []int{}, (*list)(nil), nested{}, struct{ *nested }{},
		items, &items, counts, record, [1][]int{items}, [][]int{items[:1], items},
		map[string]any{"a": items, "b": nil, "c": []any{counts, time.Now()}},
		list{items}, struct{ list }{list{items}}, nested{record}, chain{new(chain), items},
		struct{ *nested }{&nested{&list{items}}},
		struct {
			*list `json:"list"`
			Items []int
		}{&list{items}, items},
		struct {
			list
			tagged
		}{tagged: tagged{items}},
		struct {
			list
			Items []int
			*cart
		}{Items: items, cart: &cart{}},
	}
	want := encode(t, values)
	copied := snapshot.Of(values)
	require.Equal(t, values, copied, "the types stay")
	items[0], counts[2], record.Items = 7, 7, items
	assert.Equal(t, want, encode(t, copied))
}

func TestWhatJSONHidesIsNotFollowed(t *testing.T) {
	items := []int{1}
	type view struct {
		list
		other
		nested
		Skipped []int `json:"-"`
		private []int
	}
	v := snapshot.Of(view{list{items}, other{items}, nested{&list{items}}, items, items})
	require.Equal(t, "{}", encode(t, v))
	renamed := snapshot.Of(struct {
		list
		tagged
	}{list: list{items}})
	twins := reflect.New(reflect.StructOf([]reflect.StructField{ // go vet would refuse the repeated tag
		{Name: "A", Type: reflect.TypeOf(items), Tag: `json:"n"`}, {Name: "B", Type: reflect.TypeOf(items), Tag: `json:"n"`},
	})).Elem()
	twins.Field(0).Set(reflect.ValueOf(items))
	assert.Equal(t, twins.Field(0).Pointer(), reflect.ValueOf(snapshot.Of(twins.Interface())).Field(0).Pointer())
	for i, hidden := range [][]int{v.list.Items, v.other.Items, v.nested.Items, v.Skipped, v.private, renamed.Items} {
		assert.Same(t, &items[0], &hidden[0], i)
	}
}

func TestOnlyTheVisiblePartOfAnEmbeddedStructIsCopied(t *testing.T) {
	type record struct{ Shown, Hidden []int }
	type view struct {
		*record
		Hidden string
		Whole  *record
	}
	live := &record{[]int{1}, []int{1}}
	copied := snapshot.Of(view{record: live, Whole: live})
	assert.NotSame(t, &live.Shown[0], &copied.Shown[0])
	assert.Same(t, &live.Hidden[0], &copied.record.Hidden[0])
	assert.NotSame(t, &live.Hidden[0], &copied.Whole.Hidden[0])
}

func TestLocksAndValuesThatEncodeThemselvesStayShared(t *testing.T) {
	for _, value := range []any{
		new(cart), make([]cart, 1), new([1]cart), map[int]cart{1: {}}, new(struct{ V atomic.Value }),
		big.NewInt(1), json.RawMessage("1"), net.IPv4zero, new(custom), io.EOF,
	} {
		assert.Equal(t, reflect.ValueOf(value).Pointer(), reflect.ValueOf(snapshot.Of(value)).Pointer(), "%T", value)
	}
	items := []int{1}
	live := &cart{Items: items}
	assert.Same(t, live, snapshot.Of(struct{ *cart }{live}).cart)
	assert.Same(t, &items[0], &live.Items[0], "the original is not written to")
	assert.Same(t, &items[0], &snapshot.Of(custom{items}).Items[0])
}

func TestARecordThatOccursTwiceIsMaskedInBothPlaces(t *testing.T) {
	record := map[string]int{"salary": 1}
	copied := snapshot.Of([]map[string]int{record, record})
	delete(copied[0], "salary")
	assert.Equal(t, "[{},{}]", encode(t, copied))
}

func TestAnEmbeddedRecordIsMaskedWithItsOtherOccurrence(t *testing.T) {
	record := &list{[]int{1}}
	copied := snapshot.Of([]any{record, nested{record}})
	copied[0].(*list).Items = nil
	assert.Equal(t, `[{"Items":null},{"Items":null}]`, encode(t, copied))
}

func TestACycleThroughAnEmbeddedPointerEnds(t *testing.T) {
	type node struct {
		Name string
		Next any
	}
	type renamed struct {
		*node
		Name string
	}
	whole, partly := new(node), new(node)
	whole.Next, partly.Next = struct{ *node }{whole}, renamed{node: partly}
	assert.NotSame(t, whole, snapshot.Of(whole))
	assert.NotSame(t, partly, snapshot.Of(partly).Next.(renamed).node)
}

func TestACycleIsLeftForTheServerToReport(t *testing.T) {
	pointer, slice, members := new(struct{ Next any }), make([]any, 1), map[string]any{}
	pointer.Next, slice[0], members["self"] = pointer, slice, members
	for _, value := range []any{pointer, slice, members} {
		_, err := json.Marshal(snapshot.Of(value))
		assert.Error(t, err)
	}
}

// BenchmarkSnapshot reports the time of a snapshot, relative to that of encoding the same value.
func BenchmarkSnapshot(b *testing.B) {
	type task struct {
		ID          int
		Title, Note string
		Due         time.Time
		Tags        []string
	}
	var tasks []*task
	for i := range 1000 {
		tasks = append(tasks, &task{i, fmt.Sprint("task ", i), "Call the customer first.", time.Now(), []string{"a", "b"}})
	}
	var maps any
	require.NoError(b, json.Unmarshal([]byte(encode(b, tasks)), &maps))
	for name, value := range map[string]any{"one": tasks[0], "structs": tasks, "maps": maps} {
		b.Run(name, func(b *testing.B) {
			var copying, encoding time.Duration
			for b.Loop() {
				start := time.Now()
				copied := snapshot.Of(value)
				middle := time.Now()
				_, _ = json.Marshal(copied)
				encoding += time.Since(middle)
				copying += middle.Sub(start)
			}
			b.ReportMetric(float64(copying)/float64(encoding), "encodings")
		})
	}
}
