// Package plpgsql compiles and runs routines that are written in PL/pgSQL, as chapter 43 of the PostgreSQL 15 manual
// describes the language.
//
//	body ─ Compile → Routine (a tree of statements) ─ Call → result
//	                    │ expressions and SQL statements, as text
//	                    ▼
//	                  Host (the session): parses, plans, caches and runs them
//
// The package knows the control structures and the variables, but no SQL. It hands each expression and SQL statement to
// the Host as a Statement. The binder resolves the variables in it through bind.Variables, which the running call
// implements, and turns them into parameters, so that the Host can keep the plan for later calls.
//
// A Routine belongs to one session, because its statements do. Each call has a frame with one slot for each variable,
// so routines can be recursive.
//
// # Files
//
// host.go and routine.go are the API. compiler.go reads tokens and dispatches on the kind of statement, namespace.go
// resolves names, and frame.go holds and converts values. Each of the other files both compiles and runs one family of
// statements:
//
//	block.go, declare.go   blocks, exception handlers and declarations
//	assign.go              assignments and INTO clauses
//	control.go, loop.go    IF, CASE, EXIT, CONTINUE and the loops
//	sql.go, cursor.go      SQL statements, EXECUTE, CALL, COMMIT, ROLLBACK and cursors
//	return.go              RETURN, RETURN NEXT and RETURN QUERY
//	raise.go               RAISE, ASSERT and GET DIAGNOSTICS
package plpgsql
