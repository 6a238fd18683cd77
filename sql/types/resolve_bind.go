package types

import (
	"cmp"
	"slices"
)

// bind builds the Bound for the chosen candidate.
func bind(c *candidate, args []*T, variadicArray bool) (*Bound, error) {
	o := c.overload
	b := &Bound{Overload: o, Args: c.args, Return: o.Return, CalledOnNull: o.CalledOnNull, VariadicArray: variadicArray}
	declaredReturn := o.Return
	polymorphic := declaredReturn.IsPolymorphic()
	for _, t := range c.args {
		polymorphic = polymorphic || t.IsPolymorphic()
	}
	b.Args = make([]*T, len(c.args), max(len(c.args), len(o.Args))+1)
	if polymorphic {
		concrete, err := resolvePolymorphic(c.args, args, declaredReturn)
		if err != nil {
			return nil, err
		}
		copy(b.Args[:len(args)], concrete)
		b.Return = concrete[len(args)]
	} else {
		copy(b.Args, c.args)
	}
	for i, t := range b.Args {
		switch {
		case t.OID == AnyOID && args[i].OID == UnknownOID && args[i].ExplicitCollation:
			b.Args[i] = Text.CollatedAs(args[i])
		case t.OID == AnyOID:
			b.Args[i] = args[i]
		case t.OID == RecordOID && args[i].Family == TupleFamily:
			b.Args[i] = args[i]
		case t.OID == args[i].OID: // Keep the argument's modifiers, so that no cast is needed.
			b.Args[i] = args[i]
		}
	}
	inputs := slices.Clone(args)
	for i, t := range b.Args {
		inputs[i] = collationInput(args[i], t)
	}
	addDefaults(b, c)
	if o.ReturnType != nil {
		t, err := o.ReturnType(b.Args)
		if err != nil {
			return nil, err
		}
		b.Return = t
	} else if o.ReturnTypes != nil && o.Return.OID == RecordOID {
		fields := make([]Field, len(o.ReturnTypes))
		for i := range fields {
			fields[i] = Field{Name: o.ReturnNames[i], Type: o.ReturnTypes[i]}
		}
		b.Return = RecordOf(fields)
	}
	if err := b.collate(c.resolution, inputs); err != nil {
		return nil, err
	}
	addEvaluation(b, c)
	b.passCollation()
	b.addGuard()
	return b, nil
}

// addGuard wraps the call's implementation in a guard (see guard.go), which limits its memory and lets it be canceled
// when the arguments are large.
func (b *Bound) addGuard() {
	b.CountIrreversibleCalls()
	if b.RunsQueries {
		return // It must stay on the session's goroutine.
	}
	g := guardOf(cmp.Or(b.Procedure, b.Name), b.Volatility, b.Args)
	if g != nil && b.Eval != nil {
		b.Eval = g.eval(b.Eval)
	}
	if g != nil && b.Rows != nil {
		b.Rows = g.rows(b.Rows)
	}
	if g != nil && b.NewAccumulator != nil {
		b.NewAccumulator = g.accumulators(b.NewAccumulator)
	}
}

// SetReturn gives a function the result type that the query asks for, with a column definition list or RETURNING.
func (b *Bound) SetReturn(t *T) {
	b.Return = t
	if b.Routine != nil {
		call := *b.Routine
		call.Return, call.Columns = t, t.Fields
		b.callRoutine(&call)
		return
	}
	if b.Accumulate != nil {
		b.NewAccumulator = b.Accumulate(b.Args, t)
	} else if b.Bind == nil && b.BindRows == nil {
		return
	}
	if b.Bind != nil {
		b.Eval = b.Bind(b.Args, t)
	}
	if b.BindRows != nil {
		b.Rows = b.BindRows(b.Args, t)
	}
	b.passCollation()
	b.addGuard()
}

