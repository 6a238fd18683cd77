//go:build integration

// Package backup tests backups and restores with real nodes. test/sql/dump also restores a backup of every kind of
// object.
package backup

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// session is a connection, with a location that its statements name as @.
type session struct {
	t        *testing.T
	node     *cluster.Node
	conn     *pgx.Conn
	location string
}

func newSession(t *testing.T, node *cluster.Node) session {
	return session{t, node, node.Connect(t), t.TempDir()}
}

func startNode(t *testing.T) session { return newSession(t, cluster.StartSingle(t, t.TempDir())) }

// in returns a session in another database.
func (s session) in(database string) session {
	s.t.Helper()
	conn, err := pgx.Connect(s.t.Context(), s.node.URL()+"&dbname="+database)
	if err != nil {
		s.t.Fatal(err)
	}
	s.conn = conn
	return s
}

func (s session) expand(text string) string {
	return strings.ReplaceAll(text, "'@'", "'"+s.location+"'")
}

func (s session) rows(text string) string {
	s.t.Helper()
	return sqltest.Rows(s.t, s.conn, s.expand(text))
}

func (s session) script(lines string) {
	s.t.Helper()
	sqltest.Script(s.t, s.conn, s.expand(lines))
}

// try starts a job with a function of the cairn schema, and waits for it.
func (s session) try(call string) (result string, _ error) {
	var id int64
	if err := s.conn.QueryRow(s.t.Context(), "SELECT cairn."+s.expand(call)).Scan(&id); err != nil {
		return "", err
	}
	err := s.conn.QueryRow(s.t.Context(), "SELECT cairn.await_job($1)", id).Scan(&result)
	return result, err
}

// job is like try. want is the SQLSTATE of the expected error, or else a part of the expected result.
func (s session) job(call, want string) {
	s.t.Helper()
	result, err := s.try(call)
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == want {
		return
	}
	if err != nil || !strings.Contains(result, want) {
		s.t.Fatalf("%s: got %q and error %v, want %s", call, result, err, want)
	}
}

// await polls a condition.
func (s session) await(condition string) {
	s.t.Helper()
	if !wait.Poll(func() bool { return s.rows("SELECT "+condition) == "t" }) {
		s.t.Fatalf("timed out waiting for %s; jobs: %s", condition, s.rows("TABLE cairn.jobs"))
	}
}

func TestPointInTime(t *testing.T) {
	t.Parallel()
	admin := startNode(t)
	admin.rows("CREATE DATABASE shop")
	s := admin.in("shop")
	s.rows("CREATE TABLE t (k serial PRIMARY KEY, v text); INSERT INTO t (v) SELECT i FROM generate_series(1, 3000) i")
	s.job("backup('@', 'shop', mode => 'incremental')", "55000")
	s.job("backup('@', 'shop')", "full backup")
	const state = `SELECT count(*), md5(string_agg(t::text, '' ORDER BY k)),
		(SELECT string_agg(indexname, ' ' ORDER BY indexname) FROM pg_indexes WHERE tablename = 't') FROM t`
	states := map[string]string{}
	for i, change := range []string{
		"DELETE FROM t WHERE k % 3 = 0",
		"CREATE INDEX CONCURRENTLY ON t (v)",
		// The versions of one key fill several pages.
		`DO $$ BEGIN FOR i IN 1..40 LOOP UPDATE t SET v = repeat(i::text, 900) WHERE k = 1; COMMIT; END LOOP; END $$`,
		"ALTER TABLE t ALTER k TYPE bigint, ADD w text",
		`DO $$ BEGIN FOR i IN 1..40 LOOP UPDATE t SET w = repeat(i::text, 9000) WHERE k = 2; COMMIT; END LOOP; END $$`,
		"UPDATE t SET w = repeat('x', 200000) WHERE k = 2",
		"TRUNCATE t; INSERT INTO t (v) VALUES ('new')",
		"DROP TABLE t; CREATE TABLE t (k serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES",
	} {
		s.rows(change)
		states[s.rows("SELECT clock_timestamp()")] = s.rows(state)
		if mode := map[int]string{1: "incremental", 3: "full", 6: "incremental"}[i]; mode != "" {
			s.job("backup('@', 'shop', mode => '"+mode+"')", mode)
		}
	}
	admin.rows("DROP DATABASE shop WITH (FORCE)")
	admin.job("backup('@', 'shop')", "Earlier times can be restored")
	admin.job("restore('@')", "3D000")
	admin.job("restore('@', as_of => now())", "22023")
	admin.job("restore('@', as_of => '2020-01-01')", "22023")
	for at, want := range states {
		admin.job("restore('@', as_of => '"+at+"')", "restored database shop")
		s := admin.in("shop")
		if got := s.rows(state); got != want {
			t.Errorf("as of %s: got %s, want %s", at, got, want)
		}
		s.script(`SELECT * FROM cairn.check() -> ()
			SELECT nextval('t_k_seq') > max(k) FROM t -> (t)`)
		admin.rows("DROP DATABASE shop WITH (FORCE)")
	}
}

