package utility

import (
	"context"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/transaction"
)

// runTransaction runs a transaction control statement, such as BEGIN, COMMIT or SAVEPOINT.
func (u *Runner) runTransaction(ctx context.Context, t *parser.Transaction) (tag string, err error) {
	switch t.Kind {
	case parser.Begin:
		return u.runBegin(ctx, t)
	case parser.Commit, parser.Rollback:
		return u.Retrier.RunEnd(ctx, t)
	case parser.Savepoint:
		return "SAVEPOINT", u.Control.RunSavepoint(t.Name)
	case parser.Release:
		return "RELEASE", u.Control.RunRelease(t.Name)
	case parser.RollbackTo:
		return "ROLLBACK", u.Control.RunRollbackTo(ctx, t.Name)
	case parser.PrepareTransaction:
		return u.runPrepareTransaction(ctx, t.Name)
	case parser.CommitPrepared:
		return "COMMIT PREPARED", u.finishPrepared(ctx, "COMMIT PREPARED", t.Name, true)
	default:
		return "ROLLBACK PREPARED", u.finishPrepared(ctx, "ROLLBACK PREPARED", t.Name, false)
	}
}

func (u *Runner) runBegin(ctx context.Context, t *parser.Transaction) (string, error) {
	tag := "BEGIN"
	if t.Start {
		tag = "START TRANSACTION"
	}
	if u.Tx.State == transaction.InBlock {
		u.Notices.Send("WARNING",
			pgerror.New(pgerror.ActiveSQLTransaction, "there is already a transaction in progress"))
	}
	if err := u.Control.SetModes(ctx, &t.Modes); err != nil {
		return "", err
	}
	u.Tx.State = transaction.InBlock
	return tag, nil
}
