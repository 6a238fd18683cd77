package routine

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// This file runs DO and CALL, the two statements whose routines can end the transaction.

// beginRoutineStatement begins DO or CALL, and reports whether its routine may end the transaction.
func (rn *Runner) beginRoutineStatement(ctx context.Context) (mayCommit bool, _ error) {
	if rn.Tx.InRoutine() {
		return rn.top().lendsCommit, nil
	}
	if err := rn.Tx.BeginStatement(ctx); err != nil {
		return false, err
	}
	rn.Tx.Statements++
	rn.Dialect.SetStrict(true)
	if rn.Tx.ReadOnly || rn.Tx.Rechecks() {
		if err := rn.Tx.TakeCertainSnapshot(ctx); err != nil {
			return false, err
		}
	}
	return rn.Tx.State == transaction.Implicit && !rn.Tx.MultiStatement, nil
}

// RunDo runs DO. It returns error 42501 without the privilege to use the language, 0A000 for any language but PL/pgSQL,
// and the errors of the block.
func (rn *Runner) RunDo(ctx context.Context, n *parser.Do, p *statement.Prepared) error {
	rights, err := rn.Guard.Rights(ctx)
	if err != nil {
		return err
	}
	if err := rn.Tx.Catalog.RequireSystemObject(ctx, rights, catalog.LanguageKind, n.Language); err != nil {
		return err
	}
	if n.Language != "plpgsql" {
		return pgerror.Newf(pgerror.FeatureNotSupported, "language \"%s\" does not support inline code execution",
			n.Language)
	}
	mayCommit, err := rn.beginRoutineStatement(ctx)
	if err != nil {
		return err
	}
	const name = "inline_code_block"
	signature := plpgsql.Signature{Kind: plpgsql.Block, Name: name, Display: name, Return: types.Void}
	text, err := rn.Settings.StandardStrings(n.Body)
	if err != nil {
		return schemachange.LocateInLiteral(err, p.Text, n.Body)
	}
	body, err := rn.compilePLpgSQL(ctx, signature, text, rn.Settings.Value("check_function_bodies") == "on")
	if err != nil {
		return schemachange.LocateInLiteral(err, p.Text, n.Body)
	}
	rn.refreshEnvironment()
	_, err = rn.runBody(ctx, body, &plpgsql.Invocation{}, false, mayCommit)
	return err
}

// RunCall runs a client's CALL. It returns the procedure's output parameters as one row. It returns error 42P02 for a
// parameter without a value, and the errors of planning and of the procedure.
func (rn *Runner) RunCall(
	ctx context.Context, p *statement.Prepared, parameters []types.Datum, out *execution.Output,
) error {
	mayCommit, err := rn.beginRoutineStatement(ctx)
	if err != nil {
		return err
	}
	if out.Describe {
		p.Described = false // The simple protocol describes the columns in every execution.
	}
	if err := rn.Statements.EnsurePlan(ctx, p); err != nil {
		return err
	}
	if len(p.Parameters) > len(parameters) {
		return pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
	}
	columns := p.Columns
	row, err := rn.callProcedure(ctx, p.Cached, parameters, mayCommit)
	if err != nil || row == nil {
		return err
	}
	out.SendColumns(columns)
	return out.SendRows(columns, [][]types.Datum{row})
}

// callProcedure evaluates the arguments of a CALL and runs the procedure. It returns the values of the output
// parameters, or nil if there are none.
func (rn *Runner) callProcedure(
	ctx context.Context, c *planning.Cached, parameters []types.Datum, mayCommit bool,
) ([]types.Datum, error) {
	rows, _, err := rn.Env.Collect(ctx, c.Plan, parameters)
	if err != nil {
		return nil, err
	}
	defer rn.Scope.AttributeCall(rn.Scope.Sponsor())()
	result, err := rn.call(ctx, c.Call.Routine, &plpgsql.Invocation{Arguments: rows[0]}, mayCommit)
	switch {
	case err != nil || c.Call.Routine.Columns == nil:
		return nil, err
	case result.Null:
		return nil, pgerror.New(pgerror.Internal, "procedure returned null record")
	}
	return result.Tuple().Elems, nil
}

// endTransaction runs COMMIT or ROLLBACK in a procedure or a DO block, and begins the next transaction.
func (rn *Runner) endTransaction(ctx context.Context, commit, chain bool) error {
	switch {
	case !rn.top().mayCommit:
		return pgerror.New(pgerror.InvalidTransactionTermination, "invalid transaction termination")
	case len(rn.subtransactions) > 0 && commit:
		return pgerror.New(pgerror.InvalidTransactionTermination, "cannot commit while a subtransaction is active")
	case len(rn.subtransactions) > 0:
		return pgerror.New(pgerror.InvalidTransactionTermination, "cannot roll back while a subtransaction is active")
	}
	if err := rn.Portals.HoldLoopCursors(ctx); err != nil {
		return err
	}
	defer rn.Portals.KeepRunning()()
	isolation, readOnly, deferrable, moreFollows := rn.Tx.Isolation, rn.Tx.ReadOnly, rn.Tx.Deferrable, rn.Tx.MoreFollows
	if !commit {
		rn.Control.Rollback()
	} else if err := rn.Control.Commit(ctx); err != nil {
		return err
	}
	rn.Types.TransactionTime = rn.Activity.Now()
	rn.Tx.BeginImplicit()
	rn.Tx.Continued, rn.Tx.MoreFollows = true, moreFollows
	if chain {
		rn.Tx.Isolation, rn.Tx.ReadOnly, rn.Tx.Deferrable = isolation, readOnly, deferrable
	}
	rn.Tx.Open()
	rn.Tx.Unused = true
	rn.refreshEnvironment()
	if !rn.noticed {
		return ctx.Err()
	}
	return rn.Client.Flush()
}

// setBeforeUse runs a SET statement that directly follows a procedure's COMMIT or ROLLBACK. The KV transaction begins
// again afterwards, because the statement may change its modes.
func (rn *Runner) setBeforeUse(n *parser.Set) error {
	rn.Control.RollbackKV()
	defer rn.Tx.Open()
	_, err := rn.Parameters.RunSet(n)
	return err
}
