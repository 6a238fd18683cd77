package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
)

// savepoint is the state that ROLLBACK TO restores. Of two savepoints with the same name, the later one hides the
// earlier.
type savepoint struct {
	bytes int64 // the memory charged for the savepoint
	name  string
	sessionMark
}

func (s *Session) runSavepoint(name string) error {
	if s.tx.state != inBlock {
		return pgerror.New(pgerror.NoActiveSQLTransaction, "SAVEPOINT can only be used in transaction blocks")
	}
	p := savepoint{name: name}
	s.mark(&p.sessionMark, 0)
	if err := p.charge(s, s.tx.savepoints); err != nil {
		return err
	}
	s.tx.savepoints = append(s.tx.savepoints, p)
	return nil
}

// noMark stands for the savepoint before the first one. It is never modified.
var noMark sessionMark

// charge charges a new savepoint, including the state that it keeps alive. outer are the savepoints before it.
func (p *savepoint) charge(s *Session, outer []savepoint) error {
	bytes, previous := savepointBytes+int64(len(p.name)), &noMark
	if n := len(outer); n > 0 {
		previous = &outer[n-1].sessionMark
	}
	for _, part := range transactionalParts {
		bytes += part.bytes(s, &p.sessionMark, previous)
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
	tx.readOnly = tx.savepoints[i].transaction.modes.readOnly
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
	if err := s.rewind(ctx, &s.tx.savepoints[i].sessionMark, rolledBack); err != nil {
		return err
	}
	s.tx.state = inBlock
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
	if s.tx.undoErr == nil {
		s.tx.undoErr = s.rewind(context.Background(), &s.tx.savepoints[len(s.tx.savepoints)-1].sessionMark, failed)
	}
	return s.tx.undoErr == nil
}
