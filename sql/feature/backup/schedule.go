package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/jobs/cron"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Schedule repeats a backup. It is stored as JSON under its name, which is Request.Schedule.
type Schedule struct {
	Request Request `json:"request"`
	// Recurrence is a cron expression in UTC, or a descriptor such as @hourly or @every 15m.
	Recurrence string `json:"recurrence"`
	User       string `json:"user"`
	// Slack is how long after its next run the schedule keeps history, in case its backups fail for a while.
	Slack time.Duration `json:"slack"`

	// The Service sets the remaining fields. Destination is the location without credentials. NextRun is a
	// time of day, and the other times are physical.
	Destination string    `json:"destination"`
	Encrypted   bool      `json:"encrypted,omitempty"`
	Started     time.Time `json:"started,omitzero"`
	NextRun     time.Time `json:"nextRun"`
	LastSuccess time.Time `json:"lastSuccess,omitzero"`
	LastError   string    `json:"lastError,omitempty"` // empty if the last backup has succeeded
	// Timer is the ID of the job that starts the backups, and Running that of the unfinished backup or 0.
	Timer   int64        `json:"timer"`
	Running int64        `json:"running,omitempty"`
	Last    LastBackup   `json:"last,omitzero"`
	Archive ArchiveState `json:"archive,omitzero"`
	// Damage is set while the location lacks a part of a continuous archive.
	Damage Limit `json:"damage,omitzero"`
}

// Limit says why no time after Until can be restored. Until is empty if no time can. The zero value is no limit.
type Limit struct {
	Until  hlc.Timestamp `json:"until,omitzero"`
	Reason string        `json:"reason"`
}

// LastBackup is the newest backup of a schedule, with the gapless interval that the location covers up to its end.
type LastBackup struct {
	ID string `json:"id"`
	archive.Interval
}

// IsPaused reports whether the schedule has been restored and not yet resumed.
func (c *Schedule) IsPaused() bool { return c.Timer == 0 }

// ArchivedUntil returns the newest time that a continuous schedule can restore, or the zero time if there is none.
func (c *Schedule) ArchivedUntil() time.Time {
	if !c.Request.Continuous {
		return time.Time{}
	}
	until := c.Archive.Until.Max(c.Last.To)
	for _, limit := range []Limit{c.Damage, c.Archive.Dropped} {
		if limit.Reason != "" {
			until = until.Min(limit.Until)
		}
	}
	return timeOf(until)
}

// archiveError returns the reason why ArchivedUntil does not advance, if one is known.
func (c *Schedule) archiveError() string {
	return cmp.Or(c.Damage.Reason, c.Archive.Problem, c.Archive.Dropped.Reason)
}

// ArchiveLag returns the age of ArchivedUntil, or that of the schedule before its first backup. ok is false unless the
// schedule is continuous and running.
func (c *Schedule) ArchiveLag(now time.Time) (_ time.Duration, ok bool) {
	return max(0, now.Sub(cmp.Or(c.ArchivedUntil(), c.Started))), c.Archive.Job != 0
}

// timeOf returns the zero time for an empty timestamp.
func timeOf(t hlc.Timestamp) time.Time {
	if t.IsEmpty() {
		return time.Time{}
	}
	return t.Time()
}

const (
	// defaultSlack is the default of Schedule.Slack.
	defaultSlack = 48 * time.Hour
	// overdueInterval is how often a schedule whose backup is due checks whether the previous one has ended.
	overdueInterval = 2 * time.Second
	// maxTimerSleep bounds the sleep of a schedule, because the time of day can jump while physical time does not.
	maxTimerSleep = 15 * time.Second
)

func scheduleKey(name string) []byte { return append(slices.Clone(keys.SchedulePrefix), name...) }

func scheduleProtector(name string) string { return "backup schedule " + name }

// next returns the time of the first run after now.
func (c *Schedule) next(now time.Time) (time.Time, error) {
	recurrence, err := cron.ParseRecurrence(c.Recurrence)
	if err != nil {
		return now, err
	}
	next := recurrence.Next(now, time.UTC)
	if next.IsZero() {
		return now, pgerror.Newf(pgerror.InvalidParameterValue, "invalid recurrence %q", c.Recurrence).
			WithDetail("It never occurs.")
	}
	return next, nil
}

