package encryption

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/raftstore/engine"
)

const keyBytes = 32

// Key is an AES-256 key.
type Key [keyBytes]byte

// ParseKey parses 64 hexadecimal digits, which white space may surround. Any other text is an error.
func ParseKey(text []byte) (*Key, error) {
	raw, err := hex.DecodeString(string(bytes.TrimSpace(text)))
	if err != nil || len(raw) != keyBytes {
		return nil, errors.New("a key must consist of 64 hexadecimal digits")
	}
	return (*Key)(raw), nil
}

func (k *Key) block() cipher.Block {
	block, _ := aes.NewCipher(k[:]) // Only a wrong length is an error.
	return block
}

func (k *Key) gcm() cipher.AEAD {
	gcm, _ := cipher.NewGCMWithRandomNonce(k.block()) // Only a cipher other than AES is an error.
	return gcm
}

// ErrWrongKey reports that the keyring is intact, but was encrypted with another key.
var ErrWrongKey = errors.New("the store is encrypted with another key")

// keyringMagic begins a keyring file. The sealed data keys follow, and then a checksum, which tells a corrupt keyring
// from a wrong key.
const keyringMagic = "cairn keyring 1\n"

// KeyringFiles returns the names of the keyring's two copies, in the order in which they are written.
func KeyringFiles() []string { return []string{"keyring", "keyring-copy"} }

// HasKeyring reports whether a store has at least one copy of a keyring.
func HasKeyring(disk vfs.FS, dir string) (bool, error) {
	names, err := disk.List(dir)
	return slices.ContainsFunc(KeyringFiles(), func(name string) bool { return slices.Contains(names, name) }), err
}

// openKeyring returns the concatenated data keys, oldest first. It adds a key if the keyring is new or is encrypted
// with old. Both copies are durable before it returns, so no file ever uses a key that one of them lacks.
func openKeyring(disk vfs.FS, dir string, key, old *Key) (dataKeys []byte, err error) {
	copies, err := readKeyring(disk, dir)
	if err != nil {
		return nil, err
	}
	addKey := len(copies) == 0
	if len(copies) > 0 {
		// The copies differ after an interrupted rotation, or if an operator has put back an old one. Keys are only
		// appended, so the longest is the newest. Using another would overwrite keys that files depend on.
		sealed := slices.MaxFunc(copies, func(a, b []byte) int { return len(a) - len(b) })
		if dataKeys, err = key.gcm().Open(nil, nil, sealed, nil); err != nil && old != nil {
			dataKeys, err = old.gcm().Open(nil, nil, sealed, nil)
			addKey = true
		}
		if err != nil {
			return nil, ErrWrongKey
		}
	}
	if addKey {
		dataKeys = append(dataKeys, randomBytes(keyBytes)...)
	} else if len(copies) == 2 && bytes.Equal(copies[0], copies[1]) {
		return dataKeys, nil
	}
	content := withChecksum(key.gcm().Seal([]byte(keyringMagic), nil, dataKeys, nil))
	for _, name := range KeyringFiles() {
		if err := engine.WriteFile(disk, disk.PathJoin(dir, name), bytes.Clone(content)); err != nil {
			return nil, err
		}
	}
	return dataKeys, nil
}

// readKeyring returns the sealed keys of each valid copy. It fails if copies exist but none is valid.
func readKeyring(disk vfs.FS, dir string) (copies [][]byte, corrupt error) {
	for _, name := range KeyringFiles() {
		content, err := engine.ReadFile(disk, disk.PathJoin(dir, name))
		switch body, valid := checkedBody(content, keyringMagic); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case !valid:
			corrupt = fmt.Errorf("%s is corrupt, and the keyring has no valid copy", name)
		default:
			copies = append(copies, body)
		}
	}
	if len(copies) == 0 {
		return nil, corrupt
	}
	return copies, nil
}

func withChecksum(b []byte) []byte { return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)) }

// checkedBody returns the bytes between the magic string and the checksum, if both are correct.
func checkedBody(content []byte, magic string) (body []byte, valid bool) {
	end := len(content) - crc32.Size
	if end < 0 || binary.BigEndian.Uint32(content[end:]) != crc32.ChecksumIEEE(content[:end]) {
		return nil, false
	}
	return bytes.CutPrefix(content[:end], []byte(magic))
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // It never returns an error.
	return b
}
