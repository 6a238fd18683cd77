package subscription

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

const (
	// reportInterval is how often a worker stores its status and looks whether it has been superseded.
	reportInterval = 500 * time.Millisecond
	// The pause after a failure doubles from minPause to maxPause, until the worker makes progress.
	minPause = 250 * time.Millisecond
	maxPause = 30 * time.Second
)

var (
	// errSuperseded means that a statement has changed the subscription, or that another worker has taken over.
	errSuperseded = errors.New("the subscription has changed")
	// errEnded means that the subscription has been dropped or disabled.
	errEnded = errors.New("the subscription no longer has this job")
)

// worker runs one revision of a subscription. It keeps trying until it is superseded.
type worker struct {
	*Service
	name       string // as in Control.Worker
	definition *catalog.Subscription
	logger     *slog.Logger
	// memory is charged for the messages that have been received but not yet applied.
	memory budget.Pool

	mu     sync.Mutex // guards the fields below
	status Status
	pause  time.Duration // the next pause after a failure
}

// runJob starts one worker after another until the subscription no longer needs the job.
func (s *Service) runJob(ctx context.Context, job *jobs.Job) error {
	var id catalog.ID
	if err := json.Unmarshal(job.Payload, &id); err != nil {
		return errors.Join(jobs.ErrGivenUp, err)
	}
	s.config.Announce(ctx)
	for ctx.Err() == nil {
		// This fails if another node has taken over the job, whose worker must not be superseded in turn.
		if err := job.Save(ctx, nil); err != nil {
			return err
		}
		w, err := s.takeOver(ctx, id, job.ID)
		switch {
		case errors.Is(err, errEnded):
			return nil
		case errors.Is(err, errSuperseded):
			err = hlc.Sleep(ctx, minPause)
		case err == nil:
			w.run(ctx)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// find returns a subscription and the name of its database, or errSuperseded if x does not see it.
func find(ctx context.Context, x *catalog.Transaction, id catalog.ID) (*catalog.Subscription, string, error) {
	databases, err := x.Databases(ctx)
	if err != nil {
		return nil, "", err
	}
	for _, database := range databases {
		for i := range database.Subscriptions {
			if d := &database.Subscriptions[i]; d.OID == id {
				return d, database.Name, nil
			}
		}
	}
	return nil, "", errSuperseded
}

// takeOver returns a new worker and supersedes all others. It returns errSuperseded if it is too early for that.
func (s *Service) takeOver(ctx context.Context, id catalog.ID, job int64) (*worker, error) {
	w := &worker{Service: s, name: rand.Text(), pause: minPause, memory: jobs.Memory(ctx)}
	names := catalog.ClusterWide()
	err := s.config.Catalog.Run(ctx, jobKind, names, func(ctx context.Context, x *catalog.Transaction) error {
		return changeControl(ctx, x.Txn(), id, func(c *Control) (err error) {
			if c.Job != job {
				return errEnded
			}
			if w.definition, _, err = find(ctx, x, id); err != nil {
				return err
			}
			if w.definition.Revision != c.Revision || s.now().Before(c.SuspendedUntil) {
				return errSuperseded
			}
			c.Worker = w.name
			w.status, err = get[Status](ctx, x.Txn(), key(statusKind, id), kvpb.LockNone)
			w.status.forgetOvercomeError(c)
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	w.logger = s.config.Logger.With("subscription", w.definition.Name)
	w.status.PID, w.status.Streaming, w.status.Copied = 0, false, nil
	if w.status.Current.IsZero() {
		w.status.Current = s.now()
	}
	return w, nil
}

// run replicates until the worker is superseded or the context ends.
func (w *worker) run(ctx context.Context) {
	var reporting sync.WaitGroup
	defer reporting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reporting.Go(func() {
		// Other errors mean that the cluster is unavailable, which the worker finds out for itself.
		for !errors.Is(w.report(ctx), errSuperseded) && hlc.Sleep(ctx, reportInterval) == nil {
		}
		cancel()
	})
	for {
		copying := false
		err := w.config.Jobs.Guard(func() (err error) {
			copying, err = w.replicate(ctx)
			return err
		})
		// A session reports errSuperseded like any other error, so look at the control record.
		if ctx.Err() != nil || errors.Is(w.report(ctx), errSuperseded) {
			return
		}
		pause := w.recordFailure(err, copying)
		if w.definition.DisableOnError && !isTemporary(err) {
			if err := w.disable(ctx); err != nil && ctx.Err() == nil {
				w.logger.Warn("failed to disable subscription", "error", err)
			}
		}
		if hlc.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// replicate copies the tables that need it, and then applies changes until an error occurs.
func (w *worker) replicate(ctx context.Context) (copying bool, err error) {
	defer w.update(func(s *Status) { s.PID, s.Streaming, s.Copied = 0, false, nil })
	session, err := w.connect(ctx)
	if err != nil {
		return false, err
	}
	defer session.Close()
	w.update(func(s *Status) { s.PID = session.ProcessID() })
	if err := w.copyTables(ctx); err != nil {
		return true, err
	}
	return false, w.stream(ctx, session)
}

// connect looks up the subscription again, because its database or its owner may have been renamed.
func (w *worker) connect(ctx context.Context) (Session, error) {
	var d *catalog.Subscription
	var database string
	err := w.config.Catalog.Run(ctx, jobKind, catalog.ClusterWide(),
		func(ctx context.Context, x *catalog.Transaction) (err error) {
			d, database, err = find(ctx, x, w.definition.OID)
			return err
		})
	if err != nil {
		return nil, err
	}
	return w.config.Connect(ctx, database, d)
}

// readControl returns the control record, or errSuperseded if it no longer names the worker.
func (w *worker) readControl(ctx context.Context, t *txn.Txn, lock kvpb.LockStrength) (Control, error) {
	c, err := get[Control](ctx, t, key(controlKind, w.definition.OID), lock)
	if err == nil && c.Worker != w.name {
		err = errSuperseded
	}
	return c, err
}

func (w *worker) update(change func(*Status)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.status)
}

// progress is update after a success, which ends a series of failures.
func (w *worker) progress(change func(*Status)) {
	w.update(func(s *Status) {
		s.Error, w.pause = "", minPause
		change(s)
	})
}

// report stores the worker's status in a transaction of its own.
func (w *worker) report(ctx context.Context) error {
	return w.config.DB.Run(ctx, txn.Options{Name: jobKind}, w.storeStatus)
}

// storeStatus stores the worker's status in t. It returns errSuperseded if the worker has been superseded.
func (w *worker) storeStatus(ctx context.Context, t *txn.Txn) error {
	c, err := w.readControl(ctx, t, kvpb.LockNone)
	if err != nil {
		return err
	}
	var status Status
	w.update(func(s *Status) {
		status = *s
		status.Updated, status.Copied = w.now(), maps.Clone(s.Copied)
	})
	status.AsOf = &c.Applied
	return put(ctx, t, key(statusKind, w.definition.OID), &status)
}

// recordFailure logs and counts an error, and returns the pause before the next attempt.
func (w *worker) recordFailure(err error, copying bool) (pause time.Duration) {
	text := err.Error()
	if e, ok := errors.AsType[*pgerror.Error](err); ok {
		text = strings.TrimSpace(fmt.Sprintf("%s (SQLSTATE %s). %s", e.Message, e.Code, e.Hint))
		if e.Where != "" {
			text += " Context: " + strings.ReplaceAll(e.Where, "\n", "; ")
		}
	}
	w.Errors.Add(1)
	w.update(func(s *Status) {
		if s.Error == "" {
			w.config.Jobs.ReportRetry("subscription "+w.definition.Name, err)
		}
		s.Error = abbreviate(text)
		if copying {
			s.SyncErrors++
		} else {
			s.ApplyErrors++
		}
		pause, w.pause = w.pause, min(2*w.pause, maxPause)
	})
	w.logger.Warn("subscription failed and will be retried", "error", abbreviate(text), "pause", pause)
	return pause
}

// isTemporary reports whether an error is due to the network, the cluster or other transactions, and not to the data.
func isTemporary(err error) bool {
	e, ok := errors.AsType[*pgerror.Error](err)
	return !ok || e.Code == pgerror.ConnectionFailure || e.Code[:2] == "40" || e.Code[:2] == "57" || e.Code[:2] == "58"
}

// disable implements disable_on_error. The error is stored by the transaction that supersedes the worker, so that no
// report from before the failure can replace it.
func (w *worker) disable(ctx context.Context) error {
	session, err := w.connect(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	if err := session.Begin(hlc.Timestamp{}, true); err != nil {
		return err
	}
	err = session.Do(func(ctx context.Context, x *catalog.Transaction, _ *types.Context) error {
		return w.storeStatus(ctx, x.Txn())
	})
	if err != nil {
		return err
	}
	w.logger.Error("subscription is being disabled because of an error")
	disable := &Statement{Text: "ALTER SUBSCRIPTION " + quoteName(w.definition.Name) + " DISABLE"}
	if _, err := session.Exec(disable); err != nil {
		return err
	}
	return session.Commit()
}

// maxShownBytes limits the text of an error or a row in the stored state and the log.
const maxShownBytes = 2 << 10

func abbreviate(text string) string {
	if len(text) > maxShownBytes {
		text = text[:maxShownBytes] + "…"
	}
	return strings.ToValidUTF8(text, "")
}
