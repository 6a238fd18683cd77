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

// retentionOf returns the request that publishes a table's GC TTL in seconds. Zero selects the cluster's default.
func retentionOf(table ID, seconds int64) kvpb.Request {
	key := keys.Retention(uint32(table))
	if seconds == 0 {
		return kvpb.Request{Kind: kvpb.Delete, Key: key}
	}
	return kvpb.Request{Kind: kvpb.Put, Key: key, Value: binary.AppendUvarint(nil, uint64(seconds))}
}

func droppedRetention(key []byte, database *Database) kvpb.Request {
	ttl := binary.AppendUvarint(nil, uint64(database.GCTTL))
	return kvpb.Request{Kind: kvpb.Put, Key: key, Value: append(ttl, encodeID(database.ID)...)}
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
	_, err = x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{droppedRetention(keys.Retention(uint32(table)), d)}})
	return err
}

// ForgetDropped deletes the GC TTLs of dropped tables.
func ForgetDropped(ctx context.Context, db *txn.DB, tables []ID) error {
	if len(tables) == 0 {
		return nil
	}
	return db.Run(ctx, txn.Options{Name: "forget dropped tables"}, func(ctx context.Context, t *txn.Txn) error {
		batch := &txn.Batch{}
		for _, id := range tables {
			batch.Requests = append(batch.Requests, retentionOf(id, 0))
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
			batch.Requests = append(batch.Requests, droppedRetention(row.Key, d))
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
