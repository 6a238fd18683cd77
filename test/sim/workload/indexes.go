package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/sim/check"
)

// Indexes is a workload of writes, at all isolation levels, to a table that has an exclusion constraint and an index of
// each method, while those indexes are vacuumed, dropped and built online. In every snapshot, a search must return the
// same rows as a scan, and no two rows may conflict.
type Indexes struct {
	sessions   sessions
	operations atomic.Int64
	searches   atomic.Int64
	violations history[string]
}

// Name implements Workload.
func (*Indexes) Name() string { return "index methods and exclusion constraints" }

// SplitKeys implements Workload.
func (*Indexes) SplitKeys() [][]byte { return nil }

// indexedSearches pairs each index with a condition or a distance that can use it. In both, n is a number below
// searchedValues.
var indexedSearches = [][2]string{
	{"gin (doc)", "doc @> jsonb_build_object('n', %d)"},
	{"gin (tags) WHERE n > 0", "tags && ARRAY[%d] AND n > 0"},
	{"gin (label gin_trgm_ops)", "label LIKE '%%item%d%%'"},
	{"gin (to_tsvector('simple', label))", "to_tsvector('simple', label) @@ to_tsquery('simple', 'item%d:*')"},
	{"gist (spot)", "spot <@ box(point(%d, 0), point(%[1]d + 2, 9))"},
	{"hnsw (embedding halfvec_l2_ops)", "embedding <-> '[%d,3]'"},
	{"spgist (during)", "during @> %d"},
	{"hash (label)", "label = 'item%d'"},
	{"brin (n)", "n BETWEEN %d AND %[1]d + 1"},
	{"btree (n) WITH (shards = 3)", "n > %d"},
}

// spatialSearches is like indexedSearches for postgis.
var spatialSearches = [][2]string{
	{"gist (ST_Expand(spot::geometry, 1))", "ST_Intersects(ST_Expand(spot::geometry, 1), ST_Point(%d, 3))"},
	{"gist (place)", "ST_DWithin(place, ST_Point(%d, 3), 300000)"},
}

func hasPostGIS() bool { return types.ExtensionNamed("postgis") != nil }

func searches() [][2]string {
	if !hasPostGIS() {
		return indexedSearches
	}
	return slices.Concat(indexedSearches, spatialSearches)
}

const searchedValues = 30

// Setup implements Workload. The table is large enough for its indexes to be built online. The rows with negative IDs
// are never written again.
func (*Indexes) Setup(ctx context.Context, e *Env) error {
	var place string
	if hasPostGIS() {
		place = "place geography(Point) GENERATED ALWAYS AS (ST_Point(n, n % 7)) STORED,"
		if err := e.exec(ctx, "CREATE EXTENSION IF NOT EXISTS postgis"); err != nil {
			return err
		}
	}
	statements := []string{
		"CREATE EXTENSION IF NOT EXISTS pg_trgm", "CREATE EXTENSION IF NOT EXISTS btree_gist",
		"CREATE EXTENSION IF NOT EXISTS vector",
		`CREATE TABLE searched (id int PRIMARY KEY WITH (shards = 2), room int, n int,
			doc jsonb GENERATED ALWAYS AS (('{"n":' || n::text || '}')::jsonb) STORED,
			tags int[] GENERATED ALWAYS AS (ARRAY[n, n / 2]) STORED,
			label text GENERATED ALWAYS AS ('item' || n::text) STORED,
			spot point GENERATED ALWAYS AS (CASE WHEN n >= 0 THEN point(n, n % 7) END) STORED,
			` + place + `
			embedding halfvec(2) GENERATED ALWAYS AS
				(CASE WHEN id > -1100 THEN ARRAY[coalesce(n, -id % 20), id % 47] END) STORED,
			during int4range GENERATED ALWAYS AS (CASE WHEN n >= 0 THEN int4range(n, n + 3) END) STORED,
			EXCLUDE USING gist (room WITH =, during WITH &&))`,
		fmt.Sprintf(`INSERT INTO searched (id, n) SELECT -g, CASE WHEN g < 100 THEN g %% %d END
			FROM generate_series(1, %d) g ON CONFLICT (id) DO NOTHING`, searchedValues, oldRows),
	}
	for i := range searches() {
		statements = append(statements, createSearchIndex(i))
	}
	return e.exec(ctx, statements...)
}

func createSearchIndex(i int) string {
	return fmt.Sprintf("CREATE INDEX IF NOT EXISTS searched_%d ON searched USING %s", i, searches()[i][0])
}

