package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// writers insert numbered rows through some nodes and record which were acknowledged. Numbers are never reused, not
// even after an unknown outcome, so a duplicate row means that a write was applied twice.
type writers struct {
	next         atomic.Int64
	mu           sync.Mutex
	acknowledged []int64
	unknown      map[int64]bool
	latest       []int64 // the number of each writer's last acknowledged row
	stop         chan struct{}
	done         sync.WaitGroup
}

func startWriters(t *testing.T, nodes ...*Node) *writers {
	w := &writers{unknown: map[int64]bool{}, latest: make([]int64, len(nodes)), stop: make(chan struct{})}
	for i, n := range nodes {
		w.done.Add(1)
		go func() { defer w.done.Done(); w.run(i, n.URL()) }()
	}
	return w
}

func (w *writers) run(index int, url string) {
	ctx := context.Background()
	var conn *pgx.Conn
	defer func() {
		if conn != nil {
			conn.Close(ctx)
		}
	}()
	for {
		select {
		case <-w.stop:
			return
		default:
		}
		if conn == nil || conn.IsClosed() {
			c, err := pgx.Connect(ctx, url)
			if err != nil {
				wait.Pause()
				continue
			}
			conn = c
		}
		id := w.next.Add(1)
		attempt, cancel := context.WithTimeout(ctx, wait.Limit)
		_, err := conn.Exec(attempt, "INSERT INTO numbered (id, writer) VALUES ($1, $2)", id, index)
		cancel()
		w.mu.Lock()
		if err == nil {
			w.acknowledged = append(w.acknowledged, id)
			w.latest[index] = id
		} else if pgErr, ok := errors.AsType[*pgconn.PgError](err); !ok || pgErr.Code != "40001" {
			w.unknown[id] = true
		}
		w.mu.Unlock()
	}
}

func (w *writers) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.acknowledged)
}

// waitFor waits until that many more rows are acknowledged.
func (w *writers) waitFor(t *testing.T, more int) {
	t.Helper()
	target := w.count() + more
	wait.Until(t, "more acknowledged rows", func() bool { return w.count() >= target })
}

// verify stops the writers and checks each row.
func (w *writers) verify(t *testing.T, through *Node) {
	t.Helper()
	close(w.stop)
	w.done.Wait()
	rows, err := through.Connect(t).Query(context.Background(), "SELECT id, count(*) FROM numbered GROUP BY id")
	if err != nil {
		t.Fatal(err)
	}
	found := map[int64]int64{}
	var id, times int64
	if _, err := pgx.ForEachRow(rows, []any{&id, &times}, func() error { found[id] = times; return nil }); err != nil {
		t.Fatal(err)
	}
	acknowledged := map[int64]bool{}
	for _, id := range w.acknowledged {
		acknowledged[id] = true
		if found[id] != 1 {
			t.Errorf("row %d was acknowledged and is there %d times", id, found[id])
		}
	}
	for id, times := range found {
		if times != 1 || (!acknowledged[id] && !w.unknown[id]) {
			t.Errorf("row %d is there %d times; acknowledged %v, unknown %v", id, times, acknowledged[id],
				w.unknown[id])
		}
	}
	t.Logf("%d rows acknowledged, %d with unknown outcome, %d there", len(acknowledged), len(w.unknown), len(found))
}

func startNumbered(t *testing.T) *Cluster {
	t.Helper()
	c := StartCluster(t, 3)
	c.createNumbered(t)
	return c
}

func (c *Cluster) createNumbered(t *testing.T) {
	t.Helper()
	conn := c.Nodes[0].Connect(t)
	// The table has no primary key, so that a write that is applied twice shows as a duplicate.
	if _, err := conn.Exec(context.Background(), "CREATE TABLE numbered (id BIGINT, writer INT)"); err != nil {
		t.Fatal(err)
	}
	c.WaitReplicated(t)
}

