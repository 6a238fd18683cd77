// Package parser defines Cairn's syntax tree. Packages postgres and mysqlparser parse SQL into it, and the binder
// (sql/planner/bind), the DDL code (sql/schemachange) and the session (sql) consume it.
//
// Nodes are immutable once built, because statements and plans are cached and shared between sessions.
//
// The tree does not record a dialect. Where the same text means different things in two dialects, the parsers produce
// different nodes or set a field that selects the behavior. dialect_nodes.go lists those nodes and fields.
//
// query.go has SELECT and its clauses, dml.go the statements that modify rows, expression.go scalar expressions, ddl.go
// schema changes and privileges, and statement.go everything else. grammar.go limits the time and memory of parsing.
package parser
