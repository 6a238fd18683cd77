package types

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// FromName resolves a built-in type from its qualified name, modifiers and number of [] suffixes. It returns 42704 if
// there is no such type, 0A000 for a PostgreSQL type that Cairn lacks, and 22023 for invalid modifiers. It does not
// know the serial pseudo-types, and finds the type of an extension only with the qualifier StoredMemberTypes.
func FromName(names []string, modifiers []string, arrayDepth int) (*T, error) {
	full := strings.Join(names, ".")
	name := names[len(names)-1]
	t, ok := typesByName[name]
	if len(names) == 2 && names[0] == StoredMemberTypes {
		t, ok = memberTypes[name]
	} else if len(names) > 2 || (len(names) == 2 && names[0] != "pg_catalog") {
		ok = false
	}
	if !ok {
		if len(names) == 1 || names[0] == "pg_catalog" {
			for _, f := range typeEntries {
				if f.name == name {
					return nil, pgerror.Unsupported("type " + name)
				}
			}
		}
		return nil, pgerror.Newf(pgerror.UndefinedObject, "type \"%s\" does not exist", full)
	}
	if len(modifiers) > 0 {
		typmod, err := typmodIn(t, modifiers)
		if err != nil {
			return nil, err
		}
		t = t.WithTypmod(typmod)
	}
	if arrayDepth > 0 {
		array := ArrayTypeOf(t)
		if array == nil {
			return nil, pgerror.Newf(pgerror.UndefinedObject, "type \"%s[]\" does not exist", full)
		}
		t = array
	}
	return t, nil
}

// typmodIn is the type's typmodin function.
func typmodIn(t *T, words []string) (int32, error) {
	if t.Family == ArrayFamily && t.Elem != nil {
		t = t.Elem
	}
	if t.Base != nil && t.Base.Modifier != nil {
		return t.Base.Modifier.Input(t, words)
	}
	numbers, err := ModifierNumbers(words)
	if err != nil {
		return 0, err
	}
	return typmodOfNumbers(t, numbers)
}

// ModifierNumbers parses the modifiers of a type as integers. The error is 22P02 or 22003.
func ModifierNumbers(words []string) ([]int32, error) {
	numbers := make([]int32, len(words))
	for i, word := range words {
		n, err := parseInteger(Int4, word)
		if err != nil {
			return nil, err
		}
		numbers[i] = int32(n.I)
	}
	return numbers, nil
}

func typmodOfNumbers(t *T, m []int32) (int32, error) {
	bad := func(format string, args ...any) (int32, error) {
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, format, args...)
	}
	switch t.OID {
	case VarcharOID, BPCharOID:
		name := "varchar"
		if t.OID == BPCharOID {
			name = "char"
		}
		switch {
		case len(m) != 1:
			return bad("invalid type modifier")
		case m[0] < 1:
			return bad("length for type %s must be at least 1", name)
		case m[0] > 10485760:
			return bad("length for type %s cannot exceed 10485760", name)
		}
		return m[0] + 4, nil
	case BitOID, VarbitOID:
		switch {
		case len(m) != 1:
			return bad("invalid type modifier")
		case m[0] < 1:
			return bad("length for type %s must be at least 1", t.Name)
		case m[0] > maxBits:
			return bad("length for type %s cannot exceed %d", t.Name, maxBits)
		}
		return m[0], nil
	case NumericOID:
		if len(m) > 2 {
			return bad("invalid NUMERIC type modifier")
		}
		if m[0] < 1 || m[0] > decimal.MaxPrecision {
			return bad("NUMERIC precision %d must be between 1 and %d", m[0], decimal.MaxPrecision)
		}
		scale := int32(0)
		if len(m) == 2 {
			scale = m[1]
			if scale < -1000 || scale > 1000 {
				return bad("NUMERIC scale %d must be between -1000 and 1000", scale)
			}
		}
		return m[0]<<16 | scale&0x7ff + 4, nil
	case TimeOID, TimeTZOID, TimestampOID, TimestampTZOID:
		if len(m) != 1 {
			return bad("invalid type modifier")
		}
		return precisionIn(t, m[0])
	case IntervalOID:
		fields, precision := m[0], int32(datetime.IntervalFullPrecision)
		if len(m) > 1 && m[1] != datetime.IntervalFullPrecision {
			if m[1] < 0 {
				return bad("INTERVAL(%d) precision must not be negative", m[1])
			}
			precision = min(m[1], 6)
		}
		if len(m) == 1 && fields == datetime.IntervalFullRange {
			return -1, nil
		}
		return fields&datetime.IntervalFullRange<<16 | precision, nil
	}
	return 0, pgerror.Newf(pgerror.Syntax, "type modifier is not allowed for type \"%s\"", t.Name)
}

