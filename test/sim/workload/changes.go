package workload

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/changefeed"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/sim/check"
)

// Changes follows two tables with a changefeed to a webhook, and with an ordered stream as logical replication does.
// Its clients write, truncate, load and alter the tables. Replaying either stream up to a resolved timestamp must
// give the tables as of that timestamp.
type Changes struct {
	sessions   sessions
	operations atomic.Int64
	splitKeys  [][]byte
	webhook    *http.Server
	// refusing makes the webhook fail.
	refusing atomic.Bool

	mu       sync.Mutex
	received []check.FeedMessage // guarded by mu

	ordered orderedStream // owned by client 0
	anomaly *check.Anomaly
}

// followedRows is the number of keys that the clients write.
const followedRows = 40

var followedTables = []string{"followed", "followed_log"}

// Name implements Workload.
func (*Changes) Name() string { return "change streams" }

// SplitKeys implements Workload.
func (w *Changes) SplitKeys() [][]byte { return w.splitKeys }

// Operations implements Workload.
func (w *Changes) Operations() int { return int(w.operations.Load()) }

// Check implements Workload.
func (w *Changes) Check() *check.Anomaly { return w.anomaly }

// Setup implements Workload.
func (w *Changes) Setup(ctx context.Context, e *Env) error {
	listener, err := e.Cluster.Network.Host("webhook").Listen("webhook:80")
	if err != nil {
		return err
	}
	w.webhook = &http.Server{Handler: w}
	go func() { _ = w.webhook.Serve(listener) }() // Finish ends it.
	if err := e.exec(ctx, "CREATE TABLE followed (id int PRIMARY KEY, v int, note text)",
		"CREATE TABLE followed_log (id int, v int)",
		"INSERT INTO followed SELECT g, 0 FROM generate_series(1, 20) g",
		`SELECT cairn.create_changefeed('http://webhook', '{followed,followed_log}', before => true,
			initial_scan => true, checkpoint_interval => '300 ms')`); err != nil {
		return err
	}
	ids, err := e.numbers(ctx,
		"SELECT oid::int8 FROM pg_class WHERE relname IN ('followed', 'followed_log') ORDER BY 1")
	if err != nil {
		return err
	}
	m, _ := e.Cluster.Serving()
	w.ordered.resolved = m.Node().DB().Clock().Now()
	im, err := m.Node().Catalog().ImageAt(ctx, w.ordered.resolved)
	if err != nil {
		return err
	}
	t := catalog.Clone(im.Get(catalog.ID(ids[0])).(*catalog.Table))
	w.ordered.database, w.splitKeys = t.Database, [][]byte{keys.Table(uint32(ids[1]))}
	for ; t.Primary.ID < 8 && err == nil; t.Primary.ID++ { // Each TRUNCATE and rewrite takes a new index ID.
		var key []byte
		key, _, err = rowenc.NewLayout(t, &t.Primary).AppendPartialKey(nil, []types.Datum{types.Int(followedRows / 2)})
		w.splitKeys = append(w.splitKeys, key)
	}
	return err
}

// ServeHTTP is the webhook.
func (w *Changes) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	var messages []check.FeedMessage
	if err := json.NewDecoder(request.Body).Decode(&messages); err != nil || w.refusing.Load() {
		response.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.received = append(w.received, messages...)
}

// Operate implements Workload. Client 0 reads the ordered stream, client 1 changes the schema, and the others write.
func (w *Changes) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	w.operations.Add(1)
	switch id {
	case 0:
		w.ordered.read(ctx, c.machine(), time.Duration(1+random.IntN(4))*time.Second, 200<<random.IntN(16))
	case 1:
		w.refusing.Store(random.IntN(8) == 0)
		time.Sleep(time.Duration(random.Int64N(int64(6 * time.Second))))
		w.refusing.Store(false)
		w.alter(ctx, e, c)
	default:
		begin := "BEGIN ISOLATION LEVEL " + []string{"READ COMMITTED", "SERIALIZABLE"}[random.IntN(2)]
		w.sessions.run(ctx, e, c, []string{"", begin}[random.IntN(2)], func(ctx context.Context, conn *pgx.Conn) error {
			for range 1 + random.IntN(3) {
				if _, err := conn.Exec(ctx, followedWrite(random)); err != nil {
					return err
				}
			}
			return nil
		})
	}
}

func followedWrite(random *rand.Rand) string {
	id, v := random.IntN(followedRows), random.IntN(1_000_000)
	return []string{
		fmt.Sprintf("INSERT INTO followed (id, v) VALUES (%d, %d) ON CONFLICT (id) DO UPDATE SET v = excluded.v", id,
			v),
		fmt.Sprintf("UPDATE followed SET v = v + 1 WHERE id IN (%d, %d)", id, random.IntN(followedRows)),
		fmt.Sprintf("UPDATE followed SET id = %d WHERE id = %d", random.IntN(followedRows), id),
		fmt.Sprintf("DELETE FROM followed WHERE id = %d", id),
		fmt.Sprintf("INSERT INTO followed_log VALUES (%d, %d)", id, v),
		fmt.Sprintf("DELETE FROM followed_log WHERE id = %d", id),
	}[random.IntN(6)]
}

