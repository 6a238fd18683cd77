//go:build integration

package backup

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

const bankSchema = `CREATE TABLE accounts (id int PRIMARY KEY, balance bigint);
	INSERT INTO accounts SELECT generate_series(0, 4999), 100;
	CREATE TABLE transfers (id serial PRIMARY KEY, account int, amount int);
	CREATE TABLE loaded (k bigint PRIMARY KEY, v text UNIQUE)`

func transfer(ctx context.Context, conn *pgx.Conn, _ int64) error {
	_, err := conn.Exec(ctx, fmt.Sprintf(`UPDATE accounts SET balance = balance - %[1]d WHERE id = %[2]d;
		UPDATE accounts SET balance = balance + %[1]d WHERE id = %[3]d;
		DELETE FROM transfers WHERE id = %[3]d; INSERT INTO transfers (account, amount) VALUES (%[2]d, %[1]d)`,
		rand.IntN(50), rand.IntN(5000), rand.IntN(5000)))
	return err
}

var schemaChanges = []string{
	"CREATE INDEX CONCURRENTLY IF NOT EXISTS by_balance ON accounts (balance)",
	"ALTER TABLE accounts ADD IF NOT EXISTS note text DEFAULT 'none'",
	"CREATE TABLE IF NOT EXISTS rich AS SELECT id FROM accounts WHERE balance > 100",
	"ALTER TABLE transfers ALTER amount TYPE numeric",
	"REINDEX TABLE CONCURRENTLY accounts",
	"DROP TABLE IF EXISTS rich",
	"ALTER TABLE transfers ALTER amount TYPE int",
	"ALTER TABLE accounts DROP IF EXISTS note",
	"DROP INDEX CONCURRENTLY IF EXISTS by_balance",
}

func changeSchema(ctx context.Context, conn *pgx.Conn, step int64) error {
	_, err := conn.Exec(ctx, schemaChanges[int(step)%len(schemaChanges)])
	return err
}

func bulkLoad(ctx context.Context, conn *pgx.Conn, step int64) error {
	if step%2 == 1 {
		_, err := conn.Exec(ctx, "TRUNCATE loaded")
		return err
	}
	var rows strings.Builder
	for range 20_000 {
		k := rand.Int64()
		fmt.Fprintf(&rows, "%d\t%0100d\n", k, k)
	}
	_, err := conn.PgConn().CopyFrom(ctx, strings.NewReader(rows.String()), "COPY loaded FROM STDIN")
	return err
}

// client repeats an action on random nodes. Errors are expected, because nodes are killed.
type client struct {
	action    func(ctx context.Context, conn *pgx.Conn, step int64) error
	pause     time.Duration
	successes atomic.Int64
}

// run repeats the action until ctx ends. It uses real time to limit the rate of the load.
func (c *client) run(ctx context.Context, urls []string) {
	for ; ctx.Err() == nil; time.Sleep(c.pause) {
		conn, err := pgx.Connect(ctx, urls[rand.IntN(len(urls))])
		if err != nil {
			continue
		}
		for i := 0; i < 20 && c.action(ctx, conn, c.successes.Load()) == nil; i++ {
			c.successes.Add(1)
			time.Sleep(c.pause)
		}
		_ = conn.Close(ctx)
	}
}

// fingerprint describes the valid indexes and the rows of all tables.
func (s session) fingerprint() string {
	all := s.rows(`SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indisvalid AND indrelid >= 16384 ORDER BY 1`)
	tables := s.rows("SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1")
	for table := range strings.SplitSeq(tables, ";") {
		all += "\n" + s.rows(fmt.Sprintf(
			"SELECT '%s', count(*), md5(string_agg(t::text, '' ORDER BY t::text)) FROM %[1]s t", table))
	}
	return all
}

// bank is a cluster of three nodes under transfers, schema changes and bulk loads.
type bank struct {
	session
	nodes   []*cluster.Node
	clients []*client
	ctx     context.Context
	stop    func()
}

func startBank(t *testing.T) *bank {
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	b := &bank{session: newSession(t, c.Nodes[0]), nodes: c.Nodes, clients: []*client{
		{action: transfer, pause: 5 * time.Millisecond}, {action: transfer, pause: 5 * time.Millisecond},
		{action: changeSchema, pause: 300 * time.Millisecond}, {action: bulkLoad, pause: time.Second},
	}}
	b.rows(bankSchema)
	b.rows("ALTER TABLE accounts SET (colocate_by = id)")
	b.rows("ALTER TABLE accounts SPLIT AT VALUES (1000), (2000), (3000), (4000)")
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	urls := []string{c.Nodes[0].URL(), c.Nodes[1].URL(), c.Nodes[2].URL()}
	for _, c := range b.clients {
		running.Go(func() { c.run(ctx, urls) })
	}
	b.ctx, b.stop = ctx, func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(b.stop)
	return b
}

// awaitWork waits until each client has succeeded once more.
func (b *bank) awaitWork() {
	for _, c := range b.clients {
		before := c.successes.Load()
		wait.Until(b.t, "a success of each client", func() bool { return c.successes.Load() > before })
	}
}

