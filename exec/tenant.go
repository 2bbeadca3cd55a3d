package exec

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
)

// Tenant divides the domain of [In] among tenants that share no resources. Calls of different
// tenants never conflict: the same key names a different resource for each tenant, and an exclusive
// call runs alone only within its tenant. The limits of [Group] and [Shared] still apply to all
// tenants together. Tenant works with every [Domain], and a tenant without calls uses no memory.
//
// The function returns the name of the tenant, and must be quick. A run or a lane calls it once,
// and a gate calls it for each [Place.Enter]. If it returns an error or an empty name, no call
// runs.
//
// Give this option to every run, lane and gate that uses the tenants' resources. Nested calls in
// the same domain inherit it. A call without a tenant is kept apart from the tenants' calls only if
// it is exclusive.
func Tenant(name func(context.Context) (string, error)) Option {
	return func(o *options) error {
		if name == nil {
			return fmt.Errorf("%w: Tenant needs a function", ErrOption)
		}
		o.tenantOf = name
		return nil
	}
}

// A tenant is the key below which a domain sees all keys of a tenant. Processes of different
// releases share domains, so its spelling must not change.
type tenant string

const tenantPrefix = "tenant:"

// name returns the name that the function of [Tenant] has returned, or "" without a tenant.
func (t tenant) name() string {
	escaped := strings.TrimPrefix(string(t), tenantPrefix)
	name, _ := url.PathUnescape(escaped) // resolveTenant has escaped it
	return name
}

// Tenant says where the calls of the lane run, by its options or by the call whose body has made it.
// name is that of their [Tenant], or empty. inDomain reports whether they have a domain at all.
func (l *Lane) Tenant() (name string, inDomain bool) { return l.tenant.name(), l.root != nil }

func (s *scope) resolveTenant(ctx context.Context) error {
	if s.tenantOf == nil {
		return nil
	}
	if s.domain == nil {
		return fmt.Errorf("%w: Tenant needs a domain: add In", ErrOption)
	}
	name, err := s.tenantOf(WithoutChecks(ctx))
	if err != nil {
		return fmt.Errorf("tenant: %w", err)
	}
	if name == "" {
		return errors.New("tenant: the name is empty")
	}
	s.tenant = tenant(tenantPrefix + url.PathEscape(name))
	if s.owner == nil {
		return nil
	}
	if outer := s.owner.scope.tenant; outer != "" && outer != s.tenant {
		return fmt.Errorf("%w: a call of %s makes calls for %s", ErrUncovered, outer, s.tenant)
	}
	return nil
}

// confine returns the classification that keeps a call apart within the tenant only. A nested call
// queues only with the other calls of a body that holds claims.
func (t tenant) confine(c plan.Call, nested bool) plan.Call {
	switch {
	case t == "":
		return c
	case !c.Exclusive() && len(c.Claims) > 0:
		c.Claims = slices.Clone(c.Claims)
		for i, claim := range c.Claims {
			c.Claims[i].Key = string(t) + "/" + claim.Key
		}
		return c
	case nested || c.MakesCalls:
		return c
	case c.Exclusive():
		return plan.WritesTree(string(t))
	}
	return plan.Reads(string(t)) // a free call conflicts with exclusive ones
}

// declared undoes confine for the claims in a Block.
func (t tenant) declared(b Block) Block {
	if t == "" {
		return b
	}
	if b.Mine.Key == string(t) || b.Other.Key == string(t) {
		b.Mine, b.Other = plan.Claim{}, plan.Claim{}
		return b.known()
	}
	b.Mine.Key = strings.TrimPrefix(b.Mine.Key, string(t)+"/")
	b.Other.Key = strings.TrimPrefix(b.Other.Key, string(t)+"/")
	return b
}
