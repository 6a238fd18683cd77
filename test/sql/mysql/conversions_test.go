//go:build integration

package mysql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestAttributesInFunctions sends each type through a parameter and a result.
func TestAttributesInFunctions(t *testing.T) {
	var statements []string
	for _, sample := range chosenTypes() {
		if strings.Contains(sample.definition, "COLLATE") || strings.HasPrefix(sample.definition, "BIT") { // refused
			continue
		}
		own := append(sample.create("t", ""), "DROP FUNCTION IF EXISTS f", "DROP FUNCTION IF EXISTS g",
			fmt.Sprintf("CREATE FUNCTION f(x %s) RETURNS %[1]s DETERMINISTIC RETURN x", sample.definition),
			fmt.Sprintf("CREATE FUNCTION g(x %s) RETURNS INT DETERMINISTIC RETURN x = 'B'", sample.definition),
			"SELECT id, f(c) AS c FROM t", "SELECT id, CONCAT(f(c), '.') AS s FROM t")
		if strings.Contains(sample.definition, "INT") {
			own = append(own, "SELECT f(-1) AS c", "SELECT f(300) AS c")
		} else if strings.Contains(sample.values, "'b'|") {
			own = append(own, "SELECT id, g(c) AS n, f(c) = 'B' AS m FROM t")
		}
		statements = append(statements, labeled(sample.definition, own)...)
	}
	statements = append(statements, sampleType{"INT", "1|2|3"}.create("t", "")...)
	for i, function := range []string{
		"(day INT) RETURNS DATE RETURN DATE '2020-01-01' + INTERVAL day + 1 DAY",
		"(t INT) RETURNS INT RETURN (SELECT COUNT(*) FROM t WHERE id <= t)",
		"(id INT) RETURNS INT RETURN (SELECT COUNT(*) FROM t WHERE t.id = id)",
		"(id INT) RETURNS INT RETURN (SELECT COUNT(*) FROM t JOIN t u USING (id))",
		"(`end` INT) RETURNS VARCHAR(9) RETURN CASE WHEN `end` > 1 THEN 'a' ELSE 'b' END",
	} {
		statements = append(statements, fmt.Sprint("CREATE FUNCTION h", i, function),
			fmt.Sprintf("SELECT h%d(2) AS r, CONCAT(h%[1]d(2)) = 'A' AS e", i))
	}
	compareGenerated(t, append(statements, "SELECT h4(2) = 'A' AS e, h4(2) LIKE 'A' AS l",
		"SELECT * FROM t RIGHT JOIN (SELECT c, id FROM t) u USING (id, c)"))
}

// TestFunctionsKeepTheirDatabase calls stored functions from another database, which has objects of the same names.
func TestFunctionsKeepTheirDatabase(t *testing.T) {
	var statements []string
	for i, database := range []string{"home", "away"} {
		statements = append(statements, "CREATE DATABASE "+database, "USE "+database,
			fmt.Sprintf("CREATE TABLE t AS SELECT %d AS n", i),
			"CREATE FUNCTION of_table() RETURNS INT RETURN (SELECT n FROM t)",
			"CREATE FUNCTION of_cte() RETURNS INT RETURN (WITH t AS (SELECT 7 AS n) SELECT n FROM t)",
			"CREATE FUNCTION of_function() RETURNS INT RETURN of_table() + 2.5e0",
			"CREATE FUNCTION of_name() RETURNS TEXT RETURN DATABASE()")
	}
	for _, function := range []string{"of_table()", "of_cte()", "of_function()", "of_name()"} {
		statements = append(statements, "SELECT home."+function+" AS r", "SELECT "+function+" AS r",
			"SELECT MAX(home."+function+") OVER () AS r FROM t", "SET @r = home."+function, "SELECT CONCAT(@r) AS r")
	}
	compareGenerated(t, append(statements, "DROP DATABASE home", "DROP DATABASE away"))
}

