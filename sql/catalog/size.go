package catalog

import (
	"context"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

const (
	// An estimate reads up to this many entries of an index, or about this many bytes.
	sizeSampleEntries = 1000
	sizeSampleBytes   = 1 << 20
	// pageBytes is the size of PostgreSQL's pages, to which estimates are rounded up.
	pageBytes = 8192
)

// EstimateBytes estimates the total size of the keys and values of some indexes of a table. The size is that of one
// replica, without compression or old versions. A small index is measured. For a large one, the first entries are
// extrapolated to the table's row count, which lags behind recent writes.
func (x *Transaction) EstimateBytes(ctx context.Context, t *Table, indexes []*Index) (total int64, _ error) {
	if t.IsVirtual() || t.IsPartitioned() {
		return 0, nil
	}
	var counters *RowCounters
	for _, ix := range indexes {
		if ix.ID == t.Primary.ID && t.MayHaveLargeValues() {
			large, err := x.estimateLargeValues(ctx, t)
			if err != nil {
				return 0, err
			}
			total += large
		}
		bytes, found, err := x.measureFirst(ctx, t.IndexPrefix(ix))
		if err != nil {
			return 0, err
		}
		if sampled := int64(len(found.Rows)); found.Resume != nil && sampled > 0 {
			if counters == nil {
				c, err := x.ReadRowCounters(ctx, t.ID)
				if err != nil {
					return 0, err
				}
				counters = &c
			}
			perRow := bytes / sampled
			if ix.Method == "gin" { // It has many entries for a row, which together are about as large as the row.
				perRow = int64(counters.Bytes / max(counters.Rows, 1))
			}
			bytes = max(bytes, perRow*counters.Live)
		}
		total += (bytes + pageBytes - 1) / pageBytes * pageBytes
	}
	return total, nil
}

// measureFirst reads the first entries under a prefix, and returns their size.
func (x *Transaction) measureFirst(ctx context.Context, prefix []byte) (bytes int64, _ *kvpb.Response, _ error) {
	found, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)}},
		MaxKeys:  sizeSampleEntries, TargetBytes: sizeSampleBytes, Untracked: true,
	})
	if err != nil {
		return 0, nil, err
	}
	for _, e := range found[0].Rows {
		bytes += int64(len(e.Key) + len(e.Value))
	}
	return bytes, &found[0], nil
}

// estimateLargeValues returns the size of a table's large values. If there are many, that is their size on disk.
func (x *Transaction) estimateLargeValues(ctx context.Context, t *Table) (int64, error) {
	prefix := keys.LargeValues(uint32(t.ID), uint32(t.Primary.ID))
	bytes, found, err := x.measureFirst(ctx, prefix)
	if err != nil || found.Resume == nil {
		return bytes, err
	}
	_, onDisk, err := x.manager.config.DB.Sample(ctx, kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}, 0)
	return max(bytes, onDisk), err
}
