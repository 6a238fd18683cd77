package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// trace maps the nodes of a syntax tree to the results of binding them. The query printer walks the syntax tree and
// uses the trace to print it with names and types resolved.
type trace struct {
	// anyValues are the ungrouped columns that MySQL's dialect has accepted. They are printed within an aggregate.
	anyValues []*plan.Variable
	// soleItemQuery is the outermost query if its own columns are printed without the name of their relation, as
	// PostgreSQL 16 does if there is only one. omitsQualifiers is set while they are.
	soleItemQuery   parser.Node
	omitsQualifiers bool
	scalars         map[parser.Expression]plan.Scalar
	calls           map[plan.ColumnID]*parser.Call
	subqueries      map[*plan.Subquery]*parser.Subquery
	selects         map[*parser.Select]*tracedSelect
	aggregates      map[plan.ColumnID]*aggregateCall
	windows         map[plan.ColumnID]*windowCall
	groupings       map[plan.ColumnID]*groupingCall
	sets            map[plan.ColumnID]plan.SetItem
	relations       map[parser.TableExpression]tracedRelation
	// names are the names of the column references that go through the alias of a join.
	names map[plan.Scalar]columnName
	// items are the FROM items that have or need a name. owners maps columns to their FROM items.
	items  map[parser.TableExpression]*relation
	owners map[plan.ColumnID]*relation
	// merged are the columns of USING that are not just those of one side.
	merged map[plan.Scalar]mergedColumn
	// rows are the rows of each VALUES list, converted to the types of its columns.
	rows map[*parser.Values][][]plan.Scalar
	// positions maps the ORDER BY keys of set operations to column numbers, starting at 1.
	positions map[parser.Expression]int
	// width is the number of the query's result columns.
	width int
	// joins are all joins of the query.
	joins []*parser.Join
	// outputs are the column names of each FROM item other than a join, with aliases applied.
	outputs map[parser.TableExpression][]string
	// unqualified are the names that were looked up without a relation's name.
	unqualified []string
	// wholeRows are the names of the FROM items whose whole row is used.
	wholeRows []string
	// sources maps the columns of tables, views and functions to their origin. hasTarget is set if one of the relations
	// is a target, whose columns may get any name.
	sources   map[plan.ColumnID]columnSource
	hasTarget bool
	// matches are the uses of GRAPH_TABLE, and paths maps the results of path_length to their path variables.
	matches map[*parser.GraphTable]tracedMatch
	paths   map[plan.ColumnID]string
	// groupedByKey are the primary keys in GROUP BY that allow another column of their table to be selected.
	groupedByKey []catalog.ID
}

// tracedSelect holds the bound clauses of a SELECT.
type tracedSelect struct {
	targets []target
	visible int
	where   plan.Scalar
	having  plan.Scalar
	order   []orderKey
	on      []int
	// windows are the entries of the WINDOW clause.
	windows map[*parser.Window]*windowCall
	// out is the query's result, with the types that its context gave it.
	out *query
}

// tracedRelation is the result of binding a FROM item. relation is nil for a CTE. For a join, columns are those of
// USING or NATURAL, and equalities are their comparisons. For a function, columns are the item's name followed by its
// column names. frozen is the result of frozenColumns if the item's columns can change.
type tracedRelation struct {
	relation   catalog.Relation
	columns    []string
	equalities []plan.Scalar
	frozen     []catalog.NamedColumn
	// functions are the function calls of the item, and sets are their bound forms.
	functions []parser.FunctionItem
	sets      []plan.SetItem
}

func newTrace() *trace {
	return &trace{
		names: map[plan.Scalar]columnName{}, items: map[parser.TableExpression]*relation{},
		owners: map[plan.ColumnID]*relation{}, merged: map[plan.Scalar]mergedColumn{},
		rows: map[*parser.Values][][]plan.Scalar{}, positions: map[parser.Expression]int{},
		scalars: map[parser.Expression]plan.Scalar{}, calls: map[plan.ColumnID]*parser.Call{},
		subqueries: map[*plan.Subquery]*parser.Subquery{}, selects: map[*parser.Select]*tracedSelect{},
		aggregates: map[plan.ColumnID]*aggregateCall{}, windows: map[plan.ColumnID]*windowCall{},
		groupings: map[plan.ColumnID]*groupingCall{}, sets: map[plan.ColumnID]plan.SetItem{},
		relations: map[parser.TableExpression]tracedRelation{}, outputs: map[parser.TableExpression][]string{},
		sources: map[plan.ColumnID]columnSource{}, matches: map[*parser.GraphTable]tracedMatch{},
		paths: map[plan.ColumnID]string{},
	}
}

