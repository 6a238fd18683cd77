package schemachange

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/txn"
)

// The kinds of jobs. The names are stored and must not change.
const (
	clearJob  = "clear"
	undoJob   = "undo index"
	retireJob = "retire index"
)

// clearPayload lists the key spans whose data is to be deleted: those of dropped tables, dropped indexes and abandoned
// index builds.
type clearPayload struct {
	Spans []clearSpan `json:"spans"`
	// NeverVisible is set if no committed descriptor has made the data readable, so historical reads do not need it.
	NeverVisible bool `json:"neverVisible,omitempty"`
	// Retained lists the dropped tables whose GC TTLs the job deletes at its end.
	Retained []catalog.Dropped `json:"retained,omitempty"`
	// Database is set if the tables are all those of a dropped database.
	Database catalog.ID `json:"database,omitempty"`
	// Protection is the owner of a protected timestamp that the job releases, or "".
	Protection string `json:"protection,omitempty"`
}

type clearSpan struct {
	Key    []byte `json:"key"`
	EndKey []byte `json:"endKey"`
}

func (p *clearPayload) addPrefixes(prefixes ...[]byte) {
	for _, prefix := range prefixes {
		p.Spans = append(p.Spans, clearSpan{prefix, keys.PrefixEnd(prefix)})
	}
}

// addIndex adds the keys that an index of a table may have, whatever its columns are.
func (p *clearPayload) addIndex(t *catalog.Table, index catalog.IndexID) {
	p.addPrefixes(undoOf(t, index).prefixes()...)
}

// addLargeValues adds the large values of an index that is or may be a primary one.
func (p *clearPayload) addLargeValues(table catalog.ID, index catalog.IndexID) {
	p.addPrefixes(keys.LargeValues(uint32(table), uint32(index)))
}

// addRelation adds the keys of a table or a sequence, but not those that it can get if a flashback brings it back.
func (p *clearPayload) addRelation(d catalog.Descriptor) {
	t, isTable := d.(*catalog.Table)
	if !isTable {
		p.addPrefixes(d.(*catalog.Sequence).Prefix())
		return
	}
	p.Spans = append(p.Spans, clearSpan{keys.Table(uint32(t.ID)), keys.Index(uint32(t.ID), uint32(t.NextIndex))})
	for _, ix := range append([]catalog.Index{t.Primary}, t.Indexes...) {
		if ix.ID >= t.NextIndex || t.IsColocated(&ix) {
			p.addPrefixes(t.IndexPrefix(&ix))
		}
	}
	p.addLargeValues(t.ID, t.Primary.ID)
}

// undoPayload identifies an index that is being built or removed online.
type undoPayload struct {
	Table catalog.ID      `json:"table"`
	Index catalog.IndexID `json:"index"`
	// Group is the table's database if the index may be colocated.
	Group catalog.ID `json:"group,omitempty"`
}

func undoOf(t *catalog.Table, index catalog.IndexID) undoPayload {
	p := undoPayload{Table: t.ID, Index: index}
	if t.Tenant != 0 {
		p.Group = t.Database
	}
	return p
}

// prefixes returns the prefixes that the keys of the index may have.
func (p undoPayload) prefixes() [][]byte {
	all := [][]byte{keys.Index(uint32(p.Table), uint32(p.Index))}
	if p.Group != 0 {
		all = append(all, keys.ColocatedIndex(uint32(p.Group), uint32(p.Table), uint32(p.Index)))
	}
	return all
}

// RegisterJobs registers the kinds of jobs that schema changes create.
func RegisterJobs(r *jobs.Registry, db *txn.DB, m *catalog.Manager) {
	r.Register(clearJob, func(ctx context.Context, j *jobs.Job) error {
		var p clearPayload
		if err := json.Unmarshal(j.Payload, &p); err != nil {
			return jobs.ErrGivenUp
		}
		return clearSpans(ctx, db, j, p)
	})
	r.Register(undoJob, func(ctx context.Context, j *jobs.Job) error {
		var p undoPayload
		if err := json.Unmarshal(j.Payload, &p); err != nil {
			return jobs.ErrGivenUp
		}
		return undoIndex(ctx, db, m, j, p)
	})
	r.Register(retireJob, func(ctx context.Context, j *jobs.Job) error {
		var p undoPayload
		if err := json.Unmarshal(j.Payload, &p); err != nil {
			return jobs.ErrGivenUp
		}
		version, public, err := retireIndex(ctx, m, p, m.WaitForVersion)
		if err != nil || public {
			return err
		}
		return clearIndex(ctx, db, m, j, p, version, false)
	})
	r.Register(temporaryJob, func(ctx context.Context, j *jobs.Job) error { return dropTemporary(ctx, r, db, m, j) })
}

