package sql_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

const indexedRows = 6000

// indexKinds are the ways in which an index can serve a key. condition is what a query needs to use it.
var indexKinds = []struct{ name, index, key, condition string }{
	{"plain", "(k)", "t.k", "true"},
	{"varchar", "(s)", "t.s", "true"},
	{"expression", "(lower(s))", "lower(t.s)", "true"},
	{"not_null", "(k) WHERE k IS NOT NULL", "t.k", "true"},
	{"partial", "(k) WHERE gone IS NULL", "t.k", "t.gone IS NULL"},
	{"after_value", "(tenant, k)", "t.k", "t.tenant = 1"},
	{"after_list", "(tenant, k)", "t.k", "t.tenant IN (0, 1)"},
	{"after_null", "(gone, k)", "t.k", "t.gone IS NULL"},
	{"after_truth", "(hidden, k)", "t.k", "t.hidden IS FALSE"},
	{"after_inequality", "(hidden, k)", "t.k", "t.hidden <> true"},
	{"in_partitions", "(k)", "t.k", "true"},
}

// keyUses are statements that select a few rows by a key. except lists the kinds of indexes that do not serve them.
var keyUses = []struct{ statement, except string }{
	{"SELECT pad FROM <table> WHERE <condition> AND <key> = <value>", ""},
	{"SELECT pad FROM <table> WHERE <condition> AND (<key> = <value>) = true", ""},
	{"SELECT pad FROM <table> WHERE <condition> AND (<key> = <value> OR id = 77)", ""},
	{"SELECT pad FROM <table> WHERE <condition> AND <key> = ANY (ARRAY(SELECT <outer> FROM few))", ""},
	{"SELECT pad FROM <table> WHERE <condition> AND <key> = ANY (coalesce((SELECT array_agg(<outer>) FROM few)))", ""},
	{"SELECT pad FROM <table> WHERE <condition> AND <key> = (SELECT max(<outer>) FROM few)", ""},
	{"SELECT pad FROM <table> WHERE <condition> AND <key> IN (SELECT <outer> FROM few)", ""},
	{"SELECT pad FROM few JOIN <table> ON <key> = <outer> WHERE <condition>", ""},
	{"SELECT pad FROM few JOIN <table> ON <key> BETWEEN <outer> AND <outer> WHERE <condition>", ""},
	{"SELECT pad FROM few JOIN <table> ON <key> = <outer> OR id = n WHERE <condition>", ""},
	{"SELECT pad FROM few LEFT JOIN <table> ON <key> = <outer> AND <condition>", ""},
	{"SELECT n FROM few WHERE EXISTS (SELECT FROM <table> WHERE <key> = <outer> AND <condition> AND pad <> '')", ""},
	{"SELECT n FROM few WHERE NOT EXISTS (SELECT FROM <table> WHERE <key> = <outer> AND <condition>)", ""},
	{"SELECT (SELECT count(pad) FROM <table> WHERE <key> = <outer> AND <condition>) FROM few", ""},
	{"SELECT min(<key>), max(<key>) FROM <table> WHERE <condition>", "after_list"},
	{"SELECT <key>, count(*) FROM <table> WHERE <condition> GROUP BY 1 ORDER BY 1 LIMIT 3", "after_list not_null"},
	{
		"SELECT (SELECT max(<key>) FROM <table> WHERE <key> < <outer> AND <condition>) FROM few",
		"after_list after_null after_truth after_inequality expression in_partitions",
	},
	{"UPDATE <table> SET pad = 'x' FROM few WHERE <key> = <outer> AND <condition> RETURNING id", ""},
	{"DELETE FROM <table> WHERE <condition> AND <key> IN (SELECT <outer> FROM few FOR UPDATE) RETURNING id", ""},
}

