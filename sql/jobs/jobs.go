// Package jobs runs durable background work that outlives its statement, such as the cleanup after a schema change, the
// rollback of a failed one, and automatic ANALYZE.
//
//	Create, in the statement's transaction → record under keys.JobPrefix
//	                                                      ↓
//	Registry of any node: claims the record → runs its Kind → saves progress → deletes the record
//
// A claim is a lease that the owning process keeps extending. Jobs must be idempotent, because another node resumes a
// job from its last saved progress if the claim expires.
package jobs

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Config holds the dependencies and settings of a Registry.
type Config struct {
	DB     *txn.DB
	Node   kvpb.NodeID
	Logger *slog.Logger
	// ClaimDuration is how long a claim on a job lasts unless it is extended. The default is 15 s.
	ClaimDuration time.Duration
	// ScanInterval is how often a node looks for unclaimed jobs. The default is 30 s.
	ScanInterval time.Duration
}

// Job is a running job, as it is passed to its Kind.
type Job struct {
	ID      int64
	Payload json.RawMessage // the payload given to Create
	// Progress is the value that Save stored last, or nil if there is none.
	Progress json.RawMessage
	registry *Registry
}

// Kind runs the jobs of one kind. If it returns an error other than ErrGivenUp, the job is retried with exponential
// backoff.
type Kind func(ctx context.Context, job *Job) error

// ErrGivenUp is returned by a Kind whose job must not be retried.
var ErrGivenUp = errors.New("the job cannot be retried")

// Later is returned by a Kind whose job cannot continue until the duration has passed. The job does not count as
// running meanwhile.
type Later time.Duration

func (l Later) Error() string { return "the job will resume after " + time.Duration(l).String() }

// Sleep waits for the duration d. If ctx is canceled first, it returns the context's error.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// record is the stored form of a job.
type record struct {
	ID       int64           `json:"id"`
	Kind     string          `json:"kind"`
	Payload  json.RawMessage `json:"payload"`
	Progress json.RawMessage `json:"progress,omitempty"`
	Created  time.Time       `json:"created"`
	// Claimant and Node identify the process that has claimed the job. No other process may run it before Expiration.
	Claimant   string `json:"claimant,omitempty"`
	Node       int32  `json:"node,omitempty"`
	Expiration int64  `json:"expiration,omitempty"` // in nanoseconds since 1970
	Attempts   int    `json:"attempts,omitempty"`
	Error      string `json:"error,omitempty"`
}

func key(id int64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clone(keys.JobPrefix), uint64(id))
}

// Registry runs jobs on a node. It is safe for concurrent use.
type Registry struct {
	config   Config
	kinds    map[string]Kind
	claimant string // random ID of this process
	ctx      context.Context
	cancel   context.CancelFunc
	done     sync.WaitGroup
	wake     chan struct{}

	mu   sync.Mutex
	held map[int64]bool // guarded by mu; jobs that this process runs or holds
}

// maxRunning bounds the jobs that a node runs at once.
const maxRunning = 4

// NewRegistry returns a Registry that can run the given kinds of jobs.
func NewRegistry(c Config, kinds map[string]Kind) *Registry {
	if c.ClaimDuration == 0 {
		c.ClaimDuration = 15 * time.Second
	}
	if c.ScanInterval == 0 {
		c.ScanInterval = 30 * time.Second
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	r := &Registry{config: c, kinds: kinds, wake: make(chan struct{}, 1), held: map[int64]bool{}}
	var random [8]byte
	binary.BigEndian.PutUint64(random[:], rand.Uint64())
	r.claimant = hex.EncodeToString(random[:])
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// Start starts the goroutine that looks for jobs: immediately, after each Wake, and every ScanInterval.
func (r *Registry) Start(context.Context) error {
	r.done.Go(r.loop)
	return nil
}

// Close cancels the running jobs and waits for them. Another node resumes them, or this one after a restart.
func (r *Registry) Close() {
	r.cancel()
	r.done.Wait()
}

// Wake makes the registry look for jobs now.
func (r *Registry) Wake() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Create stores a job in transaction t and returns its ID. The job can run once t has committed, and the caller should
// then call Wake.
func (r *Registry) Create(ctx context.Context, t *txn.Txn, kind string, payload any) (int64, error) {
	return r.create(ctx, t, kind, payload, false)
}

// CreateHeld stores a held job: one that this process claims but does not run. It serves as cleanup in case an
// operation fails, because it runs only if Release is called or the process dies. If the operation succeeds, the caller
// deletes the job by calling Finish in the transaction that completes the operation.
func (r *Registry) CreateHeld(ctx context.Context, t *txn.Txn, kind string, payload any) (int64, error) {
	return r.create(ctx, t, kind, payload, true)
}

func (r *Registry) create(ctx context.Context, t *txn.Txn, kind string, payload any, hold bool) (int64, error) {
	if r.kinds[kind] == nil {
		return 0, pgerror.Newf(pgerror.Internal, "unknown job kind %q", kind)
	}
	body, err := json.Marshal(payload)
	if err != nil {
		return 0, err
	}
	now := r.config.DB.Clock().PhysicalNow()
	// An ID combines the time in milliseconds with 20 random bits, so IDs increase over time and are very unlikely to
	// collide.
	id := now/1e6<<20 | int64(rand.Uint32N(1<<20))
	j := record{ID: id, Kind: kind, Payload: body, Created: time.Unix(0, now).UTC()}
	if hold {
		j.Claimant, j.Node, j.Expiration = r.claimant, int32(r.config.Node), now+int64(r.config.ClaimDuration)
	}
	if err := put(ctx, t, &j); err != nil {
		return 0, err
	}
	if hold {
		r.mu.Lock()
		r.held[id] = true
		r.mu.Unlock()
		r.Wake() // to keep the claim alive
	}
	return id, nil
}

// Finish deletes a held job in transaction t. It fails with SQLSTATE 40001 if this process has lost its claim, because
// another node may be running the job.
func (r *Registry) Finish(ctx context.Context, t *txn.Txn, id int64) error {
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key(id), Lock: kvpb.LockUpdate}},
	})
	if err != nil {
		return err
	}
	var j record
	if v := responses[0].Value; v != nil {
		if err := json.Unmarshal(v, &j); err != nil {
			return err
		}
	}
	if j.Claimant != r.claimant {
		return pgerror.New(pgerror.SerializationFailure,
			"the transaction's work was abandoned because this node's claim on its job expired")
	}
	_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: key(id)}}})
	return err
}

