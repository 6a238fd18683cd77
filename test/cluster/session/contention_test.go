//go:build integration

package session

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestContention runs subtests in which sessions on three nodes wait for each other's locks. The subtests share one
// cluster, whose leases are spread over the nodes, and each uses its own rows.
func TestContention(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	d, err := node.StartDemo(context.Background(), 3, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Run("parts", func(t *testing.T) {
		connect(t, d.Nodes[0], "setup").run(`CREATE TABLE parent (id INT PRIMARY KEY, code INT UNIQUE,
			balance INT NOT NULL DEFAULT 0);
			CREATE TABLE child (id INT PRIMARY KEY, parent INT REFERENCES parent);
			INSERT INTO parent SELECT n, n, 0 FROM generate_series(1, 30) n`)
		for _, part := range []func(*testing.T, *node.Demo){
			foreignKeysShareRowsWithUpdates, rowLocksConflictAsInPostgreSQL, errorsNameTheBlocker,
			locksAreShownOnEveryNode, savepointsReleaseLocks, deadlocksAreFound, deadlockOfThree, timeoutsWhileWaiting,
			advisoryLocksHoldOnAllNodes, advisoryDeadlocksAreFound, manyWaitForOneRow, longLockingReadsRecheck,
			limitedReadsWaitForWhatTheyReturn, tableLocksConflictAsInPostgreSQL, tableLockDeadlockAbortsOne,
			tableLockWaiterSeesCommit, tableLocksExcludeWriters, schemaChangesFollowEachOther,
			deadlocksThroughTablesAreFound, schemaChangesObeyLockTimeout, schemaChangesQueue,
			indexBuildsDontDeadlock, plansShowWaits, newObjectsAreKnownOnAllNodes, lockingCursorsFollowUpdates,
			transactionIDsIncreaseAcrossNodes, migrationsAskAllNodes,
			refreshesDoNotConflictWithWriters, transactionModesApplyInPipelines, historicalReadsUseCurrentPrivileges,
			demotedSuperuserLosesPowers, reusedRoleNameGainsNothing, connectionLimitsCountAllNodes,
			lockErrorsHideKeys, extensionStatementsDoNotEscalate, notificationsFollowTransactions, retriesNotifyOnce,
			largeObjectsAreReadConsistently, largeObjectsKeepTheirOwners, readCommittedWaitsInsteadOfFailing,
			longTransactionsAreTerminated, mergeActsOnBothPartedRows,
		} {
			name := runtime.FuncForPC(reflect.ValueOf(part).Pointer()).Name()
			t.Run(name[strings.LastIndexByte(name, '.')+1:], func(t *testing.T) { part(t, d) })
		}
	})
	if err := d.Stop(context.Background()); err != nil {
		t.Error(err)
	}
}

func foreignKeysShareRowsWithUpdates(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b")
	a.run("BEGIN; UPDATE parent SET balance = balance + 1 WHERE id = 1")
	b.run("BEGIN; INSERT INTO child VALUES (1, 1)") // does not wait for a
	a.run("COMMIT")                                 // does not wait for b
	if err := a.try("SET lock_timeout = '100ms'; DELETE FROM parent WHERE id = 1"); code(err) != "55P03" {
		t.Errorf("a referenced row was deleted: %v", err)
	}
	if err := a.try("SET lock_timeout = '100ms'; UPDATE parent SET id = 100 WHERE id = 1"); code(err) != "55P03" {
		t.Errorf("a referenced row's key was changed: %v", err)
	}
	b.run("COMMIT")
	if err := a.try("DELETE FROM parent WHERE id = 1"); code(err) != "23503" {
		t.Errorf("a referenced row was deleted: %v", err)
	}
	if got := a.text("SELECT balance FROM parent WHERE id = 1"); got != "1" {
		t.Errorf("balance %s", got)
	}
}

// rowLocksConflictAsInPostgreSQL checks each pair of row lock modes against PostgreSQL's conflict table.
func rowLocksConflictAsInPostgreSQL(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[2], "b")
	modes := []string{"KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"}
	for held, row := range []string{"...x", "..xx", ".xxx", "xxxx"} {
		for wanted, mark := range row {
			a.run("BEGIN; SELECT 1 FROM parent WHERE id = 2 FOR " + modes[held])
			err := b.try("BEGIN; SELECT 1 FROM parent WHERE id = 2 FOR " + modes[wanted] + " NOWAIT")
			if got := code(err) == "55P03"; got != (mark == 'x') {
				t.Errorf("FOR %s held, FOR %s: %v", modes[held], modes[wanted], err)
			}
			skipped := b.text(
				"ROLLBACK; SELECT count(*) FROM (SELECT 1 FROM parent WHERE id = 2 FOR " + modes[wanted] +
					" SKIP LOCKED) x",
			)
			if (skipped == "0") != (mark == 'x') {
				t.Errorf("FOR %s held, FOR %s SKIP LOCKED: %s rows", modes[held], modes[wanted], skipped)
			}
			a.run("ROLLBACK")
		}
	}
}

