package node

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/raftstore/encryption"
	"github.com/cairndb/cairn/raftstore/engine"
)

// useNewStore is the advice to start afresh. A node cannot know whether its store has the last copy of some data, so
// no message advises emptying or deleting it.
const useNewStore = "keep this store and name a new directory with --store"

// checkStoreDirectory returns an error if the directory is no store and has files that are not Cairn's. A node deletes
// and moves entries of its store, so the check must precede all writes.
func (c *Config) checkStoreDirectory() error {
	names, err := c.FS.List(c.StoreDir)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && isStore(c.FS, c.StoreDir, names)) {
		return nil
	}
	if err != nil {
		return c.explainInaccessible(err)
	}
	slices.Sort(names)
	for _, name := range names {
		path := c.FS.PathJoin(c.StoreDir, name)
		isExpected := name == "lost+found" || strings.HasPrefix(name, ".") || c.namesFileIn(path)
		if isEmpty(c.FS, path) || (isExpected && !slices.Contains(storeEntries(), name)) {
			continue
		}
		return hint(fmt.Errorf("--store=%s is not a store, and it is not empty: it contains %s", c.StoreDir, name),
			"nothing was changed; name the directory that has the node's %s, or a new one such as %s",
			identityFile, c.FS.PathJoin(c.StoreDir, "store"))
	}
	return nil
}

func (c *Config) explainInaccessible(err error) error {
	return hint(fmt.Errorf("--store=%s: %w", c.StoreDir, err), "you must own the directory and have write permission")
}

// isStore also recognizes a store whose first start or rebuild was interrupted, or that has lost its identity.
func isStore(disk vfs.FS, dir string, names []string) bool {
	if id, _, _ := readIdentity(disk, dir); id != nil {
		return true
	}
	exists := func(name string) bool {
		_, err := disk.Stat(disk.PathJoin(dir, name))
		return err == nil
	}
	isSetAside := func(name string) bool {
		_, err := time.Parse(damagedLayout, name)
		return err == nil
	}
	wasBegun := func(name string) bool { return exists(name) || exists(name+".new") }
	firstFiles := append(encryption.KeyringFiles(), engine.WatermarksFile, "log/LOCK")
	hasDatabases := exists("log") && exists("state")
	return slices.ContainsFunc(names, isSetAside) || (hasDatabases && slices.ContainsFunc(firstFiles, wasBegun))
}

func isEmpty(disk vfs.FS, path string) bool {
	info, err := disk.Stat(path)
	if err != nil {
		return false
	}
	if !info.IsDir() {
		return info.Size() == 0
	}
	names, err := disk.List(path)
	return err == nil && len(names) == 0
}

// namesFileIn reports whether one of the node's flags names a path or something below it.
func (c *Config) namesFileIn(path string) bool {
	named := []string{c.CertsDir, c.HBAFile, c.IdentFile, c.AuditLog, c.StoreKeys.File, c.StoreKeys.OldFile}
	parent, err := filepath.Abs(path)
	return err == nil && slices.ContainsFunc(named, func(name string) bool {
		absolute, err := filepath.Abs(name)
		return name != "" && err == nil && strings.HasPrefix(absolute+"/", parent+"/")
	})
}

// storeEntries returns the names of the files and directories that a node may change in its store.
func storeEntries() []string {
	return slices.Concat(dataEntries(), encryption.KeyringFiles(), []string{
		identityFile, identityCopy, salvageDir, salvagedDir, salvageLock, "ballast", "incoming", "temporary",
		chartsFile, chartsFile + ".new", peersFile, peersFile + ".new", objectionsFile, objectionsFile + ".new",
	})
}
