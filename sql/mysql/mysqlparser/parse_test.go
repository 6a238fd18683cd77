package mysqlparser

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
)

func TestRouting(t *testing.T) {
	for text, toPostgres := range map[string]bool{
		"SET extra_float_digits = 3": true, "SET application_name TO 'x'": true, "SET TIME ZONE 'UTC'": true,
		"SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY": true, "SHOW TRANSACTION ISOLATION LEVEL": true,
		"show server_version": true, "BEGIN ISOLATION LEVEL SERIALIZABLE": true, "DISCARD ALL": true,
		`DEALLOCATE "a"`: true, `RELEASE "_pg3_1"`: true, "SELECT oid FROM pg_type": true,
		"SELECT pg_catalog.version()": true, "SELECT current_schema()": true, "/*postgres*/ SELECT 1": true,
		"SET autocommit = 0": false, "SET @a = 1": false, "SET NAMES utf8mb4": false,
		"SET SESSION TRANSACTION READ ONLY": false, "SHOW TABLES": false, "SAVEPOINT `a`": false,
		"SELECT pg_rating FROM films": false, "SELECT 'FROM pg_type'": false, "SELECT 1 /* pg_catalog */": false,
	} {
		tokens, end := (&scanner{text: text}).statement()
		if l := (&lowering{text: text, tokens: tokens, end: end}); l.isPostgres() != toPostgres {
			t.Errorf("%s: to PostgreSQL's grammar: %t", text, !toPostgres)
		}
		if _, err := Grammar(0).Parse(text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"FLUSH TABLES": "0A000 FlushStmt", "LOAD DATA INFILE 'a' INTO TABLE t": "0A000 LoadDataStmt",
		"SELECT 1 INTO OUTFILE 'a'": "0A000 INTO", "SHOW PROCESSLIST": "0A000 PROCESSLIST",
		"SELECT MATCH (a) AGAINST ('b') FROM t": "0A000 AGAINST", "CREATE USER 'a'@'%'": "0A000 account",
		"GRANT ALL ON a.* TO b": "0A000 account", "SELECT * FROM t PARTITION (p)": "0A000 PARTITION",
		"SELECT ST_X(a)": "0A000 ST_X", "SET GLOBAL a = 1": "0A000 GLOBAL", "UPDATE IGNORE t SET a = 1": "0A000 IGNORE",
		"CREATE TABLE t (a GEOMETRY)": "0A000 GEOMETRY", "CALL p()": "0A000 CallStmt",
		"SELECT 1 +": "42601 end of input", "SELECT ?, $1": "42601 cannot mix", "SELECT '\xff'": "22021 UTF8",
		"SELECT " + strings.Repeat("-(", 5000) + "1": "54001 too complex",
	} {
		code, words, _ := strings.Cut(want, " ")
		if _, err := Grammar(0).Parse(text); pgerror.Code(err) != code || !strings.Contains(err.Error(), words) {
			t.Errorf("%.60s: %v, want %s", text, err, want)
		}
	}
}

func TestTreesOutlastTheNextParse(t *testing.T) {
	var p Parser
	first, err := p.Parse("SELECT $2, $1; DELETE FROM t", 0)
	if _, again := p.Parse("UPDATE u SET a = 1; SELECT 'other'", 0); err != nil || again != nil {
		t.Fatal(err, again)
	}
	number := first[0].AST.(*parser.Select).Targets[0].Expression.(*parser.Parameter).Number
	if table := first[1].AST.(*parser.Delete).Table.Name; number != 2 || first[0].Parameters != 2 || table != "t" {
		t.Errorf("parameter %d of %d, table %s", number, first[0].Parameters, table)
	}
}

// TestFunctionLedger checks that the table of functions in docs/reference/mysql.md is up to date.
func TestFunctionLedger(t *testing.T) {
	documented, err := os.ReadFile("../../../docs/reference/mysql.md")
	if err != nil {
		t.Fatal(err)
	}
	var table strings.Builder
	had, all := 0, 0
	for _, c := range chapters {
		var lacking []string
		for _, f := range c.functions {
			exists, _ := mysqltypes.Takes(f, 0)
			if _, isSpecial := special[f]; !exists && !isSpecial && sharedAggregates[f] == "" && f != "avg" &&
				f != "cast" {
				lacking = append(lacking, f)
			}
		}
		fmt.Fprintf(&table, "| %s | %d of %d | %s |\n", c.name, len(c.functions)-len(lacking), len(c.functions),
			strings.ToUpper(strings.Join(lacking, ", ")))
		had, all = had+len(c.functions)-len(lacking), all+len(c.functions)
	}
	if fmt.Fprintf(&table, "| all | %d of %d | |\n", had, all); !strings.Contains(string(documented), table.String()) {
		t.Errorf("docs/reference/mysql.md must have:\n%s", &table)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"SELECT a.b, COUNT(*) OVER (PARTITION BY d ORDER BY e ROWS 1 PRECEDING), GROUP_CONCAT(DISTINCT x ORDER BY 1) " +
			"FROM t USE INDEX (i) LEFT JOIN u USING (x) WHERE y <=> $1 GROUP BY 1 WITH ROLLUP LIMIT 1, 2",
		"INSERT IGNORE INTO t (a) VALUES (1), (DEFAULT) AS n (b) ON DUPLICATE KEY UPDATE a = n.b + VALUES(a)",
		"REPLACE t SET a = j->>'$.a'", "INSERT t SELECT * FROM (SELECT 1 a) n ON DUPLICATE KEY UPDATE a = n.a",
		"CREATE TABLE t (id SERIAL, e ENUM('a') NOT NULL, d DECIMAL(5,2) DEFAULT (1 + 2), g INT AS (id) STORED, KEY " +
			"(e(1)), FOREIGN KEY (g) REFERENCES u (id), CHECK (d > 0)) ENGINE=InnoDB",
		"ALTER TABLE t ADD a BIT(3) DEFAULT b'1' FIRST, CHANGE b c TEXT(9) COLLATE utf8mb4_bin, DROP KEY k, ALTER d " +
			"SET DEFAULT 1, RENAME TO u",
		"UPDATE a JOIN b ON a.x = b.x SET a.y = CAST(b.y AS SIGNED) DIV 2",
		"DELETE a FROM a, b WHERE a.d < NOW(3) - INTERVAL '1:1' HOUR_MINUTE", "SHOW FULL COLUMNS FROM t LIKE 'a%'",
		"WITH RECURSIVE r AS (SELECT 1 UNION ALL (SELECT 2 FROM r) INTERSECT TABLE t) SELECT TRIM(LEADING 'a' FROM " +
			"x'41'), DATE '2020-01-01' FROM r FOR UPDATE",
		"/*!40101 SET @a = @@sql_mode, NAMES utf8 */; LOCK TABLES t WRITE; PREPARE p FROM 'SELECT ?'",
		"DECLARE c CURSOR FOR SELECT 1; PREPARE p AS TABLE t",
		"CREATE FUNCTION f(a INT) RETURNS INT DETERMINISTIC RETURN a",
		"CREATE OR REPLACE VIEW v (a) AS VALUES ROW(1) WITH CHECK OPTION",
		`SELECT E'\x41'::bytea, 'a\'b', CASE 1 WHEN 2 THEN CONVERT(a USING utf8) END NOT LIKE "a" ESCAPE '|'`,
	} {
		f.Add(text, uint16(0))
	}
	var p Parser
	f.Fuzz(func(t *testing.T, text string, mode uint16) {
		var l postgres.Literals
		Scan(&l, "", text, mysqltypes.Mode(mode))
		list, err := p.Parse(text, mysqltypes.Mode(mode))
		if err != nil && pgerror.Code(err) == pgerror.Internal {
			t.Errorf("%q: %v", text, err)
		}
		for _, s := range list {
			if s.AST == nil {
				t.Errorf("%q: a statement is dropped", text)
			}
		}
	})
}

func TestGrammarSeesNoComments(t *testing.T) {
	for text, want := range map[string]string{
		"1 /*T! + 2 */ '/**/'":  "1             '/**/'",
		"/*!50000 1*/ # a\n--2": "         1       --2",
		"SELECT /*+ a() */ 1":   "SELECT /*+ a() */ 1",
		"SELECT /*T! 1":         "",
		"1--/**/1":              "",
	} {
		if got := new(lowering).withoutComments(text); got != want {
			t.Errorf("%q became %q instead of %q", text, got, want)
		}
	}
}
