package portal

import (
	"context"
	"strconv"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// IndirectColumns returns the current columns of the statement or cursor that an EXECUTE or FETCH names, or nil if it
// does not exist. For other statements it returns their own columns.
func (ps *Set) IndirectColumns(p *statement.Prepared) []plan.ResultColumn {
	switch n := p.Statement.AST.(type) {
	case *parser.Execute:
		if q := ps.Statements.Named(n.Name); q != nil && q.Name != "" {
			return q.Columns
		}
	case *parser.Fetch:
		if c := ps.Named(n.Cursor); c != nil && !n.Move {
			return c.Columns
		}
	default:
		return p.Columns
	}
	return nil
}

// Bind creates the portal of a Bind message. It returns error 08P01 if the arguments do not fit the statement,
// 42P03 if the name is in use, 25P02 in a failed block, and those of the types' input functions.
func (ps *Set) Bind(ctx context.Context, portalName []byte, p *statement.Prepared, a *client.BindArguments) error {
	if n := len(a.ParameterFormats); n > 1 && n != len(a.Parameters) {
		return pgerror.Newf(pgerror.ProtocolViolation, "bind message has %d parameter formats but %d parameters", n,
			len(a.Parameters))
	}
	if len(a.Parameters) != len(p.Parameters) {
		return pgerror.Newf(pgerror.ProtocolViolation,
			"bind message supplies %d parameters, but prepared statement \"%s\" requires %d", len(a.Parameters), p.Name,
			len(p.Parameters))
	}
	if err := ps.Tx.CheckFailed(p.Statement.AST); err != nil {
		return err
	}
	for _, f := range a.ResultFormats {
		if f != 0 && f != 1 {
			return pgerror.Newf(pgerror.InvalidParameterValue, "unsupported format code: %d", f)
		}
	}
	if old := ps.byName[string(portalName)]; old != nil {
		if len(portalName) > 0 {
			return pgerror.Newf(pgerror.DuplicateCursor, "cursor \"%s\" already exists", portalName)
		}
		ps.Close(old)
	}
	if ps.Tx.State == transaction.Idle {
		ps.Types.TransactionTime = ps.Activity.Now()
		ps.Types.StatementTime = ps.Types.TransactionTime
	}
	portal := ps.Create("", p, nil, a.ResultFormats)
	portal.Name, portal.Columns = string(portalName), ps.IndirectColumns(p)
	portal.statementBytes = p.Bytes
	if err := ps.parseParameters(ctx, portal, a); err != nil {
		ps.Account.Release(&portal.bytes)
		return err
	}
	ps.register(portal)
	if portal.Name == "" {
		ps.Statements.BindUnnamed(p)
	}
	return nil
}

// parseParameters reads and charges the parameters of a new portal. A short text can stand for a large value.
func (ps *Set) parseParameters(ctx context.Context, portal *Portal, a *client.BindArguments) error {
	var uncharged int64
	for i, text := range a.Parameters {
		t := ps.Planner.CurrentType(portal.Prepared.Parameters[i])
		d, err := ps.parseParameter(t, text, client.FormatOf(a.ParameterFormats, i))
		if err != nil {
			return parameterError(err, portal.Name, i)
		}
		portal.Parameters, uncharged = append(portal.Parameters, d), uncharged+d.Size()
		if uncharged > types.SmallValueBytes {
			if err := ps.charge(portal); err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			uncharged = 0
		}
	}
	return ps.charge(portal)
}

// parameterError adds the parameter's number to the context of an error.
func parameterError(err error, portal string, i int) error {
	e := client.Error(err)
	copied := *e
	if portal == "" {
		copied.Where = "unnamed portal parameter $" + strconv.Itoa(i+1)
	} else {
		copied.Where = "portal " + strconv.Quote(portal) + " parameter $" + strconv.Itoa(i+1)
	}
	return &copied
}

// parseParameter reads a parameter value in text (0) or binary (1) format.
func (ps *Set) parseParameter(t *types.T, value []byte, format int16) (_ types.Datum, err error) {
	switch {
	case value == nil:
		return types.DNull, nil
	case format == 1:
		return types.ParseClientBinary(ps.Types, t, value)
	case format != 0:
		return types.Datum{}, pgerror.Newf(pgerror.InvalidParameterValue, "unsupported format code: %d", format)
	case t.OID == types.Int4OID || t.OID == types.Int8OID:
		if i, ok := types.ShortInteger(value); ok {
			return types.Int(i), nil
		}
	}
	if value, err = ps.Types.ClientEncoding.Decode(value); err != nil {
		return types.Datum{}, err
	}
	if err := types.CheckClientText(value); err != nil {
		return types.Datum{}, err
	}
	return types.Parse(ps.Types, t, string(value))
}
