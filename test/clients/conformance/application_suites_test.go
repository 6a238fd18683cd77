//go:build integration

package conformance

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
)

func TestMiniflux(t *testing.T) {
	Require(t)
	const version = "2.3.6"
	dir := GoModule(t, "miniflux.app/v2@v"+version)
	Run(t, Suite{
		Name: "miniflux", Kind: ApplicationTests, Client: "Miniflux", Language: "Go", Version: version,
		Description:   "a feed reader: its migrations, and the tests of its storage and its three APIs",
		ReadCommitted: true,
	}, func(t *testing.T, s *Server) Outcomes {
		return runGoTests(t, s, dir, []string{"TEST_DATABASE_URL=" + s.URL()},
			"./internal/storage", "./internal/api", "./internal/googlereader", "./internal/fever")
	})
}

func TestRiver(t *testing.T) {
	Require(t)
	const version = "0.51.3"
	dir := GoModule(t, "github.com/riverqueue/river@v"+version)
	Run(t, Suite{
		Name: "river", Kind: ApplicationTests, Client: "River", Language: "Go", Version: version,
		Description: "a job queue: the tests of its client, migrations, elections and maintenance", ReadCommitted: true,
	}, func(t *testing.T, s *Server) Outcomes {
		// The module's workspace names directories that belong to other modules, whose checksums it therefore lacks.
		variables := []string{"TEST_DATABASE_URL=" + s.URL(), "GOWORK=off", "GOTOOLCHAIN=local"}
		return runGoTests(t, s, dir, variables, "-mod=mod", "-timeout=25m", ".", "./rivermigrate",
			"./internal/dblist", "./internal/jobcompleter", "./internal/leadership", "./internal/maintenance",
			"./internal/notifier")
	})
}

// tapResult matches a line in which the Test Anything Protocol reports one test.
var tapResult = regexp.MustCompile(`(?m)^(not )?ok (\d+).*`)

func TestLedgerSMB(t *testing.T) {
	Require(t)
	source, version := DebianSource(t, "ledgersmb")
	// pgTAP is plain SQL, so Debian's package serves any version of PostgreSQL.
	pgTAP := "/usr/share/postgresql/15/extension/pgtap--" + Debian(t, "postgresql-15-pgtap") + ".sql"
	Run(t, Suite{
		Name: "ledgersmb", Kind: ApplicationTests, Client: "LedgerSMB", Language: "PL/pgSQL", Version: version,
		Description:   "accounting: its migrations, and the pgTAP tests of its routines, with pgTAP loaded as a script",
		ReadCommitted: true,
	}, func(t *testing.T, s *Server) Outcomes {
		psql := func(file string) string {
			arguments := []string{postgres.Program("psql"), "-XAtq", "-f", file}
			output, _ := s.Run(t, Command{Dir: source, Arguments: arguments})
			return output
		}
		// As in the application's installer, some statements of the migrations are expected to fail.
		psql("sql/Pg-database.sql")
		for _, dir := range []string{"sql/changes", "sql/modules"} {
			order, err := os.ReadFile(filepath.Join(source, dir, "LOADORDER"))
			check(t, err)
			for _, name := range regexp.MustCompile(`(?m)^!?([^#\s]+)`).FindAllStringSubmatch(string(order), -1) {
				psql(filepath.Join(dir, name[1]))
			}
		}
		psql(pgTAP)
		files, err := filepath.Glob(filepath.Join(source, "xt/*.pg"))
		check(t, err)
		outcomes, dir := Outcomes{}, t.TempDir()
		for _, file := range files {
			text, err := os.ReadFile(file)
			check(t, err)
			script := filepath.Join(dir, filepath.Base(file))
			text = bytes.Replace(text, []byte("CREATE EXTENSION pgtap;"), nil, 1)
			check(t, os.WriteFile(script, text, 0o644))
			for _, m := range tapResult.FindAllStringSubmatch(psql(script), -1) {
				outcomes.Add(fmt.Sprintf("%s.%s", filepath.Base(file), m[2]), Outcome{Passed: m[1] == "", Detail: m[0]})
			}
		}
		return outcomes
	})
}
