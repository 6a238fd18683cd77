package conformance

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	reportPath   = "../../../docs/clients.md"
	unknownCause = "The cause is not known."
)

// result is the content of a file in the directory results.
type result struct {
	Suite
	// PostgreSQL is the major version with which Cairn was compared.
	PostgreSQL string
	// Total is the number of tests that pass on PostgreSQL, and Passed is the number of those that pass on Cairn.
	Total, Passed int
	// Failures maps each cause to the tests that fail for it.
	Failures map[string][]string `json:",omitempty"`
}

// readResults returns all results, ordered by language and client.
func readResults(t *testing.T) []result {
	paths, err := filepath.Glob("results/*.json")
	check(t, err)
	results := make([]result, len(paths))
	for i, path := range paths {
		content, err := os.ReadFile(path)
		check(t, err)
		check(t, json.Unmarshal(content, &results[i]))
	}
	slices.SortStableFunc(results, func(a, b result) int {
		return cmp.Or(cmp.Compare(strings.ToLower(a.Language), strings.ToLower(b.Language)),
			cmp.Compare(strings.ToLower(a.Client), strings.ToLower(b.Client)))
	})
	return results
}

const introduction = `# Clients

This page shows how PostgreSQL's drivers, frameworks, tools and applications work with Cairn. Do not edit it, because
` + "`make drill NAME=conformance`" + ` generates it from the [result files](../test/clients/conformance/results).

Each client runs unmodified against Cairn and against the version of PostgreSQL that its row names, both with TLS and
SCRAM. The tables count the tests that pass on PostgreSQL. A test that Cairn skips counts as failed. Unless a row says
otherwise, Cairn has three nodes, and the isolation level is its default, SERIALIZABLE.
`

var sections = []struct {
	kind          Kind
	heading, text string
}{
	{OwnTests, "The clients' own test suites", "The authors of each client wrote these tests."},
	{FirstUse, "First use", `For each client, a small program connects as the owner of a database, migrates a schema
up and down, inspects it, reads and writes rows, and runs transactions. The node that it uses is then killed, and the
program must continue on another one. Each of these steps counts as a test.`},
	{Application, "Applications", `A script installs each application from Debian's package and uses it, while the
node to which it is connected is killed and restarted. Each step of the script counts as a test.`},
	{ApplicationTests, "The applications' own test suites", "The authors of each application wrote these tests."},
}

// report returns the text of docs/clients.md.
func report(results []result) string {
	var b strings.Builder
	b.WriteString(introduction)
	for _, section := range sections {
		rows := slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Kind != section.kind })
		if len(rows) == 0 {
			continue
		}
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n", section.heading, section.text)
		b.WriteString("| Client | Language | Version | What ran | PostgreSQL | Passed | Failed | Share |\n")
		b.WriteString("|---|---|---|---|--:|--:|--:|--:|\n")
		for _, r := range rows {
			// The share is rounded down, so that 100% means that nothing failed.
			fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %d | %d | %.1f%% |\n", r.Client, r.Language, r.Version,
				r.whatRan(), r.PostgreSQL, r.Passed, r.Total-r.Passed, float64(1000*r.Passed/r.Total)/10)
		}
		for _, r := range rows {
			r.writeFailures(&b)
		}
	}
	return b.String()
}

func (r result) whatRan() string {
	text := r.Description
	if r.ReadCommitted {
		text += "; at READ COMMITTED"
	}
	if r.External {
		text += "; run by hand from the project's repository"
	}
	return text
}

func (r result) writeFailures(b *strings.Builder) {
	if len(r.Failures) == 0 {
		return
	}
	fmt.Fprintf(b, "\n### Failures of %s\n\n", r.Client)
	fmt.Fprintf(b, "The [result file](../test/clients/conformance/results/%s.json) names each test.\n\n", r.Name)
	b.WriteString("| Tests | Cause |\n|--:|---|\n")
	causes := slices.SortedFunc(maps.Keys(r.Failures), func(x, y string) int {
		return cmp.Or(len(r.Failures[y])-len(r.Failures[x]), cmp.Compare(x, y))
	})
	for _, cause := range causes {
		fmt.Fprintf(b, "| %d | %s |\n", len(r.Failures[cause]), strings.ReplaceAll(cause, "|", `\|`))
	}
}
