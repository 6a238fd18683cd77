// Package layers enforces which packages may import each other.
package layers

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"strings"
	"testing"
)

const module = "github.com/cairndb/cairn/"

// vocabulary lists the leaf packages that any package may import.
var vocabulary = []string{
	"kv/hlc", "kv/keys", "kv/kvpb", "kv/faultinject", "kv/invariants", "kv/version", "kv/wire", "sql/limit",
}

// allowed lists the packages that each package may import in production code, in addition to vocabulary. A trailing
// /... matches all subpackages. docs/design/architecture.md describes the layers.
var allowed = map[string][]string{
	"cmd/...": {
		"cmd/...", "docs/examples", "pgwire/...", "sql/...", "txn", "pgwire/retry", "kv/...", "raftstore/...",
	},
	"docs/examples/...": {"pgwire/retry"},
	"pgwire":            {"pgwire/hba", "sql/..."},
	"pgwire/hba":        {},
	"sql":               {"sql/...", "txn"},
	"sql/settings":      {"sql/catalog", "sql/charset", "sql/parser", "sql/plan", "sql/types", "sql/pgerror"},
	"sql/copyio": {"sql/catalog", "sql/charset", "sql/parser", "sql/settings", "sql/vector", "sql/types",
		"sql/pgerror"},
	"sql/introspect": {
		"sql/access", "sql/bind", "sql/catalog/...", "sql/parser/...", "sql/partition", "sql/plan", "sql/types",
		"sql/pgerror", "sql/textsearch",
	},
	"sql/plpgsql":     {"sql/bind", "sql/parser/...", "sql/types", "sql/pgerror"},
	"sql/placement":   {"sql/catalog", "sql/pgerror", "kv/allocator"},
	"sql/largeobject": {"sql/catalog", "txn"},
	"sql/notify":      {"sql/types", "sql/pgerror", "txn"},
	"sql/jobs":        {"sql/pgerror", "txn"},
	"sql/schemachange": {
		"sql/access", "sql/analyze", "sql/catalog/...", "sql/rowenc", "sql/parser/...", "sql/jobs", "sql/bind",
		"sql/plan",
		"sql/planner", "sql/exec", "sql/partition", "sql/types/...", "sql/pgerror", "txn",
		"sql/textsearch", "sql/admission", "sql/placement", "sql/subscription", "sql/incremental",
	},
	"sql/subscription": {
		"sql/bind", "sql/catalog", "sql/jobs", "sql/partition", "sql/pgerror", "sql/rowenc", "sql/types", "txn",
	},
	"sql/rowfeed": {
		"sql/bind", "sql/catalog", "sql/exec", "sql/parser", "sql/pgerror", "sql/plan", "sql/rowenc", "sql/types",
		"txn", "txn/rangefeed", "kv/retention",
	},
	"sql/changefeed": {
		"sql/catalog", "sql/exec", "sql/jobs", "sql/objectstore", "sql/parquetio", "sql/pgerror", "sql/rowenc",
		"sql/rowfeed", "sql/types/...", "sql/vector", "txn", "kv/retention",
	},
	"sql/replication": {"sql/catalog", "sql/pgerror", "sql/rowenc", "sql/rowfeed", "sql/types", "txn",
		"kv/retention"},
	"txn/rangefeed":      {"txn", "kv/mvcc"},
	"sql/objectstore":    {"sql/pgerror"},
	"sql/backup/archive": {"sql/objectstore", "sql/pgerror"},
	"sql/backup": {
		"sql/backup/archive", "sql/catalog", "sql/exec", "sql/jobs", "sql/objectstore", "sql/pgerror",
		"sql/schemachange", "sql/types", "txn", "kv/retention",
	},
	"sql/parquetio": {"sql/catalog", "sql/pgerror", "sql/types", "sql/vector"},
	"sql/transfer": {
		"sql/catalog", "sql/copyio", "sql/exec", "sql/jobs", "sql/objectstore", "sql/parquetio", "sql/parser",
		"sql/pgerror", "sql/plan", "sql/rowenc", "sql/schemachange", "sql/types", "sql/vector", "txn", "kv/retention",
	},
	"sql/consistency": {
		"sql/access", "sql/catalog", "sql/exec", "sql/bind", "sql/plan", "sql/pgerror", "sql/rowenc", "sql/types",
		"txn",
	},
	"sql/ttl":     {"sql/catalog", "sql/exec", "sql/jobs", "sql/pgerror", "sql/types", "txn"},
	"sql/analyze": {"sql/catalog", "sql/jobs", "sql/rowenc", "sql/statistics", "sql/types", "txn"},
	"sql/exec": {"sql/access", "sql/partition", "sql/plan", "sql/rowenc", "sql/catalog", "sql/vector", "sql/types",
		"sql/pgerror", "sql/parser", "sql/scancache", "sql/incremental", "txn"},
	"sql/incremental": {"sql/catalog", "sql/plan", "sql/rowenc", "sql/types", "sql/pgerror"},
	"sql/scancache":   {"sql/catalog", "sql/rowenc", "sql/types", "sql/vector"},
	"sql/statistics":  {"sql/types"},
	"sql/planner": {
		"sql/bind", "sql/opt", "sql/plan", "sql/catalog", "sql/incremental", "sql/parser", "sql/pgerror",
	},
	"sql/planner/plannertest": {
		"sql/planner", "sql/bind", "sql/explain", "sql/plan", "sql/catalog", "sql/statistics", "sql/parser/...",
		"sql/types/...", "sql/pgerror",
	},
	"sql/explain": {"sql/bind", "sql/plan", "sql/catalog", "sql/types"},
	"sql/bind": {
		"sql/plan", "sql/catalog", "sql/incremental", "sql/parser", "sql/rowenc", "sql/types/...", "sql/pgerror",
	},
	"sql/opt":       {"sql/access", "sql/plan", "sql/catalog", "sql/statistics", "sql/types/...", "sql/pgerror"},
	"sql/partition": {"sql/catalog", "sql/rowenc", "sql/types/...", "sql/pgerror"},
	"sql/plan":      {"sql/partition", "sql/rowenc", "sql/catalog", "sql/parser", "sql/types", "sql/pgerror"},
	"sql/catalog/...": {
		"sql/charset",
		"sql/access", "sql/catalog/...", "sql/statistics", "sql/rowenc", "sql/partition", "sql/parser/...",
		"sql/textsearch", "sql/types/...",
		"sql/pgerror", "sql/vector", "txn",
	},
	"sql/access": {
		"sql/catalog", "sql/rowenc", "sql/types", "sql/extension/...", "sql/geometry", "sql/regularexpression",
		"sql/textsearch", "sql/pgerror",
	},
	"sql/rowenc":     {"sql/catalog", "sql/vector", "sql/types", "sql/pgerror"},
	"sql/vector":     {"sql/types"},
	"sql/parser/...": {"sql/parser", "sql/parser/postgres", "sql/types/...", "sql/xml", "sql/pgerror"},
	"sql/types/...": {
		"sql/types", "sql/geometry", "sql/regularexpression", "sql/textsearch", "sql/xml", "sql/pgerror",
		"sql/extension/...", "sql/types/pghash", "sql/charset",
	},
	"sql/extension/...":     {"sql/extension/boolquery", "sql/pgerror"},
	"sql/xml":               {"sql/pgerror"},
	"sql/regularexpression": {"sql/pgerror"},
	"sql/geometry":          {"sql/pgerror"},
	"sql/textsearch":        {"sql/pgerror"},
	"sql/charset":           {"sql/pgerror"},
	"sql/querystats":        {},
	"sql/admission":         {},
	"sql/advisor":           {"sql/access", "sql/catalog", "sql/plan", "sql/types"},
	"sql/limit":             {"sql/pgerror"},
	"sql/pgerror":           {},
	"txn":                   {"kv"},
	"pgwire/retry":          {},
	"kv":                    {},
	"kv/server": {"kv", "kv/allocator", "kv/cluster", "kv/concurrency", "kv/mvcc", "kv/retention",
		"raftstore/..."},
	"kv/retention":         {"kv"},
	"kv/concurrency":       {},
	"kv/mvcc":              {"raftstore/engine"},
	"kv/rpc":               {"kv", "raftstore"},
	"kv/cluster":           {"kv", "raftstore"},
	"kv/allocator/...":     {"kv/allocator"},
	"raftstore":            {"raftstore/closedts", "raftstore/engine", "raftstore/liveness"},
	"raftstore/closedts":   {},
	"raftstore/encryption": {"raftstore/engine"},
	"raftstore/engine":     {},
	"raftstore/liveness":   {"raftstore/engine"},
	"kv/hlc":               {},
	"kv/keys":              {},
	"kv/kvpb":              {},
	"kv/faultinject":       {},
	"kv/invariants":        {},
	"kv/wire/...":          {},
	"kv/version":           {},
	"test/...":             {"cmd/...", "test/...", "pgwire", "sql/...", "txn", "kv/...", "raftstore/..."},
}

