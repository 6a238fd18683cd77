//go:build integration

package workload

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestTPCHOnThreeNodes checks at scale 0.1 (0.02 with -short) that the results equal PostgreSQL's, and that the nodes
// send each other far fewer bytes than they read.
func TestTPCHOnThreeNodes(t *testing.T) {
	scale := 0.1
	if !tier.IsLong() {
		scale = 0.02
	}
	orderKeys := int(scale * 6_000_000)
	var answers [TPCHQueries + 1]string // Cairn's results; Cairn runs first
	onBoth(t, 3, 2, func(t *testing.T, pool *pgxpool.Pool) {
		if err := LoadTPCH(t.Context(), pool, scale, func(string) {}); err != nil {
			t.Fatal(err)
		}
		cairn := answers[1] == ""
		if cairn {
			for table, ranges := range map[string]int{"lineitem": 6, "orders": 3} {
				for i := 1; i < ranges; i++ {
					answerOf(t, pool, fmt.Sprintf("ALTER TABLE %s SPLIT AT VALUES (%d)", table, orderKeys*i/ranges))
				}
			}
			// Without a preference, all leases may follow the gateway, which then has nothing to distribute.
			answerOf(t, pool, "ALTER TABLE lineitem SET (lease_preferences = 'zone=1')")
			answerOf(t, pool, "ALTER TABLE orders SET (lease_preferences = 'zone=2')")
		}
		for number := 1; number <= TPCHQueries; number++ {
			if answer := answerOf(t, pool, TPCHQuery(number, scale)); cairn {
				answers[number] = answer
			} else if answer != answers[number] {
				t.Errorf("query %d\nCairn:\n%s\nPostgreSQL:\n%s", number, answers[number], answer)
			}
		}
		if cairn {
			checkMoved(t, pool, scale)
		}
	})
}

func checkMoved(t *testing.T, pool *pgxpool.Pool, scale float64) {
	explain := func(query string) (plan string, read, moved int) {
		plan = answerOf(t, pool, "EXPLAIN (ANALYZE, DISTSQL) "+query)
		sum := func(pattern string) (bytes int) {
			for _, found := range regexp.MustCompile(pattern+` bytes=(\d+)`).FindAllStringSubmatch(plan, -1) {
				n, _ := strconv.Atoi(found[1])
				bytes += n
			}
			return bytes
		}
		return plan, sum(`KV Reads: \S+`), sum(`Between Nodes:`) + sum(`Exchanged: \S+`)
	}
	for number := 1; number <= TPCHQueries && testing.Verbose(); number++ {
		_, read, moved := explain(TPCHQuery(number, scale))
		t.Logf("query %d reads %.1f MB, and moves %.2f MB", number, float64(read)/1e6, float64(moved)/1e6)
	}
	const joined = " FROM lineitem JOIN supplier ON l_suppkey = s_suppkey "
	for there, query := range map[string]string{
		"Distributed: ":      TPCHQuery(1, scale),
		"Planned on Nodes: ": "SELECT s_nationkey, sum(l_quantity)" + joined + "GROUP BY 1",
		"Join Keys":          "SELECT s_name, l_comment" + joined + "WHERE s_nationkey = 1 LIMIT 1e9",
	} {
		// Rows are read across the network until the leases have settled and the gateway has learned where they are.
		wait.For(t, func() error {
			plan, read, moved := explain(query)
			if moved <= read/50 && strings.Contains(plan, there) && strings.Contains(plan, "Ranges: ") {
				return nil
			}
			return fmt.Errorf("%s\nreads %d bytes and moves %d; the plan should show %q:\n%s",
				query, read, moved, there, plan)
		})
	}
}

// answerOf returns a statement's rows as text.
func answerOf(t *testing.T, pool *pgxpool.Pool, statement string) string {
	t.Helper()
	rows, _ := pool.Query(t.Context(), statement, pgx.QueryExecModeSimpleProtocol) // rows has the error
	var b strings.Builder
	for rows.Next() {
		fmt.Fprintf(&b, "%q\n", rows.RawValues())
	}
	if err := rows.Err(); err != nil {
		t.Fatalf("%v\n%s", err, statement)
	}
	return b.String()
}
