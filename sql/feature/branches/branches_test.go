//go:build integration

package branches_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// fixture is a node with the database shop, which belongs to the role alice.
type fixture struct {
	*testing.T
	node *sqltest.Node
	// past replaces @ in scripts.
	past string
}

func start(t *testing.T) *fixture {
	f := &fixture{T: t, node: sqltest.Start(t)}
	rules := func() hba.Rules { return hba.Insecure }
	f.node.Listen(t, pgwire.NewServer(pgwire.Config{SQL: f.node.SQL, Rules: rules, Logger: sqltest.Logger()}))
	f.run("postgres", "postgres", `CREATE ROLE alice LOGIN CREATEDB; CREATE ROLE bob LOGIN CREATEDB
		CREATE DATABASE shop OWNER alice`)
	return f
}

func (f *fixture) connect(user, database string) *pgx.Conn {
	return f.node.Connect(f, "&user="+user+"&dbname="+database)
}

// run runs a script as sqltest.Script does, in a new session. A line without an expected outcome must succeed.
func (f *fixture) run(user, database, script string) {
	f.Helper()
	c := f.connect(user, database)
	defer c.Close(f.Context())
	for line := range strings.Lines(strings.ReplaceAll(script, "@", f.past)) {
		if strings.Contains(line, " -> ") {
			sqltest.Script(f.T, c, line)
		} else {
			sqltest.Rows(f, c, line)
		}
	}
}

// mark makes the present the time that @ stands for.
func (f *fixture) mark() {
	now := f.node.DB.Clock().Now()
	f.past = fmt.Sprintf("'%d.%010d'", now.WallTime, now.Logical)
}

// ballast makes a database too large to be copied through a transaction.
const ballast = "CREATE TABLE ballast AS SELECT i, repeat('x', 30000) AS b FROM generate_series(1, 50) i"

func TestArguments(t *testing.T) {
	f := start(t)
	f.run("alice", "shop", `SELECT cairn.create_branch('shop', 'shop') -> 42P04
		SELECT cairn.preview_branch('shop', 'shop') -> 42P04
		SELECT cairn.create_branch('b', 'missing') -> 3D000
		SELECT cairn.create_branch('', 'shop') -> 22023
		SELECT cairn.create_branch(repeat('b', 64), 'shop') -> 42622
		SELECT cairn.create_branch('b', 'shop', now() + interval '1h') -> 22023
		SELECT cairn.create_branch('b', 'shop', '1960-01-01') -> 22023
		SELECT cairn.create_branch('b', 'shop', '-1h') -> 3D000
		SELECT cairn.create_branch('b', 'shop', 'soon') -> 22007
		SELECT cairn.create_branch('b', 'shop', NULL::timestamptz) -> 22004
		SELECT 1; SELECT cairn.create_branch('b', 'shop') -> 25001
		DO $$ BEGIN PERFORM cairn.create_branch('b', 'shop'); END $$ -> 25001
		SELECT cairn.create_branch('b', 'shop') FROM generate_series(1, 2) -> 42P04
		SELECT cairn.create_branch('b', 'shop', now())
		CREATE DATABASE plain TEMPLATE b
		SELECT name, parent, owner, as_of <= created FROM cairn.branches -> (b,shop,alice,t)
		SET default_transaction_read_only = on
		SELECT cairn.create_branch('c', 'shop') -> 25006`)
}

func TestDroppedDatabase(t *testing.T) {
	for _, more := range []string{"SELECT", ballast} {
		f := start(t)
		f.run("alice", "shop", more+`
			CREATE EXTENSION citext; CREATE EXTENSION unaccent; CREATE EXTENSION tablefunc
			CREATE TYPE mood AS ENUM ('ok'); CREATE TYPE span AS RANGE (subtype = float8)
			CREATE CAST (mood AS int) WITH INOUT; CREATE AGGREGATE total (int) (sfunc = int4pl, stype = int)
			CREATE FUNCTION twice(int) RETURNS int IMMUTABLE SECURITY DEFINER RETURN 2 * $1
			CREATE TABLE t (id serial PRIMARY KEY, r regclass, m mood, c citext); CREATE INDEX ON t (twice(id))
			CREATE TABLE near (k int PRIMARY KEY, v int, UNIQUE (k, v)) WITH (colocate_by = k)
			INSERT INTO t (r, m) VALUES ('t', 'ok'), ('near', 'ok'); INSERT INTO near VALUES (1, 2)
			CREATE VIEW v AS TABLE t; SELECT lo_from_bytea(7, 'large')
			CREATE SEQUENCE unused; CREATE SEQUENCE down INCREMENT -1; SELECT setval('down', -50)`)
		f.mark()
		f.run("alice", "shop", "TRUNCATE t RESTART IDENTITY; DROP TABLE near; SELECT setval('down', -1), lo_unlink(7)")
		f.run("alice", "postgres", `ALTER DATABASE shop RENAME TO store
			SELECT cairn.create_branch('renamed', 'store', @)
			DROP DATABASE store
			SELECT object FROM cairn.preview_branch('b', 'shop', @) WHERE bytes < 99999 -> (public.t;public.near;NULL)
			SET default_transaction_isolation = 'read committed'
			SELECT cairn.create_branch('dropped', 'shop', @)
			SET default_transaction_isolation = 'repeatable read'
			CREATE DATABASE copied TEMPLATE dropped`)
		f.run("bob", "postgres", "SELECT cairn.create_branch('b', 'shop', @) -> 42501")
		for _, name := range []string{"renamed", "dropped", "copied"} {
			f.run("alice", name, `SELECT id, r, m FROM v ORDER BY id -> (1,t,ok;2,near,ok)
				SELECT k, v, encode(lo_get(7), 'escape') FROM near -> (1,2,large)
				SELECT nextval('t_id_seq') > 2, nextval('unused'), nextval('down') -> (t,1,-51)
				SELECT count(*) FROM cairn.check() -> (0)`)
		}
	}
}