// addDefaults appends the omitted parameters, and reorders the arguments of a call in named notation.
func addDefaults(b *Bound, c *candidate) {
	o := c.overload
	if c.order != nil {
		byCall := b.Args
		b.Order = c.order
		b.Args = make([]*T, len(o.Args))
		b.Default = make([]Datum, len(o.Args))
		for i, from := range c.order {
			if from >= 0 {
				b.Args[i] = byCall[from]
			} else {
				b.Args[i] = o.Args[i]
				b.Default[i] = o.Defaults[i-(len(o.Args)-len(o.Defaults))]
			}
		}
		return
	}
	if c.defaults == 0 {
		return
	}
	n := len(b.Args)
	b.Order = make([]int, len(o.Args))
	b.Default = make([]Datum, len(o.Args))
	for i := range o.Args {
		b.Order[i] = i
		if i >= n {
			b.Order[i] = -1
			b.Args = append(b.Args, o.Args[i])
			b.Default[i] = o.Defaults[len(o.Defaults)-(len(o.Args)-i)]
		}
	}
}

// addEvaluation sets the call's implementation. For a variadic function, it wraps the implementation to collect the
// trailing arguments into an array.
func addEvaluation(b *Bound, c *candidate) {
	o := c.overload
	args := b.Args
	collect := c.expanded && o.Args[len(o.Args)-1].OID != AnyOID
	fixed := len(o.Args) - 1
	if collect {
		element := b.Args[fixed]
		args = append(append([]*T{}, b.Args[:fixed]...), arrayOfElement(element))
	}
	b.Eval, b.Rows = o.Eval, o.Rows
	if o.Bind != nil {
		b.Eval = o.Bind(args, b.Return)
	}
	b.compareByCollation()
	if o.BindRows != nil {
		b.Rows = o.BindRows(args, b.Return)
	}
	if o.Accumulate != nil {
		b.NewAccumulator = o.Accumulate(args, b.Return)
	}
	if o.Window != nil {
		b.Window = o.Window(args, b.Return)
	}
	if b.VariadicArray && o.Args[len(o.Args)-1].OID == AnyOID && o.Bind != nil {
		b.Eval = spreadArray(o, args, b.Return)
	}
	if !collect {
		return
	}
	b.CalledOnNull = true
	strict := !o.CalledOnNull
	element := b.Args[fixed]
	pack := func(values []Datum) ([]Datum, bool) {
		packed := make([]Datum, fixed+1)
		for i := range fixed {
			packed[i] = values[i]
			if strict && values[i].Null {
				return nil, false
			}
		}
		packed[fixed] = ArrayOf(NewArray(element, append([]Datum{}, values[fixed:]...)))
		return packed, true
	}
	if eval := b.Eval; eval != nil {
		b.Eval = func(ctx *Context, values []Datum) (Datum, error) {
			packed, ok := pack(values)
			if !ok {
				return DNull, nil
			}
			return eval(ctx, packed)
		}
	}
	if rows := b.Rows; rows != nil {
		b.Rows = func(ctx *Context, values []Datum) (RowSource, error) {
			packed, ok := pack(values)
			if !ok {
				return noRows{}, nil
			}
			return rows(ctx, packed)
		}
	}
}

// spreadArray implements a VARIADIC "any" function that was called with VARIADIC array, by passing the elements as
// separate arguments. A NULL array makes the result NULL unless NullArrayIsEmpty is set.
func spreadArray(o *Overload, args []*T, ret *T) EvalFunc {
	fixed := len(args) - 1
	return func(ctx *Context, values []Datum) (Datum, error) {
		if values[fixed].Null {
			if o.NullArrayIsEmpty {
				return o.Bind(args[:fixed], ret)(ctx, values[:fixed])
			}
			return DNull, nil
		}
		switch values[fixed].Ref.(type) {
		case *Array, LazyArray:
		default:
			return DNull, mismatch("VARIADIC argument must be an array")
		}
		array := values[fixed].Array()
		ts := append([]*T{}, args[:fixed]...)
		for range array.Elems {
			ts = append(ts, array.Elem)
		}
		return o.Bind(ts, ret)(ctx, append(append([]Datum{}, values[:fixed]...), array.Elems...))
	}
}

// noRows is the empty RowSource.
type noRows struct{}

func (noRows) Next() ([]Datum, bool, error) { return nil, false, nil }
