package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/sql/exec"
)

// openStore opens the store and reads its identity, which is nil for a new store. A damaged store is replaced with an
// empty one if the cluster can rebuild it; see rebuild.go.
func (n *Node) openStore(ctx context.Context) error {
	c := &n.config
	err := c.FS.MkdirAll(c.StoreDir, engine.DirMode)
	if err == nil && c.FS == vfs.Default {
		err = makePrivate(c.StoreDir)
	}
	if err != nil {
		return c.explainInaccessible(err)
	}
	// The lock file is the first one that marks the directory as a store.
	lock, err := engine.LockStore(c.FS, c.StoreDir)
	if err == nil {
		err = lock.Close()
	}
	if err != nil {
		return explainLocked(err)
	}
	if _, err := c.FS.Stat(c.FS.PathJoin(c.StoreDir, salvagedDir)); err == nil {
		return hint(fmt.Errorf("the recovery of store %s was interrupted", c.StoreDir),
			"complete it with: cairn recover --store=%s", c.StoreDir)
	}
	n.ballast = newBallast(c.FS, c.StoreDir, c.Ballast, c.Logger)
	var capacity int64
	if usage, err := c.FS.GetDiskUsage(c.StoreDir); err == nil {
		capacity = int64(usage.TotalBytes)
		n.ballast.keep(time.Now(), int64(usage.AvailBytes), capacity)
	}
	if c.FS, err = c.StoreKeys.unlock(engine.AwaitSpace(c.FS, n.awaitSpace), c.StoreDir); err != nil {
		return err
	}
	err = n.openEngines()
	if damage, ok := errors.AsType[*engine.DamageError](err); ok {
		if err = n.replaceDamagedStore(ctx, damage); err == nil {
			err = n.openEngines()
		}
	}
	if err != nil {
		return explainLocked(err)
	}
	// The store is locked by now, so no other process uses the files that are removed.
	n.sqlDisk, err = exec.NewDisk(spillFS(c.FS), c.FS.PathJoin(c.StoreDir, "temporary"), c.MaxSQLDisk.of(capacity))
	return err
}

func explainLocked(err error) error {
	if _, locked := errors.AsType[*engine.LockedError](err); locked {
		return hint(err,
			"a node is running with this store: stop it first, or give this node its own store with --store=DIR")
	}
	return err
}

// openEngines reads the identity and opens the databases. If the databases are damaged, n.identity is still set.
func (n *Node) openEngines() (err error) {
	c := &n.config
	var intact bool
	if n.identity, intact, err = readIdentity(c.FS, c.StoreDir); err != nil {
		return err
	}
	o := engine.Options{FS: c.FS, Dir: c.StoreDir, CacheBytes: c.Cache.Resolve(), Logger: c.Logger, Fatal: c.Fatal}
	o.Timings, o.AllowGaps = &n.timings.engine, raftstore.CheckRepairable
	if n.identity != nil {
		o.MustExist, o.MustHaveWatermarks = true, true
	}
	engines, err := engine.Open(o)
	if err != nil {
		return err
	}
	if n.identity == nil {
		err = checkUnused(engines)
	} else if err = n.identity.markAsOwner(engines); err == nil && !intact {
		c.Logger.Warn("rewriting the store's identity, because a copy is missing or corrupt", "store", c.StoreDir)
		err = writeIdentity(c.FS, c.StoreDir, *n.identity)
	}
	if err != nil {
		return errors.Join(err, engines.Close())
	}
	n.engines = engines
	return nil
}

// checkUnused returns a *engine.DamageError if a store without an identity contains data.
func checkUnused(e *engine.Engines) error {
	empty, err := e.IsEmpty()
	if err != nil || empty {
		return err
	}
	return &engine.DamageError{Dir: e.Dir, Cause: fmt.Errorf("it contains data, but %s is missing", identityFile)}
}

// dataEntries returns the names of the files and directories that hold a store's data, apart from its identity.
func dataEntries() []string { return append(engine.Entries(), recoveryFile, voteFile) }

// makePrivate revokes the permissions of the group and of others on the entries of a store, which a copy of a store
// may have. It does the same for the store's directory, unless that also contains other files.
func makePrivate(dir string) error {
	own := storeEntries()
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	shared := false
	for _, entry := range entries {
		if name := entry.Name(); !slices.Contains(own, name) {
			shared = shared || (name != "lost+found" && !strings.HasPrefix(name, damagedPrefix))
			continue
		}
		err := filepath.WalkDir(filepath.Join(dir, entry.Name()), func(path string, _ fs.DirEntry, err error) error {
			if err == nil {
				err = restrictToOwner(path)
			}
			// Another process may be running with the store. Opening the store reports that.
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	if shared {
		return nil
	}
	return restrictToOwner(dir)
}

// restrictToOwner leaves a file alone if another user owns it, as is common for the mount point of a volume.
func restrictToOwner(path string) error {
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm()&^engine.DirMode == 0 {
		return err
	}
	if err := os.Chmod(path, info.Mode().Perm()&engine.DirMode); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}
