package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/test/sim/workload"
)

// archiveAge is the promised bound on the age of an archive.
const archiveAge = 10 * time.Second

// archive starts a continuous schedule with a recurrence and further arguments.
func (r backupRun) archive(recurrence, arguments string) {
	r.rows(fmt.Sprintf("SELECT cairn.create_backup_schedule('s', '@every %s', %s, continuous => true%s)",
		recurrence, r.location, arguments))
	time.Sleep(archiveAge)
}

// mark returns the argument with which a restore gets the present state.
func (r backupRun) mark() string {
	time.Sleep(time.Millisecond)
	defer time.Sleep(time.Millisecond)
	return ", as_of => '" + r.rows("SELECT now()") + "'"
}

// restored restores t as old and returns the result of a query, or the SQLSTATE of the restore.
func (r backupRun) restored(arguments, query string) string {
	r.rows("DROP TABLE IF EXISTS old")
	var job int64
	err := r.conn.QueryRow(r.t.Context(), "SELECT cairn.restore("+r.location+
		", tables => '{t}', into_database => 'postgres', into_table => 'old'"+arguments+")").Scan(&job)
	if err == nil {
		_, err = r.conn.Exec(r.t.Context(), "SELECT cairn.await_job($1)", job)
	}
	if err != nil {
		return check.SQLState(err)
	}
	return r.rows(query)
}

func (r backupRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r backupRun) files(pattern string) []string {
	found, err := filepath.Glob(strings.Trim(r.location, "'") + "/" + pattern)
	r.must(err)
	return found
}

func (r backupRun) kinds() string {
	return r.rows("SELECT kind FROM cairn.list_backups(" + r.location + ")")
}

// expectCoverage compares the cluster's record with the location, and with whether each interval should be continuous.
func (r backupRun) expectCoverage(want string) {
	r.t.Helper()
	synctest.Wait()
	all, err := r.machine.Node().Catalog().BackupCoverage(r.t.Context())
	r.must(err)
	var got []bool
	for _, c := range all {
		got = append(got, c.Continuous)
		expect(r.t, "the bounds of an interval", r.rows(fmt.Sprintf(`SELECT count(*) FROM unnest((
			SELECT range_agg(tstzrange(start_time, end_time, '[]')) FROM cairn.list_backups('%s')
			WHERE kind <> 'gap')) i WHERE lower(i) = '%s' AND upper(i) - '%s' BETWEEN '0' AND '3s'`,
			c.Location, c.From.Time().Format(time.RFC3339Nano), c.To.Time().Format(time.RFC3339Nano))), "1")
	}
	expect(r.t, "the coverage", fmt.Sprint(got), want)
}

const sumOfOld = "SELECT sum(v) FROM old"

// TestArchiveStaysSmall follows an archive through idle time, consolidation, the next backup and retention.
func TestArchiveStaysSmall(t *testing.T) {
	tier.Integration(t)
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.archive("4m", ", tables => '{t}', retention => '1min', full_every => '6min'")
		expect(t, "the files of an idle archive", fmt.Sprint(len(r.files("archive/*/*/*"))), "1")
		var marks []string
		for range 85 {
			marks = append(marks, r.mark())
			r.rows("UPDATE t SET v = v + 1 WHERE k = 1")
			time.Sleep(2 * time.Second)
		}
		time.Sleep(archiveAge)
		segments := r.files("archive/*/*/2*")
		if len(segments) == 0 || len(segments) > 2*25 {
			t.Errorf("the segments were not consolidated: %v", segments)
		}
		for range 2 {
			for _, i := range []int{0, 30, 64, 84} {
				expect(t, "the restored sum", r.restored(marks[i], sumOfOld), fmt.Sprint(i))
			}
			time.Sleep(time.Minute)
		}
		expect(t, "the backups", r.kinds(), "full;incremental;archive")
		for _, file := range segments {
			if _, err := os.Stat(file); !os.IsNotExist(err) {
				t.Errorf("%s has outlived the backup that replaces it", file)
			}
		}
		time.Sleep(4 * time.Minute)
		expect(t, "the backups after retention", r.kinds(), "full;archive")
		expect(t, "an expired time", r.restored(marks[30], sumOfOld), "22023")
		expect(t, "the newest time", r.restored("", sumOfOld), "85")
		r.expectCoverage("[true]")
		r.rows("SELECT cairn.drop_backup_schedule('s')")
		time.Sleep(archiveAge)
		r.expectCoverage("[false]")
		expect(t, "the jobs", r.rows("SELECT count(*) FROM cairn.jobs WHERE kind = 'backup archive'"), "0")
	})
}

