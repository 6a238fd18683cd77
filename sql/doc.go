// Package sql implements client sessions. A Session receives the messages of PostgreSQL's protocol from package pgwire,
// and passes each statement through its parts. A Server holds the sessions of one node and the caches that they share.
//
// # The path of a statement
//
// simple_query.go and extended_query.go handle the messages of the two protocols. Read Session.Query first. Both call
// these packages, in this order:
//
//	session/throttle    Gate.AwaitTurn waits if the role is over its budget
//	session/statement   text → syntax tree (parser); replaces a simple query's literals by parameters for the caches
//	session/control     Retrier.Run runs the indented steps again after a conflict, as session/attempt decides
//	  session/throttle    Gate.Admit waits if the node is overloaded
//	  session/portal      Set.Start takes the snapshot (session/transaction), and Set.Run pulls the rows
//	    session/statement   Set.EnsurePlan reuses the statement's plan, or else calls the next package
//	    session/planning    syntax tree → plan (planner), with the node's plan cache and the table locks
//	    exec                plan → rows, in the environment of session/execution; reads and writes with txn.Txn.Send
//	  utility             instead of a portal, for a statement without a plan; utility/ddl leads to schemachange
//	  session/control     Control.Commit ends an implicit transaction with txn.Txn.Commit
//
// Rows and command tags go to a client.Connection as they are produced. Package pgwire implements that interface with a
// buffer, from which a retry removes the output of the failed attempt. An error that is not retried gets its final form
// in Control.ClientError.
//
// An expression that calls a user-defined routine enters package routine, whose statements take the same path from
// session/planning on. Built-in functions, system views and features see the session through package host.
//
// # The other files
//
//   - session.go defines Session, and begins and ends the work for each message. parts.go connects its parts, none of
//     which can import this package. Those that outlast a transaction, such as the settings, the statements and the
//     portals, are in Session.kept. connection.go has the rest of the API that a connection uses.
//   - server.go and login.go open sessions, and memory.go gives them their budgets.
//   - jobs.go opens sessions for background work, and peers.go answers the requests of other nodes.
//
// # Concurrency
//
// A Session belongs to the goroutine of its connection. Other goroutines use only its activity, to cancel or terminate
// it and to show it in pg_stat_activity. A Server is safe for concurrent use.
package sql
