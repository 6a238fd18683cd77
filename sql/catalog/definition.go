package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// Aggregates, operators, casts and collations have no body, but name the functions or rules that implement them. They
// are forms of Function, because they share all else with it: stored SQL refers to them by ID, they can be overloaded
// by types, and their dependencies are tracked in the same way. The structs in this file are immutable once stored.

// Aggregate is the definition of an aggregate function. The OIDs are those of built-in or user-defined functions, or 0.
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

// Operator is the definition of an operator, whose operands are the descriptor's Parameters.
type Operator struct {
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

// Cast is the definition of a cast from the type of the descriptor's only parameter to its Return type. The descriptor
// has no owner, and has the name CastName in the schema pg_catalog.
type Cast struct {
	// Function is 0 for a cast through the text form.
	Function types.OID         `json:"function,omitempty"`
	Context  types.CastContext `json:"context"`
}

// CastName is the name of the descriptors of all casts.
const CastName = "cast"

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

// IsRoutine reports whether objects of the form are listed in pg_proc.
func (f RoutineForm) IsRoutine() bool { return f <= AggregateForm }

// Definitions implements Resolver.
func (x *Transaction) Definitions(ctx context.Context, form RoutineForm, name Name) ([]*Function, error) {
	named := slices.DeleteFunc(x.functionsNamed(name.Object), func(f *Function) bool { return f.Form != form })
	if len(named) == 0 || form == CastForm || form == ExtensionForm {
		return named, nil
	}
	schemas, err := x.schemasFor(ctx, name)
	return visibleIn(schemas, name, named), err
}

// visibleIn returns those of the functions that are in the schemas and are not hidden by an earlier one.
func visibleIn(schemas []*Schema, name Name, functions []*Function) (found []*Function) {
	for _, s := range schemas {
		if name.Schema == "" && s.IsTemporary() {
			continue // As in PostgreSQL, a temporary function must not shadow the one that a query means.
		}
		for _, f := range functions {
			if f.Schema == s.ID && !slices.ContainsFunc(found, f.HasSignatureOf) {
				found = append(found, f)
			}
		}
	}
	return found
}

// AllDefinitions implements Resolver.
func (x *Transaction) AllDefinitions(ctx context.Context) ([]*Function, error) {
	all, err := Find[*Function](ctx, x, ofClass(functionClass))
	return slices.DeleteFunc(all, func(f *Function) bool { return f.Form.IsRoutine() }), err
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
	f, err := FunctionByOID(ctx, r, oid)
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
	for {
		found, err := r.Definitions(ctx, CollationForm, name)
		if len(found) > 0 {
			return found[0].Collation.Collation()
		}
		if again, failed := r.RefreshAfterMiss(ctx); err != nil || !again {
			return nil, cmp.Or(err, failed, missing)
		}
	}
}

// Collate is like types.T.Collate, but also finds user-defined collations.
func Collate(ctx context.Context, r Resolver, t *types.T, names []string) (*types.T, error) {
	if !t.IsCollatable() {
		return t.Collate(names)
	}
	c, err := CollationNamed(ctx, r, names)
	return t.WithCollation(c, false), err
}

// Describe names a routine, operator, cast or collation as messages about dependencies do.
func (f *Function) Describe(ctx context.Context, r Resolver) string {
	switch f.Form {
	case CastForm:
		return "cast from " + f.ShownTypeName(ctx, r, f.Parameters[0].Type) + " to " + f.ShownTypeName(ctx, r, f.Return)
	case ExtensionForm:
		return "extension " + f.Name
	case CollationForm, ConfigurationForm, DictionaryForm:
		return f.Form.String() + " " + ShownFunctionName(ctx, r, types.OID(f.ID))
	case OperatorForm:
		return "operator " + ShownSignature(ctx, r, f)
	}
	return "function " + ShownSignature(ctx, r, f)
}
