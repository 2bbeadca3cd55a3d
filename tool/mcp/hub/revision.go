package hub

import (
	"fmt"

	"github.com/go-json-experiment/json/jsontext"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

// sessionless is the first revision of the protocol without initialize. Revisions are dates, so
// they can be compared as strings.
//
// It is also the first in which a structured result need not be an object. A server can use it
// while the client does not, so such schemas and results are converted.
const sessionless = "2026-07-28"

// isSessionless reports whether a request names such a revision in its metadata. The SDK's
// ProtocolVersion would fall back to what initialize has asked for, which need not be what it got.
func isSessionless(meta sdk.Meta) bool {
	revision, _ := meta[sdk.MetaKeyProtocolVersion].(string)
	return revision >= sessionless
}

// dropOtherOutputSchemas removes each output schema that is not that of an object. An older client
// would reject the whole list because of one.
func dropOtherOutputSchemas(tools []*sdk.Tool) {
	for _, t := range tools {
		schema, _ := t.OutputSchema.(map[string]any)
		if schema["type"] != "object" {
			t.OutputSchema = nil
		}
	}
}

// wrapStructuredContent makes the structured result an object, in the way of the official
// TypeScript server.
func (f *forwarded) wrapStructuredContent() {
	const member = "structuredContent"
	value, has := f.members[member]
	switch kind := jsontext.Value(value).Kind(); {
	case kind == 'n':
		delete(f.members, member)
	case has && kind != '{':
		f.members[member] = fmt.Appendf(nil, `{"result":%s}`, value)
	}
}
