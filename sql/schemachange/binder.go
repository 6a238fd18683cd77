package schemachange

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// binder binds the expressions and queries in a statement and in stored SQL, and prints them for storage.
type binder struct {
	catalog *catalog.Transaction
	types   *types.Context
	// text is the query string to which the positions of binding errors refer.
	text string
	// substitution and trigger are those of the Config.
	substitution *bind.Substitution
	trigger      *types.TriggerEvent
	// author has the rights of the user, once a statement has begun.
	author *catalog.Rights
}

// planContext returns the context for binding parts of the statement.
func (bn *binder) planContext(ctx context.Context) *bind.Context {
	return &bind.Context{
		Ctx: ctx, Resolver: bn.catalog, Types: bn.types, Text: bn.text,
		StoredGrammar:   postgres.StoredGrammar,
		ParseExpression: ParseExpression,
		BodyGrammar:     BodyGrammar,
		Definition:      true,
		Author:          bn.author,
		Seal:            bn.catalog.Names().Seal,
	}
}

// storedContext returns the context for binding stored SQL, whose errors have no positions.
func (bn *binder) storedContext(ctx context.Context) *bind.Context {
	c := bn.planContext(ctx)
	c.Text = ""
	return c
}

// bindExpression binds an expression over the columns of a table.
func (bn *binder) bindExpression(
	ctx context.Context, table *catalog.Table, e parser.Expression, want *types.T, what string,
) (bound, error) {
	c := bn.planContext(ctx)
	s, columns, err := bind.TableExpression(c, table, e, want, what)
	inlined := func() plan.Scalar { return bind.ImmutableForm(c, table, e) }
	return bound{scalar: s, columns: columns, immutableForm: inlined}, err
}

// bindStored is bindExpression for a stored expression.
func (bn *binder) bindStored(
	ctx context.Context, table *catalog.Table, sql catalog.StoredSQL, want *types.T, what string,
) (bound, error) {
	b, err := bn.bindExpression(ctx, table, bind.StoredNode(sql), want, what)
	b.text = sql
	return b, err
}

// storeExpression is like bindExpression, and also returns the stored form.
func (bn *binder) storeExpression(
	ctx context.Context, table *catalog.Table, e parser.Expression, want *types.T, what string,
) (bound, error) {
	b, err := bn.bindExpression(ctx, table, e, want, what)
	if err != nil {
		return bound{}, err
	}
	if plan.UsesWholeRow(b.scalar) {
		// The stored text would expand the reference into a list of the table's current columns, and lose their field
		// names.
		return bound{}, pgerror.Unsupported("a reference to the whole row in " + what).
			WithHint("Name the columns instead.")
	}
	b.text, err = bind.StoreExpression(bn.planContext(ctx), table, b.scalar, want)
	return b, err
}

// asWritten returns a stored expression as a statement of this session would write it. As in PostgreSQL, that is bound
// again when the type of a column changes, because it may then need other operators and functions.
func (bn *binder) asWritten(ctx context.Context, t *catalog.Table, sql catalog.StoredSQL) (parser.Expression, error) {
	if sql == "" {
		return nil, nil
	}
	text, err := bind.DeparseStored(bn.exactContext(ctx), bind.DeparseFor, sql, t, false)
	if err != nil {
		return nil, err
	}
	return ParseExpression(text)
}

// queryAsWritten is asWritten for a stored query.
func (bn *binder) queryAsWritten(ctx context.Context, sql catalog.StoredSQL) (parser.Query, error) {
	text, err := bind.DeparseQuery(bn.exactContext(ctx), sql, false)
	if err != nil {
		return nil, err
	}
	return parseQuery(text)
}

// exactContext returns a context that prints constants so that they keep their values, whatever the session's settings.
func (bn *binder) exactContext(ctx context.Context) *bind.Context {
	c := bn.storedContext(ctx)
	formats := *bn.types
	formats.DateStyle, formats.IntervalStyle, formats.ExtraFloatDigits = 0, 0, 0 // These are the defaults.
	c.Types = &formats
	return c
}