func TestParentInUse(t *testing.T) {
	f := start(t)
	client := f.connect("alice", "shop")
	sqltest.Rows(t, client, ballast+`; CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES;
		CREATE TEMP TABLE child () INHERITS (t)`)
	sqltest.Rows(t, client, "BEGIN; DELETE FROM t; ALTER TABLE ballast ADD extra int; UPDATE ballast SET i = 0")
	f.run("alice", "postgres", "SELECT cairn.create_branch('b', 'shop')")
	sqltest.Script(t, client, "COMMIT -> COMMIT")
	f.run("alice", "b", `INSERT INTO t DEFAULT VALUES
		TABLE t -> (1;2)
		SELECT sum(i), sum(length(b)) FROM ballast -> (1275,1500000)`)
	sqltest.Script(t, client, "TABLE t -> ()")
}

func TestBackgroundWorkIsOff(t *testing.T) {
	f := start(t)
	f.run("postgres", "shop", `CREATE EXTENSION pg_cron; SELECT cron.schedule('0 0 1 1 *', 'SELECT')
		CREATE SUBSCRIPTION s CONNECTION 'password=secret' PUBLICATION p WITH (connect = false)
		ALTER DATABASE shop SET search_path = public; ALTER DATABASE shop SET work_mem = '9MB'`)
	f.run("alice", "shop", "CREATE TABLE t (at timestamptz) WITH (ttl = '1h', ttl_column = at)")
	f.mark()
	f.run("alice", "shop", `SELECT cairn.create_branch('b', 'shop', @)
		SELECT kind FROM cairn.preview_branch('c', 'shop') WHERE action = 'disable' -> (cron jobs;row TTL job)`)
	f.run("postgres", "b", `SELECT (SELECT count(*) FROM cron.job), count(*) FROM cron.home -> (1,0)
		SELECT object FROM cairn.preview_branch('c', 'shop') WHERE action = 'omit' AND object > '' -> (search_path;s)
		SELECT count(*) FROM pg_subscription -> (1)
		SELECT current_setting('search_path'), current_setting('work_mem') -> (public,9MB)
		SELECT 'ttl_job_enabled=false' = ANY (reloptions) FROM pg_class WHERE relname = 't' -> (t)`)
}

func TestRolesKeepTheirIdentity(t *testing.T) {
	f := start(t)
	f.run("postgres", "shop", `CREATE ROLE gone; CREATE TABLE theirs (); ALTER TABLE theirs OWNER TO gone
		CREATE TABLE t (); GRANT SELECT ON t, theirs TO gone, bob; CREATE POLICY p ON t TO gone USING (true)
		SELECT lo_create(7); ALTER LARGE OBJECT 7 OWNER TO gone`)
	f.mark()
	f.run("postgres", "shop", `DROP OWNED BY gone; DROP ROLE gone; CREATE ROLE gone
		ALTER ROLE bob RENAME TO robert; CREATE ROLE bob
		SELECT cairn.create_branch('b', 'shop', @)`)
	f.run("postgres", "b", `SELECT tableowner FROM pg_tables WHERE tablename = 'theirs' -> (pg_database_owner)
		SELECT lomowner::regrole FROM pg_largeobject_metadata -> (pg_database_owner)
		SELECT has_table_privilege(r, 't', 'SELECT') FROM unnest('{gone,bob,robert}'::name[]) r -> (f;f;t)
		SELECT has_table_privilege('robert', 'theirs', 'SELECT'), count(*) FROM pg_policy -> (t,0)
		SELECT has_database_privilege('alice', 'b', 'CONNECT') -> (f)`)
}

