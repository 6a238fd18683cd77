package catalog

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/hlc"
)

// snapshot is the whole schema at one epoch. It is immutable.
type snapshot struct {
	epoch uint64
	// asOf is the commit timestamp of the newest change in the snapshot.
	asOf  hlc.Timestamp
	byID  map[ID]Descriptor
	names map[nameKey]ID
	// functions maps a name to its overloads.
	functions map[string][]*Function
	types     *TypeSet

	lists sync.Once
	// sorted holds all descriptors, ordered by ID. It is computed once, under lists.
	sorted []Descriptor
}

// readSnapshot reads the whole schema through the transaction t. The reads are not added to t's read set, so a later
// schema change does not prevent t from refreshing to a higher timestamp. The scan is repeated if t's timestamp moves
// during it, because its pages could then be inconsistent.
func (m *Manager) readSnapshot(ctx context.Context, t *txn.Txn) (*snapshot, error) {
	for {
		at := t.ReadTimestamp()
		if s, err := m.scanSchema(ctx, t); err != nil || t.ReadTimestamp() == at {
			return s, err
		}
	}
}

// scanSchema scans all descriptors. The result is consistent only if t's read timestamp has not moved meanwhile.
func (m *Manager) scanSchema(ctx context.Context, t *txn.Txn) (*snapshot, error) {
	s := &snapshot{byID: map[ID]Descriptor{}, names: map[nameKey]ID{}, functions: map[string][]*Function{}}
	var descriptors []Descriptor
	span := kvpb.Request{Kind: kvpb.Scan, Key: keys.DescriptorPrefix, EndKey: keys.PrefixEnd(keys.DescriptorPrefix)}
	for {
		responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{span}, TargetBytes: 4 << 20, Untracked: true})
		if err != nil {
			return nil, err
		}
		for _, row := range responses[0].Rows {
			if string(row.Key) == string(epochKey) {
				if s.epoch, err = decodeEpoch(row.Value); err != nil {
					return nil, err
				}
				s.asOf = s.asOf.Max(row.Timestamp)
				continue
			}
			d, err := decode(row)
			if err != nil {
				return nil, err
			}
			descriptors = append(descriptors, d)
		}
		if responses[0].Resume == nil {
			return s, s.fill(descriptors, m.lateLabel)
		}
		span.Key = responses[0].Resume.Key
	}
}

// fill adds freshly decoded descriptors to an empty snapshot.
func (s *snapshot) fill(descriptors []Descriptor, lateLabel lateLabelFunc) error {
	userTypes := map[ID]*Type{}
	var rowTypes []ID
	for _, d := range descriptors {
		if t, ok := d.(*Type); ok {
			userTypes[t.ID] = t
		}
		s.byID[d.Head().ID], rowTypes = d, append(rowTypes, RowTypesUsedBy(d)...)
	}
	s.types = newTypeSet(userTypes, rowTypes, s.finder(), lateLabel)
	for _, d := range descriptors {
		err := s.types.attachInPlace(d)
		if err != nil {
			s.types.substituteMissing(d)
			err = s.types.attachInPlace(d)
		}
		if err != nil {
			return fmt.Errorf("%s %q: %w", KindName(d), d.Head().Name, err)
		}
		s.put(d)
	}
	return nil
}

// finder returns a finder for the snapshot's descriptors and the virtual ones.
func (s *snapshot) finder() finder { return finder(findVirtual).with(s.byID) }

// put adds d to a snapshot under construction.
func (s *snapshot) put(d Descriptor) {
	h := d.Head()
	s.byID[h.ID] = d
	for _, n := range namesOf(d) {
		s.names[n] = h.ID
	}
	if f, ok := d.(*Function); ok {
		s.functions[f.Name] = append(slices.Clip(s.functions[f.Name]), f)
	}
	s.asOf = s.asOf.Max(h.ModificationTime)
}

// with returns the snapshot that results from applying the changes of a transaction that committed at the given epoch
// and timestamp. A nil descriptor in changes means that it was dropped.
func (s *snapshot) with(changes map[ID]Descriptor, epoch uint64, at hlc.Timestamp) *snapshot {
	n := &snapshot{
		epoch: epoch, asOf: s.asOf, byID: maps.Clone(s.byID), names: maps.Clone(s.names),
		functions: maps.Clone(s.functions),
	}
	if n.types = s.types.with(changes, s.finder().with(changes)); n.types != s.types {
		// Every descriptor with a user-defined type is replaced by a copy that has the new types.
		all := make(map[ID]Descriptor, len(changes))
		for id, d := range s.byID {
			if d.Head().types != nil {
				all[id] = d
			}
		}
		maps.Copy(all, changes)
		changes = all
	}
	for id := range changes {
		if old := n.byID[id]; old != nil {
			for _, name := range namesOf(old) {
				delete(n.names, name)
			}
			if f, ok := old.(*Function); ok {
				n.functions[f.Name] = slices.DeleteFunc(slices.Clone(n.functions[f.Name]),
					func(o *Function) bool { return o.ID == id })
			}
			delete(n.byID, id)
		}
	}
	for _, d := range changes {
		if !n.types.isAttached(d) {
			// attach cannot fail here, because d's types were resolved before, and it keeps any that the new set lacks.
			d, _ = n.types.attach(d)
		}
		if d != nil {
			n.put(d)
		}
	}
	n.asOf = n.asOf.Max(at)
	return n
}

// all returns the descriptors, ordered by ID.
func (s *snapshot) all() []Descriptor {
	s.lists.Do(func() {
		s.sorted = make([]Descriptor, 0, len(s.byID))
		for _, d := range s.byID {
			s.sorted = append(s.sorted, d)
		}
		slices.SortFunc(s.sorted, func(a, b Descriptor) int { return cmp.Compare(a.Head().ID, b.Head().ID) })
	})
	return s.sorted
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
