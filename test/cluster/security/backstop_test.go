//go:build integration

package security

import (
	"context"
	"flag"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

var soak = flag.Duration("soak", tier.Pick(0, 10*time.Second, 2*time.Minute), "how long TestMemorySoak runs")

// TestBackstop gives a node a budget that cannot protect it.
func TestBackstop(t *testing.T) {
	n := startTarget(t, "--max-memory=320MiB", "--cache=32MiB", "--max-sql-memory=8GiB")
	conn := n.attacker(t)
	const gigabyte = "SELECT cardinality(array_agg(repeat(g::text, 2000))) FROM generate_series(100000, 190000) g"
	if got, err := run(t.Context(), conn, gigabyte); got != pgerror.OutOfMemory {
		t.Errorf("got SQLSTATE %q and error %v, want 53200", got, err)
	}
	n.awaitRelease(t)
	wait.Until(t, "the return of the withheld budget", func() bool {
		got, err := run(t.Context(), conn, "SELECT length(repeat('x', 10000000))")
		return got == "" && err == nil
	})
}

// valueShapes need much more memory or time than their arguments suggest.
var valueShapes = []shape{
	sized("collated sort", 10_000_000,
		`SELECT length(x) FROM (SELECT repeat('ﷺ', #) || g FROM generate_series(1, 2) g) s(x)
			ORDER BY x COLLATE "en_US"`),
	sized("normalization", 10_000_000, "SELECT length(normalize(repeat('ﷺ', #), NFKD))"),
	sized("GeoJSON", 2_000_000,
		`SELECT ST_GeomFromGeoJSON('{"type":"Point","x":[' || repeat('{"":{}},', #) || '1]}') IS NULL`),
	sized("equal points", 500_000, "SELECT ST_IsSimple(('LINESTRING(' || repeat('1 1,', #) || '2 2)')::geometry)"),
	sized("buffer", 300_000,
		"SELECT ST_NPoints(ST_Buffer(ST_MakeLine(ST_Point(random(), random())), 0.01)) FROM generate_series(1, #)"),
	sized("JSON tree", 2_000_000, "SELECT jsonb_set(('[' || repeat('[],', #) || '1]')::jsonb, '{0}', '1') IS NULL"),
	sized("XML tree", 1_000_000, "SELECT cardinality(xpath('//b', ('<a>' || repeat('<b/>', #) || '</a>')::xml))"),
	sized("text search", 5_000_000, "SELECT length(ts_headline(repeat('a b ', #), 'b'))"),
	sized("split", 5_000_000, "SELECT cardinality(regexp_split_to_array(repeat('a', #), ''))"),
	sized("case", 40_000_000, "SELECT length(upper(repeat('é', #)))"),
	sized("aggregate", 3_000_000, "SELECT length(json_agg(ROW(g, md5(g::text)))::text) FROM generate_series(1, #) g"),
}

const (
	soakBytes, soakAttackers, soakRows = 1 << 30, 8, 160_000
	// starvation is the latency from which a point read counts as not served.
	starvation = 10 * time.Second
)

// TestMemorySoak attacks a node that must find its limit in its control group. "make drill NAME=memory" runs it for
// longer. It uses real time for its length.
func TestMemorySoak(t *testing.T) {
	tier.Extension(t, "postgis")
	store := filepath.Join(t.TempDir(), "store")
	node := cluster.StartConfined(t, store, soakBytes)
	if node == nil {
		t.Log("no control group can be created, so this test enforces the limit in place of the kernel")
		node = cluster.StartSingle(t, store, "--max-memory=1GiB")
	}
	n := newTarget(t, node)
	n.fillCache(t)
	end, seed := time.Now().Add(*soak), tier.Seed(t)
	var running sync.WaitGroup
	for i := range uint64(soakAttackers) {
		running.Go(func() { n.attackUntil(t, end, rand.New(rand.NewPCG(seed, i))) })
	}
	running.Go(func() { n.enforceLimitUntil(t, end) })
	n.readUntil(t, end)
	running.Wait()
	n.awaitRelease(t)
	canceled, _ := n.Metric("cairn_sql_memory_cancellations_total")
	t.Logf("the backstop has canceled %v statements", canceled)
}

// fillCache creates a table that is larger than the cache, and reads it. It uses small transactions, because reads
// would wait for the resolution of a large one's intents.
func (n target) fillCache(t *testing.T) {
	statements := []string{"CREATE EXTENSION postgis; CREATE TABLE points (id int PRIMARY KEY, value text)"}
	for i := range soakRows / 500 {
		statements = append(statements, numbered(`INSERT INTO points
			SELECT g, repeat(md5(g::text), 56) FROM generate_series(~ * 500 + 1, # * 500) g`, i+1))
	}
	admin := n.Connect(t)
	defer admin.Close(t.Context())
	for _, s := range append(statements, "SELECT max(value) FROM points") {
		if got := sqlState(t, admin, s); got != "" {
			t.Fatalf("%s: got SQLSTATE %s", s, got)
		}
	}
}

// enforceLimitUntil kills the node if it exceeds its limit. It uses real time to end.
func (n target) enforceLimitUntil(t *testing.T, end time.Time) {
	var peak int64
	for ; time.Now().Before(end) && !t.Failed(); wait.Pause() {
		bytes, _ := n.Anonymous()
		peak = max(peak, bytes)
		if bytes > soakBytes {
			t.Error("the node has exceeded its limit")
			n.Kill(t)
		}
	}
	t.Logf("the node has used up to %d MiB", peak>>20)
}

// readUntil reads random rows. It uses real time to end, and to measure the latencies.
func (n target) readUntil(t *testing.T, end time.Time) {
	reader := n.Connect(t)
	defer reader.Close(t.Context())
	var latencies []time.Duration
	for more := true; more; more = time.Now().Before(end) && !t.Failed() {
		began := time.Now()
		tag, err := reader.Exec(t.Context(), "SELECT value FROM points WHERE id = $1", 1+rand.IntN(soakRows))
		latency := time.Since(began)
		if err != nil || tag.RowsAffected() != 1 || latency > starvation {
			t.Errorf("a point read returned %d rows and error %v after %s", tag.RowsAffected(), err, latency)
		}
		latencies = append(latencies, latency)
	}
	slices.Sort(latencies)
	t.Logf("%d point reads: median %s, 99th percentile %s, longest %s",
		len(latencies), latencies[len(latencies)/2], latencies[len(latencies)*99/100], slices.Max(latencies))
}

// attackUntil runs random shapes of random sizes, each in a new session. It uses real time to end.
func (n target) attackUntil(t *testing.T, end time.Time, random *rand.Rand) {
	outcomes := map[string]int{}
	for time.Now().Before(end) && !t.Failed() {
		family := [][]shape{valueShapes, shapes}[random.IntN(2)]
		s := family[random.IntN(len(family))]
		if s.setup != nil {
			continue
		}
		conn, err := pgconn.Connect(t.Context(), n.attackerURL())
		if err != nil {
			t.Errorf("connecting: %v", err)
			return
		}
		text := s.text(max(s.largest>>random.IntN(7), 1))
		stop := cancelRepeatedly(t.Context(), conn, *shapeTimeout)
		state, err := run(t.Context(), conn, text)
		stop()
		_ = conn.Close(context.Background())
		outcomes[state]++
		if err != nil || strings.HasPrefix(state, "XX") {
			t.Errorf("%s: got SQLSTATE %q and error %v", s.name, state, err)
		}
	}
	t.Logf("statements by SQLSTATE: %v", outcomes)
}

// TestCopiesOfOneValue writes rows whose many columns all share one large value until they are encoded.
func TestCopiesOfOneValue(t *testing.T) {
	n := startTarget(t, "--max-sql-memory=64MiB")
	n.guardMachine(t)
	conn := n.attacker(t)
	const columns, source = 300, " FROM (SELECT repeat('x', 2000000) v OFFSET 0) s"
	copies := "SELECT " + list(columns, "v AS v#", ",") + source
	table := "CREATE TABLE own (" + list(columns, "v# text", ",") + ", k serial PRIMARY KEY);"
	one := table + "INSERT INTO own SELECT v" + source + ";"
	for name, c := range map[string]struct{ setup, text string }{
		"insert":    {table, "INSERT INTO own " + copies},
		"bulk load": {"", "CREATE TABLE own AS " + copies},
		"update":    {one, "UPDATE own SET " + list(columns, "v# = v1", ",")},
		"rewrite":   {one, "ALTER TABLE own " + list(columns, "ALTER v# TYPE varchar USING v1", ",")},
		"backfill":  {one, "ALTER TABLE own " + list(columns, "ADD g# text GENERATED ALWAYS AS (v1) STORED", ",")},
		"incremental view": {
			table + "CREATE MATERIALIZED VIEW total WITH (incremental) AS SELECT count(*) FROM own",
			"INSERT INTO own " + copies,
		},
	} {
		if _, err := conn.Exec(t.Context(), "DROP TABLE IF EXISTS own CASCADE;"+c.setup).ReadAll(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		n.ResetPeakResident()
		before, _ := n.PeakResident()
		state, err := run(t.Context(), conn, c.text)
		if peak, _ := n.PeakResident(); state != pgerror.OutOfMemory || peak > before+200<<20 {
			t.Errorf("%s: got SQLSTATE %q and error %v, and used %d MiB", name, state, err, (peak-before)>>20)
		}
	}
}
