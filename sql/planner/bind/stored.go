package bind

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// This file binds catalog.StoredSQL, which store.go creates. Each reference becomes a marker, which is an identifier
// that the text does not otherwise contain, and the result is parsed as ordinary SQL. With $ for a marker:
//
//	FROM $.t, UPDATE $.t       a relation with the name t in the query
//	t.$, SET $ =               a column of the relation that the SQL modifies or belongs to
//	FROM f() t($)              the columns of a function that returns a composite type
//	x::$, NULL::$, (x).$       a type, a constant and a field
//	$.f(x), OPERATOR($.+)      a function and an operator
//	USING (a, $), WHEN x::$    the operator that USING, CASE, NULLIF or IS DISTINCT FROM implies
//	COLLATE $, $.t             a collation, and the whole row of t
//
// The invariant is that binder.stored turns off every lookup by name other than that of built-in objects, so neither
// the search path nor an object that is created later can change what the SQL means. See resolveStored,
// definedFunctions, definedOperators and definedCasts.

// storedSQL is stored SQL that is ready to be parsed.
type storedSQL struct {
	text string
	// A marker consists of prefix and an index in references.
	prefix     string
	references []catalog.Reference
	// implied is set while new SQL is checked, and receives the casts and operators that it needs without naming them.
	implied *[]catalog.Address
}

func expand(sql catalog.StoredSQL) (*storedSQL, error) {
	texts, references, err := sql.Parts()
	if err != nil {
		return nil, err
	}
	s := &storedSQL{prefix: "pg_reference_", references: references}
	for n := 0; strings.Contains(string(sql), s.prefix); n++ {
		s.prefix = "pg_reference" + strconv.Itoa(len(sql)+n) + "_"
	}
	var b strings.Builder
	for i, text := range texts {
		b.WriteString(text)
		if i < len(references) && references[i].Form != catalog.ImpliedReference {
			b.WriteString(s.prefix + strconv.Itoa(i))
		}
	}
	s.text = b.String()
	return s, nil
}

// within returns a copy of c for binding a statement that has been parsed from stored SQL.
func (c *Context) within(sql catalog.StoredSQL) *Context {
	inside := *c
	inside.stored = sql
	return &inside
}

// parse parses stored SQL for binding it in c.within(sql).
func (c *Context) parse(sql catalog.StoredSQL) ([]parser.Statement, error) {
	s, err := expand(sql)
	if err != nil {
		return nil, err
	}
	var budget budget.Pool
	if c.Types != nil {
		budget = c.Types.Budget
	}
	return c.StoredGrammar.ParseWithin(c.Ctx, budget, s.text)
}

// StoredNode returns a syntax node that stands for a stored expression or query.
func StoredNode(sql catalog.StoredSQL) *parser.Stored { return &parser.Stored{SQL: string(sql)} }

// expand prepares stored SQL for parsing. It ends binding if the SQL is damaged.
func (b *binder) expand(sql catalog.StoredSQL) *storedSQL {
	s, err := expand(sql)
	b.Check(err)
	if b.stored == nil {
		s.implied = b.c.implied
	}
	return s
}

// enterStored prepares for binding stored SQL, whose references are checked with the privileges of role. The caller
// must call leave afterwards. stored is nil for the quoted body of a function, whose names are resolved at each call.
// owner is the only role that can have written the SQL, or "".
func (b *binder) enterStored(stored *storedSQL, role, owner string) (leave func()) {
	text, trace, as, outer, author := b.text, b.trace, b.role, b.stored, b.author
	b.text, b.trace, b.role, b.stored, b.author = "", nil, role, stored, b.authorWithin(owner)
	return func() { b.text, b.trace, b.role, b.stored, b.author = text, trace, as, outer, author }
}

// parseStored parses a stored statement of the type T. The caller may change the result.
func parseStored[T parser.Node](b *binder, s *storedSQL) (statement T, _ error) {
	b.Charge(int64(len(s.text)))
	return parseOne[T](b.c.StoredGrammar.ParseWithin(b.ctx, b.types.Budget, s.text))
}

func parseOne[T parser.Node](statements []parser.Statement, err error) (statement T, _ error) {
	ok := false
	if len(statements) == 1 {
		statement, ok = statements[0].AST.(T)
	}
	if err == nil && !ok {
		err = pgerror.New(pgerror.DataCorrupted, "stored SQL is not a statement of the expected kind")
	}
	return statement, err
}

