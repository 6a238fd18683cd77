//go:build integration

package release

import (
	"archive/zip"
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

var record = flag.Bool("record", false, "write the test data of this version")

func psql(t *testing.T, n *cluster.Node, arguments ...string) string {
	t.Helper()
	return run(t, "psql", append([]string{"-XAqt", "--set=ON_ERROR_STOP=on", "--dbname=" + n.URL()}, arguments...)...)
}

func start(t *testing.T, store string, flags ...string) *cluster.Node {
	return cluster.StartSingle(t, store, append(flags, "--ballast=4KiB")...)
}

// recordData writes data.zip. The store is restarted once and then killed, so that it has SSTables, logs that must be
// replayed, and the intents of a prepared transaction.
func recordData(t *testing.T) {
	target, dir := recordedFile(t, "data.zip"), t.TempDir()
	write(t, dir+"/key", strings.Repeat("01", 32))
	write(t, dir+"/queries.sql", read(t, "testdata/queries.sql"))
	n := start(t, dir+"/store")
	backUp := func(mode string) {
		run(t, cluster.Binary(t), "backup", dir+"/backup", mode, "--passphrase-file="+dir+"/key", "--url="+n.URL())
	}
	psql(t, n, "--file=testdata/schema.sql")
	backUp("--full")
	n.Signal(t, syscall.SIGTERM)
	<-n.Exited()
	n.Start(t)
	n.WaitReady(t)
	psql(t, n, "--file=testdata/changes.sql")
	backUp("--incremental")
	write(t, dir+"/results.txt", psql(t, n, "--file="+dir+"/queries.sql"))
	psql(t, n, "-c", "CREATE TABLE kept (n int)", "-c", "BEGIN; INSERT INTO kept VALUES (7); PREPARE TRANSACTION 'p'")
	n.Kill(t)

	n = start(t, dir+"/encrypted", "--store-key="+dir+"/key")
	psql(t, n, "-c", "CREATE TABLE kept AS SELECT 7 AS n")
	n.Kill(t)

	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	check(t, w.AddFS(os.DirFS(dir)))
	check(t, w.Close())
	write(t, target, packed.String())
}

// TestReleasedData restores the backup of every release, and opens the stores of those that can be upgraded.
//
// It uses real time to notice a machine whose clock is behind the data.
func TestReleasedData(t *testing.T) {
	tier.Extension(t, "postgis")
	if *record {
		recordFormats(t)
		recordData(t)
	}
	for _, release := range releases(t) {
		dir := t.TempDir()
		packed, err := zip.OpenReader(filepath.Join("testdata", release, "data.zip"))
		check(t, err)
		check(t, os.CopyFS(dir, packed))
		check(t, packed.Close())
		if time.Now().Before(packed.File[0].Modified) {
			t.Skipf("the clock of this machine is behind the data of release %s", release)
		}
		check(t, os.Chmod(dir+"/key", 0o600))
		t.Run(release+"/backup", func(t *testing.T) {
			n := start(t, t.TempDir())
			run(t, cluster.Binary(t), "restore", dir+"/backup", "--passphrase-file="+dir+"/key", "--url="+n.URL())
			verify(t, n, dir)
		})
		released, _ := releasedFormats(t, release)
		if released < version.This.Oldest {
			continue
		}
		t.Run(release+"/store", func(t *testing.T) {
			n := start(t, dir+"/store")
			compare(t, psql(t, n, "-c", "COMMIT PREPARED 'p'", "-c", "TABLE kept"), "7\n")
			verify(t, n, dir)
		})
		t.Run(release+"/encrypted", func(t *testing.T) {
			compare(t, psql(t, start(t, dir+"/encrypted", "--store-key="+dir+"/key"), "-c", "TABLE kept"), "7\n")
		})
	}
}

// verify repeats the release's queries. `cairn check` then encodes every index entry anew and compares it with the
// stored one, which reveals a change of a key's encoding, a collation, a hash function or a stemmer.
func verify(t *testing.T, n *cluster.Node, dir string) {
	// The rebuilds may already have begun. As in PostgreSQL, the catalogs then show the unfinished copy of an index.
	unfinished := regexp.MustCompile(`(?m)^.*_ccnew\b.*\n`)
	results := psql(t, n, "--file="+dir+"/queries.sql")
	compare(t, unfinished.ReplaceAllString(results, ""), read(t, dir+"/results.txt"))
	const rebuilt, computed = "rebuilt an index of an earlier release", 6
	wait.Until(t, "the indexes with expressions, trigrams or ltree to be rebuilt", func() bool {
		return strings.Count(n.Log(), rebuilt) >= computed
	})
	run(t, cluster.Binary(t), "check", "--quiet", "--url="+n.URL()+"&dbname=shop")
	if got := strings.Count(n.Log(), rebuilt); got != computed {
		t.Errorf("%d indexes were rebuilt instead of %d", got, computed)
	}
}

func compare(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("the results differ in their order, or in these lines:\n%s",
			strings.Join(differences(strings.Split(want, "\n"), strings.Split(got, "\n")), "\n"))
	}
}
