package bind

import (
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

func (b *binder) join(s *scope, e *parser.Join) (plan.Node, []*relation, error) {
	if b.trace != nil {
		b.trace.joins = append(b.trace.joins, e)
	}
	side := func(e parser.TableExpression, nullable bool) (plan.Node, []*relation, error) {
		before := b.nesting.nullableSides
		defer func() { b.nesting.nullableSides = before }()
		if nullable {
			b.nesting.nullableSides++
		}
		return b.tableExpression(s, e)
	}
	left, leftRelations, err := side(e.Left, e.Kind == parser.RightJoin || e.Kind == parser.FullJoin)
	if err != nil {
		return nil, nil, err
	}
	// LATERAL items on the right side can see the left side.
	setLateral(leftRelations, true, e.Kind == parser.InnerJoin || e.Kind == parser.LeftJoin)
	outside := s.relations
	s.relations = append(slices.Clone(outside), leftRelations...)
	right, rightRelations, err := side(e.Right, e.Kind == parser.LeftJoin || e.Kind == parser.FullJoin)
	s.relations = outside
	if err != nil {
		return nil, nil, err
	}
	// The relation names must be unique within the join.
	inner := &scope{parent: s.parent, ctes: s.ctes, clause: clauseJoin}
	if err := b.addRelations(inner, leftRelations); err != nil {
		return nil, nil, err
	}
	if err := b.addRelations(inner, rightRelations); err != nil {
		return nil, nil, err
	}
	setLateral(inner.relations, false, true)
	kind := [...]plan.JoinKind{plan.Inner, plan.Left, plan.Right, plan.Full}[e.Kind]
	merged, on, err := b.joinUsing(inner, e, kind, leftRelations, rightRelations)
	if err != nil {
		return nil, nil, err
	}
	if e.On != nil {
		s.relations = inner.relations
		outerClause := s.clause
		s.clause = clauseJoin
		condition, err := b.boolean(s, e.On, "JOIN/ON")
		s.relations, s.clause = outside, outerClause
		if err != nil {
			return nil, nil, err
		}
		on = plan.Conjuncts(condition, on)
	}
	node := plan.NewJoin(kind, left, right, on)
	if node.Lateral && (kind == plan.Right || kind == plan.Full) {
		return nil, nil, b.unsupported(e.Position, "LATERAL in a RIGHT or FULL JOIN")
	}
	if kind == plan.Right || kind == plan.Full {
		b.markNullable(s, &node.Left, leftRelations)
	}
	if kind == plan.Left || kind == plan.Full {
		b.markNullable(s, &node.Right, rightRelations)
	}
	relations, err := b.joinRelations(e, merged, leftRelations, rightRelations)
	if err == nil && b.trace != nil && e.Alias != nil {
		b.trace.items[e] = relations[0]
	}
	return node, relations, err
}

// markNullable marks the relations on the nullable side of an outer join. It also gives each a presence column, created
// on first use, which is NULL exactly in the rows where the join found no match for the relation.
func (b *binder) markNullable(s *scope, side *plan.Node, relations []*relation) {
	nested := map[*relation]bool{}
	for _, r := range relations {
		nested[r] = r.nullable
		if r.nullable {
			continue
		}
		r.nullable, r.presence = true, sync.OnceValue(func() plan.ColumnID {
			if r.scan != nil {
				return primaryKeyOf(r.scan)[0]
			}
			id := b.newColumn("present", types.Boolean, columnLabel{scope: s, relation: r.name, column: "*"})
			// If this side contains another outer join, create the presence columns of its relations first, so that the
			// projection below passes them through.
			for _, inner := range relations {
				if nested[inner] {
					inner.presence()
				}
			}
			*side = &plan.Project{
				Input: *side, Keep: plan.UniqueIDs((*side).Output()),
				Items: []plan.Item{{ID: id, Value: plan.BoolConstant(true)}},
			}
			return id
		})
		if b.writes {
			r.presence() // SET and RETURNING are bound after the projections that must pass the column through.
		}
	}
}

// joinRelations returns the relations that a join adds to the scope: those of both sides, for qualified names, and the
// join itself, for unqualified names. The join has each merged column once, before the other columns.
func (b *binder) joinRelations(e *parser.Join, merged []relationColumn, left, right []*relation) ([]*relation, error) {
	isMerged := func(name string) bool {
		return slices.ContainsFunc(merged, func(c relationColumn) bool { return c.name == name })
	}
	whole := &relation{columnsVisible: true, columns: slices.Clone(merged)}
	for _, side := range [][]*relation{left, right} {
		for _, r := range side {
			if !r.columnsVisible {
				continue
			}
			whole.columns = slices.Grow(whole.columns, len(r.columns))
			for _, c := range r.columns {
				if !isMerged(c.name) && !c.isSystem() {
					whole.columns = append(whole.columns, c)
				}
			}
		}
	}
	if e.Alias != nil {
		whole.name, whole.nameVisible = e.Alias.Name, true
		visible := 0
		for i := range whole.columns {
			if !whole.columns[i].hidden && visible < len(e.Alias.Columns) {
				whole.columns[i].name = e.Alias.Columns[visible]
				visible++
			}
		}
		if visible < len(e.Alias.Columns) {
			return nil, b.fail(parser.NoPosition, pgerror.InvalidColumnReference,
				"join expression %q has %d columns available but %d columns specified", whole.name, visible,
				len(e.Alias.Columns))
		}
		return []*relation{whole}, nil
	}
	all := append(slices.Clone(left), right...)
	for _, r := range all {
		r.columnsVisible = false
	}
	all = append(all, whole)
	if e.UsingAlias != "" {
		if slices.ContainsFunc(all, func(r *relation) bool { return r.nameVisible && r.name == e.UsingAlias }) {
			return nil, pgerror.Newf(pgerror.DuplicateAlias, "table name %q specified more than once", e.UsingAlias)
		}
		all = append(all, &relation{name: e.UsingAlias, nameVisible: true, columns: merged})
	}
	return all, nil
}

// asMergedColumn gives one side of USING the common type t, but lets it keep its own collation.
func (b *binder) asMergedColumn(side plan.Scalar, t *types.T) (plan.Scalar, error) {
	if t.IsCollatable() {
		t = b.castResult(side, t)
	}
	x, err := b.mustCoerce(side, t, types.ImplicitCast, parser.NoPosition)
	// A modifier of one side matters only to a table that is created from the result. Elsewhere, a cast that drops it
	// would hide the column from its indexes.
	if err != nil || hasExactly(x, t) || (!b.c.NewTable && x.Type().Domain == t.Domain) {
		return x, err
	}
	cast, _ := types.FindCast(x.Type(), t, types.ImplicitCast)
	return &plan.Cast{Input: x, Cast: cast, Implicit: true}, nil
}

func hasExactly(x plan.Scalar, t *types.T) bool {
	return x.Type().OID == t.OID && x.Type().Typmod == t.Typmod && x.Type().Domain == t.Domain
}

// joinUsing returns the merged columns and the conditions of USING or NATURAL.
func (b *binder) joinUsing(
	inner *scope, e *parser.Join, kind plan.JoinKind, left, right []*relation,
) ([]relationColumn, []plan.Scalar, error) {
	var names []string
	operators := map[string]string{}
	for i, name := range e.Using {
		if i > 0 && b.reference(name) != nil {
			operators[e.Using[i-1]] = name
		} else {
			names = append(names, name)
		}
	}
	if e.Natural {
		names = commonNames(left, right)
	} else if e.LooseCoercion { // MySQL orders the merged columns as the outer table does.
		order := commonNames(left, right)
		if kind == plan.Right {
			order = commonNames(right, left)
		}
		slices.SortStableFunc(names, func(a, b string) int { return slices.Index(order, a) - slices.Index(order, b) })
	}
	var merged []relationColumn
	var on []plan.Scalar
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, nil, pgerror.Newf(pgerror.DuplicateColumn,
				"column name %q appears more than once in USING clause", name)
		}
		l, err := b.usingColumn(left, name, "left")
		if err != nil {
			return nil, nil, err
		}
		r, err := b.usingColumn(right, name, "right")
		if err != nil {
			return nil, nil, err
		}
		equal, err := b.binaryOf("=", l, r, &parser.Binary{
			Position: parser.NoPosition, LooseCoercion: e.LooseCoercion, Schema: operators[name],
		})
		if err == nil && isUserOperator(equal) {
			equal, err = b.asBoolean(equal, "JOIN/USING", parser.NoPosition)
		}
		if err != nil {
			return nil, nil, err
		}
		a, err := b.alternatives(e.LooseCoercion, "JOIN/USING", []plan.Scalar{l, r}, []parser.Position{
			parser.NoPosition, parser.NoPosition,
		})
		if err != nil {
			return nil, nil, err
		}
		on = append(on, equal)
		lc, rc, t := a.List[0], a.List[1], a.Type
		if l.Type().Domain != r.Type().Domain { // In PostgreSQL, a column of a domain has no modifier.
			t = t.WithTypmod(-1)
		}
		if kind != plan.Full && !e.LooseCoercion {
			if lc, err = b.asMergedColumn(l, t); err != nil {
				return nil, nil, err
			}
			if rc, err = b.asMergedColumn(r, t); err != nil {
				return nil, nil, err
			}
		}
		value := lc
		switch kind {
		case plan.Inner:
			// Both sides are equal in an inner join, so take the merged column from the side that needs no cast. For
			// example, joining integer 1 with numeric 1.0 then returns 1.0, as in PostgreSQL.
			if !hasExactly(l, t) && hasExactly(r, t) && !e.LooseCoercion {
				value = rc
			}
		case plan.Right:
			value = rc
		case plan.Full:
			value = &plan.Coalesce{Arguments: []plan.Scalar{lc, rc}, T: t}
		}
		if b.trace != nil && !e.LooseCoercion && value != l && value != r {
			b.trace.merged[value] = mergedColumn{e, name}
		}
		merged = append(merged, relationColumn{name: name, value: value})
	}
	if b.trace != nil {
		b.trace.relations[e] = tracedRelation{columns: names, equalities: slices.Clone(on)}
	}
	return merged, on, nil
}

func commonNames(left, right []*relation) []string {
	var names []string
	for _, l := range left {
		if !l.columnsVisible {
			continue
		}
		for _, c := range l.columns {
			if c.hidden {
				continue
			}
			for _, r := range right {
				if !r.columnsVisible {
					continue
				}
				if i := slices.IndexFunc(r.columns, func(o relationColumn) bool {
					return o.name == c.name && !o.hidden
				}); i >= 0 {
					names = append(names, c.name)
				}
			}
		}
	}
	return names
}

func (b *binder) usingColumn(side []*relation, name, which string) (plan.Scalar, error) {
	var found plan.Scalar
	for _, r := range side {
		if !r.columnsVisible {
			continue
		}
		v, n := r.column(b, name)
		if n > 1 || (n == 1 && found != nil) {
			return nil, pgerror.Newf(pgerror.AmbiguousColumn,
				"common column name %q appears more than once in %s table", name, which)
		}
		if n == 1 {
			found = v
		}
	}
	if found == nil {
		return nil, pgerror.Newf(pgerror.UndefinedColumn,
			"column %q specified in USING clause does not exist in %s table", name, which)
	}
	return found, nil
}
