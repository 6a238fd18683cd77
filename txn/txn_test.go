package txn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func key(name string) []byte { return []byte("\x04" + name) }

func get(name string) kvpb.Request { return kvpb.Request{Kind: kvpb.Get, Key: key(name)} }

func put(name, value string) kvpb.Request {
	return kvpb.Request{Kind: kvpb.Put, Key: key(name), Value: []byte(value)}
}

func locking(q kvpb.Request, strength kvpb.LockStrength) kvpb.Request {
	q.Lock = strength
	return q
}

func scanAll() kvpb.Request { return kvpb.Request{Kind: kvpb.Scan, Key: key("a"), EndKey: key("z")} }

func batch(requests ...kvpb.Request) *txn.Batch { return &txn.Batch{Requests: requests} }

func mustSend(t *testing.T, x *txn.Txn, b *txn.Batch) []kvpb.Response {
	t.Helper()
	responses, err := x.Send(t.Context(), b)
	must(t, err)
	return responses
}

// commit runs the requests as a transaction of their own.
func commit(t *testing.T, db *txn.DB, requests ...kvpb.Request) []kvpb.Response {
	t.Helper()
	return mustSend(t, db.Begin(txn.Options{}), &txn.Batch{Requests: requests, Commit: true})
}

func split(t *testing.T, db *txn.DB, at []byte) {
	t.Helper()
	q := kvpb.Request{Kind: kvpb.AdminSplit, Key: at, Admin: &kvpb.AdminArgs{SplitKey: at}}
	_, err := db.NonTransactional().Send(t.Context(), &kvpb.BatchRequest{Requests: []kvpb.Request{q}})
	must(t, err)
}

func names(rows []kvpb.KeyValue) (text string) {
	for _, row := range rows {
		text += string(row.Key[1:])
	}
	return text
}

func isRetry(err error, reason kvpb.RetryReason) bool {
	retry, ok := errors.AsType[*kvpb.TransactionRetryError](err)
	return ok && retry.Reason == reason
}

// keeper extends a deadline by an hour, or fails.
type keeper struct{ err error }

func (k keeper) ExtendDeadline(_ context.Context, past hlc.Timestamp) (hlc.Timestamp, error) {
	return past.Add(time.Hour), k.err
}

func TestACommitPastItsDeadlineNeedsAnExtension(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	for _, work := range []string{"read", "buffer", "flush"} {
		for i, k := range []txn.DeadlineKeeper{keeper{}, keeper{errors.New("the lease is lost")}, nil} {
			name, extends := fmt.Sprint(work, i), i == 0
			x := db.Begin(txn.Options{})
			x.SetDeadline(x.ReadTimestamp().Prev(), k)
			mustSend(t, x, batch(get(name)))
			if work != "read" {
				mustSend(t, x, batch(put(name, "1")))
			}
			if work == "flush" {
				must(t, x.Flush(t.Context()))
			}
			err := x.Commit(t.Context())
			if (extends && err != nil) || (!extends && !isRetry(err, kvpb.RetryDeadline)) {
				t.Errorf("%s: %v", name, err)
			}
			must(t, x.Rollback(t.Context()))
			if found := commit(t, db, get(name))[0].Found; found != (extends && work != "read") {
				t.Errorf("%s: the write is visible: %t", name, found)
			}
		}
	}
}

func TestALargeCommitIsAtomic(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	large := string(make([]byte, 5<<20))
	x := db.Begin(txn.Options{})
	failing := kvpb.Request{Kind: kvpb.ConditionalPut, Key: key("c"), Value: []byte("1"), Expected: []byte("0")}
	b := &txn.Batch{Requests: []kvpb.Request{put("a", large), put("b", large), failing}, Commit: true}
	if _, err := x.Send(t.Context(), b); !errors.As(err, new(*kvpb.ConditionFailedError)) {
		t.Errorf("got %v", err)
	}
	mustSend(t, x, &txn.Batch{Requests: []kvpb.Request{put("d", large), put("e", large)}, Commit: true})
	if got := names(commit(t, db, scanAll())[0].Rows); got != "de" {
		t.Errorf("the keys are %q", got)
	}
}

func TestRefusedBatches(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	commit(t, db, put("text", "abc"), put("full", string(counter(math.MaxInt64))))
	ended := db.Begin(txn.Options{})
	mustSend(t, ended, &txn.Batch{Commit: true})
	for name, c := range map[string]struct {
		x *txn.Txn
		q kvpb.Request
	}{
		"an administrative request": {db.Begin(txn.Options{}), kvpb.Request{Kind: kvpb.AdminSplit, Key: key("a")}},
		"a read-only write":         {db.Begin(txn.Options{ReadOnly: true}), put("a", "1")},
		"a historical write":        {db.Begin(txn.Options{AsOf: db.Clock().Now()}), put("a", "1")},
		"a read after the end":      {ended, get("a")},
		"an increment of text":      {db.Begin(txn.Options{}), kvpb.Request{Kind: kvpb.Increment, Key: key("text")}},
		"an overflow": {
			db.Begin(txn.Options{}), kvpb.IncrementRequest(key("full"), 1),
		},
	} {
		if _, err := c.x.Send(t.Context(), batch(c.q)); !errors.As(err, new(*kvpb.RequestError)) {
			t.Errorf("%s: %v", name, err)
		}
		must(t, c.x.Rollback(t.Context()))
	}
}

