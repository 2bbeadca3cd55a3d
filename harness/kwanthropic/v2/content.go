package kwanthropic

import (
	"encoding/base64"
	"net/http"

	"github.com/anthropics/anthropic-sdk-go/v2"

	"github.com/keywave-go/keywave/harness/internal/omit"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// userContent converts what the user has sent.
func (p *prompt) userContent(content []tool.Block) (blocks []block) {
	for _, b := range content {
		converted, isFile := p.file(b)
		if !isFile {
			converted = anthropic.NewTextBlock(textOf(b))
		}
		blocks = append(blocks, converted)
	}
	return blocks
}

// results converts the results of one message.
func (p *prompt) results(results []session.CallResult) (blocks []block) {
	var behind []block // the API wants the results first
	for _, r := range results {
		id := validID(r.ID)
		result := anthropic.NewToolResultBlock(id, textOf(r.Content...), r.IsError)
		// The SDK leaves out a false value. But version 1 sent it, so the digests in stored logs
		// include it, and their thinking would be lost.
		result.OfToolResult.IsError = anthropic.Bool(r.IsError)
		for _, b := range r.Content {
			file, isFile := p.file(b)
			switch {
			case !isFile:
			case r.IsError: // a failed result may only have text
				behind = append(behind, anthropic.NewTextBlock("File in the result of "+id+":"), file)
			default:
				result.OfToolResult.Content = append(result.OfToolResult.Content, anthropic.ToolResultBlockParamContentUnion{
					OfText: file.OfText, OfImage: file.OfImage, OfDocument: file.OfDocument,
				})
			}
		}
		blocks = append(blocks, result)
	}
	return append(blocks, behind...)
}

// textOf returns the text of some blocks, in which each file is described by its type and size.
func textOf(content ...tool.Block) string { return tool.Result{Content: content}.Text() }

// file converts an image or a PDF, and returns false for any other block. A file that is left out
// becomes a text that says so.
func (p *prompt) file(b tool.Block) (converted block, isFile bool) {
	if b.File == nil {
		return block{}, false
	}
	// The type comes from the data, because the API rejects a file that states a wrong one.
	mediaType := http.DetectContentType(b.File.Data)
	switch mediaType {
	case "image/png", "image/jpeg", "image/gif", "image/webp":
		converted = anthropic.NewImageBlockBase64(mediaType, base64.StdEncoding.EncodeToString(b.File.Data))
	case "application/pdf":
		source := anthropic.Base64PDFSourceParam{Data: base64.StdEncoding.EncodeToString(b.File.Data)}
		converted = anthropic.NewDocumentBlock(source)
	default:
		return block{}, false
	}
	key := p.fileKeys.Next(b.File)
	if p.leftOut[key] {
		return anthropic.NewTextBlock(omit.Notice(b)), true
	}
	p.newFiles = append(p.newFiles, key)
	p.isPDF[key] = mediaType == "application/pdf"
	return converted, true
}
