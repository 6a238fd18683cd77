// Package layers enforces which packages may import each other. docs/design/architecture.md describes the order.
package layers

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/cairndb/cairn/"

// layers lists the folders from the lowest to the highest, with one layer on each line. The production code of a folder
// may import only its own packages and those of the folders before it. "sql" stands for that one package.
var layers = [][]string{
	{"raftstore", "kv", "txn"},
	{"sql/pgerror", "sql/types", "sql/parser"},
	{"sql/catalog", "sql/table", "sql/system"},
	{"sql/planner", "sql/exec"},
	{"sql/settings", "sql/bulkio", "sql/jobs", "sql/stream"},
	{"sql/schemachange"},
	{"sql/gateway", "sql/feature"},
	{"sql/vacuum", "sql/session", "sql/routine", "sql/utility", "sql/host"},
	{"sql/extension", "sql/mysql"},
	{"sql", "pgwire"},
	{"docs", "cmd", "test"},
}

// vocabulary lists the packages that raftstore imports from the folder above it. They define the keys, timestamps and
// messages that both layers exchange, and the switches of the tests. They import only each other.
var vocabulary = []string{
	"kv/budget", "kv/faultinject", "kv/hlc", "kv/invariants", "kv/keys", "kv/kvpb", "kv/multicore", "kv/wire",
}

// registry is the list of features. It is the only package that imports features from outside, whatever their layer.
const registry = "sql/feature/builtin"

func TestImportOrder(t *testing.T) {
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, module+"...").Output()
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(out), module+registry+" ") {
		t.Fatalf("go list did not find %s", registry)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		name := strings.TrimPrefix(fields[0], module)
		if rank(name) < 0 {
			t.Errorf("%s is in no layer: add its folder to this test and to docs/design/architecture.md", name)
			continue
		}
		for _, path := range fields[1:] {
			dependency, ours := strings.CutPrefix(path, module)
			if reason := objection(name, dependency); ours && reason != "" {
				t.Errorf("%s imports %s, but %s", name, dependency, reason)
			}
		}
	}
}

func TestRules(t *testing.T) {
	for _, c := range []struct {
		importer, dependency string
		allowed              bool
	}{
		{"sql/table/rowenc", "sql/catalog", true},
		{"sql/catalog/lock", "sql/table/rowenc", false},
		{"sql/session/monitor", "sql", false},
		{"raftstore", "kv/hlc", true},
		{"raftstore", "kv", false},
		{"kv/hlc", "raftstore", false},
		{"sql/exec", "kv/server", false},
		{"sql", "sql/feature", true},
		{"sql", "sql/feature/backup", false},
		{"sql", "sql/mysql", false},
		{"sql/feature", "sql/feature/backup", false},
		{"sql/feature/backup", "sql/feature/changefeed", true},
		{"sql/feature/builtin", "sql/extension/postgis", true},
		{"cmd/node", "sql/feature/backup", true},
		{"cmd/node", "sql/extension/postgis", false},
	} {
		if reason := objection(c.importer, c.dependency); (reason == "") != c.allowed {
			t.Errorf("the objection to %s importing %s is %q", c.importer, c.dependency, reason)
		}
	}
}

// objection returns the reason why a package may not import another, or "" if it may.
func objection(importer, dependency string) string {
	switch {
	case importer == registry, folderOf(importer) == "test", slices.Contains(vocabulary, dependency):
		return ""
	case slices.Contains(vocabulary, importer):
		return "the vocabulary may import only itself"
	case rank(dependency) > rank(importer):
		return "that folder lies in a higher layer"
	case isRemovable(dependency) && !isRemovable(importer):
		return "only " + registry + " may name an extension or a dialect"
	case isFeature(dependency) && !isFeature(importer) && folderOf(importer) != "cmd":
		return "the core may not import a feature"
	case isStorage(dependency) && rank(importer) > rank("kv") && folderOf(importer) != "cmd":
		return "requests must reach the storage through the router"
	}
	return ""
}

// folderOf returns the top-level folder of a package or, below sql, its folder there.
func folderOf(name string) string {
	elements := strings.Split(name, "/")
	if elements[0] == "sql" && len(elements) > 1 {
		return "sql/" + elements[1]
	}
	return elements[0]
}

// rank returns the position of a package's folder in layers, or -1.
func rank(name string) int { return slices.Index(slices.Concat(layers...), folderOf(name)) }

// isRemovable reports whether a package belongs to a folder that can be deleted together with its line in the registry.
func isRemovable(name string) bool {
	return folderOf(name) == "sql/extension" || folderOf(name) == "sql/mysql"
}

// isFeature also includes the features that cmd knows, because they have commands, flags or metrics.
func isFeature(name string) bool { return isRemovable(name) || strings.HasPrefix(name, "sql/feature/") }

func isStorage(name string) bool { return folderOf(name) == "raftstore" || name == "kv/server" }
