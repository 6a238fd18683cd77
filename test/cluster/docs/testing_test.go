//go:build integration

package docs

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestSimulationGuide(t *testing.T) { runGuide(t, "simulate-faults.md") }

// TestLibraryGuide runs the Go code of the guide as the test of another module that imports Cairn.
func TestLibraryGuide(t *testing.T) {
	t.Parallel()
	repository, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	workspace := "off"
	goCommand := func(dir string, arguments ...string) []byte {
		t.Helper()
		command := exec.CommandContext(t.Context(), "go", arguments...)
		command.Dir, command.Env = dir, append(os.Environ(), "GOWORK="+workspace)
		out, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("go %s: %v\n%s", strings.Join(arguments, " "), err, out)
		}
		return out
	}

	var directives struct{ Replace, Exclude []any }
	if err := json.Unmarshal(goCommand(repository, "mod", "edit", "-json"), &directives); err != nil {
		t.Fatal(err)
	}
	if len(directives.Replace)+len(directives.Exclude) > 0 {
		t.Errorf("go.mod has directives that do not apply to the modules that import Cairn: %+v", directives)
	}

	var source string
	for _, b := range readBlocks(t, filepath.Join(root, "docs/how-to/test-with-go.md")) {
		if b.kind == "go tested" {
			source += b.text
		}
	}
	// The module starts from Cairn's own requirements, which are complete. With fewer, the go command would load the
	// whole module graph, including old versions that no build needs.
	files := map[string][]byte{"shop_test.go": []byte(source)}
	for _, name := range []string{"go.mod", "go.sum"} {
		if files[name], err = os.ReadFile(filepath.Join(root, name)); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const module = "github.com/cairndb/cairn"
	goCommand(dir, "mod", "edit", "-module", "example.com/shop", "-require", module+"@v0.0.0",
		"-replace", module+"="+repository)
	if !tier.IsLong() {
		// With -trimpath, a dependency's version is part of its paths, so all of Cairn would be compiled again. A
		// module of the workspace has no version.
		workspace = filepath.Join(dir, "go.work")
		goCommand(dir, "work", "init", ".", repository)
	}
	out := string(goCommand(dir, "test", "-mod=readonly", "-vet=off", "-count=1", "-v"))
	if want := strings.Count(source, "\nfunc Test"); want == 0 || strings.Count(out, "--- PASS") != want {
		t.Errorf("the guide has %d tests, but the output is:\n%s", want, out)
	}
}

func TestRehearsalGuide(t *testing.T) {
	t.Parallel()
	runGuide(t, "rehearse-a-migration.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}
