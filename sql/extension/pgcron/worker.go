package pgcron

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs/cron"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/txn"
)

const (
	// maxAttempts bounds the attempts of one run, because its command may be what stops the nodes.
	maxAttempts = 5
	// maxMessageBytes bounds cron.job_run_details.return_message.
	maxMessageBytes = 8 << 10
)

// worker brings the position of one job up to date, and makes one attempt if a run is due or unfinished. If it fails or
// is canceled, the scheduler starts another.
type worker struct {
	service  *Service
	database string
	table    catalog.ID
	job      int64
	// retiring is set if the job was inactive or gone when the worker started, so that it only has to tidy up.
	retiring bool
}

// task is an attempt with the row of its job.
type task struct {
	attempt
	feature.Command
	schedule, host string
}

func (w worker) key(kind byte) []byte { return stateKey(w.table, kind, w.job) }

// update calls change in a transaction with the job's locked position and permit, and stores both.
func (w worker) update(ctx context.Context, change func(context.Context, *ledger) error) error {
	return w.service.inDatabase(ctx, w.database, "", func(ctx context.Context, s session) (err error) {
		if s.table != w.table { // The extension has been created anew.
			return nil
		}
		t, l := s.Transaction().Txn(), &ledger{session: s, job: w.job}
		if l.position, err = lock[position](ctx, t, w.key(positionKind)); err != nil {
			return err
		}
		if l.permit, err = lock[permit](ctx, t, w.key(permitKind)); err != nil {
			return err
		}
		if err := change(ctx, l); err != nil {
			return err
		}
		if err := store(ctx, t, w.key(positionKind), l.position); err != nil {
			return err
		}
		return store(ctx, t, w.key(permitKind), l.permit)
	})
}

func (w worker) attend(ctx context.Context) error {
	var t task
	err := w.update(ctx, func(ctx context.Context, l *ledger) (err error) {
		if t, err = l.readJob(ctx); err != nil || (w.retiring && t.schedule != "") {
			return err
		}
		t.attempt, err = l.beginAttempt(ctx, t.schedule)
		return err
	})
	if err != nil || t.Run == 0 {
		return err
	}
	message, failure := w.execute(ctx, t)
	// The outcome is known only here, so recording it is tried until it succeeds.
	for logged := false; ctx.Err() == nil; _ = w.service.tick(ctx) {
		err := w.update(ctx, func(ctx context.Context, l *ledger) error {
			return l.endAttempt(ctx, t.attempt, message, failure)
		})
		if err == nil {
			return nil
		}
		if !logged && ctx.Err() == nil {
			logged = true
			w.service.node.Logger.Warn("failed to record the end of a cron job", "jobid", w.job, "error", err)
		}
	}
	return ctx.Err()
}

// execute runs the command, and returns the message for its success.
func (w worker) execute(ctx context.Context, t task) (string, error) {
	if !slices.Contains([]string{"", "localhost", "127.0.0.1", "::1"}, t.host) && !strings.HasPrefix(t.host, "/") {
		return "", pgerror.Unsupported("a job on another server")
	}
	t.Application = "pg_cron"
	t.Connected = func(pid int32) {
		// The process ID is only shown, so the command runs even if it cannot be recorded.
		_ = w.update(ctx, func(ctx context.Context, l *ledger) error {
			if l.permit.Attempt != t.attempt {
				return nil
			}
			return l.record(ctx, fmt.Sprintf("status = 'running', job_pid = %d", pid))
		})
	}
	t.BeforeCommit = func(ctx context.Context, own *txn.Txn, last bool) error {
		if faultinject.Broken(faultinject.CronCommitsNeedPermit) {
			return nil
		}
		f, err := lock[permit](ctx, own, w.key(permitKind))
		if err != nil || f.Attempt != t.attempt {
			return cmp.Or[error](err, pgerror.New(pgerror.QueryCanceled, "the run has been canceled or taken over"))
		}
		return store(ctx, own, w.key(permitKind), permit{Attempt: t.attempt, Committed: true, Complete: last})
	}
	return w.service.node.RunCommand(ctx, t.Command)
}

// ledger is a transaction that has locked the state of a job.
type ledger struct {
	session
	job      int64
	position position
	permit   permit
}

// readJob returns the zero task if the job is not active.
func (l *ledger) readJob(ctx context.Context) (task, error) {
	rows, err := l.Query(ctx,
		fmt.Sprint("SELECT schedule, nodename, username, database, command", activeJobs, " AND jobid = ", l.job))
	if len(rows) == 0 {
		return task{}, err
	}
	r := rows[0]
	command := feature.Command{User: r[2].S, Database: r[3].S, SQL: r[4].S}
	return task{schedule: r[0].S, host: r[1].S, Command: command}, nil
}