// TestEveryWriteAdjusts writes a value that its type changes in each way that does not pass MySQL's INSERT.
func TestEveryWriteAdjusts(t *testing.T) {
	c := cluster.StartSingle(t, t.TempDir()).Connect(t)
	const inPostgres = "/*postgres*/ "
	sqltest.Script(t, c, `CREATE FUNCTION copy_v() RETURNS trigger AS 'BEGIN new.c = tg_argv[0]; RETURN new; END' `+
		`LANGUAGE plpgsql -> CREATE FUNCTION
		SET dialect = mysql -> SET`)
	for _, sample := range []struct{ definition, given, stored string }{
		{"YEAR", "70", "1970"}, {"CHAR(4)", "a ", "a"}, {"BINARY(3)", "a", `\x610000`}, {"FLOAT(5,2)", "1.239", "1.24"},
		{"ENUM('p','q')", "2", "q"}, {"ENUM('p','q')", "Q", "q"}, {"SET('x','y')", "y,x", "x,y"},
	} {
		fill := strings.NewReplacer("¤", sample.definition, "§", "'"+sample.given+"'").Replace
		run := func(statements string) {
			for statement := range strings.SplitSeq(fill(statements), "; ") {
				if _, err := c.Exec(t.Context(), statement); err != nil {
					t.Fatalf("%s: %v", statement, err)
				}
			}
		}
		check := func(write string) {
			var got string
			err := c.QueryRow(t.Context(), inPostgres+"SELECT c::text FROM t", pgx.QueryExecModeExec).Scan(&got)
			if got != sample.stored {
				t.Errorf("%s into %s: got %q, %v", write, sample.definition, got, err)
			}
		}
		const create = "DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY, c ¤); "
		const withRow = create + "INSERT INTO t VALUES (1, NULL); "
		for _, write := range []string{
			create + inPostgres + "INSERT INTO t VALUES (1, §)",
			withRow + inPostgres + "UPDATE t SET c = §",
			withRow + inPostgres + "INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET c = §",
			withRow + inPostgres + "MERGE INTO t USING (VALUES (1)) v ON true WHEN MATCHED THEN UPDATE SET c = §",
			create + "ALTER TABLE t ALTER c SET DEFAULT §; INSERT INTO t (id) VALUES (1)",
			withRow + "ALTER TABLE t DROP c; ALTER TABLE t ADD c ¤ DEFAULT §",
			withRow + "ALTER TABLE t DROP c; ALTER TABLE t ADD c ¤ AS (§) STORED",
			create + "ALTER TABLE t DROP c; ALTER TABLE t ADD c ¤ AS (§) STORED; INSERT INTO t (id) VALUES (1)",
			withRow + "ALTER TABLE t MODIFY c VARCHAR(9); UPDATE t SET c = §; ALTER TABLE t MODIFY c ¤",
		} {
			run(write)
			check(write)
		}
		run(strings.TrimSuffix(create, "; "))
		row := strings.NewReader("1\t" + sample.given)
		if _, err := c.PgConn().CopyFrom(t.Context(), row, "COPY t FROM STDIN"); err != nil {
			t.Fatal(err)
		}
		check("COPY")
		run(inPostgres + "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION copy_v(§)")
		if !strings.HasPrefix(sample.definition, "FLOAT") {
			sqltest.Script(t, c, "INSERT INTO t VALUES (2, NULL) -> 22P02")
		}
	}
}

// TestStaleExpressionsAreRefused changes a table in the ways that would change the meaning of stored SQL.
func TestStaleExpressionsAreRefused(t *testing.T) {
	sqltest.Script(t, cluster.StartSingle(t, t.TempDir()).Connect(t), `SET dialect = mysql -> SET
		CREATE TABLE t (lo VARCHAR(5), hi VARCHAR(5), n INT, CHECK (lo < hi), CHECK (n - 1 < 5)) -> CREATE TABLE
		ALTER TABLE t MODIFY lo INT, MODIFY hi INT -> 0A000
		ALTER TABLE t MODIFY n INT UNSIGNED -> 0A000
		ALTER TABLE t MODIFY n BIGINT, MODIFY lo VARCHAR(9) -> ALTER TABLE
		/*postgres*/ CREATE FUNCTION rows_of_t() RETURNS SETOF t RETURN (SELECT t FROM t) -> CREATE FUNCTION
		ALTER TABLE t MODIFY hi VARCHAR(5) FIRST -> 0A000
		ALTER TABLE t ADD last INT AFTER n -> ALTER TABLE`)
}

func TestUnionsKeepTypes(t *testing.T) {
	compareGenerated(t, []string{
		"CREATE TABLE o (id INT PRIMARY KEY, b BINARY(3), c CHAR(4), n TINYINT)",
		"CREATE TABLE u SELECT * FROM o UNION SELECT * FROM o",
		"INSERT INTO u (id, n) VALUES (2, 300)", "INSERT INTO u (id, b, c) VALUES (1, 'a', 'a ')",
		"SELECT HEX(b) AS h, LENGTH(c) AS l FROM u", "SELECT * FROM u a JOIN u b USING (c, id)",
	})
}

