// Package queues runs real job queues on three nodes, and kills one node while they work. It needs Node.js and npm, so
// it runs only with "make queues".
package queues

import (
	"bufio"
	"embed"
	"encoding/json"
	"flag"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

var jobs = flag.Int("jobs", 0, "the number of jobs for each queue; 0 skips the tests")

//go:embed *.mjs
var scripts embed.FS

func TestGraphileWorker(t *testing.T) { runQueue(t, "graphile-worker@0.17.3", "graphile.mjs") }

func TestPgBoss(t *testing.T) { runQueue(t, "pg-boss@10.4.2", "pgboss.mjs") }

// runQueue installs a package from npm and runs the script that uses it.
func runQueue(t *testing.T, library, script string) {
	if *jobs == 0 {
		t.Skip("make queues")
	}
	dir := t.TempDir()
	install := exec.Command("npm", "install", "--no-fund", "--no-audit", "--prefix", dir, library)
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("npm: %v\n%s", err, out)
	}
	if err := os.CopyFS(dir, scripts); err != nil {
		t.Fatal(err)
	}
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	worker := exec.CommandContext(t.Context(), "node", filepath.Join(dir, script), strconv.Itoa(*jobs))
	for _, n := range c.Nodes {
		_, port, _ := net.SplitHostPort(n.SQL)
		worker.Args = append(worker.Args, port)
	}
	worker.Stderr = t.Output()
	out, err := worker.StdoutPipe()
	if err == nil {
		err = worker.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	// Released counts the jobs that stayed locked because their worker lost its connection. They may run again.
	var report struct{ Completions, Completed, NeverRun, RunTwice, Released int }
	killed := false
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == "kill" {
			c.Nodes[0].Kill(t)
			killed = true
		} else if err := json.Unmarshal(lines.Bytes(), &report); err != nil {
			t.Errorf("%s: %v", lines.Text(), err)
		}
	}
	if err := worker.Wait(); err != nil {
		t.Fatal(err)
	}
	t.Logf("%+v", report)
	if !killed || report.Completions != *jobs || report.Completed != *jobs || report.NeverRun+report.RunTwice > 0 {
		t.Errorf("want each of the %d jobs to run and be completed once while a node is killed", *jobs)
	}
}