// clearProgress is the checkpoint of a clear job.
type clearProgress struct {
	// Since is when the job started. Reads at later timestamps do not need the data.
	Since hlc.Timestamp `json:"since"`
	Span  int           `json:"span"`
	Key   []byte        `json:"key"` // resume key within the span; nil before the first step
	// Emptied is set if the first step has deleted all keys of the span.
	Emptied bool `json:"emptied,omitempty"`
}

const (
	// clearRows is the number of keys deleted in one step.
	clearRows = 2000
	// clearPause is the delay between two steps in one span, which leaves capacity for clients.
	clearPause = 20 * time.Millisecond
	// clearSteps is the number of steps between checkpoints.
	clearSteps = 100
	// smallSpanBytes is the size up to which the old versions in an emptied span are left to garbage collection.
	smallSpanBytes = 1 << 20
	// maxClearWait is how soon a waiting job notices that the GC TTL has been lowered or a protection released.
	maxClearWait = time.Minute
)

// clearSpans removes all data in the spans. A small span is cleared with MVCC deletions. A large one is left in place
// until historical reads can no longer reach it, and is then purged, because a tombstone for each row would cost more
// than loading the rows did.
func clearSpans(ctx context.Context, db *txn.DB, j *jobs.Job, p clearPayload) error {
	if p.Protection != "" {
		if err := retention.Release(ctx, db.NonTransactional(), p.Protection); err != nil {
			return err
		}
	}
	var progress clearProgress
	if !p.NeverVisible {
		progress.Since = db.Clock().Now()
	}
	if j.Progress != nil {
		if err := json.Unmarshal(j.Progress, &progress); err != nil {
			return err
		}
	}
	for steps := 1; progress.Span < len(p.Spans); steps++ {
		rest := p.Spans[progress.Span]
		if progress.Key == nil {
			if err := removeSplits(ctx, db, rest); err != nil {
				return err
			}
			next, err := deleteSome(ctx, db, rest)
			if err != nil {
				return err
			}
			progress.Key, progress.Emptied = rest.Key, bytes.Equal(next, rest.EndKey)
		}
		var negligibleBytes int64
		if progress.Emptied {
			negligibleBytes = smallSpanBytes
		}
		purge := kvpb.PurgeRequest(kvpb.Span{Key: progress.Key, EndKey: rest.EndKey}, progress.Since, negligibleBytes)
		next, wait, err := purgeSome(ctx, db, purge)
		if err != nil {
			return err
		}
		progress.Key = next
		if bytes.Equal(next, rest.EndKey) {
			progress.Span, progress.Key = progress.Span+1, nil
			continue
		}
		if wait > 0 || steps%clearSteps == 0 {
			if err := j.Save(ctx, progress); err != nil {
				return err
			}
		}
		if wait > 0 {
			return jobs.Later(min(wait, maxClearWait))
		}
		if err := hlc.Sleep(ctx, clearPause); err != nil {
			return err
		}
	}
	if group := keys.Group(uint32(p.Database)); p.Database != 0 {
		if err := removeSplits(ctx, db, clearSpan{group, keys.PrefixEnd(group)}); err != nil {
			return err
		}
	}
	return catalog.ForgetDropped(ctx, db, p.Retained, p.Database)
}

// DroppedData is the data of dropped tables and indexes that is waiting for the GC TTL.
type DroppedData struct{ purges []kvpb.Request }

// FindDroppedData returns the data that the existing jobs have yet to clear.
func FindDroppedData(ctx context.Context, r *jobs.Registry, db *txn.DB) (*DroppedData, error) {
	found := &DroppedData{}
	err := r.Each(ctx, func(kind string, payload, saved json.RawMessage) error {
		var p clearPayload
		switch {
		case kind == clearJob:
			if err := json.Unmarshal(payload, &p); err != nil {
				return err
			}
		case kind == retireJob && saved != nil: // The job saves progress only after it has removed the index.
			var index undoPayload
			if err := json.Unmarshal(payload, &index); err != nil {
				return err
			}
			p.addPrefixes(index.prefixes()...)
		}
		if len(p.Spans) == 0 || p.NeverVisible {
			return nil // Data that was never visible may belong to a running load, and otherwise waits for no TTL.
		}
		progress := clearProgress{Since: db.Clock().Now()}
		if saved != nil {
			if err := json.Unmarshal(saved, &progress); err != nil {
				return err
			}
		}
		for _, s := range p.Spans[progress.Span:] {
			found.purges = append(found.purges,
				kvpb.Request{Kind: kvpb.Purge, Key: s.Key, Value: s.EndKey, RefreshFrom: progress.Since, Urgent: true})
		}
		return nil
	})
	return found, err
}

