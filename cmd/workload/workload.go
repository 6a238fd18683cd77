// Package workload implements the benchmarks of "cairn workload": YCSB, TPC-C and TPC-H. They run against any server
// that implements the PostgreSQL protocol, so Cairn can be compared with other databases.
//
// LoadYCSB, LoadTPCC and LoadTPCH create the tables. Run executes a workload with concurrent clients, retries
// conflicting transactions with pgwire/retry, and returns a Summary. Each client's operations are determined by a seed,
// but their interleaving is not.
package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/pgwire/retry"
)

// Workload generates the operations of a benchmark's clients.
type Workload interface {
	// start returns the operation that a client runs repeatedly. It is called for each client in turn.
	start(ctx context.Context, c *client) (operation, error)
}

// operation runs one transaction and returns its kind.
type operation func(context.Context) (kind string, err error)

// client is the state of one concurrent client.
type client struct {
	pool   *pgxpool.Pool
	number int // from 0
	random *rand.Rand

	mu        sync.Mutex // guards the following fields, which the progress report reads
	latencies map[string]*Histogram
	retries   int64
}

// transaction runs fn in a transaction and retries it after conflicts.
func (c *client) transaction(ctx context.Context, fn func(pgx.Tx) error) error {
	return retry.Pgx(ctx, c.pool, retry.Options{OnRetry: func(retry.Attempt) { c.retried() }}, fn)
}

// statement calls fn, which must run one autocommit statement, and retries it after conflicts.
func (c *client) statement(ctx context.Context, fn func() error) error {
	for {
		err := fn()
		if !retry.IsRetryable(err) || ctx.Err() != nil {
			return err
		}
		c.retried()
	}
}

func (c *client) retried() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.retries++
}

func (c *client) done(kind string, took time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.latencies[kind]
	if h == nil {
		h = &Histogram{}
		c.latencies[kind] = h
	}
	h.Add(took, 1)
}

// Options configure a run.
type Options struct {
	Clients int
	// Transactions ends the run after this many transactions in total. If it is 0, the run ends after Duration.
	Transactions int64
	Duration     time.Duration
	Seed         uint64
	Progress     io.Writer // receives one line per second; may be nil
	// PoolOf, if set, returns the pool of the client with a number, from 0. That of TPC-C's first warehouse is the
	// first.
	PoolOf func(client int) *pgxpool.Pool
}

// Summary holds the results of a run.
type Summary struct {
	Took      time.Duration
	Kinds     map[string]*Histogram // latencies by kind of transaction, including retries
	Retries   int64                 // retries after 40001 or 40P01
	Latencies Histogram             // of all kinds
}

// Connect returns a pool with one connection for each client.
func Connect(ctx context.Context, url string, clients int) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	config.MaxConns = int32(clients)
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	if err := pool.Ping(ctx); err != nil {
		pool.Close()
		return nil, err
	}
	return pool, nil
}

// lastTransactions is how long the transactions in progress may take after a run is interrupted.
const lastTransactions = 10 * time.Second

// Run runs a workload on loaded tables. The first error that is not retryable ends the run and is returned. If ctx
// ends, Run stops early and still returns a summary.
func Run(ctx context.Context, pool *pgxpool.Pool, w Workload, o Options) (*Summary, error) {
	clients := make([]*client, o.Clients)
	next := make([]operation, o.Clients)
	for i := range clients {
		if o.PoolOf != nil {
			pool = o.PoolOf(i)
		}
		c := &client{
			pool: pool, number: i, random: rand.New(rand.NewPCG(o.Seed, uint64(i))), latencies: map[string]*Histogram{},
		}
		var err error
		if next[i], err = w.start(ctx, c); err != nil {
			return nil, err
		}
		clients[i] = c
	}
	working, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	// However the run ends, the transactions in progress are allowed to finish.
	var ended atomic.Bool
	defer context.AfterFunc(ctx, func() {
		ended.Store(true)
		time.AfterFunc(lastTransactions, func() { stop(context.Cause(ctx)) })
	})()
	if o.Transactions == 0 {
		timer := time.AfterFunc(o.Duration, func() { ended.Store(true) })
		defer timer.Stop()
	}
	var begun atomic.Int64
	var wg sync.WaitGroup
	start := time.Now()
	for i, c := range clients {
		wg.Go(func() {
			for working.Err() == nil && !ended.Load() && (o.Transactions == 0 || begun.Add(1) <= o.Transactions) {
				began := time.Now()
				kind, err := next[i](working)
				if err != nil {
					stop(fmt.Errorf("%s: %w", kind, err))
					return
				}
				c.done(kind, time.Since(began))
			}
		})
	}
	finished := make(chan struct{})
	go func() { wg.Wait(); close(finished) }()
	report(o.Progress, start, clients, finished)
	if err := context.Cause(working); err != nil {
		return nil, err
	}
	return summarize(clients, time.Since(start)), nil
}

// report writes a line each second until the clients have finished.
func report(w io.Writer, start time.Time, clients []*client, finished <-chan struct{}) {
	if w == nil {
		<-finished
		return
	}
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	before := &Summary{}
	for {
		select {
		case <-finished:
			return
		case <-ticks.C:
		}
		now := summarize(clients, time.Since(start))
		since := now.Latencies
		since.subtract(&before.Latencies)
		fmt.Fprintf(w, "%4.0f s  %8.0f/s  p50 %8s  p99 %8s  %d retries\n", now.Took.Seconds(),
			float64(since.Count())/(now.Took-before.Took).Seconds(), milliseconds(since.Quantile(0.5)),
			milliseconds(since.Quantile(0.99)), now.Retries-before.Retries)
		before = now
	}
}

func summarize(clients []*client, took time.Duration) *Summary {
	s := &Summary{Took: took, Kinds: map[string]*Histogram{}}
	for _, c := range clients {
		c.mu.Lock()
		s.Retries += c.retries
		for kind, h := range c.latencies {
			if s.Kinds[kind] == nil {
				s.Kinds[kind] = &Histogram{}
			}
			s.Kinds[kind].Merge(h)
			s.Latencies.Merge(h)
		}
		c.mu.Unlock()
	}
	return s
}

// Rate returns the number of transactions per second.
func (s *Summary) Rate() float64 { return float64(s.Latencies.Count()) / s.Took.Seconds() }

// String returns a table with a line for each kind of transaction.
func (s *Summary) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-14s %10s %10s %10s %10s %10s\n", "", "count", "per second", "p50", "p95", "p99")
	line := func(name string, h *Histogram) {
		fmt.Fprintf(&b, "%-14s %10d %10.1f %10s %10s %10s\n", name, h.Count(), float64(h.Count())/s.Took.Seconds(),
			milliseconds(h.Quantile(0.5)), milliseconds(h.Quantile(0.95)), milliseconds(h.Quantile(0.99)))
	}
	for _, kind := range slices.Sorted(maps.Keys(s.Kinds)) {
		line(kind, s.Kinds[kind])
	}
	line("all", &s.Latencies)
	fmt.Fprintf(&b, "%d retries after conflicts\n", s.Retries)
	return b.String()
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }

// errMissing reports that a workload's tables have not been loaded.
var errMissing = errors.New("the workload's tables are missing or empty: load them first (cairn workload init)")
