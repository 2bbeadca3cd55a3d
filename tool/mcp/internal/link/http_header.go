package link

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

func newClient() *http.Client {
	transport := http.DefaultTransport
	if usual, ok := transport.(*http.Transport); ok { // a program can have replaced it
		own := usual.Clone()
		own.MaxIdleConnsPerHost = 32 // parallel calls each have a connection
		transport = own
	}
	return &http.Client{Transport: transport, CheckRedirect: checkRedirect}
}

// checkRedirect keeps the headers and the arguments of calls from other hosts.
func checkRedirect(to *http.Request, via []*http.Request) error {
	from := via[len(via)-1]
	staysSecure := to.URL.Scheme == from.URL.Scheme || to.URL.Scheme == "https"
	if len(via) >= 10 || to.Method != from.Method || host(to.URL) != host(from.URL) || !staysSecure {
		return http.ErrUseLastResponse
	}
	return nil
}

// host returns the host of a URL, with its port unless that is the default.
func host(u *url.URL) string {
	defaultPort := ":80"
	if u.Scheme == "https" {
		defaultPort = ":443"
	}
	return strings.TrimSuffix(strings.ToLower(u.Host), defaultPort)
}

func origin(u *url.URL) string { return u.Scheme + "://" + host(u) }

// do sends a request with the headers of the user, those of the session, and more.
func (r *Remote) do(ctx context.Context, method string, s *session, more map[string]string, body []byte) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, cmp.Or(s.endpoint, r.address.URL), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(body) > 0 {
		// If net/http knows that a body is in memory, it reports WroteRequest while the request is
		// still in its buffer. The next request could then overtake this one.
		request.Body = struct{ io.ReadCloser }{request.Body}
	}
	if origin(request.URL) == origin(r.url) {
		maps.Copy(request.Header, r.address.Header)
	}
	if s.id != "" {
		request.Header.Set("Mcp-Session-Id", s.id)
	}
	if s.version != "" {
		request.Header.Set("Mcp-Protocol-Version", s.version)
	}
	for name, value := range more {
		request.Header.Set(name, value)
	}
	response, err := r.client.Do(request)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = fmt.Errorf("%s/…: %w", origin(request.URL), wrapped.Err) // the rest can have a key
	}
	return response, err
}

// protocolVersion returns the version that a request names, as each does since 2026-07-28, or "".
func protocolVersion(m Message) string {
	return Member[string](m.Params, "_meta", "io.modelcontextprotocol/protocolVersion")
}

// headers returns the headers for a message. Since the protocol 2026-07-28, servers want some of
// its members repeated there.
func (r *Remote) headers(m Message) map[string]string {
	header := map[string]string{"Content-Type": "application/json", "Accept": "application/json, text/event-stream"}
	version := protocolVersion(m)
	if version == "" {
		return header
	}
	header["Mcp-Protocol-Version"], header["Mcp-Method"] = version, m.Method
	params := Member[map[string]jsontext.Value](m.Params)
	name := cmp.Or(Member[string](params["name"]), Member[string](params["uri"]), Member[string](params["taskId"]))
	if name != "" {
		header["Mcp-Name"] = headerValue(name)
	}
	if m.IsCall() {
		r.mu.Lock()
		schema := r.schemas[name]
		r.mu.Unlock()
		addArgumentHeaders(header, schema, params["arguments"])
	}
	return header
}

// learnHeaders lists the tools, because their schemas say which headers a call needs, and the
// client can have its list from an earlier process.
func (r *Remote) learnHeaders(call Message, s *session) {
	const maxPages = 1000
	meta := Member[map[string]jsontext.Value](call.Params, "_meta")
	delete(meta, "progressToken") // it belongs to the call
	params := struct {
		Meta   map[string]jsontext.Value `json:"_meta"`
		Cursor string                    `json:"cursor,omitempty"`
	}{Meta: meta}
	for range maxPages {
		encoded, _ := json.Marshal(params, lenient)
		list := r.ownRequest("tools/list", string(encoded), ownTime)
		failure := list.post(s)
		list.finish()
		if failure != nil {
			return
		}
		params.Cursor = Member[string](list.response.Result, "nextCursor")
		if params.Cursor == "" {
			return
		}
	}
}

// addArgumentHeaders adds the arguments that a schema marks with x-mcp-header.
func addArgumentHeaders(header map[string]string, schema, value jsontext.Value) {
	name := Member[string](schema, "x-mcp-header")
	switch kind := value.Kind(); {
	case kind == '{' && schema != nil:
		properties := Member[map[string]jsontext.Value](schema, "properties")
		_ = eachMember(value, func(property string, inner jsontext.Value) {
			addArgumentHeaders(header, properties[property], inner)
		})
	case name == "":
	case kind == '"':
		header["Mcp-Param-"+name] = headerValue(Member[string](value))
	case kind == '0' || kind == 't' || kind == 'f':
		header["Mcp-Param-"+name] = string(Canonical(value))
	}
}

// headerValue encodes a text that a header would not carry as it is.
func headerValue(text string) string {
	const prefix = "=?base64?"
	plain := !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
	if plain && text == strings.TrimSpace(text) && !strings.HasPrefix(text, prefix) {
		return text
	}
	return prefix + base64.StdEncoding.EncodeToString([]byte(text)) + "?="
}
