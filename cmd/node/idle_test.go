package node

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/server"
)

// BenchmarkIdleRanges measures the cost of idle ranges. It starts three nodes with on-disk stores in one process,
// splits a table into CAIRN_IDLE_RANGES ranges (default 10,000), and waits until all have quiesced. It reports how much
// more processor time and memory the nodes use than without these ranges. It then measures the restart of one node.
//
//	make bench NAME=idle CAIRN_IDLE_RANGES=100000
func BenchmarkIdleRanges(b *testing.B) {
	count := 10000
	if s := os.Getenv("CAIRN_IDLE_RANGES"); s != "" {
		var err error
		if count, err = strconv.Atoi(s); err != nil {
			b.Fatal(err)
		}
	}
	dir := b.TempDir()
	config := func(i int) Config {
		c := DemoConfig(slog.New(slog.DiscardHandler))
		c.FS, c.StoreDir = vfs.Default, filepath.Join(dir, fmt.Sprint("node", i+1))
		return c
	}
	d, err := startTogether(b.Context(), 3, config)
	if err != nil {
		b.Fatal(err)
	}
	idleExec(b, d.Nodes[0], "CREATE TABLE pieces (id INT PRIMARY KEY)")
	awaitAll(b, d, "the first ranges sleep", func(s *server.Statistics) bool {
		return s.Ranges > 0 && s.Underreplicated == 0 && s.Unquiesced == 0
	})
	before, resident := heapBytes(), residentBytes(b)

	begin, used := time.Now(), processTime(b)
	splitIdle(b, d, count)
	split := time.Since(begin)
	b.ReportMetric((processTime(b)-used).Seconds()*1000/float64(count), "cpu-ms/split")
	// A few ranges are always active: the system ranges, and those in a consistency check.
	awaitAll(b, d, "all ranges sleep", func(s *server.Statistics) bool {
		return s.Ranges > count && s.Unquiesced <= 3+count/5000
	})
	slept := time.Since(begin)
	awaitAll(b, d, "nobody uses them", func(s *server.Statistics) bool { return s.Used < 100+count/50 })

	heap, residentNow := heapBytes(), residentBytes(b)
	const watched = 30 * time.Second
	cpu := processTime(b)
	time.Sleep(watched)
	cpu = processTime(b) - cpu
	replicas := float64(3 * count)
	b.ReportMetric(100*cpu.Seconds()/watched.Seconds(), "%core/3nodes")
	b.ReportMetric((float64(heap)-float64(before))/replicas, "heapB/replica")
	b.ReportMetric((float64(residentNow)-float64(resident))/replicas, "rssB/replica")
	b.ReportMetric(float64(count)/split.Seconds(), "splits/s")
	b.ReportMetric((slept - split).Seconds(), "s-to-sleep")
	b.ReportMetric(0, "ns/op")

	begin = time.Now()
	if err := d.Nodes[2].Stop(b.Context()); err != nil {
		b.Error(err)
	}
	stopped := time.Since(begin)
	// Wait for the other nodes to take over first. In production that work would run on other machines.
	others := d.Nodes[:2]
	awaitAll(b, &Demo{Nodes: others}, "the others lead all ranges", func(s *server.Statistics) bool {
		return others[0].statistics().Leaders+others[1].statistics().Leaders > count && s.Unquiesced <= 3+count/5000
	})
	again := config(2)
	again.Join = []string{d.Nodes[0].rpcAddress}
	begin, used = time.Now(), processTime(b)
	if d.Nodes[2], err = Start(b.Context(), again); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(stopped.Seconds(), "s-to-stop")
	b.ReportMetric(time.Since(begin).Seconds(), "s-to-start")
	b.ReportMetric((processTime(b) - used).Seconds(), "cpu-s/start")
	idleExec(b, d.Nodes[2], "SELECT count(*) FROM pieces WHERE id = 1")
	b.ReportMetric(time.Since(begin).Seconds(), "s-to-query")
	if err := d.Stop(context.Background()); err != nil {
		b.Error(err)
	}
}

// splitIdle splits the table into count ranges, through all nodes.
func splitIdle(b *testing.B, d *Demo, count int) {
	const perStatement = 500
	bounds := make([]string, count)
	for i := range bounds {
		bounds[i] = fmt.Sprintf("(%d)", i+1)
	}
	// Shuffle the split keys, so that the splits are spread over many ranges from the start.
	rand.Shuffle(count, func(i, j int) { bounds[i], bounds[j] = bounds[j], bounds[i] })
	statements := make(chan []string)
	var splitting sync.WaitGroup
	for _, n := range d.Nodes {
		splitting.Go(func() {
			for some := range statements {
				sql := "ALTER TABLE pieces SPLIT AT VALUES " + strings.Join(some, ", ")
				// A retry skips the splits that have succeeded.
				err := tryIdle(n, sql)
				for tries := 1; err != nil && tries < 5; tries++ {
					b.Logf("a SPLIT AT is run again: %v", err)
					err = tryIdle(n, sql)
				}
				if err != nil {
					b.Error(err)
				}
			}
		})
	}
	for some := range slices.Chunk(bounds, perStatement) {
		statements <- some
	}
	close(statements)
	splitting.Wait()
}

func idleExec(b *testing.B, n *Node, sql string) {
	if err := tryIdle(n, sql); err != nil {
		b.Error(err)
	}
}

func tryIdle(n *Node, sql string) error {
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, n.URL()+"?sslmode=disable")
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	_, err = conn.PgConn().Exec(ctx, sql).ReadAll()
	return err
}

// awaitAll waits until a condition holds for the statistics of each node.
func awaitAll(b *testing.B, d *Demo, what string, condition func(*server.Statistics) bool) {
	b.Helper()
	for begin := time.Now(); ; time.Sleep(time.Second) {
		met := true
		var last server.Statistics
		for _, n := range d.Nodes {
			if s := n.statistics(); !condition(&s) {
				met, last = false, s
			}
		}
		if met {
			return
		}
		if time.Since(begin) > 15*time.Minute {
			b.Fatalf("waiting until %s: %+v", what, last)
		}
	}
}

func processTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func heapBytes() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// residentBytes returns the process's resident memory, or 0 if it is unknown.
func residentBytes(b *testing.B) uint64 {
	debug.FreeOSMemory()
	statm, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0
	}
	pages, err := strconv.ParseUint(strings.Fields(string(statm))[1], 10, 64)
	if err != nil {
		b.Fatal(err)
	}
	return pages * uint64(os.Getpagesize())
}
