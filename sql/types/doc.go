// Package types defines SQL values as PostgreSQL does: types, datums, their text and binary forms, casts, operators,
// and the resolution of function calls. It knows nothing about plans or storage.
//
//	text, binary ──Parse, ParseBinary──▶ Datum ──AppendText, AppendBinary──▶ text, binary
//	                                      │ ▲
//	        ResolveOperator, ResolveFunction ─▶ Bound.Eval      Compare, HashTo
//	                               FindCast ─▶ BoundCast.Eval
//
// # Built-in functions
//
// Every built-in has a declaration, which is dumped from PostgreSQL 17's system catalogs, and an implementation in Go.
// The declaration supplies the name, OID, types, volatility and strictness, so these always match PostgreSQL's.
//
// This package holds the functions behind operators and casts. They are declared in pgdata/*.tsv, which
// test/sql/tables regenerates, and implemented by calling define with the function's name in PostgreSQL's source.
// For example, this line makes the operator date + integer exist:
//
//	define("date_pli", func(_ *Context, a []Datum) (Datum, error) { return addDays(a[0].I, a[1].I) })
//
// An operator or cast that is declared but not implemented does not exist. All other functions are in
// sql/types/functions, whose package comment explains how to add one. Both packages register an Overload for each
// signature. The binder resolves a call to a Bound, and the executor calls its Eval through a guard that limits memory
// and handles cancellation (guard.go).
//
// The registry is filled by init functions and never changes afterwards. Types, datums and bound calls are immutable
// and safe for concurrent use, but a Context is not.
//
// # Files
//
//	type.go, datum.go, context.go    the core types
//	builtin_types.go, type_*.go      the built-in types and their names
//	io_*.go                          input and output in text and binary form
//	overload.go, resolve*.go         overloads and their resolution, with function_registry.go
//	casts.go, common_type.go         casts, and the common type of UNION and CASE
//	compare.go, hash.go              ordering and hashing, with collation.go
//	guard*.go, memory*.go            limits on the memory and time of a call
//	extension.go, base_type.go       what the extensions in sql/extension declare
//	session.go                       the interface through which functions reach the session
//
// The remaining files each implement one type or group of types, and are named after it. Logic that needs
// no Datum is in packages below this one, such as datetime and json. The tests compare with testdata/expected.tsv,
// which holds PostgreSQL 17's results for about 19,000 expressions.
package types
