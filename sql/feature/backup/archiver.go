package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

const (
	// archiveDelay is how far the archive's reads lag behind the clock. It is the default lag of closed timestamps,
	// below which no transaction can write anyway.
	archiveDelay = 3 * time.Second
	// segmentInterval is the time between two segments.
	segmentInterval = 2 * time.Second
	// A segment has no checkpoints, so a backlog is written in backlogParts of at least minBacklogPart each.
	backlogParts   = 8
	minBacklogPart = time.Minute
	// fanIn is the number of segments that one of the next level replaces.
	fanIn = 64
	// upkeepInterval is how often the archive is checked and consolidated.
	upkeepInterval = 10 * time.Second
	// requestInterval is how often the archive tries to start a backup out of turn, until one succeeds.
	requestInterval = 30 * time.Second
)

// ArchiveState is the progress of a schedule's continuous archive.
type ArchiveState struct {
	Job int64 `json:"job"`
	// Until is the end of the archive, and Quiet that of its last segment with changes. Both are empty at first.
	Until hlc.Timestamp `json:"until,omitzero"`
	Quiet hlc.Timestamp `json:"quiet,omitzero"`
	// Problem is the reason why the last segment could not be written.
	Problem string `json:"problem,omitempty"`
	// Gap is the last time whose changes were garbage-collected before they could be archived. Its To is empty until
	// a full backup has ended it.
	Gap archive.Interval `json:"gap,omitzero"`
	// Dropped is set while an object of the scope does not exist. The others are still archived.
	Dropped Limit `json:"dropped,omitzero"`
}

func (p *ArchiveState) isInGap() bool { return !p.Gap.From.IsEmpty() && p.Gap.To.IsEmpty() }

var errScheduleDropped = errors.New("the schedule has been dropped")

// archiver is the state of one of the two goroutines of an archive's job. It needs no protected timestamp, because its
// schedule protects the history since its last backup.
type archiver struct {
	*Service
	job      *jobs.Job
	name     string
	schedule *Schedule // as of the last call of update
	to       archive.Archive
	salt     []byte         // of to.Key
	writer   *segmentWriter // nil after a failure
	// requested is when requestBackup last tried to start a backup.
	requested time.Time
	base      *archive.Manifest  // as of the last call of readBase
	inventory *archive.Inventory // as of the last call of examine
}

// runArchive runs until its schedule is dropped. It retries every error itself, because the runner's pauses would
// become too long.
func (s *Service) runArchive(ctx context.Context, job *jobs.Job) (err error) {
	r := archiver{Service: s, job: job}
	if err := json.Unmarshal(job.Payload, &r.name); err != nil {
		return jobs.ErrGivenUp
	}
	if err := r.update(ctx, nil); errors.Is(err, errScheduleDropped) {
		return nil
	} else if err != nil {
		return err
	}
	if r.to, err = r.schedule.Request.Open(); err != nil {
		return err
	}
	defer r.to.Store.Close()
	group, ctx := errgroup.WithContext(ctx)
	for _, run := range []func(*archiver, context.Context) error{(*archiver).follow, (*archiver).keepUp} {
		group.Go(func() error { return s.node.Jobs.Guard(func() error { return run(new(r), ctx) }) })
	}
	if err := group.Wait(); !errors.Is(err, errScheduleDropped) {
		return err
	}
	return nil
}

// update reads the schedule again. If change is not nil, it stores the changes that this makes.
func (r *archiver) update(ctx context.Context, change func(context.Context, *txn.Txn, *Schedule) error) error {
	var c *Schedule
	err := r.node.DB.Run(ctx, txn.Options{Name: archiveJob}, func(ctx context.Context, t *txn.Txn) (err error) {
		if c, err = lockSchedule(ctx, t, r.name); err != nil || c == nil || c.Archive.Job != r.job.ID {
			return cmp.Or(err, errScheduleDropped)
		}
		if change == nil {
			return nil
		}
		if err := change(ctx, t, c); err != nil {
			return err
		}
		return c.store(ctx, t)
	})
	if err != nil {
		return err
	}
	r.schedule = c
	return nil
}

// unlock derives the key of the schedule's backups.
func (r *archiver) unlock() (err error) {
	request := &r.schedule.Request
	if !bytes.Equal(r.salt, request.Salt) {
		if r.to.Key, err = archive.DeriveKey(request.Passphrase, request.Salt); err == nil {
			r.salt = request.Salt
		}
	}
	return err
}

