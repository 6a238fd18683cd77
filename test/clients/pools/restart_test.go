//go:build integration

// Package pools restarts the nodes of a cluster behind HAProxy, while the pools of three drivers send requests without
// retries. The balancer and the pools are configured by the code blocks of docs/how-to/connect.md.
package pools

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/clients/conformance"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/child"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

const (
	// Each pool has this many workers, which pause once for each request. Those of pgx do so in the server.
	workers = 3
	pause   = 35 * time.Millisecond
	// guideLifetime is the lifetime of a connection in the guide, in seconds.
	guideLifetime = "20"
)

// TestRollingRestartFailsNoRequest uses the guide's times and the default flags in the long tier. Otherwise it shortens
// the lifetime of connections and the notice.
func TestRollingRestartFailsNoRequest(t *testing.T) {
	defaults := node.DefaultConfig()
	rounds, requests, lifetime, notice := 1, int64(1000), "3", 5*time.Second
	if tier.IsLong() {
		rounds, requests, lifetime, notice = 10, 100_000, guideLifetime, defaults.DrainNotice
	}
	t.Setenv("NODE_PATH", filepath.Join(conformance.NPM(t, "pg@8.23.1"), "node_modules"))
	t.Setenv("PGPASSWORD", "secret")
	certificates := cluster.Certificates(t)
	c := cluster.StartSecureCluster(t, 3, certificates, "--cache=64MiB", "--drain-notice="+notice.String(),
		"--drain-pool-wait="+defaults.DrainPoolWait.String())
	c.WaitReplicated(t)
	run(t, c.Nodes[0].URL(), "CREATE ROLE app LOGIN PASSWORD 'secret'", "CREATE DATABASE shop OWNER app")
	authority := filepath.Join(certificates, "ca.crt")
	balancer := startBalancer(t, c, authority)
	direct := func(n *cluster.Node) string { return "postgres://app@" + n.SQL + "/shop?sslmode=require" }
	run(t, direct(c.Nodes[0]), "CREATE TABLE requests (id bigserial PRIMARY KEY, client text)")

	local := []string{"balancer:26257", balancer, "ca.crt", authority, guideLifetime, lifetime}
	loads := []*load{
		startPgx(t, strings.TrimSpace(guideBlock(t, "pool_max_conn_lifetime", local...))),
		startProgram(t, "requests.js", guideBlock(t, "maxLifetimeSeconds", local...), "node", "-e"),
		startProgram(t, "requests.py", guideBlock(t, "max_lifetime", local...), "/usr/bin/python3", "-c"),
	}
	for turn := 0; turn < 3*rounds && !t.Failed(); turn++ {
		awaitProgress(t, loads)
		n := c.Nodes[turn%3]
		committed := beginSlowTransaction(t, direct(n))
		if turn%2 == 1 {
			conformance.Tool(t, "", cluster.Binary(t), "node", "drain", "--certs-dir="+certificates, "--host="+n.RPC)
		}
		n.Signal(t, syscall.SIGTERM)
		wait.Receive(t, "the node's exit", n.Exited())
		if err := <-committed; err != nil || n.ExitCode() != 0 {
			t.Errorf("restart %d: the exit code is %d, and the slow transaction ended with %v", turn, n.ExitCode(), err)
		}
		n.Start(t)
		n.WaitReady(t)
	}
	for awaitProgress(t, loads) < requests && !t.Failed() {
	}
	for _, l := range loads {
		t.Logf("%s: %d requests have succeeded", l.name, l.succeeded.Load())
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, url string, statements ...string) {
	conn, err := pgx.Connect(t.Context(), url)
	check(t, err)
	defer conn.Close(t.Context())
	for _, statement := range statements {
		_, err := conn.Exec(t.Context(), statement)
		check(t, err)
	}
}

// beginSlowTransaction returns once a transaction of five seconds has written a row.
func beginSlowTransaction(t *testing.T, url string) <-chan error {
	conn, err := pgx.Connect(t.Context(), url)
	check(t, err)
	_, err = conn.Exec(t.Context(), "BEGIN; INSERT INTO requests (client) VALUES ('slow') RETURNING id")
	check(t, err)
	committed := make(chan error, 1)
	go func() {
		_, err := conn.Exec(t.Context(), "SELECT pg_sleep(5); COMMIT")
		conn.Close(t.Context())
		committed <- err
	}()
	return committed
}

// guideBlock returns the guide's code block that contains a keyword, with pairs of old and new strings replaced.
func guideBlock(t *testing.T, keyword string, replacements ...string) string {
	guide, err := os.ReadFile("../../../docs/how-to/connect.md")
	check(t, err)
	for i, part := range strings.Split(string(guide), "```") {
		if i%2 == 1 && strings.Contains(part, keyword) {
			_, code, _ := strings.Cut(part, "\n")
			return strings.NewReplacer(replacements...).Replace(code)
		}
	}
	t.Fatalf("the guide has no code block with %q", keyword)
	return ""
}

// startBalancer starts HAProxy and returns its address.
func startBalancer(t *testing.T, c *cluster.Cluster, authority string) string {
	address := cluster.FreeAddress(t)
	local := []string{"bind :26257", "bind " + address, "ca.crt", authority}
	for i, n := range c.Nodes {
		_, port, _ := net.SplitHostPort(n.HTTP)
		local = append(local, fmt.Sprintf("db%d:26257 check port 8080", i+1), n.SQL+" check port "+port)
	}
	path := filepath.Join(t.TempDir(), "haproxy.cfg")
	check(t, os.WriteFile(path, []byte(guideBlock(t, "httpchk", local...)), 0o644))
	haproxy := exec.Command("/usr/sbin/haproxy", "-db", "-n", "1000", "-f", path)
	haproxy.Stderr, haproxy.SysProcAttr = t.Output(), child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{})
	check(t, haproxy.Start())
	t.Cleanup(func() {
		_ = haproxy.Process.Kill()
		_ = haproxy.Wait()
	})
	wait.For(t, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return address
}

// load counts the requests of one pool. A request that fails also fails the test.
type load struct {
	name      string
	succeeded atomic.Int64
}

// awaitProgress waits until each pool has served more requests, and returns their total.
func awaitProgress(t *testing.T, loads []*load) (total int64) {
	for _, l := range loads {
		before := l.succeeded.Load()
		wait.Until(t, "requests of "+l.name, func() bool { return t.Failed() || l.succeeded.Load() > before+workers })
		total += before
	}
	return total
}

func startPgx(t *testing.T, url string) *load {
	pool, err := pgxpool.New(context.Background(), url)
	check(t, err)
	t.Cleanup(pool.Close)
	l := &load{name: "pgx"}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for range workers {
		running.Go(func() {
			for t.Context().Err() == nil {
				_, err := pool.Exec(t.Context(), "INSERT INTO requests (client) SELECT $1 FROM pg_sleep($2)",
					l.name, pause.Seconds())
				if err == nil {
					l.succeeded.Add(1)
				} else if t.Context().Err() == nil {
					t.Errorf("%s: %v", l.name, err)
				}
			}
		})
	}
	return l
}

// startProgram runs a program that prints "ok" or an error for each request, until its input is closed.
func startProgram(t *testing.T, name, pool, interpreter, flag string) *load {
	program, err := os.ReadFile(filepath.Join("testdata", name))
	check(t, err)
	command := exec.Command(interpreter, flag, pool+string(program))
	command.Env = append(command.Environ(),
		fmt.Sprint("WORKERS=", workers), fmt.Sprint("PAUSE_MS=", pause.Milliseconds()))
	command.Stderr = t.Output()
	input, err := command.StdinPipe()
	check(t, err)
	output, err := command.StdoutPipe()
	check(t, err)
	check(t, command.Start())
	l := &load{name: name}
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			if lines.Text() == "ok" {
				l.succeeded.Add(1)
			} else {
				t.Errorf("%s: %s", name, lines.Text())
			}
		}
		if err := command.Wait(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	})
	t.Cleanup(func() {
		input.Close()
		reading.Wait()
	})
	return l
}
