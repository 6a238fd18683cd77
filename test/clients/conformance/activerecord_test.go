//go:build integration

package conformance

import (
	"path/filepath"
	"strings"
	"testing"
)

// activeRecordFiles are the patterns of the test files that run, without the suffix _test.rb.
var activeRecordFiles = strings.Fields(`adapters/postgresql/* adapter calculations defaults finder insert_all locking
	migration primary_keys schema_dumper transaction_isolation transactions view`)

func TestActiveRecordSuite(t *testing.T) {
	Require(t)
	source, _ := DebianSource(t, "rails")
	version := Debian(t, "ruby-activerecord", "ruby-activejob", "ruby-bcrypt", "ruby-minitest", "ruby-pg",
		"ruby-sqlite3")
	dir := filepath.Join(source, "activerecord")
	var files []string
	for _, pattern := range activeRecordFiles {
		matches, err := filepath.Glob(filepath.Join(dir, "test", "cases", pattern+"_test.rb"))
		check(t, err)
		files = append(files, matches...)
	}
	runner, err := filepath.Abs("testdata/suites/minitest_junit.rb")
	check(t, err)
	Run(t, Suite{
		Name: "activerecord-suite", Client: "ActiveRecord", Language: "Ruby", Version: version,
		Description: "the PostgreSQL adapter's tests and 12 more files", ReadCommitted: true,
	}, func(t *testing.T, s *Server) Outcomes {
		s.Exec(t, "CREATE DATABASE activerecord_unittest", "CREATE DATABASE activerecord_unittest2")
		if s.Cluster != nil { // Where this extension is available, a test expects that another one has created it.
			database := *s
			database.Database = "activerecord_unittest"
			database.Exec(t, "CREATE EXTENSION pg_hint_plan")
		}
		report := filepath.Join(t.TempDir(), "report.xml")
		s.Run(t, Command{
			// The seed fixes the order of the tests, some of which leave changes behind.
			Dir: dir, Arguments: []string{"ruby", "-Itest", runner, "--seed", "1"},
			Environment: []string{
				"ARCONN=postgresql", "MT_NO_PLUGINS=1", "REPORT=" + report, "FILES=" + strings.Join(files, "\n"),
			},
		})
		return ReadJUnit(t, report)
	})
}