// ParseStored returns the syntax tree of a stored query, for examining its clauses. It cannot be bound.
func ParseStored(c *Context, sql catalog.StoredSQL) (parser.Query, error) {
	return parseOne[parser.Query](c.parse(sql))
}

// storedExpression binds a stored expression. If the column to is not nil, it converts the result to its type.
func (b *binder) storedExpression(
	s *scope, sql catalog.StoredSQL, owner string, to *catalog.Column,
) (plan.Scalar, error) {
	stored := b.expand(sql)
	defer b.enterStored(stored, b.role, owner)()
	e, err := b.c.ParseExpression(stored.text)
	if err != nil {
		return nil, err
	}
	v, err := b.scalar(s, e)
	if err != nil || to == nil {
		return v, err
	}
	return b.assign(v, to, parser.NoPosition)
}

// storedQuery binds a stored query with the privileges of role.
func (b *binder) storedQuery(sql catalog.StoredSQL, role, owner string, o queryOptions) (*query, error) {
	stored := b.expand(sql)
	e, err := parseStored[parser.Query](b, stored)
	if err != nil {
		return nil, err
	}
	defer b.enterStored(stored, role, owner)()
	return b.query(&scope{clause: clauseSelect}, e, o)
}

// reference returns the reference for which a name is the marker, or nil.
func (b *binder) reference(name string) *catalog.Reference {
	if b.stored == nil {
		return nil
	}
	digits, isMarker := strings.CutPrefix(name, b.stored.prefix)
	if !isMarker {
		return nil
	}
	i, err := strconv.Atoi(digits)
	if err != nil || i < 0 || i >= len(b.stored.references) {
		return nil
	}
	return &b.stored.references[i]
}

// errDropped is the error for stored SQL that outlives an object on which it depends. That can happen only while the
// drop commits, or at an earlier timestamp.
func errDropped(r *catalog.Reference) error {
	if r.Column != 0 {
		return pgerror.Newf(pgerror.UndefinedColumn, "column %d of the relation with OID %d does not exist",
			r.Column, r.ID)
	}
	code := pgerror.UndefinedObject
	if r.Catalog == catalog.PgClass {
		code = pgerror.UndefinedTable
	}
	return pgerror.Newf(code, "the object with OID %d in %s does not exist", r.ID, r.Catalog)
}

// resolveStored finds a relation that stored SQL names. Only a system catalog can lack a reference.
func (b *binder) resolveStored(n parser.TableName) (found catalog.Relation, err error) {
	r := b.reference(n.Schema)
	if r == nil {
		name := catalog.Name{Schema: cmp.Or(n.Schema, catalog.PgCatalogSchemaName), Object: n.Name}
		found, err = b.c.Resolver.Relation(b.ctx, name)
		if err == nil && (found == nil || found.Head().ID >= catalog.FirstUserID) {
			err = catalog.UndefinedTable(name)
		}
		return found, err
	}
	if found, err = b.c.Resolver.RelationByID(b.ctx, r.ID); err != nil {
		return nil, err
	}
	if found == nil {
		return nil, errDropped(r)
	}
	b.dependOnDescriptor(found)
	return found, nil
}

// nameItemColumns gives the item of FROM that e names the column names by which the query refers to them.
func (b *binder) nameItemColumns(r *relation, e *parser.TableReference) error {
	if stored := b.reference(e.Schema); stored != nil && stored.Form == catalog.NameReference {
		b.freeze(r, stored.Columns)
	}
	return b.aliasColumns(r, e.Alias)
}

// freeze gives an item of FROM the columns that it had when the query was defined, with the names that they had then.
// No name in the query can therefore become ambiguous or be captured, and lists of aliases keep their positions. A
// column that has been dropped, which the query cannot use, is NULL.
func (b *binder) freeze(r *relation, columns []catalog.NamedColumn) {
	r.current, r.columns = r.columns, make([]relationColumn, 0, len(columns))
	positions := make(map[catalog.ColumnID]int, len(r.current))
	for i, c := range r.current {
		positions[c.id] = i
	}
	for _, frozen := range columns {
		c := relationColumn{value: &plan.Constant{Value: types.DNull, T: types.Text}, id: frozen.ID}
		if i, exists := positions[frozen.ID]; exists {
			c = r.current[i]
		}
		c.name, c.hidden = frozen.Name, frozen.Hidden
		if v, ok := c.value.(*plan.Variable); ok {
			b.label(v.ID).column = c.name
		}
		r.columns = append(r.columns, c)
	}
	for _, c := range r.current {
		if c.hidden && catalog.IsSystemColumn(c.name) {
			r.columns = append(r.columns, c)
		}
	}
}

