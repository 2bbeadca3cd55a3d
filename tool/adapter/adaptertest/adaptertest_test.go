package adaptertest_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/adaptertest"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/tooltest"
)

func check(t testing.TB, rule rules.Rule) {
	world := tooltest.World[*atomic.Int64]{
		New:    func() (*atomic.Int64, error) { return new(atomic.Int64), nil },
		Digest: func(n *atomic.Int64) (string, error) { return fmt.Sprint(n.Load()), nil },
	}
	adaptertest.Check(t, world, func(n *atomic.Int64) (adapter.Config, []adapter.Tool, error) {
		next := func(context.Context, json.RawMessage) (string, error) { return fmt.Sprint(n.Add(1)), nil }
		tools := []adapter.Tool{
			{Name: "counter.next", Run: next, Parameters: json.RawMessage(`{"type":"object","properties":{"step":{"type":"integer"}}}`)},
			{Name: "undeclared", Run: next},
		}
		return adapter.Config{Rules: rules.Rules{"counter.next": rule}}, tools, nil
	})
}

func TestMain(m *testing.M) {
	flag.Set("rapid.nofailfile", "true") // tests fail here on purpose
	os.Exit(m.Run())
}

func TestOnlyTheRightDeclarationPasses(t *testing.T) {
	check(t, rules.WritesKey("counter", ""))

	for want, rule := range map[string]rules.Rule{
		"claims too little": rules.ReadsKey("counter", ""),
		`argument "stpe"`:   rules.WritesKey("counter", "stpe"),
	} {
		require.Contains(t, failing.Report(t, func(t testing.TB) { check(t, rule) }), want)
	}
}

func TestWorldsThatShareDataAreRefusedUntilTheAdviceIsFollowed(t *testing.T) {
	wrongClaim := adapter.Config{Rules: rules.Rules{"redeem": rules.ReadsKey("coupon", "")}}
	tools := func(used *atomic.Bool) (adapter.Config, []adapter.Tool, error) {
		redeem := func(context.Context, json.RawMessage) (string, error) { return fmt.Sprint(used.Swap(true)), nil }
		return wrongClaim, []adapter.Tool{{Name: "redeem", Run: redeem}}, nil
	}
	shared := new(atomic.Bool)
	world := tooltest.World[*atomic.Bool]{
		New:    func() (*atomic.Bool, error) { return shared, nil },
		Digest: func(used *atomic.Bool) (string, error) { return fmt.Sprint(used.Load()), nil },
	}
	checkWorld := func(t testing.TB) { adaptertest.Check(t, world, tools) }

	synctest.Test(t, func(t *testing.T) { // a change is not counted if a new second begins meanwhile
		require.Contains(t, failing.Report(t, checkWorld), "Let World.New build all data anew")
	})
	world.New = func() (*atomic.Bool, error) { return new(atomic.Bool), nil }
	require.Contains(t, failing.Report(t, checkWorld), "claims too little")
}
