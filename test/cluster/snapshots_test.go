//go:build integration

package cluster

import (
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"
)

// TestSnapshotsOfTransactionIDs reads an outbox as applications do: the reader takes the rows of the transactions below
// its snapshot's xmin, and never looks below that number again. It must get each row of writers on all nodes.
func TestSnapshotsOfTransactionIDs(t *testing.T) {
	t.Parallel()
	const rowsPerNode = 60
	c, ctx := StartCluster(t, 3), t.Context()
	reader := c.Nodes[1].Connect(t)
	if _, err := reader.Exec(ctx, "CREATE TABLE outbox (writer xid8 PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	var writers sync.WaitGroup
	var finished atomic.Int32
	defer writers.Wait()
	for _, node := range c.Nodes {
		conn := node.Connect(t)
		writers.Go(func() {
			defer finished.Add(1)
			for range rowsPerNode {
				err := pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
					_, err := tx.Exec(ctx, "INSERT INTO outbox VALUES (pg_current_xact_id())")
					return err
				})
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	read, position := 0, "0"
	for done := false; !done; {
		done = int(finished.Load()) == len(c.Nodes)
		var rows, later int
		err := reader.QueryRow(ctx, `
			SELECT floor::text, (SELECT count(*) FROM outbox WHERE writer >= $1::text::xid8 AND writer < floor),
				(SELECT count(*) FROM outbox WHERE writer >= floor)
			FROM pg_snapshot_xmin(pg_current_snapshot()) floor`, position).Scan(&position, &rows, &later)
		if err != nil {
			t.Fatal(err)
		}
		read, done = read+rows, done && later == 0
	}
	if read != rowsPerNode*len(c.Nodes) {
		t.Errorf("the reader got %d of %d rows", read, rowsPerNode*len(c.Nodes))
	}
}

// TestSnapshotWithoutANode checks that a snapshot can be taken while a node is stopped, and that the node then commits
// nothing that the snapshot has reported as finished.
func TestSnapshotWithoutANode(t *testing.T) {
	t.Parallel()
	c, ctx := StartCluster(t, 3), t.Context()
	c.WaitReplicated(t)
	reader, writer := c.Nodes[0].Connect(t), c.Nodes[2].Connect(t)
	for _, sql := range []string{
		"CREATE TABLE outbox (writer xid8)", "BEGIN; INSERT INTO outbox VALUES (pg_current_xact_id()) RETURNING *",
	} {
		if _, err := writer.Exec(ctx, sql); err != nil {
			t.Fatal(err)
		}
	}
	c.Nodes[2].Signal(t, syscall.SIGSTOP)
	var snapshot string
	err := reader.QueryRow(ctx, "SELECT pg_current_snapshot()::text").Scan(&snapshot)
	c.Nodes[2].Signal(t, syscall.SIGCONT)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = writer.Exec(ctx, "COMMIT") // It either fails, or is retried under a new number.
	if _, err := c.Nodes[2].Connect(t).Exec(ctx, "INSERT INTO outbox VALUES (pg_current_xact_id())"); err != nil {
		t.Fatal(err)
	}
	var missed int
	err = reader.QueryRow(ctx,
		"SELECT count(*) FROM outbox WHERE pg_visible_in_snapshot(writer, $1::text::pg_snapshot)", snapshot).
		Scan(&missed)
	if err != nil || missed > 0 {
		t.Errorf("%d later rows count as visible in %s: %v", missed, snapshot, err)
	}
}
