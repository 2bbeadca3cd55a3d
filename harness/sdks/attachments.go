package sdks

import (
	"encoding/base64"
	"slices"

	"github.com/keywave-go/keywave/tool"
)

// attachments returns what [tool.Result.Text] leaves out: the images and notes of the results.
// Each block has a Text, or a File that is an image. Send them after the results as content of the
// user, because not every model takes images within a result.
func attachments(calls []tool.Call, results []tool.Result) (blocks []tool.Block) {
	for i, r := range results {
		for _, b := range r.Content {
			if isImage(b) {
				caption := "Image in the result of " + calls[i].Name + " " + calls[i].ID + ":"
				blocks = append(blocks, tool.Block{Text: caption}, b)
			}
		}
		for _, note := range r.Notes {
			text := tool.Result{Content: note.Content}.Text()
			blocks = append(blocks, tool.Block{Text: "Note from " + note.Source + ":\n" + text})
			for _, b := range note.Content {
				if isImage(b) {
					blocks = append(blocks, b)
				}
			}
		}
	}
	return blocks
}

// imageTypes are the types that all three providers accept.
var imageTypes = []string{"image/png", "image/jpeg", "image/webp"}

func isImage(b tool.Block) bool {
	return b.File != nil && len(b.File.Data) > 0 && slices.Contains(imageTypes, b.File.MediaType)
}

func dataURL(f *tool.File) string {
	return "data:" + f.MediaType + ";base64," + base64.StdEncoding.EncodeToString(f.Data)
}
