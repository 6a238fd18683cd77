package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// A stored query must keep its meaning when a relation that it reads gains or loses columns. That takes two
// adjustments. Column alias lists are positional, so they are rewritten. A new column can make a name ambiguous, as in
// "a JOIN b ON true JOIN c USING (x)" when b gains a column x, so it gets an alias that the query does not use.
// PostgreSQL prints the same aliases.

// LayoutColumn is a column of a relation after columns have been added, moved or dropped.
type LayoutColumn struct {
	Name  string
	Added bool
}

// outputColumn is a column of a FROM item. Its address identifies it before and after the change.
type outputColumn struct{ name string }

// outputs are the columns of a FROM item before and after the change.
type outputs struct{ before, after []*outputColumn }

// followLayout rewrites the column aliases in the query so that it keeps its meaning after a relation's columns have
// been added, moved or dropped, as Renaming.Layout describes.
func (p *queryPrinter) followLayout() {
	done := map[parser.TableExpression]outputs{}
	for reference, traced := range p.trace.referencesTo(p.renaming.ColumnOf) {
		done[reference] = p.changedOutputs(reference, traced.columns)
	}
	for _, j := range p.trace.joins {
		p.outputsOf(j, done)
	}
}

// changedOutputs rewrites the column aliases of one FROM item that refers to the relation whose columns change, and
// returns the item's columns before and after the change. The parameter columns lists the relation's column names
// before the change.
func (p *queryPrinter) changedOutputs(reference *parser.TableReference, columns []string) outputs {
	o := outputs{before: newOutputColumns(columns)}
	var own []string
	for _, c := range p.renaming.Layout {
		own = append(own, c.Name)
		if at := slices.Index(columns, c.Name); at >= 0 && !c.Added {
			o.after = append(o.after, o.before[at])
		} else {
			o.after = append(o.after, &outputColumn{p.nameForAdded(reference, c.Name)})
		}
	}
	setColumnAliases(reference, o.applyAliases(columnAliases(reference.Alias), own))
	return o
}

// nameForAdded returns a name for a relation's new column that no existing name in the query could resolve to.
func (p *queryPrinter) nameForAdded(reference *parser.TableReference, name string) string {
	t := p.trace
	if !slices.Contains(columnAliases(reference.Alias), name) && !slices.Contains(t.unqualified, name) &&
		!t.joinsOn(reference, name) && !(t.inAliasedJoin(reference) && t.mentions(name)) {
		return name
	}
	for i := 1; ; i++ {
		alias := numberedName(name, i)
		inLayout := slices.ContainsFunc(p.renaming.Layout, func(c LayoutColumn) bool { return c.Name == alias })
		if !inLayout && !t.mentions(alias) {
			return alias
		}
	}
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
	using := slices.Concat(j.Using, p.trace.relations[j].columns)
	merged := newOutputColumns(using)
	join := func(left, right []*outputColumn) []*outputColumn {
		isMerged := func(c *outputColumn) bool { return slices.Contains(using, c.name) }
		return slices.Concat(merged, slices.DeleteFunc(slices.Concat(left, right), isMerged))
	}
	o := outputs{join(left.before, right.before), join(left.after, right.after)}
	if j.Alias != nil {
		if len(o.after) > len(o.before) && slices.Contains(p.trace.wholeRows, j.Alias.Name) {
			// PostgreSQL keeps the row's fields as they were, which no list of aliases can express.
			p.err = pgerror.Unsupported("adding a column to a join whose whole row a view uses").
				WithHint("Drop the view that uses the row %q, and create it again afterwards.", j.Alias.Name)
		}
		j.Alias = &parser.Alias{Name: j.Alias.Name, Columns: o.applyAliases(j.Alias.Columns, outputNamesOf(o.after))}
	}
	done[j] = o
	return o
}

// applyAliases returns the column alias list that a FROM item needs after the change, so that its columns keep the
// names that the old list, aliases, gave them. It returns nil if no list is needed. The parameter own lists the names
// that the columns would have after the change without any aliases.
func (o outputs) applyAliases(aliases, own []string) []string {
	for i, name := range aliases {
		o.before[i].name = name
	}
	if names := outputNamesOf(o.after); len(aliases) > 0 || !slices.Equal(names, own) {
		return names
	}
	return nil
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

func setColumnAliases(reference *parser.TableReference, columns []string) {
	switch {
	case reference.Alias != nil:
		reference.Alias = &parser.Alias{Name: reference.Alias.Name, Columns: columns}
	case len(columns) > 0:
		reference.Alias = &parser.Alias{Name: reference.Name, Columns: columns}
	}
}
