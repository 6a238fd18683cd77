//go:build integration

package cluster

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
)

// BenchmarkLargeTransaction runs transactions of a million rows on a node with a small cache, and reports the peak
// resident memory of each in MiB:
//
//	go test -tags integration ./test/cluster -run '^$' -bench LargeTransaction -benchtime 1x -timeout 30m
func BenchmarkLargeTransaction(b *testing.B) {
	const rows = 1_000_000
	for range b.N {
		n := StartSingle(b, b.TempDir(), "--cache=64MiB")
		ctx := context.Background()
		conn := n.Connect(b)
		run := func(name string, transaction func() error) {
			peak := watchMemory(b, n)
			begin := time.Now()
			if err := transaction(); err != nil {
				b.Fatalf("%s: %v", name, err)
			}
			mib := peak()
			b.Logf("%-9s %6.1fs, %.0f MiB", name, time.Since(begin).Seconds(), mib)
			b.ReportMetric(mib, name+"-MiB")
		}
		text := func(sql string) func() error {
			return func() error { _, err := conn.Exec(ctx, sql); return err }
		}
		if err := text(
			"CREATE TABLE a (k INT PRIMARY KEY, v INT, t TEXT); CREATE TABLE b (k INT PRIMARY KEY, v INT, t TEXT); " +
				"CREATE INDEX ON b (v)",
		)(); err != nil {
			b.Fatal(err)
		}
		run("insert",
			text(
				fmt.Sprintf(
					"INSERT INTO a SELECT i, i, 'some text that fills the row' FROM generate_series(1, %d) AS i", rows),
			))
		run("update", text("UPDATE a SET v = v + 1"))
		run("rollback", text("BEGIN; DELETE FROM a; ROLLBACK"))
		run("delete", text("DELETE FROM a"))
		run("copy", func() error {
			_, err := conn.CopyFrom(ctx, pgx.Identifier{"b"}, []string{"k", "v", "t"},
				pgx.CopyFromSlice(rows, func(i int) ([]any, error) {
					return []any{i, i * 7919 % 1_000_003, "some text that fills the row"}, nil
				}))
			return err
		})
	}
}

// watchMemory samples a node's resident memory. The returned function stops it and returns the peak in MiB.
func watchMemory(b *testing.B, n *Node) (peak func() float64) {
	var most atomic.Int64
	stop, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for {
			if kib, err := residentKiB(n.command.Process.Pid); err == nil {
				most.Store(max(most.Load(), kib))
			}
			select {
			case <-stop:
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}()
	return func() float64 {
		close(stop)
		<-done
		return float64(most.Load()) / 1024
	}
}

func residentKiB(pid int) (kib int64, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, after, _ := strings.Cut(string(status), "VmRSS:")
	_, err = fmt.Sscan(after, &kib)
	return kib, err
}
