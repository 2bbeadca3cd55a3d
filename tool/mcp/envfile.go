package mcp

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/keywave-go/keywave/tool/text"
)

const (
	envComment = `\h*(?:#.*)?\n`

	// A backtick that is not closed can be part of a password, so the last form takes it.
	envValues = `\h*"((?:[A-Za-z]:|\.\.?|\\)\\[^\\"][^"\n]*)"` + envComment + // a Windows path
		`|\h*"((?:\\(?s:.)|[^"\\])*)"` + envComment +
		`|\h*'((?:[^'\n]|\\')*|[^']*)'` + envComment +
		"|\\h*`([^`]*)`" + envComment +
		`|\h*()(?:\h#.*)?\n` +
		`|\h*([^"'\s\p{Zs}].*?)(?:\h+#.*|\h*)\n`

	withEscapes = 3 // the group of envEntry for other values in double quotes
)

var (
	envGap   = envPattern(`\A(?:\s+|\h+|#.*)*`)
	envEntry = envPattern(`\A(?:export\h+)?([^\s\p{Zs}=:#"']+)\h*[=:](?:` + envValues + `)`)

	lineEnds   = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	envEscapes = strings.NewReplacer(`\\`, `\`, `\r\n`, "\r\n", `\n`, "\n", `\"`, `"`, `\'`, `'`, `\$`, `$`)
)

// envPattern compiles a pattern in which \h is a tab or any space, such as one copied from a web page.
func envPattern(pattern string) *regexp.Regexp {
	return regexp.MustCompile(strings.ReplaceAll(pattern, `\h`, `[\t\p{Zs}]`))
}

// readEnvFile reads a dotenv file. A $ in it stays as it is, because passwords can have one. So
// does a # within a word, a backslash that begins no escape, and each one in a path such as "C:\new\".
func readEnvFile(file string) (map[string]string, error) {
	data, err := text.ReadFile(file, maxConfig)
	if err != nil {
		return nil, fmt.Errorf("envFile: %w", err)
	}
	env := map[string]string{}
	rest := lineEnds.Replace(string(data)) + "\n"
	for number := 1; ; number++ {
		rest = rest[len(envGap.FindString(rest)):]
		if rest == "" {
			return env, nil
		}
		groups := envEntry.FindStringSubmatch(rest)
		if groups == nil { // the error must not quote the file, with its secrets
			return nil, fmt.Errorf("envFile: %s: want NAME=value, with closed quotes, in entry %d", file, number)
		}
		groups[withEscapes] = envEscapes.Replace(groups[withEscapes])
		env[groups[1]] = strings.Join(groups[2:], "") // only one form has matched
		rest = rest[len(groups[0]):]
	}
}