func errorsNameTheBlocker(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "holder"), connect(t, d.Nodes[1], "waiter")
	a.run("BEGIN; UPDATE parent SET balance = 7 WHERE id = 3")
	for _, statement := range []string{
		"SELECT * FROM parent WHERE id = 3 FOR UPDATE NOWAIT",
		"SET lock_timeout = '60ms'; UPDATE parent SET balance = 8 WHERE id = 3",
	} {
		err := b.try(statement)
		want := fmt.Sprintf(`Key: table "parent", index "parent_pkey", (id)=(3). `+
			`Blocked by process %d (application "holder", user "postgres", node 1, idle in transaction): `+
			"BEGIN; UPDATE parent SET balance = 7 WHERE id = 3", a.pid)
		if code(err) != "55P03" || detail(err) != want {
			t.Errorf("%s: %v\n%s", statement, err, detail(err))
		}
	}
	a.run("ROLLBACK")
}

func locksAreShownOnEveryNode(t *testing.T, d *node.Demo) {
	a, b, c := connect(t, d.Nodes[0], "first"), connect(t, d.Nodes[1], "second"), connect(t, d.Nodes[2], "third")
	o := connect(t, d.Nodes[2], "observer")
	a.run("BEGIN; UPDATE parent SET balance = 7 WHERE id = 4")
	second := b.begin("UPDATE parent SET balance = 8 WHERE id = 4")
	awaitBlocked(t, o, b)
	third := c.begin("UPDATE parent SET balance = 9 WHERE id = 4")
	awaitBlocked(t, o, c)
	if got,
		want := o.text(
		fmt.Sprintf("SELECT pg_blocking_pids(%d), pg_blocking_pids(%d), pg_blocking_pids(%d)", a.pid, b.pid, c.pid)),
		fmt.Sprintf("{}|{%d}|{%d,%d}", a.pid, a.pid, b.pid); got != want {
		t.Errorf("pg_blocking_pids: %s, not %s", got, want)
	}
	if got,
		want := o.text(
		"SELECT application_name, state, wait_event_type, wait_event FROM pg_stat_activity WHERE application_name IN "+
			"('first', 'second', 'third') ORDER BY 1",
	),
		"first|idle in transaction|Client|ClientRead\n"+
			"second|active|Lock|transactionid\nthird|active|Lock|tuple"; got != want {
		t.Errorf("pg_stat_activity: %s", got)
	}
	if got, want := o.text(`SELECT a.application_name, l.locktype, l.relation::regclass, l.mode, l.granted,
		l.waitstart IS NOT NULL
			FROM pg_locks l JOIN pg_stat_activity a USING (pid) WHERE l.locktype IN ('tuple', 'transactionid')
			AND a.application_name <> 'observer' ORDER BY 1, 2, 5`),
		`first|transactionid||ExclusiveLock|t|f
second|transactionid||ShareLock|f|t
second|transactionid||ExclusiveLock|t|f
second|tuple|parent|ExclusiveLock|t|f
third|transactionid||ExclusiveLock|t|f
third|tuple|parent|ExclusiveLock|f|t`; got != want {
		t.Errorf("pg_locks: %s", got)
	}
	// This is the lock monitoring query from PostgreSQL's wiki.
	if got, want := o.text(`SELECT blocked_locks.pid AS blocked_pid, blocked_activity.application_name,
		blocking_locks.pid AS blocking_pid,
			blocking_activity.application_name, blocking_activity.query AS current_statement_in_blocking_process
		FROM pg_catalog.pg_locks blocked_locks
		JOIN pg_catalog.pg_stat_activity blocked_activity ON blocked_activity.pid = blocked_locks.pid
		JOIN pg_catalog.pg_locks blocking_locks ON blocking_locks.locktype = blocked_locks.locktype
			AND blocking_locks.database IS NOT DISTINCT FROM blocked_locks.database
			AND blocking_locks.relation IS NOT DISTINCT FROM blocked_locks.relation
			AND blocking_locks.page IS NOT DISTINCT FROM blocked_locks.page AND blocking_locks.tuple IS NOT DISTINCT
			FROM blocked_locks.tuple
			AND blocking_locks.virtualxid IS NOT DISTINCT FROM blocked_locks.virtualxid
			AND blocking_locks.transactionid IS NOT DISTINCT FROM blocked_locks.transactionid
			AND blocking_locks.classid IS NOT DISTINCT FROM blocked_locks.classid
			AND blocking_locks.objid IS NOT DISTINCT FROM blocked_locks.objid
			AND blocking_locks.objsubid IS NOT DISTINCT FROM blocked_locks.objsubid
			AND blocking_locks.pid != blocked_locks.pid
		JOIN pg_catalog.pg_stat_activity blocking_activity ON blocking_activity.pid = blocking_locks.pid
		WHERE NOT blocked_locks.granted ORDER BY 2`),
		fmt.Sprintf("%d|second|%d|first|BEGIN; UPDATE parent SET balance = 7 WHERE id = 4\n%d|third|%d|second|UPDATE "+
			"parent SET balance = 8 WHERE id = 4",
			b.pid, a.pid, c.pid, b.pid); got != want {
		t.Errorf("the blocking tree: %s", got)
	}
	// Cancel the waiters from other nodes, one with pg_cancel_backend and one with a cancel request.
	if got := o.text(fmt.Sprintf("SELECT pg_cancel_backend(%d)", b.pid)); got != "t" {
		t.Errorf("pg_cancel_backend: %s", got)
	}
	if err := wait.Receive(t, "the second", second); code(err) != "57014" {
		t.Errorf("cancelled: %v", err)
	}
	if err := c.conn.PgConn().CancelRequest(context.Background()); err != nil {
		t.Error(err)
	}
	if err := wait.Receive(t, "the third", third); code(err) != "57014" {
		t.Errorf("cancelled: %v", err)
	}
	if got := o.text(fmt.Sprintf("SELECT pg_terminate_backend(%d)", a.pid)); got != "t" {
		t.Errorf("pg_terminate_backend: %s", got)
	}
	b.run("UPDATE parent SET balance = 8 WHERE id = 4") // a's lock has been released
}

