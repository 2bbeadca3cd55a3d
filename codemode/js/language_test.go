package js_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
)

// returned returns the value of a program, as JSON.
func returned(t *testing.T, source string) string {
	o, err := js.NewInProcess().Run(t.Context(), source, codemode.Bindings{}, codemode.Limits{})
	require.NoError(t, err)
	require.Empty(t, o.Failure, "%s: %s", source, o.Message)
	return string(o.Value)
}

func TestWhiteSpaceAroundADateIsIgnored(t *testing.T) {
	const source = `
		const wrong = [], want = Date.UTC(2024, 2, 5);
		for (const date of ["2024-03-05", "2024-03-05T01:00:00+01:00", "Tue Mar 5 00:00:00 2024 +0000"])
			for (const space of ["", " ", "\t", "\r", "\n", "\r\n", "\u00a0", "\ufeff"])
				for (const text of [space + date, date + space, space + date + space]) {
					const times = [+new Date(text), +new (class extends Date {})(text), Date.parse(text)];
					if (times.some(time => time !== want)) wrong.push(text);
				}
		return wrong`
	assert.Equal(t, "[]", returned(t, source))
}

func TestDateIsOtherwiseTheStandardOne(t *testing.T) {
	for source, want := range map[string]string{
		`class Day extends Date {}; const d = new Day(0); return [d instanceof Day, d instanceof Date]`: `[true,true]`,

		`return [new Date().constructor === Date, typeof Date(), Date.name, Date.length]`:   `[true,"string","Date",7]`,
		`return [Date.parse.name, Date.parse.length, Object.keys(Date)]`:                    `["parse",1,[]]`,
		`return [5, null, true, new Date(1234), {valueOf: () => 7}].map(x => +new Date(x))`: `[5,0,1,1234,7]`,
		`return [new Date(undefined), new Date("\n"), Date.parse()].map(isNaN)`:             `[true,true,true]`,
		`const d = new Date("2024", "2", "5"); return [d.getMonth(), d.getDate()]`:          `[2,5]`,
		`Object.prototype.get = () => 0; return Date.UTC(1970)`:                             `0`,
		`try { return new Date.parse("2024") } catch (e) { return e.name }`:                 `"TypeError"`,
		`Date.now = () => 7; return Date.now()`:                                             `7`,
	} {
		assert.Equal(t, want, returned(t, source), source)
	}
}

func TestTypeScriptMayMentionAStackOverflow(t *testing.T) {
	assert.Equal(t, `"stack overflow"`, returned(t, `const site: string = "stack overflow"; return site`))
}

// If this test fails, the engine has changed, and the package doc must change with it.
func TestTheDocumentedDifferencesFromNode(t *testing.T) {
	const later = `const later = []; `
	const results = `; return later.map(f => f())`
	const depth = `let depth = 0; try { f() } catch {} return Math.round(depth / 100)`
	for source, want := range map[string]string{
		later + `for (let i = 0; i < 2; i++) { later.push(() => i); if (i === 0) continue }` + results: `[1,1]`,
		later + `for (const i of [0, 1]) { later.push(() => i); if (i === 0) continue }` + results:     `[0,1]`,

		later + `for (const i of [0, 1]) try { const n = i; later.push(() => n); throw 0 } catch {}` + results:     `[1,1]`,
		later + `for (const i of [0, 1]) { const n = i; try { later.push(() => n); throw 0 } catch {} }` + results: `[0,1]`,

		`let closed = false;
		 async function* items() { try { yield 1 } finally { await new Promise(r => setTimeout(r, 1)); closed = true } }
		 for await (const item of items()) break;
		 return closed`: `false`,

		`return [32, 64].map(bits => BigInt.asUintN(bits, -1n) < 0n)`: `[true,true]`,
		`return new Error("words").stack.includes("words")`:           `false`,
		`function f() { depth++; f() } ` + depth:                      `12`,
		`function f() { depth++; [0].forEach(() => f()) } ` + depth:   `2`,
	} {
		assert.Equal(t, want, returned(t, source), source)
	}
}
