package server

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// changeLog lists the versions that a leaseholder has recently proposed, so that a rangefeed finds them without a scan.
// It holds only keys and timestamps, and exists only while some feed polls it. It is safe for concurrent use.
//
// A version is added before it is proposed, under its latches. The versions of a key are therefore in order, and an
// engine view has no version that the log lacked when the view was pinned. A version that the view lacks is still in
// flight. If a proposal fails, the log is discarded, and the feeds catch up with a history scan.
//
// A batch that was proposed before the log began adds nothing. Its timestamps are below the clock reading in the
// response to the first poll, up to which the feed scans the history anyway.
type changeLog struct {
	active atomic.Bool // id is not zero

	mu sync.Mutex // guards the following fields
	id uint64
	// lease and generation are the lease's sequence and the descriptor's generation for which the log is complete.
	lease, generation int64
	first             uint64 // the position of entries[0]
	entries           []loggedChange
	bytes             int
	polled            time.Time
	// applied, unless nil, is closed when the next command has been applied.
	applied chan struct{}
}

// loggedChange is a version or, if end is not nil, a span into which an SSTable was ingested. It is immutable.
type loggedChange struct {
	mvcc.Version
	end   []byte
	added time.Time
}

// These constants bound the age and the size of a log. A feed that falls further behind scans the history.
const (
	changeLogAge   = 10 * time.Second
	changeLogBytes = 16 << 20
	changeOverhead = 96 // the bytes of an entry apart from its key
)

// add appends the versions of a batch that is about to be proposed.
func (l *changeLog) add(x *execution) {
	ingests := x.sstable != nil
	if !l.active.Load() || (len(x.writer.Versions) == 0 && !ingests) {
		return
	}
	size := 0
	for _, v := range x.writer.Versions {
		size += len(v.Key)
	}
	memory, now := make([]byte, 0, size), time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.id == 0 || now.Sub(l.polled) > changeLogAge {
		l.discardLocked()
		return
	}
	for _, v := range x.writer.Versions {
		memory = append(memory, v.Key...)
		v.Key = slices.Clip(memory[len(memory)-len(v.Key):])
		l.appendLocked(loggedChange{Version: v, added: now})
	}
	if r := &x.batch.Requests[0]; ingests {
		l.appendLocked(loggedChange{mvcc.Version{Key: bytes.Clone(r.Key)}, bytes.Clone(r.EndKey), now})
	}
	l.trimLocked(now)
}

func (l *changeLog) appendLocked(c loggedChange) {
	l.entries, l.bytes = append(l.entries, c), l.bytes+len(c.Key)+changeOverhead
}

// trimLocked drops old entries. It does not clear them, because a poll may still be reading them.
func (l *changeLog) trimLocked(now time.Time) {
	for len(l.entries) > 0 && (l.bytes > changeLogBytes || now.Sub(l.entries[0].added) > changeLogAge) {
		l.first, l.entries, l.bytes = l.first+1, l.entries[1:], l.bytes-len(l.entries[0].Key)-changeOverhead
	}
	if len(l.entries) == 0 {
		l.entries = nil
	}
}

// discard ends the log, because some of its versions may never be written.
func (l *changeLog) discard() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.discardLocked()
}

func (l *changeLog) discardLocked() {
	l.id, l.entries, l.bytes = 0, nil, 0
	l.active.Store(false)
	l.wakeLocked()
}

// wake ends the waits of polls after a command has been applied.
func (l *changeLog) wake() {
	if l.active.Load() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.wakeLocked()
	}
}

func (l *changeLog) wakeLocked() {
	if l.applied != nil {
		close(l.applied)
		l.applied = nil
	}
}

// idle returns nil if a poll from c has something to report. Otherwise it returns a channel that is closed when that
// may have changed.
func (l *changeLog) idle(c kvpb.ChangeCursor) <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.id == 0 || c != l.endLocked() {
		return nil
	}
	if l.applied == nil {
		l.applied = make(chan struct{})
	}
	return l.applied
}

func (l *changeLog) endLocked() kvpb.ChangeCursor {
	return kvpb.ChangeCursor{Log: l.id, Position: l.first + uint64(len(l.entries))}
}

// read returns the entries from a cursor on, and the cursor after them. gap is true if some are not available. It
// begins a new log if there is none for the lease and the generation.
func (l *changeLog) read(
	from kvpb.ChangeCursor, lease, generation int64,
) (entries []loggedChange, end kvpb.ChangeCursor, gap bool) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	outdated := l.lease != lease || l.generation != generation
	if l.id == 0 || (outdated && !faultinject.Broken(faultinject.ChangeLogsEndWithLease)) {
		l.discardLocked()
		l.id, l.lease, l.generation = rand.Uint64()|1, lease, generation
		l.active.Store(true)
	}
	l.polled = now
	l.trimLocked(now)
	end = l.endLocked()
	if from.Log != l.id || from.Position < l.first || from.Position > end.Position {
		return nil, end, true
	}
	return slices.Clip(l.entries[from.Position-l.first:]), end, false
}