// deadlocks lists the statements of two sessions that deadlock when they are run alternately.
var deadlocks = map[string][2][]string{
	"rows": {
		{"UPDATE parent SET balance = 1 WHERE id = 10", "UPDATE parent SET balance = 1 WHERE id = 11"},
		{"UPDATE parent SET balance = 2 WHERE id = 11", "UPDATE parent SET balance = 2 WHERE id = 10"}},
	"unique keys": {
		{"INSERT INTO parent VALUES (201, 201)", "INSERT INTO parent VALUES (202, 202)"},
		{"INSERT INTO parent VALUES (202, 202)", "INSERT INTO parent VALUES (201, 201)"}},
	"upgrades": {
		{"SELECT 1 FROM parent WHERE id = 12 FOR SHARE", "UPDATE parent SET balance = 1 WHERE id = 12"},
		{"SELECT 1 FROM parent WHERE id = 12 FOR SHARE", "UPDATE parent SET balance = 2 WHERE id = 12"}},
	"foreign keys": {
		{"INSERT INTO child VALUES (210, 13)", "SELECT 1 FROM parent WHERE id = 14 FOR UPDATE"},
		{"INSERT INTO child VALUES (211, 14)", "SELECT 1 FROM parent WHERE id = 13 FOR UPDATE"}},
}

