package raftstore

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// A disk that has stopped answering, without an error, takes its store out of
// the cluster until it is back: what the store leads could go on committing by
// its followers' disks, and yet never apply. So a store whose disk has not finished an
// operation for stallAfter says nothing to others, as if it were dead: they
// elect other leaders, which take the leases when those have run out. It goes on by
// itself, as a follower, when the disk does.

// Bounds of a stall.
const (
	stallAfter    = 2 * time.Second
	stallInterval = 100 * time.Millisecond
)

var errStalled = errors.New("the disk does not answer")

// watchDisk notices when the disk stalls, and when it is back; and when there is time for
// a flush.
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
			timer.Reset(stallAfter) // what begins now is no stall before
			if s.Engines.BurstIsOver() {
				s.spawn(s.beginFlush)
			}
		}
		if s.stalled.Swap(stalled) == stalled {
			continue
		}
		if stalled {
			s.Logger.Error("the disk does not answer; the store is silent until it does, so that others take over",
				"store", s.Config.Store, "operation", operation.String())
		} else {
			s.Logger.Info("the disk answers again; the store goes on", "store", s.Config.Store)
		}
	}
}

// beginFlush has State flushed, and does not wait for that.
func (s *Store) beginFlush() {
	if _, err := s.Engines.State.AsyncFlush(); err != nil {
		s.Logger.Warn("can't flush", "error", err)
	}
}

// DiskStalled reports whether the store is silent because its disk does not
// answer.
func (s *Store) DiskStalled() bool { return s.stalled.Load() }

// silentWhileStalled is a store's Transport: it drops what a store with a stalled
// disk would say.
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
