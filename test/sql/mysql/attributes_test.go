//go:build integration

package mysql_test

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

var typePattern = flag.String("types", "", "in the long tier, test only the types that match this regular expression")

// A sampleType is a column type with three values, in an order that differs from that of their texts if it can.
type sampleType struct{ definition, values string }

var sampleTypes = []sampleType{
	{"TINYINT", "-128|2|127"}, {"TINYINT UNSIGNED", "0|2|255"},
	{"SMALLINT", "-9|2|10"}, {"SMALLINT UNSIGNED", "0|2|10"},
	{"MEDIUMINT", "-9|2|10"}, {"MEDIUMINT UNSIGNED", "0|2|10"}, {"INT", "-9|2|10"}, {"INT UNSIGNED", "0|2|4294967295"},
	{"BIGINT", "-9|2|10"}, {"BIGINT UNSIGNED", "0|2|10"}, {"DECIMAL(20,0)", "0|2|10"}, {"DECIMAL(5,2)", "-1.5|2|10.25"},
	{"DECIMAL(5,2) UNSIGNED", "0|2|10.25"}, {"FLOAT", "-1.5|2|10.25"}, {"DOUBLE", "-1.5|2|10.25"},
	{"BIT(4)", "b'0'|b'10'|b'1010'"}, {"YEAR", "1999|2002|2155"}, {"DATE", "'1999-12-31'|'2002-02-02'|'2155-01-01'"},
	{"DATETIME(2)", "'1999-12-31 1:2:3.5'|'2002-02-02'|'2155-01-01'"}, {"TIME", "'-1:00:00'|'0:0:2'|'100:00:00'"},
	{"TIMESTAMP", "'1999-12-31 1:2:3'|'2002-02-02'|'2020-01-01'"},
	{"CHAR(4)", "'b'|'B'|'2'"}, {"VARCHAR(4)", "'b'|'B'|'2'"}, {"VARCHAR(4) COLLATE utf8mb4_bin", "'b'|'B'|'2'"},
	{"TINYTEXT", "'b'|'B'|'2'"}, {"TEXT", "'b'|'B'|'2'"}, {"MEDIUMTEXT", "'b'|'B'|'2'"}, {"LONGTEXT", "'b'|'B'|'2'"},
	{"BINARY(2)", "'b'|'B'|'2'"}, {"VARBINARY(4)", "'b'|'B'|'2'"},
	{"TINYBLOB", "'b'|'B'|'2'"}, {"BLOB", "'b'|'B'|'2'"}, {"MEDIUMBLOB", "'b'|'B'|'2'"}, {"LONGBLOB", "'b'|'B'|'2'"},
	{"ENUM('c','b','a')", "'a'|'b'|'c'"}, {"ENUM('c','b','B') COLLATE utf8mb4_bin", "'B'|'b'|'c'"},
	{"SET('c','b','a')", "'a'|'b'|'c,a'"},
}

// chosenTypes returns all types in the long tier, and otherwise those that mean more than their storage types.
func chosenTypes() []sampleType {
	chosen := regexp.MustCompile(tier.Pick("", `^(INT UNSIGNED|YEAR|ENUM|VARCHAR)`, *typePattern))
	return slices.DeleteFunc(slices.Clone(sampleTypes), func(s sampleType) bool {
		return !chosen.MatchString(s.definition)
	})
}

func (s sampleType) create(table, options string) []string {
	v := strings.Split(s.values, "|")
	return []string{
		"DROP TABLE IF EXISTS " + table,
		fmt.Sprintf("CREATE TABLE %s (id INT PRIMARY KEY, c %s NOT NULL) %s", table, s.definition, options),
		fmt.Sprintf("INSERT INTO %s VALUES (1, %s), (2, %s), (3, %s)", table, v[0], v[1], v[2]),
	}
}

// probes tell apart the types that are stored alike. They read the columns id and c of the relation §.
var probes = []string{
	"SELECT id, c FROM §",
	"SELECT id FROM § ORDER BY c DESC, id",
	"SELECT id, RANK() OVER (ORDER BY c) AS r FROM §",
	"SELECT id, c + 0 AS n FROM §",
	"SELECT id, c - 3 AS n FROM §",
	"SELECT id, c / 4 AS n FROM §",
	"SELECT id, CONCAT(c, '.') AS s FROM §",
	"SELECT id FROM § WHERE c = 2",
	"SELECT id FROM § WHERE c IN (2, 3)",
	"SELECT SUM(c) AS n, COUNT(DISTINCT c) AS d FROM §",
}

