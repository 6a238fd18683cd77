//go:build integration

package subscription

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// pair is a database on PostgreSQL, and one with the same name on Cairn.
type pair struct {
	name           string
	source, target *database
	node           *cluster.Node
}

// secret is a password that must not appear anywhere. The servers do not check it.
const secret = "hunter2"

func (p pair) both(sql string) {
	p.source.t.Helper()
	p.source.query(sql)
	p.target.query(sql)
}

// subscribe creates a subscription with the name of the database, and waits for its initial copy.
func (p pair) subscribe(publications, options string) {
	p.target.t.Helper()
	p.target.query(fmt.Sprintf("CREATE SUBSCRIPTION %s CONNECTION '%s&password=%s' PUBLICATION %s %s", p.name,
		p.source.url, secret, publications, options))
	p.await("status", "streaming")
}

// await waits for the values of some columns of cairn.subscriptions.
func (p pair) await(columns, want string) {
	p.target.t.Helper()
	p.target.await("SELECT "+columns+" FROM cairn.subscriptions WHERE database = current_database()", want)
}

func TestSubscriptions(t *testing.T) {
	t.Parallel()
	source, node := connect(t, startPostgres(t).URL), cluster.StartSingle(t, t.TempDir())
	target := connect(t, node.URL())
	t.Run("cases", func(t *testing.T) {
		for name, run := range map[string]func(*testing.T, pair){
			"changes": changes, "identities": identities, "filters": filters, "partitions": partitions,
			"replica_role": replicaRole, "failures": failures, "lifecycle": lifecycle, "copies": copies,
			"deadlock": deadlock, "rewrite": rewrite, "random": randomChanges, "equal_values": equalValues,
			"quoting": quoting,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				run(t, pair{name, source.create(t, name), target.create(t, name), node})
			})
		}
	})
	shown := node.Log() + target.query(`TABLE cairn.jobs; TABLE cairn.subscriptions; TABLE cairn.statements;
		TABLE pg_stat_activity`)
	if strings.Contains(shown, secret) {
		t.Errorf("the password is visible:\n%s", shown)
	}
	for _, metric := range []string{
		"cairn_subscriptions", "cairn_subscription_transactions_total", "cairn_subscription_conflicts_total",
		"cairn_subscription_errors_total",
	} {
		wait.For(t, func() error {
			if value, _ := node.Metric(metric); value == 0 {
				return fmt.Errorf("%s is 0", metric)
			}
			return nil
		})
	}

	// The workers must not hold up the node's shutdown.
	node.Signal(t, syscall.SIGTERM)
	if <-node.Exited(); node.ExitCode() != 0 || strings.Contains(node.Log(), "drain timed out") {
		t.Errorf("the node has not stopped cleanly: exit code %d", node.ExitCode())
	}
}

