// Package jobs runs the background work of the SQL layer, such as the cleanup after a schema change, automatic ANALYZE,
// row TTL, subscriptions and backups.
//
//	Create, in the statement's transaction → record under keys.JobPrefix
//	                                                      ↓
//	Registry of any node: claims the record → runs its Kind → saves progress → deletes the record
//
// A claim is a lease that the owning process keeps extending. Jobs must be idempotent, because another node resumes a
// job from its last saved progress if the claim expires. Each attempt has a panic guard, a memory account and a
// deadline, and its context ends when its claim is lost. The pause before the next attempt grows while the job fails or
// its nodes die (run.go). A job has no role, and package sql gives it one only for the code of an object's owner.
//
// An Operation is a job that a user has started, such as a backup. It also reports its progress, can be paused and
// canceled (control.go), stores checkpoints of any size (state.go), runs tasks on all nodes (tasks.go), and leaves a
// record of its outcome.
//
// Besides the errors that it names, a function that reads or writes the store may return those of package txn.
package jobs

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// Config holds the dependencies and settings of a Registry.
type Config struct {
	DB     *txn.DB
	Node   kvpb.NodeID
	Logger *slog.Logger
	// Unfit, if not nil, reports whether this node should leave jobs to the others. It then claims none, and lets the
	// claims of its running jobs expire.
	Unfit func() bool
	// OnFailure, if not nil, is called when a job has failed for good, and when the first of a series of attempts has.
	// The message has the SQLSTATE but not the text of the error, which may quote a row. It must not block.
	OnFailure func(user, message string, final bool)
	// ClaimDuration is how long a claim on a job lasts unless it is extended. The default is 15 s.
	ClaimDuration time.Duration
	// ScanInterval is how often a node looks for unclaimed jobs. The default is 30 s.
	ScanInterval time.Duration
	// Deadline is how long an attempt may run without reporting progress, unless its job is endless. It doubles with
	// each of the first four consecutive failures. The default is an hour.
	Deadline time.Duration
}

// Job is a running job, as it is passed to its Kind.
type Job struct {
	ID      int64
	Payload json.RawMessage // the payload given to Create
	// Progress is the value that Save stored last, or nil if there is none.
	Progress json.RawMessage
	registry *Registry
	kind     string
	// stop ends the attempt's context. lapse calls it when the claim expires, and deadline when the attempt has
	// reported no progress for the duration patience.
	stop            context.CancelCauseFunc
	lapse, deadline *time.Timer
	patience        time.Duration
	started         time.Time
	// These counters hold the progress of an Operation until it is stored.
	total, done, bytes atomic.Int64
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
	// Overdue is set if the claim on a held job has expired and its process has been given more time to extend it.
	Overdue bool `json:"overdue,omitempty"`
	// Running is set from the start of an attempt to its end. Abandoned counts the consecutive attempts that never
	// ended, and Failures those that have failed since the last checkpoint.
	Running   bool   `json:"running,omitempty"`
	Abandoned int    `json:"abandoned,omitempty"`
	Failures  int    `json:"failures,omitempty"`
	Error     string `json:"error,omitempty"`
	// Again is set if Ensure has asked for the job during the current attempt.
	Again bool `json:"again,omitempty"`
	// Operation is nil for the cluster's own jobs.
	Operation *operationRecord `json:"operation,omitempty"`
}

// isReady reports whether a node may claim the job at the time now, in nanoseconds since 1970.
func (j *record) isReady(now int64) bool {
	return j.Expiration <= now && (j.Operation == nil || !j.Operation.Paused)
}

// group returns the name under which the job counts against maxRunning.
func (j *record) group() string {
	if j.Operation != nil {
		return "operations"
	}
	return j.Kind
}

func key(id int64) []byte { return keyIn(keys.JobPrefix, id) }

func keyIn(prefix []byte, id int64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clone(prefix), uint64(id))
}

// Registry runs jobs on a node. It is safe for concurrent use.
type Registry struct {
	config   Config
	claimant string // random ID of this process
	ctx      context.Context
	cancel   context.CancelFunc
	done     sync.WaitGroup
	wake     chan struct{}

	openAccount atomic.Pointer[func() *limit.Memory]

	mu         sync.Mutex     // guards the fields below
	held       map[int64]*Job // the jobs that this process runs, and nil for those that it only holds
	extending  map[int64]bool // the jobs whose claims are being extended
	running    map[string]int // the number of running jobs in each group
	survived   map[int64]bool // the jobs whose attempts have ended here since the last scan
	chores     []string
	kinds      map[string]Kind
	endless    map[string]bool // the kinds of RegisterEndless
	urgent     map[string]bool // the kinds of RegisterUrgent
	operations map[string]Operation
	peers      Peers
	lastHelped int64 // the job of the last task that this node has run
}

