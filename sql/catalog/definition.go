package catalog

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Definition is a descriptor that defines an object of a schema other than a relation or a type, such as a *Function
// or a *Collation. Each kind has a namespace of its own.
type Definition interface {
	Relation
	// InputTypes returns the types that tell the object from others with the same name.
	InputTypes() []StoredType
	// uses returns the objects on which the definition depends, other than its schema and its types. It may include
	// built-in objects and the OID 0. DefinitionHeader has no default, so that a new kind cannot forget it.
	uses() []Address
}

// DefinitionHeader holds the fields that the definitions other than functions have in common. Their slices are
// replaced, never changed in place.
type DefinitionHeader struct {
	Header
	Schema   ID `json:"schema"`
	Database ID `json:"database"`
}

func (h *DefinitionHeader) definition() *DefinitionHeader { return h }

// SchemaOf returns the ID of the object's schema.
func (h *DefinitionHeader) SchemaOf() ID { return h.Schema }

// InputTypes implements Definition for the kinds that have no overloading.
func (*DefinitionHeader) InputTypes() []StoredType { return nil }

// HaveSameSignature reports whether two definitions have the same kind, name and input types, so that one schema cannot
// hold both.
func HaveSameSignature(a, b Definition) bool { return signatureOf(a) == signatureOf(b) }

// HasInputTypes reports whether the input types of d are exactly the given ones.
func HasInputTypes(d Definition, inputs []*types.T) bool {
	return slices.EqualFunc(inputs, d.InputTypes(), func(t *types.T, s StoredType) bool { return StoredTypeOf(t) == s })
}

// signatureOf returns the kind, the name and the input types of d, separated by zero bytes.
func signatureOf(d Definition) string {
	b := []byte(d.Kind().String() + "\x00" + d.Head().Name)
	for _, t := range d.InputTypes() {
		b = strconv.AppendUint(append(b, 0), uint64(t.OID), 10)
		if domain := cmp.Or(t.Domain, t.ElementDomain); domain != 0 {
			b = strconv.AppendUint(append(b, ':'), uint64(domain), 10)
		}
	}
	return string(b)
}

// PartOf returns the range or multirange type with which a constructor or a cast was created, and is dropped, or 0.
func PartOf(d Descriptor) ID {
	switch d := d.(type) {
	case *Function:
		return d.PartOf
	case *Cast:
		return d.PartOf
	}
	return 0
}

// Aggregate is the definition of an aggregate function. The OIDs are those of built-in or user-defined functions, or 0.
// It is immutable once stored.
type Aggregate struct {
	// Kind is 'n'ormal, 'o'rdered-set or 'h'ypothetical-set. Direct is the number of direct parameters.
	Kind   byte `json:"kind"`
	Direct int  `json:"direct,omitempty"`
	// Plain computes the aggregate. The remaining fields are only recorded, because they affect nothing but speed.
	Plain        AggregateMode  `json:"plain"`
	Moving       *AggregateMode `json:"moving,omitempty"`
	Combine      types.OID      `json:"combine,omitempty"`
	Serialize    types.OID      `json:"serialize,omitempty"`
	Deserialize  types.OID      `json:"deserialize,omitempty"`
	SortOperator types.OID      `json:"sortOperator,omitempty"`
}

// AggregateMode is the ordinary or the moving implementation of an aggregate. The fields are those of pg_aggregate.
type AggregateMode struct {
	State       StoredType `json:"state"`
	Space       int        `json:"space,omitempty"`
	Initial     *string    `json:"initial,omitempty"`
	Transition  types.OID  `json:"transition"`
	Inverse     types.OID  `json:"inverse,omitempty"`
	Final       types.OID  `json:"final,omitempty"`
	FinalExtra  bool       `json:"finalExtra,omitempty"`
	FinalModify byte       `json:"finalModify"`
}

// Operator is the descriptor of a user-defined operator.
type Operator struct {
	DefinitionHeader
	// Operands has one type for a prefix operator, and two otherwise. Result is void for a shell.
	Operands []StoredType `json:"operands"`
	Result   StoredType   `json:"result"`
	// Function is 0 for a shell, which another operator has named as its commutator or negator.
	Function types.OID `json:"function,omitempty"`
	// The remaining fields are only recorded. Commutator and Negator may have been dropped.
	Commutator types.OID `json:"commutator,omitempty"`
	Negator    types.OID `json:"negator,omitempty"`
	Restrict   types.OID `json:"restrict,omitempty"`
	Join       types.OID `json:"join,omitempty"`
	Hashes     bool      `json:"hashes,omitempty"`
	Merges     bool      `json:"merges,omitempty"`
}

