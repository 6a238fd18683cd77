package utility

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/listen"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
)

// runPrepareTransaction runs PREPARE TRANSACTION. As in PostgreSQL, it ends the transaction block even if it fails.
func (u *Runner) runPrepareTransaction(ctx context.Context, name string) (string, error) {
	if u.Tx.State == transaction.FailedBlock {
		u.Control.Rollback()
		return "ROLLBACK", nil
	}
	if u.Tx.State != transaction.InBlock {
		u.Notices.Send("WARNING", pgerror.New(pgerror.NoActiveSQLTransaction, "there is no transaction in progress"))
		if !u.Tx.MultiStatement {
			return "ROLLBACK", u.Control.Commit(ctx)
		}
	}
	err := u.Tx.OpenSchema(ctx)
	if err == nil {
		err = u.Control.CheckDeferred(ctx, true) // A deferred trigger can add or remove what checkPreparable refuses.
	}
	if err == nil {
		err = u.checkPreparable(name)
	}
	if err == nil {
		// A prepared transaction can hold up backups and replication slots for as long as it exists.
		err = u.Guard.RequireAllowed(ctx, settings.AllowPrepare, "prepare a transaction")
	}
	if err == nil {
		u.Tx.Catalog.Locker().EndReservations(0) // They would otherwise last as long as the prepared transaction.
		err = u.Control.CommitBy(ctx, func(ctx context.Context) error { return u.prepareKV(ctx, name) })
	}
	if err != nil {
		e := u.Control.ClientError(ctx, err)
		u.Control.Rollback()
		return "", e
	}
	return "PREPARE TRANSACTION", nil
}

// checkPreparable returns an error if the transaction has state that belongs to its session.
func (u *Runner) checkPreparable(name string) error {
	refuse := func(what string) error {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot PREPARE a transaction that "+what)
	}
	switch {
	case u.Portals.AnyNewHoldable():
		return refuse("has created a cursor WITH HOLD")
	case len(name) > transaction.MaxPreparedNameBytes:
		return pgerror.Newf(pgerror.InvalidParameterValue, "transaction identifier \"%s\" is too long", name)
	case u.Tx.ShowedTemporary:
		return refuse("has operated on temporary objects")
	case u.Activity.HasExported():
		return refuse("has exported snapshots")
	case u.Notifications.Mark() != listen.Mark{}:
		return refuse("has executed LISTEN, UNLISTEN, or NOTIFY")
	case u.Advisory.HoldsForTransaction():
		return refuse("holds transaction-level advisory locks")
	}
	return u.Tx.Catalog.CheckPreparable()
}

// prepareKV stores the transaction's entry and prepares its KV transaction.
func (u *Runner) prepareKV(ctx context.Context, name string) error {
	if err := u.checkPreparable(name); err != nil { // The actions of ON COMMIT have run since the first check.
		return err
	}
	xid, err := u.Tx.TransactionID(ctx)
	if err != nil {
		return err
	}
	if err := u.Tx.RecordPreparedCommit(ctx); err != nil {
		return err
	}
	owner, database, err := u.currentIDs(ctx)
	if err != nil {
		return err
	}
	entry := &transaction.PreparedEntry{Txn: u.Tx.KV.Anchor(transaction.PreparedKey(name)), Audited: u.Audit.Changes}
	entry.PreparedTransaction = catalog.PreparedTransaction{
		Name: name, XID: xid, Prepared: u.Types.StatementTime, Owner: owner, Database: database,
	}
	if err := u.Cluster.StorePrepared(ctx, entry); err != nil {
		return err
	}
	switch err = u.Tx.Catalog.Prepare(ctx); {
	case err == nil:
		u.Audit.EndTransaction("prepared", "xid", xid)
	case client.IsAmbiguous(err):
		u.Audit.EndTransaction("unknown", "xid", xid)
	default:
		u.Cluster.ForgetPrepared(ctx, entry)
	}
	return err
}

// currentIDs returns the OIDs of the current user and the current database.
func (u *Runner) currentIDs(ctx context.Context) (user, database catalog.ID, err error) {
	now, err := u.Tx.Catalog.PresentSchema(ctx)
	if err != nil {
		return 0, 0, err
	}
	role, err := now.RoleNamed(ctx, u.Scope.CurrentUser())
	if role != nil {
		user = role.ID
	}
	if d := now.CurrentDatabase(); d != nil {
		database = d.ID
	}
	return user, database, err
}

// finishPrepared runs COMMIT PREPARED or ROLLBACK PREPARED, which command names.
func (u *Runner) finishPrepared(ctx context.Context, command, name string, commit bool) error {
	if err := u.Tx.ForbidBlock(command); err != nil {
		return err
	}
	if err := u.Tx.OpenSchema(ctx); err != nil {
		return err
	}
	missing := pgerror.Newf(pgerror.UndefinedObject, "prepared transaction with identifier \"%s\" does not exist", name)
	entry, err := u.Cluster.FindPrepared(ctx, name)
	if err != nil {
		return err
	}
	if entry == nil {
		return missing
	}
	user, database, err := u.currentIDs(ctx)
	if err != nil {
		return err
	}
	rights, err := u.Guard.Rights(ctx)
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
	finished, err := u.Audit.RecordDecision(entry, command, commit, func() (bool, error) {
		return u.DB.FinishPrepared(ctx, entry.Txn, commit)
	})
	if err != nil {
		return err
	}
	u.Cluster.ForgetPrepared(ctx, entry)
	if !finished {
		return missing
	}
	// End the statement's own transaction here, so that a late cancellation cannot report the command as failed.
	if u.Control.Commit(context.WithoutCancel(ctx)) != nil {
		u.Control.Rollback()
	}
	return nil
}
