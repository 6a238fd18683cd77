package exec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// testCluster has three Exchanges over one store. Node 1 is the gateway of the session.
type testCluster struct {
	*session
	t     *testing.T
	db    *txn.DB
	nodes [4]*Exchange // by ID
	// before, if set, sees each message to another node, and can make it fail.
	before func(ctx context.Context, to kvpb.NodeID, m *message) error
}

type testPeers struct {
	cluster *testCluster
	self    kvpb.NodeID
}

func (p testPeers) Nodes() []kvpb.NodeID {
	return slices.DeleteFunc([]kvpb.NodeID{1, 2, 3}, func(id kvpb.NodeID) bool { return id == p.self })
}

func (p testPeers) Exchange(ctx context.Context, to kvpb.NodeID, request []byte) ([]byte, error) {
	if before := p.cluster.before; before != nil {
		var m message
		if _, err := decodeEnvelope(request, &m); err != nil {
			return nil, err
		}
		if err := before(ctx, to, &m); err != nil {
			return nil, err
		}
	}
	return p.cluster.nodes[to].Answer(ctx, request)
}

// inThirds divides each index by its first column. Its second boundary lies within the entries of one value.
func inThirds(self kvpb.NodeID) func(context.Context, kvpb.Span) []RangeSpan {
	return func(_ context.Context, span kvpb.Span) (parts []RangeSpan) {
		_, _, rest, _ := keys.DecodeIndex(span.Key)
		index := span.Key[:len(span.Key)-len(rest)]
		bounds := [][]byte{
			keys.EncodeVarintAscending(slices.Clone(index), 200),
			keys.EncodeVarintAscending(keys.EncodeVarintAscending(slices.Clone(index), 1500), 3000),
			span.EndKey,
		}
		for i, at := range bounds {
			at = keys.Earlier(at, span.EndKey)
			if bytes.Compare(span.Key, at) < 0 {
				node := kvpb.NodeID(i + 1)
				parts = append(parts, RangeSpan{kvpb.Span{Key: span.Key, EndKey: at}, node, node == self})
				span.Key = at
			}
		}
		return parts
	}
}

// newTestCluster creates the tables of newSpilling, and a table with an index on its column k.
func newTestCluster(t *testing.T, memory int64) *testCluster {
	c := &testCluster{session: newSession(), t: t, db: startNode(t)}
	c.catalog.rows = spillRows
	for id := kvpb.NodeID(1); id <= 3; id++ {
		c.nodes[id] = NewExchange(ExchangeConfig{
			Node: id, Peers: testPeers{c, id}, DB: c.db, Logger: slog.New(slog.DiscardHandler),
			Memory: limit.NewMemory(memory, nil), Disk: memoryDisk(t), RangeSpans: inThirds(id),
		})
		t.Cleanup(c.nodes[id].Close)
	}
	const indexed = "indexed\nid int4 not null\nk int4\nv int4\nindex by_k k"
	for _, table := range slices.Concat(spillingTables, []string{indexed}) {
		if err := c.createTable(table); err != nil {
			t.Fatal(err)
		}
	}
	for _, insert := range slices.Concat(spillingRows,
		[]string{"insert into indexed select i, i % 1501, i % 13 from generate_series(1, 6000) i"}) {
		c.alone(insert)
	}
	c.env.RangeSpans, c.env.ForceParallel = inThirds(1), true
	return c
}

// in runs a statement in a transaction.
func (c *testCluster) in(x *txn.Txn, exchange *Exchange, query string) string {
	x.Step()
	c.env.Txn, c.env.Exchange = x, exchange
	out, err := c.execute(c.t, query)
	if err != nil {
		return describe(err)
	}
	return out
}

func (c *testCluster) commit(exchange *Exchange, query string) string {
	x := c.db.Begin(txn.Options{})
	out := c.in(x, exchange, query)
	if err := x.Commit(context.Background()); err != nil {
		c.t.Fatal(err)
	}
	return out
}

func (c *testCluster) alone(query string) string       { return c.commit(nil, query) }
func (c *testCluster) distributed(query string) string { return c.commit(c.nodes[1], query) }

