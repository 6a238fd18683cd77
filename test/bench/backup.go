package main

import (
	"context"
	_ "embed"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/cmd/workload"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

//go:embed introductions/backup.md
var backupIntroduction string

const (
	backupRowBytes   = 500
	backupPartitions = 4
	backupClients    = 4
	backupInterval   = 20 * time.Millisecond // between the transactions of one client
)

// backupBenchmark compares backups of a table with the given number of rows.
type backupBenchmark struct {
	*owner
	ctx  context.Context
	rows int
	page strings.Builder
}

// backup measures backups and restores of about the given size, and writes the page.
func (m *measurement) backup(megabytes int) error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/backup.md"
	}
	b := &backupBenchmark{owner: &owner{log: m.log}, ctx: context.Background(), rows: megabytes << 20 / backupRowBytes}
	defer b.end()
	b.report("%s\nMeasured with %d MiB on %s on %s. The load average at the start was %.1f.\n", backupIntroduction,
		megabytes, time.Now().UTC().Format(time.DateOnly), describe(), loadAverage())
	if err := b.attempt(b.run); err != nil {
		return err
	}
	return os.WriteFile(m.out, []byte(b.page.String()), 0o644)
}

func (b *backupBenchmark) run() {
	cairn, other := startCairn(b.owner, 1), startPostgres(b.owner, 1, "max_wal_size=8GB")
	b.load(other)
	b.load(cairn)
	dump, archive := filepath.Join(b.TempDir(), "dump"), b.TempDir()
	timed := func(program string, arguments ...string) float64 {
		began := time.Now()
		_, err := runProgram(b.ctx, program, arguments...)
		b.check(err)
		return time.Since(began).Seconds()
	}
	backUp := func(to string) float64 {
		return timed(cluster.Binary(b), "backup", to, "--database=postgres", "--url", cairn.url())
	}
	restore := func(into string) float64 {
		return timed(cluster.Binary(b), "restore", archive, "--into-database", into, "--url", cairn.url())
	}
	compare := func(what string, own, theirs float64) {
		b.report("| %s | %.1f | %.1f | %.2f |", what, own, theirs, own/theirs)
	}
	b.report("| | Cairn | PostgreSQL | ratio |\n|---|--:|--:|--:|")
	compare("backup, seconds", backUp(archive),
		timed(postgres.Program("pg_dump"), "--format=directory", "--jobs=2", "--file", dump, other.url()))
	b.check(other.execute(b.ctx, "CREATE DATABASE restored"))
	own := restore("restored")
	cairn.settle(b.ctx)
	compare("restore, seconds", own,
		timed(postgres.Program("pg_restore"), "--jobs=2", "--dbname", other.url()+"&dbname=restored", dump))
	compare("size, MiB", b.megabytesIn(archive), b.megabytesIn(dump))
	b.check(other.stop())
	syscall.Sync() // Neither the writes above nor a cold cache may inflate the baseline.
	b.latenciesDuring(cairn, func() { time.Sleep(5 * time.Second) })

	b.report("\n| Cairn's clients | seconds | median, ms | p99, ms | ratio of p99 |\n|---|--:|--:|--:|--:|")
	alone := func() { time.Sleep(15 * time.Second) }
	phases := []struct {
		name      string
		run       func()
		took      time.Duration
		latencies *workload.Histogram
	}{
		{name: "alone", run: alone},
		{name: "during a full backup", run: func() { backUp(b.TempDir()) }},
		{name: "alone again", run: alone},
		{name: "during a restore", run: func() { restore("again") }},
	}
	for i := range phases {
		began := time.Now()
		phases[i].latencies = b.latenciesDuring(cairn, phases[i].run)
		phases[i].took = time.Since(began)
	}
	// A noisy baseline would flatter the ratios, so the better one counts.
	baseline := min(phases[0].latencies.Quantile(0.99), phases[2].latencies.Quantile(0.99))
	for _, p := range phases {
		p99 := p.latencies.Quantile(0.99).Seconds()
		b.report("| %s | %.0f | %.1f | %.1f | %.2f |", p.name, p.took.Seconds(),
			1e3*p.latencies.Quantile(0.5).Seconds(), 1e3*p99, p99/baseline.Seconds())
	}
}

func (b *backupBenchmark) report(format string, arguments ...any) {
	b.Logf(format, arguments...)
	fmt.Fprintf(&b.page, format+"\n", arguments...)
}

func (b *backupBenchmark) load(s *server) {
	conn, err := pgx.Connect(b.ctx, s.url())
	b.check(err)
	defer conn.Close(b.ctx)
	b.check(s.execute(b.ctx, `CREATE TABLE events (id bigint PRIMARY KEY, account int, visits int, token text,
		note text) PARTITION BY RANGE (id)`, "CREATE INDEX ON events (account)"))
	random, note := rand.NewChaCha8([32]byte{}), strings.Repeat("shipped to the customer ", 10)
	token := make([]byte, 120)
	for part := range backupPartitions {
		name, first, end := fmt.Sprint("events_", part), b.rows*part/backupPartitions, b.rows*(part+1)/backupPartitions
		b.check(s.execute(b.ctx,
			fmt.Sprintf("CREATE TABLE %s PARTITION OF events FOR VALUES FROM (%d) TO (%d)", name, first, end)))
		_, err := conn.CopyFrom(b.ctx, pgx.Identifier{name}, []string{"id", "account", "visits", "token", "note"},
			pgx.CopyFromSlice(end-first, func(i int) ([]any, error) {
				_, err := random.Read(token)
				return []any{first + i, int(random.Uint64() % 1e6), 0, fmt.Sprintf("%x", token), note}, err
			}))
		b.check(err)
	}
	b.check(s.execute(b.ctx, "VACUUM ANALYZE events", "CHECKPOINT"))
	s.settle(b.ctx)
}

func (b *backupBenchmark) megabytesIn(directory string) (total float64) {
	b.check(filepath.Walk(directory, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			total += float64(info.Size()) / (1 << 20)
		}
		return err
	}))
	return total
}

func (b *backupBenchmark) latenciesDuring(s *server, work func()) *workload.Histogram {
	working, stop := context.WithCancel(b.ctx)
	defer stop()
	var mu sync.Mutex // guards latencies
	latencies := &workload.Histogram{}
	var clients errgroup.Group
	for range backupClients {
		conn, err := pgx.Connect(b.ctx, s.url())
		b.check(err)
		clients.Go(func() (err error) {
			defer conn.Close(b.ctx)
			for due := time.Now(); err == nil && working.Err() == nil; due = due.Add(rand.N(2 * backupInterval)) {
				time.Sleep(time.Until(due))
				batch := &pgx.Batch{}
				batch.Queue("SELECT token FROM events WHERE id = $1", rand.IntN(b.rows))
				batch.Queue("UPDATE events SET visits = visits + 1 WHERE id = $1", rand.IntN(b.rows))
				err = conn.SendBatch(b.ctx, batch).Close()
				mu.Lock()
				latencies.Add(time.Since(due), 1)
				mu.Unlock()
			}
			return err
		})
	}
	work()
	stop()
	b.check(clients.Wait())
	return latencies
}
