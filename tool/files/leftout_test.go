package files

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/clip"
)

func TestOnlyACutValueHasLeftOut(t *testing.T) {
	w := newWorld(t)
	for i := range maxEntries {
		fill(t, w.dir, fmt.Sprintf("%d = %t", i, i < maxMatches))
	}
	calls := []tool.Call{call("grep", "pattern", "true"), call("glob", "pattern", "*"), call("list")}
	whole := w.run(calls)
	fill(t, w.dir, "more = true")
	cut := w.run(calls)
	for i, limit := range []int{maxMatches, maxEntries, maxEntries} {
		namesLimit := fmt.Sprintf(`"leftOut":[^}]*first %d\b`, limit)
		assert.NotContains(t, string(whole[i].Value), "leftOut")
		assert.Regexp(t, namesLimit, string(cut[i].Value))
		assert.Regexp(t, namesLimit, string(w.tools.Lookup(calls[i].Name).Output))
	}
	assert.Contains(t, string(w.tools.Lookup("grep").Output), fmt.Sprint(maxMatch, " bytes"))
}

func TestACutMatchingLineIsLeftOut(t *testing.T) {
	longest := strings.Repeat("x", maxMatch)
	w := newWorld(t, "a = "+longest+"\r\nx [cut]\n\xff"+longest[1:], "b = "+strings.Repeat(longest+"x\n", maxMatches+1))
	assert.Empty(t, ok[grepValue](w, "grep", "pattern", "x", "path", "a").LeftOut)
	assert.Contains(t, ok[grepValue](w, "grep", "pattern", "x$").LeftOut, "longer than 400")
	both := ok[grepValue](w, "grep", "pattern", "x").LeftOut
	assert.Regexp(t, "first 200 .* longer than 400", both)
	assert.LessOrEqual(t, len(both), 300, "codemode shows no more")
}

func TestACutOutputDoesNotReplaceAWholeFile(t *testing.T) {
	cut := "head" + clip.Gap(5) + "tail"
	for _, tt := range []struct {
		entry, content string
		refused        bool
	}{
		{"a = text", cut, true},
		{"a = \x00binary", cut, true},
		{"a = text", "> head\r\n> [… 5 bytes …]\r\n> tail", true},
		{"a = text", "head,x\n[… 5 bytes …],x\ntail,x", true},
		{"a = text", "The mark is [… 5 bytes …].\n", false},
		{"a = " + clip.Gap(70), cut, false},
		{"a = ", cut, false},
		{"a/", cut, false},
		{"b = text", cut, false},
	} {
		w := newWorld(t, tt.entry)
		before := digest(t, w.dir)
		text := w.do("write", "path", "a", "content", tt.content).Text()
		assert.Equal(t, tt.refused, text == "a: "+errGap.Error(), "%q: %s", tt.entry, text)
		if tt.refused {
			assert.Equal(t, before, digest(t, w.dir))
		}
	}

	w := newWorld(t, "huge = text", "utf16 = \xff\xfea\x00")
	require.NoError(t, os.Truncate(filepath.Join(w.dir, "huge"), maxFile+1))
	assert.Contains(t, w.fails("write", "path", "huge", "content", cut), errGap.Error())
	ok[writeValue](w, "edit", "path", "utf16", "old", "a", "new", cut)
	ok[writeValue](w, "write", "path", "utf16", "content", cut+"\n")
}