func precisionIn(t *T, precision int32) (int32, error) {
	if precision < 0 {
		first, rest, zone := strings.Cut(strings.ToUpper(t.SQLName), " ")
		suffix := ""
		if zone && strings.HasPrefix(rest, "WITH ") {
			suffix = " WITH TIME ZONE"
		}
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "%s(%d)%s precision must not be negative", first,
			precision, suffix)
	}
	return min(precision, 6), nil
}

// typmodText is the type's typmodout function.
func typmodText(t *T) string {
	typmod := t.Typmod
	switch t.OID {
	case VarcharOID, BPCharOID:
		return "(" + strconv.Itoa(int(typmod)-4) + ")"
	case NumericOID:
		precision, scale := numericModifiers(typmod)
		return "(" + strconv.FormatInt(precision, 10) + "," + strconv.FormatInt(scale, 10) + ")"
	case TimeOID, TimeTZOID, TimestampOID, TimestampTZOID, BitOID, VarbitOID:
		return "(" + strconv.Itoa(int(typmod)) + ")"
	case IntervalOID:
		return datetime.FieldsText(typmod)
	}
	if t.Base != nil && t.Base.Modifier != nil {
		return t.Base.Modifier.Output(typmod)
	}
	return ""
}

// typmodCoercion returns the function that coerces a value to t's modifier, or nil if none is needed. Explicit casts
// truncate strings silently.
func typmodCoercion(t *T, explicit bool) func(*Context, Datum) (Datum, error) {
	if t.Base != nil && t.Base.Modifier != nil {
		return func(_ *Context, d Datum) (Datum, error) { return t.Base.Modifier.Coerce(t, d) }
	}
	switch t.OID {
	case VarcharOID:
		return lengthCoercion(t.Typmod, false, explicit)
	case BPCharOID:
		return lengthCoercion(t.Typmod, true, explicit)
	case BitOID:
		return bitCoercion(int(t.Typmod), explicit)
	case VarbitOID:
		return varbitCoercion(int(t.Typmod), explicit)
	case NumericOID:
		return numericCoercion(t.Typmod)
	case TimeOID:
		return func(_ *Context, d Datum) (Datum, error) { return Int(datetime.RoundMicros(d.I, t.Typmod)), nil }
	case TimeTZOID:
		return func(_ *Context, d Datum) (Datum, error) {
			micros, zone := datetime.UnpackTimeTZ(d.I)
			return TimeTZOf(datetime.RoundMicros(micros, t.Typmod), zone), nil
		}
	case TimestampOID, TimestampTZOID:
		return func(_ *Context, d Datum) (Datum, error) {
			if datetime.IsInfinite(d.I) {
				return d, nil
			}
			return Int(datetime.RoundMicros(d.I, t.Typmod)), nil
		}
	case IntervalOID:
		return func(_ *Context, d Datum) (Datum, error) {
			v, err := datetime.AdjustInterval(d.Interval(), t.Typmod)
			return IntervalOf(v), err
		}
	}
	if t.Family == ArrayFamily && t.Elem != nil && t.Elem.Typmod >= 0 {
		if coerce := typmodCoercion(t.Elem, explicit); coerce != nil {
			return func(ctx *Context, d Datum) (Datum, error) { return coerceElements(ctx, t, d.Array(), coerce) }
		}
	}
	return nil
}

func coerceElements(ctx *Context, t *T, a *Array, coerce func(*Context, Datum) (Datum, error)) (Datum, error) {
	r := &Array{Elem: t.Elem, Dims: a.Dims, Bounds: a.Bounds, Elems: make([]Datum, len(a.Elems))}
	coerced := int64(0)
	for i, e := range a.Elems {
		if e.Null {
			r.Elems[i] = e
			continue
		}
		var err error
		if r.Elems[i], err = coerce(ctx, e); err != nil {
			return DNull, err
		}
		coerced += r.Elems[i].Size()
		if err := ctx.step(coerced); err != nil {
			return DNull, err
		}
	}
	return ArrayOf(r), nil
}

// sqlTypeNames maps the SQL spellings of types to their internal names, for ParseTypeName.
var sqlTypeNames = map[string]string{
	"boolean": "bool", "smallint": "int2", "integer": "int4", "int": "int4", "bigint": "int8", "real": "float4",
	"double precision": "float8", "float": "float8", "decimal": "numeric", "dec": "numeric",
	"character varying": "varchar", "char varying": "varchar", "character": "bpchar", "char": "bpchar",
	"time without time zone": "time", "time with time zone": "timetz", "timestamp without time zone": "timestamp",
	"timestamp with time zone": "timestamptz", "bit": "bit", "bit varying": "varbit",
}

