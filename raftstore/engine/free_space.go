package engine

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

// CompactSpan compacts the keys in [start, end) down to the last level. It takes a few SSTables at a time, because the
// inputs of a compaction are deleted only when its outputs are complete.
func (e *Engines) CompactSpan(ctx context.Context, start, end []byte) error {
	for _, next := range append(e.State.SplitKeys(start, end), end) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if !e.CanFlush() {
			return ErrNoRoom
		}
		if err := e.State.Compact(ctx, AppendKey(nil, start), AppendKey(nil, next), false); err != nil {
			return err
		}
		start = next
	}
	return nil
}

// ErrNoRoom means that the disk is too full even for the work that would free space.
var ErrNoRoom = errors.New("the disk has no room for a flush; remove other files or enlarge it slightly, and try again")

// hasRoom reports whether the disk has a number of free bytes, or does not tell.
func (e *Engines) hasRoom(sizeBytes int64) bool {
	usage, err := e.FS.GetDiskUsage(e.Dir)
	return err != nil || int64(usage.AvailBytes) >= sizeBytes
}

// CanFlush reports whether a flush may succeed. Pebble would retry one that lacks space forever.
func (e *Engines) CanFlush() bool {
	if e.full.Load() {
		return e.hasRoom(e.Memory.StateMemtable)
	}
	return e.hasRoom(1 << 20)
}

// logCanShrink reports whether the log engine's SSTables are worth a flush, and there is room for another WAL.
func (e *Engines) logCanShrink() bool {
	return e.Log.Metrics().Table.Local.LiveSize >= 1<<20 && e.hasRoom(e.Memory.LogMemtable*3/2)
}

// FlushLog starts a flush of the log engine, after which Pebble drops the SSTables that hold only deleted entries.
func (e *Engines) FlushLog() error {
	if !e.logCanShrink() {
		return nil
	}
	e.Log.writing.Lock()
	defer e.Log.writing.Unlock()
	_, err := e.Log.AsyncFlush()
	return err
}

// CompactLog removes all deleted entries from the SSTables of the log engine.
func (e *Engines) CompactLog(ctx context.Context) error {
	if !e.logCanShrink() {
		return nil
	}
	return e.Log.Compact(ctx, []byte{0}, []byte{0xff}, false)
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
		if err := hlc.Sleep(ctx, deletionPoll); err != nil {
			return err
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