func TestPresentKeepsPrivileges(t *testing.T) {
	f := start(t)
	f.run("postgres", "shop", `CREATE TABLE secret AS SELECT 1 AS n; CREATE TABLE part AS SELECT generate_series(1, 3) n
		ALTER TABLE part ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON part USING (n = 2); GRANT SELECT ON part TO alice
		SELECT lo_create(7); ANALYZE`)
	f.run("bob", "shop", `SELECT cairn.create_branch('b', 'shop') -> 42501
		SELECT cairn.preview_branch('b', 'shop') -> 42501`)
	f.run("alice", "shop", "SELECT cairn.create_branch('b', 'shop')")
	f.run("alice", "b", `TABLE secret -> 42501
		TABLE part -> (2)
		SELECT lo_get(7) -> 42501
		SELECT count(*) FROM pg_stats WHERE schemaname = 'public' -> (0)`)
	f.run("postgres", "shop", "ALTER ROLE alice NOCREATEDB")
	f.run("alice", "shop", "SELECT cairn.create_branch('c', 'b') -> 42501")
}

func TestRewriteRunsAsOwner(t *testing.T) {
	f := start(t)
	f.run("alice", "shop", "CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS "+
		`$$ BEGIN ASSERT current_user = 'alice'; RETURN 1; END $$
		CREATE DOMAIN d AS int CHECK (f(VALUE) = 1)
		CREATE TABLE t (r regclass, n d CHECK (f(n) = 1), g int GENERATED ALWAYS AS (f(n)) STORED)
		CREATE INDEX ON t (f(n)); INSERT INTO t VALUES ('t', 1)`)
	f.run("postgres", "postgres", "SELECT cairn.create_branch('b', 'shop')")
	f.run("postgres", "b", "TABLE t -> (t,1,1)")
}

func TestPastRevivesNoPrivilege(t *testing.T) {
	const (
		readable = "CREATE TABLE t (a int, b int); GRANT SELECT ON t TO alice"
		definer  = "CREATE OR REPLACE FUNCTION f() RETURNS int SECURITY DEFINER RETURN "
		guard    = "CREATE FUNCTION g() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END'"
	)
	f := start(t)
	for i, c := range []struct{ then, since, want string }{
		{readable, "INSERT INTO t VALUES (1)", "SELECT 1"},
		{readable, "REVOKE SELECT ON t FROM alice", "42501"},
		{readable, "ALTER TABLE t ENABLE ROW LEVEL SECURITY", "42501"},
		{readable, "DROP TABLE t", "42501"},
		{readable + "; ALTER TABLE t ENABLE ROW LEVEL SECURITY", "SELECT", "42501"},
		{readable + "; ALTER TABLE t OWNER TO alice", "ALTER TABLE t OWNER TO bob", "42501"},
		{"CREATE TABLE t (a int, b int); GRANT SELECT (a) ON t TO alice", "SELECT", "42501"},
		{definer + "1", definer + "2", "42501"},
		{definer + "1", "SELECT", "42501"},
		{definer + "1", "ALTER FUNCTION f OWNER TO alice", "42501"},
		{"CREATE VIEW v AS SELECT rolpassword FROM pg_authid", "SELECT", "42501"},
		{guard, "CREATE EVENT TRIGGER e ON sql_drop EXECUTE FUNCTION g()", "42501"},
		{"SELECT lo_create(7); GRANT SELECT ON LARGE OBJECT 7 TO alice", "SELECT lo_unlink(7)", "42501"},
		{"CREATE EXTENSION pg_cron", "DROP EXTENSION pg_cron", "42501"},
	} {
		name := fmt.Sprint("case", i)
		f.run("alice", "postgres", "CREATE DATABASE "+name)
		f.run("postgres", name, c.then)
		f.mark()
		f.run("postgres", name, c.since)
		f.run("alice", "postgres", fmt.Sprintf("SELECT cairn.create_branch('of_%s', '%[1]s', @) -> %s", name, c.want))
	}
}

func (f *fixture) send(r kvpb.Request) *kvpb.Response {
	f.Helper()
	response, err := f.node.DB.NonTransactional().Send(f.Context(), &kvpb.BatchRequest{
		Header: kvpb.Header{Timestamp: f.node.DB.Clock().Now()}, Requests: []kvpb.Request{r},
	})
	if err != nil {
		f.Fatal(err)
	}
	return &response.Responses[0]
}

// storedKeys counts the entries of all tables, and the protected timestamps.
func (f *fixture) storedKeys() int {
	scan := func(start, end []byte) int {
		return len(f.send(kvpb.Request{Kind: kvpb.Scan, Key: start, EndKey: end}).Rows)
	}
	return scan(retention.FirstUserKey, keys.Table(1<<30)) +
		scan(keys.ProtectionPrefix, keys.PrefixEnd(keys.ProtectionPrefix))
}

func TestCanceledCopyLeavesNothing(t *testing.T) {
	f := start(t)
	f.run("alice", "shop", ballast)
	before := f.storedKeys()
	f.run("alice", "shop",
		`SELECT cairn.create_branch('b', 'shop'), pg_cancel_backend(pg_backend_pid()), pg_sleep(99) -> 57014
		SELECT count(*) FROM cairn.branches -> (0)`)
	wait.Until(t, "the copied keys are deleted", func() bool { return f.storedKeys() == before })
	f.run("alice", "shop", "SELECT cairn.create_branch('b', 'shop')")
	if f.storedKeys() != 2*before {
		t.Errorf("%d keys after copying %d", f.storedKeys(), before)
	}
}
