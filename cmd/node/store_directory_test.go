package node

import (
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/raftstore/engine"
)

// configWithFiles returns the configuration of a single node whose directory has some files.
func configWithFiles(t *testing.T, names ...string) Config {
	c := DemoConfig(slog.New(slog.DiscardHandler))
	c.FS, c.StoreDir, c.SingleNode, c.Ballast = vfs.Default, t.TempDir(), true, Bytes(1)
	for _, name := range names {
		path := filepath.Join(c.StoreDir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte("x"), 0o644))
		if err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func TestForeignFilesAreLeftAlone(t *testing.T) {
	for _, entry := range append(storeEntries(), "notes") {
		for _, name := range []string{entry, entry + "/file"} {
			c := configWithFiles(t, name)
			before := describeFiles(t, c.StoreDir)
			if _, err := Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), "is not a store") {
				t.Fatalf("%s: got %v", name, err)
			}
			if !maps.Equal(before, describeFiles(t, c.StoreDir)) {
				t.Errorf("%s: the directory has changed", name)
			}
		}
	}
}

func TestExpectedFilesDoNotPreventAStart(t *testing.T) {
	for _, names := range [][]string{
		{"lost+found/1", ".keep", "audit/log"},
		{"log/LOCK", "state/LOCK", "ballast", "identity.json.new", "audit/log"}, // an interrupted first start
	} {
		c := configWithFiles(t, names...)
		c.AuditLog = filepath.Join(c.StoreDir, "audit/log")
		before, _ := c.FS.List(c.StoreDir)
		n, err := Start(t.Context(), c)
		if err != nil {
			t.Fatalf("%s: %v", names, err)
		}
		n.Close()
		after, _ := c.FS.List(c.StoreDir)
		for _, name := range after {
			if !slices.Contains(append(storeEntries(), before...), name) {
				t.Errorf("storeEntries lacks %s", name)
			}
		}
	}
}

// TestInterruptedSalvageIsCompleted fails each rename of a commit in turn.
func TestInterruptedSalvageIsCompleted(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c := DemoConfig(slog.New(slog.DiscardHandler))
	c.SingleNode = true
	n, err := Start(t.Context(), c)
	must(err)
	execute(t, n, "CREATE TABLE kept AS SELECT 7 AS n")
	must(n.Close())
	for renames := 1; ; renames++ {
		must(engine.WriteFile(c.FS, c.FS.PathJoin(c.StoreDir, engine.WatermarksFile), []byte("damaged")))
		s, err := PrepareSalvage(c.FS, c.StoreDir, StoreKeys{})
		must(err)
		if _, err := PrepareSalvage(c.FS, c.StoreDir, StoreKeys{}); err == nil {
			t.Fatal("two salvages run at once")
		}
		left := renames
		s.fs = errorfs.Wrap(c.FS, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpRename {
				left--
			}
			if left < 0 {
				return errorfs.ErrInjected
			}
			return nil
		}))
		if _, err := s.Commit(); err == nil {
			return
		}
		if _, err := Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), "was interrupted") {
			t.Fatalf("starting after %d renames returned %v", renames, err)
		}
		if _, err := PrepareSalvage(c.FS, c.StoreDir, StoreKeys{}); !errors.Is(err, ErrSalvageCompleted) {
			t.Fatalf("repeating after %d renames returned %v", renames, err)
		}
		n, err := Start(t.Context(), c)
		must(err)
		if got := query(t, n, "SELECT n FROM kept"); got != 7 {
			t.Errorf("got %d after %d renames", got, renames)
		}
		must(n.Close())
	}
}
