package indexes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/sqltest"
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
	var id catalog.ID
	if _, err := fmt.Sscan(sqltest.Rows(t, c, "SELECT 'items'::regclass::oid"), &id); err != nil {
		t.Fatal(err)
	}
	trained := func() bool {
		indexes := n.Catalog.Table(id).Indexes
		return len(indexes) == 1 && indexes[0].Centroids != nil
	}
	for deadline := time.Now().Add(time.Minute); !trained(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the index was not rebuilt")
		}
	}
	sqltest.Script(t, c, `
		SELECT count(*) FROM cairn.check() -> (0)
		SELECT id FROM items ORDER BY v <-> (SELECT v FROM items WHERE id = 77) LIMIT 1 -> (77)
		ALTER TABLE items ALTER v TYPE vector(2) USING NULL -> ALTER TABLE
		ALTER TABLE items ALTER v TYPE vector -> 22023
		CREATE INDEX ON items USING hnsw (v) -> 42704
		CREATE INDEX ON items USING ivfflat (v) WITH (lists = 0) -> 22023`)
}

// BenchmarkVectorSearch reports the recall of a search for the 10 nearest of 100,000 vectors with 128 dimensions, and
// how much faster it is than a full scan. The vectors form clusters whose spread is a third of that of their centers.
func BenchmarkVectorSearch(b *testing.B) {
	for _, clusters := range []int{20, 1000} {
		b.Run(fmt.Sprint(clusters, " clusters"), func(b *testing.B) {
			random := rand.New(rand.NewPCG(1, 2))
			vector := func() string {
				center, coordinates := rand.New(rand.NewPCG(uint64(random.IntN(clusters)), 0)), make([]string, 128)
				for d := range coordinates {
					coordinates[d] = fmt.Sprintf("%.4f", 3*center.NormFloat64()+random.NormFloat64())
				}
				return "[" + strings.Join(coordinates, ",") + "]"
			}
			c := connect(b, start(b))
			run(b, c, "CREATE EXTENSION vector; CREATE TABLE items (id int PRIMARY KEY, v vector(128))")
			var rows strings.Builder
			for i := range 100_000 {
				fmt.Fprintf(&rows, "%d\t%s\n", i, vector())
			}
			_, err := c.PgConn().CopyFrom(b.Context(), strings.NewReader(rows.String()), "COPY items FROM STDIN")
			if err != nil {
				b.Fatal(err)
			}
			began := time.Now()
			run(b, c, "CREATE INDEX ON items USING hnsw (v vector_l2_ops)")
			built := time.Since(began)
			run(b, c, "ANALYZE items")
			var took [2]time.Duration
			found := 0
			for b.Loop() {
				query := "SELECT id FROM items ORDER BY v <-> '" + vector() + "' LIMIT 10"
				var ids [2][]string
				for i, setting := range []string{"on", "off"} {
					run(b, c, "SET enable_indexscan = %s", setting)
					began := time.Now()
					ids[i] = strings.Split(sqltest.Rows(b, c, query), ";")
					took[i] += time.Since(began)
				}
				found += len(slices.DeleteFunc(ids[0], func(id string) bool { return !slices.Contains(ids[1], id) }))
			}
			b.ReportMetric(float64(took[0].Nanoseconds())/float64(b.N), "ns/op")
			b.ReportMetric(float64(found)/float64(10*b.N), "recall")
			b.ReportMetric(took[1].Seconds()/took[0].Seconds(), "speedup")
			b.ReportMetric(built.Seconds(), "s/build")
		})
	}
}