// kill kills the node that runs a job, and moves the session to another one. The default is the first node.
func (b *bank) kill(job string) *cluster.Node {
	address := b.rows("SELECT sql_address FROM cairn.nodes n JOIN cairn.jobs j ON n.id = j.node WHERE " + job)
	i := slices.IndexFunc(b.nodes, func(n *cluster.Node) bool { return strings.Contains(n.URL(), address) })
	b.nodes[i].Kill(b.t)
	b.node = b.nodes[(i+1)%len(b.nodes)]
	wait.For(b.t, func() (err error) {
		b.conn, err = pgx.Connect(b.ctx, b.node.URL())
		return err
	})
	return b.nodes[i]
}

// sample adds the fingerprints of random times that some kinds of backups cover.
func (b *bank) sample(states map[string]string, count int, kinds string) {
	for range count {
		at := b.rows(`SELECT min(start_time) + random() * (max(end_time) - min(start_time))
			FROM cairn.list_backups('@') WHERE kind IN (` + kinds + ")")
		b.rows("BEGIN AS OF SYSTEM TIME '" + at + "'")
		states[at] = b.fingerprint()
		b.rows("COMMIT")
	}
}

// watchAge samples the age of the archive from another cluster. The result ends that, and returns the maximum.
//
// It uses real time between the samples, which are only logged.
func (s session) watchAge() func() time.Duration {
	var oldest time.Duration
	var watching sync.WaitGroup
	ctx, cancel := context.WithCancel(s.t.Context())
	query := s.expand("SELECT now() - max(end_time) FROM cairn.list_backups('@') WHERE status = 'complete'")
	watching.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			var age time.Duration
			if err := s.conn.QueryRow(ctx, query).Scan(&age); err != nil && ctx.Err() == nil {
				s.t.Error(err)
			}
			oldest = max(oldest, age)
		}
	})
	return func() time.Duration {
		cancel()
		watching.Wait()
		return oldest
	}
}

const bankChecks = `SELECT * FROM cairn.check() -> ()
	SELECT sum(balance) FROM accounts -> (500000)
	SELECT nextval('transfers_id_seq') > coalesce(max(id), 0) FROM transfers -> (t)`

// TestBank backs up and archives a bank to S3, destroys its nodes under load, and restores the newest time and random
// ones into a single node. With -long, it also kills the coordinators of backups and of the archive. It logs the age
// of the archive, whose limit the simulation checks.
func TestBank(t *testing.T) {
	backups, kills, restores := 1, 0, 1
	if *long {
		backups, kills, restores = 4, 6, 20
	} else {
		t.Parallel()
	}
	target, b := startNode(t), startBank(t)
	b.location, _ = startFakeS3(t)
	target.location = b.location
	b.rows("SELECT cairn.create_backup_schedule('s', '@every 1h', '@', continuous => true)")
	b.await("last_success IS NOT NULL FROM cairn.backup_schedules")
	oldest := target.in("postgres").watchAge()
	for i := range backups {
		b.awaitWork()
		mode := map[bool]string{false: "incremental", true: "full"}[i == 2]
		id := b.rows("SELECT cairn.backup('@', mode => '" + mode + "')")
		if i%2 == 1 {
			b.await("status <> 'pending' FROM cairn.jobs WHERE id = " + id)
			victim := b.kill("j.id = " + id)
			victim.Start(t)
			victim.WaitReady(t)
		}
		t.Log(b.rows("SELECT cairn.await_job(" + id + ")"))
	}
	for range kills {
		victim := b.kill("kind = 'backup archive'")
		b.awaitArchive()
		victim.Start(t)
		victim.WaitReady(t)
		b.awaitWork()
	}
	b.awaitWork()
	b.awaitArchive()
	states := map[string]string{}
	b.sample(states, restores, "'full', 'incremental'")
	b.sample(states, restores, "'archive'")
	worst, destroyed := oldest(), time.Now()
	for _, n := range b.nodes {
		n.Kill(t)
	}
	b.stop()
	result, err := target.try("restore('@')")
	must(t, err)
	reached, err := time.Parse("restored the cluster as of 2006-01-02 15:04:05.999999-07",
		strings.Split(result, "\n")[0])
	must(t, err)
	t.Logf("%d transfers, %d schema changes, %d loads and truncations", b.clients[0].successes.Load()+
		b.clients[1].successes.Load(), b.clients[2].successes.Load(), b.clients[3].successes.Load())
	t.Logf("the restore is %s old, and the archive was at most %s old", destroyed.Sub(reached), worst)
	target.script(bankChecks)
	for at, want := range states {
		target.job("restore('@', 'postgres', into_database => 'copy', as_of => '"+at+"')", "restored")
		restored := target.in("copy")
		if got := restored.fingerprint(); got != want {
			t.Errorf("as of %s, the restore has\n%s\ninstead of\n%s", at, got, want)
		}
		restored.script(bankChecks)
		target.rows("DROP DATABASE copy WITH (FORCE)")
	}
}
