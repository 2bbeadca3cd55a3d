// Package flat rewrites the schemas of tools for servers that want a plain object at the top.
package flat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Schema moves the given keywords from the top of a schema to its description. The properties of
// alternatives become optional ones. A schema without those keywords keeps its bytes.
func Schema(schema json.RawMessage, keywords ...string) json.RawMessage {
	s, rules := membersOf(schema), members{}
	properties := membersOf(s.get("properties"))
	for _, name := range keywords {
		if value := s.take(name); value != nil {
			rules.add(name, value)
			var alternatives []struct{ Properties json.RawMessage }
			_ = json.Unmarshal(value, &alternatives) // not every keyword has any
			for _, alternative := range alternatives {
				for _, p := range membersOf(alternative.Properties) {
					if other := properties.take(p.name); other != nil && !bytes.Equal(other, p.value) {
						p.value = fmt.Appendf(nil, `{"anyOf":[%s,%s]}`, other, p.value)
					}
					properties.add(p.name, p.value)
				}
			}
		}
	}
	if len(rules) == 0 {
		return schema
	}
	var text string
	_ = json.Unmarshal(s.take("description"), &text)
	description, _ := json.Marshal(strings.TrimSpace(text + " Must satisfy " + string(rules.encode())))
	s.take("properties")
	s = append(s, member{"description", description}, member{"properties", properties.encode()})
	return keepTargets(s, rules)
}

// keepTargets encodes s, from which the keywords in rules were removed. If a $ref points into one
// of them, it adds them to $defs and points the reference there.
func keepTargets(s, rules members) json.RawMessage {
	const name = "originalTopLevel"
	var pairs []string
	for _, rule := range rules {
		pairs = append(pairs, `"#/`+rule.name+`/`, `"#/$defs/`+name+`/`+rule.name+`/`)
	}
	redirect := strings.NewReplacer(pairs...).Replace
	plain := s.encode()
	if redirect(string(plain)) == string(plain) {
		return plain
	}
	definitions := membersOf(s.take("$defs"))
	definitions.add(name, rules.encode())
	s.add("$defs", definitions.encode())
	return json.RawMessage(redirect(string(s.encode())))
}

// members is a JSON object that keeps its order, because models write arguments in that order.
type members []member

type member struct {
	name  string
	value json.RawMessage
}

func membersOf(raw json.RawMessage) (all members) {
	d := json.NewDecoder(bytes.NewReader(raw))
	if first, _ := d.Token(); first != json.Delim('{') {
		return nil
	}
	for d.More() {
		name, _ := d.Token()
		m := member{name: fmt.Sprint(name)}
		if d.Decode(&m.value) != nil {
			break
		}
		all = append(all, m)
	}
	return all
}

func (s members) get(name string) json.RawMessage {
	if i := slices.IndexFunc(s, func(m member) bool { return m.name == name }); i >= 0 {
		return s[i].value
	}
	return nil
}

// take removes a member and returns its value.
func (s *members) take(name string) json.RawMessage {
	value := s.get(name)
	*s = slices.DeleteFunc(*s, func(m member) bool { return m.name == name })
	return value
}

// add adds a member, unless there is one with the name.
func (s *members) add(name string, value json.RawMessage) {
	if s.get(name) == nil {
		*s = append(*s, member{name, value})
	}
}

func (s members) encode() json.RawMessage {
	out := []byte("{")
	for _, m := range s {
		name, _ := json.Marshal(m.name)
		out = fmt.Appendf(out, "%s:%s,", name, m.value)
	}
	return append(bytes.TrimSuffix(out, []byte(",")), '}')
}