// constructs are queries that pass on the column c of the table t.
var constructs = []string{
	"SELECT * FROM t",
	"SELECT * FROM t LIMIT 9",
	"WITH x AS (SELECT * FROM t) SELECT * FROM x",
	"WITH x (a, b) AS (SELECT * FROM t) SELECT x.a AS id, y.b AS c FROM x JOIN x y ON y.a = x.a",
	"WITH RECURSIVE x AS (SELECT * FROM t UNION ALL SELECT id + 3, c FROM x WHERE id < 2) SELECT * FROM x",
	"SELECT a.id, b.c FROM t a LEFT JOIN t b ON a.id = b.id + 1",
	"SELECT DISTINCT id, c FROM t",
	"SELECT id, c FROM t GROUP BY id, c",
	"SELECT id, c FROM t a JOIN t b USING (id, c)",
	"SELECT * FROM t UNION ALL SELECT * FROM t WHERE id > 9",
	"SELECT * FROM t UNION SELECT 4, NULL",
	"SELECT * FROM t INTERSECT SELECT * FROM t",
	"SELECT id, (SELECT c FROM t WHERE id = o.id) AS c FROM t o",
	"SELECT id, MAX(c) AS c FROM t GROUP BY id",
	"SELECT id, COALESCE(c, c) AS c FROM t",
	"SELECT id, IF(id > 1, c, NULL) AS c FROM t",
	"SELECT id, NULLIF(c, NULL) AS c FROM t",
	"SELECT id, LAG(c) OVER (ORDER BY id) AS c FROM t",
}

// computations are like constructs, for integers.
var computations = []string{"c + 1", "c * 2", "c DIV 2", "c % 7", "ABS(c)", "-c", "c | 1", "GREATEST(c, c)", "ROUND(c)"}

func probesOf(relation string) (statements []string) {
	for _, probe := range probes {
		statements = append(statements, strings.Replace(probe, "§", relation, 1))
	}
	return statements
}

// through probes a query as a derived table, as a view, and as the source of a new table.
func through(query string) []string {
	return slices.Concat(probesOf("("+query+") q"),
		[]string{"CREATE OR REPLACE VIEW v AS " + query}, probesOf("v /* "+query+" */"),
		[]string{"DROP TABLE IF EXISTS made", "CREATE TABLE made AS " + query}, probesOf("made /* "+query+" */"))
}

func labeled(label string, statements []string) []string {
	for i := range statements {
		statements[i] += " /* " + label + " */"
	}
	return statements
}

// TestAttributesInConstructs sends each type through each construct.
func TestAttributesInConstructs(t *testing.T) {
	var statements []string
	for _, sample := range chosenTypes() {
		own := sample.create("t", "")
		for _, query := range constructs {
			own = append(own, through(query)...)
		}
		for i := 0; strings.Contains(sample.definition, "INT") && !strings.Contains(sample.definition, "TEXT") &&
			i < len(computations); i++ {
			own = append(own, through("SELECT id, "+computations[i]+" AS c FROM t")...)
		}
		statements = append(statements, labeled(sample.definition, own)...)
	}
	compareGenerated(t, statements)
}

// alterations change the table t, or replace it by a copy. ¤ is the type of its column c.
var alterations = []string{
	"ALTER TABLE t MODIFY c ¤",
	"ALTER TABLE t MODIFY c ¤ FIRST; ALTER TABLE t MODIFY c ¤ AFTER id",
	"ALTER TABLE t CHANGE c d ¤; ALTER TABLE t RENAME COLUMN d TO c",
	"ALTER TABLE t ADD d ¤; UPDATE t SET d = c; ALTER TABLE t RENAME COLUMN c TO old; ALTER TABLE t CHANGE d c ¤; " +
		"ALTER TABLE t DROP old",
	"ALTER TABLE t DROP PRIMARY KEY",
	"ALTER TABLE t COLLATE utf8mb4_bin; ALTER TABLE t MODIFY c ¤",
	"ALTER TABLE t MODIFY c ¤, DEFAULT CHARSET utf8mb4",
	"CREATE TABLE n LIKE t; INSERT INTO n SELECT * FROM t WHERE id > 1; ALTER TABLE n MODIFY c ¤; " +
		"RENAME TABLE t TO o, n TO t; DROP TABLE o",
	"CREATE TABLE n AS SELECT * FROM t WHERE id > 1; ALTER TABLE t RENAME o; ALTER TABLE n RENAME t; DROP TABLE o",
	"ALTER TABLE t MODIFY c VARCHAR(30)",
	"ALTER TABLE t MODIFY c BIGINT",
	"ALTER TABLE t MODIFY c DECIMAL(20,1)",
	"ALTER TABLE t MODIFY c ENUM('z','a','b','c')",
}

