package pgcatalog

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Object is an object of the catalogs as pg_identify_object and pg_identify_object_as_address describe it.
type Object struct {
	Address
	// Type is, for example, "table" or "table constraint". Identity is the qualified, quoted name.
	Type, Identity string
	// Schema is empty if the object is not in a schema, as a rule is not. Name is empty unless it identifies the
	// object in its schema. Temporary is set if the object or its relation is in a temporary schema.
	Schema, Name string
	Temporary    bool
	// Names and Arguments are the address of the object in the form that pg_get_object_address takes.
	Names, Arguments []string
	// Own is the object's unqualified name. Of is the name of the relation or domain in which that name is unique, and
	// is empty for an object that is named by itself.
	Own, Of string
	// Owner is the descriptor along with which the object is dropped even without CASCADE, or 0.
	Owner catalog.ID
	// Implicit is set for an object that no statement creates by itself, such as an array type or a column.
	Implicit bool
	// UsesOwner is set if the object also has a normal dependency on its Owner, or on something that goes with it.
	UsesOwner bool
}

// Address identifies an object, or one of its columns.
type Address struct {
	Class  catalog.Catalog
	ID     catalog.ID
	Column int
}

// ObjectsOf returns the objects that a descriptor holds, the descriptor's own first. It omits the objects that belong
// to the whole cluster. d may be nil. byID finds the schemas.
func ObjectsOf(d catalog.Descriptor, byID func(catalog.ID) catalog.Descriptor) []Object {
	l := &objectList{}
	l.add(d, byID)
	return l.objects
}

func (l *objectList) add(d catalog.Descriptor, byID func(catalog.ID) catalog.Descriptor) {
	if r, ok := d.(catalog.Relation); ok {
		l.owner, l.name, l.schema = r.Head().ID, r.Head().Name, schemaName(byID(r.SchemaOf()))
	}
	switch d := d.(type) {
	case *catalog.Database:
		l.parts(d)
	case *catalog.Schema:
		if !d.IsTemporary() {
			l.named(catalog.PgNamespace, d.ID, "schema", d.Name)
		}
	case *catalog.Sequence:
		l.named(catalog.PgClass, d.ID, "sequence", d.Name).Owner = d.OwnerTable
	case *catalog.View:
		l.relation(d, d.AsTable())
	case *catalog.Table:
		l.relation(d, d)
		l.constraints(d)
		for _, s := range d.Statistics { // They have schemas of their own.
			own := objectList{owner: l.owner, schema: schemaName(byID(s.Schema))}
			l.objects = append(l.objects, *own.named(catalog.PgStatisticExt, s.OID, "statistics object", s.Name))
		}
	case *catalog.Type:
		l.userType(d)
	case catalog.Definition:
		l.definition(d)
	}
}

// schemaName returns the name of a schema, which may be nil, as an identity has it.
func schemaName(d catalog.Descriptor) string {
	switch schema, ok := d.(*catalog.Schema); {
	case !ok:
		return ""
	case schema.IsTemporary():
		return catalog.TemporarySchemaAlias
	}
	return d.Head().Name
}

// objectList collects the objects of one descriptor, which has the ID owner and a qualified name.
type objectList struct {
	objects      []Object
	owner        catalog.ID
	schema, name string
	// builtInSchema, unless nil, is BuiltInSchema for the current database.
	builtInSchema func(types.OID) string
}

func (l *objectList) qualified(name string) string {
	if l.schema == "" {
		return types.QuoteIdentifier(name)
	}
	return types.QuoteIdentifier(l.schema) + "." + types.QuoteIdentifier(name)
}

// named adds an object that has a name of its own. The result is valid until the next object is added.
func (l *objectList) named(class catalog.Catalog, id catalog.ID, kind, name string) *Object {
	o := Object{
		Address: Address{Class: class, ID: id}, Type: kind, Identity: l.qualified(name), Schema: l.schema, Name: name,
		Own: name, Names: []string{l.schema, name}, Temporary: l.schema == catalog.TemporarySchemaAlias,
	}
	if l.schema == "" {
		o.Names = o.Names[1:]
	} else if class == catalog.PgType {
		o.Names = []string{o.Identity}
	}
	if id != l.owner {
		o.Owner = l.owner
	}
	l.objects = append(l.objects, o)
	return &l.objects[len(l.objects)-1]
}

// part adds an object whose name is unique within the descriptor.
func (l *objectList) part(class catalog.Catalog, id catalog.ID, kind, name string) *Object {
	o := l.named(class, id, kind, name)
	o.Identity = types.QuoteIdentifier(name) + " on " + l.qualified(l.name)
	o.Name, o.Of, o.Owner, o.Names = "", l.name, l.owner, []string{l.schema, l.name, name}
	if class == catalog.PgRewrite {
		o.Schema, o.UsesOwner = "", true
	}
	return o
}

// columns adds the columns of a relation or composite type, given in the order of their numbers.
func (l *objectList) columns(relation catalog.ID, kind string, columns []*catalog.Column) {
	for i, c := range columns {
		if !c.Dropped {
			o := l.part(catalog.PgClass, relation, kind+" column", c.Name)
			o.Column, o.Identity, o.Implicit = i+1, l.qualified(l.name)+"."+types.QuoteIdentifier(c.Name), true
		}
	}
}

func (l *objectList) arrayType(id catalog.ID) {
	o := l.named(catalog.PgType, id, "type", "_"+l.name)
	o.Identity, o.Implicit = l.qualified(l.name)+"[]", true
	o.Names = []string{o.Identity}
}