// maxRunning bounds the jobs of one kind that a node runs at once, so that no kind can keep the others from running.
// All operations share one such limit. Endless jobs do not count.
const maxRunning = 4

// NewRegistry returns a Registry without kinds of jobs.
func NewRegistry(c Config) *Registry {
	if c.ClaimDuration == 0 {
		c.ClaimDuration = 15 * time.Second
	}
	if c.ScanInterval == 0 {
		c.ScanInterval = 30 * time.Second
	}
	if c.Deadline == 0 {
		c.Deadline = time.Hour
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.Unfit == nil {
		c.Unfit = func() bool { return false }
	}
	r := &Registry{config: c, kinds: map[string]Kind{}, wake: make(chan struct{}, 1), held: map[int64]*Job{}}
	r.operations, r.endless, r.running = map[string]Operation{}, map[string]bool{}, map[string]int{}
	r.survived, r.extending, r.urgent = map[int64]bool{}, map[int64]bool{}, map[string]bool{}
	var random [8]byte
	binary.BigEndian.PutUint64(random[:], rand.Uint64())
	r.claimant = hex.EncodeToString(random[:])
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// IndexMaintenance is the kind of job that vacuums a table whose GIN indexes may have many stale rows, and rebuilds its
// vector indexes once their centroids no longer suit it. The ID of the job is that of the table.
const IndexMaintenance = "index maintenance"

// Register adds a kind of job.
func (r *Registry) Register(name string, kind Kind) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.kinds[name] = kind
	r.Wake()
}

// RegisterEndless adds a kind of job that runs until its object is dropped or disabled. Such jobs have no deadline,
// and no limit on how many run at once.
func (r *Registry) RegisterEndless(name string, kind Kind) {
	r.mu.Lock()
	r.endless[name] = true
	r.mu.Unlock()
	r.Register(name, kind)
}

// Kinds returns the sorted names of all kinds of jobs and of all chores.
func (r *Registry) Kinds() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Sorted(slices.Values(slices.AppendSeq(slices.Clone(r.chores), maps.Keys(r.kinds))))
}

func (r *Registry) kind(name string) Kind {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.kinds[name]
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
// then call Wake. The error is XX000 if the kind has not been registered.
func (r *Registry) Create(ctx context.Context, t *txn.Txn, kind string, payload any) (int64, error) {
	return r.create(ctx, t, record{Kind: kind}, payload)
}

// CreateHeld stores a held job: one that this process claims but does not run. It serves as cleanup in case an
// operation fails, because it runs only if Release is called or the process dies. If the operation succeeds, the caller
// deletes the job by calling Finish in the transaction that completes the operation.
func (r *Registry) CreateHeld(ctx context.Context, t *txn.Txn, kind string, payload any) (int64, error) {
	id, err := r.CreateHeldBy(ctx, t, r.Self(), kind, payload)
	if err == nil {
		r.Hold(id)
	}
	return id, err
}

// Holder identifies a process in the claims on jobs.
type Holder struct {
	Claimant string
	Node     kvpb.NodeID
}

// Self returns this process.
func (r *Registry) Self() Holder { return Holder{r.claimant, r.config.Node} }

// CreateHeldBy is CreateHeld for any process, which must then call Hold.
func (r *Registry) CreateHeldBy(ctx context.Context, t *txn.Txn, h Holder, kind string, payload any) (int64, error) {
	j := record{Kind: kind, Claimant: h.Claimant, Node: int32(h.Node), Expiration: r.expiration()}
	return r.create(ctx, t, j, payload)
}

// Hold keeps the claim on a job from CreateHeldBy alive, until Release is called.
func (r *Registry) Hold(id int64) {
	r.mu.Lock()
	r.held[id] = nil
	r.mu.Unlock()
	r.Wake()
}

func (r *Registry) create(ctx context.Context, t *txn.Txn, j record, payload any) (int64, error) {
	if r.kind(j.Kind) == nil {
		return 0, pgerror.Newf(pgerror.Internal, "unknown job kind %q", j.Kind)
	}
	body, err := json.Marshal(payload)
	if err != nil {
		return 0, err
	}
	now := r.config.DB.Clock().PhysicalNow()
	// An ID combines the time in milliseconds with 20 random bits, so IDs increase over time and are very unlikely to
	// collide.
	id := firstID(now) | int64(rand.Uint32N(1<<20))
	j.ID, j.Payload, j.Created = id, body, r.config.DB.Clock().TimeOfDay()
	if err := put(ctx, t, &j); err != nil {
		return 0, err
	}
	return id, nil
}

// Ensure creates a job without a payload unless it exists, and wakes the registry if it has. If the job is running, it
// runs once more afterwards. id must be below 2³², which no other job can be: a constant for a job of which the cluster
// has only one, or the ID of the object that the job works on.
func (r *Registry) Ensure(ctx context.Context, id int64, kind string) error {
	if invariants.Enabled && id >= 1<<32 {
		invariants.Violated("job %d of kind %s has an ID that Create may choose", id, kind)
	}
	created := false
	err := r.config.DB.Run(ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
		j, err := get(ctx, t, key(id), kvpb.LockNone)
		created = err == nil && j == nil
		switch {
		case created:
			return put(ctx, t, &record{ID: id, Kind: kind, Created: r.config.DB.Clock().TimeOfDay()})
		case err == nil && j.Running && !j.Again:
			j.Again = true
			return put(ctx, t, j)
		}
		return err
	})
	if created {
		r.Wake()
	}
	return err
}

