//go:build integration

package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/wait"
)

// runGuide runs the blocks of a how-to guide that are marked "sh tested" as one script, in an empty directory.
func runGuide(t *testing.T, name string, environment ...string) {
	t.Helper()
	var script strings.Builder
	for _, b := range readBlocks(t, filepath.Join(root, "docs/how-to", name)) {
		if b.kind == "sh tested" {
			script.WriteString(b.text)
		}
	}
	ctx := wait.Context(t) // A guide may wait in a loop.
	command := exec.CommandContext(ctx, "bash", "-eux", "-o", "pipefail", "-c", script.String())
	command.Dir = t.TempDir()
	programs := t.TempDir() // The binary may have any name.
	if err := os.Symlink(cluster.Binary(t), filepath.Join(programs, "cairn")); err != nil {
		t.Fatal(err)
	}
	command.Env = append(command.Environ(), pathWith(programs))
	command.Env = append(command.Env, environment...)
	if out, err := command.CombinedOutput(); err != nil || script.Len() == 0 {
		t.Errorf("%s has no commands or has failed: %v\n%s", name, err, out)
	}
}

func TestBackupGuide(t *testing.T) {
	t.Parallel()
	runGuide(t, "back-up.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL(),
		"NEW_CLUSTER_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}

func TestUndoGuide(t *testing.T) {
	t.Parallel()
	runGuide(t, "undo-a-mistake.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}

// pathWith returns the variable PATH, with some directories and PostgreSQL's programs first.
func pathWith(directories ...string) string {
	return "PATH=" + strings.Join(append(directories, filepath.Dir(postgres.Program("psql")), os.Getenv("PATH")), ":")
}
