package bind

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file binds references to tables at earlier times. The time determines the table's columns and indexes, so it is
// evaluated here, and the plan serves one execution. See docs/design/history.md.

// History gives one execution of a statement access to earlier times. It is not safe for concurrent use.
type History interface {
	// Evaluate returns the value of an operand that has been bound as value. It evaluates each operand only once.
	Evaluate(ctx context.Context, operand parser.Expression, value plan.Scalar, parameters []types.Datum) (
		types.Datum, error)
	// Timestamp converts the value of an operand. The error is 22004 for NULL, and 22023 for a time in the future.
	Timestamp(ctx context.Context, t *types.T, value types.Datum) (hlc.Timestamp, error)
	// Transaction returns the timestamp of a historical transaction and the operand that has set it, or zero values.
	Transaction() (hlc.Timestamp, parser.Expression)
	// Present returns a timestamp above all acknowledged commits, or that of a historical transaction.
	Present(ctx context.Context) (hlc.Timestamp, error)
	// Schema is catalog.Transaction.PastAt, and has one result for each timestamp.
	Schema(ctx context.Context, at hlc.Timestamp) (*catalog.Past, error)
	// Changes visits the changes of a table and its descendants in (since, until].
	Changes(ctx context.Context, t *catalog.Table, since, until hlc.Timestamp, visit func(*RowChange) error) error
}

// historyState is what a binder knows about the statement's use of earlier times.
type historyState struct {
	// past is set while a relation of that time is bound, including the query of a view.
	past    *catalog.Past
	charged []*catalog.Past
	lists   []*changeList
	// used and awaitsValues are as in plan.Plan.
	used, awaitsValues bool
	// ofQuery is a clause that may be meant for a whole query, and routine is a called function that may read tables.
	ofQuery *parser.SystemTime
	routine string
}

// useHistory returns error 0A000 if the SQL that is being bound cannot have a construct that reads earlier times. For
// the body of a function, that only prevents its inlining.
func (b *binder) useHistory(construct string, at parser.Position) error {
	if b.c.History == nil || b.asWritten || b.trace != nil || b.inlining.active {
		return b.positioned(pgerror.Unsupported(construct+" in a stored definition").
			WithHint("Use a function whose body is a string."), at)
	}
	b.history.used, b.uncacheable = true, true
	return nil
}

// checkHistory returns error 0A000 if AS OF SYSTEM TIME may be meant for the tables that a function reads.
func (b *binder) checkHistory() error {
	if h := &b.history; h.ofQuery != nil && h.routine != "" {
		return b.fail(h.ofQuery.Position, pgerror.FeatureNotSupported,
			"AS OF SYSTEM TIME cannot apply to function %s in this statement", h.routine).
			WithHint("Write FOR SYSTEM_TIME AS OF after each table instead. The function then reads present rows.")
	}
	return nil
}

// planningValue evaluates an expression on which the binding of the statement depends. It returns nil if that needs
// parameters whose values are not known yet, or calls a function while a new routine is only checked.
func (b *binder) planningValue(e parser.Expression, construct string) (*plan.Constant, error) {
	outer, keepsForm, routine := b.c, b.keepsForm, b.history.routine
	defer func() { b.c, b.keepsForm, b.history.routine = outer, keepsForm, routine }()
	c := *outer
	c.DescribeOnly = c.DescribeOnly && c.Routine != nil // The expression is evaluated, so it needs its privileges.
	if sub := b.substitution(); sub != nil {
		c.Substitution = &Substitution{Variables: sub.Variables, Inline: true}
	}
	b.c, b.keepsForm = &c, true
	value, err := b.scalar(&scope{clause: clause{name: construct}}, e)
	if err == nil {
		value, err = b.textIfUnknown(value, leftmost(e))
	}
	switch {
	case err != nil:
		return nil, err
	case plan.HasSubquery(value):
		return nil, b.fail(b.subqueryAt, pgerror.FeatureNotSupported, "cannot use subquery in %s", construct)
	case plan.AnyScalar(value, func(s plan.Scalar) bool {
		p, ok := s.(*plan.Parameter)
		return ok && p.Index > len(c.Values)
	}), c.Routine != nil && plan.AnyCall(value, func(*types.Bound) bool { return true }):
		b.history.awaitsValues = true
		return nil, nil
	}
	d, err := c.History.Evaluate(b.ctx, e, value, c.Values)
	return &plan.Constant{Value: d, T: value.Type()}, err
}

// planningTime is planningValue for a time, and returns an empty one in place of nil.
func (b *binder) planningTime(e parser.Expression, construct string) (at hlc.Timestamp, _ error) {
	k, err := b.planningValue(e, construct)
	if err != nil || k == nil || b.c.Routine != nil {
		return at, err
	}
	return b.c.History.Timestamp(b.ctx, k.T, k.Value)
}

