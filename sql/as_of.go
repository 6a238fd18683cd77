package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// setAsOf makes the transaction a historical, read-only one at the timestamp that e evaluates to.
func (s *Session) setAsOf(ctx context.Context, e parser.Expression) error {
	at, err := s.evalAsOf(ctx, e)
	if err != nil {
		return err
	}
	if s.tx.kv != nil {
		if s.tx.asOf == at {
			return nil
		}
		return pgerror.New(pgerror.ActiveSQLTransaction, "AS OF SYSTEM TIME must be set before any query").
			WithHint("Begin the transaction with BEGIN AS OF SYSTEM TIME …")
	}
	s.tx.asOf, s.tx.asOfOperand, s.tx.readOnly = at, e, true
	return nil
}

// statementAsOf applies the AS OF SYSTEM TIME clause of a query, if it has one. A query that is a transaction of
// its own makes that historical. In any other, the binder applies the time to the query's tables.
func (s *Session) statementAsOf(ctx context.Context, p *prepared) error {
	e := p.statement.AsOf
	if e == nil {
		return nil
	}
	if s.tx.state != inBlock && s.tx.statements == 0 {
		if !s.tx.asOf.IsEmpty() {
			return nil // The timestamp was already set when the query was prepared by a Parse message.
		}
		s.beginImplicit()
		s.rollbackKV() // Planning may have begun a KV transaction at the current time.
		return s.setAsOf(ctx, e)
	}
	if !p.statement.AsOfWithoutTables {
		return nil
	}
	at, err := s.evalAsOf(ctx, e)
	if err != nil {
		return err
	}
	if s.tx.asOf == at {
		return nil
	}
	return pgerror.New(pgerror.ActiveSQLTransaction,
		"AS OF SYSTEM TIME of a query cannot differ from that of its transaction").
		WithHint("Begin the transaction with BEGIN AS OF SYSTEM TIME …, or run the query by itself.")
}

// endAsOf commits the implicit transaction of a query with AS OF SYSTEM TIME, so that later statements of the pipeline
// or query string read current data.
func (s *Session) endAsOf(ctx context.Context, p *prepared) error {
	if p.statement.AsOf == nil || s.tx.asOf.IsEmpty() || s.tx.state != implicit {
		return nil
	}
	return s.commit(ctx)
}

// evalAsOf evaluates the operand of AS OF SYSTEM TIME. It is a timestamp, a negative interval, a number of nanoseconds
// since 1970 with the clock's logical component after the decimal point, or a string that contains one of these.
func (s *Session) evalAsOf(ctx context.Context, e parser.Expression) (at hlc.Timestamp, err error) {
	value, kind, err := s.evalOperand(ctx, e)
	if err != nil {
		return at, err
	}
	return s.pastTimestamp(ctx, kind, value)
}

// pastTimestamp converts the value of an operand, and checks that it is not in the future.
func (s *Session) pastTimestamp(ctx context.Context, kind *types.T, value types.Datum) (at hlc.Timestamp, err error) {
	if value.Null {
		return at, pgerror.New(pgerror.NullValueNotAllowed, "AS OF SYSTEM TIME must not be NULL")
	}
	if at, err = asof.Of(&s.types, kind, value); err != nil {
		return at, err
	}
	clock := s.server.config.Clock
	if clock.Now().Less(at) { // It may be a commit time from a node whose clock is ahead.
		if err := s.server.config.DB.PassBarrier(ctx); err != nil {
			return at, err
		}
	}
	switch {
	case clock.Now().Less(at):
		return at, pgerror.New(pgerror.InvalidParameterValue, "AS OF SYSTEM TIME is in the future")
	case at.WallTime <= 0:
		return at, pgerror.New(pgerror.InvalidParameterValue, "AS OF SYSTEM TIME must be after 1970-01-01 00:00:00+00")
	}
	return at, nil
}

// evalOperand evaluates an expression with the user's privileges, and lets it write nothing. If the session's KV
// transaction has not begun, which it cannot until its timestamp is known, it uses one at the present time.
func (s *Session) evalOperand(ctx context.Context, e parser.Expression) (types.Datum, *types.T, error) {
	s.beginImplicit()
	asOf, readOnly, deferrable, temporary := s.tx.asOf, s.tx.readOnly, s.tx.deferrable, s.tx.kv == nil
	defer func() {
		if temporary && s.tx.kv != nil {
			s.discardKV()
		}
		s.tx.asOf, s.tx.readOnly, s.tx.deferrable = asOf, readOnly, deferrable
	}()
	s.tx.readOnly = true
	if temporary {
		s.tx.asOf, s.tx.deferrable = hlc.Timestamp{}, false
	}
	if err := s.openSchema(ctx); err != nil {
		return types.DNull, nil, err
	}
	planning := s.planner.bindContext(ctx, s.tx.catalog, s.frame.query, nil)
	scalar, _, err := bind.TableExpression(planning, nil, e, nil, "AS OF SYSTEM TIME")
	if err != nil {
		return types.DNull, nil, err
	}
	env := &exec.Env{}
	s.fillEnv(env)
	value, err := exec.EvalScalar(ctx, env, scalar)
	if temporary { // A function may have opened a cursor.
		s.portals.closeIf(func(p *portal) bool { return !p.held && p.cursor != nil && p.query != nil })
	}
	return value, scalar.Type(), err
}
