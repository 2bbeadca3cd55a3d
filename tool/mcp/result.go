package mcp

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool"
)

// progressText returns progress in words, such as "copies files (3 of 10)".
func progressText(p *sdk.ProgressNotificationParams) string {
	text := strconv.FormatFloat(p.Progress, 'f', -1, 64)
	if p.Total > 0 {
		text += " of " + strconv.FormatFloat(p.Total, 'f', -1, 64)
	}
	if p.Message != "" {
		text = p.Message + " (" + text + ")"
	}
	return text
}

// result returns what a server has returned.
func result(sent json.RawMessage) (out tool.Result, err error) {
	var r sdk.CallToolResult
	if err := json.Unmarshal(sent, &r); err != nil {
		return out, fmt.Errorf("the call has run, but its result cannot be read: %w", err)
	}
	out.IsError = r.IsError
	var exact exactResult
	if r.StructuredContent != nil {
		_ = decodeExactly(sent, &exact) // the SDK has read it
		out.Value, err = json.Marshal(exact.StructuredContent)
	}
	if len(r.Meta) > 0 && err == nil {
		out.Meta, err = json.Marshal(r.Meta)
	}
	for _, c := range r.Content {
		out.Content = append(out.Content, block(c))
	}
	if out.Value == nil {
		return out, err
	}
	if strings.TrimSpace(out.Text()) == "" {
		out.Content = []tool.Block{{JSON: out.Value}}
	} else if rest := exact.notInContent(out.Text()); rest != nil {
		out.Content = append(out.Content, tool.Block{JSON: rest})
	}
	return out, err
}

func block(c sdk.Content) tool.Block {
	var f tool.File
	switch c := c.(type) {
	case *sdk.TextContent:
		return tool.Block{Text: c.Text}
	case *sdk.ImageContent:
		f = tool.File{MediaType: c.MIMEType, Data: c.Data}
	case *sdk.AudioContent:
		f = tool.File{MediaType: c.MIMEType, Data: c.Data}
	case *sdk.ResourceLink:
		f = tool.File{MediaType: c.MIMEType, URI: c.URI}
	case *sdk.EmbeddedResource:
		r := cmp.Or(c.Resource, new(sdk.ResourceContents))
		if r.Blob == nil {
			return tool.Block{Text: r.URI + ":\n" + r.Text}
		}
		f = tool.File{MediaType: r.MIMEType, URI: r.URI, Data: r.Blob}
	}
	f.MediaType = cmp.Or(f.MediaType, "application/octet-stream")
	return tool.Block{File: &f}
}
