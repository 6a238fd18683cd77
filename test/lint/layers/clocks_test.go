package layers

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// clockRules lists the ways to confuse the three times of docs/design/clocks.md.
var clockRules = []struct {
	pattern *regexp.Regexp
	advice  string
	except  []string
}{
	{
		regexp.MustCompile(`time\.Now\(\)\.(Unix|UTC|Format|Truncate|Add\(-)|TimestampOf\(time\.Now`),
		"one node's system clock can be wrong; use hlc.Clock",
		[]string{
			"kv/hlc/clock.go", "sql/types/context.go",
			// Nothing depends on these being right.
			"sql/exec/scancache/segment.go", "sql/gateway/querystats/contention.go", "sql/table/rowenc/large.go",
			"sql/extension/pgcrypto/pgp_message.go",
		},
	},
	{
		regexp.MustCompile(`(TimeOrNull|TimestampOf)\([\w.()]+\.Time\(\)\)`),
		"a timestamp can be ahead of the time of day; use hlc.Clock.TimeOf", nil,
	},
	{
		regexp.MustCompile(`(?m)^\s*[\w.()]*[cC]lock(\(\))?\.Update\(`), "the clock can refuse a timestamp", nil,
	},
}

func TestClocksAreNotConfused(t *testing.T) {
	root := os.DirFS("../../..")
	for _, layer := range []string{"kv", "raftstore", "sql", "txn"} {
		err := fs.WalkDir(root, layer, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(root, name)
			for _, rule := range clockRules {
				if found := rule.pattern.Find(source); found != nil && !slices.Contains(rule.except, name) {
					t.Errorf("%s has %q, but %s", name, found, rule.advice)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
