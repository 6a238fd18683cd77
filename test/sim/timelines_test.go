package sim

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/sql/feature/backup"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/workload"
)

// timelines returns a scenario in which copies of the cluster share its archive and its sink.
func timelines(name string, nodes int, plan nemesis.Plan) Scenario {
	return Scenario{
		Name: "timelines, " + name, Nodes: nodes, Clients: 2, For: 40 * time.Second, Think: time.Second, Plan: plan,
		Workloads: func() []workload.Workload { return []workload.Workload{&workload.Timelines{}} }, RealFiles: true,
	}
}

// on returns a session in a database of a cluster.
func (r backupRun) on(c *cluster.Cluster, database string) backupRun {
	r.cluster, r.machine = c, c.Machines()[0]
	config, err := r.machine.ClientConfig()
	r.must(err)
	config.Database = database
	r.conn, err = pgx.ConnectConfig(r.t.Context(), config)
	r.must(err)
	r.t.Cleanup(func() { _ = r.conn.Close(r.t.Context()) })
	return r
}

func (r backupRun) startCopy(s cluster.Snapshot) backupRun {
	c, err := s.Start()
	r.t.Cleanup(c.Close)
	r.must(err)
	return r.on(c, "postgres")
}

func (r backupRun) await(condition string) {
	r.t.Helper()
	r.must(r.cluster.Wait(condition, func(context.Context) bool { return r.rows("SELECT "+condition) == "t" }))
}

func (r backupRun) awaitArchive() {
	r.t.Helper()
	r.await("archived_until > '" + r.rows("SELECT now()") + "' AND archive_error IS NULL FROM cairn.backup_schedules")
}

// backUp takes a backup and returns its kind.
func (r backupRun) backUp() string {
	return strings.Fields(r.rows(r.start("backup(" + r.location + ", 'postgres')")))[0]
}

// TestChoiceOfTimeline lets a clone prune as much as it can, and restores both histories in a third cluster.
func TestChoiceOfTimeline(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		schedule := "SELECT cairn.create_backup_schedule('s', '@every %s', " + r.location +
			", 'postgres', retention => '%[1]s')"
		const drop = "SELECT cairn.drop_backup_schedule('s')"
		runSchedule := func() {
			r.rows(fmt.Sprintf(schedule, "1h"))
			r.await("last_success IS NOT NULL FROM cairn.backup_schedules")
			r.rows(drop)
		}
		runSchedule()
		shared := r.mark()
		runSchedule()
		clone := r.startCopy(r.cluster.Snapshot())
		r.rows("UPDATE t SET v = 1 WHERE k = 1")
		runSchedule()
		clone.rows("UPDATE t SET v = 20 WHERE k = 2")
		expect(t, "the clone's backup", clone.backUp(), "incremental")
		expect(t, "the clone", clone.restored("", sumOfOld), "20")
		r.must(os.Remove(r.files("manifests/*")[3])) // A manual backup would keep the chain from expiring.
		clone.rows(fmt.Sprintf(schedule, "1s"))
		clone.await("min(start_time) > '" + r.rows("SELECT now()") + "' FROM cairn.list_backups(" + r.location +
			") WHERE end_time > '" + r.rows("SELECT now()") + "'")
		clone.rows(drop)
		expect(t, "the original", r.restored("", sumOfOld), "1")

		third := r.on(cluster.Start(t, cluster.Options{Nodes: 1, Seed: 3}), "postgres")
		expect(t, "no choice", third.restored("", sumOfOld), "55000")
		expect(t, "a shared time", third.restored(shared, sumOfOld), "0")
		expect(t, "an unknown timeline", third.restored(", timeline => 'x'", sumOfOld), "22023")
		for want, of := range map[string]backupRun{"1": r, "20": clone} {
			name := of.rows("SELECT timeline FROM cairn.list_backups(" + r.location +
				") WHERE in_history ORDER BY id DESC LIMIT 1")
			expect(t, "a named timeline", third.restored(", timeline => '"+name+"'", sumOfOld), want)
			of.startCopy(of.cluster.Snapshot()).backUp() // As after a restart, another timeline continues it.
			expect(t, "a continued timeline", third.restored(", timeline => '"+name+"'", sumOfOld), want)
		}
	})
}

