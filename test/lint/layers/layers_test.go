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
	"kv/hlc", "kv/keys", "kv/kvpb", "kv/faultinject", "kv/invariants", "kv/version", "kv/wire", "sql/types/limit",
}

// allowed lists the packages that each package may import in production code, in addition to vocabulary. A trailing
// /... matches all subpackages. docs/design/architecture.md describes the layers.
var allowed = map[string][]string{
	"cmd/...": {
		"cmd/...", "docs/examples", "pgwire/...", "sql/...", "txn", "pgwire/retry", "kv/...", "raftstore/...",
	},
	"docs/examples/...":    {"pgwire/retry"},
	"pgwire":               {"pgwire/hba", "sql/..."},
	"pgwire/hba":           {},
	"sql":                  {"sql/...", "txn"},
	"sql/session/settings": {"sql/catalog", "sql/types/charset", "sql/parser", "sql/planner/plan", "sql/types", "sql/pgerror"},
	"sql/session/copyio": {"sql/catalog", "sql/types/charset", "sql/parser", "sql/session/settings", "sql/types/vector", "sql/types",
		"sql/pgerror"},
	"sql/session/introspect": {
		"sql/table/access", "sql/planner/bind", "sql/catalog/...", "sql/parser/...", "sql/table/partition", "sql/planner/plan", "sql/types",
		"sql/pgerror", "sql/types/textsearch",
	},
	"sql/plpgsql":           {"sql/planner/bind", "sql/parser/...", "sql/types", "sql/pgerror"},
	"sql/catalog/placement": {"sql/catalog", "sql/pgerror", "kv/allocator"},
	"sql/table/largeobject": {"sql/catalog", "txn"},
	"sql/stream/notify":     {"sql/types", "sql/pgerror", "txn"},
	"sql/jobs":              {"sql/pgerror", "txn"},
	"sql/schemachange": {
		"sql/table/access", "sql/jobs/analyze", "sql/catalog/...", "sql/table/rowenc", "sql/parser/...", "sql/jobs", "sql/planner/bind",
		"sql/planner/plan",
		"sql/planner", "sql/exec", "sql/table/partition", "sql/types/...", "sql/pgerror", "txn",
		"sql/types/textsearch", "sql/session/admission", "sql/catalog/placement", "sql/stream/subscription", "sql/table/incremental",
	},
	"sql/stream/subscription": {
		"sql/planner/bind", "sql/catalog", "sql/jobs", "sql/table/partition", "sql/pgerror", "sql/table/rowenc", "sql/types", "txn",
	},
	"sql/stream/rowfeed": {
		"sql/planner/bind", "sql/catalog", "sql/exec", "sql/parser", "sql/pgerror", "sql/planner/plan", "sql/table/rowenc", "sql/types",
		"txn", "txn/rangefeed", "kv/retention",
	},
	"sql/stream/changefeed": {
		"sql/catalog", "sql/exec", "sql/jobs", "sql/jobs/objectstore", "sql/jobs/parquetio", "sql/pgerror", "sql/table/rowenc",
		"sql/stream/rowfeed", "sql/types/...", "sql/types/vector", "txn", "kv/retention",
	},
	"sql/stream/replication": {"sql/catalog", "sql/pgerror", "sql/table/rowenc", "sql/stream/rowfeed", "sql/types", "txn",
		"kv/retention"},
	"txn/rangefeed":           {"txn", "kv/mvcc"},
	"sql/jobs/objectstore":    {"sql/pgerror"},
	"sql/jobs/backup/archive": {"sql/jobs/objectstore", "sql/pgerror"},
	"sql/jobs/backup": {
		"sql/jobs/backup/archive", "sql/catalog", "sql/exec", "sql/jobs", "sql/jobs/objectstore", "sql/pgerror",
		"sql/schemachange", "sql/types", "txn", "kv/retention",
	},
	"sql/jobs/parquetio": {"sql/catalog", "sql/pgerror", "sql/types", "sql/types/vector"},
	"sql/jobs/transfer": {
		"sql/catalog", "sql/session/copyio", "sql/exec", "sql/jobs", "sql/jobs/objectstore", "sql/jobs/parquetio", "sql/parser",
		"sql/pgerror", "sql/planner/plan", "sql/table/rowenc", "sql/schemachange", "sql/types", "sql/types/vector", "txn", "kv/retention",
	},
	"sql/jobs/consistency": {
		"sql/table/access", "sql/catalog", "sql/exec", "sql/planner/bind", "sql/planner/plan", "sql/pgerror", "sql/table/rowenc", "sql/types",
		"txn",
	},
	"sql/jobs/ttl":     {"sql/catalog", "sql/exec", "sql/jobs", "sql/pgerror", "sql/types", "txn"},
	"sql/jobs/analyze": {"sql/catalog", "sql/jobs", "sql/table/rowenc", "sql/catalog/statistics", "sql/types", "txn"},
	"sql/exec": {"sql/table/access", "sql/table/partition", "sql/planner/plan", "sql/table/rowenc", "sql/catalog", "sql/types/vector", "sql/types",
		"sql/pgerror", "sql/parser", "sql/exec/scancache", "sql/table/incremental", "txn"},
	"sql/table/incremental":  {"sql/catalog", "sql/planner/plan", "sql/table/rowenc", "sql/types", "sql/pgerror"},
	"sql/exec/scancache":     {"sql/catalog", "sql/table/rowenc", "sql/types", "sql/types/vector"},
	"sql/catalog/statistics": {"sql/types"},
	"sql/planner": {
		"sql/planner/bind", "sql/planner/opt", "sql/planner/plan", "sql/catalog", "sql/table/incremental", "sql/parser", "sql/pgerror",
	},
	"sql/planner/plannertest": {
		"sql/planner", "sql/planner/bind", "sql/planner/explain", "sql/planner/plan", "sql/catalog", "sql/catalog/statistics", "sql/parser/...",
		"sql/types/...", "sql/pgerror",
	},
	"sql/planner/explain": {"sql/planner/bind", "sql/planner/plan", "sql/catalog", "sql/types"},
	"sql/planner/bind": {
		"sql/planner/plan", "sql/catalog", "sql/table/incremental", "sql/parser", "sql/table/rowenc", "sql/types/...", "sql/pgerror",
	},
	"sql/planner/opt":     {"sql/table/access", "sql/planner/plan", "sql/catalog", "sql/catalog/statistics", "sql/types/...", "sql/pgerror"},
	"sql/table/partition": {"sql/catalog", "sql/table/rowenc", "sql/types/...", "sql/pgerror"},
	"sql/planner/plan":    {"sql/table/partition", "sql/table/rowenc", "sql/catalog", "sql/parser", "sql/types", "sql/pgerror"},
	"sql/catalog/...": {
		"sql/types/charset",
		"sql/table/access", "sql/catalog/...", "sql/catalog/statistics", "sql/table/rowenc", "sql/table/partition", "sql/parser/...",
		"sql/types/textsearch", "sql/types/...",
		"sql/pgerror", "sql/types/vector", "txn",
	},
	"sql/table/access": {
		"sql/catalog", "sql/table/rowenc", "sql/types", "sql/types/extension/...", "sql/types/geometry", "sql/types/regex",
		"sql/types/textsearch", "sql/pgerror",
	},
	"sql/table/rowenc": {"sql/catalog", "sql/types/vector", "sql/types", "sql/pgerror"},
	"sql/types/vector": {"sql/types"},
	"sql/parser/...":   {"sql/parser", "sql/parser/postgres", "sql/types/...", "sql/types/xml", "sql/pgerror"},
	"sql/types/...": {
		"sql/types", "sql/types/geometry", "sql/types/regex", "sql/types/textsearch", "sql/types/xml", "sql/pgerror",
		"sql/types/extension/...", "sql/types/pghash", "sql/types/charset",
	},
	"sql/types/extension/...": {"sql/types/extension/boolquery", "sql/pgerror"},
	"sql/types/xml":           {"sql/pgerror"},
	"sql/types/regex":         {"sql/pgerror"},
	"sql/types/geometry":      {"sql/pgerror"},
	"sql/types/textsearch":    {"sql/pgerror"},
	"sql/types/charset":       {"sql/pgerror"},
	"sql/session/querystats":  {},
	"sql/session/admission":   {},
	"sql/planner/advisor":     {"sql/table/access", "sql/catalog", "sql/planner/plan", "sql/types"},
	"sql/types/limit":         {"sql/pgerror"},
	"sql/pgerror":             {},
	"txn":                     {"kv"},
	"pgwire/retry":            {},
	"kv":                      {},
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
