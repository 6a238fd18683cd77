package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/planner"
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
}

// planContext returns the context for binding parts of the statement.
func (bn *binder) planContext(ctx context.Context) *bind.Context {
	return &bind.Context{
		Ctx: ctx, Resolver: bn.catalog, Types: bn.types, Text: bn.text,
		StoredGrammar:   postgres.StoredGrammar,
		ParseExpression: ParseExpression,
		BodyGrammar:     BodyGrammar,
		Definition:      true,
	}
}

// storedContext returns the context for binding stored SQL, whose errors have no positions.
func (bn *binder) storedContext(ctx context.Context) *bind.Context {
	c := bn.planContext(ctx)
	c.Text = ""
	return c
}

// bindExpression binds a default, check or generated column and deparses it.
func (bn *binder) bindExpression(
	ctx context.Context, table *catalog.Table, e parser.Expression, want *types.T, what string,
) (bound, error) {
	return bn.bindWith(bn.planContext(ctx), table, e, want, what)
}

// bindStored is like bindExpression for an expression that the catalog has stored as text.
func (bn *binder) bindStored(
	ctx context.Context, table *catalog.Table, text string, want *types.T, what string,
) (bound, error) {
	e, err := ParseExpression(text)
	if err != nil {
		return bound{}, err
	}
	return bn.bindWith(bn.storedContext(ctx), table, e, want, what)
}

