package txn

import (
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A blind read (Batch.Blind) locks a row without showing its values to the client. Examples are the check of a foreign
// key and the read of a counter that the statement only increments.

// shownVersions tracks the versions whose values the client may know. It is guarded by Txn.mu.
type shownVersions struct {
	newest hlc.Timestamp
	// hidden is the newest version that blind reads have found, and tables are the tables of those reads.
	hidden hlc.Timestamp
	tables []uint32
}

// noteRequests counts the blind reads as shown if b reads one of their tables, because the write buffer may answer
// with a value that was computed from them.
func (s *shownVersions) noteRequests(b *Batch) {
	if b.Blind || s.hidden.LessEq(s.newest) {
		return
	}
	for i := range b.Requests {
		table, _ := keys.TableOf(b.Requests[i].Key)
		if slices.Contains(s.tables, table) && classify(b.Requests[i:i+1]).reads {
			s.newest = s.hidden
			return
		}
	}
}

// noteResponses records reads whose newest version is at. Even a blind read shows a deletion.
func (s *shownVersions) noteResponses(
	requests []kvpb.Request, responses []kvpb.Response, at hlc.Timestamp, blind bool,
) {
	for i := range requests {
		if !blind || !responses[i].Found {
			s.newest = s.newest.Max(at)
			return
		}
		table, _ := keys.TableOf(requests[i].Key)
		if !slices.Contains(s.tables, table) {
			s.tables = append(s.tables, table)
		}
	}
	s.hidden = s.hidden.Max(at)
}

// NewestShown is like NewestSeen, but leaves out the rows that only blind reads have found.
func (t *Txn) NewestShown() hlc.Timestamp {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.shown.newest
}

// lockedAllAsExisting reports whether the requests are successful checks of foreign keys. Unless a savepoint can
// release their locks, the keys exist until the commit, so the reads need no refresh.
func lockedAllAsExisting(requests []kvpb.Request, responses []kvpb.Response) bool {
	for i := range requests {
		if !lockedAsExisting(&requests[i], &responses[i]) {
			return false
		}
	}
	return true
}

func lockedAsExisting(q *kvpb.Request, a *kvpb.Response) bool {
	return q.Kind == kvpb.Get && q.Lock == kvpb.LockKeyShare && q.ReturnKeys && a.Found
}
