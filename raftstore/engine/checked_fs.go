package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// checkedFS reports damage to SSTables that Pebble would not recognize as corruption: unreadable sectors, truncation,
// and a footer that names a format that Cairn does not write. The footer has no checksum. If a flipped bit turned its
// format into an older one, Pebble would misinterpret intact blocks, and could panic or return wrong data.
type checkedFS struct{ vfs.FS }

// Open implements vfs.FS.
func (f *checkedFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.Open(name, options...)
	if !strings.HasSuffix(name, ".sst") {
		return file, err
	}
	if err != nil {
		return nil, markCorruption(err)
	}
	if err := checkFooter(file); err != nil {
		return nil, errors.Join(markCorruption(err), file.Close())
	}
	return checkedFile{file}, nil
}

// Unwrap implements vfs.FS.
func (f *checkedFS) Unwrap() vfs.FS { return f.FS }

// checkedFile is an SSTable opened through a checkedFS.
type checkedFile struct{ vfs.File }

func (f checkedFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(p, offset)
	if n == len(p) {
		return n, nil
	}
	return n, markCorruption(err)
}

// markCorruption turns the error of a read into a corruption error if the disk or the file no longer has the data.
// File systems report their own checksum errors as EIO or EBADMSG.
func markCorruption(err error) error {
	if errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EBADMSG) || errors.Is(err, io.EOF) {
		return fmt.Errorf("%w: %w", pebble.ErrCorruption, err)
	}
	return err
}

// largeBlockBytes is the size from which blockCheckingFS verifies a block.
const largeBlockBytes = 64 << 10

// blockCheckingFS verifies large blocks before Pebble does. After a mismatch, Pebble searches for a flipped bit with
// 327,680 more checksums of the block, which takes minutes if that holds a large value. It may be given only to readers
// that, like Pebble's, read one block of an SSTable at a time.
type blockCheckingFS struct{ vfs.FS }

// Open implements vfs.FS.
func (f blockCheckingFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.Open(name, options...)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return file, err
	}
	return blockCheckingFile{file}, nil
}

// Unwrap implements vfs.FS.
func (f blockCheckingFS) Unwrap() vfs.FS { return f.FS }

type blockCheckingFile struct{ vfs.File }

// ReadAt checks the last four bytes of a block, which are a CRC of the others, masked as in LevelDB's table format.
func (f blockCheckingFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(p, offset)
	if err != nil || n < largeBlockBytes {
		return n, err
	}
	const maskDelta = 0xa282ead8
	content, stored := p[:n-4], binary.LittleEndian.Uint32(p[n-4:])
	if bits.RotateLeft32(crc32.Checksum(content, castagnoli), -15)+maskDelta != stored {
		return 0, fmt.Errorf("checksum mismatch in the block at offset %d: %w", offset, pebble.ErrCorruption)
	}
	return n, nil
}

// checkFooter checks the end of an SSTable, which is a four-byte version and an eight-byte magic string.
func checkFooter(file vfs.File) error {
	var end [12]byte
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if info.Size() < int64(len(end)) {
		return fmt.Errorf("it is too short to have a footer: %w", pebble.ErrCorruption)
	}
	if _, err := file.ReadAt(end[:], info.Size()-int64(len(end))); err != nil {
		return err
	}
	magic, version := formatVersion.MaxTableFormat().AsTuple()
	if binary.LittleEndian.Uint32(end[:]) != version || string(end[4:]) != magic {
		return fmt.Errorf("its footer has the unknown format %x: %w", end, pebble.ErrCorruption)
	}
	return nil
}
