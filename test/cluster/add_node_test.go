//go:build integration

package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/test/harness/usage"
)

// BenchmarkFourthNode loads CAIRN_BENCH_MIB of data (default 1024) into three nodes and adds a fourth while six clients
// update rows. It reports the rebalancing rate and its effect on the clients' latency. It repeats this with long, short
// and no think times, and decommissions the node after each round.
//
//	make bench NAME=fourth-node
//
// If CAIRN_BENCH_PROFILES names a directory, it receives the CPU profiles node1.pprof to node4.pprof. If
// CAIRN_BENCH_COLOCATE is set, the data is colocated.
func BenchmarkFourthNode(b *testing.B) {
	sizeMiB := 1024
	if text := os.Getenv("CAIRN_BENCH_MIB"); text != "" {
		var err error
		if sizeMiB, err = strconv.Atoi(text); err != nil {
			b.Fatal(err)
		}
	}
	c := StartCluster(b, 3)
	c.WaitReplicated(b)
	loadRandom(b, c, sizeMiB)
	c.WaitReplicated(b)
	for _, think := range []time.Duration{30 * time.Millisecond, 10 * time.Millisecond, 0} {
		b.Run(fmt.Sprint("think=", think), func(b *testing.B) {
			for range b.N {
				joinFourth(b, c, think)
				dismissFourth(b, c)
			}
		})
	}
}

// Rebalancing is complete when no data has arrived for movingPause. The metrics are polled only every lookPause,
// because that costs as much as several updates.
const (
	movingPause = 5 * time.Second
	lookPause   = time.Second
)

// dismissFourth decommissions the fourth node at a high snapshot rate.
func dismissFourth(b *testing.B, c *Cluster) {
	first, fourth := c.Nodes[0], c.Nodes[3]
	first.expect(b, true, nil, "setting", "set", "snapshot_rate", "500MiB/s")
	// The command has no timeout here, because it verifies all data first.
	id := fmt.Sprint(first.status(b, fourth).ID)
	out, err := exec.Command(Binary(b), "node", "decommission", id, "--host="+first.RPC).CombinedOutput()
	if err != nil {
		b.Fatalf("%v:\n%s", err, out)
	}
	first.expect(b, true, nil, "setting", "set", "snapshot_rate",
		fmt.Sprintf("%dMiB/s", raftstore.DefaultSnapshotBytesPerSecond>>20))
	<-fourth.Exited()
	c.Nodes = c.Nodes[:3]
}

func joinFourth(b *testing.B, c *Cluster, think time.Duration) {
	load := startUpdates(b, c.Nodes, think)
	time.Sleep(10 * time.Second) // warm-up
	rested := time.Now()
	time.Sleep(20 * time.Second)
	joined := time.Now()

	fourth := c.add(b, c.Nodes[0].RPC)
	fourth.WaitReady(b)
	nodes := c.Nodes

	type moment struct {
		at    time.Time
		bytes float64
		used  []time.Duration // processor time of each node
	}
	var first, beforeLast, last moment
	for begin := time.Now(); time.Since(begin) < 10*time.Minute; time.Sleep(lookPause) {
		received, _ := fourth.Metric("cairn_snapshot_received_bytes_total")
		if received <= last.bytes {
			if last.bytes > 0 && time.Since(last.at) > movingPause {
				break
			}
			continue
		}
		beforeLast, last = last, moment{at: time.Now(), bytes: received}
		for _, n := range nodes {
			last.used = append(last.used, n.cpuTime(b))
		}
		if first.bytes == 0 {
			first = last
			profile(b, nodes)
		}
	}
	load.end()
	took := last.at.Sub(first.at)
	if !beforeLast.at.After(first.at) {
		b.Fatalf("next to nothing moved to the fourth node: %.0f bytes", last.bytes)
	}
	before, during := load.between(rested, joined), load.between(first.at.Add(-lookPause), last.at)
	// The last interval is incomplete, so leave it out.
	rate := (beforeLast.bytes - first.bytes) / 1e6 / beforeLast.at.Sub(first.at).Seconds()
	b.Logf("%.0f MB moved in %s: %.1f MB/s", last.bytes/1e6, took.Round(100*time.Millisecond), rate)
	for i := range nodes {
		b.Logf("node %d: %.2f of a core", i+1, (last.used[i]-first.used[i]).Seconds()/took.Seconds())
	}
	b.Logf("updates: p50 %s, p99 %s, %d before; p50 %s, p99 %s, %d during; %d failed", before.quantile(0.5),
		before.quantile(0.99), len(before), during.quantile(0.5), during.quantile(0.99), len(during), load.failed)
	b.Logf("the longest one took %s before, %s since the node joined", before.quantile(1),
		load.between(joined, last.at).quantile(1))
	var course []int64
	for at := joined; at.Before(last.at); at = at.Add(time.Second) {
		course = append(course, load.between(at, at.Add(time.Second)).quantile(0.99).Milliseconds())
	}
	b.Logf("p99 second by second since then, ms: %v", course)
	b.ReportMetric(rate, "MB/s")
	b.ReportMetric(float64(during.quantile(0.99))/float64(before.quantile(0.99)), "p99-times")
	b.ReportMetric(float64(before.quantile(0.99).Microseconds())/1e3, "p99before-ms")
	b.ReportMetric(float64(during.quantile(0.99).Microseconds())/1e3, "p99during-ms")
}

