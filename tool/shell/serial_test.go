package shell

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// These tests run messages of the file tools and bash on real files, in real lanes, and compare
// them with a limit of 1. Each body first sleeps in the fake time of synctest. So a later call
// passes an earlier one whenever the lane lets it, without luck and without waiting.

func link(target string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(target), Mode: fs.ModeSymlink}
}

var project = fstest.MapFS{
	"a": {Data: []byte("x a\n")}, "d/a": {Data: []byte("x d/a\n")},
	"l": link("d"), "e/a": link("../a"), "up": link("n/../a"),
}

// A step is a call, such as "move a d/a" or "$ cat a", and the seconds that its body sleeps.
type step struct {
	Call  string
	Sleep int
}

func (s step) call(i int) tool.Call {
	name, rest, _ := strings.Cut(s.Call, " ")
	in := map[string]any{"path": rest}
	switch from, to, _ := strings.Cut(rest, " "); name {
	case "$":
		name, in = "shell", map[string]any{"command": rest}
	case "move":
		in = map[string]any{"from": from, "to": to, "overwrite": true}
	case "write":
		in["content"] = fmt.Sprintln("x written by", i)
	case "edit":
		in["old"], in["new"] = "x", fmt.Sprint("x ", i)
	case "remove":
		in["recursive"] = true
	case "grep":
		in["pattern"] = "x"
	case "glob":
		in["pattern"] = "**"
	}
	text, _ := json.Marshal(in)
	return tool.Call{ID: strconv.Itoa(i), Name: name, Arguments: string(text)}
}

// outcome returns the results of a message, and the files that it leaves.
func outcome(t require.TestingT, world tooltest.World[*keys.Root], steps []step, opt exec.Option) (texts []string) {
	root, err := world.New()
	require.NoError(t, err)
	defer world.Close(root)
	tools, err := files.New(root)
	require.NoError(t, err)
	bash, err := New(root)
	require.NoError(t, err)
	set, err := tool.NewSet(append(tools, bash)...)
	require.NoError(t, err)
	var calls []tool.Call
	for i, s := range steps {
		calls = append(calls, s.call(i))
	}
	p := tool.Pipeline{Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			i, _ := strconv.Atoi(c.Call.ID)
			time.Sleep(time.Duration(steps[i].Sleep) * time.Second)
			return next(ctx, c)
		}
	}}}
	results, err := p.Run(context.Background(), set, calls, opt)
	require.NoError(t, err)
	for i, r := range results {
		require.Empty(t, r.Code, r.Text())
		texts = append(texts, steps[i].Call+": "+r.Text())
	}
	digest, err := world.Digest(root)
	require.NoError(t, err)
	return append(texts, digest)
}

func mustEqualSerial(t require.TestingT, steps []step) {
	world := tooltest.Directory(project)
	want := outcome(t, world, steps, exec.Limit(1))
	require.Equal(t, want, outcome(t, world, steps, exec.Admit(plan.NewWaves)), "waves")
	require.Equal(t, want, outcome(t, world, steps, exec.Admit(plan.NewKeyed)), "keyed")
}

// lastFirst makes each call slower than all later ones together.
func lastFirst(calls []string) (steps []step) {
	for i, c := range calls {
		steps = append(steps, step{c, 1 << (len(calls) - i)})
	}
	return steps
}

func TestNoCallPassesOneThatWillUseItsFile(t *testing.T) {
	ostest.NeedUnix(t, "ln -s in bash")
	for name, calls := range map[string][]string{
		"a link is moved":          {"move l n", "read a", "move a n/a", "write d/a"},
		"a link is made":           {"$ ln -s d n", "write a", "$ cat a n/a", "write d/a"},
		"cd fails":                 {"$ cat d/a", "remove d", "$ cd d; cat a", "write a"},
		"diff follows a link":      {"$ diff d e", "write a"},
		"a link passes a new name": {"$ cat up", "write n/a"},
		"a parent is made":         {"$ realpath n/a", "write n/b"},
		"uniq gets a second file":  {"write d/0", "$ uniq d/*", "read d/a"},
		"a loop gets a new name":   {"write d/b", "$ for f in d/*; do cat ${f#d/}; done", "write b"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { mustEqualSerial(t, lastFirst(calls)) })
		})
	}
}