func changes(_ *testing.T, p pair) {
	p.both(`CREATE TYPE mood AS ENUM ('sad', 'glad');
		CREATE TABLE "A t" (id int8 GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY,
			big text, m mood, at timestamptz, a numeric(6, 2)[], j jsonb, b bytea,
			twice int GENERATED ALWAYS AS (2 * n) STORED);
		CREATE TABLE other (k text PRIMARY KEY)`)
	const insert = `INSERT INTO "A t" (big, m, at, a, j, b)
		SELECT CASE WHEN i < 3 THEN (SELECT string_agg(md5(g::text), '') FROM generate_series(1, 500) g)
			WHEN i = 3 THEN '' WHEN i = 4 THEN E'\t\\N\n' END, 'sad', now(), '{1.5,NULL}', '{"a": 1}', '\x00ff'
		FROM generate_series(1, 300) i`
	p.source.query(insert + "; CREATE PUBLICATION p FOR ALL TABLES")
	p.subscribe("p", "")
	p.await("tables, ready_tables, copied_rows", "2|2|300")
	for _, binary := range []string{"false", "true"} {
		p.target.query("ALTER SUBSCRIPTION changes SET (binary = " + binary + ")")
		for _, statement := range []string{
			insert, `UPDATE "A t" SET m = 'glad' WHERE id % 50 = 1`, // It leaves the TOAST value unchanged.
			`UPDATE "A t" SET n = DEFAULT WHERE id % 50 = 2`, `UPDATE "A t" SET id = DEFAULT WHERE id % 50 = 1`,
			`DELETE FROM "A t" WHERE id % 7 = 0`,
			`INSERT INTO other VALUES ('gone'); TRUNCATE other; INSERT INTO other VALUES ('kept')`,
			`UPDATE other SET k = k; UPDATE other SET k = 'moved'`,
		} {
			p.source.query(statement)
			p.target.awaitEqual(p.source, `"A t"`, "other")
		}
	}
	p.await("conflicts, errors, lag_seconds", "0|0|0")
	p.target.await("SELECT pid > 0, received_lsn > '0/0' FROM pg_stat_subscription WHERE subname = 'changes'", "t|t")
	p.target.expect("SELECT count(*) FROM cairn.check()", "0")

	// The slot advances even if none of its tables changes.
	end := p.source.query("SELECT pg_logical_emit_message(true, '', '')")
	p.source.await("SELECT confirmed_flush_lsn >= '"+end+"' FROM pg_replication_slots WHERE slot_name = 'changes'", "t")
}

// equalValues changes rows that differ only in the form of a value, and rows that exchange unique values.
func equalValues(_ *testing.T, p pair) {
	p.both(`CREATE TABLE forms (a int, n numeric, i interval); ALTER TABLE forms REPLICA IDENTITY FULL;
		CREATE TABLE ranks (id int PRIMARY KEY, rank int UNIQUE DEFERRABLE)`)
	p.source.query("CREATE PUBLICATION p FOR ALL TABLES")
	p.subscribe("p", "")
	p.source.query(`INSERT INTO forms VALUES (1, 1.0, '1 day'), (1, 1.00, '1 day'), (1, 1.0, '24 hours');
		DELETE FROM forms WHERE i::text <> '1 day'; UPDATE forms SET a = 2 WHERE n::text = '1.00';
		INSERT INTO ranks VALUES (1, 1), (2, 2); UPDATE ranks SET rank = 3 - rank`)
	p.target.awaitEqual(p.source, "forms", "ranks")
}

func identities(_ *testing.T, p pair) {
	p.both(`CREATE EXTENSION citext; CREATE EXTENSION ltree; CREATE TYPE point2 AS (x int, y int);
		CREATE TABLE whole (a int, b text, j json, c point2, l ltree DEFAULT 'a.b');
		ALTER TABLE whole REPLICA IDENTITY FULL;
		CREATE TABLE indexed (id int PRIMARY KEY, u citext NOT NULL UNIQUE, v int);
		ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_u_key`)
	p.source.query("CREATE PUBLICATION p FOR ALL TABLES")
	p.subscribe("p", "")
	p.source.query(`
		INSERT INTO whole VALUES (1, NULL, '{}', '(,)'), (1, NULL, '{}', NULL), (1, NULL, '{}', NULL),
			(2, 'x', '[]', '(1,)'), (2, 'x', '[]', '(1,)');
		UPDATE whole SET b = 'one' WHERE ctid = '(0,2)'; DELETE FROM whole WHERE ctid = '(0,4)';
		INSERT INTO indexed VALUES (1, 'a', 0), (2, 'b', 0), (3, 'c', 0);
		UPDATE indexed SET id = 10 WHERE u = 'a'; UPDATE indexed SET u = 'B' WHERE u = 'b';
		DELETE FROM indexed WHERE id = 3`)
	p.target.awaitEqual(p.source, "whole", "indexed")
	p.await("conflicts, errors", "0|0")
}

