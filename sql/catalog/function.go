package catalog

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Function is the descriptor of a user-defined function, procedure or aggregate. Routines with different input
// parameters can share a name.
type Function struct {
	Header
	Schema     ID          `json:"schema"`
	Database   ID          `json:"database"`
	Form       RoutineForm `json:"form,omitempty"`
	Language   Language    `json:"language,omitempty"`
	Parameters []Parameter `json:"parameters,omitempty"`
	// Return is the type of the value or, with ReturnsSet, of each row. A procedure returns record if it has output
	// parameters, and void otherwise.
	Return     StoredType `json:"return"`
	ReturnsSet bool       `json:"returnsSet,omitempty"`
	// Body is the string that follows AS, as written. Its names are resolved at each call, with the caller's search
	// path. It is empty if the routine has a Standard body.
	Body     string        `json:"body"`
	Standard *StandardBody `json:"standard,omitempty"`
	// Library is the file that the AS clause of a C function names.
	Library string `json:"library,omitempty"`
	// Volatility is 'i'mmutable, 's'table or 'v'olatile.
	Volatility byte `json:"volatility"`
	// Strict is set if the function returns NULL without being called when any argument is NULL.
	Strict bool `json:"strict,omitempty"`
	// SecurityDefiner is set if the routine runs with the privileges of its owner.
	SecurityDefiner bool `json:"securityDefiner,omitempty"`
	Leakproof       bool `json:"leakproof,omitempty"`
	// Settings are the routine's SET clauses, which apply for the duration of a call.
	Settings Settings `json:"settings,omitempty"`
	// MySQL is set if Body is written in MySQL's dialect.
	MySQL bool `json:"mysql,omitempty"`
	// Cost, Rows and Parallel are only recorded, for pg_proc. Their zero values stand for PostgreSQL's defaults.
	Cost     float32 `json:"cost,omitempty"`
	Rows     float32 `json:"rows,omitempty"`
	Parallel byte    `json:"parallel,omitempty"`
	// Aggregate is set if Form is AggregateForm.
	Aggregate *Aggregate `json:"aggregate,omitempty"`
	// PartOf is the range or multirange type with which a constructor was created, and is dropped.
	PartOf ID `json:"partOf,omitempty"`
}

// RoutineForm distinguishes functions from procedures, like pg_proc.prokind.
type RoutineForm uint8

// The forms of routines. The values are stored.
const (
	FunctionForm RoutineForm = iota
	ProcedureForm
	AggregateForm
)

// String returns the word for the form in messages.
func (f RoutineForm) String() string { return [...]string{"function", "procedure", "aggregate"}[f] }

// Language is the language of a routine's body.
type Language uint8

// The languages. The values are stored.
const (
	LanguageSQL Language = iota
	LanguagePLpgSQL
	// LanguageInternal means that the body is the name of a built-in function.
	LanguageInternal
	// LanguageC means that the body is the name of a function in the Library of a built-in extension.
	LanguageC
)

// PLpgSQLLanguageID is the OID of PL/pgSQL in pg_language.
const PLpgSQLLanguageID ID = 13563

// String returns the name of the language in pg_language.
func (l Language) String() string { return [...]string{"sql", "plpgsql", "internal", "c"}[l] }

// IsLinked reports whether the functions of the language stand for built-in ones.
func (l Language) IsLinked() bool { return l == LanguageInternal || l == LanguageC }

// DefaultCost returns the estimated cost of a call of a function in this language that does not declare its COST.
func (l Language) DefaultCost() float32 {
	if l.IsLinked() {
		return 1
	}
	return 100
}

// DefaultRows is the estimated number of rows of a set-returning function that does not declare its ROWS.
const DefaultRows = 1000

