package catalog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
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

// ExplainLostHistory is Manager.ExplainLostHistory for the user of x.
func (x *Transaction) ExplainLostHistory(ctx context.Context, err error, database string) error {
	return x.manager.ExplainLostHistory(ctx, err, Names{Database: database, User: x.names.User})
}

// ExplainLostHistory returns err, unless it is the failure of a read in a database whose history is gone. It then
// returns error 72000 with the oldest possible time and the backups that cover the wanted one, as far as it can find
// them out. Their locations are shown only to a user who may monitor the cluster.
func (m *Manager) ExplainLostHistory(ctx context.Context, err error, names Names) error {
	lost, ok := errors.AsType[*kvpb.BatchTimestampBeforeGCError](err)
	if !ok {
		return err
	}
	x := &Transaction{manager: m, names: names, private: m.current.Load()}
	rights, rightsErr := x.Rights(ctx, names.User)
	backups, backupsErr := m.BackupCoverage(ctx)
	oldest, oldestErr := m.OldestTime(ctx, x.databaseID())
	if cmp.Or(rightsErr, backupsErr, oldestErr) != nil {
		return err
	}
	format := func(at hlc.Timestamp) string { return m.config.DB.Clock().TimeOf(at).Format(timeLayout) }
	e := pgerror.New(pgerror.SnapshotTooOld, "snapshot too old").
		WithDetail("The row versions of %s have been garbage-collected. The oldest possible time in database %q is %s.",
			format(lost.Timestamp), names.Database, format(oldest.Max(lost.Threshold.Add(time.Microsecond))))
	var covering []string
	for _, b := range backups {
		if cmp.Or(b.Database, names.Database) != names.Database || lost.Timestamp.Less(b.From) ||
			b.To.Less(lost.Timestamp) {
			continue
		}
		if b.Tables != nil {
			b.Location += " (only " + strings.Join(b.Tables, ", ") + ")"
		}
		covering = append(covering, b.Location)
	}
	switch {
	case covering == nil:
		return e.WithHint(
			"No backup covers exactly that time. The view cairn.restorable lists those that can be restored.")
	case !rights.Has(ReadAllStats):
		return e.WithHint("A backup covers that time. A superuser can restore it.")
	}
	return e.WithHint("Use \"cairn restore --as-of='%s'\" with the backup at %s.", format(lost.Timestamp),
		strings.Join(covering, " or "))
}

const timeLayout = "2006-01-02 15:04:05.999999-07"
