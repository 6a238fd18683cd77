//go:build integration

package cluster

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/wait"
)

func mustDo(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// containerDir returns a directory that a node can still use after it has given up root.
func containerDir(t *testing.T) string {
	dir := t.TempDir()
	mustDo(t, os.Chmod(filepath.Dir(dir), 0o755))
	mustDo(t, os.Chmod(dir, 0o777))
	return dir
}

// newContainer returns a node that runs "cairn container". Its volume, its scripts and its certificates are in dir.
func newContainer(t *testing.T, dir, volume string) *Node {
	n := newNode(t, filepath.Join(dir, volume))
	n.within = []string{"env", "PGDATA=" + n.Store, "POSTGRES_USER=shop", "POSTGRES_PASSWORD=it's:secret", "LANG=",
		"TZ=Asia/Tokyo"}
	n.arguments = []string{"container", "--listen=" + n.SQL, "--rpc=" + n.RPC, "--http=" + n.HTTP, "--scripts=" + dir,
		"--drain-notice=0", "--drain-pool-wait=0"}
	n.certificates = filepath.Join(n.Store, "cairn/certs")
	return n
}

func (n *Node) startContainer(t *testing.T) {
	n.Start(t)
	t.Cleanup(func() { n.cleanUp(t) })
}

func (n *Node) waitForLog(t *testing.T, text string, count int) {
	t.Helper()
	n.waitFor(t, "logging "+text, func() bool { return strings.Count(n.Log(), text) >= count })
}

// askAsShop returns the one value of a query, or its error.
func (n *Node) askAsShop(t *testing.T, parameters, query string) (value string) {
	conn, err := pgx.Connect(wait.Context(t), "postgresql://shop@"+n.SQL+"/?password=it%27s:secret&"+parameters)
	if err == nil {
		defer conn.Close(t.Context())
		err = conn.QueryRow(wait.Context(t), query).Scan(&value)
	}
	if err != nil {
		return err.Error()
	}
	return value
}

func TestContainerInitializesOnceAndCompletely(t *testing.T) {
	dir := containerDir(t)
	script := func(name, text string) { mustDo(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)) }
	script("1a.sql", "CREATE TABLE t AS VALUES ('B');\n\\c postgres\nCREATE ROLE reader;")
	script("1B.sql", "INSERT INTO t VALUES ('a')")
	script("2.sh", "echo 'SELECT 1/0' | docker_process_sql; true")
	n := newContainer(t, dir, "data")
	n.startContainer(t)
	n.waitForLog(t, "nothing was kept", 1)
	<-n.Exited()

	script("2.sh", "echo halfway; while kill -0 $PPID; do sleep 0.1; done")
	n.Start(t)
	n.waitForLog(t, "halfway", 1)
	if got := n.askAsShop(t, "", "SELECT 'served'"); !strings.Contains(got, "connection refused") {
		t.Errorf("during the initialization: %s", got)
	}
	n.Kill(t)

	script("2.sh", `psql -U "$POSTGRES_USER" -c "INSERT INTO t VALUES ('c')"`)
	const query = `SELECT concat_ws(' ', current_database(), current_setting('transaction_isolation'),
		current_setting('timezone'), string_agg(column1, '' ORDER BY column1)) FROM t`
	for starts := 1; starts <= 2; starts++ {
		n.Start(t)
		n.waitForLog(t, "the default isolation level is READ COMMITTED", starts)
		if got := n.askAsShop(t, "sslmode=disable", query); got != "shop read committed Asia/Tokyo aBc" {
			t.Errorf("start %d: %s", starts, got)
		}
		for _, login := range []string{"password=wrong", "user=postgres"} {
			if got := n.askAsShop(t, login, query); !strings.Contains(got, "28P01") {
				t.Errorf("%s: %s", login, got)
			}
		}
		n.Signal(t, syscall.SIGTERM)
		<-n.Exited()
	}
}

func TestContainerLeavesPostgresFilesAlone(t *testing.T) {
	n := newContainer(t, containerDir(t), "data")
	mustDo(t, os.Mkdir(n.Store, 0o755))
	mustDo(t, os.WriteFile(filepath.Join(n.Store, "PG_VERSION"), []byte("17\n"), 0o644))
	describe := func() (all string) {
		mustDo(t, filepath.Walk(n.Store, func(path string, info fs.FileInfo, err error) error {
			all += fmt.Sprintln(path, info.Mode(), info.ModTime(), info.Sys().(*syscall.Stat_t).Uid)
			return err
		}))
		return all
	}
	before := describe()
	n.startContainer(t)
	n.waitForLog(t, "files of a PostgreSQL server", 1)
	<-n.Exited()
	if after := describe(); after != before || n.ExitCode() != 1 {
		t.Errorf("status %d; before:\n%safter:\n%s", n.ExitCode(), before, after)
	}
}

func TestContainersCreateOneCluster(t *testing.T) {
	dir := containerDir(t)
	mustDo(t, os.WriteFile(filepath.Join(dir, "1.sql"), []byte("CREATE TABLE t AS SELECT random()::text"), 0o644))
	c := &Cluster{Nodes: []*Node{newContainer(t, dir, "1"), newContainer(t, dir, "2"), newContainer(t, dir, "3")}}
	join := fmt.Sprintf("--join=%s,%s,%s", c.Nodes[0].RPC, c.Nodes[1].RPC, c.Nodes[2].RPC)
	for _, n := range c.Nodes {
		n.certificates = filepath.Join(dir, "certs")
		n.arguments = append(n.arguments, join, "--certs-dir="+n.certificates)
		n.startContainer(t)
	}
	for _, n := range c.Nodes {
		n.WaitReady(t)
	}
	c.WaitReplicated(t)
	want := c.Nodes[0].askAsShop(t, "", "TABLE t")
	if got := c.Nodes[0].askAsShop(t, "sslmode=disable", "TABLE t"); got == want || !strings.HasPrefix(want, "0.") {
		t.Fatalf("with TLS: %s; without: %s", want, got)
	}

	// Two empty nodes are a majority, but must wait for the third, which has the data.
	for _, n := range c.Nodes {
		n.Kill(t)
	}
	for _, n := range c.Nodes[:2] {
		mustDo(t, os.Rename(n.Store, n.Store+"-lost"))
		n.Start(t)
	}
	for _, n := range c.Nodes[:2] {
		n.waitForLog(t, "cannot create a cluster yet", 1)
	}
	for _, n := range c.Nodes[:2] {
		n.Kill(t)
	}

	// One lost volume is replaced.
	mustDo(t, os.RemoveAll(c.Nodes[1].Store))
	mustDo(t, os.Rename(c.Nodes[1].Store+"-lost", c.Nodes[1].Store))
	created := 0
	for _, n := range c.Nodes {
		n.Start(t)
	}
	for _, n := range c.Nodes {
		n.WaitReady(t)
		if got := n.askAsShop(t, "", "TABLE t"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		created += strings.Count(n.Log(), "creating a new cluster")
	}
	if created != 1 {
		t.Errorf("%d clusters were created", created)
	}
}
