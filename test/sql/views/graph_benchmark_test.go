//go:build integration

package views

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

// BenchmarkGraph compares patterns on a random graph of -rows edges, ten for each vertex, with the joins that a user
// would write in Cairn and the recursive CTEs that a user would write in PostgreSQL. The competitors take turns with
// the same parameters, and must return the same result.
func BenchmarkGraph(b *testing.B) {
	server, err := postgres.Start()
	if err != nil {
		b.Fatal(err)
	}
	defer server.Stop()
	pg, err := pgx.Connect(b.Context(), server.URL)
	if err != nil {
		b.Fatal(err)
	}
	defer pg.Close(context.Background())
	cairn, vertices := cluster.StartSingle(b, b.TempDir()).Connect(b), *tableRows/10
	for _, c := range []*pgx.Conn{cairn, pg} {
		loadGraph(b, c, vertices)
	}
	run(b, pg, "VACUUM")
	run(b, cairn, `CREATE PROPERTY GRAPH g VERTEX TABLES (users)
		EDGE TABLES (follows SOURCE KEY (a) REFERENCES users DESTINATION KEY (b) REFERENCES users)`)
	const twoHops = `SELECT count(DISTINCT name) FROM GRAPH_TABLE (g MATCH (x WHERE x.id = $1)->()->(z WHERE z.id <> $2)
		COLUMNS (z.name))`
	const twoJoins = `SELECT count(DISTINCT name) FROM follows f JOIN follows g ON g.a = f.b JOIN users z ON z.id = g.b
		WHERE f.a = $1 AND z.id <> $2`
	// PostgreSQL evaluates a CTE on demand, so LIMIT ends this search at the first path.
	const walks = `WITH RECURSIVE r (v, n) AS (
		SELECT $1::int, 0 UNION SELECT b, n + 1 FROM r JOIN follows ON a = v WHERE n < %d)`
	for _, cases := range []struct {
		name        string
		competitors []competitor
	}{
		{"two hops", []competitor{
			{"pattern", cairn, twoHops},
			{"same-join", cairn, `SELECT count(DISTINCT z.name) FROM users x JOIN follows f ON f.a = x.id
				JOIN users y ON y.id = f.b JOIN follows g ON g.a = y.id JOIN users z ON z.id = g.b
				WHERE x.id = $1 AND z.id <> $2`},
			{"shortest-join", cairn, twoJoins}, {"PostgreSQL", pg, twoJoins},
		}},
		{"shortest path", []competitor{
			{"pattern", cairn, `SELECT coalesce(min(n), -1) FROM GRAPH_TABLE (g
				MATCH p = ANY SHORTEST (x WHERE x.id = $1)->{,8}(z WHERE z.id = $2) COLUMNS (path_length(p) AS n))`},
			{"PostgreSQL", pg, fmt.Sprintf(walks, 8) + " SELECT coalesce((SELECT n FROM r WHERE v = $2 LIMIT 1), -1)"},
		}},
		{"all distances", []competitor{
			{"pattern", cairn, `SELECT sum(n) FROM GRAPH_TABLE (g
				MATCH p = ANY SHORTEST (x WHERE x.id = $1)->{,8}(z WHERE z.id <> $2) COLUMNS (path_length(p) AS n))`},
			{"PostgreSQL", pg, fmt.Sprintf(walks, 8) +
				" SELECT sum(n) FROM (SELECT min(n) AS n FROM r WHERE v <> $2 GROUP BY v) d"},
		}},
	} {
		b.Run(cases.name, func(b *testing.B) { compete(b, cases.competitors, vertices) })
	}
}

func loadGraph(b *testing.B, c *pgx.Conn, vertices int) {
	run(b, c, `CREATE TABLE users (id int PRIMARY KEY, name text NOT NULL);
		INSERT INTO users SELECT g, 'user ' || g FROM generate_series(0, %d) g;
		CREATE TABLE follows (a int, b int, PRIMARY KEY (a, b))`, vertices-1)
	random := rand.New(rand.NewPCG(1, 1))
	edges := pgx.CopyFromSlice(10*vertices, func(i int) ([]any, error) {
		return []any{i / 10, random.IntN(vertices/10)*10 + i%10}, nil // The last digit keeps the edges distinct.
	})
	if _, err := c.CopyFrom(b.Context(), pgx.Identifier{"follows"}, []string{"a", "b"}, edges); err != nil {
		b.Fatal(err)
	}
	run(b, c, `CREATE INDEX ON follows (b, a);
		ALTER TABLE follows ADD FOREIGN KEY (a) REFERENCES users, ADD FOREIGN KEY (b) REFERENCES users; ANALYZE`)
}

// competitor is a query that takes two vertices and returns a number.
type competitor struct {
	name  string
	conn  *pgx.Conn
	query string
}

// compete reports the mean time of each competitor in milliseconds.
func compete(b *testing.B, competitors []competitor, vertices int) {
	random, totals := rand.New(rand.NewPCG(2, 2)), make([]time.Duration, len(competitors))
	for round := 0; b.Loop(); round++ {
		from, to, results := random.IntN(vertices), random.IntN(vertices), make([]int64, len(competitors))
		for turn := range competitors {
			i, began := (round+turn)%len(competitors), time.Now() // Each takes its turn with cold caches.
			if err := competitors[i].conn.QueryRow(b.Context(), competitors[i].query, from,
				to).Scan(&results[i]); err != nil {
				b.Fatal(err)
			}
			totals[i] += time.Since(began)
		}
		if slices.Min(results) != slices.Max(results) {
			b.Fatalf("the results for %d and %d differ: %v", from, to, results)
		}
	}
	b.ReportMetric(0, "ns/op")
	for i, c := range competitors {
		b.ReportMetric(totals[i].Seconds()*1000/float64(b.N), "ms/"+c.name)
	}
}
