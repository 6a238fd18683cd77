package engine

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Gaps are spans of the state engine in which a patched SSTable has lost entries. Keys in a gap may be missing, and
// keys that were overwritten or deleted may have returned. The spans are sorted and disjoint, and their bounds are keys
// without a version. The methods do not modify their receiver.
type Gaps []kvpb.Span

// Within returns the parts of the gaps that lie in s.
func (g Gaps) Within(s kvpb.Span) (parts Gaps) {
	for _, gap := range g {
		parts = parts.appendSpan(keys.Later(gap.Key, s.Key), keys.Earlier(gap.EndKey, s.EndKey))
	}
	return parts
}

// Without returns the parts of the gaps that lie outside of all the spans.
func (g Gaps) Without(spans ...kvpb.Span) Gaps {
	for _, s := range spans {
		var rest Gaps
		for _, gap := range g {
			rest = rest.appendSpan(gap.Key, keys.Earlier(gap.EndKey, s.Key))
			rest = rest.appendSpan(keys.Later(gap.Key, s.EndKey), gap.EndKey)
		}
		g = rest
	}
	return g
}

// with returns the union of the gaps and the spans.
func (g Gaps) with(spans ...kvpb.Span) (union Gaps) {
	all := slices.Concat(g, spans)
	slices.SortFunc(all, func(a, b kvpb.Span) int { return bytes.Compare(a.Key, b.Key) })
	for _, s := range all {
		union = union.appendSpan(s.Key, s.EndKey)
	}
	return union
}

// appendSpan is like append, for a span that starts at or after all others. It joins spans that touch.
func (g Gaps) appendSpan(start, end []byte) Gaps {
	switch last := len(g) - 1; {
	case bytes.Compare(start, end) >= 0:
		return g
	case last >= 0 && bytes.Compare(start, g[last].EndKey) <= 0:
		g[last].EndKey = keys.Later(g[last].EndKey, end)
		return g
	}
	return append(g, kvpb.Span{Key: start, EndKey: end})
}

// patchRecord is kept in the log engine, where it cannot be lost unnoticed.
type patchRecord struct {
	Files int
	Gaps  Gaps
	// Valid has the addresses whose keys are valid even in the gaps. The ranges of a group of colocated indexes share
	// their gaps, so none of them can close one by itself.
	Valid Gaps
}

// patchRecordKey sorts after the keys of all Raft logs.
const patchRecordKey = "\xffpatches"

func (e *Engines) loadPatches() error {
	record := &patchRecord{}
	e.patches.Store(record)
	value, closer, err := e.Log.Get([]byte(patchRecordKey))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return readError(e.Dir, "the Raft log database cannot be read", err)
	}
	defer closer.Close()
	return json.Unmarshal(value, record)
}

func (e *Engines) storePatches(record *patchRecord) error {
	value, err := json.Marshal(record)
	if err != nil {
		return err
	}
	if err := e.Log.Set([]byte(patchRecordKey), value, pebble.Sync); err != nil {
		return err
	}
	e.patches.Store(record)
	return nil
}

// Gaps returns the gaps that have not been closed. They only shrink while the store is open. It costs one atomic load.
func (e *Engines) Gaps() Gaps {
	record := e.patches.Load()
	if record == nil {
		return nil
	}
	return record.Gaps
}

// PatchedFiles returns the number of damaged SSTables that have been patched since the store was created.
func (e *Engines) PatchedFiles() int { return e.patches.Load().Files }

// CloseGaps durably records that the current content of the spans is valid. Calls must not be concurrent.
func (e *Engines) CloseGaps(ctx context.Context, spans ...kvpb.Span) error {
	if len(spans) == 0 {
		return nil
	}
	record := *e.patches.Load()
	record.Gaps = record.Gaps.Without(spans...)
	return e.storeFilled(ctx, &record)
}

// MarkValid durably records that all keys within some bounds are valid, until another SSTable is patched. It must not
// be concurrent with itself or CloseGaps.
func (e *Engines) MarkValid(ctx context.Context, b kvpb.Bounds) error {
	record := *e.patches.Load()
	record.Valid = record.Valid.with(kvpb.Span{Key: b.Start, EndKey: b.End})
	return e.storeFilled(ctx, &record)
}

// GapsFor is like Gaps, but returns nil for bounds that have been marked valid.
func (e *Engines) GapsFor(b kvpb.Bounds) Gaps {
	record := e.patches.Load()
	if record == nil || len(record.Gaps) == 0 ||
		len(Gaps{{Key: b.Start, EndKey: b.End}}.Without(record.Valid...)) == 0 {
		return nil
	}
	return record.Gaps
}

func (e *Engines) storeFilled(ctx context.Context, record *patchRecord) error {
	// A crash must not lose the writes that have filled the gaps.
	if err := e.Flush(ctx); err != nil {
		return err
	}
	return e.storePatches(record)
}
