//go:build integration

package security

import (
	"context"
	"errors"
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

var (
	allShapes    = flag.Bool("all-shapes", false, "run every shape of statement at several sizes, with strict limits")
	connections  = flag.Int("shape-connections", 32, "the number of connections that run each shape with -all-shapes")
	shapeTimeout = flag.Duration("shape-timeout", 3*time.Second, "when the statements of -all-shapes are canceled")
)

const maxResidentBytes = 1536 << 20

// target is a node under attack by a role without privileges.
type target struct {
	*cluster.Node
}

func startTarget(t *testing.T, flags ...string) target {
	return newTarget(t, cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"), flags...))
}

func newTarget(t *testing.T, node *cluster.Node) target {
	n := target{node}
	admin := n.Connect(t)
	if got := sqlState(t, admin, "CREATE ROLE attacker LOGIN; CREATE SCHEMA AUTHORIZATION attacker"); got != "" {
		t.Fatalf("creating the role: got SQLSTATE %s", got)
	}
	conn := n.attacker(t)
	for _, s := range shapeTables {
		if _, err := conn.Exec(t.Context(), s).ReadAll(); err != nil {
			t.Fatalf("%.100s: %v", s, err)
		}
	}
	return n
}

func (n target) attackerURL() string { return strings.Replace(n.URL(), "postgres@", "attacker@", 1) }

func (n target) attacker(t *testing.T) *pgconn.PgConn {
	conn, err := pgconn.Connect(t.Context(), n.attackerURL())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

// run sends a query string and discards the results. It returns the SQLSTATE, which is "" for success, or the error if
// the node has not answered.
func run(ctx context.Context, conn *pgconn.PgConn, text string) (string, error) {
	results := conn.Exec(ctx, text)
	for results.NextResult() {
		_, _ = results.ResultReader().Close()
	}
	err := results.Close()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code, nil
	}
	return "", err
}

// prepare runs the setup of a shape. Objects may exist from a smaller size, or be too large to create.
func (n target) prepare(t *testing.T, s shape, size int) {
	if s.setup == nil {
		return
	}
	conn := n.attacker(t)
	for _, text := range append([]string{"SET check_function_bodies = off"}, s.setup(size)...) {
		if _, err := run(t.Context(), conn, text); err != nil {
			t.Fatalf("%.100s: %v", text, err)
		}
	}
}

// attack runs a query string on several connections at once, and cancels it after a timeout. A cancel request also
// ends a string of many statements, each of which would get its own statement_timeout. It returns the SQLSTATEs and the
// longest time that the node took to answer after the first request.
func (n target) attack(t *testing.T, text string, connections int, timeout time.Duration) ([]string, time.Duration) {
	ctx := wait.Context(t)
	states, delays := make([]string, connections), make([]time.Duration, connections)
	var attackers sync.WaitGroup
	for i := range connections {
		conn := n.attacker(t)
		attackers.Go(func() {
			stop := cancelRepeatedly(ctx, conn, timeout)
			var err error
			if states[i], err = run(ctx, conn, text); err != nil {
				t.Errorf("no answer: %v", err)
			}
			delays[i] = stop()
			_ = conn.Close(ctx)
		})
	}
	attackers.Wait()
	slices.Sort(states)
	return slices.Compact(states), slices.Max(delays)
}

// cancelRepeatedly sends cancel requests after a timeout, because the node ignores those that arrive before the
// statement does. The returned function stops that and returns the time since the first request.
//
// It uses real time to let the statements run, and for a delay that is only logged.
func cancelRepeatedly(ctx context.Context, conn *pgconn.PgConn, timeout time.Duration) (stop func() time.Duration) {
	ctx, cancel := context.WithCancel(ctx)
	first := time.Now().Add(timeout)
	var canceler sync.WaitGroup
	canceler.Go(func() {
		for wait := timeout; ; wait = 100 * time.Millisecond {
			select {
			case <-ctx.Done():
				return
			case <-time.After(wait):
				_ = conn.CancelRequest(ctx)
			}
		}
	})
	return func() time.Duration {
		delay := max(0, time.Since(first))
		cancel()
		canceler.Wait()
		return delay
	}
}

// awaitRelease waits until the sessions of an attack have given all of their memory back.
func (n target) awaitRelease(t *testing.T) {
	wait.Until(t, "the release of the sessions' memory", func() bool {
		if !n.alive() {
			t.Fatal("the node has died")
		}
		bytes, ok := n.Metric("cairn_sql_memory_bytes")
		return ok && bytes == 0
	})
}

func (n target) alive() bool {
	select {
	case <-n.Exited():
		return false
	default:
		return true
	}
}

// guardMachine kills the node if it takes far too much memory during a test.
func (n target) guardMachine(t *testing.T) {
	var guard sync.WaitGroup
	guard.Go(func() {
		for ; t.Context().Err() == nil; wait.Pause() {
			if peak, _ := n.PeakResident(); peak > 2*maxResidentBytes {
				n.Kill(t)
				return
			}
		}
	})
	t.Cleanup(guard.Wait)
}

func checkStates(t *testing.T, size int, states []string) {
	if slices.ContainsFunc(states, func(state string) bool { return strings.HasPrefix(state, "XX") }) {
		t.Errorf("size %d: got an internal error: %q", size, states)
	}
}

// TestAllShapes is "make drill NAME=statement-limits". It logs how long each cancellation takes.
func TestAllShapes(t *testing.T) {
	if !*allShapes {
		t.Skip("needs -all-shapes")
	}
	flags := []string{"--cache=256MiB", "--max-sql-memory=256MiB"}
	n := startTarget(t, flags...)
	for _, s := range shapes {
		passed := t.Run(s.name, func(t *testing.T) {
			n.guardMachine(t)
			// Large sizes are refused at once, so the most dangerous ones are those just below the limits.
			for _, size := range []int{s.largest / 100, s.largest / 20, s.largest / 5, s.largest} {
				if size < 10 {
					continue
				}
				n.prepare(t, s, size)
				states, delay := n.attack(t, s.text(size), *connections, *shapeTimeout)
				resident, _ := n.PeakResident()
				n.ResetPeakResident()
				t.Logf("size %d: %q, %d ms after the cancel, %d MiB", size, states, delay.Milliseconds(), resident>>20)
				checkStates(t, size, states)
				if resident > maxResidentBytes {
					t.Fatalf("size %d exceeds the limit on memory", size)
				}
				n.awaitRelease(t)
			}
		})
		if !passed { // The node may be dead or busy.
			if n.alive() {
				n.Kill(t)
			}
			n = startTarget(t, flags...)
		}
	}
}
