package adaptertest_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/adaptertest"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/tooltest"
)

type rootKey struct{}

type appendArgs struct{ File, Text string }

// project is a world whose tools work in the subdirectory sub of the root in their context.
func project() tooltest.World[*keys.Root] {
	world := tooltest.Directory(fstest.MapFS{"sub/a.txt": {}, "sub/b.txt": {}})
	world.Examples = []tool.Call{{Name: "files.append", Arguments: `{"file":"a.txt","text":"one"}`}}
	world.Context = func(ctx context.Context, root *keys.Root) context.Context {
		return context.WithValue(ctx, rootKey{}, root)
	}
	return world
}

func subdirectory(ctx context.Context) (rules.Paths, error) {
	root, ok := ctx.Value(rootKey{}).(*keys.Root)
	if !ok {
		return nil, errors.New("the context has no directory")
	}
	return root.At("sub")
}

var appendTool = adapter.Tool{
	Name: "files.append",
	Parameters: json.RawMessage(`{"type":"object","required":["file","text"],
		"properties":{"file":{"type":"string"},"text":{"type":"string"}}}`),
	Run: func(ctx context.Context, arguments json.RawMessage) (string, error) {
		var in appendArgs
		if err := json.Unmarshal(arguments, &in); err != nil {
			return "", err
		}
		if !filepath.IsAbs(in.File) {
			in.File = filepath.Join(ctx.Value(rootKey{}).(*keys.Root).Name(), "sub", in.File)
		}
		data, err := os.ReadFile(in.File)
		if err != nil {
			return "", err
		}
		return "done", os.WriteFile(in.File, append(data, in.Text...), 0o600)
	},
}

var appendRules = rules.Rules{"files.append": rules.WritesPath("file")}

func hostWith(config adapter.Config, tools ...adapter.Tool) func(*keys.Root) (adapter.Config, []adapter.Tool, error) {
	return func(*keys.Root) (adapter.Config, []adapter.Tool, error) { return config, tools, nil }
}

func wrongBase(root *keys.Root) (adapter.Config, []adapter.Tool, error) {
	return adapter.Config{Rules: appendRules, Root: root}, []adapter.Tool{appendTool}, nil
}

func TestFindsAWrongBaseOfRelativePaths(t *testing.T) {
	withoutExamples := project()
	withoutExamples.Examples = nil
	for _, world := range []tooltest.World[*keys.Root]{project(), withoutExamples} {
		report := failing.Report(t, func(t testing.TB) { adaptertest.Check(t, world, wrongBase) })
		assert.Regexp(t, `if the tool treats them as one file, use ".*/sub" as the base of relative paths`, report)
	}
}

func TestTheRightBaseFromTheContextPasses(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	adaptertest.Check(t, project(), hostWith(adapter.Config{Rules: appendRules, RootContext: subdirectory}, appendTool))
}

func TestALookUpThatAlwaysFailsIsNoPass(t *testing.T) {
	world := tooltest.World[*keys.Root]{
		New:    func() (*keys.Root, error) { return nil, nil },
		Digest: func(*keys.Root) (string, error) { return "", nil },
	}
	host := hostWith(adapter.Config{Rules: appendRules, RootContext: subdirectory}, appendTool)
	report := failing.Report(t, func(t testing.TB) { adaptertest.Check(t, world, host) })
	assert.Contains(t, report, "the context has no directory")
}

func TestASwallowedErrorOfCheckClaimsIsReported(t *testing.T) {
	careless := appendTool
	careless.Run = func(ctx context.Context, _ json.RawMessage) (string, error) {
		_ = exec.CheckClaims(ctx, plan.Writes("log"))
		return "done", nil
	}
	lookUp := adapter.TypedContext(func(ctx context.Context, _ appendArgs) (plan.Call, error) {
		_, err := subdirectory(ctx)
		return plan.Reads("log"), err
	})
	host := hostWith(adapter.Config{ContextFuncs: map[string]adapter.ContextFunc{careless.Name: lookUp}}, careless)
	report := failing.Report(t, func(t testing.TB) { adaptertest.Check(t, project(), host) })
	assert.Contains(t, report, `add plan.Writes("log")`)
	assert.NotContains(t, report, "call 2")

	report = failing.Report(t, func(t testing.TB) { rapid.Check(t, adaptertest.Property(t, project(), host)) })
	assert.Contains(t, report, `add plan.Writes("log")`)
}
