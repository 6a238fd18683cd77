package conformance

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
)

var enabled = flag.Bool("conformance", false, "install the clients and run them")

// Require skips the test unless the flag -conformance is set. A test calls it before it installs anything.
func Require(t *testing.T) {
	t.Helper()
	if !*enabled {
		t.Skip("make drill NAME=conformance")
	}
}

// Kind selects the section of the report.
type Kind string

// The kinds of suites. The zero value is a client's own test suite.
const (
	OwnTests    Kind = ""
	FirstUse    Kind = "first use"
	Application Kind = "application"
	// ApplicationTests is an application's own test suite.
	ApplicationTests Kind = "application's tests"
)

// Suite describes a set of tests for the report.
type Suite struct {
	// Name is the base name of the suite's files, such as "node-postgres".
	Name                      string
	Kind                      Kind `json:",omitempty"`
	Client, Language, Version string
	// Description says which tests run, such as "the dialect's tests". Changing it discards the cached baseline.
	Description string
	// ReadCommitted makes READ COMMITTED the default isolation level of all roles.
	ReadCommitted bool `json:",omitempty"`
	// External marks a suite that "make drill NAME=conformance" cannot install.
	External bool `json:",omitempty"`
}

// Run runs a suite on PostgreSQL, unless its outcomes there are cached, and then on Cairn. It saves the result, and
// fails the test if a failure is not listed with its cause. The function run receives the superuser's login to an empty
// database named "conformance".
func Run(t *testing.T, suite Suite, run func(t *testing.T, s *Server) Outcomes) {
	Require(t)
	on := func(name string, start func(*testing.T, string) *Server) (outcomes Outcomes) {
		if !t.Run(name, func(t *testing.T) {
			s := start(t, suite.Name)
			s.Exec(t, "CREATE DATABASE conformance")
			s.Database = "conformance"
			if suite.ReadCommitted {
				s.Exec(t, "ALTER ROLE ALL SET default_transaction_isolation = 'read committed'")
			}
			outcomes = run(t, s)
		}) {
			t.FailNow()
		}
		return outcomes
	}
	expected := suite.cachedBaseline(t)
	if len(expected) == 0 {
		expected = on("PostgreSQL", startPostgreSQL).passed()
		if len(expected) == 0 {
			t.Fatalf("no test passes on PostgreSQL; see %s", cachePath(t, "logs", suite.Name+".postgresql.log"))
		}
		writeJSON(t, suite.baselinePath(t), baseline{suite, expected})
	}
	suite.record(t, expected, on("Cairn", startCairn))
}

// baseline holds the names of the tests of a suite that pass on PostgreSQL.
type baseline struct {
	Suite  Suite
	Passed []string
}

// baselinePath returns the file of the suite's baseline. Each version of PostgreSQL has its own.
func (suite Suite) baselinePath(t *testing.T) string {
	return cachePath(t, "baseline", suite.Name+"."+postgres.Major+".json")
}

// cachedBaseline returns the tests that passed on PostgreSQL, or nil if the suite has not run there in this form.
func (suite Suite) cachedBaseline(t *testing.T) []string {
	var cached baseline
	content, err := os.ReadFile(suite.baselinePath(t))
	if err != nil || json.Unmarshal(content, &cached) != nil || cached.Suite != suite {
		return nil
	}
	return cached.Passed
}

// record compares Cairn's outcomes with the tests that are expected to pass, and saves the result and the report.
func (suite Suite) record(t *testing.T, expected []string, outcomes Outcomes) {
	list := filepath.Join("failures", suite.Name+".txt")
	text, err := os.ReadFile(list)
	if !errors.Is(err, fs.ErrNotExist) {
		check(t, err)
	}
	known, err := parseFailures(string(text))
	check(t, err)

	r := result{Suite: suite, PostgreSQL: postgres.Major, Total: len(expected), Failures: map[string][]string{}}
	var details strings.Builder
	matched := map[string]bool{}
	for _, name := range expected {
		outcome, ran := outcomes[name]
		if outcome.Passed {
			r.Passed++
			continue
		}
		if !ran {
			outcome.Detail = "The test did not run."
		}
		cause := unknownCause
		if i := slices.IndexFunc(known, func(k knownFailure) bool { return k.pattern.MatchString(name) }); i >= 0 {
			cause, matched[known[i].name] = known[i].cause, true
		}
		r.Failures[cause] = append(r.Failures[cause], name)
		fmt.Fprintf(&details, "=== %s\n%s\n%s\n\n", name, cause, outcome.Detail)
	}
	log := cachePath(t, "logs", suite.Name+".failures.log")
	check(t, os.WriteFile(log, []byte(details.String()), 0o644))
	writeJSON(t, filepath.Join("results", suite.Name+".json"), r)
	check(t, os.WriteFile(reportPath, []byte(report(readResults(t))), 0o644))

	t.Logf("%s passes %d of %d tests", suite.Client, r.Passed, r.Total)
	for _, k := range known {
		if !matched[k.name] {
			t.Logf("%s lists %s, which did not fail", list, k.name)
		}
	}
	if unlisted := r.Failures[unknownCause]; len(unlisted) > 0 {
		t.Errorf("%s does not list these failures, whose details are in %s:\n%s",
			list, log, strings.Join(unlisted, "\n"))
	}
}

func writeJSON(t *testing.T, path string, value any) {
	content, err := json.MarshalIndent(value, "", "  ")
	check(t, err)
	check(t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(t, os.WriteFile(path, append(content, '\n'), 0o644))
}