// Purge removes the data that was dropped up to cutoff, unless a protected timestamp keeps it. Its jobs then end by
// themselves. If a span fails, Purge continues with the others and returns the first error.
func (d *DroppedData) Purge(ctx context.Context, db *txn.DB, cutoff hlc.Timestamp) (failure error) {
	for _, purge := range d.purges {
		for purge.RefreshFrom.LessEq(cutoff) && !bytes.Equal(purge.Key, purge.Value) {
			next, wait, err := purgeSome(ctx, db, purge)
			if err != nil || wait > 0 {
				failure = cmp.Or(failure, err)
				break
			}
			purge.Key = next
		}
	}
	return failure
}

// removeSplits lets the ranges of a span be merged once they are empty.
func removeSplits(ctx context.Context, db *txn.DB, span clearSpan) error {
	splits, err := manualSplits(ctx, db, span)
	if err != nil {
		return err
	}
	return changeSplits(ctx, db, kvpb.AdminUnsplit, splits)
}

// purgeSome sends a Purge request, which KV may postpone while historical reads can still reach the data. It returns
// the key at which to resume, and how long to wait before that.
func purgeSome(ctx context.Context, db *txn.DB, purge kvpb.Request) (next []byte, wait time.Duration, err error) {
	response, err := db.NonTransactional().Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{purge}})
	if err != nil {
		return nil, 0, err
	}
	if a := &response.Responses[0]; a.Int > 0 || !bytes.Equal(a.Value, purge.Key) {
		return a.Value, time.Duration(a.Int), nil
	}
	// The purge is blocked by intents, which a deletion resolves.
	next, err = deleteSome(ctx, db, clearSpan{purge.Key, purge.Value})
	return next, 0, err
}

// deleteSome deletes up to clearRows keys with MVCC deletions, and returns the key at which to resume.
func deleteSome(ctx context.Context, db *txn.DB, s clearSpan) (next []byte, err error) {
	response, err := db.NonTransactional().Send(ctx, &kvpb.BatchRequest{
		Header:   kvpb.Header{MaxKeys: clearRows},
		Requests: []kvpb.Request{{Kind: kvpb.DeleteRange, Key: s.Key, EndKey: s.EndKey}},
	})
	if err != nil || response.Responses[0].Resume == nil {
		return s.EndKey, err
	}
	return response.Responses[0].Resume.Key, nil
}

// undoIndex removes an index whose build did not become part of a committed
// transaction.
func undoIndex(ctx context.Context, db *txn.DB, m *catalog.Manager, j *jobs.Job, p undoPayload) error {
	version, public, err := removeUnfinishedIndex(ctx, m, p)
	if err != nil || public {
		return err
	}
	return clearIndex(ctx, db, m, j, p, version, true)
}

// clearIndex deletes the entries of an index that was removed from its table in the given version. It first waits until
// no node uses an older version, unless version is 0, which means that the table has been dropped. neverVisible says
// that the index was never public, so that historical reads do not need its entries.
func clearIndex(
	ctx context.Context, db *txn.DB, m *catalog.Manager, j *jobs.Job, p undoPayload, version catalog.Version,
	neverVisible bool,
) error {
	if version != 0 {
		if err := m.WaitForVersion(ctx, p.Table, version); err != nil {
			return err
		}
	}
	spans := clearPayload{NeverVisible: neverVisible}
	spans.addPrefixes(p.prefixes()...)
	return clearSpans(ctx, db, j, spans)
}

// removeUnfinishedIndex removes an index from its table unless the index is public, which the second result reports. It
// returns the table's new version, or 0 if the table has been dropped.
func removeUnfinishedIndex(
	ctx context.Context, m *catalog.Manager, p undoPayload,
) (version catalog.Version, public bool, err error) {
	err = m.Run(ctx, "undo index", catalog.ClusterWide(), func(ctx context.Context, x *catalog.Transaction) error {
		version, public = 0, false
		t, err := x.Reload(ctx, p.Table)
		if err != nil || t == nil {
			return err
		}
		t = catalog.Clone(t)
		for i := range t.Indexes {
			if ix := &t.Indexes[i]; ix.ID == p.Index {
				if ix.State == catalog.Public {
					public = true
					return nil
				}
				t.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == p.Index })
				break
			}
		}
		version = t.Version + 1
		return x.WriteKeepingFence(ctx, t)
	})
	return version, public, err
}
