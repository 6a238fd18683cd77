// Package mysqltypes is what values mean in MySQL's dialect: how they are converted where types
// meet, what a column of one of MySQL's types takes, and MySQL's functions. The source is the
// MySQL 8.0 Reference Manual, chapters 13 (Data Types) and 14 (Functions and Operators).
//
// There are no types of its own. Each of MySQL's is kept as one of sql/types, which is all that
// the engine and Postgres sessions see:
//
//	ColumnType ── Storage ─→ *types.T ── ClassOf ─→ Class ─→ ComparedAs, CommonType, Converter
//
// Functions are registered in sql/types under their names with Prefix before them. So they are
// functions like any other to the planner, to stored views and defaults, and to Postgres sessions.
// They take arguments of any type, and convert them themselves.
//
// What MySQL does with a warning (a text that is no number, a division by zero) goes to
// types.Context.Warn, which makes an error of it in a statement that writes.
//
// Everything here is safe for concurrent use.
package mysqltypes
