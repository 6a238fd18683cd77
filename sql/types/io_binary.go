package types

import (
	"encoding/binary"
	"fmt"
	"math"
	"unicode/utf8"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/geometry"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

func noBinary(t *T, what string) error {
	return pgerror.Newf(pgerror.UndefinedFunction, "no binary %s function available for type %s", what, t.SQLName)
}

// AppendBinary appends the binary form of a non-NULL value, as PostgreSQL's send functions write it. The error is 42883
// if the type has no binary form, and 0A000 if a tid is too large for it.
func AppendBinary(b []byte, t *T, d Datum) ([]byte, error) {
	order := binary.BigEndian
	switch t.OID {
	case BooleanOID:
		return append(b, byte(d.I)), nil
	case Int2OID:
		return order.AppendUint16(b, uint16(d.I)), nil
	case DateOID:
		return order.AppendUint32(b, uint32(dateToWire(d.I))), nil
	case TimeTZOID:
		micros, offset := datetime.UnpackTimeTZ(d.I)
		return order.AppendUint32(order.AppendUint64(b, uint64(micros)), uint32(int32(-offset))), nil
	case TidOID:
		return appendTIDBinary(b, d)
	case Float4OID:
		return order.AppendUint32(b, math.Float32bits(float32(d.Float()))), nil
	case XMLOID:
		return AppendText(b, nil, t, d), nil
	case Float8OID:
		if math.IsNaN(d.Float()) { // Go's NaN has other bits than C's.
			return order.AppendUint64(b, 0x7ff8<<48), nil
		}
		return order.AppendUint64(b, uint64(d.I)), nil
	case JSONBOID, JSONPathOID:
		return append(append(b, 1), d.S...), nil
	case CharTypeOID:
		if d.S == "" {
			return append(b, 0), nil
		}
		return append(b, d.S[0]), nil
	case BitOID, VarbitOID:
		return appendBitsBinary(b, d.S), nil
	case InetOID, CidrOID:
		return appendNetworkBinary(b, t, d), nil
	case ACLItemOID:
		return nil, noBinary(t, "output")
	}
	if t.Base != nil {
		return t.Base.appendBinary(b, t, d)
	}
	switch t.Family {
	case IntFamily:
		if t.IsEnum() {
			return appendEnum(b, t, d.I), nil
		}
		if t.Size == 4 {
			return order.AppendUint32(b, uint32(d.I)), nil
		}
		return order.AppendUint64(b, uint64(d.I)), nil
	case DecimalFamily:
		return appendNumericBinary(b, d.Decimal()), nil
	case IntervalFamily:
		v := d.Interval()
		b = order.AppendUint64(b, uint64(v.Micros))
		return order.AppendUint32(order.AppendUint32(b, uint32(v.Days)), uint32(v.Months)), nil
	case ArrayFamily:
		return appendArrayBinary(b, d.Array())
	case TupleFamily:
		return appendRowBinary(b, d.Tuple())
	case RangeFamily:
		return appendRangeBinary(b, t.Subtype, d.Range())
	case MultirangeFamily:
		return appendMultirangeBinary(b, t, d.Ref.(*Multirange))
	case VoidFamily:
		return b, nil
	}
	return append(b, d.S...), nil
}

func dateToWire(days int64) int32 {
	switch days {
	case datetime.Infinity:
		return math.MaxInt32
	case datetime.NegativeInfinity:
		return math.MinInt32
	}
	return int32(days)
}

// The values of the sign field in the binary form of a numeric.
const (
	numericPositiveWire    = 0x0000
	numericNegativeWire    = 0x4000
	numericNaNWire         = 0xc000
	numericInfinityWire    = 0xd000
	numericNegInfinityWire = 0xf000
)

// appendNumericBinary writes the number of base-10000 digits (groups), the weight of the first, the sign, the display
// scale, and the groups.
func appendNumericBinary(b []byte, d *apd.Decimal) []byte {
	order := binary.BigEndian
	if d.Form != apd.Finite {
		sign, scale := uint16(numericNaNWire), byte(0)
		if isInfinite(d) {
			scale = 0x20 // PostgreSQL writes this value, although it has no meaning.
			sign = numericInfinityWire
			if d.Negative {
				sign = numericNegInfinityWire
			}
		}
		return append(b, 0, 0, 0, 0, byte(sign>>8), byte(sign), 0, scale)
	}
	scale := max(int(-d.Exponent), 0)
	var buffer [96]byte
	digits := buffer[:0]
	// Leading and trailing zeros align the decimal point with a group boundary.
	text := d.Coeff.Append(digits, 10)
	if d.Exponent > 0 {
		for range d.Exponent {
			text = append(text, '0')
		}
	}
	whole := len(text) - scale // the digits before the point; may be negative
	weight, _ := datetime.FloorDivide(int64(whole)+3, 4)
	padFront := int(weight*4) - whole
	group := func(i int) uint16 {
		v := uint16(0)
		for n := i*4 - padFront; n < i*4-padFront+4; n++ {
			v *= 10
			if n >= 0 && n < len(text) {
				v += uint16(text[n] - '0')
			}
		}
		return v
	}
	groups := (padFront + len(text) + 3) / 4
	first := 0
	for first < groups && group(first) == 0 {
		first++
	}
	for groups > first && group(groups-1) == 0 {
		groups--
	}
	sign := uint16(numericPositiveWire)
	if d.Negative && first < groups {
		sign = numericNegativeWire
	}
	firstWeight := int16(weight - 1 - int64(first))
	if first == groups {
		firstWeight = 0
	}
	b = order.AppendUint16(b, uint16(groups-first))
	b = order.AppendUint16(b, uint16(firstWeight))
	b = order.AppendUint16(b, sign)
	b = order.AppendUint16(b, uint16(scale))
	for i := first; i < groups; i++ {
		b = order.AppendUint16(b, group(i))
	}
	return b
}

func appendArrayBinary(b []byte, a *Array) ([]byte, error) {
	order := binary.BigEndian
	nulls := uint32(0)
	for _, e := range a.Elems {
		if e.Null {
			nulls = 1
		}
	}
	b = order.AppendUint32(b, uint32(len(a.Dims)))
	b = order.AppendUint32(b, nulls)
	b = order.AppendUint32(b, uint32(a.Elem.OID))
	for i := range a.Dims {
		b = order.AppendUint32(b, uint32(a.Dims[i]))
		b = order.AppendUint32(b, uint32(a.Bounds[i]))
	}
	var err error
	for _, e := range a.Elems {
		if b, err = appendSized(b, a.Elem, e); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func appendRowBinary(b []byte, row *Tuple) ([]byte, error) {
	order := binary.BigEndian
	b = order.AppendUint32(b, uint32(len(row.Elems)))
	var err error
	for i, e := range row.Elems {
		b = order.AppendUint32(b, uint32(row.Types[i].DeclaredOID()))
		if b, err = appendSized(b, row.Types[i], e); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func appendSized(b []byte, t *T, d Datum) ([]byte, error) {
	order := binary.BigEndian
	if d.Null {
		return order.AppendUint32(b, math.MaxUint32), nil
	}
	start := len(b)
	b, err := AppendBinary(append(b, 0, 0, 0, 0), t, d)
	if err != nil {
		return nil, err
	}
	order.PutUint32(b[start:], uint32(len(b)-start-4))
	return b, nil
}

func badBinary(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidBinaryRepresentation, format, args...)
}

func wrongLength(t *T) error {
	return badBinary("incorrect binary data format for type %s", t.SQLName)
}

// ParseBinary reads a value's binary form, as PostgreSQL's receive functions do, and coerces it to t's modifiers. It
// returns 22P03 for malformed input. Values that are out of range get the same errors as in the text form.
func ParseBinary(ctx *Context, t *T, b []byte) (Datum, error) {
	if len(b) <= unguardedBytes || t.Category == 'S' || t.OID == ByteaOID {
		return receive(ctx, t, b)
	}
	// Pass a copy of b. If the statement is canceled, parsing may continue in the background (see guard.go) while the
	// caller reuses b.
	parse := func(ctx *Context, a []Datum) (Datum, error) { return receive(ctx, t, []byte(a[0].S)) }
	d, _, err := runGuarded(ctx, &guard{costs: []Cost{receiveCost(t)}}, int64(len(b)),
		[]Datum{String(string(b))}, parse)
	return d, err
}

func receive(ctx *Context, t *T, b []byte) (Datum, error) {
	d, err := parseBinaryBase(ctx, t, b)
	if err != nil || t.Typmod < 0 || t.Family == ArrayFamily {
		return d, err
	}
	if coerce := typmodCoercion(t, false); coerce != nil {
		return coerce(ctx, d)
	}
	return d, nil
}

func parseBinaryBase(ctx *Context, t *T, b []byte) (Datum, error) {
	if !t.acceptsInput() {
		return DNull, refuseInput(t)
	}
	order := binary.BigEndian
	if size := wireSize(t); size > 0 && len(b) != size {
		if len(b) < size {
			return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
		}
		return DNull, wrongLength(t)
	}
	switch t.OID {
	case BooleanOID:
		return Bool(b[0] != 0), nil
	case Int2OID:
		return Int(int64(int16(order.Uint16(b)))), nil
	case Int4OID:
		return Int(int64(int32(order.Uint32(b)))), nil
	case DateOID:
		return dateFromWire(int32(order.Uint32(b)))
	case TimeOID:
		v := int64(order.Uint64(b))
		if v < 0 || v > datetime.MicrosPerDay {
			return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "time out of range")
		}
		return Int(v), nil
	case TimeTZOID:
		v, west := int64(order.Uint64(b)), int32(order.Uint32(b[8:]))
		if v < 0 || v > datetime.MicrosPerDay {
			return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "time out of range")
		}
		if west <= -16*3600 || west >= 16*3600 {
			return DNull, pgerror.New(pgerror.InvalidTimeZoneDisplacement, "time zone displacement out of range")
		}
		return TimeTZOf(v, int(-west)), nil
	case TimestampOID, TimestampTZOID:
		v := int64(order.Uint64(b))
		if !datetime.IsInfinite(v) && !datetime.ValidTimestamp(v) {
			return DNull, datetime.TimestampOutOfRange()
		}
		return Int(v), nil
	case TidOID:
		return NarrowTID(int64(order.Uint32(b))<<16 | int64(order.Uint16(b[4:]))), nil
	case Float4OID:
		return Float(float64(math.Float32frombits(order.Uint32(b)))), nil
	case Float8OID:
		return Datum{I: int64(order.Uint64(b))}, nil
	case BitOID, VarbitOID:
		return parseBitsBinary(b)
	case InetOID, CidrOID:
		return parseNetworkBinary(t, b)
	case Macaddr8OID:
		if len(b) != 6 && len(b) != 8 {
			return DNull, wrongLength(t)
		}
		return macaddr8Of(string(b)), nil
	case UUIDOID, MacaddrOID:
		return String(string(b)), nil
	case ByteaOID:
		return String(string(b)), nil
	case CharTypeOID:
		if b[0] == 0 {
			return String(""), nil
		}
		return String(string(b)), nil
	case JSONBOID:
		if len(b) == 0 || b[0] != 1 {
			return DNull, pgerror.New(pgerror.InvalidBinaryRepresentation, "unsupported jsonb version number")
		}
		b = b[1:]
	case JSONPathOID:
		if len(b) == 0 || b[0] != 1 {
			return DNull, pgerror.New(pgerror.InvalidBinaryRepresentation, "unsupported jsonpath version number")
		}
		b = b[1:]
	case PointOID, LsegOID, PathOID, BoxOID, PolygonOID, LineOID, CircleOID:
		shape, err := geometry.Check(t.Name, string(b))
		return String(shape), err
	case PgSnapshotOID, TxidSnapshotOID:
		return parseSnapshotBinary(b)
	case TSVectorOID:
		return parseTSVectorBinary(b)
	case TSQueryOID:
		q, err := textsearch.ReadQuery(string(b))
		if err != nil {
			return DNull, err
		}
		return TSQueryOf(q), validText([]byte(q.String())) // This checks its words.
	case ACLItemOID:
		return DNull, noBinary(t, "input")
	}
	if t.Base != nil {
		return t.Base.parseBinary(ctx, t, b)
	}
	switch t.Family {
	case IntFamily:
		if t.IsEnum() {
			return parseEnum(t, string(b))
		}
		if t.Size == 4 {
			return Int(int64(order.Uint32(b))), nil
		}
		return Int(int64(order.Uint64(b))), nil
	case DecimalFamily:
		return parseNumericBinary(b)
	case IntervalFamily:
		return IntervalOf(datetime.Interval{
			Micros: int64(order.Uint64(b)), Days: int32(order.Uint32(b[8:])), Months: int32(order.Uint32(b[12:])),
		}), nil
	case ArrayFamily:
		return parseArrayBinary(ctx, t, b)
	case TupleFamily:
		return parseRowBinary(ctx, t, b)
	case RangeFamily, MultirangeFamily:
		if t.Family == RangeFamily {
			return parseRangeBinary(ctx, t, b)
		}
		return parseMultirangeBinary(ctx, t, b)
	case VoidFamily:
		return Datum{}, nil
	}
	if err := validText(b); err != nil {
		return DNull, err
	}
	if t.OID == XMLOID { // Without a Context, the xmloption setting is ignored. It does not apply to binary input.
		ctx = nil
	}
	return parseBase(ctx, t, string(b))
}

func parseTSVectorBinary(b []byte) (Datum, error) {
	v, err := textsearch.ReadVector(string(b))
	if err != nil {
		return DNull, err
	}
	for _, lexeme := range v {
		if err := validText([]byte(lexeme.Word)); err != nil {
			return DNull, err
		}
	}
	return TSVectorOf(v), nil
}

// acceptsInput reports whether a client may supply values of t in binary form.
func (t *T) acceptsInput() bool {
	switch {
	case t.OID == UnknownOID, t.OID == CstringOID, t.OID == VoidOID, len(t.Fields) > 0, t.Elem != nil:
		return true
	}
	return !t.IsPseudo() && !t.isInternal()
}

// wireSize returns the size of a type's binary form if that is fixed, and 0 otherwise.
func wireSize(t *T) int {
	if t.IsEnum() {
		return 0 // An enum is sent as its label.
	}
	switch t.Family {
	case BoolFamily, IntFamily, FloatFamily, IntervalFamily:
		return int(t.Size)
	}
	switch t.OID {
	case UUIDOID, CharTypeOID, MacaddrOID, TidOID:
		return int(t.Size)
	}
	return 0
}

func validText(b []byte) error {
	for i := 0; i < len(b); {
		if b[i] == 0 {
			return pgerror.New(pgerror.CharacterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\": 0x00")
		}
		if b[i] < utf8.RuneSelf {
			i++
			continue
		}
		r, size := utf8.DecodeRune(b[i:])
		if r == utf8.RuneError && size == 1 {
			return pgerror.Newf(pgerror.CharacterNotInRepertoire,
				"invalid byte sequence for encoding \"UTF8\": 0x%02x", b[i])
		}
		i += size
	}
	return nil
}

func dateFromWire(v int32) (Datum, error) {
	switch v {
	case math.MaxInt32:
		return Int(datetime.Infinity), nil
	case math.MinInt32:
		return Int(datetime.NegativeInfinity), nil
	}
	if days := int64(v); days >= datetime.MinDate && days < datetime.EndDate {
		return Int(days), nil
	}
	return DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "date out of range")
}

func parseNumericBinary(b []byte) (Datum, error) {
	order := binary.BigEndian
	if len(b) < 8 {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	groups, weight := int(order.Uint16(b)), int64(int16(order.Uint16(b[2:])))
	sign, scale := order.Uint16(b[4:]), int64(order.Uint16(b[6:]))
	b = b[8:]
	switch sign {
	case numericNaNWire:
		return Decimal(numericNaN), nil
	case numericInfinityWire, numericNegInfinityWire:
		return Decimal(infinityOf(sign == numericNegInfinityWire)), nil
	case numericPositiveWire, numericNegativeWire:
	default:
		return DNull, badBinary("invalid sign in external \"numeric\" value")
	}
	if scale > decimal.MaxScale {
		return DNull, badBinary("invalid scale in external \"numeric\" value")
	}
	if len(b) != groups*2 {
		return DNull, wrongLength(Numeric)
	}
	text := make([]byte, 0, groups*4+1)
	for i := range groups {
		v := order.Uint16(b[i*2:])
		if v > 9999 {
			return DNull, badBinary("invalid digit in external \"numeric\" value")
		}
		text = append(text, byte('0'+v/1000), byte('0'+v/100%10), byte('0'+v/10%10), byte('0'+v%10))
	}
	d := &apd.Decimal{Negative: sign == numericNegativeWire}
	if groups > 0 {
		if err := decimal.SetCoefficient(d, string(text), ""); err != nil {
			return DNull, err
		}
	}
	exponent := (weight - int64(groups) + 1) * 4
	if exponent > 0 {
		decimal.ScaleUp(&d.Coeff, exponent)
		exponent = 0
	}
	d.Exponent = int32(exponent)
	if -exponent > scale { // Digits beyond the scale are truncated.
		d.Coeff.Quo(&d.Coeff, decimal.PowerOfTen(-exponent-scale))
		d.Exponent = int32(-scale)
	} else {
		d = decimal.Rescale(d, scale)
	}
	d, err := checkedNumeric(d)
	return Decimal(d), err
}

// binaryReader reads the fields of a container's binary form.
type binaryReader struct {
	b     []byte
	short bool
	ctx   *Context
	// bytes is the memory of the values that have been read.
	bytes int64
}

func (r *binaryReader) int32() int32 {
	if len(r.b) < 4 {
		r.short, r.b = true, nil
		return 0
	}
	v := int32(binary.BigEndian.Uint32(r.b))
	r.b = r.b[4:]
	return v
}

// value reads a length and a value of the type, or NULL.
func (r *binaryReader) value(t *T) (Datum, error) {
	n := r.int32()
	if n == -1 {
		return DNull, nil
	}
	if r.short || n < 0 || int(n) > len(r.b) {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	d, err := ParseBinary(r.ctx, t, r.b[:n])
	if err != nil {
		return DNull, err
	}
	r.b, r.bytes = r.b[n:], r.bytes+d.Size()
	return d, r.ctx.step(r.bytes)
}

func parseArrayBinary(ctx *Context, t *T, b []byte) (Datum, error) {
	r := &binaryReader{ctx: ctx, b: b}
	dimensions, flags, oid := r.int32(), r.int32(), OID(r.int32())
	switch {
	case r.short:
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	case dimensions < 0:
		return DNull, badBinary("invalid number of dimensions: %d", dimensions)
	case dimensions > MaxDimensions:
		return DNull, TooManyDimensions(int(dimensions))
	case flags != 0 && flags != 1:
		return DNull, badBinary("invalid array flags")
	case t.Elem == nil || (oid != t.Elem.OID && oid != t.Elem.DeclaredOID()):
		return DNull, pgerror.Newf(pgerror.DatatypeMismatch,
			"binary data has array element type %d (%s) instead of expected %s", oid, typeNameOf(oid),
			expectedElement(t))
	}
	a := &Array{Elem: t.Elem}
	count := int64(1)
	for range dimensions {
		length, bound := r.int32(), r.int32()
		if length < 0 || r.short {
			return DNull, badBinary("invalid array dimensions")
		}
		if int64(bound)+int64(length) > math.MaxInt32 {
			return DNull, LowerBoundTooLarge(bound)
		}
		a.Dims, a.Bounds = append(a.Dims, length), append(a.Bounds, bound)
		count *= int64(length)
		if count > maxArrayElements {
			return DNull, pgerror.Newf(pgerror.ProgramLimitExceeded, "array size exceeds the maximum allowed (%d)",
				maxArrayElements)
		}
	}
	if t.IsVector() && count > 0 && dimensions > 0 && (dimensions != 1 || a.Bounds[0] != 0) {
		return DNull, badBinary("invalid %s data", t.Name)
	}
	if dimensions == 0 || count == 0 {
		if t.IsVector() {
			return ArrayOf(VectorOf(t, nil)), nil
		}
		return ArrayOf(&Array{Elem: t.Elem}), nil
	}
	if count > int64(len(r.b))/4 {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	r.bytes = count * DatumBytes
	if err := ctx.Reserve(r.bytes); err != nil {
		return DNull, err
	}
	a.Elems = make([]Datum, count)
	for i := range a.Elems {
		var err error
		if a.Elems[i], err = r.value(t.Elem); err != nil {
			return DNull, err
		}
		if a.Elems[i].Null && t.IsVector() {
			return DNull, badBinary("invalid %s data", t.Name)
		}
	}
	if len(r.b) > 0 {
		return DNull, wrongLength(t)
	}
	return ArrayOf(a), nil
}

func typeNameOf(oid OID) string {
	if t, ok := ByOID(oid); ok {
		return t.SQLName
	}
	return "???"
}

func expectedElement(t *T) string {
	if t.Elem == nil {
		return "???"
	}
	return fmt.Sprintf("%d (%s)", t.Elem.OID, t.Elem.SQLName)
}

func parseRowBinary(ctx *Context, t *T, b []byte) (Datum, error) {
	r := &binaryReader{ctx: ctx, b: b}
	n := int(r.int32())
	if len(t.Fields) == 0 && !t.IsNamedRow() {
		return DNull, pgerror.New(pgerror.FeatureNotSupported, "input of anonymous composite types is not implemented")
	}
	if n != len(t.Fields) {
		return DNull, pgerror.Newf(pgerror.DatatypeMismatch, "wrong number of columns: %d, expected %d", n,
			len(t.Fields))
	}
	row := &Tuple{Type: t}
	for i, f := range t.Fields {
		if oid := OID(r.int32()); oid != f.Type.OID && oid != f.Type.DeclaredOID() {
			return DNull, pgerror.Newf(pgerror.DatatypeMismatch,
				"binary data has type %d (%s) instead of expected %d (%s) in record column %d", oid, typeNameOf(oid),
				f.Type.OID, f.Type.SQLName, i+1)
		}
		d, err := r.value(f.Type)
		if err != nil {
			return DNull, err
		}
		row.Types, row.Elems = append(row.Types, f.Type), append(row.Elems, d)
	}
	if len(r.b) > 0 {
		return DNull, wrongLength(t)
	}
	return TupleOf(row), nil
}
