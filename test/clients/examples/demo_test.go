//go:build integration

package examples

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/docs/examples"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestQueries runs the queries that cairn demo suggests, and checks the results and plans that they promise.
func TestQueries(tt *testing.T) {
	tier.Extension(tt, "postgis")
	t := newTrial(tt)
	promised := map[string][]string{
		"cache":     {"user user7", "cache.strings"},
		"documents": {"Volume 569", "Bitmap Index Scan on books_by_content", "author 1000"},
		"feed":      {"11 user2 Hello"},
		"locks":     {"t"},
		"places":    {"4 200", `"kind": "bakery"`, "Bitmap Index Scan on places_by_location"},
		"shop":      {"tent 251"},
		"shortener": {"https://example.org/articles/", "(code)=(K)"},
		"social":    {"user"},
		"video":     {"7 22 910", "Subplans Removed: 7", "Cond: ((video = '7'::bigint) AND (at >=", `"op":"read"`},
		"wordcount": {"the 36000"},
	}
	var all []*examples.Example
	for _, name := range examples.Names() {
		all = append(all, t.load(name))
	}
	wait.Until(t, "a follower read sees the shop", func() bool {
		rows, _ := t.tryQuery(`SELECT FROM shop.order_items AS OF SYSTEM TIME follower_read_timestamp() LIMIT 1`)
		return len(rows) > 0
	})
	for _, example := range all {
		var lines []string
		for statement := range strings.SplitSeq(example.Queries, ";\n") {
			lines = append(lines, t.query(statement)...)
		}
		got := strings.Join(lines, "\n")
		if len(promised[example.Name]) == 0 {
			t.Errorf("nothing is expected of %s", example.Name)
		}
		for _, part := range promised[example.Name] {
			if !strings.Contains(got, part) {
				t.Errorf("the queries of %s do not return %q:\n%s", example.Name, part, got)
			}
		}
	}

	page := strings.Join(t.query(`EXPLAIN SELECT * FROM feed.timelines t JOIN feed.posts p ON p.id = t.post
		WHERE reader = 'user1' AND position < 8 ORDER BY position DESC LIMIT 5`), "\n")
	if !strings.Contains(page, "Index Scan Backward using timelines_pkey") || strings.Contains(page, "Sort") {
		t.Errorf("a page of the feed is not read in order:\n%s", page)
	}

	// The nodes exchange counts of the 20 different words, and not the 12,000 lines.
	exchanged := regexp.MustCompile(`Distributed: nodes=[23] .*\n.*Exchanged: rows=\d\d `)
	// A node that happens to hold all the table's leases has nothing to distribute, so two take turns.
	other, err := pgx.Connect(t.ctx, t.cluster.Node(1).URL())
	t.must(err)
	defer other.Close(t.ctx)
	wait.Until(t, "the word count is distributed", func() bool {
		t.db, other = other, t.db
		return exchanged.MatchString(strings.Join(t.query(`EXPLAIN ANALYZE TABLE wordcount.counts`), "\n"))
	})
}

func TestDemo(t *testing.T) {
	t.Parallel()
	binary := cluster.Binary(t)
	out, err := exec.CommandContext(t.Context(), binary, "demo", "--example", "shoe").CombinedOutput()
	if err == nil || !strings.Contains(string(out), strings.Join(examples.Names(), ", ")) {
		t.Errorf("with an unknown name: %v\n%s", err, out)
	}

	demo := exec.CommandContext(t.Context(), binary, "demo", "--nodes=1", "--example", "cache")
	demo.Env = []string{"PATH="} // Without psql, it runs its own shell.
	demo.Stdin = strings.NewReader("SELECT 'sessions: ' || count(DISTINCT key) FROM hashes;\n")
	out, err = demo.CombinedOutput()
	example, _ := examples.Find("cache")
	if got := string(out); err != nil || !strings.Contains(got, example.Queries) ||
		!strings.Contains(got, "sessions: 100") {
		t.Errorf("%v\n%s", err, out)
	}
}