// lockSchedule returns the schedule with a name, or nil.
func lockSchedule(ctx context.Context, t *txn.Txn, name string) (*Schedule, error) {
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: scheduleKey(name), Lock: kvpb.LockUpdate}}, AllWrites: true,
	})
	if err != nil || responses[0].Value == nil {
		return nil, err
	}
	c := &Schedule{}
	return c, json.Unmarshal(responses[0].Value, c)
}

func (c *Schedule) store(ctx context.Context, t *txn.Txn) error {
	value, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return insert(ctx, t, []kvpb.KeyValue{{Key: scheduleKey(c.Request.Schedule), Value: value}})
}

// CreateSchedule stores a schedule, whose first backup starts when x commits. The errors are those of Backup, 22023 for
// an invalid recurrence, and 42710 if the name is taken.
func (s *Service) CreateSchedule(ctx context.Context, x *catalog.Transaction, c *Schedule) error {
	name := c.Request.Schedule
	if name == "" || len(name) > catalog.MaxNameLengthBytes {
		return pgerror.Newf(pgerror.InvalidName, "the name of a schedule must have 1 to %d bytes",
			catalog.MaxNameLengthBytes)
	}
	if _, err := c.next(s.now()); err != nil {
		return err
	}
	if old, err := lockSchedule(ctx, x.Txn(), name); err != nil {
		return err
	} else if old != nil {
		return pgerror.Newf(pgerror.DuplicateObject, "backup schedule %q already exists", name)
	}
	return s.activate(ctx, x, c)
}

// ResumeSchedule starts a restored schedule with a location, as CreateSchedule does. The further errors are 42704 if
// there is no such schedule, 55000 if it is not paused, and 22023 if its backups would lose their encryption.
func (s *Service) ResumeSchedule(ctx context.Context, x *catalog.Transaction, name string, to Source) error {
	c, err := lockSchedule(ctx, x.Txn(), name)
	switch {
	case err != nil:
		return err
	case c == nil:
		return errNoSchedule(name)
	case !c.IsPaused():
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "backup schedule %q is not paused", name)
	case c.Encrypted && to.Passphrase == "":
		return pgerror.Newf(pgerror.InvalidParameterValue, "backup schedule %q needs a passphrase", name)
	}
	c.Request.Source = to
	return s.activate(ctx, x, c)
}

func errNoSchedule(name string) error {
	return pgerror.Newf(pgerror.UndefinedObject, "backup schedule %q does not exist", name)
}

// activate checks the location of a schedule, creates its jobs and stores it.
func (s *Service) activate(ctx context.Context, x *catalog.Transaction, c *Schedule) (err error) {
	r := &c.Request
	c.Started, c.NextRun, c.Encrypted = s.now(), s.node.DB.Clock().TimeOfDay(), r.Passphrase != ""
	if c.Destination, err = s.check(ctx, x, r); err != nil {
		return err
	}
	if err := c.requireSoleWriter(ctx, x.Txn()); err != nil {
		return err
	}
	if c.Timer, err = s.node.Jobs.Create(ctx, x.Txn(), scheduleJob, r.Schedule); err != nil {
		return err
	}
	if r.Continuous {
		if c.Archive.Job, err = s.node.Jobs.Create(ctx, x.Txn(), archiveJob, r.Schedule); err != nil {
			return err
		}
	}
	return c.store(ctx, x.Txn())
}

// requireSoleWriter returns error 55000 if a continuous schedule would share its location with another schedule, whose
// backups would keep replacing its segments.
func (c *Schedule) requireSoleWriter(ctx context.Context, t *txn.Txn) error {
	all, err := Schedules(ctx, t)
	for _, other := range all {
		continuous := c.Request.Continuous || other.Request.Continuous
		if continuous && !other.IsPaused() && other.Destination == c.Destination {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "backup schedule %q already writes to %s",
				other.Request.Schedule, c.Destination).WithHint("Give a continuous schedule a location of its own.")
		}
	}
	return err
}

