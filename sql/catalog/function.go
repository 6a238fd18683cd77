package catalog

import (
	"context"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Function is a function that a user has made, written in SQL. Others may have its name
// with other parameters.
type Function struct {
	Header
	Schema     ID          `json:"schema"`
	Database   ID          `json:"database"`
	Parameters []Parameter `json:"parameters,omitempty"`
	// Return is the type of the value or, with ReturnsSet, of each row.
	Return     StoredType `json:"return"`
	ReturnsSet bool       `json:"returnsSet,omitempty"`
	// Body is one query, as written. Its names mean what they do for who calls it.
	Body string `json:"body"`
	// Volatility is 'i'mmutable, 's'table or 'v'olatile.
	Volatility byte `json:"volatility"`
	// Strict: without a call NULL where an argument is NULL.
	Strict bool `json:"strict,omitempty"`
	// MySQL: Body is in that dialect.
	MySQL bool `json:"mysql,omitempty"`
	// Cost, Rows and Parallel are only recorded, for pg_proc. Their zero values stand for PostgreSQL's defaults.
	Cost     float32 `json:"cost,omitempty"`
	Rows     float32 `json:"rows,omitempty"`
	Parallel byte    `json:"parallel,omitempty"`
}

// Parameter is a parameter of a function.
type Parameter struct {
	Name string     `json:"name,omitempty"`
	Mode Mode       `json:"mode"`
	Type StoredType `json:"type"`
	// Default is SQL text, "" for none.
	Default string `json:"default,omitempty"`
}

// Mode says which way a parameter goes, by pg_proc's letters.
type Mode byte

// The modes.
const (
	In          Mode = 'i'
	Out         Mode = 'o'
	InOut       Mode = 'b'
	TableColumn Mode = 't'
)

// Kind returns FunctionKind.
func (*Function) Kind() Kind { return FunctionKind }

// SchemaOf returns the id of the function's schema.
func (f *Function) SchemaOf() ID { return f.Schema }

var _ Relation = (*Function)(nil)

// Inputs are the parameters that a call gives arguments for.
func (f *Function) Inputs() []Parameter {
	return f.parameters(func(m Mode) bool { return m == In || m == InOut })
}

// Outputs are those that make the columns of the result.
func (f *Function) Outputs() []Parameter {
	return f.parameters(func(m Mode) bool { return m != In })
}

func (f *Function) parameters(wanted func(Mode) bool) []Parameter {
	var found []Parameter
	for _, p := range f.Parameters {
		if wanted(p.Mode) {
			found = append(found, p)
		}
	}
	return found
}

// signature tells functions of one name apart.
func (f *Function) signature() string {
	var b strings.Builder
	b.WriteString(f.Name)
	for _, p := range f.Inputs() {
		b.WriteString(" " + strconv.FormatUint(uint64(p.Type.OID), 10))
	}
	return b.String()
}

// Overload describes the function for the resolution of calls. Nothing in it computes the
// value: who binds a call puts the body in its place.
func (f *Function) Overload() (*types.Overload, error) {
	o := &types.Overload{
		OID: types.OID(f.ID), Name: f.Name, Volatility: f.Volatility, CalledOnNull: !f.Strict, OrderedSetArgs: -1,
	}
	if f.ReturnsSet {
		o.Kind = types.SetFunction
	}
	var err error
	for _, p := range f.Inputs() {
		t, err := f.types.Load(p.Type)
		if err != nil {
			return nil, err
		}
		o.Args, o.ArgNames = append(o.Args, t), append(o.ArgNames, p.Name)
		if p.Default != "" {
			o.Defaults = append(o.Defaults, types.DNull) // bound anew for each call
		}
	}
	if o.Return, err = f.types.Load(f.Return); err != nil {
		return nil, err
	}
	outputs := f.Outputs()
	if len(outputs) < 2 {
		if len(outputs) == 1 {
			o.OutName = outputs[0].Name
		}
		return o, nil
	}
	for _, p := range outputs {
		t, err := f.types.Load(p.Type)
		if err != nil {
			return nil, err
		}
		o.ReturnNames, o.ReturnTypes = append(o.ReturnNames, p.Name), append(o.ReturnTypes, t)
	}
	return o, nil
}

// Functions implements Resolver.
func (x *Transaction) Functions(ctx context.Context, name Name) ([]*Function, error) {
	for {
		schemas, err := x.schemasFor(ctx, name)
		if err != nil {
			return nil, err
		}
		var found []*Function
		for _, s := range schemas {
			if name.Schema == "" && s.IsTemporary() {
				continue // A temporary function must not take the place of one that a query means.
			}
			for _, f := range x.functionsNamed(name.Object) {
				if f.Schema == s.ID && !hasSignature(found, f) {
					found = append(found, f)
				}
			}
		}
		if len(found) > 0 || name.Schema == "" && len(types.Functions(name.Object)) > 0 {
			return found, nil
		}
		if again, err := x.missed(ctx); err != nil || !again {
			return nil, err
		}
	}
}

func hasSignature(list []*Function, f *Function) bool {
	for _, o := range list {
		if o.signature() == f.signature() {
			return true
		}
	}
	return false
}

// functionsNamed are all functions of a name, in whatever schema.
func (x *Transaction) functionsNamed(name string) []*Function {
	var found []*Function
	for _, f := range x.base().functions[name] {
		if _, own := x.changes.descriptors[f.ID]; !own {
			found = append(found, withCurrentTypes(x, f))
		}
	}
	for _, d := range x.changes.descriptors {
		if f, ok := d.(*Function); ok && f.Name == name {
			found = append(found, withCurrentTypes(x, f))
		}
	}
	return found
}

// AllFunctions implements Resolver.
func (x *Transaction) AllFunctions(ctx context.Context) ([]*Function, error) {
	database := x.databaseID()
	return list(ctx, x, func(d Descriptor) (*Function, bool) {
		f, ok := d.(*Function)
		return f, ok && f.Database == database
	})
}

// UsesType reports whether a parameter or the result is of the type with an id.
func (f *Function) UsesType(id ID) bool {
	for _, s := range append(f.parameters(func(Mode) bool { return true }), Parameter{Type: f.Return}) {
		if t, err := f.types.Load(s.Type); err == nil && usesType(t, types.OID(id)) {
			return true
		}
	}
	return false
}

// Display is the function's name with the types of its parameters, as messages have it.
func (f *Function) Display() string { return f.Name + "(" + f.Signature() + ")" }

// Signature are the types of a function's parameters.
func (f *Function) Signature() string {
	var parts []string
	for _, p := range f.Inputs() {
		parts = append(parts, f.TypeName(p.Type))
	}
	return strings.Join(parts, ", ")
}

// Result is the type that the function returns, as pg_get_function_result prints it. typeName prints a type.
func (f *Function) Result(typeName func(*types.T) string) string {
	name := func(s StoredType) string {
		t, err := f.types.Load(s)
		if err != nil {
			return "???"
		}
		return typeName(t)
	}
	var columns []string
	for _, p := range f.Parameters {
		if p.Mode == TableColumn {
			columns = append(columns, types.QuoteIdentifier(p.Name)+" "+name(p.Type))
		}
	}
	switch {
	case columns != nil:
		return "TABLE(" + strings.Join(columns, ", ") + ")"
	case f.ReturnsSet:
		return "SETOF " + name(f.Return)
	}
	return name(f.Return)
}

// ResolveTypesIn makes a function that has not been stored yet resolve its types in a set.
func (f *Function) ResolveTypesIn(s *TypeSet) { f.types = s }

// Type resolves the type of a parameter or of the result.
func (f *Function) Type(s StoredType) (*types.T, error) { return f.types.Load(s) }

// TypeName returns the name of the type of a parameter or of the result.
func (f *Function) TypeName(s StoredType) string {
	t, err := f.types.Load(s)
	if err != nil {
		return "???"
	}
	return t.String()
}

// UndefinedFunction is the usual error for a function that isn't there.
func UndefinedFunction(signature string) *pgerror.Error {
	return pgerror.Newf(pgerror.UndefinedFunction, "function %s does not exist", signature)
}