// StandardBody is the body of a SQL routine that was written as RETURN or BEGIN ATOMIC. Like the query of a view, it is
// bound when the routine is created.
type StandardBody struct {
	// Statements are the statements in order. They refer to parameters by number. RETURN x is stored as SELECT x,
	// and Returns has the indexes of those statements.
	Statements []StoredSQL `json:"statements,omitempty"`
	Returns    []int       `json:"returns,omitempty"`
	// Atomic is false if the body is a single RETURN, without BEGIN ATOMIC.
	Atomic bool `json:"atomic,omitempty"`
}

// Parameter is a parameter of a routine.
type Parameter struct {
	Name string     `json:"name,omitempty"`
	Mode Mode       `json:"mode"`
	Type StoredType `json:"type"`
	// Default is empty if there is none. DefaultType is its type if the parameter is polymorphic.
	Default     StoredSQL   `json:"default,omitempty"`
	DefaultType *StoredType `json:"defaultType,omitempty"`
}

// ParametersOf returns unnamed input parameters of the given types.
func ParametersOf(inputs ...*types.T) (parameters []Parameter) {
	for _, t := range inputs {
		parameters = append(parameters, Parameter{Mode: In, Type: StoredTypeOf(t)})
	}
	return parameters
}

// Mode is the mode of a parameter, as in pg_proc.proargmodes.
type Mode byte

// The parameter modes: IN, OUT, INOUT, VARIADIC, and a column of RETURNS TABLE.
const (
	In          Mode = 'i'
	Out         Mode = 'o'
	InOut       Mode = 'b'
	Variadic    Mode = 'v'
	TableColumn Mode = 't'
)

// IsInput reports whether a parameter of this mode passes a value to the routine.
func (m Mode) IsInput() bool { return m == In || m == InOut || m == Variadic }

// IsOutput reports whether a parameter of this mode is a column of the result.
func (m Mode) IsOutput() bool { return m != In && m != Variadic }

// Kind returns FunctionKind.
func (*Function) Kind() Kind { return FunctionKind }

func (f *Function) uses() (used []Address) {
	for _, p := range f.Parameters {
		used = append(used, p.Default.Uses()...)
	}
	if f.Standard != nil {
		for _, statement := range f.Standard.Statements {
			used = append(used, statement.Uses()...)
		}
	}
	if f.Language == LanguagePLpgSQL {
		used = append(used, Address{Catalog: PgLanguage, ID: PLpgSQLLanguageID})
	}
	if a := f.Aggregate; a != nil {
		support := []types.OID{a.Plain.Transition, a.Plain.Final, a.Combine, a.Serialize, a.Deserialize}
		if a.Moving != nil {
			support = append(support, a.Moving.Transition, a.Moving.Inverse, a.Moving.Final)
		}
		used = slices.Concat(used, addressesIn(PgProc, support...), addressesIn(PgOperator, a.SortOperator))
	}
	return used
}

// SchemaOf returns the ID of the function's schema.
func (f *Function) SchemaOf() ID { return f.Schema }

// InputTypes implements Definition.
func (f *Function) InputTypes() (inputs []StoredType) {
	for _, p := range f.Parameters {
		if p.Mode.IsInput() {
			inputs = append(inputs, p.Type)
		}
	}
	return inputs
}

// Inputs returns the parameters for which a call passes arguments.
func (f *Function) Inputs() []Parameter {
	return f.parameters(Mode.IsInput)
}

