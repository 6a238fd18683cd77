package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// gcState is the GC queue's state for one range.
type gcState struct {
	// next and nextRecords are the wall times of the next GC pass and the next check of transaction records.
	next, nextRecords atomic.Int64
	// index is the applied index before the last pass.
	index atomic.Uint64
	// leftGarbage is set if some garbage was too recent to collect in the last pass.
	leftGarbage atomic.Bool
	// due is the wall time that the GC threshold must reach before a pass can collect anything.
	due atomic.Int64
	// swept describes the last complete pass over a large range, or is nil.
	swept atomic.Pointer[sweep]
}

// Intervals of garbage collection.
const (
	gcPause        = time.Minute      // between two passes over a range
	recordsPause   = 10 * time.Second // between two checks of a range's transaction records
	noRecordsPause = time.Minute      // the same if the range had no records
	// recordAge is how long a finished transaction's record is kept, and markerAge how long an abort span entry is
	// kept, for late requests.
	recordAge = 20 * time.Second
	markerAge = time.Hour
	// readsAge is the age at which timestamp cache entries are folded into the low-water mark.
	readsAge = time.Minute
)

// wantsCleaning reports whether a range that is leased here is due for the GC queue.
func (s *Server) wantsCleaning(r *replica, now hlc.Timestamp) bool {
	return r.gc.nextRecords.Load() <= now.WallTime || s.wantsGC(r, now)
}

// cleanRange garbage collects a range whose lease this store holds. If the lease has expired, the Raft leader acquires
// it for that purpose.
func (s *Server) cleanRange(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error) {
	raft, ok := s.store.Replica(id)
	if !ok {
		return 0, nil
	}
	now := s.Clock.Now()
	r := s.acquire(raft)
	defer r.release()
	unused := r.load.unused(now.Time()) > activeFor
	idle := false
	if l := raft.Lease(now); !l.Mine || l.State != raftstore.LeaseUsable {
		if _, leads := raft.Leader(); !leads || l.State != raftstore.LeaseExpired || !s.wantsGC(r, now) {
			return 0, nil
		}
		if _, err := r.serve(ctx, now); err != nil {
			return 0, err
		}
		idle = true
	}
	r.reads.trim(now.Add(-readsAge))
	if r.gc.nextRecords.Load() <= now.WallTime {
		r.gc.nextRecords.Store(now.WallTime + int64(recordsPause))
		s.logCleaning("records", raft, s.cleanRecords(ctx, r, now))
	}
	if s.wantsGC(r, now) {
		index := raft.AppliedIndex() // The pass may miss the garbage of later writes.
		s.logCleaning("garbage", raft, s.cleanVersions(ctx, r, now))
		pause := s.gcPause(r)
		if idle {
			// An idle range gets no new garbage, so wait until all of it is old enough for one pass.
			pause = s.ttl(r)
		}
		r.gc.next.Store(now.WallTime + int64(pause))
		r.gc.index.Store(index)
	}
	if r.gc.leftGarbage.Load() {
		again = s.gcPause(r)
		if unused {
			again = s.ttl(r)
		}
	}
	return again, nil
}

// considerGarbage queues an inactive range for garbage collection. trackLoad does that for active ranges. leaseExpired
// is set if no store holds the lease.
func (s *Server) considerGarbage(raft *raftstore.Replica, leaseExpired bool, now hlc.Timestamp) {
	if !hasGarbage(raft) {
		return
	}
	r := s.acquireIfActive(raft)
	if r == nil {
		// After one TTL, even the latest garbage is old enough.
		s.queues.clean.addAbsent(raft.Range(), s.ttlOf(raft.Descriptor()))
		return
	}
	defer r.release()
	if leaseExpired && s.wantsGC(r, now) {
		s.queues.clean.add(raft.Range())
	}
}

func (s *Server) logCleaning(what string, raft *raftstore.Replica, err error) {
	if err != nil && s.ctx.Err() == nil {
		s.Logger.Debug("garbage collection failed and will be retried", "what", what, "range", raft.Range(),
			"error", err)
	}
}

// cleanBatch is the number of records that are processed at a time.
const cleanBatch = 1000

