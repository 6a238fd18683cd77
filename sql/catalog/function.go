package catalog

import (
	"context"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Function is the descriptor of a user-defined SQL function. Functions with different parameters can share a name.
type Function struct {
	Header
	Schema     ID          `json:"schema"`
	Database   ID          `json:"database"`
	Parameters []Parameter `json:"parameters,omitempty"`
	// Return is the type of the value or, with ReturnsSet, of each row.
	Return     StoredType `json:"return"`
	ReturnsSet bool       `json:"returnsSet,omitempty"`
	// Body is a single query, as written. Its names are resolved at each call, with the caller's search path.
	Body string `json:"body"`
	// Volatility is 'i'mmutable, 's'table or 'v'olatile.
	Volatility byte `json:"volatility"`
	// Strict is set if the function returns NULL without being called when any argument is NULL.
	Strict bool `json:"strict,omitempty"`
	// MySQL is set if Body is written in MySQL's dialect.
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
	// Default is the SQL text of the default value, or "".
	Default string `json:"default,omitempty"`
}

// Mode is the mode of a parameter, as in pg_proc.proargmodes.
type Mode byte

// The parameter modes: IN, OUT, INOUT, and a column of RETURNS TABLE.
const (
	In          Mode = 'i'
	Out         Mode = 'o'
	InOut       Mode = 'b'
	TableColumn Mode = 't'
)

// Kind returns FunctionKind.
func (*Function) Kind() Kind { return FunctionKind }

// SchemaOf returns the ID of the function's schema.
func (f *Function) SchemaOf() ID { return f.Schema }

var _ Relation = (*Function)(nil)

// Inputs returns the parameters for which a call passes arguments.
func (f *Function) Inputs() []Parameter {
	return f.parameters(func(m Mode) bool { return m == In || m == InOut })
}

// Outputs returns the parameters that form the columns of the result.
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

// signature returns a string that distinguishes the function from its overloads.
func (f *Function) signature() string {
	var b strings.Builder
	b.WriteString(f.Name)
	for _, p := range f.Inputs() {
		b.WriteString(" " + strconv.FormatUint(uint64(p.Type.OID), 10))
	}
	return b.String()
}

// Overload describes the function for overload resolution. The result cannot be evaluated; the binder replaces a call
// with the function's body.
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
			o.Defaults = append(o.Defaults, types.DNull) // a placeholder, because each call binds the default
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
				continue // As in PostgreSQL, a temporary function must not shadow the one that a query means.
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
		if again, err := x.refreshAfterMiss(ctx); err != nil || !again {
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

// functionsNamed returns the functions with the given name in all schemas.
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

// UsesType reports whether a parameter or the result has the type with the given ID.
func (f *Function) UsesType(id ID) bool {
	for _, s := range append(f.parameters(func(Mode) bool { return true }), Parameter{Type: f.Return}) {
		if t, err := f.types.Load(s.Type); err == nil && usesType(t, types.OID(id)) {
			return true
		}
	}
	return false
}

// Display returns the function's name and parameter types, as shown in messages.
func (f *Function) Display() string { return f.Name + "(" + f.Signature() + ")" }

// Signature returns the types of the input parameters, separated by commas.
func (f *Function) Signature() string {
	var parts []string
	for _, p := range f.Inputs() {
		parts = append(parts, f.TypeName(p.Type))
	}
	return strings.Join(parts, ", ")
}

// Result returns the function's result type as pg_get_function_result prints it. typeName formats a type.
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

// ResolveTypesIn sets the TypeSet in which a function that has not been stored yet resolves its types.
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

// UndefinedFunction returns error 42883 for a function that does not exist.
func UndefinedFunction(signature string) *pgerror.Error {
	return pgerror.Newf(pgerror.UndefinedFunction, "function %s does not exist", signature)
}
