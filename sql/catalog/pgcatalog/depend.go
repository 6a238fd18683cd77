package pgcatalog

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/access"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/textsearch"
	"github.com/cairndb/cairn/sql/types"
)

// pg_dump orders its output by pg_depend, and pg_restore schedules its workers by it, so every object that must exist
// before another one can be created needs a row. The rows are PostgreSQL's, except that a view or an index expression
// depends on whole tables instead of single columns.

// address identifies an object, or one of its columns, by its catalog and OID.
type address struct {
	class, id catalog.ID
	column    int
}

func relationAddress(id catalog.ID) address   { return address{class: pgClassOID, id: id} }
func typeAddress(id catalog.ID) address       { return address{class: pgTypeOID, id: id} }
func constraintAddress(id catalog.ID) address { return address{class: pgConstraintOID, id: id} }

// The values of pg_depend.deptype.
const (
	normalDependency    = 'n'
	automaticDependency = 'a'
	internalDependency  = 'i'
	extensionDependency = 'e'
	linkDependency      = 'x'
)

// dependencies emits the rows of pg_depend.
type dependencies struct {
	*systemtable.Scan
	types []*catalog.Type
}

func dependRows(s *systemtable.Scan) error {
	allTypes, typesErr := s.Resolver.Types(s.Ctx)
	relations, relationsErr := s.Relations()
	userTypes, userTypesErr := s.Types()
	functions, functionsErr := s.Functions()
	definitions, definitionsErr := s.Definitions()
	if err := cmp.Or(typesErr, relationsErr, userTypesErr, functionsErr, definitionsErr); err != nil {
		return err
	}
	d := &dependencies{Scan: s, types: allTypes}
	for _, r := range relations {
		if r.Head().ID < catalog.FirstUserID {
			continue
		}
		if err := d.ofRelation(r); err != nil {
			return err
		}
	}
	for _, t := range userTypes {
		d.ofType(t)
	}
	d.ofPublications(s)
	for _, g := range eventTriggers(s) {
		d.add(address{class: pgEventTriggerOID, id: g.OID}, address{class: pgProcOID, id: g.Function}, normalDependency)
	}
	for _, f := range append(functions, definitions...) {
		if f.Form != catalog.ExtensionForm {
			d.ofFunction(f)
		}
	}
	return d.ofExtensions()
}

// relationNamed returns the ID of the user's relation with a qualified name, or 0.
func (d *dependencies) relationNamed(name catalog.Name) catalog.ID {
	for _, schema := range catalog.Only[*catalog.Schema](d.Find(catalog.Named(name.Schema))) {
		for _, r := range d.Find(catalog.NamedIn(schema.ID, name.Object)) {
			if isRelation := catalog.HasRowType(r) || r.Kind() == catalog.SequenceKind; isRelation && !schema.Virtual &&
				r.Head().Name == name.Object {
				return r.Head().ID
			}
		}
	}
	return 0
}

func (d *dependencies) add(object, on address, kind byte) {
	d.Emit(systemtable.ID(object.class), systemtable.ID(object.id), types.Int(int64(object.column)),
		systemtable.ID(on.class), systemtable.ID(on.id), types.Int(int64(on.column)), char(kind))
}

func (d *dependencies) onSchema(object address, schema catalog.ID) {
	d.add(object, address{class: pgNamespaceOID, id: schema}, normalDependency)
}

// onFunction adds a dependency on a user-defined function, operator or collation.
func (d *dependencies) onFunction(object address, id catalog.ID) {
	on := address{class: pgProcOID, id: id}
	if member := types.MemberByOID(types.OID(id)); member != nil {
		on = memberAddress(member)
	} else if id == catalog.ID(textsearch.UnaccentTemplate) {
		on.class = pgTemplateOID
	} else if f, ok := d.Descriptor(id).(*catalog.Function); ok {
		on = addressOf(f)
	}
	d.add(object, on, normalDependency)
}

// onType adds dependencies on a type and its collation unless they are built in.
func (d *dependencies) onType(object address, t *types.T) {
	if t.Collation.IsUserDefined() {
		d.onFunction(object, catalog.ID(t.Collation.OID))
	}
	if id := catalog.ID(t.DeclaredOID()); id >= catalog.FirstUserID || t.OID.IsOfExtension() {
		d.add(object, typeAddress(id), normalDependency)
	}
}

// onColumns adds a dependency on each of the given columns of a table. For an index expression, it adds dependencies on
// the table and on the objects that the expression names.
func (d *dependencies) onColumns(object address, t *catalog.Table, columns []catalog.ColumnID, kind byte) {
	for _, id := range columns {
		d.add(object, address{pgClassOID, t.ID, t.AttributeNumber(id)}, kind)
		d.onNamesIn(object, t.Columns[id-1].Computed)
	}
}