// beginAttempt returns the attempt to make now, or the zero value. schedule is empty if the job is not active.
func (l *ledger) beginAttempt(ctx context.Context, schedule string) (_ attempt, err error) {
	switch f := l.permit; {
	case l.position.Run == 0 && schedule == "":
		l.position = position{}
	case l.position.Run == 0:
		err = l.beginRun(ctx, schedule)
	case f.Complete:
		err = l.endRun(ctx, "succeeded", "COMMIT")
	case schedule == "":
		err = l.endRun(ctx, "failed", "job canceled")
	case f.Committed:
		err = l.endRun(ctx, "failed", "the node stopped after the command had committed a part of its work")
	case f.Attempt.Number >= maxAttempts:
		err = l.endRun(ctx, "failed", fmt.Sprintf("the command was interrupted %d times", maxAttempts))
	}
	if l.position.Run != 0 {
		l.permit.Attempt = attempt{l.position.Run, l.permit.Attempt.Number + 1}
	}
	return l.permit.Attempt, err
}

// beginRun applies changes of the schedule and the time zone, and creates a run if one is due.
func (l *ledger) beginRun(ctx context.Context, text string) error {
	p, now, zoneName := &l.position, l.Node().Now(), l.setting(ctx, "timezone")
	_, zone, err := settings.LoadZone(zoneName)
	if err != nil {
		return err
	}
	p.setSchedule(text, now)
	s, invalid := cron.Parse(text)
	switch {
	case p.Zone == zoneName:
	case invalid != nil: // The row was written without cron.schedule. Its history shows why the job never runs.
		p.Zone = zoneName
		if err := l.createRun(ctx); err != nil {
			return err
		}
		return l.endRun(ctx, "failed", describe(invalid))
	case p.Zone == "":
		p.Due = s.Next(p.Since, zone)
	case !p.isDue(now):
		p.Due = s.Next(now, zone)
	}
	p.Zone = zoneName
	if !p.isDue(now) {
		return nil
	}
	p.Due = following(s, p.Due, now, zone)
	return l.createRun(ctx)
}

func (l *ledger) createRun(ctx context.Context) error {
	rows, err := l.Query(ctx, "SELECT nextval('cron.runid_seq')")
	if err != nil {
		return err
	}
	l.position.Run = rows[0][0].I
	_, err = l.Query(ctx, fmt.Sprintf(`
		INSERT INTO cron.job_run_details (jobid, runid, database, username, command, status, start_time)
		SELECT jobid, %d, database, username, command, 'starting', clock_timestamp() FROM cron.job
		WHERE jobid = %d AND current_setting('cron.log_run')::boolean`, l.position.Run, l.job))
	return err
}

// endAttempt records the outcome of an attempt, unless another one has replaced it or should follow.
func (l *ledger) endAttempt(ctx context.Context, a attempt, message string, failure error) error {
	switch {
	case l.permit.Attempt != a:
		return nil
	case failure == nil:
		return l.endRun(ctx, "succeeded", message)
	case l.permit.Complete: // Only the response to the commit was lost.
		return l.endRun(ctx, "succeeded", "COMMIT")
	case isTemporary(failure) && !l.permit.Committed && a.Number < maxAttempts:
		return nil
	}
	return l.endRun(ctx, "failed", describe(failure))
}

// isTemporary reports whether an error comes from a conflict or from the failure of a node.
func isTemporary(err error) bool {
	code := pgerror.Code(err)
	return strings.HasPrefix(code, "40") || strings.HasPrefix(code, "58") || code == pgerror.CannotConnectNow
}

// describe returns an error as libpq prints it.
func describe(err error) string {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok {
		e = &pgerror.Error{Message: err.Error()}
	}
	var text strings.Builder
	lines := [][2]string{{"ERROR", e.Message}, {"DETAIL", e.Detail}, {"HINT", e.Hint}, {"CONTEXT", e.Where}}
	for _, line := range lines {
		if line[1] != "" {
			fmt.Fprintf(&text, "%s:  %s\n", line[0], line[1])
		}
	}
	return text.String()
}

func (l *ledger) endRun(ctx context.Context, status, message string) error {
	message = strings.ToValidUTF8(strings.ReplaceAll(message[:min(len(message), maxMessageBytes)], "\x00", ""), "")
	err := l.record(ctx, fmt.Sprintf("status = '%s', return_message = %s, end_time = clock_timestamp()", status,
		bind.QuoteString(message)))
	l.position.Run, l.permit = 0, permit{}
	return err
}

// record applies assignments to the run's row of the history, if it has one.
func (l *ledger) record(ctx context.Context, assignments string) error {
	_, err := l.Query(ctx,
		fmt.Sprint("UPDATE cron.job_run_details SET ", assignments, " WHERE runid = ", l.position.Run))
	return err
}
