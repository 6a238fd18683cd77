package server

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// This file chooses the timestamp of a batch with writes, and evaluates its requests into a command.

// raiseAboveReads forwards the write timestamp above the timestamp cache entries of the written keys. It returns
// errMetLock if one of them has a stored lock, whose end will be such an entry.
func (x *execution) raiseAboveReads() error {
	if err := x.writesMeetStoredLocks(); err != nil {
		return err
	}
	if x.replica.reads.allows(x.writeAt, x.id) {
		return x.forwardReads() // No key of the range was read that late.
	}
	for i := range x.batch.Requests {
		r := &x.batch.Requests[i]
		switch {
		case r.Kind == kvpb.DeleteRange, r.Kind == kvpb.AddSSTable:
			x.writeAt = x.writeAt.Max(x.replica.reads.spanFloor(spanOf(r)))
		case isWrite(r.Kind):
			x.writeAt = x.writeAt.Max(x.replica.reads.floor(r.Key, x.id))
		}
	}
	return x.forwardReads()
}

// forwardReads moves the reads of a non-transactional batch to the timestamp of its writes.
func (x *execution) forwardReads() error {
	if x.txn == nil && x.readAt.Less(x.writeAt) {
		if x.info.reads {
			return &forwardError{x.writeAt} // The reads need latches at the later timestamp.
		}
		x.readAt = x.writeAt
	}
	return nil
}

// noteFailedCondition adds a failed conditional write to the timestamp cache, because it acts as a read.
func (x *execution) noteFailedCondition(err error) {
	if at, ok := errors.AsType[*requestError](err); ok {
		x.replica.reads.add(spanOf(&x.batch.Requests[at.index]), x.readAt, x.id)
	}
}

// maxEvaluations limits how often a batch is reevaluated because its write timestamp was forwarded.
const maxEvaluations = 100

// evaluateWrites evaluates the batch, repeatedly if necessary, until all writes succeed at one timestamp.
func (x *execution) evaluateWrites(c *raftstore.Command) error {
	split := x.replica.pendingSplit.Load()
	for range maxEvaluations {
		if err := x.closeWriter(nil); err != nil {
			return err
		}
		err := x.openWriter()
		if split != nil {
			x.writer.SplitKey = split.leftBounds.End
		}
		if err == nil {
			err = x.evaluateOnce()
		}
		if err == nil {
			err = x.meetOtherLocks()
		}
		if err == nil {
			for _, s := range x.writer.Settled {
				x.effects.resolved = append(x.effects.resolved, resolution{s.Args, kvpb.Span{Key: s.Key}})
			}
			*c = raftstore.Command{Batch: nonEmpty(x.writer.Batch), SSTable: x.sstable, Stats: x.writer.Stats}
			if split != nil {
				x.effects.split = &splitChange{split, c.Stats, x.writer.LeftStats}
			}
			x.declareCommits(c)
			x.noteReads()
			return nil
		}
		old, ok := errors.AsType[*kvpb.WriteTooOldError](err)
		if !ok || !x.canRaise(err) {
			return err
		}
		x.writeAt = x.writeAt.Max(old.Actual)
		x.effects.reset()
		clear(x.answers)
		if x.txn == nil && x.info.reads {
			return &forwardError{x.writeAt} // The reads need latches at the later timestamp.
		}
		if x.txn == nil {
			x.readAt = x.writeAt
		}
	}
	return &kvpb.UnavailableError{Cause: "the batch's timestamp was pushed too many times"}
}

// canRaise reports whether a write that is too old can simply be retried at a later timestamp, because it does not
// depend on a read. The transaction's earlier reads are refreshed at commit.
func (x *execution) canRaise(err error) bool {
	if x.txn == nil {
		return true
	}
	at, ok := errors.AsType[*requestError](err)
	if !ok {
		return false
	}
	switch x.batch.Requests[at.index].Kind {
	case kvpb.Put, kvpb.Delete:
		return true
	case kvpb.ConditionalPut, kvpb.Increment:
		return x.txn.Isolation.IsWeak()
	default:
		return false
	}
}

func nonEmpty(b *pebble.Batch) []byte {
	if b.Empty() {
		return nil
	}
	return b.Repr()
}

func (x *execution) openWriter() error {
	w := &x.writer
	w.Reset()
	state := x.server.Engines.State
	hasLocks := x.replica.lockCount() != 0
	x.hasLocks = hasLocks
	var from pebble.Reader = state
	if x.info.overlaps {
		w.Batch = state.NewIndexedBatch()
		from, hasLocks = w.Batch, true
	} else {
		w.Batch = state.NewBatch()
	}
	if err := x.open(from, hasLocks); err != nil {
		return err
	}
	w.Reader, w.Txn, w.Timestamp, w.ReadTimestamp, w.Clock = x.reader, x.txn, x.writeAt, x.conditionsAt(), x.began
	return nil
}

