package raftstore

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file detects disk stalls. A leader whose disk hangs without an error could keep committing entries through its
// followers' disks, but could never apply them. So a store with a disk operation older than stallAfter stops sending
// messages, as if it were dead. The other stores elect new leaders, which take over the leases when those expire. The
// store resumes as a follower when its disk recovers.

// stallAfter is the age at which a disk operation counts as a stall, and stallInterval is the shortest time between two
// checks.
const (
	stallAfter    = 2 * time.Second
	stallInterval = 100 * time.Millisecond
)

var errStalled = errors.New("the disk is stalled")

// watchDisk detects the start and the end of disk stalls. It also starts a flush after a burst of writes has ended.
func (s *Store) watchDisk() {
	timer := time.NewTimer(stallInterval)
	defer timer.Stop()
	for {
		select {
		case <-s.stop:
			return
		case <-timer.C:
		}
		operation, under := s.Engines.OldestOperation()
		stalled := under && time.Since(operation.Began) > stallAfter
		if under {
			timer.Reset(max(stallAfter-time.Since(operation.Began), stallInterval))
		} else {
			timer.Reset(stallAfter) // An operation that starts now cannot become a stall sooner.
		}
		if (!under || time.Since(operation.Began) < stallAfter/2) && s.Engines.BurstIsOver() {
			s.spawn(s.beginFlush)
		}
		if s.stalled.Swap(stalled) == stalled {
			continue
		}
		if stalled {
			s.Logger.Error("disk stall detected; the store stops sending messages so that other stores take over",
				"store", s.Config.Store, "operation", operation.String())
		} else {
			s.Logger.Info("the disk stall has ended; the store resumes", "store", s.Config.Store)
		}
	}
}

// tickStalled takes the place of tick during a disk stall. Once the lease has expired, the replica gives up its term
// and its proposals, so that this node's own clients can continue with the next leaseholder.
func (r *Replica) tickStalled() {
	if faultinject.Broken(faultinject.RequestsLeaveDownNodes) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.removed || r.mu.proposals.empty() || r.isAlone() || !r.leaseHasEndedLocked() {
		return
	}
	if r.leads() {
		r.markActive()
		r.leasing.leadership.End()
		r.stepDownLocked()
		r.store.sched.enqueue(r)
	}
	faultinject.Reach(faultinject.StalledProposalsAbandoned)
	r.failProposalsLocked(errStalled.Error())
}

// beginFlush starts a flush of the state engine without waiting for it.
func (s *Store) beginFlush() {
	if _, err := s.Engines.State.AsyncFlush(); err != nil {
		s.Logger.Warn("failed to flush the state engine", "error", err)
	}
}

// silentWhileStalled wraps the store's Transport and drops all outgoing messages during a disk stall.
type silentWhileStalled struct {
	Transport
	store *Store
}

// Send implements Transport.
func (t silentWhileStalled) Send(to kvpb.StoreID, messages []Message) bool {
	return !t.store.stalled.Load() && t.Transport.Send(to, messages)
}

// Snapshot implements Transport.
func (t silentWhileStalled) Snapshot(ctx context.Context, header SnapshotHeader, content io.Reader) error {
	if t.store.stalled.Load() {
		return errStalled
	}
	return t.Transport.Snapshot(ctx, header, content)
}
