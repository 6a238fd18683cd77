package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/jobs/backup/archive"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

const (
	// archiveDelay is how far the archive's reads trail the clock. It is the default lag of closed timestamps, below
	// which no transaction can write anyway.
	archiveDelay = 3 * time.Second
	// segmentInterval is the time between two segments.
	segmentInterval = 2 * time.Second
	// A segment has no checkpoints, so a backlog is written in backlogParts of at least minBacklogPart each.
	backlogParts   = 8
	minBacklogPart = time.Minute
	// fanIn is the number of segments that one of the next level replaces.
	fanIn = 64
	// upkeepInterval is how often the archive is checked and consolidated, and may start a backup out of turn.
	upkeepInterval = 30 * time.Second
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
	if time.Since(r.requested) < upkeepInterval {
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
		if err := jobs.Sleep(ctx, pause); err != nil {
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

// advance moves the end of the archive: to the end of a backup that has overtaken it, or else by one segment.
func (r *archiver) advance(ctx context.Context) error {
	if err := cmp.Or(r.update(ctx, nil), r.unlock()); err != nil {
		return err
	}
	state, last := r.schedule.Archive, r.schedule.Last
	stopped := state.Until.IsEmpty() || state.isInGap()
	switch {
	case state.Until.Less(last.To) && (stopped || last.From.LessEq(state.Until)):
		if err := r.to.KeepHead(ctx, r.node.ClusterID); err != nil {
			return err
		}
		if state.isInGap() && last.From.LessEq(state.Until) {
			state.Gap = archive.Interval{}
		} else if state.isInGap() {
			state.Gap.To = last.From
		}
		state.Until, state.Quiet = last.To, last.To
		return r.record(ctx, state, last.To)
	case stopped:
		return r.requestBackup(ctx)
	}
	backlog := r.now().Add(-archiveDelay).Sub(state.Until.Time())
	end := state.Until.Add(min(backlog, max(minBacklogPart, backlog/backlogParts)).Truncate(time.Microsecond))
	if end.LessEq(state.Until) {
		return nil
	}
	changed, err := r.writeSegment(ctx, state.Until, r.manifest(state.Quiet, end, 0))
	if err != nil {
		return err
	}
	start := state.Until
	state.Until = end
	if changed {
		state.Quiet = end
	}
	return r.record(ctx, state, start)
}

func (r *archiver) manifest(start, end hlc.Timestamp, level int) archive.Manifest {
	return archive.Manifest{
		ID: archive.NewSegmentID(r.node.ClusterID, start, end, level), Start: start, End: end, Salt: r.salt,
		Scope: r.schedule.Request.Scope, Schedule: r.name, Cluster: r.node.ClusterID, Version: r.node.DB.Version(),
	}
}

// writeSegment writes the changes in (since, m.End] if there are any. There must be none in (m.Start, since].
func (r *archiver) writeSegment(ctx context.Context, since hlc.Timestamp, m archive.Manifest) (wrote bool, err error) {
	if r.writer == nil || r.writer.at != since {
		r.closeWriter()
		if r.writer, err = r.newSegmentWriter(ctx, r.job, &r.schedule.Request, since); err != nil {
			return false, err
		}
	}
	return r.writer.write(ctx, r.to, &m, r.schedule.Last.ID)
}

// record stores that the archive is complete from a timestamp to state.Until, first at the location and then in the
// cluster.
func (r *archiver) record(ctx context.Context, state ArchiveState, from hlc.Timestamp) error {
	if err := r.to.CheckCommitted(ctx, r.schedule.Last.ID); err != nil {
		return err
	}
	if err := r.to.WriteHead(ctx, r.manifest(state.Quiet, state.Until, 0)); err != nil {
		return err
	}
	state.Problem = ""
	return r.update(ctx, func(ctx context.Context, t *txn.Txn, c *Schedule) error {
		if state.Until.LessEq(c.Archive.Until) {
			return nil // Another node has got further.
		}
		c.Archive = state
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

// keepUp calls upkeep at every upkeepInterval.
func (r *archiver) keepUp(ctx context.Context) error {
	for jobs.Sleep(ctx, upkeepInterval) == nil {
		err := r.upkeep(ctx)
		if err != nil && ctx.Err() == nil {
			r.node.Logger.Warn("failed to check or consolidate an archive", "schedule", r.name, "error", err)
		}
		if err != nil && needsFullBackup(err) {
			_ = r.requestBackup(ctx) // The next round tries again.
		}
	}
	return ctx.Err()
}

// upkeep checks that the last backup and the segments after it still exist, and replaces each run of fanIn segments by
// one. A restore therefore reads a number of segments that is logarithmic in the time since the last backup.
func (r *archiver) upkeep(ctx context.Context) error {
	defer r.closeWriter()
	if err := cmp.Or(r.update(ctx, nil), r.unlock()); err != nil || r.schedule.Last.ID == "" {
		return err
	}
	last, quiet := r.schedule.Last, r.schedule.Archive.Quiet
	if err := r.to.CheckCommitted(ctx, last.ID); err != nil {
		return err
	}
	all, err := r.to.Segments(ctx, r.node.ClusterID)
	if err != nil {
		return err
	}
	cover, reached := archive.Cover(all, last.To, quiet)
	if reached.Less(quiet) {
		return pgerror.Newf(pgerror.DataCorrupted, "the segment after %s is missing", archive.FormatTime(reached))
	}
	for ; len(cover) >= fanIn; cover = cover[1:] {
		run, level := cover[:fanIn], cover[0].Level
		if slices.ContainsFunc(run, func(s archive.Segment) bool { return s.Level != level }) {
			continue
		}
		m := r.manifest(run[0].Start.Max(last.To), run[fanIn-1].End, level+1)
		changed, err := r.writeSegment(ctx, m.Start, m)
		if err == nil && !changed {
			err = r.to.Commit(ctx, &m)
		}
		if err != nil {
			return err
		}
		if err := r.to.DeleteSegments(ctx, m.Cluster, func(s archive.Segment) bool {
			return s.Level <= level && m.Start.LessEq(s.Start) && s.End.LessEq(m.End)
		}); err != nil {
			return err
		}
		cover = cover[fanIn-1:]
	}
	return nil
}
