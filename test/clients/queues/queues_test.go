//go:build integration

// Package queues runs real job queues on three nodes, and kills one node while they work. It needs Node.js and npm, so
// it runs only with "make drill NAME=queues".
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

func TestGraphileWorker(t *testing.T) { runScript(t, "graphile-worker@0.17.3", "graphile.mjs") }

func TestPgBoss(t *testing.T) { runScript(t, "pg-boss@10.4.2", "pgboss.mjs") }

// TestRiver builds its program in a module of its own, so that Cairn's module does not depend on River.
func TestRiver(t *testing.T) {
	if *jobs == 0 {
		t.Skip("make drill NAME=queues")
	}
	const version = "@v0.51.3"
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/river")); err != nil {
		t.Fatal(err)
	}
	for _, arguments := range [][]string{
		{"mod", "init", "worker"},
		{"get", "github.com/riverqueue/river" + version, "github.com/riverqueue/river/riverdriver/riverpgxv5" +
			version},
		{"build", "-mod=mod"},
	} {
		command := exec.Command("go", append([]string{"-C", dir}, arguments...)...)
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", arguments[0], err, out)
		}
	}
	runQueue(t, filepath.Join(dir, "worker"))
}

// runScript installs a package from npm and runs the script that uses it.
func runScript(t *testing.T, library, script string) {
	if *jobs == 0 {
		t.Skip("make drill NAME=queues")
	}
	dir := t.TempDir()
	install := exec.Command("npm", "install", "--no-fund", "--no-audit", "--prefix", dir, library)
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("npm: %v\n%s", err, out)
	}
	if err := os.CopyFS(dir, scripts); err != nil {
		t.Fatal(err)
	}
	runQueue(t, "node", filepath.Join(dir, script))
}

// runQueue runs a program that behaves as harness.mjs describes, and checks its report.
func runQueue(t *testing.T, program string, arguments ...string) {
	c := cluster.StartCluster(t, 3)
	c.WaitReplicated(t)
	worker := exec.CommandContext(t.Context(), program, append(arguments, strconv.Itoa(*jobs))...)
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
