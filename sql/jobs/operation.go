package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Operation implements a kind of job that users start.
//
//	pending ⇄ running ─→ outcome stored ─→ Cleanup ─→ history: succeeded, failed or canceled
//	    ↖ paused ↙
type Operation struct {
	// Run does the work, and must call Job.Succeed before it returns nil. Its context ends when the job is paused or
	// canceled. It is called again after a pause, the death of its node, or an error that may be temporary.
	Run Kind
	// Task, which may be nil, runs the request of Worker.Call and returns its result.
	Task func(ctx context.Context, request json.RawMessage) (any, error)
	// Cleanup, which may be nil, runs once the outcome is decided, and is retried until it returns nil. failure is nil
	// after success.
	Cleanup func(ctx context.Context, job *Job, failure error) error
	// Endless is set if the operation runs until it is canceled. See RegisterEndless.
	Endless bool
}

// operationRecord is the part of a job's record that only an Operation has.
type operationRecord struct {
	Description string  `json:"description"`
	User        string  `json:"user"`
	Fraction    float64 `json:"fraction,omitempty"`
	Bytes       int64   `json:"bytes,omitempty"`
	Paused      bool    `json:"paused,omitempty"`
	// Outcome is empty until it is decided, and then never changes. It comes with either Result or Failure.
	Outcome  Status    `json:"outcome,omitempty"`
	Result   string    `json:"result,omitempty"`
	Failure  *Failure  `json:"failure,omitempty"`
	Finished time.Time `json:"finished,omitzero"`
}

// isConsistent reports whether the record has a Failure exactly if its outcome calls for one.
func (o *operationRecord) isConsistent() bool {
	needsFailure := o.Outcome == Failed || o.Outcome == Canceled
	return needsFailure == (o.Failure != nil)
}

// Failure is an error in a form that can be stored or sent to another node.
type Failure struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Detail  string `json:"detail,omitempty"`
	Hint    string `json:"hint,omitempty"`
}

func failureOf(err error) *Failure {
	if e, ok := errors.AsType[*pgerror.Error](err); ok {
		return &Failure{e.Code, e.Message, e.Detail, e.Hint}
	}
	return &Failure{Code: pgerror.SystemError, Message: err.Error()}
}

// Err returns f as a *pgerror.Error, or nil if f is nil.
func (f *Failure) Err() error {
	if f == nil {
		return nil
	}
	return &pgerror.Error{Code: f.Code, Message: f.Message, Detail: f.Detail, Hint: f.Hint}
}

// IsTemporary reports whether an operation that has failed with err may succeed in another attempt.
func IsTemporary(err error) bool { return failureOf(err).isTemporary() }

// isTemporary reports whether another attempt may succeed. That includes all errors of the key-value layer.
func (f *Failure) isTemporary() bool {
	switch f.Code {
	case pgerror.SystemError, pgerror.OutOfMemory, pgerror.CannotConnectNow, pgerror.AdminShutdown,
		pgerror.SerializationFailure, pgerror.DeadlockDetected, pgerror.StatementCompletionUnknown:
		return true
	}
	return false
}

const (
	// maxFailures is the number of attempts without a checkpoint after which an operation fails. They take about four
	// minutes.
	maxFailures = 8
	// watchInterval is how often a running operation stores its progress and looks for a request to stop.
	watchInterval = 250 * time.Millisecond
	// historyRetention is how long after its creation a finished operation stays listed.
	historyRetention = 14 * 24 * time.Hour
)

// RegisterOperation adds a kind of operation.
func (r *Registry) RegisterOperation(name string, o Operation) {
	r.mu.Lock()
	r.operations[name], r.endless[name] = o, o.Endless
	r.mu.Unlock()
	r.Register(name, o.Run)
}

func (r *Registry) operation(name string) Operation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.operations[name]
}

// Submit is Create for an Operation. The description is shown to users, so it must not contain secrets. The payload
// may, because it is deleted when the job ends.
func (r *Registry) Submit(ctx context.Context, t *txn.Txn, kind, description, user string, payload any) (int64, error) {
	j := record{Kind: kind, Operation: &operationRecord{Description: description, User: user}}
	return r.create(ctx, t, j, payload)
}

// SubmitPaused is Submit for an operation that begins as paused.
func (r *Registry) SubmitPaused(
	ctx context.Context, t *txn.Txn, kind, description, user string, payload any,
) (int64, error) {
	j := record{Kind: kind, Operation: &operationRecord{Description: description, User: user, Paused: true}}
	return r.create(ctx, t, j, payload)
}

// Expect sets the amount of work of an operation, in any unit. Like Advance, it is safe for concurrent use.
func (j *Job) Expect(work int64) { j.total.Store(work) }

// Advance adds to the work that is done and to the bytes that have been transferred. Both start at 0 in each attempt.
func (j *Job) Advance(work, bytes int64) {
	j.done.Add(work)
	j.bytes.Add(bytes)
	j.noteProgress()
}

// Succeed records in t that the operation has succeeded, with a message for the user. It fails if the job has been
// interrupted, so that the other writes of t take effect if and only if the job succeeds.
func (j *Job) Succeed(ctx context.Context, t *txn.Txn, result string) error {
	return j.change(ctx, t, func(stored *record) {
		o := stored.Operation
		o.Outcome, o.Result, o.Fraction, o.Bytes = Succeeded, result, 1, j.bytes.Load()
	})
}