// DropSchedule removes a schedule, but neither its backups nor its running job. The error is 42704 if there is none.
func (s *Service) DropSchedule(ctx context.Context, t *txn.Txn, name string) error {
	c, err := lockSchedule(ctx, t, name)
	if err != nil {
		return err
	}
	if c == nil {
		return errNoSchedule(name)
	}
	if _, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{
		{Kind: kvpb.Delete, Key: scheduleKey(name)}, retention.ReleaseRequest(scheduleProtector(name)),
	}}); err != nil || c.IsPaused() {
		return err
	}
	if c.Request.Continuous { // Its job ends by itself.
		if err := catalog.ChangeBackupCoverage(ctx, t, c.Destination, endContinuous); err != nil {
			return err
		}
	}
	return jobs.Delete(ctx, t, c.Timer)
}

// Schedules returns all schedules in the order of their names.
func Schedules(ctx context.Context, t *txn.Txn) ([]Schedule, error) {
	span := spanOf(keys.SchedulePrefix)
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, Untracked: true,
	})
	if err != nil {
		return nil, err
	}
	all := make([]Schedule, len(responses[0].Rows))
	for i, row := range responses[0].Rows {
		if err := json.Unmarshal(row.Value, &all[i]); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// runSchedule starts a schedule's backup if it is due, and then sleeps.
func (s *Service) runSchedule(ctx context.Context, job *jobs.Job) error {
	var name string
	if err := json.Unmarshal(job.Payload, &name); err != nil {
		return jobs.ErrGivenUp
	}
	var c *Schedule
	err := s.node.DB.Run(ctx, txn.Options{Name: scheduleJob}, func(ctx context.Context, t *txn.Txn) (err error) {
		if c, err = lockSchedule(ctx, t, name); err != nil || c == nil || c.Running != 0 {
			return err
		}
		now := s.node.DB.Clock().TimeOfDay()
		next, err := c.next(now)
		if err != nil {
			return err
		}
		switch {
		case next.Before(c.NextRun): // The clocks have been set back.
			c.NextRun = next
		case now.Before(c.NextRun):
			return nil
		default:
			if err := s.startScheduled(ctx, t, c); err != nil {
				return err
			}
		}
		return c.store(ctx, t)
	})
	if err != nil || c == nil {
		return err
	}
	if wait := c.NextRun.Sub(s.node.DB.Clock().TimeOfDay()); wait > 0 {
		return jobs.Later(min(wait, maxTimerSleep))
	}
	return jobs.Later(overdueInterval)
}

// startScheduled creates the job for a schedule's next backup in t. The caller must store the schedule.
func (s *Service) startScheduled(ctx context.Context, t *txn.Txn, c *Schedule) (err error) {
	now := s.node.DB.Clock().TimeOfDay()
	c.NextRun, err = c.next(now)
	if err != nil {
		return err
	}
	c.Request.KeepHistory = c.NextRun.Sub(now) + c.Slack
	c.Running, err = s.submitBackup(ctx, t, c.User, c.Destination, &c.Request)
	return err
}

// noteScheduled makes a planned backup the last one of the schedule that has started a job, if any. l is a listing that
// includes it.
func noteScheduled(ctx context.Context, t *txn.Txn, job int64, plan *backupPlan, l archive.Listing) error {
	m := &plan.Manifest
	if m.Schedule == "" {
		return nil
	}
	c, err := lockSchedule(ctx, t, m.Schedule)
	if err != nil || c == nil || c.Running != job {
		return err
	}
	c.Last, c.Request.Salt = LastBackup{m.ID, archive.Interval{From: m.Start, To: m.End}}, m.Salt
	c.Damage, c.Request.Scope, c.Request.Renamed = Limit{}, m.RequestedScope(), nil
	c.Request.Objects = plan.Objects
	if !m.Scope.Equal(c.Request.Scope) {
		c.Request.Renamed = &m.Scope
	}
	for _, i := range l.Intervals() {
		if m.Start.LessEq(i.To) {
			c.Last.From = c.Last.From.Min(i.From)
		}
	}
	return c.store(ctx, t)
}

// endScheduled deletes the backups that have expired, and records the outcome of a job in its schedule.
func (s *Service) endScheduled(ctx context.Context, r *Request, job int64, a archive.Archive, failure error) error {
	succeeded := failure == nil
	if succeeded {
		failure = s.prune(ctx, r, a)
	}
	return s.node.DB.Run(ctx, txn.Options{Name: scheduleJob}, func(ctx context.Context, t *txn.Txn) error {
		c, err := lockSchedule(ctx, t, r.Schedule)
		switch {
		case err != nil || (c != nil && c.Running != job):
			return err
		case c == nil: // The job may have renewed the protection after the schedule was dropped.
			_, err := t.Send(ctx,
				&txn.Batch{Requests: []kvpb.Request{retention.ReleaseRequest(scheduleProtector(r.Schedule))}})
			return err
		}
		c.Running, c.LastError = 0, ""
		if failure != nil {
			c.LastError = failure.Error()
		}
		if succeeded {
			c.LastSuccess = s.now()
		}
		return c.store(ctx, t)
	})
}

// expired is archive.Listing.Expired for a cluster that may be a clone. A chain from an earlier timeline may be the
// newest of the original, so it stays until the schedule has been due twice since its successor was taken. The original
// has written by then. The age of the timeline would not serve, because every restart begins a new one.
func (s *Service) expired(ctx context.Context, r *Request, l archive.Listing, own archive.Lineage) ([]string, error) {
	var c *Schedule
	err := s.node.DB.Run(ctx, txn.Options{Name: scheduleJob}, func(ctx context.Context, t *txn.Txn) (err error) {
		c, err = lockSchedule(ctx, t, r.Schedule)
		return err
	})
	if err != nil || c == nil {
		return nil, err
	}
	clock := s.node.DB.Clock()
	inherited := false // whether the previous chain began in an earlier timeline
	for i, e := range l {
		m := e.Manifest
		if !e.IsUsableBackup() || m.Parent != "" {
			continue
		}
		if inherited && !c.wasDueTwiceSince(clock, m.End) {
			l = l[:i] // The previous chain then counts as the newest.
			break
		}
		inherited = m.Timeline() != own.Name()
	}
	return l.Expired(r.Schedule, clock.Ago(r.Retention)), nil
}

// wasDueTwiceSince counts only the time in which the cluster has run.
func (c *Schedule) wasDueTwiceSince(clock *hlc.Clock, at hlc.Timestamp) bool {
	start := clock.TimeOf(at)
	due, err := c.next(start)
	if err == nil {
		due, err = c.next(due)
	}
	return err == nil && at.LessEq(clock.Ago(due.Sub(start)))
}

// prune deletes the backups of a schedule that have expired, and the segments that no remaining backup needs. It keeps
// everything that another history has.
func (s *Service) prune(ctx context.Context, r *Request, a archive.Archive) error {
	inventory, own, err := s.survey(ctx, a, nil)
	if err != nil {
		return err
	}
	listing, isExclusive := inventory.Listing(own), inventory.ExclusiveTo(own)
	var expired []string
	if r.Retention > 0 {
		expired, err = s.expired(ctx, r, listing, own)
		if err != nil {
			return err
		}
	}
	for _, e := range listing {
		if e.IsUsableBackup() && !isExclusive(e.Manifest) {
			expired = slices.DeleteFunc(expired, func(id string) bool { return id == e.ID })
		}
	}
	listing = slices.DeleteFunc(listing, func(e archive.Entry) bool {
		return slices.Contains(expired, e.ID) || (e.Manifest != nil && slices.Contains(expired, e.Manifest.Parent))
	})
	err = s.node.DB.Run(ctx, txn.Options{Name: scheduleJob}, func(ctx context.Context, t *txn.Txn) error {
		return recordCoverage(ctx, t, a.Store.String(), listing)
	})
	for i := 0; err == nil && i < len(expired); i++ {
		err = a.Delete(ctx, expired[i])
	}
	if err != nil {
		return err
	}
	return inventory.DeleteSegments(ctx, own, listing.Superseded())
}
