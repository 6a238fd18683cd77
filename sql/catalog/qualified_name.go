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
	if member := types.MemberByOID(oid); member != nil {
		return shownMemberName(ctx, r, member)
	}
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
	if e := types.OID(f.ID).Extension(); e != nil { // See MemberStandIn.
		return types.QuoteIdentifier(ExtensionSchemaName(ctx, r, e)) + "." + f.quotedName()
	}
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
	if types.OID(f.ID).IsOfExtension() { // See MemberStandIn.
		return IsMemberVisible(ctx, r, types.OID(f.ID))
	}
	var found []*Function
	builtIns := types.Functions(f.Name)
	if f.Form.IsRoutine() {
		found, _ = r.Functions(ctx, Name{Object: f.Name})
	} else {
		found, _ = r.Definitions(ctx, f.Form, Name{Object: f.Name})
		builtIns = types.Operators(f.Name)
	}
	if t := f.Form.TextSearchType(); t != nil {
		if _, missing := types.BuiltInTextSearchObject(t, "", f.Name); missing == nil {
			return false
		}
	}
	if f.Form == CollationForm {
		if _, missing := types.CollationNamed(f.Name); missing == nil {
			return false
		}
	}
	if !slices.ContainsFunc(found, func(visible *Function) bool { return visible.ID == f.ID }) {
		return false
	}
	if !slices.ContainsFunc(builtIns, func(builtIn *types.Overload) bool { return f.HasInputTypes(builtIn.Args) }) {
		return true
	}
	path, _ := r.SearchPath(ctx)
	i := slices.IndexFunc(path, func(s *Schema) bool { return s.ID == f.Schema || s.ID == PgCatalogSchemaID })
	return i >= 0 && path[i].ID == f.Schema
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
	if _, hidden := types.ByName(d.Head().Name); hidden {
		return false
	}
	found, err := r.Type(ctx, Name{Object: d.Head().Name})
	member, _ := memberTypeNamed(ctx, r, Name{Object: d.Head().Name}, found)
	return err == nil && found != nil && found.ID == id && member == nil
}

func (f *Function) quotedName() string {
	if f.Form == OperatorForm {
		return f.Name
	}
	return types.QuoteIdentifier(f.Name)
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
