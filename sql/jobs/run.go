package jobs

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// This file runs one attempt of a job, and decides when the next one may begin.

const (
	// maxPause bounds the pause between two attempts.
	maxPause = time.Hour
	// freeTakeovers is the number of consecutive attempts that may die with their nodes before the job is suspected of
	// being the cause. The suspicion is cleared by an attempt that has lasted for steadyClaims times
	// Config.ClaimDuration, or whose process turns out to be alive.
	freeTakeovers = 2
	steadyClaims  = 20
	// releaseTimeout is how long Close tries to give up the claims of the running jobs.
	releaseTimeout = time.Second
)

var (
	// errInterrupted means that a job has been paused or canceled, or that this process has lost its claim.
	errInterrupted = errors.New("the job was interrupted")
	errStalled     = errors.New("the job has made no progress before its deadline")
)

// Backoff returns the pause after a number of consecutive failures.
func Backoff(failures int) time.Duration { return min(time.Second<<min(failures, 12), maxPause) }

// claim gives a job that is ready to r, and reports whether r may run it. If too many attempts have ended with the
// death of their node, it starts a pause instead. The pause has a random length, so that the other jobs of those nodes
// do not always resume together with the one that is at fault.
//
// The process of a held job first gets time for one more extension. It cannot extend the claim until the transaction
// that creates the job has committed, and the claim may have expired by then.
func (j *record) claim(r *Registry, now int64) bool {
	if j.Claimant != "" && !j.Running && !j.Overdue {
		j.Overdue, j.Expiration = true, now+int64(r.config.ClaimDuration/2)
		return false
	}
	if j.Running {
		j.Abandoned++
		if j.Abandoned > freeTakeovers {
			pause := Backoff(2 * (j.Abandoned - freeTakeovers))
			j.release(now + int64(pause-rand.N(pause/2)))
			j.Error = fmt.Sprintf("the node has stopped during each of the last %d attempts", j.Abandoned)
			return false
		}
	}
	j.Claimant, j.Node, j.Expiration = r.claimant, int32(r.config.Node), r.expiration()
	j.Running, j.Again = true, false
	return true
}

// acquit is called on behalf of a process that has outlived an attempt at the job and is not running it. If the end of
// that attempt went unrecorded, the process was only suspended, cut off or unfit, and the job is not to blame.
func (j *record) acquit(claimant string) {
	suspected := j.Abandoned > freeTakeovers
	if (j.Running && j.Claimant == claimant) || (suspected && !j.Running) {
		j.release(0)
	}
	if suspected {
		j.Error = ""
	}
	j.Abandoned = 0
}

