// Package mysqltypes implements the semantics of values in MySQL mode: implicit conversions, the rules for storing a
// value in a column, and MySQL's functions. Section numbers in comments refer to the MySQL 8.0 Reference Manual, mainly
// chapters 13 (Data Types) and 14 (Functions and Operators).
//
// The package adds no types. Each MySQL type is stored as a type of sql/types, which is all that the executor and
// PostgreSQL-mode sessions see:
//
//	declaration.Type ── Storage ─→ *types.T ── ClassOf ─→ Class ─→ ComparedAs, CommonClass, Converter
//
// Functions are registered in sql/types with Prefix before their names, so the planner, stored views and defaults, and
// PostgreSQL-mode sessions treat them like any other function. They accept arguments of any type and convert them
// themselves. To add one, add a row to a table such as stringFunctions; call.go explains the columns.
//
// Conditions for which MySQL raises a warning, such as a non-numeric string in arithmetic or division by zero, are
// passed to types.Context.Warn, which turns them into errors in statements that write.
//
// Everything in this package is safe for concurrent use.
package mysqltypes
