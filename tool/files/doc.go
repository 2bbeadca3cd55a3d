// Package files has the tools that an agent needs to work on a source tree. Arguments in brackets are optional:
//
//	read            path [offset] [limit] [column]
//	write           path content [version]
//	edit            path old new [replace_all] [version]
//	list            [path]
//	grep            pattern [path] [glob] [ignore_case] [ignored]
//	glob            pattern [path] [ignored]
//	move            from to [overwrite]
//	remove          path [recursive]
//	make_directory  path
//
// # Calls that overlap
//
// The calls of a message have the results, and leave the files, of running them one by one. Each call claims the trees at
// its paths and the links on the way. A search also claims the ignore files above it. A call that moves a directory or a
// link runs alone, because it can change what other paths mean. So does one that replaces or moves
// a file with several hard links.
//
// A call works at the place that it has claimed, also if another process replaces a link meanwhile. If a link takes the
// place of a directory on the way, the call fails.
//
// # Versions
//
// The tools remember which version of a file they have last read or written. A write or an edit fails if the file has
// changed since, whoever has changed it: claims only order the calls of a message, and cannot know which text the model
// has in mind. After a change by a tool of your own, the model must read the file again. After a restart,
// [Workspace.Restore] brings the versions back. A version is a hash of all bytes of the file.
//
// A file that the tools have never read has no known version, so a write replaces it, whatever it
// holds. If people or other agents work in the directory, call [Workspace.ProtectUnseen]. Edits then
// rely on their text, and not on the version that was last read.
//
// Of two calls that change the same version, one fails, also if they are in different processes of
// a machine. For the check and the replacement, a call locks the directory of the file (flock, or a
// named object on Windows). It fails if another process holds that lock for 30 seconds. Editors and
// shell commands take no such lock, so they can still change the file in that instant. So can other
// machines, and any process on a file system without locks.
//
// # Text
//
// The tools read, search and change UTF-8, and UTF-16 and UTF-32 with a byte order mark (BOM). A
// file keeps its encoding, its BOM and its line ends. In an edit, LF and CRLF match each other if
// there is no exact match, and added lines get the ends that most lines have. An edit whose old and
// new differ only in their line ends converts them. A CR alone does not end a line.
//
// In a legacy encoding such as Latin-1, a byte that is not UTF-8 is shown as U+FFFD and its two
// hexadecimal digits. Edits take ASCII and these marks, and refuse other characters. Matching is by
// bytes, so in Shift JIS, GBK and Big5, an ASCII character can match the second half of another one.
// A file without the BOM of UTF-16 or UTF-32 is binary if it has a zero byte in its first 64 KiB.
//
// The first line of a read names the lines that follow, also under a [tool.Budget], and the offset
// and column at which the rest begins. A program gets the whole text, or all of the lines that it
// asks for, or an error. Only if it names a column does it get a page, as the model does.
//
// # Searches
//
// Results are in the order of a walk that sorts each directory by name. The directories before the
// first wildcard of a glob are a path like any other: they can be absolute, ignored or links. Below
// them, no link is followed. The glob of grep leaves files out if it begins with "!". An expression
// that needs a line break is an error, as is a glob that finds nothing and has the syntax of
// another program, such as *.txt,*.md.
//
// Expressions are those of package regexp. Unlike in ripgrep, \w, \d, \s and \b know only ASCII.
// Hidden files are searched.
//
// Searches skip what git ignores, and an empty result names what was skipped. The rules are those
// of the nearest repository: each .gitignore from its top down, .git/info/exclude and the user's
// core.excludesFile. Tracked files are never skipped. Letter case always counts. Outside of a
// repository, or if that ignores the root itself, each .gitignore within the root counts.
//
// To find the tracked files and the exclude files, a search runs git. Without git, the rules also
// apply to tracked files. Ignore files outside of the root are read, but neither shown nor claimed.
//
// # Limits
//
//   - read and grep take files of up to 16 GiB, and do not hold them in memory. Each read passes
//     over the whole file once, for its version and its number of lines.
//   - read returns 2,000 lines by default, at most 128 KiB, and 4 KiB of each line or 24 KiB from a
//     column. A program gets up to 8 MiB.
//   - write and edit take files of up to 64 MiB.
//   - grep returns 200 lines and 400 bytes of each. It takes lines of under 64 MiB and expressions
//     of up to 1 MiB, and uses up to 16 cores.
//   - list and glob return 1,000 names. A glob has at most 1,000 bytes, and its braces give at most
//     1,024 combinations.
//   - An ignore file of more than 1 MiB is not followed, nor is a line of more than 4 KiB.
//
// # Several machines
//
// A machine that shares a domain with others can lose the claims of a call, for example because it was suspended. From then
// on, the call does not replace, move or remove anything. Package exec/line says what can still happen.
//
// # Files
//
// All access starts at an [os.Root], and no path and no link leads out of the directory. A file is
// replaced as a whole, so its other hard links keep the old text. A process that is killed
// meanwhile can leave a temporary file behind, .keywave-*.tmp.
//
// The new file keeps the permissions, on Unix the owner, and on Linux and macOS the extended
// attributes. On Unix, the result says which of these were lost, and whether there are other hard
// links. Access control lists are kept only on Linux, and alternate data streams are not kept.
//
// # Git repositories
//
// A git repository can name commands that git runs, for example at the next "git status" of the user. So the tools do not
// change anything in a .git, whatever its spelling and whichever links lead there. They do not move or remove it, alone
// or with the directory that contains it. Neither do they change a directory that git takes for a repository, because it
// has HEAD, objects and refs, nor turn one into that. [AllowGit] allows all of this.
//
// This does not cover files that run in other ways: a Makefile, a script or a test that the user starts later, the
// settings of an editor, hooks and settings that the repository keeps outside of .git, or other version control systems.
// Review what an agent has changed before you run it.
package files
