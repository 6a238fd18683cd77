package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestIndexChoice checks plans with expression indexes and partial indexes, which the optimizer's test catalog lacks.
func TestIndexChoice(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `
		CREATE TABLE post (id int PRIMARY KEY, at int, title text, seen bool);
		CREATE INDEX by_title ON post (lower(title));
		CREATE INDEX unseen ON post (at) WHERE NOT seen;
		INSERT INTO post SELECT i, i % 100, 'Title ' || i, i % 10 > 0 FROM generate_series(1, 2000) i`)
	sqltest.Rows(t, c, "ANALYZE post")
	for query, index := range map[string]string{
		"SELECT * FROM post ORDER BY lower(title) DESC LIMIT 10":  "by_title",
		"SELECT min(lower(title)) FROM post":                      "by_title",
		"SELECT count(*) FROM post WHERE seen = false AND at = 3": "unseen",
	} {
		plan := sqltest.Rows(t, c, "EXPLAIN "+query)
		if !strings.Contains(plan, "using "+index) || strings.Contains(plan, "Sort") {
			t.Errorf("%s should use %s without a sort:\n%s", query, index, plan)
		}
	}
}

// TestEarlyLimitIsHedged puts all matches of a filter at one end of an index. Reading from either end must be cheap.
func TestEarlyLimitIsHedged(t *testing.T) {
	tier.Integration(t)
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE event (id int PRIMARY KEY, kind int); CREATE INDEX ON event (kind);
		INSERT INTO event SELECT i, i / 400 FROM generate_series(0, 39999) i`)
	sqltest.Rows(t, c, "ANALYZE event")
	for order, want := range map[string]string{"id": "39200;39201", "id DESC": "39999;39998"} {
		query := "SELECT id FROM event WHERE kind > 97 ORDER BY " + order + " LIMIT 2"
		if got := sqltest.Rows(t, c, query); got != want {
			t.Errorf("%s returns %s instead of %s", query, got, want)
		}
		plan := sqltest.Rows(t, c, "EXPLAIN ANALYZE "+query)
		if !strings.HasPrefix(plan, "Hedge") || strings.Contains(plan, "never executed") == (order == "id") {
			t.Errorf("%s should have a fallback, and use it only if the matches come last:\n%s", query, plan)
		}
	}
}

// TestLargeJoinsStartSelectively joins a chain of tables in which only the last has a selective condition. Each other
// table should be reached by lookups, in whatever order the query names them.
func TestLargeJoinsStartSelectively(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (id int PRIMARY KEY, next int); CREATE INDEX ON t (next);
		INSERT INTO t SELECT i, i * 7 % 5000 FROM generate_series(0, 4999) i`)
	sqltest.Rows(t, c, "ANALYZE t")
	for _, n := range []int{9, 14, 20} {
		query := "SELECT t0.id FROM t t0"
		for i := 1; i < n; i++ {
			query += fmt.Sprintf(" JOIN t t%d ON t%[1]d.id = t%d.next", i, i-1)
		}
		query += fmt.Sprintf(" WHERE t%d.next BETWEEN 5 AND 7", n-1)
		if plan := sqltest.Explain(t, c, query); strings.Contains(plan, "Seq Scan") || strings.Contains(plan, "Hash") {
			t.Errorf("a join of %d tables reads one of them in full:\n%s", n, plan)
		}
	}
}
