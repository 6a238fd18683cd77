// Package layers enforces which packages may import each other.
package layers

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"path"
	"strings"
	"testing"
)

const module = "github.com/cairndb/cairn/"

// vocabulary lists the leaf packages that any package may import.
var vocabulary = []string{
	"kv/budget",
	"kv/hlc", "kv/keys", "kv/kvpb", "kv/faultinject", "kv/invariants", "kv/version", "kv/wire", "sql/types/boolean",
	"sql/types/ctype", "sql/types/limit", "sql/types/pgdata",
}

// allowed lists the packages that each package may import in production code, in addition to vocabulary. A trailing
// /... matches all subpackages. docs/design/architecture.md describes the layers.
var allowed = map[string][]string{
	"cmd/...": {
		"cmd/...", "docs/examples", "kv/...", "pgwire/...", "raftstore/...", "sql/...", "txn",
	},
	"docs/examples/...": {"pgwire/retry"},
	"pgwire":            {"pgwire/hba", "pgwire/identity", "sql/..."},
	"pgwire/hba":        {"pgwire/identity"},
	"pgwire/identity":   {},
	"pgwire/retry":      {},
	"sql":               {"sql/...", "txn"},
	"sql/catalog/...": {
		"sql/catalog/...", "sql/parser/...", "sql/pgerror", "sql/table/access", "sql/table/partition",
		"sql/table/rowenc", "sql/types/...", "txn",
	},
	"sql/catalog/extension":  {"sql/pgerror", "sql/types", "sql/types/charset"},
	"sql/catalog/placement":  {"kv/allocator", "sql/catalog", "sql/pgerror"},
	"sql/catalog/statistics": {"sql/types"},
	"sql/exec": {
		"sql/catalog", "sql/exec/scancache", "sql/parser", "sql/pgerror", "sql/planner/plan", "sql/table/access",
		"sql/planner/incremental", "sql/table/partition", "sql/table/rowenc", "sql/types", "sql/types/vector", "txn",
	},
	"sql/exec/scancache": {"sql/catalog", "sql/table/rowenc", "sql/types", "sql/types/vector"},
	"sql/feature": {
		"kv/eventlog", "sql/catalog", "sql/system/systemtable", "sql/exec", "sql/jobs", "sql/parser", "sql/pgerror",
		"sql/planner/bind", "sql/planner/plan", "sql/schemachange", "sql/gateway/admission", "sql/bulkio/copyio",
		"sql/gateway/peer", "sql/stream/rowfeed", "sql/stream/timeline", "sql/types", "txn",
	},
	"sql/feature/branches": {
		"sql/catalog", "sql/system/systemtable", "sql/feature", "sql/pgerror", "sql/schemachange", "sql/parser/asof",
		"sql/types",
	},
	"sql/feature/builtin": {"sql/feature/...", "sql/jobs/...", "sql/session/monitor", "sql/stream/..."},
	"sql/feature/cairnviews": {
		"sql/catalog", "sql/system/systemtable", "sql/feature", "sql/jobs", "sql/feature/transfer", "sql/table/rowenc",
		"sql/pgerror", "sql/gateway/peer", "sql/types", "txn",
	},
	"sql/feature/extensions": {"sql/catalog/...", "sql/feature", "sql/parser/postgres", "sql/pgerror", "sql/types"},
	"sql/feature/flashback": {
		"sql/catalog", "sql/system/systemtable", "sql/feature", "sql/pgerror", "sql/schemachange", "sql/parser/asof",
		"sql/types", "sql/types/functions",
	},
	"sql/feature/freespace": {
		"sql/system/systemtable", "sql/feature", "sql/jobs", "sql/pgerror", "sql/schemachange", "sql/types",
	},
	"sql/feature/inspect": {
		"sql/catalog", "sql/feature", "sql/pgerror", "sql/gateway/peer", "sql/table/rowenc", "sql/types", "txn",
	},
	"sql/session/plans": {
		"sql/catalog", "sql/system/systemtable", "sql/feature", "sql/jobs", "sql/parser/postgres", "sql/pgerror",
		"sql/planner/hint", "sql/gateway/peer", "sql/gateway/querystats", "sql/types", "txn",
	},
	"sql/feature/subscriptions": {
		"sql/catalog", "sql/system/systemtable", "sql/feature", "sql/parser", "sql/bulkio/copyio", "sql/gateway/peer",
		"sql/stream/subscription", "sql/types", "txn",
	},
	"sql/jobs": {"sql/pgerror", "txn"},
	"sql/vacuum/analyze": {
		"sql/catalog", "sql/catalog/statistics", "sql/jobs", "sql/table/rowenc", "sql/types", "txn",
	},
	"sql/feature/backup": {
		"kv/retention", "sql/catalog", "sql/system/systemtable", "sql/exec", "sql/feature", "sql/jobs",
		"sql/feature/backup/archive", "sql/bulkio/objectstore", "sql/pgerror", "sql/schemachange", "sql/parser/asof",
		"sql/feature/changefeed", "sql/stream/timeline", "sql/types", "txn",
	},
	"sql/feature/backup/archive": {"sql/bulkio/objectstore", "sql/pgerror", "sql/stream/timeline"},
	"sql/feature/consistency": {
		"sql/catalog", "sql/exec", "sql/feature", "sql/pgerror", "sql/planner/bind", "sql/planner/plan",
		"sql/table/access", "sql/table/rowenc", "sql/types", "txn",
	},
	"sql/jobs/cron": {
		"sql/catalog", "sql/system/systemtable", "sql/feature", "sql/jobs", "sql/pgerror", "sql/planner/bind",
		"sql/settings", "sql/types", "txn",
	},
	"sql/bulkio/objectstore": {"sql/pgerror"},
	"sql/bulkio/parquetio":   {"sql/catalog", "sql/pgerror", "sql/types", "sql/types/vector"},
	"sql/feature/transfer": {
		"kv/retention", "sql/catalog", "sql/feature", "sql/jobs", "sql/bulkio/objectstore", "sql/bulkio/parquetio",
		"sql/parser", "sql/pgerror", "sql/schemachange", "sql/bulkio/copyio", "sql/table/rowenc", "sql/types",
		"sql/types/vector", "txn",
	},
	"sql/feature/ttl": {
		"sql/catalog", "sql/system/systemtable", "sql/exec", "sql/feature", "sql/jobs", "sql/pgerror",
		"sql/schemachange", "sql/types", "txn",
	},
	"sql/vacuum": {
		"sql/catalog", "sql/exec", "sql/feature", "sql/jobs", "sql/vacuum/analyze", "sql/parser", "sql/pgerror",
		"sql/planner/bind", "sql/planner/plan", "sql/schemachange", "sql/table/access", "sql/types", "txn",
	},
	"sql/parser/...": {"sql/parser", "sql/parser/postgres/...", "sql/pgerror", "sql/types/..."},
	"sql/pgerror":    {},
	"sql/planner": {
		"sql/catalog", "sql/parser", "sql/pgerror", "sql/planner/bind", "sql/planner/opt", "sql/planner/plan",
		"sql/planner/incremental",
	},
	"sql/planner/advisor": {
		"sql/catalog", "sql/parser", "sql/pgerror", "sql/planner", "sql/planner/bind", "sql/planner/explain",
		"sql/planner/plan", "sql/table/access", "sql/types",
	},
	"sql/planner/bind": {
		"sql/planner/hint",
		"sql/catalog", "sql/parser", "sql/pgerror", "sql/planner/plan", "sql/planner/incremental", "sql/table/rowenc",
		"sql/types/...",
	},
	"sql/planner/explain": {"sql/catalog", "sql/planner/bind", "sql/planner/plan", "sql/types"},
	"sql/planner/hint":    {},
	"sql/planner/opt": {
		"sql/planner/hint",
		"sql/catalog", "sql/catalog/statistics", "sql/pgerror", "sql/planner/plan", "sql/table/access", "sql/types/...",
	},
	"sql/planner/plan": {
		"sql/planner/hint",
		"sql/catalog", "sql/parser", "sql/pgerror", "sql/table/partition", "sql/table/rowenc", "sql/types",
	},
	"sql/planner/plannertest": {
		"sql/catalog", "sql/catalog/statistics", "sql/parser/...", "sql/pgerror", "sql/planner", "sql/planner/bind",
		"sql/planner/explain", "sql/planner/plan", "sql/types/...",
	},
	"sql/plpgsql": {"sql/parser/...", "sql/pgerror", "sql/planner/bind", "sql/types"},
	"sql/schemachange": {
		"kv/retention", "sql/catalog/...", "sql/exec", "sql/jobs", "sql/parser/...", "sql/pgerror", "sql/planner",
		"sql/planner/bind", "sql/planner/plan", "sql/stream/subscription", "sql/table/access",
		"sql/planner/incremental", "sql/table/partition", "sql/table/rowenc", "sql/types/...", "txn",
	},
	"sql/gateway/admission":  {"kv"},
	"sql/parser/asof":        {"sql/pgerror", "sql/types"},
	"sql/gateway/audit":      {"sql/pgerror"},
	"sql/gateway/rolebudget": {"sql/catalog", "sql/exec", "sql/settings"},
	"sql/bulkio/copyio": {
		"sql/catalog", "sql/parser", "sql/pgerror", "sql/settings", "sql/types", "sql/types/charset",
		"sql/types/vector",
	},
	"sql/session/introspect": {
		"sql/catalog/...", "sql/parser/...", "sql/pgerror", "sql/planner/bind", "sql/planner/plan", "sql/table/access",
		"sql/table/partition", "sql/types", "sql/types/textsearch",
	},
	"sql/session/monitor": {
		"sql/gateway/rolebudget",
		"sql/catalog", "sql/system/systemtable", "sql/feature", "sql/pgerror", "sql/gateway/peer",
		"sql/gateway/querystats", "sql/table/rowenc", "sql/types",
	},
	"sql/gateway/backstop": {"sql/jobs", "sql/types/limit"},
	"sql/gateway/outcome":  {"sql/pgerror", "txn"},
	"sql/gateway/peer": {
		"sql/gateway/rolebudget",
		"sql/catalog", "sql/exec", "sql/gateway/querystats", "sql/stream/notify", "txn",
	},
	"sql/gateway/querystats": {},
	"sql/settings": {
		"sql/catalog", "sql/parser", "sql/pgerror", "sql/planner/plan", "sql/types", "sql/types/charset",
	},
	"sql/feature/changefeed": {
		"kv/retention", "sql/catalog", "sql/system/systemtable", "sql/exec", "sql/feature", "sql/jobs",
		"sql/bulkio/objectstore", "sql/bulkio/parquetio", "sql/pgerror", "sql/planner/bind", "sql/schemachange",
		"sql/parser/asof", "sql/stream/rowfeed", "sql/stream/timeline", "sql/table/rowenc", "sql/types",
		"sql/types/functions", "sql/types/vector", "txn",
	},
	"sql/stream/notify": {"sql/pgerror", "sql/types", "txn"},
	"sql/session/replication": {
		"kv/retention", "sql/catalog", "sql/system/systemtable", "sql/feature", "sql/jobs", "sql/pgerror",
		"sql/stream/rowfeed", "sql/stream/timeline", "sql/table/rowenc", "sql/types", "txn",
	},
	"sql/stream/rowfeed": {
		"kv/retention", "sql/catalog", "sql/exec", "sql/parser", "sql/pgerror", "sql/planner/bind", "sql/planner/plan",
		"sql/table/rowenc", "sql/types", "txn", "txn/rangefeed",
	},
	"sql/stream/subscription": {
		"sql/catalog", "sql/system/systemtable", "sql/jobs", "sql/parser", "sql/pgerror", "sql/planner/bind",
		"sql/stream/timeline", "sql/table/partition", "sql/table/rowenc", "sql/types", "txn",
	},
	"sql/stream/timeline": {"txn"},
	"sql/table/access": {
		"sql/catalog", "sql/pgerror", "sql/table/rowenc", "sql/types", "sql/types/extension/...", "sql/types/geometry",
		"sql/types/regex", "sql/types/textsearch",
	},
	"sql/planner/incremental": {
		"sql/catalog", "sql/pgerror", "sql/planner/plan", "sql/table/rowenc", "sql/types",
	},
	"sql/table/largeobject": {"sql/catalog", "txn"},
	"sql/table/partition":   {"sql/catalog", "sql/pgerror", "sql/table/rowenc", "sql/types/..."},
	"sql/table/rowenc": {
		"sql/catalog", "sql/pgerror", "sql/types", "sql/types/extension/ltree", "sql/types/sortkey",
		"sql/types/vector", "txn",
	},
	"sql/types/...": {
		"sql/pgerror", "sql/types", "sql/types/charset", "sql/types/extension/...", "sql/types/geometry",
		"sql/types/pghash", "sql/types/regex", "sql/types/sortkey", "sql/types/textsearch", "sql/types/xml",
	},
	"sql/types/boolean":               {"sql/pgerror"},
	"sql/types/charset":               {"sql/pgerror"},
	"sql/types/extension/...":         {"sql/pgerror", "sql/types/extension/boolquery"},
	"sql/types/extension/spatial/...": {"sql/pgerror", "sql/types/extension/spatial"},
	"sql/types/geometry":              {"sql/pgerror"},
	"sql/types/limit":                 {"sql/pgerror"},
	"sql/types/ctype":                 {},
	"sql/types/pgdata":                {},
	"sql/types/postgis": {
		"sql/pgerror", "sql/types", "sql/types/extension/spatial/...", "sql/types/functions", "sql/types/geometry",
	},
	"sql/types/regex":      {"sql/pgerror"},
	"sql/types/sortkey":    {},
	"sql/types/textsearch": {"sql/pgerror"},
	"sql/types/vector":     {"sql/types"},
	"sql/types/xml":        {"sql/pgerror"},
	"txn":                  {"kv"},
	"txn/rangefeed":        {"kv/mvcc", "txn"},
	"kv":                   {},
	"kv/allocator/...":     {"kv/allocator"},
	"kv/budget":            {},
	"kv/cluster":           {"kv", "kv/timekeeper", "raftstore"},
	"kv/concurrency":       {},
	"kv/eventlog":          {"kv"},
	"kv/faultinject":       {},
	"kv/hlc":               {},
	"kv/timekeeper":        {},
	"kv/invariants":        {},
	"kv/keys":              {},
	"kv/kvpb":              {},
	"kv/mvcc":              {"raftstore/engine"},
	"kv/retention":         {"kv"},
	"kv/rpc":               {"kv", "raftstore"},
	"kv/server": {
		"kv", "kv/allocator", "kv/cluster", "kv/concurrency", "kv/mvcc", "kv/retention", "raftstore/...",
	},
	"kv/version":           {},
	"kv/wire/...":          {},
	"raftstore":            {"raftstore/closedts", "raftstore/engine", "raftstore/liveness"},
	"raftstore/closedts":   {},
	"raftstore/encryption": {"raftstore/engine"},
	"raftstore/engine":     {},
	"raftstore/liveness":   {"raftstore/engine"},
	"test/...": {
		"cmd/...", "kv/...", "pgwire/...", "raftstore/...", "sql/...", "test/...", "txn",
	},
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

// ruleOf returns the rule for a package itself, or else that of the nearest folder that has one for its subpackages.
func ruleOf(name string) ([]string, bool) {
	rule, ok := allowed[name]
	for folder := name; !ok && folder != "."; folder = path.Dir(folder) {
		rule, ok = allowed[folder+"/..."]
	}
	return rule, ok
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
