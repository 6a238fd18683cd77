//go:build integration

package oracle_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/exemption"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var queriesTime = flag.Duration("queries-for", 0, "for how long TestRandomTypes runs; by default it runs a few rounds")

// queryEnvironments are the kinds of Cairn cluster on which TestRandomTypes runs, each for an equal share of time.
var queryEnvironments = []struct {
	name string
	// cache is the CACHE of the sequence that counts calls. A sequence skips up to 32 values when its range's lease
	// moves, so on a cluster the session must reserve all values of a query at once.
	cache int
	start func(*testing.T) *cluster.Node
}{
	{"one_node", 1, func(t *testing.T) *cluster.Node {
		return cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	}},
	{"little_memory", 1, func(t *testing.T) *cluster.Node {
		return cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"), "--max-sql-memory=2MiB")
	}},
	{"three_nodes", 1_000_000, func(t *testing.T) *cluster.Node {
		c := cluster.StartCluster(t, 3)
		c.WaitReplicated(t)
		return c.Nodes[2]
	}},
	{distributed, 1_000_000, func(t *testing.T) *cluster.Node {
		c := cluster.StartCluster(t, 3, "--max-sql-memory=8MiB")
		c.WaitReplicated(t)
		return c.Nodes[1]
	}},
}

// distributed is the environment in which every part of a query that can run on all nodes does.
const distributed = "distributed"

// forcedMethods are sets of planner methods to turn off, so that the planner must choose the remaining one.
var forcedMethods = []string{
	"", "", "hashjoin nestloop", "mergejoin nestloop", "mergejoin hashjoin", "indexscan indexonlyscan bitmapscan",
	"seqscan sort", "hashagg hashjoin incremental_sort", "seqscan indexscan indexonlyscan",
}

const (
	briefRounds = 1
	// Each round runs this many queries.
	queriesPerRound = 50
	maxFindings     = 20
)

// TestRandomTypes compares random queries that send one type through each operator with PostgreSQL. Each round draws
// new tables, with or without statistics. A finding is reported with a script that reproduces it.
// It uses real time to limit the length of a long run.
func TestRandomTypes(t *testing.T) {
	seed := tier.Seed(t)
	for n, environment := range queryEnvironments {
		t.Run(environment.name, func(t *testing.T) {
			node := environment.start(t)
			r := &queryRunner{t: t, generator: &generator{Rand: rand.New(rand.NewPCG(seed, uint64(n)))}}
			r.tally = exemption.NewTally(t)
			locale := oracle.Locales[(int(seed)+n)%len(oracle.Locales)]
			t.Log("CREATE DATABASE …" + locale)
			for i, server := range []string{onPostgres: oracle.StartPostgres(t), onCairn: node.URL()} {
				r.servers[i] = server
				r.execute(i, "CREATE DATABASE "+environment.name+locale)
				r.conns[i].Close(t.Context())
				r.servers[i] += "&dbname=" + environment.name
			}
			defer r.disconnect()
			if environment.name == distributed {
				r.servers[onCairn] += "&force_parallel_mode=on"
				defer checkDistributed(t, node)
			}
			r.prepare(fmt.Sprint(oracle.SampleDefinitions, "; CREATE SEQUENCE calls CACHE ", environment.cache))
			end := time.Now().Add(*queriesTime / time.Duration(len(queryEnvironments)))
			types := r.Perm(len(oracle.OrderedTypes))
			for round := 0; (round < briefRounds || time.Now().Before(end)) && r.findings < maxFindings; round++ {
				r.round(oracle.OrderedTypes[types[round%len(types)]])
				if time.Now().Before(end) {
					r.sweep()
				}
			}
			t.Logf("%d queries, of which PostgreSQL rejected %d", r.tally.Cases, r.rejected)
			if r.rejected > r.tally.Cases/5 {
				t.Error("the generator writes too many invalid queries")
			}
		})
	}
}

// checkDistributed checks that the comparison has not been in vain. After a failure the gateway repeats the work alone,
// which would hide a fault of the distributed execution.
func checkDistributed(t *testing.T, gateway *cluster.Node) {
	completed, _ := gateway.Metric("cairn_sql_distributed_total")
	failed, _ := gateway.Metric("cairn_sql_distributed_failed_total")
	t.Logf("%.0f distributed executions have succeeded, and %.0f have failed", completed, failed)
	if completed < queriesPerRound/2 || failed > completed/5 {
		t.Error("too few queries were distributed")
	}
}