// Progress returns the value that a job has saved last. It returns nil if there is none, or if the job does not exist.
func (r *Registry) Progress(ctx context.Context, id int64) (progress json.RawMessage, _ error) {
	err := r.config.DB.Run(ctx, txn.Options{Name: "job", ReadOnly: true}, func(ctx context.Context, t *txn.Txn) error {
		j, err := get(ctx, t, key(id), kvpb.LockNone)
		progress = nil
		if j != nil {
			progress = j.Progress
		}
		return err
	})
	return progress, err
}

// Each calls visit for each unfinished job, until it fails. progress is nil if the job has saved none.
func (r *Registry) Each(ctx context.Context, visit func(kind string, payload, progress json.RawMessage) error) error {
	found, err := r.scan(ctx, keys.JobPrefix)
	for i := 0; i < len(found) && err == nil; i++ {
		err = visit(found[i].Kind, found[i].Payload, found[i].Progress)
	}
	return err
}

// firstID returns the lowest ID of a job that is created at a time, in nanoseconds since 1970.
func firstID(now int64) int64 { return now / 1e6 << 20 }

// Finish deletes a held job in transaction t. It fails with SQLSTATE 40001 if this process has lost its claim, because
// another node may be running the job.
func (r *Registry) Finish(ctx context.Context, t *txn.Txn, id int64) error {
	j, err := r.claimed(ctx, t, id)
	if err != nil {
		return err
	}
	if j == nil {
		return pgerror.New(pgerror.SerializationFailure,
			"the transaction's work was abandoned because this node's claim on its job expired")
	}
	return Delete(ctx, t, id)
}

// Delete removes a job in transaction t. A run that has already begun ends when it next extends its claim.
func Delete(ctx context.Context, t *txn.Txn, id int64) error {
	_, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: key(id)}}})
	return err
}

// Release gives up the claim on a held job, so that the job runs if it still exists.
func (r *Registry) Release(ctx context.Context, id int64) {
	r.mu.Lock()
	running := r.held[id] != nil
	if !running {
		delete(r.held, id)
	}
	r.mu.Unlock()
	if running {
		return // It has been released before.
	}
	err := r.update(ctx, id, func(j *record) { j.release(0) })
	if err != nil && !errors.Is(err, errInterrupted) {
		r.config.Logger.Warn("failed to release job; it will run when its claim expires", "job", id, "error", err)
	}
	r.Wake()
}

// Await waits until a job has finished. It gives up if ctx ends, the registry is closed or the job cannot be read.
func (r *Registry) Await(ctx context.Context, id int64) {
	for pause := time.Millisecond; r.ctx.Err() == nil; pause = min(2*pause, 50*time.Millisecond) {
		response, err := r.config.DB.NonTransactional().Send(ctx,
			&kvpb.BatchRequest{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key(id)}}})
		if err != nil || response.Responses[0].Value == nil || hlc.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// Save stores the job's progress. It fails if another node has taken over the job.