// deadlocksAreFound creates deadlocks across ranges and nodes. It checks which transaction is aborted and the detail of
// its error.
func deadlocksAreFound(t *testing.T, d *node.Demo) {
	connect(t, d.Nodes[0], "setup").run("ALTER TABLE parent SPLIT AT VALUES (11), (202)")
	account := regexp.MustCompile(`^Process (\d+) waits for ShareLock on transaction \d+; blocked by process (\d+)\.
Process (\d+) waits for ShareLock on transaction \d+; blocked by process (\d+)\.
Process \d+ \(application "young", user "postgres", node 2\): .*
It waits for table "parent", index "parent_(pkey|code_key)", \((id|code)\)=\(\d+\)\.
Process \d+ \(application "old", user "postgres", node 1\): .*
It waits for table "parent", index "parent_(pkey|code_key)", \((id|code)\)=\(\d+\)\.$`)
	for name, statements := range deadlocks {
		for _, youngFirst := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, young first %t", name, youngFirst), func(t *testing.T) {
				old, young, o := connect(t, d.Nodes[0], "old"), connect(t, d.Nodes[1], "young"), connect(t,
					d.Nodes[2], "observer")
				old.run("BEGIN; " + statements[0][0])
				young.run("BEGIN; " + statements[1][0])
				var oldDone, youngDone <-chan error
				if youngFirst {
					youngDone = young.begin(statements[1][1])
					awaitBlocked(t, o, young)
				} else {
					oldDone = old.begin(statements[0][1])
					awaitBlocked(t, o, old)
				}
				if youngFirst {
					oldDone = old.begin(statements[0][1])
				} else {
					youngDone = young.begin(statements[1][1])
				}
				err := wait.Receive(t, "the young one", youngDone)
				if code(err) != "40P01" {
					t.Fatalf("the younger one: %v", err)
				}
				m := account.FindStringSubmatch(detail(err))
				if m == nil || m[1] != fmt.Sprint(young.pid) || m[2] != fmt.Sprint(old.pid) || m[3] != m[2] ||
					m[4] != m[1] {
					t.Errorf("DETAIL: %s", detail(err))
				}
				young.run("ROLLBACK")
				if err := wait.Receive(t, "the old one", oldDone); err != nil {
					t.Errorf("the older one: %v", err)
				}
				old.run("ROLLBACK")
			})
		}
	}
}

func deadlockOfThree(t *testing.T, d *node.Demo) {
	var clients [3]*client
	var done [3]<-chan error
	o := connect(t, d.Nodes[0], "observer")
	for i := range clients {
		clients[i] = connect(t, d.Nodes[i], "of-three")
		clients[i].run(fmt.Sprintf("BEGIN; UPDATE parent SET balance = 1 WHERE id = %d", 20+i))
	}
	for _, i := range []int{1, 2, 0} { // the oldest transaction closes the cycle
		if i == 0 {
			awaitBlocked(t, o, clients[1])
			awaitBlocked(t, o, clients[2])
		}
		done[i] = clients[i].begin(fmt.Sprintf("UPDATE parent SET balance = 2 WHERE id = %d", 20+(i+1)%3))
	}
	err := wait.Receive(t, "the youngest", done[2])
	if code(err) != "40P01" || strings.Count(detail(err), "waits for ShareLock") != 3 {
		t.Errorf("the youngest: %v\n%s", err, detail(err))
	}
	clients[2].run("ROLLBACK")
	if err := wait.Receive(t, "the middle one", done[1]); err != nil {
		t.Error(err)
	}
	clients[1].run("COMMIT")
	if err := wait.Receive(t, "the oldest", done[0]); err != nil {
		t.Error(err)
	}
	clients[0].run("COMMIT")
}

// timeoutsWhileWaiting checks that timeouts interrupt a statement, or its commit, while it waits for a lock.
func timeoutsWhileWaiting(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b")
	// An insertion waits only for a row that is being changed.
	a.run("BEGIN; SELECT 1 FROM parent WHERE id = 5 FOR UPDATE; UPDATE parent SET balance = balance WHERE id = 5")
	if err := b.try("SET statement_timeout = 80; UPDATE parent SET balance = 1 WHERE id = 5"); code(err) != "57014" ||
		!strings.Contains(err.Error(), "statement timeout") {
		t.Errorf("statement_timeout: %v", err)
	}
	b.run("SET lock_timeout = '80ms'")
	if err := b.try("INSERT INTO parent VALUES (5, 500)"); code(err) != "55P03" {
		t.Errorf("lock_timeout of an insert: %v", err)
	}
	if err := b.try("INSERT INTO child VALUES (5, 5)"); code(err) != "55P03" {
		t.Errorf("lock_timeout of a foreign key: %v", err)
	}
	b.run("SET lock_timeout = 0")
	a.run("ROLLBACK")
	a.run("SET idle_in_transaction_session_timeout = '100ms'; BEGIN; SELECT 1 FROM parent WHERE id = 5 FOR UPDATE")
	b.run("UPDATE parent SET balance = 1 WHERE id = 5") // succeeds once a's session has been terminated
	if err := a.try("SELECT 1"); code(err) != "25P03" {
		t.Errorf("idle_in_transaction_session_timeout: %v", err)
	}
}

