// Package functions implements PostgreSQL's built-in scalar, aggregate, window and set-returning functions. Importing
// it registers them in sql/types. The packages in sql/extension define their functions in the same way.
//
// A function consists of a declaration and an implementation, which are matched by signature. A signature is the name
// followed by the internal names of the argument types, such as "lpad(text,int4)".
//
//	pg_proc.tsv: OID, types, defaults, volatility, strictness ─┐
//	                                                           ├─▶ types.Register
//	define* functions: Go code, keyed by signature ────────────┘
//
// # Adding a function
//
// First implement it in the define* function of its subject, for example in defineStrings:
//
//	d.Scalar("reverse(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
//		return types.String(reverse(a[0].S)), nil
//	})
//
// The arguments have already been cast to the declared types, and a strict function never sees NULL. Use d.Bind if the
// code depends on the actual types, d.Session if it needs the session, and d.Rows, d.Aggregate or d.Window for the
// other kinds of function. A function whose memory or time can be much more than proportional to its arguments must
// call Context.Reserve and Context.Interrupted; see sql/types/guard.go. A function that always returns the same value
// belongs in constants.go.
//
// Then declare it. Append a line with its signature to pg_proc.tsv, and let `make generate NAME=tables` replace that
// with PostgreSQL's row. Rows for functions that PostgreSQL lacks are written by hand and are preserved.
// TestDeclarations fails if a declaration or an implementation is missing.
//
// Finally, add expressions to testdata/expressions, and let PostgreSQL fill in the expected results with
// `make generate NAME=scripts ONLY=expressions`.
package functions
