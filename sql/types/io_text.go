package types

import (
	"errors"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/json"
	"github.com/cairndb/cairn/sql/types/textsearch"
	"github.com/cairndb/cairn/sql/types/xml"
)

// Parse is the input function of every type. It parses a value's text form, and coerces it to the type's modifiers as
// an assignment does. Errors match PostgreSQL's, for example 22P02, 22003, 22007, 22008 and 22001.
func Parse(ctx *Context, t *T, text string) (Datum, error) {
	if len(text) <= unguardedBytes || t.Category == 'S' || t.OID == UnknownOID {
		return parseAndCoerce(ctx, t, text)
	}
	parse := func(ctx *Context, a []Datum) (Datum, error) { return parseAndCoerce(ctx, t, a[0].S) }
	d, _, err := runGuarded(ctx, &guard{costs: []Cost{inputCost(t)}}, int64(len(text)), []Datum{String(text)}, parse)
	return d, err
}

// InputType returns the type as which a cast from text reads a value of type t, before it coerces that to t's modifier.
// It has no modifier, because an explicit cast truncates where Parse would fail, except that a domain always applies
// its own to the elements of an array.
func (t *T) InputType() *T {
	if t.Elem != nil && t.Elem.Domain != 0 {
		return t
	}
	return t.WithTypmod(-1)
}

// LiteralType is InputType for an untyped literal. An interval keeps its modifier, whose last field is the unit of a
// bare number: '1'::interval hour is an hour, whereas '1'::text::interval hour is a second, which is then truncated.
func (t *T) LiteralType() *T {
	if t.OID == IntervalOID {
		return t
	}
	return t.InputType()
}

func parseAndCoerce(ctx *Context, t *T, text string) (Datum, error) {
	d, err := parseBase(ctx, t, text)
	if err != nil || t.Typmod < 0 || d.Null {
		return d, err
	}
	if coerce := typmodCoercion(t, false); coerce != nil {
		return coerce(ctx, d)
	}
	return d, nil
}

