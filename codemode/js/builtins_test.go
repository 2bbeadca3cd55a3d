package js_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
)

// What models expect to find besides the language, and how a value is shown that JSON cannot hold.
func TestValues(t *testing.T) {
	for source, want := range map[string]string{
		`return atob("YeQ=") + btoa("aä")`: `"aäYeQ="`,
		`const s = []; setTimeout(() => s.push(3), 0); queueMicrotask(() => s.push(1)); Promise.resolve().then(() => s.push(2));
		 await new Promise(r => setTimeout(r, 5)); return s`: `[1,2,3]`,
		`const s = []; for (const ms of [30, 10, 20, 10]) setTimeout(x => s.push(x), ms, ms); await new Promise(r => setTimeout(r, 60)); return s`: `[10,10,20,30]`,
		`const s = []; for await (const x of (async function* () { yield 1; yield 2 })()) s.push(x); return s`:                                     `[1,2]`,

		`return [1n, NaN, -Infinity, undefined, () => 1, function f() {}, Symbol("s"), new Map([["a", {b: 1}]]), new Set([1])]`:                     `[1,"NaN","-Infinity",null,"[function ]","[function f]","Symbol(s)",[["a",{"b":1}]],[1]]`,
		`return {u: undefined, d: new Date(0), x: new Date(NaN), r: /a/g, e: new TypeError("t"), p: Promise.resolve(1), b: new Uint8Array([1, 2])}`: `{"d":"1970-01-01T00:00:00.000Z","x":"Invalid Date","r":"/a/g","e":{"name":"TypeError","message":"t"},"p":"[promise: await it]","b":[1,2]}`,
		`const x = {a: 1}; x.x = x; return [x, x]`: `[{"a":1,"x":"[circular]"},{"a":1,"x":"[circular]"}]`,

		`const b = new ArrayBuffer(2); return [b, new Uint8Array(b), new SharedArrayBuffer(3)]`: `["[ArrayBuffer: use new Uint8Array(it) to get its bytes]",[0,0],"[SharedArrayBuffer: use new Uint8Array(it) to get its bytes]"]`,
		`const b = new ArrayBuffer(2), v = new DataView(b); b.transfer(); return v`:             `"[DataView: use methods such as getUint8 to read it]"`,
		`globalThis.Date = {now: () => 0}; return [null]`:                                       `[null]`,
		`return new Date("soon")`: `"Invalid Date"`,
		`return [null, new Set([new Date(NaN)]), Object.assign(new Date(0), {toJSON: () => null})]`: `[null,["Invalid Date"],null]`,
		`let n = 0; return {get owner() { n++; return null }, get reads() { return n }}`:            `{"owner":null,"reads":1}`,
	} {
		o, err := js.NewInProcess().Run(t.Context(), source, codemode.Bindings{}, codemode.Limits{})
		require.NoError(t, err)
		require.Empty(t, o.Failure, "%s: %s", source, o.Message)
		require.JSONEq(t, want, string(o.Value), source)
	}
}

func TestConsole(t *testing.T) {
	for source, want := range map[string]string{
		`console.log(undefined, null, true, 1n, [() => 1], "text")`: `undefined null true 1 ["[function ]"] text`,
		`console.log(new Map([[1, 2]]), [undefined])`:               `[[1,2]] [null]`,
		"function f() {\n  console.log(new Error('e'))\n}\nf()":     "Error: e\n    at f (line 2:24)\n    at <anonymous> (line 4:2)",
		`const log = console.log; log("detached")`:                  `detached`,

		`console.log("a", {text: "x".repeat(120000)})`: "a [too large to log, with over 100000 characters or items: log only the parts that you need]",
		`console.log({get text() { throw 1 }})`:        "[cannot be shown]",
	} {
		o, err := js.NewInProcess().Run(t.Context(), source, codemode.Bindings{}, codemode.Limits{})
		require.NoError(t, err)
		require.Empty(t, o.Failure, "%s: %s", source, o.Message)
		require.Equal(t, []codemode.Log{{Level: "log", Text: want}}, o.Logs)
	}
}

