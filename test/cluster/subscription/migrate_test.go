//go:build integration

package subscription

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/tier"
)

// migration runs "cairn migrate" between two databases.
type migration struct {
	t        *testing.T
	from, to string
}

func (m migration) command(flags ...string) *exec.Cmd {
	ctx := m.t.Context()
	common := []string{"migrate", "--from=" + m.from, "--to=" + m.to, "--pg-dump=" + postgres.Program("pg_dump")}
	return exec.CommandContext(ctx, cluster.Binary(m.t), append(common, flags...)...)
}

// expect runs the command, and checks its outcome and a part of its output.
func (m migration) expect(succeeds bool, part string, flags ...string) {
	m.t.Helper()
	out, err := m.command(flags...).CombinedOutput()
	if succeeds != (err == nil) || !strings.Contains(string(out), part) || strings.Contains(string(out), secret) {
		m.t.Fatalf("cairn migrate %s: %v; want %q in:\n%s", flags, err, part, out)
	}
	m.t.Logf("cairn migrate %s\n%s", flags, out)
}

const leftovers = "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication"

// TestMigrateUnderLoad moves pgbench's tables to three nodes while pgbench is running. It kills the node that does the
// work, to which the command is also connected.
func TestMigrateUnderLoad(t *testing.T) {
	t.Parallel()
	source := connect(t, startPostgres(t).URL)
	pgbench := func(flags ...string) *exec.Cmd {
		return exec.CommandContext(t.Context(), postgres.Program("pgbench"), append(flags, source.url)...)
	}
	if out, err := pgbench("--initialize", "--quiet", "--foreign-keys").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	var loadOutput, output strings.Builder
	// The load is finite, so that a machine which applies changes more slowly than they arrive catches up too.
	load := pgbench("--no-vacuum", "--client=2", "--rate=20", "--transactions="+tier.Pick("600", "600", "6000"))
	load.Stdout, load.Stderr = &loadOutput, &loadOutput
	if err := load.Start(); err != nil {
		t.Fatal(err)
	}
	hosts := c.Nodes[0].SQL + "," + c.Nodes[1].SQL + "," + c.Nodes[2].SQL
	m := migration{t, source.url, strings.Replace(c.Nodes[0].URL(), c.Nodes[0].SQL, hosts, 1)}

	// While a transaction is open on PostgreSQL, the command cannot create its slot. The test uses that time to lock a
	// table on Cairn, so that the initial copy is certain to be half done when the node dies.
	blocker := connect(t, source.url)
	blocker.query("BEGIN; SELECT pg_current_xact_id()")
	first := m.command("--replica-identity-full")
	first.Stdout, first.Stderr = &output, &output
	if err := first.Start(); err != nil {
		t.Fatal(err)
	}
	target := connect(t, c.Nodes[1].URL())
	target.await("SELECT status FROM cairn.subscriptions", "disabled")
	locker := connect(t, c.Nodes[1].URL())
	locker.query("BEGIN; LOCK pgbench_tellers")
	blocker.query("ROLLBACK")
	target.await("SELECT ready_tables, node IS NOT NULL FROM cairn.subscriptions", "3|t")
	address := target.query("SELECT sql_address FROM cairn.nodes WHERE id = (SELECT node FROM cairn.subscriptions)")
	victim := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.SQL == address })
	c.Nodes[victim].Kill(t)
	_ = locker.conn.Close(t.Context())
	if err := first.Wait(); err != nil || !strings.Contains(output.String(), "Ready to cut over") {
		t.Fatalf("%v\n%s", err, &output)
	}
	t.Logf("killed node %d:\n%s", victim+1, &output)

	_ = load.Process.Kill()
	_ = load.Wait()
	if strings.Contains(loadOutput.String(), "error") {
		t.Errorf("pgbench has failed:\n%s", &loadOutput)
	}
	source.await("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pgbench'", "0")
	m.expect(true, "All 4 tables have equal checksums", "--cutover")
	target = connect(t, c.Nodes[(victim+1)%3].URL())
	for _, table := range []string{"pgbench_accounts", "pgbench_branches", "pgbench_tellers", "pgbench_history"} {
		target.expect(contents(table), source.query(contents(table)))
	}
	target.expect(`SELECT count(*) > 0, sum(delta) = (SELECT sum(abalance) FROM pgbench_accounts) FROM pgbench_history;
		SELECT count(*) FROM pg_constraint WHERE contype = 'f'`, "t|t;5")
	source.expect(leftovers, "")
}