// conditionsAt returns the timestamp at which conditions are evaluated. That is the read timestamp for a serializable
// transaction, and the write timestamp at weaker levels, because constraints must hold at that time.
func (x *execution) conditionsAt() hlc.Timestamp {
	if x.txn != nil && x.txn.Isolation.IsWeak() {
		return x.writeAt
	}
	return x.readAt
}

func (x *execution) closeWriter(err error) error {
	err = x.closeReader(err)
	x.writer.Reader = nil
	if x.writer.Batch != nil {
		closeErr := x.writer.Batch.Close()
		x.writer.Batch = nil
		if err == nil {
			err = closeErr
		}
	}
	return err
}

// evaluateOnce evaluates all requests at the current timestamps.
func (x *execution) evaluateOnce() error {
	x.keysLeft, x.bytesLeft, x.intentsLeft = x.batch.MaxKeys, x.batch.TargetBytes, maxResolveRange
	x.storedLeft, x.writer.Direct = maxResolveRange, false
	if x.info.end != nil {
		if err := x.prepareEnd(); err != nil {
			return err
		}
		x.writer.Txn, x.writer.Timestamp, x.writer.ReadTimestamp = x.txn, x.writeAt, x.conditionsAt()
		// The writes of a staging commit must be intents, like its in-flight writes.
		x.writer.Direct = x.info.end.Commit && len(x.info.end.InFlightWrites) == 0
	}
	x.effects.written = slices.Grow(x.effects.written, len(x.batch.Requests))
	for i := range x.batch.Requests {
		if err := x.evaluate(i); err != nil {
			return &requestError{i, x.withAllCommitted(err)}
		}
		if x.info.overlaps {
			if err := x.reader.Renew(); err != nil {
				return err
			}
		}
	}
	return nil
}

// withAllCommitted is called when a write has failed. If the batch has met too many large intents of committed
// transactions to resolve them itself, it adds all of them to the conflict, so that one more attempt suffices.
func (x *execution) withAllCommitted(failure error) (err error) {
	conflict, ok := errors.AsType[*kvpb.LockConflictError](failure)
	if !ok || !x.writer.HasSettledEnough() {
		return failure
	}
	met := conflict.Locks[0].Key
	for i := 0; err == nil && i < len(x.batch.Requests); i++ {
		if r := &x.batch.Requests[i]; isWrite(r.Kind) && len(r.EndKey) == 0 && !bytes.Equal(r.Key, met) {
			conflict.Locks, err = x.writer.AppendCommitted(conflict.Locks, r.Key)
		}
	}
	return cmp.Or(err, failure)
}

// evaluate evaluates one request of a batch with writes.
func (x *execution) evaluate(i int) (err error) {
	r, a, w := &x.batch.Requests[i], &x.answers[i], &x.writer
	w.Weak, w.Trail, w.Earlier = r.Lock == kvpb.LockNoKeyUpdate, r.Trail, r.Earlier
	w.MaxEarlierBytes = x.server.MaxEarlierBytes
	w.Floor = r.RefreshFrom
	if isWrite(r.Kind) || r.Kind == kvpb.AddSSTable || r.Kind == kvpb.Backfill {
		x.effects.written = append(x.effects.written, spanOf(r))
	}
	switch r.Kind {
	case kvpb.Put:
		return w.Put(r.Key, r.Value, r.Sequence)
	case kvpb.ConditionalPut:
		return w.ConditionalPut(r.Key, r.Value, r.Expected, r.Sequence)
	case kvpb.Delete:
		a.Found, err = w.Delete(r.Key, r.Sequence)
		return err
	case kvpb.Increment:
		a.Int, err = w.Increment(r.Key, r.Delta(), r.Sequence)
		return err
	case kvpb.AllocateSequence:
		return x.allocateSequence(r, a)
	case kvpb.DeleteRange:
		return x.deleteRange(r, a)
	case kvpb.EndTxn:
		return x.endTxn(r, a)
	case kvpb.HeartbeatTxn:
		return x.heartbeat(a)
	case kvpb.PushTxn:
		return x.pushTxn(r, a)
	case kvpb.RecoverTxn:
		return x.recoverTxn(r, a)
	case kvpb.ResolveIntent, kvpb.ResolveIntentRange:
		return x.resolveIntents(r, a)
	case kvpb.FinalizeTxn, kvpb.DeleteTxn:
		return x.cleanUpRecord(r, a)
	case kvpb.PersistLocks:
		return x.persistLocks(r, a)
	case kvpb.GarbageCollect:
		return x.collectGarbage(r, a)
	case kvpb.AddSSTable, kvpb.Backfill:
		return x.addSSTable(r, a)
	default:
		return x.read(i)
	}
}

