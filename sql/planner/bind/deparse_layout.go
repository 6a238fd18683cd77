package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// A stored query sees the columns that its relations had when it was defined (binder.freeze), but the text that is
// shown must mean the same for the columns that they have now. That takes three adjustments, which PostgreSQL makes
// too. A renamed column gets its new name, unless the query depends on the old one, as with USING. Lists of column
// aliases are positional, so they are rewritten. A new column can make a name ambiguous, as in "a JOIN b ON true JOIN c
// USING (x)" when b gains a column x, so it gets an alias that the query does not use.

// outputColumn is a column of a FROM item. Its address identifies it at both times.
type outputColumn struct{ name string }

// outputs are the columns of a FROM item at the definition, and now.
type outputs struct{ before, after []*outputColumn }

// followCurrentColumns chooses the names of the columns of a stored query's FROM items, and sets p.columnAliases.
func (p *queryPrinter) followCurrentColumns() {
	done := map[parser.TableExpression]outputs{}
	for e, r := range p.trace.items {
		if r.current != nil {
			done[e] = p.currentOutputs(e, r)
		}
	}
	for _, j := range p.trace.joins {
		p.outputsOf(j, done)
	}
}

// numberDuplicateColumns gives an alias to each column of a subquery, a function or a named join that has the name of
// an earlier one.
func (p *queryPrinter) numberDuplicateColumns() {
	for e, r := range p.trace.items {
		var names []string
		columns := visibleColumns(r.columns)
		for _, c := range columns {
			names = append(names, c.name)
		}
		if p.trace.relations[e].frozen != nil ||
			len(slices.Compact(slices.Sorted(slices.Values(names)))) == len(names) {
			continue
		}
		for i, c := range columns {
			if v, ok := c.value.(*plan.Variable); ok && slices.Contains(names[:i], c.name) {
				names[i] = p.nameForAdded(e, c.name, names, nil)
				p.renameColumn(r, v.ID, names[i])
			}
		}
		p.columnAliases[e], p.trace.outputs[e] = names, names
	}
}

// renameColumn changes the name by which the references to a column of a FROM item are printed.
func (p *queryPrinter) renameColumn(r *relation, id plan.ColumnID, name string) {
	if p.trace.owners[id] == r {
		p.binder.label(id).column = name
	}
	for x, n := range p.trace.names {
		if v, ok := x.(*plan.Variable); ok && n.relation == r && v.ID == id {
			p.trace.names[v] = columnName{r, name}
		}
	}
}

func visibleColumns(columns []relationColumn) []relationColumn {
	return slices.DeleteFunc(slices.Clone(columns), func(c relationColumn) bool { return c.hidden })
}

// currentOutputs is followCurrentColumns for one table, view or function.
func (p *queryPrinter) currentOutputs(e parser.TableExpression, r *relation) (o outputs) {
	frozen, current := visibleColumns(r.columns), visibleColumns(r.current)
	aliased := len(frozen)
	if reference, ok := e.(*parser.TableReference); ok {
		aliased = len(columnAliases(reference.Alias))
	}
	var own, kept, renamed []string
	positions := make([]int, len(current))
	for i, c := range current {
		at := slices.IndexFunc(frozen, func(f relationColumn) bool { return f.id == c.id })
		positions[i], own = at, append(own, c.name)
		if at < 0 {
			kept, renamed = append(kept, ""), append(renamed, "")
			continue
		}
		name := frozen[at].name
		kept = append(kept, name)
		if at >= aliased && !p.trace.relies(e, name) && !p.trace.relies(e, c.name) {
			name = c.name
		}
		renamed = append(renamed, name)
	}
	names := renamed
	for i, name := range renamed {
		if name != kept[i] && (slices.Contains(renamed[:i], name) || slices.Contains(renamed[i+1:], name)) {
			names = kept
		}
	}
	o.before = newOutputColumns(p.trace.outputs[e])
	for i, at := range positions {
		if at < 0 {
			names[i] = p.nameForAdded(e, own[i], names, own)
			o.after = append(o.after, &outputColumn{names[i]})
			continue
		}
		o.before[at].name, o.after = names[i], append(o.after, o.before[at])
		p.binder.label(frozen[at].value.(*plan.Variable).ID).column = names[i]
	}
	if _, isFunction := e.(*parser.FunctionReference); slices.Equal(names, own) && !isFunction {
		names = nil
	}
	p.columnAliases[e] = names
	return o
}

