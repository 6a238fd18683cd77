//go:build integration

package sqllogictest_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/mariadb"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sql/sqllogictest"
)

func startPostgres(t *testing.T) (url string) {
	server, err := postgres.Start("fsync=off", "jit=off")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	return server.URL
}

func TestOwnFilesOnPostgreSQL(t *testing.T) { runOwnFiles(t, startPostgres(t)) }

// TestCorpus runs SQLite's sqllogictest corpus. Cairn must pass every record that PostgreSQL passes.
func TestCorpus(t *testing.T) {
	names, oracle := corpusFiles(t), startPostgres(t)
	compare(t, names, "postgresql", func(name string, o sqllogictest.Options) { runFile(t, oracle, name, o) })
}

// TestCorpusInMySQLDialect runs the corpus as the engine "mysql". Cairn must pass every record that MariaDB passes.
func TestCorpusInMySQLDialect(t *testing.T) {
	names := corpusFiles(t)
	oracle, err := mariadb.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer oracle.Stop()
	compare(t, names, "mysql", func(name string, o sqllogictest.Options) {
		conn, err := oracle.NewDatabase(t.Context(), fmt.Sprint("file_", slices.Index(names, name)))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := sqllogictest.Run(t.Context(), conn, bytes.NewReader(text), o); err != nil {
			t.Fatal(err)
		}
	})
}

// sample matches the files of the corpus that run below the long tier.
var sample = regexp.MustCompile(`/select[123]\.test$|/evidence/`)

// corpusFiles returns the files to run. The corpus has a gigabyte and is in no package registry, so it cannot be
// installed. The caller names a copy in CAIRN_CORPUS.
func corpusFiles(t *testing.T) (names []string) {
	root := os.Getenv("CAIRN_CORPUS")
	if root == "" {
		t.Skip("make drill NAME=sqllogictest CORPUS=…")
	}
	err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
		if filepath.Ext(name) == ".test" && (tier.IsLong() || sample.MatchString(name)) {
			names = append(names, name)
		}
		return err
	})
	if err != nil || len(names) == 0 {
		t.Fatalf("%s has no files of the corpus: %v", root, err)
	}
	return names
}

// compare runs files on Cairn, and those in which a record fails on the oracle too.
func compare(t *testing.T, names []string, engine string, runOnOracle func(string, sqllogictest.Options)) {
	node := cluster.StartSingle(t, t.TempDir())
	var total sqllogictest.Result
	for _, name := range names {
		misses := map[int]sqllogictest.Failure{}
		o := sqllogictest.Options{
			Engine: engine, Timeout: wait.Limit, Failed: func(f sqllogictest.Failure) { misses[f.Line] = f },
		}
		result := runFile(t, node.URL(), name, o)
		total.Add(result)
		if len(misses) > 0 {
			o.Failed = func(f sqllogictest.Failure) { delete(misses, f.Line) }
			runOnOracle(name, o)
		}
		t.Logf("%s: %d failed, %d of them only on Cairn", name, result.Failed, len(misses))
		for _, line := range slices.Sorted(maps.Keys(misses))[:min(len(misses), 10)] {
			t.Errorf("%s:%d: %s\n%s", name, line, misses[line].Reason, misses[line].SQL)
		}
	}
	t.Logf("%d files: %d passed, %d failed, %d skipped", len(names), total.Passed, total.Failed, total.Skipped)
}