func longTransactionsAreTerminated(t *testing.T, d *node.Demo) {
	other := connect(t, d.Nodes[1], "other")
	other.run("CREATE TABLE timed (id int PRIMARY KEY)")
	idle := connect(t, d.Nodes[0], "idle")
	idle.run("BEGIN; INSERT INTO timed VALUES (1)")
	err := idle.try("SET transaction_timeout = '100ms'")
	other.run("INSERT INTO timed VALUES (1)") // This succeeds once the idle session has been terminated.
	if err == nil {
		err = idle.try("SELECT 1")
	}
	if code(err) != "25P04" {
		t.Errorf("an idle transaction: %v", err)
	}
	connect(t, d.Nodes[2], "busy").fails(`SET transaction_timeout = '100ms';
		DO $$ BEGIN PERFORM pg_sleep(600); EXCEPTION WHEN query_canceled OR transaction_timeout THEN END $$`, "25P04")
}

// mergeActsOnBothPartedRows changes the rows for which a MERGE waits. The expected actions are PostgreSQL 17's,
// except that it also acts on row 6, which has left the view.
func mergeActsOnBothPartedRows(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "changer"), connect(t, d.Nodes[1], "merger")
	a.run(`CREATE TABLE synced (k int, v int); CREATE TABLE actions (entry text);
		CREATE VIEW shown AS SELECT * FROM synced WHERE v < 9`)
	for insert, want := range map[string]string{
		"": "DELETE(11,0) DELETE(5,1) UPDATE(3,2)",
		"WHEN NOT MATCHED THEN INSERT VALUES (s, 7)": "DELETE(11,0) DELETE(5,1) INSERT(1,7) INSERT(2,7) UPDATE(3,2)",
	} {
		a.run("DELETE FROM actions; DELETE FROM synced; INSERT INTO synced SELECT generate_series(1, 6), 0")
		a.run(`BEGIN; UPDATE synced SET k = 11 WHERE k = 1; DELETE FROM synced WHERE k IN (2, 4);
			UPDATE synced SET v = 1 WHERE k IN (3, 5); UPDATE synced SET v = 9 WHERE k = 6`)
		done := b.begin(`BEGIN ISOLATION LEVEL READ COMMITTED;
			WITH m AS (MERGE INTO shown USING generate_series(1, 3) s ON k = s WHEN MATCHED THEN UPDATE SET v = v + 1
				WHEN NOT MATCHED BY SOURCE THEN DELETE ` + insert + ` RETURNING concat(merge_action(), shown))
			INSERT INTO actions TABLE m; COMMIT`)
		awaitBlocked(t, connect(t, d.Nodes[2], "observer"), b)
		a.run("COMMIT")
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		got := a.text("SELECT string_agg(entry, ' ' ORDER BY entry) FROM actions")
		if got != want {
			t.Errorf("%q: got %s, want %s", insert, got, want)
		}
	}
}

// savepointsReleaseLocks checks that ROLLBACK TO releases exactly the locks acquired since the savepoint, whichever
// statements acquired them.
func savepointsReleaseLocks(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b")
	a.run(
		"BEGIN; SELECT 1 FROM parent WHERE id = 6 FOR KEY SHARE; SELECT 1 FROM parent WHERE id = 7 FOR " +
			"UPDATE; SAVEPOINT s",
	)
	a.run(
		"SELECT 1 FROM parent WHERE id IN (6, 7, 8) FOR UPDATE; UPDATE parent SET balance = 5 WHERE id = 9; " +
			"ROLLBACK TO s",
	)
	for _, test := range []struct {
		statement string
		held      bool
	}{
		{"SELECT 1 FROM parent WHERE id = 8 FOR UPDATE NOWAIT", false},
		{"SELECT 1 FROM parent WHERE id = 9 FOR UPDATE NOWAIT", false},
		{"SELECT 1 FROM parent WHERE id = 7 FOR KEY SHARE NOWAIT", true},
		{"SELECT 1 FROM parent WHERE id = 6 FOR SHARE NOWAIT", false}, // the weaker lock is still held
		{"SELECT 1 FROM parent WHERE id = 6 FOR UPDATE NOWAIT", true},
	} {
		if err := b.try(test.statement); (code(err) == "55P03") != test.held || (err != nil && !test.held) {
			t.Errorf("%s: %v", test.statement, err)
		}
	}
	a.run("COMMIT")
}

