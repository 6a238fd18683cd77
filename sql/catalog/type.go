package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// TypeForm is the kind of a user-defined type. The values are stored and must not be renumbered.
type TypeForm uint8

// The kinds of user-defined types.
const (
	EnumForm TypeForm = iota + 1
	DomainForm
	CompositeForm
	// RowForm is the row type of a table or view. Such a descriptor is never stored; see row_type.go.
	RowForm
	RangeForm
	MultirangeForm
)

// Type is the descriptor of a user-defined type: an enum, a domain, a composite, row, range or multirange type.
type Type struct {
	Header
	Schema   ID       `json:"schema"`
	Database ID       `json:"database"`
	Form     TypeForm `json:"form"`
	// ArrayID is the OID of the corresponding array type.
	ArrayID ID `json:"arrayID,omitempty"`
	// SchemaName is the name of Schema. It allows the type to be printed without access to the catalog.
	SchemaName string `json:"schemaName"`

	// Labels are the labels of an enum, in sort order.
	Labels []types.EnumLabel `json:"labels,omitempty"`
	// RetiredLabels are those that a flashback has removed. Old versions of rows still have their ranks. The slice is
	// replaced, never changed in place.
	RetiredLabels []types.EnumLabel `json:"retiredLabels,omitempty"`

	// Base is the underlying type of a domain, which may itself be a domain. See also Range.
	Base       *types.T   `json:"-"`
	StoredBase StoredType `json:"base"`
	// Default is SQL text, or "". CREATE DOMAIN copies the default of a base domain into it.
	Default StoredSQL `json:"default,omitempty"`
	// Checks are the constraints of a domain. They refer to a single column named value. At most one IsNotNull.
	Checks []Check `json:"checks,omitempty"`

	// Columns are the attributes of a composite type; only their IDs, names and types are set. RelationID is the type's
	// OID in pg_class.
	Columns    []Column `json:"columns,omitempty"`
	RelationID ID       `json:"relationID,omitempty"`
	Range      *Range   `json:"range,omitempty"`
}

// IsNotNull reports whether c is the NOT NULL constraint of a domain, which has no expression.
func (c Check) IsNotNull() bool { return c.Expr == "" }

// NotNull reports whether a domain has a NOT NULL constraint of its own.
func (t *Type) NotNull() bool { return slices.ContainsFunc(t.Checks, Check.IsNotNull) }

// Conditions returns a copy of a domain's constraints without NOT NULL.
func (t *Type) Conditions() []Check {
	return slices.DeleteFunc(slices.Clone(t.Checks), Check.IsNotNull)
}

// ConstraintsIn returns the constraints of a domain that the catalogs of a version list.
func (t *Type) ConstraintsIn(v types.PostgresVersion) []Check {
	if v.Major() < 17 {
		return t.Conditions()
	}
	return t.Checks
}

func (t *Type) partLists() []partList { return []partList{listOf(&t.Checks)} }

// Kind returns TypeKind.
func (*Type) Kind() Kind { return TypeKind }

// SchemaOf returns the ID of the type's schema.
func (t *Type) SchemaOf() ID { return t.Schema }

var _ Relation = (*Type)(nil)

// T returns the type in the representation that values and expressions use.
func (t *Type) T() *types.T {
	if t.Form == DomainForm {
		return t.Base.AsDomain(&types.DomainName{Name: t.Name, OID: types.OID(t.ID), ArrayOID: types.OID(t.ArrayID),
			Schema: t.SchemaName, SQLName: t.SQLName()})
	}
	d := &types.T{OID: types.OID(t.ID), Name: t.Name, SQLName: t.SQLName(), Schema: t.SchemaName, Typmod: -1,
		ArrayOID: types.OID(t.ArrayID)}
	switch t.Form {
	case RangeForm:
		return t.rangeType(d)
	case MultirangeForm:
		return t.Base.Multirange
	case EnumForm:
		d.Family, d.Category, d.Size, d.Enum = types.IntFamily, 'E', 4, &types.Enum{Labels: t.Labels}
		if s := t.types; s != nil && s.lateLabel != nil {
			d.Enum.LateLabel = func(rank int64) (string, bool) { return s.lateLabel(t.ID, rank) }
		}
		return d
	}
	d.Family, d.Category, d.Size = types.TupleFamily, 'C', -1
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Dropped {
			d.Fields = append(d.Fields, types.Field{Name: c.Name, Type: c.Type, ID: uint32(c.ID)})
		}
	}
	return d
}

// SQLName returns the type's quoted name, qualified by its schema unless that is public, pg_catalog or temporary.
func (t *Type) SQLName() string {
	if omitsSchema(t.SchemaName) {
		return types.QuoteIdentifier(t.Name)
	}
	return types.QuoteIdentifier(t.SchemaName) + "." + types.QuoteIdentifier(t.Name)
}

// Attribute returns the attribute of a composite type with the given name, or nil.
func (t *Type) Attribute(name string) *Column {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Name == name && !c.Dropped {
			return c
		}
	}
	return nil
}

// UsesType reports whether a column has the type or collation with the given ID, or an array of it.
func (c *Column) UsesType(id ID) bool { return usesType(c.Type, types.OID(id)) }

func usesType(t *types.T, oid types.OID) bool {
	if t == nil {
		return false
	}
	usesCollation := t.Collation != nil && t.Collation.OID == oid
	return t.OID == oid || t.Domain == oid || usesCollation || usesType(t.Elem, oid)
}

