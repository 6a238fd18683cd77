package plpgsql

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// frame is the state of one call of a routine.
type frame struct {
	routine *Routine
	host    Host
	ctx     context.Context
	in      *Invocation
	slots   []slot

	// at is the statement that is running, and names is the namespace of the expression that is being evaluated.
	at    *location
	names *namespace
	// target is the block or loop that the last EXIT or CONTINUE named.
	target *construct
	// value receives the value of each expression. After RETURN it is the result, which has the type resultType.
	value      types.Datum
	resultType *types.T
	// rowCount is the value of GET DIAGNOSTICS ROW_COUNT.
	rowCount int64
	// handling is the error whose handler is running, or nil.
	handling *pgerror.Error
	// lent lists the slots that were exclusive until the current expression read them.
	lent []*slot
}

// slot holds the value of a variable.
type slot struct {
	value types.Datum
	// t is the type of the value. It differs from the declared type only for a record and for the operand of CASE.
	t *types.T
	// bytes is the memory that is charged for the value.
	bytes int64
	// exclusive is set if the value is an array to which nothing else refers, so that an element can be assigned in
	// place. Filling an array in a loop would otherwise take quadratic time.
	exclusive bool
}

// A call is charged slotBytes for each variable if it has more than freeSlots.
const slotBytes, freeSlots = types.DatumBytes + 24, 32

// flow says where execution continues after a statement.
type flow uint8

// After exited and continued, frame.target is the block or loop to leave or repeat.
const (
	proceed flow = iota
	exited
	continued
	returned
)

// maxIdleFrames limits the frames that a routine keeps after a deep recursion.
const maxIdleFrames = 32

func (r *Routine) newFrame(ctx context.Context, in *Invocation) *frame {
	var f *frame
	if n := len(r.idle); n > 0 {
		f, r.idle = r.idle[n-1], r.idle[:n-1]
	} else {
		f = &frame{routine: r, host: r.host, slots: make([]slot, len(r.variables))}
		f.clear()
	}
	f.ctx, f.in = ctx, in
	return f
}

func (f *frame) clear() {
	for i, v := range f.routine.variables {
		s := &f.slots[i]
		s.value.Set(&types.DNull)
		s.t, s.bytes, s.exclusive = v.t, 0, false
	}
}

// release releases the memory of the variables, and keeps the frame for another call.
func (f *frame) release() {
	var bytes int64
	for i := range f.slots {
		bytes += f.slots[i].bytes
	}
	if bytes > 0 {
		f.host.Memory().Shrink(bytes)
	}
	if r := f.routine; len(r.idle) < maxIdleFrames {
		f.clear()
		f.ctx, f.in, f.value, f.rowCount = nil, nil, types.DNull, 0
		r.idle = append(r.idle, f)
	}
}

// run runs statements until one of them transfers control.
func (f *frame) run(list []statement) (flow, error) {
	for _, s := range list {
		f.at = s.where()
		f.value.S, f.value.Ref = "", nil // It is not charged, and the statement may recurse.
		next, err := s.run(f)
		if err != nil {
			return proceed, f.host.Trace(err)
		}
		if next != proceed {
			return next, nil
		}
	}
	return proceed, nil
}

// Read implements bind.Variables.
func (f *frame) Read(r *bind.VariableReference) (*types.Datum, *types.T, error) {
	s := &f.slots[r.Slot]
	if r.Field == "" {
		if s.exclusive {
			s.exclusive, f.lent = false, append(f.lent, s)
		}
		return &s.value, s.t, nil
	}
	if err := f.findField(r); err != nil {
		return f.systemColumn(r, err)
	}
	t := s.t.Fields[r.Index].Type
	if s.value.Null {
		return &s.value, t, nil
	}
	return &s.value.Tuple().Elems[r.Index], t, nil
}