// IsTypeKeyword reports whether the grammar takes an unquoted name, which may have modifiers and brackets, for a
// built-in type. The search path has no effect on such a name.
func IsTypeKeyword(name string) bool {
	name, _, _ = strings.Cut(strings.ToLower(name), "(")
	switch name = strings.Trim(name, " \t\r\n\f\v[]"); name {
	case "interval", "json", "numeric", "time", "timestamp", "varchar":
		return true
	}
	return sqlTypeNames[name] != "" || strings.HasPrefix(name, "interval ")
}

// ParseTypeName parses a built-in type name with modifiers and array brackets, such as "numeric(10,2)[]", as the input
// function of regtype does. It returns 42704 if there is no such type.
func ParseTypeName(text string) (*T, error) {
	s := ascii.TrimSpace(text)
	depth := 0
	for strings.HasSuffix(s, "]") {
		open := strings.LastIndexByte(s, '[')
		if open < 0 {
			break
		}
		s = ascii.TrimSpace(s[:open])
		depth++
	}
	var modifiers []string
	if open := strings.IndexByte(s, '('); open >= 0 {
		end := strings.IndexByte(s, ')')
		if end < open {
			return nil, syntaxInType(text)
		}
		for part := range strings.SplitSeq(s[open+1:end], ",") {
			if ascii.TrimSpace(part) == "" {
				return nil, syntaxInType(text)
			}
			modifiers = append(modifiers, ascii.TrimSpace(part))
		}
		s = ascii.TrimSpace(s[:open] + s[end+1:])
	}
	names, quoted, err := splitQualifiedName(s)
	if err != nil {
		return nil, err
	}
	if len(names) == 1 && !quoted {
		words := strings.Join(strings.Fields(names[0]), " ")
		for mask, fields := range datetime.IntervalFields {
			if words == "interval"+fields && (modifiers == nil || mask&datetime.IntervalSecond != 0) {
				return FromName([]string{"interval"}, append([]string{strconv.Itoa(int(mask))}, modifiers...), depth)
			}
		}
		if internal, ok := sqlTypeNames[words]; ok {
			if (internal == "bpchar" || internal == "bit") && modifiers == nil {
				modifiers = []string{"1"}
			}
			return FromName([]string{internal}, modifiers, depth)
		}
	}
	if t, ok := typesByName[names[len(names)-1]]; ok && t.OID == IntervalOID && len(modifiers) == 1 {
		modifiers = []string{strconv.Itoa(datetime.IntervalFullRange), modifiers[0]}
	}
	return FromName(names, modifiers, depth)
}

func syntaxInType(text string) error {
	return pgerror.Newf(pgerror.Syntax, "invalid type name \"%s\"", text)
}

// SchemaOfName returns the schema in a name as the reg* types read it, or "" if it has none or is malformed.
func SchemaOfName(text string) string {
	if names, _, err := splitQualifiedName(text); err == nil && len(names) > 1 {
		return names[len(names)-2]
	}
	return ""
}

// splitQualifiedName splits a name at its dots, like PostgreSQL's stringToQualifiedNameList. Unquoted parts are folded
// to lower case.
func splitQualifiedName(text string) (names []string, quoted bool, err error) {
	invalid := pgerror.New(pgerror.InvalidName, "invalid name syntax")
	s := ascii.TrimSpace(text)
	if s == "" {
		return nil, false, invalid
	}
	for {
		if s != "" && s[0] == '"' {
			quoted = true
			var b strings.Builder
			s = s[1:]
			for {
				i := strings.IndexByte(s, '"')
				if i < 0 {
					return nil, false, invalid
				}
				b.WriteString(s[:i])
				s = s[i+1:]
				if !strings.HasPrefix(s, `"`) {
					break
				}
				b.WriteByte('"')
				s = s[1:]
			}
			names = append(names, TruncateName(b.String()))
		} else {
			i := strings.IndexByte(s, '.')
			if i < 0 {
				i = len(s)
			}
			if ascii.TrimSpace(s[:i]) == "" {
				return nil, false, invalid
			}
			names = append(names, TruncateName(strings.ToLower(ascii.TrimSpace(s[:i]))))
			s = s[i:]
		}
		s = ascii.TrimSpace(s)
		if s == "" {
			return names, quoted, nil
		}
		// No valid name has more than three parts. The limit is higher so that a name with a few parts too many gets a
		// more specific error from the caller.
		const maxNames = 100
		if s[0] != '.' || len(names) == maxNames {
			return nil, false, invalid
		}
		s = ascii.TrimSpace(s[1:])
	}
}