// change modifies the record in t, or returns errInterrupted if the operation must not continue here.
func (j *Job) change(ctx context.Context, t *txn.Txn, change func(*record)) error {
	stored, err := j.registry.claimed(ctx, t, j.ID)
	if stored == nil || stored.Operation.isStopped() {
		return cmp.Or(err, errInterrupted)
	}
	before, failures := *stored.Operation, stored.Failures
	change(stored)
	if *stored.Operation == before && stored.Failures == failures {
		return nil
	}
	stored.Error = ""
	return put(ctx, t, stored)
}

func (o *operationRecord) isStopped() bool { return o.Paused || o.Outcome != "" }

// runOperation makes one attempt to bring a claimed operation to its end.
func (j *Job) runOperation(ctx context.Context, claimed *operationRecord) {
	r := j.registry
	logger := r.config.Logger.With("job", j.ID, "kind", j.kind)
	var failure error
	if claimed.Outcome == "" {
		failure = j.runWatched(ctx)
	}
	if r.ctx.Err() != nil {
		return
	}
	var o *operationRecord
	var failures int
	err := r.update(r.ctx, j.ID, func(stored *record) {
		stored.endAttempt(failure, r.now())
		o, failures = stored.Operation, stored.Failures
	})
	if err == nil && o.Outcome != "" {
		err = j.call(ctx, func(ctx context.Context, _ *Job) error {
			if cleanup := r.operation(j.kind).Cleanup; cleanup != nil {
				if err := cleanup(ctx, j, o.Failure.Err()); err != nil {
					return err
				}
			}
			return r.moveToHistory(ctx, j.ID)
		})
	}
	switch {
	case err != nil:
		j.end(err)
	case o.Outcome == Failed:
		logger.Error("job failed", "description", o.Description, "error", o.Failure.Message)
		j.reportFailure(o, o.Failure.Err(), true)
	case o.Outcome != "":
		logger.Info("job "+string(o.Outcome), "description", o.Description)
	case !errors.Is(failure, errInterrupted):
		logger.Warn("job failed and will be retried", "error", failure)
		if failure != nil && failures == 1 {
			j.reportFailure(o, failure, false)
		}
	}
}

// endAttempt updates the record of an operation whose Run has returned err at the time now. It gives up the claim
// unless the outcome is decided.
func (j *record) endAttempt(err error, now int64) {
	o := j.Operation
	switch {
	case o.Outcome != "":
		return
	case o.Paused || err == nil || errors.Is(err, errInterrupted):
		j.release(0)
	case j.Failures+1 < maxFailures && IsTemporary(err):
		j.Failures++
		j.Error = err.Error()
		j.release(now + int64(Backoff(j.Failures)))
	default:
		o.Outcome, o.Failure, j.Failures = Failed, failureOf(err), 0
	}
	j.Abandoned = 0
}

// runWatched calls Operation.Run. Meanwhile it stores the progress, and cancels the call if the job is interrupted.
func (j *Job) runWatched(ctx context.Context) error {
	r := j.registry
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watching.Go(func() {
		for hlc.Sleep(ctx, watchInterval) == nil {
			err := r.config.DB.Run(r.ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
				return j.change(ctx, t, func(stored *record) {
					const almost = 0.99 // The work is estimated, and only success completes it.
					o := stored.Operation
					o.Fraction = max(o.Fraction, min(almost, float64(j.done.Load())/float64(max(j.total.Load(), 1))))
					o.Bytes = max(o.Bytes, j.bytes.Load())
				})
			})
			if errors.Is(err, errInterrupted) {
				cancel(err)
			}
		}
	})
	return j.call(ctx, r.operation(j.kind).Run)
}

// moveToHistory replaces an operation's record and checkpoints by an entry in the history, and prunes the history.
func (r *Registry) moveToHistory(ctx context.Context, id int64) error {
	clock := r.config.DB.Clock()
	state := keyIn(keys.JobStatePrefix, id)
	expired := keyIn(keys.JobHistoryPrefix, firstID(max(0, clock.Ago(historyRetention).WallTime)))
	for _, span := range []*kvpb.Span{
		{Key: state, EndKey: keys.PrefixEnd(state)}, {Key: keys.JobHistoryPrefix, EndKey: expired},
	} {
		for span != nil {
			response, err := r.config.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{
				Header:   kvpb.Header{MaxKeys: 1000},
				Requests: []kvpb.Request{{Kind: kvpb.DeleteRange, Key: span.Key, EndKey: span.EndKey}},
			})
			if err != nil {
				return err
			}
			span = response.Responses[0].Resume
		}
	}
	return r.config.DB.Run(ctx, txn.Options{Name: "finish job"}, func(ctx context.Context, t *txn.Txn) error {
		j, err := get(ctx, t, key(id), kvpb.LockUpdate)
		if err != nil || j == nil {
			return err
		}
		j.Payload, j.Error, j.Operation.Finished = nil, "", clock.TimeOfDay()
		value, err := json.Marshal(j)
		if err != nil {
			return err
		}
		_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{
			{Kind: kvpb.Delete, Key: key(id)}, {Kind: kvpb.Put, Key: keyIn(keys.JobHistoryPrefix, id), Value: value},
		}})
		return err
	})
}