// checkReleased checks that no node has kept anything.
func (c *testCluster) checkReleased(query string) {
	c.t.Helper()
	c.nodes[1].background.Wait()
	for _, x := range c.nodes[1:] {
		x.mu.Lock()
		flows := len(x.flows)
		x.mu.Unlock()
		if memory, disk := x.config.Memory.Used(), x.config.Disk.Used(); flows > 0 || memory != 0 || disk != 0 {
			c.t.Errorf("%s: node %d keeps %d flows, %d bytes of memory and %d of disk space", query, x.config.Node,
				flows, memory, disk)
		}
	}
}

const largeJoin = "select a.part, count(*), max(b.text) from wide a join wide b on a.k = b.k group by 1"

// distributedQueries must all be distributed. A leading "*" means that the order of the rows is compared too.
var distributedQueries = []string{
	largeJoin,
	"select count(*), count(k), sum(k), sum(amount), avg(k), avg(amount), min(text), bool_or(k > 5) from wide",
	"select count(*), sum(k), avg(k), max(text) from wide where id < 0",
	"select part, count(*) filter (where k > 100), avg(k) filter (where k < 0) from wide group by 1",
	"select count(distinct k), sum(distinct part) from wide",
	"*select k, count(*), sum(id) from indexed group by k having count(*) > 3 order by 3",
	"select json_agg(n) from (select k, sum(id) n from indexed group by k order by k) s",
	"select json_agg(n) from (select k, sum(id) n from indexed group by k order by k desc) s",
	"select json_agg(n) from (select id, count(*) * id n from indexed where k = 1500 group by id order by id) s",
	"select k, string_agg(id::text, ',' order by id desc) from wide group by k",
	"select count(*) from (select distinct part, left(text, 1) from wide) s",
	"*select id, k from wide order by k desc nulls first, id",
	"*select id, k from wide order by k, id limit 7 offset 3",
	"*select a.id, b.id from wide a full join few b on a.k = b.k order by 1, 2",
	"select b.k, count(a.id) from wide a right join few b on a.k = b.k + 2900 group by 1",
	"select count(*) from wide a where a.k not in (select k from wide where id between 45 and 55)",
	"select count(*) from wide a where a.k not in (select k from few)",
	"select count(*) from wide a join few b on a.k < b.k and a.id < 300",
	"select count(*) from wide a join wide b on a.amount = b.k::numeric",
	"select count(*) from wide a join few b on a.k = b.k and b.id < 0",
	"select count(*), sum(b.v) from few a join indexed b on b.k = a.k",
	"select count(*) from wide join generate_series(1, 50) g on k = g",
	"select count(*) from wide where amount > (select avg(amount) from wide)",
	"select id, (select count(*) from wide where k < f.k) from few f where id < 4",
}

// TestExchangeOfSets checks that set-returning functions run where their input rows are.
func TestExchangeOfSets(t *testing.T) {
	c := newTestCluster(t, 0)
	for query, atGateway := range map[string]bool{
		"select g, count(*), sum(id) from indexed, generate_series(1, v) g where g <> 2 and g < k group by g": false,
		"select w, count(*) from indexed, string_to_table(k::text, null) w group by w":                        false,
		"select a, b, count(*) from indexed, unnest(string_to_array(k::text, '1'), '{1}'::int[]) u(a, b) " +
			"group by a, b": false,
		"select key, max(value) from indexed, jsonb_each_text(('{\"' || v::text || '\": 1}')::jsonb) group by 1": false,
		"select a, b, count(*) from (select generate_series(1, v) a, generate_series(v, 5) b from indexed) s " +
			"group by a, b": false,
		"select n, count(*) from indexed, generate_series(2, v) with ordinality g(g, n) group by n": true,
		"select g, count(*) from indexed left join generate_series(2, v) g on true group by g":      true,
	} {
		var shipped atomic.Bool
		c.before = func(_ context.Context, _ kvpb.NodeID, m *message) error {
			hasSets := func(o stageOperator) bool { return o.Sets != nil }
			if m.Run != nil && slices.ContainsFunc(m.Run.Operators, hasSets) {
				shipped.Store(true)
			}
			return nil
		}
		want, got := c.alone(query), c.distributed(query)
		if !sameRows(want, got, false) || strings.HasPrefix(want, "ERROR") {
			t.Errorf("%s\ngot  %s\nwant %s", query, beginning(got), beginning(want))
		}
		if failed := c.nodes[1].Statistics().Failed; shipped.Load() == atGateway || failed > 0 {
			t.Errorf("%s: sent to other nodes: %v; failures: %d", query, shipped.Load(), failed)
		}
		c.checkReleased(query)
	}
}

