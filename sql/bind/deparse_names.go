package bind

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// As in PostgreSQL, each item of FROM is printed with a name that no item of its own query or of the queries around it
// has, so that every column can be qualified: "SELECT (SELECT max(t_1.a) FROM t t_1) FROM t".

// columnName is how a column is referred to. relation is nil for a name without a qualifier.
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

// chooseAliases names the items of a FROM clause, and brings those names into scope.
func (p *queryPrinter) chooseAliases(from ...parser.TableExpression) {
	for _, e := range from {
		if j, ok := e.(*parser.Join); ok {
			p.chooseAliases(j.Left, j.Right)
		}
		r := p.trace.items[e]
		if r == nil {
			continue
		}
		// A whole row may be written as the bare name, which a column with the item's new name would hide.
		usedWhole := slices.Contains(p.trace.wholeRows, r.name)
		base := r.name
		if t, ok := e.(*parser.TableReference); ok && t.Alias == nil && !usedWhole {
			base = p.newName(t)
		} else if base == "" {
			base = unnamedSubquery
		}
		name := base
		for i := 1; slices.Contains(p.inScope, name) || name != base && usedWhole && p.trace.mentions(name); i++ {
			name = numberedName(base, i)
		}
		p.aliases[r], p.inScope = name, append(p.inScope, name)
	}
}

// numberedName returns a name with a number appended, shortened to the length that names may have.
func numberedName(name string, number int) string {
	suffix := "_" + strconv.Itoa(number)
	return strings.ToValidUTF8(name[:min(len(name), catalog.MaxNameLengthBytes-len(suffix))], "") + suffix
}

// newName returns the name, without a schema, that a referenced relation has after the renaming.
func (p *queryPrinter) newName(t *parser.TableReference) string {
	if r := p.trace.relations[t].relation; r != nil {
		if to, ok := p.renaming.Relations[r.Head().ID]; ok {
			return to.Object
		}
	}
	return t.Name
}

// aliasOf returns the name that an item of FROM is printed with.
func (p *queryPrinter) aliasOf(r *relation) string {
	if name, ok := p.aliases[r]; ok {
		return name
	}
	return r.name // It is the alias of a USING list, which is printed as it was written.
}

// lockedAlias returns the printed name of the item of FROM that FOR UPDATE OF names.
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

// columnOf returns the name of the column that an expression is printed as, and false if it is printed otherwise.
func (p *queryPrinter) columnOf(s plan.Scalar) (string, bool) {
	switch x := s.(type) {
	case *plan.Variable:
		if n, ok := p.trace.nameOf(x); ok {
			return n.column, true
		}
		return p.binder.label(x.ID).column, !p.trace.isCall(x.ID)
	case *plan.Coalesce:
		return p.trace.mergedName(x)
	}
	return "", false
}

// nameOf returns the name of a reference to a column through the alias of a join. t may be nil.
func (t *trace) nameOf(v *plan.Variable) (columnName, bool) {
	if t == nil {
		return columnName{}, false
	}
	n, ok := t.names[v]
	return n, ok
}

// mergedName returns the name of a column of FULL JOIN … USING if x is one, and if that name without a qualifier can
// mean nothing else anywhere in the query. t may be nil.
func (t *trace) mergedName(x *plan.Coalesce) (string, bool) {
	if t == nil {
		return "", false
	}
	m, ok := t.merged[x]
	if !ok || t.inAliasedJoin(m.join) {
		return "", false
	}
	for item, columns := range t.outputs {
		if slices.Contains(columns, m.name) && !joinContains(m.join, item) {
			return "", false
		}
	}
	for _, s := range t.selects {
		// ORDER BY prefers the columns of the result.
		if len(s.order)+len(s.on) > 0 &&
			slices.ContainsFunc(s.targets[:s.visible],
				func(o target) bool { return o.name == m.name && o.value != x }) {
			return "", false
		}
	}
	return m.name, true
}
