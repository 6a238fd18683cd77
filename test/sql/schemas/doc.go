// Package schemas generates random DDL over every kind of object, and checks that Cairn keeps the same objects with the
// same meaning as PostgreSQL does.
//
//	grammar_test.go    the templates of statements and expressions
//	generator_test.go  their expansion over the objects that exist, and queries
//	check_test.go      the comparison with PostgreSQL, and the shrinking of a finding to a short script
//
// A round begins with an empty database. Each step reads the objects from PostgreSQL's catalogs, and writes a statement
// that creates, alters, renames, uses or drops some of them. All names come from one small pool, so that a name often
// stands for several objects, for a built-in one, or for one that has since been renamed.
//
// Every few steps, both servers must have the same objects, columns, owners, comments and rows of pg_depend, and every
// relation must have the same rows. The rows are read twice: by a superuser, and by a role that is subject to policies
// and whose search path and settings are hostile. At the end of a round, the same must hold for a copy of the database
// and for its dump, restored into either server.
//
// Statements need not be valid, but both servers must report the same SQLSTATE unless package exemption has a reason.
// "make random NAME=schemas" runs the generator for longer. A new kind of object belongs in the grammar.
package schemas