func TestEachKindOfIndexServesEachUseOfItsKey(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	const columns = "(id int PRIMARY KEY, k int, s varchar(20), tenant int, gone date, hidden bool, pad text)"
	const manual = " WITH (autovacuum_enabled = off)"
	sqltest.Rows(t, c, "CREATE TABLE unindexed "+columns+manual+fmt.Sprintf(`;
		INSERT INTO unindexed SELECT i, nullif(i / 4, 7), 's' || i / 4, i %% 2,
			CASE i %% 10 WHEN 0 THEN current_date END, nullif(i %% 10, 1) = 0, 'p' || i FROM generate_series(1, %d) i;
		CREATE TABLE few (n int PRIMARY KEY); INSERT INTO few VALUES (7), (1002), (1003); ANALYZE`, indexedRows))
	for _, kind := range indexKinds {
		setup := "CREATE TABLE <name> " + columns + manual + "; CREATE INDEX ON <name> <index>"
		if kind.name == "in_partitions" {
			setup = "CREATE TABLE <name> " + columns + ` PARTITION BY RANGE (id);
				CREATE TABLE low PARTITION OF <name> FOR VALUES FROM (0) TO (3000); CREATE INDEX ON low <index>;
				CREATE TABLE high PARTITION OF <name> FOR VALUES FROM (3000) TO (9000); CREATE INDEX ON high <index>`
		}
		name, value, outer := "t_"+kind.name, "1001", "n"
		if kind.key != "t.k" {
			value, outer = "'s1001'", "('s' || n)"
		}
		fill := strings.NewReplacer("<name>", name, "<index>", kind.index, "<key>", kind.key,
			"<condition>", kind.condition, "<value>", value, "<outer>", outer).Replace
		sqltest.Rows(t, c, fill(setup+"; INSERT INTO <name> SELECT * FROM unindexed"))
		sqltest.Rows(t, c, "ANALYZE "+name)
		for _, use := range keyUses {
			run := func(table string) string {
				sqltest.Rows(t, c, "BEGIN")
				defer sqltest.Rows(t, c, "ROLLBACK")
				statement := strings.ReplaceAll(fill(use.statement), "<table>", table+" t")
				return sqltest.Rows(t, c, "WITH r AS ("+statement+") SELECT array_agg(r::text ORDER BY r::text) FROM r")
			}
			var got string
			read := entriesRead(t, c, func() { got = run(name) })
			if want := run("unindexed"); got != want {
				t.Errorf("%s: %s yields %s instead of %s", kind.name, use.statement, got, want)
			}
			if read > indexedRows/4 && !slices.Contains(strings.Fields(use.except), kind.name) {
				t.Errorf("%s: %s reads %d entries", kind.name, use.statement, read)
			}
		}
	}
}

func TestIndexesServeBytewiseComparisons(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (id int PRIMARY KEY, bytes varchar(9), words text COLLATE "en-x-icu");
		INSERT INTO t SELECT i, s, s FROM generate_series(1000, 3000) i, concat(chr(66 + i % 2 * 31), i) s;
		CREATE INDEX ON t (bytes text_pattern_ops); CREATE INDEX ON t (words text_pattern_ops); ANALYZE t`)
	for clauses, want := range map[string]string{
		"~>~ 'B3000' ORDER BY 1 USING ~<~": "a1001", "~>=~ 'B3000' ORDER BY 1 USING ~<~": "B3000",
		"~<~ 'a1001' ORDER BY 1 USING ~>~": "B3000", "~<=~ 'a1001' ORDER BY 1 USING ~>~": "a1001",
	} {
		for _, column := range []string{"bytes", "words"} {
			var got string
			query := fmt.Sprintf("SELECT %s FROM t WHERE %[1]s %s LIMIT 1", column, clauses)
			read := entriesRead(t, c, func() { got = sqltest.Rows(t, c, query) })
			if got != want || (column == "bytes" && read > 10) {
				t.Errorf("%s yields %s after %d entries, want %s", query, got, read, want)
			}
		}
	}
}

func TestForeignKeysUsePartialIndexesThatHaveAllReferences(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	for predicate, isComplete := range map[string]bool{
		"parent IS NOT NULL": true, "parent IS NULL": false, "parent > 5": false, "other IS NOT NULL": false,
		"parent IS NOT NULL AND other IS NOT NULL": false,
	} {
		sqltest.Rows(t, c, `CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2);
			CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE, other int);
			INSERT INTO child SELECT i, CASE WHEN i <= 2 THEN i END FROM generate_series(1, 500) i;
			CREATE INDEX ON child (parent) WHERE `+predicate)
		read := entriesRead(t, c, func() { sqltest.Rows(t, c, "DELETE FROM parent WHERE id = 1") })
		if isComplete && read > 10 {
			t.Errorf("%s: the deletion reads %d entries", predicate, read)
		}
		sqltest.Script(t, c, "SELECT count(*) FROM child -> (499)")
		sqltest.Script(t, c, "UPDATE parent SET id = 3 -> 23503")
		sqltest.Rows(t, c, "DROP TABLE child, parent")
	}
}

// Each query has a join whose condition rejects the rows that an earlier left join has extended with NULLs.
func TestJoinConditionsReduceOuterJoins(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE a (id int PRIMARY KEY, b int); CREATE TABLE b (id int PRIMARY KEY, k int);
		CREATE INDEX ON a (b); CREATE INDEX ON b (k); CREATE TABLE few (k int); INSERT INTO few VALUES (7), (7), (NULL);
		INSERT INTO a SELECT i, nullif(i, 9) FROM generate_series(1, 3000) i; INSERT INTO b TABLE a; ANALYZE`)
	const outer = "a LEFT JOIN b ON b.id = a.b"
	for from, want := range map[string]string{
		outer + " LEFT JOIN b c ON c.k = a.id JOIN few ON few.k = b.k":       "2",
		outer + " WHERE EXISTS (SELECT FROM few WHERE few.k = b.k)":          "1",
		"few LEFT JOIN (" + outer + ") ON b.k = few.k":                       "3",
		"few WHERE NOT EXISTS (SELECT FROM " + outer + " WHERE b.k = few.k)": "1",
	} {
		var got string
		read := entriesRead(t, c, func() { got = sqltest.Rows(t, c, "SELECT count(*) FROM "+from) })
		if got != want || read > 100 {
			t.Errorf("%s has %s rows and reads %d entries, want %s", from, got, read, want)
		}
	}
	sqltest.Script(t, c, `
		SELECT count(*) FROM `+outer+` WHERE NOT EXISTS (SELECT FROM few WHERE few.k = b.k) -> (2999)
		SELECT count(*) FROM few WHERE k NOT IN (SELECT b.k FROM `+outer+` WHERE a.id > 7) -> (0)`)
}

