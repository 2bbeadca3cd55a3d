package sdks

import (
	"encoding/base64"
	"net/http"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool"
)

// resultText returns the text for the model. A tool can return nothing, and Anthropic refuses a blank
// text.
func resultText(r tool.Result) string {
	text := r.Text()
	if strings.TrimSpace(text) == "" {
		return "(no output)"
	}
	return text
}

// attachments returns what [tool.Result.Text] leaves out: the images and notes of the results.
// Each block has a Text, or a File that is an image. Send them after the results as content of the
// user, because not every model takes images within a result.
func attachments(calls []tool.Call, results []tool.Result) (blocks []tool.Block) {
	for i, r := range results {
		for _, b := range r.Content {
			if image, ok := asImage(b); ok {
				caption := "Image in the result of " + calls[i].Name + " " + calls[i].ID + ":"
				blocks = append(blocks, tool.Block{Text: caption}, image)
			}
		}
		for _, note := range r.Notes {
			text := tool.Result{Content: note.Content}.Text()
			blocks = append(blocks, tool.Block{Text: "Note from " + note.Source + ":\n" + text})
			for _, b := range note.Content {
				if image, ok := asImage(b); ok {
					blocks = append(blocks, image)
				}
			}
		}
	}
	return blocks
}

// imageTypes are the types that all three providers accept.
var imageTypes = []string{"image/png", "image/jpeg", "image/webp"}

// asImage returns a block as an image, if it is one. The type comes from the data, because providers
// refuse the whole request if a tool has named another one.
func asImage(b tool.Block) (image tool.Block, ok bool) {
	if b.File == nil {
		return tool.Block{}, false
	}
	file := &tool.File{MediaType: http.DetectContentType(b.File.Data), Data: b.File.Data}
	return tool.Block{File: file}, slices.Contains(imageTypes, file.MediaType)
}

func dataURL(f *tool.File) string {
	return "data:" + f.MediaType + ";base64," + base64.StdEncoding.EncodeToString(f.Data)
}
