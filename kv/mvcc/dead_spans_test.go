package mvcc

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

// churn is a state engine with a cache of dead spans, to which every write is reported.
type churn struct {
	*script
	dead DeadSpans
	now  int64
}

func churnKey(i int) []byte { return fmt.Appendf(nil, "\x04k%06d", i) }

// write writes or deletes the keys [from, to) at a new timestamp, as intents if txn is not nil. It passes over the keys
// that have an intent.
func (c *churn) write(from, to int, deletes bool, txn *kvpb.Transaction) {
	c.now++
	w := &Writer{Reader: NewReader(c.state, true), Batch: c.state.NewBatch(), Txn: txn}
	w.Timestamp = hlc.Timestamp{WallTime: c.now}
	var written []kvpb.Span
	for i := from; i < to; i++ {
		intent, err := w.IntentAt(churnKey(i))
		switch {
		case err != nil || intent != nil:
		case deletes:
			_, err = w.Delete(churnKey(i), 1)
		default:
			err = w.Put(churnKey(i), []byte("v"), 1)
		}
		if err != nil {
			c.t.Fatal(err)
		}
		written = append(written, kvpb.Span{Key: churnKey(i)})
	}
	c.commit(w)
	c.dead.Written(written)
}

func (c *churn) commit(w *Writer) {
	w.Close()
	if err := c.state.Commit(w.Batch); err != nil {
		c.t.Fatal(err)
	}
}

func (c *churn) open(hasLocks bool) *Reader {
	r := NewReader(c.state, hasLocks)
	r.SkipDead(&c.dead, c.dead.Mark())
	if err := r.Open(); err != nil {
		c.t.Fatal(err)
	}
	return r
}

// TestDeadSpansChangeNoResult compares scans with and without the cache. Writes come between the opening of a scan's
// view and its evaluation, so that it tries to learn spans that are no longer dead.
func TestDeadSpansChangeNoResult(t *testing.T) {
	tier.Integration(t)
	const size = 300
	all := kvpb.Span{Key: churnKey(0), EndKey: churnKey(2 * size)}
	for _, seed := range tier.Seeds(t, 20) {
		random, c, hasLocks := rand.New(rand.NewPCG(seed, 1)), &churn{script: newScript(t), now: 100}, seed%2 == 0
		txn := &kvpb.Transaction{TxnMeta: kvpb.TxnMeta{ID: kvpb.TxnID{'A'}, Key: churnKey(0)}}
		c.write(0, size, false, nil)
		change := func() {
			switch at := random.IntN(size); random.IntN(8) {
			case 0, 1, 2:
				c.write(at, at+random.IntN(80), true, nil)
			case 3:
				if hasLocks {
					c.write(at, at+1, false, txn)
				}
			case 4: // Resolving intents is not reported.
				c.now++
				args := &kvpb.ResolveArgs{Txn: txn.TxnMeta, Status: kvpb.Committed}
				args.Txn.WriteTimestamp.WallTime = c.now
				w := &Writer{Reader: NewReader(c.state, true), Batch: c.state.NewBatch()}
				if _, _, err := w.ResolveRange(all, args, size, 1<<20); err != nil {
					t.Fatal(err)
				}
				c.commit(w)
			default:
				c.write(at, at+1+random.IntN(2), false, nil)
			}
		}
		for range 300 {
			cached, plain := c.open(hasLocks), NewReader(c.state, hasLocks)
			if err := plain.Open(); err != nil {
				t.Fatal(err)
			}
			o := &ReadOptions{Txn: txn, Sequence: 1, MaxKeys: int64(random.IntN(3) * random.IntN(20))}
			o.Timestamp.WallTime = c.now - int64(random.IntN(2)*random.IntN(20))
			if random.IntN(2) == 0 {
				change()
			}
			span, reverse := all, random.IntN(2) == 0
			if random.IntN(2) == 0 {
				span = kvpb.Span{Key: churnKey(random.IntN(size / 2)), EndKey: churnKey(size/2 + random.IntN(size))}
			}
			want, wantErr := plain.Scan(span, reverse, o)
			got, gotErr := cached.Scan(span, reverse, o)
			// The cache may move the resume span past dead keys.
			got.Resume, want.Resume = nil, nil
			if wantErr != nil || gotErr != nil || rows(got) != rows(want) {
				t.Fatalf("seed %d: got %s, %v; want %s, %v", seed, rows(got), gotErr, rows(want), wantErr)
			}
			plain.Close()
			cached.Close()
		}
		if c.dead.Len() == 0 {
			t.Errorf("seed %d: the cache has learned nothing", seed)
		}
	}
}

// TestQueueHeadTakesFewSteps counts the versions that a scan for the first job passes, in both directions.
func TestQueueHeadTakesFewSteps(t *testing.T) {
	const jobs = 3000
	for _, reverse := range []bool{false, true} {
		c := &churn{script: newScript(t)}
		c.write(0, jobs, false, nil)
		for taken := range jobs - 1 {
			r := c.open(false)
			// The snapshot is a little old, as that of a worker is while others commit.
			o := &ReadOptions{Timestamp: hlc.Timestamp{WallTime: max(c.now-3, 1)}, MaxKeys: 1}
			found, err := r.Scan(kvpb.Span{Key: churnKey(0), EndKey: churnKey(jobs)}, reverse, o)
			if err != nil || len(found.Rows) != 1 {
				t.Fatalf("got %s, %v", rows(found), err)
			}
			if steps := r.versions.Stats().InternalStats.PointCount; steps > 10*minDeadRun {
				t.Fatalf("reverse %t: %d steps after %d jobs", reverse, steps, taken)
			}
			r.Close()
			if reverse {
				taken = jobs - 1 - taken
			}
			c.write(taken, taken+1, true, nil)
		}
		if n := c.dead.Len(); n > 20 {
			t.Errorf("reverse %t: the cache has %d entries", reverse, n)
		}
	}
}

// TestAScanLearnsTheGapThatCollectionLeaves deletes versions from the engine, as garbage collection does.
func TestAScanLearnsTheGapThatCollectionLeaves(t *testing.T) {
	const size = 10 * minDeadRun
	all := kvpb.Span{Key: churnKey(0), EndKey: churnKey(2*size + 1)}
	c := &churn{script: newScript(t), now: 100}
	c.write(0, 2*size+1, false, nil)
	for i := range 2*size + 1 {
		if i == size {
			continue
		}
		version := engine.AppendVersion(nil, churnKey(i), hlc.Timestamp{WallTime: c.now})
		if err := c.state.Delete(version, pebble.NoSync); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(want int) {
		t.Helper()
		for _, reverse := range []bool{false, true} {
			r := c.open(false)
			found, err := r.Scan(all, reverse, &ReadOptions{Timestamp: hlc.Timestamp{WallTime: c.now}})
			r.Close()
			if err != nil || len(found.Rows) != want {
				t.Errorf("the scan found %d rows (%v), want %d", len(found.Rows), err, want)
			}
		}
	}
	expect(1)
	for _, reverse := range []bool{false, true} {
		if near, _ := c.dead.next(all, reverse, hlc.Timestamp{WallTime: c.now}); near == nil {
			t.Errorf("no gap is known (reverse: %t)", reverse)
		}
	}
	expect(1)
	c.write(5, 6, false, nil)
	c.write(2*size-5, 2*size-4, false, nil)
	expect(3)
}
