package catalog

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// fromOldest calls read with later and later timestamps, until it does not fail for lack of history. It returns the
// last timestamp. Only the ranges know how much history they have, because they collect garbage when it is worth it.
func fromOldest(read func(hlc.Timestamp) error) (hlc.Timestamp, error) {
	for at := (hlc.Timestamp{WallTime: 1}); ; {
		err := read(at)
		collected, ok := errors.AsType[*kvpb.BatchTimestampBeforeGCError](err)
		if !ok || collected.Threshold.LessEq(at) {
			return at, err
		}
		at = collected.Threshold
	}
}

// OldestTime returns the oldest time at which a database existed and can still be read entirely. The result is rounded
// up to a microsecond, so that it can be written as a timestamptz.
func (m *Manager) OldestTime(ctx context.Context, database ID) (oldest hlc.Timestamp, err error) {
	db, key := m.config.DB, descriptorKey(database)
	_, err = fromOldest(func(at hlc.Timestamp) error {
		oldest = at
		im, err := m.ImageAt(ctx, at)
		if err == nil && im.Get(database) == nil {
			versions := txn.Export{Span: kvpb.Span{Key: key, EndKey: keys.Next(key)}, Since: at,
				Until: db.Clock().Now()}
			for version, err := range db.Pairs(ctx, versions) {
				if err != nil {
					return err
				}
				oldest = version.Timestamp
			}
			im, err = m.ImageAt(ctx, oldest)
		}
		if err != nil || im.Get(database) == nil {
			return err
		}
		// The present tables count too, because a later time must not fail for one that has been created since.
		contents := im.s.permanentContents(database)
		present := m.current.Load()
		if present.byID.has(database) {
			contents = append(contents, present.permanentContents(database)...)
		}
		return m.probeHistory(ctx, append(contents, LargeObjectTable(database)), oldest)
	})
	return hlc.Timestamp{WallTime: oldest.Time().Truncate(time.Microsecond).Add(time.Microsecond).UnixNano()}, err
}

// probeHistory fails as a read of all data of some descriptors at a timestamp would, but reads next to nothing.
func (m *Manager) probeHistory(ctx context.Context, all []Descriptor, at hlc.Timestamp) error {
	var prefixes [][]byte
	for _, d := range sortedByID(all) {
		if t, ok := d.(*Table); ok {
			prefixes = append(prefixes, t.ColocatedPrefixes()...)
		} else if d.Kind() != SequenceKind {
			continue
		}
		prefixes = append(prefixes, keys.Table(uint32(d.Head().ID)))
	}
	for chunk := range slices.Chunk(prefixes, 256) {
		b := &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: at}}
		for _, prefix := range chunk { // These history scans cover an empty interval.
			b.Requests = append(b.Requests,
				kvpb.Request{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix), RefreshFrom: at})
		}
		if _, err := m.config.DB.NonTransactional().Send(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

// EachDropped calls visit with the last version of each descriptor that has been dropped within the retained history of
// the schema, and with the timestamp of that transaction. The types of the descriptor are not resolved.
func (m *Manager) EachDropped(ctx context.Context, visit func(last Descriptor, at hlc.Timestamp) error) error {
	db, rest := m.config.DB, DescriptorSpan()
	now := db.Clock().Now()
	_, err := fromOldest(func(since hlc.Timestamp) error {
		for version, err := range db.Changes(ctx, rest, since, now) {
			if err != nil {
				return err
			}
			rest.Key = keys.Next(version.Key)
			if version.Value != nil {
				continue
			}
			before := txn.Export{Span: kvpb.Span{Key: version.Key, EndKey: rest.Key}, Until: version.Timestamp.Prev()}
			for last, err := range db.Pairs(ctx, before) {
				var d Descriptor
				if err == nil {
					d, err = decode(last)
				}
				if err == nil {
					err = visit(d, version.Timestamp)
				}
				if err != nil {
					return err
				}
			}
		}
		return nil
	})
	return err
}
