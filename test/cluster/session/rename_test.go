//go:build integration

package session

import (
	"context"
	"fmt"
	"log/slog"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestRenameDuringALockWait swaps the names of two columns while the reader of a view, a graph or a function waits for
// their table. The reader must not resolve the old text of the definition against the new names.
func TestRenameDuringALockWait(t *testing.T) {
	ctx := wait.Context(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	d, err := node.StartDemo(ctx, 1, slog.New(slog.DiscardHandler))
	must(err)
	defer func() { must(d.Stop(context.Background())) }()
	n := d.Nodes[0]
	writer, err := pgx.Connect(ctx, n.URL()+"?sslmode=disable")
	must(err)
	defer writer.Close(ctx)
	reader, err := pgx.Connect(ctx, n.URL()+"?sslmode=disable")
	must(err)
	defer reader.Close(ctx)
	execute(t, n, `CREATE TABLE k (id int PRIMARY KEY, a text, b text); INSERT INTO k VALUES (1, 'public', 'secret');
		CREATE VIEW v AS SELECT a FROM k;
		CREATE PROPERTY GRAPH g VERTEX TABLES (k PROPERTIES (a));
		CREATE FUNCTION inlined() RETURNS SETOF text STABLE BEGIN ATOMIC SELECT a FROM k; END;
		CREATE FUNCTION called() RETURNS text SECURITY DEFINER BEGIN ATOMIC SELECT a FROM k; END`)
	blockers := fmt.Sprintf("SELECT cardinality(pg_blocking_pids(%d))", reader.PgConn().PID())
	for _, statement := range []string{
		"TABLE v", "SELECT * FROM GRAPH_TABLE (g MATCH (x) COLUMNS (x.a))", "SELECT * FROM inlined()",
		"SELECT called()",
	} {
		_, err := writer.Exec(ctx,
			"BEGIN; ALTER TABLE k RENAME a TO c; ALTER TABLE k RENAME b TO a; ALTER TABLE k RENAME c TO b")
		must(err)
		var value string
		done := make(chan error, 1)
		go func() { done <- reader.QueryRow(ctx, statement).Scan(&value) }()
		wait.Until(t, "the reader is blocked", func() bool { return len(done) > 0 || query(t, n, blockers) > 0 })
		_, err = writer.Exec(ctx, "COMMIT")
		must(err)
		if err := <-done; err != nil || value != "public" {
			t.Errorf("%s: %q, error %v", statement, value, err)
		}
	}
}
