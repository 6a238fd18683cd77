package plpgsql

import (
	"context"
	"fmt"
	"strconv"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// Kind is the way in which a routine is called.
type Kind uint8

// The kinds of routines. A Block is the body of DO.
const (
	Function Kind = iota
	Procedure
	Block
	Trigger
	EventTrigger
)

// Signature describes a routine for one combination of argument types. None of its types is polymorphic.
type Signature struct {
	Kind Kind
	OID  types.OID // 0 for a DO block
	// Name qualifies the names of parameters. Display names the routine in errors, as in "add(integer,integer)".
	Name, Display string
	Parameters    []Parameter
	// Return is the type of the result or of each row. If Polymorphic is set, the routine was declared with a
	// polymorphic result, and the variable $0 has this type.
	Return      *types.T
	ReturnsSet  bool
	Polymorphic bool
	// Collation is that of the call's arguments, or nil. Variables without a COLLATE clause take it.
	Collation *types.Collation
}

// Parameter is a parameter of a routine. Its name may be empty.
type Parameter struct {
	Name          string
	Type          *types.T
	Input, Output bool
}

// Routine is a compiled routine. It is not safe for concurrent use.
type Routine struct {
	Signature
	host      Host
	variables []*variable
	body      *block

	inputs, outputs []*variable
	// outputRow is the type of the row that the output parameters form, or nil if the result is not such a row.
	outputRow *types.T
	found     *variable
	// special holds NEW, OLD and the TG_ variables, in the order of triggerVariables or eventVariables.
	special []*variable

	conflict          bind.Conflict
	printStrictParams bool

	idle []*frame // frames of finished calls, for reuse
}

// Invocation holds the inputs of one call.
type Invocation struct {
	// Arguments has a value for each input parameter.
	Arguments []types.Datum
	// Types has their types, from which a parameter of type record gets its fields if it is NULL. It may be nil.
	Types []*types.T
	// Expected is the row type that the caller expects of a function that is declared to return record, or nil.
	Expected *types.T
	// Emit receives the rows of a set-returning function, each as one value.
	Emit func(types.Datum) error
	// Trigger is set for a trigger function. Event and Tag are TG_EVENT and TG_TAG of an event trigger function.
	Trigger    *types.TriggerEvent
	Event, Tag string
}

// Compile compiles the body of a routine. If validate is set, it also checks the syntax of the SQL in the body. The
// Position of an error counts characters in the body.
func Compile(ctx context.Context, host Host, signature Signature, body string, validate bool) (_ *Routine, err error) {
	c := &compiler{
		ctx: ctx, host: host, routine: &Routine{Signature: signature, host: host}, text: body, validate: validate,
		line: 1,
	}
	defer func() {
		if r := recover(); r != nil {
			failure, ok := r.(compileFailure)
			if !ok {
				panic(r)
			}
			err = c.describe(failure.err)
		}
	}()
	c.compileRoutine()
	return c.routine, nil
}

// triggerVariables are the variables of a trigger function, and eventVariables those of an event trigger function.
var (
	triggerVariables = []types.Field{
		{Name: "new", Type: types.Record}, {Name: "old", Type: types.Record},
		{Name: "tg_name", Type: types.Name}, {Name: "tg_when", Type: types.Text}, {Name: "tg_level", Type: types.Text},
		{Name: "tg_op", Type: types.Text}, {Name: "tg_relid", Type: types.OIDType},
		{Name: "tg_relname", Type: types.Name}, {Name: "tg_table_name", Type: types.Name},
		{Name: "tg_table_schema", Type: types.Name}, {Name: "tg_nargs", Type: types.Int4},
		{Name: "tg_argv", Type: types.ArrayTypeOf(types.Text)},
	}
	eventVariables = []types.Field{{Name: "tg_event", Type: types.Text}, {Name: "tg_tag", Type: types.Text}}
)

// declareParameters creates the variables that exist before the outermost block.
func (c *compiler) declareParameters() {
	r := c.routine
	c.beginScope(r.Name, nil)
	var outputs []types.Field
	for i, p := range r.Parameters {
		number := "$" + strconv.Itoa(i+1)
		if p.Type.IsPseudo() && !isRecordOrArray(p.Type) {
			c.fail(pgerror.Newf(pgerror.FeatureNotSupported, "PL/pgSQL functions cannot accept type %s", p.Type))
		}
		v := c.declare(number, p.Type)
		if p.Name != "" {
			if c.names.local(p.Name) != nil {
				c.fail(pgerror.Newf(pgerror.InvalidFunctionDefinition, "parameter name \"%s\" used more than once",
					p.Name))
			}
			v.name = p.Name
			c.bindName(p.Name, v)
		}
		if p.Input {
			r.inputs = append(r.inputs, v)
		}
		if p.Output {
			r.outputs = append(r.outputs, v)
			field := types.Field{Name: p.Name, Type: p.Type}
			if p.Name == "" {
				field.Name = "column" + strconv.Itoa(len(r.outputs))
			}
			outputs = append(outputs, field)
		}
	}
	if len(outputs) > 1 || (len(outputs) == 1 && r.Kind == Procedure) {
		r.outputRow = types.RecordOf(outputs)
	}
	if t := r.Return; r.Kind == Function && t.IsPseudo() && t.OID != types.VoidOID && !isRecordOrArray(t) {
		c.fail(pgerror.Newf(pgerror.FeatureNotSupported, "PL/pgSQL functions cannot return type %s", t))
	}
	if r.Polymorphic {
		c.declare("$0", r.Return)
	}
	c.declareSpecial()
	r.found = c.declare("found", types.Boolean)
}

func isRecordOrArray(t *types.T) bool {
	return t.OID == types.RecordOID || (t.Elem != nil && t.Elem.OID == types.RecordOID)
}

func (c *compiler) declareSpecial() {
	r := c.routine
	var special []types.Field
	switch r.Kind {
	case Trigger:
		special = triggerVariables
		if len(r.Parameters) > 0 {
			c.fail(pgerror.New(pgerror.InvalidFunctionDefinition, "trigger functions cannot have declared arguments").
				WithHint("The arguments of the trigger can be accessed through TG_NARGS and TG_ARGV instead."))
		}
	case EventTrigger:
		special = eventVariables
		if len(r.Parameters) > 0 {
			c.fail(pgerror.New(pgerror.InvalidFunctionDefinition,
				"event trigger functions cannot have declared arguments"))
		}
	}
	for _, v := range special {
		r.special = append(r.special, c.declare(v.Name, v.Type))
	}
}

// Call runs the routine. It returns the result of a function that is not set-returning, the row of a procedure's output
// parameters, or the row that a trigger function returns.
func (r *Routine) Call(ctx context.Context, in *Invocation) (types.Datum, error) {
	if len(r.variables) > freeSlots {
		bytes := int64(len(r.variables)) * slotBytes
		if err := r.host.Memory().Grow(bytes); err != nil {
			return types.DNull, err
		}
		defer r.host.Memory().Shrink(bytes)
	}
	f := r.newFrame(ctx, in)
	r.host.Describe(f)
	result, err := f.call()
	if err != nil {
		err = r.host.Trace(err)
	}
	f.release()
	return result, err
}

func (f *frame) call() (types.Datum, error) {
	r := f.routine
	f.at = &storingArguments
	for i, v := range r.inputs {
		d, t := &f.in.Arguments[i], v.t
		if v.isRecord() && !d.Null {
			t = d.Tuple().RowType()
		} else if v.isRecord() && i < len(f.in.Types) && f.in.Types[i].Fields != nil {
			t = f.in.Types[i].AsDomain(nil)
		}
		if err := f.storeFrom(v, d, t); err != nil {
			return types.DNull, err
		}
	}
	f.setSpecial()
	f.setFound(false)
	f.at = &functionEntry
	if err := budget.Check(f.ctx); err != nil {
		return types.DNull, err
	}
	f.at = &r.body.location
	next, err := r.body.run(f)
	switch {
	case err != nil:
		return types.DNull, err
	case next == returned:
	case len(r.outputs) > 0 || r.ReturnsSet || r.Kind == EventTrigger || r.Return.OID == types.VoidOID:
		f.value, f.resultType = f.outputValue()
	case r.Kind == Trigger:
		f.at = &nowhere
		return types.DNull, pgerror.New(noReturnStatement, "control reached end of trigger procedure without RETURN")
	default:
		f.at = &nowhere
		return types.DNull, pgerror.New(noReturnStatement, "control reached end of function without RETURN")
	}
	return f.finalResult()
}

// setSpecial sets the variables that describe a trigger event. They are not charged, because the caller owns the rows.
func (f *frame) setSpecial() {
	special := f.routine.special
	if f.routine.Kind == EventTrigger {
		f.slots[special[0].slot].value = types.String(f.in.Event)
		f.slots[special[1].slot].value = types.String(f.in.Tag)
	}
	e := f.in.Trigger
	if e == nil {
		return
	}
	level, arguments := "STATEMENT", types.DNull
	if e.ForEachRow {
		level = "ROW"
	}
	if len(e.Arguments) > 0 {
		elements := make([]types.Datum, len(e.Arguments))
		for i, a := range e.Arguments {
			elements[i] = types.String(a)
		}
		array := types.NewArray(types.Text, elements)
		array.Bounds[0] = 0
		arguments = types.ArrayOf(array)
	}
	slots := f.slots[special[0].slot:]
	for i, d := range [...]types.Datum{
		e.New, e.Old, types.String(e.Name), types.String(e.When), types.String(level), types.String(e.Operation),
		types.Int(int64(e.Table)), types.String(e.TableName), types.String(e.TableName), types.String(e.TableSchema),
		types.Int(int64(len(e.Arguments))), arguments,
	} {
		slots[i].value = d
	}
	slots[0].t, slots[1].t = e.RowType, e.RowType
}

// location is a place in a routine, for the CONTEXT of an error.
type location struct {
	line int // counted from 1; 0 if the place is outside the body
	// what completes the description, as in "at RAISE" or "during function entry".
	what string
}

// The places outside the body.
var (
	nowhere          location
	storingArguments = location{what: "while storing call arguments into local variables"}
	functionEntry    = location{what: "during function entry"}
	castingResult    = location{what: "while casting return value to function's return type"}
	functionExit     = location{what: "during function exit"}
)

// Context implements Activity.
func (f *frame) Context() string {
	line := "PL/pgSQL function " + f.routine.Display
	if f.at.line > 0 {
		line += fmt.Sprintf(" line %d", f.at.line)
	}
	if f.at.what != "" {
		line += " " + f.at.what
	}
	return line
}
