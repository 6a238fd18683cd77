package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/raftstore/engine"
)

// sideFile is a JSON file in a store's directory. It holds state that must be accessible without the store's databases.
type sideFile struct {
	fs        vfs.FS
	dir, name string
}

func (n *Node) sideFile(name string) sideFile { return sideFile{n.config.FS, n.config.StoreDir, name} }

func (f sideFile) path() string { return f.fs.PathJoin(f.dir, f.name) }

// read decodes the file into value. It leaves value unchanged if the file does not exist.
func (f sideFile) read(value any) error {
	encoded, err := engine.ReadFile(f.fs, f.path())
	if err == nil {
		err = json.Unmarshal(encoded, value)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", f.path(), err)
	}
	return nil
}

// write replaces the file atomically and durably.
func (f sideFile) write(value any) error {
	encoded, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return engine.WriteFile(f.fs, f.path(), encoded)
}

// remove durably removes the file, if it exists.
func (f sideFile) remove() error {
	if err := f.fs.RemoveAll(f.path()); err != nil {
		return err
	}
	return engine.SyncDir(f.fs, f.dir)
}
