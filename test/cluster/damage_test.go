//go:build integration

package cluster

import (
	"context"
	"errors"
	"flag"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/damage"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

var allDamage = flag.Bool("all-damage", false, "damage every kind of file in a store in every way")

// storedRows is the table that these tests fill, and the number of its acknowledged rows.
type storedRows struct {
	t    *testing.T
	rows int
}

func newStoredRows(t *testing.T, n *Node) *storedRows {
	s := &storedRows{t: t}
	s.run(n, "CREATE TABLE IF NOT EXISTS stored (k int PRIMARY KEY, v text)")
	return s
}

// run retries an idempotent statement until it succeeds, because leases may be moving.
func (s *storedRows) run(n *Node, statement string, arguments ...any) (rows int) {
	s.t.Helper()
	conn := n.Connect(s.t)
	defer conn.Close(context.Background())
	n.waitFor(s.t, statement, func() bool {
		tag, err := conn.Exec(context.Background(), statement, arguments...)
		rows = int(tag.RowsAffected())
		return err == nil
	})
	return rows
}

// write inserts rows of about 1 KiB in transactions of ten.
func (s *storedRows) write(n *Node, transactions int) {
	s.t.Helper()
	for range transactions {
		s.run(n, `INSERT INTO stored SELECT k, (SELECT string_agg(md5(k || '/' || i), '') FROM generate_series(1, 32) i)
			FROM generate_series($1::int, $1::int + 9) k ON CONFLICT DO NOTHING`, s.rows)
		s.rows += 10
	}
}

func (s *storedRows) checkComplete(n *Node) {
	s.t.Helper()
	if rows := s.run(n, "SELECT k FROM stored WHERE length(v) = 1024"); rows != s.rows {
		s.t.Fatalf("%d of %d acknowledged rows are left", rows, s.rows)
	}
}

// restartCleanly moves the node's rows into SSTables and empties its cache.
func restartCleanly(t *testing.T, n *Node) {
	n.Signal(t, syscall.SIGTERM)
	<-n.Exited()
	n.Start(t)
	n.WaitReady(t)
}

func (n *Node) healthStatus() int {
	response, err := (&http.Client{Timeout: wait.Limit}).Get("http://" + n.HTTP + "/health?ready=1")
	if err != nil {
		return 0
	}
	response.Body.Close()
	return response.StatusCode
}

// awaitOutcome waits until a single node serves or has refused to start, and reports whether it serves.
func awaitOutcome(t *testing.T, n *Node, logBefore string) bool {
	t.Helper()
	serves := false
	wait.Until(t, "the node serves or exits", func() bool {
		serves = n.healthStatus() == http.StatusOK
		return serves || n.hasExited()
	})
	if !serves {
		checkRefusal(t, n, logBefore)
	}
	return serves
}

func checkRefusal(t *testing.T, n *Node, logBefore string) {
	t.Helper()
	said := strings.TrimPrefix(n.Log(), logBefore)
	if n.ExitCode() != 1 || !strings.Contains(said, "is damaged") || !strings.Contains(said, "cairn recover --store") {
		t.Fatalf("the node ended with status %d and no explanation:\n%s", n.ExitCode(), said)
	}
}

func applyDamage(t *testing.T, n *Node, c damage.Case) {
	t.Helper()
	seed := tier.Seed(t)
	t.Logf("%s with seed %d", c, seed)
	if err := c.Apply(vfs.Default, n.Store, rand.New(rand.NewPCG(seed, 0))); err != nil {
		t.Fatal(err)
	}
}

// runRecover runs cairn recover with the given input, and returns its output and whether it succeeded.
func runRecover(t *testing.T, input string, flags ...string) (output string, ok bool) {
	command := exec.Command(Binary(t), append([]string{"recover"}, flags...)...)
	command.Stdin = strings.NewReader(input)
	out, err := command.CombinedOutput()
	t.Logf("cairn recover %v:\n%s", flags, out)
	return string(out), err == nil
}

var flipWAL = damage.Case{Action: damage.Flip, Pattern: "log/*.log"}

func TestDamagedSingleNode(t *testing.T) {
	t.Parallel()
	cases := []damage.Case{flipWAL, {Action: damage.Delete, Pattern: "log"},
		{Action: damage.Delete, Pattern: "identity.json"}}
	if *allDamage {
		cases = damage.All()
	}
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"), "--ballast=1MiB")
	s := newStoredRows(t, n)
	s.write(n, 30)
	restartCleanly(t, n)
	s.write(n, 10)
	n.Kill(t)
	intact := t.TempDir()
	if err := os.CopyFS(intact, os.DirFS(n.Store)); err != nil {
		t.Fatal(err)
	}
	restore := func() {
		if err := errors.Join(os.RemoveAll(n.Store), os.CopyFS(n.Store, os.DirFS(intact))); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range cases {
		restore()
		applyDamage(t, n, c)
		logBefore := n.Log()
		n.Start(t)
		if awaitOutcome(t, n, logBefore) {
			s.checkComplete(n)
			n.Kill(t)
		}
	}

	restore()
	applyDamage(t, n, flipWAL)
	if _, ok := runRecover(t, "no\n", "--store="+n.Store); ok {
		t.Fatal("the store was salvaged without confirmation")
	}
	if out, ok := runRecover(t, "yes\n", "--store="+n.Store); !ok || !strings.Contains(out, "may be lost") {
		t.Fatal("the store was not salvaged with a warning")
	}
	n.Start(t)
	n.WaitReady(t)
	s.rows = s.run(n, "SELECT k FROM stored")
	if s.rows < 300 {
		t.Errorf("the salvaged store has %d rows, but 300 were flushed", s.rows)
	}

	// A running node that reads a corrupt block restarts and then refuses to serve.
	restartCleanly(t, n)
	checkPrivate(t, n.Store)
	conn, logBefore := n.Connect(t), n.Log()
	if err := damage.FlipInLargestTable(vfs.Default, n.Store); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Exec(context.Background(), "SELECT v FROM stored"); err == nil {
		s.checkComplete(n) // the block was cached or compacted before it was damaged
		return
	}
	<-n.Exited()
	checkRefusal(t, n, logBefore)
}

// checkPrivate checks the modes of a store's files, apart from the damaged ones that are kept as they were.
func checkPrivate(t *testing.T, store string) {
	err := filepath.WalkDir(store, func(path string, entry fs.DirEntry, _ error) error {
		if info, err := entry.Info(); err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has the mode %s", path, info.Mode())
		}
		if strings.HasPrefix(entry.Name(), "damaged-") {
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

func TestDamagedNodeOfThree(t *testing.T) {
	t.Parallel()
	if !*allDamage {
		t.Skip("make drill NAME=damage")
	}
	t.Parallel()
	c := StartCluster(t, 3, "--ballast=1MiB")
	c.WaitReplicated(t)
	s := newStoredRows(t, c.Nodes[0])
	// The nodes take turns, so that soon all data has passed through rebuilt stores.
	for i, each := range damage.All() {
		n := c.Nodes[i%3]
		s.write(n, 2)
		restartCleanly(t, n)
		s.write(n, 2)
		n.Kill(t)
		applyDamage(t, n, each)
		n.Start(t)
		n.WaitReady(t)
		c.WaitReplicated(t)
		s.checkComplete(n)
	}

	// A running node that reads a corrupt block restarts and repairs itself, in the same process.
	n := c.Nodes[0]
	restartCleanly(t, n)
	logBefore := n.Log()
	if err := damage.FlipInLargestTable(vfs.Default, n.Store); err != nil {
		t.Fatal(err)
	}
	n.waitFor(t, "reading the corrupt block", func() bool {
		if conn, err := pgx.Connect(context.Background(), n.URL()); err == nil {
			_, _ = conn.Exec(context.Background(), "SELECT v FROM stored AS OF SYSTEM TIME follower_read_timestamp()")
			conn.Close(context.Background())
		}
		return strings.Contains(n.Log(), "the node restarts")
	})
	n.WaitReady(t)
	c.WaitReplicated(t)
	s.checkComplete(n)
	if !strings.Contains(strings.TrimPrefix(n.Log(), logBefore), "replaced with their readable parts") {
		t.Error("the node has not patched its store")
	}
}

// TestLaggingAndDamagedNodes also recovers from the loss of two nodes, which the rebuilt one survives.
func TestLaggingAndDamagedNodes(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3, "--ballast=1MiB")
	c.WaitReplicated(t)
	intact, lagging, damaged := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	s := newStoredRows(t, intact)
	s.write(intact, 2)
	lagging.Kill(t)
	s.write(intact, 28)
	intact.Kill(t)
	damaged.Kill(t)
	applyDamage(t, damaged, flipWAL)
	lagging.Start(t)
	damaged.Start(t)
	damaged.waitFor(t, "reporting the damage", func() bool { return strings.Contains(damaged.Log(), "is damaged") })
	intact.Start(t)
	damaged.WaitReady(t)
	c.WaitReplicated(t)
	s.checkComplete(damaged)

	lagging.Kill(t)
	s.write(damaged, 2)
	intact.Kill(t)
	damaged.waitFor(t, "reporting the loss", func() bool {
		unreachable, _ := damaged.Metric("cairn_nodes_unreachable")
		underreplicated, _ := damaged.Metric("cairn_ranges_underreplicated")
		return unreachable == 2 && underreplicated > 0 && damaged.healthStatus() == http.StatusServiceUnavailable
	})
	if out, ok := runRecover(t, "", "--host="+damaged.RPC); ok || !strings.Contains(out, "may be lost") {
		t.Fatal("the command did not show a plan and stop without confirmation")
	}
	if _, ok := runRecover(t, "yes\n", "--host="+damaged.RPC); !ok {
		t.Fatal("the recovery failed")
	}
	damaged.WaitReady(t)
	s.write(damaged, 1)
	s.checkComplete(damaged)
}
