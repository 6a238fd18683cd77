//go:build integration

package indexes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// vectors creates a table for vectors, and a function that returns a random one from one of 20 clusters.
const vectors = `CREATE EXTENSION vector; SELECT setseed(0.5);
CREATE FUNCTION near(cluster int) RETURNS vector
    RETURN ARRAY(SELECT 5 * sin(cluster % 20 * 31 + d * d * (cluster % 20 + 1)) + random() FROM generate_series(1,
        16) d)::vector;
CREATE TABLE items (id int PRIMARY KEY, v vector(16))`

const addVectors = "INSERT INTO items SELECT i, CASE WHEN i % 500 > 0 THEN near(i) END FROM generate_series(1, 4000) i"

// TestVectorSearch checks the recall of each operator class, and that a filtered search fills its LIMIT.
func TestVectorSearch(t *testing.T) {
	c := connect(t, start(t))
	run(t, c, "%s; %s; ANALYZE items", vectors, addVectors)
	for class, operator := range map[string]string{"l2": "<->", "cosine": "<=>", "ip": "<#>", "l1": "<+>"} {
		run(t, c, "CREATE INDEX nearest ON items USING hnsw (v vector_%s_ops) WITH (m = 8)", class)
		run(t, c, "UPDATE items SET v = near(id + 1) WHERE mod(id, 9) = 1")
		search := func(target, filter string, limit int) (approximate, exact []string) {
			query := fmt.Sprintf("SELECT id FROM items WHERE %s ORDER BY v %s '%s' LIMIT %d", filter, operator,
				target, limit)
			run(t, c, "SET enable_indexscan = on; SET enable_seqscan = off")
			if plan := sqltest.Rows(t, c, "EXPLAIN "+query); !strings.Contains(plan, "using nearest") {
				t.Fatalf("%s: %s", query, plan)
			}
			return strings.Split(sqltest.Rows(t, c, query), ";"),
				strings.Split(sqltest.Rows(t, c, "SET enable_indexscan = off; RESET enable_seqscan; "+query), ";")
		}
		found := 0
		for i := range 10 {
			target := sqltest.Rows(t, c, fmt.Sprintf("SELECT near(%d)", i))
			approximate, exact := search(target, "true", 10)
			found += len(slices.DeleteFunc(approximate, func(id string) bool { return !slices.Contains(exact, id) }))
			// The first filter rejects the target's whole cluster, and the second keeps rows without a vector.
			for _, filter := range []string{fmt.Sprintf("id %% 20 = %d", i+5), "id % 250 = 0"} {
				if approximate, exact := search(target, filter, 12); len(approximate) != len(exact) {
					t.Errorf("%s with %s: got %v, want %v", class, filter, approximate, exact)
				}
			}
		}
		if found < 90 {
			t.Errorf("%s: found %d of the 100 nearest rows", class, found)
		}
		sqltest.Script(t, c, "SELECT count(*) FROM cairn.check() -> (0)\nDROP INDEX nearest -> DROP INDEX")
	}
}

// TestVectorIndexIsTrainedAfterALoad creates the index first, as applications do with HNSW.
func TestVectorIndexIsTrainedAfterALoad(t *testing.T) {
	n := start(t)
	c := connect(t, n)
	run(t, c, "%s; CREATE INDEX ON items USING hnsw (v vector_l2_ops)", vectors)
	run(t, c, "%s", addVectors)
	awaitCentroids(t, n, c, func(*catalog.Centroids) bool { return true })
	sqltest.Script(t, c, `
		SELECT count(*) FROM cairn.check() -> (0)
		SELECT id FROM items ORDER BY v <-> (SELECT v FROM items WHERE id = 77) LIMIT 1 -> (77)
		ALTER TABLE items ALTER v TYPE vector(2) USING NULL -> ALTER TABLE
		ALTER TABLE items ALTER v TYPE vector -> 22023
		CREATE INDEX ON items USING hnsw (v) -> 42704
		CREATE INDEX ON items USING ivfflat (v) WITH (lists = 0) -> 22023`)
}

// awaitCentroids waits until the only index of the table items has centroids that satisfy a condition.
func awaitCentroids(t *testing.T, n *sqltest.Node, c *pgx.Conn, wanted func(*catalog.Centroids) bool) {
	t.Helper()
	id := sqltest.TableOf(t, n, c, "items").ID
	wait.Until(t, "the index is rebuilt", func() bool {
		indexes := n.Catalog.Table(id).Indexes
		return len(indexes) == 1 && indexes[0].Centroids != nil && wanted(indexes[0].Centroids)
	})
}

// TestVectorIndexIsTrainedAfterUpdates fills and then replaces the vectors of a table that does not grow.
func TestVectorIndexIsTrainedAfterUpdates(t *testing.T) {
	t.Parallel()
	n := start(t)
	c := connect(t, n)
	run(t, c, "%s; INSERT INTO items SELECT generate_series(1, 1200)", vectors)
	run(t, c, "CREATE INDEX ON items USING hnsw (v vector_l2_ops)")
	run(t, c, "UPDATE items SET v = near(id)")
	awaitCentroids(t, n, c, func(*catalog.Centroids) bool { return true })
	run(t, c, "UPDATE items SET v = v + array_fill(100, '{16}')::vector")
	awaitCentroids(t, n, c, func(c *catalog.Centroids) bool { return c.Mean[0] > 90 })
	sqltest.Script(t, c, "SELECT count(*) FROM cairn.check() -> (0)")
}