// systemColumn reads r if it is a system column of OLD or NEW, and otherwise returns the error notFound.
func (f *frame) systemColumn(r *bind.VariableReference, notFound error) (*types.Datum, *types.T, error) {
	if f.routine.Kind != Trigger || f.in == nil || f.in.Trigger == nil || f.in.Trigger.Rows == nil {
		return nil, nil, notFound
	}
	first := f.routine.special[0].slot // NEW comes first, and OLD second.
	if r.Slot != first && r.Slot != first+1 {
		return nil, nil, notFound
	}
	d, t, err := f.in.Trigger.Rows.SystemColumn(f.ctx, r.Field, r.Slot != first)
	if t == nil && err == nil {
		err = notFound
	}
	return &d, t, err
}

// findField sets r.Index to the position of the field that r names.
func (f *frame) findField(r *bind.VariableReference) error {
	s := &f.slots[r.Slot]
	fields := s.t.Fields
	if r.Index < len(fields) && fields[r.Index].Name == r.Field {
		return nil
	}
	name := f.routine.variables[r.Slot].name
	if fields == nil && s.value.Null && s.t.OID == types.RecordOID {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "record \"%s\" is not assigned yet", name).
			WithDetail("The tuple structure of a not-yet-assigned record is indeterminate.")
	}
	i := slices.IndexFunc(fields, func(field types.Field) bool { return field.Name == r.Field })
	if i < 0 {
		return pgerror.Newf(pgerror.UndefinedColumn, "record \"%s\" has no field \"%s\"", name, r.Field)
	}
	r.Index = i
	return nil
}

// valueOf returns the value and type of a variable, which the caller may keep.
func (f *frame) valueOf(v *variable) (types.Datum, *types.T) {
	s := &f.slots[v.slot]
	s.exclusive = false
	return s.value, s.t
}

// variables returns the variables as an expression or statement sees them.
func (f *frame) variables(e *expression) bind.Variables {
	f.names, f.lent = e.names, f.lent[:0]
	return f
}

// compute computes an expression into f.value, and returns its type. If want is not nil, it converts the value to that
// type, which must not be a row type.
func (f *frame) compute(e *expression, want *types.T) (*types.T, error) {
	t, err := e.statement.Evaluate(f.ctx, f.variables(e), want, &f.value)
	if len(f.lent) > 0 && err == nil && e.statement.Borrows() {
		for _, s := range f.lent {
			s.exclusive = true
		}
	}
	return t, err
}

// evaluate is like compute, but returns the value.
func (f *frame) evaluate(e *expression, want *types.T) (types.Datum, *types.T, error) {
	t, err := f.compute(e, want)
	return f.value, t, err
}

// evaluateAs computes an expression as a value of a type that is not a row type.
func (f *frame) evaluateAs(e *expression, t *types.T) (types.Datum, error) {
	d, _, err := f.evaluate(e, t)
	return d, err
}

// isTrue evaluates a condition. NULL counts as false.
func (f *frame) isTrue(e *expression) (bool, error) {
	_, err := f.compute(e, types.Boolean)
	return !f.value.Null && f.value.I != 0, err
}

// evaluateText computes an expression and returns its text form, or false if it is NULL.
func (f *frame) evaluateText(e *expression) (text string, ok bool, err error) {
	d, t, err := f.evaluate(e, nil)
	if err != nil || d.Null {
		return "", false, err
	}
	if err := f.host.Types().Reserve(d.Size()); err != nil {
		return "", false, err
	}
	return t.Text(f.host.Types(), d), true, nil
}

func (f *frame) setFound(found bool) {
	d := &f.slots[f.routine.found.slot].value
	d.I, d.Null = 0, false
	if found {
		d.I = 1
	}
}

// store sets a variable to a value that needs no conversion.
func (f *frame) store(v *variable, d types.Datum, t *types.T) error { return f.storeFrom(v, &d, t) }

