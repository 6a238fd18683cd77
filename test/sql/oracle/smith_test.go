//go:build integration

package oracle_test

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var smithTime = flag.Duration("smith", 0, "for how long TestSmith runs")

// TestSmith runs the statements that sqlsmith generates from Cairn's catalogs. Any error except an internal one is
// acceptable, and every statement must obey its timeout. The test executes the statements itself, because sqlsmith does
// not report SQLSTATEs.
// It uses real time to limit the length of a long run.
func TestSmith(t *testing.T) {
	if *smithTime == 0 {
		t.Skip("make random NAME=smith runs it")
	}
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	if out := sqlscript.Psql(t, node.URL(), "testdata/smith/schema.sql"); strings.Contains(out, "ERROR") {
		t.Fatal(out)
	}
	smith := exec.CommandContext(t.Context(), "sqlsmith", "--dry-run", fmt.Sprint("--seed=", tier.Seed(t)),
		"--target="+node.URL())
	smith.Stderr = os.Stderr
	pipe, err := smith.StdoutPipe()
	if err == nil {
		err = smith.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = smith.Wait() }) // sqlsmith is killed, so Wait returns an error
	statements, outcomes, told := bufio.NewReader(pipe), map[string]int{}, map[string]bool{}
	var conn *pgconn.PgConn
	for count, end := 1, time.Now().Add(*smithTime); time.Now().Before(end); count++ {
		sql, err := statements.ReadString(';')
		if err != nil {
			t.Fatalf("sqlsmith has ended: %v", err)
		}
		if conn == nil || conn.IsClosed() {
			if conn, err = pgconn.Connect(t.Context(), node.URL()); err != nil {
				t.Fatal(err)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
		out, err := oracle.Execute(ctx, conn, "ROLLBACK; SET statement_timeout = '1s'; BEGIN")
		if err == nil {
			out, err = oracle.Execute(ctx, conn, sql)
		}
		cancel()
		outcomes[out.SQLState]++
		if err != nil || (strings.HasPrefix(out.SQLState, "XX") && !told[out.Message]) {
			told[out.Message] = true
			t.Errorf("%s %s, %v:%s", out.SQLState, out.Message, err, sql)
		}
		if count%10_000 == 0 {
			t.Logf("%d statements", count)
		}
	}
	t.Logf("statements by SQLSTATE: %v", outcomes)
}
