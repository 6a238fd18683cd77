//go:build integration

package plans

import (
	"encoding/xml"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var (
	wanted = flag.Int("queries", 0, "check the ratios of this many queries; by default, run a few on small tables")
	only   = flag.String("only", "", "run only these queries, such as 7/12,7/30,8/5 for seed/query, and show plans")
	shown  = flag.Int("shown", 20, "the number of bad queries to show")
	script = flag.String("script", "", "write Cairn's statements to this file, for psql")
	folder = flag.String("publish", "", "write plans.md and plans.svg to this folder instead of checking the ratios")
)

// The rows of the largest table and the queries of a round, in a full run and in a brief one.
const (
	fullRows, fullQueries   = 100_000, 400
	briefRows, briefQueries = 6000, 80
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

// comparison runs queries on both servers.
type comparison struct {
	t                     *testing.T
	cairnURL, postgresURL string
	script                io.Writer
	generated             int
	measured              distribution
}

// TestPlans compares the results of generated queries with PostgreSQL's, and in a full run also the rows read.
func TestPlans(t *testing.T) {
	seed := tier.Seed(t)
	c := &comparison{t: t, postgresURL: oracle.StartPostgres(t), script: io.Discard,
		cairnURL: cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()}
	if *script != "" {
		file, err := os.Create(*script)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		c.script = file
	}
	switch {
	case *only != "":
		c.runListed(*only)
		return
	case *wanted == 0:
		c.round(seed, briefRows, upTo(briefQueries))
		c.checkGenerator()
		return
	}
	for ; len(c.measured) < *wanted; seed++ {
		c.round(seed, fullRows, upTo(fullQueries))
		t.Logf("seed %d: %d queries so far, %d with a ratio over %d", seed, len(c.measured),
			c.measured.above(badRatio, (*measurement).ratio), badRatio)
	}
	d := c.measured
	bad, worst := d.above(badRatio, (*measurement).ratio), d.above(worstRatio, (*measurement).ratio)
	for _, m := range d.worstFirst()[:min(bad, *shown)] {
		t.Log(m)
	}
	t.Log("\n" + d.table())
	if *folder != "" {
		c.publish()
	} else if d.percent(bad) > mostBadPercent || worst > 0 {
		t.Errorf("%.2f%% of the queries have a ratio over %d, and %d one over %d", d.percent(bad), badRatio, worst,
			worstRatio)
	}
}

func upTo(last int) (numbers []int) {
	for i := range last {
		numbers = append(numbers, i+1)
	}
	return numbers
}

// runListed shows the queries that the flag -only lists.
func (c *comparison) runListed(list string) {
	numbers := map[uint64][]int{}
	for item := range strings.SplitSeq(list, ",") {
		var seed uint64
		var number int
		if _, err := fmt.Sscanf(item, "%d/%d", &seed, &number); err != nil {
			c.t.Fatalf("%q is not a seed and the number of a query: %v", item, err)
		}
		numbers[seed] = append(numbers[seed], number)
	}
	for seed := range numbers {
		c.round(seed, fullRows, numbers[seed])
	}
	for _, m := range c.measured.worstFirst() {
		c.t.Log(m)
	}
}

// round measures the queries with some numbers on a new database.
func (c *comparison) round(seed uint64, rows int, numbers []int) {
	d := newDatabase(seed, rows)
	cairn, other := connect(c.t, c.cairnURL, true, c.script), connect(c.t, c.postgresURL, false, io.Discard)
	for _, s := range []*server{cairn, other} {
		defer s.conn.Close(c.t.Context())
		s.install(d)
	}
	for _, number := range numbers {
		q := newQuery(d, seed, number)
		m := &measurement{query: q, seed: seed, number: number, postgres: other.run(q)}
		if len(m.postgres.results) < len(q.executions) {
			c.t.Logf("SEED=%d QUERY=%d is too slow in PostgreSQL", seed, number)
			continue
		}
		m.cairn = cairn.run(q)
		c.generated++
		for i, rows := range m.cairn.results {
			if !slices.Equal(rows, m.postgres.results[i]) {
				c.t.Errorf("SEED=%d QUERY=%d: execution %d of %s\nreturns %q\ninstead of %q", seed, number, i+1,
					q.with(q.executions[i]), rows, m.postgres.results[i])
				break
			}
		}
		m.cairn.results, m.postgres.results = nil, nil
		if max(m.cairn.last, m.postgres.last) < leastRows && *only == "" {
			continue
		}
		if m.ratio() > badRatio || *only != "" {
			m.plans = fmt.Sprintf("-- Cairn:\n%s\n-- PostgreSQL:\n%s\n", cairn.explain(q), other.explain(q))
		}
		c.measured = append(c.measured, m)
	}
}

// checkGenerator checks that the queries read enough rows, and that the two servers count them alike.
func (c *comparison) checkGenerator() {
	d := c.measured
	c.t.Log("\n" + d.table())
	if len(d) < c.generated/5 {
		c.t.Fatalf("only %d of %d queries read %d rows", len(d), c.generated, leastRows)
	}
	if median := d.worstFirst()[len(d)/2].ratio(); median < 0.5 || median > 2 {
		c.t.Errorf("the median ratio is %.2f, so the counters of the servers probably differ in meaning", median)
	}
	if err := xml.Unmarshal([]byte(d.chart()), new(struct{})); err != nil {
		c.t.Errorf("the chart is malformed: %v", err)
	}
}

func (c *comparison) publish() {
	version, err := postgres.Version()
	if err != nil {
		c.t.Fatal(err)
	}
	files := map[string]string{"plans.md": c.measured.page(version, c.generated), "plans.svg": c.measured.chart()}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(*folder, name), []byte(text), 0o644); err != nil {
			c.t.Fatal(err)
		}
	}
}
