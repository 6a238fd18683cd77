package mysqlparser

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
)

// Drivers, connection pools and psql send their housekeeping statements in PostgreSQL's syntax, whatever the session's
// dialect. The tokens of a statement alone decide which grammar parses it. docs/reference/mysql.md states the rule.

// postgresMark is a comment that sends the statement after it to PostgreSQL's grammar.
const postgresMark = "/*postgres*/"

const (
	// postgresStatements are the first words of the statements that always go to PostgreSQL's grammar, because MySQL
	// either lacks them or spells them identically.
	postgresStatements = "ABORT|BEGIN|CHECKPOINT|CLOSE|COPY|DEALLOCATE|DECLARE|DISCARD|END|FETCH|LISTEN|MOVE|" +
		"NOTIFY|RESET|UNLISTEN|VACUUM"
	// sharedStatements differ between the dialects only in how names are quoted.
	sharedStatements = "SAVEPOINT|RELEASE|ROLLBACK|COMMIT"
	// mysqlListings are the words that can follow SHOW in MySQL.
	mysqlListings = "BINARY|BINLOG|CHAR|CHARACTER|CHARSET|COLLATION|COLUMNS|COUNT|CREATE|DATABASES|ENGINE|" +
		"ENGINES|ERRORS|EVENTS|EXTENDED|FIELDS|FULL|FUNCTION|GLOBAL|GRANTS|INDEX|INDEXES|KEYS|LOCAL|MASTER|OPEN|" +
		"PLUGINS|PRIVILEGES|PROCEDURE|PROCESSLIST|PROFILE|PROFILES|REPLICA|SCHEMAS|SESSION|SLAVE|STATUS|STORAGE|" +
		"TABLE|TABLES|TRIGGERS|VARIABLES|WARNINGS"
	// postgresFunctions are PostgreSQL's session functions whose names do not begin with pg_.
	postgresFunctions = "current_setting|set_config|current_database|current_schema|current_schemas"
)

func (l *lowering) isPostgres() bool {
	switch {
	case strings.HasPrefix(l.text[l.begin:l.end], postgresMark), l.is(0, postgresStatements):
		return true
	case l.is(0, "GRANT|REVOKE"), l.is(0, "CREATE|ALTER|DROP", "ROLE|USER|GROUP|EXTENSION"):
		return !l.namesAccount()
	case l.is(0, sharedStatements):
		return !strings.Contains(l.text[l.begin:l.end], "`") && !l.is(len(l.tokens)-1, "RELEASE")
	case l.is(0, "START", "TRANSACTION"):
		return !l.is(2, "WITH")
	case l.is(0, "SHOW"):
		return !l.is(1, mysqlListings) || l.is(1, "SESSION", "AUTHORIZATION")
	case l.is(0, "SET"):
		return !l.setsVariable()
	case l.is(0, "ALTER", "DATABASE") && l.is(3, "SET|RESET"):
		return !l.is(2, "CHARACTER|CHAR")
	case l.is(0, "PREPARE"):
		return !l.is(2, "FROM")
	case l.is(0, "EXECUTE"):
		return l.is(2, "(")
	}
	for i, t := range l.tokens {
		if t.kind != word {
			continue
		}
		ofPostgres := t.end-t.begin > 3 && strings.EqualFold(l.text[t.begin:t.begin+3], "pg_")
		isCall := l.is(i+1, "(")
		if ofPostgres && (isCall || l.is(i-1, "FROM|JOIN") || l.is(i, "pg_catalog")) {
			return true
		}
		if isCall && l.is(i, postgresFunctions) {
			return true
		}
	}
	return false
}

// wrappedQuery returns the token index of the inner statement of DECLARE … FOR or PREPARE … AS, and 0 for other
// statements.
func (l *lowering) wrappedQuery() int {
	if !l.is(0, "DECLARE|PREPARE") || l.is(2, "FROM") || strings.HasPrefix(l.text[l.begin:l.end], postgresMark) {
		return 0
	}
	for i := 2; i < len(l.tokens); i++ {
		if l.tokens[i].depth == 0 && l.is(i, "FOR|AS") {
			if l.is(i+1, "SELECT|WITH|VALUES|TABLE|INSERT|REPLACE|UPDATE|DELETE|(") {
				return i + 1
			}
			break
		}
	}
	return 0
}

// namesAccount reports whether a statement about roles or privileges uses MySQL's syntax, which is not supported.
func (l *lowering) namesAccount() bool {
	for i, t := range l.tokens {
		if t.kind == variable || l.is(i, "IDENTIFIED|*") {
			return true
		}
	}
	return false
}

// setsVariable reports whether a SET statement is in MySQL's syntax.
func (l *lowering) setsVariable() bool {
	i := 1
	if l.is(i, "SESSION|LOCAL") {
		i++
	}
	switch {
	case i >= len(l.tokens):
		return true
	case l.tokens[i].kind == variable, l.is(1, "NAMES|CHARACTER|CHAR|CHARSET|GLOBAL|PERSIST|PERSIST_ONLY|PASSWORD"),
		l.is(1, "SESSION", "TRANSACTION"):
		return true
	}
	return mysqltypes.SystemVariable(l.identifier(i)) != nil && !l.is(i+1, "TO")
}

// unparsableFeatures lists MySQL features that the grammar cannot parse, each by a sequence of words that occurs in no
// other statement.
var unparsableFeatures = [][]string{
	{"JSON_TABLE", "("}, {"SOUNDS", "LIKE"}, {"INTO", "DUMPFILE"}, {"AGAINST", "("}, {"SPATIAL", "KEY|INDEX"},
	{"CREATE|DROP|ALTER", "TRIGGER|PROCEDURE|EVENT|TABLESPACE|SERVER"}, {"TRIGGER"},
	{"GEOMETRY|LINESTRING|POLYGON|MULTIPOINT|GEOMETRYCOLLECTION"},
}

// unparsableFeature names the valid MySQL feature that made the grammar fail, or returns "" if it finds none.
func (l *lowering) unparsableFeature() string {
	if l.is(0, "HANDLER|XA|SIGNAL|RESIGNAL|CHECK|CHECKSUM|REPAIR|INSTALL|UNINSTALL|CHANGE|PURGE|DELIMITER|GET") {
		return l.word(0)
	}
	for i := range l.tokens {
		if l.is(i, "INTO") && i+1 < len(l.tokens) && l.tokens[i+1].kind == variable {
			return "SELECT … INTO a variable"
		}
		if at := slices.IndexFunc(unparsableFeatures, func(words []string) bool { return l.is(i, words...) }); at >= 0 {
			return strings.TrimSuffix(strings.ToUpper(l.source(i, i+len(unparsableFeatures[at])-1)), "(")
		}
	}
	return ""
}
