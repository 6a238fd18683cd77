package sim

import (
	"fmt"
	"io"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/test/harness/tier"
)

// cost is what one execution takes on all nodes together. The allocations include those of the client, of the
// simulated network and disks, and of the assertions.
type cost struct{ allocations, requests, entries, syncs float64 }

// budgets holds the cost of the main kinds of transactions, each a list of prepared statements with an unused key as
// $1. The costs are for one node, for three nodes with the lease on the gateway, and with the lease elsewhere.
var budgets = []struct {
	name       string
	statements []string
	costs      [3]cost
}{
	{"point read", []string{"SELECT v FROM a WHERE k = $1"},
		[3]cost{{32, 1.1, 0, 0}, {34, 1.1, 0, 0}, {72, 1.2, 0, 0.1}}},
	{"read through an index", []string{"SELECT v FROM c WHERE u = $1"},
		[3]cost{{46, 2.1, 0, 0}, {50, 2.2, 0, 0.2}, {94, 2.2, 0, 0.1}}},
	{"short scan", []string{"SELECT v FROM a WHERE k >= $1 ORDER BY k LIMIT 5"},
		[3]cost{{50, 1, 0, 0}, {52, 1.1, 0, 0.1}, {98, 1.1, 0, 0}}},
	{"short scan at READ COMMITTED", []string{
		"BEGIN ISOLATION LEVEL READ COMMITTED", "SELECT sum(v) FROM a WHERE k BETWEEN $1 AND $1 + 9", "COMMIT",
	}, [3]cost{{69, 1.1, 0, 0}, {75, 1.1, 0, 0}, {152, 1.2, 0, 0.1}}},
	{"insert", []string{"INSERT INTO c VALUES (10000 + $1, 10000 + $1, 0)"},
		[3]cost{{113, 1.2, 1, 1}, {314, 1.2, 1, 3.2}, {358, 1.2, 1, 3.2}}},
	{"update", []string{"UPDATE a SET v = v + 1 WHERE k = $1"},
		[3]cost{{129, 2.1, 1, 1}, {334, 2, 1, 3.1}, {410, 2.2, 1, 3.2}}},
	{"upsert", []string{"INSERT INTO b VALUES ($1, 0) ON CONFLICT (k) DO UPDATE SET v = b.v + 1"},
		[3]cost{{134, 2.1, 1, 1}, {337, 2.1, 1, 3.1}, {414, 2.1, 1, 3}}},
	{"block like TPC-B", []string{
		"BEGIN", "UPDATE a SET v = v + 1 WHERE k = $1", "SELECT v FROM a WHERE k = $1",
		"UPDATE b SET v = v + 1 WHERE k = $1", "UPDATE c SET v = v + 1 WHERE k = $1", "INSERT INTO history VALUES ($1)",
		"COMMIT",
	}, [3]cost{{285, 4.1, 1, 1}, {524, 4.2, 1, 3.2}, {687, 4.1, 1, 3.1}}},
	{"block on two ranges", []string{
		"BEGIN", "UPDATE a SET v = v + 1 WHERE k = $1", "UPDATE far SET v = v + 1 WHERE k = $1", "COMMIT",
	}, [3]cost{{332, 7, 2.9, 1.6}, {725, 7, 2.9, 5}, {814, 7, 2.9, 5}}},
	{"delete", []string{"DELETE FROM c WHERE k = $1"},
		[3]cost{{133, 2.1, 1, 1}, {338, 2.1, 1, 3}, {418, 2.2, 1, 3.1}}},
}

// A cost may differ from its budget by a share of allocationSlack, or by countSlack for the other figures.
const allocationSlack, countSlack = 0.1, 0.4

// TestBudgets fails if a transaction has become dearer. It also fails if one has become cheaper, so that the gain is
// recorded.
func TestBudgets(t *testing.T) {
	tier.Integration(t)
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkBudgets(t, nodes) })
		})
	}
}

func checkBudgets(t *testing.T, nodes int) {
	c, sessions := startForBudgets(t, nodes)
	for gateway, s := range sessions {
		column := gateway + nodes/3
		for _, b := range budgets {
			got, want := measureCost(c, s, b.statements, 1000*gateway), b.costs[column]
			if !got.matches(want) {
				t.Errorf("%s, column %d: the cost is %v, and the budget is %v", b.name, column+1, got, want)
			}
		}
	}
}