// TestCopiesResumeTheSameBackup clones a node whose backup has just begun to write.
func TestCopiesResumeTheSameBackup(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.machine.Disk().SetSyncTime(10 * time.Millisecond)
		await := r.start("backup(" + r.location + ", 'postgres')")
		for len(r.files("data/*/started")) == 0 {
			time.Sleep(time.Millisecond)
		}
		snapshot := r.cluster.Snapshot()
		r.rows(await)
		clone := r.startCopy(snapshot)
		clone.rows(await)
		expect(t, "the backups", r.rows("SELECT status, in_history FROM cairn.verify_backups("+r.location+")"),
			"complete,t;complete,f")
	})
}

// TestSalvageEndsTheHistory checks that nothing continues after a salvage, which can lose data of any age.
func TestSalvageEndsTheHistory(t *testing.T) {
	tier.Integration(t)
	sink := t.TempDir()
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.backUp()
		r.rows("SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
		r.rows("SELECT cairn.create_changefeed('" + sink + "')")
		r.await("resolved IS NOT NULL FROM cairn.changefeeds")
		r.machine.Stop()
		r.must(r.machine.Disk().Files().Remove(cluster.StoreDir + "/watermarks"))
		salvage, err := node.PrepareSalvage(r.machine.Disk().Files(), cluster.StoreDir, node.StoreKeys{})
		r.must(err)
		_, err = salvage.Commit()
		r.must(err)
		r = r.startCopy(r.cluster.Snapshot())
		expect(t, "the earlier backup", r.restored("", sumOfOld), "0")
		expect(t, "the next backup", r.backUp(), "full")
		expect(t, "the slot", sqltest.Run(t, r.conn, "SELECT pg_logical_slot_get_changes('s', NULL, NULL)"), "55000")
		r.await("problem LIKE '%has been recovered%' FROM cairn.changefeeds")
	})
}

// TestScheduleFollowsRenames renames each part of the name of a scheduled table, and then drops it.
func TestScheduleFollowsRenames(t *testing.T) {
	tier.Integration(t)
	for name, tables := range map[string]string{"database": "", "table": ", tables => '{s.t}'"} {
		t.Run(name, func(t *testing.T) {
			simulateBackups(t, func(t *testing.T, r backupRun) {
				in := func(database, text string) string {
					s := r.on(r.cluster, database)
					defer s.conn.Close(t.Context())
					return s.rows(text)
				}
				restored := func(arguments, table string) string {
					r.awaitArchive()
					r.rows("CREATE DATABASE old")
					defer r.rows("DROP DATABASE old")
					r.rows(r.start("restore(" + r.location + ", into_database => 'old'" + arguments + ")"))
					return in("old", "TABLE "+table)
				}
				const create = "CREATE SCHEMA s; CREATE TABLE s.t AS SELECT 0 AS v"
				r.rows("CREATE DATABASE a")
				in("a", create)
				r.archive("1h", ", database => 'a'"+tables)
				before := r.mark()
				r.rows("ALTER DATABASE a RENAME TO b")
				for _, step := range [][2]string{
					{"", "s.t"}, {"ALTER SCHEMA s RENAME TO z", "z.t"}, {`ALTER TABLE z.t RENAME TO "U"`, `z."U"`},
					{`ALTER TABLE z."U" SET SCHEMA public`, `"U"`},
				} {
					in("b", step[0])
					r.awaitArchive()
					want := in("b", "UPDATE "+step[1]+" SET v = v + 1 RETURNING v")
					expect(t, "after "+step[0], restored("", step[1]), want)
				}
				expect(t, "before the renames", restored(before, "s.t"), "0")
				r.rows("CREATE DATABASE a")
				in("a", create)
				expect(t, "the new holder of the name", restored("", "s.t"), "0")
				if tables == "" {
					in("b", `UPDATE "U" SET v = 9`)
					expect(t, "the displaced database", restored(", database => 'b'", `"U"`), "9")
				}
				r.rows("DROP DATABASE a")
				r.await("archive_lag > '15s' AND archive_error LIKE '%does not exist' FROM cairn.backup_schedules")
				r.rows("CREATE DATABASE a")
				in("a", create+"; UPDATE s.t SET v = 7")
				expect(t, "the recreated database", restored("", "s.t"), "7")
				synctest.Wait()
				r.must(os.RemoveAll(strings.Trim(r.location, "'")))
				r.rows("ALTER DATABASE a RENAME TO c")
				expect(t, "a rename without an earlier backup", restored("", "s.t"), "7")
			})
		})
	}
}

