package catalog

import (
	"context"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// The GC TTL, for which old row versions are kept, is a property of a database. Ranges know only about tables, so the
// TTL is published under one key per table, by the transaction that creates the table or alters the database. Package
// kv/retention reads those keys.

// retentionOf returns the request that publishes a table's GC TTL in seconds. Zero selects the cluster's default.
func retentionOf(table ID, seconds int64) kvpb.Request {
	key := keys.Retention(uint32(table))
	if seconds == 0 {
		return kvpb.Request{Kind: kvpb.Delete, Key: key}
	}
	return kvpb.Request{Kind: kvpb.Put, Key: key, Value: binary.AppendUvarint(nil, uint64(seconds))}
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
	batch := &txn.Batch{}
	for _, t := range all {
		batch.Requests = append(batch.Requests, retentionOf(t.ID, seconds))
	}
	_, err = x.txn.Send(ctx, batch)
	return err
}

// GCTTLSetting names the database setting for how long old row versions are kept before garbage collection.
const GCTTLSetting = "gc_ttl"
