package node

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/raftstore/encryption"
	"github.com/cairndb/cairn/raftstore/engine"
)

// StoreKeys names the files with the keys of an encrypted store. It is empty for a store that is not encrypted.
type StoreKeys struct {
	File string
	// OldFile has the key that the one in File is to replace. It is optional.
	OldFile string
}

// unlock returns the file system through which the store in dir is used. It never returns a *engine.DamageError, so
// that a mistake about keys cannot make a node discard its data.
func (k StoreKeys) unlock(disk vfs.FS, dir string) (_ vfs.FS, err error) {
	key, err := readKey("--store-key", k.File)
	if err != nil {
		return nil, err
	}
	old, err := readKey("--old-store-key", k.OldFile)
	if err != nil {
		return nil, err
	}
	if key == nil && old != nil {
		return nil, errors.New("--old-store-key requires --store-key")
	}
	if err := checkEncryption(disk, dir, key != nil); err != nil || key == nil {
		return disk, err
	}
	lock, err := engine.LockStore(disk, dir)
	if err != nil {
		return nil, explainLocked(err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	// The files that stay readable hold no user data. checkStoreVersion reads the identity without a key.
	encrypted, err := encryption.Open(disk, dir, key, old, identityFile, identityCopy, engine.WatermarksFile)
	if err != nil {
		return nil, hint(fmt.Errorf("opening store %s with --store-key=%s: %w", dir, k.File, err),
			"to change the key, name the previous one with --old-store-key; see docs/how-to/encrypt-a-store.md")
	}
	return encrypted, nil
}

// readKey returns the key in a file, or nil if path is empty.
func readKey(flag, path string) (key *encryption.Key, _ error) {
	if path == "" {
		return nil, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, 4<<10)) // A device such as /dev/urandom has no end.
	if err == nil {
		key, err = encryption.ParseKey(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%s=%s: %w", flag, path, err)
	}
	return key, nil
}

// checkEncryption returns an error unless the store is new, or is encrypted exactly if there is a key.
func checkEncryption(disk vfs.FS, dir string, hasKey bool) error {
	switch hasKeyring, err := encryption.HasKeyring(disk, dir); {
	case err != nil:
		return err
	case hasKeyring && !hasKey:
		return hint(fmt.Errorf("store %s is encrypted", dir), "name the file with its key: --store-key=FILE")
	case hasKeyring:
		return nil
	}
	id, _, identityErr := readIdentity(disk, dir) // Opening the store reports the error.
	if id != nil && id.Encrypted {
		return hint(fmt.Errorf("store %s is encrypted, but both copies of its keyring are missing", dir),
			"put the keyring back; to replace the node instead, "+useNewStore)
	}
	_, err := disk.Stat(disk.PathJoin(dir, engine.WatermarksFile))
	if isNew := id == nil && identityErr == nil && errors.Is(err, fs.ErrNotExist); hasKey && !isNew {
		return hint(fmt.Errorf("store %s was created without encryption", dir),
			"omit --store-key; to encrypt existing data, see docs/how-to/encrypt-a-store.md")
	}
	return nil
}

// spillFS returns the file system for the spill files of a store.
func spillFS(store vfs.FS) vfs.FS {
	if encrypted, ok := store.(*encryption.FS); ok {
		return encrypted.Scratch()
	}
	return store
}
