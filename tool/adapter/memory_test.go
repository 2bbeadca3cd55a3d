package adapter_test

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"
	"weak"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

func TestNoWayInKeepsTheArgumentsOfFinishedCalls(t *testing.T) {
	type record struct {
		ID string `json:"id"`
	}
	save, err := tool.New(tool.Spec[record, string]{
		Name:     "save",
		Classify: func(in record) (plan.Call, error) { return plan.Writes(in.ID), nil },
		Run:      func(context.Context, record) (string, error) { time.Sleep(time.Second); return "", nil },
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(save)
	require.NoError(t, err)

	for name, open := range map[string]func(*testing.T) func(arguments string){
		"domain": func(t *testing.T) func(string) {
			domain := exec.NewDomain()
			other, err := domain.Enqueue(exec.Request{Call: plan.Writes("other")}) // an empty queue forgets sooner
			require.NoError(t, err)
			t.Cleanup(other.Release)
			return func(arguments string) {
				ctx := context.WithValue(t.Context(), record{}, arguments) // as an agent puts its log there
				_, err := tool.Run(ctx, tools, []tool.Call{{Name: "save", Arguments: arguments}}, exec.In(domain))
				require.NoError(t, err)
			}
		},
		"guard and gate": func(t *testing.T) func(string) {
			guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"save": rules.WritesKey("records", "id")}})
			require.NoError(t, err)
			order := guard.NewOrder()
			return func(arguments string) {
				call := adapter.Call{ID: "1", Name: "save", Arguments: arguments}
				order.Expect(call)
				require.NoError(t, order.Run(t.Context(), call, func(context.Context) error { return nil }))
			}
		},
		"async": func(t *testing.T) func(string) {
			async, err := new(tool.Pipeline).OpenAsync(t.Context(), tools)
			require.NoError(t, err)
			t.Cleanup(func() { async.Close() })
			return func(arguments string) {
				calls := []tool.Call{ // the third passes the second, so the lane tracks their claims
					{ID: "1", Name: "save", Arguments: arguments},
					{ID: "2", Name: "save", Arguments: arguments},
					{ID: "3", Name: "save", Arguments: `{"id":"b"}`},
				}
				require.NoError(t, async.Start(calls))
				async.Wait(t.Context(), calls...)
			}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			run := open(t)
			var sent []weak.Pointer[byte]
			for range 6 {
				arguments := `{"id":"a"}` + strings.Repeat(" ", 1000)
				sent = append(sent, weak.Make(unsafe.StringData(arguments)))
				run(arguments)
			}
			time.Sleep(time.Hour)
			runtime.GC()
			runtime.GC()
			for i, arguments := range sent[:4] {
				assert.Nil(t, arguments.Value(), "%s, call %d", name, i+1)
			}
			runtime.KeepAlive(run)
		})
	}
}
