//go:build integration

package security

import (
	"context"
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/harness/tier"
)

var soak = flag.Duration("soak", 0, "how long TestMemorySoak attacks its node")

// TestBackstop gives a node a budget that cannot protect it.
func TestBackstop(t *testing.T) {
	n := startTarget(t, "--max-memory=320MiB", "--cache=32MiB", "--max-sql-memory=8GiB")
	conn := n.attacker(t)
	const gigabyte = "SELECT cardinality(array_agg(repeat(g::text, 2000))) FROM generate_series(100000, 190000) g"
	if got, err := run(t.Context(), conn, gigabyte); got != pgerror.OutOfMemory {
		t.Errorf("got SQLSTATE %q and error %v, want 53200", got, err)
	}
	n.awaitRelease(t)
	if got, err := run(t.Context(), conn, "SELECT length(repeat('x', 10000000))"); got != "" || err != nil {
		t.Errorf("after the shortage: got SQLSTATE %q and error %v", got, err)
	}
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

// TestMemorySoak is "make drill NAME=memory". It uses real time for its length, and for latencies that it logs.
func TestMemorySoak(t *testing.T) {
	if *soak == 0 {
		t.Skip("needs -soak")
	}
	const limitBytes, attackers = 1 << 30, 8
	n := startTarget(t, "--max-memory=1GiB")
	n.guardMachine(t)
	reader := n.Connect(t)
	// The table fills the cache.
	if got := sqlState(t, reader, `CREATE EXTENSION postgis; CREATE TABLE points (id int PRIMARY KEY, value text);
		INSERT INTO points SELECT g, repeat(md5(g::text), 30) FROM generate_series(0, 299999) g`); got != "" {
		t.Fatalf("setting up: got SQLSTATE %s", got)
	}
	end, seed := time.Now().Add(*soak), tier.Seed(t)
	var attacking sync.WaitGroup
	for i := range uint64(attackers) {
		attacking.Go(func() { n.attackUntil(t, end, rand.New(rand.NewPCG(seed, i))) })
	}
	var latencies []time.Duration
	for time.Now().Before(end) && !t.Failed() {
		began := time.Now()
		tag, err := reader.Exec(t.Context(), "SELECT value FROM points WHERE id = $1", rand.IntN(300_000))
		if err != nil || tag.RowsAffected() != 1 {
			t.Errorf("a point read returned %d rows and error %v after %s", tag.RowsAffected(), err, time.Since(began))
		}
		latencies = append(latencies, time.Since(began))
	}
	attacking.Wait()
	slices.Sort(latencies)
	peak, _ := n.PeakResident()
	canceled, _ := n.Metric("cairn_sql_memory_cancellations_total")
	t.Logf("peak %d MiB; %v statements canceled; %d point reads, median %s, longest %s",
		peak>>20, canceled, len(latencies), latencies[len(latencies)/2], slices.Max(latencies))
	if peak > limitBytes {
		t.Error("the node has exceeded its limit")
	}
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
