package txn

import (
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Candidates holds what a SKIP LOCKED query has read in its search for rows to lock. Such a query does not see a
// consistent state, by definition. If a serializable transaction had to keep all of these reads valid, the workers of a
// job queue would fail whenever another one finished the job that they had skipped.
//
// The reads must stay valid while the query runs, because it relies on them when it locks a row. Afterwards only the
// locked rows count. The zero value is ready for use in Batch, and can be used again after Release.
type Candidates struct {
	// txn is nil unless the value is in that transaction's list. Its mutex guards spans.
	txn   *Txn
	spans []kvpb.Span
}

// maxCandidateSpans is the number of spans beyond which a query's further reads are tracked in the usual way.
const maxCandidateSpans = 1024

// Release tells the transaction that the query has ended. No batch with c may be in progress.
func (c *Candidates) Release() {
	if t := c.txn; t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.candidates = slices.DeleteFunc(t.candidates, func(other *Candidates) bool { return other == c })
		c.txn, c.spans = nil, nil
	}
}

// dropCandidatesLocked ends the validation of all candidates, when no query can lock further rows.
func (e *epoch) dropCandidatesLocked() {
	for _, c := range e.candidates {
		c.spans = nil
	}
	e.candidates = nil
}

// addCandidatesLocked adds spans to c, and reports whether there was room.
func (t *Txn) addCandidatesLocked(c *Candidates, spans []kvpb.Span) bool {
	if len(c.spans)+len(spans) > maxCandidateSpans {
		return false
	}
	if !slices.Contains(t.candidates, c) {
		t.candidates = append(t.candidates, c)
	}
	c.txn, c.spans = t, append(c.spans, spans...)
	t.reads.version++
	return true
}

// hasNoReadsLocked reports whether a refresh would have nothing to check.
func (t *Txn) hasNoReadsLocked() bool {
	return t.reads.empty() && len(t.candidates) == 0 && t.backdated == nil
}

// refreshSpansLocked returns the spans that a refresh must check. The result must not be modified.
func (t *Txn) refreshSpansLocked() []kvpb.Span {
	spans := slices.Clip(t.reads.spans)
	for _, c := range t.candidates {
		spans = append(spans, c.spans...)
	}
	return spans
}

// beginSkipping prepares a batch with Candidates. It returns the value of kvpb.Header.SkipAbove, and the candidates if
// the transaction tracks them separately. A transaction with a stable snapshot reports conflicts as PostgreSQL does.
func (t *Txn) beginSkipping(b *Batch) (skipAbove hlc.Timestamp, _ *Candidates) {
	if b.Candidates == nil || t.options.StableSnapshot || t.options.Isolation == kvpb.Snapshot {
		return skipAbove, nil
	}
	serializable := t.options.Isolation == kvpb.Serializable
	if serializable {
		t.Renew() // Rows that have changed between BEGIN and this statement could otherwise not be skipped.
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !serializable {
		if t.earlierSnapshotLocked(b.View) != nil {
			return skipAbove, nil // This is a cursor, whose rows may have changed long ago.
		}
		return t.txn.ReadTimestamp, nil
	}
	return t.statementBegan, b.Candidates
}

// lockedKeys returns the keys that the requests have locked and returned.
func lockedKeys(requests []kvpb.Request, responses []kvpb.Response) (spans []kvpb.Span) {
	for i := range requests {
		if requests[i].Lock == kvpb.LockNone {
			continue
		}
		if responses[i].Value != nil {
			spans = append(spans, kvpb.Span{Key: requests[i].Key})
		}
		for _, row := range responses[i].Rows {
			spans = append(spans, kvpb.Span{Key: row.Key})
		}
	}
	return spans
}
