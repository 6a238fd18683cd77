// Package sqlscript runs SQL scripts with stored output on a node in this process. test/sql/scripts finds them.
//
// The output of each statement follows it in comments, so a script is also valid input for psql:
//
//	SELECT 1 AS one, NULL AS none;
//	--> one | none
//	--> 1 | NULL
//
// "go test -run TestScripts/NAME -record" writes that output. It comes from PostgreSQL 17, unless the script has the
// line "-- Cairn only" or one such as "-- PostgreSQL 15". Of psql's commands, a script may use \set VERBOSITY and
// \set SHOW_CONTEXT. The variable :'dir' is an empty directory. With a line such as
// "-- Database: LOCALE 'en_US.UTF-8'", the script runs in a new database with those options.
//
// A script that needs other commands, such as \d, is named NAME.psql. It runs in psql, whose output is in NAME.out.
// Because that is Debian's psql 15, such a script is recorded from 15 unless it names another version.
package sqlscript

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

var record = flag.Bool("record", false, "store the expected output in the SQL scripts; this needs PostgreSQL")

// Run runs a script on a new node.
func Run(t *testing.T, path string) {
	if filepath.Ext(path) == ".psql" {
		runPsqlFile(t, path)
		return
	}
	content, err := os.ReadFile(path)
	must(t, err)
	script := string(content)
	version := versionOf(script, "17")
	if *record {
		start := startPostgres
		if strings.Contains("\n"+script, "\n-- Cairn only\n") {
			start = startCairn
		}
		script = withOutput(t, inDatabase(t, start(t, version), script), script)
		must(t, os.WriteFile(path, []byte(script), 0o644))
	}
	compare(t, script, withOutput(t, inDatabase(t, startCairn(t, version), script), script))
}

var databaseLine = regexp.MustCompile(`(?m)^-- Database: (.*)$`)

// inDatabase returns the URL of the database in which a script runs.
func inDatabase(t *testing.T, url, script string) string {
	line := databaseLine.FindStringSubmatch(script)
	if line == nil {
		return url
	}
	conn, err := pgconn.Connect(t.Context(), url)
	must(t, err)
	defer conn.Close(context.Background())
	must(t, conn.Exec(t.Context(), "CREATE DATABASE script TEMPLATE template0 "+line[1]).Close())
	return url + "&dbname=script"
}

func compare(t *testing.T, stored, got string) {
	if got != stored {
		t.Errorf("the output differs (- stored, + Cairn):\n%s", Diff(t, stored, got))
	}
}

// StartNode starts an in-memory node that accepts clients without a password.
func StartNode(t testing.TB) *sqltest.Node {
	t.Helper()
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}

func startCairn(t *testing.T, version string) (url string) {
	return postgres.Reporting(version, "postgres://postgres@"+StartNode(t).Address+"/postgres?sslmode=disable")
}

var versionLine = regexp.MustCompile(`(?m)^-- PostgreSQL (\d+)$`)

// versionOf returns the version of PostgreSQL whose output a script has.
func versionOf(script, otherwise string) string {
	line := versionLine.FindStringSubmatch(script)
	if line == nil {
		return otherwise
	}
	return line[1]
}

func startPostgres(t *testing.T, version string) (url string) {
	server, err := postgres.StartVersion(version,
		"fsync=off", "jit=off", "max_prepared_transactions=10", "wal_level=logical")
	must(t, err)
	t.Cleanup(server.Stop)
	return server.URL
}

// withOutput runs a script, and returns it with the server's output in place of the stored one.
func withOutput(t *testing.T, url, script string) string {
	config, err := pgconn.ParseConfig(url)
	must(t, err)
	config.RuntimeParams = map[string]string{
		"client_encoding": "UTF8", "timezone": "UTC", "options": config.RuntimeParams["options"],
	}
	conn, err := pgconn.ConnectConfig(t.Context(), config)
	must(t, err)
	defer conn.Close(context.Background())
	r := &runner{conn: conn, directory: t.TempDir(), variables: map[string]string{}}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	must(t, r.run(ctx, script))
	return r.out.String()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