// onNamesIn adds dependencies on the types that stored SQL casts to, on the functions that it calls, and on the
// relations in its regclass constants.
func (d *dependencies) onNamesIn(object address, text string) {
	if text == "" {
		return
	}
	for _, t := range d.types {
		if catalog.MentionsType(text, t) {
			d.add(object, typeAddress(t.ID), normalDependency)
		}
	}
	for _, member := range catalog.MemberTypesIn(text) {
		d.add(object, typeAddress(catalog.ID(member)), normalDependency)
	}
	for _, name := range slices.Compact(catalog.QualifiedCastsIn(text)) {
		if id := d.relationNamed(name); catalog.HasRowType(d.Descriptor(id)) {
			d.add(object, typeAddress(catalog.RowTypeID(id)), normalDependency)
		}
	}
	for _, id := range catalog.FunctionsIn(text) {
		d.onFunction(object, id)
	}
	ids, names := catalog.RelationsIn(text)
	for _, name := range names {
		ids = append(ids, d.relationNamed(name))
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if d.Descriptor(id) != nil {
			d.add(object, relationAddress(id), normalDependency)
		}
	}
}

func (d *dependencies) ofRelation(r catalog.Relation) error {
	self := relationAddress(r.Head().ID)
	d.onSchema(self, r.SchemaOf())
	d.onExtension(self, r)
	if t := catalog.TriggerTable(r); t != nil {
		d.ofTriggers(t)
		d.ofRules(r)
	}
	if catalog.HasRowType(r) {
		row := typeAddress(catalog.RowTypeID(self.id))
		d.add(row, self, internalDependency)
		d.add(typeAddress(catalog.RowArrayID(self.id)), row, internalDependency)
	}
	switch r := r.(type) {
	case *catalog.Sequence:
		if t, ok := d.Descriptor(r.OwnerTable).(*catalog.Table); ok {
			kind := byte(automaticDependency)
			if r.Identity {
				kind = internalDependency
			}
			d.onColumns(self, t, []catalog.ColumnID{r.OwnerColumn}, kind)
		}
	case *catalog.View:
		d.ofColumns(r.AsTable())
		if !r.Orphaned {
			return d.ofQuery(r.ID, r.Query, r.DependsOn, r.ColumnsRead)
		}
	case *catalog.Table:
		d.ofColumns(r)
		d.ofIndexes(r)
		d.ofConstraints(r)
		d.ofHierarchy(r)
		for _, o := range r.Statistics {
			object := address{class: pgStatisticExtOID, id: o.OID}
			d.onSchema(object, o.Schema)
			d.onColumns(object, r, slices.Concat(o.Columns, o.Uses), automaticDependency)
			d.onNamesIn(object, strings.Join(o.Expressions, " "))
		}
		if r.Query != "" {
			return d.ofQuery(r.ID, r.Query, r.DependsOn, r.ColumnsRead)
		}
	}
	return nil
}

// ofQuery adds the dependencies of the rule of a view or materialized view.
func (d *dependencies) ofQuery(view catalog.ID, query string, reads []catalog.ID,
	columns []catalog.ColumnList) error {
	rule := address{class: pgRewriteOID, id: catalog.ViewRuleOID(view)}
	d.add(rule, relationAddress(view), internalDependency)
	for _, id := range reads {
		i := slices.IndexFunc(columns, func(c catalog.ColumnList) bool { return c.Relation == id })
		r, _ := d.Descriptor(id).(catalog.Relation)
		if t := catalog.TriggerTable(r); t != nil && i >= 0 {
			d.onColumns(rule, t, columns[i].Columns, normalDependency)
		} else {
			d.add(rule, relationAddress(id), normalDependency)
		}
	}
	d.onNamesIn(rule, query)
	if d.Session == nil {
		return nil
	}
	tables, err := d.Session.PrimaryKeysUsed(d.Ctx, query)
	for _, id := range tables {
		if t, ok := d.Descriptor(id).(*catalog.Table); ok {
			d.add(rule, constraintAddress(t.Primary.ConstraintOID), normalDependency)
		}
	}
	return err
}

func (d *dependencies) ofColumns(t *catalog.Table) {
	for i, c := range t.Attributes() {
		if c.Dropped {
			continue
		}
		column := address{pgClassOID, t.ID, i + 1}
		d.onType(column, c.Type)
		if !hasDefault(c) {
			continue
		}
		value, kind := address{class: pgAttrdefOID, id: catalog.DefaultOID(t.ID, c.ID)}, byte(automaticDependency)
		if c.Generated != "" {
			kind = internalDependency
			d.onColumns(value, t, columnsIn(c.Generated, t), normalDependency)
		}
		d.add(value, column, kind)
		d.onNamesIn(value, cmp.Or(c.Generated, c.Default))
	}
}

// storedWord matches a string constant, a cast or an identifier in stored SQL. A function's name includes its
// parenthesis.
var storedWord = regexp.MustCompile(`'(?:[^']|'')*'|(?:::)?(?:"(?:[^"]|"")+"|\w+)[(.]?`)

