package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// refused runs a command that must fail and returns its output.
func refused(t *testing.T, arguments ...string) string {
	t.Helper()
	ctx := wait.Context(t)
	out, err := exec.CommandContext(ctx, Binary(t), arguments...).CombinedOutput()
	if _, failed := errors.AsType[*exec.ExitError](err); !failed || ctx.Err() != nil {
		t.Fatalf("cairn %s: %v\n%s", strings.Join(arguments, " "), err, out)
	}
	return string(out)
}

func TestStartsThatMustBeRefused(t *testing.T) {
	t.Parallel()
	store := filepath.Join(t.TempDir(), "store")
	n := StartSingle(t, store)
	other := filepath.Join(t.TempDir(), "other")
	flags := func(store, listen string) []string {
		return []string{
			"start-single-node", "--insecure", "--store=" + store, "--listen=" + listen, "--rpc=127.0.0.1:0",
			"--http=127.0.0.1:0",
		}
	}
	if said := refused(t, flags(other, n.SQL)...); !strings.Contains(said, "the port is in use") ||
		!strings.Contains(said, "--listen") {
		t.Errorf("a port in use: %s", said)
	}
	if said := refused(t, flags(store, "127.0.0.1:0")...); !strings.Contains(said, "in use by another process") {
		t.Errorf("a store in use: %s", said)
	}
	if said := refused(t, "init", "--host="+n.RPC); !strings.Contains(said, "initializes itself") {
		t.Errorf("init of a single node: %s", said)
	}
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if said := refused(t, flags(file, "127.0.0.1:0")...); !strings.Contains(said, "--store") {
		t.Errorf("a store that is a file: %s", said)
	}
	if said := refused(
		t, "start-single-node", "--insecure", "--listen=0.0.0.0:0",
	); !strings.Contains(said, "loopback") {
		t.Errorf("insecure on all addresses: %s", said)
	}
}

// TestDrain checks that a node disconnects its clients and exits after SIGTERM, without waiting for idle ones.
func TestDrain(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"), "--drain-timeout=1h")
	conn := n.Connect(t)
	if _, err := conn.Exec(context.Background(), "CREATE TABLE t (a INT); INSERT INTO t VALUES (1)"); err != nil {
		t.Fatal(err)
	}
	n.stop(t)
	if code := n.ExitCode(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	_, err := conn.Exec(context.Background(), "SELECT 1")
	if err == nil {
		t.Error("a statement after the node has left succeeds")
	}
	n.Start(t)
	n.WaitReady(t)
	var a int
	if err := n.Connect(t).QueryRow(context.Background(), "SELECT a FROM t").Scan(&a); err != nil || a != 1 {
		t.Errorf("after the restart: %d, %v", a, err)
	}
	// A normal start and shutdown must not log errors.
	if strings.Contains(n.Log(), "level=ERROR") {
		t.Error(fmt.Sprint("the log has errors:\n", n.Log()))
	}
}

// TestFourthNode checks that a node can join a running cluster through any member and then serves clients.
func TestFourthNode(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	c := startNumbered(t)
	w := startWriters(t, c.Nodes...)
	n := c.add(t, c.Nodes[2].RPC)
	n.WaitReady(t)
	w.waitFor(t, 50)
	w.verify(t, n)
	if s := c.Nodes[0].status(t, n); !s.Live || s.ID != 4 {
		t.Errorf("the first node sees the fourth as %+v", s)
	}
	for _, command := range []string{"ls", "status"} {
		out, err := exec.Command(Binary(t), "node", command, "--host="+n.RPC).CombinedOutput()
		if err != nil || strings.Count(string(out), "\n") != 5 || !strings.Contains(string(out), n.SQL) {
			t.Errorf("cairn node %s: %v\n%s", command, err, out)
		}
	}
}

// add starts another node with the given --join addresses.
func (c *Cluster) add(t testing.TB, join ...string) *Node {
	t.Helper()
	n := newNode(t, filepath.Join(t.TempDir(), "store"))
	n.arguments = []string{"start", "--insecure", "--store=" + n.Store, "--listen=" + n.SQL,
		"--rpc=" + n.RPC, "--http=" + n.HTTP, "--join=" + strings.Join(join, ",")}
	n.Start(t)
	t.Cleanup(func() { n.cleanUp(t) })
	c.Nodes = append(c.Nodes, n)
	return n
}

// stop stops a node with SIGTERM.
func (n *Node) stop(t testing.TB) {
	t.Helper()
	n.Signal(t, syscall.SIGTERM)
	wait.Receive(t, "the node's exit after SIGTERM", n.Exited())
}
