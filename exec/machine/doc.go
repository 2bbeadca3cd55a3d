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
// An exclusive call, such as a build, does not say what it uses. But a build in one project should
// not stop the work in all others. So each domain has a [Scope], which names what its exclusive
// calls can change. The scope is usually the key of a directory. It stands for the tree at that
// key, which is the directory with everything below it.
//
// Calls with equal scopes conflict as package plan describes, so an exclusive call runs alone among
// them. Between calls with different scopes, these rules apply:
//
//   - An exclusive call counts as writing the trees of its own scope. So exclusive calls in a
//     directory and in its subdirectory wait for each other, but those in unrelated directories do
//     not.
//   - A call that only reads, and that claims all files, counts as reading the trees of its own
//     scope. "All files" means the tree at the first element of a key in the scope: for the scope
//     "file/home/me/shop", it is plan.ReadsTree("file").
//   - All other claims count on the whole machine. That includes any claims on particular keys that
//     those two kinds of calls also have.
//
// If an exclusive call changes something outside its scope, it is not kept apart from the calls
// that work there.
//
// # Projects
//
// With [Project], the scope is the whole git repository, so agents in two of its directories do not
// run git at the same time. Two more rules keep projects from waiting for each other.
//
// First, a project ends where a repository, worktree or submodule inside it begins. The outer
// project's exclusive calls, and its reads of whole trees, do not conflict with what an inner
// Project does to its own files. Claims that name a path in the other project still count as usual,
// and so does a declared write of a tree that contains the inner project. A project never excludes
// its own working directory, even if that directory later becomes a repository.
//
// Second, a call from another scope may claim a tree above the project, as a search of the parent
// directory does. Such a call blocks the project only while it runs. While it waits, the project's
// calls overtake it, so it may have to wait until all projects in that tree are idle at once.
//
// # Waiting
//
// When a call waits for another process, its [exec.Block] describes the call that is running there,
// even if other waiting calls are ahead in the queue. The description has that call's tool, its
// argument "command" or "path", and its directory. It can be out of date by 30 ms for each waiting
// process. [Domain.Calls] lists all calls, and [MaxWait] limits how long a call waits.
//
// If a process ends, in whatever way, its claims go to the next waiting call within about 50 ms.
// If more than five processes are waiting, that takes up to 10 ms for each of them. After a long
// wait, a call further back in the queue can take up to a second to notice that the queue is moving
// again.
//
// A suspended process keeps the claims of its running calls, so a running call never loses its
// lease. After three seconds, other calls can overtake the waiting calls of that process. Those get
// their places in the queue back when the process continues.
//
// # Processes that a call starts
//
// A call can start a child process that also uses the domain, and wait for that child. If the child
// has the variables of [Env], it waits neither for the calls of its parent processes, nor for calls
// that are queued after those. It does wait for the running calls of other processes. If two calls
// each start a child, and each child needs what the other call holds, the later child gets an
// error.
//
// Packages tool/shell and tool/mcp set the variables. If a program between the parent and the child
// clears the environment, it must pass on KEYWAVE_PARENTS, or the child waits like any other
// process.
//
// # How it works
//
// A call writes its claims to a file in [StateDir], and holds an operating system lock on that
// file. Then it reads the files of the other calls, and runs if none of them is in its way. If two
// calls do this at once, at least one of them sees the other. A call that has to wait leaves a file
// that keeps its place in the queue, and checks again from time to time.
//
// A file lasts only as long as its call. The files of a killed process are no longer locked, so the
// next process removes them, even if they are damaged. If the file of a running call is deleted or
// emptied, other processes no longer wait for that call. If the file is garbled, all of them wait
// for it. If a call's file cannot be written, the call fails, unless the domain has the option
// [Fallback].
//
// A process updates the modification time of its files every second, to show that it is not
// suspended. On Linux with a local file system, a busy process learns of new files through inotify,
// so a call costs about the same however many others are waiting. Elsewhere, each call lists the
// directory.
//
// Processes with different releases of keywave read each other's files, and wait for each other. In
// a release that does not have [Project], a scope includes nested repositories, and waiting calls
// keep their places while their process is suspended.
//
// The order of the queue and the fencing tokens ([exec.FencingToken]) come from the system's clock.
// If the clock is set back, calls of different processes can change places in the queue, but
// conflicting calls still never overlap.
package machine
