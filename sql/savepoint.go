package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// savepoint is the state that ROLLBACK TO restores. Of two savepoints with the same name, the later one hides the
// earlier.
type savepoint struct {
	bytes         int64 // the memory charged for the savepoint
	name          string
	kv            txn.Savepoint
	locks         txn.LockMark
	catalog       catalog.Savepoint
	tableLocks    catalog.LockMark
	settings      settingsSnapshot
	readOnly      bool
	portals       int64 // the serial number of the last portal created before it
	advisory      int64 // the serial number of the last advisory lock acquired before it
	constraints   exec.DeferredSavepoint
	audited       int
	notifications notificationMark
	largeObjects  openLargeObjects
}

func (s *Session) runSavepoint(name string) error {
	if s.tx.state != inBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction, "SAVEPOINT can only be used in transaction blocks")
	}
	p := s.savepoint(name)
	if err := s.chargeSavepoint(&p); err != nil {
		return err
	}
	s.tx.savepoints = append(s.tx.savepoints, p)
	return nil
}

func (s *Session) savepoint(name string) savepoint {
	s.ensureTxn()
	return savepoint{
		name: name, kv: s.tx.kv.Savepoint(), locks: s.tx.kv.MarkLocks(), catalog: s.tx.catalog.Savepoint(),
		settings: s.settings.snapshot(), portals: s.portals.serial, readOnly: s.tx.readOnly,
		tableLocks: s.tx.catalog.MarkLocks(), advisory: s.advisory.serial, constraints: s.tx.deferred.Savepoint(),
		audited: s.tx.audited, notifications: s.notifications.mark(), largeObjects: s.tx.largeObjects,
	}
}

// chargeSavepoint charges a savepoint that is about to be added, including the settings that it keeps alive.
func (s *Session) chargeSavepoint(p *savepoint) error {
	bytes := savepointBytes + int64(len(p.name))
	if n := len(s.tx.savepoints); n == 0 || s.tx.savepoints[n-1].settings.current != p.settings.current {
		bytes += s.settings.size()
	}
	return s.account.Resize(&p.bytes, bytes)
}

func (tx *transaction) findSavepoint(name string) (int, error) {
	for i := len(tx.savepoints) - 1; i >= 0; i-- {
		if tx.savepoints[i].name == name {
			return i, nil
		}
	}
	return 0, pgerror.Newf(pgerror.InvalidSavepoint, "savepoint \"%s\" does not exist", name)
}

// truncateSavepoints removes all savepoints except the first n.
func (tx *transaction) truncateSavepoints(n int) {
	removed := tx.savepoints[n:]
	for i := range removed {
		tx.account.Release(&removed[i].bytes)
	}
	clear(removed)
	if tx.savepoints = tx.savepoints[:n]; n == 0 && cap(tx.savepoints) > maxKeptSavepoints {
		tx.savepoints = nil
	}
}

// maxKeptSavepoints is the capacity up to which the list of savepoints is reused by the next transaction.
const maxKeptSavepoints = 64

func (tx *transaction) runRelease(name string) error {
	if tx.state != inBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction, "RELEASE SAVEPOINT can only be used in transaction blocks")
	}
	i, err := tx.findSavepoint(name)
	if err != nil {
		return err
	}
	tx.readOnly = tx.savepoints[i].readOnly
	tx.truncateSavepoints(i)
	return nil
}

func (s *Session) runRollbackTo(ctx context.Context, name string) error {
	if s.tx.state != inBlock && s.tx.state != failedBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction,
			"ROLLBACK TO SAVEPOINT can only be used in transaction blocks")
	}
	i, err := s.tx.findSavepoint(name)
	if err != nil {
		return err
	}
	if s.tx.undoErr != nil {
		return s.tx.undoErr
	}
	if err := s.returnTo(ctx, s.tx.savepoints[i]); err != nil {
		return err
	}
	s.tx.truncateSavepoints(i + 1)
	return nil
}

// abortSubtransaction undoes what a block has done since its last savepoint, because a statement has failed. As in
// PostgreSQL, other sessions then need not wait for the client's ROLLBACK TO. It returns false if the transaction has
// no savepoint or cannot return to it.
func (s *Session) abortSubtransaction() bool {
	if len(s.tx.savepoints) == 0 {
		return false
	}
	last := s.tx.savepoints[len(s.tx.savepoints)-1]
	s.portals.fail(last.portals)
	if s.tx.undoErr == nil {
		s.tx.undoErr = s.undoTo(context.Background(), last)
	}
	return s.tx.undoErr == nil
}

// returnTo undoes the block's work since a savepoint, and closes the portals created since then.
func (s *Session) returnTo(ctx context.Context, to savepoint) error {
	s.portals.closeIf(func(p *portal) bool { return !p.held && p.serial > to.portals })
	return s.undoTo(ctx, to)
}

// undoTo undoes the writes, locks and settings since a savepoint. No portal created after it may still be running.
func (s *Session) undoTo(ctx context.Context, to savepoint) error {
	if err := s.tx.kv.RollbackTo(ctx, to.kv); err != nil {
		return err
	}
	if s.tx.audited > to.audited {
		s.auditUndo(to.audited)
	}
	s.tx.kv.ReleaseLocks(ctx, to.locks)
	s.advisory.releaseSince(to.advisory, false)
	s.tx.catalog.RollbackTo(to.catalog)
	s.tx.deferred.RollbackTo(to.constraints)
	s.notifications.rollbackTo(to.notifications)
	s.tx.largeObjects = s.tx.largeObjects.openedBefore(to.largeObjects)
	if err := s.tx.catalog.ReleaseLocks(ctx, to.tableLocks); err != nil {
		return err
	}
	s.settings.restore(to.settings)
	s.tx.readOnly = to.readOnly
	s.applySettings()
	s.tx.state = inBlock
	return nil
}
