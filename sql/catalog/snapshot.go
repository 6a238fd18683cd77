package catalog

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// snapshot is the whole schema at one epoch. It is immutable.
type snapshot struct {
	epoch uint64
	// asOf is the commit timestamp of the newest change in the snapshot.
	asOf  hlc.Timestamp
	byID  descriptorMap
	names cowMap[nameKey, ID]
	types *TypeSet
	// log has the IDs of the descriptors that changed in each of the most recent epochs, without gaps.
	log cowMap[logEpoch, []ID]
	// generalEpoch is the last epoch that may have changed something other than a table, view or sequence.
	generalEpoch uint64
	// owned has the memory for which each role pays. addedBytes is the memory of the descriptors that the snapshot does
	// not share with the one from which it was derived.
	owned      cowMap[nameKey, int64]
	addedBytes int64
}

// readSnapshot returns the schema at the read timestamp of t. The reads are not added to t's read set, so a later
// schema change does not prevent t from refreshing to a higher timestamp. They are repeated if t's timestamp moves
// between them, because they could then be inconsistent.
func (m *Manager) readSnapshot(ctx context.Context, t *txn.Txn) (*snapshot, error) {
	for {
		at := t.ReadTimestamp()
		responses, err := t.Send(ctx,
			&txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: epochKey}}, Untracked: true})
		if err != nil {
			return nil, err
		}
		if s, err := m.readSnapshotOf(ctx, t, responses[0]); t.ReadTimestamp() == at || err != nil {
			return s, err
		}
	}
}

// readSnapshotOf is one attempt of readSnapshot, for which t has read the epoch key. It derives the result from the
// node's cache, which may be older or newer, if it can find out which descriptors differ.
func (m *Manager) readSnapshotOf(ctx context.Context, t *txn.Txn, stored kvpb.Response) (*snapshot, error) {
	epoch, err := decodeEpoch(stored.Value)
	if err != nil {
		return nil, err
	}
	base := m.current.Load()
	if base.epoch == epoch {
		return base, nil
	}
	var log [][]ID
	ids, known := base.loggedSince(epoch)
	if base.epoch != 0 && base.epoch < epoch {
		if log, err = readChangeLog(ctx, t, base.epoch, epoch); err != nil {
			return nil, err
		}
		ids, known = slices.Compact(slices.Sorted(slices.Values(slices.Concat(log...)))), log != nil
	}
	var changes map[ID]Descriptor
	if known {
		changes, err = readDescriptors(ctx, t, ids)
	} else {
		base = m.emptySnapshot()
		changes, err = scanDescriptors(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	return base.with(changes, epoch, stored.Timestamp, log)
}

func (m *Manager) emptySnapshot() *snapshot {
	return &snapshot{types: newTypeSet(nil, nil, nil, m.lateLabel)}
}

// readDescriptors reads some descriptors. Those that do not exist are nil.
func readDescriptors(ctx context.Context, t *txn.Txn, ids []ID) (map[ID]Descriptor, error) {
	found := make(map[ID]Descriptor, len(ids))
	for chunk := range slices.Chunk(ids, 512) {
		batch := &txn.Batch{Untracked: true}
		for _, id := range chunk {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: descriptorKey(id)})
		}
		responses, err := t.Send(ctx, batch)
		if err != nil {
			return nil, err
		}
		for i, id := range chunk {
			found[id] = nil
			if responses[i].Value == nil {
				continue
			}
			row := kvpb.KeyValue{Key: descriptorKey(id), Value: responses[i].Value, Timestamp: responses[i].Timestamp}
			if found[id], err = decode(row); err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

// scanDescriptors reads all descriptors.
func scanDescriptors(ctx context.Context, t *txn.Txn) (map[ID]Descriptor, error) {
	found := map[ID]Descriptor{}
	span := kvpb.Request{Kind: kvpb.Scan, Key: descriptorKey(1), EndKey: keys.PrefixEnd(keys.DescriptorPrefix)}
	for {
		responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{span}, TargetBytes: 4 << 20, Untracked: true})
		if err != nil {
			return nil, err
		}
		for _, row := range responses[0].Rows {
			d, err := decode(row)
			if err != nil {
				return nil, err
			}
			found[d.Head().ID] = d
		}
		if responses[0].Resume == nil {
			return found, nil
		}
		span.Key = responses[0].Resume.Key
	}
}

// finder returns a finder for the snapshot's descriptors and the virtual ones.
func (s *snapshot) finder() finder {
	return func(id ID) Descriptor { return cmp.Or(s.byID.get(id), virtualByID[id]) }
}

// with returns the snapshot of another epoch, which was committed at the given timestamp. changes holds the descriptors
// that differ, with nil for those that do not exist, and with takes ownership of them. log has the entries of the
// change log between the two epochs, or is nil if the result is older than s or the entries are unknown.
func (s *snapshot) with(changes map[ID]Descriptor, epoch uint64, at hlc.Timestamp, log [][]ID) (*snapshot, error) {
	n := &snapshot{
		epoch: epoch, asOf: at, byID: s.byID.fork(), names: s.names.fork(), generalEpoch: s.generalEpoch,
		types: s.types.with(maps.All(changes), s.finder().with(changes)), owned: s.owned.fork(),
	}
	if log != nil {
		n.log = s.log.fork()
		n.remember(log)
	}
	for id, d := range changes {
		old := s.byID.get(id)
		n.count(old, -1)
		n.count(d, 1)
		n.addedBytes += bytesOf(d)
		if either := cmp.Or(d, old); either != nil && kinds[either.Kind()].class != relationClass {
			n.generalEpoch = epoch
		}
		if old != nil && (d == nil || !slices.Equal(namesOf(old), namesOf(d))) {
			for _, name := range namesOf(old) {
				n.names.delete(name)
			}
		}
	}
	for id, d := range changes {
		if d == nil {
			n.byID.delete(id)
		} else if err := n.put(d); err != nil {
			return nil, fmt.Errorf("%s %q: %w", KindName(d), d.Head().Name, err)
		}
	}
	n.byID.reindex()
	if n.types.lineage != s.types.lineage {
		n.generalEpoch = epoch
		for d := range s.byID.search(ofClass(typedClass)) {
			if _, changed := changes[d.Head().ID]; !changed {
				// attach cannot fail here, because d's types were resolved before, and it keeps any that the set lacks.
				attached, _ := n.types.attach(d)
				n.byID.replace(attached)
			}
		}
	}
	return n, nil
}

// put resolves the types of d and adds it to a snapshot under construction.
func (s *snapshot) put(d Descriptor) error {
	if err := s.types.attachInPlace(d); err != nil {
		return err
	}
	h := d.Head()
	s.byID.set(h.ID, d)
	for _, n := range namesOf(d) {
		if s.names.get(n) != h.ID {
			s.names.set(n, h.ID)
		}
	}
	return nil
}

func decodeEpoch(value []byte) (uint64, error) {
	switch len(value) {
	case 0:
		return 0, nil
	case 8:
		return binary.BigEndian.Uint64(value), nil
	}
	return 0, pgerror.Newf(pgerror.DataCorrupted, "the schema epoch is damaged: %x", value)
}

func encodeEpoch(epoch uint64) []byte { return binary.BigEndian.AppendUint64(nil, epoch) }
