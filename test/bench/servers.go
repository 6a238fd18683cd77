package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/usage"
)

// owner implements cluster.Owner outside a test, and stops the servers that it owns. It is not safe for concurrent use.
type owner struct {
	log      io.Writer
	cleanups []func()
	failed   bool
}

// givenUp is the panic value of Fatal. attempt converts it to an error.
type givenUp struct{ error }

func (o *owner) Helper()                 {}
func (o *owner) Cleanup(f func())        { o.cleanups = append(o.cleanups, f) }
func (o *owner) Failed() bool            { return o.failed }
func (o *owner) Logf(s string, a ...any) { fmt.Fprintf(o.log, s+"\n", a...) }

func (o *owner) Errorf(s string, a ...any) {
	o.failed = true
	o.Logf(s, a...)
}

func (o *owner) Fatal(a ...any) {
	o.failed = true
	panic(givenUp{errors.New(strings.TrimSpace(fmt.Sprintln(a...)))})
}

func (o *owner) check(err error) {
	if err != nil {
		o.Fatal(err)
	}
}

func (o *owner) Fatalf(s string, a ...any) { o.Fatal(fmt.Sprintf(s, a...)) }

func (o *owner) TempDir() string {
	dir, err := os.MkdirTemp("", "cairn-performance-*")
	if err != nil {
		o.Fatal(err)
	}
	o.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// attempt runs f and returns the error that f passed to Fatal, if any.
func (o *owner) attempt(f func()) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case givenUp:
			err = r.error
		default:
			panic(r)
		}
	}()
	f()
	return nil
}

// end stops all servers and removes their data.
func (o *owner) end() {
	for i := len(o.cleanups) - 1; i >= 0; i-- {
		o.cleanups[i]()
	}
	o.cleanups = nil
}

// server is a database under test, which consists of one or more processes.
type server struct {
	used      time.Time // when it last had work
	name      string
	directory string                             // holds the data of the first node
	urls      []string                           // one for each node that accepts writes
	pids      func() []int                       // process IDs, without child processes
	stop      func() error                       // shuts down the first node cleanly
	start     func() error                       // restarts the first node without waiting for it
	heap      func() (bytes float64, known bool) // heap size of the first node
	// counter returns the sum of a metric over the nodes of Cairn.
	counter func(name string) float64
	turn    int
	owner   *owner
	// plain is the baseline server that this one is compared with, or nil.
	plain *server
	// ask runs a statement and returns its duration. It is set for servers that do not implement the PostgreSQL
	// protocol.
	ask func(ctx context.Context, text string) (time.Duration, error)
}

// url returns the URLs of the nodes in rotation.
func (s *server) url() string {
	s.turn++
	return s.urls[(s.turn-1)%len(s.urls)]
}

// cpu returns the processor time that all processes have used.
func (s *server) cpu() (time.Duration, error) {
	total := time.Duration(0)
	for _, pid := range s.pids() {
		used, err := usage.CPU(pid)
		if err != nil {
			return 0, err
		}
		total += used
	}
	return total, nil
}

// execute runs each statement in its own transaction.
func (s *server) execute(ctx context.Context, statements ...string) error {
	conn, err := pgx.Connect(ctx, s.url())
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	for _, statement := range statements {
		if _, err := conn.Exec(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// settle waits for up to 30 s until the server has finished its background work.
func (s *server) settle(ctx context.Context) {
	const look, quiet, timeout = 500 * time.Millisecond, 0.1, 30 * time.Second
	deadline := time.Now().Add(timeout)
	before, _ := s.cpu()
	for time.Now().Before(deadline) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(look):
		}
		now, err := s.cpu()
		if err != nil || (now-before).Seconds() < quiet*look.Seconds() {
			return
		}
		before = now
	}
}

// startCairn starts a cluster of count processes with the given flags.
func startCairn(o *owner, count int, flags ...string) *server {
	var nodes []*cluster.Node
	if count == 1 {
		nodes = append(nodes, cluster.StartSingle(o, filepath.Join(o.TempDir(), "store"), flags...))
	} else {
		c := cluster.StartCluster(o, count, flags...)
		c.WaitReplicated(o)
		nodes = c.Nodes
	}
	s := &server{
		name: "Cairn", owner: o, directory: nodes[0].Store,
		heap: func() (float64, bool) { return nodes[0].Metric("go_memstats_heap_alloc_bytes") },
	}
	for _, n := range nodes {
		s.urls = append(s.urls, n.URL())
	}
	s.counter = func(name string) (sum float64) {
		for _, n := range nodes {
			value, found := n.Metric(name)
			if !found {
				o.Fatalf("a node has no metric %s", name)
			}
			sum += value
		}
		return sum
	}
	s.pids = func() (pids []int) {
		for _, n := range nodes {
			pids = append(pids, n.PID())
		}
		return pids
	}
	s.stop = func() error {
		return o.attempt(func() {
			nodes[0].Signal(o, syscall.SIGTERM)
			<-nodes[0].Exited()
		})
	}
	s.start = func() error { return o.attempt(func() { nodes[0].Start(o) }) }
	return s
}

// startPostgres starts PostgreSQL with its default durability and the given settings. If count is above 1, it starts a
// primary with synchronous standbys.
func startPostgres(o *owner, count int, settings ...string) *server {
	var names []string
	for i := 1; i < count; i++ {
		names = append(names, fmt.Sprintf("s%d", i))
	}
	if len(names) > 0 {
		settings = append(settings,
			fmt.Sprintf("synchronous_standby_names=ANY %d (%s)", count/2, strings.Join(names, ", ")))
	}
	primary, err := postgres.Start(settings...)
	if err != nil {
		o.Fatal(err)
	}
	all := []*postgres.Server{primary}
	o.Cleanup(primary.Stop)
	for _, name := range names {
		standby, err := primary.Standby(name)
		if err != nil {
			o.Fatal(err)
		}
		all = append(all, standby)
		o.Cleanup(standby.Stop)
	}
	s := &server{
		name: "PostgreSQL", urls: []string{primary.URL}, start: primary.Resume, directory: primary.Directory(),
		heap: func() (float64, bool) { return 0, false },
	}
	s.stop = func() error { primary.Shutdown(); return nil }
	s.pids = func() (pids []int) {
		for _, p := range all {
			pids = append(pids, p.PID())
		}
		return pids
	}
	return s
}
