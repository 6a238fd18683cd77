package control

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
)

// Savepoint is the state that ROLLBACK TO restores. Of two savepoints with the same name, the later one hides the
// earlier.
type Savepoint struct {
	bytes int64 // the memory charged for the savepoint
	name  string
	Mark
}

// RunSavepoint runs SAVEPOINT. It returns error 25P01 outside a block, and 53200 if there is no memory.
func (ctl *Control) RunSavepoint(name string) error {
	if ctl.Tx.State != transaction.InBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction, "SAVEPOINT can only be used in transaction blocks")
	}
	p := Savepoint{name: name}
	ctl.mark(&p.Mark, 0)
	if err := ctl.chargeSavepoint(&p, ctl.savepoints); err != nil {
		return err
	}
	ctl.pushSavepoint(p)
	return nil
}

// savepointBytes estimates the size of a savepoint, without its name.
const savepointBytes = 768

// noMark stands for the savepoint before the first one. It is never modified.
var noMark Mark

// chargeSavepoint charges a new savepoint, including the state that it keeps alive. outer are the savepoints before it.
// It returns error 53200 if there is no memory for that.
func (ctl *Control) chargeSavepoint(p *Savepoint, outer []Savepoint) error {
	previous := &noMark
	if n := len(outer); n > 0 {
		previous = &outer[n-1].Mark
	}
	return ctl.Account.Resize(&p.bytes, savepointBytes+int64(len(p.name))+ctl.bytesKeptBy(&p.Mark, previous))
}

func (ctl *Control) pushSavepoint(p Savepoint) {
	ctl.savepoints, ctl.Tx.HasSavepoints = append(ctl.savepoints, p), true
}

// PutPermanently changes a setting so that no rollback undoes the change.
func (ctl *Control) PutPermanently(g *settings.Parameter, value string) {
	ctl.Settings.Put(g, value, false)
	ctl.Tx.StartSettings.Set(g, value)
	for i := range ctl.savepoints {
		ctl.savepoints[i].settings.Set(g, value)
	}
}

func (ctl *Control) findSavepoint(name string) (int, error) {
	for i := len(ctl.savepoints) - 1; i >= 0; i-- {
		if ctl.savepoints[i].name == name {
			return i, nil
		}
	}
	return 0, pgerror.Newf(pgerror.InvalidSavepoint, "savepoint \"%s\" does not exist", name)
}

// truncateSavepoints removes all savepoints except the first n.
func (ctl *Control) truncateSavepoints(n int) {
	removed := ctl.savepoints[n:]
	for i := range removed {
		ctl.Account.Release(&removed[i].bytes)
	}
	clear(removed)
	ctl.savepoints, ctl.Tx.HasSavepoints = ctl.savepoints[:n], n > 0
	if n == 0 && cap(ctl.savepoints) > maxKeptSavepoints {
		ctl.savepoints = nil
	}
}

// maxKeptSavepoints is the capacity up to which the list of savepoints is reused by the next transaction.
const maxKeptSavepoints = 64

// RunRelease runs RELEASE SAVEPOINT. It returns error 25P01 outside a block, and 3B001 if there is no such savepoint.
func (ctl *Control) RunRelease(name string) error {
	if ctl.Tx.State != transaction.InBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction, "RELEASE SAVEPOINT can only be used in transaction blocks")
	}
	i, err := ctl.findSavepoint(name)
	if err != nil {
		return err
	}
	ctl.Tx.ReadOnly = ctl.savepoints[i].transaction.modes.ReadOnly
	ctl.truncateSavepoints(i)
	return nil
}

// RunRollbackTo runs ROLLBACK TO SAVEPOINT. It returns the errors of RunRelease, or the conflict that has made the
// savepoint unreachable.
func (ctl *Control) RunRollbackTo(ctx context.Context, name string) error {
	if !ctl.Tx.HasBlock() {
		return pgerror.New(pgerror.NoActiveSQLTransaction,
			"ROLLBACK TO SAVEPOINT can only be used in transaction blocks")
	}
	if ctl.undoErr != nil {
		return ctl.undoErr
	}
	i, err := ctl.findSavepoint(name)
	if err != nil {
		return err
	}
	if err := ctl.rewind(ctx, &ctl.savepoints[i].Mark, rolledBack); err != nil {
		return err
	}
	ctl.Tx.State = transaction.InBlock
	ctl.truncateSavepoints(i + 1)
	return nil
}

// abortSubtransaction undoes what a block has done since its last savepoint, because a statement has failed. As in
// PostgreSQL, other sessions then need not wait for the client's ROLLBACK TO. It returns false if the transaction has
// no savepoint or cannot return to it.
func (ctl *Control) abortSubtransaction() bool {
	if len(ctl.savepoints) == 0 {
		return false
	}
	if ctl.undoErr == nil {
		ctl.undoErr = ctl.rewind(context.Background(), &ctl.savepoints[len(ctl.savepoints)-1].Mark, failed)
	}
	return ctl.undoErr == nil
}

// DeferSavepoint returns the savepoint of an exception block, which so far has only the settings. SetDeferredSavepoint
// must complete it before anything else changes, and DropSavepoint releases it.
func (ctl *Control) DeferSavepoint() Savepoint {
	return Savepoint{Mark: Mark{settings: ctl.Settings.Snapshot()}}
}

// SetDeferredSavepoint completes a result of DeferSavepoint. outer and the error are as in chargeSavepoint.
func (ctl *Control) SetDeferredSavepoint(p *Savepoint, outer []Savepoint) error {
	atEntry := p.settings // A function that has been called since then may have settings of its own.
	ctl.mark(&p.Mark, 0)
	p.settings = atEntry
	return ctl.chargeSavepoint(p, outer)
}

// DropSavepoint releases the memory of a savepoint and clears it.
func (ctl *Control) DropSavepoint(p *Savepoint) {
	ctl.Account.Release(&p.bytes)
	*p = Savepoint{}
}
