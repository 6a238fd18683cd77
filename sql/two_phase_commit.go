package sql

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/txn"
)

// PREPARE TRANSACTION stores an entry under the transaction's name, in a separate transaction, and then prepares the KV
// transaction (txn/prepare.go). The entry is only a pointer: the transaction's record decides whether it is prepared.
// A crash can therefore leave an entry for a transaction that has finished, and whoever finds one deletes it.

const (
	// maxPreparedNameBytes is PostgreSQL's limit for the name of a prepared transaction.
	maxPreparedNameBytes = 199
	// forgetTimeout limits the attempt to delete an entry, which is optional.
	forgetTimeout = time.Second
)

// preparedEntry is the value of a key under keys.PreparedPrefix.
type preparedEntry struct {
	catalog.PreparedTransaction
	Txn kvpb.TxnMeta `json:"txn"`
	// Audited counts the transaction's changes that are in the audit log.
	Audited int `json:"audited,omitempty"`

	stored []byte
	state  txn.PreparedState
}

func preparedKey(name string) []byte { return append(slices.Clip(keys.PreparedPrefix), name...) }

// runPrepareTransaction runs PREPARE TRANSACTION. As in PostgreSQL, it ends the transaction block even if it fails.
func (s *Session) runPrepareTransaction(ctx context.Context, name string) (string, error) {
	if s.tx.state == failedBlock {
		s.rollback()
		return "ROLLBACK", nil
	}
	if s.tx.state != inBlock {
		s.notice("WARNING", pgerror.New(pgerror.NoActiveSQLTransaction, "there is no transaction in progress"))
		if !s.tx.multiStatement {
			return "ROLLBACK", s.commit(ctx)
		}
	}
	err := s.openSchema(ctx)
	if err == nil {
		err = s.checkDeferred(ctx, true) // A deferred trigger can add or remove what checkPreparable refuses.
	}
	if err == nil {
		// A prepared transaction can hold up backups and replication slots for as long as it exists.
		err = cmp.Or(s.checkPreparable(name), s.requireAllowed(ctx, settings.AllowPrepare, "prepare a transaction"))
	}
	if err == nil {
		s.tx.catalog.Locker().EndReservations(0) // They would otherwise last as long as the prepared transaction.
		err = s.commitBy(ctx, func(ctx context.Context) error { return s.prepareKV(ctx, name) })
	}
	if err != nil {
		e := s.statementError(ctx, err)
		s.rollback()
		return "", e
	}
	return "PREPARE TRANSACTION", nil
}

// checkPreparable returns an error if the transaction has state that belongs to its session.
func (s *Session) checkPreparable(name string) error {
	refuse := func(what string) error {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot PREPARE a transaction that "+what)
	}
	for _, p := range s.portals.byName {
		if p.holdable() && !p.held {
			return refuse("has created a cursor WITH HOLD")
		}
	}
	switch {
	case len(name) > maxPreparedNameBytes:
		return pgerror.Newf(pgerror.InvalidParameterValue, "transaction identifier \"%s\" is too long", name)
	case s.tx.showedTemporary:
		return refuse("has operated on temporary objects")
	case s.activity.hasExported():
		return refuse("has exported snapshots")
	case s.notifications.mark() != notificationMark{}:
		return refuse("has executed LISTEN, UNLISTEN, or NOTIFY")
	case slices.ContainsFunc(s.advisory.recent, func(h advisoryHold) bool { return h.transaction }):
		return refuse("holds transaction-level advisory locks")
	}
	return s.tx.catalog.CheckPreparable()
}

