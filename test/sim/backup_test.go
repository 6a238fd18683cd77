package sim

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/workload"
	"github.com/cairndb/cairn/txn"
)

// backupRun is a session on a single node with a table t of 3,000 rows.
type backupRun struct {
	t        *testing.T
	conn     *pgx.Conn
	cluster  *cluster.Cluster
	machine  *cluster.Machine
	location string // as a SQL literal
}

func simulateBackups(t *testing.T, test func(*testing.T, backupRun)) {
	location := "'" + t.TempDir() + "'"
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 1, Seed: 1})
		conn, err := workload.Connect(t.Context(), c.Machines()[0])
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())
		r := backupRun{t, conn, c, c.Machines()[0], location}
		r.rows("CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 3000), 0")
		test(t, r)
	})
}

func (r backupRun) rows(text string) string { return sqltest.Rows(r.t, r.conn, text) }

// start starts a job, and returns the statement that waits for it.
func (r backupRun) start(call string) string {
	return "SELECT cairn.await_job(" + r.rows("SELECT cairn."+call) + ")"
}

// TestFailedRestoreLeavesNoData lets a restore fail in its last step, after it has loaded all rows.
func TestFailedRestoreLeavesNoData(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		count := func(prefix []byte) int {
			span := kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}
			db := r.machine.Node().DB()
			rows, err := db.Export(t.Context(), &txn.Export{Span: span, Until: db.Clock().Now()}, 1<<30, nil)
			if err != nil {
				t.Fatal(err)
			}
			return len(rows)
		}
		r.rows(r.start("backup(" + r.location + ", 'postgres')"))
		r.rows("DROP TABLE t; SELECT lo_create(1)") // Only the last step notices the large object.
		time.Sleep(time.Minute)
		before := count(keys.TableMin)
		_, err := r.conn.Exec(t.Context(), r.start("restore("+r.location+")"))
		if err == nil || !strings.Contains(err.Error(), "has large objects") {
			t.Fatalf("the restore has not failed in its last step: %v", err)
		}
		time.Sleep(time.Minute)
		left := -before
		for _, prefix := range [][]byte{keys.TableMin, keys.JobStatePrefix, keys.ProtectionPrefix} {
			left += count(prefix)
		}
		if left != 0 {
			t.Errorf("%d keys are left", left)
		}
	})
}

// TestScheduleKeepsHistory lets far more than the GC TTL pass between two backups, first with a schedule and then
// without one.
func TestScheduleKeepsHistory(t *testing.T) {
	tier.Integration(t)
	simulateBackups(t, func(t *testing.T, r backupRun) {
		rows, location := r.rows, r.location
		rows("ALTER DATABASE postgres SET gc_ttl = '1min'")
		rows("ALTER TABLE t SPLIT AT VALUES (0), (5000)") // A range that also has other data keeps the default TTL.
		rows("SELECT cairn.create_backup_schedule('s', '@every 15m', " + location + ", 'postgres')")
		time.Sleep(time.Minute)
		rows("UPDATE t SET v = 1")
		time.Sleep(time.Second)
		at := rows("SELECT now()")
		time.Sleep(time.Second)
		rows("UPDATE t SET v = 2")
		time.Sleep(15 * time.Minute)
		expect(t, "the backups", rows("SELECT kind FROM cairn.list_backups("+location+")"), "full;incremental")

		rows("SELECT cairn.drop_backup_schedule('s'); UPDATE t SET v = 3")
		time.Sleep(15 * time.Minute)
		backup := "backup(" + location + ", 'postgres'"
		expect(t, "without the schedule", sqltest.Run(t, r.conn, r.start(backup+", mode => 'incremental')")), "72000")
		if result := rows(r.start(backup + ")")); !strings.Contains(result, "have been garbage-collected") {
			t.Errorf("the result does not explain why the backup is a full one: %s", result)
		}
		rows(r.start("restore(" + location + ", tables => '{t}', into_table => 'old', as_of => '" + at + "')"))
		expect(t, "the restored rows", rows("SELECT v, count(*) FROM old GROUP BY v"), "1,3000")
	})
}

// TestCoverageIsBounded records more locations and intervals than the cluster remembers.
func TestCoverageIsBounded(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		node := r.machine.Node()
		for i := range int64(400) {
			at := hlc.Timestamp{WallTime: i}
			c := catalog.BackupCoverage{Location: fmt.Sprintf("%03d", min(i, 300)), From: at, To: at}
			add := func(all []catalog.BackupCoverage) []catalog.BackupCoverage { return append(all, c) }
			r.must(node.DB().Run(t.Context(), txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
				return catalog.ChangeBackupCoverage(ctx, t, c.Location, add)
			}))
		}
		all, err := node.Catalog().BackupCoverage(t.Context())
		r.must(err)
		expect(t, "the number of intervals, the first and the last",
			fmt.Sprint(len(all), all[0].To.WallTime, all[len(all)-1].To.WallTime), fmt.Sprint(255+64, 45, 399))
	})
}

// TestLongHistory brings back a table long after the default GC TTL, and lets the cleanup of its DROP finish.
func TestLongHistory(t *testing.T) {
	tier.Long(t) // It simulates several hours.
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.rows("ALTER DATABASE postgres SET gc_ttl = '3h'")
		r.rows("ALTER TABLE t ADD n serial")
		r.rows("ALTER TABLE t SPLIT AT VALUES (0)")
		r.rows("DROP TABLE t")
		time.Sleep(150 * time.Minute)
		r.rows("SELECT FROM cairn.dropped, cairn.flashback(as_of, ARRAY[name])")
		r.rows("SELECT nextval('t_n_seq')")
		time.Sleep(45 * time.Minute)
		expect(t, "the cleanup jobs", r.rows("SELECT count(*) FROM cairn.jobs WHERE kind = 'clear'"), "0")
		expect(t, "the table", r.rows("SELECT count(*), nextval('t_n_seq') FROM t"), "3000,3002")
	})
}
