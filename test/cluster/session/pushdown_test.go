//go:build integration

package session

import (
	"context"
	"log/slog"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// bytesMoved returns the EXPLAIN ANALYZE output of a query, the bytes that its scans sent between nodes, and the bytes
// that they read.
func bytesMoved(t *testing.T, conn *pgx.Conn, query string) (plan string, moved, read int64) {
	t.Helper()
	rows, err := conn.Query(context.Background(), "EXPLAIN (ANALYZE, BUFFERS) "+query)
	if err != nil {
		t.Fatal(err)
	}
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		t.Fatal(err)
	}
	plan = strings.Join(lines, "\n")
	sum := func(pattern string) (total int64) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(plan, -1) {
			n, _ := strconv.ParseInt(m[1], 10, 64)
			total += n
		}
		return total
	}
	return plan, sum(`(?:Between Nodes:|Exchanged: rows=\d+) bytes=(\d+)`), sum(`KV Reads: pairs=\d+ bytes=(\d+)`)
}

// TestPushdownToLeaseholders checks that filters and aggregates run on the nodes that hold the rows, for a table that
// is spread over three nodes.
func TestPushdownToLeaseholders(t *testing.T) {
	d, err := node.StartDemo(context.Background(), 3, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := d.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	execute(t, d.Nodes[0],
		"CREATE TABLE readings (id int PRIMARY KEY, place int, value numeric(10,2), level int, remark text)")
	execute(t, d.Nodes[0], `ALTER TABLE readings SPLIT AT VALUES (10000), (20000)`)
	execute(t, d.Nodes[0],
		`INSERT INTO readings SELECT i, i % 7, i / 100.0, nullif(i % 1000, 0), repeat('x', 100)
			FROM generate_series(1, 30000) i`)
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	asked := 0 // queries that involved other nodes: all, or two thirds if one node has all leases
	for _, n := range d.Nodes {
		conn, err := pgx.Connect(ctx, n.URL()+"?sslmode=disable")
		if err != nil {
			t.Fatal(err)
		}
		ask := func(query string) (answer string) {
			if err := conn.QueryRow(ctx, query).Scan(&answer); err != nil {
				t.Errorf("node %d: %s: %v", n.ID(), query, err)
			}
			return answer
		}
		for _, q := range []struct {
			query string
			share int64 // at most 1/share of the bytes read may be sent between nodes
		}{
			{
				"SELECT string_agg(id::text, ',' ORDER BY id) FROM readings WHERE value = 123.45 OR level = 999 " +
					"AND id > 28000",
				20,
			},
			{
				"SELECT concat_ws(' ', count(*), count(level), sum(id), avg(value), avg(id), min(value), " +
					"max(remark), bool_or(level > 998)) FROM readings WHERE id % 2 = 0",
				100,
			},
			{`SELECT string_agg(concat_ws(' ', place, n, s, a, l, v), ', ' ORDER BY place) FROM (SELECT place,
				count(*) n, sum(level) s, avg(level) a, max(remark) l,
				sum(value * 2) FILTER (WHERE id > 29990) v FROM readings GROUP BY place) g`, 100},
		} {
			got := ask(q.query)
			plan, moved, read := bytesMoved(t, conn, q.query)
			// The new cluster is still spreading its leases. If one leaves this node during a scan, rows that the scan
			// expected to read locally come from another node unprocessed.
			for attempt := 0; attempt < 5 && moved > read/q.share; attempt++ {
				plan, moved, read = bytesMoved(t, conn, q.query)
			}
			if moved > read/q.share {
				t.Errorf("node %d: %d of %d bytes moved:\n%s", n.ID(), moved, read, plan)
			}
			if moved > 0 {
				asked++
			}
			// A transaction that has written to the table evaluates the query on its own node, which gives a result to
			// compare with.
			if _, err := conn.Exec(
				ctx, "BEGIN; UPDATE readings SET level = level WHERE id IN (1, 10001, 20001)",
			); err != nil {
				t.Fatal(err)
			}
			if want := ask(q.query); got != want {
				t.Errorf("node %d: %s: got %s, want %s", n.ID(), q.query, got, want)
			}
			if _, err := conn.Exec(ctx, "ROLLBACK"); err != nil {
				t.Fatal(err)
			}
		}
		if err := conn.QueryRow(ctx,
			"SELECT count(*) FROM readings WHERE 100 / (id - 25000) > 1").Scan(new(int)); err == nil ||
			!strings.Contains(err.Error(), "division by zero (SQLSTATE 22012)") {
			t.Errorf("node %d: %v", n.ID(), err)
		}
		// These joins have 130 million rows.
		const exploding = "SELECT a.id FROM readings a JOIN readings b ON a.place = b.place"
		for _, query := range []string{"SELECT (" + exploding + ")", exploding} {
			if plan := ask("EXPLAIN (DISTSQL, FORMAT JSON) " + query); strings.Contains(plan, "Planned on Nodes") {
				t.Errorf("node %d distributes a join that multiplies its rows:\n%s", n.ID(), plan)
			}
		}
		if err := conn.Close(ctx); err != nil {
			t.Error(err)
		}
	}
	if asked < 6 {
		t.Errorf("only %d queries involved other nodes", asked)
	}
	// Read through an index that includes columns that the query does not need.
	execute(t, d.Nodes[0], "CREATE INDEX ON readings (place) INCLUDE (value, remark)")
	for _, n := range d.Nodes {
		if got := query(t, n, "SELECT (100 * sum(value))::bigint FROM readings WHERE place = 3"); got != 64292143 {
			t.Errorf("node %d: %d", n.ID(), got)
		}
	}
}

// TestSplitPointsSurviveNewIndexIDs runs the statements that move a table's rows to other keys, also in the
// transaction that creates and splits the table.
func TestSplitPointsSurviveNewIndexIDs(t *testing.T) {
	d, err := node.StartDemo(t.Context(), 1, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := d.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	n := d.Nodes[0]
	conn, err := pgx.Connect(t.Context(), n.URL()+"?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.Background())
	execute(t, n, "CREATE TABLE t (id int PRIMARY KEY, note text)")
	execute(t, n, "ALTER TABLE t SPLIT AT VALUES (25000), (50000)")
	check := func(after string) {
		t.Helper()
		if got := query(t, n, "SELECT count(*) FROM cairn.ranges WHERE indexes::text ~ 't_pkey'"); got < 3 {
			t.Errorf("after %s the table has %d ranges", after, got)
		}
	}
	rows := pgx.CopyFromSlice(100_000, func(i int) ([]any, error) { return []any{i, "a note"}, nil })
	if _, err := conn.CopyFrom(t.Context(), pgx.Identifier{"t"}, []string{"id", "note"}, rows); err != nil {
		t.Fatal(err)
	}
	check("COPY")
	for _, statement := range []string{"ALTER TABLE t ALTER id TYPE bigint", "TRUNCATE t"} {
		execute(t, n, statement)
		check(statement)
	}
	const create = `BEGIN; DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, note text); INSERT INTO t VALUES (1);
		ALTER TABLE t SPLIT AT VALUES (25000), (50000);`
	for _, rest := range []string{
		"", "ALTER TABLE t ALTER id TYPE bigint", "SAVEPOINT s; ALTER TABLE t UNSPLIT AT VALUES (25000); ROLLBACK TO s",
		"CREATE TABLE u (id int PRIMARY KEY); ALTER TABLE u SPLIT AT VALUES (1); DROP TABLE u",
	} {
		execute(t, n, create+rest+"; COMMIT")
		check(create + rest)
		if got := query(t, n, "SELECT count(*) FROM t"); got != 1 {
			t.Errorf("after %s the table has %d rows", create+rest, got)
		}
	}
}
