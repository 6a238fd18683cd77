// Package cluster runs the cairn binary as one or more real processes, which tests can kill, suspend and restart. Its
// tests cover the command line, failover, upgrades and recovery.
package cluster

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/child"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
	"github.com/cairndb/cairn/test/harness/wait"
)

// Owner is a test or benchmark program that owns processes and stops them when it ends. Its methods are those of
// testing.TB. Fatal and Fatalf must not return.
type Owner interface {
	Helper()
	Cleanup(func())
	TempDir() string
	Failed() bool
	Logf(format string, arguments ...any)
	Errorf(format string, arguments ...any)
	Fatal(arguments ...any)
	Fatalf(format string, arguments ...any)
}

var build = sync.OnceValues(func() (string, error) {
	if binary := os.Getenv("CAIRN_BINARY"); binary != "" {
		return filepath.Abs(binary)
	}
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("go env: %w", err)
	}
	// All test processes build to the same path. Rename it into place, because another may be running the previous
	// binary.
	binary := filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "bin", "cairn-of-tests")
	fresh := fmt.Sprintf("%s-%d", binary, os.Getpid())
	out, err := exec.Command("go", "build", "-o", fresh, "github.com/cairndb/cairn/cmd/cairn").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("go build: %w\n%s", err, out)
	}
	if err := os.Rename(fresh, binary); err != nil {
		return "", err
	}
	return binary, nil
})

