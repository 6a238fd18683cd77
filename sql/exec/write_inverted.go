package exec

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/access"
	"github.com/cairndb/cairn/sql/types"
)

// updateInverted updates an inverted index for the change of old to row, either of which may be nil.
func (w *tableWriter) updateInverted(x *access.Index, old, row []types.Datum) error {
	if old != nil && !w.indexExprs.hasEntry(x.Layout, old) {
		old = nil
	}
	if row != nil && (!receivesNewEntries(x.Index) || !x.HasEntryFor(row)) {
		row = nil
	}
	if old != nil && row != nil && identicalIn(w.table, old, row, x.Index.KeyColumnIDs()) &&
		sameIn(w.table, old, row, w.table.Primary.KeyColumnIDs()) {
		return nil
	}
	if row != nil && x.Index.Exclusion != nil {
		if err := w.rt.keyChecks.addExclusion(w.table, x, row); err != nil {
			return err
		}
	}
	return w.changeEntries(x, old, row)
}

// changeEntries queues the writes that turn the entries of old into those of row, either of which may be nil. It leaves
// alone the entries that both have, so changing one field of a document costs two writes.
func (w *tableWriter) changeEntries(x *access.Index, old, row []types.Datum) error {
	var obsolete []kvpb.KeyValue // the entries of old that have not been compared yet, in key order
	deleteFirst := func() {
		w.request(kvpb.Delete, obsolete[0].Key, nil)
		obsolete = obsolete[1:]
	}
	if old != nil {
		err := x.Entries(w.rt.env.Types, old, func(key, value []byte) error {
			obsolete = append(obsolete, cloneEntry(key, value))
			return nil
		})
		if err != nil {
			return err
		}
	}
	if row != nil {
		err := x.Entries(w.rt.env.Types, row, func(key, value []byte) error {
			for len(obsolete) > 0 && bytes.Compare(obsolete[0].Key, key) < 0 {
				deleteFirst()
			}
			if len(obsolete) > 0 && bytes.Equal(obsolete[0].Key, key) {
				same := bytes.Equal(obsolete[0].Value, value)
				if obsolete = obsolete[1:]; same {
					return nil
				}
			}
			entry := cloneEntry(key, value)
			w.request(kvpb.Put, entry.Key, entry.Value)
			return nil
		})
		if err != nil {
			return err
		}
	}
	for len(obsolete) > 0 {
		deleteFirst()
	}
	return nil
}

// cloneEntry copies a key and a value with one allocation.
func cloneEntry(key, value []byte) kvpb.KeyValue {
	both := slices.Concat(key, value)
	return kvpb.KeyValue{Key: both[:len(key):len(key)], Value: both[len(key):]}
}
