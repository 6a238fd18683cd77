package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// Most members of a built-in extension (see types.Extension) have no descriptors. The functions in this file
// decide whether a name can mean such a member. The remaining members are ordinary descriptors whose Header.MemberOf is
// the extension.
//
// Stored SQL refers to a built-in member without its schema: to a function or operator by OID, as it does to a
// user-defined one, and to a type with the qualifier types.StoredMemberTypes.

// Extension is the descriptor of an installed extension. Its Schema is that of its members.
type Extension struct {
	DefinitionHeader
	// Release is the installed version of the extension, as in pg_extension.extversion.
	Release string `json:"release"`
	// Immutable has the OIDs of the built-in STABLE functions that ALTER FUNCTION has declared IMMUTABLE. They are not
	// of type types.OID, because the extension does not depend on them.
	Immutable []uint32 `json:"immutable,omitempty"`
	// Linked has the routines, materialized views, indexes and triggers that are dropped with the extension because of
	// ALTER … DEPENDS ON EXTENSION. They may have been dropped since.
	Linked []Address `json:"linked,omitempty"`
	// Requires has the extensions on which this one depends, and NoRelocate the names of those that must not move.
	Requires    []ID     `json:"requires,omitempty"`
	NoRelocate  []string `json:"noRelocate,omitempty"`
	Relocatable bool     `json:"relocatable,omitempty"`
	// Configuration has the members whose rows pg_dump includes. They may have been dropped since.
	Configuration []ConfigurationTable `json:"configuration,omitempty"`
}

// ConfigurationTable holds the arguments of pg_extension_config_dump: a table or sequence, and a WHERE clause or "".
type ConfigurationTable struct {
	Relation  ID     `json:"relation"`
	Condition string `json:"condition,omitempty"`
}

// ConfigurationIndex returns the index of a relation in Configuration, or -1.
func (e *Extension) ConfigurationIndex(relation ID) int {
	return slices.IndexFunc(e.Configuration, func(c ConfigurationTable) bool { return c.Relation == relation })
}

// InitialGrants is the ACL that an extension has given an object or, unless Column is 0, one of its columns. pg_dump
// includes only the differences from it.
type InitialGrants struct {
	Column ColumnID `json:"column,omitempty"`
	Grants ACL      `json:"grants"`
}

// RecordInitialGrants makes those ACLs of a clone initial that differ from its earlier version, which may be nil.
func RecordInitialGrants(d, old Descriptor) {
	h := d.Head()
	record := func(column ColumnID, acl ACL) {
		h.Initial = slices.DeleteFunc(h.Initial, func(g InitialGrants) bool { return g.Column == column })
		h.Initial = append(h.Initial, InitialGrants{column, slices.Clone(acl)})
	}
	hadSameGrants := old != nil && old.Head().Granted && slices.Equal(old.Head().Grants, h.Grants)
	if h.Granted && !hadSameGrants {
		record(0, h.Grants)
	}
	for _, c := range RelationColumns(d) {
		was := cmp.Or(ColumnOf(old, c.ID), &Column{})
		if !c.Dropped && !slices.Equal(was.Grants, c.Grants) {
			record(c.ID, c.Grants)
		}
	}
}

// Kind returns ExtensionKind.
func (*Extension) Kind() Kind { return ExtensionKind }

func (e *Extension) uses() (required []Address) {
	for _, id := range e.Requires {
		required = append(required, Address{Catalog: PgExtension, ID: id})
	}
	return required
}

// MemberAsAltered returns a built-in function with the volatility that it has in the current database.
func MemberAsAltered(ctx context.Context, r Resolver, o *types.Overload) (*types.Overload, error) {
	if o.Volatility != 's' || !o.OID.IsOfExtension() {
		return o, nil
	}
	f, err := ExtensionNamed(ctx, r, o.OID.Extension().Name)
	if f == nil || !slices.Contains(f.Immutable, uint32(o.OID)) {
		return o, err
	}
	altered := *o
	altered.Volatility = 'i'
	return &altered, nil
}

// PLpgSQLExtensionID is the OID of the extension plpgsql, which every database has.
const PLpgSQLExtensionID ID = 13559

// ExtensionNamed returns the descriptor of an installed extension, or nil. It does not refresh the cache.
//
// The descriptor of plpgsql is not stored. Its Version is 0.
func ExtensionNamed(ctx context.Context, r Resolver, name string) (*Extension, error) {
	found, err := DefinitionsNamed[*Extension](ctx, r, Name{Object: name})
	if err != nil {
		return nil, err
	}
	if len(found) > 0 {
		return found[0], nil
	}
	database, e := r.CurrentDatabase(), types.ExtensionNamed(name)
	if database == nil || e != types.PLpgSQL {
		return nil, nil
	}
	header := Header{ID: PLpgSQLExtensionID, Name: name, Comment: e.Comment}
	f := &Extension{
		DefinitionHeader: DefinitionHeader{header, PgCatalogSchemaID, database.ID}, Release: e.DefaultVersion(),
	}
	if database.PLpgSQLComment != nil {
		f.Comment = *database.PLpgSQLComment
	}
	return f, nil
}

// InstalledExtensions returns the descriptors of the current database's extensions, ordered by ID.
func InstalledExtensions(ctx context.Context, r Resolver) ([]*Extension, error) {
	plpgsql, err := ExtensionNamed(ctx, r, types.PLpgSQL.Name)
	if plpgsql == nil {
		return nil, err
	}
	stored, err := Find[*Extension](ctx, r, ExtensionsOf(plpgsql.Database))
	return append([]*Extension{plpgsql}, stored...), err
}

