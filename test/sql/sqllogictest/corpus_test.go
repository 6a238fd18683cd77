package sqllogictest_test

import (
	"bufio"
	"bytes"
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/mariadb"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/sql/sqllogictest"
)

// TestOwnFiles runs the files in testdata, which were written for Cairn and also pass on PostgreSQL 15.
func TestOwnFiles(t *testing.T) {
	names, err := filepath.Glob("testdata/*.slt")
	if err != nil || len(names) == 0 {
		t.Fatalf("no files: %v", err)
	}
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	for _, name := range names {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".slt"), func(t *testing.T) {
			runFile(t, node.URL(), name, nil, "")
		})
	}
}

// corpus is the location of SQLite's sqllogictest corpus, which is not part of this repository.
const corpus = "../../../../shared/corpus"

var whole = flag.Bool("whole", false, "TestCorpus runs all files, on PostgreSQL 15 as well, and tells both times")

// TestCorpus runs SQLite's sqllogictest corpus. Cairn must pass every record that PostgreSQL 15 passes.
func TestCorpus(t *testing.T) {
	root, names := unpack(t)
	misses := readMisses(t, filepath.Join(corpus, "postgresql15-misses.txt"))
	var other *postgres.Server
	if *whole {
		var err error
		if other, err = postgres.Start(); err != nil {
			t.Fatal(err)
		}
		defer other.Stop()
	}
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	var ours, theirs time.Duration
	for _, short := range names {
		t.Run(strings.TrimSuffix(strings.TrimPrefix(short, "test/"), ".test"), func(t *testing.T) {
			name, began := filepath.Join(root, short), time.Now()
			runFile(t, node.URL(), name, misses, short)
			if took := time.Since(began); other != nil {
				result, err := sqllogictest.RunFile(t.Context(), other.URL, name, sqllogictest.Options{
					Timeout: time.Minute, Failed: func(sqllogictest.Failure) {},
				})
				if err != nil {
					t.Fatal(err)
				}
				there := time.Since(began) - took
				ours, theirs = ours+took, theirs+there
				t.Logf("%.1f s; PostgreSQL: %.1f s, %d passed", took.Seconds(), there.Seconds(), result.Passed)
			}
		})
	}
	if other != nil {
		t.Logf("all files: %.0f s; PostgreSQL: %.0f s; ratio %.2f", ours.Seconds(), theirs.Seconds(),
			ours.Seconds()/theirs.Seconds())
	}
}

// unpack extracts the corpus and returns the directory and the names of its files.
func unpack(t *testing.T) (root string, names []string) {
	archive, err := filepath.Abs(filepath.Join(corpus, "sqlite-slt.tar.xz"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(archive); err != nil {
		t.Skipf("the records of SQLite's project are not at %s", corpus)
	}
	root = t.TempDir()
	patterns := []string{"test/select1.test", "test/select2.test", "test/select3.test", "test/evidence"}
	if *whole {
		patterns = nil
	}
	out, err := exec.Command("tar", append([]string{"-xvJf", archive, "-C", root}, patterns...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("tar: %v\n%s", err, out)
	}
	names = slices.DeleteFunc(strings.Fields(string(out)), func(name string) bool {
		return filepath.Ext(name) != ".test"
	})
	if len(names) < 10 {
		t.Fatalf("only %d files in the archive", len(names))
	}
	return root, names
}

// TestCorpusInMySQLDialect runs the corpus as the engine "mysql". Cairn must pass every record that MariaDB passes.
// Only the files in which Cairn fails a record are run on MariaDB.
func TestCorpusInMySQLDialect(t *testing.T) {
	root, names := unpack(t)
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	oracle, err := mariadb.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer oracle.Stop()
	var total sqllogictest.Result
	for i, name := range names {
		misses := map[int]sqllogictest.Failure{}
		o := sqllogictest.Options{
			Engine: "mysql", Timeout: time.Minute, Failed: func(f sqllogictest.Failure) { misses[f.Line] = f },
		}
		result, err := sqllogictest.RunFile(t.Context(), node.URL(), filepath.Join(root, name), o)
		if total.Add(result); err != nil || result.Passed == 0 {
			t.Fatalf("%s: %+v, %v", name, result, err)
		}
		if len(misses) == 0 {
			continue
		}
		conn, err := oracle.NewDatabase(t.Context(), fmt.Sprint("file_", i))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		o.Failed = func(f sqllogictest.Failure) { delete(misses, f.Line) }
		if _, err := sqllogictest.Run(t.Context(), conn, bytes.NewReader(text), o); err != nil {
			t.Fatal(err)
		}
		t.Logf("%s: %d failed, %d of them not on MariaDB", name, result.Failed, len(misses))
		for _, line := range slices.Sorted(maps.Keys(misses))[:min(len(misses), 10)] {
			t.Errorf("%s:%d: %s\n%s", name, line, misses[line].Reason, misses[line].SQL)
		}
	}
	t.Logf("%d files: %d passed, %d failed, %d skipped", len(names), total.Passed, total.Failed, total.Skipped)
}

func runFile(t *testing.T, dsn, name string, misses map[string]bool, short string) {
	t.Helper()
	shown := 0
	result, err := sqllogictest.RunFile(context.Background(), dsn, name, sqllogictest.Options{
		Timeout: time.Minute,
		Failed: func(f sqllogictest.Failure) {
			if misses[fmt.Sprintf("%s:%d", short, f.Line)] {
				return
			}
			if shown++; shown <= 10 {
				t.Errorf("line %d: %s\n%s", f.Line, f.Reason, f.SQL)
			} else {
				t.Fail()
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if result.Passed == 0 {
		t.Errorf("no record passed: %+v", result)
	}
	t.Logf("%d passed, %d failed (%d of them not on PostgreSQL 15), %d skipped", result.Passed, result.Failed, shown,
		result.Skipped)
}

func readMisses(t *testing.T, name string) map[string]bool {
	t.Helper()
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	misses := map[string]bool{}
	for s := bufio.NewScanner(f); s.Scan(); {
		misses[strings.TrimSpace(s.Text())] = true
	}
	return misses
}