// parseBase reads a value without coercing it to the modifiers.
func parseBase(ctx *Context, t *T, text string) (Datum, error) {
	switch t.OID {
	case TextOID, VarcharOID, BPCharOID, UnknownOID, CstringOID, RefcursorOID:
		return String(text), nil
	case ACLItemOID:
		return parseACLItem(ctx, text)
	case NameOID:
		return String(TruncateName(text)), nil
	case CharTypeOID:
		return String(parseCharType(text)), nil
	case BooleanOID:
		return parseBoolean(text)
	case Int2OID, Int4OID, Int8OID:
		return parseInteger(t, text)
	case OIDTypeOID:
		return parseOID(t, text)
	case XidOID, CidOID, Xid8OID:
		return parseTransactionID(t, text)
	case Float4OID, Float8OID:
		return parseFloat(t, text)
	case NumericOID:
		return parseNumeric(text)
	case ByteaOID:
		return parseBytea(text)
	case DateOID:
		return intResult(datetime.ParseDate(ctx.dates(), text))
	case TimeOID:
		return intResult(datetime.ParseTime(ctx.dates(), text))
	case TimeTZOID:
		return intResult(datetime.ParseTimeTZ(ctx.dates(), text))
	case TimestampOID:
		return intResult(datetime.ParseTimestamp(ctx.dates(), text))
	case TimestampTZOID:
		return intResult(datetime.ParseTimestampTZ(ctx.dates(), text))
	case IntervalOID:
		return intervalResult(datetime.ParseInterval(ctx.dates(), text, t.Typmod))
	case UUIDOID:
		return parseUUID(text)
	case XMLOID:
		return parseXML(ctx, text)
	case JSONOID:
		return String(text), json.Validate(text)
	case JSONBOID:
		normal, err := json.Normalize(ctx, text)
		return String(normal), err
	case TidOID:
		return parseTID(text)
	case PgLSNOID:
		return parseLSN(text)
	case Int2VectorOID, OIDVectorOID:
		return parseVector(t, text)
	case JSONPathOID:
		return parseJSONPathText(ctx, text)
	case BitOID, VarbitOID:
		return parseBits(text)
	case InetOID, CidrOID:
		return parseNetwork(t, text)
	case MacaddrOID:
		return parseMacaddr(text)
	case Macaddr8OID:
		return parseMacaddr8(text)
	case MoneyOID:
		return parseMoney(text)
	case PgSnapshotOID, TxidSnapshotOID:
		return parseSnapshot(text)
	case TSVectorOID:
		v, err := textsearch.ParseVector(text)
		if err != nil {
			return DNull, err
		}
		return TSVectorOf(v), nil
	case TSQueryOID:
		return ParseTSQuery(ctx, nil, textsearch.OperatorSyntax, text)
	case PointOID, LsegOID, PathOID, BoxOID, PolygonOID, LineOID, CircleOID:
		return parseShape(t, text)
	case VoidOID:
		return Datum{}, nil
	case RegclassOID, RegtypeOID, RegprocOID, RegprocedureOID, RegoperOID, RegoperatorOID, RegroleOID, RegnamespaceOID,
		RegcollationOID, RegconfigOID, RegdictionaryOID:
		return parseReg(ctx, t, text)
	}
	switch {
	case t.IsEnum():
		return parseEnum(t, text)
	case t.Base != nil:
		return t.Base.parse(ctx, t, text)
	case t.IsPseudo(), t.isInternal():
		return DNull, refuseInput(t)
	case t.Family == ArrayFamily:
		return parseArray(ctx, t, text)
	case t.Family == TupleFamily:
		return parseRow(ctx, t, text)
	case t.Family == RangeFamily:
		return parseRange(ctx, t, text)
	case t.Family == MultirangeFamily:
		return parseMultirange(ctx, t, text)
	}
	return DNull, pgerror.Unsupported("type " + t.SQLName)
}

// isInternal reports whether only the system may build values of t, such as those of pg_node_tree.
func (t *T) isInternal() bool { return t.Category == 'Z' && t.OID != CharTypeOID }

func refuseInput(t *T) error {
	if t.Family == TupleFamily {
		return pgerror.New(pgerror.FeatureNotSupported, "input of anonymous composite types is not implemented")
	}
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot accept a value of type %s", t.SQLName)
}

