package sim

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/test/sim/cluster"
	"github.com/cairndb/cairn/test/sim/workload"
	"github.com/cairndb/cairn/test/sqltest"
)

// TestScheduleKeepsHistory lets far more than the GC TTL pass between two backups, first with a schedule and then
// without one.
func TestScheduleKeepsHistory(t *testing.T) {
	location := "'" + t.TempDir() + "'"
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 1, Seed: 1})
		conn, err := workload.Connect(t.Context(), &workload.Env{Cluster: c}, c.Machines()[0])
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())
		rows := func(text string) string { return sqltest.Rows(t, conn, text) }
		await := func(call string) string { return "SELECT cairn.await_job(" + rows("SELECT cairn."+call) + ")" }
		rows("CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 3000), 0")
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
		expect(t, "without the schedule", sqltest.Run(t, conn, await(backup+", mode => 'incremental')")), "72000")
		if result := rows(await(backup + ")")); !strings.Contains(result, "have been garbage-collected") {
			t.Errorf("the result does not explain why the backup is a full one: %s", result)
		}
		rows(await("restore(" + location + ", tables => '{t}', into_table => 'old', as_of => '" + at + "')"))
		expect(t, "the restored rows", rows("SELECT v, count(*) FROM old GROUP BY v"), "1,3000")
	})
}