// relies reports whether the query may use a name without the name of a FROM item as its qualifier, so that a column of
// that item can neither lose the name nor gain it.
func (t *trace) relies(item parser.TableExpression, name string) bool {
	if slices.Contains(t.unqualified, name) || slices.Contains(t.wholeRows, name) {
		return true
	}
	exposesName := func(j *parser.Join) bool {
		return slices.Contains(t.relations[j].columns, name) && joinContains(j, item)
	}
	return (t.inAliasedJoin(item) && t.mentions(name)) || slices.ContainsFunc(t.joins, exposesName)
}

// nameForAdded returns a name for a new column that no name in the query could resolve to. taken are the printed names
// of the item's other columns so far, and own their real names.
func (p *queryPrinter) nameForAdded(item parser.TableExpression, name string, taken, own []string) string {
	alias := name
	for i := 1; slices.Contains(taken, alias) || p.trace.relies(item, alias) ||
		(alias != name && slices.Contains(own, alias)); i++ {
		alias = numberedName(name, i)
	}
	return alias
}

// mentions reports whether name is already in use in the query: as a column of a FROM item, as a column alias of a
// join, or as an unqualified reference.
func (t *trace) mentions(name string) bool {
	for _, columns := range t.outputs {
		if slices.Contains(columns, name) {
			return true
		}
	}
	return slices.Contains(t.unqualified, name) ||
		slices.ContainsFunc(t.joins, func(j *parser.Join) bool { return slices.Contains(columnAliases(j.Alias), name) })
}

// inAliasedJoin reports whether a FROM item is part of a join that has an alias, which hides the item's own name.
func (t *trace) inAliasedJoin(item parser.TableExpression) bool {
	return slices.ContainsFunc(t.joins, func(j *parser.Join) bool { return j.Alias != nil && joinContains(j, item) })
}

func joinContains(e, item parser.TableExpression) bool {
	j, isJoin := e.(*parser.Join)
	return e == item || (isJoin && (joinContains(j.Left, item) || joinContains(j.Right, item)))
}

// outputsOf returns the columns of a FROM item and, if it is a join, adjusts its aliases. done has the items that have
// already been visited.
func (p *queryPrinter) outputsOf(e parser.TableExpression, done map[parser.TableExpression]outputs) outputs {
	if o, ok := done[e]; ok {
		return o
	}
	j, ok := e.(*parser.Join)
	if !ok {
		columns := newOutputColumns(p.trace.outputs[e])
		return outputs{columns, columns}
	}
	left, right := p.outputsOf(j.Left, done), p.outputsOf(j.Right, done)
	using := p.trace.relations[j].columns
	merged := newOutputColumns(using)
	join := func(left, right []*outputColumn) []*outputColumn {
		isMerged := func(c *outputColumn) bool { return slices.Contains(using, c.name) }
		return slices.Concat(merged, slices.DeleteFunc(slices.Concat(left, right), isMerged))
	}
	o := outputs{join(left.before, right.before), join(left.after, right.after)}
	if aliases := columnAliases(j.Alias); len(aliases) > 0 {
		for i, name := range aliases {
			o.before[i].name = name
		}
		p.columnAliases[j] = outputNamesOf(o.after)
	}
	done[j] = o
	return o
}

func newOutputColumns(names []string) []*outputColumn {
	columns := make([]*outputColumn, len(names))
	for i, name := range names {
		columns[i] = &outputColumn{name}
	}
	return columns
}

func outputNamesOf(columns []*outputColumn) []string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.name
	}
	return names
}

// columnAliases returns the column names of an alias, which may be nil.
func columnAliases(a *parser.Alias) []string {
	if a == nil {
		return nil
	}
	return a.Columns
}
