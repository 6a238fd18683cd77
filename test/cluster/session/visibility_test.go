//go:build integration

package session

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// newObjectsAreKnownOnAllNodes checks that a new table hides an older one of the same name as soon as it is committed.
func newObjectsAreKnownOnAllNodes(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b")
	a.run("CREATE SCHEMA near; CREATE SCHEMA far")
	b.run("SET search_path = near, far")
	for i := range 5 {
		a.run(fmt.Sprintf("CREATE TABLE far.t%d AS SELECT 'far' AS place", i))
		b.run(fmt.Sprintf("TABLE t%d", i))
		a.run(fmt.Sprintf("CREATE TABLE near.t%d AS SELECT 'near' AS place", i))
		if got := b.text(fmt.Sprintf("TABLE t%d", i)); got != "near" {
			t.Fatalf("the name resolves to the table in schema %s", got)
		}
	}
}

// transactionIDsIncreaseAcrossNodes checks consecutive transactions that ask for their IDs before or after they write.
func transactionIDsIncreaseAcrossNodes(t *testing.T, d *node.Demo) {
	o := connect(t, d.Nodes[0], "observer")
	o.run("CREATE TABLE ordered (step int PRIMARY KEY, id xid8 DEFAULT pg_current_xact_id())")
	for step := range 12 {
		sql := "INSERT INTO ordered VALUES (%d)"
		if step%2 == 1 {
			sql = "INSERT INTO ordered VALUES (%d, NULL); UPDATE ordered SET id = DEFAULT WHERE id IS NULL"
		}
		connect(t, d.Nodes[step%len(d.Nodes)], "writer").run(fmt.Sprintf(sql, step))
	}
	got := o.text("SELECT string_agg(step::text, ' ' ORDER BY id) FROM ordered WHERE xmin = id::xid")
	if got != "0 1 2 3 4 5 6 7 8 9 10 11" {
		t.Errorf("in the order of their IDs, the transactions are %s", got)
	}
}

// migrationsAskAllNodes checks that a copy commits beside a writer, unless that has read what the migration writes.
func migrationsAskAllNodes(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b")
	a.run("CREATE TABLE migrated (id int); CREATE TABLE applied (version int PRIMARY KEY)")
	a.run("BEGIN; CREATE TABLE migrated1 AS TABLE migrated; INSERT INTO applied VALUES (1)")
	b.run("INSERT INTO migrated VALUES (1)")
	a.run("ALTER TABLE migrated ADD first int; COMMIT")
	a.run("BEGIN; CREATE TABLE migrated2 AS TABLE migrated; INSERT INTO applied VALUES (2)")
	b.run("INSERT INTO migrated SELECT max(version) FROM applied")
	_ = a.fails("COMMIT", "40001")
}

// lockingCursorsFollowUpdates checks that a READ COMMITTED cursor returns the newest version of a row that it waited
// for. At least one of the nodes is not the leaseholder, so the update is within its clock uncertainty.
func lockingCursorsFollowUpdates(t *testing.T, d *node.Demo) {
	o := connect(t, d.Nodes[0], "observer")
	o.run("CREATE TABLE followed (id int PRIMARY KEY, v int); INSERT INTO followed VALUES (1, 0), (2, 0)")
	for i, n := range d.Nodes {
		writer, reader := connect(t, n, "writer"), connect(t, n, "reader")
		writer.run(fmt.Sprintf("BEGIN; UPDATE followed SET v = %d WHERE id = 2", i+1))
		reader.run(
			"BEGIN ISOLATION LEVEL READ COMMITTED; DECLARE c CURSOR FOR SELECT v FROM followed ORDER BY id FOR UPDATE")
		moved := reader.begin("MOVE ALL c")
		awaitBlocked(t, o, reader)
		writer.run("COMMIT")
		if err := wait.Receive(t, "the cursor", moved); err != nil {
			t.Errorf("node %d: %v", i+1, err)
		}
		reader.run("ROLLBACK")
	}
}

// refreshesDoNotConflictWithWriters checks that REFRESH MATERIALIZED VIEW survives being pushed past a write to its
// source table.
func refreshesDoNotConflictWithWriters(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b")
	a.run(`CREATE TABLE source (id int PRIMARY KEY, v int); INSERT INTO source VALUES (1, 1);
		CREATE MATERIALIZED VIEW copied AS TABLE source; CREATE UNIQUE INDEX ON copied (id)`)
	a.run("UPDATE source SET v = 2")
	a.run("BEGIN; REFRESH MATERIALIZED VIEW CONCURRENTLY copied")
	b.run("UPDATE source SET v = 3")
	b.run("TABLE copied")
	a.run("COMMIT")
	if got := b.text("SELECT v FROM copied"); got != "2" {
		t.Errorf("the view has %s, want the value from when it was refreshed", got)
	}
}

// transactionModesApplyInPipelines checks SET TRANSACTION in the implicit transaction of several Execute messages.
func transactionModesApplyInPipelines(t *testing.T, d *node.Demo) {
	a := connect(t, d.Nodes[0], "a")
	a.run("CREATE TABLE piped (id int)")
	var batch pgx.Batch
	batch.Queue("SET TRANSACTION READ ONLY")
	batch.Queue("INSERT INTO piped VALUES (1)")
	if err := a.conn.SendBatch(t.Context(), &batch).Close(); code(err) != "25006" {
		t.Errorf("an INSERT after SET TRANSACTION READ ONLY: %v", err)
	}
	a.run("INSERT INTO piped VALUES (2)")
}
