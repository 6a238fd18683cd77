package jobs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

// run records one run of a job: the process that ran it, and the progress that it started from.
type run struct {
	process  kvpb.NodeID
	id       int64
	progress string
}

type processes struct {
	t     *testing.T
	store *onestore.Store
	runs  chan run
	// result is the body of a job. It is called after the run has been recorded.
	result   func(ctx context.Context, r run, j *jobs.Job) error
	deadline time.Duration
	// dead is set for the processes that can no longer reach the store.
	dead  [5]atomic.Bool
	unfit [5]atomic.Bool
}

// connection fails all requests once its process is dead.
type connection struct {
	kv.Sender
	dead *atomic.Bool
}

func (c connection) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if c.dead.Load() {
		return nil, errors.New("the process is dead")
	}
	return c.Sender.Send(ctx, b)
}

func newProcesses(t *testing.T) *processes {
	return &processes{t: t, store: onestore.Open(t), runs: make(chan run, 100),
		result: func(context.Context, run, *jobs.Job) error { return nil }}
}

func (p *processes) start(process kvpb.NodeID) (*jobs.Registry, *txn.DB) {
	sender := connection{p.store.Router, &p.dead[process]}
	logger := slog.New(slog.DiscardHandler)
	db := txn.NewDB(txn.Config{Sender: sender, Clock: p.store.Clock, Node: process, Logger: logger})
	p.t.Cleanup(db.Close)
	r := jobs.NewRegistry(jobs.Config{
		DB: db, Node: process, Logger: logger, ClaimDuration: 300 * time.Millisecond,
		ScanInterval: 20 * time.Millisecond, Deadline: p.deadline, Unfit: p.unfit[process].Load,
	})
	r.Register("work", func(ctx context.Context, j *jobs.Job) error {
		this := run{process, j.ID, string(j.Progress)}
		p.runs <- this
		return p.result(ctx, this, j)
	})
	if err := r.Start(p.t.Context()); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(r.Close)
	return r, db
}

func (p *processes) create(db *txn.DB, create func(context.Context, *txn.Txn) error) {
	p.t.Helper()
	if err := db.Run(p.t.Context(), txn.Options{}, create); err != nil {
		p.t.Fatal(err)
	}
}

func TestAJobRunsOnceItsTransactionHasCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		r, db := p.start(1)
		x := db.Begin(txn.Options{})
		if _, err := r.Create(t.Context(), x, "work", "rolled back"); err != nil {
			t.Fatal(err)
		}
		if err := x.Rollback(t.Context()); err != nil {
			t.Fatal(err)
		}
		var id int64
		p.create(db, func(ctx context.Context, x *txn.Txn) (err error) {
			id, err = r.Create(ctx, x, "work", "committed")
			return err
		})
		r.Wake()
		if got := <-p.runs; got.id != id {
			t.Errorf("job %d was run, want %d", got.id, id)
		}
	})
}

func TestAFailedJobIsRunAgainFromItsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		p.result = func(ctx context.Context, r run, j *jobs.Job) error {
			if r.progress != "" {
				return nil
			}
			if err := j.Save(ctx, "half"); err != nil {
				return err
			}
			return errors.New("not today")
		}
		r, db := p.start(1)
		p.create(db, func(ctx context.Context, x *txn.Txn) error {
			_, err := r.Create(ctx, x, "work", nil)
			return err
		})
		r.Wake()
		if first, second := <-p.runs, <-p.runs; first.progress != "" || second.progress != `"half"` {
			t.Errorf("runs began with %q and %q", first.progress, second.progress)
		}
	})
}

func TestAHeldJobRunsWhenItIsReleasedOrItsProcessDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		first, db := p.start(1)
		hold := func() (id int64) {
			p.create(db, func(ctx context.Context, x *txn.Txn) (err error) {
				id, err = first.CreateHeld(ctx, x, "work", json.RawMessage("1"))
				return err
			})
			return id
		}
		released, kept := hold(), hold()
		p.start(2)
		// Wait longer than ClaimDuration, to check that the claims are extended.
		select {
		case r := <-p.runs:
			t.Fatalf("process %d ran job %d, which is held", r.process, r.id)
		case <-time.After(time.Second):
		}
		first.Release(t.Context(), released)
		if got := <-p.runs; got.id != released {
			t.Errorf("job %d was run, want %d", got.id, released)
		}
		first.Close()
		got := <-p.runs
		if got.id == released { // it runs again if its process died before deleting it
			got = <-p.runs
		}
		if got.id != kept || got.process != 2 {
			t.Errorf("process %d ran job %d, want 2 and %d", got.process, got.id, kept)
		}
	})
}

// A client can keep the record of a job locked in each of its states. The other jobs must start and keep their claims.
func TestAnOpenTransactionDelaysNoOtherJob(t *testing.T) {
	for _, state := range []string{"uncommitted", "held", "running", "ready"} {
		t.Run(state, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newProcesses(t)
				p.result = func(ctx context.Context, _ run, _ *jobs.Job) error { return hlc.Sleep(ctx, time.Hour) }
				r, db := p.start(1)
				open := db.Begin(txn.Options{})
				defer func() { _ = open.Rollback(t.Context()) }()
				var id int64
				create := func(ctx context.Context, x *txn.Txn) (err error) {
					if state == "held" || state == "uncommitted" {
						id, err = r.CreateHeld(ctx, x, "work", nil)
					} else {
						id, err = r.Create(ctx, x, "work", nil)
					}
					return err
				}
				var err error
				p.unfit[1].Store(state == "ready")
				if state == "uncommitted" {
					err = create(t.Context(), open)
				} else {
					if p.create(db, create); state == "running" {
						<-p.runs
					}
					err = jobs.Delete(t.Context(), open, id)
				}
				if err := errors.Join(err, open.Flush(t.Context())); err != nil {
					t.Fatal(err)
				}
				p.unfit[1].Store(false)
				state = "ready"
				p.create(db, create)
				time.Sleep(5 * time.Second) // In virtual time, many claims fall due.
				if len(p.runs) != 1 || (<-p.runs).id != id {
					t.Error("the other job has not run exactly once")
				}
			})
		})
	}
}

func TestAHeldJobOutlastsALongTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		r, db := p.start(1)
		p.start(2)
		p.create(db, func(ctx context.Context, x *txn.Txn) error {
			_, err := r.CreateHeld(ctx, x, "work", nil)
			time.Sleep(1010 * time.Millisecond) // The claim has expired, and the next extension is far off.
			return err
		})
		time.Sleep(5 * time.Second)
		if len(p.runs) > 0 {
			t.Errorf("process %d has run the job while its holder is alive", (<-p.runs).process)
		}
	})
}

func TestAFinishedHeldJobNeverRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		r, db := p.start(1)
		var id, next int64
		p.create(db, func(ctx context.Context, x *txn.Txn) (err error) {
			id, err = r.CreateHeld(ctx, x, "work", nil)
			return err
		})
		p.create(db, func(ctx context.Context, x *txn.Txn) error { return r.Finish(ctx, x, id) })
		r.Release(t.Context(), id)
		p.create(db, func(ctx context.Context, x *txn.Txn) (err error) {
			next, err = r.Create(ctx, x, "work", nil)
			return err
		})
		r.Wake()
		if got := <-p.runs; got.id != next {
			t.Errorf("job %d was run, want %d", got.id, next)
		}
	})
}

// submit creates a job and returns its ID.
func (p *processes) submit(r *jobs.Registry, db *txn.DB) (id int64) {
	p.create(db, func(ctx context.Context, x *txn.Txn) (err error) {
		id, err = r.Create(ctx, x, "work", nil)
		return err
	})
	r.Wake()
	return id
}

// awaitError waits until the only job has an error that contains a text, or has none if the text is empty.
func (p *processes) awaitError(r *jobs.Registry, text string) {
	p.t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		all, err := r.List(p.t.Context())
		if len(all) == 1 && strings.Contains(all[0].Error, text) && (text != "" || all[0].Error == "") {
			return
		}
		if err != nil || time.Now().After(deadline) {
			p.t.Fatalf("no job has failed with %q: %+v, %v", text, all, err)
		}
	}
}

func TestAPanicFailsTheJobAndReleasesItsMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		p.result = func(ctx context.Context, _ run, _ *jobs.Job) error {
			panic(fmt.Sprint("charged: ", jobs.Memory(ctx).Grow(100)))
		}
		r, db := p.start(1)
		memory := limit.NewMemory(0, nil)
		r.SetAccounts(func() *limit.Memory { return memory })
		p.submit(r, db)
		p.awaitError(r, "charged: <nil>")
		r.Close()
		if memory.Used() != 0 {
			t.Errorf("%d bytes are still charged", memory.Used())
		}
	})
}

func TestAJobStopsWhenItsClaimIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stopped := newProcesses(t), make(chan struct{}, 100)
		p.result = func(ctx context.Context, _ run, _ *jobs.Job) error {
			<-ctx.Done()
			stopped <- struct{}{}
			return ctx.Err()
		}
		r, db := p.start(1)
		id := p.submit(r, db)
		<-p.runs
		p.create(db, func(ctx context.Context, x *txn.Txn) error { return jobs.Delete(ctx, x, id) })
		<-stopped

		p.submit(r, db)
		<-p.runs
		p.dead[1].Store(true)
		<-stopped
	})
}

func TestAJobLeavesAnUnfitNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		p.result = func(context.Context, run, *jobs.Job) error {
			<-t.Context().Done() // A write to a stalled disk ignores its context too.
			return nil
		}
		r, db := p.start(1)
		running := p.submit(r, db)
		<-p.runs
		p.unfit[1].Store(true)
		want := map[int64]bool{running: true, p.submit(r, db): true}
		p.start(2)
		for len(want) > 0 {
			got := <-p.runs
			if got.process != 2 {
				t.Fatalf("the unfit node has begun job %d", got.id)
			}
			delete(want, got.id)
		}
	})
}

func TestAJobWithoutProgressEndsAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		p.deadline = 10 * time.Millisecond
		p.result = func(ctx context.Context, _ run, _ *jobs.Job) error {
			<-ctx.Done()
			return ctx.Err()
		}
		r, db := p.start(1)
		p.submit(r, db)
		p.awaitError(r, "no progress")
	})
}

func TestAJobWhoseNodesKeepDyingIsPostponed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcesses(t)
		// All but the last process lose the store as soon as they run the job, and so never end their attempts.
		p.result = func(ctx context.Context, r run, _ *jobs.Job) error {
			p.dead[r.process].Store(r.process < 4)
			<-ctx.Done()
			return ctx.Err()
		}
		r, db := p.start(1)
		p.submit(r, db)
		for process := kvpb.NodeID(2); process <= 4; process++ {
			<-p.runs
			r, _ = p.start(process)
		}
		p.awaitError(r, "the last 3 attempts")

		// A process that was only cut off shows that the job is not the cause.
		p.dead[1].Store(false)
		p.awaitError(r, "")
	})
}
