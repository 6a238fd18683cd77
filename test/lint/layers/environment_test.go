package layers

import (
	"os/exec"
	"strings"
	"testing"
)

// TestClientsIgnoreTheEnvironment requires package cleanenv in each test binary that links pgconn, which reads
// variables such as PGOPTIONS. It follows the imports itself, because go list -test is much slower.
func TestClientsIgnoreTheEnvironment(t *testing.T) {
	const pgconn, cleanenv = "github.com/jackc/pgx/v5/pgconn", module + "test/harness/cleanenv"
	const format = `{{.ImportPath}}:{{join .Imports " "}}:{{join .TestImports " "}} {{join .XTestImports " "}}`
	for _, tags := range []string{"-tags=", "-tags=integration"} {
		out, err := exec.Command("go", "list", tags, "-deps", "-f", format, module+"...").Output()
		if err != nil {
			t.Fatal(err)
		}
		imports, testImports := map[string][]string{}, map[string][]string{}
		for line := range strings.Lines(string(out)) {
			fields := strings.Split(line, ":")
			imports[fields[0]], testImports[fields[0]] = strings.Fields(fields[1]), strings.Fields(fields[2])
		}
		if len(imports[pgconn]) == 0 {
			t.Fatalf("go list did not find %s", pgconn)
		}
		for name, direct := range testImports {
			if !strings.HasPrefix(name, module) || len(direct) == 0 {
				continue
			}
			linked := reachable(imports, append(direct, name))
			if linked[pgconn] && !linked[cleanenv] {
				t.Errorf("with %s, the tests of %s link pgconn, so they must import %s", tags, name, cleanenv)
			}
		}
	}
}

// reachable returns the packages in queue and all that they depend on.
func reachable(imports map[string][]string, queue []string) map[string]bool {
	found := map[string]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		if !found[queue[0]] {
			found[queue[0]] = true
			queue = append(queue, imports[queue[0]]...)
		}
	}
	return found
}