// Binary returns the path of the cairn binary. It is $CAIRN_BINARY if that is set, and is otherwise built once per test
// process.
func Binary(t Owner) string {
	t.Helper()
	binary, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// Node is a node that runs as a child process.
type Node struct {
	SQL, RPC, HTTP string
	Store          string
	certificates   string // directory of a secure node's certificates; empty for an insecure node
	arguments      []string
	binary         string
	plain          int      // number of arguments that are kept between starts
	within         []string // command prefix that enters the node's network namespace or control group
	command        *exec.Cmd
	log            *logBuffer
	exited         chan struct{}
}

// Cluster is a group of nodes that are stopped when the test ends.
type Cluster struct{ Nodes []*Node }

// logBuffer collects the output of a process. It is safe for concurrent use.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// lastPort is the last port that FreeAddress tried. It avoids the ephemeral ports from 32768 up, because an outgoing
// connection could take the port of a node that is restarting.
var lastPort atomic.Int64

const firstPort, endPort = 12000, 32000

func init() { lastPort.Store(firstPort + rand.Int64N(endPort-firstPort)) }

// FreeAddress returns a loopback address whose TCP port is free. Until the test ends it holds the UDP port with the
// same number, so that no other test process chooses the address before a node listens there, or while it is down.
func FreeAddress(t Owner) string {
	t.Helper()
	for range endPort - firstPort {
		address := fmt.Sprintf("127.0.0.1:%d", firstPort+lastPort.Add(1)%(endPort-firstPort))
		reservation, err := net.ListenPacket("udp", address)
		if err != nil {
			continue
		}
		if canListen(address) {
			t.Cleanup(func() { reservation.Close() })
			return address
		}
		reservation.Close()
	}
	t.Fatal("no port is free")
	return ""
}

func canListen(address string) bool {
	l, err := net.Listen("tcp", address)
	return err == nil && l.Close() == nil
}

func newNode(t Owner, store string) *Node {
	return &Node{SQL: FreeAddress(t), RPC: FreeAddress(t), HTTP: FreeAddress(t), Store: store, binary: Binary(t)}
}

// StartSingle starts a cluster of one node with its data in store.
func StartSingle(t Owner, store string, flags ...string) *Node {
	t.Helper()
	return newNode(t, store).startSingle(t, flags...)
}

func (n *Node) startSingle(t Owner, flags ...string) *Node {
	t.Helper()
	n.arguments = append([]string{"start-single-node", "--insecure", "--store=" + n.Store,
		"--listen=" + n.SQL, "--rpc=" + n.RPC, "--http=" + n.HTTP}, flags...)
	n.Start(t)
	n.WaitReady(t)
	t.Cleanup(func() { n.cleanUp(t) })
	return n
}

// StartCluster starts and initializes a cluster of count nodes.
func StartCluster(t Owner, count int, flags ...string) *Cluster {
	t.Helper()
	return StartClusterWith(t, count, func(*Node) []string { return flags })
}

// StartClusterWith is StartCluster with flags for each node.
func StartClusterWith(t Owner, count int, flags func(*Node) []string) *Cluster {
	t.Helper()
	c := &Cluster{}
	for range count {
		c.Nodes = append(c.Nodes, newNode(t, filepath.Join(t.TempDir(), "store")))
	}
	c.start(t, flags)
	return c
}

// start starts and initializes the cluster.
func (c *Cluster) start(t Owner, flags func(*Node) []string) {
	t.Helper()
	var join []string
	for _, n := range c.Nodes {
		join = append(join, n.RPC)
	}
	for _, n := range c.Nodes {
		n.arguments = append([]string{"start", n.securityFlag(), "--store=" + n.Store, "--listen=" + n.SQL,
			"--rpc=" + n.RPC, "--http=" + n.HTTP, "--join=" + strings.Join(join, ",")}, flags(n)...)
		n.Start(t)
		t.Cleanup(func() { n.cleanUp(t) })
	}
	c.Nodes[0].waitFor(t, "listening for RPC", func() bool {
		conn, err := net.Dial("tcp", c.Nodes[0].RPC)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
	initialize := exec.Command(Binary(t), "init", c.Nodes[0].securityFlag(), "--host="+c.Nodes[0].RPC)
	if out, err := initialize.CombinedOutput(); err != nil {
		t.Fatalf("cairn init: %v\n%s\n%s", err, out, c.Nodes[0].Log())
	}
	for _, n := range c.Nodes {
		n.WaitReady(t)
	}
}

// Start starts the process; it does not wait until the node serves.
func (n *Node) Start(t Owner) {
	t.Helper()
	if n.log == nil {
		n.log = &logBuffer{}
	}
	line := append(append(append([]string(nil), n.within...), n.binary), n.arguments...)
	if n.binary == Binary(t) && n.arguments[0] == "start" {
		// Few tests have a load balancer, and their own flags override these. Older binaries do not have them.
		line = slices.Insert(line, len(n.within)+2, "--drain-notice=0", "--drain-pool-wait=0")
	}
	n.command = exec.Command(line[0], line[1:]...)
	n.command.Env = append(n.command.Environ(), "GOGC=") // A node tunes its collector only if this is not set.
	n.command.Stdout, n.command.Stderr = n.log, n.log
	// A test that dies must not leave servers behind.
	n.command.SysProcAttr = child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{})
	if err := n.command.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	n.exited = exited
	command := n.command
	go func() { command.Wait(); close(exited) }()
}

// WaitReady waits until the node serves clients.
func (n *Node) WaitReady(t Owner) {
	t.Helper()
	n.waitFor(t, "being ready", func() bool {
		r, err := n.get("/health?ready=1")
		if err != nil {
			return false
		}
		r.Body.Close()
		return r.StatusCode == http.StatusOK
	})
}

// waitFor waits for a condition, and fails the test with the node's log if the node exits first.
func (n *Node) waitFor(t Owner, what string, reached func() bool) {
	t.Helper()
	inTime := wait.Poll(func() bool {
		exited := n.hasExited()
		done := reached()
		if exited && !done {
			t.Fatalf("the node exited before %s:\n%s", what, n.Log())
		}
		return done
	})
	if !inTime {
		t.Fatalf("timed out before %s:\n%s", what, n.Log())
	}
}

func (n *Node) hasExited() bool {
	select {
	case <-n.exited:
		return true
	default:
		return false
	}
}

// Signal sends a signal to the process.
func (n *Node) Signal(t Owner, s os.Signal) {
	t.Helper()
	if err := n.command.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
}

// Kill kills the process with SIGKILL and waits for it.
func (n *Node) Kill(t Owner) {
	t.Helper()
	n.Signal(t, syscall.SIGKILL)
	<-n.exited
}

// PID returns the process ID.
func (n *Node) PID() int { return n.command.Process.Pid }

// PeakResident returns the most resident memory that the process has had, in bytes, or false if it has ended.
func (n *Node) PeakResident() (int64, bool) { return n.memoryStatus("VmHWM") }

// Anonymous is like PeakResident, but returns the present memory without mapped files, which the kernel can drop.
func (n *Node) Anonymous() (int64, bool) { return n.memoryStatus("RssAnon") }

func (n *Node) memoryStatus(field string) (int64, bool) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
	_, rest, _ := strings.Cut(string(status), field+":")
	var kilobytes int64
	_, err := fmt.Sscan(rest, &kilobytes)
	return kilobytes << 10, err == nil
}

// ResetPeakResident resets PeakResident to the current resident memory.
func (n *Node) ResetPeakResident() {
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", n.PID()), []byte("5"), 0)
}

// Exited returns a channel that is closed when the process has ended.
func (n *Node) Exited() <-chan struct{} { return n.exited }

// ExitCode returns the exit code of a process that has ended.
func (n *Node) ExitCode() int { return n.command.ProcessState.ExitCode() }

// Log returns the output of all of the node's processes so far.
func (n *Node) Log() string { return n.log.String() }

// Metric returns the sum of a metric's samples, and false while the node does
// not answer or has no such metric.
func (n *Node) Metric(name string) (float64, bool) {
	r, err := n.get("/metrics")
	if err != nil {
		return 0, false
	}
	defer r.Body.Close()
	sum, found := 0.0, false
	for s := bufio.NewScanner(r.Body); s.Scan(); {
		rest, ok := strings.CutPrefix(s.Text(), name)
		if !ok || rest == "" || (rest[0] != ' ' && rest[0] != '{') {
			continue
		}
		v, err := strconv.ParseFloat(rest[strings.LastIndexByte(rest, ' ')+1:], 64)
		if err == nil {
			sum, found = sum+v, true
		}
	}
	return sum, found
}

// WaitReplicated waits until each range has a replica on three nodes.
func (c *Cluster) WaitReplicated(t Owner) {
	t.Helper()
	c.Nodes[0].waitFor(t, "full replication", func() bool {
		sum := func(metric string) (total float64) {
			for _, n := range c.Nodes {
				value, ok := n.Metric(metric)
				if !ok {
					return -1
				}
				total += value
			}
			return total
		}
		// The order matters. Learners count as replicas, and a node that does not know the third node yet reports no
		// under-replication.
		leaders := sum("cairn_leaders")
		return leaders > 0 && sum("cairn_replicas") == 3*leaders && sum("cairn_ranges_underreplicated") == 0
	})
}

// URL returns the connection string of the superuser.
func (n *Node) URL() string {
	return "postgresql://postgres@" + n.SQL + "/postgres?" + n.tlsParameters()
}

// Connect returns a connection that is closed when the test ends.
func (n *Node) Connect(t Owner) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(wait.Context(t), n.URL())
	if err != nil {
		t.Fatalf("%v\n%s", err, n.Log())
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

// end ends the process, if it is still running. A killed process writes no coverage counters, so while coverage is
// measured, the node first receives the two signals that make it exit immediately.
func (n *Node) end() {
	if os.Getenv("GOCOVERDIR") != "" {
		for _, s := range []os.Signal{syscall.SIGCONT, syscall.SIGTERM, syscall.SIGINT} {
			_ = n.command.Process.Signal(s) // The process may have ended.
		}
		wait.Poll(n.hasExited)
	}
	_ = n.command.Process.Kill()
	<-n.exited
}

func (n *Node) cleanUp(t Owner) {
	n.end()
	if t.Failed() {
		t.Logf("log of the node at %s:\n%s", n.SQL, tail(n.Log(), 8000))
	}
	for _, bad := range []string{"panic:", "fatal error:", "DATA RACE", "printing a plan panicked"} {
		if strings.Contains(n.Log(), bad) {
			t.Errorf("the node at %s said %q:\n%s", n.SQL, bad, tail(n.Log(), 8000))
		}
	}
}

func tail(s string, n int) string {
	if len(s) > n {
		return "…" + s[len(s)-n:]
	}
	return s
}