// Kind returns OperatorKind.
func (*Operator) Kind() Kind { return OperatorKind }

func (o *Operator) uses() []Address { return addressesIn(PgProc, o.Function, o.Restrict, o.Join) }

// InputTypes returns the types of the operands.
func (o *Operator) InputTypes() []StoredType { return o.Operands }

// Overload describes the operator for the resolution of an expression.
func (o *Operator) Overload() (*types.Overload, error) {
	result, err := o.LoadType(o.Result)
	overload := &types.Overload{
		OID: types.OID(o.ID), Name: o.Name, Return: result, Volatility: 'i', CalledOnNull: true, OrderedSetArgs: -1,
		UserDefined: true, Args: make([]*types.T, len(o.Operands)), ArgNames: make([]string, len(o.Operands)),
	}
	for i := 0; i < len(o.Operands) && err == nil; i++ {
		overload.Args[i], err = o.LoadType(o.Operands[i])
	}
	return overload, err
}

// Cast is the descriptor of a user-defined cast. It has no owner, and has the name CastName in the schema pg_catalog.
type Cast struct {
	DefinitionHeader
	Source StoredType `json:"source"`
	Target StoredType `json:"target"`
	// PartOf is the multirange type with which the cast was created, or 0.
	PartOf ID `json:"partOf,omitempty"`
	// Function is 0 for a cast through the text form.
	Function types.OID         `json:"function,omitempty"`
	Context  types.CastContext `json:"context"`
}

// CastName is the name of the descriptors of all casts.
const CastName = "cast"

// Kind returns CastKind.
func (*Cast) Kind() Kind { return CastKind }

func (c *Cast) uses() []Address { return addressesIn(PgProc, c.Function) }

// InputTypes returns the source and the target type.
func (c *Cast) InputTypes() []StoredType { return []StoredType{c.Source, c.Target} }

// Collation is the descriptor of a user-defined collation.
type Collation struct {
	DefinitionHeader
	Rules types.CollationDefinition `json:"rules"`
}

// Kind returns CollationKind.
func (*Collation) Kind() Kind { return CollationKind }

func (*Collation) uses() []Address { return nil }

// Range holds what only the descriptor of a range type has. Its subtype is Type.Base.
type Range struct {
	// The multirange type has a descriptor of its own, in the same schema, whose Base is the range type.
	MultirangeID      ID     `json:"multirangeID"`
	MultirangeArrayID ID     `json:"multirangeArrayID"`
	MultirangeName    string `json:"multirangeName"`
	// Difference is the function SUBTYPE_DIFF, or 0. It is only recorded.
	Difference types.OID `json:"difference,omitempty"`
}

// rangeType completes d as the range type that t describes.
func (t *Type) rangeType(d *types.T) *types.T {
	d.Family, d.Category, d.Size, d.Subtype = types.RangeFamily, 'R', -1, t.Base
	m, named := *d, Type{Header: Header{Name: t.Range.MultirangeName}, SchemaName: t.SchemaName}
	m.OID, m.ArrayOID = types.OID(t.Range.MultirangeID), types.OID(t.Range.MultirangeArrayID)
	m.Family, m.Name, m.SQLName, m.Subtype = types.MultirangeFamily, named.Name, named.SQLName(), d
	d.Multirange = &m
	return d
}

// Definitions implements Resolver.
func (x *Transaction) Definitions(ctx context.Context, kind Kind, name Name) ([]Definition, error) {
	named := Only[Definition](slices.DeleteFunc(x.admitted(name),
		func(d Descriptor) bool { return d.Kind() != kind }))
	if len(named) == 0 || kind.IsSchemaless() {
		return named, nil
	}
	schemas, err := x.schemasFor(ctx, name)
	return visibleIn(schemas, name, named), err
}

// namesakes returns the descriptors that Named selects in the current database.
func (x *Transaction) namesakes(name string) []Descriptor {
	s := Named(name)
	s.database = x.databaseID()
	return slices.DeleteFunc(x.appendFound(nil, x.base(), s), x.WasDropped)
}

// visibleIn returns those of the definitions that are in the schemas and are not hidden by an earlier one.
func visibleIn[D Definition](schemas []*Schema, name Name, all []D) (found []D) {
	for _, s := range schemas {
		if name.Schema == "" && s.IsTemporary() {
			continue // As in PostgreSQL, a temporary function must not shadow the one that a query means.
		}
		for _, d := range all {
			if d.SchemaOf() == s.ID && !slices.ContainsFunc(found, func(o D) bool { return HaveSameSignature(d, o) }) {
				found = append(found, d)
			}
		}
	}
	return found
}