func TestRestartDiscardsWritesAndSavepoints(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	x := db.Begin(txn.Options{})
	savepoint := x.Savepoint()
	mustSend(t, x, batch(put("a", "1")))
	must(t, x.Flush(t.Context()))
	x.Restart()
	if err := x.RollbackTo(t.Context(), savepoint); err == nil {
		t.Error("a savepoint has outlived its attempt")
	}
	mustSend(t, x, &txn.Batch{Requests: []kvpb.Request{put("b", "1")}, Commit: true})
	if got := names(commit(t, db, scanAll())[0].Rows); got != "b" {
		t.Errorf("the keys are %q", got)
	}
}

func TestTryLockPassesOverKeysInUse(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	commit(t, db, put("a", "1"), put("b", "1"), put("c", "1"))
	other, x := db.Begin(txn.Options{}), db.Begin(txn.Options{})
	mustSend(t, other, batch(locking(get("a"), kvpb.LockUpdate)))
	commit(t, db, put("b", "2"))
	tryLock := func(q kvpb.Request, wait kvpb.WaitPolicy) ([]kvpb.Response, error) {
		return x.Send(t.Context(),
			&txn.Batch{Requests: []kvpb.Request{locking(q, kvpb.LockUpdate)}, TryLock: true, Wait: wait})
	}
	for name, want := range map[string]error{"a": txn.ErrKeyInUse, "b": txn.ErrKeyInUse, "d": nil} {
		if _, err := tryLock(get(name), kvpb.WaitError); !errors.Is(err, want) {
			t.Errorf("locking %s: %v", name, err)
		}
	}
	responses, err := tryLock(scanAll(), kvpb.WaitSkip)
	must(t, err)
	if got := names(responses[0].Rows); got != "c" {
		t.Errorf("locked %q", got)
	}
	// The keys that were passed over do not count as read, so their changes do not fail the commit.
	commit(t, db, get("c"))
	mustSend(t, x, &txn.Batch{Requests: []kvpb.Request{put("c", "2")}, Commit: true})
}

func TestVisibleOnlyLocksWhatTheSnapshotShows(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	commit(t, db, put("a", "1"), put("b", "1"))
	x := db.Begin(txn.Options{Isolation: kvpb.Snapshot, StableSnapshot: true})
	x.BeginStatement()
	mustSend(t, x, batch(get("a")))
	commit(t, db, put("b", "2"), put("c", "1"))
	read := func(q kvpb.Request, ignoreUpdates bool) ([]kvpb.Response, error) {
		b := &txn.Batch{Requests: []kvpb.Request{locking(q, kvpb.LockKeyShare)}, Mode: kvpb.ModeVisible}
		if ignoreUpdates {
			b.Mode = kvpb.ModeIgnoreUpdates
		}
		return x.Send(t.Context(), b)
	}
	if got, err := read(get("c"), false); err != nil || got[0].Found {
		t.Errorf("a key that was inserted after the snapshot: %v, %v", got, err)
	}
	if got, err := read(get("b"), true); err != nil || string(got[0].Value) != "1" {
		t.Errorf("a key that was updated after the snapshot: %v, %v", got, err)
	}
	if got, err := read(scanAll(), true); err != nil || names(got[0].Rows) != "ab" {
		t.Errorf("a scan: %v, %v", got, err)
	}
	for name, locked := range map[string]bool{"a": true, "b": true, "c": false} {
		other := db.Begin(txn.Options{})
		b := &txn.Batch{Requests: []kvpb.Request{locking(get(name), kvpb.LockUpdate)}, Wait: kvpb.WaitError}
		if _, err := other.Send(t.Context(), b); errors.As(err, new(*kvpb.LockNotAvailableError)) != locked {
			t.Errorf("locking %s: %v", name, err)
		}
		must(t, other.Rollback(t.Context()))
	}
	if _, err := read(scanAll(), false); !txn.IsRetryable(err) {
		t.Errorf("a scan that must notice the update: %v", err)
	}
}

