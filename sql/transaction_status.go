package sql

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/outcome"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// TransactionStatus implements types.SessionFunctions.
func (s *sessionFunctions) TransactionStatus(ctx context.Context, id uint64) (_ string, known bool, _ error) {
	switch {
	case uint32(id) <= catalog.FrozenTransactionID:
		return string(outcome.Committed), uint32(id) != 0, nil
	case id == s.tx.xid:
		return string(outcome.InProgress), true, nil
	}
	status, err := s.server.outcomes.Status(ctx, id)
	if err != nil || status != outcome.Unknown {
		return string(status), true, err
	}
	ceiling, err := s.server.xids.Ceiling(ctx)
	if err == nil && id >= ceiling {
		err = pgerror.Newf(pgerror.InvalidParameterValue, "transaction ID %d is in the future", id)
	}
	return "", false, err
}

// isTracked reports whether the transaction must record its outcome in order to commit.
func (tx *transaction) isTracked() bool { return tx.xid != 0 && tx.xid == tx.trackedXID }

// recordCommit makes the commit of t count as that of the SQL transaction.
func (tx *transaction) recordCommit(ctx context.Context, t *txn.Txn) error {
	if !tx.isTracked() {
		return nil
	}
	return outcome.Record(ctx, t, tx.xid, outcome.Committed)
}

// recordPreparedCommit is recordCommit before PREPARE TRANSACTION. A read-only transaction cannot carry the record, so
// its outcome remains unknown.
func (s *Session) recordPreparedCommit(ctx context.Context) error {
	if !s.tx.isTracked() || !s.tx.kv.Options().ReadOnly {
		return s.tx.recordCommit(ctx, s.tx.kv)
	}
	record := func(ctx context.Context, t *txn.Txn) error { return outcome.Record(ctx, t, s.tx.xid, outcome.Unknown) }
	return s.server.config.DB.Run(ctx, txn.Options{Name: "transaction outcome"}, record)
}

// isOpenOn is outcome.Config.IsOpenOn.
func (s *Server) isOpenOn(ctx context.Context, gateway kvpb.NodeID, id uint64) (bool, error) {
	hasLeft := func(n feature.NodeStatus) bool { return n.ID == gateway && n.Membership == "decommissioned" }
	if s.config.Topology != nil && slices.ContainsFunc(s.config.Topology.Nodes(), hasLeft) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	a, err := s.peers.Ask(ctx, gateway, &peer.Request{IsOpen: id})
	return err == nil && a.Found, err
}

// isPrepared is outcome.Config.IsPrepared.
func (s *Server) isPrepared(ctx context.Context, id uint64) (bool, error) {
	entries, err := s.preparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix))
	return slices.ContainsFunc(entries, func(e *preparedEntry) bool { return e.XID == id }), err
}
