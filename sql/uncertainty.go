package sql

import (
	"context"
	"math"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/monitor"
)

// A read-only transaction must not fail because of clock uncertainty. There are two ways to ensure that:
//
//   - The snapshot is taken behind the clock barrier (txn.Txn.RemoveUncertainty), which costs a round trip to the other
//     nodes.
//   - The statement runs optimistically while its output is buffered, so that the session can retry it transparently.
//     The retry takes the barrier.
//
// The second way usually costs nothing, so a statement uses it if it has a snapshot of its own and a small estimated
// result. If the result outgrows the connection's buffer after all, the statement is retried before any of it is sent.
//
// At READ COMMITTED, no statement may fail because of uncertainty, and only a whole transaction can be retried. So
// every other statement takes the barrier, unless it reads its snapshot only once, which can always be moved. A query
// with a single scan leaves the barrier to the executor, which finds out whether one request is enough.

// maxOptimisticRows is the largest estimated result for which a statement runs optimistically.
const maxOptimisticRows = 1000

// guardAgainstUncertainty ensures that clock uncertainty cannot fail the read-only statement in a portal that is about
// to start. If the statement can be retried and its result is expected to fit in the connection's buffer, it runs
// optimistically, and is retried if it meets an uncertain value. Otherwise guardAgainstUncertainty first removes the
// uncertainty, at the cost of a round trip to the other nodes.
func (tx *transaction) guardAgainstUncertainty(ctx context.Context, p *portal) error {
	c := p.prepared.cached
	p.optimistic = false
	if tx.rechecks() && p.cursor == nil && c.readsOnce {
		return nil
	}
	if tx.rechecks() && !(c.plan.ReadOnly && !c.plan.CallsRoutines && tx.autoCommits()) {
		// A custom plan may have another shape than the cached one.
		scansOnce := c.scansOnce && p.executable.Plan() == c.plan
		if scansOnce && p.env.OfClient && tx.kv.CanTakeSnapshot() && !tx.kv.HasNoUncertainty() {
			p.env.OwesBarrier = !tx.kv.RemoveUncertaintyIfAlone()
			return nil
		}
		return tx.takeCertainSnapshot(ctx)
	}
	if !c.plan.ReadOnly {
		// A statement that writes or locks rows normally keeps its uncertainty interval. There are two exceptions. In a
		// READ ONLY transaction it can write only temporary tables, so it is protected like a read. A locking query
		// that is fetched in parts cannot be retried once it has returned rows.
		if tx.readOnly || c.plan.Tag == plan.TagSelect && (p.cursor != nil || p.limited) {
			return tx.takeCertainSnapshot(ctx)
		}
		return nil
	}
	ownSnapshot := tx.autoCommits()
	if ownSnapshot && len(c.tables) == 0 && !c.plan.CallsRoutines {
		return nil
	}
	if ownSnapshot && c.plan.CallsVolatileRoutines && !tx.readOnly && !tx.retried && p.cursor == nil && !p.limited &&
		c.plan.Root.Estimated().Rows <= maxOptimisticRows {
		return nil // The functions probably write, so the query keeps its uncertainty interval like other writers.
	}
	retryable := ownSnapshot && p.cursor == nil && !p.limited && !c.plan.Volatile && tx.irreversible.Load() == 0
	if retryable && !tx.retried && !c.streams.Load() && c.plan.Root.Estimated().Rows <= maxOptimisticRows {
		p.optimistic = true
		return nil
	}
	return tx.takeCertainSnapshot(ctx)
}

// takeCertainSnapshot gives the transaction a snapshot without an uncertainty interval, which costs a round trip to the
// other nodes (see txn.Txn.RemoveUncertainty). It does nothing if the snapshot can no longer be changed because an
// earlier statement has used it.
func (tx *transaction) takeCertainSnapshot(ctx context.Context) error {
	if tx.rechecks() && !tx.inRoutine && !tx.kv.CanTakeSnapshot() {
		tx.kv.Step() // Only planning has used the statement's snapshot.
	}
	if !tx.kv.CanTakeSnapshot() {
		return nil
	}
	return tx.kv.RemoveUncertainty(ctx)
}

// removeUncertaintyIfNoWrites is called after a statement that could have written, such as an UPDATE. If it was the
// first statement of a longer transaction and affected no rows, the transaction may turn out to be read-only, and must
// then not fail because of clock uncertainty. The uncertainty is therefore removed now, while this statement can still
// be retried.
func (tx *transaction) removeUncertaintyIfNoWrites(ctx context.Context, p *portal) error {
	if p.affected > 0 || p.sent > 0 || tx.statements > 1 || tx.autoCommits() || len(tx.savepoints) > 0 ||
		tx.kv.Options().Isolation == kvpb.ReadCommitted || tx.kv.HasWrites() {
		return nil
	}
	return tx.kv.RemoveUncertainty(ctx)
}

// releaseOutput is called before rows of an unfinished statement are sent to the client, after which the statement
// cannot be retried. If a clock uncertainty error could still fail the statement, it returns a retryable error instead.
// The retry then removes the uncertainty before it starts (see guardAgainstUncertainty). The same applies to an INSERT
// that has deferred its checks.
func (tx *transaction) releaseOutput(p *portal) error {
	if p.query != nil && p.query.HasDeferredChecks() {
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
	}
	if p.optimistic = p.optimistic && !tx.kv.HasNoUncertainty() && !tx.kv.RemoveUncertaintyIfAlone(); !p.optimistic {
		return nil
	}
	p.prepared.cached.streams.Store(true)
	return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
}

// Release must be called before Client.Rows sends buffered rows to the client. If it returns an error, the rows must
// stay in the buffer, and Client.Rows must return the error.
func (r *Rows) Release() error {
	if r.tx == nil {
		return nil
	}
	return r.tx.releaseOutput(r.portal)
}

// awaitSerializableWriters waits until the open serializable transactions of the database that may write have ended, or
// the statement's context has. A later read would push their writes, which can make them fail.
func (s *Session) awaitSerializableWriters() {
	defer s.activity.awaitedWriters.Store(nil)
	var first []catalog.Activity
	_, _ = monitor.Poll(s.types.Ctx, math.MaxInt64, func() (bool, error) { // The caller notices the end of the context.
		sessions := s.server.peers.AskAll(s.types.Ctx, &peer.Request{Sessions: true}).Sessions
		if first == nil {
			first = sessions
		}
		open := map[string]bool{}
		for _, a := range sessions {
			open[a.Transaction] = a.SerializableWriter && a.Database == s.request.Database
		}
		var awaited []int32
		for _, a := range first {
			if open[a.Transaction] {
				awaited = append(awaited, a.PID)
			}
		}
		s.activity.awaitedWriters.Store(&awaited)
		return len(awaited) == 0, nil
	})
}

// waitForSafeSnapshot returns the timestamp for a SERIALIZABLE READ ONLY DEFERRABLE transaction. It lies one maximum
// clock offset after the end of the open writers, so it covers every earlier commit and has no uncertainty interval.
// The function waits until that time has passed, after which reads at it cannot fail and do not push new writers.
func (s *Session) waitForSafeSnapshot() hlc.Timestamp {
	s.awaitSerializableWriters()
	clock := s.server.config.Clock
	at := clock.Now().Add(clock.MaxOffset())
	for {
		left := time.Duration(at.WallTime - clock.Now().WallTime)
		if left < 0 {
			return at
		}
		timer := time.NewTimer(left + time.Millisecond)
		select {
		case <-timer.C:
		case <-s.types.Ctx.Done():
			timer.Stop()
			return at // The statement will fail because its context has ended.
		}
	}
}