func TestAnEarlierViewMovesOnlyIfItsReadsAreUnchanged(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	for _, changed := range []bool{false, true} {
		commit(t, db, put("a", "1"), put("b", "1"))
		x := db.Begin(txn.Options{Isolation: kvpb.ReadCommitted})
		x.BeginStatement()
		mustSend(t, x, batch(put("own", "1")))
		view, all := x.View(), x.ViewOfAllWrites()
		x.BeginStatement()
		commit(t, db, put("b", "2"))
		got := mustSend(t, x, &txn.Batch{Requests: []kvpb.Request{get("a"), get("own")}, View: &view})
		if got[1].Found || !mustSend(t, x, &txn.Batch{Requests: []kvpb.Request{get("own")}, View: &all})[0].Found {
			t.Error("only the view of all writes must see the write of its own statement")
		}
		if changed {
			commit(t, db, put("a", "2"), put("b", "2"))
		}
		b := &txn.Batch{Requests: []kvpb.Request{locking(get("b"), kvpb.LockUpdate)}, View: &view}
		got, err := x.Send(t.Context(), b)
		if (changed && !txn.IsRetryable(err)) || (!changed && (err != nil || string(got[0].Value) != "2")) {
			t.Errorf("changed: %t; got %v, %v", changed, got, err)
		}
		must(t, x.Rollback(t.Context()))
	}
}

// readShared reads key a through a Reader of another node, which receives the view as JSON.
func readShared(t *testing.T, db *txn.DB, shared *txn.SharedView) []kvpb.Span {
	t.Helper()
	encoded, err := json.Marshal(shared)
	must(t, err)
	var received txn.SharedView
	must(t, json.Unmarshal(encoded, &received))
	reader, err := db.NewReader(&received)
	must(t, err)
	if _, err := reader.Send(t.Context(), batch(put("a", "1"))); err == nil {
		t.Error("a Reader has accepted a write")
	}
	got, err := reader.Send(t.Context(), batch(get("a"), get("own")))
	if err != nil || string(got[0].Value) != "1" || !got[1].Found {
		t.Errorf("the Reader has read %v, %v", got, err)
	}
	return reader.Reads()
}

func TestSharedReadsAreValidated(t *testing.T) {
	store := onestore.Open(t)
	db, remote := store.DB(t, 1), store.DB(t, 2)
	for _, changed := range []bool{false, true} {
		commit(t, db, put("a", "1"))
		x := db.Begin(txn.Options{})
		mustSend(t, x, batch(put("own", "1")))
		if x.CanShare(kvpb.Span{Key: key("o"), EndKey: key("p")}) {
			t.Error("the buffered write is not reported")
		}
		must(t, x.Flush(t.Context()))
		shared, err := x.Share(t.Context(), x.View())
		must(t, err)
		must(t, x.AddReads(t.Context(), shared, readShared(t, remote, shared)))
		if changed {
			commit(t, db, put("a", "2"))
		}
		commit(t, db, get("b")) // This read pushes the write below.
		_, err = x.Send(t.Context(), &txn.Batch{Requests: []kvpb.Request{put("b", "1")}, Commit: true})
		if changed != txn.IsRetryable(err) || (!changed && err != nil) {
			t.Errorf("changed: %t; the commit returned %v", changed, err)
		}
		must(t, x.Rollback(t.Context()))
	}
}

func TestSharedReadsOfAnEarlierViewAreValidated(t *testing.T) {
	store := onestore.Open(t)
	db, remote := store.DB(t, 1), store.DB(t, 2)
	for _, changed := range []bool{false, true} {
		commit(t, db, put("a", "1"), put("own", "1"))
		x := db.Begin(txn.Options{Isolation: kvpb.ReadCommitted})
		x.BeginStatement()
		view := x.View()
		x.BeginStatement()
		if removed, err := x.TryRemovingUncertainty(t.Context(), view); removed || err != nil {
			t.Errorf("an earlier view has changed the current snapshot (%v)", err)
		}
		shared, err := x.Share(t.Context(), view)
		must(t, err)
		spans := readShared(t, remote, shared)
		if changed {
			commit(t, db, put("a", "2"))
		}
		// The locking read moves the view's snapshot before the gateway has learned of the Reader's reads.
		commit(t, db, put("b", "2"))
		mustSend(t, x, &txn.Batch{Requests: []kvpb.Request{locking(get("b"), kvpb.LockUpdate)}, View: &view})
		if err := x.AddReads(t.Context(), shared, spans); changed != txn.IsRetryable(err) || (!changed && err != nil) {
			t.Errorf("changed: %t; AddReads returned %v", changed, err)
		}
		must(t, x.Rollback(t.Context()))
	}
}

