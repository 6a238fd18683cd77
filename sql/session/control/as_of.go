package control

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// setAsOf makes the transaction a historical, read-only one at the timestamp that e evaluates to.
func (ctl *Control) setAsOf(ctx context.Context, e parser.Expression) error {
	at, err := ctl.evalAsOf(ctx, e)
	if err != nil {
		return err
	}
	if ctl.Tx.KV != nil {
		if ctl.Tx.AsOf == at {
			return nil
		}
		return pgerror.New(pgerror.ActiveSQLTransaction, "AS OF SYSTEM TIME must be set before any query").
			WithHint("Begin the transaction with BEGIN AS OF SYSTEM TIME …")
	}
	ctl.Tx.ReadHistory(at)
	ctl.Tx.AsOfOperand = e
	return nil
}

// StatementAsOf applies the AS OF SYSTEM TIME clause of a query, if it has one. A query that is a transaction of
// its own makes that historical. In any other, the binder applies the time to the query's tables. It returns error
// 25001 if the time differs from that of the transaction, and the errors of the operand.
func (ctl *Control) StatementAsOf(ctx context.Context, p *statement.Prepared) error {
	e := p.Statement.AsOf
	if e == nil {
		return nil
	}
	if ctl.Tx.State != transaction.InBlock && ctl.Tx.Statements == 0 {
		if !ctl.Tx.AsOf.IsEmpty() {
			return nil // The timestamp was already set when the query was prepared by a Parse message.
		}
		ctl.Tx.BeginImplicit()
		ctl.RollbackKV() // Planning may have begun a KV transaction at the current time.
		return ctl.setAsOf(ctx, e)
	}
	if !p.Statement.AsOfWithoutTables {
		return nil
	}
	at, err := ctl.evalAsOf(ctx, e)
	if err != nil {
		return err
	}
	if ctl.Tx.AsOf == at {
		return nil
	}
	return pgerror.New(pgerror.ActiveSQLTransaction,
		"AS OF SYSTEM TIME of a query cannot differ from that of its transaction").
		WithHint("Begin the transaction with BEGIN AS OF SYSTEM TIME …, or run the query by itself.")
}

// EndAsOf commits the implicit transaction of a query with AS OF SYSTEM TIME, so that later statements of the pipeline
// or query string read current data.
func (ctl *Control) EndAsOf(ctx context.Context, p *statement.Prepared) error {
	if p.Statement.AsOf == nil || ctl.Tx.AsOf.IsEmpty() || ctl.Tx.State != transaction.Implicit {
		return nil
	}
	return ctl.Commit(ctx)
}

// evalAsOf evaluates the operand of AS OF SYSTEM TIME. It is a timestamp, a negative interval, a number of nanoseconds
// since 1970 with the clock's logical component after the decimal point, or a string that contains one of these.
func (ctl *Control) evalAsOf(ctx context.Context, e parser.Expression) (at hlc.Timestamp, err error) {
	value, kind, err := ctl.evalOperand(ctx, e)
	if err != nil {
		return at, err
	}
	return ctl.Tx.PastTimestamp(ctx, kind, value)
}

// evalOperand evaluates an expression with the user's privileges, and lets it write nothing. If the session's KV
// transaction has not begun, which it cannot until its timestamp is known, it uses one at the present time.
func (ctl *Control) evalOperand(ctx context.Context, e parser.Expression) (types.Datum, *types.T, error) {
	ctl.Tx.BeginImplicit()
	asOf, readOnly, deferrable, temporary := ctl.Tx.AsOf, ctl.Tx.ReadOnly, ctl.Tx.Deferrable, ctl.Tx.KV == nil
	defer func() {
		if temporary && ctl.Tx.KV != nil {
			ctl.Tx.DiscardKV()
		}
		ctl.Tx.AsOf, ctl.Tx.ReadOnly, ctl.Tx.Deferrable = asOf, readOnly, deferrable
	}()
	ctl.Tx.ReadOnly = true
	if temporary {
		ctl.Tx.AsOf, ctl.Tx.Deferrable = hlc.Timestamp{}, false
	}
	if err := ctl.Tx.OpenSchema(ctx); err != nil {
		return types.DNull, nil, err
	}
	planning := ctl.Planner.BindContext(ctx, ctl.Tx.Catalog, ctl.Statements.Query, nil)
	scalar, _, err := bind.TableExpression(planning, nil, e, nil, "AS OF SYSTEM TIME")
	if err != nil {
		return types.DNull, nil, err
	}
	env := ctl.Env.New(nil)
	value, err := exec.EvalScalar(ctx, env, scalar)
	if temporary { // A function may have opened a cursor.
		ctl.Portals.CloseReadingCursors()
	}
	return value, scalar.Type(), err
}
