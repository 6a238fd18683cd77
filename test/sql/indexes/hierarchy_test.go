//go:build integration

package indexes

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// In both schemas, top is the root of the tables low, mid and leaf. The table loose can join them, and keys can refer
// to other. Three tables get the number of rows that replaces $rows.
const (
	partitionedTables = `CREATE TABLE top (k int NOT NULL, a int, b int) PARTITION BY RANGE (k);
CREATE TABLE low PARTITION OF top FOR VALUES FROM (0) TO (10000);
CREATE TABLE mid PARTITION OF top FOR VALUES FROM (10000) TO (30000) PARTITION BY RANGE (k);
CREATE TABLE leaf PARTITION OF mid FOR VALUES FROM (10000) TO (20000);`
	inheritingTables = `CREATE TABLE top (k int NOT NULL, a int, b int);
CREATE TABLE low () INHERITS (top);
CREATE TABLE mid (a int) INHERITS (top);
CREATE TABLE leaf () INHERITS (mid, low);`
	hierarchyRows = `CREATE TABLE loose (b int, a int, k int NOT NULL);
CREATE TABLE other (k int PRIMARY KEY, a int, b int);
INSERT INTO other VALUES (1, 1, 2), (2, 2, 10001), (10001, 1, 1), (20001, 10001, 1);
INSERT INTO low SELECT i, 1, 1 + i % 2 FROM generate_series(1, $rows) i;
INSERT INTO leaf SELECT 10000 + i, 1, 10001 FROM generate_series(1, $rows) i;
INSERT INTO loose SELECT 1, 10001, 20000 + i FROM generate_series(1, $rows) i`
)

// hierarchyGrammar maps each symbol, which a template writes as $name, to its alternatives.
var hierarchyGrammar = map[string][]string{
	"statement": {
		"ALTER TABLE $only$table $action", "ALTER TABLE $table $action", "ALTER TABLE $table $action, $action",
		"ALTER TABLE $table $key", "ALTER TABLE $link", "ALTER TABLE $link", "$index", "$write", "$write",
		"BEGIN; $write; ALTER TABLE $link; ALTER TABLE $table $action; $write; $end",
		"BEGIN; SAVEPOINT s; ALTER TABLE $link; $write; ROLLBACK TO s; ALTER TABLE $table $key; $end",
	},
	"action": {
		"ADD z int", "ADD z int NOT NULL DEFAULT 2 CHECK (z > 0)", "ADD z int DEFAULT 1 REFERENCES other",
		"ADD z int GENERATED ALWAYS AS (k * 2) STORED", "ADD z serial", "DROP $column CASCADE",
		"ALTER $column TYPE bigint", "ALTER $column TYPE int USING a + 1", "ALTER $column SET NOT NULL",
		"ALTER $column DROP NOT NULL", "ADD CONSTRAINT named CHECK ($column > 0) $validity",
		"VALIDATE CONSTRAINT named", "DROP CONSTRAINT named CASCADE", "$key", "$key",
	},
	"key": {
		"ADD PRIMARY KEY (k)", "ADD CONSTRAINT named UNIQUE (k, $column)", "ADD UNIQUE (k) DEFERRABLE",
		"ADD EXCLUDE (k WITH =)", "ADD FOREIGN KEY ($column) REFERENCES $table (k) $reaction $validity",
		"ADD CONSTRAINT named FOREIGN KEY ($column) REFERENCES other $reaction",
	},
	"link": {
		"top ATTACH PARTITION loose DEFAULT", "mid ATTACH PARTITION loose FOR VALUES FROM (20000) TO (30000)",
		"top ATTACH PARTITION low FOR VALUES FROM (0) TO (10000)",
		"top ATTACH PARTITION mid FOR VALUES FROM (10000) TO (30000)",
		"mid ATTACH PARTITION leaf FOR VALUES FROM (10000) TO (20000)", "top DETACH PARTITION $table $manner",
		"mid DETACH PARTITION leaf $manner", "$table INHERIT $table", "$table NO INHERIT $table",
	},
	"index": {
		"CREATE INDEX ON $only$table ($column)", "CREATE UNIQUE INDEX ON $table (k)", "REINDEX TABLE $manner $table",
		"CREATE INDEX ON $table USING gin ((ARRAY[$column])) WHERE k > 1", "CLUSTER top USING top_pkey",
		"ALTER TABLE $table RENAME b TO z",
	},
	"write": {
		"INSERT INTO $table (k, a) VALUES ($value, $value) ON CONFLICT DO NOTHING",
		"INSERT INTO $table (k, a) VALUES ($value, NULL)", "UPDATE $table SET k = $value WHERE k = $value",
		"UPDATE $table SET a = $value WHERE k % 1000 = 1", "DELETE FROM $only$table WHERE k = $value",
	},
	"table":    {"top", "top", "top", "mid", "low", "leaf", "loose", "other"},
	"column":   {"a", "a", "b", "z"},
	"value":    {"1", "2", "9999", "10001", "19999", "20001"},
	"only":     {"", "", "ONLY "},
	"manner":   {"", "CONCURRENTLY"},
	"validity": {"", "", "NOT VALID"},
	"reaction": {"", "ON DELETE CASCADE ON UPDATE CASCADE", "ON DELETE SET NULL", "DEFERRABLE INITIALLY DEFERRED"},
	"end":      {"COMMIT", "COMMIT", "ROLLBACK"},
}