// currentName returns the name that a column or a key of t has now if name is a marker, and otherwise name.
func (b *binder) currentName(t *catalog.Table, name string) string {
	r := b.reference(name)
	switch {
	case r == nil:
		return name
	case t == nil:
	case r.Catalog == catalog.PgConstraint:
		for _, ix := range t.Keys() {
			if ix.ConstraintOID == r.ID {
				return ix.Name
			}
		}
	case r.ID == t.ID && t.Column(r.Column) != nil:
		return t.Column(r.Column).Name
	}
	b.Check(errDropped(r))
	return ""
}

// storedColumn binds a name in stored SQL that contains a marker. It returns nil for any other name.
func (b *binder) storedColumn(s *scope, e *parser.ColumnReference) (plan.Scalar, error) {
	last := len(e.Names) - 1
	if b.stored == nil || e.Star || last > 1 {
		return nil, nil
	}
	row, column := b.reference(e.Names[0]), b.reference(e.Names[last])
	if row == nil && column == nil {
		return nil, nil
	}
	var r *relation
	switch {
	case last == 1 && row != nil:
		r, _ = b.relationNamed(s, "", e.Names[1], e.Position)
	case last == 1:
		r, _ = b.relationNamed(s, "", e.Names[0], e.Position)
	case len(s.relations) == 1:
		r = s.relations[0]
	}
	if r == nil {
		return nil, errDropped(cmp.Or(column, row))
	}
	if column == nil {
		return b.wholeRow(r, row.Form == catalog.StarReference), nil
	}
	var name string
	switch {
	case r.view != nil:
		name = b.currentName(r.view.AsTable(), e.Names[last])
	case r.table != nil || r.returned == nil:
		name = b.currentName(r.table, e.Names[last])
	case b.fieldIndex(r.returned, e.Names[last]) >= 0: // The relation is EXCLUDED.
		name = r.returned.Fields[b.fieldIndex(r.returned, e.Names[last])].Name
	}
	if v, n := r.column(b, name); n == 1 {
		return b.positionedVariable(v, r, name, e.Position), nil
	}
	return nil, errDropped(column)
}

// withCurrentNames returns an INSERT, UPDATE or MERGE in which the columns that it assigns, and its arbiter, have their
// current names instead of markers.
func withCurrentNames[T parser.Node](b *binder, statement T, target parser.TableName) T {
	if b.reference(target.Schema) == nil {
		return statement
	}
	r, err := b.resolveStored(target)
	b.Check(err)
	t := catalog.TriggerTable(r)
	columns := func(list []parser.InsertColumn) []parser.InsertColumn {
		list = slices.Clone(list)
		for i := range list {
			list[i].Name = b.currentName(t, list[i].Name)
		}
		return list
	}
	assignments := func(list []parser.Assignment) []parser.Assignment {
		list = slices.Clone(list)
		for i := range list {
			list[i].Columns = columns(list[i].Columns)
		}
		return list
	}
	var named parser.Node
	switch s := parser.Node(statement).(type) {
	case *parser.Insert:
		insert := *s
		insert.Columns, named = columns(s.Columns), &insert
		if s.OnConflict == nil {
			break
		}
		c := *s.OnConflict
		c.Set, c.Constraint, c.Elements = assignments(c.Set), b.currentName(t, c.Constraint), slices.Clone(c.Elements)
		for i := range c.Elements {
			c.Elements[i].Column = b.currentName(t, c.Elements[i].Column)
		}
		insert.OnConflict = &c
	case *parser.Update:
		update := *s
		update.Set, named = assignments(s.Set), &update
	case *parser.Merge:
		merge := *s
		merge.Clauses, named = slices.Clone(s.Clauses), &merge
		for i := range merge.Clauses {
			c := &merge.Clauses[i]
			c.Set, c.Columns = assignments(c.Set), columns(c.Columns)
		}
	}
	return named.(T)
}