// pastOf returns the schema in which a reference with a clause is resolved. That is nil if the whole transaction has
// that time. It is also nil if the time is not known yet, so that the present table describes the statement.
func (b *binder) pastOf(clause *parser.SystemTime) (*catalog.Past, error) {
	const construct = "AS OF SYSTEM TIME"
	if err := b.useHistory(construct, clause.Position); err != nil {
		return nil, err
	}
	own, operand := b.c.History.Transaction()
	if operand == clause.Operand {
		return nil, nil
	}
	at, err := b.planningTime(clause.Operand, construct)
	if err != nil || at.IsEmpty() || at == own {
		return nil, err
	}
	if clause.OfQuery {
		b.history.ofQuery = clause
	}
	return b.schemaAt(at)
}

func (b *binder) schemaAt(at hlc.Timestamp) (*catalog.Past, error) {
	past, err := b.c.History.Schema(b.ctx, at)
	if err == nil && !slices.Contains(b.history.charged, past) {
		b.history.charged = append(b.history.charged, past)
		b.Charge(past.Bytes())
	}
	return past, err
}

// enterPast makes the binder resolve names and check privileges as a historical transaction does, until leave is
// called.
func (b *binder) enterPast(past *catalog.Past) (leave func()) {
	outer, c := b.c, *b.c
	c.Resolver = past.Transaction
	if outer.Rights != nil {
		c.Rights = func(ctx context.Context, role string) (*catalog.Rights, error) {
			present, err := outer.Rights(ctx, role)
			if err != nil {
				return nil, err
			}
			return past.Rights(ctx, present.Name())
		}
	}
	b.c, b.history.past = &c, past
	return func() { b.c, b.history.past = outer, nil }
}

// resolveAt returns the relation that had a name at an earlier time, or else the earlier version of the one that has
// the name now.
func (b *binder) resolveAt(past *catalog.Past, name parser.TableName) (catalog.Relation, error) {
	leave := b.enterPast(past)
	found, missing := b.resolve(name)
	leave()
	if pgerror.Code(missing) != pgerror.UndefinedTable {
		return found, missing
	}
	present, err := b.resolve(name)
	if err != nil {
		return nil, err
	}
	if found, err = past.RelationByID(b.ctx, present.Head().ID); found != nil || err != nil {
		return found, err
	}
	return nil, b.fail(name.Position, pgerror.UndefinedTable, "relation %q did not exist at %s", name.Name,
		past.At.Time().Format(plan.TimeLayout))
}

// timedReference binds a table reference that has a time.
func (b *binder) timedReference(s *scope, e *parser.TableReference, name string) (plan.Node, []*relation, error) {
	past, err := b.pastOf(e.AsOf)
	if err != nil {
		return nil, nil, err
	}
	cte := s.ctes.find(e.Name)
	isCTE := cte != nil && e.Schema == ""
	switch {
	case past == nil, isCTE && cte.parsed.Position >= e.AsOf.Begin && cte.parsed.Position < e.AsOf.End:
		return b.namedReference(s, e, name)
	case isCTE || b.isTransitionTable(e.TableName):
		return nil, nil, b.noHistory(e)
	}
	found, err := b.resolveAt(past, e.TableName)
	if err != nil {
		return nil, nil, err
	}
	leave := b.enterPast(past)
	node, relations, err := b.relationReference(s, e, found, name)
	leave()
	if err != nil {
		return nil, nil, err
	}
	r, p := relations[0], b.NewProjector(node)
	var fields []types.Field
	for i := range r.columns {
		c := &r.columns[i]
		if present := b.presentValue(past, c.value); present != c.value {
			id := p.Named(present, c.name)
			c.value, *b.label(id) = b.Variable(id), columnLabel{scope: s, relation: name, column: c.name}
		}
		if !c.hidden {
			fields = append(fields, types.Field{Name: c.name, Type: c.value.Type()})
		}
	}
	r.pastRow = b.presentRowType(found, fields)
	return p.Finish(), relations, nil
}

// noHistory returns the error for a time on something other than a user's table or view.
func (b *binder) noHistory(e *parser.TableReference) error {
	return b.fail(e.Position, pgerror.FeatureNotSupported, "%q cannot be read AS OF SYSTEM TIME in this statement",
		e.Name).WithDetail("Only the tables, views and materialized views of users can have a time of their own.")
}

