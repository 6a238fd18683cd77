package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// As in PostgreSQL, each FROM item is printed with a name that is unique in its own query and the enclosing queries, so
// that every column can be qualified, as in "SELECT (SELECT max(t_1.a) FROM t t_1) FROM t".

// columnName is the name by which a column is printed. relation is nil for an unqualified name.
type columnName struct {
	relation *relation
	column   string
}

// mergedColumn is a column in the USING list of a join.
type mergedColumn struct {
	join *parser.Join
	name string
}

// unnamedSubquery is the name that later versions of PostgreSQL give to a subquery without an alias. Version 15
// requires one.
const unnamedSubquery = "unnamed_subquery"

// chooseAliases chooses the printed names of the items of a FROM clause, and adds them to inScope.
func (p *queryPrinter) chooseAliases(from ...parser.TableExpression) {
	for _, e := range from {
		if j, ok := e.(*parser.Join); ok {
			p.chooseAliases(j.Left, j.Right)
		}
		r := p.trace.items[e]
		if r == nil {
			continue
		}
		// If the query uses the item's whole row, as in to_jsonb(t), the item must not be printed under a name that a
		// column also has, because the bare name would then resolve to the column.
		usedWhole := slices.Contains(p.trace.wholeRows, r.name)
		base := r.name
		if t, ok := e.(*parser.TableReference); ok && t.Alias == nil && p.trace.relations[t].relation != nil {
			base = p.trace.relations[t].relation.Head().Name
		} else if base == "" {
			base = unnamedSubquery
		}
		name := base
		for i := 1; slices.Contains(p.inScope, name) || (name != r.name && usedWhole && p.trace.mentions(name)); i++ {
			name = numberedName(base, i)
		}
		p.aliases[r], p.inScope = name, append(p.inScope, name)
	}
}

// numberedName appends a number to a name, truncating the name to stay within the maximum identifier length.
func numberedName(name string, number int) string {
	suffix := "_" + strconv.Itoa(number)
	return strings.ToValidUTF8(name[:min(len(name), catalog.MaxNameLengthBytes-len(suffix))], "") + suffix
}

// aliasOf returns the printed name of a FROM item.
func (p *queryPrinter) aliasOf(r *relation) string {
	if name, ok := p.aliases[r]; ok {
		return name
	}
	return r.name // This is the alias of a USING list, which is printed as it was written.
}

// lockedAlias returns the printed name of the FROM item that FOR UPDATE OF names.
func (p *queryPrinter) lockedAlias(from []parser.TableExpression, name string) string {
	for e, r := range p.trace.items {
		if r.name == name &&
			slices.ContainsFunc(from, func(f parser.TableExpression) bool { return joinContains(f, e) }) {
			return p.aliasOf(r)
		}
	}
	return name
}

func (p *queryPrinter) columnName(n columnName) string {
	if n.relation == nil {
		return types.QuoteIdentifier(n.column)
	}
	return types.QuoteIdentifier(p.aliasOf(n.relation)) + "." + types.QuoteIdentifier(n.column)
}

// columnOf returns the column name that an expression is printed as, and false if it is not printed as a column.
func (p *queryPrinter) columnOf(s plan.Scalar) (string, bool) {
	if name, ok := p.trace.mergedName(s); ok {
		return name, true
	}
	if n, ok := p.trace.nameOf(s); ok {
		return n.column, true
	}
	switch x := s.(type) {
	case *plan.Variable:
		return p.binder.label(x.ID).column, !p.trace.isCall(x.ID)
	case *plan.Constant:
		return "tableoid", x.TableOIDOf != nil
	}
	return "", false
}

// nameOf returns the name to print for a column that the query refers to through the alias of a join, such as j.x in
// FROM (a JOIN b ON …) AS j. It returns false for any other column. t may be nil.
func (t *trace) nameOf(v plan.Scalar) (columnName, bool) {
	if t == nil {
		return columnName{}, false
	}
	n, ok := t.names[v]
	return n, ok
}

// mergedColumnName returns the text for a column of USING that is computed, if a name can stand for it.
func (d *deparser) mergedColumnName(s plan.Scalar) (string, bool) {
	if name, ok := d.trace.mergedName(s); ok {
		return types.QuoteIdentifier(name), true
	}
	name, ok := d.trace.nameOf(s)
	if _, isColumn := s.(*plan.Variable); isColumn || !ok {
		return "", false
	}
	return d.printer.columnName(name), true
}

// throughAlias returns the value for a reference to x, a column of r. If x is a merged column and r is the alias of a
// join, that is a copy for which nameOf returns the name. t may be nil.
func (t *trace) throughAlias(x plan.Scalar, r *relation, name string) plan.Scalar {
	if t == nil || t.merged[x].join == nil || r.name == "" {
		return x
	}
	switch e := x.(type) {
	case *plan.Cast:
		x = new(*e)
	case *plan.Coalesce:
		x = new(*e)
	default:
		return x
	}
	t.names[x] = columnName{r, name}
	return x
}

// mergedName returns the name of x if it is one of the merged columns and its unqualified name is unambiguous
// throughout the query. t may be nil.
func (t *trace) mergedName(x plan.Scalar) (string, bool) {
	if t == nil {
		return "", false
	}
	m, ok := t.merged[x]
	if !ok || t.inAliasedJoin(m.join) || t.hasTarget {
		return "", false
	}
	for item, columns := range t.outputs {
		if slices.Contains(columns, m.name) && !joinContains(m.join, item) {
			return "", false
		}
	}
	for _, s := range t.selects {
		// ORDER BY would resolve the name to a result column first.
		if len(s.order)+len(s.on) > 0 &&
			slices.ContainsFunc(s.targets[:s.visible],
				func(o target) bool { return o.name == m.name && o.value != x }) {
			return "", false
		}
	}
	return m.name, true
}