func (c cost) matches(budget cost) bool {
	excess := c.allocations/budget.allocations - 1
	return excess <= allocationSlack && (excess >= -allocationSlack || !invariants.Enabled) &&
		max(math.Abs(c.requests-budget.requests), math.Abs(c.entries-budget.entries),
			math.Abs(c.syncs-budget.syncs)) <= countSlack
}

func (c cost) String() string {
	return fmt.Sprintf("{%.0f, %.1f, %.1f, %.1f}", c.allocations, c.requests, c.entries, c.syncs)
}

// startForBudgets returns a session on the first machine, which holds all leases, and one on the second if there is
// one.
func startForBudgets(t *testing.T, nodes int) (*cluster.Cluster, []placementSession) {
	c := cluster.Start(t, cluster.Options{Nodes: nodes, Seed: 1, Configure: func(machine int, c *node.Config) {
		c.Locality = "region=" + []string{"ap", "eu", "us"}[machine]
	}})
	s := connectTo(t, c, 0)
	s.rows("ALTER DATABASE postgres SET lease_preferences = 'region=ap'")
	s.rows(`CREATE TABLE a (k int PRIMARY KEY, v int); CREATE TABLE b (LIKE a INCLUDING ALL);
		CREATE TABLE c (k int PRIMARY KEY, u int, v int); CREATE INDEX ON c (u); CREATE TABLE history (k int);
		CREATE TABLE far (LIKE a INCLUDING ALL); INSERT INTO a SELECT g, g FROM generate_series(0, 1999) g;
		INSERT INTO b TABLE a; INSERT INTO far TABLE a; INSERT INTO c SELECT k, k, k FROM a`)
	s.rows("ALTER TABLE far SPLIT AT VALUES (-1)")
	s.rows("ANALYZE")
	for _, table := range []string{"a", "far"} {
		s.await("postgres.public."+table, "lease = 'ap'")
	}
	setRoundTrip(c, 20*time.Microsecond)
	if nodes == 1 {
		return c, []placementSession{s}
	}
	return c, []placementSession{s, connectTo(t, c, 1)}
}

// measureCost runs a transaction with the keys from key on. The executions are too far apart to share an fsync, and
// background work can only add to the figures, so it takes the least of several rounds.
func measureCost(c *cluster.Cluster, s placementSession, statements []string, key int) cost {
	const rounds, perRound = 2, 25
	least := cost{math.Inf(1), math.Inf(1), math.Inf(1), math.Inf(1)}
	for range rounds {
		before := countersOf(s.t, c)
		var allocations []float64
		for range perRound {
			allocations, key = append(allocations, allocationsOf(s, statements, key)), key+1
			time.Sleep(12 * time.Millisecond)
		}
		time.Sleep(150 * time.Millisecond) // Distributed commits are cleaned up meanwhile.
		after := countersOf(s.t, c)
		slices.Sort(allocations)
		least = cost{
			min(least.allocations, allocations[perRound/2]),
			min(least.requests, (after.requests-before.requests)/perRound),
			min(least.entries, (after.entries-before.entries)/perRound),
			min(least.syncs, (after.syncs-before.syncs)/perRound),
		}
	}
	return least
}

// allocationsOf runs a transaction once, and waits for the work of the followers.
func allocationsOf(s placementSession, statements []string, key int) float64 {
	var start, end runtime.MemStats
	runtime.ReadMemStats(&start)
	for _, text := range statements {
		arguments := []any{pgx.QueryExecModeCacheStatement, key}
		if !strings.Contains(text, "$1") {
			arguments = arguments[:1]
		}
		if _, err := s.conn.Exec(s.t.Context(), text, arguments...); err != nil {
			s.t.Fatal(err)
		}
	}
	time.Sleep(time.Millisecond)
	runtime.ReadMemStats(&end)
	return float64(end.Mallocs - start.Mallocs)
}

// countersOf sums the metrics of all nodes.
func countersOf(t *testing.T, c *cluster.Cluster) (total cost) {
	for _, m := range c.Machines() {
		response, err := operatorClient(c).Get("http://" + m.Name + ":8080/metrics")
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		if response.Body.Close(); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			for name, sum := range map[string]*float64{
				"cairn_batches_total": &total.requests, "cairn_raft_proposal_duration_seconds_count": &total.entries,
				"cairn_raft_log_sync_duration_seconds_count": &total.syncs,
			} {
				if strings.HasPrefix(line, name) {
					value, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndex(line, " "):]), 64)
					if err != nil {
						t.Fatal(err)
					}
					*sum += value
				}
			}
		}
	}
	return total
}
