package backup

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/jobs/backup/archive"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Schedule repeats a backup. It is stored as JSON under its name, which is Request.Schedule.
type Schedule struct {
	Request Request `json:"request"`
	// Recurrence is a cron expression in UTC, or a descriptor such as @hourly or @every 15m.
	Recurrence string `json:"recurrence"`
	User       string `json:"user"`

	// The Service sets the remaining fields. Destination is the location without credentials.
	Destination string    `json:"destination"`
	NextRun     time.Time `json:"nextRun"`
	LastSuccess time.Time `json:"lastSuccess,omitzero"`
	LastError   string    `json:"lastError,omitempty"` // empty if the last backup has succeeded
	// Timer is the ID of the job that starts the backups, and Running that of the unfinished backup or 0.
	Timer   int64 `json:"timer"`
	Running int64 `json:"running,omitempty"`
}

const (
	// scheduleSlack is how long after the next run a schedule keeps history, in case its backups fail for a while.
	scheduleSlack = 48 * time.Hour
	// overdueInterval is how often a schedule whose backup is due checks whether the previous one has ended.
	overdueInterval = 2 * time.Second
)

func scheduleKey(name string) []byte { return append(slices.Clone(keys.SchedulePrefix), name...) }

func scheduleProtector(name string) string { return "backup schedule " + name }

// next returns the time of the first run after now.
func (c *Schedule) next(now time.Time) (time.Time, error) {
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid recurrence %q", c.Recurrence).
		WithHint("Use a cron expression in UTC, such as '30 2 * * *', or @hourly, @daily, @weekly or '@every 15m'.")
	if strings.HasPrefix(c.Recurrence, "@every -") {
		return now, invalid
	}
	recurrence, err := cron.ParseStandard("TZ=UTC " + c.Recurrence)
	if err != nil {
		return now, invalid.WithDetail("%v", err)
	}
	if next := recurrence.Next(now); !next.IsZero() {
		return next, nil
	}
	return now, invalid.WithDetail("It never occurs.")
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
func (s *Service) CreateSchedule(ctx context.Context, x *catalog.Transaction, c *Schedule) (err error) {
	name := c.Request.Schedule
	if name == "" || len(name) > catalog.MaxNameLengthBytes {
		return pgerror.Newf(pgerror.InvalidName, "the name of a schedule must have 1 to %d bytes",
			catalog.MaxNameLengthBytes)
	}
	c.NextRun = s.now()
	if _, err := c.next(c.NextRun); err != nil {
		return err
	}
	if c.Destination, err = c.Request.check(ctx, x); err != nil {
		return err
	}
	if old, err := lockSchedule(ctx, x.Txn(), name); err != nil {
		return err
	} else if old != nil {
		return pgerror.Newf(pgerror.DuplicateObject, "backup schedule %q already exists", name)
	}
	if c.Timer, err = s.node.Jobs.Create(ctx, x.Txn(), scheduleJob, name); err != nil {
		return err
	}
	return c.store(ctx, x.Txn())
}

// DropSchedule removes a schedule, but neither its backups nor its running job. The error is 42704 if there is none.
func (s *Service) DropSchedule(ctx context.Context, t *txn.Txn, name string) error {
	c, err := lockSchedule(ctx, t, name)
	if err != nil {
		return err
	}
	if c == nil {
		return pgerror.Newf(pgerror.UndefinedObject, "backup schedule %q does not exist", name)
	}
	if _, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{
		{Kind: kvpb.Delete, Key: scheduleKey(name)}, retention.ReleaseRequest(scheduleProtector(name)),
	}}); err != nil {
		return err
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

// runSchedule starts a schedule's backup if it is due, and then sleeps until the next one.
func (s *Service) runSchedule(ctx context.Context, job *jobs.Job) error {
	var name string
	if err := json.Unmarshal(job.Payload, &name); err != nil {
		return jobs.ErrGivenUp
	}
	var c *Schedule
	err := s.node.DB.Run(ctx, txn.Options{Name: scheduleJob}, func(ctx context.Context, t *txn.Txn) (err error) {
		now := s.now()
		if c, err = lockSchedule(ctx, t, name); err != nil || c == nil || c.Running != 0 || now.Before(c.NextRun) {
			return err
		}
		if c.NextRun, err = c.next(now); err != nil {
			return err
		}
		c.Request.KeepHistory = c.NextRun.Sub(now) + scheduleSlack
		if c.Running, err = s.submitBackup(ctx, t, c.User, c.Destination, &c.Request); err != nil {
			return err
		}
		return c.store(ctx, t)
	})
	if err != nil || c == nil {
		return err
	}
	if wait := c.NextRun.Sub(s.now()); wait > 0 {
		return jobs.Later(wait)
	}
	return jobs.Later(overdueInterval)
}

// endScheduled deletes the backups that have expired, and records the outcome of a job in its schedule.
func (s *Service) endScheduled(ctx context.Context, r *Request, job int64, a archive.Archive, failure error) error {
	succeeded := failure == nil
	if succeeded && r.Retention > 0 {
		failure = deleteExpired(ctx, a, r.Schedule, s.node.DB.Clock().Now().Add(-r.Retention))
	}
	return s.node.DB.Run(ctx, txn.Options{Name: scheduleJob}, func(ctx context.Context, t *txn.Txn) error {
		c, err := lockSchedule(ctx, t, r.Schedule)
		switch {
		case err != nil || c != nil && c.Running != job:
			return err
		case c == nil: // The job may have renewed the protection after the schedule was dropped.
			_, err := t.Send(ctx,
				&txn.Batch{Requests: []kvpb.Request{retention.ReleaseRequest(scheduleProtector(r.Schedule))}})
			return err
		}
		if c.Running, c.LastError = 0, ""; failure != nil {
			c.LastError = failure.Error()
		}
		if succeeded {
			c.LastSuccess = s.now()
		}
		return c.store(ctx, t)
	})
}

func deleteExpired(ctx context.Context, a archive.Archive, schedule string, cutoff hlc.Timestamp) error {
	listing, err := a.List(ctx)
	if err != nil {
		return err
	}
	for _, id := range listing.Expired(schedule, cutoff) {
		if err := a.Delete(ctx, id); err != nil {
			return err
		}
	}
	return nil
}