// queryRunner runs generated queries on PostgreSQL and on Cairn.
type queryRunner struct {
	*generator
	t       *testing.T
	servers [2]string
	conns   [2]*pgconn.PgConn
	// script holds the statements that made the current tables.
	script             []string
	rejected, findings int
	tally              *exemption.Tally
}

const (
	onPostgres = iota
	onCairn
)

// execute runs statements on one server. A lost connection is an outcome like any other error.
func (r *queryRunner) execute(server int, sql string) oracle.Outcome {
	if r.conns[server] == nil || r.conns[server].IsClosed() {
		conn, err := pgconn.Connect(r.t.Context(), r.servers[server]+"&statement_timeout=60s&TimeZone=UTC")
		if err != nil {
			r.t.Fatal(err)
		}
		r.conns[server] = conn
	}
	out, err := oracle.Execute(r.t.Context(), r.conns[server], sql)
	if err != nil {
		return oracle.Outcome{SQLState: "08006", Message: err.Error()}
	}
	return out
}

func (r *queryRunner) disconnect() {
	for _, conn := range r.conns {
		if conn != nil {
			conn.Close(r.t.Context())
		}
	}
}

// prepare runs statements that must succeed on both servers, and reports whether they did.
func (r *queryRunner) prepare(statements ...string) bool {
	for _, sql := range statements {
		if want := r.execute(onPostgres, sql); want.SQLState != "" {
			r.t.Fatalf("PostgreSQL rejects %s: %s", sql, want.Message)
		}
		if !r.prepareCairn(sql) {
			return false
		}
	}
	return true
}

func (r *queryRunner) prepareCairn(statements ...string) bool {
	for _, sql := range statements {
		if got := r.execute(onCairn, sql); got.SQLState != "" {
			r.report(sql, got.SQLState+" "+got.Message)
			return false
		}
		r.script = append(r.script, sql)
	}
	return true
}

func (r *queryRunner) report(sql, difference string) {
	const maxShown = 2000
	r.findings++
	r.t.Errorf("%s;\n%s;\nPostgreSQL against Cairn: %.*s", strings.Join(r.script, ";\n"), sql, maxShown, difference)
}

func (r *queryRunner) round(key oracle.SampleType) {
	common := len(r.script)
	definitions, splits, rows := r.typedTables(key)
	if r.prepare(definitions...) && r.prepareCairn(splits...) && r.prepare(rows...) && r.analyze("lhs, rhs") {
		for range queriesPerRound {
			r.compare(r.typedQuery())
		}
	}
	r.script = r.script[:common]
}

// sweep runs one cheap query for every type and every arithmetic expression. A round has only one key type, so rounds
// alone would take many minutes to reach a fault of a single type or function.
func (r *queryRunner) sweep() {
	for _, t := range oracle.OrderedTypes {
		r.compare(r.samplesQuery(t))
	}
	for _, expression := range arithmetic {
		r.compare(r.onEdges(expression))
	}
}

// analyze collects statistics on Cairn in two rounds of three.
func (r *queryRunner) analyze(tables string) bool {
	r.execute(onPostgres, "ANALYZE "+tables)
	return r.IntN(3) == 0 || r.prepareCairn("ANALYZE "+tables)
}

// compare runs a query on both servers, on Cairn with some planner methods turned off. The servers must return the
// same rows or the same SQLSTATE, and must have called nextval equally often.
func (r *queryRunner) compare(q generatedQuery) {
	const reset = "SELECT setval('calls', 1); "
	statements := [2]string{reset + q.sql, withoutMethods(r.pick(forcedMethods...)) + reset + q.sql}
	var out, calls [2]oracle.Outcome
	for server, sql := range statements {
		out[server] = r.execute(server, sql)
		calls[server] = r.execute(server, "SELECT currval('calls')")
	}
	r.tally.Cases++
	if out[onPostgres].SQLState != "" {
		r.rejected++
	}
	switch want, got := out[onPostgres], out[onCairn]; {
	case want.SQLState != "" && want.SQLState == got.SQLState:
		return
	case want.SQLState == "22P01" && got.SQLState == "22003":
		r.tally.Apply(exemption.MoneyOverflow, "")
		return
	case strings.HasPrefix(want.Message, "FULL JOIN is only supported") && got.SQLState == "":
		r.tally.Apply(exemption.FullJoin, "")
		return
	}
	if d := oracle.Difference(out[onPostgres], out[onCairn], q.ordered); d != "" {
		r.report(statements[onCairn], d)
	} else if d := oracle.Difference(calls[onPostgres], calls[onCairn], true); d != "" {
		r.report(statements[onCairn], fmt.Sprint("calls of nextval: ", d))
	}
}
