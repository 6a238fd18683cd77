package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// shardMerger reads the shards of a hash-sharded index side by side, and merges their entries into key order.
type shardMerger struct {
	shards []*shardReader // those that are not exhausted
	// order compares two keys of any shards, in the direction of the scan.
	order func(a, b []byte) int
	page  []kvpb.KeyValue
}

type shardReader struct {
	fetcher fetcher
	page    []kvpb.KeyValue // the entries that were fetched but not yet merged
}

// mergeShards returns a source for the spans in s.ranges. It returns nil if it is enough to read them one after the
// other, and may reorder them for that purpose.
func (s *scan) mergeShards(first int64) pageSource {
	at := len(s.layout.Prefix()) // the position of the shard in a key
	m := &shardMerger{order: func(a, b []byte) int { return bytes.Compare(a[at+1:], b[at+1:]) }}
	if s.node.Reverse {
		m.order = func(a, b []byte) int { return bytes.Compare(b[at+1:], a[at+1:]) }
	}
	if !slices.ContainsFunc(s.node.Spans, isRangeOfFirstColumn) && s.node.Spans != nil {
		slices.SortFunc(s.ranges, func(a, b keySpan) int { return m.order(a.start, b.start) })
		return nil
	}
	for rest := slices.Clone(s.ranges); len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].start[at] == rest[0].start[at] {
			n++
		}
		f := &s.fetcher
		r := &shardReader{fetcher: fetcher{
			rt: f.rt, table: f.table, reverse: f.reverse, lock: f.lock, statementRows: f.statementRows,
			filtered: f.filtered, pace: f.pace, account: account{rt: f.rt}, sharedStats: f.stats(),
			revisions: f.revisions, sequential: f.sequential,
		}}
		r.fetcher.start(rest[:n:n], nil, first)
		m.shards, rest = append(m.shards, r), rest[n:]
	}
	return m
}

func isRangeOfFirstColumn(s plan.Span) bool { return len(s.Equal) == 0 }

func (m *shardMerger) nextPage(ctx context.Context) (_ []kvpb.KeyValue, err error) {
	for _, r := range m.shards {
		if len(r.page) > 0 {
			continue
		}
		if r.page, err = r.fetcher.next(ctx); err != nil {
			return nil, err
		}
		if len(r.page) == 0 {
			r.fetcher.close()
		}
	}
	m.shards = slices.DeleteFunc(m.shards, func(r *shardReader) bool { return len(r.page) == 0 })
	// The merged page ends with the first shard's page that runs out, because that shard may continue with any key.
	m.page = m.page[:0]
	for len(m.shards) > 0 {
		least := slices.MinFunc(m.shards, func(a, b *shardReader) int { return m.order(a.page[0].Key, b.page[0].Key) })
		m.page, least.page = append(m.page, least.page[0]), least.page[1:]
		if len(least.page) == 0 {
			break
		}
	}
	return m.page, nil
}

func (m *shardMerger) close() {
	for _, r := range m.shards {
		r.fetcher.close()
	}
}