// columnsIn returns the columns of a table that a stored expression refers to.
func columnsIn(stored string, t *catalog.Table) (ids []catalog.ColumnID) {
	words := storedWord.FindAllString(stored, -1)
	for _, c := range t.Attributes() {
		if !c.Dropped && slices.Contains(words, types.QuoteIdentifier(c.Name)) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

func (d *dependencies) ofIndexes(t *catalog.Table) {
	for _, ix := range indexesOf(t) {
		object, columns := relationAddress(ix.OID), indexColumns(ix)
		for _, c := range access.ExtensionClasses(t, ix) {
			d.add(object, address{class: pgOpclassOID, id: catalog.ID(c.OID)}, normalDependency)
		}
		if ix.Constraint {
			d.add(object, constraintAddress(ix.ConstraintOID), internalDependency)
			object = constraintAddress(ix.ConstraintOID)
		}
		if ix.Predicate != 0 {
			columns = append(columns, ix.Predicate)
		}
		d.onColumns(object, t, columns, automaticDependency)
	}
}

func (d *dependencies) ofConstraints(t *catalog.Table) {
	for _, c := range t.Checks {
		object := constraintAddress(c.OID)
		if len(c.Columns) == 0 {
			d.add(object, relationAddress(t.ID), automaticDependency)
		}
		d.onColumns(object, t, c.Columns, automaticDependency)
		d.onNamesIn(object, c.Expr)
	}
	for _, p := range t.Policies {
		object := address{class: pgPolicyOID, id: p.OID}
		d.add(object, relationAddress(t.ID), automaticDependency)
		for _, id := range p.DependsOn {
			d.add(object, relationAddress(id), normalDependency)
		}
		d.onNamesIn(object, p.Using+" "+p.Check)
	}
	for _, f := range t.ForeignKeys {
		object := constraintAddress(f.OID)
		d.onColumns(object, t, f.Columns, automaticDependency)
		if referenced, ok := d.Descriptor(f.ReferencedTable).(*catalog.Table); ok {
			d.onColumns(object, referenced, f.ReferencedColumns, normalDependency)
			if ix := referenced.Index(f.ReferencedIndex); ix != nil {
				d.add(object, relationAddress(ix.OID), normalDependency)
			}
		}
	}
}

func (d *dependencies) ofType(t *catalog.Type) {
	self := typeAddress(t.ID)
	d.onSchema(self, t.Schema)
	d.onExtension(self, t)
	if t.ArrayID != 0 {
		d.add(typeAddress(t.ArrayID), self, internalDependency)
	}
	switch t.Form {
	case catalog.DomainForm:
		d.onType(self, t.Base)
		d.onNamesIn(self, t.Default)
		for _, c := range t.Checks {
			d.add(constraintAddress(c.OID), self, automaticDependency)
			d.onNamesIn(constraintAddress(c.OID), c.Expr)
		}
	case catalog.RangeForm:
		if d.onType(self, t.Base); catalog.ID(t.Range.Difference) >= catalog.FirstUserID {
			d.onFunction(self, catalog.ID(t.Range.Difference))
		}
	case catalog.MultirangeForm:
		d.add(self, typeAddress(catalog.ID(t.Base.OID)), internalDependency)
	case catalog.CompositeForm:
		d.add(relationAddress(t.RelationID), self, internalDependency)
		for i, c := range t.Columns {
			if !c.Dropped {
				d.onType(address{pgClassOID, t.RelationID, i + 1}, c.Type)
			}
		}
	}
}

func (d *dependencies) ofFunction(f *catalog.Function) {
	self := addressOf(f)
	d.onExtension(self, f)
	for _, member := range catalog.MembersUsedBy(f) {
		if f.UsesType(catalog.ID(member)) {
			d.add(self, typeAddress(catalog.ID(member)), normalDependency)
		}
	}
	if f.Form != catalog.CastForm {
		d.onSchema(self, f.Schema)
	}
	if f.PartOf != 0 {
		d.add(self, typeAddress(f.PartOf), internalDependency)
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(catalog.References(f)))) {
		d.onFunction(self, id)
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(catalog.RowTypesUsedBy(f)))) {
		d.add(self, typeAddress(catalog.RowTypeID(id)), normalDependency)
	}
	for _, t := range d.types {
		if f.UsesType(t.ID) {
			d.add(self, typeAddress(t.ID), normalDependency)
		}
	}
	if f.Language == catalog.LanguagePLpgSQL {
		d.add(self, address{class: pgLanguageOID, id: plpgsqlLanguage}, normalDependency)
	}
	var texts []string
	for _, s := range catalog.StoredSQLOf(f) {
		texts = append(texts, *s.Text)
	}
	text := strings.Join(texts, " ")
	d.onNamesIn(self, text)
	for _, id := range f.Reads() {
		d.add(self, relationAddress(id), normalDependency)
		if t, ok := d.Descriptor(id).(*catalog.Table); ok {
			for _, ix := range indexesOf(t) {
				if ix.Constraint && strings.Contains(text, " ON CONSTRAINT "+types.QuoteIdentifier(ix.Name)+" ") {
					d.add(self, constraintAddress(ix.ConstraintOID), normalDependency)
				}
			}
		}
	}
}