// TestArchiveStatusFollowsItsFiles deletes each kind of file that the end of an archive depends on.
func TestArchiveStatusFollowsItsFiles(t *testing.T) {
	tier.Integration(t)
	for _, pattern := range []string{".", "manifests/*", "data/*/*", "archive", "archive/*/data/*/*"} {
		simulateBackups(t, func(t *testing.T, r backupRun) {
			r.backUp()
			r.archive("1h", ", database => 'postgres'")
			before := r.rows("UPDATE t SET v = 1 WHERE k = 1 RETURNING now()")
			r.awaitArchive()
			r.machine.Disk().SetSyncTime(50 * time.Millisecond) // The repair must last long enough to be seen.
			synctest.Wait()
			r.must(os.RemoveAll(filepath.Clean(r.files(pattern)[0])))
			r.await("archive_error IS NOT NULL AND coalesce(archived_until < '" + before +
				"', true) FROM cairn.backup_schedules")
			r.awaitArchive()
			expect(t, "the repaired archive without "+pattern, r.restored("", sumOfOld), "1")
		})
	}
}

// TestThePastHasNoLaterSetval takes each way into the past after each mistake with a sequence.
func TestThePastHasNoLaterSetval(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.rows("DROP TABLE t; CREATE TABLE t (k serial PRIMARY KEY)")
		r.backUp()
		const insert = "INSERT INTO %s DEFAULT VALUES RETURNING k < 1e6"
		for i, mistake := range []string{
			"SELECT setval('t_k_seq', 2147483647)", "SELECT setval('t_k_seq', 2147483000), nextval('t_k_seq')",
			"SELECT setval('t_k_seq', 1)", "ALTER SEQUENCE t_k_seq RESTART 2147483647",
		} {
			r.rows("INSERT INTO t SELECT FROM generate_series(1, 100)")
			asOf := r.mark()
			at := strings.TrimPrefix(asOf, ", as_of => ")
			r.rows(mistake)
			r.backUp()
			expect(t, "a restore before "+mistake, r.restored(asOf, fmt.Sprintf(insert, "old")), "t")
			branch := fmt.Sprint("b", i)
			r.rows("SELECT cairn.create_branch('" + branch + "', 'postgres', " + at + ")")
			expect(t, "a branch before "+mistake, r.on(r.cluster, branch).rows(fmt.Sprintf(insert, "t")), "t")
			r.rows("SELECT * FROM cairn.flashback(" + at + ", '{t}')")
			expect(t, "a flashback before "+mistake, r.rows(fmt.Sprintf(insert, "t")), "t")
		}
	})
}

