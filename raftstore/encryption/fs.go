// Package encryption encrypts the files of a store. It is the lowest file system layer, so the checksums and watermarks
// above it see plaintext and detect damage as they do without it.
//
//	store key (the operator's) ─ AES-256-GCM → keyring of data keys
//	data key + a file's random salt ─ HKDF-SHA-256 → file key ─ AES-256-CTR → the file's content
//
// A keystream is never used twice, because each file has its own key and can only be appended to, and only through the
// handle that created it. The salt is in the file's header, so files can be renamed and linked. Spill files are
// overwritten in place, so they use XTS instead (see Scratch).
//
// The content of files is confidential, but not authenticated.
package encryption

import (
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A file's header consists of fileMagic, the ID of the data key, the salt and a checksum. It is padded to a page,
// because direct I/O needs aligned offsets.
const (
	fileMagic       = "cairn encrypted 1\n"
	keyIDBytes      = 8
	saltBytes       = 32
	usedHeaderBytes = len(fileMagic) + keyIDBytes + saltBytes + crc32.Size
	headerBytes     = 4096
)

// FS is a file system that encrypts its files. It is safe for concurrent use.
type FS struct {
	vfs.FS
	dataKeys map[string][]byte // by ID
	activeID string            // the key for new files
	plain    []string
}

// Open returns the file system for the store in dir, which the caller has locked, and creates a keyring if there is
// none. If the keyring is encrypted with old, which may be nil, Open rotates the keys: it encrypts the keyring with key
// and begins a new data key. After a crash, the same call completes the rotation. It returns ErrWrongKey if neither key
// fits. Files whose base names begin with one of the prefixes in plain are not encrypted.
func Open(disk vfs.FS, dir string, key, old *Key, plain ...string) (*FS, error) {
	dataKeys, err := openKeyring(disk, dir, key, old)
	if err != nil {
		return nil, err
	}
	fs := &FS{FS: disk, dataKeys: map[string][]byte{}, plain: plain}
	for dataKey := range slices.Chunk(dataKeys, keyBytes) {
		fs.activeID = string(derive(dataKey, nil, "key ID")[:keyIDBytes])
		fs.dataKeys[fs.activeID] = dataKey
	}
	return fs, nil
}

func derive(secret, salt []byte, purpose string) *Key {
	key, _ := hkdf.Key(sha256.New, secret, salt, purpose, keyBytes) // Only an excessive length is an error.
	return (*Key)(key)
}

func fileCipher(dataKey, salt []byte) cipher.Block { return derive(dataKey, salt, "file key").block() }

func (fs *FS) isPlain(name string) bool {
	base := fs.PathBase(name)
	return slices.ContainsFunc(fs.plain, func(prefix string) bool { return strings.HasPrefix(base, prefix) })
}

// Create implements vfs.FS. The header becomes durable with the first sync of the file's content.
func (fs *FS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	raw, err := fs.FS.Create(name, category)
	if err != nil || fs.isPlain(name) {
		return raw, err
	}
	salt, header := randomBytes(saltBytes), make([]byte, headerBytes)
	copy(header, withChecksum(append([]byte(fileMagic+fs.activeID), salt...)))
	if _, err := raw.Write(header); err != nil {
		return nil, errors.Join(err, raw.Close())
	}
	block := fileCipher(fs.dataKeys[fs.activeID], salt)
	return &file{File: raw, block: block, appending: keystreamAt(block, 0)}, nil
}

// ReuseForWrite implements vfs.FS. It creates a new file, because a crash could leave the old header, and so the old
// key, in front of new content.
func (fs *FS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := fs.Remove(from); err != nil {
		return nil, err
	}
	return fs.Create(to, category)
}

// Open implements vfs.FS.
func (fs *FS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	raw, err := fs.FS.Open(name, options...)
	if err != nil {
		return nil, err
	}
	return fs.decrypting(name, raw)
}

// OpenReadWrite implements vfs.FS. An encrypted file that is opened in this way can be synced, but not written.
func (fs *FS) OpenReadWrite(name string, category vfs.DiskWriteCategory, options ...vfs.OpenOption) (vfs.File, error) {
	raw, err := fs.FS.OpenReadWrite(name, category, options...)
	if err != nil {
		return nil, err
	}
	return fs.decrypting(name, raw)
}

// decrypting takes ownership of an existing file and returns a handle that reads its plaintext.
func (fs *FS) decrypting(name string, raw vfs.File) (vfs.File, error) {
	if fs.isPlain(name) {
		return raw, nil
	}
	header := make([]byte, usedHeaderBytes)
	if _, err := raw.ReadAt(header, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(err, raw.Close())
	}
	body, valid := checkedBody(header, fileMagic)
	if !valid {
		// Either the file was never synced, or it is damaged. Only the layers above know which, so the file reads as
		// noise, which fails their checksums.
		return &file{File: raw, block: new(Key).block()}, nil
	}
	dataKey, known := fs.dataKeys[string(body[:keyIDBytes])]
	if !known {
		// The engine takes an errno for a problem of the environment, and any other error for damage.
		return nil, errors.Join(raw.Close(),
			fmt.Errorf("%s is encrypted with a key that is not in the store's keyring: %w", name, syscall.EPERM))
	}
	return &file{File: raw, block: fileCipher(dataKey, body[keyIDBytes:])}, nil
}

// Stat implements vfs.FS.
func (fs *FS) Stat(name string) (vfs.FileInfo, error) {
	info, err := fs.FS.Stat(name)
	if err != nil || info.IsDir() || fs.isPlain(name) {
		return info, err
	}
	return contentInfo{info}, nil
}

// Unwrap implements vfs.FS.
func (fs *FS) Unwrap() vfs.FS { return fs.FS }
