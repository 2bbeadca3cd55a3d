package order

import (
	"context"
)

type sentKey struct{}

// OnSent returns a context for a call through package mcp, which calls sent when it has written it.
func OnSent(ctx context.Context, sent func()) context.Context {
	return context.WithValue(ctx, sentKey{}, sent)
}

// ReportSent calls the function of [OnSent], if there is one.
func ReportSent(ctx context.Context) {
	if sent, ok := ctx.Value(sentKey{}).(func()); ok {
		sent()
	}
}
