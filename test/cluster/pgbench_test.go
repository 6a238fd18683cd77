//go:build integration

package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestPgbenchOnOneNode(t *testing.T) {
	runPgbench(t, tier.Pick(2, 2, 4), []*Node{StartSingle(t, filepath.Join(t.TempDir(), "store"))})
}

func TestPgbenchOnThreeNodes(t *testing.T) {
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	runPgbench(t, tier.Pick(1, 1, 2), c.Nodes)
}

// runPgbench loads pgbench's tables and runs its three scripts with its three protocols, with 8 clients and on each
// node in turn. It then checks that the balances are consistent.
func runPgbench(t *testing.T, scale int, nodes []*Node) {
	t.Helper()
	pgbench(t, nodes[0], "-i", "-q", "-s", strconv.Itoa(scale))
	failed := regexp.MustCompile(`number of failed transactions: (\d+)`)
	turn := 0
	for _, script := range []string{"tpcb-like", "simple-update", "select-only"} {
		for _, protocol := range []string{"simple", "extended", "prepared"} {
			node := nodes[turn%len(nodes)]
			turn++
			out := pgbench(t, node, "-n", "-b", script, "-M", protocol, "-c", "8", "-j", "2", "-t",
				tier.Pick("25", "25", "500"), "--max-tries=100")
			if m := failed.FindStringSubmatch(out); m == nil || m[1] != "0" {
				t.Errorf("%s, %s: transactions failed:\n%s", script, protocol, out)
			}
		}
	}
	checkBalancesAgree(t, nodes[len(nodes)-1])
}

// checkBalancesAgree checks the tables after any mix of pgbench's scripts.
func checkBalancesAgree(t *testing.T, n *Node) {
	t.Helper()
	var sums [4]int64
	row := n.Connect(t).QueryRow(context.Background(), `SELECT
		(SELECT sum(abalance) FROM pgbench_accounts), (SELECT sum(bbalance) FROM pgbench_branches),
		(SELECT sum(tbalance) FROM pgbench_tellers), (SELECT sum(delta) FROM pgbench_history)`)
	if err := row.Scan(&sums[0], &sums[1], &sums[2], &sums[3]); err != nil {
		t.Fatal(err)
	}
	// The simple-update script leaves branches and tellers alone.
	if sums[0] != sums[3] || sums[1] != sums[2] {
		t.Errorf("accounts %d, branches %d, tellers %d, history %d", sums[0], sums[1], sums[2], sums[3])
	}
}

func pgbench(t *testing.T, n *Node, arguments ...string) string {
	t.Helper()
	out, err := exec.Command(postgres.Program("pgbench"), append(arguments, n.URL())...).CombinedOutput()
	if err != nil {
		t.Fatalf("pgbench %s: %v\n%s", strings.Join(arguments, " "), err, out)
	}
	if bad := regexp.MustCompile(`(?m)^pgbench: error:.*$`).FindString(string(out)); bad != "" {
		t.Errorf("pgbench %s: %s", fmt.Sprint(arguments), bad)
	}
	return string(out)
}

// TestBalancesAgree runs only TPC-B, after which all four sums must be equal.
func TestBalancesAgree(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"))
	pgbench(t, n, "-i", "-q", "-s", "1")
	pgbench(t, n, "-n", "-c", "8", "-j", "2", "-t", tier.Pick("50", "50", "200"), "--max-tries=100")
	var agree bool
	row := n.Connect(t).QueryRow(context.Background(), `SELECT count(DISTINCT s) = 1 FROM (
		SELECT sum(abalance) AS s FROM pgbench_accounts UNION ALL SELECT sum(bbalance) FROM pgbench_branches
		UNION ALL SELECT sum(tbalance) FROM pgbench_tellers UNION ALL SELECT sum(delta) FROM pgbench_history) AS sums`)
	if err := row.Scan(&agree); err != nil {
		t.Fatal(err)
	}
	if !agree {
		t.Error("the sums of accounts, branches, tellers and history differ")
	}
}