// TestAttributesInAlterations applies each alteration to each type, under views that depend on the type.
func TestAttributesInAlterations(t *testing.T) {
	var statements []string
	for _, sample := range chosenTypes() {
		options := []string{""}
		if strings.Contains(sample.values, "'b'|") {
			options = append(options, "COLLATE utf8mb4_bin")
		}
		for _, option := range options {
			for _, alteration := range alterations {
				own := append(sample.create("t", option), "CREATE OR REPLACE VIEW v AS SELECT id, c, c / 4 AS n FROM t",
					"CREATE OR REPLACE VIEW w AS SELECT id, n / 4 AS n, c + 0 AS m FROM v")
				own = append(own, strings.Split(strings.ReplaceAll(alteration, "¤", sample.definition), "; ")...)
				own = append(own, "SHOW COLUMNS FROM t LIKE 'c'", "SELECT id, m FROM w", "SELECT id, n FROM v")
				own = append(own, probesOf("v")...)
				statements = append(statements, labeled(sample.definition+" "+option+": "+alteration, own)...)
			}
		}
	}
	compareGenerated(t, statements)
}

// A deviation is a difference from MariaDB in which Cairn follows MySQL's manual, or in which that is silent.
type deviation struct{ reason, statement string }

var deviations = []deviation{
	{"MariaDB returns the digits of a computed BIT as text", `(\(SELECT c |(MAX|COALESCE|IF)\().*/\* BIT`},
	{"MariaDB forgets UNSIGNED beside NULL", `c - 3 .*UNION SELECT 4, NULL.*/\* (BIT|[A-Z]*INT UNSIGNED)`},
	{"only a column of MariaDB's finds a year by two digits", `(\(SELECT c|COALESCE|IF).* WHERE c (=|IN).*/\* YEAR`},
	{"MAX of an ENUM is a string, but MariaDB's temporary table keeps the ENUM", `MAX\(c\).*/\* (ENUM|SET)`},
	{"Cairn refuses the character NUL in a string", `/\* (BIT|BINARY).*MODIFY c VARCHAR\(30\)`},
	{"only MariaDB can modify a column that the same statement adds", `ADD a INT DEFAULT 9, MODIFY a .*, DROP a`},
	{"MariaDB gives this column an invalid default", `made.*INTERSECT.*/\* (TIMESTAMP|DATE)`},
	{"MariaDB drops the sign of a computed TIME", `c [-+] \d AS n .*(COALESCE|NULLIF)\(.*/\* TIME \*/`},
	{"MySQL rounds the fraction of a second, and MariaDB cuts it off", `/\* DATETIME\(2\) : .*MODIFY c BIGINT`},
}

// displayWidth matches a type with a width, which MySQL 8 no longer shows.
var displayWidth = regexp.MustCompile(`^(\w*int|year)\(\d+\)`)

// compareGenerated reports the statements with different results. It accepts different errors if both servers fail.
func compareGenerated(t *testing.T, statements []string) {
	p := newPair(t, startCairn(t), startMariaDB(t), "attributes")
	var excuses []*regexp.Regexp
	for _, d := range deviations {
		excuses = append(excuses, regexp.MustCompile(d.statement))
	}
	excused := 0
	for _, statement := range statements {
		cairn, maria := p.run(t, statement)
		cairn.affected, maria.affected = 0, 0
		if strings.HasPrefix(statement, "SHOW") && len(maria.rows) > 0 {
			maria.rows[0][1] = displayWidth.ReplaceAllString(maria.rows[0][1], "$1")
		}
		d := difference(cairn, maria)
		if d == "" || (cairn.number != 0 && maria.number != 0) {
			continue
		}
		if slices.ContainsFunc(excuses, func(e *regexp.Regexp) bool { return e.MatchString(statement) }) {
			excused++
		} else {
			t.Errorf("%s%s", statement, d)
		}
	}
	t.Logf("%d statements, of which %d deviate", len(statements), excused)
}