// Outputs returns the parameters that form the columns of the result.
func (f *Function) Outputs() []Parameter {
	return f.parameters(Mode.IsOutput)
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

// Overload describes the routine for the resolution of a call that passes its input parameters.
func (f *Function) Overload() (*types.Overload, error) { return f.overload(f.Inputs()) }

// OverloadInCall describes the routine for the resolution of a CALL statement, which also has an argument for each
// output parameter.
func (f *Function) OverloadInCall() (*types.Overload, error) { return f.overload(f.Parameters) }

func (f *Function) overload(passed []Parameter) (*types.Overload, error) {
	o := &types.Overload{
		OID: types.OID(f.ID), Name: f.Name, Volatility: f.Volatility, CalledOnNull: !f.Strict, OrderedSetArgs: -1,
		UserDefined: true, Leakproof: f.Leakproof,
	}
	if f.ReturnsSet {
		o.Kind = types.SetFunction
	}
	if a := f.Aggregate; a != nil {
		o.Kind = types.AggregateFunction
		if a.Kind != 'n' {
			o.WithinGroup, o.OrderedSetArgs = true, a.Direct
		}
	}
	var failed error
	load := func(s StoredType) *types.T {
		t, err := f.types.Load(s)
		failed = cmp.Or(failed, err)
		return t
	}
	for _, p := range passed {
		o.Args, o.ArgNames = append(o.Args, load(p.Type)), append(o.ArgNames, p.Name)
		o.Variadic = p.Mode == Variadic
		if p.Default != "" {
			o.Defaults = append(o.Defaults, types.DNull)
			o.DefaultTypes = append(o.DefaultTypes, load(*cmp.Or(p.DefaultType, &p.Type)))
		}
	}
	o.Return = load(f.Return)
	outputs := f.Outputs()
	if len(outputs) == 1 && f.Form == FunctionForm {
		o.OutName = outputs[0].Name
		return o, failed
	}
	for i, p := range outputs {
		o.ReturnNames = append(o.ReturnNames, cmp.Or(p.Name, "column"+strconv.Itoa(i+1)))
		o.ReturnTypes = append(o.ReturnTypes, load(p.Type))
	}
	return o, failed
}

// Functions implements Resolver.
func (x *Transaction) Functions(ctx context.Context, name Name) ([]*Function, error) {
	for {
		schemas, err := x.schemasFor(ctx, name)
		if err != nil {
			return nil, err
		}
		found := visibleIn(schemas, name, Only[*Function](x.admitted(name)))
		if len(found) > 0 || (name.Schema == "" && len(types.Functions(name.Object)) > 0) {
			return found, nil
		}
		if members, err := VisibleMembers(ctx, x, name.Schema, types.MemberFunctions(name.Object)); len(members) > 0 {
			return nil, err
		}
		if again, err := x.refreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

// AllFunctions implements Resolver.
func (x *Transaction) AllFunctions(ctx context.Context) ([]*Function, error) {
	return Find[*Function](ctx, x, Definitions())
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

// UndefinedFunction returns error 42883 for a function that does not exist.
func UndefinedFunction(signature string) *pgerror.Error {
	return pgerror.Newf(pgerror.UndefinedFunction, "function %s does not exist", signature)
}

// LinkedTrigger returns the trigger function of an extension for which f is a name, if there is one.
func (f *Function) LinkedTrigger() (_ types.TriggerFunction, ok bool) {
	isTrigger := f.Return.OID == types.TriggerOID && len(f.Parameters) == 0 && !f.ReturnsSet
	if !isTrigger || !f.Language.IsLinked() {
		return types.TriggerFunction{}, false
	}
	library := types.ExtensionNamed(strings.TrimPrefix(f.Library, "$libdir/"))
	if library == nil {
		return types.TriggerFunction{}, false
	}
	linked, ok := library.Triggers[f.Body]
	return linked, ok
}

// BackslashEscapes reports whether a backslash is an escape in the ordinary strings of Body. Only the routine's own SET
// clause counts, because a function in an index must return the same result in all sessions.
func (f *Function) BackslashEscapes() bool {
	return slices.ContainsFunc(f.Settings, func(setting string) bool {
		value, found := strings.CutPrefix(setting, "standard_conforming_strings=")
		if !found {
			return false
		}
		on, err := types.Parse(&types.Context{}, types.Boolean, value)
		return err == nil && !on.Bool()
	})
}

// Source returns the language and the source text that the system catalogs show for a routine.
func (f *Function) Source() (Language, string) {
	if f.Form == AggregateForm {
		return LanguageInternal, "aggregate_dummy"
	}
	return f.Language, f.ShownBody()
}
