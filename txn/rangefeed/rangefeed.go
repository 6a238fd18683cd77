// Package rangefeed follows the committed changes of some spans of keys. It is the one mechanism behind changefeeds and
// logical replication.
//
//	             ┌─────────────── a lease moves, a range splits, or the consumer is slow ───────────────┐
//	             ▼                                                                                      │
//	Since ─→ get a cursor from each leaseholder ─→ catch-up scan to the present ─→ poll the leaseholders┘
//
// A leaseholder keeps the keys of its recent writes in memory (kv/server/change_log.go), and a poll returns their
// versions. Whenever a poll cannot continue, the feed scans the MVCC history instead. The history is thus the only
// queue: a slow consumer costs no memory, and loses nothing as long as the caller protects the history from garbage
// collection (package retention).
//
// A resolved timestamp promises that all changes at or below it have been delivered. The feed obtains it by reading
// the spans at that timestamp, which pushes the transactions that are older and still open.
package rangefeed

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// Config describes a feed. Its functions are called on the goroutine of Run, and an error of theirs ends the feed.
type Config struct {
	DB *txn.DB
	// Memory accounts for the changes that the feed holds, which are about BufferBytes at most.
	Memory budget.Pool
	// BufferBytes defaults to 32 MiB.
	BufferBytes int64
	// Spans must be sorted and disjoint. The feed delivers their changes above Since, which must not be empty.
	Spans []kvpb.Span
	Since hlc.Timestamp
	// Until, if set, is the last timestamp to deliver, and must not be in the future. The feed then only scans the
	// history, and needs neither Lag, Interval nor End.
	Until hlc.Timestamp
	// Ordered delivers each change exactly once, in one Batch for each timestamp, in ascending order. The changes
	// then wait for the resolved timestamp. Otherwise they are delivered at once, and those of each key in ascending
	// order, but a run of them may be repeated.
	Ordered bool
	// Lag is how far the resolved timestamp lags behind the clock, and Interval is how often it advances. Both must be
	// positive.
	Lag, Interval time.Duration

	// End is called before anything at or below upTo is delivered. It returns the last timestamp to deliver, or an
	// empty one if that is above upTo.
	End        func(ctx context.Context, upTo hlc.Timestamp) (hlc.Timestamp, error)
	OnChanges  func(context.Context, Batch) error
	OnResolved func(context.Context, hlc.Timestamp) error
}

// Batch is a group of changes. It is valid until OnChanges returns.
type Batch struct {
	// At is the timestamp of all changes of an ordered feed. They are sorted by key.
	At hlc.Timestamp
	// changes is nil if they do not fit in memory, and must be read from the history.
	changes []kvpb.Change
	config  *Config
}

// At returns the batch of all changes of c.Spans at one timestamp. Only the fields DB and Spans of c are used.
func At(c *Config, at hlc.Timestamp) Batch { return Batch{At: at, config: c} }

// Each calls visit for each change, which it must neither modify nor retain. It may be called more than once.
func (b Batch) Each(ctx context.Context, visit func(*kvpb.Change) error) error {
	if b.changes == nil {
		return scan(ctx, b.config, b.At.Prev(), &b.At, visit)
	}
	for i := range b.changes {
		if err := visit(&b.changes[i]); err != nil {
			return err
		}
	}
	return nil
}

// feed is the state of Run.
type feed struct {
	Config
	resolved hlc.Timestamp
	end      hlc.Timestamp // Until, the result of End, or hlc.MaxTimestamp
	held     atomic.Int64  // the bytes that are charged to Memory
	// delivered lists up to maxRemembered changes above resolved that an unordered feed has delivered, so that a
	// catch-up scan need not repeat them.
	delivered []version
}

type version struct {
	key string
	at  hlc.Timestamp
}

const (
	defaultBufferBytes = 32 << 20
	maxRemembered      = 1 << 17
	// changeOverhead is the memory of a change apart from its key and values.
	changeOverhead = 128
	// farBehind is the distance from the present beyond which a feed scans without asking for cursors, because they
	// would expire.
	farBehind = 2 * time.Second
	// restartPause separates two attempts to poll, and retryPause two requests to an unavailable range.
	restartPause = 20 * time.Millisecond
	retryPause   = 500 * time.Millisecond
)

