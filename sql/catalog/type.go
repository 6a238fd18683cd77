package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// TypeForm says what a Type is made of. Persisted: never renumber.
type TypeForm uint8

// The forms of types that users make.
const (
	EnumForm TypeForm = iota + 1
	DomainForm
	CompositeForm
)

// Type is a type that a user has made.
type Type struct {
	Header
	Schema   ID       `json:"schema"`
	Database ID       `json:"database"`
	Form     TypeForm `json:"form"`
	// ArrayID is the OID of the type of its arrays.
	ArrayID ID `json:"arrayID,omitempty"`
	// SchemaName is that of Schema, for printing the type where nobody knows of sessions.
	SchemaName string `json:"schemaName"`

	// Labels are an enum's, in order.
	Labels []types.EnumLabel `json:"labels,omitempty"`

	// Base is what values of a domain are by themselves: its type may be another domain.
	Base       *types.T   `json:"-"`
	StoredBase StoredType `json:"base"`
	NotNull    bool       `json:"notNull,omitempty"`
	Default    string     `json:"default,omitempty"` // SQL text, "" for none
	// Checks are over one column, called value.
	Checks []Check `json:"checks,omitempty"`

	// Columns are a composite type's attributes: ids, names and types only. RelationID is
	// its OID in pg_class.
	Columns    []Column `json:"columns,omitempty"`
	RelationID ID       `json:"relationID,omitempty"`
}

// Kind returns TypeKind.
func (*Type) Kind() Kind { return TypeKind }

// SchemaOf returns the id of the type's schema.
func (t *Type) SchemaOf() ID { return t.Schema }

var _ Relation = (*Type)(nil)

// T returns the type as values and expressions have it.
func (t *Type) T() *types.T {
	if t.Form == DomainForm {
		return t.Base.WithDomain(types.OID(t.ID))
	}
	known, ok := types.ByOID(types.OID(t.ID))
	if ok && !t.Uncommitted {
		return known
	}
	return t.describe()
}

// SQLName is the type's name as SQL text has it: with its schema, unless that is public.
func (t *Type) SQLName() string {
	if t.SchemaName == PublicSchemaName {
		return types.QuoteIdentifier(t.Name)
	}
	return types.QuoteIdentifier(t.SchemaName) + "." + types.QuoteIdentifier(t.Name)
}

// Attribute returns the attribute of a composite type with a name, nil if there is none.
func (t *Type) Attribute(name string) *Column {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Name == name && !c.Dropped {
			return c
		}
	}
	return nil
}

// describe makes the type's description for sql/types.
func (t *Type) describe() *types.T {
	d := &types.T{OID: types.OID(t.ID), Name: t.Name, SQLName: t.SQLName(), Typmod: -1, ArrayOID: types.OID(t.ArrayID)}
	switch t.Form {
	case EnumForm:
		d.Family, d.Category, d.Size = types.IntFamily, 'E', 4
	case CompositeForm:
		d.Family, d.Category, d.Size = types.TupleFamily, 'C', -1
		for i := range t.Columns {
			if c := &t.Columns[i]; !c.Dropped {
				d.Fields = append(d.Fields, types.Field{Name: c.Name, Type: c.Type})
			}
		}
	default:
		// Values never are of a domain itself: this is for its name.
		d.Family, d.Category, d.Size = t.Base.Family, t.Base.Category, t.Base.Size
	}
	return d
}

// define tells sql/types how the type is printed and read.
func (t *Type) define() { types.Define(t.describe(), uint64(t.Version), t.Labels) }

// UsesType reports whether a column's values are of the type with an id, or arrays of it.
func (c *Column) UsesType(id ID) bool { return usesType(c.Type, types.OID(id)) }

func usesType(t *types.T, oid types.OID) bool {
	return t != nil && (t.OID == oid || t.Domain == oid || usesType(t.Elem, oid))
}

// ValueTable is what a domain's checks are over: a table whose one column is value.
func (t *Type) ValueTable() *Table {
	return &Table{Columns: []Column{{ID: 1, Name: "value", Type: t.Base}}}
}

// DefaultOf returns the SQL text of a column's default: its own, or else that of the nearest domain that has one. It
// returns "" if there is none.
func DefaultOf(ctx context.Context, r Resolver, c *Column) (string, error) {
	text := c.Default
	for id := c.Type.Domain; text == "" && id != 0; {
		found, err := r.RelationByID(ctx, ID(id))
		domain, ok := found.(*Type)
		if err != nil || !ok {
			return "", err
		}
		text, id = domain.Default, domain.Base.Domain
	}
	return text, nil
}

// TypeNamed resolves the name of a type as types.FromName does, those that users made
// included.
func TypeNamed(ctx context.Context, r Resolver, names []string, modifiers []int32, arrayDepth int) (*types.T, error) {
	t, err := types.FromName(names, modifiers, arrayDepth)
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
	if found == nil && name.Schema == "" {
		// Stored expressions name types of this schema without it.
		if found, failed = r.Type(ctx, Name{Schema: PublicSchemaName, Object: name.Object}); failed != nil {
			return nil, failed
		}
	}
	if element, isArray := strings.CutPrefix(name.Object, "_"); found == nil && isArray && element != "" {
		// The type of the arrays of a type is called like that.
		names = append(slices.Clone(names[:len(names)-1]), element)
		if t, failed := TypeNamed(ctx, r, names, modifiers, 1); failed == nil {
			return t, nil
		}
	}
	switch {
	case found == nil:
		if relation, _ := r.Relation(ctx, name); relation != nil {
			err = pgerror.Unsupported("the row type of a table in this place")
		}
		return nil, err
	case len(modifiers) > 0:
		return nil, pgerror.Newf(pgerror.Syntax, "type modifier is not allowed for type %q", found.Name)
	}
	t = found.T()
	if arrayDepth == 0 {
		return t, nil
	}
	if t.Elem != nil {
		return nil, pgerror.Unsupported("an array of a domain over an array")
	}
	return types.ArrayTypeOf(t), nil
}
