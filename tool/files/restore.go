package files

import (
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

// Restore notes which version of a file the agent has seen in the result of an earlier call, so
// that it cannot overwrite what has changed since. Before a session goes on, pass all of its calls
// that have a result, in order, including those of programs. Calls of other tools are ignored.
func (ws *Workspace) Restore(call tool.Call, result tool.Result) {
	w := &ws.w
	switch {
	case call.Name == "read":
		w.restoreRead(result)
	case result.IsError:
	case call.Name == "write", call.Name == "edit":
		w.restoreWrite(call, result)
	case call.Name == "move", call.Name == "remove":
		w.restoreMove(call, result)
	}
}

func (w *workspace) restoreRead(result tool.Result) {
	v := recordedRead(result)
	p, err := w.root.Follow("./" + v.Path) // a link may have taken the place of the file
	if err != nil || v.Path == "" {
		return
	}
	w.seen.Store(p.Key, v.Version)
	w.received.add(p.Key, v.Version, v, origin{})
}

// readHeader matches [readValue.header].
var readHeader = regexp.MustCompile(`^(.+?): \d+ bytes?, version ([0-9a-f]+), lines (\d+)-(\d+) of (\d+)` +
	`(?:, from column (\d+))?(?:.* goes on at offset (\d+), column (\d+))?`)

// recordedRead returns what a stored result of read has shown, with an empty path for nothing. The
// header decides, because a log drops large values, and a budget shortens only the text.
func recordedRead(result tool.Result) (v readValue) {
	if result.IsError {
		if rel, missing := strings.CutSuffix(result.Text(), ": "+syscall.ENOENT.Error()); missing {
			v.Path, v.Version = rel, absent
		}
		return v
	}
	_ = json.Unmarshal(result.Value, &v)
	header := readHeader.FindStringSubmatch(result.Text())
	if header == nil {
		return v
	}
	if v.Path == "" {
		v.Path, v.Version = header[1], header[2]
		if unquoted, err := strconv.Unquote(v.Path); err == nil && printable(unquoted) == v.Path {
			v.Path = unquoted
		}
	}
	v.From, _ = strconv.Atoi(header[3])
	v.To, _ = strconv.Atoi(header[4])
	v.Lines, _ = strconv.Atoi(header[5])
	v.Column, _ = strconv.Atoi(header[6])
	var cut longLine
	cut.Line, _ = strconv.Atoi(header[7])
	cut.Column, _ = strconv.Atoi(header[8])
	if cut.Line > 0 && !slices.Contains(v.Long, cut) { // nothing says what is whole after this cut
		v.To, v.Long = cut.Line, []longLine{cut}
	}
	return v
}

func (w *workspace) restoreWrite(call tool.Call, result tool.Result) {
	var v writeValue
	_ = json.Unmarshal(result.Value, &v)
	p, err := w.root.Follow("./" + v.Path)
	if err != nil || v.Path == "" {
		return
	}
	var in struct{ Version, Old, New string }
	if call.Name == "write" {
		w.received.addWritten(p.Key, v.Version, v.Created)
	} else if err := json.Unmarshal([]byte(call.Arguments), &in); err == nil && !v.Unseen {
		w.restoreEdit(p, in.Version, v.Version)
	}
	w.received.shift(p.Key, movesLines(in.Old, in.New))
	w.seen.Store(p.Key, v.Version)
}

// restoreEdit carries over what the model has seen of a file. The version that the edit has named
// can be older than the one that it has found: see [ownEdits].
func (w *workspace) restoreEdit(p keys.Path, named, after string) {
	before, remembered := w.known(named, p), w.known("", p)
	_, onlyEdited := w.edits.between(p.Key, named, remembered)
	if onlyEdited {
		before = remembered
	}
	w.received.edit(p.Key, before, after)
	w.edits.add(p.Key, editor{}, before, after, editTexts{}) // no later edit belongs to its message
}

func (w *workspace) restoreMove(call tool.Call, result tool.Result) {
	var v treeValue
	_ = json.Unmarshal(result.Value, &v)
	p, err := w.root.NoFollow("./" + v.Path)
	if err != nil || v.Path == "" {
		return
	}
	if call.Name == "remove" {
		w.moveVersions(p.Key, "")
	} else if from, err := w.root.NoFollow("./" + v.From); err == nil {
		w.moveVersions(from.Key, p.Key)
	}
}
