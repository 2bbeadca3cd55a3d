// Package postgres lets agents on several machines work together through a PostgreSQL database. It needs no other server.
//
//	cluster, err := postgres.Open(ctx, "postgres://keywave:secret@db.example.com/keywave")
//	defer cluster.Close()
//	root, err := keys.OpenShared("shop", "/srv/shop") // for the file tools: the keys are the same on all machines
//	shop := cluster.Domain("shop")
//	…
//	err = cluster.Lead(ctx, "42", func(ctx context.Context, log *session.Log) error {
//		agent, err := harness.New(ctx, log, harness.Config{Model: model, Tools: tools, Domain: shop})
//		…
//		_, err = agent.Ask(ctx, "Rename the package and run the tests.")
//		return err
//	})
//
// [Cluster.Domain] keeps calls apart that conflict, on whichever machine they run. [Cluster.Lead] leads a session. If its
// machine fails, another one continues it: no event that was saved is lost, and no call runs again. From any machine,
// [Cluster.Tell] tells the agent something, and [Cluster.Follow] shows what it does.
// [Cluster.Sessions] lists the sessions, [Cluster.Export] writes one as a log file, and
// [Cluster.Remove] deletes one.
//
// If a shared directory comes from an NFS server, mount it with actimeo=0. Otherwise a machine can
// miss for some seconds what another one has changed.
//
// The command keywave-cluster runs keywave's own agent in this way: see [its manual].
//
// # Tenants
//
// Give each tenant its own [Cluster.Domain], or divide one domain with the option Tenant of package
// exec. Either way, an idle tenant costs nothing. A host makes four queries in a lease time to find
// dead hosts in all domains, and up to five a second for the messages to all its sessions.
//
// # When a machine fails
//
// A host is a process that has called [Open]. The others take over from a host that they have not heard of for the lease time,
// which is 15 seconds. For another one, add keywave_lease=5s to the URL, on all machines. A host that cannot reach the database
// knows before the others take over that its leases are lost. It cancels their calls.
//
// A process that was stopped, for example because its machine was suspended, notices that when it goes on. The database refuses
// what it adds to a session, with an error that wraps [session.ErrLocked]. A write to a file that had begun before the stop is
// still carried out: see package line in exec.
//
// A command of package shell is killed when its lease is lost or its host is killed. If its host
// is stopped, it is killed after half the lease time, provided that the tool has the option
// shell.LeaseTime with [Cluster.LeaseTime]. Package shell lists the cases in which a command can
// outlive its lease, and overlap the calls of other hosts.
//
// # When the database fails
//
// Hosts wait while a connection is broken or the database restarts. After three quarters of the
// lease time, their calls are cancelled, and [Cluster.Lead] returns [session.ErrLocked]. Call it
// again, and continue the session as after a crash. The Cluster and its domains stay usable.
//
// # Failover
//
// A URL can name several servers, as postgres://db1,db2/keywave does. Hosts use the first one that
// accepts writes, so the old primary must be stopped when a standby is promoted. The servers share a
// quarter of the lease time to answer a new connection.
//
// With a synchronous standby, a failover is an outage like any other. No calls overlap, none runs
// twice, and work goes on within two lease times of the promotion. Do not turn off
// synchronous_commit or fsync.
//
// An asynchronous standby can lack the last changes. A failover to it can lose
//
//   - the last events of a session. Calls that have run are then missing from its log, or count as
//     not run, so the model can ask for them again. If the session's leader is still running, it
//     gets [session.ErrLocked].
//   - messages for which [Cluster.Tell] has returned.
//   - claims: for up to a quarter of the lease time, two hosts can have the same one.
//
// Fencing tokens are still higher than before, if the clocks of the two servers differ by less than
// the failover takes.
//
// # The database
//
// Tested with PostgreSQL 15 and 18. [Open] creates the tables, in the schema keywave, and later releases bring them up to date.
// The user needs the right to create a schema, or to create tables in one of that name. A connection pooler such as PgBouncer
// can be in between, in session or transaction mode. The encoding should be UTF8 or SQL_ASCII,
// because others refuse some characters in keys and messages. Any default isolation level works,
// and so does a publication for all tables.
//
// The table keywave.version has the version of the tables. Version 2, the current one, adds an
// index to version 1. Open upgrades in one transaction, and refuses a version that it does not
// know. Events are stored in version 2 of the format of package session.
//
// A domain does not get faster with more hosts: each grant and release locks one row until it is
// on the disk. That is ample for agents. Use a domain for each workspace, since they share no row.
// Prefer few hosts with many sessions, because every host reads what the others write to a domain.
// Writers queue for the row with advisory locks, whose first key is 0x6b657977.
//
// A host has up to pool_max_conns connections for its sessions, and as many for its domains. That is a parameter of the URL. The
// default is the number of processors, and at least 4.
// [OpenWith] can set another default, and wait while the server or PgBouncer has no free connections.
//
// What hosts leave behind is removed after an hour or two, as long as another host uses domains.
// Delivered messages are removed after a day. Sessions stay until they are removed.
// They hold arguments and results in clear text: use a database that only the hosts can read,
// and sslmode=verify-full if others can read the network.
//
// [its manual]: https://github.com/keywave-go/keywave/blob/main/harness/cmd/keywave/README.md#several-machines
package postgres
