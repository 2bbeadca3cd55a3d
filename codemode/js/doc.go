// Package js is a [codemode.Runtime] for programs in TypeScript. QuickJS runs them, and esbuild removes the types. Both
// are Go, without cgo. The package needs a 64-bit system.
//
// # Isolation
//
// [New] runs each program in a process of its own, which starts this executable again. Importing the package is enough:
// its init function runs the program if the process was started for one. [NewInProcess] runs programs in the process of
// the host.
//
//	                                        New                        NewInProcess
//	a loop, a slow regular expression       stopped at the limit       stopped at the limit
//	a long step of the engine, such as      the process ends 100 ms    the run ends 100 ms after the limit; the step
//	new Array(1e9).join("x")                after the limit            goes on, and takes a processor
//	source that the translator cannot       the process ends           the host runs out of memory, or the run takes
//	handle, such as 10,000 nested types                                minutes
//	a fault of the engine                   the process ends           the host may crash
//	start of a program                      slower                     faster
//
// So run only programs that you trust in-process, such as those of tests. In a test they sleep by the clock of
// testing/synctest.
//
// A worker has no environment, no open file but two pipes, and cannot write files. It is no sandbox of the operating
// system: a program that takes over the engine has the rights of the host's user.
//
// # The program
//
// A program is the body of an async function, up to 64 KiB long. It finds the language, ES2023 and more, without Intl,
// and:
//
//   - tools, with a function for each tool, and ToolCallError, with which a call fails;
//   - console, setTimeout, setInterval, queueMicrotask, atob, and btoa, which takes only Latin-1,
//     and throws for values without a meaningful text, such as undefined, a plain object or bytes.
//
// There is no file, network, process or module, and no eval. Each program has an engine of its own, so that one that
// overwrites a built-in function harms only itself. A program ends when its function returns. It fails if nothing can
// wake it any more.
//
// # Differences from Node
//
// Two faults of QuickJS affect a callback that is made in a loop and runs later, such as that of a
// timer or a promise:
//
//   - If continue ends a round of for (let i = …), the callbacks of that round see a later i. A loop
//     with for…of does not have this fault.
//   - If an exception leaves a block within a loop, the callbacks from that block see its variables
//     as they are in a later round, or throw. Variables from outside the try are not affected.
//
// The engine also differs in these ways:
//
//   - A program that leaves for await early does not wait for the generator's finally.
//   - BigInt.asUintN can return a negative number, as it does for 32 or 64 bits of -1n.
//   - The stack of an error does not include its message.
//   - A recursion throws at a depth of about 1,200, or about 240 if it passes through forEach.
//
// # Time zones and locales
//
// A program's local time is UTC with [New], and that of the host with [NewInProcess]. The methods
// toLocaleString, toLocaleDateString and toLocaleTimeString of a Date have one fixed American format.
// They throw if their options name a time zone other than UTC, and the first two also throw for a locale
// other than en-US. Their other options are ignored, as are the locales and options of numbers and of
// localeCompare. Date.parse and new Date ignore white space and a byte order mark around a date.
//
// # Values
//
// The arguments of a call become JSON that loses nothing. A property that is undefined is left out. Whatever else JSON
// would drop or change fails that one call, with the place in the message: a function, NaN, a Map, a promise. An integer
// beyond 2^53 is a BigInt in the results of calls, and must be one in arguments, because a number would be rounded.
// JSON.parse is the standard one, and rounds such an integer unless a reviver uses its source text.
//
// A returned value never fails by its type. What JSON cannot hold is described: a Map as pairs, an error by its name and
// message, a function as "[function name]", a cycle as "[circular]". An iterator, such as map.keys(), is only named, with
// advice on how to get its items, because showing them would use it up. An ArrayBuffer or a DataView is also named with
// such advice. An invalid Date reads "Invalid Date", or null if it comes from a getter.
//
// The console describes values in the same way. In place of an object with more than about 100,000
// characters or items, it logs the advice to choose a part.
package js
