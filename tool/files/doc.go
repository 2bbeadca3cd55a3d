// Package files provides the tools that an agent needs to work on a source tree. They work within
// one directory, the root. These are the tools and their arguments, with the optional ones in
// brackets:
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
// Only the path of a directory may have a slash at its end. A call fails if it would make, change,
// move or remove a file or a link under a name such as "backup/". Its error suggests another path.
//
// A recursive remove can fail halfway, for example at a mount or a read-only directory. If files
// are gone by then, even from within the mount, its error begins with their number. It does not
// count directories.
//
// # Calls that overlap
//
// The calls of a message give the same results, and leave the same files, as if they ran one by
// one. Each call claims its paths, everything below them, and the links that those paths pass
// through. A search also claims the ignore files in the directories above its path.
//
// A call that moves a directory or a link runs alone, because it can change where other paths lead.
// A call that replaces or moves a file with several hard links also runs alone.
//
// A call works on the file or directory that it has claimed, even if another process has replaced a
// link in the meantime. If a directory in its path has been replaced with a link, the call fails.
//
// # Versions
//
// The version of a file is a hash of all its bytes. The tools remember which version they last read
// or wrote, and a write or an edit fails if the file has changed since then, whoever changed it.
// This check is needed because claims only order the calls of a message, and cannot know which text
// the model has in mind. So if a tool of your own changes a file, the model must read the file
// again. After a restart, [Workspace.Restore] brings the remembered versions back.
//
// A write or an edit can also name the version that the file must have. Several edits in one message
// can all name the version that the model has read, as long as nothing but those edits has changed
// the file since. That does not hold for a write, for a later message, or for nested calls such as
// those of a program. If a message pauses for a late approval between two such edits, the second
// fails too, and its error advises the model to leave out the version. An edit that exactly repeats
// a successful one of its message cannot use the older version either.
//
// A file that the tools have never read has no known version, so a write replaces it, whatever it
// holds. If people or other agents work in the directory, call [Workspace.ProtectUnseen] to protect
// the files that were created or changed since the session began. With that setting, an edit relies
// on finding its old text in the file, and not on the version that was last read.
//
// A read updates the remembered version when it runs, even if the model gets its result only later,
// as in a [tool.Async]. ProtectUnseen keeps a write from relying on such a read.
//
// If two calls change the same version of a file at once, one fails, even if they run in different
// processes on one machine. To ensure that, a call locks the file's directory while it checks the
// version and replaces the file. It uses flock, or a named object on Windows, and fails if another
// process holds that lock for 30 seconds. Editors and shell commands take no such lock, so they can
// still change the file between the check and the replacement. So can other machines, and any
// process on a file system without locks.
//
// # Text
//
// The tools can read, search and change UTF-8. They also handle UTF-16 and UTF-32, if the file has
// a byte order mark (BOM). A file without the BOM of UTF-16 or UTF-32 counts as binary if it has a
// zero byte in its first 64 KiB.
//
// A changed file keeps its encoding, its BOM and its line endings. If an edit finds no exact match,
// LF and CRLF match each other. Added lines get the ending that most lines have. If the arguments
// old and new differ only in their line endings, the edit converts those endings. A CR alone does
// not end a line.
//
// The old text of an edit can begin in the middle of a line. So it may still match if it lacks one
// of the tabs that indent that line, and the lines that the edit adds are then indented wrongly.
//
// In a file with a legacy encoding such as Latin-1, each byte that is not valid UTF-8 is shown as
// U+FFFD, followed by the byte's two hexadecimal digits. An edit of such a file accepts ASCII and
// this notation, and refuses other characters. It compares bytes, so in Shift JIS, GBK and Big5, an
// ASCII character can match the second byte of another character.
//
// # Reading long files
//
// The model reads a long file in pages. The first line of the result says which lines the page
// contains, and at which offset and column the rest begins. That line is still correct if a
// [tool.Budget] shortens the result. With [Workspace.ProtectUnseen], a write fails if the model has
// read only some of the pages. Without it, the write replaces the unread pages too.
//
// A program that calls read, as in package codemode, gets either all that it asks for (the whole
// text, or all the requested lines) or an error. It gets a page, as the model does, only if it
// passes the argument column. The limits of grep, glob and list apply to programs too. If one of them
// cuts its result, the value says so in the member leftOut, which codemode shows to the model.
//
// The shell tool and a [tool.Budget] put the mark "[… N bytes …]" in place of the middle of a long
// text. A write fails if a line of its content begins or ends with such a mark, unless the file is new
// or empty, or already has one. An edit can add the mark.
//
// # Searches
//
// The tools grep and glob return results in the order of a walk that sorts each directory by name.
// Hidden files are searched too. Links that the walk finds are not followed, so an empty result counts
// them and names the first three.
//
// In a glob pattern, the directories before the first wildcard are treated like any other path, so
// they can be absolute, be ignored by git, or be links. Below those directories, no link is
// followed. If the glob argument of grep begins with "!", it excludes the files that match. A glob
// is an error if it finds nothing and uses the syntax of another program, such as *.txt,*.md.
//
// Regular expressions have the syntax of package regexp. Unlike in ripgrep, \w, \d, \s and \b
// recognize only ASCII. An expression that can match only with a line break is an error.
//
// Searches skip what git ignores, and an empty result says what was skipped. The rules are those of
// the nearest repository: each .gitignore from the top of the repository down, .git/info/exclude,
// and the user's core.excludesFile. Tracked files are never skipped, and the rules are always
// case-sensitive. Outside a repository, or if the repository ignores the root itself, the rules are
// those of the .gitignore files within the root.
//
// To find the tracked files and the exclude files, a search runs git. If git is not available, the
// rules also apply to tracked files. Ignore files outside the root are read, but they are neither
// shown nor claimed.
//
// # Limits
//
//   - read and grep accept files of up to 16 GiB, and do not hold them in memory. Each read scans
//     the whole file once, to find its version and its number of lines.
//   - read returns 2,000 lines by default, and at most 128 KiB. It returns up to 4 KiB of each
//     line, or up to 24 KiB if the call names a column to start at. A program gets up to 8 MiB.
//   - write and edit accept files of up to 64 MiB.
//   - grep returns up to 200 lines, and up to 400 bytes of each. It accepts lines of under 64 MiB
//     and expressions of up to 1 MiB, and uses up to 16 cores.
//   - list and glob return up to 1,000 names. A glob pattern can have at most 1,000 bytes, and its
//     braces can expand to at most 1,024 combinations.
//   - An ignore file of more than 1 MiB has no effect, nor has a line of more than 4 KiB in one.
//
// # Several machines
//
// A machine that shares a domain with others can lose the claims of a call, for example because the
// machine was suspended. From then on, the call does not replace, move or remove anything. Package
// exec/line says what can still happen.
//
// # How files are accessed and replaced
//
// All access goes through an [os.Root], so no path and no link can lead out of the root. A write or
// an edit replaces the file as a whole, so other hard links to it keep the old text. If the process
// is killed during the replacement, it can leave behind a temporary file named .keywave-*.tmp.
//
// To share a file with a container, mount its directory. A mount of the file alone stays attached to
// the old file, so the container does not see an edit made outside. Inside the container, the tools
// cannot replace, move or remove such a file, nor move anything from one mount to another. Their
// errors name shell commands for changing the file and for such a move.
//
// The new file keeps the permissions of the old one. On Unix it also keeps the owner, and on Linux
// and macOS the extended attributes. On Unix, the result says if any of these could not be kept,
// and whether the file has other hard links. Access control lists are kept only on Linux, and
// alternate data streams are not kept.
//
// # Git repositories
//
// A git repository can name commands for git to run, for example when the user next types "git
// status". So the tools change nothing in a .git, however its name is spelled and whichever links
// lead there. They do not move or remove a .git, either by itself or with the directory that
// contains it. Git also takes any directory with HEAD, objects and refs for a repository, so the
// tools neither change such a directory nor turn another directory into one. [AllowGit] lifts all
// of these restrictions.
//
// This protection does not cover files that are run in other ways. Examples are a Makefile, a
// script or a test that the user starts later, the settings of an editor, hooks and settings that
// the repository keeps outside .git, and the files of other version control systems. Review what an
// agent has changed before you run it.
package files