// prepareKV stores the transaction's entry and prepares its KV transaction.
func (s *Session) prepareKV(ctx context.Context, name string) error {
	if err := s.checkPreparable(name); err != nil { // The actions of ON COMMIT have run since the first check.
		return err
	}
	xid, err := s.functions.TransactionID(ctx)
	if err != nil {
		return err
	}
	if err := s.recordPreparedCommit(ctx); err != nil {
		return err
	}
	owner, database, err := s.currentIDs(ctx)
	if err != nil {
		return err
	}
	entry := &preparedEntry{Txn: s.tx.kv.Anchor(preparedKey(name)), PreparedTransaction: catalog.PreparedTransaction{
		Name: name, XID: xid, Prepared: s.types.StatementTime, Owner: owner, Database: database,
	}, Audited: s.audit.changes}
	if err := s.server.storePrepared(ctx, entry); err != nil {
		return err
	}
	switch err = s.tx.catalog.Prepare(ctx); {
	case err == nil:
		s.audit.endTransaction("prepared", "xid", xid)
	case isAmbiguous(err):
		s.audit.endTransaction("unknown", "xid", xid)
	default:
		s.server.forgetPrepared(ctx, entry)
	}
	return err
}

// currentIDs returns the OIDs of the current user and the current database.
func (s *Session) currentIDs(ctx context.Context) (user, database catalog.ID, err error) {
	now, err := s.tx.catalog.PresentSchema(ctx)
	if err != nil {
		return 0, 0, err
	}
	role, err := now.RoleNamed(ctx, s.CurrentUser())
	if role != nil {
		user = role.ID
	}
	if d := now.CurrentDatabase(); d != nil {
		database = d.ID
	}
	return user, database, err
}

// finishPrepared runs COMMIT PREPARED or ROLLBACK PREPARED, which command names.
func (s *Session) finishPrepared(ctx context.Context, command, name string, commit bool) error {
	if err := s.tx.forbidBlock(command); err != nil {
		return err
	}
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	missing := pgerror.Newf(pgerror.UndefinedObject, "prepared transaction with identifier \"%s\" does not exist", name)
	entries, err := s.server.preparedEntries(ctx, preparedKey(name), keys.Next(preparedKey(name)))
	if err != nil {
		return err
	}
	if len(entries) == 0 || entries[0].state != txn.Prepared {
		return missing
	}
	entry := entries[0]
	user, database, err := s.currentIDs(ctx)
	if err != nil {
		return err
	}
	rights, err := s.Rights(ctx)
	switch {
	case err != nil:
		return err
	case entry.Owner != user && !rights.Superuser():
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to finish prepared transaction").
			WithHint("Must be superuser or the user that prepared the transaction.")
	case entry.Database != database:
		return pgerror.New(pgerror.FeatureNotSupported, "prepared transaction belongs to another database").
			WithHint("Connect to the database where the transaction was prepared to finish it.")
	}
	finished, err := s.audit.recordDecision(entry, command, commit, func() (bool, error) {
		return s.server.config.DB.FinishPrepared(ctx, entry.Txn, commit)
	})
	if err != nil {
		return err
	}
	s.server.forgetPrepared(ctx, entry)
	if !finished {
		return missing
	}
	// End the statement's own transaction here, so that a late cancellation cannot report the command as failed.
	if s.commit(context.WithoutCancel(ctx)) != nil {
		s.rollback()
	}
	return nil
}

// PreparedTransactions implements catalog.SessionState.
func (s *sessionFunctions) PreparedTransactions(ctx context.Context) ([]catalog.PreparedTransaction, error) {
	entries, err := s.server.preparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix))
	var list []catalog.PreparedTransaction
	for _, e := range entries {
		if e.state == txn.Prepared {
			e.Transaction = e.Txn.ID.String()
			list = append(list, e.PreparedTransaction)
		}
	}
	return list, err
}

// refusePreparedIn returns error 55006 if a database has prepared transactions. what is the term for the database in
// that error.
func (s *Session) refusePreparedIn(ctx context.Context, what, name string) error {
	database, err := s.tx.catalog.DatabaseNamed(ctx, name)
	if err != nil || database == nil {
		return err
	}
	all, err := s.functions.PreparedTransactions(ctx)
	all = slices.DeleteFunc(all, func(p catalog.PreparedTransaction) bool { return p.Database != database.ID })
	if err != nil || len(all) == 0 {
		return err
	}
	e := pgerror.Newf(pgerror.ObjectInUse, "%s %q is being accessed by other users", what, name)
	if len(all) == 1 {
		return e.WithDetail("There is 1 prepared transaction using the database.")
	}
	return e.WithDetail("There are %d prepared transactions using the database.", len(all))
}