// conflictingRows counts the violations of the exclusion constraint, without using an index.
const conflictingRows = `SELECT count(*) FROM searched a JOIN searched b
	ON a.id < b.id AND a.room + 0 = b.room + 0 AND abs(a.n - b.n) < 3`

// Operate implements Workload. The first client changes the indexes.
func (w *Indexes) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	w.operations.Add(1)
	begin := []string{
		"", "BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ", "BEGIN ISOLATION LEVEL READ COMMITTED",
	}[random.IntN(4)]
	run := func(begin, statement string) { _ = w.sessions.exec(ctx, c, begin, statement) }
	i, row, room, n := random.IntN(len(searches())), random.IntN(20), random.IntN(2), random.IntN(searchedValues)
	switch kind := random.IntN(15); {
	case id == 0 && kind == 0:
		run("", fmt.Sprintf("DROP INDEX CONCURRENTLY IF EXISTS searched_%d", i))
		run("", createSearchIndex(i))
	case id == 0 && kind == 1:
		run("", fmt.Sprintf("REINDEX INDEX CONCURRENTLY searched_%d", i))
	case kind < 3 && strings.HasPrefix(searches()[i][0], "hnsw"):
		w.expectNone(ctx, e, c, fmt.Sprintf(`SELECT (ARRAY(SELECT id FROM searched ORDER BY %s, id LIMIT 9) <>
			ARRAY(SELECT id FROM searched ORDER BY (%[1]s) + 0, id LIMIT 9))::int`,
			fmt.Sprintf(searches()[i][1], n)))
	case kind < 3:
		// The second condition is equivalent to the first, but no index can serve it.
		w.expectNone(ctx, e, c, fmt.Sprintf(`SELECT (ARRAY(SELECT id FROM searched WHERE %s ORDER BY id + 0) <>
			ARRAY(SELECT id FROM searched WHERE (%[1]s)::int = 1 ORDER BY id + 0))::int`,
			fmt.Sprintf(searches()[i][1], n)))
	case kind < 4:
		w.expectNone(ctx, e, c, conflictingRows)
	case kind < 8:
		run(begin, fmt.Sprintf("INSERT INTO searched (id, room, n) VALUES (%d, %d, %d) %s", row, room, n,
			[]string{"", "ON CONFLICT DO NOTHING"}[kind%2]))
	case kind < 10:
		run(begin, fmt.Sprintf("UPDATE searched SET n = %d, room = %d WHERE id = %d", n, room, row))
	case kind == 10: // These rows are enough to be stored in segments.
		run(begin, fmt.Sprintf(`INSERT INTO searched (id, n) SELECT g, (g + %d) %% %d FROM generate_series(100, 200) g
			ON CONFLICT (id) DO NOTHING`, n, searchedValues))
	case kind == 11:
		run("", "VACUUM searched")
	default:
		run(begin, fmt.Sprintf("DELETE FROM searched WHERE id >= 0 AND during && '[%d,%d)'", n, n+6))
	}
}

// expectNone runs a query that counts violations, with a preference for indexes.
func (w *Indexes) expectNone(ctx context.Context, e *Env, c *client, query string) {
	var count int
	outcome, _ := w.sessions.run(ctx, e, c, "BEGIN; SET LOCAL enable_seqscan = off; SET LOCAL hnsw.ef_search = 1000",
		func(ctx context.Context, conn *pgx.Conn) error {
			return conn.QueryRow(ctx, query, pgx.QueryExecModeExec).Scan(&count)
		})
	if outcome == check.Committed {
		if w.searches.Add(1); count != 0 {
			w.violations.add(e, fmt.Sprintf("client %d got %d from %s", c.id, count, query))
		}
	}
}

// Finish implements Workload.
func (w *Indexes) Finish(ctx context.Context, e *Env) error {
	w.sessions.close()
	for _, query := range []string{conflictingRows, "SELECT count(*) FROM cairn.check('searched')"} {
		counts, err := e.numbers(ctx, query)
		if err != nil {
			return err
		}
		if counts[0] != 0 {
			w.violations.add(e, fmt.Sprintf("got %d at the end from %s", counts[0], query))
		}
	}
	return nil
}

// Check implements Workload.
func (w *Indexes) Check() *check.Anomaly {
	switch {
	case w.violations.len() > 0:
		return &check.Anomaly{Name: "an index or exclusion constraint is wrong", Explanation: w.violations.all}
	case w.searches.Load() == 0:
		return &check.Anomaly{Name: "no search succeeded"}
	}
	return nil
}

// Operations implements Workload.
func (w *Indexes) Operations() int { return int(w.operations.Load()) }
