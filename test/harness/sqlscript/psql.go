package sqlscript

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pmezard/go-difflib/difflib"
)

// runPsqlFile runs a script that uses psql's commands, and compares its output with the file NAME.out.
func runPsqlFile(t *testing.T, path string) {
	version, _ := exec.Command("psql", "--version").Output()
	if !strings.Contains(string(version), "(PostgreSQL) 15.") {
		t.Skip("this script needs psql 15, which `make deps` installs")
	}
	stored := strings.TrimSuffix(path, ".psql") + ".out"
	script, err := os.ReadFile(path)
	must(t, err)
	server := versionOf(string(script), "15")
	if *record {
		must(t, os.WriteFile(stored, []byte(Psql(t, startPostgres(t, server), path)), 0o644))
	}
	want, err := os.ReadFile(stored)
	must(t, err)
	compare(t, string(want), Psql(t, startCairn(t, server), path))
}

// Psql runs a script in the database with a URL, and returns what psql prints.
func Psql(t *testing.T, database, script string) string {
	t.Helper()
	cmd := exec.Command("psql", "-X", "-a", "-f", filepath.Base(script), database)
	cmd.Dir = filepath.Dir(script)
	cmd.Env = append(os.Environ(), "PGCLIENTENCODING=UTF8", "PGTZ=UTC", "PAGER=cat")
	// Merge stdout and stderr, so that the order of errors and results is compared too.
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("psql: %v\n%s", err, out)
	}
	return place.ReplaceAllString(moment.ReplaceAllString(string(out), "a moment of today"), "")
}

// place matches the LOCATION lines that \set VERBOSITY verbose prints. They name a place in PostgreSQL's source code.
var place = regexp.MustCompile(`(?m)^LOCATION:  .*\n`)

// moment matches timestamps on the current day, which cannot be equal on both servers.
var moment = regexp.MustCompile(time.Now().UTC().Format("2006-01-02") + ` \d\d:\d\d:\d\d(\.\d+)?(\+00)?`)

// Diff returns a unified diff of two outputs.
func Diff(t *testing.T, want, got string) string {
	t.Helper()
	diff, err := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A: difflib.SplitLines(want), B: difflib.SplitLines(got), Context: 2,
	})
	must(t, err)
	return diff
}
