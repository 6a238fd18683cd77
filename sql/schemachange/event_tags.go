package schemachange

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
)

// The lists in this file follow the section "Event Trigger Firing Matrix" of the PostgreSQL manual. They include the
// commands that Cairn does not have, so that every WHEN clause that PostgreSQL accepts is valid.

// localKinds are the kinds of objects within a database for which CREATE, ALTER and DROP fire event triggers.
var localKinds = []string{
	"ACCESS METHOD", "AGGREGATE", "CAST", "COLLATION", "CONVERSION", "DOMAIN", "EXTENSION", "FOREIGN DATA WRAPPER",
	"FOREIGN TABLE", "FUNCTION", "INDEX", "LANGUAGE", "MATERIALIZED VIEW", "OPERATOR", "OPERATOR CLASS",
	"OPERATOR FAMILY", "POLICY", "PROCEDURE", "PROPERTY GRAPH", "PUBLICATION", "ROUTINE", "RULE", "SCHEMA", "SEQUENCE",
	"SERVER",
	"STATISTICS", "SUBSCRIPTION", "TABLE", "TEXT SEARCH CONFIGURATION", "TEXT SEARCH DICTIONARY", "TEXT SEARCH PARSER",
	"TEXT SEARCH TEMPLATE", "TRANSFORM", "TRIGGER", "TYPE", "USER MAPPING", "VIEW",
}

var rewritingTags = []string{"ALTER MATERIALIZED VIEW", "ALTER TABLE", "ALTER TYPE"}

// firesEvents reports whether a command with a tag can fire event triggers.
func firesEvents(tag string) bool {
	return definesOneOf(tag, localKinds) || slices.Contains([]string{
		"ALTER DEFAULT PRIVILEGES", "ALTER LARGE OBJECT", "COMMENT", "CREATE TABLE AS", "DROP OWNED", "GRANT",
		"IMPORT FOREIGN SCHEMA", "REFRESH MATERIALIZED VIEW", "REINDEX", "REVOKE", "SECURITY LABEL", "SELECT INTO",
	}, tag)
}

// isOtherTag reports whether tag is that of a command that fires no event triggers.
func isOtherTag(tag string) bool {
	return definesOneOf(tag, []string{"DATABASE", "EVENT TRIGGER", "ROLE", "TABLESPACE"}) || slices.Contains([]string{
		"ALTER SYSTEM", "ANALYZE", "BEGIN", "CALL", "CHECKPOINT", "CLOSE", "CLUSTER", "COMMIT", "COPY", "DEALLOCATE",
		"DECLARE CURSOR", "DELETE", "DISCARD", "DO", "EXECUTE", "EXPLAIN", "FETCH", "GRANT ROLE", "INSERT", "LISTEN",
		"LOAD", "LOCK TABLE", "MERGE", "MOVE", "NOTIFY", "PREPARE", "REASSIGN OWNED", "RELEASE", "RESET",
		"REVOKE ROLE", "ROLLBACK", "SAVEPOINT", "SELECT", "SET", "SET CONSTRAINTS", "SHOW", "START TRANSACTION",
		"TRUNCATE TABLE", "UNLISTEN", "UPDATE", "VACUUM",
	}, tag)
}

func definesOneOf(tag string, kinds []string) bool {
	verb, kind, _ := strings.Cut(tag, " ")
	return (verb == "CREATE" || verb == "ALTER" || verb == "DROP") && slices.Contains(kinds, kind)
}

// eventTag returns the tag under which a statement fires event triggers, or "" if it fires none.
func eventTag(statement parser.Node) string {
	h := handlerOf(statement)
	if h == nil {
		return ""
	}
	tag, kind := h.tag, parser.ObjectTable
	switch s := statement.(type) {
	case *parser.SplitAt:
		return ""
	case *parser.DDLBatch:
		tag = s.Tag
	case *parser.Comment:
		kind = s.Kind
	case *parser.Grant:
		tag, kind = "GRANT", s.Kind
		if s.Revoke {
			tag = "REVOKE"
		}
	case *parser.CreateView:
		if s.Materialized {
			tag = "CREATE MATERIALIZED VIEW"
		}
	case *parser.CreateTable:
		tag = createTableTag(s)
		if s.SelectInto {
			tag = "SELECT INTO"
		}
	}
	if !firesEvents(tag) || kind == parser.ObjectDatabase || kind == parser.ObjectRole ||
		kind == parser.ObjectEventTrigger || kind == parser.ObjectTablespace {
		return ""
	}
	return tag
}
