//go:build unix

package group

import (
	"os"
	"os/exec"
	"sync"
	"syscall"
)

// killFunctions defines kill_sessions for the scripts that act when this process cannot. It kills
// the process groups of sessions. Without Linux's /proc no usual program lists those (the pkill of
// macOS has no -s, and its ps shows every session as 0), so it takes the groups of all descendants.
const killFunctions = `
	groups_in_session() {
		for file in /proc/[0-9]*/stat; do
			read -r stat <"$file" || continue
			set -- "$1" ${stat##*) } # state, parent, group, session, ...
			[ "$5" = "$1" ] && echo "$4"
		done
	}
	groups_of_descendants() {
		ps -A -o pid= -o ppid= -o pgid= | awk -v first="$1" '
			{ parent[$1] = $2; group[$1] = $3 }
			END {
				found[first] = 1
				do {
					added = 0
					for (pid in parent) {
						if (found[group[parent[pid]]] && !found[group[pid]]) {
							found[group[pid]] = added = 1
							print group[pid]
						}
					}
				} while (added)
			}'
	}
	kill_sessions() {
		# They must do no work during the search, but their children must keep their parents.
		for session in "$@"; do kill -s STOP -- "-$session"; done
		list=groups_of_descendants
		[ -r /proc/self/stat ] && list=groups_in_session
		for session in "$@"; do
			for member in $($list "$session") "$session"; do kill -s KILL -- "-$member"; done
		done
	}
`

// guard starts a process that ends the groups which still run when this process has ended. One guard serves all commands, because
// starting one takes as long as a short command.
var guard = sync.OnceValues(func() (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	cmd := exec.Command("/bin/sh", "-c", killFunctions+`
		groups=' '
		while read -r sign group; do
			case $sign$groups in
			+*) groups="$groups$group " ;;
			-*" $group "*) groups="${groups%% $group *} ${groups#* $group }" ;;
			esac
		done
		kill_sessions $groups`)
	cmd.Stdin, cmd.Env, cmd.Dir = r, []string{}, "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // or Ctrl+C would end it first
	return w, cmd.Start()                                // the system closes w when this process ends
})