// referencedType returns the type to which a reference refers.
func (b *binder) referencedType(r *catalog.Reference) (*types.T, error) {
	if t, ok := types.ByOID(types.OID(r.ID)); ok {
		return t, nil
	}
	d, err := b.c.Resolver.RelationByID(b.ctx, cmp.Or(r.Element, r.ID))
	found, ok := d.(*catalog.Type)
	switch {
	case !ok:
		if err != nil {
			return nil, err
		}
		return nil, errDropped(r)
	case r.Element != 0:
		return types.ArrayTypeOf(found.T()), nil
	}
	return found.T(), nil
}

// collated returns t with the collation that has a name or a marker.
func (b *binder) collated(t *types.T, names []string) (*types.T, error) {
	r := b.reference(names[0])
	if r == nil {
		if len(names) > 1 {
			if err := b.requireSchema(names[len(names)-2], parser.NoPosition); err != nil {
				return nil, err
			}
		}
		if b.stored != nil {
			return catalog.CollateStored(b.ctx, b.c.Resolver, t, names)
		}
		return catalog.Collate(b.ctx, b.c.Resolver, t, names)
	}
	d, err := b.c.Resolver.RelationByID(b.ctx, r.ID)
	defined, ok := d.(*catalog.Collation)
	if !ok {
		if err != nil {
			return nil, err
		}
		return nil, errDropped(r)
	}
	c, err := defined.Rules.Collation()
	return t.WithCollation(c, false), err
}

// calledFunction returns the function to which a call in stored SQL has a reference, or 0.
func (b *binder) calledFunction(e *parser.Call) types.OID {
	if r := b.reference(e.Names[0]); r != nil {
		return types.OID(r.ID)
	}
	return 0
}

// storedCast binds a cast to the reference r that stands for a constant, or that gives a row constructor a type.
func (b *binder) storedCast(s *scope, e *parser.Cast, r *catalog.Reference, t *types.T) (x plan.Scalar, err error) {
	if r.Value != nil {
		k := &plan.Constant{T: t.AsDomain(nil)}
		if k.Value, err = decodeConstant(k.T, r.Value); err != nil {
			return nil, err
		}
		b.Charge(k.Value.Size())
		switch {
		case !b.asWritten: // A literal's domains, also those of its parts, are checked when it is evaluated.
			x, err = b.checked(k, t.OrCollation(b.Collation))
			skipAddedFields(x, []catalog.Constant{*r.Value})
			return x, err
		case t.Domain == 0:
			return k, nil
		}
		return b.explicitCast(k, t, parser.NoPosition)
	}
	argument := e.Argument
	var added []int // the positions of the fields that the type has gained
	if written, ok := argument.(*parser.Row); ok && len(written.Elements) == len(r.Columns) {
		row := &parser.Row{Position: parser.NoPosition, Explicit: true}
		for _, f := range t.Fields {
			var value parser.Expression = &parser.Constant{Position: parser.NoPosition}
			i := slices.IndexFunc(r.Columns, func(c catalog.NamedColumn) bool { return uint32(c.ID) == f.ID })
			if i >= 0 {
				value = written.Elements[i]
			} else {
				added = append(added, len(row.Elements))
			}
			row.Elements = append(row.Elements, value)
		}
		argument = row
	}
	if x, err = b.scalar(s, argument); err != nil {
		return nil, err
	}
	if row, ok := x.(*plan.RowOf); ok && !b.asWritten {
		for _, i := range added { // As in stored rows, they are NULL even if their domains forbid that.
			row.Fields[i] = &plan.Constant{Value: types.DNull, T: t.Fields[i].Type}
		}
	}
	if r.Form == catalog.AssignmentReference {
		return b.mustCoerce(x, t, types.AssignmentCast, parser.NoPosition)
	}
	return b.explicitCast(x, t, parser.NoPosition)
}