// alter runs a schema change, a flashback or a bulk load in a transaction that may also write.
func (w *Changes) alter(ctx context.Context, e *Env, c *client) {
	flashback := fmt.Sprintf("SELECT * FROM cairn.flashback('-%d s', '{followed,followed_log}')", 1+c.random.IntN(12))
	statement := []string{
		"TRUNCATE followed", "TRUNCATE followed_log", "COPY", "CREATE INDEX ON followed_log (id)",
		"ALTER TABLE followed ADD COLUMN extra int DEFAULT 7", "ALTER TABLE followed DROP COLUMN extra",
		"ALTER TABLE followed ALTER v TYPE int8 USING v + 1", "ALTER TABLE followed ALTER v TYPE int4 USING v - 1",
		"ALTER TABLE followed ALTER id TYPE int8", "ALTER TABLE followed ALTER id TYPE int4",
		"ALTER TABLE followed SET (colocate_by = id)", "ALTER TABLE followed RESET (colocate_by)",
		flashback, flashback, flashback,
	}[c.random.IntN(15)]
	w.sessions.run(ctx, e, c, []string{"", "BEGIN"}[c.random.IntN(2)],
		func(ctx context.Context, conn *pgx.Conn) (err error) {
			if statement == "COPY" {
				err = bulkLoad(ctx, conn.PgConn())
			} else {
				_, err = conn.Exec(ctx, statement)
			}
			if err == nil && c.random.IntN(2) == 0 {
				_, err = conn.Exec(ctx, followedWrite(c.random))
			}
			return err
		})
}

// bulkLoad copies a few rows, whose spaces make the input large enough for a bulk load. It does not use CopyFrom, which
// waits for a mutex and so would stop the virtual time.
func bulkLoad(ctx context.Context, conn *pgconn.PgConn) (failure error) {
	deadline, _ := ctx.Deadline()
	_ = conn.Conn().SetWriteDeadline(deadline)
	defer func() { _ = conn.Conn().SetWriteDeadline(time.Time{}) }()
	conn.Frontend().Send(&pgproto3.Query{String: "COPY followed_log FROM STDIN"})
	for range 10 {
		conn.Frontend().Send(&pgproto3.CopyData{Data: []byte(strings.Repeat(" ", 32<<10) + "1\t2\n")})
	}
	conn.Frontend().Send(&pgproto3.CopyDone{})
	for err := conn.Frontend().Flush(); ; {
		var m pgproto3.BackendMessage
		if err == nil {
			m, err = conn.ReceiveMessage(ctx)
		}
		switch m := m.(type) {
		case nil:
			return errors.Join(err, conn.Conn().Close())
		case *pgproto3.ErrorResponse:
			failure = pgconn.ErrorResponseToPgError(m)
		case *pgproto3.ReadyForQuery:
			return failure
		}
	}
}

// Finish implements Workload. It waits until both streams have passed the last write.
func (w *Changes) Finish(ctx context.Context, e *Env) error {
	defer w.webhook.Close()
	w.sessions.close()
	end := hlc.Timestamp{WallTime: time.Now().Add(time.Second).UnixNano()}
	var received []check.FeedMessage
	for ; !slices.ContainsFunc(received, func(m check.FeedMessage) bool {
		return m.Op == "resolved" && m.Timestamp > changefeed.FormatTimestamp(end)
	}) || w.ordered.resolved.Less(end); time.Sleep(100 * time.Millisecond) {
		if ctx.Err() != nil {
			return fmt.Errorf("a change stream has stalled; the ordered one is at %s: %w", w.ordered.resolved,
				cmp.Or(w.ordered.failure, ctx.Err()))
		}
		if m, ok := e.Cluster.Serving(); ok {
			w.ordered.read(ctx, m, time.Second, 1<<20)
		}
		w.mu.Lock()
		received = w.received
		w.mu.Unlock()
	}
	w.anomaly = w.ordered.anomaly
	return errors.Join(w.compare(ctx, e, received), w.compare(ctx, e, w.ordered.messages))
}

// compare replays a stream, and compares the result with the tables at some of its resolved timestamps.
func (w *Changes) compare(ctx context.Context, e *Env, messages []check.FeedMessage) error {
	n := 0
	states, anomaly := check.ReplayFeed(messages, func(string) bool {
		n++
		return n%4 == 1
	})
	for _, at := range slices.Sorted(maps.Keys(states)) {
		for _, table := range followedTables {
			rows, err := rowsAsOf(ctx, e, table, at)
			if err != nil {
				return err
			}
			anomaly = cmp.Or(anomaly, check.CompareFeed(table, at, states[at]["public."+table], rows))
		}
	}
	w.anomaly = cmp.Or(w.anomaly, anomaly)
	return nil
}

func rowsAsOf(ctx context.Context, e *Env, table, at string) ([]check.FeedRow, error) {
	for ; ; time.Sleep(200 * time.Millisecond) {
		var all []check.FeedRow
		err := e.query(ctx, fmt.Sprintf("SELECT to_json(t) FROM %s t AS OF SYSTEM TIME '%s'", table, at),
			func(rows pgx.Rows) error {
				all = append(all, nil)
				return rows.Scan(&all[len(all)-1])
			})
		if err == nil || ctx.Err() != nil {
			return all, err
		}
	}
}