func (j *Job) Save(ctx context.Context, progress any) error {
	body, err := json.Marshal(progress)
	if err != nil {
		return err
	}
	err = j.registry.update(ctx, j.ID, func(stored *record) { stored.Progress, stored.Failures = body, 0 })
	if err == nil {
		j.Progress = body
		j.noteProgress()
	}
	return err
}

func (r *Registry) now() int64 { return r.config.DB.Clock().PhysicalNow() }

func (r *Registry) expiration() int64 { return r.now() + int64(r.config.ClaimDuration) }

// loop claims jobs and keeps the claims alive.
func (r *Registry) loop() {
	scan := time.NewTimer(0)
	defer scan.Stop()
	beat := time.NewTicker(r.config.ClaimDuration / 3)
	defer beat.Stop()
	var urgent []record // as of the last scan
	for {
		var watch <-chan time.Time
		if len(urgent) > 0 {
			watch = time.After(urgentInterval)
		}
		select {
		case <-watch:
			if r.config.Unfit() || !slices.ContainsFunc(urgent, r.isDeserted) {
				continue
			}
		case <-r.ctx.Done():
			return
		case <-beat.C:
			r.extendClaims()
			continue
		case <-r.wake:
		case <-scan.C:
		}
		r.mu.Lock()
		survived := maps.Clone(r.survived)
		r.mu.Unlock()
		found, err := r.scan(r.ctx, keys.JobPrefix)
		if err == nil {
			urgent = slices.DeleteFunc(slices.Clone(found), func(j record) bool { return !r.isUrgent(j.Kind) })
			err = r.acquitSurvived(found, survived)
		}
		if err == nil {
			err = r.startUnclaimed(found)
		}
		next := r.nextScan(found)
		if isLocked(err) {
			next = min(next, r.config.ClaimDuration/10)
		} else if err != nil && r.ctx.Err() == nil {
			r.config.Logger.Warn("failed to scan for jobs", "error", err)
			next = time.Second
		}
		scan.Reset(next)
		_ = hlc.Sleep(r.ctx, min(time.Duration(len(found))*pausePerJob, r.config.ClaimDuration/10))
	}
}

// nextScan returns the time until the next scan for jobs. That is when the first claim or pause ends, so that a job
// resumes soon after the death of its node.
func (r *Registry) nextScan(found []record) time.Duration {
	next, now := r.config.ScanInterval, r.config.DB.Clock().PhysicalNow()
	for _, j := range found {
		if j.Expiration > now {
			next = min(next, max(time.Duration(j.Expiration-now), r.config.ClaimDuration/10))
		}
	}
	return next
}

// pausePerJob is how long the next scan for jobs is put off for each job that a scan has read. Every DROP leaves a job
// that waits for the GC TTL, and without the pause a series of them would read all those jobs again and again.
const pausePerJob = 100 * time.Microsecond

// extendClaims extends the claims of this process. Each has a goroutine of its own, because a client's transaction can
// keep a record locked for any length of time.
func (r *Registry) extendClaims() {
	unfit := r.config.Unfit()
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, job := range r.held {
		if r.extending[id] || (job != nil && unfit) {
			continue
		}
		r.extending[id] = true
		r.done.Go(func() {
			r.extendClaim(id, job)
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.extending, id)
		})
	}
}

// extendClaim extends one claim, and stops the job if the claim is lost. job is nil for a held job.
func (r *Registry) extendClaim(id int64, job *Job) {
	began := time.Now()
	err := r.update(r.ctx, id, func(j *record) {
		j.Expiration, j.Overdue = r.expiration(), false
		if job != nil && began.Sub(job.started) > steadyClaims*r.config.ClaimDuration {
			j.Abandoned = 0
		}
	})
	switch lost := errors.Is(err, errInterrupted); {
	case err == nil && job != nil:
		job.lapse.Reset(r.config.ClaimDuration - time.Since(began))
	case lost && job != nil:
		job.stop(err)
	case err != nil && !lost && r.ctx.Err() == nil:
		r.config.Logger.Warn("failed to extend job claim", "job", id, "error", err)
	}
}

