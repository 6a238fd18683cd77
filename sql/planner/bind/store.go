package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file creates catalog.StoredSQL. The deparser prints the bound SQL, and takes a reference from here wherever it
// would print the name of an object. See stored.go for the syntax.

// store is the state of a deparser that prints stored SQL.
type store struct {
	c *Context
	// implied are the dependencies that have no place in the text.
	implied []catalog.Address
	err     error
}

// imply records a dependency.
func (s *store) imply(a catalog.Address) {
	if !a.IsBuiltIn() && !slices.Contains(s.implied, a) {
		s.implied = append(s.implied, a)
	}
}

// finish returns the stored SQL for a printed text. It first calls bind, which must bind that SQL in the given context,
// so that nothing is accepted that cannot be read back. That also reveals the casts and operators that it implies.
func (s *store) finish(text string, bind func(*Context, catalog.StoredSQL) error) (catalog.StoredSQL, error) {
	if s.err != nil {
		return "", s.err
	}
	sql := catalog.StoredSQL(text)
	if err := s.requireTypeUsage(sql); err != nil {
		return "", err
	}
	var implied []catalog.Address
	c := *s.c
	c.Text, c.Rights, c.implied = "", nil, &implied
	if err := bind(&c, sql); strings.HasPrefix(pgerror.Code(err), "42") {
		return "", pgerror.Unsupported("this form of SQL in a stored definition").
			WithDetail("Its stored form could not be read back: %v.", err)
	} else if err != nil {
		return "", err
	}
	for _, a := range implied {
		s.imply(a)
	}
	for _, a := range s.implied {
		sql += catalog.Reference{Address: a, Form: catalog.ImpliedReference}.SQL()
	}
	return sql, nil
}

// implyOrdering makes new stored SQL depend on the equality and the ordering operator by which it sorts values of a
// type. As in PostgreSQL, grouping counts as an ascending sort unless ORDER BY has the same key. Only the operators of
// extensions can be dropped.
func (b *binder) implyOrdering(t *types.T, descending bool) {
	if b.stored == nil || b.stored.implied == nil || t.Base == nil {
		return
	}
	ordering := t.Base.LessOperator
	if descending {
		ordering = t.Base.GreaterOperator
	}
	for _, name := range []string{"=", ordering} {
		for _, o := range types.MemberOperators(name) {
			if len(o.Args) == 2 && o.Args[0].OID == t.OID && o.Args[1].OID == t.OID {
				operator := catalog.Address{Catalog: catalog.PgOperator, ID: catalog.ID(o.OID)}
				*b.stored.implied = append(*b.stored.implied, operator)
			}
		}
	}
}

// implyDomain makes new stored SQL depend on the type to which it assigns a value, if that is a domain.
func (b *binder) implyDomain(t *types.T) {
	if b.stored != nil && b.stored.implied != nil && t.Domain != 0 {
		*b.stored.implied = append(*b.stored.implied, typeReference(t).Address)
	}
}

// implyGrouping calls implyOrdering for those of the values that are not among the sort keys.
func (b *binder) implyGrouping(values []plan.Scalar, order []sortKey) {
	for _, v := range values {
		if !slices.ContainsFunc(order, func(k sortKey) bool { return plan.EqualScalars(v, k.value) }) {
			b.implyOrdering(v.Type(), false)
		}
	}
}

// implyGrouping calls implyOrdering for a target unless it is a key of ORDER BY.
func (q *selectBinder) implyGrouping(target int) {
	if !slices.ContainsFunc(q.order, func(k orderKey) bool { return k.target == target }) {
		q.b.implyOrdering(q.targets[target].value.Type(), false)
	}
}

