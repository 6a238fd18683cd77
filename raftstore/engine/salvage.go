package engine

import (
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// CopyForSalvage copies a damaged store's databases into a new directory, without the Raft log database unless withLog
// is set. SSTables are linked. Open accepts the copy although its WALs are truncated, corrupt or missing, and reads
// them up to the damage. It still refuses damaged manifests, which would lose unknown data of any age.
func CopyForSalvage(fs vfs.FS, from, to string, withLog bool) error {
	dirs := []string{stateDir}
	if withLog {
		dirs = append(dirs, logDir)
	}
	for _, dir := range dirs {
		if err := copyDatabase(fs, fs.PathJoin(from, dir), fs.PathJoin(to, dir)); err != nil {
			return err
		}
	}
	w := &watermarkFS{FS: fs, dir: from}
	if content, err := ReadFile(fs, fs.PathJoin(from, WatermarksFile)); err != nil || !w.decode(content) {
		return nil // Open creates new watermarks
	}
	if generation, err := w.currentGeneration(); err != nil || generation > w.generation {
		return err // outdated watermarks say nothing about these files
	}
	w.marks = slices.DeleteFunc(w.marks, func(m watermark) bool {
		return m.kind == logWAL || !slices.Contains(dirs, fileKinds[m.kind].dir)
	})
	return WriteFile(fs, fs.PathJoin(to, WatermarksFile), w.encodeLocked())
}

func copyDatabase(fs vfs.FS, from, to string) error {
	if err := fs.MkdirAll(to, DirMode); err != nil {
		return err
	}
	names, err := fs.List(from)
	if err != nil {
		return err
	}
	for _, name := range names {
		switch {
		case strings.HasPrefix(name, optionsPrefix): // it holds no data, and Pebble writes a new one
		case strings.HasSuffix(name, ".sst"):
			err = vfs.LinkOrCopy(fs, fs.PathJoin(from, name), fs.PathJoin(to, name))
		default:
			err = vfs.Copy(fs, fs.PathJoin(from, name), fs.PathJoin(to, name))
		}
		if err != nil {
			return err
		}
	}
	return SyncDir(fs, to)
}
