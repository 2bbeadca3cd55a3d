package tooltest_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/tooltest"
)

var folderFiles = fstest.MapFS{
	"a.txt":      {Data: []byte("one")},
	"b.txt":      {Data: []byte("two")},
	"docs/c.txt": {Data: []byte("three")},
	"tasks.db":   {Data: []byte(`{"T-101":"open","T-102":"open","T-103":"open"}`)},
}

// fileKey ignores letter case, because the file system may.
func fileKey(name string) string { return path.Join("files", strings.ToLower(name)) }

var folderDeclarations = []declaration{
	{"read", "path", func(in arguments) plan.Call { return plan.Reads(fileKey(in.Path)) }},
	{"list", "folder", func(in arguments) plan.Call { return plan.ReadsTree(fileKey(in.Folder)) }},
	{"write", "path text backup?", func(in arguments) plan.Call { return plan.Writes(fileKey(in.Path), fileKey(in.Path)+".old.txt") }},
	{"copy", "from to", func(in arguments) plan.Call {
		return plan.Join(plan.Reads(fileKey(in.From)), plan.Writes(fileKey(in.To)))
	}},
	{"move", "from to", func(in arguments) plan.Call { return plan.Writes(fileKey(in.From), fileKey(in.To)) }},
	{"update_task", "id status", func(arguments) plan.Call { return plan.Writes("tasks") }},
}

func folderFixture(t testing.TB, random *rand.Rand, m mistake) {
	world := tooltest.Directory(folderFiles)
	names := []string{"a.txt", "b.txt", "docs/c.txt"}
	world.Examples = examplesOf(folderDeclarations, func() map[string]any {
		name := names[random.IntN(len(names))]
		return map[string]any{
			"path": name, "from": name, "to": fmt.Sprintf("new%d.txt", random.IntN(100)), "text": "Hello",
			"folder": path.Dir(name), "id": ticketID(random.IntN(3)), "status": "closed",
		}
	})
	var current *keys.Root
	tools, err := toolsOf(folderDeclarations, m, func(_ context.Context, name string, in arguments) (string, error) {
		return runOnFiles(current, name, in)
	})
	tooltest.Check(t, world, func(root *keys.Root) ([]*tool.Tool, error) {
		current = root
		return tools, err
	})
}

func runOnFiles(root *keys.Root, name string, in arguments) (string, error) {
	for _, file := range []string{in.Path, in.From, in.To} {
		if file != "" && path.Ext(file) != ".txt" {
			return "", fmt.Errorf("%s is not a text file", file)
		}
	}
	switch name {
	case "read":
		data, err := root.ReadFile(in.Path)
		return string(data), err
	case "list":
		names, err := fs.Glob(root.FS(), path.Join(in.Folder, "*.txt"))
		return fmt.Sprint(names), err
	case "write":
		if in.Backup {
			if err := root.Rename(in.Path, in.Path+".old.txt"); err != nil {
				return "", err
			}
		}
		return "done", root.WriteFile(in.Path, []byte(in.Text), 0o600)
	case "copy":
		data, err := root.ReadFile(in.From)
		if err != nil {
			return "", err
		}
		return "done", root.WriteFile(in.To, data, 0o600)
	case "move":
		return "done", root.Rename(in.From, in.To)
	}
	return "done", updateTask(root, in)
}

// updateTask keeps all tasks in one file. It neither sleeps nor uses a context.
func updateTask(root *keys.Root, in arguments) error {
	data, err := root.ReadFile("tasks.db")
	if err != nil {
		return err
	}
	var tasks map[string]string
	if err := json.Unmarshal(data, &tasks); err != nil {
		return err
	}
	if tasks[in.ID] == "" {
		return errNotFound
	}
	tasks[in.ID] = in.Status
	return root.WriteFile("tasks.db", mustJSON(tasks), 0o600)
}
