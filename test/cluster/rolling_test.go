//go:build integration

package cluster

import (
	"flag"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
)

var (
	rollingRounds = flag.Int("rolling-rounds", 1, "how often TestRollingRestartUnderPgbench restarts each node")
	rollingFrom   = flag.String("rolling-from", "", "the `binary` from which TestRollingRestartUnderPgbench upgrades")
)

// TestRollingRestartUnderPgbench restarts each node as soon as the previous one is ready. The clients of the other
// nodes do not retry and must see no error. pgbench's own scripts use READ COMMITTED, so that contention alone
// cannot cause one.
func TestRollingRestartUnderPgbench(t *testing.T) {
	c := StartClusterWith(t, 3, func(n *Node) []string {
		if *rollingFrom != "" {
			n.binary = *rollingFrom
		}
		return nil
	})
	c.WaitReplicated(t)
	pgbench(t, c.Nodes[0], "-i", "-q")
	conn := c.Nodes[0].Connect(t)
	runOn(t, conn, "CREATE TABLE pgbench_private (id bigint PRIMARY KEY, n serial UNIQUE, v int)")
	for _, split := range []string{
		"accounts SPLIT AT VALUES (1), (25000), (50000), (75000)", "tellers SPLIT AT VALUES (1), (5)",
		"branches SPLIT AT VALUES (1), (2)", "private SPLIT AT VALUES (0)",
	} {
		runOn(t, conn, "ALTER TABLE pgbench_"+split)
	}
	for turn := range *rollingRounds * 3 {
		restarted := c.Nodes[turn%3]
		loads := []*pgbenchLoad{startPgbench(t, c.Nodes[(turn+1)%3]), startPgbench(t, c.Nodes[(turn+2)%3])}
		for _, l := range loads {
			l.waitForProgress(t)
		}
		if turn%2 == 1 {
			restarted.expect(t, true, []string{"drained"}, "node", "drain")
		}
		restarted.stop(t)
		if code := restarted.ExitCode(); code != 0 {
			t.Errorf("restart %d: exit code %d", turn, code)
		}
		restarted.binary = Binary(t)
		restarted.Start(t)
		restarted.WaitReady(t)
		for _, l := range loads {
			l.finish(t, fmt.Sprint("restart ", turn))
		}
	}
	checkBalancesAgree(t, c.Nodes[0])
}

// privateRows is a pgbench script whose transactions do not conflict with each other.
const privateRows = `\set id random(1, 1000000000000000000)
INSERT INTO pgbench_private (id) VALUES (:id);
BEGIN ISOLATION LEVEL SERIALIZABLE;
SELECT v FROM pgbench_private WHERE id = :id;
UPDATE pgbench_private SET v = 1 WHERE id = :id;
INSERT INTO pgbench_private (id) VALUES (-:id);
COMMIT;
`

// pgbenchLoad is a pgbench process that runs in the background.
type pgbenchLoad struct {
	node    *Node
	command *exec.Cmd
	output  logBuffer
}

func startPgbench(t *testing.T, n *Node) *pgbenchLoad {
	t.Helper()
	l := &pgbenchLoad{node: n}
	l.command = exec.CommandContext(t.Context(), postgres.Program("pgbench"), "-n", "-c4", "-T3600", "-P1",
		"--verbose-errors", "-btpcb-like", "-bsimple-update", "-bselect-only", "-f-", n.URL())
	l.command.Stdin = strings.NewReader(privateRows)
	l.command.Env = append(l.command.Environ(), `PGOPTIONS=-c default_transaction_isolation=read\ committed`)
	l.command.Stdout, l.command.Stderr = &l.output, &l.output
	if err := l.command.Start(); err != nil {
		t.Fatal(err)
	}
	return l
}

func (l *pgbenchLoad) waitForProgress(t *testing.T) {
	t.Helper()
	l.node.waitFor(t, "pgbench's first report", func() bool { return strings.Contains(l.output.String(), "progress:") })
}

// finish ends the run and checks that no transaction has failed.
func (l *pgbenchLoad) finish(t *testing.T, phase string) {
	t.Helper()
	// pgbench implements its time limit with SIGALRM, so the signal makes it finish its transactions and report.
	_ = l.command.Process.Signal(syscall.SIGALRM)
	err := l.command.Wait()
	if out := l.output.String(); err != nil || !strings.Contains(out, "\nnumber of failed transactions: 0 ") {
		t.Errorf("%s: pgbench on %s: %v\n%s", phase, l.node.SQL, err, out)
	}
}