// TestEveryWriteConvertsDoubles writes doubles to each type of number in each way.
func TestEveryWriteConvertsDoubles(t *testing.T) {
	halves := []string{"2.5e0", "3.5e0", "-0.4e0"}
	large := append([]string{"1234567890123457e0", "POW(2, 60)", "1234567890123456 + '1'"}, halves...)
	var statements []string
	for _, sample := range []struct {
		definition string
		values     []string
	}{
		{"INT", halves}, {"TINYINT UNSIGNED", halves[:2]}, {"YEAR", halves[:2]}, {"BIT(8)", halves[:2]},
		{"BIGINT", large}, {"BIGINT UNSIGNED", large[:5]}, {"DECIMAL(30,0)", large},
		{"DECIMAL(30,20)", []string{"0.1e0 + 0.2e0"}},
	} {
		for _, value := range sample.values {
			const plain, insert = "CREATE TABLE t (id INT PRIMARY KEY, c ¤); ", "INSERT INTO t (id) VALUES (1)"
			for _, write := range []string{
				plain + "INSERT INTO t VALUES (1, §)",
				plain + "INSERT IGNORE INTO t VALUES (1, §), (2, 1)",
				plain + "REPLACE INTO t SELECT 1, §",
				plain + insert + "; UPDATE t SET c = §",
				plain + insert + "; " + insert + " ON DUPLICATE KEY UPDATE c = §",
				plain + "ALTER TABLE t ALTER c SET DEFAULT (§); " + insert,
				"CREATE TABLE t (id INT, c ¤ DEFAULT (§)); " + insert,
				"CREATE TABLE t (d DOUBLE, c ¤ AS (d) STORED); INSERT INTO t (d) VALUES (§)",
				"CREATE TABLE t (d DOUBLE); INSERT INTO t VALUES (§); ALTER TABLE t ADD c ¤ AS (d) STORED",
				"CREATE TABLE t (id INT); " + insert + "; ALTER TABLE t ADD c ¤ DEFAULT (§)",
			} {
				write = strings.NewReplacer("¤", sample.definition, "§", value).Replace(write)
				own := append(strings.Split(write, "; "), "SELECT c + 0 AS c FROM t", "DROP TABLE t")
				statements = append(statements, labeled(write, own)...)
			}
		}
	}
	compareGenerated(t, append(statements, "CREATE TABLE g (c DOUBLE, g INT AS (c) STORED, d INT DEFAULT 2.5e0)",
		"INSERT INTO g (c) VALUES (2.5)", "SELECT * FROM g"))
}

func TestZeroYearHasFourDigits(t *testing.T) {
	statements := []string{
		"CREATE TABLE t (y YEAR, s VARCHAR(9), g VARCHAR(9) AS (y) STORED, b VARBINARY(9) AS (y) STORED)",
		"INSERT INTO t (y) VALUES (0), (1999)", "UPDATE t SET s = y", "CREATE VIEW v AS SELECT * FROM t",
	}
	for _, use := range []string{
		"s", "g", "b", "CONCAT(y)", "LENGTH(y)", "CAST(y AS CHAR)", "HEX(CAST(y AS BINARY))", "y LIKE '0000'",
		"CONCAT(y + 0)", "CONCAT(-y)", "CONCAT(ABS(y))", "CONCAT(CAST(y AS SIGNED))", "IF(y < 3000, y, 'a')",
		"GROUP_CONCAT(y ORDER BY y)", "CONCAT(y * 1.0)", "LEFT(y, 2)", "HEX(y)",
	} {
		statements = append(statements, "SELECT "+use+" AS r FROM t", "SELECT "+use+" AS r FROM v")
	}
	compareGenerated(t, statements)
}

func TestYearZeroSurvivesModify(t *testing.T) {
	compareGenerated(t, []string{
		"CREATE TABLE years (y YEAR)", "INSERT INTO years VALUES (0), (2000), (NULL)",
		"ALTER TABLE years MODIFY y CHAR(4)", "SELECT y FROM years", "ALTER TABLE years MODIFY y YEAR",
		"SELECT y + 0 AS y FROM years", "ALTER TABLE years MODIFY y VARBINARY(4)", "SELECT HEX(y) AS y FROM years",
	})
}