// In these calls, DIR and FILE stand for one of a few paths, so that calls often meet. All links
// that they make lead to places in the root.
var (
	redirecting = []string{
		"move l n", "remove DIR", "$ ln -sfn DIR n", "move DIR DIR", "$ ln -sfn DIR l",
		"$ ln -sfn FILE b", "$ rm -f l", "move up b", "remove FILE",
	}
	waiting = []string{
		"move w FILE", "$ cat w FILE", "$ <w; cd DIR; cat a", "$ <w; diff DIR DIR", "move FILE w",
		"$ <w; cd DIR && cat a", "$ cat w DIR/*", "$ cat w */a", "$ <w uniq DIR/*", "$ ls -F w DIR",
		"$ realpath w FILE", "$ [ -d DIR ] && cat w FILE", "$ echo w FILE | xargs cat",
		"$ for f in DIR/*; do cat w ${f#*/}; done", "$ find DIR -name a -exec cat w {} + 2>&1 | sort",
	}
	others = []string{
		"write FILE", "read FILE", "edit FILE", "move FILE FILE", "list DIR", "grep DIR", "glob DIR",
		"make_directory DIR", "write DIR",
	}
	dirs  = []string{"d", "n", "e", "l"}
	paths = []string{"n/a", "d/a", "a", "b", "n/b", "l/a", "d/b", "up", "e/a"}
)

func drawCall(t *rapid.T, forms []string) string {
	c := rapid.SampledFrom(forms).Draw(t, "form")
	for strings.Contains(c, "DIR") || strings.Contains(c, "FILE") {
		c = strings.Replace(c, "DIR", rapid.SampledFrom(dirs).Draw(t, "dir"), 1)
		c = strings.Replace(c, "FILE", rapid.SampledFrom(paths).Draw(t, "file"), 1)
	}
	return c
}

// messages have what it takes for one call to pass another: a call that changes what paths mean,
// calls that wait for a write of w, and writes that need not wait. Other calls come in between.
var messages = rapid.Custom(func(t *rapid.T) []step {
	calls := []string{drawCall(t, redirecting), "write w"}
	for range rapid.IntRange(1, 2).Draw(t, "waiting") {
		calls = append(calls, drawCall(t, waiting))
	}
	for _, path := range rapid.Permutation(paths[1:5]).Draw(t, "passing")[:3] {
		calls = append(calls, "write "+path)
	}
	for range rapid.IntRange(0, 4).Draw(t, "others") {
		forms := rapid.SampledFrom([][]string{others, redirecting, others}).Draw(t, "kind")
		calls = slices.Insert(calls, rapid.IntRange(0, len(calls)).Draw(t, "at"), drawCall(t, forms))
	}
	steps := lastFirst(calls)
	if rapid.IntRange(0, 2).Draw(t, "order") == 2 {
		for i := range steps { // bodies that wake at the same time really overlap
			steps[i].Sleep = rapid.IntRange(0, 3).Draw(t, "sleep")
		}
	}
	return steps
})

// For more messages, best with TMPDIR in memory:
//
//	go test ./tool/shell -run RandomMessages -timeout 1h -rapid.checks 20000 -rapid.seed 0
func TestRandomMessagesEqualALimitOfOne(t *testing.T) {
	ostest.NeedUnix(t, "ln -s in bash")
	settings := map[string]string{"rapid.seed": "1", "rapid.checks": "15"}
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		settings["rapid.checks"] = "500"
	}
	flag.Visit(func(given *flag.Flag) { delete(settings, given.Name) })
	for name, value := range settings {
		f := flag.Lookup(name)
		require.NoError(t, f.Value.Set(value))
		defer f.Value.Set(f.DefValue)
	}
	rapid.Check(t, func(t *rapid.T) {
		steps := messages.Draw(t, "message")
		rapid.SyncTest(t, func(t *rapid.T) { mustEqualSerial(t, steps) })
	})
}
