//go:build integration

package backup

import (
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

// command runs the binary against the session's node, and returns its output.
func (s session) command(arguments ...string) string {
	s.t.Helper()
	target := "--url=" + s.node.URL()
	if arguments[0] == "setting" {
		arguments, target = append(arguments, "--insecure"), "--host="+s.node.RPC
	}
	out, err := exec.Command(cluster.Binary(s.t), append(arguments, target)...).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", arguments, err, out)
	}
	return strings.TrimSpace(string(out))
}

// awaitArchive waits until the archive has reached the present.
func (s session) awaitArchive() {
	s.t.Helper()
	s.await("max(archived_until) > '" + s.rows("SELECT now()") + "' FROM cairn.backup_schedules")
}

// TestClusterContents restores roles, extensions, settings, schedules and feeds, from a backup and from its archive.
func TestClusterContents(t *testing.T) {
	t.Parallel()
	from, to, sink := startNode(t), startNode(t), t.TempDir()
	from.rows("CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
	ended := from.rows("SELECT cairn.create_changefeed('" + t.TempDir() + "')")
	from.command("setting", "set", "scrub_rate", "7MiB/s")
	from.rows("SELECT cairn.create_backup_schedule('s', '@every 1h', '@', passphrase => 'secret', continuous => true)")
	from.script("SELECT cairn.create_backup_schedule('rival', '@daily', '@', passphrase => 'secret') -> 55000")
	from.await("last_success IS NOT NULL FROM cairn.backup_schedules")
	from.rows("SELECT cairn.cancel_job(" + ended + ")")
	from.rows("SELECT cairn.create_changefeed('" + t.TempDir() + "', '{t}', filter => 'k > 1')")
	from.command("setting", "set", "snapshot_rate", "9MiB/s")
	from.command("extension", "install", "../extension/testdata/units")
	from.rows("CREATE ROLE late LOGIN; CREATE EXTENSION citext; SELECT lo_from_bytea(7, 'x')")
	from.awaitArchive()

	to.location = from.location
	to.rows("CREATE TABLE renumbers (); DROP TABLE renumbers")
	to.command("setting", "set", "scrub_rate", "8MiB/s")
	to.job("restore('@', passphrase => 'secret')", `Backup schedule "s" is paused`)
	settings := to.command("setting", "ls")
	if !regexp.MustCompile(`(?s)scrub_rate\W+8MiB.*snapshot_rate\W+9MiB`).MatchString(settings) {
		t.Errorf("wrong settings:\n%s", settings)
	}
	to.script(`SELECT rolcanlogin, 'a'::citext = 'A', lo_get(7) FROM pg_roles WHERE rolname = 'late' -> (t,t,\x78)
		SELECT count(*) FROM pg_available_extensions WHERE name = 'units' -> (1)
		SELECT paused, continuous, encrypted, archive_lag FROM cairn.backup_schedules -> (t,t,t,NULL)
		SELECT status FROM cairn.changefeeds -> (paused)
		SELECT cairn.resume_job(job_id) FROM cairn.changefeeds -> SELECT 1
		SELECT cairn.backup('@', passphrase => 'secret') -> 55000
		SELECT cairn.resume_backup_schedule('s', '@', 'secret') -> 55000`)
	to.await("status = 'paused' AND problem LIKE '%restart_changefeed%' FROM cairn.changefeeds")
	to.location = t.TempDir()
	to.script("SELECT cairn.resume_backup_schedule('s', '@') -> 22023")
	passphrase := filepath.Join(t.TempDir(), "passphrase")
	must(t, os.WriteFile(passphrase, []byte("new"), 0o600))
	to.command("backup", "schedule", "resume", "s", to.location, "--passphrase-file="+passphrase)
	feed := to.command("changefeed", "restart", to.rows("SELECT job_id FROM cairn.changefeeds"), sink)
	to.await("bool_and(job_id = " + feed + " AND resolved IS NOT NULL) FROM cairn.changefeeds")
	to.await("archived_until IS NOT NULL FROM cairn.backup_schedules")
	sent, _ := exec.Command("grep", "-rhoE", `"k": ?[0-9]+`, sink).Output()
	if !strings.Contains(string(sent), "2") || strings.Contains(string(sent), "1") {
		t.Errorf("the restarted feed has sent %q", sent)
	}
}

// TestRestoreOutlivesItsSegments lets a backup replace the segments that a restore has chosen.
func TestRestoreOutlivesItsSegments(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.location, _ = startFakeS3(t)
	const schedule = "SELECT cairn.create_backup_schedule('s', '@every 1h', '@', 'postgres', continuous => true)"
	s.rows(schedule)
	s.await("last_success IS NOT NULL FROM cairn.backup_schedules")
	s.rows("CREATE TABLE t AS SELECT 1 AS k")
	s.awaitArchive()
	s.rows("SELECT cairn.drop_backup_schedule('s'); UPDATE t SET k = 2")
	location, err := url.Parse(s.location)
	must(t, err)
	storage, err := url.Parse(location.Query().Get("endpoint"))
	must(t, err)
	gated, g := serveGated(t, httputil.NewSingleHostReverseProxy(storage))
	var id string
	g.during(func() { id = s.rows("SELECT cairn.restore('" + gated + "', into_database => 'copy')") }, func() {
		s.rows(schedule)
		s.await("last_success IS NOT NULL FROM cairn.backup_schedules")
	})
	s.rows("SELECT cairn.await_job(" + id + ")")
	s.in("copy").script("TABLE t -> (1)")
}

func TestForeignKeysToExistingTables(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows(`CREATE TABLE parent (id int PRIMARY KEY) PARTITION BY LIST (id);
		CREATE TABLE parent_1 PARTITION OF parent DEFAULT; INSERT INTO parent VALUES (1), (2);
		CREATE TABLE child (p int CONSTRAINT up REFERENCES parent ON DELETE CASCADE DEFERRABLE);
		COMMENT ON CONSTRAINT up ON child IS 'kept'; INSERT INTO child VALUES (1), (2);
		CREATE TABLE parts (p int REFERENCES parent) PARTITION BY LIST (p);
		CREATE TABLE parts_1 PARTITION OF parts DEFAULT; INSERT INTO parts VALUES (2)`)
	s.job("backup('@', 'postgres')", "full")
	s.rows("DROP TABLE child, parts; DELETE FROM parent WHERE id = 2")
	for _, table := range []string{"child", "parts", "parts_1"} {
		s.job("restore('@', tables => '{"+table+"}')", "23503")
	}
	s.rows("INSERT INTO parent VALUES (2); ALTER TABLE parent RENAME id TO k; ALTER TABLE parent RENAME TO renamed")
	s.job("restore('@', tables => '{child,parts}')", "restored")
	s.script(`SELECT condeferrable, obj_description(oid) FROM pg_constraint WHERE conname = 'up' -> (t,kept)
		INSERT INTO child VALUES (3) -> 23503
		INSERT INTO parts_1 VALUES (3) -> 23503
		DELETE FROM parent_1 WHERE k = 2 -> 23503
		DELETE FROM renamed WHERE k = 1; TABLE child -> (2)
		SELECT * FROM cairn.check() -> ()
		DROP TABLE child, parts, renamed -> DROP TABLE`)
	const child = "restore('@', tables => '{child}')"
	s.job(child, "42830")
	s.rows(`CREATE TABLE parent (id int UNIQUE); INSERT INTO parent VALUES (1), (2);
		CREATE ROLE intruder; ALTER TABLE parent OWNER TO intruder`)
	s.job(child, "55000")
	s.rows("ALTER TABLE parent OWNER TO postgres")
	s.job(child, "restored")
	s.script("DELETE FROM parent; TABLE child -> ()")
}