// Run delivers changes until it has reached the timestamp that End returned, and then returns nil. It waits for ranges
// that are unavailable. The error is a *kvpb.BatchTimestampBeforeGCError if the history has been garbage-collected.
func Run(ctx context.Context, c Config) error {
	for i := 1; invariants.Enabled && i < len(c.Spans); i++ {
		if bytes.Compare(c.Spans[i].Key, c.Spans[i-1].EndKey) < 0 {
			invariants.Violated("the spans of a feed are not sorted and disjoint at %x", c.Spans[i].Key)
		}
	}
	c.BufferBytes = cmp.Or(c.BufferBytes, defaultBufferBytes)
	f := &feed{Config: c, resolved: c.Since, end: cmp.Or(c.Until, hlc.MaxTimestamp)}
	defer f.releaseAll()
	for f.resolved.Less(f.end) {
		var err error
		if target := f.target(); f.end != hlc.MaxTimestamp {
			err = f.catchUp(ctx, f.end)
		} else if f.resolved.Add(farBehind).Less(target) {
			err = f.catchUp(ctx, target)
		} else if err = f.follow(ctx); errors.Is(err, errGap) {
			err = hlc.Sleep(ctx, restartPause)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// target returns the timestamp that can be resolved now.
func (f *feed) target() hlc.Timestamp {
	return hlc.Timestamp{WallTime: f.DB.Clock().PhysicalNow() - int64(f.Lag)}
}

// limit returns the last timestamp up to upTo that the feed may deliver.
func (f *feed) limit(ctx context.Context, upTo hlc.Timestamp) (hlc.Timestamp, error) {
	if f.end == hlc.MaxTimestamp {
		end, err := f.End(ctx, upTo)
		if err != nil {
			return end, err
		}
		f.end = cmp.Or(end, f.end)
	}
	return upTo.Min(f.end), nil
}

// resolve records that all changes up to a timestamp have been delivered.
func (f *feed) resolve(ctx context.Context, at hlc.Timestamp) error {
	if at.LessEq(f.resolved) {
		return nil
	}
	f.resolved = at
	f.delivered = slices.DeleteFunc(f.delivered, func(v version) bool { return v.at.LessEq(at) })
	return f.OnResolved(ctx, at)
}

// deliverSorted delivers changes that are sorted with compareChanges.
func (f *feed) deliverSorted(ctx context.Context, changes []kvpb.Change) error {
	for len(changes) > 0 {
		n := len(changes)
		if f.Ordered {
			for n = 1; n < len(changes) && changes[n].Timestamp == changes[0].Timestamp; n++ {
			}
		}
		if err := f.OnChanges(ctx, Batch{At: changes[0].Timestamp, changes: changes[:n]}); err != nil {
			return err
		}
		changes = changes[n:]
	}
	return nil
}

func compareChanges(a, b kvpb.Change) int {
	return cmp.Or(a.Timestamp.Compare(b.Timestamp), bytes.Compare(a.Key, b.Key))
}

func sizeOf(changes ...kvpb.Change) (size int64) {
	for i := range changes {
		c := &changes[i]
		size += int64(len(c.Key) + len(c.Value) + len(c.Previous) + changeOverhead)
	}
	return size
}

// reserve charges memory, and reports whether it was available. It is safe for concurrent use, like release.
func (f *feed) reserve(size int64) bool {
	if f.held.Add(size) > f.BufferBytes || f.Memory.Grow(size) != nil {
		f.held.Add(-size)
		return false
	}
	return true
}

func (f *feed) release(size int64) {
	f.held.Add(-size)
	f.Memory.Shrink(size)
}

func (f *feed) releaseAll() { f.release(f.held.Load()) }

// Retry calls read until it returns something other than a *kvpb.UnavailableError, or ctx ends.
func Retry(ctx context.Context, read func() error) error {
	for {
		err := read()
		if _, unavailable := errors.AsType[*kvpb.UnavailableError](err); !unavailable {
			return err
		}
		if err := hlc.Sleep(ctx, retryPause); err != nil {
			return err
		}
	}
}

func send(ctx context.Context, db *txn.DB, b *kvpb.BatchRequest) (response *kvpb.BatchResponse, _ error) {
	err := Retry(ctx, func() (err error) {
		response, err = db.NonTransactional().Send(ctx, b)
		return err
	})
	return response, err
}
