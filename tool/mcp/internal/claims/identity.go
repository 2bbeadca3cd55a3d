package claims

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/links"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Scope says who shares the state of a server.
type Scope string

const (
	Machine   Scope = "machine"
	Directory Scope = "directory"
	Client    Scope = "client"
)

// Check returns an error for an unknown scope. The empty one stands for Machine.
func (s Scope) Check() error {
	if !slices.Contains([]Scope{"", Machine, Directory, Client}, s) {
		return fmt.Errorf("scope %q is not known: want client, directory or machine", s)
	}
	return nil
}

// serverKeys begins the key of each server.
const serverKeys = "server/"

// IsWholeServer reports whether a claim is that of a call that runs alone in its server.
func IsWholeServer(c plan.Claim) bool {
	return c.Tree && c.Access == plan.Write && strings.HasPrefix(c.Key, serverKeys)
}

// hashedKey matches the digest too, because a user's rule can have a key such as server/7.
var hashedKey = regexp.MustCompile(`^` + serverKeys + `[0-9a-f]{16}`)

// IsOnServer reports whether a claim is on the key of a server, or on one below it.
func IsOnServer(c plan.Claim) bool { return hashedKey.MatchString(c.Key) }

// identify sets the key of the server, and the prefix of the keys in its rules. Processes of
// different releases compare these keys, so those of the scope Machine must never change.
func (s *Server) identify() {
	words := s.resolvedCommand()
	if s.config.URL != "" {
		words = []string{s.config.URL}
	}
	var owner []string
	switch s.config.Scope {
	case Directory:
		dir, _ := links.Resolve(s.config.Dir)
		owner = []string{dir}
		s.KeyPrefix = "directory/" + digest(owner) + "/"
	case Client:
		owner = []string{rand.Text()}
		s.KeyPrefix = "client/" + s.config.ClientID + "/"
	}
	if len(words) > 0 && !s.config.OnlyDeclared {
		s.Key = serverKeys + digest(slices.Concat(words, owner))
	}
}

// digest hides words that can have a password.
func digest(words []string) string {
	hash := sha256.Sum256(fmt.Appendf(nil, "%q", words))
	return fmt.Sprintf("%x", hash[:8])
}

// resolvedCommand returns the command with absolute paths: "server ." is another server in each
// directory. The spelling decides what is a path, because the key must not change when the server
// creates the file.
func (s *Server) resolvedCommand() []string {
	words := slices.Clone(s.config.Command)
	for i, word := range words {
		switch first, _, _ := strings.Cut(filepath.ToSlash(word), "/"); first {
		case "~":
			words[i] = s.expandHome(word)
		case ".", "..":
			words[i] = filepath.Join(s.config.Dir, word)
		}
	}
	return words
}

func (s *Server) expandHome(path string) string {
	if first, rest, _ := strings.Cut(filepath.ToSlash(path), "/"); first == "~" {
		return filepath.Join(s.config.Home, rest)
	}
	return path
}

// packages find the servers with shipped rules in a command. The group is the name of the rules.
var packages = []*regexp.Regexp{
	regexp.MustCompile(`^(?:.*@modelcontextprotocol/|[^@]*/|)(?:mcp[-_])?server[-_]` +
		`(fetch|filesystem|git|memory|sqlite)(?:[@=/].*|\.exe|\.cmd)?$`),
	regexp.MustCompile(`(?:^|/)@?(playwright)[-/]mcp(?:[@/].*|\.cmd)?$`),
	regexp.MustCompile(`(?:^|/)(desktop-commander)(?:[@/].*|\.cmd)?$`),
}

// Shipped returns the rules that ship with keywave for the server that a command starts, or nil.
func Shipped(command []string) rules.Rules {
	if runsElsewhere(command) {
		return nil
	}
	for _, word := range command {
		for _, pattern := range packages {
			if found := pattern.FindStringSubmatch(filepath.ToSlash(word)); found != nil {
				known, _ := rules.Server(found[1]) // the patterns have only names with rules
				return known
			}
		}
	}
	return nil
}

// runsElsewhere reports whether the server of a command sees the files of another machine.
func runsElsewhere(command []string) bool {
	if len(command) == 0 {
		return false
	}
	program := strings.TrimSuffix(filepath.Base(command[0]), ".exe")
	return slices.Contains([]string{"docker", "podman", "ssh", "wsl"}, program)
}

func isFilesystem(r rules.Rules) bool {
	_, found := r["list_allowed_directories"]
	return found
}

func isLoopback(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}
