package catalog

import (
	"bytes"
	"context"
	"encoding/binary"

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

func databaseRetention(key []byte, database *Database) kvpb.Request {
	ttl := binary.AppendUvarint(nil, uint64(database.GCTTL))
	return kvpb.Request{Kind: kvpb.Put, Key: key, Value: append(ttl, encodeID(database.ID)...)}
}

// appendRetention appends the requests that publish the GC TTL of a table that is new or has become colocated.
func (x *Transaction) appendRetention(requests []kvpb.Request, old, d Descriptor) []kvpb.Request {
	t, isTable := d.(*Table)
	if !isTable {
		return requests
	}
	db, _ := x.peek(t.Database).(*Database)
	before, _ := old.(*Table)
	if db != nil && db.GCTTL > 0 && before == nil {
		requests = append(requests, retentionOf(t.ID, db.GCTTL))
	}
	if db != nil && t.Tenant != 0 && (before == nil || before.Tenant == 0) {
		requests = append(requests, databaseRetention(keys.GroupRetention(uint32(db.ID)), db))
	}
	return requests
}

// RetainDropped keeps the data of a dropped table under its database's GC TTL until ForgetDropped is called.
func (x *Transaction) RetainDropped(ctx context.Context, table, database ID) error {
	d, err := find(ctx, x, func() *Database {
		d, _ := x.peek(database).(*Database)
		return d
	})
	if err != nil || d == nil {
		return err
	}
	_, err = x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{databaseRetention(keys.Retention(uint32(table)), d)}})
	return err
}

// ForgetDropped deletes the GC TTLs of dropped tables, and of their dropped database unless that is 0.
func ForgetDropped(ctx context.Context, db *txn.DB, tables []ID, database ID) error {
	if len(tables) == 0 {
		return nil
	}
	return db.Run(ctx, txn.Options{Name: "forget dropped tables"}, func(ctx context.Context, t *txn.Txn) error {
		batch := &txn.Batch{}
		for _, id := range tables {
			batch.Requests = append(batch.Requests, retentionOf(id, 0))
		}
		if key := keys.GroupRetention(uint32(database)); database != 0 {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: key})
		}
		_, err := t.Send(ctx, batch)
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
	all, err := Find[*Table](ctx, x, ContentsOf(d.ID)...)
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
		if n > 0 && bytes.Equal(row.Value[n:], encodeID(d.ID)) {
			batch.Requests = append(batch.Requests, databaseRetention(row.Key, d))
		}
	}
	for _, t := range all {
		batch.Requests = append(batch.Requests, retentionOf(t.ID, seconds))
	}
	_, err = x.txn.Send(ctx, batch)
	return err
}

// GCTTLSetting names the database setting for how long old row versions are kept before garbage collection.
const GCTTLSetting = "gc_ttl"
