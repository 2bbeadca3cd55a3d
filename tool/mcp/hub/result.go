package hub

import (
	"encoding/json"
	"fmt"
	"maps"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

// A forwarded is the result of a server, with all its members.
type forwarded struct {
	*sdk.CallToolResult // gets from the SDK what the client's version of the protocol needs
	members             map[string]json.RawMessage
}

func newForwarded(result json.RawMessage) (*forwarded, error) {
	f := &forwarded{CallToolResult: &sdk.CallToolResult{Content: []sdk.Content{}}}
	if json.Unmarshal(result, &f.members) != nil {
		return nil, fmt.Errorf("the call has run, but its result is no object: %.80s", result)
	}
	var meta map[string]json.RawMessage // as float64, long numbers would lose digits
	_ = json.Unmarshal(f.members["_meta"], &meta)
	f.Meta = endToEnd(meta)
	delete(f.members, "_meta")
	delete(f.members, "resultType")
	return f, nil
}

// MarshalJSON implements [json.Marshaler].
func (f *forwarded) MarshalJSON() ([]byte, error) {
	own, err := json.Marshal(f.CallToolResult)
	if err != nil {
		return nil, err
	}
	var all map[string]json.RawMessage
	if err := json.Unmarshal(own, &all); err != nil {
		return nil, err
	}
	maps.Copy(all, f.members)
	return json.Marshal(all)
}

// endToEnd returns metadata without what is about one connection, such as its protocol version.
func endToEnd[V any](meta map[string]V) sdk.Meta {
	kept := sdk.Meta{}
	for key, value := range meta {
		switch key {
		case sdk.MetaKeyProtocolVersion, sdk.MetaKeyClientInfo, sdk.MetaKeyClientCapabilities,
			sdk.MetaKeyServerInfo, "io.modelcontextprotocol/logLevel":
		default:
			kept[key] = value
		}
	}
	return kept
}
