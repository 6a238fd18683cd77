//go:build integration

package streams

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sim/check"
)

const replicatedSchema = `
	CREATE TYPE mood AS ENUM ('sad', 'fine');
	CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, m mood, g int GENERATED ALWAYS AS (u * 2) STORED, j jsonb,
		at timestamptz, a text[], b bytea);
	CREATE TABLE keyless (a int, b text);
	ALTER TABLE keyless REPLICA IDENTITY FULL;
	CREATE TABLE indexed (id int PRIMARY KEY, code text NOT NULL UNIQUE);
	ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_code_key;
	CREATE TABLE parted (id int, k int, PRIMARY KEY (id, k)) PARTITION BY RANGE (k);
	CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10);
	CREATE TABLE high PARTITION OF parted FOR VALUES FROM (10) TO (20);
	CREATE TABLE filtered (id int PRIMARY KEY, n int, secret text);
	CREATE TABLE later (id int PRIMARY KEY);
	CREATE TABLE booked (id int PRIMARY KEY, r int4range, EXCLUDE USING gist (r WITH &&));
	CREATE TABLE expiring (id int PRIMARY KEY, until timestamptz);
	CREATE TABLE anonymous (n int)`

func TestPostgresSubscribes(t *testing.T) {
	t.Parallel()
	node := cluster.StartSingle(t, t.TempDir(), "--max-sql-memory=128MiB")
	from, to := connect(t, node.URL()), startPostgres(t)
	to.run(replicatedSchema + "; SET timezone = UTC")
	from.run(replicatedSchema + `;
		INSERT INTO t (id, u) VALUES (1, 1), (2, 2); INSERT INTO filtered VALUES (1, 1, 's'), (2, 20, 's');
		CREATE PUBLICATION p FOR TABLE t, keyless, indexed, parted, booked, expiring, anonymous,
			filtered (id, n) WHERE (n > 10) WITH (publish_via_partition_root);
		ALTER TABLE expiring SET (ttl = 0, ttl_column = until, ttl_job_enabled = false)`)
	from.run("INSERT INTO expiring VALUES (1, now() + '50 ms')")
	from.await("TABLE expiring", "")
	to.run("CREATE SUBSCRIPTION s CONNECTION '%s' PUBLICATION p", connectionString(node))
	to.await("SELECT string_agg(DISTINCT srsubstate::text, '') FROM pg_subscription_rel", "r")
	for _, statement := range []string{
		`INSERT INTO t VALUES (3, 3, 'sad', DEFAULT, '{"a": [1]}', '2020-01-02 03:04:05Z', '{x,NULL}', '\x00ff')`,
		"UPDATE t SET u = 0 WHERE id = 1; UPDATE t SET u = 1 WHERE id = 2; UPDATE t SET u = 2 WHERE id = 1",
		"UPDATE t SET u = 9 WHERE id = 3; INSERT INTO t (id, u) VALUES (0, 3)",
		"UPDATE t SET id = 4 WHERE id = 3",
		"INSERT INTO keyless VALUES (1, 'x'), (1, 'x'), (2, NULL)",
		"UPDATE keyless SET b = 'y' WHERE a = 2; DELETE FROM keyless WHERE ctid = (SELECT min(ctid) FROM keyless)",
		"INSERT INTO indexed VALUES (1, 'a'), (2, 'b')", "UPDATE indexed SET code = 'c' WHERE id = 1",
		"DELETE FROM indexed WHERE id = 2",
		"INSERT INTO parted VALUES (1, 1), (2, 11), (3, 3)", "UPDATE parted SET k = 12 WHERE id = 1", "TRUNCATE low",
		"UPDATE filtered SET n = 21 - n", "INSERT INTO expiring VALUES (1, NULL)",
		"INSERT INTO booked VALUES (1, '[1,5)'), (2, '[5,9)'); INSERT INTO anonymous VALUES (1), (2)",
		"UPDATE booked SET r = '[7,9)' WHERE id = 2; UPDATE booked SET r = '[1,7)' WHERE id = 1",
		"ALTER TABLE anonymous REPLICA IDENTITY FULL; DELETE FROM anonymous WHERE n = 1;" +
			"ALTER TABLE anonymous REPLICA IDENTITY DEFAULT",
		"ALTER TABLE indexed ALTER id TYPE int8",
		"UPDATE t SET b = '' WHERE id = 1; ALTER TABLE t ALTER a TYPE varchar[] USING a || '{z}'",
	} {
		from.run(statement)
	}
	to.awaitEqual(from, "t", "keyless", "indexed", "parted", "booked", "expiring", "anonymous")
	to.await("TABLE filtered", "1|20|")

	// As with a PostgreSQL publisher, both sides run a rewrite themselves.
	const rewrite = "ALTER TABLE keyless ALTER a TYPE int8 USING a + 1"
	to.run(rewrite)
	from.run(rewrite)
	from.run("INSERT INTO keyless VALUES (9)")
	to.awaitEqual(from, "keyless")

	// Binary values need the same types on both sides.
	to.run("ALTER SUBSCRIPTION s SET (binary = true)")
	from.run("TRUNCATE parted, keyless; INSERT INTO parted VALUES (5, 5)")
	// This transaction is larger than the stream's buffer.
	from.run("INSERT INTO keyless SELECT g, repeat('x', 1 << 20) FROM generate_series(1, 40) g")
	from.run("INSERT INTO later VALUES (1); ALTER PUBLICATION p ADD TABLE later")
	to.run("ALTER SUBSCRIPTION s REFRESH PUBLICATION")
	from.run("INSERT INTO later VALUES (2)")
	to.awaitEqual(from, "parted", "keyless", "later")
	from.await("SELECT application_name, state, flush_lsn > '"+from.run("SELECT pg_current_wal_lsn()")+
		"' FROM pg_stat_replication", "s|streaming|t")
	to.expect("SELECT apply_error_count + sync_error_count FROM pg_stat_subscription_stats", "0")
	to.run("DROP SUBSCRIPTION s")
	from.await("SELECT count(*) FROM pg_replication_slots", "0")
}

