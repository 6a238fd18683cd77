package sqllogictest_test

import (
	"path/filepath"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sql/sqllogictest"
)

// TestOwnFiles runs the files in testdata, which were written for Cairn.
func TestOwnFiles(t *testing.T) { runOwnFiles(t, cluster.StartSingle(t, t.TempDir()).URL()) }

func runOwnFiles(t *testing.T, url string) {
	names, err := filepath.Glob("testdata/*.slt")
	if err != nil || len(names) == 0 {
		t.Fatalf("no files: %v", err)
	}
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			runFile(t, url, name, sqllogictest.Options{Timeout: wait.Limit, Failed: func(f sqllogictest.Failure) {
				t.Errorf("line %d: %s\n%s", f.Line, f.Reason, f.SQL)
			}})
		})
	}
}

func runFile(t *testing.T, url, name string, o sqllogictest.Options) sqllogictest.Result {
	t.Helper()
	result, err := sqllogictest.RunFile(t.Context(), url, name, o)
	if err != nil || result.Passed == 0 {
		t.Fatalf("%s: %+v, %v", name, result, err)
	}
	return result
}
