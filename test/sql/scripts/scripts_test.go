// Package scripts runs all SQL scripts with stored output. They lie beside the code that they test, and share this
// test binary because each one that contains a server takes seconds to link. Package sqlscript describes their format.
package scripts

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/sqlscript"
)

const root = "../../../"

func TestScripts(t *testing.T) {
	for _, c := range configurations {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			applies := func(s script) bool { return c.share.includes(s, c.name) }
			forScripts(t, applies, func(t *testing.T, s script) { s.check(t, c.start(t), c.options()) })
		})
	}
}

// forScripts runs a parallel subtest for each script to which it applies.
func forScripts(t *testing.T, applies func(script) bool, test func(*testing.T, script)) {
	for _, s := range findScripts(t) {
		if applies(s) {
			t.Run(s.name(), func(t *testing.T) {
				t.Parallel()
				// The cleanup functions of a parallel test stay reachable until its parent ends. Without another level,
				// they would keep the memory of hundreds of stopped nodes.
				t.Run("run", func(t *testing.T) { test(t, s) })
			})
		}
	}
}

// script is a file with its path from the root of the repository.
type script struct{ path, text string }

// name returns "planner.union" for sql/planner/testdata/union.sql.
func (s script) name() string {
	owner, file, _ := strings.Cut(strings.TrimSuffix(s.path, path.Ext(s.path)), "/testdata/")
	return path.Base(owner) + "." + file
}

var versionLine = regexp.MustCompile(`(?m)^-- PostgreSQL (\d+)$`)

// version returns the version of PostgreSQL whose output the script has.
func (s script) version() string {
	if line := versionLine.FindStringSubmatch(s.text); line != nil {
		return line[1]
	}
	return postgres.Major
}

// check compares the output of the Cairn node with a URL to that in the script.
func (s script) check(t *testing.T, url string, o sqlscript.Options) {
	if got := sqlscript.Run(t, url, s.text, o); got != s.text {
		t.Errorf("%s differs (- expected, + Cairn):\n%s", s.path, sqlscript.Diff(t, s.text, got))
	}
}

// findScripts returns the SQL files in all folders named testdata. The packages in test/ also have SQL files of other
// kinds, so there it returns only those with stored output.
func findScripts(t *testing.T) (scripts []script) {
	visit := func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(name, "sql") {
			return err
		}
		text, err := os.ReadFile(root + name)
		isBesideCode := strings.Contains(name, "/testdata/") && !strings.HasPrefix(name, "test/")
		if isBesideCode || strings.Contains(string(text), "\n--> ") {
			scripts = append(scripts, script{name, string(text)})
		}
		return err
	}
	for _, layer := range []string{"cmd", "docs", "kv", "pgwire", "raftstore", "sql", "test", "txn"} {
		must(t, fs.WalkDir(os.DirFS(root), layer, visit))
	}
	if len(scripts) == 0 {
		t.Fatal("there are no scripts")
	}
	return scripts
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
