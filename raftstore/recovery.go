package raftstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// ErrPlanOutdated reports that a replica has changed since its recovery was planned.
var ErrPlanOutdated = errors.New("the recovery plan is outdated")

// ApplyRecovery applies a store's part of a plan while the store is not open. It changes either all replicas or none,
// and it can be repeated until the store is next opened.
//
// A recovered replica keeps its log and commits all of it when it elects itself, because the entries that it has not
// applied may have been acknowledged to clients. Splits and replica changes among them are rejected, because they name
// an older generation.
func ApplyRecovery(e *engine.Engines, store kvpb.StoreID, plan *RecoveryPlan) error {
	state, log := e.State.NewBatch(), e.Log.NewBatch()
	defer state.Close()
	defer log.Close()
	for _, discard := range plan.Discards {
		if discard.Replica.Store != store {
			continue
		}
		if err := discardReplica(e, state, discard); err != nil {
			return fmt.Errorf("range %d: %w", discard.Range, err)
		}
	}
	var damaged []*kvpb.RangeDescriptor // No other replica is left to fill their gaps.
	for i := range plan.Ranges {
		r := &plan.Ranges[i]
		if r.Descriptor.Replicas[0].Store != store {
			continue
		}
		gaps := unfilledGaps(e, &r.Descriptor)
		if len(gaps) > 0 && r.Source != nil && !r.Source.Damaged {
			return fmt.Errorf("range %d: %w", r.Descriptor.Range, ErrPlanOutdated)
		}
		if len(gaps) > 0 {
			damaged = append(damaged, &r.Descriptor)
		}
		if err := recoverRange(e, state, log, r); err != nil {
			return fmt.Errorf("range %d: %w", r.Descriptor.Range, err)
		}
	}
	if !log.Empty() {
		if err := e.Log.Commit(log, pebble.Sync); err != nil {
			return err
		}
	}
	if err := e.State.Commit(state); err != nil {
		return err
	}
	if err := e.State.Flush(); err != nil {
		return err
	}
	for _, d := range damaged {
		if err := acceptGapsOf(e, d); err != nil {
			return err
		}
	}
	return nil
}

func acceptGapsOf(e *engine.Engines, d *kvpb.RangeDescriptor) error {
	if d.Bounds().IsContiguous() {
		return e.CloseGaps(context.Background(), unfilledGaps(e, d)...)
	}
	return e.MarkValid(context.Background(), d.Bounds())
}

// storedDescriptor returns the descriptor of the store's replica of a range, or nil if it has none.
func storedDescriptor(e *engine.Engines, id kvpb.RangeID) (*kvpb.RangeDescriptor, error) {
	d := &kvpb.RangeDescriptor{}
	err := readState(e.State, id, kindDescriptor, d.Unmarshal)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	return d, err
}

// discardReplica deletes a replica's state. The store deletes its log when it opens.
func discardReplica(e *engine.Engines, state *pebble.Batch, discard Discard) error {
	d, err := storedDescriptor(e, discard.Range)
	if d == nil || err != nil {
		return err
	}
	if _, same := replicaByID(d, discard.Replica.Replica); !same {
		return ErrPlanOutdated
	}
	return errors.Join(clearBounds(e.State, state, d.Bounds()), clearReplica(state, d.Range),
		writeTombstone(state, d.Range, discard.Replica.Replica))
}

func recoverRange(e *engine.Engines, state, log *pebble.Batch, r *RangeRecovery) error {
	next := &r.Descriptor
	d, err := storedDescriptor(e, next.Range)
	switch {
	case err != nil:
		return err
	case d != nil && d.Generation == next.Generation:
		return nil
	case d == nil && r.Source == nil:
		return writeReplica(state, next, next.Replicas[0].Replica, &appliedState{
			index: initialIndex, term: initialTerm,
		})
	case d == nil || r.Source == nil || d.Generation != r.Source.Descriptor.Generation:
		return ErrPlanOutdated
	}
	var applied appliedState
	if err := readState(e.State, d.Range, kindApplied, applied.decode); err != nil {
		return err
	}
	if err := truncateAtMerge(e.Log, log, d.Range, applied.index); err != nil {
		return err
	}
	return writeReplica(state, next, next.Replicas[0].Replica, &applied)
}

// truncateAtMerge deletes a log from its first unapplied merge on. The merge would be rejected, and the entries after
// it may write outside of the range.
func truncateAtMerge(db *engine.Log, batch *pebble.Batch, id kvpb.RangeID, applied uint64) error {
	end := logKey(id, logEntry+1)
	iter, err := db.NewIter(&pebble.IterOptions{LowerBound: logEntryKey(id, applied+1), UpperBound: end})
	if err != nil {
		return err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		entry := &raftpb.Entry{}
		if err := proto.Unmarshal(iter.Value(), entry); err != nil {
			return err
		}
		c, err := normalCommand(entry)
		if err != nil {
			return err
		}
		if c == nil || c.Merge == nil {
			continue
		}
		hard := &raftpb.HardState{}
		err = get(db, logKey(id, logHardState), func(b []byte) error { return proto.Unmarshal(b, hard) })
		if err != nil {
			return err
		}
		hard.Commit = proto.Uint64(applied)
		return errors.Join(writeLog(batch, id, nil, hard, 0), batch.DeleteRange(iter.Key(), end, nil))
	}
	return iter.Error()
}

// normalCommand returns the command of an entry, or nil if the entry is empty or changes the configuration.
func normalCommand(e *raftpb.Entry) (*Command, error) {
	if e.GetType() != raftpb.EntryNormal || len(e.GetData()) == 0 {
		return nil, nil
	}
	return decodeCommand(e.GetData())
}
