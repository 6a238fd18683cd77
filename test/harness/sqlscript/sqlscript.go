// Package sqlscript runs SQL scripts with stored output. test/sql/scripts finds them and chooses the servers.
//
// The output of each statement follows it in comments:
//
//	SELECT 1 AS one, NULL AS none;
//	--> one | none
//	--> 1 | NULL
//
// Of psql's commands, a script may use \set, \c, \gset, \gexec and \g /dev/null. The variables VERBOSITY, SHOW_CONTEXT,
// ON_ERROR_ROLLBACK and DBNAME are as in psql, and :'dir' is an empty directory. The commands \d…, \l, \sf, \sv, \gdesc
// and \! need psql itself, so they run only in the integration tests.
//
// These comments have a meaning:
//
//	-- Cairn only                       The output is recorded from Cairn, instead of from PostgreSQL 17.
//	-- PostgreSQL 18                    It is recorded from that later version.
//	-- Database: LOCALE 'en_US.UTF-8'   The script runs in a new database with these options.
//	-- Differs in spill, en_US: REASON  These configurations run the next statement, but ignore its output.
//	-- Not in three-nodes: REASON       These configurations do not run the script.
//
// There, "postgres" stands for PostgreSQL itself. Recording then keeps the stored output, which Cairn must still print.
package sqlscript

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// Options say how a script runs.
type Options struct {
	// Configuration is the name by which the comments "Differs in" refer to this run.
	Configuration string
	// Settings are the session's defaults, so they survive RESET ALL.
	Settings map[string]string
	// AnyOrder accepts the stored lines in another order, for a statement that has no ORDER BY.
	AnyOrder bool
	// Psql runs the commands that need psql. Otherwise they keep their stored output.
	Psql bool
}

// Run runs a script in the database with a URL, and returns it with the server's output in place of the stored one.
//
// It uses real time to detect a hang of a whole script, which may take longer than wait.Limit.
func Run(t *testing.T, url, script string, o Options) string {
	config, err := pgconn.ParseConfig(url)
	must(t, err)
	config.RuntimeParams = map[string]string{
		"client_encoding": "UTF8", "timezone": "UTC", "options": config.RuntimeParams["options"],
	}
	maps.Copy(config.RuntimeParams, o.Settings)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	r := &runner{
		Options: o, t: t, ctx: ctx, config: config, variables: map[string]string{"dir": t.TempDir()},
		unread: slices.Collect(strings.Lines(script)),
	}
	r.connect()
	defer r.disconnect()
	if line := databaseLine.FindStringSubmatch(script); line != nil {
		must(t, r.conn.Exec(ctx, "CREATE DATABASE script TEMPLATE template0 "+line[1]).Close())
		r.runCommand(`\c script`)
	}
	r.run()
	return r.out.String()
}

var (
	databaseLine = regexp.MustCompile(`(?m)^-- Database: (.*)$`)
	exemption    = regexp.MustCompile(`(?m)^-- (Differs|Not) in ([-\w, ]+): (.+)$`)
)

// Excludes reports whether a script says that it cannot run in a configuration.
func Excludes(script, configuration string) bool { return hasExemption("Not", configuration, script) }

func hasExemption(kind, configuration, text string) bool {
	return slices.ContainsFunc(exemption.FindAllStringSubmatch(text, -1), func(line []string) bool {
		return line[1] == kind && slices.Contains(strings.Split(line[2], ", "), configuration)
	})
}

// StartNode starts an in-memory node that accepts clients without a password.
func StartNode(t testing.TB) *sqltest.Node {
	t.Helper()
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