func filters(_ *testing.T, p pair) {
	p.source.query(`CREATE TABLE t (id int PRIMARY KEY, v text, hidden text); CREATE TABLE heir () INHERITS (t);
		INSERT INTO t SELECT i, 'v', 'h' FROM generate_series(1, 5) i; INSERT INTO heir VALUES (0);
		CREATE PUBLICATION low FOR TABLE ONLY t (id, v) WHERE (id < 2);
		CREATE PUBLICATION "High" FOR TABLE ONLY t (id, v) WHERE (id > 4)`)
	p.target.query("CREATE TABLE t (own text DEFAULT 'own', v text, id int8 PRIMARY KEY)")
	p.subscribe(`low, "High"`, "")
	p.target.expect("TABLE t ORDER BY id", "own|v|1;own|v|5")
	p.source.query(`UPDATE t SET id = 6 WHERE id = 2; UPDATE t SET id = 2 WHERE id = 1;
		UPDATE t SET v = 'w' WHERE id = 5`)
	p.target.await("TABLE t ORDER BY id", "own|w|5;own|v|6")
}

func partitions(_ *testing.T, p pair) {
	p.both(`CREATE TABLE leaves (id int PRIMARY KEY) PARTITION BY RANGE (id);
		CREATE TABLE low PARTITION OF leaves FOR VALUES FROM (0) TO (10); CREATE TABLE high PARTITION OF leaves DEFAULT;
		CREATE TABLE root (id int, v int) PARTITION BY HASH (id); ALTER TABLE root REPLICA IDENTITY FULL`)
	p.source.query(`CREATE TABLE only_one PARTITION OF root FOR VALUES WITH (MODULUS 1, REMAINDER 0);
		ALTER TABLE only_one REPLICA IDENTITY FULL;
		INSERT INTO leaves VALUES (1), (11); INSERT INTO root SELECT i / 2, 0 FROM generate_series(0, 19) i;
		CREATE PUBLICATION l FOR TABLE leaves; CREATE PUBLICATION r FOR TABLE root WITH (publish_via_partition_root)`)
	p.target.query(`CREATE TABLE even PARTITION OF root FOR VALUES WITH (MODULUS 2, REMAINDER 0);
		CREATE TABLE odd PARTITION OF root FOR VALUES WITH (MODULUS 2, REMAINDER 1)`)
	p.subscribe("l, r", "")
	for _, statement := range []string{
		"UPDATE leaves SET id = 12 WHERE id = 1; UPDATE root SET id = id + 100 WHERE id < 5",
		"DELETE FROM root WHERE ctid = '(0,20)'", "TRUNCATE leaves, root",
	} {
		p.source.query(statement)
		p.target.awaitEqual(p.source, "leaves", "root")
	}
}

func replicaRole(_ *testing.T, p pair) {
	p.source.query("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE PUBLICATION p FOR TABLE t")
	p.target.query(`CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY REFERENCES parent);
		CREATE TABLE fired (name text, id int, role name DEFAULT current_user);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN INSERT INTO public.fired VALUES (tg_name, new.id); RETURN new; END';
		CREATE TRIGGER origin AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION note();
		CREATE TRIGGER replica AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION note();
		ALTER TABLE t ENABLE REPLICA TRIGGER replica;
		CREATE ROLE keeper; ALTER TABLE t OWNER TO keeper; GRANT INSERT ON fired TO keeper`)
	p.subscribe("p", "")
	p.source.query("INSERT INTO t VALUES (2)")
	p.target.await("TABLE fired ORDER BY id", "replica|1|keeper;replica|2|keeper")
}

