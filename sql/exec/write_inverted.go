package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// unpackedRows is the number of rows that a writer inserts with single entries before it begins to combine the entries
// of GIN indexes into segments. For so few rows, segments would save little and make work for VACUUM.
const unpackedRows = 16

// packing holds the entries of inserted rows that a tableWriter has yet to combine into segments.
type packing struct {
	// packers correspond to the writer's secondary indexes, and are nil for those that use no segments. The slice is
	// nil if none does.
	packers []*access.Packer
	// rows counts the rows that have been inserted since the packers were flushed.
	rows    int
	account account
}

func newPacking(rt *runtime, indexes []*access.Index) packing {
	p := packing{account: account{rt: rt}}
	for i, x := range indexes {
		if packer := x.NewPacker(); packer != nil {
			if p.packers == nil {
				p.packers = make([]*access.Packer, len(indexes))
			}
			p.packers[i] = packer
		}
	}
	return p
}

// packerFor returns the Packer for the current row's entries in a secondary index, or nil if they are written singly.
func (p *packing) packerFor(index int) *access.Packer {
	if p.packers == nil || p.rows <= unpackedRows {
		return nil
	}
	return p.packers[index]
}

// isFull charges the packers' memory, and reports whether they should be flushed.
func (p *packing) isFull() bool {
	var bytes int64
	for _, packer := range p.packers {
		if packer != nil {
			bytes += int64(packer.Bytes())
		}
	}
	return bytes > access.PackerBytes || !p.account.tryGrow(bytes-p.account.used)
}

// discard drops the entries of a failed execution.
func (p *packing) discard() {
	for _, packer := range p.packers {
		if packer != nil {
			packer.Reset()
		}
	}
	p.rows, p.account.used, p.account.held = 0, 0, 0
}

// flushPackers writes the entries that the packers hold. Some of the writes may remain pending.
func (w *tableWriter) flushPackers(ctx context.Context) error {
	p := &w.packing
	for i := range p.packers {
		packer := p.packerFor(i)
		if packer == nil {
			continue
		}
		err := packer.Flush(func(key, value []byte) error {
			if w.loaders != nil {
				return w.loaders[i+1].Add(ctx, key, value)
			}
			entry := cloneEntry(key, value)
			w.request(kvpb.Put, entry.Key, entry.Value)
			return w.sendIfFull(ctx)
		})
		if err != nil {
			return err
		}
	}
	p.rows = 0
	p.account.release()
	return nil
}

// updateInverted updates the inverted index w.secondary[i] for the change of old to row, either of which may be nil.
func (w *tableWriter) updateInverted(i int, old, row []types.Datum) error {
	x := w.secondary[i]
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
	if packer := w.packing.packerFor(i); packer != nil && row != nil {
		return packer.Add(w.rt.env.Types, row)
	}
	return w.changeEntries(x, old, row)
}

// changeEntries queues the writes that turn the entries of old into those of row, either of which may be nil. It leaves
// alone the entries that both have, so changing one field of a document costs two writes.
func (w *tableWriter) changeEntries(x *access.Index, old, row []types.Datum) error {
	var obsolete []kvpb.KeyValue // the entries of old that have not been compared yet, in key order
	deleteFirst := func() {
		w.unindexed = w.unindexed || access.UsesSegments(x.Index)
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
				obsolete = obsolete[1:]
				if same {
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
