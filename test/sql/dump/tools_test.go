//go:build integration

package dump

import (
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/pmezard/go-difflib/difflib"

	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/wait"
)

// run runs a client program with some input and returns its output. Warnings count as failures.
func run(t *testing.T, input, program string, arguments ...string) string {
	t.Helper()
	return runVersion(t, postgres.Major, input, program, arguments...)
}

func runVersion(t *testing.T, version, input, program string, arguments ...string) string {
	t.Helper()
	ctx := wait.Context(t)
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, postgres.ProgramOf(version, program), arguments...)
	cmd.Env = append(os.Environ(), "PGTZ=UTC", "PGCLIENTENCODING=UTF8")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	if err := cmd.Run(); err != nil || stderr.Len() > 0 {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(arguments, " "), err, stderr.String())
	}
	return stdout.String()
}

// psql runs a script and returns the values that it selects.
func psql(t *testing.T, database, script string) string {
	t.Helper()
	script = "SET client_min_messages = warning;\n" + script
	return strings.TrimSpace(run(t, script, "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-f", "-", database))
}

// inDatabase returns the URL of another database of the same server.
func inDatabase(t *testing.T, server, name string) string {
	t.Helper()
	u, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	u.Path = "/" + name
	return u.String()
}

// createDatabase creates a database and returns its URL.
func createDatabase(t *testing.T, server, name string) string {
	t.Helper()
	psql(t, server, "CREATE DATABASE "+name)
	return inDatabase(t, server, name)
}

func startPostgres(t *testing.T) string {
	t.Helper()
	server, err := postgres.Start("fsync=off", "jit=off", "wal_level=logical")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	return server.URL
}

// normalize removes the irrelevant differences between dumps: the server's version, the random key that guards psql's
// commands, and the order of rows.
func normalize(dump string) string {
	var lines []string
	firstRow := -1
	for line := range strings.Lines(dump) {
		switch {
		case firstRow >= 0 && line == "\\.\n":
			slices.Sort(lines[firstRow:])
			firstRow = -1
		case firstRow >= 0:
		case strings.HasPrefix(line, "COPY "):
			firstRow = len(lines) + 1
		case strings.HasPrefix(line, "-- Dumped from"), strings.HasPrefix(line, `\restrict`),
			strings.HasPrefix(line, `\unrestrict`):
			continue
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "")
}

// requireSameDump fails the test with the differences between two dumps, if there are any.
func requireSameDump(t *testing.T, what, want, got string) {
	t.Helper()
	want, got = normalize(want), normalize(got)
	if want == got {
		return
	}
	diff, _ := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{ // Writing to a string cannot fail.
		A: difflib.SplitLines(want), B: difflib.SplitLines(got), Context: 2,
	})
	t.Fatalf("%s:\n%s", what, diff)
}
