package catalog

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// The change log records which descriptors changed in each of the last changeLogLength epochs, so that a node updates
// its cache by reading only those. It is a ring of keys, which needs no cleanup. An entry holds its epoch followed by
// the IDs, all big-endian.
//
// The log is only a shortcut. If an entry has been overwritten, the reader scans all descriptors.
const changeLogLength = 4096

// logEpoch is an epoch as the key of snapshot.log.
type logEpoch uint64

func (e logEpoch) flatten() flatKey           { return flatKey{high: uint64(e)} }
func (logEpoch) unflatten(k flatKey) logEpoch { return logEpoch(k.high) }

func changeLogKey(epoch uint64) []byte {
	return binary.BigEndian.AppendUint16(slices.Clone(keys.SchemaLogPrefix), uint16(epoch%changeLogLength))
}

// logChanges returns the request that stores the entry of an epoch.
func logChanges(epoch uint64, changes descriptorMap) kvpb.Request {
	value := encodeEpoch(epoch)
	for id := range changes.all() {
		value = binary.BigEndian.AppendUint32(value, uint32(id))
	}
	return kvpb.Request{Kind: kvpb.Put, Key: changeLogKey(epoch), Value: value}
}

// readChangeLog returns the IDs that changed in each epoch above after, up to and including last. It returns nil if the
// log does not have all of these epochs.
func readChangeLog(ctx context.Context, t *txn.Txn, after, last uint64) (log [][]ID, _ error) {
	if last-after > changeLogLength {
		return nil, nil
	}
	batch := &txn.Batch{Untracked: true}
	for epoch := after + 1; epoch <= last; epoch++ {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: changeLogKey(epoch)})
	}
	responses, err := t.Send(ctx, batch)
	if err != nil {
		return nil, err
	}
	for i, r := range responses {
		if len(r.Value) < 8 || len(r.Value)%4 != 0 || binary.BigEndian.Uint64(r.Value) != after+1+uint64(i) {
			return nil, nil
		}
		var ids []ID
		for id := range slices.Chunk(r.Value[8:], 4) {
			ids = append(ids, ID(binary.BigEndian.Uint32(id)))
		}
		log = append(log, ids)
	}
	return log, nil
}

// remember adds the entries of the epochs up to s.epoch to the log of a snapshot under construction.
func (s *snapshot) remember(log [][]ID) {
	for i, ids := range log {
		epoch := logEpoch(s.epoch) - logEpoch(len(log)-1-i)
		s.log.set(epoch, ids)
		s.log.delete(epoch - changeLogLength)
	}
}

// loggedSince returns the sorted IDs of the descriptors that have changed since an earlier epoch, and whether the
// snapshot's log reaches back that far.
func (s *snapshot) loggedSince(epoch uint64) (ids []ID, known bool) {
	if epoch != s.epoch && !s.log.has(logEpoch(epoch+1)) {
		return nil, false
	}
	for _, changed := range s.log.from(logEpoch(epoch + 1)) {
		ids = append(ids, changed...)
	}
	slices.Sort(ids)
	return slices.Compact(ids), true
}

// changedSince returns the IDs of the descriptors that may differ between s and an older snapshot.
func (s *snapshot) changedSince(older *snapshot) []ID {
	ids, known := s.loggedSince(older.epoch)
	if known {
		return ids
	}
	for id, d := range s.byID.all() {
		if old := older.byID.get(id); old == nil || old.Head().Version != d.Head().Version {
			ids = append(ids, id)
		}
	}
	for id := range older.byID.all() {
		if !s.byID.has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}
