//go:build integration

package conformance

import (
	"flag"
	"os"
	"slices"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "regenerate docs/clients.md from the result files")

// TestReport checks that docs/clients.md matches the result files, and that each failure in them has a cause.
func TestReport(t *testing.T) {
	results := readResults(t)
	if *rewrite {
		check(t, os.WriteFile(reportPath, []byte(report(results)), 0o644))
	}
	page, err := os.ReadFile(reportPath)
	check(t, err)
	if string(page) != report(results) {
		t.Error("docs/clients.md is out of date; run this test with -rewrite")
	}
	for _, r := range results {
		if unlisted := r.Failures[unknownCause]; len(unlisted) > 0 {
			t.Errorf("%s has failures without a cause: %q", r.Name, unlisted)
		}
	}
}

func TestParseFailures(t *testing.T) {
	known, err := parseFailures("One cause\non two lines.\n\ta[1]\n  b.*\n\nAnother.\n\tc\n")
	check(t, err)
	for name, want := range map[string]string{
		"a[1]": "One cause on two lines.", "b.x": "One cause on two lines.", "c": "Another.",
		"a1": "", "bx": "", "cc": "",
	} {
		got := ""
		if i := slices.IndexFunc(known, func(k knownFailure) bool { return k.pattern.MatchString(name) }); i >= 0 {
			got = known[i].cause
		}
		if got != want {
			t.Errorf("the cause of %s is %q, want %q", name, got, want)
		}
	}
	if _, err := parseFailures("\ta\n"); err == nil {
		t.Error("a failure without a cause is accepted")
	}
}