// requestBackup starts a backup ahead of the schedule, unless one is running or has ended since the last update.
func (r *archiver) requestBackup(ctx context.Context) error {
	if time.Since(r.requested) < requestInterval || r.schedule.Running != 0 {
		return nil
	}
	r.requested = time.Now()
	defer r.node.Jobs.Wake()
	return r.update(ctx, func(ctx context.Context, t *txn.Txn, c *Schedule) error {
		if c.Running != 0 || c.Last != r.schedule.Last {
			return nil
		}
		return r.startScheduled(ctx, t, c)
	})
}

// follow writes a segment at every segmentInterval.
func (r *archiver) follow(ctx context.Context) error {
	for acquitted, failures := false, 0; ; {
		err := r.advance(ctx)
		if ctx.Err() != nil || errors.Is(err, errScheduleDropped) {
			return err
		}
		state := r.schedule.Archive
		pause := state.Until.Add(archiveDelay + segmentInterval).Time().Sub(r.now())
		if state.Until.IsEmpty() || state.isInGap() {
			pause = segmentInterval / 4
		}
		if err != nil {
			r.noteProblem(ctx, err)
			pause = segmentInterval / 8 << min(failures, 4)
			failures++
		} else {
			acquitted, failures = acquitted || r.job.Acquit(ctx) == nil, 0
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// noteProblem stores the reason for a failure in the schedule. If that fails, the lag still shows.
func (r *archiver) noteProblem(ctx context.Context, failure error) {
	before := r.schedule.Archive
	if before.Problem == "" {
		r.node.Logger.Warn("failed to archive changes; retrying", "schedule", r.name, "error", failure)
		r.node.Jobs.ReportRetry("the archive of backup schedule "+r.name, failure)
	}
	r.closeWriter()
	_ = r.update(ctx, func(_ context.Context, _ *txn.Txn, c *Schedule) error {
		if c.Archive.Until != before.Until {
			return nil // Another node has got further.
		}
		c.Archive.Problem = failure.Error()
		if pgerror.Code(failure) == pgerror.SnapshotTooOld {
			c.Archive.Gap = archive.Interval{From: before.Until}
		}
		return nil
	})
}

func (r *archiver) closeWriter() {
	if r.writer != nil {
		r.writer.release()
	}
	r.writer = nil
}

// refresh reads the schedule again and derives the key of its backups.
func (r *archiver) refresh(ctx context.Context) error {
	if err := r.update(ctx, nil); err != nil {
		return err
	}
	return r.unlock()
}

// advance moves the end of the archive: to the end of a backup that has overtaken it, or else by one segment.
func (r *archiver) advance(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	state, last := r.schedule.Archive, r.schedule.Last
	stopped := state.Until.IsEmpty() || state.isInGap()
	overtaken := state.Until.Less(last.To)
	if stopped && !overtaken {
		return r.requestBackup(ctx)
	}
	if err := r.readBase(ctx); err != nil && needsFullBackup(err) {
		if _, err := r.examine(ctx); err != nil {
			return err
		}
		return errors.Join(err, r.requestBackup(ctx))
	} else if err != nil {
		return err
	}
	// The scope of a backup holds only from its end on.
	if overtaken && (stopped || last.From.LessEq(state.Until) || r.schedule.Request.Renamed != nil) {
		return r.skipToBackup(ctx)
	}
	backlog := r.now().Add(-archiveDelay).Sub(state.Until.Time())
	end := state.Until.Add(min(backlog, max(minBacklogPart, backlog/backlogParts)).Truncate(time.Microsecond))
	if end.LessEq(state.Until) {
		return nil
	}
	m := r.manifest(state.Quiet, end, 0)
	changed, err := r.writeSegment(ctx, state.Until, &m)
	switch {
	case errors.Is(err, errRenamed) && overtaken:
		return r.skipToBackup(ctx)
	case errors.Is(err, errRenamed):
		return errors.Join(err, r.requestBackup(ctx))
	case err != nil:
		return err
	case changed:
		if err := r.commitSegment(ctx, m); err != nil {
			return err
		}
		state.Quiet = end
	}
	start := state.Until
	state.Until = end
	if r.writer.absence == nil {
		state.Dropped = Limit{}
	} else {
		state.Dropped = Limit{cmp.Or(state.Dropped.Until, start), r.writer.absence.Error()}
	}
	return r.record(ctx, state, start)
}

// readBase reads the manifest of the schedule's last backup. The error is 55000 if segments must not continue it.
func (r *archiver) readBase(ctx context.Context) error {
	// An outage of the storage must not keep the archive from noticing that its changes have been garbage-collected.
	if err := r.to.CheckCommitted(ctx, r.schedule.Last.ID); err != nil && needsFullBackup(err) {
		return err
	}
	if r.base != nil && r.base.ID == r.schedule.Last.ID {
		return nil
	}
	r.closeWriter()
	base, err := r.to.ReadManifest(ctx, r.schedule.Last.ID)
	if err != nil {
		return err
	}
	own, err := r.lineage(ctx)
	if err != nil {
		return err
	}
	if !mayContinue(own, base) {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"the archive waits for a full backup, because backup %s is from before a recovery or an upgrade", base.ID)
	}
	r.base, r.requested = base, time.Time{}
	return nil
}

// skipToBackup moves the end of the archive to that of the last backup.
func (r *archiver) skipToBackup(ctx context.Context) error {
	state, last := r.schedule.Archive, r.schedule.Last
	leavesGap := state.Until.Less(last.From)
	if leavesGap && state.Quiet.Less(state.Until) { // The time of the head must stay covered.
		if err := r.commitSegment(ctx, r.manifest(state.Quiet, state.Until, 0)); err != nil {
			return err
		}
	}
	if leavesGap && !state.Until.IsEmpty() {
		state.Gap = archive.Interval{From: state.Until, To: last.From}
	} else if state.isInGap() {
		state.Gap = archive.Interval{}
	}
	state.Until, state.Quiet = last.To, last.To
	return r.record(ctx, state, last.To)
}

// commitSegment marks a segment, whose data must have been read, and stores its manifest. A segment without an ID
// becomes the head.
func (r *archiver) commitSegment(ctx context.Context, m archive.Manifest) (err error) {
	if err := r.mark(ctx, &m); err != nil {
		return err
	}
	m.ID = cmp.Or(m.ID, archive.HeadOf(&m))
	return r.to.Commit(ctx, &m)
}

func (r *archiver) manifest(start, end hlc.Timestamp, level int) archive.Manifest {
	return archive.Manifest{
		ID: archive.NewSegmentID(r.node.ClusterID, start, end, level), Start: start, End: end, Salt: r.salt,
		Scope: r.base.Scope, Schedule: r.name, Cluster: r.node.ClusterID, Version: r.node.DB.Version(),
	}
}

// writeSegment writes the files with the changes in (since, m.End] if there are any. There must be none in (m.Start,
// since].
func (r *archiver) writeSegment(ctx context.Context, since hlc.Timestamp, m *archive.Manifest) (_ bool, err error) {
	if r.writer == nil || r.writer.at != since {
		r.closeWriter()
		if r.writer, err = r.newSegmentWriter(ctx, r.job, r.schedule.Request.Location, r.base, since); err != nil {
			return false, err
		}
	}
	return r.writer.write(ctx, r.to, m)
}

// record stores that the archive is complete from a timestamp to state.Until, first at the location and then in the
// cluster.
func (r *archiver) record(ctx context.Context, state ArchiveState, from hlc.Timestamp) error {
	if err := r.to.CheckCommitted(ctx, r.base.ID); err != nil {
		return err
	}
	head := r.manifest(state.Quiet, state.Until, 0)
	head.ID = ""
	if err := r.commitSegment(ctx, head); err != nil {
		return err
	}
	state.Problem = ""
	return r.update(ctx, func(ctx context.Context, t *txn.Txn, c *Schedule) error {
		if state.Until.LessEq(c.Archive.Until) {
			return nil // Another node has got further.
		}
		c.Archive = state
		if r.writer != nil && c.Last.ID == r.base.ID && c.Last.To.Less(r.writer.at) {
			c.Request.Objects = identify(c.Request.target(), r.writer.image) // They may have been created again.
		}
		return catalog.ChangeBackupCoverage(ctx, t, c.Destination, func(all coverage) coverage {
			for i := range all { // Segments that continue no backup cover nothing.
				all[i].Continuous = all[i].From.LessEq(from) && from.LessEq(all[i].To)
				if all[i].Continuous {
					all[i].To = all[i].To.Max(state.Until)
				}
			}
			return all
		})
	})
}