// TestExchangeOfLookupRanges checks that the bounds of a lookup join reach the other nodes.
func TestExchangeOfLookupRanges(t *testing.T) {
	c := newTestCluster(t, 0)
	if err := c.createTable("pairs\nid int4 not null\nk int4\nv int4\nindex by_both k,v"); err != nil {
		t.Fatal(err)
	}
	c.alone("insert into pairs select i, i / 10 * 10 + 1, i % 10 from generate_series(1, 1500) i")
	var shipped atomic.Bool
	c.before = func(_ context.Context, _ kvpb.NodeID, m *message) error {
		hasRange := func(o stageOperator) bool { return o.Low != nil && o.High != nil }
		if m.Run != nil && slices.ContainsFunc(m.Run.Operators, hasRange) {
			shipped.Store(true)
		}
		return nil
	}
	const query = "select count(*), sum(p.v) from indexed i join pairs p on p.k = i.k " +
		"where i.id % 1300 = 1 and p.v > 3 and p.v <= 6"
	if want, got := c.alone(query), c.distributed(query); got != want || !shipped.Load() {
		t.Errorf("got %s, want %s; sent to other nodes: %v", got, want, shipped.Load())
	}
}

// TestExchange compares distributed queries with those of a single node, with and without spilling.
func TestExchange(t *testing.T) {
	tier.Integration(t)
	for _, memory := range []int64{0, 2 << 20} {
		c := newTestCluster(t, memory)
		for i, query := range slices.Concat(distributedQueries, spillingQueries) {
			query, ordered := strings.CutPrefix(strings.TrimPrefix(query, "-"), "*")
			want, before := c.alone(query), c.nodes[1].Statistics()
			if got := c.distributed(query); !sameRows(want, got, ordered) || strings.HasPrefix(want, "ERROR") {
				t.Errorf("%s\ngot  %s\nwant %s", query, beginning(got), beginning(want))
			}
			after := c.nodes[1].Statistics()
			if after.Failed > before.Failed || (i < len(distributedQueries) && after.Completed == before.Completed) {
				t.Errorf("with %d bytes, %s was not distributed: %+v", memory, query, after)
			}
			c.checkReleased(query)
		}
		if spilled := c.nodes[2].config.Disk.serial.Load() > 0; spilled != (memory > 0) {
			t.Errorf("with %d bytes, node 2 has spilled: %v", memory, spilled)
		}
	}
}

// TestExchangeFailures disturbs each message of a query in turn. The query must return the right rows regardless.
func TestExchangeFailures(t *testing.T) {
	c := newTestCluster(t, 0)
	const query = "select g, count(*) from wide a join wide b on a.k = b.k join generate_series(1, 3) g " +
		"on a.part = g group by 1"
	want := c.alone(query)
	for name, disturb := range map[string]func(kvpb.NodeID, *message) error{
		"lost":      func(kvpb.NodeID, *message) error { return errors.New("the connection was reset") },
		"restarted": func(to kvpb.NodeID, m *message) error { c.nodes[to].discard(m.Flow); return nil },
		"short of memory": func(to kvpb.NodeID, _ *message) error {
			c.nodes[to].Flows(func(_ int64, _ time.Duration, cancel func()) {
				if cancel != nil {
					cancel()
				}
			})
			return nil
		},
	} {
		failed := c.nodes[1].Statistics().Failed
		for fatal := int64(1); ; fatal++ {
			var count atomic.Int64
			c.before = func(_ context.Context, to kvpb.NodeID, m *message) error {
				if !m.Discard && count.Add(1) == fatal {
					return disturb(to, m)
				}
				return nil
			}
			if got := c.distributed(query); !sameRows(want, got, false) {
				t.Fatalf("%s at message %d:\ngot  %s\nwant %s", name, fatal, got, want)
			}
			if c.checkReleased(name); count.Load() < fatal {
				break
			}
		}
		if c.nodes[1].Statistics().Failed < failed+3 {
			t.Errorf("%s: too few executions have failed", name)
		}
	}
}

