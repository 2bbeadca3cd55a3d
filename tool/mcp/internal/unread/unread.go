// Package unread lets the hub tell package mcp that the model will never read some results, because
// the client has cancelled the program that got them.
package unread

import (
	"context"
	"sync"
)

// Results stands for the results of one program's calls.
type Results struct {
	mu     sync.Mutex // the calls of a program overlap
	onDrop []func()
}

type resultsKey struct{}

// Track returns the context for a program.
func Track(ctx context.Context) (context.Context, *Results) {
	r := new(Results)
	return context.WithValue(ctx, resultsKey{}, r), r
}

// OnDrop registers f for [Results.Drop], if ctx is that of a program's call.
func OnDrop(ctx context.Context, f func()) {
	r, isTracked := ctx.Value(resultsKey{}).(*Results)
	if !isTracked {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.onDrop = append(r.onDrop, f)
}

// Drop calls the registered functions.
func (r *Results) Drop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, f := range r.onDrop {
		f()
	}
}
