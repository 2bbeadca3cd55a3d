package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A page may recommend only declarations that this file tests.
func TestEveryRecommendedDeclarationIsTestedHere(t *testing.T) {
	tests, err := os.ReadFile("declarations_test.go")
	require.NoError(t, err)
	declaration := regexp.MustCompile(`(plan|root)\.(Reads|Writes|Free)\w*\([^()]*\)`)
	for name, page := range read(t, "{README.md,tool/HOSTS.md,plan/doc.go,exec/doc.go,tool/doc.go}") {
		for _, recommended := range declaration.FindAllString(page, -1) {
			assert.True(t, strings.Contains(string(tests), recommended), "%s: %s has no test", name, recommended)
		}
	}
}

// lists is the state of the README's program.
type lists map[string]*[]string

func newLists() lists { return lists{"shop": {"milk"}, "todo": {"cook"}} }

func (l lists) digest() (string, error) {
	state, err := json.Marshal(l)
	return string(state), err
}

// tools returns a tool for each kind of declaration in the README.
func (l lists) tools() ([]*tool.Tool, error) {
	type Copy struct {
		From string `json:"from"`
		To   string `json:"to"`
	}
	errNoList := errors.New("there is no such list")
	add, errAdd := tool.New(tool.Spec[Item, []string]{
		Name:     "add",
		Classify: func(in Item) (plan.Call, error) { return plan.Writes("lists/" + in.List), nil },
		Run: func(_ context.Context, in Item) ([]string, error) {
			list, ok := l[in.List]
			if !ok {
				return nil, errNoList
			}
			*list = append(*list, in.Text)
			return *list, nil
		},
	})
	copyList, errCopy := tool.New(tool.Spec[Copy, string]{
		Name: "copy",
		Classify: func(in Copy) (plan.Call, error) {
			from, to := "lists/"+in.From, "lists/"+in.To
			return plan.Join(plan.Reads(from), plan.Writes(to)), nil
		},
		Run: func(_ context.Context, in Copy) (string, error) {
			if l[in.From] == nil || l[in.To] == nil {
				return "", errNoList
			}
			*l[in.To] = slices.Clone(*l[in.From])
			return "copied", nil
		},
	})
	tools, errs := []*tool.Tool{add, copyList}, []error{errAdd, errCopy}
	withoutArguments := func(name string, class plan.Call, run func() (string, error)) {
		made, err := tool.New(tool.Spec[struct{}, string]{
			Name:     name,
			Classify: func(struct{}) (plan.Call, error) { return class, nil },
			Run:      func(context.Context, struct{}) (string, error) { return run() },
		})
		tools, errs = append(tools, made), append(errs, err)
	}
	withoutArguments("show_shop", plan.Reads("lists/shop"), func() (string, error) {
		return fmt.Sprint(*l["shop"]), nil
	})
	withoutArguments("clear_shop", plan.Writes("lists/shop"), func() (string, error) {
		*l["shop"] = []string{}
		return "cleared", nil
	})
	withoutArguments("show_all", plan.ReadsTree("lists"), l.digest)
	withoutArguments("greet", plan.Free(), func() (string, error) { return "hello", nil })
	return tools, errors.Join(errs...)
}

func TestTheREADMEsDeclarationsGiveSerialResults(t *testing.T) {
	tooltest.Check(t, tooltest.World[lists]{
		New:    func() (lists, error) { return newLists(), nil },
		Digest: lists.digest,
		Examples: []tool.Call{
			{Name: "add", Arguments: `{"list": "shop", "text": "tea"}`},
			{Name: "copy", Arguments: `{"from": "shop", "to": "todo"}`},
		},
	}, lists.tools)
}

func TestDeclarationsConflictAsThePagesSay(t *testing.T) {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	write := func(path string) plan.Call {
		class, err := root.Writes(path)
		require.NoError(t, err)
		return class
	}
	must := func(class plan.Call, err error) plan.Call {
		require.NoError(t, err)
		return class
	}
	in := struct{ ID, Path string }{"1", "a.txt"}
	cancel := func(in struct{ ID string }) plan.Call { return plan.Writes("orders/" + in.ID) }
	first, second := struct{ ID string }{"1"}, struct{ ID string }{"2"}

	for i, tt := range []struct {
		a, b     plan.Call
		conflict bool
	}{
		// The README
		{plan.Reads("lists"), plan.Writes("lists/shop"), false},
		{write("a.txt"), write("./src/../a.txt"), true},
		{write("a.txt"), write("b.txt"), false},
		{plan.Writes("customers/C2"), plan.Reads("customers/C2"), true},
		{plan.Reads("a.txt"), plan.Reads("b.txt"), false},
		{plan.Reads("a.txt"), plan.Writes("a.txt"), true},
		{plan.Call{ConcurrencySafe: true}, plan.Call{ConcurrencySafe: true}, false},
		{plan.Call{ConcurrencySafe: true}, plan.Call{ConcurrencySafe: false}, true},
		// The guide for hosts
		{must(root.Reads(in.Path)), must(root.Writes(in.Path)), true},
		{must(root.Reads(".")), write("src/a.txt"), true},
		{must(root.Reads(".")), must(root.Reads(in.Path)), false},
		{plan.Join(plan.Writes("orders/"+in.ID), plan.Free()), cancel(first), true},
		{plan.WritesTree("customers"), plan.Reads("customers/C2"), true},
		// Package plan
		{plan.Reads("orders/1"), plan.Reads("orders/1"), false},
		{plan.Writes("orders/1"), plan.Reads("orders/1"), true},
		{plan.Writes("orders/1"), plan.Writes("orders/1"), true},
		{plan.Writes("orders/1"), plan.Writes("orders/2"), false},
		{plan.ReadsTree("orders"), plan.Writes("orders/2"), true},
		{plan.ReadsTree("orders"), plan.Writes("orders"), true},
		{plan.Free(), plan.Writes("orders/1"), false},
		{plan.Free(), plan.Call{}, true},
		// Package exec
		{plan.Writes("a"), plan.Reads("a"), true},
		{plan.Writes("a"), plan.Writes("b"), false},
		// Package tool
		{cancel(first), cancel(first), true},
		{cancel(first), cancel(second), false},
	} {
		assert.Equal(t, tt.conflict, plan.Conflict(tt.a, tt.b), "row %d: %v and %v", i+1, tt.a, tt.b)
	}
}

func TestPlainFirstFitReadsBeforeTheCopyAsTheREADMESays(t *testing.T) {
	calls := []plan.Call{plan.Writes("A"), plan.Join(plan.Reads("A"), plan.Writes("B")), plan.Reads("B")}
	assert.Equal(t, [][]int{{0, 2}, {1}}, plan.Waves(plan.NewFirstFit(), calls...))
	assert.Equal(t, [][]int{{0}, {1}, {2}}, plan.Waves(plan.NewWaves(), calls...))
}
