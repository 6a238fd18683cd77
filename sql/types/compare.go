package types

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/json"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

// Compare orders two non-NULL values as PostgreSQL's B-tree does, and returns a negative number if a comes first.
// Strings follow their collation. NaN is equal to itself and greater than any number. NULLs within arrays and rows sort
// last.
func Compare(t *T, a, b Datum) int { return compareDatums(nil, t, a, b) }

// Compare is like the function Compare, but fails if the statement is canceled while it applies a collation, which can
// take much longer than reading the values. c may be nil.
func (c *Context) Compare(t *T, a, b Datum) (int, error) { return c.outcome(compareDatums(c, t, a, b)) }

// outcome turns sortkey.Interrupted into an error.
func (c *Context) outcome(order int) (int, error) {
	if order == sortkey.Interrupted {
		return order, c.Interrupted()
	}
	return order, nil
}

// compareDatums returns the order of two values, or sortkey.Interrupted.
func compareDatums(ctx *Context, t *T, a, b Datum) int {
	switch t.Family {
	case BoolFamily, IntFamily:
		if t.IsUnsigned() {
			return compareUnsigned(uint64(a.I), uint64(b.I))
		}
		return compareInts(a.I, b.I)
	case FloatFamily:
		return compareFloats(a.Float(), b.Float())
	case DecimalFamily:
		return decimal.Compare(a.Decimal(), b.Decimal())
	case IntervalFamily:
		return datetime.CompareIntervals(*a.Ref.(*datetime.Interval), *b.Ref.(*datetime.Interval))
	case ArrayFamily:
		return compareArrays(ctx, t, a.Array(), b.Array())
	case TupleFamily:
		return compareRows(ctx, a.Tuple(), b.Tuple())
	case RangeFamily:
		return compareRanges(t.Subtype, a.Range(), b.Range())
	case MultirangeFamily:
		return compareMultiranges(t.Subtype.Subtype, a.Ref.(*Multirange), b.Ref.(*Multirange))
	case VoidFamily:
		return 0
	}
	switch {
	case t.OID == BPCharOID && t.SortKey == nil:
		return strings.Compare(trimBPChar(a.S), trimBPChar(b.S))
	case t.Order() != nil:
		return t.Base.Order.Compare(a.S, b.S)
	case t.OID == JSONBOID:
		return json.Compare(ctx, t.Collation.rules(), a.S, b.S)
	case t.Collation.IsLinguistic() && a.S != b.S:
		return t.Collation.Rules.Compare(ctx, t.CollatedText(a.S), t.CollatedText(b.S))
	case t.SortKey != nil && a.S != b.S:
		return strings.Compare(t.SortKey(a.S), t.SortKey(b.S))
	}
	return strings.Compare(a.S, b.S)
}

// IsOrderedByBytes reports whether comparing the bytes of two values of the bytes family gives the type's order and
// equality.
func (t *T) IsOrderedByBytes() bool {
	return t.OID != BPCharOID && t.OID != JSONBOID && t.Order() == nil && t.SortKey == nil
}

// IsEqualByBytes reports whether two values of the bytes family are equal exactly if their bytes are.
func (t *T) IsEqualByBytes() bool {
	isText := t.OID == TextOID || t.OID == VarcharOID || t.OID == NameOID
	return (isText && !t.Collation.IsNondeterministic()) || t.Order() != nil || t.IsOrderedByBytes()
}

// IsUnsigned reports whether Datum.I holds a uint64 for this type, and must be compared as one.
func (t *T) IsUnsigned() bool { return t.OID == PgLSNOID || t.OID == Xid8OID }

