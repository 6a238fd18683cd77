package types

import (
	"cmp"
	_ "embed"
	"slices"

	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed pgdata/casts.tsv
var castData string

// castEntry is a row of pg_cast.
type castEntry struct {
	context    CastContext
	method     byte // 'f'unction, 'b'inary coercible, 'i'nput and output
	procedure  string
	function   OID // of pg_proc, 0 for none
	volatility byte
}

type typePair struct{ from, to OID }

var casts = loadCasts()

func loadCasts() map[typePair]castEntry {
	contexts := map[string]CastContext{"i": ImplicitCast, "a": AssignmentCast, "e": ExplicitCast}
	volatility := make(map[string]byte)
	for _, r := range pgdata.Rows(procedureData) {
		volatility[r[0]] = r[5][0]
	}
	table := make(map[typePair]castEntry)
	for _, r := range pgdata.Rows(castData) {
		entry := castEntry{contexts[r[2]], r[3][0], r[5], MustOID(r[4]), cmp.Or(volatility[r[4]], 'i')}
		table[typePair{MustOID(r[0]), MustOID(r[1])}] = entry
	}
	return table
}

// CatalogCast is a cast as pg_cast lists it.
type CatalogCast struct {
	From, To, Function OID
	Context            CastContext
	Method             byte
}

// AllCasts returns the implemented casts between built-in types.
func AllCasts() []CatalogCast {
	var all []CatalogCast
	for pair, entry := range casts {
		from, to := builtins[pair.from], builtins[pair.to]
		if from == nil || to == nil {
			continue
		}
		if impl := procedures[entry.procedure]; entry.method == 'f' && impl.eval == nil && impl.bind == nil {
			continue
		}
		all = append(all, CatalogCast{pair.from, pair.to, entry.function, entry.context, entry.method})
	}
	slices.SortFunc(all, func(a, b CatalogCast) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	return all
}

// pathway says how a cast is performed, like the result of PostgreSQL's find_coercion_pathway.
type pathway uint8

const (
	noPathway pathway = iota
	relabelPathway
	functionPathway
	textPathway
	arrayPathway
	rowPathway
)

func isTrueArray(t *T) bool { return t.Family == ArrayFamily && t.Elem != nil }

// IsVector reports whether the type is int2vector or oidvector, whose values have one dimension and no NULLs.
func (t *T) IsVector() bool { return t.OID == Int2VectorOID || t.OID == OIDVectorOID }

// InvalidVector returns the error for an array whose shape is invalid for int2vector or oidvector.
func InvalidVector(t *T) error { return mismatch("array is not a valid %s", t.Name) }

// findPathway determines how to cast between two types in a context, ignoring type modifiers.
func findPathway(from, to *T, context CastContext) (pathway, castEntry) {
	if from.OID == to.OID {
		return relabelPathway, castEntry{}
	}
	if entry, ok := casts[typePair{from.OID, to.OID}]; ok {
		if entry.context > context {
			return noPathway, castEntry{}
		}
		switch entry.method {
		case 'b':
			return relabelPathway, entry
		case 'i':
			return textPathway, entry
		}
		if impl := procedures[entry.procedure]; impl.eval == nil && impl.bind == nil {
			return noPathway, castEntry{}
		}
		return functionPathway, entry
	}
	if (from.OID == RecordOID && to.Family == TupleFamily) || (to.OID == RecordOID && from.Family == TupleFamily) {
		return rowPathway, castEntry{}
	}
	if isTrueArray(from) && isTrueArray(to) && !to.IsVector() {
		if path, _ := findPathway(from.Elem, to.Elem, context); path != noPathway {
			return arrayPathway, castEntry{}
		}
		return noPathway, castEntry{}
	}
	toString := context >= AssignmentCast && to.Category == 'S'
	fromString := context >= ExplicitCast && from.Category == 'S'
	if toString || fromString {
		return textPathway, castEntry{}
	}
	return noPathway, castEntry{}
}

// canCoerce reports whether an argument of type from can be passed to a parameter of type to in a context. Polymorphic
// parameters accept any type here, because resolvePolymorphic checks them together.
func canCoerce(from, to *T, context CastContext) bool {
	if from.OID == to.OID || to.OID == AnyOID || to.IsPolymorphic() || from.OID == UnknownOID {
		return true
	}
	if to.OID == builtins[RecordOID].ArrayOID && isTrueArray(from) && from.Elem.Family == TupleFamily {
		return true
	}
	path, _ := findPathway(from, to, context)
	return path != noPathway
}

// CanCast reports whether FindCast finds a cast.
func CanCast(from, to *T, context CastContext) bool {
	if from.OID == UnknownOID {
		return true
	}
	path, _ := findPathway(from, to, context)
	return path != noPathway
}

type castKey struct {
	from, to             OID
	fromTypmod, toTypmod int32
	context              CastContext
}

var castCache limit.Cache[castKey, *BoundCast]

// PassesUnchanged reports whether a value of type from is a valid argument for a parameter of type to as it is.
func PassesUnchanged(from, to *T) bool {
	if to.OID == AnyOID || to.IsPolymorphic() || from.DeclaredOID() == to.DeclaredOID() {
		return true
	}
	cast, ok := FindCast(from, to, ImplicitCast)
	return ok && cast.Relabel && to.DeclaredOID() == to.OID
}

// FindCast returns the cast from one type to another in a context, including the coercion to the target's modifiers. It
// returns false if there is none. The cast from Unknown is the target's input function. FindCast is safe for concurrent
// use.
func FindCast(from, to *T, context CastContext) (*BoundCast, bool) {
	cacheable := from.isPlain() && to.isPlain()
	key := castKey{from.OID, to.OID, from.Typmod, to.Typmod, context}
	if cacheable {
		if c, ok := castCache.Load(key); ok {
			return c, true
		}
	}
	c := makeCast(from, to, context)
	if c == nil {
		return nil, false
	}
	c.Traits = c.traitsIn(context)
	c.addGuard()
	if cacheable {
		castCache.Store(key, c)
	}
	return c, true
}

// traitsIn returns the Traits of a cast that was requested in a context.
func (c *BoundCast) traitsIn(context CastContext) Traits {
	from, to := c.From, c.To
	switch {
	case c.Relabel:
		return Total
	case to.Category == 'S' && (to.Typmod < 0 || context == ExplicitCast): // An explicit cast truncates.
		return Total
	case isTrueArray(from) && isTrueArray(to) && !to.IsVector():
		if element, ok := FindCast(from.Elem, to.Elem.WithTypmod(to.Typmod), context); ok {
			return element.Traits
		}
	case !CanCast(from, to, ImplicitCast):
	case from.Family == IntFamily && from.Category == 'N' && to.Typmod < 0 &&
		(to.Family != IntFamily || from.OID != Int8OID): // A bigint may not fit in an oid.
		return Total
	case from.Category == 'N' || from.Category == 'D' || from.Category == 'T': // numbers, times and intervals
		return Overflows
	}
	return 0
}

// addGuard wraps the cast's function in a guard (see guard.go), which limits its memory and lets it be canceled when
// the value is large. A cast that only parses a string is not wrapped, because the input function that it calls has its
// own guard.
func (c *BoundCast) addGuard() {
	if c.eval == nil || (c.Procedure == "" && c.From.keepsText()) {
		return
	}
	if g := guardOf(c.Procedure, c.Volatility, []*T{c.From}); g != nil {
		c.eval = g.cast(c.eval)
	}
}

func makeCast(from, to *T, context CastContext) *BoundCast {
	explicit := context == ExplicitCast
	c := &BoundCast{From: from, To: to, Context: context, Volatility: 'i'}
	if from.OID == UnknownOID && to.OID != UnknownOID {
		read := to.LiteralType()
		c.eval = func(ctx *Context, d Datum) (Datum, error) { return Parse(ctx, read, d.S) }
		c.Volatility, _ = textVolatility(to)
		addTypmodCoercion(c, read, to, explicit)
		return c
	}
	path, entry := findPathway(from, to, context)
	c.Context = entry.context
	switch path {
	case noPathway:
		return nil
	case relabelPathway:
		c.eval = relabelEval(from, to)
	case functionPathway:
		c.Procedure = entry.procedure
		c.Volatility = max(c.Volatility, entry.volatility)
		return functionCast(c, from, to, entry, explicit)
	case textPathway:
		c.Context = AssignmentCast
		if to.Category != 'S' {
			c.Context = ExplicitCast
		}
		_, output := textVolatility(from)
		input, _ := textVolatility(to)
		c.Volatility = max(output, input)
		read := to.InputType()
		c.eval = func(ctx *Context, d Datum) (Datum, error) { return Parse(ctx, read, from.Text(ctx, d)) }
	case arrayPathway:
		return arrayCast(c, from, to, context)
	case rowPathway:
		c.eval, c.Volatility = rowCast(from, to, context), rowCastVolatility(from, to, context)
	}
	addTypmodCoercion(c, from, to, explicit)
	return c
}

// relabelEval handles a cast that is binary-coercible in PostgreSQL but changes the datum in Cairn. That is the case
// between int4 and the OID types, which hold the same 32 bits as a signed and as an unsigned number. It returns nil if
// the datum needs no conversion.
func relabelEval(from, to *T) func(*Context, Datum) (Datum, error) {
	if from.Family == IntFamily && to.Family == IntFamily && from.OID != to.OID {
		switch {
		case to.OID == Int4OID: // Reinterpret the bits of the unsigned OID.
			return func(_ *Context, d Datum) (Datum, error) { return Int(int64(int32(d.I))), nil }
		case from.OID == Int4OID:
			return func(_ *Context, d Datum) (Datum, error) { return Int(int64(uint32(d.I))), nil }
		}
	}
	return nil
}

// functionCast sets up a cast that calls a function. Cast functions that take a type modifier are handled by
// typmodCoercion instead.
func functionCast(c *BoundCast, from, to *T, entry castEntry, explicit bool) *BoundCast {
	impl := procedures[entry.procedure]
	eval := impl.eval
	if eval == nil {
		eval = impl.bind([]*T{from}, to)
	}
	if from.OID == Int2OID && entry.procedure == "i2toi4" && to.OID != Int4OID { // to oid or a reg* type
		eval = func(_ *Context, a []Datum) (Datum, error) { return Int(int64(uint32(a[0].I))), nil }
	}
	c.eval = func(ctx *Context, d Datum) (Datum, error) {
		args := [1]Datum{d}
		return eval(ctx, args[:])
	}
	addTypmodCoercion(c, from, to, explicit)
	return c
}

// addTypmodCoercion appends the coercion to the target's modifier, unless the value is known to satisfy it.
func addTypmodCoercion(c *BoundCast, from, to *T, explicit bool) {
	if to.Typmod >= 0 && !(from.OID == to.OID && from.Typmod == to.Typmod) {
		if coerce := typmodCoercion(to, explicit); coerce != nil {
			if before := c.eval; before != nil {
				c.eval = func(ctx *Context, d Datum) (Datum, error) {
					d, err := before(ctx, d)
					if err != nil || d.Null {
						return d, err
					}
					return coerce(ctx, d)
				}
			} else {
				c.eval = coerce
			}
		}
	}
	c.Relabel = c.eval == nil
}

func arrayCast(c *BoundCast, from, to *T, context CastContext) *BoundCast {
	element, ok := FindCast(from.Elem, to.Elem.WithTypmod(to.Typmod), context)
	if !ok {
		return nil
	}
	c.Volatility, c.Context = element.Volatility, element.Context
	// An array records the type of its elements, which decides whether OIDs are printed as numbers or as names.
	printsAlike := from.Elem.OID == to.Elem.OID || to.Elem.Family != IntFamily
	c.Relabel = element.Relabel && printsAlike
	if c.Relabel {
		return c
	}
	c.eval = func(ctx *Context, d Datum) (Datum, error) {
		a := d.Array()
		r := &Array{Elem: to.Elem, Dims: a.Dims, Bounds: a.Bounds, Elems: make([]Datum, len(a.Elems))}
		converted := int64(0)
		for i := range a.Elems {
			var err error
			if r.Elems[i], err = element.Eval(ctx, a.Elems[i]); err != nil {
				return DNull, err
			}
			converted += r.Elems[i].Size()
			if err := ctx.step(converted); err != nil {
				return DNull, err
			}
		}
		return ArrayOf(r), nil
	}
	return c
}

// rowCast converts a row to a composite type, field by field. A cast to an anonymous record leaves the row unchanged.
func rowCast(from, to *T, context CastContext) func(*Context, Datum) (Datum, error) {
	if len(to.Fields) == 0 && !to.IsNamedRow() {
		return nil
	}
	return func(ctx *Context, d Datum) (Datum, error) {
		row := d.Tuple()
		if len(row.Elems) != len(to.Fields) {
			return DNull, cannotCast(from, to).
				WithDetail("Input has %s columns.", tooManyOrFew(len(row.Elems) > len(to.Fields)))
		}
		r := &Tuple{Type: to, Types: make([]*T, len(to.Fields)), Elems: make([]Datum, len(to.Fields))}
		var bytes int64
		for i, f := range to.Fields {
			r.Types[i] = f.Type
			cast, ok := FindCast(row.Types[i], f.Type, context)
			if !ok {
				return DNull, cannotCast(from, to).
					WithDetail("Cannot cast type %s to %s in column %d.", row.Types[i].SQLName, f.Type.SQLName, i+1)
			}
			var err error
			if r.Elems[i], err = cast.Eval(ctx, row.Elems[i]); err == nil {
				err = ctx.ReserveFor(r.Elems[i], &bytes)
			}
			if err != nil {
				return DNull, err
			}
		}
		return TupleOf(r), nil
	}
}

// rowCastVolatility returns the volatility of a cast between row types, which is that of the most volatile cast of a
// field. If the types of the source's fields are not known, as for an anonymous record, it assumes stable.
func rowCastVolatility(from, to *T, context CastContext) byte {
	if len(from.Fields) < len(to.Fields) {
		return 's'
	}
	volatility := byte('i')
	for i, f := range to.Fields {
		if cast, ok := FindCast(from.Fields[i].Type, f.Type, context); ok {
			volatility = max(volatility, cast.Volatility)
		}
	}
	return volatility
}

func tooManyOrFew(many bool) string {
	if many {
		return "too many"
	}
	return "too few"
}