// operatorOn resolves the operator with a possibly qualified name for two operands of type t. It fails with 42883 if
// there is none.
func (bn *binder) operatorOn(ctx context.Context, name []string, t *types.T) (*types.Bound, error) {
	value := &parser.ColumnReference{Position: parser.NoPosition, Names: []string{"value"}}
	e := &parser.Binary{Position: parser.NoPosition, Operator: name[len(name)-1], Left: value, Right: value}
	if len(name) > 1 {
		e.Schema = name[len(name)-2]
	}
	table := &catalog.Table{Columns: []catalog.Column{{ID: 1, Name: "value", Type: t}}}
	s, _, err := bind.TableExpression(bn.storedContext(ctx), table, e, nil, "index expressions")
	if err != nil {
		return nil, err
	}
	call, ok := s.(*plan.Call)
	if !ok || !call.Function.IsOperator() {
		return nil, pgerror.Unsupported("operator " + e.Operator + " in an exclusion constraint")
	}
	for _, operand := range call.Arguments {
		if cast, ok := operand.(*plan.Cast); ok && !cast.Cast.Relabel {
			return nil, pgerror.Newf(pgerror.UndefinedFunction, "operator requires run-time type coercion: %s %s %s",
				t, e.Operator, t)
		}
	}
	return call.Function, nil
}

// describeQuery returns the columns of a query. It evaluates nothing and does not require the query's materialized
// views to be populated, because the query may never run. adjust, if not nil, completes the context.
func (bn *binder) describeQuery(
	ctx context.Context, query parser.Query, adjust func(*bind.Context),
) (*plan.Plan, error) {
	c := bn.planContext(ctx)
	if adjust != nil {
		adjust(c)
	}
	c.DescribeOnly, c.Substitution, c.Trigger = true, bn.substitution, bn.trigger
	return planner.Build(c, query)
}

// describeComputed sets a computed column's stored form and readable name, using the current names of the table's
// columns.
func (bn *binder) describeComputed(t *catalog.Table, column *catalog.Column, b bound) {
	column.Computed, column.Uses, column.Bare = b.text, b.columns, bind.IsBareCall(b.scalar)
	column.Name = bind.DeparsePretty(b.scalar, func(id plan.ColumnID) string {
		return quote(t.Column(catalog.ColumnID(id)).Name)
	})
	if !column.Bare {
		column.Name = "(" + column.Name + ")"
	}
}

// describeIndexExpressions updates the readable form of a table's index expressions from their stored form.
func (bn *binder) describeIndexExpressions(ctx context.Context, d catalog.Relation) error {
	t, ok := d.(*catalog.Table)
	if !ok {
		return nil
	}
	for _, c := range t.ComputedColumns() {
		b, err := bn.bindStored(ctx, t, c.Computed, nil, "index expressions")
		if err != nil {
			return err
		}
		bn.describeComputed(t, c, b)
	}
	return nil
}

// bound is a bound expression over a table, with the columns that it uses and the text to store.
type bound struct {
	scalar  plan.Scalar
	columns []catalog.ColumnID
	text    catalog.StoredSQL
	// immutableForm calls bind.ImmutableForm.
	immutableForm func() plan.Scalar
}

func (b bound) isImmutable() bool {
	return plan.Volatility(b.scalar) == 'i' || b.immutableForm() != nil
}

// foldsToConstant reports whether PostgreSQL simplifies an immutable expression to a constant. It never folds the check
// of a domain.
func (b bound) foldsToConstant() bool {
	s := cmp.Or(b.immutableForm(), b.scalar)
	return plan.IsConstant(s) && !plan.AnyScalar(s, func(x plan.Scalar) bool {
		d, ok := x.(*plan.DomainValue)
		return ok && (d.NotNull || len(d.Checks) > 0)
	})
}

// ParseExpression parses an expression. Besides syntax errors, it returns XX001 if the text is not one expression.
func ParseExpression(text string) (parser.Expression, error) {
	statements, err := postgres.ParseStored("SELECT " + text)
	if err != nil {
		return nil, err
	}
	if len(statements) == 1 {
		if s, ok := statements[0].AST.(*parser.Select); ok && len(s.Targets) == 1 {
			return s.Targets[0].Expression, nil
		}
	}
	return nil, pgerror.Newf(pgerror.DataCorrupted, "stored expression %q is damaged", text)
}

// parseQuery parses a query or the definition of a graph.
func parseQuery(text string) (parser.Query, error) {
	statements, err := postgres.ParseStored(text)
	if err != nil {
		return nil, err
	}
	if len(statements) == 1 {
		if q, ok := statements[0].AST.(parser.Query); ok {
			return q, nil
		}
	}
	return nil, pgerror.Newf(pgerror.DataCorrupted, "stored query %q is damaged", text)
}
