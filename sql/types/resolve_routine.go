package types

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// bindRoutine builds the Bound for a call of a user-defined function. args are the types of the call's arguments.
func bindRoutine(c *candidate, args []*T, variadicArray bool) (*Bound, error) {
	o := *c.overload
	b := &Bound{Overload: &o, Order: c.order, CalledOnNull: o.CalledOnNull, VariadicArray: variadicArray}
	if b.Order == nil {
		b.Order = make([]int, len(o.Args))
		for i := range b.Order {
			b.Order[i] = i
			if i >= len(args) {
				b.Order[i] = -1
			}
		}
	}
	if c.expanded {
		b.Collected = len(args) - len(o.Args) + 1
	}
	// The defaults that the call uses help to determine the polymorphic types.
	declared, actual := slices.Clone(c.args), slices.Clone(args)
	for i, from := range b.Order {
		if from < 0 {
			declared = append(declared, o.Args[i])
			actual = append(actual, o.DefaultTypes[i-(len(o.Args)-len(o.Defaults))])
		}
	}
	p, err := inferPolymorphism(declared, actual)
	if err != nil {
		return nil, err
	}
	if b.Args, err = p.resolveAll(o.Args); err != nil {
		return nil, err
	}
	for i, from := range b.Order {
		if from < 0 {
			continue
		}
		isRowForRecord := b.Args[i].OID == RecordOID && args[from].Family == TupleFamily
		if b.Args[i].OID == AnyOID || isRowForRecord {
			b.Args[i] = args[from]
		}
	}
	if o.ReturnTypes, err = p.resolveAll(o.ReturnTypes); err != nil {
		return nil, err
	}
	b.Return = p.resolve(o.Return)
	if b.Return == nil {
		return nil, p.undetermined(o.Return)
	}
	call := &RoutineCall{Function: o.OID, Args: slices.Clone(b.Args)}
	for i, t := range o.ReturnTypes {
		call.Columns = append(call.Columns, Field{Name: o.ReturnNames[i], Type: t.OrCollation(c.resolution.Collation)})
	}
	if call.Columns != nil {
		b.Return = RecordOf(call.Columns)
	}
	call.Return = b.Return
	b.RoutineName, o.Name = o.Name, "routine "+strconv.FormatUint(uint64(o.OID), 10)
	b.callRoutine(call)
	err = b.collate(c.resolution, args)
	call.Args = slices.Clone(b.Args)
	return b, err
}

// resolveAll returns the concrete types for a list of declared types.
func (p polymorphism) resolveAll(declared []*T) ([]*T, error) {
	concrete := slices.Clone(declared)
	for i, d := range declared {
		concrete[i] = p.resolve(d)
		if concrete[i] == nil {
			return nil, p.undetermined(d)
		}
	}
	return concrete, nil
}

// callRoutine makes b run a user-defined function in the session. Such a call has no guard, because it must stay on the
// session's goroutine, and because the statements of its body account for their own memory.
func (b *Bound) callRoutine(call *RoutineCall) {
	b.Routine = call
	name := b.RoutineName
	noSession := func() error {
		return pgerror.Newf(pgerror.FeatureNotSupported, "function %s cannot be called outside a session", name)
	}
	if b.Kind == SetFunction {
		b.Rows = func(ctx *Context, args []Datum) (RowSource, error) {
			if s := ctx.Session(); s != nil {
				return s.CallSetFunction(ctx.Statement(), call, args)
			}
			return nil, noSession()
		}
		return
	}
	b.Eval = func(ctx *Context, args []Datum) (Datum, error) {
		if s := ctx.Session(); s != nil {
			return s.CallFunction(ctx.Statement(), call, args)
		}
		return DNull, noSession()
	}
}

// InternalFunction returns the built-in function that a function in the language "internal" or "c" stands for. name is
// its name in PostgreSQL's source, such as "int4pl". library is empty for the language "internal", and otherwise names
// the library of an extension, such as "$libdir/unaccent". The error is 42883 if there is no such function, and 0A000
// for another library, or if the function takes or returns other types, because it would misread the values.
func InternalFunction(library, name string, args []*T, result *T, returnsSet bool) (*Bound, error) {
	if b := rangeConstructor(name, args, result); b != nil && !returnsSet && library == "" {
		return b, nil
	}
	overloads := functionsByName[name]
	if library != "" {
		e := ExtensionNamed(strings.TrimPrefix(library, "$libdir/"))
		overloads = slices.DeleteFunc(slices.Clone(allFunctions), func(o *Overload) bool {
			return cmp.Or(o.Symbol, o.Name) != name || e == nil || o.OID.Extension() != e
		})
		if len(overloads) == 0 {
			return nil, pgerror.Unsupported("CREATE FUNCTION … LANGUAGE c").
				WithHint("A C function can only be another name for a function of a built-in extension.")
		}
	}
	if len(overloads) == 0 {
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "there is no built-in function named %q", name)
	}
	b, err := ResolveAmong(overloads, name, args, nil, false)
	if err != nil || !sameTypes(b.Args, args) || b.Return.OID != result.OID || b.Kind > SetFunction || b.RunsQueries ||
		(b.Kind == SetFunction) != returnsSet {
		return nil, pgerror.Unsupported("a signature that differs from that of the built-in function " + name)
	}
	return b, nil
}