func TestAFailedBatchKeepsEarlierWrites(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	commit(t, db, put("b", "1"))
	x := db.Begin(txn.Options{})
	mustSend(t, x, batch(put("a", "1")))
	duplicate := kvpb.Request{Kind: kvpb.ConditionalPut, Key: key("b"), Value: []byte("2")}
	_, err := x.Send(t.Context(), &txn.Batch{Requests: []kvpb.Request{put("a", "2"), duplicate}, Changes: true})
	if !errors.As(err, new(*kvpb.ConditionFailedError)) {
		t.Fatalf("the batch returns %v", err)
	}
	got, err := x.Send(t.Context(), batch(get("a")))
	if err != nil || string(got[0].Value) != "1" {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestAProbeWaitsOnlyForChanges(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	commit(t, db, put("a", "1"), put("b", "1"))
	other := db.Begin(txn.Options{})
	mustSend(t, other, batch(locking(get("a"), kvpb.LockUpdate)))
	mustSend(t, other, &txn.Batch{Requests: []kvpb.Request{locking(get("b"), kvpb.LockUpdate)}, Changes: true})
	for name, waits := range map[string]bool{"a": false, "b": true} {
		b := &txn.Batch{Requests: []kvpb.Request{get(name)}, Mode: kvpb.ModeAwaitChanges, Wait: kvpb.WaitError}
		_, err := db.Begin(txn.Options{}).Send(t.Context(), b)
		if waits != errors.As(err, new(*kvpb.LockNotAvailableError)) || (!waits && err != nil) {
			t.Errorf("probing %s: %v", name, err)
		}
	}
}

func TestWrittenAtReturnsTheOrigin(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	origin := hlc.Timestamp{WallTime: 42}
	replica, local := db.Begin(txn.Options{}), db.Begin(txn.Options{})
	replica.SetOrigin(origin)
	mustSend(t, replica, batch(put("a", "1"), kvpb.Request{Kind: kvpb.Delete, Key: key("b")}))
	must(t, replica.Commit(t.Context()))
	mustSend(t, local, &txn.Batch{Requests: []kvpb.Request{put("c", "1")}, Commit: true})
	for name, want := range map[string]hlc.Timestamp{"a": origin, "b": origin, "c": local.CommitTimestamp(), "d": {}} {
		at, replicated, err := db.Begin(txn.Options{}).WrittenAt(t.Context(), key(name))
		if err != nil || at != want || replicated != (want == origin) {
			t.Errorf("%s was written at %s (replicated: %t, %v), want %s", name, at, replicated, err, want)
		}
	}
}

func TestASampleRepresentsItsSpan(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	const rows, rowBytes = 4000, 1000
	random := rand.NewChaCha8([32]byte{})
	var requests []kvpb.Request
	for i := range rows {
		value := make([]byte, rowBytes)
		_, _ = random.Read(value)
		requests = append(requests, put(fmt.Sprintf("k%04d", i), string(value)))
	}
	commit(t, db, requests...)
	split(t, db, key("k2000"))
	span := kvpb.Span{Key: key("k"), EndKey: key("l")}
	for _, space := range []int64{0, 1, 256 << 10} {
		parts, size, err := db.Sample(t.Context(), span, space)
		must(t, err)
		estimate := 0.0
		for _, p := range parts {
			found := commit(t, db, kvpb.Request{Kind: kvpb.Scan, Key: p.Key, EndKey: p.EndKey})[0].Rows
			estimate += p.Weight * float64(len(found))
		}
		if size < rows*rowBytes/2 || size > 2*rows*rowBytes || (space == 0 && len(parts) > 0) ||
			(space > 0 && (estimate < rows/2 || estimate > 2*rows)) {
			t.Errorf("one part per %d bytes: %d parts stand for %.0f rows in %d bytes", space, len(parts), estimate,
				size)
		}
	}
}

func TestSessionLocksExcludeOtherClients(t *testing.T) {
	db := onestore.Open(t).DB(t, 1)
	name := keys.Advisory(1, 1, 7)
	a, b := db.NewSessionLocks(nil), db.NewSessionLocks(nil)
	defer b.Close(t.Context())
	try := func(c *txn.SessionLocks, shared, want bool) {
		t.Helper()
		err := c.Acquire(t.Context(), name, txn.SessionLockOptions{Shared: shared, Wait: kvpb.WaitError})
		if (want && err != nil) || (!want && !errors.As(err, new(*kvpb.LockNotAvailableError))) {
			t.Fatalf("got %v", err)
		}
	}
	try(a, true, true)
	try(b, true, true)
	try(a, false, false)
	b.Release(t.Context(), name, true)
	must(t, a.Acquire(t.Context(), name, txn.SessionLockOptions{}))
	try(b, true, false)
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if b.Acquire(canceled, name, txn.SessionLockOptions{}) == nil || a.Confirm(t.Context()) != nil {
		t.Error("a canceled request has taken the lock")
	}
	a.Close(t.Context())
	must(t, b.Acquire(t.Context(), name, txn.SessionLockOptions{}))
}
