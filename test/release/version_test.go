package release

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

const root = "../.."

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	check(t, err)
	return string(content)
}

func write(t *testing.T, path, content string) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(t, os.WriteFile(path, []byte(content), 0o600))
}

func run(t *testing.T, program string, arguments ...string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), program, arguments...)
	var diagnostics bytes.Buffer
	command.Stderr = &diagnostics
	out, err := command.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", program, arguments, err, out, &diagnostics)
	}
	return string(out)
}

// releases returns the versions that have a date in the changelog, newest first.
func releases(t *testing.T) (all []string) {
	heading := regexp.MustCompile(`(?m)^## (\S+) \([\d-]+\)$`)
	for _, m := range heading.FindAllStringSubmatch(read(t, root+"/docs/changelog.md"), -1) {
		all = append(all, m[1])
	}
	if len(all) == 0 {
		t.Fatal("the changelog has no release")
	}
	return all
}

func ownVersion(t *testing.T) string { return strings.Fields(run(t, cluster.Binary(t), "version"))[1] }

// recordedFile returns the path at which -record writes a file. Only the release itself may write its data.
func recordedFile(t *testing.T, name string) string {
	own := ownVersion(t)
	if own != releases(t)[0] {
		t.Fatalf("version %s is not the latest release in the changelog", own)
	}
	return filepath.Join("testdata", own, name)
}

func TestChangelogHasThisVersion(t *testing.T) {
	own := ownVersion(t)
	if !strings.HasSuffix(own, "-dev") && own != releases(t)[0] {
		t.Errorf("the binary has version %s, but the changelog's latest release is %s", own, releases(t)[0])
	}
}
