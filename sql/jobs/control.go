package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Status is the state of a job as users see it.
type Status string

// The states of a job. The last three are final, and are stored.
const (
	Pending   Status = "pending"
	Running   Status = "running"
	Paused    Status = "paused"
	Canceling Status = "canceling" // a failed or canceled operation is cleaning up
	Succeeded Status = "succeeded"
	Failed    Status = "failed"
	Canceled  Status = "canceled"
)

// Info describes a job. The fields from Description on are set only for an Operation.
type Info struct {
	ID      int64
	Kind    string
	Status  Status
	Node    int32 // the node that has claimed the job last, or 0
	Created time.Time
	Error   string // the cause of the failure, or of the last retry

	Description, User, Result string
	Fraction                  float64
	Bytes                     int64
	Failure                   *Failure
	Finished                  time.Time // zero unless Status is final
}

func (j *record) info(now int64) Info {
	i := Info{ID: j.ID, Kind: j.Kind, Status: Pending, Node: j.Node, Created: j.Created, Error: j.Error}
	if j.Claimant != "" && j.Expiration > now {
		i.Status = Running
	}
	o := j.Operation
	if o == nil {
		return i
	}
	i.Description, i.User, i.Result, i.Failure, i.Finished = o.Description, o.User, o.Result, o.Failure, o.Finished
	i.Fraction, i.Bytes = o.Fraction, o.Bytes
	if o.Outcome == Failed {
		i.Error = o.Failure.Message
	}
	switch {
	case !o.Finished.IsZero():
		i.Status = o.Outcome
	case o.Failure != nil:
		i.Status = Canceling
	case o.Paused:
		i.Status = Paused
	}
	return i
}

// List returns the cluster's jobs and its recently finished operations, oldest first.
func (r *Registry) List(ctx context.Context) ([]Info, error) {
	return r.list(ctx, keys.JobHistoryPrefix, keys.JobPrefix)
}

// Active is like List without the finished operations.
func (r *Registry) Active(ctx context.Context) ([]Info, error) { return r.list(ctx, keys.JobPrefix) }

func (r *Registry) list(ctx context.Context, prefixes ...[]byte) ([]Info, error) {
	found, err := r.scan(ctx, prefixes...)
	all := make([]Info, len(found))
	for i := range found {
		all[i] = found[i].info(r.config.DB.Clock().PhysicalNow())
	}
	slices.SortFunc(all, func(a, b Info) int { return cmp.Compare(a.ID, b.ID) })
	return all, err
}

// find returns the record of an operation, which may have finished.
func find(ctx context.Context, t *txn.Txn, id int64, lock kvpb.LockStrength) (*record, error) {
	j, err := get(ctx, t, key(id), lock)
	if err == nil && j == nil {
		j, err = get(ctx, t, keyIn(keys.JobHistoryPrefix, id), kvpb.LockNone)
	}
	switch {
	case err != nil:
		return nil, err
	case j == nil:
		return nil, pgerror.Newf(pgerror.UndefinedObject, "job %d does not exist", id).
			WithHint("A job exists once the transaction that started it has committed.")
	case j.Operation == nil:
		return nil, pgerror.Newf(pgerror.WrongObjectType, "job %d belongs to the cluster's own maintenance", id)
	}
	return j, nil
}

// Describe returns the present state of an operation. The error is 42704 if the job does not exist, and 42809 if it is
// not an operation.
func (r *Registry) Describe(ctx context.Context, id int64) (i Info, _ error) {
	err := r.config.DB.Run(ctx, txn.Options{Name: "job", ReadOnly: true}, func(ctx context.Context, t *txn.Txn) error {
		j, err := find(ctx, t, id, kvpb.LockNone)
		if err == nil {
			i = j.info(r.config.DB.Clock().PhysicalNow())
		}
		return err
	})
	return i, err
}

// Control pauses, resumes or cancels an operation, if wanted is Paused, Running or Canceled. It does not wait for the
// operation to react. The errors are those of Describe, and 55000 if the job already has another outcome.
func (r *Registry) Control(ctx context.Context, id int64, wanted Status) error {
	defer r.Wake()
	return r.config.DB.Run(ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
		j, err := find(ctx, t, id, kvpb.LockUpdate)
		if err != nil || j.Operation.Outcome == wanted {
			return err
		}
		return j.control(ctx, t, wanted)
	})
}

func (j *record) control(ctx context.Context, t *txn.Txn, wanted Status) error {
	o := j.Operation
	if o.Outcome != "" {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "job %d has already ended as %s", j.ID, o.Outcome)
	}
	o.Paused = wanted == Paused
	if wanted == Canceled {
		o.Outcome, o.Failure = Canceled, failureOf(pgerror.Newf(pgerror.QueryCanceled, "job %d was canceled", j.ID))
	}
	if j.Claimant == "" {
		j.Expiration = 0 // End the pause between two attempts.
	}
	return put(ctx, t, j)
}

// Cancel cancels an operation in t, and returns it with its payload. The errors are those of Describe, and 55000 if the
// job already has an outcome.
func Cancel(ctx context.Context, t *txn.Txn, id int64) (Info, json.RawMessage, error) {
	j, err := find(ctx, t, id, kvpb.LockUpdate)
	if err != nil {
		return Info{}, nil, err
	}
	return j.info(0), j.Payload, j.control(ctx, t, Canceled)
}

// Decode returns the job and the payload in a value under keys.JobPrefix.
func Decode(value []byte) (Info, json.RawMessage, error) {
	var j record
	err := json.Unmarshal(value, &j)
	return j.info(0), j.Payload, err
}