// recordOutputs records the column names of a FROM item. t may be nil.
func (t *trace) recordOutputs(e parser.TableExpression, relations []*relation) {
	if t == nil {
		return
	}
	var names []string
	for _, r := range relations {
		t.items[e] = r
		for _, c := range r.columns {
			if v, ok := c.value.(*plan.Variable); ok {
				t.owners[v.ID] = r
			}
			if !c.hidden {
				names = append(names, c.name)
			}
		}
	}
	t.outputs[e] = names
}

// recordColumns records the columns of a table or view in FROM, before they get aliases. t may be nil.
func (t *trace) recordColumns(e *parser.TableReference, r *relation) {
	if t == nil {
		return
	}
	traced := t.relations[e]
	traced.frozen, t.hasTarget = frozenColumns(r), t.hasTarget || e.IsTarget
	for _, c := range r.columns {
		if v, ok := c.value.(*plan.Variable); ok && traced.relation.Head().ID >= catalog.FirstUserID {
			t.sources[v.ID] = columnSource{
				column:   catalog.ColumnAddress(traced.relation.Head().ID, c.id),
				isTarget: e.IsTarget && !c.id.IsSystem(),
			}
		}
	}
	t.relations[e] = traced
}

// recordWholeRow records a reference to the whole row of a FROM item. t may be nil.
func (t *trace) recordWholeRow(r *relation) {
	if t != nil {
		t.wholeRows = append(t.wholeRows, r.name)
	}
}

// record records a SELECT before it is rewritten for grouping. It copies the calls, which that modifies in place.
func (t *trace) record(q *selectBinder) error {
	s := &tracedSelect{visible: q.visible, where: q.where, having: q.having, order: q.order, on: q.on,
		windows: map[*parser.Window]*windowCall{}}
	for written, w := range q.s.boundWindows {
		s.windows[written] = w.clone()
	}
	for i, x := range q.targets {
		if q.options.keepUnknown && i < q.visible {
			s.targets = append(s.targets, x)
			continue
		}
		v, err := q.b.textIfUnknown(x.value, x.position)
		if err != nil {
			return err
		}
		x.value = v
		s.targets = append(s.targets, x)
	}
	t.selects[q.e] = s
	for _, a := range q.s.aggregates {
		written := *a
		written.direct = slices.Clone(a.direct)
		t.aggregates[a.id] = &written
	}
	for _, w := range q.s.windows {
		t.windows[w.id] = w.clone()
	}
	for _, g := range q.s.groupings {
		t.groupings[g.id] = g
	}
	for _, c := range q.s.sets {
		written := c.item
		written.Arguments = slices.Clone(written.Arguments)
		for _, id := range c.item.Columns {
			t.sets[id] = written
		}
	}
	return nil
}

// isCall reports whether a column is the result of an aggregate, window, GROUPING, set-returning or path_length call. t
// may be nil.
func (t *trace) isCall(id plan.ColumnID) bool {
	if t == nil {
		return false
	}
	_, set := t.sets[id]
	return t.aggregates[id] != nil || t.windows[id] != nil || t.groupings[id] != nil || set || t.paths[id] != ""
}

// rename sets the names of a query's result columns.
func (t *trace) rename(q parser.Query, columns []string) {
	for {
		x, ok := q.(*parser.SetOperation)
		if !ok {
			break
		}
		q = x.Left
	}
	if e, ok := q.(*parser.Select); ok && t.selects[e] != nil {
		s := t.selects[e]
		for i := range min(s.visible, len(columns)) {
			s.targets[i].name = columns[i]
		}
	}
}

// omitQualifiers sets t.omitsQualifiers, and returns a function that restores it.
func (t *trace) omitQualifiers(omit bool) (restore func()) {
	old := t.omitsQualifiers
	t.omitsQualifiers = omit
	return func() { t.omitsQualifiers = old }
}
