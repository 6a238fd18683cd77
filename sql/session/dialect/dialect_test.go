package dialect

import (
	"testing"

	"github.com/cairndb/cairn/sql/parser/postgres"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestSwitchLength(t *testing.T) {
	for text, want := range map[string]string{
		"SET dialect = mysql; SELECT `a`":           "SET dialect = mysql;",
		"\n set session DIALECT to 'mysql' ;SHOW x": "\n set session DIALECT to 'mysql' ;",
		"SET dialect = mysql; \n":                   "",
		"SET LOCAL dialect = mysql; SELECT 1":       "",
		"SET dialects = mysql; SELECT 1":            "",
		"SELECT 1; SET dialect = mysql; SELECT 2":   "",
		"": "",
	} {
		if got := text[:SwitchLength(text)]; got != want {
			t.Errorf("%q is cut after %q, want %q", text, got, want)
		}
	}
}

func TestCommandName(t *testing.T) {
	for text, want := range map[string]string{
		"START TRANSACTION":       "BEGIN",
		"RELEASE s":               "RELEASE",
		"ROLLBACK TO s":           "ROLLBACK",
		"PREPARE TRANSACTION 'x'": "PREPARE TRANSACTION",
		"ROLLBACK PREPARED 'x'":   "ROLLBACK PREPARED",
		"CALL p()":                "CALL",
		"UNLISTEN *":              "UNLISTEN",
		"CREATE TABLE t ()":       "CREATE TABLE",
		"DROP VIEW v":             "DROP VIEW",
	} {
		list, err := postgres.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := CommandName(list[0].AST); got != want {
			t.Errorf("%s is called %q, want %q", text, got, want)
		}
	}
}