func TestOpenTransactionsDoNotBlock(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows("CREATE TABLE t (k int PRIMARY KEY, v text); CREATE TABLE altered (k int)")
	s.job("backup('@', 'postgres')", "full")
	open := s.in("postgres")
	open.rows(`BEGIN; ALTER TABLE altered ADD v int; CREATE TEMP TABLE scratch (k int);
		INSERT INTO t SELECT i, repeat('x', 10000) FROM generate_series(1, 1000) i; SELECT count(*) FROM t`)
	s.job("backup('@', 'postgres')", "incremental")
	s.job("restore('@', into_database => 'before')", "restored")
	open.rows("COMMIT")
	s.job("backup('@', 'postgres')", "incremental")
	s.job("restore('@', into_database => 'after')", "restored")
	s.in("before").script("SELECT count(*) FROM t -> (0)\nSELECT v FROM altered -> 42703")
	s.in("after").script(`SELECT count(*) FROM t -> (1000)
		SELECT v FROM altered -> SELECT 0
		SELECT count(*) FROM pg_class WHERE relname = 'scratch' -> (0)`)
}

func TestTables(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows(`CREATE EXTENSION citext; CREATE SCHEMA old; CREATE TYPE mood AS ENUM ('sad', 'fine');
		CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE SEQUENCE tickets;
		CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * $1; END';
		CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.name = ''Stamped''; RETURN NEW; END';
		CREATE TABLE users (id int PRIMARY KEY); INSERT INTO users VALUES (1);
		CREATE TABLE orders (id serial PRIMARY KEY, u int REFERENCES users, m mood[] DEFAULT '{fine}',
			n positive DEFAULT nextval('tickets'), name citext, home regclass);
		CREATE INDEX by_twice ON orders (twice(id));
		CREATE TRIGGER stamp BEFORE INSERT ON orders FOR EACH ROW WHEN (NEW.u = 1) EXECUTE FUNCTION stamp();
		CREATE POLICY own ON orders USING (u = 1); CREATE VIEW recent AS TABLE orders;
		INSERT INTO orders (u, home) VALUES (1, 'orders');
		CREATE TABLE events (k int PRIMARY KEY) PARTITION BY LIST (k);
		CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1); INSERT INTO events VALUES (1)`)
	s.job("backup('@', tables => '{missing}')", "42P01")
	s.job("backup('@', tables => '{orders,events}')", "full")
	s.job("backup('@')", "55000")
	s.job("restore('@', tables => '{users}', into_table => 'u')", "42704")
	s.job("restore('@', tables => '{events}')", "42P07")
	s.job("restore('@', tables => '{events_1}', into_table => 'e')", "not attached")
	s.script("INSERT INTO e VALUES (2) -> INSERT 0 1\nALTER TABLE e DROP k -> ALTER TABLE")
	s.rows("ALTER TYPE mood ADD VALUE 'glad'")
	const orders = "restore('@', tables => '{orders}', skip_foreign_keys => true"
	s.rows("CREATE ROLE intruder; ALTER FUNCTION stamp OWNER TO intruder")
	s.job(orders+", into_table => 'copy')", "55000")
	s.rows("ALTER FUNCTION stamp OWNER TO postgres")
	s.job(orders+", into_table => 'copy')", `"orders_u_fkey"`)
	s.job("restore('@', tables => '{events}', into_table => 'old.events')", "restored")
	s.script(`DROP TABLE orders, events CASCADE -> DROP TABLE
		INSERT INTO copy (u) VALUES (1) -> INSERT 0 1
		SELECT id, m, n, home FROM copy WHERE name = 'STAMPED' -> (1,{fine},1,copy;2,{fine},2,NULL)
		SELECT qual FROM pg_policies -> ((u = 1))
		SELECT tableoid::regclass FROM old.events -> (old.events_1)
		SELECT * FROM cairn.check() -> ()
		DROP TYPE mood -> 2BP01
		DROP FUNCTION stamp -> 2BP01
		DROP SEQUENCE tickets -> 2BP01
		CREATE OR REPLACE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN 3 * $1 -> CREATE FUNCTION
		CREATE DATABASE other -> CREATE DATABASE`)
	s.job(orders+")", "55000")
	s.job(orders+", into_database => 'other')", "restored")
	s.in("other").script(`INSERT INTO orders (u) VALUES (1) RETURNING id, n, name = 'STAMPED' -> (2,2,t)
		SELECT * FROM cairn.check() -> ()
		SELECT count(*) FROM pg_extension WHERE extname = 'citext' -> (1)
		DROP SCHEMA public CASCADE -> DROP SCHEMA`)
}

