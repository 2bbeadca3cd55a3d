package main

import (
	"context"
	"errors"
	"net/http"
	"regexp"
)

type tenantKey struct{}

func tenantOf(ctx context.Context) (string, error) {
	tenant, ok := ctx.Value(tenantKey{}).(string)
	if !ok {
		return "", errors.New("the request has no tenant")
	}
	return tenant, nil
}

var (
	validName = regexp.MustCompile(`^[a-z0-9-]{1,40}$`) // names become parts of file names
	localHost = regexp.MustCompile(`^(127\.0\.0\.1|localhost)(:\d+)?$`)
)

// withTenant stands where a real service authenticates its users. It believes the path.
func withTenant(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		tenant := r.PathValue("tenant")
		switch {
		case !localHost.MatchString(r.Host): // a web page can point its own name at 127.0.0.1
			http.Error(w, "the shop answers only as localhost", http.StatusForbidden)
		case !validName.MatchString(tenant) || !validName.MatchString(r.PathValue("session")):
			http.Error(w, "a name has up to 40 of a-z, 0-9 and -", http.StatusBadRequest)
		default:
			next(w, r.WithContext(context.WithValue(r.Context(), tenantKey{}, tenant)))
		}
	}
}
