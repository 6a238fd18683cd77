package encryption

import (
	"crypto/aes"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/crypto/xts"
)

// Scratch returns a file system for temporary files that are overwritten in place. Its OpenReadWrite encrypts each file
// with AES-256-XTS (IEEE 1619) under a random key that is never stored. Such a file supports only ReadAt and WriteAt,
// and bytes that were not written through the same handle are undefined.
func (fs *FS) Scratch() vfs.FS { return scratchFS{fs} }

type scratchFS struct{ *FS }

func (fs scratchFS) OpenReadWrite(
	name string, category vfs.DiskWriteCategory, options ...vfs.OpenOption,
) (vfs.File, error) {
	c, err := xts.NewCipher(aes.NewCipher, randomBytes(2*keyBytes))
	if err != nil {
		return nil, err
	}
	raw, err := fs.Unwrap().OpenReadWrite(name, category, options...)
	if err != nil {
		return nil, err
	}
	return &scratchFile{File: raw, cipher: c}, nil
}

const (
	// sectorBytes is the unit of encryption.
	sectorBytes = 512
	// scratchStepBytes limits the bytes that are buffered at a time.
	scratchStepBytes = 64 << 10
)

type scratchFile struct {
	vfs.File
	cipher *xts.Cipher

	mu     sync.Mutex
	buffer []byte // guarded by mu
}

func (f *scratchFile) Read([]byte) (int, error)  { return 0, errors.ErrUnsupported }
func (f *scratchFile) Write([]byte) (int, error) { return 0, errors.ErrUnsupported }

func (f *scratchFile) ReadAt(p []byte, offset int64) (int, error) {
	return f.inSteps(p, offset, func(part, sectors []byte, start int64, skip int) error {
		err := f.readSectors(sectors, start)
		copy(part, sectors[skip:])
		return err
	})
}

func (f *scratchFile) WriteAt(p []byte, offset int64) (int, error) {
	return f.inSteps(p, offset, func(part, sectors []byte, start int64, skip int) error {
		// The first and the last sector may have other content, which must be preserved.
		for _, at := range []int{0, len(sectors) - sectorBytes} {
			err := f.readSectors(sectors[at:at+sectorBytes], start+int64(at))
			if err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
		copy(sectors[skip:], part)
		transform(f.cipher.Encrypt, sectors, start)
		_, err := f.File.WriteAt(sectors, start)
		return err
	})
}

// inSteps calls step for successive parts of p, with a buffer for the sectors that cover the part. These begin at the
// file offset start, which is skip bytes before the part.
func (f *scratchFile) inSteps(
	p []byte, offset int64, step func(part, sectors []byte, start int64, skip int) error,
) (done int, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for part := range slices.Chunk(p, scratchStepBytes) {
		at := offset + int64(done)
		skip := int(at % sectorBytes)
		size := (skip + len(part) + sectorBytes - 1) / sectorBytes * sectorBytes
		f.buffer = slices.Grow(f.buffer[:0], size)[:size]
		if err := step(part, f.buffer, at-int64(skip), skip); err != nil {
			return done, err
		}
		done += len(part)
	}
	return done, nil
}

func (f *scratchFile) readSectors(sectors []byte, start int64) error {
	if n, err := f.File.ReadAt(sectors, start); n < len(sectors) {
		return err
	}
	transform(f.cipher.Decrypt, sectors, start)
	return nil
}

// transform encrypts or decrypts, in place, the sectors that begin at the file offset start.
func transform(crypt func(to, from []byte, sector uint64), sectors []byte, start int64) {
	number := uint64(start / sectorBytes)
	for sector := range slices.Chunk(sectors, sectorBytes) {
		crypt(sector, sector, number)
		number++
	}
}
