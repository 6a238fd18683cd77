//go:build integration

package docs

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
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
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // A guide may wait in a loop.
	defer cancel()
	command := exec.CommandContext(ctx, "bash", "-eux", "-o", "pipefail", "-c", script.String())
	command.Dir = t.TempDir()
	command.Env = append(command.Environ(), "PATH="+filepath.Dir(cluster.Binary(t))+":"+os.Getenv("PATH"))
	command.Env = append(command.Env, environment...)
	if out, err := command.CombinedOutput(); err != nil || script.Len() == 0 {
		t.Errorf("%s has no commands or has failed: %v\n%s", name, err, out)
	}
}

func TestBackupGuide(t *testing.T) {
	runGuide(t, "back-up.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL(),
		"NEW_CLUSTER_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}

func TestUndoGuide(t *testing.T) {
	runGuide(t, "undo-a-mistake.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}