// preparedName returns the name of a transaction if it is prepared.
func (s *Server) preparedName(ctx context.Context, id kvpb.TxnID) (string, bool) {
	entries, _ := s.preparedEntries(ctx, keys.PreparedPrefix, keys.PrefixEnd(keys.PreparedPrefix))
	if i := slices.IndexFunc(entries, func(e *preparedEntry) bool { return e.Txn.ID == id }); i >= 0 {
		return entries[i].Name, true
	}
	return "", false
}

// readPreparedEntries returns the entries with keys in [from, to) at a timestamp, or now if that is empty.
func (s *Server) readPreparedEntries(
	ctx context.Context, from, to []byte, at hlc.Timestamp,
) (entries []*preparedEntry, _ error) {
	var rows []kvpb.KeyValue
	err := s.config.DB.Run(ctx, txn.Options{Name: "list prepared transactions", ReadOnly: true, AsOf: at},
		func(ctx context.Context, t *txn.Txn) error {
			responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: from,
				EndKey: to}}})
			if err == nil {
				rows = responses[0].Rows
			}
			return err
		})
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		e := &preparedEntry{stored: row.Value}
		e.Name = string(row.Key[len(keys.PreparedPrefix):])
		if err := json.Unmarshal(row.Value, e); err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// preparedEntries returns the entries with keys in [from, to) whose transactions have not finished.
func (s *Server) preparedEntries(ctx context.Context, from, to []byte) (entries []*preparedEntry, _ error) {
	all, err := s.readPreparedEntries(ctx, from, to, hlc.Timestamp{})
	if err != nil {
		return nil, err
	}
	for _, e := range all {
		if e.state, err = s.config.DB.PreparedState(ctx, e.Txn); err != nil {
			return nil, err
		}
		if e.state == txn.Finished {
			s.forgetPrepared(ctx, e)
		} else {
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// storePrepared stores a new entry. It returns error 42710 if an unfinished transaction has the same name.
func (s *Server) storePrepared(ctx context.Context, e *preparedEntry) (err error) {
	if e.stored, err = json.Marshal(e); err != nil {
		return err
	}
	key := preparedKey(e.Name)
	for {
		err := s.swapPrepared(ctx, key, nil, e.stored)
		if !errors.As(err, new(*kvpb.ConditionFailedError)) {
			return err
		}
		if others, err := s.preparedEntries(ctx, key, keys.Next(key)); err != nil {
			return err
		} else if len(others) > 0 {
			return pgerror.Newf(pgerror.DuplicateObject, "transaction identifier \"%s\" is already in use", e.Name)
		}
	}
}

// forgetPrepared tries to delete the entry of a transaction that has finished or can no longer be prepared.
func (s *Server) forgetPrepared(ctx context.Context, e *preparedEntry) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forgetTimeout)
	defer cancel()
	if err := s.swapPrepared(ctx, preparedKey(e.Name), e.stored, nil); err != nil {
		s.config.Logger.Debug("failed to delete the entry of a prepared transaction", "name", e.Name, "error", err)
	}
}

// swapPrepared replaces an entry that has the value old. nil stands for no entry.
func (s *Server) swapPrepared(ctx context.Context, key, old, value []byte) error {
	return s.config.DB.Run(ctx, txn.Options{Name: "name a prepared transaction"},
		func(ctx context.Context, t *txn.Txn) error {
			_, err := t.Send(ctx, &txn.Batch{Commit: true, Requests: []kvpb.Request{
				{Kind: kvpb.ConditionalPut, Key: key, Expected: old, Value: value}}})
			return err
		})
}