func (s *store) requireTypeUsage(sql catalog.StoredSQL) error {
	if s.c.Author == nil || s.c.Author.Superuser() {
		return nil
	}
	for _, used := range slices.Concat(sql.Uses(), s.implied) {
		if used.Catalog != catalog.PgType {
			continue
		}
		d, err := s.c.Resolver.RelationByID(s.c.Ctx, used.ID)
		t, isType := d.(*catalog.Type)
		if isType {
			err = s.c.Author.Require(t, catalog.MayUse)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// StoreExpression returns the stored form of a result of TableExpression for the same table and type. The error is
// 0A000 if there is none.
func StoreExpression(c *Context, table *catalog.Table, value plan.Scalar, want *types.T) (catalog.StoredSQL, error) {
	d := &deparser{store: &store{c: c}, names: func(id plan.ColumnID) string {
		if table.ID == 0 {
			return "VALUE" // The table stands for the value of a domain.
		}
		return targetReference(table.ID, catalog.ColumnID(id))
	}}
	d.expression(value, false)
	if want != nil && want.Domain != 0 && value.Type().Domain != want.Domain {
		d.store.implyType(want)
	}
	return d.store.finish(string(d.b), func(c *Context, sql catalog.StoredSQL) error {
		_, _, err := TableExpression(c, table, StoredNode(sql), want, "expressions")
		return err
	})
}

// StoreQuery binds a query and returns its stored form. The error is 0A000 if there is none.
func StoreQuery(c *Context, query parser.Query) (catalog.StoredSQL, error) {
	d := &deparser{store: &store{c: c}}
	text, err := deparseQuery(c, query, d, nil)
	if err != nil {
		return "", err
	}
	return d.store.finish(text, func(c *Context, sql catalog.StoredSQL) error {
		_, err := deparseStored(c, sql, &deparser{}, nil)
		return err
	})
}

// NextValue returns the stored call of nextval for a sequence.
func NextValue(sequence catalog.ID) catalog.StoredSQL {
	implied := catalog.Reference{Address: catalog.RelationAddress(sequence), Form: catalog.ImpliedReference}
	return "nextval(" + StoreConstant(types.Regclass, types.Int(int64(sequence))) + ")" + implied.SQL()
}

// StoreConstant returns the stored form of a value, without its dependencies.
func StoreConstant(t *types.T, value types.Datum) catalog.StoredSQL {
	d := &deparser{store: &store{}}
	d.constant(&plan.Constant{Value: value, T: t}, true)
	return catalog.StoredSQL(d.b)
}

func targetReference(relation catalog.ID, column catalog.ColumnID) string {
	return string(catalog.StoredColumn(relation, column))
}

func nameReference(in catalog.Catalog, oid types.OID) string {
	return string(catalog.Reference{Address: catalog.Address{Catalog: in, ID: catalog.ID(oid)}}.SQL())
}

// isSystemType reports whether t is built in, belongs to an extension, or is the row type of a system catalog.
func isSystemType(t *types.T) bool {
	oid := t.DeclaredOID()
	return cmp.Or(catalog.RelationOfRowType(oid), catalog.ID(oid)) < catalog.FirstUserID
}

func typeReference(t *types.T) catalog.Reference {
	r := catalog.Reference{Address: catalog.TypeAddress(catalog.ID(t.DeclaredOID()))}
	if t.Domain == 0 && t.Elem != nil {
		r.Element = catalog.ID(t.Elem.DeclaredOID())
	}
	return r
}

func (s *store) implyType(t *types.T) { s.imply(typeReference(t).Address) }

// implyUnwritten records the type or the collation that PostgreSQL's node for an expression has, although its text does
// not name it.
func (s *store) implyUnwritten(e plan.Scalar) {
	switch x := e.(type) {
	case *plan.Constant:
		if x.T.Domain != 0 {
			s.implyType(x.T.AsDomain(nil))
		}
	case *plan.Field:
		if c := x.Type().Collation; c.IsUserDefined() {
			s.imply(catalog.Address{Catalog: catalog.PgCollation, ID: catalog.ID(c.OID)})
		}
	case *plan.AnyAll:
		if t := x.Array.Type().Elem; t != nil && t.Domain != 0 && t.OID.IsOfExtension() {
			s.implyType(types.ArrayTypeOf(t.AsDomain(nil)))
		}
	}
}

func (s *store) typeName(t *types.T) string {
	if !isSystemType(t) {
		return string(typeReference(t).SQL())
	}
	s.implyType(t)
	return catalog.QualifiedTypeName(t)
}

// constant returns the stored form of a value for whose type hasNames is true.
func (s *store) constant(k *plan.Constant) string {
	r, value := typeReference(k.T), encodeConstant(k.T, k.Value)
	r.Value = &value
	if catalog.CatalogOfType(k.T) == catalog.PgAuthID {
		// A dump names roles, but a role has no dependents that would follow a rename or prevent a drop.
		s.err = pgerror.New(pgerror.FeatureNotSupported, "constant of the type regrole cannot be used here")
	} else if object := (catalog.Address{Catalog: catalog.CatalogOfType(k.T), ID: value.Object}); s.exists(object) {
		s.imply(object)
	}
	return "NULL::" + string(r.SQL())
}

// exists reports whether there is an object with the OID that a constant has, which can be any number.
func (s *store) exists(a catalog.Address) bool {
	if s.c == nil || a.IsBuiltIn() || types.OID(a.ID).IsOfExtension() {
		return true
	}
	found, err := s.c.Resolver.Find(s.c.Ctx, catalog.WithOID(a.ID))
	s.err = cmp.Or(s.err, err)
	return len(found) > 0
}

// rowType returns the stored name of the composite type to which a row constructor is cast.
func (s *store) rowType(t *types.T, implicit bool) string {
	r := typeReference(t)
	for _, f := range t.Fields {
		r.Columns = append(r.Columns, catalog.NamedColumn{ID: catalog.ColumnID(f.ID)})
	}
	if implicit {
		r.Form = catalog.AssignmentReference
	}
	return string(r.SQL())
}

// field returns the address of a field of a row type, or the zero Address if the type is anonymous or a system type.
func (s *store) field(t *types.T, index int) catalog.Address {
	t = t.AsDomain(nil)
	if !t.IsNamedRow() || isSystemType(t) {
		return catalog.Address{}
	}
	d, err := s.c.Resolver.RelationByID(s.c.Ctx, catalog.ID(t.OID))
	composite, ok := d.(*catalog.Type)
	if !ok {
		r := typeReference(t)
		if err == nil {
			err = errDropped(&r)
		}
		s.err = cmp.Or(s.err, err)
		return catalog.Address{}
	}
	return catalog.ColumnAddress(composite.RelationID, catalog.ColumnID(t.Fields[index].ID))
}

// isBuiltInOperator reports whether stored SQL needs no reference to find an operator.
func isBuiltInOperator(f *types.Bound) bool { return f.Routine == nil && !f.OID.IsOfExtension() }

// commonOperator returns the operator that stands for all those of a comparison of rows. A reference to the operator
// of an extension lets the binder choose among the operators of that extension and the built-in ones.
func (d *deparser) commonOperator(calls []plan.Scalar) *types.Bound {
	common := calls[0].(*plan.Call).Function
	for _, call := range calls[1:] {
		switch f := call.(*plan.Call).Function; {
		case f.OID == common.OID || (isBuiltInOperator(f) && common.Routine == nil):
		case f.Routine == nil && isBuiltInOperator(common):
			common = f
		case d.store == nil:
		case f.Routine != nil || common.Routine != nil || f.OID.Extension() != common.OID.Extension():
			d.store.err = pgerror.Unsupported("a stored comparison of rows with operators from different sources")
		}
	}
	return common
}

// comparand prints the right operand of a construct that implies the operator f, by calling print.
func (d *deparser) comparand(f *types.Bound, print func()) {
	if d.store == nil || isBuiltInOperator(f) {
		print()
		return
	}
	d.text("(")
	print()
	d.text(")::" + nameReference(catalog.PgOperator, f.OID))
}

// columnSource says which column of a table, a view or a composite type a column of the plan is.
type columnSource struct {
	column catalog.Address
	// isTarget is set if the column is stored as a catalog.TargetReference, and not by its name.
	isTarget bool
	// row and field take the place of column for a field of the result of a function.
	row   *types.T
	field int
}

// useColumn records the dependency of a stored query on a column of the plan. It returns the reference to print for
// the column, or "" if that is printed by its name.
func (p *queryPrinter) useColumn(id plan.ColumnID) string {
	source := p.trace.sources[id]
	switch {
	case source.row != nil:
		p.store.imply(p.store.field(source.row, source.field))
	case !source.isTarget:
		p.store.imply(source.column)
	case p.trace.owners[id] == nil:
		return targetReference(source.column.ID, source.column.Column)
	default:
		return types.QuoteIdentifier(p.aliasOf(p.trace.owners[id])) + "." +
			targetReference(source.column.ID, source.column.Column)
	}
	return ""
}

// storedRelation returns the stored name of a relation that the query calls name. item is nil for a target.
func storedRelation(r catalog.Relation, name string, item *tracedRelation) string {
	reference := catalog.Reference{Address: catalog.RelationAddress(r.Head().ID), Form: catalog.TargetReference}
	if item != nil {
		reference.Form, reference.Columns = catalog.NameReference, item.frozen
	}
	return string(reference.SQL()) + "." + types.QuoteIdentifier(name)
}

// frozenColumns returns the columns of an item of FROM in the form that binder.freeze takes.
func frozenColumns(r *relation) (columns []catalog.NamedColumn) {
	for _, c := range r.columns {
		if !c.hidden || !catalog.IsSystemColumn(c.name) {
			columns = append(columns, catalog.NamedColumn{ID: c.id, Name: c.name, Hidden: c.hidden})
		}
	}
	return columns
}
