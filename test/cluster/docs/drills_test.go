//go:build integration

package docs

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/child"
)

var drills = flag.String("drills", "", "the comma-separated `names` of the scripts in testdata that TestDrills runs")

var guideLine = regexp.MustCompile(`(?m)^\s*guide (\S+) "(.+)"$`)

// expandDrill reads a script in testdata. It replaces each line of the form `guide PAGE "HEADING"` with the blocks of
// that section that are marked "sh tested".
func expandDrill(t *testing.T, name string) string {
	t.Helper()
	script, err := os.ReadFile(filepath.Join("testdata", name+".sh"))
	if err != nil {
		t.Fatal(err)
	}
	return guideLine.ReplaceAllStringFunc(string(script), func(line string) (commands string) {
		m := guideLine.FindStringSubmatch(line)
		for _, b := range readBlocks(t, filepath.Join(root, "docs/how-to", m[1])) {
			if b.kind == "sh tested" && b.section == m[2] {
				commands += b.text
			}
		}
		if commands == "" {
			t.Fatalf("%s has no commands under %q", m[1], m[2])
		}
		return commands
	})
}

// TestDrills runs the guides that start their own nodes. A drill is a script that creates the situation that a section
// describes, runs the section's commands and checks their effect.
//
// It uses real time to detect a hang of a whole drill, which may take longer than wait.Limit.
func TestDrills(t *testing.T) {
	if *drills == "" {
		t.Skip("run by make drill NAME=guide, package-test and manifest-test")
	}
	repository, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	for name := range strings.SplitSeq(*drills, ",") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// The guides use fixed ports, so each drill has its own loopback address.
			host := fmt.Sprintf("127.1.%d.%d", rand.N(256), 1+rand.N(254))
			script := strings.ReplaceAll(expandDrill(t, "operator")+expandDrill(t, name), "127.0.0.1", host)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			command := exec.CommandContext(ctx, "bash", "-eux", "-o", "pipefail", "-c", script)
			command.Dir = t.TempDir()
			command.Env = append(command.Environ(), "CAIRN="+cluster.Binary(t), "REPOSITORY="+repository, pathWith())
			command.SysProcAttr = child.EndWithParent(syscall.SIGTERM, syscall.SysProcAttr{Setpgid: true})
			command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGTERM) }
			if out, err := command.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}
