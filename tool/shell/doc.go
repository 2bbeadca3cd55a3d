// Package shell has a tool that runs bash commands, and says for each command what it reads. So commands that only read run
// beside other calls, and need no approval:
//
//	bash, err := shell.New(root)
//	…
//	Policy: func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) { return shell.Policy(root, c), nil },
//
// [Allow] names other commands that need none, such as "go test".
//
// # Results
//
// An exit code is no failure of the call. The model reads it behind the output, of which the
// first and the last 16 KiB are kept. Programs and hosts get the value
//
//	{"output": "FAIL\n", "exitCode": 1}
//
// with "timedOut" or "killedBackground" if they are true. The error of a cancelled command has
// its output so far. A command that takes more than half a second reports its last lines with
// [tool.Report]. It has no input and no terminal, and git opens no editor in it.
//
// The model reads the output as it was printed, with two exceptions that apply only if they save
// more than 1 KiB. A note then says so. The value has the same text only if the output is longer
// than 32 KiB.
//
//   - Colour codes are left out.
//   - Of a line that is redrawn 10 times or more, the last frame is kept. If its frames only end with
//     CR, they can also be the rows of a file. Such a line stays whole unless the output is too long,
//     and then keeps up to 4 KiB of each end. From other lines, an output that is too long also
//     loses the frames that the command has overwritten with spaces, and those of bars in lower rows.
//
// Both are looked for in the first and the last 2 MiB.
//
// Linux takes commands of less than 128 KiB, and macOS of 1 MiB with the environment.
//
// A command that was killed, or whose background jobs were, counts as failed for
// [tool.Pipeline.SkipDependents]. Commands answer as in an ordinary bash, except that [Env] turns
// off pagers, CDPATH, BASH_ENV, TAR_OPTIONS, ripgrep's configuration and git's log.showSignature.
//
// # What is proven to read
//
// A command is parsed, and its expansions, branches, loops and changes of directory are followed. It overlaps other calls if
// every program in it is in the table of programs that only read, with options and arguments that the table knows, and if
// it writes nothing but /dev/null. Everything else runs alone: unknown programs and options, a variable as a command,
// functions, eval, background jobs. So do builds and tests, unless the host declares them with [Overlap].
//
// The commands that timeout, nice, env, xargs and find -exec run are followed too. An option
// behind an operand counts both as an option, as in GNU, and as an operand, as in BSD.
//
// Some commands overlap other reads, and [Policy] still asks about them:
//
//	git ls-files | xargs wc -l    a name in the input can lead out of the root
//	find . -exec wc -l {} +       so can a link; with -type f there is no question
//	ps aux                        the arguments of other processes can contain keys
//
// # Git
//
// A reading git command claims the nearest repository. [Policy] asks about git config, which reads
// the home directory, unless it has --local or gets a setting such as user.name. If the repository
// begins above the root, Policy allows only commands that show no files from outside of the root:
//
//	git log --oneline, git branch, git grep x    allowed
//	git status ., git diff HEAD -- src           allowed
//	git status, git diff, git show HEAD:a        asked about, unless a rule of Allow names them
//
// Policy asks about git remote -v if url.insteadOf is set, because that often adds a token to URLs.
//
// git diff counts as a read although it can refresh the file times that the index caches. That
// changes nothing that is staged, but a listing of .git at the same moment can show index.lock.
//
// # When an earlier call changes the files
//
// A command claims the links and directories that its classification has looked at. It also
// claims what it would read in the root after a safe call has created or removed a file or a
// directory, or has removed a link:
//
//	cd d && cat a    claims d and d/a
//	cd d; cat a      claims the whole root, because cat also runs if d is gone
//	cat d/*.go       claims d with everything in it
//	sed -n p *       runs alone, without a question: a new file named -i would make it write
//
// A call that makes or moves a link must be exclusive, as such commands are. See package keys.
//
// # When a command ends
//
// At its timeout or a cancel, a command gets SIGTERM, and SIGKILL two seconds later. What it
// leaves in the background is killed when it ends, because that would run without claims. It is
// killed at once if its lease is lost or the host is killed. If the host is only stopped, see
// [LeaseTime]. A program can still outlive the lease
//
//   - if the whole machine or container is suspended, until the host has noticed that.
//   - if the host is stopped when its lease has not been renewed for half of the lease time,
//     or at the instant at which it starts the command.
//   - if it runs elsewhere or as another user (docker, ssh, sudo), or in a session of its own.
//   - if it begins a process group, as timeout does, on other systems than Linux and macOS. On
//     macOS, that happens only if the host is killed or stopped after the program's parent has ended.
//   - on Windows, while the host is suspended.
//
// # Windows
//
// [New] takes the bash on the PATH, except for that of WSL, or else the one of Git for Windows. A
// command and its programs are in a job object, and are killed without the two seconds.
//
// The paths /c/a, C:/a and 'C:\a' are one file. A command runs alone and is asked about if it has
// another path that begins with a slash, such as /tmp/a, or a pattern that is absolute or contains
// quotes or variables. Symbolic links and junctions are followed. The files with which MSYS2 can
// imitate links are not, and neither is its habit of opening a.exe if there is no file a.
//
// # What it relies on
//
// The answer holds in the environment of this process with [Env], and with bash -p. It is no
// sandbox, and trusts the machine:
//
//   - PATH leads to the usual programs, and not to files that the agent writes.
//   - The settings of git name no program that writes. Git runs those for external diffs, text conversion, filters
//     and the hook post-index-change. In a
//     partial clone, git also fetches objects that it lacks.
//   - A search through a directory can follow links that lead out of the root, if its options say so. [Policy] asks about it.
//   - Other processes do not change links while a command runs.
//
// Claims cover names and contents. They do not cover times, the unsorted order of a directory, the
// line for ".." in ls -la, or the list of processes. Neither do they cover the other entries of a
// directory above the root when ls lists it without -R, so that ls .. waits for no other project.
package shell