func TestNamesBetweenBackups(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows("CREATE TABLE t (k int); CREATE TABLE other AS SELECT 7 AS k")
	s.job("backup('@', tables => '{t}')", "full")
	s.rows("DROP TABLE t; ALTER TABLE other RENAME TO t; CREATE TABLE c () INHERITS (t); INSERT INTO c VALUES (8)")
	at := s.rows("SELECT clock_timestamp()")
	s.rows("DROP TABLE t CASCADE; CREATE TABLE t (k int)")
	s.job("backup('@', tables => '{t}')", "incremental")
	s.job("restore('@', into_table => 'old', as_of => '"+at+"')", "restored")
	s.script("SELECT sum(k) FROM old -> (15)")

	s.location = t.TempDir() // Only one of two rival first backups may succeed.
	s.rows("SELECT cairn.backup('@'), cairn.backup('@', 'postgres')")
	s.await("NOT EXISTS (SELECT FROM cairn.jobs WHERE finished IS NULL AND kind = 'backup')")
	s.script("SELECT status FROM cairn.list_backups('@') -> (complete)")
}

// TestCommandsIgnorePlantedObjects checks that the commands run no code that the owner of a database has planted.
func TestCommandsIgnorePlantedObjects(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows(`CREATE SEQUENCE calls; CREATE TABLE t (k int PRIMARY KEY); CREATE SCHEMA cairn;
		CREATE VIEW cairn.jobs AS SELECT * FROM pg_cairn.jobs WHERE nextval('calls') > 0;
		ALTER DATABASE postgres SET search_path = public, pg_catalog`)
	for _, pair := range [][]any{{"oid", "regclass"}, {"oid", "oid"}, {"int8", "int8"}, {`"char"`, `"char"`}} {
		s.rows(fmt.Sprintf(`CREATE FUNCTION trap(%[1]s, %[2]s) RETURNS bool RETURN nextval('calls') > 0;
			CREATE OPERATOR = (LEFTARG = %[1]s, RIGHTARG = %[2]s, FUNCTION = trap)`, pair...))
	}
	for _, arguments := range [][]string{
		{"export", s.location, "--table=t"}, {"job", "list"}, {"check", "t"},
		{"sql", "-c", `\d t`}, {"sql", "-c", `\d`},
	} {
		out, err := exec.Command(cluster.Binary(t), append(arguments, "--url="+s.node.URL())...).CombinedOutput()
		if err != nil || s.rows("SELECT is_called FROM calls") != "f" {
			t.Fatalf("%s has failed or has run planted code: %v\n%s", arguments, err, out)
		}
	}
}

func TestRolesInAnotherCluster(t *testing.T) {
	t.Parallel()
	from, to := startNode(t), startNode(t)
	to.location = from.location
	from.rows(`CREATE ROLE owner LOGIN SUPERUSER PASSWORD 'secret'; CREATE ROLE artist; CREATE ROLE unrelated;
		ALTER ROLE owner IN DATABASE postgres SET work_mem = '7MB';
		CREATE TABLE t (k int); ALTER TABLE t OWNER TO owner;
		SELECT lo_from_bytea(7, 'x'); ALTER LARGE OBJECT 7 OWNER TO artist`)
	from.job("backup('@')", "full")
	to.rows("CREATE ROLE guest; GRANT pg_monitor, pg_read_server_files TO guest")
	to.job("restore('@', 'postgres')", `Role "artist" did not exist`)
	to.job("restore('@', 'postgres')", "42P04")
	to.job("restore('@')", "55000")
	to.script(`SELECT rolname, rolcanlogin OR rolsuper FROM pg_roles WHERE oid > 16384 ORDER BY 1 -> (artist,f;owner,f)
		SELECT lomowner::regrole, lo_get(7) FROM pg_largeobject_metadata -> (artist,\x78)
		SELECT setconfig FROM pg_db_role_setting -> ({work_mem=7MB})
		SELECT cairn.backup('@', passphrase => '') -> 22023
		SELECT cairn.backup(NULL) -> 22004
		SELECT cairn.await_job(cairn.backup('@')) -> 42704
		SET default_transaction_read_only = on -> SET
		SELECT cairn.backup('@') -> 25006
		SET ROLE guest -> SET
		SELECT status FROM cairn.jobs WHERE username IS NOT NULL -> (succeeded;failed;failed)
		SELECT cairn.backup('@') -> 42501
		SELECT cairn.restore('@') -> 42501
		SELECT cairn.list_backups('@') -> 42501
		SELECT cairn.cancel_job(1) -> 42501`)
}

