package bind

import (
	"iter"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Renaming describes the names that objects are about to get. To update stored SQL for a rename, the caller binds it
// against the catalog from before the rename and prints it with a Renaming. The zero value renames nothing.
type Renaming struct {
	// Types has the user-defined types and row types after the change, with their labels and attributes, which may also
	// have been added or dropped. It is nil if they do not change.
	Types *catalog.TypeSet
	// Relations maps relations to their new schema and name.
	Relations map[catalog.ID]catalog.Name
	// ColumnOf is a relation whose column Column becomes NewColumn, or whose list of columns becomes Layout because
	// columns are added, moved or dropped. The query must not use the dropped ones.
	ColumnOf          catalog.ID
	Column, NewColumn string
	Layout            []LayoutColumn
}

// DeparseStored prints an expression in the form that the catalog stores. It is Deparse, except that user-defined types
// are always qualified, so that the text means the same under every search path.
func DeparseStored(s plan.Scalar, names func(plan.ColumnID) string, r Renaming) string {
	d := &deparser{names: names, qualify: true, renaming: r}
	d.expression(s, false)
	return string(d.b)
}

// DeparseRenamedQuery is DeparseQuery in the style StoredQuery, with new names.
func DeparseRenamedQuery(c *Context, query parser.Query, r Renaming) (string, error) {
	return deparseQuery(c, query, &deparser{qualify: true, renaming: r}, nil)
}

// current returns t as it is after the renaming.
func (d *deparser) current(t *types.T) *types.T {
	if d.renaming.Types == nil {
		return t
	}
	return d.renaming.Types.Current(t)
}

// typeName returns the name of a type in a cast or a declaration.
func (d *deparser) typeName(t *types.T) string {
	if d.session != nil {
		return catalog.ShownTypeName(d.session.Ctx, d.session.Resolver, t)
	}
	t = d.current(t)
	if !d.qualify {
		return t.Declared()
	}
	return catalog.QualifiedTypeName(t)
}

// currentValue returns v with the types inside its arrays and rows replaced by their renamed versions.
func (d *deparser) currentValue(v types.Datum) types.Datum {
	if d.renaming.Types == nil {
		return v
	}
	elements := func(list []types.Datum) []types.Datum {
		list = slices.Clone(list)
		for i := range list {
			list[i] = d.currentValue(list[i])
		}
		return list
	}
	switch x := v.Ref.(type) {
	case *types.Array:
		a := *x
		a.Elem, a.Elems = d.current(x.Elem), elements(x.Elems)
		return types.ArrayOf(&a)
	case *types.Tuple:
		if x.Type != nil {
			x = d.current(x.Type).Conform(x)
		}
		row := *x
		row.Types, row.Elems = slices.Clone(x.Types), elements(x.Elems)
		for i, t := range row.Types {
			row.Types[i] = d.current(t)
		}
		return types.TupleOf(&row)
	}
	return v
}

// withCurrentFields returns a row constructor that is cast to the named row type t with the fields that t is about to
// have. New fields are NULL.
func (d *deparser) withCurrentFields(row *plan.RowOf, t *types.T) *plan.RowOf {
	now := d.current(t)
	if now.HasFieldsOf(t) || len(row.Fields) != len(t.Fields) {
		return row
	}
	fields := make([]plan.Scalar, len(now.Fields))
	for i, f := range now.Fields {
		fields[i] = &plan.Constant{Value: types.DNull, T: f.Type.AsDomain(nil).WithTypmod(-1)}
		if at := slices.IndexFunc(t.Fields, func(old types.Field) bool { return old.ID == f.ID }); at >= 0 {
			fields[i] = row.Fields[at]
		}
	}
	return &plan.RowOf{Fields: fields, T: now}
}

// QueryUsesColumn reports whether a query refers to a column of a relation, other than as part of its whole row.
func QueryUsesColumn(c *Context, query parser.Query, relation catalog.ID, column string) (bool, error) {
	d := &deparser{}
	if _, err := deparseQuery(c, query, d, nil); err != nil {
		return false, err
	}
	return d.usesColumn(relation, column), nil
}

// ColumnsRead returns the columns to which a query refers as QueryUsesColumn defines it, ordered by their relations.
func ColumnsRead(c *Context, query parser.Query) (read []catalog.ColumnList, _ error) {
	d := &deparser{qualify: true}
	if _, err := deparseQuery(c, query, d, nil); err != nil {
		return nil, err
	}
	tables := map[catalog.ID]*catalog.Table{}
	for _, traced := range d.trace.relations {
		if t := catalog.TriggerTable(traced.relation); t != nil {
			tables[t.ID] = t
		}
	}
	for _, id := range slices.Sorted(maps.Keys(tables)) {
		used := catalog.ColumnList{Relation: id}
		for _, column := range tables[id].VisibleColumns() {
			if d.usesColumn(id, column.Name) {
				used.Columns = append(used.Columns, column.ID)
			}
		}
		if len(used.Columns) > 0 {
			read = append(read, used)
		}
	}
	return read, nil
}

// usesColumn is QueryUsesColumn for the query that d has printed.
func (d *deparser) usesColumn(relation catalog.ID, column string) bool {
	for reference, traced := range d.trace.referencesTo(relation) {
		at := slices.Index(traced.columns, column)
		if at < 0 {
			continue
		}
		name := column
		if a := reference.Alias; a != nil && at < len(a.Columns) {
			name = a.Columns[at]
		}
		if d.printed.Has(traced.variables[at]) || d.trace.joinsOn(reference, name) {
			return true
		}
		for _, row := range d.trace.rowTypes[traced.item] {
			if slices.Contains(d.printedFields, &row.Fields[at]) {
				return true
			}
		}
	}
	return false
}

// PrimaryKeysUsed returns the tables on whose primary keys a query depends, because it groups by the key and selects
// other columns of the table.
func PrimaryKeysUsed(c *Context, query parser.Query) ([]catalog.ID, error) {
	d := &deparser{}
	if _, err := deparseQuery(c, query, d, nil); err != nil {
		return nil, err
	}
	return slices.Compact(slices.Sorted(slices.Values(d.trace.groupedByKey))), nil
}

// ColumnOrigins returns the origin of each result column of a query.
func ColumnOrigins(c *Context, query parser.Query) ([]catalog.ColumnOrigin, error) {
	return withBinder(c, func(b *binder) ([]catalog.ColumnOrigin, error) {
		q, err := b.query(&scope{clause: clauseSelect, top: true}, query, queryOptions{})
		if err != nil {
			return nil, err
		}
		origins := make([]catalog.ColumnOrigin, len(q.columns))
		for i, k := range q.columns {
			if m := b.Metadata[k.id-1]; m.Table != 0 {
				origins[i] = catalog.ColumnOrigin{Relation: m.Table, Attribute: m.Source.AttributeNumber(m.Attribute)}
			}
		}
		return origins, nil
	})
}

// referencesTo yields the FROM items that name a relation.
func (t *trace) referencesTo(relation catalog.ID) iter.Seq2[*parser.TableReference, tracedRelation] {
	return func(yield func(*parser.TableReference, tracedRelation) bool) {
		for e, traced := range t.relations {
			reference, ok := e.(*parser.TableReference)
			if ok && traced.relation != nil && traced.relation.Head().ID == relation && !yield(reference, traced) {
				return
			}
		}
	}
}

// joinsOn reports whether a FROM item is part of a NATURAL or USING join on a column name.
func (t *trace) joinsOn(item parser.TableExpression, name string) bool {
	return slices.ContainsFunc(t.joins, func(j *parser.Join) bool {
		return (slices.Contains(j.Using, name) || slices.Contains(t.relations[j].columns, name)) &&
			joinContains(j, item)
	})
}

func joinContains(e, item parser.TableExpression) bool {
	j, isJoin := e.(*parser.Join)
	return e == item || isJoin && (joinContains(j.Left, item) || joinContains(j.Right, item))
}

// followRenamedColumn updates a traced query for the renaming of a column.
//
// Normally the references to the column get the new name. That is not possible if the query depends on the name in
// other ways, as with JOIN … USING. Then the relation gets a list of column aliases that keeps the old name, which is
// also what PostgreSQL prints.
func (p *queryPrinter) followRenamedColumn() {
	r := p.renaming
	for reference, traced := range p.trace.referencesTo(r.ColumnOf) {
		aliases, at := columnAliases(reference.Alias), slices.Index(traced.columns, r.Column)
		if at < 0 {
			continue
		}
		for _, row := range p.trace.rowTypes[traced.item] {
			row.Fields[at].Name = r.NewColumn // Aliases do not apply to the fields of the whole row.
		}
		switch {
		case at < len(aliases): // The query refers to the column by an alias.
		case p.dependsOnColumnNames(reference) || slices.Contains(aliases, r.NewColumn):
			setColumnAliases(reference, slices.Concat(aliases, traced.columns[len(aliases):at+1]))
		default:
			p.binder.label(traced.variables[at]).column = r.NewColumn
		}
	}
}

// dependsOnColumnNames reports whether the query may refer to the renamed column other than by a qualified name, before
// or after the rename. For example, a column that is renamed to t would capture the whole-row reference in to_jsonb(t).
func (p *queryPrinter) dependsOnColumnNames(item parser.TableExpression) bool {
	r := p.renaming
	for _, name := range p.trace.names {
		if name.column == r.Column || name.column == r.NewColumn {
			return true
		}
	}
	return slices.Contains(p.trace.unqualified, r.NewColumn) ||
		p.trace.joinsOn(item, r.Column) || p.trace.joinsOn(item, r.NewColumn) || p.trace.inAliasedJoin(item)
}

// inAliasedJoin reports whether a FROM item is part of a join that has an alias, which hides the item's own name.
func (t *trace) inAliasedJoin(item parser.TableExpression) bool {
	return slices.ContainsFunc(t.joins, func(j *parser.Join) bool { return j.Alias != nil && joinContains(j, item) })
}
