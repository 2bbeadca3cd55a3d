// Package keys turns the paths and URLs in the arguments of tools into claims.
//
// Claims are compared byte for byte, so two calls are kept apart only if they spell the name of a resource alike. A [Root]
// classifies a call by its paths:
//
//	root, err := keys.OpenRoot(".")
//	…
//	Classify: func(in Args) (plan.Call, error) { return root.Writes(in.Path) },
//
// This is not access control. If Classify returns an error, such as for a path outside the root, the
// call still runs, but alone. So the tool's Run must refuse that path too, for example by opening
// files through an [os.Root]. If you rely on that, build with Go 1.26.5 or later. On Unix, earlier
// versions follow a link out of the root if the path ends in a slash (CVE-2026-39822).
//
// # Files
//
// With the exceptions below, two paths that lead to one file have one key, also through symbolic
// links, and a file has the same key before and after it is created. A path that leads out of the
// root is an error. Keys are absolute, so that two roots agree on a file that both contain.
// [OpenShared] is for a directory that several machines share.
// [Root.At] is for tools whose working directory is below the root.
//
// A path is cleaned before its links are followed, so link/../a has the key of a. On Unix, the
// system and an [os.Root] follow the link first, and can find another file, so pass a path through
// [filepath.Clean] before you open it.
//
// A path that begins with the name ~ is an error too, because models mean the home directory by
// it. A file of that name is ./~.
//
// Letter case counts if it counts for the file system of the root. Different files with similar
// names can get the same key. Their calls then wait for each other needlessly, but no data is lost.
//
// On Windows, letter case never counts, and junctions are links. A root has the same keys through a
// substituted or mapped drive. /c/a, which is how Git's bash prints paths, means C:\a. Short names
// below the root (PROGRA~1), devices (NUL) and streams (a:b) are errors.
//
// Names cannot tell everything. Several hard links of a file have several keys, and so has a directory that is mounted
// twice. A directory can treat letter case in another way than the root that contains it. A claim
// on a directory covers the symbolic links in it, but not their targets elsewhere, which a search
// that follows links also reads. Close these gaps with a claim on a tree that contains all those
// places: [plan.Claim.Tree].
//
// # When an earlier call changes a path
//
// A call is classified while earlier calls can still change where its path leads. So its claims
// cover every change that a safe call can make. They include the links and directories that the
// path crosses, everything below it, and where it leads if one of the links is removed or replaced
// by a directory.
//
// A new link can lead a path anywhere, which no claim covers. A call that makes or moves a link,
// or moves or copies a directory that can contain one, must therefore be exclusive: do not
// classify it with [Root.Writes]. The calls after it are classified again when it has settled.
// Package tool and exec.Each do that, but exec.Run takes fixed claims, and cannot.
package keys
