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
)

// identity is the content of a store's identity file. It is written when the node joins a cluster and when the cluster
// version increases.
type identity struct {
	Version   int          `json:"version"`
	ClusterID string       `json:"clusterId"`
	Node      kvpb.NodeID  `json:"node"`
	Store     kvpb.StoreID `json:"store"`
	// Bootstrapping is true while the first node of a cluster is creating the first range. After a crash, the next
	// start repeats the bootstrap.
	Bootstrapping bool `json:"bootstrapping,omitempty"`
	// ClusterVersion is the last cluster version that the node knew. The first release leaves it zero. RefusesBelow is
	// the version of the oldest binary that may open the store.
	ClusterVersion version.Version `json:"clusterVersion,omitempty"`
	RefusesBelow   version.Version `json:"refusesBelow,omitempty"`
	// Checksum covers the other fields of the file. It is empty if the file was written by a binary that maintains
	// neither this checksum nor the store's watermarks.
	Checksum string `json:"checksum,omitempty"`
}

// expectFiles sets the options that say which files a store with this identity must have.
func (id *identity) expectFiles(o *engine.Options) {
	o.MustExist, o.MustHaveWatermarks = true, id.Checksum != ""
	o.RefusesOlderBinaries = id.RefusesBelow >= version.Watermarks
}

// claim ties the store's data to the identity. A mismatch is not reported as damage, because a rebuild would then
// decommission the node that the identity really belongs to.
func (id *identity) claim(e *engine.Engines) error {
	err := e.Claim(fmt.Sprintf("%s/%d/%d", id.ClusterID, id.Node, id.Store))
	if errors.Is(err, engine.ErrOtherOwner) {
		return hint(fmt.Errorf("store %s has the %s of node %d, but %w", e.Dir, identityFile, id.Node, err),
			"put back the store's own files, or start the node with an empty --store")
	}
	return err
}

// These are the format versions of the identity file. The first release reads only firstIdentity, so writing
// identityVersion prevents it from opening the store. In the same way, encryptedIdentity stops the releases that would
// take encrypted files for damaged ones.
const (
	firstIdentity     = 1
	identityVersion   = 2
	encryptedIdentity = 3
	identityFile      = "identity.json"
	// identityCopy is a second copy, so that the loss of one small file does not cost the whole store.
	identityCopy = "identity-copy.json"
)

// readIdentity returns the store's identity, or nil if it has none. intact reports whether both copies are valid and
// have a checksum. If a copy exists but none is valid, the error is a *engine.DamageError.
func readIdentity(fs vfs.FS, dir string) (id *identity, intact bool, err error) {
	var corrupt error
	intact = true
	// The main file takes precedence, because older binaries update only that one.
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
		intact = intact && ok && decoded.Checksum != ""
		if !ok {
			corrupt = &engine.DamageError{Dir: dir, Cause: fmt.Errorf("%s is corrupt", path)}
		} else if id == nil {
			id = decoded
		}
	}
	if id == nil {
		return nil, false, corrupt
	}
	if id.Version > encryptedIdentity {
		return nil, false, hint(fmt.Errorf("the store %s was written by a newer version of cairn", dir),
			"start it with that version")
	}
	return id, intact, nil
}

func decodeIdentity(raw []byte) (id *identity, ok bool) {
	id = &identity{}
	if json.Unmarshal(raw, id) != nil || id.ClusterID == "" || id.Node == 0 || id.Store == 0 {
		return nil, false
	}
	checksum, err := identityChecksum(raw)
	return id, err == nil && (id.Checksum == "" || id.Checksum == checksum)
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
	id.Version = firstIdentity
	if _, encrypted := fs.(*encryption.FS); encrypted {
		id.Version = encryptedIdentity
	} else if id.RefusesBelow > version.First {
		id.Version = identityVersion
	}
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
