//go:build integration

package mysql_test

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// dumpedSchema has each attribute that only MySQL's dialect has, other than types. Indexes and keys are in the order of
// their names, in which pg_dump creates them.
const dumpedSchema = `
	CREATE TABLE parent (id INT PRIMARY KEY, a INT, gone INT, b VARCHAR(5),
		UNIQUE KEY ByA (a), KEY ` + "`o'k\\`" + ` (b));
	ALTER TABLE parent ADD z INT FIRST, MODIFY a INT AFTER b;
	ALTER TABLE parent DROP gone, ADD twice INT AS (a * 2) STORED, ADD CONSTRAINT positive CHECK (a DIV 2 >= 0);
	INSERT INTO parent (z, id, b, a) VALUES (1, 2, '3', 4);
	SET foreign_key_checks = 0;
	CREATE TABLE child (p INT, q INT, CONSTRAINT k1 FOREIGN KEY (p) REFERENCES parent (id),
		CONSTRAINT k2 FOREIGN KEY (q) REFERENCES later (id) ON DELETE CASCADE);
	SET foreign_key_checks = 1;
	/*postgres*/ CREATE TABLE mixed (n int CONSTRAINT one UNIQUE, p int REFERENCES parent);
	ALTER TABLE mixed RENAME KEY one TO Two;
	CREATE TABLE made AS SELECT a + 1 AS Next FROM parent;
	CREATE VIEW halves AS SELECT a / 2 AS Half FROM parent;
	CREATE FUNCTION f (x INT) RETURNS DECIMAL(5,2) RETURN x / 2 + (x ^ 1)`

// dumpProbes depend on those attributes. Each runs on the original and on the copy.
var dumpProbes = []string{
	"SHOW CREATE TABLE t", "SHOW CREATE TABLE parent", "SHOW CREATE TABLE child", "SHOW CREATE TABLE mixed",
	"SHOW CREATE TABLE made", "INSERT INTO t (id) VALUES (0)", "SELECT * FROM v", "SELECT n - 9 FROM v", "SELECT f(3)",
	"INSERT INTO parent VALUES (5, 6, '7', 8, DEFAULT)", "SELECT * FROM parent FORCE INDEX (bya) ORDER BY id",
	"SET foreign_key_checks = 0; INSERT INTO child VALUES (99, NULL)", "INSERT INTO mixed VALUES (1, 99)",
	"SET foreign_key_checks = 1; CREATE TABLE later (id INT PRIMARY KEY); INSERT INTO child VALUES (2, 99)",
	"ALTER TABLE parent DROP twice, DROP CHECK positive", "ALTER TABLE parent MODIFY a DECIMAL(5,1)",
	"SELECT * FROM halves ORDER BY 1",
}

var tableT = regexp.MustCompile(`\bt\b`)