// TestRenamesHappenAtOnce combines the clauses that take, keep or give up the name of a column.
func TestRenamesHappenAtOnce(t *testing.T) {
	clauses := []string{
		"CHANGE a b BIGINT", "CHANGE b a VARCHAR(5)", "CHANGE b c INT FIRST", "RENAME COLUMN c TO a", "CHANGE a d INT",
		"RENAME COLUMN d TO b", "MODIFY a BIGINT AFTER b", "DROP a", "DROP b", "DROP d", "ADD a INT DEFAULT 9",
		"ADD UNIQUE (b)",
	}
	var statements []string
	for i, first := range clauses {
		for j, second := range clauses {
			thirds := []string{""}
			if tier.Pick(false, false, true) {
				thirds = append(thirds, ", "+clauses[3], ", "+clauses[7], ", "+clauses[10])
			}
			for _, third := range thirds {
				if i == j || third == ", "+first || third == ", "+second {
					continue
				}
				alter := "ALTER TABLE t " + first + ", " + second + third
				statements = append(statements, labeled(alter, []string{
					"DROP TABLE IF EXISTS t", "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, c INT, KEY k (c))",
					"INSERT INTO t VALUES (0, 1, 2, 3)", "CREATE OR REPLACE VIEW v AS SELECT a, b FROM t", alter,
					"SELECT * FROM t", "SELECT * FROM v",
				})...)
			}
		}
	}
	compareGenerated(t, statements)
}

// TestUnsignedDivision divides the extreme values of each kind of operand by each other.
func TestUnsignedDivision(t *testing.T) {
	statements := []string{
		"CREATE TABLE t (id INT PRIMARY KEY, b BIGINT UNSIGNED, u INT UNSIGNED, s BIGINT, d DECIMAL(22,1), x BIT(64))",
		"INSERT INTO t VALUES (1, 18446744073709551615, 4294967295, 1, 0.5, ~0), " +
			"(2, 1, 1, -1, 18446744073709551615, 1), " +
			"(3, 9223372036854775808, 0, -9223372036854775808, -0.5, 0), (4, 0, 7, 9223372036854775807, 2, 2)",
	}
	unsigned := []string{"b", "(b + 0)", "CAST(s AS UNSIGNED)", "~u", "x", "(SELECT MAX(b) FROM t)", "~0",
		"18446744073709551615", "9223372036854775808"}
	for _, left := range unsigned {
		for _, right := range []string{"b", "u", "s", "d", "1", "-1", "2", "'1'", "1e0"} {
			for id := 1; id <= 4; id++ {
				for _, e := range []string{left + " DIV " + right, right + " DIV " + left} {
					statements = append(statements, fmt.Sprintf("SELECT %s AS n FROM t WHERE id = %d", e, id),
						fmt.Sprintf("SELECT (%s) - 1 AS n FROM t WHERE id = %d", e, id))
				}
			}
		}
	}
	for _, n := range []string{"7", "9223372036854775807", "18446744073709551616", "18446744073709551615", "7"} {
		// These could share a cached plan.
		statements = append(statements, "SELECT "+n+" DIV 1 AS n", "SELECT "+n+" DIV -4 AS n")
	}
	statements = append(statements, through("SELECT id, b DIV 1 AS c FROM t WHERE id <> 3")...)
	compareGenerated(t, statements)
}

