package txn

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// rangeDouble responds like an empty range, and can block writes.
type rangeDouble struct {
	mu      sync.Mutex
	hold    chan struct{}        // guarded by mu; nil if writes are not blocked
	batches []*kvpb.BatchRequest // guarded by mu
	answer  func(*kvpb.BatchRequest) (*kvpb.BatchResponse, error)
}

func (d *rangeDouble) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	d.mu.Lock()
	copied := *b
	d.batches = append(d.batches, &copied)
	hold := d.hold
	d.mu.Unlock()
	if hold != nil && b.Requests[0].Kind == kvpb.Put {
		select {
		case <-hold:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if d.answer != nil {
		if response, err := d.answer(b); response != nil || err != nil {
			return response, err
		}
	}
	response := &kvpb.BatchResponse{Txn: b.Txn, Responses: make([]kvpb.Response, len(b.Requests))}
	for i := range b.Requests {
		if q := &b.Requests[i]; q.Kind == kvpb.EndTxn {
			ended := *b.Txn
			ended.Status = kvpb.Committed
			response.Responses[i].Txn = &ended
		}
	}
	return response, nil
}

func (d *rangeDouble) count(kind kvpb.Kind) (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, b := range d.batches {
		if b.Requests[0].Kind == kind {
			n++
		}
	}
	return n
}

func withDouble(t *testing.T, test func(d *rangeDouble, db *DB)) {
	synctest.Test(t, func(t *testing.T) {
		d := &rangeDouble{}
		db := NewDB(Config{Sender: d, Clock: hlc.NewClock(hlc.SystemClock, 0), Node: 1, BufferBytes: 1000})
		test(d, db)
		db.Close()
	})
}

func putLarge(t *testing.T, x *Txn, key string) {
	t.Helper()
	if _, err := x.Send(context.Background(), &Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Put, Key: []byte(key), Value: make([]byte, 2000)}},
	}); err != nil {
		t.Fatal(err)
	}
}

func TestFlushesAreAsynchronousAndBounded(t *testing.T) {
	withDouble(t, func(d *rangeDouble, db *DB) {
		d.hold = make(chan struct{})
		x := db.Begin(Options{})
		for i := range maxFlushes {
			putLarge(t, x, fmt.Sprint("\x04k", i)) // returns at once
		}
		more := make(chan struct{})
		go func() { putLarge(t, x, "\x04last"); close(more) }()
		synctest.Wait()
		select {
		case <-more:
			t.Error("there are too many concurrent flushes")
		default:
		}
		close(d.hold)
		<-more
		if err := x.Commit(context.Background()); err != nil {
			t.Fatal(err)
		}
		if n := d.count(kvpb.Put); n != maxFlushes+1 {
			t.Errorf("%d batches of writes", n)
		}
	})
}

