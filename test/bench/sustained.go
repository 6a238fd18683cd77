package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/cmd/workload"
	"github.com/cairndb/cairn/test/harness/usage"
)

const (
	sustainedRowBytes = 500
	sustainedClients  = 16
	// sustainedPoints is the number of intervals into which a run is divided, unless they would be below a second.
	sustainedPoints = 180
	rowsPerAccount  = 100
)

// sustainedSize holds the settings that must agree for two runs to be on one page.
type sustainedSize struct{ Megabytes, CacheMiB, Seconds int }

func (z sustainedSize) rows() int { return z.Megabytes * 1_000_000 / sustainedRowBytes }

// sustainedResults is the stored form of the benchmark of sustained writes.
type sustainedResults struct {
	sustainedSize
	Servers map[string]*sustainedRun
}

// sustainedRun is the part of one server.
type sustainedRun struct {
	// Version, Date and Machine are as in Run.
	Version, Date, Machine string

	LoadSeconds float64
	Points      []sustainedPoint
}

// sustainedPoint describes the interval that ends at Second. The latencies are in milliseconds.
type sustainedPoint struct{ Second, Rate, P99, Slowest, MemoryMiB, DiskGB float64 }

var sustainedServers = []string{"Cairn", "PostgreSQL"}

// sustained measures sustained writes on the server that only names, or on both if it is empty. It keeps the stored
// results of the other server, and writes the page after each one.
func (m *measurement) sustained(size sustainedSize, only string) error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/sustained.md"
	}
	if only != "" && only != sustainedServers[0] && only != sustainedServers[1] {
		return fmt.Errorf("-server must be %s", strings.Join(sustainedServers, " or "))
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	var results sustainedResults
	stored, err := os.ReadFile(resultsFile(m.out))
	if err == nil {
		err = json.Unmarshal(stored, &results)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if results.sustainedSize != size {
		results = sustainedResults{size, map[string]*sustainedRun{}}
	}
	for _, name := range sustainedServers {
		if (only != "" && name != only) || (m.resume && results.Servers[name] != nil) {
			continue
		}
		if results.Servers[name], err = m.sustainOn(ctx, name, size); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := results.write(m.out); err != nil {
			return err
		}
	}
	return nil
}

func (r *sustainedResults) write(page string) error {
	stored, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(resultsFile(page)), 0o755); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(resultsFile(page), append(stored, '\n'), 0o644),
		os.WriteFile(page, []byte(r.page()), 0o644),
		os.WriteFile(strings.TrimSuffix(page, ".md")+".svg", []byte(r.chart()), 0o644))
}

// sustainOn starts one server, loads it and writes to it.
func (m *measurement) sustainOn(ctx context.Context, name string, size sustainedSize) (*sustainedRun, error) {
	run, err := m.describe()
	if err != nil {
		return nil, err
	}
	result := &sustainedRun{Version: "PostgreSQL " + run.Postgres, Date: run.Date, Machine: run.Machine}
	o := &owner{log: m.log}
	defer o.end()
	return result, o.attempt(func() {
		var s *server
		if name == "Cairn" {
			result.Version = run.Cairn
			s = startCairn(o, 1, fmt.Sprintf("--cache=%dMiB", size.CacheMiB))
		} else {
			s = startPostgres(o, 1, fmt.Sprintf("shared_buffers=%dMB", size.CacheMiB),
				fmt.Sprintf("max_wal_size=%dMB", 4*size.CacheMiB))
		}
		began := time.Now()
		o.check(loadOrders(ctx, s, size.rows()))
		result.LoadSeconds = time.Since(began).Seconds()
		o.Logf("%s: loaded in %.0f s", name, result.LoadSeconds)
		s.settle(ctx)
		o.check(writeOrders(ctx, s, size, func(p sustainedPoint) {
			o.Logf("%s: %4.0f s, %.0f transactions/s, p99 %.1f ms, slowest %.0f ms, %.0f MiB of memory, %.2f GB",
				name, p.Second, p.Rate, p.P99, p.Slowest, p.MemoryMiB, p.DiskGB)
			result.Points = append(result.Points, p)
		}))
	})
}

// newOrder returns a row of the table orders. Half of it cannot be compressed.
func newOrder(random *rand.ChaCha8, id, accounts int) []any {
	var reference [16]byte
	payload := make([]byte, sustainedRowBytes/2-len(reference))
	_, _ = random.Read(reference[:]) // It never fails.
	_, _ = random.Read(payload)
	return []any{id, int(random.Uint64() % uint64(accounts)), reference, 0, payload, orderNote}
}

