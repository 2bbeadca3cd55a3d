package hub

import (
	"encoding/json"
	"fmt"

	"github.com/go-json-experiment/json/jsontext"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/internal/schema"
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

// keepRevisionOpen keeps the SDK from fixing the client's revision at a server/discover request.
// A client that has waited too long for the answer sends initialize, which the SDK would then refuse
// as a duplicate. If the revision is blank here, the SDK takes that of the next request instead.
func keepRevisionOpen(discover sdk.Request) {
	discover.GetParams().GetMeta()[sdk.MetaKeyProtocolVersion] = ""
}

// hasRevision reports whether the client has chosen its revision. Until then, the SDK would send it
// notifications and requests that the newer ones forbid.
func hasRevision(client *sdk.ServerSession) bool { return client.InitializeParams() != nil }

// convertOutputSchemas removes each output schema that is not that of an object, and the booleans
// in the others. An older client would reject the whole list because of one.
func convertOutputSchemas(tools []*sdk.Tool) {
	for _, t := range tools {
		output, _ := t.OutputSchema.(map[string]any)
		t.OutputSchema = nil
		if output["type"] == "object" {
			encoded, _ := json.Marshal(output) // it was decoded from JSON
			t.OutputSchema = schema.WithoutBooleans(encoded)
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