// Release gives up the claim on a held job, so that the job runs if it still exists.
func (r *Registry) Release(ctx context.Context, id int64) {
	r.mu.Lock()
	delete(r.held, id)
	r.mu.Unlock()
	err := r.update(ctx, id, func(j *record) bool {
		if j.Claimant != r.claimant {
			return false
		}
		j.Claimant, j.Expiration = "", 0
		return true
	})
	if err != nil {
		r.config.Logger.Warn("failed to release job; it will run when its claim expires", "job", id, "error", err)
	}
	r.Wake()
}

// Await waits until a job has finished. It gives up if ctx ends, the registry is closed or the job cannot be read.
func (r *Registry) Await(ctx context.Context, id int64) {
	for pause := time.Millisecond; r.ctx.Err() == nil; pause = min(2*pause, 50*time.Millisecond) {
		response, err := r.config.DB.NonTransactional().Send(ctx,
			&kvpb.BatchRequest{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key(id)}}})
		if err != nil || response.Responses[0].Value == nil || Sleep(ctx, pause) != nil {
			return
		}
	}
}

// Save stores the job's progress and extends its claim. It fails if another node has taken over the job.
func (j *Job) Save(ctx context.Context, progress any) error {
	body, err := json.Marshal(progress)
	if err != nil {
		return err
	}
	lost := true
	err = j.registry.update(ctx, j.ID, func(stored *record) bool {
		lost = stored.Claimant != j.registry.claimant
		stored.Progress = body
		stored.Expiration = j.registry.expiration()
		return !lost
	})
	if err == nil && lost {
		err = pgerror.New(pgerror.Internal, "the job was taken over by another node")
	}
	if err == nil {
		j.Progress = body
	}
	return err
}

func (r *Registry) expiration() int64 {
	return r.config.DB.Clock().PhysicalNow() + int64(r.config.ClaimDuration)
}

// loop claims jobs and keeps the claims alive.
func (r *Registry) loop() {
	scan := time.NewTimer(0)
	defer scan.Stop()
	beat := time.NewTicker(r.config.ClaimDuration / 3)
	defer beat.Stop()
	slots := make(chan struct{}, maxRunning)
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-beat.C:
			r.extendClaims()
			continue
		case <-r.wake:
		case <-scan.C:
		}
		next := r.config.ScanInterval
		scanned, err := r.claimAll(slots)
		if err != nil && r.ctx.Err() == nil {
			r.config.Logger.Warn("failed to scan for jobs", "error", err)
			next = time.Second
		}
		scan.Reset(next)
		_ = Sleep(r.ctx, min(time.Duration(scanned)*pausePerJob, r.config.ClaimDuration/10))
	}
}

// pausePerJob is how long the next scan for jobs is put off for each job that a scan has read. Every DROP leaves a job
// that waits for the GC TTL, and without the pause a series of them would read all those jobs again and again.
const pausePerJob = 100 * time.Microsecond

