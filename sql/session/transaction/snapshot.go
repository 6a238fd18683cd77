package transaction

import (
	"context"
	"math"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/types"
)

// TakeCertainSnapshot gives the transaction a snapshot without an uncertainty interval, which costs a round trip to the
// other nodes (see txn.Txn.RemoveUncertainty). It does nothing if the snapshot can no longer be changed because an
// earlier statement has used it. The errors are those of that method.
func (tx *Transaction) TakeCertainSnapshot(ctx context.Context) error {
	if tx.Rechecks() && !tx.InRoutine() && !tx.KV.CanTakeSnapshot() {
		tx.KV.Step() // Only planning has used the statement's snapshot.
	}
	if !tx.KV.CanTakeSnapshot() {
		return nil
	}
	return tx.KV.RemoveUncertainty(ctx)
}

// awaitSerializableWriters waits until the open serializable transactions of the database that may write have ended, or
// the statement's context has. A later read would push their writes, which can make them fail.
func (tx *Transaction) awaitSerializableWriters() {
	defer tx.Activity.AwaitedWriters.Store(nil)
	var first []catalog.Activity
	// The caller notices the end of the context.
	_, _ = monitor.Poll(tx.Types.Ctx, math.MaxInt64, func() (bool, error) {
		sessions := tx.Cluster.Peers.AskAll(tx.Types.Ctx, &peer.Request{Sessions: true}).Sessions
		if first == nil {
			first = sessions
		}
		open := map[string]bool{}
		for _, a := range sessions {
			open[a.Transaction] = a.SerializableWriter && a.Database == tx.Request.Database
		}
		var awaited []int32
		for _, a := range first {
			if open[a.Transaction] {
				awaited = append(awaited, a.PID)
			}
		}
		tx.Activity.AwaitedWriters.Store(&awaited)
		return len(awaited) == 0, nil
	})
}

// waitForSafeSnapshot returns the timestamp for a SERIALIZABLE READ ONLY DEFERRABLE transaction. It lies one maximum
// clock offset after the end of the open writers, so it covers every earlier commit and has no uncertainty interval.
// The function waits until that time has passed, after which reads at it cannot fail and do not push new writers.
func (tx *Transaction) waitForSafeSnapshot() hlc.Timestamp {
	tx.awaitSerializableWriters()
	clock := tx.Cluster.Clock
	at := clock.Now().Add(clock.MaxOffset())
	for {
		left := time.Duration(at.WallTime - clock.Now().WallTime)
		if left < 0 {
			return at
		}
		if hlc.Sleep(tx.Types.Ctx, left+time.Millisecond) != nil {
			return at // The statement will fail because its context has ended.
		}
	}
}

// PastTimestamp converts the value of an operand, and checks that it is not in the future. It returns error 22004 for
// NULL, and 22023 for a time in the future or before 1970.
func (tx *Transaction) PastTimestamp(
	ctx context.Context, kind *types.T, value types.Datum,
) (at hlc.Timestamp, err error) {
	if value.Null {
		return at, pgerror.New(pgerror.NullValueNotAllowed, "AS OF SYSTEM TIME must not be NULL")
	}
	if at, err = asof.Of(tx.Types, kind, value); err != nil {
		return at, err
	}
	clock := tx.Cluster.Clock
	if clock.Now().Less(at) { // It may be a commit time from a node whose clock is ahead.
		if err := tx.Cluster.DB.PassBarrier(ctx); err != nil {
			return at, err
		}
	}
	switch {
	case clock.Now().Less(at):
		return at, pgerror.New(pgerror.InvalidParameterValue, "AS OF SYSTEM TIME is in the future")
	case at.WallTime <= 0:
		return at, pgerror.New(pgerror.InvalidParameterValue, "AS OF SYSTEM TIME must be after 1970-01-01 00:00:00+00")
	}
	return at, nil
}

const (
	// slowStatement is the duration of a statement, without its lock waits, from which a replay may reserve tables.
	slowStatement = time.Second
	// closedAge is the age at which ranges have closed a transaction's timestamp, so that it cannot commit there.
	closedAge = 3 * time.Second
)

// ValidateIfSlow is called at the end of a client's statement, before its result is complete. If a serializable block
// will have to validate its reads at the commit, it does so now, while the statement can still be retried. It returns a
// retryable error if the reads are no longer valid.
func (tx *Transaction) ValidateIfSlow(ctx context.Context) error {
	if tx.State != InBlock || tx.KV == nil || tx.NamedLevel || tx.KV.Options().Isolation != kvpb.Serializable {
		return nil
	}
	worked := time.Duration(tx.Activity.Now()-tx.Types.StatementTime)*time.Microsecond - tx.Activity.Waits.Total()
	tx.Slow = tx.Slow || worked >= slowStatement
	if worked >= closedAge && tx.KV.HasWrites() {
		tx.AllowBackdatingOfReport()
		return tx.KV.MoveToPresent(ctx)
	}
	return nil
}