// TestTransfersFollowTheirDatabase swaps the name of a database before its export and its import run.
func TestTransfersFollowTheirDatabase(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.rows("CREATE DATABASE d0")
		for i, call := range []string{"export(%s, 'u')", "import(%s, 'u')"} {
			s := r.on(r.cluster, fmt.Sprint("d", i))
			s.rows("CREATE TABLE IF NOT EXISTS u AS SELECT 1 AS k")
			s.rows("BEGIN")
			await := s.start(fmt.Sprintf(call, r.location))
			r.machine.Disk().SetSyncTime(10 * time.Millisecond)
			s.rows("COMMIT; " + strings.Replace(await, "await", "pause", 1))
			r.must(s.conn.Close(t.Context()))
			r.rows(fmt.Sprintf("ALTER DATABASE d%d RENAME TO d%d", i, i+1))
			r.rows(fmt.Sprint("CREATE DATABASE d", i))
			r.rows(strings.Replace(await, "await", "resume", 1))
			r.rows(await)
		}
		expect(t, "the rows", r.on(r.cluster, "d2").rows("TABLE u"), "1;1")
	})
}

// TestBackupsAreSealed checks the property that keeps release 0.1.0, and only that, from building on a backup.
func TestBackupsAreSealed(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.backUp()
		r.backUp()
		a, err := backup.Source{Location: strings.Trim(r.location, "'")}.Open()
		r.must(err)
		defer a.Store.Close()
		inventory, err := a.Survey(t.Context(), nil)
		r.must(err)
		m := inventory.All().Newest().Manifest
		contents, err := a.ReadContents(t.Context(), m)
		r.must(err)
		if ix := contents.Indexes[0]; ix.To == m.End || ix.Base != 0 {
			t.Errorf("the backup that ends at %v has the index %+v", m.End, ix)
		}
	})
}

// TestScheduleFollowsTheTimeOfDay sets the clock back, and then lets a week pass in which physical time stands still.
func TestScheduleFollowsTheTimeOfDay(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		const day = 24 * time.Hour
		r.machine.Clock().Jump(365 * day)
		r.rows("SELECT cairn.create_backup_schedule('s', '@daily', " + r.location + ")")
		r.await("last_success IS NOT NULL FROM cairn.backup_schedules")
		r.machine.Clock().Jump(0)
		r.await("next_run <= now() + '1 day' FROM cairn.backup_schedules")
		r.machine.Clock().Jump(7 * day)
		r.await("count(end_time) = 2 FROM cairn.list_backups(" + r.location + ")")
	})
}

// TestLeadRequiresCursors checks that bare timestamps are refused once a store that is put back could repeat them.
func TestLeadRequiresCursors(t *testing.T) {
	sink := t.TempDir()
	simulateBackups(t, func(t *testing.T, r backupRun) {
		createFromNow := func() string {
			return fmt.Sprintf("SELECT cairn.create_changefeed('%s', since => '%019d.0000000000')", sink,
				r.machine.Node().DB().Clock().Now().WallTime)
		}
		r.machine.Clock().Jump(-time.Hour)
		time.Sleep(2 * time.Second)
		before := createFromNow()
		time.Sleep(time.Second)
		r.machine.Clock().Jump(-time.Minute) // This uses up the lead, as the start of an old copy would.
		time.Sleep(2 * time.Second)
		expect(t, "a timestamp that may have recurred", sqltest.Run(t, r.conn, createFromNow()), "55000")
		r.rows(before)
	})
}

// TestCloneWaitsBeforeItPrunes leaves the original without a second backup, so that nothing reveals it to the clone.
func TestCloneWaitsBeforeItPrunes(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.rows("SELECT cairn.create_backup_schedule('s', '@every 10s', " + r.location +
			", 'postgres', full_every => '1s', retention => '1s')")
		r.await("last_success IS NOT NULL FROM cairn.backup_schedules")
		snapshot := r.cluster.Snapshot()
		r.rows("SELECT cairn.drop_backup_schedule('s')")
		clone := r.startCopy(snapshot)
		clone.await("last_success > '" + r.rows("SELECT now()") + "' FROM cairn.backup_schedules")
		shared := "bool_or(in_history) FROM cairn.list_backups(" + r.location + ")"
		expect(t, "the shared backup exists", r.rows("SELECT "+shared), "t")
		r.await("NOT " + shared)
	})
}
