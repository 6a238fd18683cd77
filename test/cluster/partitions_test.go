//go:build integration

package cluster

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// TestWritersUseCurrentBounds adds and detaches partitions while writers on all nodes insert the very keys that are
// affected. No row may be lost, end up outside the bounds of its partition, or reach a table that has been detached.
func TestWritersUseCurrentBounds(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	ctx, admin := t.Context(), c.Nodes[0].Connect(t)
	// run reports whether a statement succeeded. It may fail only because of rows in the default partition.
	run := func(format string, args ...any) bool {
		_, err := admin.Exec(ctx, fmt.Sprintf(format, args...))
		var e *pgconn.PgError
		if err != nil && (!errors.As(err, &e) || e.Code != "23514") {
			t.Fatalf("%s: %v", format, err)
		}
		return err == nil
	}
	count := func(from string) (n int64) {
		if err := admin.QueryRow(ctx, "SELECT count(*) FROM "+from).Scan(&n); err != nil {
			t.Fatal(err)
		}
		return n
	}
	run("CREATE TABLE events (k int) PARTITION BY LIST (k); CREATE TABLE rest PARTITION OF events DEFAULT")
	var key, inserted atomic.Int64
	var done atomic.Bool
	var writers sync.WaitGroup
	stop := func() { done.Store(true); writers.Wait() }
	defer stop()
	for _, n := range c.Nodes {
		conn := n.Connect(t)
		writers.Go(func() {
			for !done.Load() {
				if _, err := conn.Exec(ctx, "INSERT INTO events VALUES ($1)", key.Load()); err != nil {
					t.Error(err)
					return
				}
				inserted.Add(1)
			}
		})
	}
	detached := map[string]int64{}
	for k := int64(1); k <= 16; k++ {
		name, add := fmt.Sprint("events_", k), "CREATE TABLE %s PARTITION OF events FOR VALUES IN (%d)"
		if k%2 == 0 {
			run("CREATE TABLE %s (k int)", name)
			add = "ALTER TABLE events ATTACH PARTITION %s FOR VALUES IN (%d)"
		}
		// Half of the additions race with the first rows. The others commit while writers wait with the old bounds.
		racing := k%4 < 2
		if racing {
			key.Store(k)
		}
		run("BEGIN")
		added := run(add, name, k)
		key.Store(k)
		run("COMMIT")
		if added && k > 8 {
			run("ALTER TABLE events DETACH PARTITION %s", name)
			detached[name] = count(name)
		}
	}
	stop()
	total := count("events")
	for name, rows := range detached {
		total += rows
		if count(name) != rows {
			t.Errorf("%s got rows after it was detached", name)
		}
	}
	if problems := count("cairn.check('events')"); problems > 0 || total != inserted.Load() {
		t.Errorf("%d problems, and %d of %d rows", problems, total, inserted.Load())
	}

	// The check does find misplaced rows, which a function that is wrongly declared immutable can produce.
	const define = "CREATE OR REPLACE FUNCTION shifted(k int) RETURNS int IMMUTABLE RETURN k + %d"
	run(define, 0)
	run(`CREATE TABLE shifting (k int) PARTITION BY LIST (shifted(k));
		CREATE TABLE ones PARTITION OF shifting FOR VALUES IN (1); INSERT INTO shifting VALUES (1)`)
	run(define, 1)
	if problems := count("cairn.check('shifting') WHERE kind = 'partition'"); problems != 1 {
		t.Errorf("%d rows are reported as misplaced, want 1", problems)
	}
}