func TestArrayParameterAndListUseOneIndex(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (id int PRIMARY KEY, a int, b int, pad text); CREATE INDEX ON t (a, b);
		INSERT INTO t SELECT i, i % 8, i / 8 FROM generate_series(1, 4000) i; ANALYZE t;
		PREPARE p (int[]) AS SELECT count(pad), count(*) FROM t WHERE a = ANY ($1) AND b IN (3, 400)`)
	if n := entriesRead(t, c, func() { sqltest.Script(t, c, "EXECUTE p ('{1,2}') -> (0,4)") }); n > 20 {
		t.Errorf("the query reads %d entries", n)
	}
}

func TestIndexOnTwoColumnsBeatsTheIntersectionOfTwoIndexes(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (id int PRIMARY KEY, a int, b int, pad text);
		INSERT INTO t SELECT i, CASE WHEN i % 13 = 0 THEN 0 ELSE i % 500 END,
			CASE WHEN i % 11 = 0 THEN 0 ELSE i % 500 END FROM generate_series(1, 10000) i;
		CREATE INDEX ON t (a); CREATE INDEX ON t (b); CREATE INDEX ON t (a, b); ANALYZE t`)
	if n := entriesRead(t, c, func() { sqltest.Rows(t, c, "SELECT pad FROM t WHERE a = 0 AND b = 0") }); n > 200 {
		t.Errorf("the query reads %d entries", n)
	}
}

func TestTriggerLooksUpTheRowsOfItsTransitionTable(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE task (id int PRIMARY KEY); CREATE TABLE run (id int PRIMARY KEY, done bool);
		INSERT INTO run SELECT generate_series(1, 3000); ANALYZE run;
		CREATE FUNCTION finish() RETURNS trigger LANGUAGE plpgsql
			AS $$ BEGIN UPDATE run SET done = true FROM added WHERE run.id = added.id; RETURN NULL; END $$;
		CREATE TRIGGER finish AFTER INSERT ON task REFERENCING NEW TABLE AS added EXECUTE FUNCTION finish()`)
	if n := entriesRead(t, c, func() { sqltest.Rows(t, c, "INSERT INTO task VALUES (1), (2)") }); n > 10 {
		t.Errorf("the trigger reads %d entries", n)
	}
}
