// Package tooltest tests whether tools declare everything that their calls use.
//
// A call that claims too little can overlap a call that it should wait for. That damages data
// without an error, and only sometimes. [Check] finds such a mistake in a test:
//
//	func TestNotes(t *testing.T) {
//		tooltest.Check(t, tooltest.World[*notes]{
//			New:    newNotes,      // func() (*notes, error)
//			Digest: (*notes).dump, // func(*notes) (string, error)
//			Examples: []tool.Call{
//				{Name: "read", Arguments: `{"name":"a"}`},
//				{Name: "move", Arguments: `{"from":"b","to":"c"}`},
//			},
//		}, notesTools) // func(*notes) ([]*tool.Tool, error)
//	}
//
// Check runs a message three times, each time on a fresh world: one call after another, in the
// opposite order as far as the claims allow it, and concurrently as far as they allow it. The
// results and the final states must be equal. If they are not, the test fails with a short message
// that shows the difference, and proposes a claim:
//
//	call 1: move {"from":"b","to":"a"}, which claims: write b
//	call 2: read {"name":"a"}, which claims: read a
//	order: call 2, then call 1
//	result of call 2 (- one by one, + in this order):
//		- two
//		+ one
//	Proposal: let move also claim plan.Writes("a").
//
// The tools really run, with arguments that you have not written. Give them disposable state only.
// The page tool/DECLARING.md has a tutorial.
//
// # What it tries
//
//  1. It runs the examples. For a tool without one, it makes up arguments from the tool's schema.
//  2. It runs up to 80 variations for each tool. They add or omit optional arguments, spell a
//     value differently, or replace it with a similar one from the other examples, from their
//     results or from the state. A test without any examples keeps to its Words and Values.
//  3. It fits arguments together, with up to 4,000 calls for a tool. If another id gives an
//     error, it tries the values that stand near that id in the state or in results, such as the
//     items of an order, and goes on while the error changes. Lists are cut to one item for this.
//  4. It tries pairs of these calls that may overlap, within the budget of [World.Pairs]. The calls
//     that leave the lowest and the highest value of a number, such as a balance, are paired with
//     those that name its record.
//  5. For each tool that changes the state, it runs up to 8 calls concurrently, 20 times. The
//     bodies start at the same instant, and yield the processor whenever they use their context.
//     That finds stores that do not survive concurrent use, such as one file for all records.
//  6. It tries random messages of 2 to 8 calls. Only this step depends on rapid's seed.
//
// If an example succeeds only after earlier ones, such as a sign-in, all this is repeated in worlds
// that start after those examples. A report then begins with them. Check recognizes a refused call
// by its error. If your tools refuse with an ordinary result, let the fresh world start signed in.
//
// # What it can miss
//
// A passing test can still miss a mistake. To catch an undeclared access when it happens, also call
// exec.CheckClaims in your storage layer. That check has a gap of its own: it cannot see what a
// database does by itself, through foreign keys, cascades, unique columns or generated ids.
//
// A mistake stays hidden if no call reaches it. If cancelling an order refunds a gift card, the
// fresh world needs an order that was paid with one. It must also be small: the variations of an
// argument reach some dozens of records, and 64 at most. Effects that are neither in a result nor in
// the digest, such as a sent mail, are not compared.
//
// A case needs an example of its own if it takes a value that is in neither the state nor a result:
// an amount that crosses a limit, a choice that only an argument's description lists, or a list of
// several items that fit. So does one with three arguments that must fit, if the tool gives the same
// error for each.
//
// A state that takes several calls to reach, such as two cancelled orders, is seldom tried unless an
// example needs it. Put such records into the fresh world. A special record needs an example that
// reads it if its name is a long number or several words and looks unlike the others.
//
// These can escape both the test and its log:
//
//   - a read that changes the result only for some values, especially if the arguments do not name
//     the record that is read, or if its id is a plain word or number;
//   - an insert whose new id is a plain word;
//   - the order of a listing, if the digest sorts what the tool returns unsorted.
//
// Some calls give the same results in either order, and go wrong only if they overlap at the wrong
// instant. If that instant is a few instructions long, finding it takes luck. Run the test with
// -race too.
//
// A tool that claims too much passes, because it costs only time. See [World.HintWideClaims].
package tooltest
