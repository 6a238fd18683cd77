package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/encryption"
)

// describeFiles returns the mode, the modification time and the content of dir and of everything below it.
func describeFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		var content []byte
		if !info.IsDir() {
			content, err = os.ReadFile(path)
		}
		files[path] = fmt.Sprint(info.Mode(), info.ModTime(), string(content))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func requireAdviceToDump(t *testing.T, err error) {
	t.Helper()
	hinted, ok := errors.AsType[*HintError](err)
	if !ok || !strings.Contains(err.Error(), "development build") || !strings.Contains(hinted.Hint, "pg_dump") {
		t.Errorf("got %v, want a refusal that mentions pg_dump", err)
	}
}

// TestStoresOfDevelopmentBuildsAreRefusedUntouched tries both ways to open a store, with and without a key.
func TestStoresOfDevelopmentBuildsAreRefusedUntouched(t *testing.T) {
	const ids = `"clusterId": "c", "node": 1, "store": 1`
	withChecksum := func(fields string) string {
		checksum, err := identityChecksum([]byte("{" + fields + "}"))
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf(`{%s, "checksum": %q}`, fields, checksum)
	}
	write := func(path, content string) {
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	key := filepath.Join(t.TempDir(), "key")
	write(key, strings.Repeat("5a", 32))
	const fourteen = ids + `, "clusterVersion": 14, "refusesBelow": 14`
	for name, files := range map[string]map[string]string{
		"no cluster version": {identityFile: `{"version": 1, ` + ids + `}`},
		"version 14":         {identityFile: withChecksum(`"version": 2, ` + fourteen)},
		"only the copy":      {identityFile: "{", identityCopy: withChecksum(`"version": 2, ` + fourteen)},
		"encrypted": {
			identityFile: withChecksum(`"version": 3, ` + fourteen), encryption.KeyringFiles()[0]: "",
		},
		"previous format": {identityFile: withChecksum(fmt.Sprintf(`"version": %d, %s`, version.First-1, ids))},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for file, content := range files {
				write(filepath.Join(dir, file), content)
			}
			before := describeFiles(t, dir)
			for _, keys := range []StoreKeys{{}, {File: key}} {
				c := DemoConfig(slog.New(slog.DiscardHandler))
				c.FS, c.StoreDir, c.StoreKeys, c.SingleNode = vfs.Default, dir, keys, true
				n, err := Start(t.Context(), c)
				if err == nil {
					n.Close()
				}
				requireAdviceToDump(t, err)
				_, err = PrepareSalvage(vfs.Default, dir, keys)
				requireAdviceToDump(t, err)
			}
			if after := describeFiles(t, dir); !maps.Equal(after, before) {
				t.Errorf("the store has changed from %q to %q", before, after)
			}
		})
	}
}

// TestClustersOfDevelopmentBuildsAreNotJoined covers the answers of such clusters, whether or not they notice.
func TestClustersOfDevelopmentBuildsAreNotJoined(t *testing.T) {
	n := &Node{config: Config{Binary: version.This}}
	for _, answer := range []joinResponse{
		{ClusterID: "c", Node: 2, Store: 2},
		{Refused: &cluster.RefusedError{Message: "this binary is too new"}},
		{Version: version.First - 1, Refused: &cluster.RefusedError{Message: "this binary is too new"}},
	} {
		requireAdviceToDump(t, n.joined(&answer).refused)
	}
}
