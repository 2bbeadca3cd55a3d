// Package machine keeps conflicting calls apart among the processes of one user on one machine,
// such as agents in two terminals. It needs no server, no daemon and no setup.
//
//	dir, err := root.Follow(".") // root is from package tool/keys
//	…
//	domain, err := machine.Open(machine.Project(root.Name(), dir.Key))
//	…
//	results, err := tool.Run(ctx, tools, calls, exec.In(domain))
//
// # Scopes
//
// An exclusive call does not say what it uses, but a build in one project should not stop the work
// in all others. So a domain has a [Scope], usually the key of its directory.
//
//   - Calls with equal scopes conflict as package plan says. An exclusive one runs alone there.
//   - For other scopes, an exclusive call writes the trees of its own scope. So a directory and its
//     subdirectory wait for each other, and unrelated directories do not. In the same way, a call
//     that only reads and claims all files (the tree of the first name of a key in its scope) reads
//     the trees of its scope. If such a call also has claims on particular keys, they count too.
//   - All other claims count on the whole machine.
//
// An exclusive call that changes something outside its scope is not kept apart from the calls
// there.
//
// # Projects
//
// With [Project], the scope is the git repository, so agents in two of its folders do not run git
// at the same time. Two more rules keep projects from waiting for each other:
//
//   - A project ends where a repository, worktree or submodule inside it begins. Its exclusive
//     calls, and its reads of whole trees, do not conflict with what a Project in there does to its
//     own files. Claims that name a path in the other project count as usual, and so does a
//     declared write of a tree that contains it. A project never leaves out its own directory, even
//     if that becomes a repository later.
//   - A call from another scope that claims a tree above the project, such as a search of the
//     parent directory, holds up the project only while it runs. While it waits, the project's
//     calls pass it, so it may wait until all projects in that tree are idle at once.
//
// # Waiting
//
// When a call waits for another process, its [exec.Block] names the call that runs there, even if
// other waiting calls are in between. It has the tool, the argument "command" or "path", and the
// directory. [Domain.Calls] lists all calls, and [MaxWait] limits the wait. The Block can be out
// of date by 30 ms for each process that waits.
//
// If a process ends, however it does, the next call gets its claims in about 50 ms at most. If more
// than five processes wait, that time is 10 ms for each of them. After a long wait, a call further
// back can take up to a second to notice that the queue moves again.
//
// A suspended process keeps the claims of its running calls, so leases are never lost. Its waiting
// calls are passed after three seconds, and get their places back when it continues.
//
// # Processes that a call starts
//
// A call can start a program that uses the domain too, and wait for it. With the variables of
// [Env], such a child waits neither for its parents nor for calls that are queued behind them. It
// does wait for the running calls of other processes. If the children of two calls each need what
// the other call holds, the later one gets an error.
//
// Packages tool/shell and tool/mcp set the variables. A program in between that clears the
// environment must pass on KEYWAVE_PARENTS, or the child waits like any other process.
//
// # How it works
//
// A call writes its claims to a file in [StateDir], and holds a lock of the operating system on it.
// Then it reads the other files, and runs if none is in its way. Of two calls that do this at once,
// at least one sees the other. A call that has to wait leaves a file that keeps its place, and
// looks again from time to time. Files last only as long as their calls. Those of a killed process
// have no lock, and the next process removes them, also if they are damaged. If the file of a
// running call is deleted or emptied, other processes no longer wait for that call. If it is
// garbled, all of them do. A call whose file cannot be written fails, except with [Fallback].
//
// A process sets the time of its files every second, to show that it is not suspended. On Linux
// with a local file system, a busy process learns of new files through inotify, so a call costs
// about the same however many others wait. Elsewhere each call lists the directory.
//
// All releases read each other's files and wait for each other. The calls of a release without
// [Project] include nested repositories, and keep their places while suspended.
//
// The order of the queue and the fencing tokens come from the system's clock. If that is set back,
// calls of different processes can change places, but conflicting ones still never overlap.
package machine