// DefinitionsNamed is Resolver.Definitions for the kind of the descriptor type D.
func DefinitionsNamed[D Definition](ctx context.Context, r Resolver, name Name) (all []D, _ error) {
	var model D
	found, err := r.Definitions(ctx, model.Kind(), name)
	for _, d := range found {
		all = append(all, d.(D))
	}
	return all, err
}

// DefinitionTaking returns the definition that a name means together with the given input types, or nil. Unlike
// Resolver.Definitions, it refreshes the cache if it finds none.
func DefinitionTaking(ctx context.Context, r Resolver, kind Kind, name Name, inputs ...*types.T) (Definition, error) {
	for {
		found, err := r.Definitions(ctx, kind, name)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(found, func(d Definition) bool { return HasInputTypes(d, inputs) }); i >= 0 {
			return found[i], nil
		}
		if again, err := r.RefreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

// DefinitionByOID returns the descriptor of the type D that has an OID. If there is none, the error is 42883 for a
// routine and 42704 otherwise.
func DefinitionByOID[D Definition](ctx context.Context, r interface {
	RelationByID(context.Context, ID) (Relation, error)
}, oid types.OID) (D, error) {
	found, err := r.RelationByID(ctx, ID(oid))
	d, ok := found.(D)
	switch {
	case ok || err != nil:
		return d, err
	case d.Kind() == FunctionKind:
		return d, pgerror.Newf(pgerror.UndefinedFunction, "function with OID %d does not exist", oid)
	}
	return d, pgerror.Newf(pgerror.UndefinedObject, "%s %d does not exist", d.Kind(), oid)
}

// RefreshAfterMiss implements Resolver.
func (x *Transaction) RefreshAfterMiss(ctx context.Context) (bool, error) {
	return x.refreshAfterMiss(ctx)
}

// OverloadByOID describes a built-in or user-defined function. The descriptor is nil for a built-in one.
func OverloadByOID(ctx context.Context, r Resolver, oid types.OID) (*types.Overload, *Function, error) {
	if o, ok := types.FunctionByOID(oid); ok {
		return o, nil, nil
	}
	f, err := DefinitionByOID[*Function](ctx, r, oid)
	if err != nil {
		return nil, nil, err
	}
	o, err := f.Overload()
	return o, f, err
}

// CollationNamed is like types.CollationNamed, but also finds user-defined collations.
func CollationNamed(ctx context.Context, r Resolver, names []string) (*types.Collation, error) {
	c, missing := types.CollationNamed(names...)
	if missing == nil {
		return c, nil
	}
	name := Name{Object: names[len(names)-1]}
	if len(names) > 1 {
		name.Schema = names[len(names)-2]
	}
	d, err := DefinitionTaking(ctx, r, CollationKind, name)
	if d == nil {
		return nil, cmp.Or(err, missing)
	}
	return d.(*Collation).Rules.Collation()
}

// Collate is like types.T.Collate, but also finds user-defined collations, and refuses (0A000) those that only existing
// objects may use.
func Collate(ctx context.Context, r Resolver, t *types.T, names []string) (*types.T, error) {
	t, err := CollateStored(ctx, r, t, names)
	if err != nil {
		return t, err
	}
	return t, t.Collation.RefuseUntailored()
}

// CollateStored is like Collate for a name in stored SQL, which is never refused.
func CollateStored(ctx context.Context, r Resolver, t *types.T, names []string) (*types.T, error) {
	if !t.IsCollatable() {
		return t.Collate(names)
	}
	c, err := CollationNamed(ctx, r, names)
	return t.WithCollation(cmp.Or(c, r.CurrentDatabase().Collation()), false), err
}

// DescribeDefinition names an object as messages about dependencies do.
func DescribeDefinition(ctx context.Context, r Resolver, d Definition) string {
	switch d := d.(type) {
	case *Cast:
		return "cast from " + d.ShownTypeName(ctx, r, d.Source) + " to " + d.ShownTypeName(ctx, r, d.Target)
	case *Extension, *Wrapper, *Server:
		return d.Kind().String() + " " + d.Head().Name
	case *Function, *Operator:
		return d.Kind().String() + " " + ShownSignature(ctx, r, d)
	}
	return d.Kind().String() + " " + ShownName(ctx, r, d)
}
