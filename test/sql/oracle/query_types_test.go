//go:build integration

package oracle_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// TestTypesAgree checks for each ordered type that its operators, hashing, sorting and key encoding agree with
// PostgreSQL, and hence with each other, on all pairs of its sample values.
func TestTypesAgree(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	run := onBoth(t, [2]string{oracle.StartPostgres(t), node.URL()}, "types_agree")
	same := func(setup, sql string) {
		t.Helper()
		out := run(setup + sql)
		if d := oracle.Difference(out[0], out[1], true); d != "" || out[0].SQLState != "" {
			t.Errorf("%s%s\nPostgreSQL against Cairn: %s %s", setup, sql, d, out[0].Message)
		}
	}
	same("", oracle.SampleDefinitions)
	const pairs = "SELECT a.i, b.i FROM %[1]s a JOIN %[1]s b ON a.k = b.k ORDER BY 1, 2"
	var names []string
	for n, sample := range oracle.OrderedTypes {
		table := fmt.Sprint("sample_", n)
		same("", fmt.Sprintf("CREATE TABLE %[1]s (i int PRIMARY KEY, k %[2]s, UNIQUE (k, i)); "+
			"INSERT INTO %[1]s SELECT i, %[3]s FROM generate_series(0, 24) i", table, sample.Name, sample.ValueOf()))
		for _, c := range []struct{ without, sql string }{
			{
				"",
				"SELECT a.i, array_agg(ARRAY[a.k = b.k, a.k < b.k, a.k >= b.k] ORDER BY b.i) FROM %[1]s a, %[1]s b " +
					"GROUP BY 1 ORDER BY 1",
			},
			{"mergejoin nestloop", pairs},
			{"hashjoin nestloop", pairs},
			{"hashjoin mergejoin seqscan", pairs},
			{"sort indexscan indexonlyscan", "SELECT min(i), count(*) FROM %[1]s GROUP BY k ORDER BY 1"},
			{"indexscan indexonlyscan", "SELECT i, k::text, rank() OVER (ORDER BY k) FROM %[1]s ORDER BY 1"},
			{"sort seqscan", "SELECT i, k::text AS value FROM %[1]s ORDER BY k, i"},
			{"seqscan", "SELECT i, (SELECT count(*) FROM %[1]s b WHERE b.k > a.k) FROM %[1]s a ORDER BY 1"},
		} {
			same(withoutMethods(c.without), fmt.Sprintf(c.sql, table))
		}
		name, _, _ := strings.Cut(sample.Name, " COLLATE")
		names = append(names, "'"+name+"'::regtype")
	}
	// The reg* types are represented as oid. The queries above cannot use hstore, which has no operator <.
	missing := run(
		"SELECT typname FROM pg_type t JOIN pg_opclass c ON opcintype = t.oid JOIN pg_am m ON m.oid = opcmethod " +
			"WHERE amname = 'btree' AND typtype <> 'p' AND typname <> 'hstore' " +
			"AND t.oid NOT IN (" + strings.Join(names, ", ") + ")",
	)[0]
	if len(missing.Rows) > 0 || missing.SQLState != "" {
		t.Errorf("types without samples: %v %s", slices.Concat(missing.Rows...), missing.Message)
	}
}

// plannerMethods are the names of the enable_* settings that the tests turn off.
var plannerMethods = strings.Fields(
	"hashjoin mergejoin nestloop seqscan indexscan indexonlyscan bitmapscan sort hashagg incremental_sort")

// withoutMethods returns statements that turn off some planner methods, separated by spaces, and turn on the others.
func withoutMethods(off string) string {
	var b strings.Builder
	for _, method := range plannerMethods {
		fmt.Fprintf(&b, "SET enable_%s = %t; ", method, !slices.Contains(strings.Fields(off), method))
	}
	return b.String()
}
