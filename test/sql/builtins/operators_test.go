//go:build integration

package builtins

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/cluster"
)

// TestOperatorsWithLongKeys gives the executor's users of sort keys two strings whose weights would take gigabytes, and
// whose comparison would take longer than the timeout. TestEachCall measures the operations of which they consist.
func TestOperatorsWithLongKeys(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"), "--cache=64MiB", "--max-sql-memory=256MiB")
	conn := node.Connect(t)
	const setup = `CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
		CREATE VIEW long AS SELECT p || repeat(U&'\FDFA', 2500000) AS v FROM (VALUES ('a'), ('á')) t (p);
		SET statement_timeout = 150`
	if _, err := conn.Exec(t.Context(), setup); err != nil {
		t.Fatal(err)
	}
	for _, collation := range []string{`"en_US.utf8"`, "loose"} {
		for _, statement := range []string{
			"SELECT length(v) FROM long ORDER BY v @",
			"SELECT length(v) FROM long ORDER BY ARRAY[v @], ROW(v @) LIMIT 1",
			"SELECT rank() OVER (ORDER BY v @) FROM long",
			"SELECT count(DISTINCT v @) FROM long",
			"SELECT count(*) FROM long GROUP BY ARRAY[v @]",
			"SELECT count(*) FROM long a JOIN long b ON a.v = b.v @",
			"SELECT length(max(v @)) FROM long",
			"SELECT length(greatest(v @, chr(1) || v)) FROM long",
			"CREATE TEMP TABLE t (v text @ UNIQUE) ON COMMIT DROP; INSERT INTO t TABLE long",
			"CREATE TEMP TABLE t (v text @) ON COMMIT DROP; CREATE INDEX ON t USING hash (v); INSERT INTO t TABLE long",
		} {
			statement = strings.ReplaceAll(statement, "@", "COLLATE "+collation)
			_, err := conn.Exec(t.Context(), statement)
			failure, _ := errors.AsType[*pgconn.PgError](err)
			isRefused := failure != nil &&
				(failure.Code == pgerror.QueryCanceled || failure.Code == pgerror.ProgramLimitExceeded)
			if err != nil && !isRefused {
				t.Errorf("%s: %v", statement, err)
			}
			peak, _ := node.PeakResident()
			if peak > 768<<20 {
				t.Fatalf("%s: the node had %d MiB resident", statement, peak>>20)
			}
		}
	}
}