func (f *frame) storeFrom(v *variable, d *types.Datum, t *types.T) error {
	s := &f.slots[v.slot]
	if d.Null && v.notNull {
		return pgerror.Newf(pgerror.NullValueNotAllowed,
			"null value cannot be assigned to variable \"%s\" declared NOT NULL", v.name)
	}
	if d.Ref != nil || d.S != "" || s.bytes != 0 {
		if err := f.host.Memory().Resize(&s.bytes, d.Size()); err != nil {
			return err
		}
	}
	s.value.Set(d)
	s.t, s.exclusive = t, false
	return nil
}

// convert converts a value for an assignment. Rows are converted field by field, by position.
func (f *frame) convert(d types.Datum, from, to *types.T) (_ types.Datum, err error) {
	if from.Family == types.TupleFamily && to.Family == types.TupleFamily {
		switch {
		case d.Null || (to.OID == types.RecordOID && to.Fields == nil):
		case typeOfRow(d, from).OID == to.OID && to.IsNamedRow():
			d = types.TupleOf(to.Conform(d.Tuple()))
		default:
			if d, err = f.convertRow(d.Tuple().Elems, typeOfRow(d, from), to); err != nil {
				return types.DNull, err
			}
		}
		if to.Domain == 0 || to.Domain == from.Domain {
			return d, nil
		}
		from = to.AsDomain(nil)
	}
	switch {
	case from.DeclaredOID() != to.DeclaredOID() && (to.Domain != 0 || (to.Elem != nil && to.Elem.HasDomain())):
	case d.Null, from.OID == to.OID && (to.Typmod == -1 || from.Typmod == to.Typmod):
		return d, nil
	}
	return f.host.Convert(f.ctx, d, from, to)
}

// typeOfRow returns the type that describes the fields of a row, given the type of its expression.
func typeOfRow(d types.Datum, static *types.T) *types.T {
	if d.Null {
		return static
	}
	row := d.Tuple()
	if static.IsNamedRow() {
		if row.Type != nil && row.Type.OID == static.OID && !static.HasFieldsOf(row.Type) {
			return row.RowType()
		}
	} else if _, err := static.Unpack(row); err != nil || len(static.Fields) != len(row.Elems) {
		return row.RowType()
	}
	return static
}

// convertRow builds a row of the type to from values that have the types of from's fields. It ignores surplus values,
// and uses NULL for missing ones. values is nil for a row of NULLs.
func (f *frame) convertRow(values []types.Datum, from, to *types.T) (_ types.Datum, err error) {
	if err := f.checkFieldCount(values, len(to.Fields)); err != nil {
		return types.DNull, err
	}
	elements := make([]types.Datum, len(to.Fields))
	for i, field := range to.Fields {
		d, t := valueAt(values, from, i)
		if elements[i], err = f.convert(d, t, field.Type); err != nil {
			return types.DNull, err
		}
	}
	return types.NewRow(to, elements), nil
}

// valueAt returns value i of a row and its type, or NULL if the row is shorter.
func valueAt(values []types.Datum, rowType *types.T, i int) (types.Datum, *types.T) {
	if i < len(values) {
		return values[i], rowType.Fields[i].Type
	}
	return types.DNull, types.Unknown
}

// checkFieldCount implements the optional check strict_multi_assignment.
func (f *frame) checkFieldCount(values []types.Datum, targets int) error {
	if values == nil || len(values) == targets {
		return nil
	}
	severity := extraCheck(f.host, "strict_multi_assignment")
	if severity == "" {
		return nil
	}
	return report(f.host, severity,
		pgerror.New(pgerror.DatatypeMismatch, "number of source and target fields in assignment does not match").
			WithDetail("strict_multi_assignment check of %s is active.", extraSetting(severity)).
			WithHint("Make sure the query returns the exact list of columns."))
}

// extraSetting names the setting that has enabled a check with the given severity.
func extraSetting(severity string) string {
	if severity == "ERROR" {
		return "extra_errors"
	}
	return "extra_warnings"
}
