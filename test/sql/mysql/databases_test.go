//go:build integration

package mysql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestTemporaryTablesHaveADatabase uses a name in each way from each database, while one has a temporary table of it.
func TestTemporaryTablesHaveADatabase(t *testing.T) {
	var statements []string
	for _, database := range []string{"d", "e"} {
		statements = append(statements, "CREATE DATABASE "+database, "USE "+database,
			"CREATE TABLE t (id INT)",
			"CREATE FUNCTION total() RETURNS INT RETURN (SELECT SUM(id) FROM t)")
	}
	const contents = "SELECT * FROM d.t; SELECT * FROM e.t; SELECT * FROM t; SELECT d.total() AS d, e.total() AS e"
	for _, use := range []string{
		"DELETE FROM ¤", "INSERT INTO ¤ (id) VALUES (7)", "UPDATE ¤ SET ¤.id = ¤.id + 10", "SELECT ¤.id FROM ¤",
		"SELECT ¤.id FROM t",
		"DELETE ¤ FROM ¤ JOIN (SELECT 1) o", "TRUNCATE ¤", "ALTER TABLE ¤ ADD n INT DEFAULT 5", "DROP TABLE ¤",
		"DROP TEMPORARY TABLE ¤", "DROP TEMPORARY TABLE IF EXISTS ¤",
		"CREATE UNIQUE INDEX i ON ¤ (id); INSERT IGNORE INTO ¤ (id) VALUES (1), (2), (3)",
		"CREATE TABLE d.c LIKE ¤; INSERT INTO d.c (id) VALUES (1); SELECT * FROM d.c; DROP TABLE d.c",
		"CREATE VIEW d.v AS SELECT id FROM ¤; SELECT * FROM d.v; DROP VIEW IF EXISTS d.v",
	} {
		for _, current := range []string{"d", "e"} {
			for _, name := range []string{"t", "d.t", "e.t"} {
				own := "DROP TABLE IF EXISTS d.t, e.t; CREATE TABLE e.t SELECT 2 AS id; USE " + current +
					"; CREATE TEMPORARY TABLE d.t (id INT, x INT); INSERT INTO d.t VALUES (3, 3); " +
					"CREATE TABLE d.t (id INT, y INT, UNIQUE (y)); " + strings.ReplaceAll(use, "¤", name) + "; " +
					contents + "; DROP TEMPORARY TABLE IF EXISTS d.t; INSERT INTO d.t (id) VALUES (1); " + contents
				statements = append(statements, labeled(current+": "+name+": "+use, strings.Split(own, "; "))...)
			}
		}
	}
	compareGenerated(t, append(statements, "DROP DATABASE d", "DROP DATABASE e"))
}

func TestOtherDatabases(t *testing.T) {
	sqltest.Script(t, cluster.StartSingle(t, t.TempDir()).Connect(t), `SET dialect = mysql -> SET
		CREATE DATABASE d -> CREATE SCHEMA
		CREATE DATABASE e -> CREATE SCHEMA
		USE d -> USE
		CREATE TABLE t SELECT 1 AS id -> SELECT 1
		CREATE VIEW v AS SELECT id FROM d.t -> CREATE VIEW
		PREPARE p FROM 'SELECT id FROM t' -> PREPARE
		USE e -> USE
		EXECUTE p -> 0A000
		USE d -> USE
		EXECUTE p -> (1)
		SELECT id FROM d.t -> (1)
		CREATE TEMPORARY TABLE t SELECT 2 AS id -> SELECT 1
		SELECT id FROM d.t -> (2)
		/*postgres*/ SELECT id FROM d.t -> (1)
		/*postgres*/ ALTER TABLE d.t ADD n INT -> ALTER TABLE
		SELECT id FROM v -> (1)
		CREATE TEMPORARY TABLE v (id INT) -> CREATE TABLE
		DROP VIEW IF EXISTS v -> DROP VIEW
		DROP TEMPORARY TABLE v -> DROP TABLE
		SELECT id FROM v -> 42P01
		USE e -> USE
		SELECT id FROM t -> 42P01
		ALTER TABLE d.t RENAME TO u -> 0A000
		RENAME TABLE d.t TO u -> 0A000
		ALTER TABLE d.t RENAME TO d.u -> ALTER TABLE
		ALTER TABLE d.u RENAME TO d.t -> ALTER TABLE
		CREATE TEMPORARY TABLE IF NOT EXISTS t (id INT) -> 0A000
		CREATE TEMPORARY TABLE missing.u (id INT) -> 3F000`)
}

// TestStoredFunctionsHideBuiltIns defines functions with the names of scalar functions, aggregates, set-returning
// functions and types that only PostgreSQL has.
func TestStoredFunctionsHideBuiltIns(t *testing.T) {
	var statements []string
	for _, name := range []string{"to_hex", "split_part", "initcap", "cbrt", "array_agg", "unnest", "oid", "age"} {
		for _, sample := range []struct{ parameters, arguments string }{
			{"a INT", "10"}, {"a TEXT", "'x'"}, {"a TEXT, b TEXT, c INT", "'x', 'y', 1"},
		} {
			call := name + "(" + sample.arguments + ")"
			statements = append(statements,
				fmt.Sprintf("CREATE FUNCTION %s(%s) RETURNS TEXT RETURN 'mine'", name, sample.parameters),
				"CREATE FUNCTION caller() RETURNS TEXT RETURN "+call, "SELECT "+call+" AS a", "SELECT caller() AS b",
				"DROP FUNCTION caller", "DROP FUNCTION "+name)
		}
	}
	compareGenerated(t, statements)
}
