// Package workload has the workloads of `cairn workload`: known mixes of
// transactions that run against any server that speaks Postgres' protocol, so
// that Cairn can be compared with others and with itself.
//
//	LoadYCSB, LoadTPCC, LoadTPCH → tables with data → Run: clients, each with a connection,
//	a retry of what met another transaction (txn/retry) → Summary
//
// Workloads draw what they do from a seed for each client; how their
// transactions meet is up to the server.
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

	"github.com/cairndb/cairn/txn/retry"
)

// Workload is what clients do with loaded tables.
type Workload interface {
	// start returns what a client does next, again and again; it is called for one
	// client after the other.
	start(ctx context.Context, c *client) (operation, error)
}

// operation runs one transaction and returns its kind.
type operation func(context.Context) (kind string, err error)

// client is one connection's worth of work.
type client struct {
	pool   *pgxpool.Pool
	number int // from 0
	random *rand.Rand

	mu        sync.Mutex // guards what follows: progress is read while the client works
	latencies map[string]*Histogram
	retries   int64
}

// transaction runs fn in a transaction, as often as it takes.
func (c *client) transaction(ctx context.Context, fn func(pgx.Tx) error) error {
	return retry.Pgx(ctx, c.pool, retry.Options{OnRetry: func(retry.Attempt) { c.retried() }}, fn)
}

// statement runs fn, which sends one statement that commits by itself, as often
// as it takes.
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

// Options say how a workload runs.
type Options struct {
	Clients int
	// Transactions ends the run after that many of all clients; 0: Duration does.
	Transactions int64
	Duration     time.Duration
	Seed         uint64
	Progress     io.Writer // a line each second; nil: none
}

// Summary is what a run has done.
type Summary struct {
	Took      time.Duration
	Kinds     map[string]*Histogram // latencies, repetitions included
	Retries   int64                 // of transactions that met others (40001, 40P01)
	Latencies Histogram             // of all kinds
}

// Connect returns connections for that many clients.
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

// lastTransactions is how long those that run when a run is interrupted may take.
const lastTransactions = 10 * time.Second

// Run lets clients work on loaded tables. The first error of one of them that is
// not a reason to repeat a transaction ends the run. The end of ctx ends it too,
// as its time does: with a summary.
func Run(ctx context.Context, pool *pgxpool.Pool, w Workload, o Options) (*Summary, error) {
	clients := make([]*client, o.Clients)
	next := make([]operation, o.Clients)
	for i := range clients {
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
	// Whatever ends a run, its last transactions end in order.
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
		fmt.Fprintf(w, "%4.0f s  %8.0f/s  p50 %8s  p99 %8s  %d repeated\n", now.Took.Seconds(),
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

// Rate returns the transactions of all kinds in a second.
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
	fmt.Fprintf(&b, "%d transactions met others and were repeated\n", s.Retries)
	return b.String()
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.2f ms", d.Seconds()*1000) }

// errMissing says that a workload's tables aren't there.
var errMissing = errors.New("the workload's tables are missing or empty: load them first (cairn workload init)")