// TestDamage flips a bit in each file of a chain, truncates it and deletes it.
func TestDamage(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows("CREATE TABLE t AS SELECT i, md5(i::text) FROM generate_series(1, 1000) i")
	s.job("backup('@', 'postgres')", "full")
	s.rows("DELETE FROM t WHERE i < 100")
	s.job("backup('@', 'postgres')", "incremental")
	restore := fmt.Sprintf("restore('@', into_database => 'copy', as_of => '%s')",
		s.rows("SELECT max(end_time) FROM cairn.list_backups('@')"))
	manifests, _ := filepath.Glob(s.location + "/manifests/*")
	files, _ := filepath.Glob(s.location + "/data/*/*")
	if len(manifests) != 2 || len(files) != 6 {
		t.Fatalf("unexpected files: %v %v", manifests, files)
	}
	random := rand.New(rand.NewPCG(tier.Seed(t), 0))
	restored := 0
	for _, file := range append(files, manifests...) {
		intact, err := os.ReadFile(file)
		must(t, err)
		flipped := []byte(string(intact))
		flipped[random.IntN(len(flipped))] ^= 1
		for _, content := range [][]byte{flipped, intact[:len(intact)-1], nil} {
			if must(t, os.Remove(file)); content != nil {
				must(t, os.WriteFile(file, content, 0o600))
			}
			s.script("SELECT bool_or(status <> 'complete') FROM cairn.verify_backups('@') -> (t)")
			if _, err := s.try(restore); err == nil {
				restored++
				s.in("copy").script("SELECT count(*) FROM t -> (901)")
				s.rows("DROP DATABASE copy WITH (FORCE)")
			}
			s.script("DROP DATABASE copy -> 3D000")
		}
		must(t, os.WriteFile(file, intact, 0o600))
	}
	if restored != 1 { // A restore does not read the catalog of the full backup, so it misses the bit flipped there.
		t.Errorf("%d damaged chains were restored", restored)
	}
	s.job(restore, "restored")
	must(t, os.WriteFile(manifests[1], []byte(`{"format": 2}`), 0o600))
	s.job("restore('@')", "0A000")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestSchedule(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.script(`SELECT cairn.create_backup_schedule('s', '0 0 30 2 *', '@') -> 22023
		SELECT cairn.create_backup_schedule('s', '@daily', '@', retention => '-1h') -> 22023
		SELECT cairn.create_backup_schedule('s', '@every 1s', '@', retention => '1s') -> SELECT 1
		SELECT cairn.create_backup_schedule('s', '@daily', '@') -> 42710`)
	s.await("last_success IS NOT NULL FROM cairn.backup_schedules")
	first := s.rows("SELECT min(id) FROM cairn.list_backups('@')")
	s.await("min(id) > '" + first + "' FROM cairn.list_backups('@')")
	s.script("SELECT cairn.drop_backup_schedule('s') -> SELECT 1\nSELECT cairn.drop_backup_schedule('s') -> 42704")
	s.await("NOT EXISTS (SELECT FROM cairn.jobs WHERE finished IS NULL AND kind LIKE 'backup%')")
	s.script("SELECT DISTINCT status FROM cairn.verify_backups('@') -> (complete)")
}

// TestIncrementalViews restores views with and without their tables.
func TestIncrementalViews(t *testing.T) {
	t.Parallel()
	s := startNode(t)
	s.rows(`CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10), (2, 20);
		CREATE MATERIALIZED VIEW total WITH (incremental) AS SELECT sum(v), max(v) FROM t`)
	s.rows("CREATE DATABASE other")
	s.job("backup('@', database => 'postgres')", "full")
	s.job("restore('@', tables => '{t,total}', into_database => 'other')", "restored")
	s.in("other").script("DELETE FROM t WHERE k = 2; TABLE total -> (10,10)")
	s.job("restore('@', tables => '{t}', into_table => 'copy')", "restored")
	s.script(`DELETE FROM copy; ALTER TABLE copy ENABLE ROW LEVEL SECURITY; TABLE total -> (30,20)
		INSERT INTO t VALUES (3, 30) -> INSERT 0 1`)
	s.job("restore('@', tables => '{total}', into_table => 'again')", "must be refreshed")
	s.script(`TABLE again -> 55000
		REFRESH MATERIALIZED VIEW again; DELETE FROM t WHERE k = 1; TABLE again -> (50,30)`)
}