// AppendText is the output function of every type. It appends the text form that the wire protocol uses, or nothing for
// NULL.
func AppendText(b []byte, ctx *Context, t *T, d Datum) []byte {
	if d.Null {
		return b
	}
	switch t.OID {
	case Int4OID, Int8OID, Int2OID, OIDTypeOID, XidOID, CidOID:
		return strconv.AppendInt(b, d.I, 10)
	case Xid8OID:
		return strconv.AppendUint(b, uint64(d.I), 10)
	case BooleanOID:
		if d.I != 0 {
			return append(b, 't')
		}
		return append(b, 'f')
	case CharTypeOID:
		return appendCharType(b, d.S)
	case Float4OID:
		return appendFloat(b, ctx, d.Float(), 32)
	case Float8OID:
		return appendFloat(b, ctx, d.Float(), 64)
	case NumericOID:
		return decimal.AppendText(b, d.Decimal())
	case ByteaOID:
		return appendBytea(b, ctx, d.S)
	case DateOID:
		return datetime.AppendDate(b, ctx.dates(), d.I)
	case TimeOID:
		return datetime.AppendTime(b, d.I)
	case TimeTZOID:
		return datetime.AppendTimeTZ(b, d.I)
	case TimestampOID:
		return datetime.AppendTimestamp(b, ctx.dates(), d.I)
	case TimestampTZOID:
		return datetime.AppendTimestampTZ(b, ctx.dates(), d.I)
	case IntervalOID:
		return datetime.AppendInterval(b, ctx.dates(), d.Interval())
	case XMLOID:
		return append(b, xml.Output(d.S)...)
	case UUIDOID:
		return appendUUID(b, d.S)
	case TidOID:
		return appendTID(b, d)
	case PgLSNOID:
		return appendLSN(b, d.I)
	case InetOID, CidrOID:
		return appendNetwork(b, t, d)
	case MacaddrOID, Macaddr8OID:
		return appendMac(b, d.S)
	case MoneyOID:
		return appendMoney(b, d.I)
	case PointOID, LsegOID, PathOID, BoxOID, PolygonOID, LineOID, CircleOID:
		return appendShape(b, ctx, t, d.S)
	case PgSnapshotOID, TxidSnapshotOID:
		return appendSnapshot(b, d.Snapshot())
	case TSVectorOID:
		return append(b, d.TSVector().String()...)
	case TSQueryOID:
		return append(b, d.TSQuery().String()...)
	case Int2VectorOID, OIDVectorOID:
		return appendVector(b, d.Array())
	case RegclassOID, RegtypeOID, RegprocOID, RegprocedureOID, RegoperOID, RegoperatorOID, RegroleOID, RegnamespaceOID,
		RegcollationOID, RegconfigOID, RegdictionaryOID:
		return appendReg(b, ctx, t, d)
	}
	if t.Base != nil && t.Base.Output != nil {
		return t.Base.Output(b, ctx, d)
	}
	switch t.Family {
	case IntFamily:
		return appendEnum(b, t, d.I)
	case ArrayFamily:
		return appendArray(b, ctx, d.Array())
	case TupleFamily:
		return appendRow(b, ctx, d.Tuple())
	case RangeFamily:
		return appendRange(b, ctx, t.Subtype, d.Range())
	case MultirangeFamily:
		return appendMultirange(b, ctx, t, d.Ref.(*Multirange))
	case VoidFamily:
		return b
	}
	return append(b, d.S...)
}

// keepsText reports whether Datum.S holds the type's text form.
func (t *T) keepsText() bool {
	switch t.OID {
	case ByteaOID, XMLOID, UUIDOID, CharTypeOID, InetOID, CidrOID, MacaddrOID, Macaddr8OID, TSVectorOID, TSQueryOID,
		PgSnapshotOID, TxidSnapshotOID, PointOID, LsegOID, PathOID, BoxOID, PolygonOID, LineOID, CircleOID, TidOID:
		return false
	}
	if t.Base != nil {
		return t.Base.Output == nil
	}
	return t.Family == BytesFamily || t.Family == UnknownFamily
}

// Text returns the value's text form.
func (t *T) Text(ctx *Context, d Datum) string {
	if t.keepsText() {
		return d.S
	}
	var buffer [64]byte
	return string(AppendText(buffer[:0], ctx, t, d))
}

func invalidInput(t *T, text string) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type %s: \"%s\"", t.SQLName, text)
}

func outOfRange(t *T, text string) *pgerror.Error {
	return pgerror.Newf(pgerror.NumericValueOutOfRange, "value \"%s\" is out of range for type %s", text, t.SQLName)
}

func typeOutOfRange(t *T) *pgerror.Error {
	return pgerror.Newf(pgerror.NumericValueOutOfRange, "%s out of range", t.SQLName)
}

func cannotCast(from, to *T) *pgerror.Error {
	return pgerror.Newf(pgerror.CannotCoerce, "cannot cast type %s to %s", from.SQLName, to.SQLName)
}

// IsInputError reports whether an error of Parse or of a domain's constraint means that the text is not a valid value,
// as opposed to a canceled statement or a lack of memory, for example. It is false for nil.
func IsInputError(err error) bool {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok || e.Code == pgerror.InsufficientPrivilege {
		return false
	}
	return slices.Contains([]string{"22", "23", "3F", "42"}, e.Code[:2]) || e.Code == pgerror.ProgramLimitExceeded
}
