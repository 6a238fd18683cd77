// Package scripts runs all SQL scripts with stored output. They lie beside the code that they test, and share this
// test binary because each one that contains a server takes seconds to link. Package sqlscript describes their format.
package scripts

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
)

const root = "../../../"

func TestScripts(t *testing.T) {
	for _, s := range findScripts(t) {
		t.Run(s.name(), func(t *testing.T) {
			t.Parallel()
			sqlscript.Run(t, root+s.path)
		})
	}
}

// script is a file with its path from the root of the repository.
type script struct{ path, text string }

// name returns "planner.union" for sql/planner/testdata/union.sql.
func (s script) name() string {
	owner, file, _ := strings.Cut(strings.TrimSuffix(s.path, path.Ext(s.path)), "/testdata/")
	return path.Base(owner) + "." + file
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