func failures(_ *testing.T, p pair) {
	p.both("CREATE TABLE t (id int PRIMARY KEY, v text)")
	p.source.query("INSERT INTO t VALUES (0); CREATE PUBLICATION p FOR TABLE t")
	p.subscribe("p", "WITH (copy_data = false, disable_on_error)")
	p.source.query("UPDATE t SET v = 'lost'")
	p.target.await(`SELECT relation, operation, found, resolution, key, remote_row FROM cairn.subscription_conflicts
		WHERE subscription = 'failures'`, "public.t|update|missing|skipped|(id)=(0)|(id, v)=(0, lost)")

	// The transactions arrive together, but only the failing one and those after it are held up.
	p.target.query("ALTER SUBSCRIPTION failures DISABLE; INSERT INTO t VALUES (3, 'local')")
	for _, rows := range []string{"(1)", "(2), (3)", "(4)"} {
		p.source.query("INSERT INTO t VALUES " + rows)
	}
	p.target.query("ALTER SUBSCRIPTION failures ENABLE")
	p.await("status, error LIKE '%23505%'", "disabled|t")
	p.target.expect("SELECT id FROM t ORDER BY 1", "1;3")
	p.target.expect("SELECT apply_error_count FROM pg_stat_subscription_stats WHERE subname = 'failures'", "1")
	lsn := p.target.query(`SELECT substring(error FROM 'finished at (\w+/\w+)') FROM cairn.subscriptions
		WHERE name = 'failures'`)
	p.target.refuses("ALTER SUBSCRIPTION failures SKIP (lsn = '0/1')", "22023")
	p.target.query("ALTER SUBSCRIPTION failures SKIP (lsn = '" + lsn + "'); ALTER SUBSCRIPTION failures ENABLE")
	p.target.await("SELECT id FROM t ORDER BY 1", "1;3;4")
	p.target.expect("SELECT subskiplsn FROM pg_subscription WHERE subname = 'failures'", "0/0")

	// A missing column holds up the subscription until it is added.
	p.target.query("ALTER SUBSCRIPTION failures SET (disable_on_error = false)")
	p.source.query("ALTER TABLE t ADD extra int; INSERT INTO t VALUES (5, '', 5)")
	p.await("status, error LIKE '%missing replicated column%', lag_seconds > 0", "failing|t|t")
	p.target.query("ALTER TABLE t ADD extra int")
	p.target.await("SELECT extra FROM t WHERE id = 5", "5")
	p.await("status", "streaming")
}

// quoting uses names with a quote and a backslash, which a replication command and a column's default put in strings.
func quoting(_ *testing.T, p pair) {
	const name = `"it's\"`
	p.both("CREATE TABLE " + name + " (id serial PRIMARY KEY)")
	p.source.query("CREATE PUBLICATION " + name + " FOR ALL TABLES")
	p.subscribe(name, "")
	p.source.query("INSERT INTO " + name + " VALUES (0)")
	p.target.awaitEqual(p.source, name)
	p.target.query(`ALTER SEQUENCE "it's\_id_seq" RENAME TO "\'"`)
	p.target.expect("INSERT INTO "+name+" DEFAULT VALUES RETURNING id", "1")
}

// deadlock checks that a batch is retried, without an error, if it is the victim of a local transaction.
func deadlock(t *testing.T, p pair) {
	p.both("CREATE TABLE t (id int PRIMARY KEY, v int); CREATE TABLE log (v int)")
	p.source.query("INSERT INTO t VALUES (1, 0), (2, 0); CREATE PUBLICATION p FOR ALL TABLES")
	p.subscribe("p", "")
	local := connect(t, p.target.url)
	local.query("BEGIN; SELECT FROM t WHERE id = 2 FOR UPDATE")
	p.source.query("INSERT INTO log VALUES (1); UPDATE t SET v = 1 WHERE id = 1; UPDATE t SET v = 2 WHERE id = 2")
	p.target.await("SELECT wait_event_type FROM pg_stat_activity WHERE application_name ~ 'n deadlock'", "Lock")
	_, err := local.try("SELECT FROM t WHERE id = 1 FOR UPDATE")
	t.Logf("the local transaction got %v", err)
	local.query("ROLLBACK")
	p.target.awaitEqual(p.source, "t", "log")
	p.await("errors", "0")
}