func TestMigrate(t *testing.T) {
	t.Parallel()
	source, admin := connect(t, startPostgres(t).URL), connect(t, cluster.StartSingle(t, t.TempDir()).URL())
	source.query(`CREATE ROLE app; CREATE SCHEMA "My shop" AUTHORIZATION app;
		CREATE TABLE "My shop".items (id serial PRIMARY KEY, price numeric, added timestamptz DEFAULT now(), f float8);
		CREATE TABLE orders (id int8 GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
			item int CONSTRAINT ordered REFERENCES "My shop".items) PARTITION BY RANGE (id);
		CREATE TABLE old PARTITION OF orders FOR VALUES FROM (0) TO (2); CREATE TABLE new PARTITION OF orders DEFAULT;
		COMMENT ON CONSTRAINT ordered ON orders IS 'a key';
		CREATE TABLE notes (body text); CREATE UNLOGGED TABLE cache (k int); CREATE SEQUENCE unused START 7;
		CREATE FUNCTION two() RETURNS int BEGIN ATOMIC SELECT 1; SELECT 2; END;
		CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM orders;
		INSERT INTO "My shop".items (price, f) VALUES (1.50, 0.1), (NULL, 1e100);
		INSERT INTO orders (item) VALUES (1), (2);
		INSERT INTO notes VALUES ('a'), ('a');
		CREATE DOMAIN size AS int; CREATE TABLE legacy (id int PRIMARY KEY, n size); INSERT INTO legacy VALUES (0, 0);
		ALTER TABLE legacy ADD CHECK (id > 0) NOT VALID; ALTER DOMAIN size ADD CHECK (VALUE > 0) NOT VALID;
		COMMENT ON CONSTRAINT size_check ON DOMAIN size IS 'positive';
		CREATE TABLE audit (id serial PRIMARY KEY);
		CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN INSERT INTO public.audit DEFAULT VALUES; RETURN NULL; END';
		CREATE TRIGGER log AFTER INSERT ON notes FOR EACH ROW EXECUTE FUNCTION log();
		ALTER TABLE notes ENABLE ALWAYS TRIGGER log;
		CREATE FUNCTION audited() RETURNS int8 LANGUAGE sql AS 'SELECT 0';
		CREATE MATERIALIZED VIEW audits AS SELECT audited();
		-- Before version 17, the function of a materialized view could depend on the search path.
		CREATE OR REPLACE FUNCTION audited() RETURNS int8 LANGUAGE sql AS 'SELECT count(*) FROM audit';
		ALTER TABLE legacy OWNER TO app; ALTER TABLE legacy ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
		ALTER DATABASE postgres SET default_transaction_isolation = 'REPEATABLE READ';
		ALTER DATABASE postgres SET timezone = 'Asia/Tokyo'`)
	target := admin.create(t, "shop")
	m := migration{t, strings.Replace(source.url, "postgres@", "postgres:"+secret+"@", 1), target.url}
	const full = "--replica-identity-full"
	m.expect(false, "no migration into this database", "--cutover")
	m.expect(false, "\n  public.notes\n")
	m.expect(false, "pg_dump is needed", full, "--pg-dump=absent")
	source.expect(leftovers+" UNION ALL SELECT relname FROM pg_class WHERE relreplident = 'f'", "")

	aborted := migration{t, m.from, admin.create(t, "aborted").url}
	aborted.expect(true, "Ready to cut over", full, "--no-owner")
	aborted.expect(true, "has ended", "--abort")
	source.expect(leftovers, "")

	m.expect(true, "unlogged tables are not migrated: public.cache")
	source.query("INSERT INTO orders (item) VALUES (2); UPDATE notes SET body = 'b'")
	m.expect(true, "Ready to cut over")

	source.query("CREATE INDEX added ON notes (body)")
	m.expect(false, "the schema on PostgreSQL has changed", "--cutover")
	source.query("DROP INDEX added")
	target.query("UPDATE notes SET body = 'wrong'")
	m.expect(false, "public.notes: 2 rows", "--cutover")
	target.query("UPDATE notes SET body = 'b'")

	writer := connect(t, source.url)
	writer.query("BEGIN; INSERT INTO notes VALUES ('open')")
	m.expect(false, "has 1 open or prepared transactions", "--cutover")
	writer.query("ROLLBACK")

	// The cut-over waits for the lock while it compares the tables, and PostgreSQL changes meanwhile.
	locker := connect(t, target.url)
	locker.query("BEGIN; LOCK old")
	var output strings.Builder
	early := m.command("--cutover")
	early.Stderr = &output
	if err := early.Start(); err != nil {
		t.Fatal(err)
	}
	target.await("SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE '%ONLY public.old'", "1")
	source.query("INSERT INTO notes VALUES ('late')")
	locker.query("COMMIT")
	if early.Wait() == nil || !strings.Contains(output.String(), "still being written to") {
		t.Fatalf("the cut-over has missed a write:\n%s", &output)
	}

	m.expect(true, "defaults for TimeZone are not migrated", "--cutover", "--no-owner")
	connect(t, target.url).expect("SHOW default_transaction_isolation", "repeatable read")
	target.expect("TABLE audits; SELECT tgenabled FROM pg_trigger WHERE tgname = 'log'", "1;A")
	target.expect(`INSERT INTO orders (item) VALUES (1) RETURNING id; SELECT nextval('unused'); TABLE totals;
		SELECT obj_description(oid, 'pg_constraint') FROM pg_constraint
			WHERE conrelid = 'orders'::regclass AND contype = 'f';
		SELECT count(*) FROM pg_subscription`, "4;7;3;a key;0")
	target.refuses("INSERT INTO orders (item) VALUES (3)", "23503")
	target.expect("SELECT relforcerowsecurity FROM pg_class WHERE relname = 'legacy'", "t")
	target.refuses("INSERT INTO legacy VALUES (-1, 1)", "23514")
	target.refuses("INSERT INTO legacy VALUES (1, -1)", "23514")
	source.expect(leftovers, "")
}