// manyWaitForOneRow queues many transactions, which have already done other work, for one row. Each finds the row
// changed when its turn comes, and must still be able to update it.
func manyWaitForOneRow(t *testing.T, d *node.Demo) {
	connect(t, d.Nodes[0], "setup").run(
		"CREATE TABLE busy (id INT PRIMARY KEY, n INT); INSERT INTO busy SELECT n, 0 FROM generate_series(0, 16) n")
	const rounds = 8
	for _, level := range []string{"SERIALIZABLE", "READ COMMITTED"} {
		var done sync.WaitGroup
		for i := 1; i <= 16; i++ {
			c := connect(t, d.Nodes[i%3], "busy")
			done.Go(func() {
				for range rounds {
					for _, statement := range []string{
						"BEGIN ISOLATION LEVEL " + level, fmt.Sprintf("UPDATE busy SET n = n + 1 WHERE id = %d", i),
						"UPDATE busy SET n = n + 1 WHERE id = 0", "COMMIT",
					} {
						if err := c.try(statement); err != nil {
							t.Errorf("%s: %s: %v\n%s", level, statement, err, detail(err))
							return
						}
					}
				}
			})
		}
		done.Wait()
	}
	if got := connect(t, d.Nodes[1], "reader").text("SELECT n FROM busy WHERE id = 0"); got != fmt.Sprint(2*16*rounds) {
		t.Errorf("%s updates", got)
	}
}

// longLockingReadsRecheck runs a READ COMMITTED locking query whose result exceeds the output buffer, and whose last
// rows include one that was updated concurrently.
func longLockingReadsRecheck(t *testing.T, d *node.Demo) {
	a, b, o := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b"), connect(t, d.Nodes[2], "observer")
	a.run(
		"CREATE TABLE long (id INT PRIMARY KEY, text TEXT); INSERT INTO long SELECT n, repeat('x', 200) FROM " +
			"generate_series(1, 3000) n",
	)
	a.run("BEGIN; UPDATE long SET text = 'new' WHERE id = 2999")
	rows := make(chan string, 1)
	go func() {
		rows <- b.text("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT id, text FROM long ORDER BY id FOR UPDATE")
	}()
	awaitBlocked(t, o, b)
	a.run("COMMIT")
	got := <-rows
	if n := strings.Count(got, "\n") + 1; n != 3000 || !strings.Contains(got, "\n2999|new\n") {
		t.Errorf("%d rows, ending in %s", n, got[max(0, len(got)-500):])
	}
	b.run("COMMIT")
}

// limitedReadsWaitForWhatTheyReturn checks that a read with LIMIT 1 waits only for a lock on the row that it returns,
// and not for locks on later rows.
func limitedReadsWaitForWhatTheyReturn(t *testing.T, d *node.Demo) {
	a, b, c, o := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b"), connect(t, d.Nodes[2], "c"), connect(t,
		d.Nodes[2], "observer")
	a.run("CREATE TABLE jobs (id INT PRIMARY KEY); INSERT INTO jobs SELECT generate_series(1, 4)")
	for _, level := range []string{"READ COMMITTED", "SERIALIZABLE"} {
		first := func(order string) string {
			return "BEGIN ISOLATION LEVEL " + level + "; SELECT id FROM jobs ORDER BY id " + order +
				" LIMIT 1 FOR UPDATE"
		}
		a.run("BEGIN; SELECT * FROM jobs WHERE id IN (2, 3) FOR UPDATE")
		if got := b.text(first("ASC")) + b.text(first("DESC")); got != "14" {
			t.Errorf("%s: read %s while rows 2 and 3 were locked", level, got)
		}
		a.run("ROLLBACK")
		a.run("BEGIN; SELECT * FROM jobs WHERE id = 2 FOR UPDATE")
		done := c.begin(first("ASC"))
		awaitBlocked(t, o, c)
		b.run("ROLLBACK")
		if err := wait.Receive(t, "who waited for the first row only", done); err != nil {
			t.Errorf("%s: %v", level, err)
		}
		a.run("ROLLBACK")
		c.run("ROLLBACK")
	}
}

