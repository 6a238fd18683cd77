//go:build integration

package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// BenchmarkSplits splits a table CAIRN_BENCH_SPLITS times (default 10,000) on three nodes while clients write to it,
// and reports the split rate and the clients' latency. Each client writes its own rows, so any failed transaction fails
// the benchmark.
//
//	make bench NAME=splits
func BenchmarkSplits(b *testing.B) {
	splits := 10000
	if text := os.Getenv("CAIRN_BENCH_SPLITS"); text != "" {
		var err error
		if splits, err = strconv.Atoi(text); err != nil || splits < splitters {
			b.Fatalf("CAIRN_BENCH_SPLITS=%s", text)
		}
	}
	for range b.N {
		splitUnderWrites(b, splits)
	}
}

const (
	splitWriters = 6
	splitters    = 3
	// splitsPerStatement is how many splits a statement asks for.
	splitsPerStatement = 10
	// rowsPerSplit is how many rows a range has in the end.
	rowsPerSplit = 4
)

func splitUnderWrites(b *testing.B, splits int) {
	c := StartCluster(b, 3)
	c.WaitReplicated(b)
	rows := splits * rowsPerSplit
	ctx := context.Background()
	if _, err := c.Nodes[0].Connect(b).Exec(ctx, fmt.Sprintf(`CREATE TABLE pieces (id INT PRIMARY KEY, n INT NOT NULL);
		INSERT INTO pieces SELECT n, 0 FROM generate_series(1, %d) AS n`, rows)); err != nil {
		b.Fatal(err)
	}
	w := &pieceWriters{rows: rows, stop: make(chan struct{})}
	for i := range splitWriters {
		conn := c.Nodes[i%len(c.Nodes)].Connect(b)
		w.done.Go(func() { w.update(conn, i) })
	}
	time.Sleep(2 * time.Second)
	before := w.cut()

	begin := time.Now()
	points := rand.Perm(splits)
	var splitting sync.WaitGroup
	for i := range splitters {
		conn := c.Nodes[i].Connect(b)
		share := points[i*splits/splitters : (i+1)*splits/splitters]
		splitting.Go(func() {
			for some := range slices.Chunk(share, splitsPerStatement) {
				var values []string
				for _, p := range some {
					values = append(values, fmt.Sprintf("(%d)", p*rowsPerSplit+2))
				}
				if _, err := conn.Exec(
					ctx, "ALTER TABLE pieces SPLIT AT VALUES "+strings.Join(values, ", "),
				); err != nil {
					b.Errorf("splitting: %v", err)
				}
			}
		})
	}
	splitting.Wait()
	took := time.Since(begin)
	during := w.cut()
	close(w.stop)
	w.done.Wait()

	ranges, _ := c.Nodes[0].Metric("cairn_replicas")
	if int(ranges) < splits {
		b.Errorf("%v ranges after %d splits", ranges, splits)
	}
	for _, err := range w.failed {
		detail := ""
		if e, ok := errors.AsType[*pgconn.PgError](err); ok {
			detail = e.Detail
		}
		b.Errorf("a transaction failed: %v %s", err, detail)
	}
	var sum int
	if err := c.Nodes[1].Connect(b).QueryRow(ctx, "SELECT sum(n) FROM pieces").Scan(&sum); err != nil ||
		sum != w.written {
		b.Errorf("%d rows were written, the table tells of %d: %v", w.written, sum, err)
	}
	slices.Sort(before)
	slices.Sort(during)
	b.Logf(
		"%d splits in %s; %d transactions meanwhile, %d failed; p50 %s, p99 %s before; p50 %s, p99 %s, "+
			"longest %s during",
		splits, took.Round(time.Millisecond), len(during), len(w.failed), quantile(before, 0.5), quantile(before, 0.99),
		quantile(during, 0.5), quantile(during, 0.99), quantile(during, 1),
	)
	b.ReportMetric(float64(splits)/took.Seconds(), "splits/s")
	b.ReportMetric(float64(len(during))/took.Seconds(), "txn/s")
	b.ReportMetric(float64(len(w.failed)), "failed")
	b.ReportMetric(float64(quantile(during, 0.5).Microseconds())/1e3, "p50-ms")
	b.ReportMetric(float64(quantile(during, 0.99).Microseconds())/1e3, "p99-ms")
}

// quantile returns the quantile q of sorted durations.
func quantile(sorted []time.Duration, q float64) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[int(q*float64(len(sorted)-1))].Round(10 * time.Microsecond)
}

// pieceWriters are clients that each increment two of their own rows per transaction.
type pieceWriters struct {
	rows int
	stop chan struct{}
	done sync.WaitGroup

	mu      sync.Mutex
	took    []time.Duration // latencies since the last call to cut
	failed  []error
	written int
}

func (w *pieceWriters) update(conn *pgx.Conn, client int) {
	ctx := context.Background()
	own := func() int { return rand.IntN(w.rows/splitWriters)*splitWriters + client + 1 }
	for {
		select {
		case <-w.stop:
			return
		default:
		}
		begin := time.Now()
		written := 0
		err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
			for range 2 {
				done, err := tx.Exec(ctx, "UPDATE pieces SET n = n + 1 WHERE id = $1", own())
				if err != nil {
					return err
				}
				written += int(done.RowsAffected())
			}
			return nil
		})
		w.mu.Lock()
		if err != nil {
			w.failed = append(w.failed, err)
		} else {
			w.took = append(w.took, time.Since(begin))
			w.written += written
		}
		w.mu.Unlock()
		if err != nil && conn.IsClosed() {
			return
		}
	}
}

// cut returns and resets the recorded latencies.
func (w *pieceWriters) cut() []time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	took := w.took
	w.took = nil
	return took
}