func (r *Registry) extendClaims() {
	r.mu.Lock()
	ids := make([]int64, 0, len(r.held))
	for id := range r.held {
		ids = append(ids, id)
	}
	r.mu.Unlock()
	for _, id := range ids {
		err := r.update(r.ctx, id, func(j *record) bool {
			j.Expiration = r.expiration()
			return j.Claimant == r.claimant
		})
		if err != nil && r.ctx.Err() == nil {
			r.config.Logger.Warn("failed to extend job claim", "job", id, "error", err)
		}
	}
}

// claimAll reads all jobs, starts those that it can, and returns the number that it has read.
func (r *Registry) claimAll(slots chan struct{}) (int, error) {
	var found []record
	err := r.config.DB.Run(r.ctx, txn.Options{Name: "find jobs", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			found = found[:0]
			responses, err := t.Send(ctx, &txn.Batch{
				Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: keys.JobPrefix,
					EndKey: keys.PrefixEnd(keys.JobPrefix)}},
			})
			if err != nil {
				return err
			}
			for _, row := range responses[0].Rows {
				var j record
				if err := json.Unmarshal(row.Value, &j); err != nil {
					r.config.Logger.Error("job record is corrupted", "key", hex.EncodeToString(row.Key), "error", err)
					continue
				}
				found = append(found, j)
			}
			return nil
		})
	if err != nil {
		return 0, err
	}
	return len(found), r.startUnclaimed(found, slots)
}

// startUnclaimed claims and starts the unclaimed ones of some jobs while slots are free.
func (r *Registry) startUnclaimed(found []record, slots chan struct{}) error {
	for _, j := range found {
		r.mu.Lock()
		own := r.held[j.ID]
		r.mu.Unlock()
		kind := r.kinds[j.Kind]
		if own || kind == nil || j.Expiration > r.config.DB.Clock().PhysicalNow() {
			continue
		}
		select {
		case slots <- struct{}{}:
		default:
			return nil // a job that ends wakes the loop
		}
		claimed := false
		err := r.update(r.ctx, j.ID, func(stored *record) bool {
			claimed = stored.Expiration <= r.config.DB.Clock().PhysicalNow()
			stored.Claimant, stored.Node, stored.Expiration = r.claimant, int32(r.config.Node), r.expiration()
			stored.Attempts++
			j = *stored
			return claimed
		})
		if err != nil || !claimed {
			<-slots
			if err != nil {
				return err
			}
			continue
		}
		r.mu.Lock()
		r.held[j.ID] = true
		r.mu.Unlock()
		r.done.Go(func() {
			r.run(kind, j)
			<-slots
			r.Wake()
		})
	}
	return nil
}

// run runs a claimed job. It then deletes the job, or schedules a retry.
func (r *Registry) run(kind Kind, j record) {
	logger := r.config.Logger.With("job", j.ID, "kind", j.Kind)
	err := kind(r.ctx, &Job{ID: j.ID, Payload: j.Payload, Progress: j.Progress, registry: r})
	r.mu.Lock()
	delete(r.held, j.ID)
	r.mu.Unlock()
	if r.ctx.Err() != nil {
		return
	}
	if err == nil || errors.Is(err, ErrGivenUp) {
		if err != nil {
			logger.Error("job failed permanently", "error", err)
		}
		err = r.config.DB.Run(r.ctx, txn.Options{Name: "finish job"},
			func(ctx context.Context, t *txn.Txn) error { return r.Finish(ctx, t, j.ID) })
		if err != nil {
			logger.Warn("failed to delete finished job; it will run again", "error", err)
		}
		return
	}
	pause := min(time.Second<<min(j.Attempts, 6), time.Minute)
	if later, ok := errors.AsType[Later](err); ok {
		pause = max(pause, time.Duration(later))
	} else {
		logger.Warn("job failed and will be retried", "error", err, "pause", pause)
	}
	err = r.update(r.ctx, j.ID, func(stored *record) bool {
		stored.Error, stored.Claimant = err.Error(), ""
		stored.Expiration = r.config.DB.Clock().PhysicalNow() + int64(pause)
		return true
	})
	if err != nil {
		logger.Warn("failed to record job failure", "error", err)
	}
	if pause < r.config.ScanInterval {
		time.AfterFunc(pause, r.Wake)
	}
}

// update modifies a stored job in its own transaction. change returns whether to write the record, and is not called if
// the job no longer exists.
func (r *Registry) update(ctx context.Context, id int64, change func(*record) bool) error {
	return r.config.DB.Run(ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
		responses, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key(id), Lock: kvpb.LockUpdate}},
		})
		if err != nil || responses[0].Value == nil {
			return err
		}
		var j record
		if err := json.Unmarshal(responses[0].Value, &j); err != nil {
			return err
		}
		if !change(&j) {
			return nil
		}
		return put(ctx, t, &j)
	})
}

func put(ctx context.Context, t *txn.Txn, j *record) error {
	value, err := json.Marshal(j)
	if err != nil {
		return err
	}
	_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key(j.ID), Value: value}}})
	return err
}