// schemaChangesQueue checks that concurrent schema changes of one table wait for each other, and that all of them
// finish.
func schemaChangesQueue(t *testing.T, d *node.Demo) {
	connect(t, d.Nodes[0], "setup").run(
		"CREATE TABLE queued (id INT PRIMARY KEY, a INT); INSERT INTO queued SELECT n, n FROM " +
			"generate_series(1, 1200) n",
	)
	var changing sync.WaitGroup
	for i := range 6 {
		c := connect(t, d.Nodes[i%3], fmt.Sprint("c", i))
		changing.Go(func() {
			for round := range 3 {
				for _, sql := range []string{
					fmt.Sprintf("CREATE INDEX queued_%d ON queued (a)", i),
					fmt.Sprintf("ALTER TABLE queued ADD COLUMN c%d INT DEFAULT 7", i),
					fmt.Sprintf(
						"BEGIN; CREATE TABLE referring%d (q INT REFERENCES queued); ALTER TABLE queued DROP "+
							"COLUMN c%d; COMMIT",
						i, i,
					),
					fmt.Sprintf("DROP INDEX queued_%d", i),
					fmt.Sprintf("DROP TABLE referring%d", i),
				} {
					if err := c.try(sql); err != nil {
						t.Errorf("round %d: %s: %v %s", round, sql, err, detail(err))
						return
					}
				}
			}
		})
	}
	changing.Wait()
	connect(t, d.Nodes[1], "end").run("DROP TABLE queued")
}

// indexBuildsDontDeadlock checks the case in which an index build waits for a transaction that then alters the same
// table.
func indexBuildsDontDeadlock(t *testing.T, d *node.Demo) {
	a, b := connect(t, d.Nodes[0], "a"), connect(t, d.Nodes[1], "b")
	a.run(
		"CREATE TABLE built (id INT PRIMARY KEY, a INT); INSERT INTO built SELECT n, n FROM generate_series(1, 1200) n")
	b.run("BEGIN; UPDATE built SET a = 0 WHERE id = 1")
	building := a.begin("CREATE INDEX CONCURRENTLY built_a ON built (a)")
	c := connect(t, d.Nodes[2], "c")
	wait.Until(t, "the index build is blocked", func() bool {
		return c.text("SELECT count(*) FROM pg_locks WHERE pid = "+fmt.Sprint(a.pid)+" AND NOT granted") != "0"
	})
	changed := b.try("ALTER TABLE built ADD COLUMN c INT; COMMIT")
	if err := <-building; err != nil {
		t.Errorf("the index: %v", err)
	}
	if changed != nil && code(changed) != "40P01" {
		t.Errorf("the column: %v", changed)
	}
	b.run("ROLLBACK")
	if got := c.text("SELECT count(*) FROM pg_indexes WHERE indexname = 'built_a'"); got != "1" {
		t.Errorf("%s indexes", got)
	}
	c.run("DROP TABLE built")
}

func plansShowWaits(t *testing.T, d *node.Demo) {
	holder, observer := connect(t, d.Nodes[0], "holder"), connect(t, d.Nodes[0], "observer")
	holder.run("CREATE TABLE explained (id INT PRIMARY KEY); INSERT INTO explained VALUES (1)")
	const lock = "SELECT * FROM explained WHERE id = 1 FOR UPDATE"
	for _, n := range d.Nodes { // both the leaseholder and the other nodes
		waiter := connect(t, n, "waiter")
		holder.run("BEGIN; " + lock)
		results := waiter.conn.PgConn().Exec(t.Context(), "EXPLAIN ANALYZE "+lock)
		awaitBlocked(t, observer, waiter)
		holder.run("ROLLBACK")
		plans, err := results.ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		if plan := fmt.Sprintf("%s", plans[0].Rows); !strings.Contains(plan, "Contention") {
			t.Errorf("the statement has waited, and its plan is %s", plan)
		}
	}
}
