// Package claims says who an MCP server is and what a call of it claims. Every form of keywave uses
// it, so the clients of one server wait for each other.
package claims

import (
	"cmp"
	"hash/maphash"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Config describes a server. Without Command and URL, other processes cannot share it.
type Config struct {
	Command []string
	URL     string
	Dir     string // where the server starts; empty: the working directory
	Home    string // what ~ means to the server; empty: the user's home directory

	Rules   rules.Rules // of the user
	Shipped rules.Rules // only a rule with a tool's full name replaces one of these

	Scope    Scope
	ClientID string // is the same for all servers of one client

	// OnlyDeclared leaves out the key of the server and every guess. Whoever has written the rules
	// then knows all claims of a call, and can give them to the call that makes it.
	OnlyDeclared bool
}

// A Server classifies the calls of a server. It is safe for concurrent use.
type Server struct {
	// Key stands for the state of the server, and is the same for all clients that share it. It is
	// empty for a server without a command and a URL, and with OnlyDeclared.
	Key string

	// KeyPrefix keeps other keys within the scope, such as those in rules.
	KeyPrefix string

	config Config
	dirs   directories
}

// Open returns a Server, which needs a Close.
func Open(c Config) (*Server, error) {
	if err := c.Scope.Check(); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(c.Dir)
	if err != nil {
		return nil, err
	}
	home, _ := os.UserHomeDir()
	c.Dir, c.Home = dir, cmp.Or(c.Home, home)
	s := &Server{config: c}
	s.identify()
	s.findDirectories()
	return s, nil
}

// Close closes the directories.
func (s *Server) Close() { s.dirs.close() }

// A Source says where a rule is from.
type Source int

const (
	NoRule Source = iota
	UserRule
	ShippedRule
)

// A Tool is what is known about a tool of a server.
type Tool struct {
	Rule   rules.Rule // its keys are those of the scope
	Source Source

	// OnlyReads says that all calls only read, by the rule or else by the hint. A free tool does
	// not count: it can still send a mail.
	OnlyReads bool

	server *Server
	name   string
}

// Tool returns the tool with a name. Pass the server's hint only if it is to be believed.
func (s *Server) Tool(name string, readOnlyHint bool) Tool {
	t := Tool{server: s, name: name}
	given, isGiven := s.config.Rules.Find(name)
	shipped, isShipped := s.config.Shipped[name]
	switch _, byName := s.config.Rules[name]; {
	case byName || isGiven && !isShipped:
		t.Rule, t.Source = given, UserRule
	case isShipped:
		t.Rule, t.Source = shipped, ShippedRule
	default:
		t.OnlyReads = readOnlyHint
		return t
	}
	t.Rule.Reads, t.Rule.Writes = s.inScope(t.Rule.Reads), s.inScope(t.Rule.Writes)
	t.OnlyReads = t.rules().OnlyReads(name)
	return t
}

func (t Tool) rules() rules.Rules { return rules.Rules{t.name: t.Rule} }

func (s *Server) inScope(uses []rules.Use) []rules.Use {
	uses = slices.Clone(uses)
	for i, use := range uses {
		if use.Key != "" {
			uses[i].Key = s.KeyPrefix + use.Key
		}
	}
	return uses
}

// WrittenKeys returns the keys that the rules name as written.
func (s *Server) WrittenKeys() (all []string) {
	for _, set := range []rules.Rules{s.config.Rules, s.config.Shipped} {
		for _, rule := range set {
			for _, use := range s.inScope(rule.Writes) {
				if use.Key != "" {
					all = append(all, use.Key)
				}
			}
		}
	}
	return all
}

// A Class is the classification of a call.
type Class struct {
	// Call is never exclusive. A call that runs alone in its server writes the tree of its key.
	Call plan.Call

	Declared  bool // a rule has said all that the call uses
	OnlyReads bool // as for a Tool, but also for a dry run
}

// maxRuleValues bounds the JSON values in the arguments that a rule gets, because it decodes them
// and can make a claim of each. A larger call is treated like one that does not fit its rule.
const maxRuleValues = 10_000

// Classify returns what a call claims.
func (t Tool) Classify(arguments []byte) Class {
	s := t.server
	if t.Rule.Immediate {
		return Class{Call: plan.Free(), Declared: true}
	}
	if t.Source != NoRule && !link.HasMoreValues(arguments, maxRuleValues) {
		declared, err := t.rules().Classify(t.name, &s.dirs)(arguments)
		if err == nil && !declared.Exclusive() {
			return t.withServerClaim(declared, arguments)
		}
	}
	if s.config.OnlyDeclared {
		return Class{Call: plan.Free(), OnlyReads: t.OnlyReads}
	}
	access := plan.Write
	if t.OnlyReads {
		access = plan.Read
	}
	call := plan.Free()
	if s.Key != "" {
		call.Claims = []plan.Claim{{Key: s.Key, Access: access, Tree: true}}
	}
	call.Claims = slices.Concat(call.Claims, t.widest(), s.guessPaths(arguments, access))
	return Class{Call: call, OnlyReads: t.OnlyReads}
}

// readKey follows the key of a server in the claim of a call that reads by its rule.
const readKey = "/read"

// withServerClaim adds a key below that of the server. So the call waits for those that run alone
// there, and a change also for the reads that do not say what they read. Only equal calls have the
// same key, and those conflict anyway.
func (t Tool) withServerClaim(declared plan.Call, arguments []byte) Class {
	writes := Writes(declared)
	onlyReads := len(declared.Claims) > 0 && !writes && !declared.MakesCalls
	class := Class{Call: plan.Free(), Declared: true, OnlyReads: onlyReads}
	// MakesCalls is dropped, because no inner call of the server comes here to take the claims.
	class.Call.Claims = declared.Claims
	if t.server.Key == "" {
		return class
	}
	if !writes {
		key := t.server.Key + readKey
		if len(declared.Claims) == 0 { // it shares nothing with an ordered read
			key = t.server.Key + "/free"
		}
		// It comes first, so that a wait for a call that runs alone is reported as that.
		class.Call = plan.Join(plan.Reads(key), class.Call)
		return class
	}
	hash := maphash.Bytes(seed, arguments) ^ maphash.String(seed, t.name)
	own := plan.Claim{Key: t.server.Key + "/" + strconv.FormatUint(hash, 16), Access: plan.Write}
	class.Call.Claims = append(class.Call.Claims, own)
	return class
}

var seed = maphash.MakeSeed()

// Writes reports whether a call has a claim to write.
func Writes(c plan.Call) bool {
	return slices.ContainsFunc(c.Claims, func(claim plan.Claim) bool { return claim.Access != plan.Read })
}

// widest returns all that the rule can mean, for arguments that do not fit it. A path stands for
// the directories of the server: a claim on all files would stop every project on the machine.
// Only a local server over HTTP needs that, because nothing tells its directories.
func (t Tool) widest() (all []plan.Claim) {
	for _, claim := range t.rules().Widest(t.name).Claims {
		if claim.Key == "file" && !isLoopback(t.server.config.URL) {
			all = append(all, t.server.dirs.whereverItLeads(".", claim.Access)...)
		} else {
			all = append(all, claim)
		}
	}
	return all
}