func TestImportOrder(t *testing.T) {
	out, err := exec.Command("go", "list", "-json=ImportPath,Imports", module+"...").Output()
	if err != nil {
		t.Fatal(err)
	}
	decoder := json.NewDecoder(strings.NewReader(string(out)))
	seen := 0
	for {
		var p struct {
			ImportPath string
			Imports    []string
		}
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		seen++
		name := strings.TrimPrefix(p.ImportPath, module)
		rule, ok := ruleOf(name)
		if !ok {
			t.Errorf("%s has no import rule: add it to this test and to docs/design/architecture.md",
				name)
			continue
		}
		for _, i := range p.Imports {
			dependency, ours := strings.CutPrefix(i, module)
			if ours && !matches(vocabulary, dependency) && !matches(rule, dependency) {
				t.Errorf("%s imports %s, which its layer may not", name, dependency)
			}
		}
	}
	if seen < 5 {
		t.Fatalf("go list found only %d packages", seen)
	}
}

func ruleOf(name string) ([]string, bool) {
	if rule, ok := allowed[name]; ok {
		return rule, true
	}
	for pattern, rule := range allowed {
		if prefix, tree := strings.CutSuffix(pattern, "/..."); tree &&
			(name == prefix || strings.HasPrefix(name, prefix+"/")) {
			return rule, true
		}
	}
	return nil, false
}

func matches(patterns []string, name string) bool {
	for _, p := range patterns {
		prefix, tree := strings.CutSuffix(p, "/...")
		if name == prefix || tree && strings.HasPrefix(name, prefix+"/") {
			return true
		}
	}
	return false
}