func TestClients(t *testing.T) {
	t.Parallel()
	node := cluster.StartSingle(t, t.TempDir())
	db, url := connect(t, node.URL()), connectionString(node)
	db.run("CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION p FOR ALL TABLES")

	t.Run("pg_recvlogical", func(t *testing.T) {
		receive := func(arguments ...string) string {
			return mustRun(t, postgres.Program("pg_recvlogical"), append(arguments, "-d", url, "--slot=text")...)
		}
		upToNow := func() string {
			return receive("--start", "--no-loop", "--file=-", "--option=include-xids=0",
				"--endpos="+db.run("SELECT pg_current_wal_lsn()"))
		}
		receive("--create-slot")
		db.run("INSERT INTO t VALUES (1, 'it''s'), (2, NULL)")
		want := "BEGIN\ntable public.t: INSERT: id[integer]:1 v[text]:'it''s'\n" +
			"table public.t: INSERT: id[integer]:2 v[text]:null\nCOMMIT\n"
		if got := upToNow(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		db.run("DELETE FROM t WHERE id = 2")
		db.await("SELECT active FROM pg_replication_slots", "f")
		if got, want := upToNow(), "BEGIN\ntable public.t: DELETE: id[integer]:2\nCOMMIT\n"; got != want {
			t.Errorf("after resuming: got %q, want %q", got, want)
		}
		db.await("SELECT active FROM pg_replication_slots", "f")
		receive("--drop-slot")
	})
	t.Run("pglogrepl", func(t *testing.T) {
		conn := connect(t, url+"&replication=database")
		slot, err := pglogrepl.CreateReplicationSlot(t.Context(), conn.PgConn, "binary", "pgoutput",
			pglogrepl.CreateReplicationSlotOptions{Temporary: true})
		if err != nil {
			t.Fatal(err)
		}
		db.run("TRUNCATE t; INSERT INTO t VALUES (3, 'new')")
		db.expect("BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '"+slot.SnapshotName+
			"'; SELECT id FROM t; COMMIT", "1")
		db.refuses("SELECT pg_drop_replication_slot('binary')", "55006")
		startReplication(t, conn, "binary")
		got := ""
		for !strings.HasSuffix(got, "Commit ") {
			got += nextMessage(t, conn).Type().String() + " "
		}
		if want := "Begin Relation Truncate Insert Commit "; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if _, err := pglogrepl.SendStandbyCopyDone(t.Context(), conn.PgConn); err != nil {
			t.Fatal(err)
		}
		conn.expect("SELECT temporary FROM pg_replication_slots", "t")
		_ = conn.Close(t.Context())
		db.await("SELECT count(*) FROM pg_replication_slots", "0")
	})
	t.Run("a silent client", func(t *testing.T) {
		conn := connect(t, url+"&replication=database&wal_sender_timeout=1s")
		conn.run("CREATE_REPLICATION_SLOT silent TEMPORARY LOGICAL pgoutput")
		startReplication(t, conn, "silent")
		db.await("SELECT count(*) FROM pg_replication_slots", "0")
	})
	t.Run("an open transaction", func(t *testing.T) {
		open := connect(t, url)
		open.run("BEGIN; UPDATE t SET v = 'open'")
		db.run("SELECT pg_create_logical_replication_slot('open', 'test_decoding')")
		open.run("COMMIT")
		db.expect("SELECT count(*) FROM pg_logical_slot_get_changes('open', NULL, NULL)", "3")
		db.run("SELECT pg_drop_replication_slot('open')")
	})
	t.Run("a long name", func(t *testing.T) {
		conn, name := connect(t, url+"&replication=database"), strings.Repeat("n", 70)
		conn.run("CREATE_REPLICATION_SLOT %s LOGICAL pgoutput", name)
		db.expect("SELECT slot_name FROM pg_replication_slots", name[:63])
		conn.run("DROP_REPLICATION_SLOT %s", name)
	})
	// A client that resumes after the LSN of a change needs each change to have its own, and the same one every time.
	t.Run("the positions of changes", func(t *testing.T) {
		db.run("CREATE TABLE many (id int PRIMARY KEY, u int UNIQUE)")
		db.run("SELECT pg_create_logical_replication_slot('positions', 'test_decoding')")
		db.run("INSERT INTO many SELECT g, g FROM generate_series(1, 3000) g")
		db.run("UPDATE many SET u = -u; UPDATE many SET u = 3001 + u") // This is sent as deletions and insertions.
		db.run("TRUNCATE many; INSERT INTO many SELECT g, g FROM generate_series(1, 3000) g")
		const changes = " FROM pg_logical_slot_peek_changes('positions', NULL, NULL) WITH ORDINALITY c"
		db.expect("SELECT count(*), count(DISTINCT lsn), bool_and(ascends) FROM (SELECT lsn, "+
			"lsn > lag(lsn) OVER (PARTITION BY xid::text ORDER BY ordinality) AS ascends"+changes+") s",
			"12007|12007|t")
		const digest = "SELECT md5(string_agg(lsn || data, '' ORDER BY ordinality))" + changes
		db.expect(digest, db.run(digest))
		// Confirming a change in the middle of a transaction must not skip the transaction.
		db.run("SELECT pg_replication_slot_advance('positions', '%s')",
			db.run("SELECT lsn"+changes+" WHERE ordinality = 12006"))
		db.expect("SELECT count(*)"+changes, "3003")
		db.run("SELECT pg_drop_replication_slot('positions')")
	})
	t.Run("functions", func(t *testing.T) {
		db.run("SELECT pg_create_logical_replication_slot('f', 'test_decoding')")
		db.run("UPDATE t SET v = 'a'")
		db.run("UPDATE t SET v = 'b'")
		const changes = "SELECT count(*) FROM pg_logical_slot_"
		db.expect(changes+"peek_changes('f', NULL, NULL)", "6")
		db.expect(changes+"get_changes('f', NULL, 1, 'include-xids', 'off')", "3")
		db.run("SELECT pg_replication_slot_advance('f', pg_current_wal_lsn())")
		db.expect(changes+"get_changes('f', NULL, NULL)", "0")
		db.refuses("SELECT pg_create_logical_replication_slot('f', 'pgoutput')", "42710")
		db.refuses("SELECT pg_create_logical_replication_slot('g', 'wal2json')", "0A000")
		db.run("CREATE ROLE reader LOGIN")
		db.refuses("SET ROLE reader; SELECT pg_drop_replication_slot('f')", "42501")
		_, err := pgconn.Connect(t.Context(), strings.Replace(url, "postgres@", "reader@", 1)+"&replication=database")
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "42501" {
			t.Errorf("a role without REPLICATION got %v", err)
		}
	})
}

// startReplication streams a slot of pgoutput with the publication p.
func startReplication(t testing.TB, conn database, slot string) {
	if err := pglogrepl.StartReplication(t.Context(), conn.PgConn, slot, 0, pglogrepl.StartReplicationOptions{
		PluginArgs: []string{"proto_version '1'", "publication_names 'p'"},
	}); err != nil {
		t.Fatal(err)
	}
}

func nextMessage(t testing.TB, conn database) pglogrepl.Message {
	m, err := receiveMessage(t.Context(), conn)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// receiveMessage returns the next message of pgoutput.
func receiveMessage(ctx context.Context, conn database) (pglogrepl.Message, error) {
	for {
		m, err := conn.ReceiveMessage(ctx)
		data, ok := m.(*pgproto3.CopyData)
		if !ok {
			return nil, cmp.Or(err, fmt.Errorf("unexpected message %+v", m))
		}
		if data.Data[0] == pglogrepl.XLogDataByteID {
			x, err := pglogrepl.ParseXLogData(data.Data[1:])
			if err != nil {
				return nil, err
			}
			return pglogrepl.Parse(x.WALData)
		}
	}
}

// TestNodeDies runs pgbench on three nodes, while PostgreSQL subscribes and a changefeed writes to Kafka. It kills the
// node that serves both.
func TestNodeDies(t *testing.T) {
	t.Parallel()
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	victim, gateway := c.Nodes[0], c.Nodes[1]
	from, to, broker := connect(t, gateway.URL()), startPostgres(t), startKafka(t, 1)
	const schema = `CREATE TABLE accounts (id int PRIMARY KEY, balance int); CREATE TABLE history (id int, delta int)`
	to.run(schema)
	from.run(schema + `; CREATE PUBLICATION p FOR ALL TABLES;
		INSERT INTO accounts SELECT g, 0 FROM generate_series(1, 200) g`)
	from.run("ALTER TABLE accounts SPLIT AT VALUES (50), (100), (150)")
	connect(t, victim.URL()).run(`SELECT cairn.create_changefeed('kafka://%s', '{accounts}', initial_scan => true,
		before => true)`, broker)
	script := filepath.Join(t.TempDir(), "transfer.sql")
	if err := os.WriteFile(script, []byte(`\set id random(1, 200)
		\set delta random(1, 1000)
		BEGIN;
		UPDATE accounts SET balance = balance + :delta WHERE id = :id;
		INSERT INTO history VALUES (:id, :delta);
		END;`), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	load.Go(func() {
		for ctx.Err() == nil { // pgbench gives up when the outcome of a commit is unknown.
			_ = exec.CommandContext(ctx, postgres.Program("pgbench"), "-n", "-c4", "-R100", "-T3600", "--max-tries=9",
				"-f", script, gateway.URL()).Run()
		}
	})
	to.run("CREATE SUBSCRIPTION s CONNECTION '%s' PUBLICATION p", connectionString(c.Nodes...))
	to.await("SELECT string_agg(DISTINCT srsubstate::text, '') FROM pg_subscription_rel", "r")
	// follow waits for more transactions, and checks that the subscriber never has a part of one.
	follow := func() {
		more := from.run("SELECT count(*) + 100 FROM history")
		wait.For(t, func() error {
			to.expect("SELECT (SELECT sum(balance) FROM accounts) = (SELECT coalesce(sum(delta), 0) FROM history)", "t")
			if to.run("SELECT count(*) >= %s FROM history", more) == "f" {
				return errors.New("the subscriber is not receiving transactions")
			}
			return nil
		})
	}
	follow()
	from.await("SELECT resolved IS NOT NULL FROM cairn.changefeeds", "t")
	victim.Kill(t)
	follow()
	stop()
	load.Wait()
	to.awaitEqual(from, "accounts", "history")
	from.awaitReplay("accounts", func() []check.FeedMessage {
		return parseMessages(t, readTopic(t, broker, "public.accounts", "%s"))
	})
}