// scan reads all records under some prefixes, at one timestamp.
func (r *Registry) scan(ctx context.Context, prefixes ...[]byte) ([]record, error) {
	var found []record
	err := r.config.DB.Run(ctx, txn.Options{Name: "find jobs", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			found = found[:0]
			var rows []kvpb.KeyValue
			for _, prefix := range prefixes {
				responses, err := t.Send(ctx, &txn.Batch{
					Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)}},
				})
				if err != nil {
					return err
				}
				rows = append(rows, responses[0].Rows...)
			}
			for _, row := range rows {
				var j record
				if err := json.Unmarshal(row.Value, &j); err != nil {
					r.config.Logger.Error("job record is corrupted", "key", hex.EncodeToString(row.Key), "error", err)
					continue
				}
				found = append(found, j)
			}
			return nil
		})
	return found, err
}

// startUnclaimed claims and starts the unclaimed ones of some jobs, up to maxRunning. A job that ends wakes the loop.
// It reports a locked record only after it has dealt with the others.
func (r *Registry) startUnclaimed(found []record) (locked error) {
	for _, j := range found {
		r.mu.Lock()
		_, own := r.held[j.ID]
		hasRoom := r.endless[j.Kind] || r.running[j.group()] < maxRunning
		wanted := !own && r.kinds[j.Kind] != nil && hasRoom
		r.mu.Unlock()
		if !wanted || !r.mayClaim(&j) || r.config.Unfit() {
			continue
		}
		began, claimed := time.Now(), false
		changed, err := r.tryChange(j.ID, func(stored *record) bool {
			if !r.mayClaim(stored) {
				return false
			}
			claimed = stored.claim(r, r.now())
			j = *stored
			return true
		})
		switch {
		case isLocked(err):
			locked = err
		case err != nil:
			return err
		case changed && claimed:
			r.start(j, began)
		default:
			r.Wake() // The record has changed, and with it the time of the next scan.
		}
	}
	return locked
}

// tryChange is how the loop changes a record. It stores the record if it exists and change returns true. It waits for
// no lock, since the holder may be a client: isLocked is then true for the error.
func (r *Registry) tryChange(id int64, change func(*record) bool) (changed bool, _ error) {
	err := r.config.DB.Run(r.ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
		j, err := getWith(ctx, t, key(id), kvpb.LockUpdate, kvpb.WaitError)
		changed = err == nil && j != nil && change(j)
		if !changed {
			return err
		}
		return put(ctx, t, j)
	})
	return changed, err
}

func isLocked(err error) bool { return errors.As(err, new(*kvpb.LockNotAvailableError)) }

// update modifies a job in its own transaction. It returns errInterrupted unless this process has the job's claim.
func (r *Registry) update(ctx context.Context, id int64, change func(*record)) error {
	return r.config.DB.Run(ctx, txn.Options{Name: "job"}, func(ctx context.Context, t *txn.Txn) error {
		j, err := r.claimed(ctx, t, id)
		if j == nil {
			return cmp.Or(err, errInterrupted)
		}
		change(j)
		return put(ctx, t, j)
	})
}

// claimed locks the record of a job. It returns nil unless the job exists and this process has its claim.
func (r *Registry) claimed(ctx context.Context, t *txn.Txn, id int64) (*record, error) {
	j, err := get(ctx, t, key(id), kvpb.LockUpdate)
	if err != nil || j == nil || j.Claimant != r.claimant {
		return nil, err
	}
	return j, nil
}

// get returns the record at a key, or nil if there is none.
func get(ctx context.Context, t *txn.Txn, key []byte, lock kvpb.LockStrength) (*record, error) {
	return getWith(ctx, t, key, lock, kvpb.WaitBlock)
}

// getWith is get with a policy for a record that is locked.
func getWith(
	ctx context.Context, t *txn.Txn, key []byte, lock kvpb.LockStrength, wait kvpb.WaitPolicy,
) (*record, error) {
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: lock}}, AllWrites: true, Wait: wait,
	})
	if err != nil || responses[0].Value == nil {
		return nil, err
	}
	j := &record{}
	return j, json.Unmarshal(responses[0].Value, j)
}

func put(ctx context.Context, t *txn.Txn, j *record) error {
	if o := j.Operation; invariants.Enabled && o != nil && !o.isConsistent() {
		invariants.Violated("job %d has the outcome %q and the failure %v", j.ID, o.Outcome, o.Failure)
	}
	value, err := json.Marshal(j)
	if err != nil {
		return err
	}
	_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key(j.ID), Value: value}}})
	return err
}
