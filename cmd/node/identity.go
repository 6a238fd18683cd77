package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/encryption"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/sql/catalog"
)

// identity is the content of a store's identity file. It is written when the node joins a cluster and when the cluster
// version increases.
type identity struct {
	ClusterID string       `json:"clusterId"`
	Node      kvpb.NodeID  `json:"node"`
	Store     kvpb.StoreID `json:"store"`
	// Bootstrapping is true while the first node of a cluster is creating the first range. After a crash, the next
	// start repeats the bootstrap.
	Bootstrapping bool `json:"bootstrapping,omitempty"`
	// Initial is what the bootstrap writes to the catalog. It is cleared together with Bootstrapping.
	Initial catalog.Initial `json:"initial,omitzero"`
	// ClusterVersion is the last cluster version that the node knew. Every build has stored a number under this name,
	// so each can tell that a store is not its own. RefusesBelow is the version of the oldest binary that may open it.
	ClusterVersion version.Version `json:"version"`
	RefusesBelow   version.Version `json:"refusesBelow"`
	Encrypted      bool            `json:"encrypted,omitempty"`
	// Checksum covers the other fields of the file.
	Checksum string `json:"checksum"`
}

// checkStoreVersion returns an error if the binary b may not open the store in dir. It reads only the identity, which
// is never encrypted. It must precede any other use of the store, because a refused store has to stay unchanged and
// its files could look damaged to this binary. An unreadable identity is left for opening the store to report.
func checkStoreVersion(fs vfs.FS, dir string, b version.Binary) error {
	id, _, _ := readIdentity(fs, dir)
	if id == nil {
		return nil
	}
	if err := b.Check(id.ClusterVersion, id.RefusesBelow); err != nil {
		return explainRefusal(fmt.Errorf("cannot open store %s: %w", dir, err))
	}
	return nil
}

// markAsOwner ties the store's data to the identity. A mismatch is not reported as damage, because a rebuild would then
// decommission the node that the identity really belongs to.
func (id *identity) markAsOwner(e *engine.Engines) error {
	err := e.SetOwner(fmt.Sprintf("%s/%d/%d", id.ClusterID, id.Node, id.Store))
	if errors.Is(err, engine.ErrOtherOwner) {
		return hint(fmt.Errorf("store %s has the %s of node %d, but %w", e.Dir, identityFile, id.Node, err),
			"put back the store's own files, or "+useNewStore)
	}
	return err
}

const (
	identityFile = "identity.json"
	// identityCopy is a second copy, so that the loss of one small file does not cost the whole store.
	identityCopy = "identity-copy.json"
)

// readIdentity returns the store's identity, or nil if it has none. intact reports whether both copies are valid.
// If a copy exists but none is valid, the error is a *engine.DamageError.
func readIdentity(fs vfs.FS, dir string) (id *identity, intact bool, err error) {
	var corrupt error
	intact = true
	// The main file takes precedence, because it is written first.
	for _, name := range []string{identityFile, identityCopy} {
		path := fs.PathJoin(dir, name)
		raw, err := engine.ReadFile(fs, path)
		if errors.Is(err, os.ErrNotExist) {
			intact = false
			continue
		}
		if err != nil {
			return nil, false, err
		}
		decoded, ok := decodeIdentity(raw)
		intact = intact && ok
		if !ok {
			corrupt = &engine.DamageError{Dir: dir, Cause: fmt.Errorf("%s is corrupt", path)}
		} else if id == nil {
			id = decoded
		}
	}
	if id == nil {
		return nil, false, corrupt
	}
	return id, intact, nil
}

func decodeIdentity(raw []byte) (id *identity, ok bool) {
	id = &identity{}
	if json.Unmarshal(raw, id) != nil || id.ClusterID == "" || id.Node == 0 || id.Store == 0 {
		return nil, false
	}
	if id.Checksum == "" {
		// Some development builds wrote no checksum. Their stores must be refused, not rebuilt as damaged ones.
		return id, id.ClusterVersion < version.First
	}
	checksum, err := identityChecksum(raw)
	return id, err == nil && id.Checksum == checksum
}

// identityChecksum returns the checksum of an encoded identity. It includes fields that this binary does not know.
func identityChecksum(raw []byte) (string, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(raw, &fields); err != nil {
		return "", err
	}
	delete(fields, "checksum")
	canonical, err := json.Marshal(fields)
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(canonical)), err
}

// writeIdentity durably replaces both copies of the store's identity.
func writeIdentity(fs vfs.FS, dir string, id identity) error {
	_, id.Encrypted = fs.(*encryption.FS)
	raw, err := json.Marshal(&id)
	if err != nil {
		return err
	}
	if id.Checksum, err = identityChecksum(raw); err != nil {
		return err
	}
	for _, name := range []string{identityFile, identityCopy} {
		if raw, err = json.MarshalIndent(&id, "", "  "); err != nil {
			return err
		}
		if err := engine.WriteFile(fs, fs.PathJoin(dir, name), append(raw, '\n')); err != nil {
			return err
		}
	}
	return nil
}