// Contains reports whether the type with the given ID, or an array of it, is the base type of t or the type of one of
// its attributes.
func (t *Type) Contains(id ID) bool {
	return usesType(t.Base, types.OID(id)) ||
		slices.ContainsFunc(t.Columns, func(c Column) bool { return !c.Dropped && c.UsesType(id) })
}

// ContainsItself reports whether an attribute of t contains t at any depth, which a schema change must not allow.
func (t *Type) ContainsItself() bool {
	return slices.ContainsFunc(t.T().Fields, func(f types.Field) bool { return t.IsPartOf(f.Type) })
}

// IsPartOf reports whether whole is t or contains it at any depth.
func (t *Type) IsPartOf(whole *types.T) bool {
	if whole == nil {
		return false
	}
	return whole.OID == types.OID(t.ID) || t.IsPartOf(whole.Elem) || t.IsPartOf(whole.Subtype) ||
		slices.ContainsFunc(whole.Fields, func(f types.Field) bool { return t.IsPartOf(f.Type) })
}

// ValueTable returns the table against which a domain's checks are bound. Its only column is named value.
func (t *Type) ValueTable() *Table {
	value := t.Base
	if value.Domain == 0 && !value.Collation.IsDefault() { // As in PostgreSQL, VALUE ignores the domain's COLLATE.
		value = value.WithCollation(nil, false)
	}
	return &Table{Header: Header{Owner: t.Owner}, Columns: []Column{{ID: 1, Name: "value", Type: value}}}
}

// DefaultOf returns the SQL text of a column's default: its own, or else that of its domain. It returns "" if there is
// none.
func DefaultOf(ctx context.Context, r Resolver, c *Column) (StoredSQL, error) {
	if c.Default != "" || c.Type.Domain == 0 {
		return c.Default, nil
	}
	found, err := r.RelationByID(ctx, ID(c.Type.Domain))
	domain, ok := found.(*Type)
	if err != nil || !ok {
		return "", err
	}
	return domain.Default, nil
}

// TypeNamed resolves a type name like types.FromName, but also finds user-defined types, row types and the types of
// extensions.
//
// It returns 0A000 if the search path hides a built-in type. The name never means the other type, because any role
// could then have the checks of a temporary domain run by privileged code that mentions text or bool.
func TypeNamed(ctx context.Context, r Resolver, names, modifiers []string, arrayDepth int) (*types.T, error) {
	t, err := types.FromName(names, modifiers, arrayDepth)
	if err == nil && len(names) == 1 && !MeansBuiltInType(ctx, r, names[0]) {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "hiding the built-in type %q is not supported", names[0]).
			WithHint("The search path has another type of this name before pg_catalog. Qualify the name.")
	}
	if pgerror.Code(err) != pgerror.UndefinedObject || len(names) > 2 {
		return t, err
	}
	name := Name{Object: names[len(names)-1]}
	if len(names) == 2 {
		name.Schema = names[0]
	}
	found, failed := r.Type(ctx, name)
	if failed != nil {
		return nil, failed
	}
	if member, failed := memberTypeNamed(ctx, r, name, found); failed != nil {
		return nil, failed
	} else if member != nil {
		return types.FromName([]string{types.StoredMemberTypes, member.Name}, modifiers, arrayDepth)
	}
	if element, isArray := strings.CutPrefix(name.Object, "_"); found == nil && isArray && element != "" {
		// The array type of a type t is named _t.
		names = append(slices.Clone(names[:len(names)-1]), element)
		if t, failed := TypeNamed(ctx, r, names, modifiers, 1); failed == nil {
			return t, nil
		}
	}
	switch {
	case found == nil:
		return nil, err
	case len(modifiers) > 0:
		return nil, pgerror.Newf(pgerror.Syntax, "type modifier is not allowed for type %q", found.Name)
	}
	t = found.T()
	if err := t.CheckParts(); err != nil {
		return nil, err
	}
	if arrayDepth == 0 {
		return t, nil
	}
	if t.Elem != nil {
		return nil, pgerror.Unsupported("an array of a domain over an array")
	}
	if t.ArrayOID == 0 {
		return nil, pgerror.Unsupported("an array of " + t.SQLName)
	}
	return types.ArrayTypeOf(t), nil
}

// MeansBuiltInType reports whether the name of a built-in type means that type, which it does unless a schema before
// pg_catalog in the search path has a namesake. r may be nil.
func MeansBuiltInType(ctx context.Context, r Resolver, name string) bool {
	if r == nil {
		return true
	}
	path, _ := r.SearchPath(ctx) // Built-in types stay usable while the schema is unavailable.
	at := slices.IndexFunc(path, func(s *Schema) bool { return s.ID == PgCatalogSchemaID })
	if at <= 0 {
		return true
	}
	namesake, _ := r.Type(ctx, Name{Object: name})
	return namesake == nil || !slices.ContainsFunc(path[:at], func(s *Schema) bool { return s.ID == namesake.Schema })
}

// IsHiddenByBuiltInType reports whether the unqualified name of a user-defined type means a built-in one.
func IsHiddenByBuiltInType(ctx context.Context, r Resolver, name string) bool {
	_, isBuiltIn := types.ByName(name)
	return isBuiltIn && MeansBuiltInType(ctx, r, name)
}

func (t *Type) hasBase() bool {
	return t.Form == DomainForm || t.Form == RangeForm || t.Form == MultirangeForm
}
