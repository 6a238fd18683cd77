//go:build integration

package queries

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// kernelTypes are the types for which the executor has vectorized kernels or PL/pgSQL has shortcuts.
var kernelTypes = []string{
	"boolean", "smallint", "integer", "bigint", "real", "double precision", "numeric", "text", "date", "timestamp",
}

// compareEvaluators is a PL/pgSQL block. It evaluates an expression over l and r for all pairs of values from two
// tables: with the row evaluator of PL/pgSQL, with the executor's kernels, and by constant folding. It raises an error
// if their results or SQLSTATEs differ.
const compareEvaluators = `DO $$ #variable_conflict use_column
DECLARE pair record; by_row text; by_kernel text; by_folding text; BEGIN
FOR pair IN SELECT x.i AS xi, y.i AS yi, x.k AS l, y.k AS r FROM %[2]s x, %[3]s y LOOP
  DECLARE l %[4]s := pair.l; r %[5]s := pair.r;
  BEGIN by_row := (%[1]s)::text; EXCEPTION WHEN OTHERS THEN by_row := 'error ' || SQLSTATE; END;
  BEGIN
    SELECT (%[1]s)::text INTO STRICT by_kernel
    FROM (SELECT x.k AS l, y.k AS r FROM %[2]s x, %[3]s y WHERE x.i = pair.xi AND y.i = pair.yi) p;
  EXCEPTION WHEN OTHERS THEN by_kernel := 'error ' || SQLSTATE; END;
  BEGIN
    EXECUTE format('SELECT (%%s)::text FROM (SELECT %%L::%[4]s AS l, %%L::%[5]s AS r) p', '%[1]s', pair.l, pair.r)
    INTO by_folding;
  EXCEPTION WHEN OTHERS THEN by_folding := 'error ' || SQLSTATE; END;
  IF by_row IS DISTINCT FROM by_kernel OR by_row IS DISTINCT FROM by_folding OR by_row = 'error 42883' THEN
    RAISE 'for %% and %%: %% by row, %% by kernel, %% by folding', pair.l, pair.r, by_row, by_kernel, by_folding;
  END IF;
END LOOP; END $$`

// TestEvaluatorsAgree checks that all evaluators of expressions agree on each operator and cast, for all boundary
// values. Without -duration it covers only kernelTypes.
func TestEvaluatorsAgree(t *testing.T) {
	s := &session{ctx: t.Context(), url: cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()}
	defer s.close()
	if err := s.setUp(); err != nil {
		t.Fatal(err)
	}
	tables := map[string]string{} // by the name of the type in the catalog
	for n, sample := range oracle.OrderedTypes {
		if (*duration == 0 && !slices.Contains(kernelTypes, sample.Name)) || strings.ContainsAny(sample.Name, `("`) {
			continue
		}
		table := fmt.Sprint("sample", n)
		s.exec(fmt.Sprintf("CREATE TABLE %s (i int PRIMARY KEY, k %s); INSERT INTO %[1]s SELECT i, %[3]s "+
			"FROM generate_series(0, %d) i", table, sample.Name, sample.ValueOf(), len(sample.EdgeValues())+1))
		for _, row := range s.exec("SELECT format_type('" + sample.Name + "'::regtype, -1)").rows {
			tables[row[0]] = table
		}
	}
	// Unlike regtype, format_type does not print bpchar and bit in a form that has the length 1.
	expressions := s.exec(`SELECT 'l ' || oprname || ' r', format_type(oprleft, -1), format_type(oprright, -1)
		FROM pg_operator
		UNION SELECT oprname || ' r', 'boolean', format_type(oprright, -1) FROM pg_operator WHERE oprleft = 0
		UNION SELECT 'r::' || format_type(casttarget, -1), 'boolean', format_type(castsource, -1) FROM pg_cast
		ORDER BY 1, 2, 3`).rows
	if err := s.err(); err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, e := range expressions {
		left, right := tables[e[1]], tables[e[2]]
		if left == "" || right == "" {
			continue
		}
		compared++
		s.begin()
		if s.exec(fmt.Sprintf(compareEvaluators, e[0], left, right, e[1], e[2])); s.failure.code != "" {
			t.Errorf("%s, with l of type %s and r of type %s: %s", e[0], e[1], e[2], s.failure.message)
		}
	}
	if t.Logf("%d operators and casts", compared); compared < 200 {
		t.Error("too few operators and casts were compared")
	}
}
