package transaction

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
)

// ExportSnapshot implements types.TransactionFunctions.
func (tx *Transaction) ExportSnapshot(ctx context.Context) (string, error) {
	if tx.HasSavepoints {
		return "", pgerror.New(pgerror.ActiveSQLTransaction, "cannot export a snapshot from a subtransaction")
	}
	tx.Open()
	if err := tx.TakeCertainSnapshot(ctx); err != nil {
		return "", err
	}
	tx.KV.PinSnapshot()
	snapshot := peer.ExportedSnapshot{
		Timestamp:    tx.KV.TimestampOf(nil),
		Database:     tx.Request.Database,
		Serializable: IsolationLevel(tx.Isolation) == kvpb.Serializable,
		ReadOnly:     tx.ReadOnly,
		Historical:   !tx.AsOf.IsEmpty(),
		ExpiryTime:   tx.Types.ExpiryTime,
	}
	return tx.Activity.ExportSnapshot(snapshot)
}

// ImportSnapshot runs SET TRANSACTION SNAPSHOT. It returns error 25001 after a query, 22023 for an unknown identifier,
// and 0A000 if the modes or the databases do not match.
func (tx *Transaction) ImportSnapshot(ctx context.Context, id string) error {
	if tx.State != InBlock && !tx.MultiStatement {
		tx.Notices.Send("WARNING",
			pgerror.New(pgerror.NoActiveSQLTransaction, "SET TRANSACTION can only be used in transaction blocks"))
	}
	level := IsolationLevel(tx.Isolation)
	switch {
	case tx.KV != nil || !tx.AsOf.IsEmpty():
		return pgerror.New(pgerror.ActiveSQLTransaction, "SET TRANSACTION SNAPSHOT must be called before any query")
	case level == kvpb.ReadCommitted:
		return pgerror.New(pgerror.FeatureNotSupported,
			"a snapshot-importing transaction must have isolation level SERIALIZABLE or REPEATABLE READ")
	}
	snapshot, err := tx.Cluster.findSnapshot(ctx, id)
	if err != nil {
		return err
	}
	refusal := ""
	switch serializable := level == kvpb.Serializable; {
	case serializable && !snapshot.Serializable:
		refusal = "a serializable transaction cannot import a snapshot from a non-serializable transaction"
	case serializable && snapshot.ReadOnly && !tx.ReadOnly:
		refusal = "a non-read-only serializable transaction cannot import a snapshot from a read-only transaction"
	case snapshot.Database != tx.Request.Database:
		refusal = "cannot import a snapshot from a different database"
	case serializable && tx.ReadOnly && tx.Deferrable:
		refusal = "a snapshot-importing transaction must not be READ ONLY DEFERRABLE"
	}
	if refusal != "" {
		return pgerror.New(pgerror.FeatureNotSupported, refusal)
	}
	if err := tx.Cluster.Clock.Update(snapshot.Timestamp); err != nil {
		return err
	}
	if snapshot.Historical {
		tx.ReadHistory(snapshot.Timestamp)
	} else {
		tx.imported = snapshot.Timestamp
	}
	// Count this as a statement of the transaction. Otherwise the next statement would count as the first, and retrying
	// it could restart the transaction with a different snapshot.
	tx.Statements++
	tx.Open()
	tx.Types.ExpiryTime = cmp.Or(snapshot.ExpiryTime, tx.Types.ExpiryTime)
	return tx.OpenSchema(ctx)
}

// snapshotTimeout limits the request for an exported snapshot, without which a dump fails.
const snapshotTimeout = 10 * time.Second

// findSnapshot asks the node of the exporting session for a snapshot.
func (cl *Cluster) findSnapshot(ctx context.Context, id string) (*peer.ExportedSnapshot, error) {
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid snapshot identifier: \"%s\"", id)
	var pid int32
	var random, serial uint32
	if _, err := fmt.Sscanf(id, activity.SnapshotIDFormat, &pid, &random, &serial); err != nil {
		return nil, invalid
	}
	asking, cancel := context.WithTimeout(ctx, snapshotTimeout)
	defer cancel()
	answer, err := cl.Peers.Ask(asking, catalog.NodeOfProcess(pid), &peer.Request{Snapshot: id, PID: pid})
	if err == nil && answer.Delegate != 0 {
		answer, err = cl.Peers.Ask(asking, answer.Delegate, &peer.Request{Snapshot: id, PID: pid})
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return nil, invalid.WithDetail("Node %d, which the identifier names, did not answer.",
			catalog.NodeOfProcess(pid))
	case answer.Snapshot == nil:
		return nil, invalid
	}
	return answer.Snapshot, nil
}
