package transaction

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/outcome"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// TransactionID implements types.TransactionFunctions.
func (tx *Transaction) TransactionID(ctx context.Context) (_ uint64, err error) {
	tx.Open()
	if tx.xid == 0 {
		tx.xid, err = tx.Catalog.Number(ctx, tx.Cluster.xids)
		tx.Activity.XID.Store(uint32(tx.xid))
		tx.HighestXID = max(tx.HighestXID, tx.xid)
	}
	return tx.xid, err
}

// skipOwnIDs makes this node's next numbers exceed those that the session has had on any node. That can take a round
// trip, so only a statement that shows a number does it.
func (tx *Transaction) skipOwnIDs(ctx context.Context) (err error) {
	if tx.xid == 0 && tx.HighestXID != 0 {
		_, err = tx.Cluster.xids.SkipTo(ctx, tx.HighestXID+1)
	}
	return err
}

// RecentTransactionID implements types.TransactionFunctions.
func (tx *Transaction) RecentTransactionID(ctx context.Context) (_ uint64, err error) {
	tx.recentXID = cmp.Or(tx.recentXID, tx.xid)
	if tx.recentXID == 0 {
		if err := tx.skipOwnIDs(ctx); err != nil {
			return 0, err
		}
		tx.recentXID, err = tx.Cluster.xids.Next(ctx)
		tx.Cluster.xids.End(tx.recentXID, hlc.Timestamp{})
	}
	return tx.recentXID, err
}

// ShownTransactionID implements types.TransactionFunctions.
func (tx *Transaction) ShownTransactionID(ctx context.Context, assign bool) (uint64, error) {
	if tx.xid == 0 && !assign {
		return 0, nil
	}
	if err := tx.BeforeTie(); err != nil {
		return 0, err
	}
	if err := tx.skipOwnIDs(ctx); err != nil {
		return 0, err
	}
	id, err := tx.TransactionID(ctx)
	if err != nil || id == tx.orderedXID {
		return id, err
	}
	if err := tx.Cluster.orderTransactionID(ctx, id); err != nil {
		return 0, err
	}
	tx.trackedXID = id
	if err := tx.Cluster.outcomes.Begin(ctx, id); err != nil {
		return 0, err
	}
	tx.orderedXID = id
	return id, nil
}

// TransactionStatus implements types.TransactionFunctions.
func (tx *Transaction) TransactionStatus(ctx context.Context, id uint64) (_ string, known bool, _ error) {
	switch {
	case uint32(id) <= catalog.FrozenTransactionID:
		return string(outcome.Committed), uint32(id) != 0, nil
	case id == tx.xid:
		return string(outcome.InProgress), true, nil
	}
	status, err := tx.Cluster.outcomes.Status(ctx, id)
	if err != nil || status != outcome.Unknown {
		return string(status), true, err
	}
	ceiling, err := tx.Cluster.xids.Ceiling(ctx)
	if err == nil && id >= ceiling {
		err = pgerror.Newf(pgerror.InvalidParameterValue, "transaction ID %d is in the future", id)
	}
	return "", false, err
}

// IsTracked reports whether the transaction must record its outcome in order to commit.
func (tx *Transaction) IsTracked() bool { return tx.xid != 0 && tx.xid == tx.trackedXID }

// RecordCommit makes the commit of t count as that of the SQL transaction.
func (tx *Transaction) RecordCommit(ctx context.Context, t *txn.Txn) error {
	if !tx.IsTracked() {
		return nil
	}
	return outcome.Record(ctx, t, tx.xid, outcome.Committed)
}

// RecordPreparedCommit is RecordCommit before PREPARE TRANSACTION. A read-only transaction cannot carry the record, so
// its outcome remains unknown.
func (tx *Transaction) RecordPreparedCommit(ctx context.Context) error {
	if !tx.IsTracked() || !tx.KV.Options().ReadOnly {
		return tx.RecordCommit(ctx, tx.KV)
	}
	record := func(ctx context.Context, t *txn.Txn) error { return outcome.Record(ctx, t, tx.xid, outcome.Unknown) }
	return tx.Cluster.DB.Run(ctx, txn.Options{Name: "transaction outcome"}, record)
}

// UnknownOutcomeDelay is how long a transaction counts as running after its commit has had an unknown outcome. It
// exceeds the time for which a catalog lease lets the commit take effect.
const UnknownOutcomeDelay = time.Minute

// currentSnapshot is the snapshot of transaction IDs for a read timestamp. catalog/transaction_log.go describes it.
type currentSnapshot struct {
	types.Snapshot
	at hlc.Timestamp
}

// EndTransactionID releases the transaction's number, if it has one. It counts as running until the delay has passed.
func (tx *Transaction) EndTransactionID(delay time.Duration) {
	if tx.xid != 0 {
		tx.EndTransactionIDAt(tx.Cluster.Clock.Now().Add(delay))
	}
}

// EndTransactionIDAt is EndTransactionID for a transaction that has committed at a timestamp. The snapshots that follow
// are above that, but may be below this node's clock.
func (tx *Transaction) EndTransactionIDAt(at hlc.Timestamp) {
	if tx.IsTracked() {
		tx.Cluster.outcomes.End(tx.xid)
	}
	if tx.xid != 0 {
		tx.Cluster.xids.End(tx.xid, at)
		tx.xid = 0
	}
}

// CurrentSnapshot implements types.TransactionFunctions.
func (tx *Transaction) CurrentSnapshot(ctx context.Context) (*types.Snapshot, error) {
	tx.Open()
	if tx.KV.CanTakeSnapshot() { // Otherwise the statement has read rows, which the result must describe.
		if err := tx.KV.RemoveUncertainty(ctx); err != nil {
			return nil, err
		}
	}
	tx.KV.PinSnapshot()
	view, _ := tx.ReadView()
	at := tx.KV.TimestampOf(view)
	if tx.snapshot != nil && tx.snapshot.at == at {
		return &tx.snapshot.Snapshot, nil
	}
	ceiling, err := tx.Cluster.xids.Ceiling(ctx)
	if err != nil {
		return nil, err
	}
	running, err := tx.Cluster.runningTransactions(ctx, &peer.Floor{ID: ceiling, At: at})
	if err != nil {
		return nil, err
	}
	slices.Sort(running)
	snapshot := types.Snapshot{Minimum: slices.Min(append(running, ceiling)), Maximum: ceiling}
	snapshot.Running = slices.DeleteFunc(slices.Compact(running), func(id uint64) bool { return id == tx.xid })
	tx.snapshot = &currentSnapshot{snapshot, at}
	return &snapshot, nil
}