// rewrite changes a table between the snapshot and its copy, after which that snapshot sees no rows in PostgreSQL.
func rewrite(t *testing.T, p pair) {
	p.both("CREATE TABLE a (id int); CREATE TABLE b (id int); CREATE TABLE c (id int)")
	p.source.query("INSERT INTO c VALUES (1); CREATE PUBLICATION p FOR ALL TABLES")
	locker := connect(t, p.target.url)
	locker.query("BEGIN; LOCK a, b")
	p.target.query("CREATE SUBSCRIPTION rewrite CONNECTION '" + p.source.url + "' PUBLICATION p")
	p.target.await("SELECT srsubstate FROM pg_subscription_rel ORDER BY srrelid", "d;d;i")
	p.source.query("ALTER TABLE c ALTER id TYPE int8")
	locker.query("ROLLBACK")
	p.await("status", "streaming")
	p.target.expect("TABLE c", "1")
}

func lifecycle(t *testing.T, p pair) {
	p.both("CREATE TABLE first (id int PRIMARY KEY); CREATE TABLE second (id int PRIMARY KEY)")
	p.source.query(`CREATE TABLE absent (); CREATE PUBLICATION absent FOR TABLE absent;
		CREATE PUBLICATION first FOR TABLE first; CREATE PUBLICATION second FOR TABLE second`)
	const slots = "SELECT count(*) FROM pg_replication_slots WHERE database = current_database()"
	p.target.refuses("CREATE SUBSCRIPTION s CONNECTION '"+p.source.url+"' PUBLICATION absent", "42P01")
	p.target.refuses("CREATE SUBSCRIPTION s CONNECTION 'port=1 password="+secret+"' PUBLICATION p", "08006")
	p.target.query(`CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no''; END';
		CREATE EVENT TRIGGER refuse ON ddl_command_end EXECUTE FUNCTION refuse()`)
	p.target.refuses("CREATE SUBSCRIPTION s CONNECTION '"+p.source.url+"' PUBLICATION first", "P0001")
	p.target.query("DROP EVENT TRIGGER refuse")
	p.source.expect(slots, "0")

	p.subscribe("first", "")
	p.source.query("INSERT INTO first VALUES (1); INSERT INTO second VALUES (1)")
	p.target.query("ALTER SUBSCRIPTION lifecycle ADD PUBLICATION second")
	p.source.query("INSERT INTO first VALUES (2); INSERT INTO second VALUES (2)")
	p.target.awaitEqual(p.source, "first", "second")
	p.target.query("ALTER SUBSCRIPTION lifecycle DROP PUBLICATION first")
	p.target.expect("SELECT srrelid::regclass, srsubstate FROM pg_subscription_rel", "second|r")
	p.source.query("INSERT INTO first VALUES (3); INSERT INTO second VALUES (3)")
	p.target.awaitEqual(p.source, "second")
	p.target.expect("SELECT max(id) FROM first", "2")

	admin := connect(t, p.node.URL())
	admin.refuses("DROP DATABASE lifecycle WITH (FORCE)", "55006")
	admin.query("CREATE ROLE watcher IN ROLE pg_monitor; SET ROLE watcher")
	admin.query("SELECT subname FROM pg_subscription; SELECT count(*) FROM pg_subscription; TABLE cairn.subscriptions")
	admin.refuses("SELECT subconninfo FROM pg_subscription", "42501")
	admin.refuses("SELECT 1 FROM pg_subscription s WHERE s::text LIKE '%password%'", "42501")

	p.target.query("DROP SUBSCRIPTION lifecycle")
	p.source.await(slots, "0")
	p.target.await("SELECT count(*) FROM pg_stat_activity WHERE application_name = 'subscription lifecycle'", "0")
}

