//go:build integration

package queries

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/exemption"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var (
	duration = flag.Duration("duration", 0,
		"for how long to run; by default, until every kind of plan has been generated")
	hintsOnly  = flag.Bool("hints-only", false, "check only outlines and executions with hints")
	faultsOnly = flag.Bool("faults-only", false, "check only statements with planted faults, and more of them")
	findings   = flag.Int("findings", 1, "after how many findings to stop")
	shrinkFor  = flag.Duration("shrink-for", 2*time.Minute, "the time for shrinking each finding")
)

const (
	statementsPerRound = 60
	// maxBriefRounds is the number of rounds within which every kind of plan node and expression must occur.
	maxBriefRounds = 12
	// longRun is the duration within which every rewrite must also have been applied.
	longRun = 20 * time.Minute
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

// TestQueries compares random statements with PostgreSQL, in every way of execution.
// It uses real time to limit the length of a long run.
func TestQueries(t *testing.T) {
	seed := tier.Seed(t)
	c, gateway := newChecker(t)
	missing, unapplied := planKinds(t), setOf(rewrites)
	c.single.onPlan = func(dump string) {
		for _, word := range words.FindAllString(dump, -1) {
			delete(missing, word)
			delete(unapplied, word)
		}
	}
	start, rounds, checked, found := time.Now(), 0, 0, 0
	for ; time.Since(start) < *duration || rounds < len(oracle.Locales) ||
		(len(missing) > 0 && rounds < maxBriefRounds); rounds++ {
		report := c.round(t, seed+uint64(rounds), &checked)
		if report == "" {
			continue
		}
		t.Errorf("seed %d:\n%s", seed+uint64(rounds), report)
		found++
		if found == *findings {
			break
		}
	}
	t.Logf("%d rounds: %d of %d statements were checked in %d executions, and %d of them return rows", rounds, checked,
		c.tally.Cases, c.executions, c.nonEmpty)
	t.Logf("planted faults by SQLSTATE: %v", c.plantedErrors)
	if len(c.plantedErrors) < 10 {
		t.Error("the planted faults cause too few kinds of errors")
	}
	if *faultsOnly {
		return
	}
	t.Logf("%d plans were brought back by their outlines", c.outlines)
	if c.outlines < checked/2 {
		t.Error("too few plans have an outline")
	}
	if checked < c.tally.Cases*3/4 || c.nonEmpty < checked/3 {
		t.Error("the generator writes too many statements that cannot be checked or return no rows")
	}
	if *hintsOnly {
		return
	}
	if len(missing) > 0 {
		t.Errorf("these kinds of plan nodes and expressions were never generated: %v",
			slices.Sorted(maps.Keys(missing)))
	}
	if len(unapplied) > 0 && *duration >= longRun {
		t.Errorf("these rewrites were never applied: %v", slices.Sorted(maps.Keys(unapplied)))
	}
	t.Logf("rewrites that were never applied: %v", slices.Sorted(maps.Keys(unapplied)))
	// After a failure the gateway repeats the work alone, which would hide a fault of the distributed execution.
	completed, _ := gateway.Metric("cairn_sql_distributed_total")
	failed, _ := gateway.Metric("cairn_sql_distributed_failed_total")
	if t.Logf("%.0f distributed executions have succeeded, and %.0f have failed", completed,
		failed); failed >= completed/5 {
		t.Error("too few queries were distributed")
	}
}

var words = regexp.MustCompile(`[A-Za-z_]+`)

func setOf(list []string) map[string]bool {
	set := map[string]bool{}
	for _, s := range list {
		set[s] = true
	}
	return set
}

// newChecker starts the servers. It also returns the node of the cluster to which the checker is connected.
func newChecker(t *testing.T) (*checker, *cluster.Node) {
	nodes := cluster.StartCluster(t, 3)
	single := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	c := &checker{
		postgres:  &session{ctx: t.Context(), name: "PostgreSQL", url: oracle.StartPostgres(t)},
		single:    &session{ctx: t.Context(), name: "one node", url: single.URL(), isCairn: true},
		cluster:   &session{ctx: t.Context(), name: "a cluster of three", url: nodes.Nodes[1].URL(), isCairn: true},
		shrinkFor: *shrinkFor, typeNames: map[uint32]string{}, tally: exemption.NewTally(t), skipsSlow: *duration > 0,
		reported: map[string]bool{}, hintsOnly: *hintsOnly,
		faultsOnly: *faultsOnly, faultsPerStatement: 2, plantedErrors: map[string]int{},
	}
	if c.faultsOnly {
		c.faultsPerStatement = 10
	}
	nodes.WaitReplicated(t)
	for _, s := range []*session{c.postgres, c.single, c.cluster} {
		t.Cleanup(s.close)
		if err := s.setUp(); err != nil {
			t.Fatal(err)
		}
	}
	return c, nodes.Nodes[1]
}

// round checks statements over a new schema, and returns the report of the first finding or "".
func (c *checker) round(t *testing.T, seed uint64, checked *int) string {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	g.sample = oracle.OrderedTypes[seed%uint64(len(oracle.OrderedTypes))]
	// The quotient gives a type another locale each time that its turn comes.
	locale := (int(seed)%len(oracle.OrderedTypes) + int(seed)/len(oracle.OrderedTypes)) % len(oracle.Locales)
	for _, s := range []*session{c.postgres, c.single, c.cluster} {
		s.useLocale(locale)
	}
	c.schema = g.schema()
	c.hasLargeTable = g.hasLargeTable
	if err := c.learnValues(g.sample); err != nil {
		t.Fatal(err)
	}
	if err := c.postgres.install(c.schema); err != nil {
		c.tally.Cases += statementsPerRound
		if c.single.install(c.schema) == nil || c.single.failure.code != c.postgres.failure.code {
			return fmt.Sprintf("%v\n-- Cairn gives %q %s", err, c.single.failure.code, c.single.failure.message)
		}
		return ""
	}
	for _, s := range []*session{c.single, c.cluster} {
		if s.install(c.schema) != nil {
			return c.refusal(s)
		}
	}
	for i := range uint64(statementsPerRound) {
		report, usable := c.check(g.statement(), rand.New(rand.NewPCG(seed, i+1)))
		c.tally.Cases++
		if usable {
			*checked++
		}
		if report != "" {
			return "-- Database:" + oracle.Locales[locale] + "\n" + report
		}
	}
	return ""
}

// planKinds returns the names of all types of package plan that are nodes or expressions, and that a generated
// statement can contain.
func planKinds(t *testing.T) map[string]bool {
	files, err := filepath.Glob("../../../sql/planner/plan/*.go")
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]bool{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil && f.Type.Params.NumFields() == 0 &&
				(f.Name.Name == "Inputs" || f.Name.Name == "scalar") {
				kinds[f.Recv.List[0].Type.(*ast.StarExpr).X.(*ast.Ident).Name] = true
			}
		}
	}
	if !kinds["Scan"] || !kinds["Constant"] {
		t.Fatalf("package plan has only the kinds %v", kinds)
	}
	delete(kinds, "JoinGroup")           // It exists only during optimization.
	delete(kinds, "BidirectionalSearch") // PostgreSQL has no graph patterns. TestRandomGraphs has them.
	return kinds
}

func TestShrink(t *testing.T) {
	n := func(sql marked) marked { return mark(string(number), sql) }
	sql := "SELECT " + n("abs("+n(n("a.x")+" + "+n("needed"))+")") + " FROM a" +
		mark(optional, " WHERE "+n("a.y")+" > 0")
	got := shrink(sql, func(sql marked) bool { return strings.Contains(sql, "needed") })
	if plain(got) != "SELECT needed FROM a" {
		t.Errorf("shrinking gives %q", plain(got))
	}
}
