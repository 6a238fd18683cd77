package objectstore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/cairndb/cairn/sql/pgerror"
)

// directory is a Store in the node's file system. As in a bucket, a subdirectory exists only while it has files.
type directory string

func (d directory) String() string { return string(d) }

func (directory) Close() {}

func (d directory) Parent() (Store, string) {
	parent, name := filepath.Split(string(d))
	return directory(filepath.Clean(parent)), name
}

// path returns the path of a file. A name, which may come from a forged backup, cannot lead out of the directory.
func (d directory) path(name string) string {
	return filepath.Join(string(d), filepath.Clean("/"+name))
}

func (d directory) Put(_ context.Context, name string, data []byte) error {
	path := d.path(name)
	parent := filepath.Dir(path)
	if err := makeDirectory(parent); err != nil {
		return fileError(err)
	}
	f, err := os.CreateTemp(parent, ".partial-")
	if err != nil {
		return fileError(err)
	}
	if err = errors.Join(writeGradually(f, data), f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // The first error is the one to report.
		return fileError(err)
	}
	return fileError(syncDirectory(parent))
}

// writeGradually syncs after each small piece. One large sync would delay the commits of a store on the same disk.
func writeGradually(f *os.File, data []byte) error {
	for piece := range slices.Chunk(data, 512<<10) {
		_, err := f.Write(piece)
		if err = errors.Join(err, f.Sync()); err != nil {
			return err
		}
	}
	return nil
}

// makeDirectory is like os.MkdirAll, but makes the new directories durable.
func makeDirectory(path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := makeDirectory(filepath.Dir(path)); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncDirectory(filepath.Dir(path))
}

func syncDirectory(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func (d directory) Read(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(d.path(name), os.O_RDONLY|syscall.O_NONBLOCK, 0) // Opening a named pipe must not block.
	if err != nil {
		return nil, fileError(err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, fileError(err)
	}
	data := make([]byte, max(0, min(length, info.Size()-offset)))
	_, err = f.ReadAt(data, offset)
	return data, fileError(err)
}

func (d directory) List(_ context.Context, name string) (entries []Entry, _ error) {
	found, err := os.ReadDir(d.path(name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fileError(err)
	}
	for _, e := range found {
		info, err := os.Stat(filepath.Join(d.path(name), e.Name()))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, fileError(err)
		}
		entries = append(entries, Entry{Name: e.Name(), Size: info.Size(), IsDirectory: info.IsDir()})
	}
	return entries, nil
}

func (d directory) Delete(_ context.Context, name string) error {
	if err := os.Remove(d.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fileError(err)
	}
	if parent := filepath.Dir(d.path(name)); len(parent) > len(d) {
		_ = syscall.Rmdir(parent) // This fails unless the directory is empty.
	}
	return nil
}

func fileError(err error) error {
	code := pgerror.IOError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		code = pgerror.UndefinedFile
	case errors.Is(err, fs.ErrPermission):
		code = pgerror.InsufficientPrivilege
	}
	return pgerror.Newf(code, "could not %v", err).
		WithHint("The path refers to the nodes' file systems, and is accessed by the user that runs the nodes.")
}
