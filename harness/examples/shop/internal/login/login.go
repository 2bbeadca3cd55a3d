// Package login stands where a real service authenticates its users.
package login

import (
	"context"
	"errors"
	"net/http"
	"regexp"
)

type tenantKey struct{}

// WithTenant returns a context for the work of a tenant.
func WithTenant(ctx context.Context, tenant string) context.Context {
	return context.WithValue(ctx, tenantKey{}, tenant)
}

// Tenant returns the tenant of a request.
func Tenant(ctx context.Context) (string, error) {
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

// FromPath takes the tenant from the path of a request, and believes it.
func FromPath(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		tenant := r.PathValue("tenant")
		switch {
		case !localHost.MatchString(r.Host): // a web page can point its own name at 127.0.0.1
			http.Error(w, "the shop answers only as localhost", http.StatusForbidden)
		case !validName.MatchString(tenant) || !validName.MatchString(r.PathValue("session")):
			http.Error(w, "a name has up to 40 of a-z, 0-9 and -", http.StatusBadRequest)
		default:
			next(w, r.WithContext(WithTenant(r.Context(), tenant)))
		}
	}
}
