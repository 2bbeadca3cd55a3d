// Package effect lets keywave's own tools say that a call which fails may have had an effect. The
// pipeline takes any other error of a tool to mean that the tool has described what happened.
package effect

import (
	"context"
	"sync/atomic"
)

type flagKey struct{}

// Watch returns the context for the body of a call, in which [Report] sets the flag.
func Watch(ctx context.Context, flag *atomic.Bool) context.Context {
	return context.WithValue(ctx, flagKey{}, flag)
}

// Report says that the call whose body was given ctx may have had an effect. Unlike a type of
// error, this also works if middleware replaces the error.
func Report(ctx context.Context) {
	flag, isWatched := ctx.Value(flagKey{}).(*atomic.Bool)
	if isWatched {
		flag.Store(true)
	}
}