// cleanRecords deletes the records of long-finished transactions after resolving the intents that they list. It also
// aborts abandoned transactions and deletes old abort span entries and leftover persisted locks.
func (s *Server) cleanRecords(ctx context.Context, r *replica, now hlc.Timestamp) error {
	stored, hasLocks, hasRecords := r.storedLocks.Load(), false, false
	d := r.raft.Descriptor()
	spans, err := engine.Spans(s.Engines.State, d.Bounds())
	if err != nil {
		return err
	}
	for i, span := range spans {
		spans[i].Key, spans[i].EndKey = keys.TxnRecordSpan(span.Key, span.EndKey)
	}
	for len(spans) > 0 {
		old, next, err := s.oldRecords(spans[0].Key, spans[0].EndKey, now)
		if err != nil {
			return err
		}
		hasLocks, hasRecords = hasLocks || len(old.locks) > 0, hasRecords || old.met
		if err := s.removeRecords(ctx, r, old.ended); err != nil {
			return err
		}
		if err := s.cleanMarkers(ctx, r, old.markers); err != nil {
			return err
		}
		if err := s.cleanPersistedLocks(ctx, old.locks); err != nil {
			return err
		}
		for _, t := range old.pending {
			// The push aborts an abandoned transaction or recovers its parallel commit. Its intents are resolved by the
			// ranges that have them, for which the record stays until the next pass.
			args := &kvpb.PushArgs{Pushee: t.TxnMeta, Type: kvpb.PushTouch}
			if _, err := s.push(ctx, kvpb.PushTxn, args); err != nil && ctx.Err() != nil {
				return err
			}
		}
		spans[0].Key = next
		if next == nil {
			spans = spans[1:]
		}
	}
	if !hasLocks && r.raft.Descriptor() == d {
		r.storedLocks.CompareAndSwap(stored, nil)
	}
	if !hasRecords {
		r.gc.nextRecords.Store(now.WallTime + int64(noRecordsPause))
	}
	return nil
}

// oldEntries holds the expired transaction records and abort span entries of a range.
type oldEntries struct {
	ended, pending []*kvpb.Transaction
	markers        [][]byte
	locks          []kvpb.HeldLock // persisted locks of any age
	met            bool            // the range has records of any age
}

// oldRecords returns a batch of expired records and abort span entries, and the key at which to continue.
func (s *Server) oldRecords(from, end []byte, now hlc.Timestamp) (old oldEntries, next []byte, err error) {
	iter, err := s.Engines.State.NewIter(&pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly,
		LowerBound: engine.AppendKey(nil, from), UpperBound: engine.AppendKey(nil, end)})
	if err != nil {
		return old, nil, err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		key, _, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return old, nil, err
		}
		if len(old.ended)+len(old.pending)+len(old.markers)+len(old.locks) >= cleanBatch {
			return old, bytes.Clone(key), nil
		}
		global, kind, err := keys.DecodeRangeLocal(key)
		if err != nil {
			return old, nil, err
		}
		switch kind {
		case keys.KindPersistedLock:
			old.met = true
			l, err := decodePersistedLock(global, iter.Value())
			if err != nil {
				return old, nil, err
			}
			old.locks = append(old.locks, l)
		case keys.KindTxnRecord:
			old.met = true
			t := new(kvpb.Transaction)
			if err := t.Unmarshal(bytes.Clone(iter.Value())); err != nil {
				return old, nil, err
			}
			if !t.LastHeartbeat.Max(t.MinTimestamp).Add(recordAge).Less(now) {
				continue
			}
			if t.Status == kvpb.Pending || t.Status == kvpb.Staging {
				old.pending = append(old.pending, t)
			} else {
				old.ended = append(old.ended, t)
			}
		case keys.KindAbortSpan:
			if value := iter.Value(); len(value) == 8 &&
				int64(binary.BigEndian.Uint64(value))+int64(markerAge) < now.WallTime {
				old.markers = append(old.markers, bytes.Clone(key))
			}
		}
	}
	return old, nil, iter.Error()
}

// removeRecords resolves the intents of finished transactions and deletes their records.
func (s *Server) removeRecords(ctx context.Context, r *replica, ended []*kvpb.Transaction) error {
	if len(ended) == 0 {
		return nil
	}
	var requests []kvpb.Request
	latches := make([]concurrency.Latch, 0, len(ended))
	for _, t := range ended {
		requests = appendResolutions(requests, t.LockSpans, t, false)
		latches = append(latches, concurrency.Latch{Span: recordSpan(&t.TxnMeta), Write: true})
	}
	if err := s.sendResolutions(ctx, requests); err != nil {
		return err
	}
	return r.commit(ctx, latches, func(batch *pebble.Batch, _ *raftstore.Command) error {
		for _, t := range ended {
			if !r.raft.Descriptor().Contains(t.Key) {
				continue
			}
			if err := batch.Delete(recordKey(&t.TxnMeta), nil); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *Server) cleanMarkers(ctx context.Context, r *replica, markers [][]byte) error {
	if len(markers) == 0 {
		return nil
	}
	start := r.raft.Descriptor().Start
	return r.commit(ctx, nil, func(batch *pebble.Batch, _ *raftstore.Command) error {
		if !bytes.Equal(start, r.raft.Descriptor().Start) {
			return nil
		}
		for _, key := range markers {
			if err := batch.Delete(engine.AppendKey(nil, key), nil); err != nil {
				return err
			}
			r.setAborted(kvpb.TxnID(key[len(key)-len(kvpb.TxnID{}):]), false)
		}
		return nil
	})
}