func (bn *binder) bindWith(
	c *bind.Context, table *catalog.Table, e parser.Expression, want *types.T, what string,
) (bound, error) {
	s, columns, err := bind.TableExpression(c, table, e, want, what)
	if err != nil {
		return bound{}, err
	}
	if (what == "check constraints" || strings.HasPrefix(what, "index ")) && plan.UsesWholeRow(s) {
		// The stored text would expand the reference into a list of the table's current columns, and lose their field
		// names.
		return bound{}, pgerror.Unsupported("a reference to the whole row in " + what).
			WithHint("Name the columns instead.")
	}
	text := bind.DeparseStored(s, func(id plan.ColumnID) string {
		if table == nil {
			return ""
		}
		if column := table.Column(catalog.ColumnID(id)); column != nil {
			return quote(column.Name)
		}
		return ""
	}, bind.Renaming{})
	slices.Sort(columns)
	return bound{s, slices.Compact(columns), text}, nil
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
// views to be populated, because the query may never run.
func (bn *binder) describeQuery(ctx context.Context, query parser.Query) (*plan.Plan, error) {
	c := bn.planContext(ctx)
	c.DescribeOnly, c.Substitution, c.Trigger = true, bn.substitution, bn.trigger
	return planner.Build(c, query)
}

// describeComputed sets a computed column's stored text and readable name, using the current names of the table's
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

// describeIndexExpressions updates the readable form of a table's index expressions from their stored text.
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

// printSQL binds s, which is one of the stored SQL texts of the descriptor d, and returns it as SQL text again, with
// the renaming r applied.
func (bn *binder) printSQL(
	ctx context.Context, d catalog.Relation, s catalog.StoredSQL, r bind.Renaming,
) (string, error) {
	return printSQLIn(bn.storedContext(ctx), d, s, r)
}

// printSQLIn is printSQL in a given context.
func printSQLIn(c *bind.Context, d catalog.Relation, s catalog.StoredSQL, r bind.Renaming) (string, error) {
	if s.Rule != nil {
		return bind.RenameInRule(c, d, s.Rule, *s.Text, r)
	}
	if f, ok := d.(*catalog.Function); ok && s.IsQuery {
		statements, err := postgres.ParseStored(*s.Text)
		if err == nil {
			c, err = c.InRoutine(f)
		}
		if err != nil {
			return "", err
		}
		return bind.StoreRoutineStatement(c, statements[0].AST, r)
	}
	if s.IsQuery {
		query, err := parseStoredQuery(*s.Text)
		if err != nil {
			return "", err
		}
		return bind.DeparseRenamedQuery(c, query, r)
	}
	e, err := ParseExpression(*s.Text)
	if err != nil {
		return "", err
	}
	scalar, _, err := bind.TableExpression(c, s.Over, e, nil, "expressions")
	if err != nil {
		return "", err
	}
	return bind.DeparseStored(scalar, func(id plan.ColumnID) string {
		name := s.Over.Columns[id-1].Name
		switch {
		case d.Kind() == catalog.TypeKind:
			return "VALUE"
		case s.Over.ID == r.ColumnOf && name == r.Column:
			return quote(r.NewColumn)
		}
		return quote(name)
	}, r), nil
}

// rewriteSQL applies the renaming r to the stored SQL of the descriptor d. It returns a map from old text to new text
// that has only the texts that change.
func (bn *binder) rewriteSQL(ctx context.Context, d catalog.Relation, r bind.Renaming) (map[string]string, error) {
	if v, ok := d.(*catalog.View); ok && v.Orphaned {
		return nil, nil // A relation that the view reads has been dropped, so its query cannot be bound.
	}
	if r.Layout != nil && r.Types == nil {
		if depends, err := dependsOnLayout(d); err != nil || !depends {
			return nil, err
		}
	}
	texts := map[string]string{}
	for _, s := range catalog.StoredSQLOf(d) {
		if s.IsQuery && s.Over == nil && s.Rule == nil && d.Head().ID == r.ColumnOf {
			continue // The names of a view's columns are not part of its query.
		}
		if !s.IsQuery && r.Types == nil && (s.Over == nil || s.Over.ID != r.ColumnOf || r.NewColumn == "") {
			continue
		}
		before, err := bn.printSQL(ctx, d, s, bind.Renaming{})
		if err != nil {
			return nil, err
		}
		after, err := bn.printSQL(ctx, d, s, r)
		if err != nil {
			return nil, err
		}
		if after != before {
			texts[*s.Text] = after
		}
	}
	return texts, nil
}

// viewsUsing returns the views that use a column of a table.
func (bn *binder) viewsUsing(ctx context.Context, t *catalog.Table, column catalog.ColumnID) ([]*catalog.View, error) {
	return bn.viewsWhere(ctx, t, func(c *bind.Context, query parser.Query) (bool, error) {
		return bind.QueryUsesColumn(c, query, t.ID, t.Column(column).Name)
	})
}

// routinesUsing returns the routines whose SQL-standard bodies use a column of a table.
func (bn *binder) routinesUsing(
	ctx context.Context, t *catalog.Table, column string,
) (found []*catalog.Function, _ error) {
	for _, id := range t.Dependents {
		r, err := bn.catalog.RelationByID(ctx, id)
		if err != nil {
			return nil, err
		}
		f, ok := r.(*catalog.Function)
		if !ok || !slices.Contains(f.Reads(), t.ID) {
			continue
		}
		c, err := bn.storedContext(ctx).InRoutine(f)
		if err != nil {
			return nil, err
		}
		if uses, err := bind.RoutineUsesColumn(c, t.ID, column); err != nil {
			return nil, err
		} else if uses {
			found = append(found, f)
		}
	}
	return found, nil
}

// viewsWhere returns the views that read a table and whose queries satisfy test.
func (bn *binder) viewsWhere(
	ctx context.Context, t *catalog.Table, test func(*bind.Context, parser.Query) (bool, error),
) (views []*catalog.View, err error) {
	for _, id := range t.Dependents {
		r, err := bn.catalog.RelationByID(ctx, id)
		if err != nil {
			return nil, err
		}
		v := asView(r)
		if v == nil {
			continue
		}
		query, err := viewQuery(v)
		if err != nil {
			return nil, err
		}
		uses, err := test(bn.storedContext(ctx), query)
		if err != nil && !v.Orphaned {
			return nil, err
		}
		if uses {
			views = append(views, v)
		}
	}
	return views, nil
}

// policiesUsing returns the policies, of t and of other tables, that use a column of t.
func (bn *binder) policiesUsing(ctx context.Context, t *catalog.Table, column string) (found []policyName, _ error) {
	for _, id := range append([]catalog.ID{t.ID}, t.Dependents...) {
		r, err := bn.catalog.RelationByID(ctx, id)
		if err != nil {
			return nil, err
		}
		owner, ok := r.(*catalog.Table)
		if !ok {
			continue
		}
		for _, p := range owner.Policies {
			if id == t.ID && t.PolicyNamed(p.Name) == nil || id != t.ID && !slices.Contains(p.DependsOn, t.ID) {
				continue
			}
			for _, text := range slices.DeleteFunc([]string{p.Using, p.Check}, func(s string) bool { return s == "" }) {
				query, err := parseStoredQuery(text)
				if err != nil {
					return nil, err
				}
				if uses, err := bind.QueryUsesColumn(bn.storedContext(ctx), query, t.ID, column); err != nil {
					return nil, err
				} else if uses {
					found = append(found, policyName{owner, p.Name})
					break
				}
			}
		}
	}
	return found, nil
}

// bound is a bound expression over a table, with the columns that it uses and the text to store.
type bound struct {
	scalar  plan.Scalar
	columns []catalog.ColumnID
	text    string
}

// ParseExpression parses an expression as the catalog stores it.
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

// viewQuery parses a view's stored query.
func viewQuery(v *catalog.View) (parser.Query, error) { return parseStoredQuery(v.Query) }

// parseStoredQuery parses a query as the catalog stores it. The caller may change the result.
func parseStoredQuery(text string) (parser.Query, error) {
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
