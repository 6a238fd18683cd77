package sql

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// routineHost implements plpgsql.Host, which documents the methods.
type routineHost struct{ s *Session }

func (h routineHost) Types() *types.Context       { return &h.s.types }
func (h routineHost) Memory() *limit.Account      { return &h.s.account }
func (h routineHost) Setting(name string) string  { return h.s.settings.value(name) }
func (h routineHost) Describe(a plpgsql.Activity) { h.s.calls.describe(a) }
func (h routineHost) Trace(err error) error       { return h.s.calls.trace(err) }
func (h routineHost) Backtrace() string           { return h.s.calls.backtrace() }

func (h routineHost) Notice(severity string, e *pgerror.Error) error {
	return h.s.calls.notice(severity, e)
}

func (h routineHost) Subtransaction(ctx context.Context, run func() error) (*pgerror.Error, error) {
	return h.s.calls.subtransaction(ctx, run)
}

func (h routineHost) EndTransaction(ctx context.Context, commit, chain bool) error {
	return h.s.calls.endTransaction(ctx, commit, chain)
}

// Parse uses PostgreSQL's dialect whatever the session's is.
func (h routineHost) Parse(ctx context.Context, text string) ([]parser.Statement, error) {
	return h.s.server.parsed.parse(syntax{}.keyPrefix(), text, func(text string) ([]parser.Statement, error) {
		return postgres.Grammar.ParseWithin(ctx, h.s.memory, text)
	})
}

func (h routineHost) ResolveType(ctx context.Context, name *parser.TypeName) (*types.T, error) {
	if len(name.Names) == 2 {
		if err := h.s.requireSchema(ctx, name.Names[0]); err != nil {
			return nil, err
		}
	}
	return h.s.resolveType(ctx, name)
}

func (h routineHost) Collate(ctx context.Context, t *types.T, names []string) (*types.T, error) {
	return catalog.Collate(ctx, h.s.tx.catalog, t, names)
}

func (h routineHost) RowType(ctx context.Context, names []string) (*types.T, error) {
	name := catalog.Name{Object: names[len(names)-1]}
	if len(names) > 1 {
		name.Schema = names[len(names)-2]
	}
	if err := h.s.requireSchema(ctx, name.Schema); err != nil {
		return nil, err
	}
	r, err := h.s.tx.catalog.Unlocked().Relation(ctx, name)
	if err != nil {
		return nil, err
	}
	if catalog.HasRowType(r) {
		return catalog.RowTypeOf(ctx, h.s.tx.catalog, r)
	}
	t, err := catalog.TypeNamed(ctx, h.s.tx.catalog, names[max(len(names)-2, 0):], nil, 0)
	if pgerror.Code(err) == pgerror.UndefinedObject || err == nil && (!t.IsNamedRow() || t.Domain != 0) {
		return nil, pgerror.Newf(pgerror.UndefinedTable, "relation \"%s\" does not exist", strings.Join(names, "."))
	}
	return t, err
}

func (h routineHost) Prepare(source plpgsql.Source) plpgsql.Statement {
	return &nestedStatement{session: h.s, source: source}
}

// conversionKey identifies a conversion between two types.
type conversionKey struct{ from, to catalog.StoredType }

// conversionSource is the statement that converts a value.
var conversionSource = plpgsql.Source{Kind: plpgsql.Expression, SQL: "SELECT $1"}

func (h routineHost) Convert(ctx context.Context, d types.Datum, from, to *types.T) (types.Datum, error) {
	if from.OID == types.UnknownOID {
		from = types.Text
	}
	c, key := &h.s.routines, conversionKey{catalog.StoredTypeOf(from), catalog.StoredTypeOf(to)}
	n := c.conversions[key]
	if n == nil {
		if c.conversions == nil {
			c.conversions = map[conversionKey]*nestedStatement{}
		}
		n = &nestedStatement{session: h.s, source: conversionSource}
		c.conversions[key] = n
	}
	v := &conversion{value: [1]types.Datum{d}, t: [1]*types.T{from}}
	v.arguments = bind.Arguments{Values: v.value[:], Types: v.t[:]}
	_, err := n.Evaluate(ctx, &v.arguments, to, &v.result)
	return v.result, err
}

// conversion holds the argument and the result of conversionSource in one allocation.
type conversion struct {
	arguments bind.Arguments
	value     [1]types.Datum
	t         [1]*types.T
	result    types.Datum
}

func (h routineHost) Fetch(ctx context.Context, f *parser.Fetch, emit plpgsql.Emit) (plpgsql.Result, error) {
	return h.s.fetchInRoutine(ctx, f, emit)
}

func (h routineHost) CloseCursor(name string) error {
	if name == "" { // CLOSE would take this for ALL.
		return pgerror.New(pgerror.InvalidCursorName, `cursor "" does not exist`)
	}
	_, err := h.s.portals.runCloseCursor(&parser.CloseCursor{Name: name})
	return err
}