// acquitSurvived acquits the jobs in survived, which is a copy of r.survived from before the scan that gave found. Only
// the goroutine that starts jobs may call it.
func (r *Registry) acquitSurvived(found []record, survived map[int64]bool) error {
	for _, j := range found {
		if !survived[j.ID] || (j.Abandoned == 0 && !(j.Running && j.Claimant == r.claimant)) {
			continue
		}
		_, err := r.tryChange(j.ID, func(stored *record) bool {
			stored.acquit(r.claimant)
			return true
		})
		if isLocked(err) {
			delete(survived, j.ID) // The next scan tries again.
			continue
		} else if err != nil {
			return err
		}
		r.Wake()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for id := range survived {
		delete(r.survived, id)
	}
	return nil
}

// release gives up the claim. No node may run the job before a time, in nanoseconds since 1970.
func (j *record) release(until int64) { j.Claimant, j.Running, j.Expiration = "", false, until }

// start runs a job that this process has claimed at the given time.
func (r *Registry) start(claimed record, at time.Time) {
	job := &Job{
		ID: claimed.ID, Payload: claimed.Payload, Progress: claimed.Progress, registry: r, kind: claimed.Kind,
		started: at, patience: r.config.Deadline << min(claimed.Failures, 4),
	}
	ctx, stop := context.WithCancelCause(r.ctx)
	job.stop = stop
	job.lapse = time.AfterFunc(r.config.ClaimDuration-time.Since(at), func() { stop(errInterrupted) })
	r.mu.Lock()
	endless, group := r.endless[claimed.Kind], claimed.group()
	if endless {
		group = ""
	}
	r.held[job.ID] = job
	delete(r.survived, job.ID)
	r.running[group]++
	r.mu.Unlock()
	job.deadline = time.AfterFunc(job.patience, func() {
		if !endless {
			stop(errStalled)
		}
	})
	r.done.Go(func() {
		if r.isUrgent(job.kind) {
			job.announce(ctx)
		}
		if claimed.Operation != nil {
			job.runOperation(ctx, claimed.Operation)
		} else {
			job.end(job.call(ctx, r.kind(job.kind)))
		}
		if r.ctx.Err() != nil {
			job.handOver()
		}
		stop(nil)
		job.lapse.Stop()
		job.deadline.Stop()
		r.mu.Lock()
		delete(r.held, job.ID)
		r.running[group]--
		r.survived[job.ID] = true
		r.mu.Unlock()
		r.Wake()
	})
}

// call runs a part of the job. If that fails after ctx has ended, the error is the reason for the end.
func (j *Job) call(ctx context.Context, part Kind) error {
	err := j.registry.Work(ctx, func(ctx context.Context) error { return part(ctx, j) })
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// noteProgress moves the job's deadline.
func (j *Job) noteProgress() { j.deadline.Reset(j.patience) }

// end deletes a job whose Kind has returned failure, or schedules its next attempt.
func (j *Job) end(failure error) {
	r := j.registry
	if r.ctx.Err() != nil {
		return
	}
	logger := r.config.Logger.With("job", j.ID, "kind", j.kind)
	later, postponed := errors.AsType[Later](failure)
	finished, interrupted := failure == nil || errors.Is(failure, ErrGivenUp), errors.Is(failure, errInterrupted)
	switch {
	case finished && failure != nil:
		logger.Error("job failed permanently", "error", failure)
	case !finished && !postponed && !interrupted:
		logger.Warn("job failed and will be retried", "error", failure)
	}
	firstFailure := false
	err := r.config.DB.Run(r.ctx, txn.Options{Name: "finish job"}, func(ctx context.Context, t *txn.Txn) error {
		stored, err := r.claimed(ctx, t, j.ID)
		if err != nil || stored == nil {
			return err
		}
		var pause time.Duration
		switch {
		case finished && !stored.Again:
			return Delete(ctx, t, j.ID)
		case finished || postponed:
			stored.Error, stored.Failures, pause = "", 0, max(time.Second, time.Duration(later))
		case !interrupted:
			stored.Failures++
			firstFailure = stored.Failures == 1
			stored.Error, pause = failure.Error(), Backoff(stored.Failures)
		}
		stored.Abandoned = 0
		stored.release(r.now() + int64(pause))
		return put(ctx, t, stored)
	})
	if err != nil {
		logger.Warn("failed to record the end of a job; it will run again", "error", err)
	} else if firstFailure || (finished && failure != nil) {
		j.reportFailure(&operationRecord{}, failure, finished)
	}
}

func (j *Job) reportFailure(o *operationRecord, err error, final bool) {
	subject := fmt.Sprintf("%s job %d", j.kind, j.ID)
	if o.Description != "" {
		subject += " (" + o.Description + ")"
	}
	j.registry.reportFailure(o.User, subject, err, final)
}

// ReportRetry records an event for the first of a series of failures that a job retries by itself. subject names the
// work, as in "subscription orders". It does not block.
func (r *Registry) ReportRetry(subject string, err error) { r.reportFailure("", subject, err, false) }

func (r *Registry) reportFailure(user, subject string, err error, final bool) {
	message := subject + " failed with SQLSTATE " + failureOf(err).Code
	if !final {
		message += " and will be retried"
	}
	if r.config.OnFailure != nil {
		r.config.OnFailure(user, message, final)
	}
}

// handOver gives up the claim while the registry is closing, so that the attempt does not count as abandoned.
func (j *Job) handOver() {
	ctx, cancel := context.WithTimeout(context.Background(), releaseTimeout)
	defer cancel()
	_ = j.registry.update(ctx, j.ID, func(stored *record) { stored.release(0) }) // Otherwise the claim expires.
}

// SetAccounts sets the function that opens the memory account of a job or a task. It must be called before a kind of
// job that uses Memory is registered.
func (r *Registry) SetAccounts(open func() *limit.Memory) { r.openAccount.Store(&open) }

type accountKey struct{}

// Memory returns the account of the work to which ctx belongs. See Registry.Work.
func Memory(ctx context.Context) budget.Pool {
	account, _ := ctx.Value(accountKey{}).(budget.Pool)
	return account
}

// Work calls fn with a memory account of its own, which it empties afterwards, and returns a panic as error XX000.
// Every job, task and chore runs inside it.
func (r *Registry) Work(ctx context.Context, fn func(context.Context) error) (err error) {
	if open := r.openAccount.Load(); open != nil {
		account := (*open)()
		defer func() { account.Shrink(account.Used()) }()
		ctx = context.WithValue(ctx, accountKey{}, account)
	}
	return r.Guard(func() error { return fn(ctx) })
}

// Guard calls fn and returns a panic as error XX000. Each goroutine that a job starts must use it, because the job
// would otherwise crash every node that resumes it.
func (r *Registry) Guard(fn func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			r.config.Logger.Error("job panicked", "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = pgerror.Newf(pgerror.Internal, "internal error: %v", p)
		}
	}()
	return fn()
}

// Chore is background work on the state of one process. It has no record and no claim, because no other node could do
// it. It is safe for concurrent use.
type Chore struct {
	mu    sync.Mutex
	timer *time.Timer
	due   time.Time // guarded by mu; zero unless timer is running
}

// NewChore returns a chore that calls run on request, with a timeout, until the registry is closed. Errors are logged.
func (r *Registry) NewChore(name string, timeout time.Duration, run func(context.Context) error) *Chore {
	c := &Chore{timer: time.NewTimer(maxPause)}
	c.timer.Stop()
	r.mu.Lock()
	r.chores = append(r.chores, name)
	r.mu.Unlock()
	r.done.Go(func() {
		for {
			select {
			case <-c.timer.C:
			case <-r.ctx.Done():
				return
			}
			c.mu.Lock()
			c.due = time.Time{}
			c.mu.Unlock()
			ctx, cancel := context.WithTimeout(r.ctx, timeout)
			if err := r.Work(ctx, run); err != nil && r.ctx.Err() == nil {
				r.config.Logger.Warn("background work failed", "kind", name, "error", err)
			}
			cancel()
		}
	})
	return c
}

// RunWithin makes the chore begin after d, unless it is due earlier.
func (c *Chore) RunWithin(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := time.Now().Add(d); c.due.IsZero() || at.Before(c.due) {
		c.due = at
		c.timer.Reset(d)
	}
}