var orderNote = strings.Repeat("shipped to the customer ", 10)

func loadOrders(ctx context.Context, s *server, rows int) error {
	err := s.execute(ctx, `CREATE TABLE orders (id bigint PRIMARY KEY, account int, reference uuid, changes int,
		payload bytea, note text)`)
	if err != nil {
		return err
	}
	conn, err := pgx.Connect(ctx, s.url())
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	random, columns := rand.NewChaCha8([32]byte{}), []string{"id", "account", "reference", "changes", "payload", "note"}
	_, err = conn.CopyFrom(ctx, pgx.Identifier{"orders"}, columns,
		pgx.CopyFromSlice(rows, func(i int) ([]any, error) { return newOrder(random, i, rows/rowsPerAccount), nil }))
	if err != nil {
		return err
	}
	return s.execute(ctx, "CREATE INDEX ON orders (account)", "CREATE UNIQUE INDEX ON orders (reference)",
		"VACUUM ANALYZE orders")
}

// orderWriters is the state that the clients of writeOrders share.
type orderWriters struct {
	rows     int
	inserted atomic.Int64

	mu        sync.Mutex
	latencies *workload.Histogram // guarded by mu; of the current interval
}

// writeOrders runs the clients, and calls report after each interval.
func writeOrders(ctx context.Context, s *server, size sustainedSize, report func(sustainedPoint)) error {
	w := &orderWriters{rows: size.rows(), latencies: &workload.Histogram{}}
	group, ctx := errgroup.WithContext(ctx)
	began, duration := time.Now(), time.Duration(size.Seconds)*time.Second
	for client := range sustainedClients {
		url, random := s.url(), rand.NewChaCha8([32]byte{byte(1 + client)})
		group.Go(func() error { return w.run(ctx, url, random, began.Add(duration)) })
	}
	group.Go(func() error {
		interval := max(duration/sustainedPoints, time.Second)
		for last, due := began, interval; due <= duration; due += interval {
			select {
			case <-time.After(time.Until(began.Add(due))):
			case <-ctx.Done():
				return ctx.Err()
			}
			w.mu.Lock()
			latencies, now := w.latencies, time.Now()
			w.latencies = &workload.Histogram{}
			w.mu.Unlock()
			memory, err := usage.Memory(s.pids()[0])
			if err != nil {
				return err
			}
			report(sustainedPoint{
				Second: now.Sub(began).Seconds(), Rate: float64(latencies.Count()) / now.Sub(last).Seconds(),
				P99: 1e3 * latencies.Quantile(0.99).Seconds(), Slowest: 1e3 * latencies.Quantile(1).Seconds(),
				MemoryMiB: float64(memory) / (1 << 20), DiskGB: float64(s.diskBytes()) / 1e9,
			})
			last = now
		}
		return nil
	})
	return group.Wait()
}

// run is one client. Each of its transactions changes an indexed column of a random row, and inserts a row.
func (w *orderWriters) run(ctx context.Context, url string, random *rand.ChaCha8, end time.Time) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	choose, accounts := rand.New(random), w.rows/rowsPerAccount
	for time.Now().Before(end) {
		var batch pgx.Batch
		batch.Queue("UPDATE orders SET account = $1, changes = changes + 1 WHERE id = $2",
			choose.IntN(accounts), choose.IntN(w.rows))
		batch.Queue("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, $6)",
			newOrder(random, w.rows+int(w.inserted.Add(1)), accounts)...)
		began := time.Now()
		if err := conn.SendBatch(ctx, &batch).Close(); err != nil {
			return err
		}
		took := time.Since(began)
		w.mu.Lock()
		w.latencies.Add(took, 1)
		w.mu.Unlock()
	}
	return nil
}

// diskBytes returns the disk space of the server's files. It includes those that the main process has deleted but still
// keeps open, and skips those that vanish meanwhile.
func (s *server) diskBytes() (bytes int64) {
	add := func(info fs.FileInfo) { bytes += 512 * info.Sys().(*syscall.Stat_t).Blocks }
	_ = filepath.Walk(s.directory, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			add(info)
		}
		return nil
	})
	open, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", s.pids()[0])) // The pattern is valid.
	for _, name := range open {
		if info, err := os.Stat(name); err == nil && info.Sys().(*syscall.Stat_t).Nlink == 0 {
			add(info)
		}
	}
	return bytes
}
