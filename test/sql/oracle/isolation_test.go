//go:build integration

package oracle_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var rewrite = flag.Bool("rewrite", false, "write what the isolation scripts print as what is expected")

// TestIsolation runs the scripts of testdata/isolation with interleaved sessions
// on PostgreSQL and on Cairn, at each isolation level. NAME.txt has tests:
//
//	setup              statements before each of the file's tests, one a line
//	test NAME          then, line by line:
//	levels: …          the levels to run at, comma-separated; all three if missing
//	why LEVEL: …       why Cairn's outcome differs from PostgreSQL's at a level
//	                   ("all": at each), which is required if it does
//	a: STATEMENT       a step of session a; BEGIN is at the level. A step that
//	                   waits for others is left waiting, and told of when it ends
//	check: STATEMENT   at the end, when all sessions have been rolled back
//
// NAME.out has what came of it: once where both agree, else twice.
func TestIsolation(t *testing.T) {
	scripts, err := filepath.Glob("testdata/isolation/*.txt")
	if err != nil || len(scripts) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	postgres := oracle.StartPostgres(t)
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	for i, path := range scripts {
		name := strings.TrimSuffix(filepath.Base(path), ".txt")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script := parseInterleaving(t, path)
			database := fmt.Sprintf("isolation_%d", i)
			servers := [2]string{inDatabase(t, postgres, database), inDatabase(t, node.URL(), database)}
			out := strings.TrimSuffix(path, ".txt") + ".out"
			if *rewrite {
				if err := os.WriteFile(out, []byte(script.run(t, servers, "")), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			want, err := os.ReadFile(out)
			if err != nil {
				t.Fatal(err)
			}
			got := script.run(t, servers, string(want))
			if got != string(want) {
				t.Errorf("other outcomes (- expected, + now):\n%s", sqlscript.Diff(t, string(want), got))
			}
		})
	}
}

// interleaving is a file of isolation tests that share one setup.
type interleaving struct {
	setup []string
	tests []*interleavedTest
}

type interleavedTest struct {
	name   string
	levels []string
	why    map[string]string // the reason for a known difference, keyed by isolation level or "all"
	steps  []interleavedStep
	checks []string
}

type interleavedStep struct{ session, statement string }

func parseInterleaving(t *testing.T, path string) *interleaving {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s := &interleaving{}
	var test *interleavedTest
	for number, line := range strings.Split(string(text), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line == "setup" {
			continue
		}
		if name, ok := strings.CutPrefix(line, "test "); ok {
			test = &interleavedTest{
				name: name, levels: []string{"read committed", "repeatable read", "serializable"},
				why: map[string]string{},
			}
			s.tests = append(s.tests, test)
			continue
		}
		if test == nil {
			s.setup = append(s.setup, line)
			continue
		}
		key, value, ok := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		level, isWhy := strings.CutPrefix(key, "why ")
		switch {
		case !ok:
			t.Fatalf("%s:%d: a line without a session", path, number+1)
		case key == "levels":
			test.levels = strings.Split(value, ", ")
		case isWhy:
			test.why[level] = value
		case key == "check":
			test.checks = append(test.checks, value)
		default:
			test.steps = append(test.steps, interleavedStep{key, value})
		}
	}
	return s
}

// run runs all tests on PostgreSQL and on Cairn and returns the output of each. stored is the expected output.
func (s *interleaving) run(t *testing.T, servers [2]string, stored string) string {
	var out strings.Builder
	for _, test := range s.tests {
		for _, level := range test.levels {
			heading := fmt.Sprintf("== %s, %s\n", test.name, level)
			var printed [2]string
			for i, server := range servers {
				printed[i] = test.run(t, server, s.setup, level, storedOutcomes(stored, heading)[i])
			}
			out.WriteString(heading)
			if printed[0] == printed[1] {
				out.WriteString(printed[0])
				continue
			}
			why := test.why[level]
			if why == "" {
				why = test.why["all"]
			}
			if why == "" {
				t.Errorf("%s, %s: Cairn differs, and the script does not say why:\n%s", test.name, level,
					sqlscript.Diff(t, printed[0], printed[1]))
			}
			fmt.Fprintf(&out, "-- PostgreSQL\n%s-- Cairn: %s\n%s", printed[0], why, printed[1])
		}
	}
	return out.String()
}

// storedOutcomes returns the transcripts of PostgreSQL and of Cairn below a heading of an output file.
func storedOutcomes(stored, heading string) [2]string {
	_, rest, _ := strings.Cut(stored, heading)
	rest, differ := strings.CutPrefix(rest, "-- PostgreSQL\n")
	if !differ {
		return [2]string{rest, rest}
	}
	postgres, rest, _ := strings.Cut(rest, "-- Cairn: ")
	_, cairn, _ := strings.Cut(rest, "\n")
	return [2]string{postgres, cairn}
}

// observations is how often a step must be seen waiting. It is generous, because -rewrite has no expected outcome.
const observations = 8

var resumption = regexp.MustCompile(`^\w+: \(goes on\)`)

// run returns the transcript of a test on one server. want begins with the expected one, or is empty.
func (x *interleavedTest) run(t *testing.T, server string, setup []string, level, want string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	sessions, err := oracle.OpenSessions(ctx, []string{server}, observations)
	if err != nil {
		t.Fatal(err)
	}
	defer sessions.Close(ctx)
	if err := sessions.SetUp(ctx, setup); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for _, step := range x.steps {
		statement := step.statement
		if rest, ok := strings.CutPrefix(statement, "BEGIN"); ok && !strings.Contains(rest, "ISOLATION") {
			statement = "BEGIN ISOLATION LEVEL " + strings.ToUpper(level) + rest
		}
		transcript := func(events []oracle.Event) (text string) {
			events[0].Statement = step.statement
			for _, e := range events {
				text += e.String()
			}
			return text
		}
		events, err := sessions.Step(ctx, step.session, statement, func(events []oracle.Event) bool {
			rest, equalSoFar := strings.CutPrefix(want, out.String())
			rest, equal := strings.CutPrefix(rest, transcript(events))
			return want == "" || !equalSoFar || (equal && !resumption.MatchString(rest))
		})
		if err != nil {
			t.Fatalf("%s, %s: %v; so far:\n%s", x.name, level, err, out.String())
		}
		out.WriteString(transcript(events))
	}
	sessions.Disconnect(ctx)
	for _, check := range x.checks {
		fmt.Fprintf(&out, "check: %s\n%s", check, oracle.Ask(ctx, sessions.Control, check))
	}
	return out.String()
}
