package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// A lesson has a program that goes wrong, the advice that it gets, and a program that follows it.
type lesson struct{ mistake, advice, correction, want string }

// follow runs the lessons in one session, in a directory with these files.
func follow(t *testing.T, files map[string]string, lessons ...lesson) (dir string) {
	dir = t.TempDir()
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	var messages [][]tool.Call
	for _, l := range lessons {
		messages = append(messages, []tool.Call{programCall(l.mistake)}, []tool.Call{programCall(l.correction)})
	}
	_, err := keywave(t, "agent", "--dir", dir, "--model", "m", "--base-url", serveModel(t, messages...),
		"--log", "log.jsonl", "--yes", "--code", "Go.")
	require.NoError(t, err)
	steps := loggedSteps(t, "log.jsonl")
	for i, l := range lessons {
		assert.Contains(t, steps[2*i].Calls[0].Result.Text(), l.advice)
		assert.Equal(t, l.want, steps[2*i+1].Calls[0].Result.Text(), l.correction)
	}
	return dir
}

func TestTheAdviceForCutSearchesFindsEverything(t *testing.T) {
	files := map[string]string{".gitignore": "ignored", "ignored": strings.Repeat("y", 500), "many": strings.Repeat("y\n", 300)}
	for i := range 1200 {
		files[fmt.Sprintf("%c%d", "az"[i%2], i)] = fmt.Sprint(i < 300)
	}
	const inParts = `let n = 0; for (const part of ["[a-m]*", "[!a-m]*"]) n += %s.length; return n`
	follow(t, files, lesson{
		`await tools.grep({pattern: "true"})`, "narrower path or glob",
		fmt.Sprintf(inParts, `(await tools.grep({pattern: "true", glob: part})).matches`), "300",
	}, lesson{
		`await tools.grep({pattern: "y", path: "many"})`, "read it",
		`return (await tools.read({path: "many"})).text.match(/y/g).length`, "300",
	}, lesson{
		`await tools.grep({pattern: "y", path: "ignored"})`, "read their files",
		`return (await tools.read({path: "ignored"})).text.length`, "500",
	}, lesson{
		`await tools.glob({pattern: "*"})`, "narrower path or pattern",
		fmt.Sprintf(inParts, `(await tools.glob({pattern: part})).paths`), "1202",
	}, lesson{
		`await tools.list()`, "ignored: true, and patterns that divide the names, such as [a-m]* and [!a-m]*",
		fmt.Sprintf(inParts, `(await tools.glob({pattern: part, ignored: true})).paths`), "1203",
	})
}

func TestTheAdviceForACutOutputLosesNothing(t *testing.T) {
	needProgram(t, "sed")
	text := strings.Repeat("the old\n", 4096) // 32 KiB
	const (
		recipe = `t=$(mktemp); (COMMAND) >"$t" 2>&1; s=$?; mv "$t" FILE; exit $s`
		advice = recipe + "`, read that with the tool read, and delete it with the command rm"
	)
	throughFile := func(command string) string {
		return fmt.Sprintf(`const {exitCode} = await tools.shell({command: %q});
			const {text} = await tools.read({path: "whole"});
			await tools.shell({command: "rm whole"});`, strings.NewReplacer("COMMAND", command, "FILE", "whole").Replace(recipe))
	}
	dir := follow(t, map[string]string{"a": text, "b": "b"}, lesson{
		`await tools.shell({command: "cat * >&2; exit 3"})`, advice,
		throughFile("cat * >&2; exit 3") + `await tools.shell({command: "cat a"}); return [text.length, exitCode]`, "[32769,3]",
	}, lesson{
		`await tools.write({path: "a", content: (await tools.shell({command: "sed s/old/newer/ a"})).output})`, "output of a command, redirect it",
		throughFile("sed s/old/newer/ a") + `return (await tools.write({path: "a", content: text})).size`, "40960",
	}, lesson{
		`await tools.write({path: "b", content: "[… 5 bytes …]"})`, "add it with edit",
		`return (await tools.edit({path: "b", old: "b", new: "[… 5 bytes …]"})).replaced`, "1",
	})
	assert.NoFileExists(t, filepath.Join(dir, "whole"))
}

func TestTheAdviceForAKilledCommandLetsItFinish(t *testing.T) {
	needProgram(t, "sleep")
	outputOf := func(command string, timeout int) string {
		return fmt.Sprintf(`return (await tools.shell({command: %q, timeout: %d})).output`, command, timeout)
	}
	follow(t, nil, lesson{
		outputOf("sleep 1000", 1),
		`ended after 1 s, before it had finished. If it is safe to repeat, a larger timeout can help. The command begins with "sleep 1000".`,
		outputOf("sleep 1.1; printf FAIL; exit 1", 600), "FAIL",
	}, lesson{
		outputOf("sleep 1000 >log 2>&1 &", 600), "wait for it in the same command",
		outputOf("(sleep 0.1; printf built) & wait", 600), "built",
	})
}

func TestTheAdviceForUnfinishedWorkFinishesIt(t *testing.T) {
	const main = `const f = async path => { await tools.list(); await tools.write({path, content: ""}) };
		const count = async () => (await tools.list()).entries.length;
		async function main() { await f("a"); return count() };`
	const makeFolders = `for (let i = %d; i < 203; i++) await tools.make_directory({path: "d" + i}).catch(() => {});`
	follow(t, nil, lesson{
		main, "return await main()",
		main + `return await main()`, "1",
	}, lesson{
		main + `["b", "c"].forEach(f)`, "- tools.list: ", // it has succeeded, or was cancelled
		main + `await Promise.all(["b", "c"].map(f)); return count()`, "3",
	}, lesson{
		fmt.Sprintf(makeFolders, 0), "3 more did not run. Do the remaining work in another program.",
		main + fmt.Sprintf(makeFolders, 200) + `return count()`, "206",
	})
}

func TestTheAdviceForWrongValuesGivesTheRightOnes(t *testing.T) {
	const (
		given  = `const text = '{"id":9007199254740993,"€":1.5}', date = new Date("2027-04-05T02:30Z"), hours = -4; return `
		encode = `btoa(unescape(encodeURIComponent(text)))`
		parse  = `JSON.parse(text, (key, value, {source}) => /^-?\d{16,}$/.test(source) ? BigInt(source) : value)`
		shift  = `new Date(date.getTime() + hours * 3600e3).toISOString().slice(0, 16)`
	)
	follow(t, nil, lesson{
		given + `btoa(text)`, encode,
		given + encode, "eyJpZCI6OTAwNzE5OTI1NDc0MDk5Mywi4oKsIjoxLjV9",
	}, lesson{
		`return btoa([104, 105])`, "new Uint8Array(bytes).toBase64()",
		`return new Uint8Array([104, 105]).toBase64()`, "aGk=",
	}, lesson{
		given + `tools.list(JSON.parse(text))`, parse,
		given + parse, `{"id":9007199254740993,"€":1.5}`,
	}, lesson{
		given + `date.toLocaleString("en-US", {timeZone: "America/New_York"})`, shift,
		given + shift, "2027-04-04T22:30",
	}, lesson{
		given + `date.toLocaleDateString("en-GB")`, "date.getUTCDate(), date.getUTCMonth() + 1 and date.getUTCFullYear()",
		given + `[date.getUTCDate(), date.getUTCMonth() + 1, date.getUTCFullYear()].join("/")`, "5/4/2027",
	})
}
