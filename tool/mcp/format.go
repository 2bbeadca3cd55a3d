package mcp

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/BurntSushi/toml"
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/tailscale/hujson"

	"github.com/keywave-go/keywave/tool/internal/shape"
	"github.com/keywave-go/keywave/tool/text"
)

// maxConfig bounds a configuration and the files that it names. ~/.claude.json can have megabytes.
const maxConfig = 16 << 20

// A dialect is a client that writes variables in a way of its own.
type dialect uint8

const (
	common dialect = iota // Claude, VS Code, Cursor and most others
	gemini
	openCode
	codex
)

// An object is a JSON object whose members are decoded when their meaning is known. Clients use
// one name, such as mcp or tools, for different things.
type object map[string]jsontext.Value

// object returns a member that is an object, or nil.
func (o object) object(name string) (member object) {
	_ = json.Unmarshal(o[name], &member)
	return member
}

// A config is a configuration file that is being read.
type config struct {
	file     string // absolute
	dir      string // of the project, absolute
	dialect  dialect
	top      object
	entries  object // by the names of the servers
	switches switches
}

func openConfig(dir, file string) (c *config, err error) {
	c = new(config)
	if c.dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if c.file, err = filepath.Abs(file); err != nil {
		return nil, err
	}
	if c.top, err = readObject(file); err != nil {
		return nil, err
	}
	if err := cmp.Or(c.findEntries(), c.readSwitches()); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return c, nil
}

var tomlTable = regexp.MustCompile(`(?m)^\s*\[mcp_servers\b`)

// readObject reads a file in TOML, or in JSON with comments.
func readObject(file string) (o object, err error) {
	data, unreadable := text.ReadFile(file, maxConfig)
	if unreadable != nil && !errors.Is(unreadable, text.ErrEncoding) {
		return nil, unreadable
	}
	if strings.TrimSpace(string(data)) == "" {
		return nil, unreadable
	}
	if strings.EqualFold(filepath.Ext(file), ".toml") || tomlTable.Match(data) {
		data, err = fromTOML(data)
	} else {
		data, err = withoutComments(data)
	}
	if err == nil {
		err = json.Unmarshal(data, &o)
	}
	if err != nil {
		return nil, cmp.Or(unreadable, fmt.Errorf("%s: %s", file, strings.TrimPrefix(err.Error(), "hujson: ")))
	}
	return o, nil
}

// fromTOML converts TOML to JSON.
func fromTOML(data []byte) ([]byte, error) {
	if err := shape.CheckTOML(data); err != nil {
		return nil, err
	}
	var tables map[string]any
	if err := toml.Unmarshal(data, &tables); err != nil {
		return nil, err
	}
	return json.Marshal(tables)
}

// withoutComments converts JSON with comments to JSON.
func withoutComments(data []byte) ([]byte, error) {
	if err := shape.CheckJSON(data); err != nil {
		return nil, err
	}
	return hujson.Standardize(append(data, '\n')) // it wants a line end after a comment
}

// findEntries finds the servers, and the dialect from where they stand.
func (c *config) findEntries() (err error) {
	top, mcp := c.top, c.top.object("mcp")
	switch {
	case top["mcpServers"] != nil && top["mcpServers"].Kind() != 'n':
		err = json.Unmarshal(top["mcpServers"], &c.entries)
		if filepath.Base(filepath.Dir(c.file)) == ".gemini" || filepath.Base(c.file) == "gemini-extension.json" ||
			mcp["allowed"] != nil || mcp["excluded"] != nil {
			c.dialect = gemini
		}
	case top["servers"] != nil: // mcp.json of VS Code
		err = json.Unmarshal(top["servers"], &c.entries)
	case top["mcp_servers"] != nil:
		c.dialect, err = codex, json.Unmarshal(top["mcp_servers"], &c.entries)
	case mcp.hasEntry() || mcp != nil && c.isOpenCode():
		c.dialect, c.entries = openCode, openCodeEntries(mcp)
	case mcp["servers"] != nil: // settings.json of VS Code
		top["inputs"], err = mcp["inputs"], json.Unmarshal(mcp["servers"], &c.entries)
	case top.hasEntry() && !strings.HasPrefix(filepath.Base(c.file), "settings."): // a plugin of Claude Code
		c.entries, c.top = top, nil
		delete(c.entries, "$schema")
	}
	if local := c.project().object("mcpServers"); local != nil {
		all := object{}
		maps.Copy(all, c.entries)
		maps.Copy(all, local)
		c.entries = all
	}
	if c.entries == nil && err == nil {
		err = errors.New(`there is no "mcpServers" in it: want {"mcpServers": {"NAME": {"command": "PROGRAM"}}}, ` +
			`or the servers of VS Code, OpenCode or Codex`)
	}
	return err
}

func (c *config) isOpenCode() bool {
	return strings.HasPrefix(filepath.Base(c.file), "opencode.") || c.top["permissions"].Kind() == '[' ||
		strings.Contains(string(c.top["$schema"]), "opencode.ai")
}

// openCodeEntries joins the servers of OpenCode's two formats, which one file can mix.
func openCodeEntries(mcp object) object {
	if !mcp.object("timeout").isEntry() {
		delete(mcp, "timeout")
	}
	if newer := mcp.object("servers"); !newer.isEntry() {
		delete(mcp, "servers")
		maps.Copy(mcp, newer)
	}
	return mcp
}

// project returns what ~/.claude.json says about the project, or nil.
func (c *config) project() object { return c.top.object("projects").object(filepath.ToSlash(c.dir)) }

func (o object) isEntry() bool { return o["command"] != nil || o["url"] != nil }

// hasEntry reports whether a member looks like the entry of a server.
func (o object) hasEntry() bool {
	for name := range o {
		if o.object(name).isEntry() {
			return true
		}
	}
	return false
}