// DatabasesByExtension returns the databases that have each extension in the newest schema.
func (x *Transaction) DatabasesByExtension(ctx context.Context) (map[string][]*Database, error) {
	databases, err := Find[*Database](ctx, x.Newest(), Databases())
	users := map[string][]*Database{types.PLpgSQL.Name: databases}
	for _, d := range databases {
		extensions, err := Find[*Extension](ctx, x.Newest(), ExtensionsOf(d.ID))
		if err != nil {
			return nil, err
		}
		for _, f := range extensions {
			users[f.Name] = append(users[f.Name], d)
		}
	}
	return users, err
}

// ExtensionPosition reports whether a name that is qualified with schema can mean a member of an extension. If schema
// is empty, it looks at the search path, and also returns the position as in types.Overload.PathPosition.
func ExtensionPosition(
	ctx context.Context, r Resolver, e *types.Extension, schema string,
) (position int, visible bool, _ error) {
	f, err := ExtensionNamed(ctx, r, e.Name)
	if f == nil {
		return 0, false, err
	}
	if schema != "" {
		s, err := r.SchemaByID(ctx, f.Schema)
		return 0, s != nil && s.Name == schema, err
	}
	path, err := r.SearchPath(ctx)
	at := slices.IndexFunc(path, func(s *Schema) bool { return s.ID == f.Schema })
	return at - slices.IndexFunc(path, func(s *Schema) bool { return s.ID == PgCatalogSchemaID }), at >= 0, err
}

// VisibleMembers returns copies of those functions or operators of extensions that a name with the qualifier schema,
// which may be empty, can mean. The copies have their PathPosition.
func VisibleMembers(
	ctx context.Context, r Resolver, schema string, members []*types.Overload,
) (found []*types.Overload, _ error) {
	for _, o := range members {
		if position, visible, err := ExtensionPosition(ctx, r, o.OID.Extension(), schema); err != nil {
			return nil, err
		} else if visible {
			placed := *o
			placed.PathPosition, found = position, append(found, &placed)
		}
	}
	return found, nil
}

// memberTypeNamed returns the type of an extension that a name means, or nil. defined is the user-defined type that
// the name would otherwise mean, or nil.
func memberTypeNamed(ctx context.Context, r Resolver, name Name, defined *Type) (*types.T, error) {
	t, ok := types.MemberType(name.Object)
	if !ok {
		return nil, nil
	}
	f, err := ExtensionNamed(ctx, r, t.OID.Extension().Name)
	if _, visible, failed := ExtensionPosition(ctx, r, t.OID.Extension(), name.Schema); !visible {
		return nil, cmp.Or(err, failed)
	}
	if defined == nil || f == nil {
		return t, nil
	}
	path, err := r.SearchPath(ctx)
	if i := slices.IndexFunc(path, func(s *Schema) bool { return s.ID == f.Schema || s.ID == defined.Schema }); i < 0 ||
		path[i].ID == defined.Schema {
		return nil, err
	}
	return t, err
}

// ExtensionSchemaName returns the name of the schema of an extension. It is public if the database does not have the
// extension.
func ExtensionSchemaName(ctx context.Context, r Resolver, e *types.Extension) string {
	if f, _ := ExtensionNamed(ctx, r, e.Name); f != nil {
		if s, _ := r.SchemaByID(ctx, f.Schema); s != nil {
			return s.Name
		}
	}
	return PublicSchemaName
}

// IsMemberVisible reports whether the unqualified name of a built-in member of an extension identifies it under the
// resolver's search path, together with its parameter types if it has any.
func IsMemberVisible(ctx context.Context, r Resolver, member types.OID) bool {
	if t, ok := types.ByOID(member); ok {
		name := Name{Object: t.Name}
		var defined *Type
		if x, ok := r.(*Transaction); ok {
			defined, _ = x.cachedType(ctx, name)
		}
		found, _ := memberTypeNamed(ctx, r, name, defined)
		return found != nil
	}
	position, visible, _ := ExtensionPosition(ctx, r, member.Extension(), "")
	o := types.MemberByOID(member)
	if !visible || position < 0 || o == nil || o.IsOperator() {
		return visible
	}
	hides := func(own *types.Overload) bool { return slices.Equal(own.Args, o.Args) }
	return !slices.ContainsFunc(types.Functions(o.Name), hides)
}

// ExtensionQualifier returns the schema and dot that must precede the name of a built-in type, function or operator
// under the resolver's search path. It is empty unless the object is a member of an extension and is not visible.
func ExtensionQualifier(ctx context.Context, r Resolver, object types.OID) string {
	if !object.IsOfExtension() || IsMemberVisible(ctx, r, object) {
		return ""
	}
	return types.QuoteIdentifier(ExtensionSchemaName(ctx, r, object.Extension())) + "."
}

// MemberStandIn returns a descriptor that stands for a built-in function or operator of an extension where its name is
// printed, or nil if the OID is not that of one. It must not be stored.
func MemberStandIn(member types.OID) Definition {
	o := types.MemberByOID(member)
	if o == nil {
		return nil
	}
	header := Header{ID: ID(member), Name: o.Name}
	if o.IsOperator() {
		return &Operator{DefinitionHeader: DefinitionHeader{Header: header}, Operands: StoredTypesOf(o.Args...)}
	}
	return &Function{Header: header, Parameters: ParametersOf(o.Args...)}
}

// DescribeMember names a built-in member of an extension as messages about dependencies do.
func DescribeMember(ctx context.Context, r Resolver, member types.OID) string {
	if t, ok := types.ByOID(member); ok {
		return "type " + ShownTypeName(ctx, r, t)
	}
	if t := textsearch.Template(member); t.String() != "" {
		return "text search template " + ExtensionQualifier(ctx, r, member) + t.String()
	}
	if d := MemberStandIn(member); d != nil {
		return DescribeDefinition(ctx, r, d)
	}
	return "a member of extension " + member.Extension().Name
}
