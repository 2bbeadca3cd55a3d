// Package line keeps conflicting calls on several machines apart. A [Domain] is an [exec.Domain] that several hosts share:
// processes on any machines. All they need in common is a [Log], such as a table in a database.
//
//	domain := line.NewDomain(log)
//	defer domain.Close(ctx)
//	results, err := tool.Run(ctx, tools, calls, exec.In(domain))
//
// For many domains of which most are idle, use a [Set].
//
// # How it works
//
// A host that wants to run a call writes its claims to the log, and reads what others have written. So all hosts see the
// same requests in the same order. Each one puts them into a queue in its own memory, and starts its call when that
// queue says so. A host that has not read everything yet starts its calls late, never early. The log knows nothing of
// claims: what conflicts is decided by the same code as on one machine.
//
// A call waits for one write to the log. The calls that its body makes do not need the log, which stays short: it keeps one
// entry for each host.
//
// # Hosts that end
//
// While a host has calls, it writes to the log at least every quarter of the [LeaseTime], and all hosts read it as often. If
// the writes fail for three quarters of the lease time, the leases of the host are lost, and exec cancels the bodies. After
// the whole lease time the other hosts remove it, and its claims go to the next calls: a host that dies holds them up for
// about 1.25 times the lease time at most. Each host measures with its own clock, and the clocks need not agree. If the clock
// of a host is set forward by that much, its leases are lost too, because the machine can have been suspended.
//
// # What a stopped machine can still do
//
// A process can be stopped at any instant, for example because its machine is suspended, and go on when another host has
// its claims. Its leases are lost then. The tools of package files ask [exec.LeaseError] right before they replace,
// move or remove a file, and refuse. Your own tools can do the same. But this cannot stop
//
//   - a change that has begun, or follows the question at once. Removing a large directory and shell commands take long.
//   - programs that the process has started. They can go on if only the process was killed. Those of package shell do not.
//   - a virtual machine that is restored from a snapshot, so that its clocks have not noticed the pause. Its calls go on until
//     its next write to the log, for up to a quarter of the lease time.
//
// Only the place that is written to can refuse such a write: a database, for example, that keeps the highest
// [exec.FencingToken] it has seen, and takes none that is lower.
package line