// copies checks that no copy of a database competes for the slot of its subscription.
func copies(t *testing.T, p pair) {
	p.both("CREATE TABLE t (id int PRIMARY KEY)")
	p.source.query("CREATE PUBLICATION p FOR TABLE t")
	p.subscribe("p", "WITH (binary, disable_on_error)")
	p.target.query("COMMENT ON SUBSCRIPTION copies IS 'note'")
	const definition = `SELECT subname, subenabled, subbinary, subslotname, subpublications,
			obj_description(s.oid, 'pg_subscription')
		FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database()`
	admin := connect(t, p.node.URL())
	restored := admin.create(t, "dumped")
	script := fmt.Sprintf("%s '%s' | %s -Xq -v ON_ERROR_STOP=1 '%s'", postgres.Program("pg_dump"),
		p.target.url, postgres.Program("psql"), restored.url)
	out, err := exec.CommandContext(t.Context(), "bash", "-o", "pipefail", "-c", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	restored.expect(definition, "copies|f|t|copies|{p}|note")

	location := t.TempDir()
	for _, call := range []string{
		"backup('" + location + "', database => 'copies')",
		"restore('" + location + "', database => 'copies', into_database => 'restored')",
	} {
		admin.query("SELECT cairn.await_job(" + admin.query("SELECT cairn."+call) + ")")
	}
	restored = admin.open(t, "restored")
	restored.expect(definition, "copies|f|t||{p}|note")
	_ = restored.conn.Close(t.Context())
	admin.query("CREATE DATABASE cloned TEMPLATE restored")
	admin.open(t, "cloned").expect(definition, "")
}

// randomChanges interrupts a subscription in various ways during its initial copy and a random workload. The table log
// has no key, so a change that is applied twice leaves a trace.
func randomChanges(t *testing.T, p pair) {
	seed := tier.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	p.both(`CREATE TABLE keyed (k int PRIMARY KEY, v int); CREATE INDEX ON keyed (v);
		CREATE TABLE log (k int, v int); ALTER TABLE log REPLICA IDENTITY FULL`)
	p.source.query(`INSERT INTO log SELECT i % 20, i FROM generate_series(1, 100) i;
		CREATE PUBLICATION p FOR ALL TABLES`)
	p.target.query("CREATE SUBSCRIPTION random CONNECTION '" + p.source.url + "' PUBLICATION p")
	statements := []string{
		"INSERT INTO keyed VALUES ($k, $v) ON CONFLICT (k) DO UPDATE SET v = keyed.v + 1",
		"UPDATE keyed SET k = $v WHERE k = $k AND $v NOT IN (SELECT k FROM keyed)",
		"UPDATE keyed SET v = v + 1 WHERE k < $k", "DELETE FROM keyed WHERE k = $k",
		"INSERT INTO log SELECT $k, nullif(i, $v) FROM generate_series(1, $k) i",
		"UPDATE log SET v = $v WHERE k = $k AND v < 3", "DELETE FROM log WHERE k = $k AND (v > $v OR v IS NULL)",
	}
	const terminate = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = "
	for range 300 {
		var transaction []string
		for range 1 + random.IntN(4) {
			values := strings.NewReplacer("$k", fmt.Sprint(random.IntN(20)), "$v", fmt.Sprint(random.IntN(20)))
			transaction = append(transaction, values.Replace(statements[random.IntN(len(statements))]))
		}
		p.source.query(strings.Join(transaction, "; "))
		switch random.IntN(100) {
		case 0:
			p.source.query(terminate + "'random'")
		case 1:
			p.target.query(terminate + "'subscription random'")
		case 2:
			p.target.query("ALTER SUBSCRIPTION random REFRESH PUBLICATION")
		case 3:
			p.source.query("TRUNCATE keyed")
		case 4, 5, 6: // Let the subscription get going again, so that the next interruption hits it at work.
			p.target.awaitEqual(p.source, "log")
		}
	}
	p.target.awaitEqual(p.source, "keyed", "log")
	p.target.expect("SELECT * FROM cairn.subscription_conflicts WHERE subscription = 'random'", "")
}