// relation adds a table or view and the parts that both can have. t is r as a table.
func (l *objectList) relation(r catalog.Relation, t *catalog.Table) {
	l.named(catalog.PgClass, t.ID, catalog.KindName(r), t.Name)
	l.named(catalog.PgType, catalog.RowTypeID(t.ID), "type", t.Name).Implicit = true
	l.arrayType(catalog.RowArrayID(t.ID))
	l.columns(t.ID, catalog.KindName(r), t.Attributes())
	for _, c := range t.Attributes() {
		if hasDefault(c) {
			o := l.part(catalog.PgAttrdef, catalog.DefaultOID(t.ID, c.ID), "default value", c.Name)
			o.Identity, o.Implicit = "for "+l.qualified(t.Name)+"."+types.QuoteIdentifier(c.Name), true
			o.UsesOwner = c.OwnedSequence != 0
		}
	}
	if hasViewRule(r) {
		o := l.part(catalog.PgRewrite, catalog.ViewRuleOID(t.ID), "rule", catalog.ViewRuleName)
		o.Implicit, o.UsesOwner = true, false
	}
	l.parts(r)
}

// parts adds the elements of catalog.Parts. One that has an owner of its own is named without its holder.
func (l *objectList) parts(d catalog.Descriptor) {
	for p := range catalog.Parts(d) {
		switch {
		case p.Catalog == catalog.PgConstraint, p.Catalog == catalog.PgStatisticExt: // See add.
		case p.Catalog == catalog.PgEventTrigger: // Events do not report them.
		case p.Owner != nil:
			l.named(p.Catalog, p.ID, p.Noun, *p.Name)
		default:
			l.part(p.Catalog, p.ID, p.Noun, *p.Name)
		}
	}
}

// constraints adds the constraints of a table and its finished indexes.
func (l *objectList) constraints(t *catalog.Table) {
	add := func(id catalog.ID, name string) *Object {
		o := l.part(catalog.PgConstraint, id, "table constraint", name)
		o.Implicit = true
		return o
	}
	for _, k := range t.Checks {
		add(k.OID, k.Name).UsesOwner = len(k.Columns) > 0
	}
	for _, ix := range t.AllIndexes() {
		if ix.Constraint {
			add(ix.ConstraintOID, ix.Name)
		}
		if ix.State == catalog.Public {
			l.named(catalog.PgClass, ix.OID, "index", ix.Name)
		}
	}
	for _, f := range t.ForeignKeys {
		add(f.OID, f.Name)
	}
}

func (l *objectList) userType(t *catalog.Type) {
	l.named(catalog.PgType, t.ID, "type", t.Name)
	if t.Form == catalog.CompositeForm {
		l.named(catalog.PgClass, t.RelationID, "composite type", t.Name).Implicit = true
		var columns []*catalog.Column
		for i := range t.Columns {
			columns = append(columns, &t.Columns[i])
		}
		l.columns(t.RelationID, "composite type", columns)
	}
	if t.ArrayID != 0 {
		l.arrayType(t.ArrayID)
	}
	for _, k := range t.Checks {
		o := l.part(catalog.PgConstraint, k.OID, "domain constraint", k.Name)
		o.Names, o.Arguments, o.Implicit = []string{l.qualified(t.Name)}, []string{k.Name}, true
	}
}

func (l *objectList) definition(d catalog.Definition) {
	if d.Kind().IsSchemaless() {
		l.schema = ""
	}
	f := d.Head()
	o := l.named(d.Kind().Catalog(), f.ID, catalog.KindName(d), f.Name)
	for _, t := range d.InputTypes() {
		o.Arguments = append(o.Arguments, l.qualifiedType(f, t))
	}
	arguments := strings.Join(o.Arguments, ",")
	switch d.Kind() {
	case catalog.FunctionKind:
		o.Identity += "(" + arguments + ")"
	case catalog.CastKind:
		o.Schema, o.Names, o.Arguments = "", o.Arguments[:1], o.Arguments[1:]
		o.Identity = "(" + o.Names[0] + " AS " + o.Arguments[0] + ")"
	case catalog.OperatorKind:
		if len(o.Arguments) == 1 {
			arguments = "NONE," + arguments
		}
		o.Identity = types.QuoteIdentifier(l.schema) + "." + f.Name + "(" + arguments + ")"
	default:
		return
	}
	o.Name = ""
}

// qualifiedType returns the name of a type in the signature of f, as an identity has it.
func (l *objectList) qualifiedType(f *catalog.Header, stored catalog.StoredType) string {
	t, err := f.LoadType(stored)
	if err == nil && t.DeclaredOID().IsOfExtension() && l.builtInSchema != nil {
		return types.QuoteIdentifier(l.builtInSchema(t.OID)) + "." + t.WithTypmod(-1).Declared()
	}
	if err == nil && t.UserSchema() != "" {
		return catalog.QualifiedTypeName(t.WithTypmod(-1))
	}
	name := f.TypeName(stored)
	if word, _, _ := strings.Cut(strings.TrimSuffix(name, "[]"), " "); slices.Contains(typeKeywords, word) {
		return name
	}
	return catalog.PgCatalogSchemaName + "." + name
}

// typeKeywords begin the names of the types that the SQL standard defines, which are never qualified.
var typeKeywords = []string{
	"bigint", "bit", "boolean", "character", "double", "integer", "interval", "numeric", "real", "smallint", "time",
	"timestamp",
}
