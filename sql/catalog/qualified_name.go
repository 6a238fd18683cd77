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
	name, schema := t.Declared(), t.UserSchema()
	if schema == "" {
		return QualifyBuiltInType(ctx, r, t, name)
	}
	qualifier := types.QuoteIdentifier(schema) + "."
	name = strings.TrimPrefix(name, qualifier)
	if isTypeVisible(ctx, r, ID(namedElement(t).DeclaredOID())) {
		return name
	}
	return qualifier + name
}

// QualifyBuiltInType adds the schema to a name of a built-in type, or of an extension's, if the resolver's search path
// does not lead to that type.
func QualifyBuiltInType(ctx context.Context, r Resolver, t *types.T, name string) string {
	element := namedElement(t)
	if !element.OID.IsOfExtension() && !types.IsTypeKeyword(name) && !MeansBuiltInType(ctx, r, element.Name) {
		return PgCatalogSchemaName + "." + name
	}
	return ExtensionQualifier(ctx, r, element.OID) + name
}

// namedElement returns the type whose name precedes the brackets of an array type, and any other type itself.
func namedElement(t *types.T) *types.T {
	for t.Domain == 0 && t.Elem != nil {
		t = t.Elem
	}
	return t
}

// ShownNameOf returns the name of a definition or of a member of an extension as an expression has to write it under
// the resolver's search path. It returns the OID if there is no such object.
func ShownNameOf(ctx context.Context, r Resolver, oid types.OID) string {
	d := MemberStandIn(oid)
	if d == nil {
		found, _ := r.RelationByID(ctx, ID(oid))
		d, _ = found.(Definition)
		if d == nil {
			return strconv.FormatUint(uint64(oid), 10)
		}
	}
	if d.Kind() == OperatorKind && !IsVisible(ctx, r, d) {
		return "OPERATOR(" + QualifiedName(ctx, r, d) + ")"
	}
	return ShownName(ctx, r, d)
}

// ShownName returns the quoted name of a definition, with its schema unless it is visible.
func ShownName(ctx context.Context, r Resolver, d Definition) string {
	if IsVisible(ctx, r, d) {
		return quotedName(d)
	}
	return QualifiedName(ctx, r, d)
}

// ShownSignature formats a routine or an operator as regprocedure and regoperator do, for example
// "sales.f(integer,text)".
func ShownSignature(ctx context.Context, r Resolver, d Definition) string {
	var inputs []string
	if d.Kind() == OperatorKind && len(d.InputTypes()) == 1 {
		inputs = []string{"NONE"}
	}
	for _, t := range d.InputTypes() {
		inputs = append(inputs, d.Head().ShownTypeName(ctx, r, t))
	}
	return ShownName(ctx, r, d) + "(" + strings.Join(inputs, ",") + ")"
}

// ShownTypeName is like TypeName under the resolver's search path.
func (h *Header) ShownTypeName(ctx context.Context, r Resolver, s StoredType) string {
	if t, err := h.LoadType(s); err == nil && !types.IsTypeKeyword(h.TypeName(s)) {
		return ShownTypeName(ctx, r, t)
	}
	return h.TypeName(s)
}

// QualifiedName returns the quoted name of a definition with its schema.
func QualifiedName(ctx context.Context, r Resolver, d Definition) string {
	if e := types.OID(d.Head().ID).Extension(); e != nil { // See MemberStandIn.
		return types.QuoteIdentifier(ExtensionSchemaName(ctx, r, e)) + "." + quotedName(d)
	}
	switch schema, _ := r.SchemaByID(ctx, d.SchemaOf()); {
	case schema == nil:
		return quotedName(d)
	case schema.IsTemporary():
		return "pg_temp." + quotedName(d)
	default:
		return types.QuoteIdentifier(schema.Name) + "." + quotedName(d)
	}
}

// IsVisible reports whether the unqualified name of a definition and its input types identify it under the resolver's
// search path.
func IsVisible(ctx context.Context, r Resolver, d Definition) bool {
	h := d.Head()
	if types.OID(h.ID).IsOfExtension() { // See MemberStandIn.
		return IsMemberVisible(ctx, r, types.OID(h.ID))
	}
	var builtIns []*types.Overload
	switch d.Kind() {
	case FunctionKind:
		builtIns = types.Functions(h.Name)
	case OperatorKind:
		builtIns = types.Operators(h.Name)
	case CollationKind:
		if _, missing := types.CollationNamed(h.Name); missing == nil {
			return false
		}
	case ConfigurationKind, DictionaryKind:
		if _, missing := types.BuiltInTextSearchObject(d.Kind().TextSearchType(), "", h.Name); missing == nil {
			return false
		}
	}
	found, _ := r.Definitions(ctx, d.Kind(), Name{Object: h.Name})
	if !slices.ContainsFunc(found, func(visible Definition) bool { return visible.Head().ID == h.ID }) {
		return false
	}
	if !slices.ContainsFunc(builtIns, func(builtIn *types.Overload) bool { return HasInputTypes(d, builtIn.Args) }) {
		return true
	}
	path, _ := r.SearchPath(ctx)
	i := slices.IndexFunc(path, func(s *Schema) bool { return s.ID == d.SchemaOf() || s.ID == PgCatalogSchemaID })
	return i >= 0 && path[i].ID == d.SchemaOf()
}

// QualifiedTypeName returns a type as stored SQL writes it, which is with its schema unless it is in pg_catalog.
func QualifiedTypeName(t *types.T) string {
	if t.DeclaredOID().IsOfExtension() {
		return types.StoredMemberTypes + "." + t.Declared()
	}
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
	if _, isBuiltIn := types.ByName(d.Head().Name); isBuiltIn {
		return false // TypeNamed never takes that name for this type.
	}
	found, err := r.Type(ctx, Name{Object: d.Head().Name})
	member, _ := memberTypeNamed(ctx, r, Name{Object: d.Head().Name}, found)
	return err == nil && found != nil && found.ID == id && member == nil
}

func quotedName(d Definition) string {
	if d.Kind() == OperatorKind {
		return d.Head().Name
	}
	return types.QuoteIdentifier(d.Head().Name)
}

// SplitIdentifier splits a possibly quoted and qualified name.
func SplitIdentifier(s string) (names []string) {
	for {
		var name []byte
		if s != "" && s[0] == '"' {
			i := 1
			for ; i < len(s); i++ {
				if s[i] == '"' {
					if i+1 < len(s) && s[i+1] == '"' {
						i++
					} else {
						break
					}
				}
				name = append(name, s[i])
			}
			if i >= len(s) {
				return nil
			}
			s = s[i+1:]
		} else {
			i := 0
			for i < len(s) && s[i] != '.' {
				ch := s[i]
				if ch >= 'A' && ch <= 'Z' {
					ch += 'a' - 'A'
				}
				name = append(name, ch)
				i++
			}
			s = s[i:]
		}
		if len(name) == 0 {
			return nil
		}
		names = append(names, string(name))
		if s == "" {
			return names
		}
		if s[0] != '.' {
			return nil
		}
		s = s[1:]
	}
}
