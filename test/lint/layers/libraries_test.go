package layers

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestLibrariesLeaveTheProcessAlone checks that the public packages import nothing that is known to change a program
// when it starts: Cairn's own C code, which can have constructors, and the profiler, which adds HTTP handlers.
func TestLibrariesLeaveTheProcessAlone(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-f", "{{.ImportPath}} {{len .CgoFiles}}",
		module+"test/cairntest", module+"pgwire/retry").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		name, cgoFiles, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name == module+"sql/parser/postgres/cstack" {
			continue // It has no constructor.
		}
		if name == "net/http/pprof" || (strings.HasPrefix(name, module) && cgoFiles != "0") {
			t.Errorf("a public package depends on %s", name)
		}
	}
}

// TestStatementsUseNoCoroutines checks the rule that budget.Pull explains.
func TestStatementsUseNoCoroutines(t *testing.T) {
	root := os.DirFS("../../..")
	for _, layer := range []string{"pgwire", "sql", "txn", "kv"} {
		err := fs.WalkDir(root, layer, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(root, path)
			if bytes.Contains(text, []byte("iter.Pull(")) || bytes.Contains(text, []byte("iter.Pull2(")) {
				t.Errorf("%s must use budget.Pull instead of iter.Pull", path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