// TestMigrateStopsAtPermanentError lets a constraint on Cairn reject first a copied row and then a replicated one.
func TestMigrateStopsAtPermanentError(t *testing.T) {
	t.Parallel()
	source, target := connect(t, startPostgres(t).URL), connect(t, cluster.StartSingle(t, t.TempDir()).URL())
	source.query("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
	target.query("CREATE TABLE t (id int PRIMARY KEY, CONSTRAINT one CHECK (id <> 1), CONSTRAINT two CHECK (id <> 2))")
	m := migration{t, source.url, target.url}
	m.expect(false, `keeps failing: new row for relation "t" violates check constraint "one"`, "--skip-schema")
	target.query("ALTER TABLE t DROP CONSTRAINT one")
	m.expect(true, "Ready to cut over")

	source.query("INSERT INTO t VALUES (2)")
	m.expect(false, "Remove the cause and run this command again", "--cutover")
	target.query("ALTER TABLE t DROP CONSTRAINT two")
	m.expect(true, "is now READ COMMITTED, as on PostgreSQL", "--cutover")
}

// TestMigrateLocaleAndRoles checks that the command creates what the target lacks, and that rows keep their order.
func TestMigrateLocaleAndRoles(t *testing.T) {
	t.Parallel()
	server, admin := connect(t, startPostgres(t).URL), connect(t, cluster.StartSingle(t, t.TempDir()).URL())
	server.query("CREATE DATABASE words TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en-US'")
	source := connect(t, server.url+"&dbname=words")
	source.query(`CREATE ROLE readers; CREATE ROLE ann LOGIN IN ROLE readers; CREATE ROLE bob NOINHERIT IN ROLE readers;
		CREATE TABLE words (w text PRIMARY KEY) PARTITION BY RANGE (w);
		CREATE TABLE low PARTITION OF words FOR VALUES FROM ('a') TO ('M');
		CREATE TABLE high PARTITION OF words DEFAULT;
		INSERT INTO words VALUES ('a'), ('B'), ('é'), ('n'), ('Z'); GRANT SELECT ON words TO readers;
		ALTER DATABASE words OWNER TO ann; REVOKE ALL ON DATABASE words FROM PUBLIC`)
	migration{t, source.url, admin.url}.expect(false, "--change-locale")
	m := migration{t, source.url, admin.url + "&dbname=words"}
	m.expect(true, "Created the database words")
	m.expect(true, "", "--cutover")
	target := connect(t, m.to)
	target.expect("SELECT string_agg(w, '' ORDER BY w) FROM words", "aBénZ")
	target.expect(`SELECT has_table_privilege('ann', 'words', 'SELECT') AND pg_has_role('bob', 'readers', 'SET')
		AND NOT has_table_privilege('bob', 'words', 'SELECT') AND NOT has_database_privilege('bob', 'words', 'CONNECT')
		AND has_schema_privilege('ann', 'public', 'CREATE')`, "t")
}

// TestMigrateExtensionTables uses a table that has been added to an extension, because the test cannot install a
// package on PostgreSQL.
func TestMigrateExtensionTables(t *testing.T) {
	t.Parallel()
	source, target := connect(t, startPostgres(t).URL), connect(t, cluster.StartSingle(t, t.TempDir()).URL())
	const schema = `CREATE EXTENSION lo; CREATE TABLE plain (k int PRIMARY KEY);
		CREATE TABLE options (id serial, twice int GENERATED ALWAYS AS (2 * id) STORED);
		ALTER EXTENSION lo ADD TABLE options; ALTER EXTENSION lo ADD SEQUENCE options_id_seq;
		CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM options; ALTER EXTENSION lo ADD MATERIALIZED VIEW total;
		CREATE POLICY changed ON options USING (true); CREATE POLICY dropped ON options USING (true);
		INSERT INTO options DEFAULT VALUES`
	source.query(schema)
	m := migration{t, source.url, target.url}
	m.expect(false, "ALTER EXTENSION lo DROP TABLE public.options;")
	target.query(schema)
	source.query(`ALTER TABLE options ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY, ADD UNIQUE (id);
		ALTER POLICY changed ON options USING (id > 1); DROP POLICY dropped ON options;
		INSERT INTO plain VALUES (1), (2); ALTER TABLE options ADD FOREIGN KEY (id) REFERENCES plain;
		CREATE TRIGGER g BEFORE UPDATE ON options FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
		ALTER TABLE options DISABLE TRIGGER g; CREATE RULE kept AS ON DELETE TO options DO INSTEAD NOTHING`)
	m.expect(true, "Ready to cut over", "--skip-schema")
	target.expect("SELECT relrowsecurity FROM pg_class WHERE relname = 'options'", "t")
	source.query("INSERT INTO options DEFAULT VALUES; CREATE INDEX ON options (twice)")
	m.expect(true, "The migration is complete", "--cutover")
	target.expect("TABLE options ORDER BY 1; SELECT nextval('options_id_seq')", "1|2;2|4;3")
	target.expect("TABLE total", "2")
	const parts = `SELECT policyname, roles, qual FROM pg_policies;
		SELECT relname FROM pg_class WHERE relforcerowsecurity; SELECT tgenabled FROM pg_trigger WHERE tgname = 'g';
		SELECT indexname FROM pg_indexes WHERE tablename = 'options' ORDER BY 1;
		SELECT rulename FROM pg_rules WHERE tablename = 'options';
		SELECT conname FROM pg_constraint WHERE conrelid = 'options'::regclass ORDER BY 1`
	target.expect(parts, source.query(parts))
}
