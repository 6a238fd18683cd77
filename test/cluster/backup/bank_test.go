package backup

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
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

// TestBank takes backups of three nodes during transfers, schema changes and bulk loads, and restores random times into
// a single node. With -long, it also kills a node during every second backup.
func TestBank(t *testing.T) {
	t.Parallel()
	backups, restores := 2, 3
	if *long {
		backups, restores = 8, 20
	}
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	s := newSession(t, c.Nodes[0])
	s.rows(bankSchema)
	s.rows("ALTER TABLE accounts SET (colocate_by = id)")
	s.rows("ALTER TABLE accounts SPLIT AT VALUES (1000), (2000), (3000), (4000)")
	s.job("backup('@', 'postgres')", "full")
	urls := []string{c.Nodes[0].URL(), c.Nodes[1].URL(), c.Nodes[2].URL()}
	clients := []*client{
		{action: transfer, pause: 5 * time.Millisecond}, {action: transfer, pause: 5 * time.Millisecond},
		{action: changeSchema, pause: 300 * time.Millisecond}, {action: bulkLoad, pause: time.Second},
	}
	ctx, stop := context.WithTimeout(t.Context(), 15*time.Minute)
	defer stop()
	var running sync.WaitGroup
	for _, c := range clients {
		running.Go(func() { c.run(ctx, urls) })
	}
	for i := range backups {
		for _, c := range clients { // Each backup has some work of each client.
			for before := c.successes.Load(); c.successes.Load() == before; time.Sleep(10 * time.Millisecond) {
				must(t, ctx.Err())
			}
		}
		mode := map[bool]string{false: "incremental", true: "full"}[i == 5]
		id := s.rows("SELECT cairn.backup('@', 'postgres', mode => '" + mode + "')")
		if victim := c.Nodes[i%3]; *long && i%2 == 1 {
			s.await("status <> 'pending' FROM cairn.jobs WHERE id = " + id)
			victim.Kill(t)
			victim.Start(t)
			victim.WaitReady(t)
			s = s.in("postgres")
		}
		t.Log(s.rows("SELECT cairn.await_job(" + id + ")"))
	}
	stop()
	running.Wait()
	t.Logf("%d transfers, %d schema changes, %d loads and truncations", clients[0].successes.Load()+
		clients[1].successes.Load(), clients[2].successes.Load(), clients[3].successes.Load())

	target := startNode(t)
	target.location = s.location
	for range restores {
		at := s.rows(
			"SELECT min(start_time) + random() * (max(end_time) - min(start_time)) FROM cairn.list_backups('@')")
		target.job("restore('@', into_database => 'copy', as_of => '"+at+"')", "restored")
		restored := target.in("copy")
		s.rows("BEGIN AS OF SYSTEM TIME '" + at + "'")
		if got, want := restored.fingerprint(), s.fingerprint(); got != want {
			t.Errorf("as of %s, the restore has\n%s\ninstead of\n%s", at, got, want)
		}
		s.rows("COMMIT")
		restored.script(`SELECT * FROM cairn.check() -> ()
			SELECT sum(balance) FROM accounts -> (500000)
			SELECT nextval('transfers_id_seq') > coalesce(max(id), 0) FROM transfers -> (t)`)
		target.rows("DROP DATABASE copy WITH (FORCE)")
	}
}
