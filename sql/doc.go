// Package sql implements client sessions. A Session receives the messages of PostgreSQL's protocol from package pgwire,
// and passes each statement through its parts. A Server holds the sessions of one node and the caches that they share.
//
// # The path of a statement
//
// simple_query.go and extended_query.go handle the messages of the two protocols. Read Session.Query first. Both call
// these packages, in this order:
//
//	session/statement   text → syntax tree (parser), with the statement cache
//	session/throttle    waits if the node is overloaded or the role is over its budget
//	session/control     runs the next steps again after a conflict, as session/attempt decides
//	  session/portal      takes the snapshot (session/transaction), and drives the next two steps
//	    session/planning    syntax tree → plan (planner), with the plan cache and the table locks
//	    exec                plan → rows, in the environment of session/execution
//	  utility             any statement that has no plan; utility/ddl leads to schemachange
//	session/control     commits
//	session/client      buffers the rows and the command tag, which pgwire sends
//
// An expression that calls a user-defined routine enters package routine, whose statements take the same path from
// session/planning on. Built-in functions, system views and features see the session through package host.
//
// # The other files
//
//   - session.go defines Session, and begins and ends the work for each message. parts.go connects its parts, none of
//     which can import this package. connection.go has the rest of the API that a connection uses.
//   - server.go and login.go open sessions, and memory.go gives them their budgets.
//   - jobs.go opens sessions for background work, and peers.go answers the requests of other nodes.
//
// # Concurrency
//
// A Session belongs to the goroutine of its connection. Other goroutines use only its activity, to cancel or terminate
// it and to show it in pg_stat_activity. A Server is safe for concurrent use.
package sql
