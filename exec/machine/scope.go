package machine

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
)

// Project sets the scope for work in a directory, in place of [Scope]. The scope is the nearest git
// repository or worktree that contains the directory when [Open] is called, or else the directory
// itself. It ends at nested repositories, as the package documentation describes.
//
// dir is an absolute path without links, and key is its key. A root from OpenRoot of package
// tool/keys gives both.
func Project(dir, key string) Option {
	return func(d *Domain) {
		top, found := repositoryKey(dir, key)
		d.template.Scope = []string{top}
		d.template.Project = true
		d.template.Repository = found
		d.template.Dir = dir
		d.template.DirKey = key
	}
}

// repositoryKey returns the key of the repository that contains a directory, or else its own key.
func repositoryKey(dir, key string) (top string, found bool) {
	top = key
	for {
		if isRepository(dir) {
			return top, true
		}
		parent := filepath.Dir(dir)
		if parent == dir || !strings.Contains(top, "/") {
			return key, false
		}
		dir, top = parent, path.Dir(top)
	}
}

// isRepository reports whether a directory is the top of a repository, worktree or submodule. In
// the last two, .git is a file. Like git, it passes over a .git directory without a HEAD.
func isRepository(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, ".git"))
	if err == nil && info.IsDir() {
		_, err = os.Lstat(filepath.Join(dir, ".git", "HEAD"))
	}
	return err == nil
}

// callFor returns the classification of e as it counts for the other call.
func (e *entry) callFor(other *entry) plan.Call {
	if slices.Equal(e.Scope, other.Scope) {
		return e.Call
	}
	return e.callForOtherScopes()
}

// callForOtherScopes puts the trees of the scope in place of "everything".
func (e *entry) callForOtherScopes() plan.Call {
	switch {
	case len(e.Scope) == 0:
	case e.Call.Exclusive():
		named, _ := partition(e.Call, func(c plan.Claim) bool { return strings.Trim(c.Key, "/") != "" })
		return plan.Join(plan.WritesTree(e.Scope...), named)
	case e.readsEverything():
		named, _ := partition(e.Call, func(c plan.Claim) bool {
			return strings.Contains(strings.TrimRight(c.Key, "/"), "/")
		})
		return plan.Join(plan.ReadsTree(e.Scope...), named)
	}
	return e.Call
}

// readsEverything reports whether the call only reads, without saying what.
func (e *entry) readsEverything() bool {
	writes := func(c plan.Claim) bool { return c.Access != plan.Read }
	return !slices.ContainsFunc(e.Call.Claims, writes) && slices.ContainsFunc(e.Scope, func(key string) bool {
		top, _, below := strings.Cut(key, "/")
		return below && e.Call.Covers(plan.Claim{Key: top, Access: plan.Read, Tree: true})
	})
}

// widest returns a classification for all scopes: if two entries conflict, so do their widest ones.
func (e *entry) widest() plan.Call {
	switch {
	case len(e.Scope) == 0:
		return e.Call
	case e.Call.Exclusive():
		return e.callForOtherScopes()
	case e.readsEverything():
		return plan.Join(e.Call, plan.ReadsTree(e.Scope...))
	}
	return plan.Join(e.Call, plan.Reads(e.Scope...)) // to meet the exclusive calls of its scope
}

// conflict reports whether e must wait for another call if that is ahead of it, and returns the
// claims that conflict.
func (e *entry) conflict(other *entry) (mine, theirs plan.Claim, found bool) {
	myCall, theirCall := e.callFor(other), other.callFor(e)
	if myCall.Exclusive() || theirCall.Exclusive() {
		return plan.Claim{}, plan.Claim{}, true
	}
	mine, theirs, found = plan.Overlap(myCall, theirCall)
	if !found || !e.Project || slices.Equal(e.Scope, other.Scope) {
		return mine, theirs, found
	}

	// A limited claim is a tree that leaves out the other call's project. Such a tree is also
	// limited while its call waits, or a build in one project would stop all those beside it.
	myLimited, myRest := partition(myCall, func(c plan.Claim) bool { return e.stopsAt(other, c) })
	theirLimited, theirRest := partition(theirCall, func(c plan.Claim) bool {
		yields := !other.Runs && !other.standsForAll(c) && e.liesBelow(c.Key)
		return yields || other.stopsAt(e, c)
	})
	_, myOutside := partition(myCall, plan.WritesTree(e.Scope...).Covers)
	_, theirOutside := partition(theirCall, plan.WritesTree(other.Scope...).Covers)
	pairs := [][2]plan.Call{{myRest, theirRest}, {myLimited, theirOutside}, {myOutside, theirLimited}}
	for _, pair := range pairs {
		mine, theirs, found = plan.Overlap(pair[0], pair[1])
		if found {
			break
		}
	}
	return mine, theirs, found
}

// stopsAt reports whether a claim of e leaves out the repository of inner. A declared write never
// does, because it can move or remove the repository.
func (e *entry) stopsAt(inner *entry, c plan.Claim) bool {
	isNested := e.Project && inner.Repository && slices.ContainsFunc(e.Scope, inner.liesBelow)
	if !isNested {
		return false
	}
	// The inner repository can have been created around the directory of e, after e chose its scope.
	worksInside := strings.HasPrefix(e.DirKey+"/", inner.Scope[0]+"/")
	return !worksInside && inner.liesBelow(c.Key) && (c.Access == plan.Read || e.standsForAll(c))
}

// standsForAll reports whether a claim is the tree that an exclusive call has for other scopes.
func (e *entry) standsForAll(c plan.Claim) bool {
	return e.Call.Exclusive() && slices.Contains(e.Scope, c.Key)
}

// liesBelow reports whether the scope of e is one tree that is below the key, and not equal to it.
func (e *entry) liesBelow(key string) bool {
	return len(e.Scope) == 1 && strings.HasPrefix(e.Scope[0], key+"/")
}

// partition divides the claims of a call between two safe calls.
func partition(call plan.Call, match func(plan.Claim) bool) (matching, rest plan.Call) {
	matching, rest = plan.Free(), plan.Free()
	for _, c := range call.Claims {
		if match(c) {
			matching.Claims = append(matching.Claims, c)
		} else {
			rest.Claims = append(rest.Claims, c)
		}
	}
	return matching, rest
}