var grammarSymbol = regexp.MustCompile(`\$[a-z]+`)

func expand(random *rand.Rand, template string) string {
	return grammarSymbol.ReplaceAllStringFunc(template, func(symbol string) string {
		alternatives := hierarchyGrammar[symbol[1:]]
		return expand(random, alternatives[random.IntN(len(alternatives))])
	})
}

// TestRandomHierarchies runs random schema changes and writes on partitioned and inheriting tables. A statement may be
// refused, but it must not fail internally or wait for itself, and all indexes and constraints must stay valid. Every
// fourth history has tables that are large enough for schema changes to use separate transactions.
func TestRandomHierarchies(t *testing.T) {
	seed := tier.Seed(t)
	c := connect(t, start(t))
	run(t, c, "SET statement_timeout = %d; SET search_path = family", wait.Limit.Milliseconds())
	succeeded := 0
	for history := range 12 * *rounds {
		random := rand.New(rand.NewPCG(seed, uint64(history)))
		tables, rows := partitionedTables, "2"
		if history%3 == 2 {
			tables = inheritingTables
		}
		if history%4 == 0 {
			rows = "1100"
		}
		done := []string{tables + strings.ReplaceAll(hierarchyRows, "$rows", rows)}
		run(t, c, "DROP SCHEMA IF EXISTS family CASCADE; CREATE SCHEMA family; %s", done[0])
		for range 40 {
			statement := expand(random, "$statement")
			got := outcome(c, statement)
			done = append(done, fmt.Sprintf("%s; -- %s", statement, got))
			if c.IsClosed() || slices.Contains([]string{"XX", "40", "57"}, got[:2]) {
				t.Fatalf("history %d:\n%s", history, strings.Join(done, "\n"))
			}
			if got[0] > '9' {
				succeeded++
			}
			outcome(c, "ROLLBACK")
		}
		if sqltest.Script(t, c, "SELECT count(*) FROM cairn.check() -> (0)"); t.Failed() {
			t.Fatalf("history %d:\n%s", history, strings.Join(done, "\n"))
		}
	}
	if succeeded < 100**rounds {
		t.Errorf("only %d statements succeeded", succeeded)
	}
}

// TestTIDHidesKeyOfChild checks that the ctid of an inheritance parent does not reveal a key that only a child has.
func TestTIDHidesKeyOfChild(t *testing.T) {
	c := connect(t, start(t))
	run(t, c, `CREATE TABLE people (name text); CREATE TABLE staff (badge int PRIMARY KEY) INHERITS (people);
		INSERT INTO staff VALUES ('Ann', 7); CREATE ROLE visitor; GRANT SELECT ON people TO visitor`)
	sqltest.Script(t, c, `
		SET ROLE visitor -> SET
		SELECT count(ctid) FROM people -> 42501
		RESET ROLE; GRANT SELECT (badge) ON staff TO visitor; SET ROLE visitor -> SET
		SELECT count(ctid) FROM people -> (1)`)
}
