package routine

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// routineHost implements plpgsql.Host, which documents the methods.
type routineHost struct{ runner *Runner }

func (h routineHost) Types() *types.Context { return h.runner.Types }

func (h routineHost) Memory() *limit.Account { return h.runner.Account }

func (h routineHost) Setting(name string) string { return h.runner.Settings.Value(name) }

func (h routineHost) Describe(a plpgsql.Activity) { h.runner.describe(a) }

func (h routineHost) Trace(err error) error { return h.runner.Notices.Trace(err) }

func (h routineHost) Backtrace() string { return h.runner.Notices.Backtrace() }

func (h routineHost) Notice(severity string, e *pgerror.Error) error {
	return h.runner.notice(severity, e)
}

func (h routineHost) Subtransaction(ctx context.Context, run func() error) (*pgerror.Error, error) {
	return h.runner.subtransaction(ctx, run)
}

func (h routineHost) EndTransaction(ctx context.Context, commit, chain bool) error {
	return h.runner.endTransaction(ctx, commit, chain)
}

func (h routineHost) Parse(ctx context.Context, text string) ([]parser.Statement, error) {
	return h.runner.Statements.ParseNested(ctx, text)
}

func (h routineHost) ResolveType(ctx context.Context, name *parser.TypeName) (*types.T, error) {
	if len(name.Names) == 2 {
		if err := h.runner.Guard.RequireSchema(ctx, name.Names[0]); err != nil {
			return nil, err
		}
	}
	return h.runner.Guard.ResolveType(ctx, name)
}

func (h routineHost) Collate(ctx context.Context, t *types.T, names []string) (*types.T, error) {
	return catalog.Collate(ctx, h.runner.Tx.Catalog, t, names)
}

func (h routineHost) RowType(ctx context.Context, names []string) (*types.T, error) {
	name := catalog.Name{Object: names[len(names)-1]}
	if len(names) > 1 {
		name.Schema = names[len(names)-2]
	}
	if err := h.runner.Guard.RequireSchema(ctx, name.Schema); err != nil {
		return nil, err
	}
	r, err := h.runner.Tx.Catalog.Unlocked().Relation(ctx, name)
	if err != nil {
		return nil, err
	}
	if catalog.HasRowType(r) {
		return catalog.RowTypeOf(ctx, h.runner.Tx.Catalog, r)
	}
	t, err := catalog.TypeNamed(ctx, h.runner.Tx.Catalog, names[max(len(names)-2, 0):], nil, 0)
	isOtherType := err == nil && (!t.IsNamedRow() || t.Domain != 0)
	if isOtherType || pgerror.Code(err) == pgerror.UndefinedObject {
		return nil, pgerror.Newf(pgerror.UndefinedTable, "relation \"%s\" does not exist", strings.Join(names, "."))
	}
	return t, err
}

func (h routineHost) Prepare(source plpgsql.Source) plpgsql.Statement {
	return &nestedStatement{runner: h.runner, source: source}
}

// conversionKey identifies a conversion between two types.
type conversionKey struct{ from, to catalog.StoredType }

// conversionSource is the statement that converts a value.
var conversionSource = plpgsql.Source{Kind: plpgsql.Expression, SQL: "SELECT $1"}

func (h routineHost) Convert(ctx context.Context, d types.Datum, from, to *types.T) (types.Datum, error) {
	if from.OID == types.UnknownOID {
		from = types.Text
	}
	c, key := &h.runner.cache, conversionKey{catalog.StoredTypeOf(from), catalog.StoredTypeOf(to)}
	n := c.conversions[key]
	if n == nil {
		if c.conversions == nil {
			c.conversions = map[conversionKey]*nestedStatement{}
		}
		n = &nestedStatement{runner: h.runner, source: conversionSource}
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
	return h.runner.fetchInRoutine(ctx, f, emit)
}

func (h routineHost) CloseCursor(name string) error {
	if name == "" { // CLOSE would take this for ALL.
		return pgerror.New(pgerror.InvalidCursorName, `cursor "" does not exist`)
	}
	_, err := h.runner.Portals.RunCloseCursor(&parser.CloseCursor{Name: name})
	return err
}

// TypeByName implements types.RoutineFunctions.
func (rn *Runner) TypeByName(ctx context.Context, name string) (*types.T, error) {
	host := routineHost{rn}
	parsed, err := plpgsql.ParseTypeName(ctx, host, name+"\n") // The name may end in a comment.
	if err != nil && pgerror.Code(err) != pgerror.Syntax {
		return nil, err
	}
	if parsed == nil {
		return nil, pgerror.Newf(pgerror.Syntax, "invalid type name \"%s\"", name)
	}
	t, err := host.ResolveType(ctx, parsed)
	if err != nil {
		return nil, client.Error(err).WithPosition(0)
	}
	return t, nil
}

// DomainViolation implements types.RoutineFunctions.
func (rn *Runner) DomainViolation(ctx context.Context, t *types.T, d types.Datum) (*pgerror.Error, error) {
	rn.Scope.CallAuthor = "" // The domain's owner has written the calls in its constraints.
	check, _, err := rn.Planner.DomainCheck(ctx, t)
	if err != nil {
		return nil, err
	}
	return check(d)
}