// expectRecovery waits until each writer has completed a write that began after an event. The simulation checks how
// long that may take.
func (w *writers) expectRecovery(t *testing.T, event string) {
	t.Helper()
	begun := w.next.Load()
	wait.Until(t, "a row from each writer after the "+event, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return slices.Min(w.latest) > begun
	})
}

// holdLease transfers the lease of the first range to a node. That range holds the range directory, the system keys and
// all small tables, so losing this node is the worst case.
func (c *Cluster) holdLease(t *testing.T, holder *Node) {
	t.Helper()
	ctx := wait.Context(t)
	for index, n := range c.Nodes {
		if n != holder {
			continue
		}
		if err := c.transferLease(ctx, index); err != nil {
			t.Fatal("the lease could not be given to the node: ", err)
		}
	}
}

// transferLease implements holdLease. It retries until ctx ends.
func (c *Cluster) transferLease(ctx context.Context, to int) error {
	holder := c.Nodes[to]
	nodes, err := node.Connection{Host: holder.RPC, Insecure: true}.Nodes(ctx)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(nodes, func(s cluster.Status) bool { return s.SQLAddress == holder.SQL })
	if at < 0 || len(nodes[at].Stores) == 0 {
		return errors.New("the node does not know itself yet")
	}
	store := nodes[at].Stores[0].ID
	dialer := rpc.NewDialer(func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	})
	defer dialer.Close()
	for {
		for _, n := range c.Nodes {
			poseAsMember(ctx, dialer, n)
			poseAsMember(ctx, dialer, holder)
			_, err := dialer.Sender(n.RPC).Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
				{Kind: kvpb.AdminTransferLease, Key: keys.ClusterID, Admin: &kvpb.AdminArgs{Store: store}}}})
			if err != nil {
				continue
			}
			info, err := dialer.Sender(holder.RPC).Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: keys.ClusterID}},
			})
			if err == nil && info.Ranges[0].Leaseholder.Store == store {
				return nil
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		wait.Pause()
	}
}

func TestAcknowledgedRowsSurviveTheLossOfANode(t *testing.T) {
	t.Parallel()
	for lost := range tier.Pick(1, 3, 3) {
		t.Run(fmt.Sprintf("node %d", lost+1), func(t *testing.T) {
			t.Parallel()
			c := startNumbered(t)
			c.holdLease(t, c.Nodes[lost])
			w := startWriters(t, c.Nodes[(lost+1)%3], c.Nodes[(lost+2)%3])
			w.waitFor(t, 100)
			c.Nodes[lost].Kill(t)
			w.expectRecovery(t, "node was lost")
			c.Nodes[lost].Start(t)
			c.Nodes[lost].WaitReady(t)
			w.waitFor(t, 100)
			w.verify(t, c.Nodes[lost])
		})
	}
}

func TestAcknowledgedRowsSurviveTheLossOfAllNodes(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	w := startWriters(t, c.Nodes[0], c.Nodes[1])
	for range 2 {
		w.waitFor(t, 200)
		for _, n := range c.Nodes {
			n.Kill(t)
		}
		for _, n := range c.Nodes {
			n.Start(t)
		}
		for _, n := range c.Nodes {
			n.WaitReady(t)
		}
	}
	w.waitFor(t, 100)
	w.verify(t, c.Nodes[2])
}

// poseAsMember makes a node accept batches without a greeting, by gossiping like a member of release 0.1.0. The node
// learns nothing from that gossip, because it names no valid binary. A failure shows when the batch is refused.
func poseAsMember(ctx context.Context, d *rpc.Dialer, n *Node) {
	exchange := rpc.Call[cluster.ExchangeRequest, cluster.ExchangeResponse]
	if r, err := exchange(ctx, d, n.RPC, "Exchange", &cluster.ExchangeRequest{}); err == nil {
		_, _ = exchange(ctx, d, n.RPC, "Exchange", &cluster.ExchangeRequest{ClusterID: r.ClusterID})
	}
}
