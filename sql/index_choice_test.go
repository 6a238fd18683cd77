package sql_test

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestIndexChoice checks plans with expression indexes and partial indexes, which the optimizer's test catalog lacks.
func TestIndexChoice(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Run(t, c, `
		CREATE TABLE post (id int PRIMARY KEY, at int, title text, seen bool);
		CREATE INDEX by_title ON post (lower(title));
		CREATE INDEX unseen ON post (at) WHERE NOT seen;
		INSERT INTO post SELECT i, i % 100, 'Title ' || i, i % 10 > 0 FROM generate_series(1, 2000) i`)
	sqltest.Run(t, c, "ANALYZE post")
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
