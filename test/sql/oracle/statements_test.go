//go:build integration

package oracle_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var (
	statementFiles = flag.String("files", "testdata/statements/*.sql", "of TestStatements")
	postgresURL    = flag.String("postgres", "",
		"URL of a server for TestStatements to make databases on, instead of a new one")
	cairnURL = flag.String("cairn", "", "the same for Cairn")
)

// TestStatements runs files with one statement per line on both servers. The rows (in any order), column names and
// types, command tags, SQLSTATEs and messages must be the same.
func TestStatements(t *testing.T) {
	files, err := filepath.Glob(*statementFiles)
	if err != nil || len(files) == 0 {
		t.Fatalf("no files: %v", err)
	}
	servers := [2]string{*postgresURL, *cairnURL}
	if servers[0] == "" {
		servers[0] = oracle.StartPostgres(t)
	}
	if servers[1] == "" {
		servers[1] = cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()
	}
	for n, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			run := onBoth(t, servers, fmt.Sprintf("statements_%d_%d", os.Getpid(), n))
			for sql := range strings.Lines(string(text)) {
				if out := run(sql); oracle.Difference(out[0], out[1], false) != "" {
					t.Errorf("%sPostgreSQL against Cairn: %s", sql, oracle.Difference(out[0], out[1], false))
				}
			}
		})
	}
}

// onBoth creates a database on each server and returns a function that runs a statement in both.
func onBoth(t *testing.T, servers [2]string, database string) func(sql string) [2]oracle.Outcome {
	var conns []*pgconn.PgConn
	for _, url := range servers {
		conn, err := pgconn.Connect(t.Context(), inDatabase(t, url, database))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close(t.Context()) })
		conns = append(conns, conn)
	}
	return func(sql string) (out [2]oracle.Outcome) {
		for i, conn := range conns {
			var err error
			if out[i], err = oracle.Execute(t.Context(), conn, sql); err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
		}
		return out
	}
}