// TestDumpKeepsAttributes restores the output of pg_dump, and compares the behavior in MySQL's dialect.
func TestDumpKeepsAttributes(t *testing.T) {
	url := startCairn(t)
	columns := []string{"Id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY", "at DATETIME(3) ON UPDATE CURRENT_TIMESTAMP(3)"}
	for i, sample := range sampleTypes {
		columns = append(columns, fmt.Sprintf("c%d %s", i, sample.definition))
	}
	schema := dumpedSchema + "; CREATE TABLE t (" + strings.Join(columns, ", ") + ", q ENUM('o''k') DEFAULT 'o''k', " +
		`r SET('C:\\temp', '"') DEFAULT '"') ` +
		"COLLATE utf8mb4_0900_as_cs; INSERT INTO t () VALUES (); CREATE VIEW v AS SELECT id + 1 AS n, q FROM t"
	probes := dumpProbes
	for i, sample := range chosenTypes() {
		table := fmt.Sprint("s", i)
		schema += "; " + strings.Join(sample.create(table, ""), "; ")
		for j, query := range constructs {
			view := fmt.Sprintf("v%d_%d", i, j)
			schema += "; CREATE VIEW " + view + " AS " + tableT.ReplaceAllString(query, table)
			probes = append(probes, "SHOW COLUMNS FROM "+view, "SELECT id, c + 0 FROM "+view+" ORDER BY id, 2",
				"SELECT id, c - 3 FROM "+view+" ORDER BY id, 2")
		}
	}
	// With --inserts, the values of a row are in the order of the attribute numbers, and have no names.
	for i, option := range []string{"--no-sync", "--inserts"} {
		var urls [2]string
		var conns [2]*pgconn.PgConn
		for j := range urls {
			name := fmt.Sprint("dump", i, "_", j)
			mustRun(t, connect(t, url), "CREATE DATABASE "+name)
			urls[j] = strings.Replace(url, "/postgres?", "/"+name+"?", 1)
			conns[j] = connect(t, urls[j], "dialect=mysql", "standard_conforming_strings=off")
		}
		mustRun(t, conns[0], schema)
		script := `set -o pipefail; pg_dump "$2" "$0" | psql -X -q -v ON_ERROR_STOP=1 "$1"`
		if out, err := exec.Command("bash", "-c", script, urls[0], urls[1], option).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		// The parameters show whether each view has kept its source.
		const parameters = "SELECT relname, reloptions FROM pg_catalog.pg_class WHERE reloptions IS NOT NULL ORDER BY 1"
		for _, query := range append([]string{parameters}, probes...) {
			original, restored := answerOf(t, conns[0], query), answerOf(t, conns[1], query)
			if original != restored {
				t.Errorf("%s: %s: the original has\n%s\nand the copy\n%s", option, query, original, restored)
			}
		}
		t.Logf("%s: %d probes", option, len(probes))
	}
}

func answerOf(t *testing.T, conn *pgconn.PgConn, query string) (answer string) {
	results, err := conn.Exec(t.Context(), query).ReadAll()
	for _, r := range results {
		for _, f := range r.FieldDescriptions {
			answer += f.Name + " "
		}
		for _, row := range r.Rows {
			answer += fmt.Sprintf("\n%s", row)
		}
	}
	return fmt.Sprint(answer, err)
}

// TestDumpedAttributesAreChecked forges the clauses with which a dump restores attributes.
func TestDumpedAttributesAreChecked(t *testing.T) {
	c := cluster.StartSingle(t, t.TempDir()).Connect(t)
	sqltest.Script(t, c, `
		CREATE TABLE t (n int); INSERT INTO t VALUES (1) -> INSERT 0 1
		CREATE TABLE u (n int) WITH (mysql = '{"unresolvedKeys":[{}]}') -> 22023
		ALTER TABLE t SET (mysql = '{}') -> 22023
		CREATE VIEW v WITH (mysql = '{"orphaned":true}') AS SELECT n FROM t -> 0A000
		CREATE VIEW v WITH (mysql = '{"columns":{"n":{"type":{"name":"date"}}}}') AS SELECT n FROM t -> 22023
		CREATE VIEW v WITH (mysql = '{"source":{"text":"SELECT 1"}}') AS SELECT n FROM t -> CREATE VIEW
		CREATE VIEW w WITH (mysql = '{"source":{"text":"CREATE VIEW w AS SELECT -n n FROM t","columns":["n"]}}') `+
		`AS SELECT n FROM t -> CREATE VIEW
		CREATE FUNCTION f() RETURNS int LANGUAGE sql AS '/*dialect=mysql*/ SELECT 1, 2' -> 42P13
		CREATE FUNCTION f() RETURNS int LANGUAGE sql AS '/*dialect=mysql*/ DELETE FROM t' -> 42P13
		CREATE FUNCTION f() RETURNS SETOF int LANGUAGE sql AS '/*dialect=mysql*/ SELECT 1' -> 42P13
		CREATE FUNCTION f() RETURNS t LANGUAGE sql AS '/*dialect=mysql*/ SELECT 1' -> 42P13
		SET dialect = mysql -> SET
		ALTER TABLE t MODIFY n BIGINT -> ALTER TABLE
		SELECT * FROM w -> (1)`)
}
