package engine

import (
	"errors"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// AwaitSpace returns a file system on which a write to a WAL or a manifest does not fail for lack of space, because
// Pebble cannot continue after that. It calls wait instead, and tries again if that returns true. A disk without any
// space thus looks like a stalled one, from which a store recovers by itself.
//
// A failed sync is never repeated, because the kernel may have dropped the data.
func AwaitSpace(fs vfs.FS, wait func() bool) vfs.FS { return &awaitingFS{fs, wait} }

type awaitingFS struct {
	vfs.FS
	wait func() bool
}

// mustNotFail reports whether a file is a WAL, a manifest or the marker of the current manifest.
func (fs *awaitingFS) mustNotFail(path string) bool {
	return isWriteAheadLog(path) || strings.Contains(fs.PathBase(path), "MANIFEST-")
}

func (fs *awaitingFS) retries(err error) bool {
	return (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) && fs.wait()
}

func (fs *awaitingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.open(name, func() (vfs.File, error) { return fs.FS.Create(name, category) })
}

func (fs *awaitingFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.open(to, func() (vfs.File, error) { return fs.FS.ReuseForWrite(from, to, category) })
}

func (fs *awaitingFS) open(name string, open func() (vfs.File, error)) (vfs.File, error) {
	file, err := open()
	if !fs.mustNotFail(name) {
		return file, err
	}
	for fs.retries(err) {
		file, err = open()
	}
	if err != nil {
		return nil, err
	}
	return &awaitingFile{file, fs}, nil
}

func (fs *awaitingFS) Unwrap() vfs.FS { return fs.FS }

type awaitingFile struct {
	vfs.File
	fs *awaitingFS
}

func (f *awaitingFile) Write(p []byte) (written int, _ error) {
	for {
		n, err := f.File.Write(p[written:])
		written += n
		if err == nil || !f.fs.retries(err) {
			return written, err
		}
	}
}
