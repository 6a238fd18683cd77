package exec

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// A writer changes only its own row's entry of an index. Normally the key of an entry identifies its row. But while a
// unique index is being built, the table can have duplicates, and the key of one may hold the entry of another.

// sharedKey describes a pending write to a key that may hold the entry of another row.
type sharedKey struct {
	layout *rowenc.Layout
	row    []byte // the primary key of the row whose entry is meant
}

// changeEntry queues a new value for the entry that the row old has in a secondary B-tree, or its deletion if value is
// nil.
func (w *tableWriter) changeEntry(l *rowenc.Layout, old []types.Datum, key, value []byte) error {
	switch {
	case l.Index.State != catalog.Public && l.MustBeUnique(old):
		row, err := w.primary.AppendKey(nil, old)
		if err != nil {
			return err
		}
		if w.sharedKeys == nil {
			w.sharedKeys = map[int]sharedKey{}
		}
		w.sharedKeys[len(w.batch.Requests)] = sharedKey{l, row}
		w.queue(kvpb.Delete, key, value) // An upsert must not observe a write that keepOthersEntries has yet to decide.
	case value == nil:
		w.request(kvpb.Delete, key, nil)
	default:
		w.replace(key, value)
	}
	return nil
}

// keepOthersEntries turns each pending write that would hit another row's entry into a write of that same entry. Unlike
// no write, this conflicts with a concurrent backfill, which then reads the changed row again.
func (w *tableWriter) keepOthersEntries(ctx context.Context) error {
	if len(w.sharedKeys) == 0 {
		return nil
	}
	defer clear(w.sharedKeys)
	reads := txn.Batch{Latest: true, Untracked: true, AllWrites: true, LockTimeout: w.rt.env.LockTimeout}
	for i, q := range w.batch.Requests {
		if _, isShared := w.sharedKeys[i]; isShared {
			get := kvpb.Request{Kind: kvpb.Get, Key: q.Key, Lock: kvpb.LockNoKeyUpdate}
			reads.Requests = append(reads.Requests, get)
		}
	}
	responses, err := w.rt.send(ctx, &reads)
	if err != nil {
		return lockError(err, w.table)
	}
	entries := make(map[string][]byte, len(responses))
	for i := range responses {
		entries[string(reads.Requests[i].Key)] = responses[i].Value
	}
	for i := range w.batch.Requests {
		q := &w.batch.Requests[i]
		entry, wasRead := entries[string(q.Key)]
		if shared, isShared := w.sharedKeys[i]; isShared {
			if err := shared.decide(q, w.primary, entry); err != nil {
				return err
			}
		}
		if wasRead {
			entries[string(q.Key)] = q.Value
		}
	}
	return nil
}

// decide completes the write q, whose key holds entry or nil.
func (k sharedKey) decide(q *kvpb.Request, primary *rowenc.Layout, entry []byte) error {
	if entry != nil {
		owner, err := k.layout.PrimaryKey(nil, primary, entry)
		if err != nil {
			return err
		}
		if !bytes.Equal(owner, k.row) {
			q.Value = entry
		}
	}
	if q.Value != nil {
		q.Kind, q.Lock = kvpb.Put, kvpb.LockNoKeyUpdate
	}
	return nil
}