// TestArchiveOutage makes the storage fail, first briefly and then for longer than history is kept.
func TestArchiveOutage(t *testing.T) {
	tier.Integration(t)
	simulateBackups(t, func(t *testing.T, r backupRun) {
		r.rows("ALTER DATABASE postgres SET gc_ttl = '1min'")
		r.rows("ALTER TABLE t SPLIT AT VALUES (0), (5000)")
		r.archive("3m", ", tables => '{t}', keep_history => '1min'")
		const state = `SELECT archive_lag > '10s', archive_error IS NOT NULL, gap_start IS NOT NULL, gap_end IS NOT NULL
			FROM cairn.backup_schedules`
		path := strings.Trim(r.location, "'")
		outage := func(d time.Duration, want string) string {
			synctest.Wait()
			r.must(errors.Join(os.Rename(path, path+".away"), os.WriteFile(path, nil, 0o600)))
			r.rows("UPDATE t SET v = v + 1")
			at := r.mark()
			r.rows("UPDATE t SET v = v + 1")
			time.Sleep(d)
			expect(t, "the state during an outage", r.rows(state), want)
			synctest.Wait()
			r.must(errors.Join(os.Remove(path), os.Rename(path+".away", path)))
			time.Sleep(45 * time.Second)
			return at
		}
		kept := outage(90*time.Second, "t,t,f,f")
		expect(t, "the state after a short outage", r.rows(state), "f,f,f,f")
		lost := outage(15*time.Minute, "t,t,t,f")
		expect(t, "the state after a long outage", r.rows(state), "f,f,t,t")
		expect(t, "the backups", r.kinds(), "full;archive;gap;full;archive")
		r.expectCoverage("[false true]")
		expect(t, "a time in the short outage", r.restored(kept, sumOfOld), "3000")
		expect(t, "a time in the gap", r.restored(lost, sumOfOld), "22023")
		expect(t, "the newest time", r.restored("", sumOfOld), "12000")
	})
}

// TestArchiveDamage deletes and damages each file of an archive, and lets a running one repair itself.
func TestArchiveDamage(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		write := func() {
			r.rows("UPDATE t SET v = v + 1 WHERE k = 1")
			time.Sleep(archiveAge)
		}
		r.archive("1h", ", tables => '{t}'")
		write()
		r.must(os.Remove(r.files("archive/*/manifests/2*")[0]))
		time.Sleep(time.Minute)
		expect(t, "the backups after a repair", r.kinds(), "full;incremental;archive")
		write()
		write()
		r.rows("SELECT cairn.drop_backup_schedule('s')")
		time.Sleep(archiveAge)
		data := r.files("archive/*/data/*/*")
		expect(t, "the number of data files", fmt.Sprint(len(data)), "4")
		manifests := r.files("archive/*/manifests/*")
		for _, file := range append(data, manifests[len(manifests)-3:]...) {
			intact, err := os.ReadFile(file)
			r.must(err)
			for _, damage := range []func() error{
				func() error { return os.WriteFile(file, append([]byte{^intact[0]}, intact[1:]...), 0o600) },
				func() error { return os.Remove(file) },
			} {
				r.must(damage())
				expect(t, "a restore without "+file, r.restored("", sumOfOld), "XX001")
				expect(t, "the verification without "+file,
					r.rows("SELECT bool_or(status = 'damaged') FROM cairn.verify_backups("+r.location+")"), "t")
			}
			r.must(os.WriteFile(file, intact, 0o600))
		}
		expect(t, "the intact archive", r.restored("", sumOfOld), "3")
	})
}

