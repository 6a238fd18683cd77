//go:build integration

package streams

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/wait"
)

// benchTime is the length of each run of pgbench.
var benchTime = flag.Duration("stream-time", 10*time.Second, "length of each run of the benchmarks")

// BenchmarkStreams measures what a stream costs pgbench's simple update at its highest rate, and how long its changes
// take to arrive. Each iteration runs pgbench with each kind of stream, between two runs without one. The consumers
// share the machine, so their work counts as cost too.
func BenchmarkStreams(b *testing.B) {
	for _, nodes := range []int{1, 3} {
		b.Run(fmt.Sprint("nodes=", nodes), func(b *testing.B) {
			c := cluster.StartCluster(b, nodes)
			if nodes > 1 {
				c.WaitReplicated(b)
			}
			s := &streamBench{B: b, node: c.Nodes[0], figures: map[string][]float64{}}
			s.db = connect(b, s.node.URL())
			mustRun(b, postgres.Program("pgbench"), "-i", "-s10", s.node.URL())
			s.db.run("CREATE PUBLICATION p FOR ALL TABLES")
			if nodes > 1 {
				s.db.run("ALTER TABLE pgbench_accounts SPLIT AT VALUES (250000), (500000), (750000), (1000001)")
			}
			s.pgbench() // This warms the caches and lets the leases settle.
			before := s.pgbench()
			for b.Loop() {
				feed, slot, after := s.withChangefeed(), s.withSlot(), s.pgbench()
				alone := (before + after) / 2
				s.note("tps", alone)
				s.note("feed-ratio", feed/alone)
				s.note("slot-ratio", slot/alone)
				before = after
			}
			for name, values := range s.figures {
				b.ReportMetric(quantile(values, 0.5), name)
			}
			b.Logf("%.2f", slices.Concat(s.figures["feed-ratio"], s.figures["slot-ratio"]))
		})
	}
}

type streamBench struct {
	*testing.B
	node    *cluster.Node
	db      database
	figures map[string][]float64

	mu     sync.Mutex
	delays []float64 // guarded by mu; from commit to arrival, in milliseconds
}

func (s *streamBench) note(name string, value float64) {
	s.figures[name] = append(s.figures[name], value)
}

func quantile(values []float64, q float64) float64 {
	return slices.Sorted(slices.Values(values))[int(q*float64(len(values)))]
}

func (s *streamBench) arrived(committed time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delays = append(s.delays, time.Since(committed).Seconds()*1000)
}

// pgbench returns the transactions per second.
func (s *streamBench) pgbench() float64 {
	out := mustRun(s, postgres.Program("pgbench"), "-n", "-N", "-Mprepared", "-c8", "--max-tries=10",
		fmt.Sprint("-T", benchTime.Seconds()), s.node.URL())
	tps, _ := strconv.ParseFloat(regexp.MustCompile(`tps = ([\d.]+)`).FindStringSubmatch(out)[1], 64)
	return tps
}

// measure runs pgbench, waits until a stream has delivered all transactions, and notes their delays.
func (s *streamBench) measure(name string) float64 {
	const count = "SELECT count(*) FROM pgbench_history"
	before, _ := strconv.Atoi(s.db.run(count))
	tps := s.pgbench()
	after, _ := strconv.Atoi(s.db.run(count))
	wait.For(s, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(s.delays) < after-before {
			return fmt.Errorf("%d of %d transactions have arrived", len(s.delays), after-before)
		}
		s.note(name+"-p50-ms", quantile(s.delays, 0.5))
		s.note(name+"-p99-ms", quantile(s.delays, 0.99))
		s.delays = nil
		return nil
	})
	return tps
}

func (s *streamBench) withChangefeed() float64 {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		body, _ := io.ReadAll(request.Body)
		// Each transaction inserts one row.
		for _, rest := range bytes.Split(body, []byte(`{"op":"insert","timestamp":"`))[1:] {
			nanoseconds, _ := strconv.ParseInt(string(rest[:19]), 10, 64)
			s.arrived(time.Unix(0, nanoseconds))
		}
	}))
	defer server.Close()
	job := s.db.run("SELECT cairn.create_changefeed('%s')", server.URL)
	s.db.await("SELECT resolved IS NOT NULL FROM cairn.changefeeds", "t")
	tps := s.measure("feed")
	s.db.run("SELECT cairn.cancel_job(%s)", job)
	s.db.await("SELECT count(*) FROM cairn.changefeeds", "0")
	return tps
}

func (s *streamBench) withSlot() float64 {
	conn := connect(s, s.node.URL()+"&replication=database")
	conn.run("CREATE_REPLICATION_SLOT bench TEMPORARY LOGICAL pgoutput NOEXPORT_SNAPSHOT")
	startReplication(s, conn, "bench")
	var reading sync.WaitGroup
	reading.Go(func() {
		var committed time.Time
		for {
			switch m, _ := receiveMessage(context.Background(), conn); m := m.(type) {
			case nil:
				return
			case *pglogrepl.BeginMessage:
				committed = m.CommitTime
			case *pglogrepl.InsertMessage:
				s.arrived(committed)
			}
		}
	})
	tps := s.measure("slot")
	_ = conn.Conn().Close()
	reading.Wait()
	s.db.await("SELECT count(*) FROM pg_replication_slots", "0")
	return tps
}
