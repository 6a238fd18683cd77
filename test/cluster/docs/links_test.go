//go:build integration

package docs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	fencedBlock = regexp.MustCompile("(?s)```.*?```")
	link        = regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)
	heading     = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation = regexp.MustCompile(`[^\pL\pN _-]`)
	// reference matches the label of a link whose target is defined elsewhere on the page, such as [text][pg-notify].
	reference = regexp.MustCompile(`\]\[([a-z][a-z-]+)\]`)
	// sourcePath matches a path in backticks, such as `sql/planner/opt` or `sql/exec/spill_*.go`.
	sourcePath = regexp.MustCompile("`((?:cmd|sql|kv|txn|raftstore|pgwire|docs|test)/[\\w./*-]+)`")
)

// prose returns the text of a page without its code blocks.
func prose(t *testing.T, page string) string {
	t.Helper()
	content, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return fencedBlock.ReplaceAllString(string(content), "")
}

// anchors returns the link fragments that GitHub generates for the headings of a page.
func anchors(t *testing.T, page string) []string {
	var all []string
	for _, m := range heading.FindAllStringSubmatch(prose(t, page), -1) {
		all = append(all, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return all
}

// TestLinks checks that every relative link has a target, and that every page is linked from another one.
func TestLinks(t *testing.T) {
	linked := map[string]bool{filepath.Join(root, "README.md"): true}
	for _, page := range pages(t) {
		for _, m := range link.FindAllStringSubmatch(prose(t, page), -1) {
			target := page
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(page), m[1])
				linked[target] = true
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to a missing file: %v", page, err)
			} else if m[2] != "" && !slices.Contains(anchors(t, target), m[2]) {
				t.Errorf("%s links to the missing section %q of %s", page, m[2], target)
			}
		}
	}
	for _, page := range pages(t) {
		if !linked[page] {
			t.Errorf("no page links to %s", page)
		}
	}
}

// TestReferences checks that every label of a link is defined.
func TestReferences(t *testing.T) {
	for _, page := range pages(t) {
		text := prose(t, page)
		for _, m := range reference.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(text, "\n["+m[1]+"]: ") {
				t.Errorf("%s does not define the link %q", page, m[1])
			}
		}
	}
}

// TestSourcePaths checks that the files and packages that the pages name exist.
func TestSourcePaths(t *testing.T) {
	for _, page := range pages(t) {
		for _, m := range sourcePath.FindAllStringSubmatch(prose(t, page), -1) {
			if found, err := filepath.Glob(filepath.Join(root, m[1])); err != nil || len(found) == 0 {
				t.Errorf("%s names %s, which does not exist", page, m[1])
			}
		}
	}
}
