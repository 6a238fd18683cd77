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
	// OwnDefault says that Default is all there is, because the default of Base was copied when the domain was created.
	// Domains from earlier releases use the current default of Base if they have none.
	OwnDefault bool `json:"ownDefault,omitempty"`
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
		return t.Base.AsDomain(&types.DomainName{OID: types.OID(t.ID), ArrayOID: types.OID(t.ArrayID),
			Schema: t.SchemaName, SQLName: t.SQLName()})
	}
	d := &types.T{OID: types.OID(t.ID), Name: t.Name, SQLName: t.SQLName(), Schema: t.SchemaName, Typmod: -1,
		ArrayOID: types.OID(t.ArrayID)}
	if t.Form == EnumForm {
		d.Family, d.Category, d.Size, d.Enum = types.IntFamily, 'E', 4, &types.Enum{Labels: t.Labels}
		if s := t.types; s != nil && s.lateLabel != nil {
			d.Enum.LateLabel = func(rank int64) (string, bool) { return s.lateLabel(t.ID, rank) }
		}
		return d
	}
	d.Family, d.Category, d.Size = types.TupleFamily, 'C', -1
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Dropped {
			d.Fields = append(d.Fields, types.Field{Name: c.Name, Type: c.Type})
		}
	}
	return d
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

// UsesType reports whether a column's values are of the type with an id, or arrays of it.
func (c *Column) UsesType(id ID) bool { return usesType(c.Type, types.OID(id)) }

func usesType(t *types.T, oid types.OID) bool {
	return t != nil && (t.OID == oid || t.Domain == oid || usesType(t.Elem, oid))
}

// ValueTable is what a domain's checks are over: a table whose one column is value.
func (t *Type) ValueTable() *Table {
	return &Table{Columns: []Column{{ID: 1, Name: "value", Type: t.Base}}}
}

// DefaultOf returns the SQL text of a column's default: its own, or else that of its domain. It returns "" if there is
// none.
func DefaultOf(ctx context.Context, r Resolver, c *Column) (string, error) {
	text := c.Default
	for id := c.Type.Domain; text == "" && id != 0; {
		found, err := r.RelationByID(ctx, ID(id))
		domain, ok := found.(*Type)
		if err != nil || !ok {
			return "", err
		}
		if domain.OwnDefault {
			return domain.Default, nil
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
		// Expressions that earlier versions have stored name the types of this schema without it.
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
	if t = found.T(); fieldsLeft(t, maxNestedFields) < 0 {
		return nil, pgerror.Newf(pgerror.StatementTooComplex, "type %q has more than %d nested attributes",
			found.Name, maxNestedFields)
	}
	if arrayDepth == 0 {
		return t, nil
	}
	if t.Elem != nil {
		return nil, pgerror.Unsupported("an array of a domain over an array")
	}
	return types.ArrayTypeOf(t), nil
}

// maxNestedFields bounds the attributes of a composite type at all levels. Their number can double with each level,
// and much code visits all of them.
const maxNestedFields = 20_000

// fieldsLeft subtracts the attributes of t at all levels from allowed. It stops counting once the result is negative.
func fieldsLeft(t *types.T, allowed int) int {
	if t.Elem != nil {
		return fieldsLeft(t.Elem, allowed)
	}
	for i := 0; i < len(t.Fields) && allowed >= 0; i++ {
		allowed = fieldsLeft(t.Fields[i].Type, allowed-1)
	}
	return allowed
}

// ReadableSQL returns stored SQL as the system catalogs show it, without the schema public in casts. The stored text
// has that schema so that no other type on the search path can take the name.
func ReadableSQL(stored string) string {
	const qualifier = "::" + PublicSchemaName + "."
	if !strings.Contains(stored, qualifier) {
		return stored
	}
	var b strings.Builder
	var quote byte // of the literal or identifier that the scan is in
	for i := 0; i < len(stored); i++ {
		c := stored[i]
		switch {
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '\'' || c == '"':
			quote = c
		case strings.HasPrefix(stored[i:], qualifier):
			b.WriteByte(':')
			i += len(qualifier) - 1
		}
		b.WriteByte(c)
	}
	return b.String()
}