// skipAddedFields removes from a result of binder.checked the checks of the fields that its types have gained since
// the values were stored.
func skipAddedFields(checks plan.Scalar, values []catalog.Constant) {
	d, ok := checks.(*plan.DomainValue)
	if !ok {
		return
	}
	parts := map[catalog.ColumnID][]catalog.Constant{} // The elements of arrays have the key 0.
	for _, v := range values {
		for _, part := range v.Parts {
			parts[part.Field] = append(parts[part.Field], part)
		}
	}
	skipAddedFields(d.Elements, parts[0])
	for i, f := range d.T.Fields {
		if stored := parts[catalog.ColumnID(f.ID)]; stored == nil {
			d.Fields[i] = nil
		} else {
			skipAddedFields(d.Fields[i], stored)
		}
	}
}

// impliedOperator separates the right operand of a comparison that has no place for the name of its operator from the
// reference to that operator. It returns its arguments if there is none.
func (b *binder) impliedOperator(schema string, operand parser.Expression) (string, parser.Expression) {
	if cast, ok := operand.(*parser.Cast); ok {
		if r := b.reference(cast.Type.Names[0]); r != nil && r.Catalog == catalog.PgOperator {
			return cast.Type.Names[0], cast.Argument
		}
	}
	return schema, operand
}

// fieldIndex returns the position of the field of t that has a name or a marker, or -1.
func (b *binder) fieldIndex(t *types.T, name string) int {
	if r := b.reference(name); r != nil {
		return slices.IndexFunc(t.Fields, func(f types.Field) bool { return f.ID == uint32(r.Column) })
	}
	return slices.IndexFunc(t.Fields, func(f types.Field) bool { return f.Name == name })
}

// hasNames reports whether the text of a value of the type depends on the catalog.
func hasNames(t *types.T) bool {
	return catalog.ID(t.OID) >= catalog.FirstUserID || catalog.NamesObjects(t)
}

func encodeConstant(t *types.T, d types.Datum) (k catalog.Constant) {
	switch {
	case d.Null:
		k.Null = true
	case catalog.CatalogOfType(t) != 0:
		k.Object = catalog.ID(d.I)
	case !hasNames(t) || (t.Elem == nil && t.Family != types.TupleFamily):
		k.Bytes = rowenc.AppendValue(nil, t, d)
	case t.Elem != nil:
		k.Dimensions, k.Bounds = d.Array().Dims, d.Array().Bounds
		for _, element := range d.Array().Elems {
			k.Parts = append(k.Parts, encodeConstant(t.Elem, element))
		}
	default:
		for i, f := range t.Fields {
			k.Parts = append(k.Parts, encodeConstant(f.Type, d.Tuple().Elems[i]))
			k.Parts[i].Field = catalog.ColumnID(f.ID)
		}
	}
	return k
}

// decodeConstant is the inverse of encodeConstant. The fields that have been added since then are NULL.
func decodeConstant(t *types.T, k *catalog.Constant) (_ types.Datum, err error) {
	switch {
	case k.Null:
		return types.DNull, nil
	case catalog.CatalogOfType(t) != 0:
		return types.Int(int64(k.Object)), nil
	case !hasNames(t) || (t.Elem == nil && t.Family != types.TupleFamily):
		return rowenc.DecodeValue(k.Bytes, t)
	case t.Elem != nil:
		// Release 0.1.0 has let clients store any text as a pg_node_tree.
		if len(k.Bounds) != len(k.Dimensions) || !rowenc.FillsDimensions(uint64(len(k.Parts)), k.Dimensions) {
			return types.DNull, pgerror.New(pgerror.DataCorrupted, "a stored expression has a malformed array")
		}
		array := &types.Array{
			Elem: t.Elem, Dims: k.Dimensions, Bounds: k.Bounds, Elems: make([]types.Datum, len(k.Parts)),
		}
		for i := 0; i < len(k.Parts) && err == nil; i++ {
			array.Elems[i], err = decodeConstant(t.Elem, &k.Parts[i])
		}
		return types.ArrayOf(array), err
	}
	row := &types.Tuple{Type: t}
	for _, f := range t.Fields {
		value := types.DNull
		i := slices.IndexFunc(k.Parts, func(part catalog.Constant) bool { return uint32(part.Field) == f.ID })
		if i >= 0 && err == nil {
			value, err = decodeConstant(f.Type, &k.Parts[i])
		}
		row.Types, row.Elems = append(row.Types, f.Type), append(row.Elems, value)
	}
	return types.TupleOf(row), err
}
