package catalog

import (
	"context"
	"slices"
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
