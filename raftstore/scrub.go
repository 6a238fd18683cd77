package raftstore

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/raftstore/engine"
)

// This file implements the scrub, which reads all of a store's SSTables from the disk so that damage to cold data is
// found while the other replicas are still intact. A pass covers the files that exist when it begins. If a compaction
// removes one of them first, that compaction has verified its content.

// The defaults of ScrubSettings.
const (
	DefaultScrubInterval       = 24 * time.Hour
	DefaultScrubBytesPerSecond = 16 << 20
)

const (
	// requestedScrubSpeedup multiplies the rate of a pass for which an operator is waiting.
	requestedScrubSpeedup = 8
	// firstScrubDelay is when a store that has never been scrubbed begins its first pass.
	firstScrubDelay = 10 * time.Minute
	// scrubPollInterval is how soon a new interval takes effect, and how soon a failed pass continues.
	scrubPollInterval = 10 * time.Second
)

// logScrubRecord is the key kind of the ScrubRecord in the log engine. It is stored under range 0.
const logScrubRecord = 'v'

// ScrubSettings pace the scrub.
type ScrubSettings struct {
	Interval       time.Duration // from the end of a pass to the beginning of the next
	BytesPerSecond int64
}

// ScrubRecord is the progress of the scrub that survives a restart.
type ScrubRecord struct {
	// Begun and Finished are the numbers of the last passes that have done so. They differ during a pass.
	Begun, Finished int64
	FinishedAt      time.Time
	// Verified is the last file that the current pass has verified.
	Verified engine.SSTableID
}

// ScrubStatus describes the scrub and the repairs of a store.
type ScrubStatus struct {
	ScrubRecord
	// DoneBytes and TotalBytes are the progress of the current pass. ReadBytes counts from the opening of the store.
	DoneBytes, TotalBytes, ReadBytes int64
	// Failure is the reason why the current pass has stopped, if it has.
	Failure string
	// PatchedFiles counts the damaged SSTables that the store has ever had. DamagedReplicas wait for their repair.
	PatchedFiles, DamagedReplicas int
}

// Scrubber scrubs a store. It is safe for concurrent use.
type Scrubber struct {
	store    *Store
	settings func() ScrubSettings
	pacer    pacer
	wake     chan struct{}

	mu        sync.Mutex
	status    ScrubStatus // guarded by mu
	requested int64       // guarded by mu; the highest argument of Request
}

// NewScrubber returns the store's scrubber, which the caller must run. It calls settings repeatedly.
func (s *Store) NewScrubber(settings func() ScrubSettings) (*Scrubber, error) {
	c := &Scrubber{store: s, settings: settings, wake: make(chan struct{}, 1)}
	c.pacer.bytesPerSecond = func() int64 {
		record, requested := c.position()
		if requested > record.Finished {
			return settings().BytesPerSecond * requestedScrubSpeedup
		}
		return settings().BytesPerSecond
	}
	return c, get(s.Engines.Log, logKey(0, logScrubRecord), func(b []byte) error {
		return json.Unmarshal(b, &c.status.ScrubRecord)
	})
}

// Request makes the scrubber run the pass with the given number now, unless it has finished. An earlier pass is
// abandoned, because the damage that the caller suspects may be newer than that.
func (c *Scrubber) Request(pass int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if pass <= c.requested {
		return
	}
	c.requested = pass
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Status returns the current status.
func (c *Scrubber) Status() ScrubStatus {
	c.mu.Lock()
	status := c.status
	c.mu.Unlock()
	status.ReadBytes, status.PatchedFiles = c.pacer.passed.Load(), c.store.Engines.PatchedFiles()
	if len(c.store.Engines.Gaps()) == 0 {
		return status
	}
	for _, r := range c.store.Replicas() {
		if r.HasGaps() {
			status.DamagedReplicas++
		}
	}
	return status
}

func (c *Scrubber) position() (record ScrubRecord, requested int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.status.ScrubRecord, c.requested
}

func (c *Scrubber) update(change func(*ScrubStatus)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.status)
}

