package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
)

// This file runs DO and CALL, the two statements whose routines can end the transaction.

// beginRoutineStatement begins DO or CALL, and reports whether its routine may end the transaction.
func (s *Session) beginRoutineStatement(ctx context.Context) (mayCommit bool, _ error) {
	if s.tx.inRoutine {
		return s.calls.top().lendsCommit, nil
	}
	if err := s.beginStatement(ctx); err != nil {
		return false, err
	}
	s.tx.statements++
	s.dialect.setStrict(true)
	if s.tx.readOnly || s.tx.rechecks() {
		if err := s.tx.takeCertainSnapshot(ctx); err != nil {
			return false, err
		}
	}
	return s.tx.state == implicit && !s.tx.multiStatement, nil
}

// runDo runs DO.
func (s *Session) runDo(ctx context.Context, n *parser.Do, p *prepared) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	if err := s.tx.catalog.RequireSystemObject(ctx, rights, catalog.LanguageKind, n.Language); err != nil {
		return err
	}
	if n.Language != "plpgsql" {
		return pgerror.Newf(pgerror.FeatureNotSupported, "language \"%s\" does not support inline code execution",
			n.Language)
	}
	mayCommit, err := s.beginRoutineStatement(ctx)
	if err != nil {
		return err
	}
	const name = "inline_code_block"
	signature := plpgsql.Signature{Kind: plpgsql.Block, Name: name, Display: name, Return: types.Void}
	text, err := s.settings.standardStrings(n.Body)
	if err != nil {
		return schemachange.LocateInLiteral(err, p.text, n.Body)
	}
	body, err := s.routines.compilePLpgSQL(ctx, signature, text, s.settings.value("check_function_bodies") == "on")
	if err != nil {
		return schemachange.LocateInLiteral(err, p.text, n.Body)
	}
	s.routines.refreshEnvironment()
	_, err = s.calls.runBody(ctx, body, &plpgsql.Invocation{}, false, mayCommit)
	return err
}

// runCall runs a client's CALL. It returns the procedure's output parameters as one row.
func (s *Session) runCall(ctx context.Context, p *prepared, parameters []types.Datum, out *output) error {
	mayCommit, err := s.beginRoutineStatement(ctx)
	if err != nil {
		return err
	}
	if out.describe {
		p.described = false // The simple protocol describes the columns in every execution.
	}
	if err := s.planner.ensurePlan(ctx, p); err != nil {
		return err
	}
	if len(p.parameters) > len(parameters) {
		return pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
	}
	columns := p.columns
	row, err := s.callProcedure(ctx, p.cached, parameters, mayCommit)
	if err != nil || row == nil {
		return err
	}
	out.columns(columns)
	return out.rows(columns, [][]types.Datum{row})
}

// callProcedure evaluates the arguments of a CALL and runs the procedure. It returns the values of the output
// parameters, or nil if there are none.
func (s *Session) callProcedure(
	ctx context.Context, c *cachedPlan, parameters []types.Datum, mayCommit bool,
) ([]types.Datum, error) {
	rows, _, err := s.collect(ctx, c.plan, parameters)
	if err != nil {
		return nil, err
	}
	defer s.functions.Sponsor(s.frame.sponsor())()
	result, err := s.calls.call(ctx, c.call.Routine, &plpgsql.Invocation{Arguments: rows[0]}, mayCommit)
	switch {
	case err != nil || c.call.Routine.Columns == nil:
		return nil, err
	case result.Null:
		return nil, pgerror.New(pgerror.Internal, "procedure returned null record")
	}
	return result.Tuple().Elems, nil
}

// endTransaction runs COMMIT or ROLLBACK in a procedure or a DO block, and begins the next transaction.
func (c *callStack) endTransaction(ctx context.Context, commit, chain bool) error {
	s := c.session
	switch {
	case !c.top().mayCommit:
		return pgerror.New(pgerror.InvalidTransactionTermination, "invalid transaction termination")
	case len(c.subtransactions) > 0 && commit:
		return pgerror.New(pgerror.InvalidTransactionTermination, "cannot commit while a subtransaction is active")
	case len(c.subtransactions) > 0:
		return pgerror.New(pgerror.InvalidTransactionTermination, "cannot roll back while a subtransaction is active")
	}
	if err := s.portals.holdLoopCursors(ctx); err != nil {
		return err
	}
	// The portal of the CALL itself and the cursors of the loops around this statement outlive the transaction.
	var kept []*portal
	for _, p := range s.portals.byName {
		if !p.held && (p.running || p.cursor != nil && p.cursor.pinned) {
			p.held, kept = true, append(kept, p)
		}
	}
	defer func() {
		for _, p := range kept {
			p.held = false
		}
	}()
	isolation, readOnly, deferrable, moreFollows := s.tx.isolation, s.tx.readOnly, s.tx.deferrable, s.tx.moreFollows
	if !commit {
		s.rollback()
	} else if err := s.commit(ctx); err != nil {
		return err
	}
	s.types.TransactionTime = s.server.now()
	s.beginImplicit()
	if s.tx.continued, s.tx.moreFollows = true, moreFollows; chain {
		s.tx.isolation, s.tx.readOnly, s.tx.deferrable = isolation, readOnly, deferrable
	}
	s.ensureTxn()
	s.tx.unused = true
	s.routines.refreshEnvironment()
	if !c.noticed {
		return ctx.Err()
	}
	return s.client.Flush()
}

// setBeforeUse runs a SET statement that directly follows a procedure's COMMIT or ROLLBACK. The KV transaction begins
// again afterwards, because the statement may change its modes.
func (s *Session) setBeforeUse(n *parser.Set) error {
	s.rollbackKV()
	defer s.ensureTxn()
	_, err := s.settings.runSet(n)
	return err
}

// holdLoopCursors reads the remaining rows of the cursors of FOR loops, because their transaction is about to end.
func (ps *portalSet) holdLoopCursors(ctx context.Context) error {
	for _, p := range ps.byName {
		c := p.cursor
		switch {
		case c == nil || !c.pinned:
			continue
		case p.prepared.cached == nil:
			return pgerror.New(pgerror.ObjectNotInPrerequisiteState,
				"cannot perform transaction commands inside a cursor loop that is not read-only")
		case c.keep == keepNone:
			c.skipped = c.read
		}
		c.keep = keepAll
		if err := p.toEnd(ctx); err != nil {
			return err
		}
		if err := ps.stop(p); err != nil {
			return err
		}
	}
	return nil
}