// profile takes CPU profiles of the nodes if CAIRN_BENCH_PROFILES is set.
func profile(b *testing.B, nodes []*Node) {
	directory := os.Getenv("CAIRN_BENCH_PROFILES")
	if directory == "" {
		return
	}
	var done sync.WaitGroup
	b.Cleanup(done.Wait)
	for i, n := range nodes {
		done.Go(func() {
			answer, err := http.Get("http://" + n.HTTP + "/debug/pprof/profile?seconds=8")
			if err != nil {
				b.Log(err)
				return
			}
			defer answer.Body.Close()
			content, err := io.ReadAll(answer.Body)
			if err == nil {
				err = os.WriteFile(filepath.Join(directory, fmt.Sprintf("node%d.pprof", i+1)), content, 0o644)
			}
			if err != nil {
				b.Log(err)
			}
		})
	}
}

// loadRandom fills a table with rows that don't compress.
func loadRandom(b *testing.B, c *Cluster, sizeMiB int) {
	b.Helper()
	ctx := context.Background()
	conn := c.Nodes[0].Connect(b)
	if _, err := conn.Exec(
		ctx,
		"CREATE TABLE bulk (id INT PRIMARY KEY, data BYTEA); CREATE TABLE hot (id INT PRIMARY KEY, n INT); INSERT "+
			"INTO hot SELECT n, 0 FROM generate_series(1, 2000) AS n",
	); err != nil {
		b.Fatal(err)
	}
	if os.Getenv("CAIRN_BENCH_COLOCATE") != "" {
		if _, err := conn.Exec(ctx, "ALTER TABLE bulk SET (colocate_by = id)"); err != nil {
			b.Fatal(err)
		}
	}
	const rowBytes, rowsAtOnce = 16 << 10, 128 // 2 MiB
	id := 0
	for range sizeMiB / 2 {
		rows := make([][]any, rowsAtOnce)
		for i := range rows {
			data := make([]byte, rowBytes)
			rand.Read(data)
			id++
			rows[i] = []any{id, data}
		}
		for try := 0; ; try++ {
			_, err := conn.CopyFrom(ctx, pgx.Identifier{"bulk"}, []string{"id", "data"}, pgx.CopyFromRows(rows))
			if err == nil {
				break
			}
			if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "40001" || try == 20 {
				b.Fatal(err)
			}
		}
	}
}

// updates are clients that update single rows.
type updates struct {
	stop chan struct{}
	done sync.WaitGroup

	mu     sync.Mutex
	took   []update // guarded by mu
	failed int      // guarded by mu
}

type update struct {
	begin time.Time
	took  time.Duration
}

type latencies []time.Duration

func (l latencies) quantile(q float64) time.Duration {
	if len(l) == 0 {
		return 0
	}
	slices.Sort(l)
	return l[min(int(q*float64(len(l))), len(l)-1)]
}

func startUpdates(b *testing.B, nodes []*Node, think time.Duration) *updates {
	u := &updates{stop: make(chan struct{})}
	for i := range 6 {
		conn := nodes[i%len(nodes)].Connect(b)
		u.done.Go(func() {
			for n := i; ; n += 6 {
				select {
				case <-u.stop:
					return
				default:
				}
				begin := time.Now()
				_, err := conn.Exec(context.Background(), "UPDATE hot SET n = n + 1 WHERE id = $1", n%2000+1)
				u.mu.Lock()
				u.took = append(u.took, update{begin, time.Since(begin)})
				if err != nil {
					u.failed++
				}
				u.mu.Unlock()
				time.Sleep(think)
			}
		})
	}
	return u
}

// between returns the latencies of the updates that began between two times.
func (u *updates) between(from, to time.Time) latencies {
	u.mu.Lock()
	defer u.mu.Unlock()
	var took latencies
	for _, each := range u.took {
		if !each.begin.Before(from) && each.begin.Before(to) {
			took = append(took, each.took)
		}
	}
	return took
}

func (u *updates) end() {
	close(u.stop)
	u.done.Wait()
}

// cpuTime returns the processor time that the process has used.
func (n *Node) cpuTime(t Owner) time.Duration {
	t.Helper()
	used, err := usage.OwnCPU(n.PID())
	if err != nil {
		t.Fatal(err)
	}
	return used
}
