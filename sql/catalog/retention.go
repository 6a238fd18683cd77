package catalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// The GC TTL, for which old row versions are kept, is a property of a database. Ranges know only about tables, so the
// TTL is published under one key per table, by the transaction that creates the table or alters the database. Package
// kv/retention reads those keys. The key of a dropped table also names its database, and stays until its data is gone.
// So does the key of the colocated indexes of a database, which stays until the database is gone.

// retentionOf returns the request that publishes a table's GC TTL in seconds. Zero selects the cluster's default.
func retentionOf(table ID, seconds int64) kvpb.Request {
	key := keys.Retention(uint32(table))
	if seconds == 0 {
		return kvpb.Request{Kind: kvpb.Delete, Key: key}
	}
	return kvpb.Request{Kind: kvpb.Put, Key: key, Value: binary.AppendUvarint(nil, uint64(seconds))}
}

func databaseRetention(key []byte, database *Database, mark []byte) kvpb.Request {
	ttl := binary.AppendUvarint(nil, uint64(database.GCTTL))
	return kvpb.Request{Kind: kvpb.Put, Key: key, Value: slices.Concat(ttl, encodeID(database.ID), mark)}
}

// retainedID returns the table ID under which the data of a descriptor is stored, or 0 if it has none.
func retainedID(d Descriptor) ID {
	switch d.Kind() {
	case TableKind, SequenceKind:
		return d.Head().ID
	case DatabaseKind:
		return largeObjectTableID(d.Head().ID)
	}
	return 0
}

// appendRetention appends the requests that publish the GC TTL of a descriptor that is new, or of a table that has
// become colocated.
func (x *Transaction) appendRetention(requests []kvpb.Request, old, d Descriptor) []kvpb.Request {
	db, isDatabase := d.(*Database)
	if !isDatabase {
		db, _ = x.peek(DatabaseOf(d)).(*Database)
	}
	if db == nil || retainedID(d) == 0 {
		return requests
	}
	if db.GCTTL > 0 && old == nil {
		requests = append(requests, retentionOf(retainedID(d), db.GCTTL))
	}
	if t, ok := d.(*Table); ok && t.Tenant != 0 && (old == nil || old.(*Table).Tenant == 0) {
		requests = append(requests, databaseRetention(keys.GroupRetention(uint32(db.ID)), db, nil))
	}
	return requests
}

// Dropped identifies the dropping of a descriptor with data. A flashback lets that happen several times.
type Dropped struct {
	Table   ID      `json:"table"`
	Version Version `json:"version"`
}

func (d Dropped) mark() []byte { return binary.BigEndian.AppendUint64(nil, uint64(d.Version)) }

// RetainDropped keeps the data of a dropped table or sequence, or the large objects of a dropped database, under the
// database's GC TTL until ForgetDropped is called with the result.
func (x *Transaction) RetainDropped(ctx context.Context, d Descriptor) (Dropped, error) {
	dropped := Dropped{retainedID(d), d.Head().Version}
	database, err := find(ctx, x, func() *Database {
		database, _ := x.peek(cmp.Or(DatabaseOf(d), d.Head().ID)).(*Database)
		return database
	})
	if err == nil && database != nil {
		publish := databaseRetention(keys.Retention(uint32(dropped.Table)), database, dropped.mark())
		_, err = x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{publish}})
	}
	return dropped, err
}

// retainAgain undoes RetainDropped for a descriptor that is about to be stored again.
func (x *Transaction) retainAgain(ctx context.Context, d Descriptor) (err error) {
	if retainedID(d) != 0 {
		_, err = x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{retentionOf(retainedID(d), 0)}})
	}
	return err
}

// ForgetDropped deletes the GC TTLs of dropped descriptors that have not come back, and that of their dropped database
// unless that is 0.
func ForgetDropped(ctx context.Context, db *txn.DB, all []Dropped, database ID) error {
	if len(all) == 0 {
		return nil
	}
	return db.Run(ctx, txn.Options{Name: "forget dropped tables"}, func(ctx context.Context, t *txn.Txn) error {
		reads, writes := &txn.Batch{}, &txn.Batch{}
		for _, d := range all {
			reads.Requests = append(reads.Requests, kvpb.Request{Kind: kvpb.Get, Key: keys.Retention(uint32(d.Table))})
		}
		published, err := t.Send(ctx, reads)
		if err != nil {
			return err
		}
		for i, d := range all {
			if bytes.HasSuffix(published[i].Value, d.mark()) {
				writes.Requests = append(writes.Requests, retentionOf(d.Table, 0))
			}
		}
		if database != 0 {
			writes.Requests = append(writes.Requests,
				kvpb.Request{Kind: kvpb.Delete, Key: keys.GroupRetention(uint32(database))})
		}
		_, err = t.Send(ctx, writes)
		return err
	})
}

// SetGCTTL sets the number of seconds for which old versions of a database's rows are kept. Zero selects the cluster's
// default.
func (x *Transaction) SetGCTTL(ctx context.Context, database *Database, seconds int64) error {
	d := Clone(Descriptor(database)).(*Database)
	d.GCTTL = seconds
	if err := x.Write(ctx, d); err != nil {
		return err
	}
	all, err := x.Find(ctx, ContentsOf(d.ID)...)
	if err != nil {
		return err
	}
	published, err := x.txn.Send(ctx, &txn.Batch{AllWrites: true, Requests: []kvpb.Request{
		{Kind: kvpb.Scan, Key: keys.RetentionPrefix, EndKey: keys.PrefixEnd(keys.RetentionPrefix)},
	}})
	if err != nil {
		return err
	}
	batch := &txn.Batch{}
	for _, row := range published[0].Rows {
		_, n := binary.Uvarint(row.Value)
		if mark, ok := bytes.CutPrefix(row.Value[max(n, 0):], encodeID(d.ID)); ok {
			batch.Requests = append(batch.Requests, databaseRetention(row.Key, d, mark))
		}
	}
	for _, stored := range append(all, d) {
		if retainedID(stored) != 0 {
			batch.Requests = append(batch.Requests, retentionOf(retainedID(stored), seconds))
		}
	}
	_, err = x.txn.Send(ctx, batch)
	return err
}

// GCTTLSetting names the database setting for how long old row versions are kept before garbage collection.
const GCTTLSetting = "gc_ttl"