// Positions are those of the program, also if it was translated from TypeScript, and an error says what to do instead.
func TestErrors(t *testing.T) {
	for source, want := range map[string]string{
		"\nconst x: any = null\nx.y": "TypeError: cannot read property 'y' of null\n    at <anonymous> (line 3:1)",
		"null.x":                     "TypeError: cannot read property 'x' of null\n    at <anonymous> (line 1:5)",
		"enum E { A }\nfunction f<T>(x: T) { throw x }\nf<number>(E.A)": "thrown: 0",
		"let a = 1\nlet b = = 2": "SyntaxError: Unexpected \"=\"\n    at line 2:9: let b = = 2",
		`import fs from "fs"`:    "SyntaxError: Unexpected \"fs\"\n    at line 1:8: import fs from \"fs\"",
		`await fetch("x")`:       "ReferenceError: 'fetch' is not defined: there are only the language and the tools\n    at <anonymous> (line 1:7)",
		`await echo({})`:         "ReferenceError: 'echo' is not defined: call tools.echo\n    at <anonymous> (line 1:7)",
		`await tools.ecko({})`:   "TypeError: there is no tool \"ecko\" for programs; they have: echo\n    at <anonymous> (line 1:12)",
	} {
		o, err := js.NewInProcess().Run(t.Context(), source, codemode.Bindings{Tools: []string{"echo"}, Call: nothing}, codemode.Limits{})
		require.NoError(t, err)
		require.Equal(t, codemode.Exception, o.Failure, source)
		require.Equal(t, want, o.Message, source)
	}
}

func TestAValueIsRightOrThrows(t *testing.T) {
	for expression, want := range map[string]string{
		`btoa(12345) + btoa("\0\xff")`: "MTIzNDU=AP8=",
		`btoa("\u0100")`:               "InvalidCharacterError",
		`btoa()`:                       "TypeError",

		`date.toLocaleString()`:                                     "04/05/2027, 02:30:00 AM",
		`date.toLocaleString("en-US", {timeZone: "Etc/UTC"})`:       "04/05/2027, 02:30:00 AM",
		`date.toLocaleDateString(["en-us", "de"])`:                  "04/05/2027",
		`date.toLocaleDateString([], {})`:                           "04/05/2027",
		`date.toLocaleDateString("default")`:                        "04/05/2027",
		`date.toLocaleTimeString("de-DE")`:                          "02:30:00 AM",
		`new Date(NaN).toLocaleString("en", {timeZone: "UTC"})`:     "Invalid Date",
		`date.toLocaleTimeString("en-US", {timeZone: "Etc/GMT+4"})`: "RangeError",
		`date.toLocaleDateString(undefined, {timeZone: "+00:30"})`:  "RangeError",
		`date.toLocaleDateString("en-GB")`:                          "RangeError",
		`date.toLocaleString(["de", "en-US"])`:                      "RangeError",
	} {
		source := `const date = new Date("2027-04-05T02:30Z"); try { return ` + expression + ` } catch (e) { return e.name }`
		o, err := js.New().Run(t.Context(), source, codemode.Bindings{}, codemode.Limits{})
		require.NoError(t, err)
		require.Equal(t, `"`+want+`"`, string(o.Value), expression)
	}
}

