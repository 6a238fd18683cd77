//go:build integration

// Package transactions_test runs random transaction scripts on Cairn and on PostgreSQL and compares every result.
//
// A script creates a small schema with foreign keys, deferrable constraints and several kinds of index. It then mixes
// DML (writable CTEs, upserts, MERGE, cascades), cursors, savepoints, SET CONSTRAINTS, DDL, triggers and PL/pgSQL
// routines, and ends with a comparison of all tables and with cairn.check(). The generator writes only statements whose
// outcome does not depend on the order in which a server visits rows.
//
// An interleaving has two to four sessions, which contend for a few rows, tables and advisory locks. At READ COMMITTED
// it runs step by step on both servers, and the waits, the results and the final rows must be equal. At SERIALIZABLE it
// runs on Cairn, and PostgreSQL must give the same results for some serial order of the committed transactions.
package transactions_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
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

var (
	duration    = flag.Duration("duration", 0, "how long to run in total, instead of a fixed number of scripts")
	maxFindings = flag.Int("findings", 3, "stop after this many scripts with a difference")
	directory   = flag.String("reproductions", "", "a directory for the failing scripts, instead of the test's log")
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

func TestOneNode(t *testing.T) {
	nodes := []string{cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()}
	t.Run("scripts", func(t *testing.T) { compareScripts(t, nodes, tier.Seed(t), 18) })
	t.Run("interleavings", func(t *testing.T) { compareInterleavings(t, nodes, tier.Seed(t), 16) })
}

// TestThreeNodes runs each script, and each session of an interleaving, through another node of a cluster.
func TestThreeNodes(t *testing.T) {
	var nodes []string
	for _, node := range cluster.StartCluster(t, 3).Nodes {
		nodes = append(nodes, node.URL())
	}
	t.Run("scripts", func(t *testing.T) { compareScripts(t, nodes, tier.Seed(t), 3) })
	t.Run("interleavings", func(t *testing.T) { compareInterleavings(t, nodes, tier.Seed(t), 4) })
}

// compareScripts runs count scripts, or as many as fit in half of the -duration flag.
// It uses real time to limit the length of a long run.
func compareScripts(t *testing.T, nodes []string, seed uint64, count int) {
	postgres, deadline := oracle.StartPostgres(t), time.Now().Add(*duration/2)
	total := totals{Tally: exemption.NewTally(t)}
	findings := 0
	for n := 0; findings < *maxFindings && ((*duration == 0 && n < count) || time.Now().Before(deadline)); n++ {
		r := &run{
			t: t, totals: &total, servers: [2]*pgconn.PgConn{connect(t, postgres), connect(t, nodes[n%len(nodes)])},
		}
		if difference := r.script(seed + uint64(n)); difference != "" {
			findings++
			t.Errorf("seed %d: PostgreSQL against Cairn: %.2000s\n%s", seed+uint64(n), difference,
				r.reproduction(seed+uint64(n)))
		}
		for _, conn := range r.servers {
			conn.Close(t.Context())
		}
		total.scripts++
	}
	t.Logf("%d scripts from seed %d: %d statements, of which %d failed on both servers",
		total.scripts, seed, total.Cases, total.failed)
	if findings == 0 && total.failed > total.Cases/3 {
		t.Error("too many statements fail for the scripts to test much")
	}
}

func connect(t *testing.T, url string) *pgconn.PgConn {
	conn, err := pgconn.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

type totals struct {
	*exemption.Tally // Its cases are statements.
	scripts, failed  int
}

// run is the execution of one script on PostgreSQL and Cairn.
type run struct {
	t       *testing.T
	totals  *totals
	servers [2]*pgconn.PgConn
	log     []string
}

const statementsPerScript = 120

// script runs the script of a seed and returns the first difference, or "".
func (r *run) script(seed uint64) string {
	g := newGenerator(rand.New(rand.NewPCG(seed, 0)))
	for _, sql := range g.setup() {
		if o, difference := r.compare(sql); difference != "" {
			return difference
		} else if o.SQLState != "" {
			r.t.Fatalf("seed %d: %s: %s", seed, sql, o.Message)
		}
	}
	for range statementsPerScript {
		for _, sql := range g.next(r.servers[0].TxStatus()) {
			o, difference := r.compare(sql)
			if difference != "" {
				return difference
			}
			if o.SQLState != "" {
				break
			}
		}
	}
	for _, sql := range g.finish() {
		if _, difference := r.compare(sql); difference != "" {
			return difference
		}
	}
	if o := r.execute(1, "SELECT * FROM cairn.check()"); o.SQLState != "" || len(o.Rows) > 0 {
		return fmt.Sprintf("cairn.check() reports %v %s", o.Rows, o.Message)
	}
	return ""
}

func (r *run) execute(server int, sql string) oracle.Outcome {
	o, err := oracle.Execute(r.t.Context(), r.servers[server], sql)
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", sql, err, strings.Join(r.log, ";\n"))
	}
	return o
}

// compare runs a statement on both servers. It returns PostgreSQL's outcome and how Cairn's differs.
func (r *run) compare(sql string) (oracle.Outcome, string) {
	r.log = append(r.log, sql)
	want, got := r.execute(0, sql), r.execute(1, sql)
	r.totals.Cases++
	if want.SQLState != "" {
		r.totals.failed++
	}
	if a, b := r.servers[0].TxStatus(), r.servers[1].TxStatus(); a != b {
		return want, fmt.Sprintf("%s\ntransaction status %c (%s) against %c (%s)", sql, a, want.Message, b, got.Message)
	}
	if isAboutRows(want) && isAboutRows(got) && (want.SQLState != got.SQLState || want.Constraint != got.Constraint) {
		r.totals.Apply(exemption.SeveralOffendingRows, got.SQLState+" instead of "+want.SQLState)
		return want, ""
	}
	if want.SQLState == got.SQLState {
		want.Message, want.Detail = got.Message, got.Detail // They may name one of several objects.
	}
	if difference := oracle.Difference(want, got, strings.HasPrefix(sql, "FETCH")); difference != "" {
		return want, sql + "\n" + difference
	}
	return want, ""
}

// isAboutRows reports whether a statement failed with a cardinality violation, a data exception or a constraint
// violation.
func isAboutRows(o oracle.Outcome) bool {
	return o.SQLState >= "21" && o.SQLState < "24"
}

// reproduction returns the statements so far as a psql script, or the name of the file that they were written to.
func (r *run) reproduction(seed uint64) string {
	script := strings.Join(r.log, ";\n") + ";\n"
	if *directory == "" {
		return script
	}
	name := filepath.Join(*directory, fmt.Sprintf("transactions-%d.sql", seed))
	if err := os.WriteFile(name, []byte(script), 0o600); err != nil {
		r.t.Fatal(err)
	}
	return name
}