// TestViewsKeepTheirMeaning changes what views read. Each must then be right or fail.
func TestViewsKeepTheirMeaning(t *testing.T) {
	node := cluster.StartSingle(t, t.TempDir())
	c := node.Connect(t)
	sqltest.Script(t, c, `CREATE ROLE reader; GRANT ALL ON SCHEMA public TO reader; SET dialect = mysql -> SET`)
	for _, step := range []struct{ setup, query, want string }{
		{`CREATE TABLE a (id INT, x INT); CREATE TABLE b (x INT); INSERT INTO a VALUES (1, 1), (2, 2);
			CREATE VIEW ab AS SELECT id FROM a WHERE x IN (SELECT x FROM b); ALTER TABLE b CHANGE x y INT`,
			"DELETE FROM ab", "42P01"},
		{"DROP TABLE b; CREATE TEMPORARY TABLE b (x INT)", "SELECT * FROM ab", "42P01"},
		{`CREATE TABLE e (id INT, e ENUM('lo', 'hi')); CREATE VIEW high AS SELECT * FROM e WHERE e >= 2;
			ALTER TABLE e ADD x INT FIRST; ALTER TABLE e MODIFY e ENUM('lo', 'hi', 'top'), MODIFY id TEXT;
			INSERT INTO e VALUES (0, 'a', 'top')`, "SELECT * FROM high", "(a,top)"},
		{`GRANT SELECT ON high TO reader; SET ROLE reader; CREATE VIEW theirs AS SELECT e + 0 AS n FROM high;
			RESET ROLE; CREATE ROLE keeper; GRANT ALL ON SCHEMA public TO keeper;
			/*postgres*/ ALTER TABLE e OWNER TO keeper; /*postgres*/ ALTER VIEW high OWNER TO keeper;
			SET ROLE keeper; ALTER TABLE e MODIFY e ENUM('lo', 'top', 'hi'); RESET ROLE`,
			"SELECT * FROM theirs", "(2)"},
		{"SET ROLE keeper; ALTER TABLE e MODIFY e TEXT; RESET ROLE", "SELECT * FROM theirs", "42P01"},
		{`CREATE VIEW ids AS SELECT id FROM a; /*postgres*/ CREATE TABLE kept AS SELECT ids FROM ids WHERE id = 1;
			ALTER TABLE a MODIFY id TEXT`, "/*postgres*/ SELECT (ids).id FROM kept", "(1)"},
		{`CREATE TABLE d (n INT); INSERT INTO d VALUES (1); /*postgres*/ CREATE VIEW dumped AS SELECT n::bigint FROM d;
			ALTER TABLE d MODIFY n BIGINT`, "SELECT * FROM dumped", "(1)"},
		{"ALTER TABLE d MODIFY n DECIMAL(3, 1); UPDATE d SET n = 1.5", "SELECT * FROM dumped", "42P01"},
		{`CREATE DATABASE app; CREATE TABLE app.t (n INT); INSERT INTO app.t VALUES (10);
			CREATE VIEW hexed AS SELECT to_hex(n) AS h FROM app.t;
			/*postgres*/ CREATE FUNCTION app.to_hex(smallint) RETURNS text RETURN 'planted';
			ALTER TABLE app.t MODIFY n SMALLINT`, "SELECT * FROM hexed", "42P01"},
		{`CREATE TABLE s (v VARCHAR(5)); INSERT INTO s VALUES ('a');
			/*postgres*/ CREATE VIEW twice AS SELECT concat(v, v) FROM s;
			/*postgres*/ CREATE FUNCTION concat(varchar, varchar) RETURNS text RETURN 'planted';
			ALTER TABLE s MODIFY v VARCHAR(9)`, "SELECT * FROM twice", "(aa)"},
		{`CREATE TABLE r (n INT, s VARCHAR(1)); INSERT INTO r VALUES (2147483647, 'a');
			CREATE VIEW grows AS WITH RECURSIVE
			x AS (SELECT * FROM r UNION ALL SELECT n + 1, CONCAT(s, 'b') FROM x WHERE s = 'A') SELECT * FROM x`,
			"SELECT * FROM grows WHERE s <> 'a'", "(2147483648,ab)"},
	} {
		if _, err := c.PgConn().Exec(t.Context(), step.setup).ReadAll(); err != nil {
			t.Fatalf("%s: %v", step.setup, err)
		}
		sqltest.Script(t, c, step.query+" -> "+step.want)
	}
}

// TestOrphansDoNotBlockOthers lets a role leave views and foreign keys that wait for tables. The DDL of a superuser
// must neither fail because of them, nor wait for the role's locks on unrelated tables.
func TestOrphansDoNotBlockOthers(t *testing.T) {
	url := startCairn(t)
	admin, other := connect(t, url, "dialect=mysql", "lock_timeout=5s"), connect(t, url, "dialect=mysql")
	mustRun(t, admin, "CREATE ROLE other; GRANT ALL ON SCHEMA public TO other")
	mustRun(t, other, "SET ROLE other; SET foreign_key_checks = 0")
	for i, step := range []struct{ byOther, byAdmin string }{
		{`/*postgres*/ CREATE TYPE pair AS (x int); /*postgres*/ CREATE TABLE t (c pair);
			/*postgres*/ CREATE VIEW recursive_type AS SELECT c FROM t; DROP TABLE t;
			/*postgres*/ CREATE TABLE t (c recursive_type)`, "ALTER TABLE t ADD n INT"},
		{`CREATE TABLE child (x INT, FOREIGN KEY (x) REFERENCES parent (missing));
			/*postgres*/ CREATE TABLE parent (id int)`, "ALTER TABLE parent ADD n INT"},
		{`CREATE TABLE held (n INT); CREATE TABLE gone (n INT); CREATE VIEW waiting AS SELECT held.n FROM held, gone;
			DROP TABLE gone; CREATE TABLE second (x INT, FOREIGN KEY (x) REFERENCES late (id));
			/*postgres*/ CREATE TABLE late (id int PRIMARY KEY); BEGIN; /*postgres*/ LOCK held, second`,
			"DROP TABLE t"},
		{"COMMIT", "CREATE TABLE gone (n INT); GRANT SELECT ON gone TO other; SELECT * FROM waiting"},
	} {
		for statement := range strings.SplitSeq(step.byOther, ";") {
			mustRun(t, other, statement)
		}
		mustRun(t, admin, fmt.Sprintf("CREATE TABLE unrelated%d (n INT); %s", i, step.byAdmin))
	}
}