// Run scrubs the store until ctx is canceled.
func (c *Scrubber) Run(ctx context.Context) {
	started := time.Now()
	for ctx.Err() == nil {
		record, requested := c.position()
		interval := c.settings().Interval
		due := record.FinishedAt.Add(interval)
		if record.Finished == 0 || time.Until(record.FinishedAt) > interval { // The clock may have been set back.
			due = started.Add(min(interval, firstScrubDelay))
		}
		if requested > record.Begun || (record.Begun == record.Finished && !time.Now().Before(due)) {
			record.Begun, record.Verified = max(record.Begun+1, requested), engine.SSTableID{}
		}
		if record.Begun > record.Finished {
			err := c.continuePass(ctx, record)
			if err != nil && !errors.Is(err, context.Canceled) {
				c.store.Logger.Error("the scrub has failed and will be retried", "error", err)
				c.update(func(s *ScrubStatus) { s.Failure = err.Error() })
			}
		}
		select {
		case <-ctx.Done():
		case <-c.wake:
		case <-time.After(c.store.Clock.InStep(scrubPollInterval)):
		}
	}
}

func (c *Scrubber) continuePass(ctx context.Context, record ScrubRecord) error {
	if err := c.save(record); err != nil {
		return err
	}
	pace := func(bytes int) error {
		_, requested := c.position()
		if requested > record.Begun {
			return context.Canceled
		}
		return c.pacer.wait(ctx, bytes)
	}
	files, err := c.store.Engines.SSTableFiles()
	if err != nil {
		return err
	}
	var totalBytes int64
	for _, f := range files {
		totalBytes += f.UsedBytes
	}
	c.update(func(s *ScrubStatus) { s.DoneBytes, s.TotalBytes, s.Failure = 0, totalBytes, "" })
	// These come first, because they can share their blocks with files whose damage restarts the node.
	if err := c.store.sideloader.scrub(ctx, pace); err != nil {
		return err
	}
	for _, f := range files {
		if f.Compare(record.Verified) > 0 {
			if err := c.store.Engines.Scrub(&f, pace); err != nil {
				return err
			}
			record.Verified = f.SSTableID
			if err := c.save(record); err != nil {
				return err
			}
		}
		c.update(func(s *ScrubStatus) { s.DoneBytes += f.UsedBytes })
	}
	c.store.Logger.Info("the scrub has verified the store", "files", len(files), "bytes", totalBytes)
	record.Finished, record.FinishedAt = record.Begun, time.Now()
	return c.save(record)
}

// save publishes the record, and stores it unless the disk is full.
func (c *Scrubber) save(record ScrubRecord) error {
	value, err := json.Marshal(record)
	if err == nil && !c.store.Engines.Full() {
		err = c.store.Engines.Log.Set(logKey(0, logScrubRecord), value, pebble.Sync)
	}
	c.update(func(s *ScrubStatus) { s.ScrubRecord = record })
	return err
}

// dropEntryTimeout is how long the scrub tries to remove a damaged entry from its log.
const dropEntryTimeout = 10 * time.Second

// scrub verifies the sideloaded files. A damaged one harms the store only if its entry cannot be applied any more.
// Otherwise the log is truncated past it, and a follower that needs the entry gets a snapshot.
func (l *sideloader) scrub(ctx context.Context, pace engine.Pace) error {
	l.mu.Lock()
	files := maps.Clone(l.files)
	l.mu.Unlock()
	for _, number := range slices.Sorted(maps.Keys(files)) {
		f := files[number]
		path := l.path(f.rangeID, number)
		cause := l.store.Engines.VerifySSTable(path, pace)
		if cause == nil || !l.isInLog(f) {
			continue
		}
		if !engine.IsUnreadable(cause) {
			return cause
		}
		l.store.Logger.Error("an SSTable of a Raft log is damaged", "file", path, "error", cause)
		dropped, err := poll(ctx, TickInterval, dropEntryTimeout, func() bool {
			r, here := l.store.Replica(f.rangeID)
			if here && l.store.Engines.Flush(ctx) == nil {
				r.truncate(f.index)
			}
			return !l.isInLog(f)
		})
		if err != nil {
			return err
		}
		if !dropped {
			return l.store.Engines.ReadFailed(path, cause)
		}
		l.sweep()
	}
	return nil
}

// isInLog reports whether the entry of a file can still be read from a Raft log.
func (l *sideloader) isInLog(f sideloadedFile) bool {
	r, here := l.store.Replica(f.rangeID)
	if !here {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mu.log.truncatedIndex < f.index
}
