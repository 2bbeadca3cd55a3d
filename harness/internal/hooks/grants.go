package hooks

import (
	"crypto/sha256"
	"fmt"
	"sync"

	"github.com/keywave-go/keywave/tool"
)

// A Grant is what a person has allowed with "always". Services store it as JSON.
type Grant struct {
	Fingerprint string `json:"fingerprint"`
	Scope       string `json:"scope,omitempty"`
}

// Fingerprint identifies a tool across processes. Its name is not enough: a server can redefine
// the tool, and in another place, such as a directory, the same definition reaches other data.
func Fingerprint(place string, t *tool.Tool) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %s", place, t.Name, t.Description, t.Parameters))
	return fmt.Sprintf("%x", sum[:16])
}

// Grants restores stored grants into a session. Each is restored at its first use, because its tool
// may not be known before: it can come later, or be one that only programs call.
type Grants struct {
	Session tool.Session

	mu     sync.Mutex
	unused map[Grant]bool
}

// NewGrants returns a session in which nothing is restored yet.
func NewGrants(stored []Grant) *Grants {
	g := &Grants{unused: map[Grant]bool{}}
	for _, grant := range stored {
		g.unused[grant] = true
	}
	return g
}

// Restore allows calls of t in the session, if the grant was stored.
func (g *Grants) Restore(grant Grant, t *tool.Tool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.unused[grant] {
		delete(g.unused, grant)
		g.Session.Allow(t, grant.Scope)
	}
}
