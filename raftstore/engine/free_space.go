package engine

import (
	"context"
	"errors"
	"os"
	"time"
)

// CompactSpan compacts the keys in [start, end) down to the last level. It takes a few SSTables at a time, because the
// inputs of a compaction are deleted only when its outputs are complete.
func (s *State) CompactSpan(ctx context.Context, start, end []byte) error {
	for _, next := range append(s.SplitKeys(start, end), end) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.Compact(ctx, AppendKey(nil, start), AppendKey(nil, next), false); err != nil {
			return err
		}
		start = next
	}
	return nil
}

// isSmall reports whether the log engine's SSTables are not worth a flush, which may allocate another WAL.
func (l *Log) isSmall() bool { return l.Metrics().Table.Local.LiveSize < 1<<20 }

// FlushDeletions starts a flush, after which Pebble drops the SSTables that hold only deleted entries.
func (l *Log) FlushDeletions() error {
	if l.isSmall() {
		return nil
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	_, err := l.AsyncFlush()
	return err
}

// CompactAll removes all deleted entries from the SSTables.
func (l *Log) CompactAll(ctx context.Context) error {
	if l.isSmall() {
		return nil
	}
	return l.Compact(ctx, []byte{0}, []byte{0xff}, false)
}

// ReclaimAtOnce waits for the deletion of SSTables in steps of deletionPoll. It gives up after deletionTimeout, because
// a long scan can keep them open.
const (
	deletionPoll    = 10 * time.Millisecond
	deletionTimeout = 5 * time.Second
)

// ReclaimAtOnce calls compact, and frees the space of obsolete SSTables without the usual pacing.
func (e *Engines) ReclaimAtOnce(ctx context.Context, compact func() error) error {
	e.urgentReclaims.Add(1)
	defer e.urgentReclaims.Add(-1)
	err := compact()
	for deadline := time.Now().Add(deletionTimeout); e.hasObsoleteTables() && time.Now().Before(deadline); {
		select {
		case <-time.After(deletionPoll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

func (e *Engines) hasObsoleteTables() bool {
	state, log := e.State.Metrics().Table, e.Log.Metrics().Table
	return state.ObsoleteCount+state.ZombieCount+log.ObsoleteCount+log.ZombieCount > 0 || e.reclaimer.owed.Load() > 0
}

// FileBytes returns the size of the files in the directories of both databases, and of those that are being deleted.
func (e *Engines) FileBytes() (int64, error) {
	total := e.reclaimer.owed.Load()
	for _, dir := range []string{logDir, stateDir} {
		names, err := e.FS.List(e.FS.PathJoin(e.Dir, dir))
		if err != nil {
			return 0, err
		}
		for _, name := range names {
			info, err := e.FS.Stat(e.FS.PathJoin(e.Dir, dir, name))
			if err == nil {
				total += info.Size()
			} else if !errors.Is(err, os.ErrNotExist) {
				return 0, err
			}
		}
	}
	return total, nil
}
