package encryption

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

var errAppendOnly = errors.New("an encrypted file can only be appended to, and not after a failure or reopening")

// maxWriteBytes limits the buffer in which a write is encrypted.
const maxWriteBytes = 256 << 10

// file is an encrypted file. Its offsets exclude the header. ReadAt is safe for concurrent use.
type file struct {
	vfs.File
	block     cipher.Block
	appending cipher.Stream // the keystream at the end of the file; nil if the file cannot be written
	buffer    []byte
	read      int64 // the offset of the next Read
}

func keystreamAt(block cipher.Block, offset int64) cipher.Stream {
	var counter [aes.BlockSize]byte
	binary.BigEndian.PutUint64(counter[8:], uint64(offset/aes.BlockSize))
	stream := cipher.NewCTR(block, counter[:])
	skipped := counter[:offset%aes.BlockSize]
	stream.XORKeyStream(skipped, skipped)
	return stream
}

func (f *file) Write(p []byte) (written int, _ error) {
	if f.appending == nil {
		return 0, errAppendOnly
	}
	for part := range slices.Chunk(p, maxWriteBytes) {
		f.buffer = slices.Grow(f.buffer[:0], len(part))[:len(part)]
		f.appending.XORKeyStream(f.buffer, part)
		n, err := f.File.Write(f.buffer)
		written += n
		if err != nil {
			f.appending = nil // The keystream is now ahead of the file.
			return written, err
		}
	}
	return written, nil
}

func (f *file) WriteAt([]byte, int64) (int, error) { return 0, errAppendOnly }

func (f *file) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 {
		return 0, errors.New("negative offset in an encrypted file")
	}
	n, err := f.File.ReadAt(p, headerBytes+offset)
	keystreamAt(f.block, offset).XORKeyStream(p[:n], p[:n])
	return n, err
}

func (f *file) Read(p []byte) (int, error) {
	n, err := f.ReadAt(p, f.read)
	f.read += int64(n)
	if n > 0 && errors.Is(err, io.EOF) {
		return n, nil
	}
	return n, err
}

func (f *file) Preallocate(offset, length int64) error {
	return f.File.Preallocate(headerBytes+offset, length)
}

func (f *file) Prefetch(offset, length int64) error {
	return f.File.Prefetch(headerBytes+offset, length)
}

func (f *file) SyncTo(length int64) (bool, error) { return f.File.SyncTo(headerBytes + length) }

func (f *file) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	if err != nil {
		return nil, err
	}
	return contentInfo{info}, nil
}

// contentInfo describes a file without its header.
type contentInfo struct{ vfs.FileInfo }

func (i contentInfo) Size() int64 { return max(0, i.FileInfo.Size()-headerBytes) }
