package catalog

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// The functions in this file print names as PostgreSQL's catalog functions do: with a schema only if the search path
// does not lead to the object. pg_dump empties the search path to get them all qualified. If a lookup fails, the name
// is qualified, which is always correct.

// ShownTypeName returns a type as a cast or a declaration has to write it under the resolver's search path.
func ShownTypeName(ctx context.Context, r Resolver, t *types.T) string {
	name, element := t.Declared(), t
	for element.Domain == 0 && element.Elem != nil {
		element = element.Elem
	}
	schema := t.UserSchema()
	if schema == "" {
		return ExtensionQualifier(ctx, r, element.OID) + name
	}
	qualifier := types.QuoteIdentifier(schema) + "."
	name = strings.TrimPrefix(name, qualifier)
	if isTypeVisible(ctx, r, ID(element.DeclaredOID())) {
		return name
	}
	return qualifier + name
}

// ShownFunctionName returns the name of a user-defined routine as a call has to write it under the resolver's search
// path. It returns the OID if there is no such routine.
func ShownFunctionName(ctx context.Context, r Resolver, oid types.OID) string {
	f, err := FunctionByOID(ctx, r, oid)
	if err != nil {
		return strconv.FormatUint(uint64(oid), 10)
	}
	if IsFunctionVisible(ctx, r, f) {
		return f.quotedName()
	}
	if f.Form == OperatorForm {
		return "OPERATOR(" + QualifiedFunctionName(ctx, r, f) + ")"
	}
	return QualifiedFunctionName(ctx, r, f)
}

// ShownSignature formats a routine as regprocedure does, for example "sales.f(integer,text)".
func ShownSignature(ctx context.Context, r Resolver, f *Function) string {
	name := f.quotedName()
	if !IsFunctionVisible(ctx, r, f) {
		name = QualifiedFunctionName(ctx, r, f)
	}
	var parameters []string
	if f.Form == OperatorForm && len(f.Parameters) == 1 {
		parameters = []string{"NONE"}
	}
	for _, p := range f.Inputs() {
		parameters = append(parameters, f.ShownTypeName(ctx, r, p.Type))
	}
	return name + "(" + strings.Join(parameters, ",") + ")"
}

// ShownTypeName returns the name of the type of a parameter or of the result under the resolver's search path.
func (f *Function) ShownTypeName(ctx context.Context, r Resolver, s StoredType) string {
	if t, err := f.Type(s); err == nil && (t.UserSchema() != "" || t.OID.IsOfExtension()) {
		return ShownTypeName(ctx, r, t)
	}
	return f.TypeName(s)
}

// QualifiedFunctionName returns the quoted name of a routine with its schema.
func QualifiedFunctionName(ctx context.Context, r Resolver, f *Function) string {
	switch schema, _ := r.SchemaByID(ctx, f.Schema); {
	case schema == nil:
		return f.quotedName()
	case schema.IsTemporary():
		return "pg_temp." + f.quotedName()
	default:
		return types.QuoteIdentifier(schema.Name) + "." + f.quotedName()
	}
}

// IsFunctionVisible reports whether a routine's unqualified name and its parameter types identify it under the
// resolver's search path.
func IsFunctionVisible(ctx context.Context, r Resolver, f *Function) bool {
	var found []*Function
	builtIns := types.Functions(f.Name)
	if f.Form.IsRoutine() {
		found, _ = r.Functions(ctx, Name{Object: f.Name})
	} else {
		found, _ = r.Definitions(ctx, f.Form, Name{Object: f.Name})
		builtIns = types.Operators(f.Name)
	}
	if f.Form == CollationForm {
		if _, missing := types.CollationNamed(f.Name); missing == nil {
			return false
		}
	}
	if !slices.ContainsFunc(found, func(visible *Function) bool { return visible.ID == f.ID }) {
		return false
	}
	if !slices.ContainsFunc(builtIns, func(builtIn *types.Overload) bool {
		return slices.EqualFunc(builtIn.Args, f.Inputs(), func(t *types.T, p Parameter) bool {
			return StoredTypeOf(t) == p.Type
		})
	}) {
		return true
	}
	path, _ := r.SearchPath(ctx)
	i := slices.IndexFunc(path, func(s *Schema) bool { return s.ID == f.Schema || s.ID == PgCatalogSchemaID })
	return i >= 0 && path[i].ID == f.Schema
}

// QualifiedTypeName returns a type as stored SQL writes it, which is with its schema unless it is built in.
func QualifiedTypeName(t *types.T) string {
	if schema := t.UserSchema(); omitsSchema(schema) {
		return schema + "." + t.Declared()
	}
	return t.Declared()
}

func isTypeVisible(ctx context.Context, r Resolver, id ID) bool {
	d, err := r.RelationByID(ctx, id)
	if err != nil || d == nil {
		return false
	}
	if _, hidden := types.ByName(d.Head().Name); hidden {
		return false
	}
	found, err := r.Type(ctx, Name{Object: d.Head().Name})
	return err == nil && found != nil && found.ID == id
}

// ExtensionSchema returns the schema that the catalogs show extensions in. It is public, as is usual in PostgreSQL,
// unless the database has no such schema.
func ExtensionSchema(ctx context.Context, r Resolver) (*Schema, error) {
	s, err := r.SchemaNamed(ctx, PublicSchemaName)
	if s == nil {
		s = virtualSchemas[PgCatalogSchemaName]
	}
	return s, err
}

// ExtensionQualifier returns the schema and dot that must precede the name of a built-in type, function or operator for
// PostgreSQL to find it. It is empty unless the object belongs to an extension whose schema is not on the search path.
func ExtensionQualifier(ctx context.Context, r Resolver, object types.OID) string {
	if !object.IsOfExtension() {
		return ""
	}
	s, err := ExtensionSchema(ctx, r)
	if err != nil {
		return PublicSchemaName + "."
	}
	if path, _ := r.SearchPath(ctx); slices.ContainsFunc(path, func(p *Schema) bool { return p.ID == s.ID }) {
		return ""
	}
	return s.Name + "."
}

func (f *Function) quotedName() string {
	if f.Form == OperatorForm {
		return f.Name
	}
	return types.QuoteIdentifier(f.Name)
}