// TestArchiveFollowsNames changes which objects are in the scope, and uses sequences in long transactions.
func TestArchiveFollowsNames(t *testing.T) {
	simulateBackups(t, func(t *testing.T, r backupRun) {
		in := func(database string, statements ...string) {
			config, err := r.machine.ClientConfig()
			r.must(err)
			config.Database = database
			conn, err := pgx.ConnectConfig(t.Context(), config)
			r.must(err)
			for _, statement := range statements {
				sqltest.Rows(t, conn, statement)
			}
			r.must(conn.Close(t.Context()))
			time.Sleep(archiveAge)
		}
		newest := func(what, want string) {
			t.Helper()
			expect(t, what, r.restored("",
				"SELECT sum(v), nextval(pg_get_serial_sequence('old', 'k')) > max(k) FROM old"), want+",t")
		}
		const columns = " (k serial PRIMARY KEY, v int)"
		in("postgres", "CREATE DATABASE a", "CREATE DATABASE b")
		in("a", "CREATE TABLE t"+columns, "CREATE TABLE u"+columns, "INSERT INTO t (v) VALUES (1)")
		in("b", "CREATE TABLE t"+columns, "INSERT INTO t (v) VALUES (100)")
		r.archive("1h", ", database => 'a', tables => '{t}'")
		in("a", "INSERT INTO t (v) VALUES (2), (3)", "INSERT INTO u (v) VALUES (10)", "CREATE TEMP TABLE t"+columns)
		newest("values that the stored counter was ahead of", "6")
		in("a", "ALTER TABLE t RENAME TO w; ALTER TABLE u RENAME TO t")
		newest("a renamed table", "10")
		expect(t, "a table that has left the scope",
			sqltest.Run(t, r.conn, r.start("restore("+r.location+", tables => '{w}', into_table => 'x')")), "42704")
		in("postgres", "ALTER DATABASE a RENAME TO c", "ALTER DATABASE b RENAME TO a")
		newest("a renamed database", "100")
		in("c", "DROP TABLE t", "ALTER TABLE w RENAME TO t", "INSERT INTO t (v) VALUES (4)")
		in("postgres", "DROP DATABASE a", "ALTER DATABASE c RENAME TO a")
		newest("a database that has returned", "10")
		in("a", "BEGIN", "DROP TABLE t", "CREATE TABLE t"+columns, "INSERT INTO t (v) SELECT generate_series(1, 100)",
			"SELECT pg_sleep(20)", "COMMIT")
		newest("a long transaction", "5050")
		in("a", "BEGIN", "INSERT INTO t (v) VALUES (900)", "PREPARE TRANSACTION 'p'", "INSERT INTO t (v) VALUES (50)")
		newest("a write after a prepared transaction", "5100")
		in("a", "COMMIT PREPARED 'p'")
		newest("a prepared transaction", "6000")
	})
}

// TestArchiveSurvivesItsNode kills the node that runs the archive again and again.
func TestArchiveSurvivesItsNode(t *testing.T) {
	tier.Integration(t)
	location := "'" + t.TempDir() + "'"
	synctest.Test(t, func(t *testing.T) {
		c, r := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1}), backupRun{t: t, location: location}
		connect := func() {
			m, _ := c.Serving()
			conn, err := workload.Connect(t.Context(), m)
			r.must(err)
			t.Cleanup(func() { _ = conn.Close(t.Context()) })
			r.conn = conn
		}
		c.Await("replication", func(ctx context.Context) bool { return c.IsReplicatedOn(ctx, c.Machines()) })
		connect()
		r.rows("CREATE TABLE t (k serial PRIMARY KEY)")
		r.archive("1h", "")
		var oldest time.Duration
		for range 5 {
			id := r.rows("SELECT node FROM cairn.jobs WHERE kind = 'backup archive'")
			i := slices.IndexFunc(c.Machines(), func(m *cluster.Machine) bool { return fmt.Sprint(m.ID()) == id })
			c.Machines()[i].Kill()
			connect()
			for range 40 {
				var lag time.Duration
				r.must(r.conn.QueryRow(t.Context(), "SELECT archive_lag FROM cairn.backup_schedules").Scan(&lag))
				r.rows("INSERT INTO t DEFAULT VALUES")
				oldest = max(oldest, lag)
				time.Sleep(250 * time.Millisecond)
			}
			c.Heal()
			c.Await("the restarted node", c.IsCaughtUp)
			c.Sleep(2 * time.Second)
		}
		t.Log("the archive was at most", oldest, "old")
		if oldest > archiveAge {
			t.Fail()
		}
	})
}
