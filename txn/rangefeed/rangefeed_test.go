package rangefeed

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

type countingPool struct{ used atomic.Int64 }

func (b *countingPool) Grow(size int64) error { b.used.Add(size); return nil }
func (b *countingPool) Shrink(size int64)     { b.used.Add(-size) }

func key(i int) []byte { return []byte{4, byte('a' + i)} }

func describe(c *kvpb.Change) string {
	return fmt.Sprintf("%s %s: %q to %q", c.Timestamp, c.Key[1:], c.Previous, c.Value)
}

// write commits random transactions and splits the range meanwhile. It returns their changes of the first ten keys in
// the order of an ordered feed.
func write(ctx context.Context, db *txn.DB) (changes []kvpb.Change, _ error) {
	random := rand.New(rand.NewPCG(1, 2))
	values := map[int][]byte{}
	for round := range 40 {
		time.Sleep(time.Duration(random.IntN(100)) * time.Millisecond)
		if round%15 == 14 {
			at := key(round / 4)
			q := kvpb.Request{Kind: kvpb.AdminSplit, Key: at, Admin: &kvpb.AdminArgs{SplitKey: at}}
			if _, err := db.NonTransactional().Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{q}}); err != nil {
				return nil, err
			}
		}
		var b txn.Batch
		first := len(changes)
		for _, i := range slices.Sorted(slices.Values(random.Perm(12)[:1+random.IntN(8)])) {
			q := kvpb.Request{Kind: kvpb.Put, Key: key(i), Value: fmt.Append(nil, round)}
			if values[i] != nil && random.IntN(4) == 0 {
				q.Kind, q.Value = kvpb.Delete, nil
			}
			if i < 10 {
				changes = append(changes, kvpb.Change{Key: q.Key, Value: q.Value, Previous: values[i]})
			}
			b.Requests, values[i] = append(b.Requests, q), q.Value
		}
		x := db.Begin(txn.Options{})
		_, err := x.Send(ctx, &b)
		if err == nil && round%5 == 0 { // The feed meets these intents, and must push them or wait.
			err = x.Flush(ctx)
			time.Sleep(300 * time.Millisecond)
		}
		if err = errors.Join(err, x.Commit(ctx)); err != nil {
			return nil, err
		}
		for i := range changes[first:] {
			changes[first+i].Timestamp = x.CommitTimestamp()
		}
	}
	return changes, nil
}

// TestAFeedDeliversEachChange follows a writer, in virtual time. The small buffer does not hold one large transaction,
// so the feed must fall back to the history and stream such a transaction from there.
func TestAFeedDeliversEachChange(t *testing.T) {
	for name, c := range map[string]struct {
		ordered, late bool
		bufferBytes   int64
	}{
		"ordered":                 {ordered: true},
		"unordered":               {},
		"ordered, small buffer":   {ordered: true, bufferBytes: 600},
		"unordered, small buffer": {bufferBytes: 600},
		"late, small buffer":      {ordered: true, late: true, bufferBytes: 600},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db := onestore.Open(t).DB(t, 1)
				memory := new(countingPool)
				config := Config{
					DB: db, Memory: memory, BufferBytes: c.bufferBytes, Ordered: c.ordered, Since: db.Clock().Now(),
					Spans: []kvpb.Span{{Key: key(0), EndKey: key(5)}, {Key: key(5), EndKey: key(10)}},
					Lag:   100 * time.Millisecond, Interval: 100 * time.Millisecond,
				}
				want, got := follow(t, config, c.late)
				if !c.ordered {
					slices.Sort(want)
					got = slices.Compact(slices.Sorted(slices.Values(got)))
				}
				if !slices.Equal(got, want) {
					t.Errorf("got  %q\nwant %q", got, want)
				}
				if used := memory.used.Load(); used != 0 {
					t.Errorf("the feed still holds %d bytes", used)
				}
			})
		})
	}
}

// follow runs a feed beside write, or after it if late is true. It returns the changes as written and as delivered.
func follow(t *testing.T, c Config, late bool) (written, delivered []string) {
	var end atomic.Pointer[hlc.Timestamp]
	done := make(chan struct{})
	go func() {
		defer close(done)
		changes, err := write(t.Context(), c.DB)
		if err != nil {
			t.Error(err)
		}
		for i := range changes {
			written = append(written, describe(&changes[i]))
		}
		end.Store(new(c.DB.Clock().Now()))
	}()
	if late {
		<-done
	}
	var resolved hlc.Timestamp
	c.End = func(_ context.Context, upTo hlc.Timestamp) (hlc.Timestamp, error) {
		if at := end.Load(); at != nil && at.LessEq(upTo) {
			return *at, nil
		}
		return hlc.Timestamp{}, nil
	}
	c.OnResolved = func(_ context.Context, at hlc.Timestamp) error {
		resolved = at
		return nil
	}
	c.OnChanges = func(ctx context.Context, b Batch) error {
		return b.Each(ctx, func(change *kvpb.Change) error {
			if change.Timestamp.LessEq(resolved) || (c.Ordered && change.Timestamp != b.At) {
				t.Errorf("%s is in the batch of %s, after %s was resolved", describe(change), b.At, resolved)
			}
			delivered = append(delivered, describe(change))
			return nil
		})
	}
	if err := Run(t.Context(), c); err != nil {
		t.Error(err)
	}
	<-done
	return written, delivered
}

func TestRetryWaitsForAnUnavailableRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unavailable, other := &kvpb.UnavailableError{}, errors.New("another error")
		results := []error{unavailable, unavailable, other}
		err := Retry(t.Context(), func() (err error) {
			err, results = results[0], results[1:]
			return err
		})
		if err != other {
			t.Errorf("got %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := Retry(ctx, func() error { return unavailable }); err != context.DeadlineExceeded {
			t.Errorf("got %v", err)
		}
	})
}
