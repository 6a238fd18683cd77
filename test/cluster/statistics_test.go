//go:build integration

package cluster

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestGrowthReachesAllNodes checks that estimates allow for the rows that another node has inserted, although they are
// too few for a new analysis.
func TestGrowthReachesAllNodes(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	writer, reader := c.Nodes[0].Connect(t), c.Nodes[1].Connect(t)
	sqltest.Rows(t, writer, "CREATE TABLE t (id int PRIMARY KEY) WITH (autovacuum_enabled = false)")
	sqltest.Rows(t, writer, "INSERT INTO t SELECT generate_series(1, 20000)")
	sqltest.Rows(t, writer, "ANALYZE t")
	expects := func(rows string) func() bool {
		return func() bool { return strings.Contains(sqltest.Rows(t, reader, "EXPLAIN TABLE t"), "rows="+rows+" ") }
	}
	wait.Until(t, "the reader has the statistics", expects("20000"))
	sqltest.Rows(t, writer, "INSERT INTO t SELECT generate_series(20001, 21500)")
	wait.Until(t, "the reader knows of the new rows", expects("21500"))
}

// TestScansAreCountedOnAllNodes checks that the statistics views add up the scans that each node has started.
func TestScansAreCountedOnAllNodes(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	first := c.Nodes[0].Connect(t)
	const create = "CREATE TABLE t (id int PRIMARY KEY, used int UNIQUE, unused int UNIQUE)"
	if _, err := first.Exec(t.Context(), create); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		if _, err := n.Connect(t).Exec(t.Context(), "SELECT * FROM t WHERE used = 1; SELECT * FROM t"); err != nil {
			t.Fatal(err)
		}
	}
	var got string
	err := first.QueryRow(t.Context(), `SELECT concat_ws(' ', seq_scan, idx_scan,
		(SELECT string_agg(idx_scan::text, ',' ORDER BY indexrelname) FROM pg_stat_user_indexes))
		FROM pg_stat_user_tables`).Scan(&got)
	if want := "3 3 0,0,3"; got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// TestRowsReadAreCounted checks the counters of rows in the statistics views, also when the scan cache serves the rows.
func TestRowsReadAreCounted(t *testing.T) {
	t.Parallel()
	conn := StartSingle(t, filepath.Join(t.TempDir(), "store")).Connect(t)
	statements := []string{
		"CREATE TABLE t (id int PRIMARY KEY, k int, v int) WITH (autovacuum_enabled = false)", "CREATE INDEX ON t (k)",
		"INSERT INTO t SELECT i, i / 10, i FROM generate_series(1, 5000) i",
	}
	reads := []string{
		"SELECT sum(v) FROM t", "/*+ IndexScan(t t_k_idx) */ SELECT v FROM t WHERE k = 7",
		"SELECT v FROM t WHERE id = 1",
	}
	for _, sql := range append(statements, slices.Repeat(reads, 4)...) {
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	var got string
	err := conn.QueryRow(t.Context(), `SELECT concat_ws(' ', seq_tup_read, idx_tup_fetch,
		(SELECT string_agg(idx_tup_read::text, ',' ORDER BY indexrelname) FROM pg_stat_user_indexes))
		FROM pg_stat_user_tables`).Scan(&got)
	if want := "20000 44 40,44"; got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
