package mcp

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/text"
)

// variables has the syntax of variables in each dialect. Codex has none.
var variables = map[dialect]*regexp.Regexp{
	common:   regexp.MustCompile(`\$\{(\\.|[^}"\\])*\}`),
	gemini:   regexp.MustCompile(`\$\{(\\.|[^}"\\])*\}|\$[A-Za-z_]\w*`),
	openCode: regexp.MustCompile(`\{(env|file):(\\.|[^}"\\])*\}`),
}

// expand replaces the variables in the strings of a JSON value.
func (e *entry) expand(data jsontext.Value) jsontext.Value {
	syntax := variables[e.dialect]
	if syntax == nil {
		return data
	}
	return syntax.ReplaceAllFunc(data, func(found []byte) []byte {
		written, _ := jsontext.AppendUnquote(nil, []byte(`"`+string(found)+`"`))
		quoted, _ := jsontext.AppendQuote(nil, e.variable(string(written)))
		return quoted[1 : len(quoted)-1]
	})
}

// variable returns the value of a variable such as ${HOME}, ${env:HOME} or ${HOME:-/root}.
func (e *entry) variable(written string) string {
	name, fallback, hasFallback := strings.Cut(strings.Trim(written, "${}"), ":-")
	if id, ok := strings.CutPrefix(name, "input:"); ok && !hasFallback {
		return e.input(id)
	}
	if file, ok := strings.CutPrefix(name, "file:"); ok && e.dialect == openCode {
		data, err := text.ReadFile(resolve(filepath.Dir(e.file), file), maxConfig)
		e.fail(err)
		return strings.TrimSpace(string(data))
	}
	name, optional := strings.CutPrefix(name, "env:")
	value, ok := e.lookup(name)
	switch {
	case value == "" && hasFallback:
		return fallback
	case ok:
	case !strings.HasSuffix(written, "}"): // it can be meant for a shell
		return written
	case optional || e.dialect == gemini:
		e.warn("%s is not set in the environment, so it is empty", written)
	default:
		e.fail(fmt.Errorf("%s is not set in the environment", written))
	}
	return value
}

// lookup returns a variable that clients define, or one of the environment.
func (c *config) lookup(name string) (string, bool) {
	switch name {
	case "workspaceFolder", "workspaceRoot", "workspacePath", "cwd", "PWD":
		return c.dir, true
	case "workspaceFolderBasename":
		return filepath.Base(c.dir), true
	case "pathSeparator", "/":
		return string(filepath.Separator), true
	case "userHome":
		home, err := os.UserHomeDir()
		return home, err == nil
	case "CLAUDE_PROJECT_DIR":
		return cmp.Or(os.Getenv(name), c.dir), true
	case "CLAUDE_PLUGIN_ROOT", "extensionPath":
		return cmp.Or(os.Getenv(name), filepath.Dir(c.file)), true
	}
	return os.LookupEnv(name)
}

var notInVariables = regexp.MustCompile(`\W`)

// input returns what VS Code would ask the user for.
func (e *entry) input(id string) string {
	name := strings.ToUpper(notInVariables.ReplaceAllString(id, "_"))
	if environment.MatchString(name + "=") { // an input named path does not mean PATH
		name = "INPUT_" + name
	}
	for _, name := range []string{"input:" + id, name} {
		if value, ok := os.LookupEnv(name); ok {
			return value
		}
	}
	var inputs []struct {
		ID      string `json:"id"`
		Default *plain `json:"default"`
	}
	_ = json.Unmarshal(e.top["inputs"], &inputs)
	for _, in := range inputs {
		if in.ID == id && in.Default != nil && !strings.Contains(string(*in.Default), "${input:") {
			return variables[common].ReplaceAllStringFunc(string(*in.Default), e.variable)
		}
	}
	e.fail(fmt.Errorf("${input:%s} is not set in the environment: set the variable %s", id, name))
	return ""
}

// resolve returns where a path leads that can be relative to dir, or begin with ~.
func resolve(dir, path string) string {
	if home, err := os.UserHomeDir(); err == nil && (path == "~" || strings.HasPrefix(path, "~/")) {
		return filepath.Join(home, path[1:])
	}
	if dir == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