// presentRowType returns the type for the old rows of a relation. That is its row type if that still has the same
// fields, and otherwise a record.
func (b *binder) presentRowType(old catalog.Relation, fields []types.Field) *types.T {
	present, err := b.c.Unlocked.RelationByID(b.ctx, old.Head().ID)
	b.Check(err)
	if present != nil {
		t, err := catalog.RowTypeOf(b.ctx, b.c.Resolver, present)
		b.Check(err)
		if slices.EqualFunc(t.Fields, fields, func(f, g types.Field) bool {
			return f.Name == g.Name && f.Type.Equal(g.Type) && f.Type.DeclaredOID() == g.Type.DeclaredOID()
		}) {
			return t
		}
	}
	return types.RecordOf(fields)
}

// presentValue converts an old value to its catalog.Past.PresentType. It returns value itself if it has that type.
func (b *binder) presentValue(past *catalog.Past, value plan.Scalar) plan.Scalar {
	from := value.Type()
	to, converts := past.PresentType(from)
	if to == from || (!converts && !from.HasDomain() && from.Elem == to.Elem && from.Enum == to.Enum) {
		return value
	}
	to = to.OrCollation(b.Collation)
	converted, err := b.checked(plan.InternalCall("present_value", 's', to, []plan.Scalar{value},
		func(ctx *types.Context, arguments []types.Datum) (types.Datum, error) {
			return convertVersion(ctx, from, to, arguments[0])
		}), to)
	b.Check(err)
	return converted
}

// convertVersion converts a value between two versions of a type, or between the types of two versions of a column. The
// fields of rows are matched by their IDs, and unrelated types through their text.
func convertVersion(ctx *types.Context, from, to *types.T, d types.Datum) (_ types.Datum, err error) {
	switch {
	case d.Null || from == to:
		return d, nil
	case from.Family == types.ArrayFamily && to.Family == types.ArrayFamily:
		old := d.Array()
		array := &types.Array{Elem: to.Elem, Dims: old.Dims, Bounds: old.Bounds, Elems: slices.Clone(old.Elems)}
		for i := 0; i < len(array.Elems) && err == nil; i++ {
			array.Elems[i], err = convertVersion(ctx, from.Elem, to.Elem, array.Elems[i])
		}
		return types.ArrayOf(array), err
	case from.OID != to.OID || from.Typmod != to.Typmod || (to.Enum != nil && !catalog.HasRank(to.Enum.Labels, d.I)):
		return convertExactly(ctx, from, to, d)
	case to.IsNamedRow():
		old, fields := from.Conform(d.Tuple()), slices.Repeat([]types.Datum{types.DNull}, len(to.Fields))
		for i := 0; i < len(fields) && err == nil; i++ {
			at := slices.IndexFunc(from.Fields, func(f types.Field) bool { return f.ID == to.Fields[i].ID })
			if at >= 0 {
				fields[i], err = convertVersion(ctx, from.Fields[at].Type, to.Fields[i].Type, old.Elems[at])
			}
		}
		return types.NewRow(to, fields), err
	}
	return d, nil
}

// isOutdated reports whether an index expression of an old table uses a function or type that has changed since. The
// entries of the index may then differ from the expression's values.
func (b *binder) isOutdated(t *catalog.Table, expression catalog.StoredSQL) bool {
	return t.Past != nil && slices.ContainsFunc(b.expand(expression).references, func(r catalog.Reference) bool {
		if r.ID != t.ID && (t.Past.HasChanged(r.ID) || t.Past.HasChanged(r.Element)) {
			return true
		}
		mayUseCode := r.Catalog != catalog.PgClass && r.ID >= catalog.FirstUserID
		return mayUseCode && t.Past.HasRedefinedCode()
	})
}

// convertExactly converts a value through its text. The error is 42804 if that would round or cut it.
func convertExactly(ctx *types.Context, from, to *types.T, d types.Datum) (types.Datum, error) {
	text := from.Text(ctx, d)
	converted, err := types.Parse(ctx, to, text)
	if err != nil || to.Text(ctx, converted) == text {
		return converted, err
	}
	if (from.Family != to.Family && from.Family == types.Text.Family) || from.OID == types.JSON.OID {
		// The text is only another spelling, unless the modifier of the new type has changed its value.
		if to.Typmod < 0 {
			return converted, nil
		}
		from = to.WithTypmod(-1)
		if d, err = types.Parse(ctx, from, text); err != nil {
			return d, err
		}
		text = from.Text(ctx, d)
	}
	// A text that the old type cannot read has only gained something, as 1.00 has for an integer.
	back, err := types.Parse(ctx, from, to.Text(ctx, converted))
	isSameNumber := err == nil && from.Family == types.DecimalFamily && types.Compare(from, back, d) == 0
	if err == nil && !isSameNumber && from.Text(ctx, back) != text {
		return d, pgerror.Newf(pgerror.DatatypeMismatch, "an old value of type %s does not fit type %s", from, to)
	}
	return converted, nil
}
