package tooltest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

// comparer returns a function that compares a call of a tool, which shows something about a file's time.
func comparer(t *testing.T, world World[*keys.Root], show func(time.Time) string) func() (report string) {
	world.Examples, world.Pairs = []tool.Call{{Name: "stat"}}, -1
	c := newChecker(t, world, func(root *keys.Root) ([]*tool.Tool, error) {
		stat, err := tool.New(tool.Spec[struct{}, string]{Name: "stat", Run: func(context.Context, struct{}) (string, error) {
			info, err := root.Stat(".")
			if err != nil {
				return "", err
			}
			return show(info.ModTime()), nil
		}})
		return []*tool.Tool{stat}, err
	}, nil)
	return func() string { return c.compare(t, world.Examples, 0).report }
}

func TestFilesMayGrowOlderDuringAComparison(t *testing.T) {
	seconds := func(m time.Time) int { return int(time.Since(m).Seconds()) }
	for name, show := range map[string]func(time.Time) string{
		"seconds":      func(m time.Time) string { return fmt.Sprint(seconds(m)) },
		"rounded":      func(m time.Time) string { return time.Since(m).Round(time.Second).String() },
		"Unix times":   func(m time.Time) string { return fmt.Sprint(time.Now().Unix() - m.Unix()) },
		"rounded Unix": func(m time.Time) string { return time.Since(time.Unix(m.Unix(), 0)).Round(time.Second).String() },
		"minutes":      func(m time.Time) string { return fmt.Sprint(seconds(m) / 60) },
		"new words":    func(m time.Time) string { return strings.TrimSuffix(fmt.Sprint("1h ", seconds(m)%60), " 0") },
		"with date":    func(m time.Time) string { return fmt.Sprint(m, seconds(m)) },
		"a listing": func(m time.Time) string {
			first := seconds(m)
			time.Sleep(60 * time.Millisecond)
			return fmt.Sprint(first, seconds(m))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(250 * time.Millisecond)
				compare := comparer(t, Directory(project), func(m time.Time) string {
					time.Sleep(70 * time.Millisecond)
					return show(m)
				})
				for early := time.Duration(0); early < time.Second; early += 50 * time.Millisecond {
					nextMinute := time.Now().Add(2 * time.Minute).Truncate(time.Minute)
					time.Sleep(time.Until(nextMinute) + 250*time.Millisecond - early)
					assert.Empty(t, compare())
				}
			})
		})
	}
}

func TestNoAgeChangesDuringAShortCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(780 * time.Millisecond)
		compare := comparer(t, Directory(project), func(m time.Time) string {
			time.Sleep(70 * time.Millisecond)
			return strings.TrimSuffix(fmt.Sprintf("%v, 1h %ds", m, int(time.Since(m).Seconds())%60), " 0s")
		})
		for range 4 {
			assert.Empty(t, compare())
		}
	})
}

func TestFilesMayGrowOlderInAWorldThatAddsAFolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(250 * time.Millisecond)
		world := Directory(project)
		plain, file := world.New, world.Spellings("b.txt")[0]
		world.New = func() (*keys.Root, error) {
			root, err := plain()
			require.NoError(t, err)
			return root, root.Mkdir(".cache", 0o700)
		}
		compare := comparer(t, world, func(time.Time) string {
			time.Sleep(23 * time.Millisecond)
			info, err := os.Stat(file)
			assert.NoError(t, err)
			return fmt.Sprint(int(time.Since(info.ModTime()).Seconds()))
		})
		for range 80 {
			assert.Empty(t, compare())
		}
	})
}

func TestTheClockHidesNoOtherDifference(t *testing.T) {
	for name, c := range map[string]struct {
		pause   time.Duration
		results []string // of the runs; later ones give ""
	}{
		"a cache":             {time.Second, []string{"fetched"}},
		"a number in a cache": {time.Second, []string{"fetched 1"}},
		"a cache by time":     {time.Second, []string{"fetched", "", "", "fetched"}},
		"bad luck":            {time.Second, []string{"", "torn"}},
		"every other run":     {time.Second, []string{"odd", "", "odd", "", "odd"}},
		"chance":              {0, []string{"heads", "", "", "heads", "heads"}},
	} {
		for _, place := range []string{"result", "digest"} {
			t.Run(name+"/"+place, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var left []string
					texts := map[string]string{}
					world := Directory(project)
					world.Digest = func(*keys.Root) (string, error) { return texts["digest"], nil }
					compare := comparer(t, world, func(m time.Time) string {
						time.Sleep(c.pause)
						clear(texts)
						if len(left) > 0 {
							texts[place], left = left[0], left[1:]
						}
						return m.String() + texts["result"]
					})
					left = c.results
					assert.NotEmpty(t, compare())
				})
			})
		}
	}
}

func TestTheUsersOwnFilesKeepTheirTimes(t *testing.T) {
	ostest.NeedSymlinks(t)
	own, source := t.TempDir(), t.TempDir()
	file := filepath.Join(own, "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	require.NoError(t, os.Symlink(file, filepath.Join(source, "link")))
	before, err := os.Stat(file)
	require.NoError(t, err)
	inPlace := World[*keys.Root]{
		New: func() (*keys.Root, error) { return keys.OpenRoot(own) }, Digest: digest, Close: (*keys.Root).Close,
	}
	for _, world := range []World[*keys.Root]{inPlace, Directory(os.DirFS(source))} {
		synctest.Test(t, func(t *testing.T) {
			compare := comparer(t, world, func(time.Time) string {
				time.Sleep(time.Second)
				return time.Now().String()
			})
			assert.Contains(t, compare(), notRepeatable)
		})
	}
	after, err := os.Stat(file)
	require.NoError(t, err)
	assert.Equal(t, before.ModTime(), after.ModTime())
}

func TestAgesMayGrowOverManyRoundsInASubdirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := Directory(project)
		whole, dir := world, world.Spellings("src")[0]
		var top *keys.Root
		world.New = func() (_ *keys.Root, err error) {
			top, err = whole.New()
			require.NoError(t, err)
			return keys.OpenRoot(dir)
		}
		world.Close = func(root *keys.Root) error { return errors.Join(root.Close(), whole.Close(top)) }
		world.Examples, world.Pairs = []tool.Call{callWithPath("age", dir, "b.txt")}, -1
		c := newChecker(t, world, func(root *keys.Root) ([]*tool.Tool, error) {
			age, err := onAbsolutePath("age", dir, root.Reads, func(name string) (int, error) {
				time.Sleep(70 * time.Millisecond)
				info, err := root.Stat(name)
				if err != nil {
					return 0, err
				}
				return int(time.Since(info.ModTime()).Seconds()), nil
			})
			return []*tool.Tool{age}, err
		}, nil)
		assert.Empty(t, c.compare(t, slices.Repeat(world.Examples, 2), 40).report)
	})
}

func TestAgesExplainNothingInOtherWorlds(t *testing.T) {
	_, haveAged := new(checker[string]).explainByAge(t, nil, outcome{world: "1"}, outcome{world: "2"})
	assert.False(t, haveAged)
}

func TestAnEqualResultNeedsNoExplanationByAge(t *testing.T) {
	assert.True(t, textChange{"1h", "1h"}.isPartOf(textChange{"1h", "1h 1s"}))
}