func TestBtoaRefusesOnlyWhatHasNoMeaningfulText(t *testing.T) {
	const refused = "TypeError: btoa needs a text, not "
	const forBytes = ": for an array of bytes, use new Uint8Array(bytes).toBase64()"
	for value, want := range map[string]string{
		`{}.text`:            refused + "undefined",
		`null`:               refused + "null",
		`{}.user + {}.key`:   refused + "NaN",
		`{text: "a"}`:        refused + "this Object",
		`Promise.resolve()`:  refused + "this Promise",
		`"a".trim`:           refused + "this Function",
		`Uint8Array.of(104)`: refused + "this Uint8Array" + forBytes,
		`new ArrayBuffer(1)`: refused + "this ArrayBuffer",
		`[0, 255]`:           refused + "this Array" + forBytes,
		`["a", {}]`:          refused + "this Array",

		`""`:                    "",
		`[]`:                    "",
		`0`:                     "0",
		`12n`:                   "12",
		`false`:                 "false",
		`"[object String]"`:     "[object String]",
		`[1, 256]`:              "1,256",
		`[-1]`:                  "-1",
		`["1"]`:                 "1",
		`["a", 1]`:              "a,1",
		`new Error("a")`:        "Error: a",
		`{toString: () => "a"}`: "a",
	} {
		source := `try { return atob(btoa(` + value + `)) } catch (e) { return String(e) }`
		o, err := js.NewInProcess().Run(t.Context(), source, codemode.Bindings{}, codemode.Limits{})
		require.NoError(t, err)
		require.Equal(t, `"`+want+`"`, string(o.Value), value)
	}
}

func TestAHostInAnotherTimeZone(t *testing.T) {
	const zone = "EST5EDT,M3.2.0,M11.1.0"
	if os.Getenv("TZ") != zone { // the engine reads the environment only once
		executable, err := os.Executable()
		require.NoError(t, err)
		cmd := exec.Command(executable, "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), "TZ="+zone)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
		return
	}
	const source = `return [undefined, "UTC"].map(timeZone => new Date("2027-04-05T02:30Z").toLocaleString("en", {timeZone}))`
	for local, runtime := range map[string]codemode.Runtime{
		"04/05/2027, 02:30:00 AM": js.New(), "04/04/2027, 10:30:00 PM": js.NewInProcess(),
	} {
		o, err := runtime.Run(t.Context(), source, codemode.Bindings{}, codemode.Limits{})
		require.NoError(t, err)
		require.Equal(t, `["`+local+`","04/05/2027, 02:30:00 AM"]`, string(o.Value))
	}

	const everyHour = `return Array.from({length: 24}, (_, hour) => ["", "Date", "Time"].map(part =>
		new Date(Date.UTC(2027, 2, 14, hour, 5, 9))["toLocale" + part + "String"]("en", {timeZone: "UTC"})))`
	want, err := js.New().Run(t.Context(), everyHour, codemode.Bindings{}, codemode.Limits{})
	require.NoError(t, err)
	got, err := js.NewInProcess().Run(t.Context(), everyHour, codemode.Bindings{}, codemode.Limits{})
	require.NoError(t, err)
	require.JSONEq(t, string(want.Value), string(got.Value))
}

func TestAnIteratorIsNamedAndNotUsedUp(t *testing.T) {
	const named = `"[iterator: use [...it] to get its items]"`
	const asyncIt = `const it = (async function* () { yield 1 })(); `
	for source, want := range map[string]string{
		`return new Map([["a", 1]]).keys()`:                           named,
		`return {found: "a".matchAll(/a/g)}`:                          `{"found":` + named + `}`,
		`return [1].values().map(x => x)`:                             named,
		`return (function* () { for (;;) yield 1 })()`:                named,
		`const it = [1, 2].values(); console.log(it); return [...it]`: `[1,2]`,

		asyncIt + `return it`: `"[async iterator: use for await (const item of it) to get its items]"`,

		asyncIt + `console.log(it); for await (const item of it) return item`: `1`,

		`return [new class extends Set { next() {} }([1]), new Proxy({a: 1}, {has() { throw 1 }}), {*[Symbol.iterator]() {}}]`: `[[1],{"a":1},{}]`,

		`return [{}, [], new Set(), {next: 2, *[Symbol.iterator]() {}}, new class { next() {} }]`: `[{},[],[],{"next":2},{}]`,
	} {
		o, err := js.NewInProcess().Run(t.Context(), source, codemode.Bindings{}, codemode.Limits{})
		require.NoError(t, err)
		require.Empty(t, o.Failure, "%s: %s", source, o.Message)
		require.JSONEq(t, want, string(o.Value), source)
	}
}