func compareUnsigned(a, b uint64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// compareNullable is like Compare, and sorts NULLs last.
func compareNullable(ctx *Context, t *T, a, b Datum) int {
	switch {
	case a.Null && b.Null:
		return 0
	case a.Null:
		return 1
	case b.Null:
		return -1
	}
	return compareDatums(ctx, t, a, b)
}

// compareArrays compares element by element, then by length, dimensions and
// bounds. An oidvector is compared by length first.
func compareArrays(ctx *Context, t *T, a, b *Array) int {
	vector, element := t.OID == OIDVectorOID, a.Elem
	if t.IsCollatable() || t.holdsJSONB() {
		// Use the element type of t, because it has the current collation. A cast or COLLATE does not update a.Elem,
		// the element type stored in the value.
		element = t.Elem
	}
	if vector && len(a.Elems) != len(b.Elems) {
		return len(a.Elems) - len(b.Elems)
	}
	for i := range min(len(a.Elems), len(b.Elems)) {
		if c := compareNullable(ctx, element, a.Elems[i], b.Elems[i]); c != 0 {
			return c
		}
	}
	if len(a.Elems) != len(b.Elems) {
		return len(a.Elems) - len(b.Elems)
	}
	if vector || len(a.Elems) == 0 {
		return 0
	}
	if len(a.Dims) != len(b.Dims) {
		return len(a.Dims) - len(b.Dims)
	}
	return cmp.Or(slices.Compare(a.Dims, b.Dims), slices.Compare(a.Bounds, b.Bounds))
}

func compareRows(ctx *Context, a, b *Tuple) int {
	for i := range min(len(a.Elems), len(b.Elems)) {
		x, y := a.Types[i], b.Types[i]
		mixesTypes := x.OID != y.OID && !a.Elems[i].Null && !b.Elems[i].Null
		if mixesTypes && (max(x.Family, y.Family) > BytesFamily || !x.IsEqualByBytes() || !y.IsEqualByBytes()) {
			// The two records have different types in this field, so the values cannot be compared. Order them by type
			// OID.
			return cmp.Compare(x.OID, y.OID)
		}
		if c := compareNullable(ctx, a.Types[i], a.Elems[i], b.Elems[i]); c != 0 {
			return c
		}
	}
	return len(a.Elems) - len(b.Elems)
}

// compareImages orders two rows with the same field types by the representation of their values, for the operators *=,
// *< and so on. As in PostgreSQL, fixed-size values compare as unsigned integers, so negative numbers sort last.
func compareImages(a, b *Tuple) int {
	for i, t := range a.Types {
		x, y, order := a.Elems[i], b.Elems[i], 0
		switch {
		case x.Null || y.Null:
			order = cmp.Compare(bit(x.Null), bit(y.Null))
		case t.Family == BoolFamily || t.Family == IntFamily || t.Family == FloatFamily:
			order = cmp.Compare(uint64(x.I), uint64(y.I))
		case t.Family == BytesFamily:
			order = cmp.Compare(x.S, y.S)
		default:
			order = cmp.Or(Compare(t, x, y), bytes.Compare(AppendText(nil, nil, t, x), AppendText(nil, nil, t, y)))
		}
		if order != 0 {
			return order
		}
	}
	return 0
}

func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

type comparison struct {
	suffix, operator string
	holds            func(c int) bool
}

// ordered reports whether the operator is <, <=, > or >=, which need a type with a sort order, as opposed to = and <>.
func (c comparison) ordered() bool { return c.holds(-1) != c.holds(1) }

// comparisons lists the six comparison operators with the suffixes of their function names.
var comparisons = []comparison{
	{"eq", "=", func(c int) bool { return c == 0 }},
	{"ne", "<>", func(c int) bool { return c != 0 }},
	{"lt", "<", func(c int) bool { return c < 0 }},
	{"le", "<=", func(c int) bool { return c <= 0 }},
	{"gt", ">", func(c int) bool { return c > 0 }},
	{"ge", ">=", func(c int) bool { return c >= 0 }},
}

// defineComparison implements six comparison functions, whose names are the pattern with * replaced by eq, ne, lt, le,
// gt and ge.
func defineComparison(pattern string, compare func(ctx *Context, a, b Datum) int) {
	for _, c := range comparisons {
		define(strings.Replace(pattern, "*", c.suffix, 1), func(ctx *Context, a []Datum) (Datum, error) {
			return Bool(c.holds(compare(ctx, a[0], a[1]))), nil
		})
	}
}

func defineComparisons() {
	ints := func(_ *Context, a, b Datum) int { return compareInts(a.I, b.I) }
	for _, pattern := range []string{
		"int2*", "int4*", "int8*", "int24*", "int42*", "int48*", "int84*", "int28*", "int82*", "bool*", "oid*", "xid*",
		"cid*", "enum_*", "date_*", "time_*", "timetz_*", "timestamp_*",
	} {
		defineComparison(pattern, ints)
	}
	define("xidneq", func(_ *Context, a []Datum) (Datum, error) { return Bool(uint32(a[0].I) != uint32(a[1].I)), nil })
	define("xideq", func(_ *Context, a []Datum) (Datum, error) { return Bool(uint32(a[0].I) == uint32(a[1].I)), nil })
	for _, pattern := range []string{"float4*", "float8*", "float48*", "float84*"} {
		defineComparison(pattern, func(_ *Context, a, b Datum) int { return compareFloats(a.Float(), b.Float()) })
	}
	texts := func(_ *Context, a, b Datum) int { return strings.Compare(a.S, b.S) }
	for _, pattern := range []string{
		"text*", "text_*", "name*", "name*text", "text*name", "char*", "bytea*", "uuid_*", "text_pattern_*",
		"tid*",
	} {
		defineComparison(pattern, texts)
	}
	padded := func(_ *Context, a, b Datum) int { return strings.Compare(trimBPChar(a.S), trimBPChar(b.S)) }
	defineComparison("bpchar*", padded)
	defineComparison("bpchar_pattern_*", padded)
	for pattern, t := range map[string]*T{
		"numeric_*": Numeric, "interval_*": Interval, "jsonb_*": JSONB, "pg_lsn_*": PgLSN, "xid8*": Xid8,
		"oidvector*": OIDVector,
	} {
		defineComparison(pattern, func(_ *Context, a, b Datum) int { return Compare(t, a, b) })
	}
	for _, c := range comparisons {
		compare := func(ctx *Context, a []Datum) (Datum, error) {
			if err := checkComparable(Record, a[0], a[1], c.ordered()); err != nil {
				return DNull, err
			}
			order, err := ctx.outcome(compareRows(ctx, a[0].Tuple(), a[1].Tuple()))
			return Bool(c.holds(order)), err
		}
		define("record_"+c.suffix, compare)
		define("record_image_"+c.suffix, func(_ *Context, a []Datum) (Datum, error) {
			x, y := a[0].Tuple(), a[1].Tuple()
			if err := comparableRows(x, y); err != nil {
				return DNull, err
			}
			return Bool(c.holds(compareImages(x, y))), nil
		})
	}
	for _, c := range comparisons {
		define("array_"+c.suffix, func(ctx *Context, a []Datum) (Datum, error) {
			if err := checkComparableArrays(a[0].Array(), a[1].Array(), c.ordered()); err != nil {
				return DNull, err
			}
			order, err := ctx.outcome(compareArrays(ctx, AnyArray, a[0].Array(), a[1].Array()))
			return Bool(c.holds(order)), err
		})
	}
	defineMixedDateComparisons()
}

// HasEquality reports whether the type has an equality operator, which GROUP BY and DISTINCT require. Compare works for
// every type, but SQL must reject the types for which PostgreSQL has no operator class, such as json. An anonymous
// record always passes, because its field types are only checked when values are compared (see checkComparable).
func (t *T) HasEquality() bool { return t.hasOperators(false) }

// HasOrder reports whether values of the type can be sorted. See HasEquality.
func (t *T) HasOrder() bool { return t.hasOperators(true) }

func (t *T) hasOperators(ordered bool) bool {
	if t.Base != nil {
		return !t.Base.Unordered
	}
	switch t.OID {
	case JSONOID, JSONPathOID, XMLOID, RefcursorOID, PgSnapshotOID, TxidSnapshotOID:
		return false
	case XidOID, CidOID, ACLItemOID:
		return !ordered
	case RecordOID:
		return true
	}
	if isTrueArray(t) {
		return t.Elem.hasOperators(ordered)
	}
	for _, f := range t.Fields {
		if !f.Type.hasOperators(ordered) {
			return false
		}
	}
	return !t.IsGeometric()
}

// RequireEquality returns 42883 unless the type has equality.
func (t *T) RequireEquality() error { return t.requireOperators(false) }

func (t *T) requireOperators(ordered bool) error {
	if t.hasOperators(ordered) {
		return nil
	}
	missing := "an equality operator"
	if ordered {
		missing = "a comparison function"
	}
	return pgerror.Newf(pgerror.UndefinedFunction, "could not identify %s for type %s", missing, t.WithTypmod(-1))
}

// CheckOrdered returns error 42883 or 42804 if Compare cannot order two arrays or rows because of what they contain.
func CheckOrdered(t *T, a, b Datum) error { return checkComparable(t, a, b, true) }

// checkComparable returns an error if comparing the arrays or rows a and b would reach an element or field whose type
// cannot be compared. Like PostgreSQL, it stops at the first difference, so later fields cause no error. If ordered is
// true, the types need a sort order, and otherwise only equality.
func checkComparable(t *T, a, b Datum, ordered bool) error {
	switch {
	case a.Null || b.Null:
		return nil
	case t.Family == ArrayFamily:
		return checkComparableArrays(a.Array(), b.Array(), ordered)
	case t.Family != TupleFamily:
		return nil
	}
	x, y := a.Tuple(), b.Tuple()
	if err := comparableRows(x, y); err != nil {
		return err
	}
	for i, field := range x.Types {
		err := field.requireOperators(ordered)
		if err == nil {
			err = checkComparable(field, x.Elems[i], y.Elems[i], ordered)
		}
		if err != nil || compareNullable(nil, field, x.Elems[i], y.Elems[i]) != 0 {
			return err
		}
	}
	return nil
}

func checkComparableArrays(a, b *Array, ordered bool) error {
	if a.Elem == nil || (!ordered && len(a.Elems) != len(b.Elems)) {
		return nil
	}
	if err := a.Elem.requireOperators(ordered); err != nil || a.Elem.OID != RecordOID {
		return err
	}
	for i := range min(len(a.Elems), len(b.Elems)) {
		err := checkComparable(a.Elem, a.Elems[i], b.Elems[i], ordered)
		if err != nil || compareNullable(nil, a.Elem, a.Elems[i], b.Elems[i]) != 0 {
			return err
		}
	}
	return nil
}

// comparableRows returns an error unless two rows have the same column types. PostgreSQL does not cast columns when it
// compares records.
func comparableRows(a, b *Tuple) error {
	for i := range min(len(a.Types), len(b.Types)) {
		if a.Types[i].OID != b.Types[i].OID {
			return mismatch("cannot compare dissimilar column types %s and %s at record column %d", a.Types[i].SQLName,
				b.Types[i].SQLName, i+1)
		}
	}
	if len(a.Types) != len(b.Types) {
		return mismatch("cannot compare record types with different numbers of columns")
	}
	return nil
}

// DateForComparison converts a date for comparison with timestamps. A date beyond their range becomes greater than
// every finite timestamp.
func DateForComparison(days int64) int64 {
	if v, err := datetime.DateToTimestamp(days); err == nil {
		return v
	}
	return datetime.Infinity - 1
}

// defineMixedDateComparisons implements the comparisons between date, timestamp and timestamptz.
func defineMixedDateComparisons() {
	asTZ := func(ctx *Context, v int64) int64 {
		if datetime.IsInfinite(v) || v == datetime.Infinity-1 {
			return v
		}
		return datetime.ToUTC(ctx.Zone(), v)
	}
	dateTimestamp := func(_ *Context, a, b Datum) int { return compareInts(DateForComparison(a.I), b.I) }
	dateTZ := func(ctx *Context, a, b Datum) int { return compareInts(asTZ(ctx, DateForComparison(a.I)), b.I) }
	timestampTZ := func(ctx *Context, a, b Datum) int { return compareInts(asTZ(ctx, a.I), b.I) }
	reverse := func(f func(*Context, Datum, Datum) int) func(*Context, Datum, Datum) int {
		return func(ctx *Context, a, b Datum) int { return -f(ctx, b, a) }
	}
	defineComparison("date_*_timestamp", dateTimestamp)
	defineComparison("timestamp_*_date", reverse(dateTimestamp))
	defineComparison("date_*_timestamptz", dateTZ)
	defineComparison("timestamptz_*_date", reverse(dateTZ))
	defineComparison("timestamp_*_timestamptz", timestampTZ)
	defineComparison("timestamptz_*_timestamp", reverse(timestampTZ))
}

func compareInts(a, b int64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}