// addSSTable evaluates an SSTable ingestion or an index backfill into the SSTable that the command carries.
func (x *execution) addSSTable(r *kvpb.Request, a *kvpb.Response) error {
	x.sstable = nil
	table := x.server.Engines.NewMemorySSTable()
	add := x.writer.AddSSTable
	if r.Kind == kvpb.Backfill {
		add = x.writer.Backfill
	}
	n, err := add(table.Set, r.Value, spanOf(r), r.RefreshFrom)
	if err != nil || n == 0 {
		_ = table.Close() // Close can only repeat the error from add.
		return err
	}
	a.NumKeys = n
	x.sstable, err = table.Finish()
	return err
}

// These constants limit the keys and bytes that one DeleteRange processes. It returns a resume span for the rest.
const (
	maxDeleteRange      = 10_000
	maxDeleteRangeBytes = 8 << 20
)

func (x *execution) deleteRange(r *kvpb.Request, a *kvpb.Response) error {
	span := spanOf(r)
	if x.exhausted() {
		a.Resume = &span
		return nil
	}
	o := x.readOptions(r)
	// Read below the request's own sequence number, so that a retry finds the keys that its first attempt deleted.
	o.Newest, o.Sequence = true, r.Sequence-1
	x.bound(o)
	if o.MaxKeys <= 0 || o.MaxKeys > maxDeleteRange {
		o.MaxKeys = maxDeleteRange
	}
	if o.TargetBytes <= 0 || o.TargetBytes > maxDeleteRangeBytes {
		o.TargetBytes = maxDeleteRangeBytes
	}
	found, err := x.writer.DeleteRange(span, o, r.Sequence)
	if err != nil {
		return err
	}
	a.NumKeys, a.Resume = int64(len(found.Rows)), found.Resume
	if r.ReturnKeys {
		a.Rows = found.Rows
	}
	x.keysLeft -= a.NumKeys
	x.bytesLeft -= found.Bytes
	return nil
}

// These constants limit the intents that the ResolveIntentRange requests of one batch resolve, and the bytes that they
// write. They return resume spans for the rest.
const (
	maxResolveRange      = 4000
	maxResolveRangeBytes = 4 << 20
)

// resolveIntents performs intent resolution: it commits, aborts or pushes a transaction's intents on a key or a span.
func (x *execution) resolveIntents(r *kvpb.Request, a *kvpb.Response) error {
	var err error
	args := r.Resolve
	if node := args.PendingAt.Node; node != 0 && node != x.server.Node {
		// A reading of another node's clock means nothing here.
		own := *args
		own.PendingAt = kvpb.ObservedTimestamp{}
		args = &own
	}
	if r.Kind == kvpb.ResolveIntent {
		if x.writer.Batch.Len() >= maxResolveRangeBytes && args.Status == kvpb.Committed {
			// The values of committed intents are copied into the batch, and each can have many megabytes.
			a.Resume = &kvpb.Span{Key: r.Key}
			return nil
		}
		a.Found, err = x.writer.Resolve(r.Key, args)
	} else {
		a.NumKeys, a.Resume, err = x.writer.ResolveRange(spanOf(r), args, x.intentsLeft, maxResolveRangeBytes)
		x.intentsLeft -= a.NumKeys
	}
	if err != nil {
		return err
	}
	span := spanOf(r)
	if a.Resume != nil {
		span.EndKey = a.Resume.Key
		if bytes.Equal(span.Key, span.EndKey) {
			return nil // Earlier requests have used up the limits.
		}
	}
	if args.Persisted {
		next, err := x.deletePersistedLocks(args, span)
		if err != nil {
			return err
		}
		if next != nil { // The intents beyond next have been resolved, which the lock table must learn.
			a.Resume = &kvpb.Span{Key: next, EndKey: r.EndKey}
		}
	}
	x.effects.resolved = append(x.effects.resolved, resolution{r.Resolve, span})
	if r.Resolve.Status == kvpb.Aborted {
		return x.updateAbortSpan(r.Resolve, a.Found || a.NumKeys > 0)
	}
	return nil
}