func TestReadsWaitForOverlappingFlushes(t *testing.T) {
	withDouble(t, func(d *rangeDouble, db *DB) {
		d.hold = make(chan struct{})
		x := db.Begin(Options{})
		putLarge(t, x, "\x04k")
		read := func(q kvpb.Request) chan struct{} {
			done := make(chan struct{})
			go func() {
				defer close(done)
				if _, err := x.Send(context.Background(), &Batch{Requests: []kvpb.Request{q}}); err != nil {
					t.Error(err)
				}
			}()
			synctest.Wait()
			return done
		}
		<-read(kvpb.Request{Kind: kvpb.Get, Key: []byte("\x04other")})
		<-read(kvpb.Request{Kind: kvpb.Scan, Key: []byte("\x04l"), EndKey: []byte("\x04z")})
		for _, q := range []kvpb.Request{
			{Kind: kvpb.Get, Key: []byte("\x04k")}, {Kind: kvpb.Scan, Key: []byte("\x04a"), EndKey: []byte("\x04z")},
		} {
			before := d.count(q.Kind)
			done := read(q)
			if d.count(q.Kind) != before {
				t.Errorf("kind %d did not wait", q.Kind)
			}
			d.mu.Lock()
			close(d.hold)
			d.hold = make(chan struct{})
			d.mu.Unlock()
			<-done
			putLarge(t, x, "\x04k")
		}
		d.mu.Lock()
		close(d.hold)
		d.hold = nil
		d.mu.Unlock()
		if err := x.Rollback(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

func TestFailedFlushFailsTheTransaction(t *testing.T) {
	withDouble(t, func(d *rangeDouble, db *DB) {
		d.answer = func(b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
			if b.Requests[0].Kind == kvpb.Put {
				return nil, &kvpb.Error{Detail: &kvpb.StoreFullError{Store: 1}, Index: -1}
			}
			return nil, nil
		}
		x := db.Begin(Options{})
		putLarge(t, x, "\x04k")
		synctest.Wait()
		_, err := x.Send(context.Background(), &Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte("\x04other")}},
		})
		if !errors.As(err, new(*kvpb.StoreFullError)) {
			t.Errorf("the next statement: %v", err)
		}
		if err := x.Commit(context.Background()); !errors.As(err, new(*kvpb.StoreFullError)) {
			t.Errorf("the commit: %v", err)
		}
		if err := x.Rollback(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

func TestRollbackCancelsFlushes(t *testing.T) {
	withDouble(t, func(d *rangeDouble, db *DB) {
		d.hold = make(chan struct{}) // never closed
		x := db.Begin(Options{})
		putLarge(t, x, "\x04k")
		began := time.Now()
		if err := x.Rollback(context.Background()); err != nil {
			t.Error(err)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %s", took)
		}
		if n := d.count(kvpb.EndTxn); n != 1 {
			t.Errorf("%d ends", n)
		}
	})
}

// TestMayHaveCommitted checks after which errors the coordinator must determine whether the transaction has committed.
func TestMayHaveCommitted(t *testing.T) {
	staged := &kvpb.Transaction{Status: kvpb.Staging}
	for name, test := range map[string]struct {
		err  error
		open bool
	}{
		"no answer":                  {err: context.Canceled, open: true},
		"a refresh failed":           {err: &kvpb.TransactionRetryError{Reason: kvpb.RetryRefreshFailed}},
		"ambiguous":                  {err: &kvpb.Error{Detail: &kvpb.AmbiguousResultError{}}, open: true},
		"too old, staged":            {err: &kvpb.Error{Detail: &kvpb.WriteTooOldError{}, Txn: staged}},
		"pushed":                     {err: &kvpb.Error{Detail: &kvpb.TransactionRetryError{}}},
		"aborted":                    {err: &kvpb.Error{Detail: &kvpb.TransactionAbortedError{}, Txn: staged}},
		"a condition failed, staged": {err: &kvpb.Error{Detail: &kvpb.ConditionFailedError{}, Txn: staged}},
		"no lock, staged": {err: &kvpb.Error{Detail: &kvpb.LockNotAvailableError{}, Txn: staged},
			open: true},
		"no lock, one range":           {err: &kvpb.Error{Detail: &kvpb.LockNotAvailableError{}}},
		"not to be reached, staged":    {err: &kvpb.Error{Detail: &kvpb.UnavailableError{}, Txn: staged}, open: true},
		"not to be reached, one range": {err: &kvpb.Error{Detail: &kvpb.UnavailableError{}}},
	} {
		if got := mayHaveCommitted(test.err); got != test.open {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestALostCommitIsSettled checks that the coordinator asks the range for the outcome of a commit whose response was
// lost.
func TestALostCommitIsSettled(t *testing.T) {
	for status, want := range map[kvpb.TxnStatus]string{
		kvpb.Committed: "committed", kvpb.Aborted: "aborted", kvpb.Pending: "unknown",
	} {
		withDouble(t, func(d *rangeDouble, db *DB) {
			d.answer = func(b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
				switch last := &b.Requests[len(b.Requests)-1]; last.Kind {
				case kvpb.EndTxn:
					if last.EndTxn.Commit {
						return nil, &kvpb.Error{Detail: &kvpb.AmbiguousResultError{Cause: "lost"}, Index: -1}
					}
				case kvpb.RecoverTxn:
					t := &kvpb.Transaction{TxnMeta: last.Push.Pushee, Status: status}
					return &kvpb.BatchResponse{Responses: []kvpb.Response{{Txn: t, Found: status != kvpb.Pending}}}, nil
				}
				return nil, nil
			}
			x := db.Begin(Options{})
			_, err := x.Send(context.Background(), &Batch{
				Commit: true, Requests: []kvpb.Request{{Kind: kvpb.Put, Key: []byte("\x04k"), Value: []byte("v")}},
			})
			got := "committed"
			switch {
			case errors.As(err, new(*kvpb.AmbiguousResultError)):
				got = "unknown"
			case errors.As(err, new(*kvpb.TransactionAbortedError)):
				got = "aborted"
			case err != nil:
				got = err.Error()
			}
			if got != want {
				t.Errorf("status %d: %s", status, got)
			}
			if IsRetryable(err) != (want == "aborted") {
				t.Errorf("status %d: %v", status, err)
			}
		})
	}
}

// TestRollbackAfterCanceledLockIsRecorded checks that a transaction without intents records its rollback if, and only
// if, a lock request may still be on its way.
func TestRollbackAfterCanceledLockIsRecorded(t *testing.T) {
	for ends, canceled := range []bool{false, true} {
		withDouble(t, func(d *rangeDouble, db *DB) {
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			d.answer = func(b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
				if b.Requests[0].Kind != kvpb.Get || !canceled {
					return nil, nil
				}
				cancel()
				return nil, ctx.Err()
			}
			x := db.Begin(Options{})
			err := x.LockNames(ctx, []NameLock{{Key: []byte("\x04k"), Strength: kvpb.LockUpdate}}, NameOptions{})
			if err := x.Rollback(context.Background()); err != nil {
				t.Error(err)
			}
			if n := d.count(kvpb.EndTxn); n != ends || (err != nil) != canceled {
				t.Errorf("canceled %t: %d ends, error %v", canceled, n, err)
			}
		})
	}
}
