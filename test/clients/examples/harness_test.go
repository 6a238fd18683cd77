//go:build integration

// Package examples tests the applications in docs/examples. It builds each program and runs it against three nodes,
// fails some of its commits, and kills a node to which it is connected. A program prints each operation after the
// server has acknowledged it, and the test compares those lines with the database.
package examples

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sys/unix"

	"github.com/cairndb/cairn/docs/examples"
	"github.com/cairndb/cairn/test/cairntest"
	"github.com/cairndb/cairn/test/harness/child"
)

// trial is one cluster, whose node 0 is going to be killed.
type trial struct {
	*testing.T
	ctx     context.Context
	cluster *cairntest.Cluster
	db      *pgx.Conn // to a node that survives
}

func newTrial(t *testing.T) *trial {
	t.Parallel()
	ctx := t.Context()
	c := cairntest.Start(t, cairntest.Options{Nodes: 3})
	db, err := pgx.Connect(ctx, c.Node(2).URL())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close(context.Background()) })
	return &trial{t, ctx, c, db}
}

func (t *trial) must(err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}

// load loads an example as cairn demo does.
func (t *trial) load(name string) *examples.Example {
	example, err := examples.Find(name)
	t.must(err)
	t.must(example.Load(t.ctx, t.db))
	return example
}

// program is a running example.
type program struct {
	command *exec.Cmd
	lines   *bufio.Scanner
}

// start builds and starts an example.
func (t *trial) start(name string, arguments ...string) *program {
	binary := filepath.Join(t.TempDir(), name)
	build := exec.CommandContext(t.ctx, "go", "build", "-buildvcs=false", "-ldflags=-s", "-o", binary,
		"../../../docs/examples/"+name)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	// This pipe holds a single write, so the program cannot finish while the test is still reading its first half.
	var ends [2]int
	t.must(unix.Pipe2(ends[:], unix.O_DIRECT|unix.O_CLOEXEC))
	from, to := os.NewFile(uintptr(ends[0]), "from"), os.NewFile(uintptr(ends[1]), "to")
	defer to.Close()
	_, err := unix.FcntlInt(to.Fd(), unix.F_SETPIPE_SZ, os.Getpagesize())
	t.must(err)

	var log bytes.Buffer
	command := exec.CommandContext(t.ctx, binary,
		append(arguments, "-url", t.cluster.URL()+"&application_name=example")...)
	command.Stdout, command.Stderr = to, &log
	command.SysProcAttr = child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{})
	t.must(command.Start())
	t.Cleanup(func() {
		_ = command.Process.Kill() // It has usually ended.
		_ = command.Wait()
		_ = from.Close()
		t.Logf("the log of %s:\n%s", name, &log)
	})
	return &program{command, bufio.NewScanner(from)}
}

// failCommits makes the next three commits fail in three different ways.
func (t *trial) failCommits() {
	t.cluster.FailNextCommit(cairntest.UnknownCommitted)
	t.cluster.FailNextCommit(cairntest.SerializationFailure)
	t.cluster.FailNextCommit(cairntest.UnknownRolledBack)
}

// nodesInUse returns the IDs of the nodes at which the program has sessions, which are part of their process IDs.
func (t *trial) nodesInUse() []string {
	return t.query(`SELECT DISTINCT pid >> 20 FROM pg_stat_activity WHERE application_name = 'example' ORDER BY 1`)
}

// kill kills the first node in the program's connection string.
func (t *trial) kill() {
	if nodes := t.nodesInUse(); !slices.Contains(nodes, "1") {
		t.Errorf("the program uses only the nodes %v", nodes)
	}
	t.cluster.Node(0).Kill()
}

// output holds the lines of a program.
type output []string

// of returns the rest of each line that begins with a word.
func (o output) of(word string) (lines []string) {
	for _, line := range o {
		if rest, ok := strings.CutPrefix(line, word+" "); ok {
			lines = append(lines, rest)
		}
	}
	return lines
}

// run runs an example to its end, and kills a node as soon as its output satisfies halfway. Before that, it fails
// commits after the first line and after each of the next three dozens.
func (t *trial) run(name string, halfway func(output) bool, arguments ...string) (out output) {
	p, killed := t.start(name, arguments...), false
	for p.lines.Scan() {
		switch out = append(out, p.lines.Text()); {
		case killed:
		case halfway(out):
			t.kill()
			killed = true
		case len(out)%12 == 1 && len(out) < 40:
			t.failCommits()
		}
	}
	if err := p.command.Wait(); err != nil || !killed {
		t.Fatalf("after %d lines: %v; a node was killed: %v", len(out), err, killed)
	}
	t.same("problems that cairn.check finds", t.query(`SELECT * FROM cairn.check()`), nil)
	return out
}

// after returns the condition that n lines begin with a word.
func after(n int, word string) func(output) bool {
	return func(o output) bool { return len(o.of(word)) >= n }
}

// query returns one line for each row, with spaces between the values.
func (t *trial) query(sql string) []string {
	t.Helper()
	lines, err := t.tryQuery(sql)
	t.must(err)
	return lines
}

func (t *trial) tryQuery(sql string) (lines []string, err error) {
	results, err := t.db.PgConn().Exec(t.ctx, sql).ReadAll()
	for _, result := range results {
		for _, row := range result.Rows {
			lines = append(lines, string(bytes.Join(row, []byte(" "))))
		}
	}
	return lines, err
}

// same checks that two lists have the same lines equally often, in any order.
func (t *trial) same(what string, got, want []string) {
	t.Helper()
	t.equal(what, slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
}

// equal checks that two lists have the same lines in the same order.
func (t *trial) equal(what string, got, want []string) {
	t.Helper()
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	if i < max(len(got), len(want)) {
		t.Errorf("%s: got %d lines and want %d; from line %d on:\ngot  %q\nwant %q", what, len(got), len(want), i+1,
			got[i:min(i+3, len(got))], want[i:min(i+3, len(want))])
	}
}

// checkPlan checks the plans with which the surviving nodes have run the program's statement that contains a text. They
// must contain all of parts, and no sequential scan.
func (t *trial) checkPlan(text string, parts ...string) {
	t.Helper()
	rows, _ := t.db.Query(t.ctx, `SELECT plan FROM cairn.statements WHERE strpos(query, $1) > 0 AND plan <> ''`, text)
	plans, err := pgx.CollectRows(rows, pgx.RowTo[string])
	t.must(err)
	plan := strings.Join(plans, "\n")
	t.Logf("the plan of %q:\n%s", text, plan)
	if strings.Contains(plan, "Seq Scan") ||
		slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(plan, part) }) {
		t.Errorf("the plan of %q must have %q and no sequential scan", text, parts)
	}
}

func (t *trial) number(text string) int {
	t.Helper()
	n, err := strconv.Atoi(text)
	t.must(err)
	return n
}

// line joins values as the programs and query do.
func line(values ...any) string { return strings.TrimSuffix(fmt.Sprintln(values...), "\n") }
