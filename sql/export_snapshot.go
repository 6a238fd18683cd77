package sql

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
)

// A snapshot is a timestamp, so any node can read at it. The identifier of an exported snapshot nevertheless names only
// the exporting session, and the importing session asks that session's node for the timestamp. As in PostgreSQL, an
// identifier therefore stops working when the exporting transaction ends, and a client cannot forge one to read at a
// time of its choice.

// snapshotIDFormat prints the process ID of the exporting session, a random number and a serial number.
const snapshotIDFormat = "%08X-%08X-%d"

// ExportSnapshot implements types.SessionFunctions.
func (s *sessionFunctions) ExportSnapshot(ctx context.Context) (string, error) {
	if len(s.tx.savepoints) > 0 {
		return "", pgerror.New(pgerror.ActiveSQLTransaction, "cannot export a snapshot from a subtransaction")
	}
	s.ensureTxn()
	if err := s.tx.takeCertainSnapshot(ctx); err != nil {
		return "", err
	}
	s.tx.kv.PinSnapshot()
	snapshot := peer.ExportedSnapshot{
		Timestamp:    s.tx.kv.TimestampOf(nil),
		Database:     s.request.Database,
		Serializable: isolationLevel(s.tx.isolation) == kvpb.Serializable,
		ReadOnly:     s.tx.readOnly,
		Historical:   !s.tx.asOf.IsEmpty(),
		ExpiryTime:   s.types.ExpiryTime,
	}
	return s.activity.exportSnapshot(s.pid, snapshot)
}

// maxExportedSnapshots limits the memory for a transaction's exported snapshots.
const maxExportedSnapshots = 1000

// exportedSnapshot returns a snapshot that a session of this node has exported, or nil if its transaction has ended.
func (s *Server) exportedSnapshot(pid int32, id string) *peer.ExportedSnapshot {
	session := s.session(pid)
	if session == nil {
		return nil
	}
	return session.activity.exportedSnapshot(id)
}

// importSnapshot runs SET TRANSACTION SNAPSHOT.
func (s *Session) importSnapshot(ctx context.Context, id string) error {
	if s.tx.state != inBlock && !s.tx.multiStatement {
		s.notice("WARNING",
			pgerror.New(pgerror.NoActiveSQLTransaction, "SET TRANSACTION can only be used in transaction blocks"))
	}
	level := isolationLevel(s.tx.isolation)
	switch {
	case s.tx.kv != nil || !s.tx.asOf.IsEmpty():
		return pgerror.New(pgerror.ActiveSQLTransaction, "SET TRANSACTION SNAPSHOT must be called before any query")
	case level == kvpb.ReadCommitted:
		return pgerror.New(pgerror.FeatureNotSupported,
			"a snapshot-importing transaction must have isolation level SERIALIZABLE or REPEATABLE READ")
	}
	snapshot, err := s.server.findSnapshot(ctx, id)
	if err != nil {
		return err
	}
	refusal := ""
	switch serializable := level == kvpb.Serializable; {
	case serializable && !snapshot.Serializable:
		refusal = "a serializable transaction cannot import a snapshot from a non-serializable transaction"
	case serializable && snapshot.ReadOnly && !s.tx.readOnly:
		refusal = "a non-read-only serializable transaction cannot import a snapshot from a read-only transaction"
	case snapshot.Database != s.request.Database:
		refusal = "cannot import a snapshot from a different database"
	case serializable && s.tx.readOnly && s.tx.deferrable:
		refusal = "a snapshot-importing transaction must not be READ ONLY DEFERRABLE"
	}
	if refusal != "" {
		return pgerror.New(pgerror.FeatureNotSupported, refusal)
	}
	if err := s.server.config.Clock.Update(snapshot.Timestamp); err != nil {
		return err
	}
	if snapshot.Historical {
		s.tx.asOf, s.tx.readOnly = snapshot.Timestamp, true
	} else {
		s.tx.imported = snapshot.Timestamp
	}
	// Count this as a statement of the transaction. Otherwise the next statement would count as the first, and retrying
	// it could restart the transaction with a different snapshot.
	s.tx.statements++
	s.ensureTxn()
	s.types.ExpiryTime = cmp.Or(snapshot.ExpiryTime, s.types.ExpiryTime)
	return s.openSchema(ctx)
}

// snapshotTimeout limits the request for an exported snapshot, without which a dump fails.
const snapshotTimeout = 10 * time.Second

// findSnapshot asks the node of the exporting session for a snapshot.
func (s *Server) findSnapshot(ctx context.Context, id string) (*peer.ExportedSnapshot, error) {
	invalid := pgerror.Newf(pgerror.InvalidParameterValue, "invalid snapshot identifier: \"%s\"", id)
	var pid int32
	var random, serial uint32
	if _, err := fmt.Sscanf(id, snapshotIDFormat, &pid, &random, &serial); err != nil {
		return nil, invalid
	}
	asking, cancel := context.WithTimeout(ctx, snapshotTimeout)
	defer cancel()
	answer, err := s.peers.Ask(asking, catalog.NodeOfProcess(pid), &peer.Request{Snapshot: id, PID: pid})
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