func TestExchangeReportsTheErrorOfAnExpression(t *testing.T) {
	c := newTestCluster(t, 0)
	const query = "select sum(100 / (id - 2000)) from wide"
	if got := c.distributed(query); got != c.alone(query) || !strings.Contains(got, "22012") {
		t.Errorf("got %s", got)
	}
	c.checkReleased(query)
}

// TestExchangeAndTransactions checks that other nodes see a transaction's writes, and that their reads are validated.
func TestExchangeAndTransactions(t *testing.T) {
	c, ctx := newTestCluster(t, 0), context.Background()
	const count = "select count(*) from wide"
	x := c.db.Begin(txn.Options{})
	c.in(x, nil, "insert into wide values (90000)")
	for _, flushed := range []bool{false, true} {
		before := c.nodes[3].Statistics().Stages
		if got := c.in(x, c.nodes[1], count); got != fmt.Sprintln(spillRows+1) {
			t.Errorf("flushed %v: got %s", flushed, got)
		}
		if distributed := c.nodes[3].Statistics().Stages > before; distributed != flushed {
			t.Errorf("flushed %v: distributed %v", flushed, distributed)
		}
		if err := x.Flush(ctx); err != nil {
			t.Fatal(err)
		}
	}
	if err := x.Rollback(ctx); err != nil {
		t.Fatal(err)
	}

	// This is write skew: each transaction changes the table that the other one has counted.
	first, second := c.db.Begin(txn.Options{}), c.db.Begin(txn.Options{})
	c.in(first, c.nodes[1], count)
	c.in(second, c.nodes[1], "select count(*) from few")
	c.in(first, nil, "insert into few values (9000)")
	c.in(second, nil, "insert into wide values (90000)")
	if err := errors.Join(second.Commit(ctx), first.Commit(ctx)); !txn.IsRetryable(err) {
		t.Errorf("the commits returned %v", err)
	}
}

func TestExchangeGivesUpOnASilentNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 0)
		want := c.alone(largeJoin)
		var count atomic.Int64
		c.before = func(ctx context.Context, to kvpb.NodeID, _ *message) error {
			if to == 3 && count.Add(1) > 1 { // Node 3 runs one stage, and keeps its rows.
				<-ctx.Done()
			}
			return ctx.Err()
		}
		began := time.Now()
		if got := c.distributed(largeJoin); !sameRows(want, got, false) {
			t.Errorf("got %s, want %s", got, want)
		}
		if took := time.Since(began); took != heartbeatInterval+heartbeatTimeout {
			t.Errorf("the query took %v of virtual time", took)
		}
		if c.nodes[3].config.Memory.Used() == 0 {
			t.Error("node 3 has no rows to discard")
		}
		time.Sleep(flowTimeout)
		c.checkReleased("after the timeout")
	})
}

// TestPanicInStage checks that neither the node that runs a stage nor the goroutines that send it end the process.
func TestPanicInStage(t *testing.T) {
	c := newTestCluster(t, 0)
	want := c.alone(largeJoin)
	for name, before := range map[string]func(context.Context, kvpb.NodeID, *message) error{
		"stage": func(ctx context.Context, to kvpb.NodeID, m *message) error {
			if m.Run == nil {
				return nil
			}
			request, _ := encodeEnvelope(m, nil)
			_, err := c.nodes[to].Answer(explosive{ctx}, request)
			return err
		},
		"request": func(_ context.Context, _ kvpb.NodeID, m *message) error {
			if m.Run != nil {
				panic("injected")
			}
			return nil
		},
	} {
		c.before = before
		failed := c.nodes[1].Statistics().Failed
		if got := c.distributed(largeJoin); !sameRows(want, got, false) || c.nodes[1].Statistics().Failed == failed {
			t.Errorf("%s: got %s after %+v", name, beginning(got), c.nodes[1].Statistics())
		}
		c.checkReleased(name)
	}
}
