package mysqltypes

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// integerBits has the widths of the integer types, and largeBytes the maximum sizes of the TEXT and BLOB types.
var (
	integerBits = map[string]int{"tinyint": 8, "smallint": 16, "mediumint": 24, "int": 32, "bigint": 64}
	largeBytes  = map[string]int{
		"tinytext": 1<<8 - 1, "text": 1<<16 - 1, "mediumtext": 1<<24 - 1, "longtext": math.MaxInt32,
		"tinyblob": 1<<8 - 1, "blob": 1<<16 - 1, "mediumblob": 1<<24 - 1, "longblob": math.MaxInt32,
	}
)

// The bounds of TIMESTAMP.
var (
	firstTimestamp = datetime.TimestampOf(time.Unix(1, 0))
	lastTimestamp  = datetime.TimestampOf(time.Unix(math.MaxInt32, 999_999_000))
)

// Storage returns the Cairn type in which the column is stored, without a collation.
func Storage(t *declaration.Type) *types.T {
	if bits, ok := integerBits[t.Name]; ok {
		if t.Unsigned {
			bits++
		}
		switch {
		case bits <= 16:
			return types.Int2
		case bits <= 32:
			return types.Int4
		case bits <= 64:
			return types.Int8
		}
		return Unsigned
	}
	switch t.Name {
	case "decimal":
		return DecimalOf(t.Length, t.Scale)
	case "float":
		return types.Float4
	case "double":
		return types.Float8
	case "bit":
		return types.Bit.WithTypmod(int32(t.Length))
	case "year":
		return types.Int2
	case "date":
		return types.Date
	case "datetime":
		return temporalOf(Datetime, t.Scale)
	case "timestamp":
		return types.TimestampTZ.WithTypmod(int32(t.Scale))
	case "time":
		return temporalOf(Time, t.Scale)
	case "json":
		return types.JSONB
	case "char", "varchar":
		return types.Varchar.WithTypmod(int32(max(t.Length, 1)) + 4)
	case "binary", "varbinary", "tinyblob", "blob", "mediumblob", "longblob":
		return types.Bytea
	}
	return types.Text
}

// TypeOf returns the type of a column in MySQL's dialect, or nil if MySQL has no equivalent.
func TypeOf(c *catalog.Column) *declaration.Type {
	if c.Dialect != nil && c.Dialect.Type.Name != "" {
		return &c.Dialect.Type
	}
	return closestType(c.Type)
}

// closestType returns the MySQL type for a column that was created in PostgreSQL's dialect, or nil.
func closestType(t *types.T) *declaration.Type {
	length, digits := int(t.Typmod-4), fractionDigits(t)
	if digits < 0 {
		digits = 6
	}
	switch {
	case t.OID == types.BooleanOID:
		return &declaration.Type{Name: "tinyint", Length: 1}
	case t.OID == types.NumericOID && length >= 0:
		return &declaration.Type{Name: "decimal", Length: length >> 16, Scale: length & 0xffff}
	case t.OID == types.VarcharOID && length > 0:
		return &declaration.Type{Name: "varchar", Length: length}
	case t.OID == types.BPCharOID && length > 0:
		return &declaration.Type{Name: "char", Length: length}
	case t.OID == types.BitOID && t.Typmod <= 64:
		return &declaration.Type{Name: "bit", Length: int(max(t.Typmod, 1))}
	case ClassOf(t) == Datetime:
		return &declaration.Type{Name: "datetime", Scale: digits}
	case ClassOf(t) == Time:
		return &declaration.Type{Name: "time", Scale: digits}
	}
	name := map[types.OID]string{
		types.Int2OID: "smallint", types.Int4OID: "int", types.Int8OID: "bigint", types.NumericOID: "decimal",
		types.Float4OID: "float", types.Float8OID: "double", types.DateOID: "date", types.ByteaOID: "longblob",
		types.JSONOID: "json", types.JSONBOID: "json",
	}[t.OID]
	if ClassOf(t) == String {
		name = "longtext"
	}
	if name == "" {
		return nil
	}
	return &declaration.Type{Name: name}
}

// Format formats a type as SHOW COLUMNS does.
func Format(t *declaration.Type) string {
	s := t.Name
	switch _, integer := integerBits[s]; {
	case len(t.Members) > 0:
		members := make([]string, len(t.Members))
		for i, m := range t.Members {
			members[i] = Quote(m)
		}
		s += "(" + strings.Join(members, ",") + ")"
	case integer && (s != "tinyint" || t.Length != 1):
	case t.Length > 0 && ClassOf(Storage(t)).IsNumber() && !integer:
		s += fmt.Sprintf("(%d,%d)", t.Length, t.Scale)
	case t.Length+t.Scale > 0:
		s += fmt.Sprintf("(%d)", t.Length+t.Scale)
	}
	if t.Unsigned {
		s += " unsigned"
	}
	return s
}

var quoting = strings.NewReplacer(`\`, `\\`, "'", "''", "\x00", `\0`, "\n", `\n`, "\r", `\r`)

// Quote returns s as a MySQL string literal.
func Quote(s string) string { return "'" + quoting.Replace(s) + "'" }

var unquoting = strings.NewReplacer(`\\`, `\`, "''", "'", `\0`, "\x00", `\n`, "\n", `\r`, "\r")

// Unquote undoes Quote.
func Unquote(s string) string { return unquoting.Replace(s[1 : len(s)-1]) }

// IsNarrower reports whether the MySQL type allows fewer values than the type in which it is stored, so that values
// need an additional check. For example, TINYINT is stored as int2.
func IsNarrower(t *declaration.Type) bool {
	switch t.Name {
	case "smallint", "int", "bigint", "decimal":
		return t.Unsigned
	case "float", "double":
		return t.Unsigned || t.Length > 0
	case "", "bit", "json", "varchar", "longtext", "longblob", "date", "datetime":
		return false
	}
	return true
}

// Adjusts reports whether Store changes some of the values of the storage type that it accepts. For example, it pads a
// BINARY and sorts the members of a SET. IsNarrower is true for such a type.
func Adjusts(t *declaration.Type) bool {
	isRounded := (t.Name == "float" || t.Name == "double") && t.Length > 0
	return isRounded || t.Name == "year" || t.Name == "char" || t.Name == "binary" || len(t.Members) > 0
}

// CanUseAssignmentCast reports whether an ordinary assignment cast from the type from to the storage type can be used
// in place of Store. That requires the cast to give the same result as Store for every value that the column accepts.
func CanUseAssignmentCast(t *declaration.Type, from, storage *types.T) bool {
	class, to := ClassOf(from), ClassOf(storage)
	switch {
	case from.OID == types.BooleanOID || storage.OID == types.BooleanOID:
		return from.OID == storage.OID
	case Adjusts(t):
		return false
	case to == Decimal && class == Double: // The cast keeps only 15 digits.
		return false
	case to.IsNumber():
		return class.IsNumber()
	}
	return class == to && to != Bits && from.OID != types.BPCharOID
}

// Zero returns the implicit default of a NOT NULL column (section 13.6). It returns NULL for dates, because a zero date
// is stored only if it is asked for.
func Zero(t *declaration.Type, storage *types.T) types.Datum {
	switch ClassOf(storage) {
	case Decimal:
		return types.Decimal(apd.New(0, int32(-t.Scale)))
	case Bits:
		return types.String(strings.Repeat("0", t.Length))
	case Time:
		return types.IntervalOf(datetime.Interval{})
	case JSON:
		return types.String("null")
	case Date, Datetime:
		return types.DNull
	}
	switch t.Name {
	case "enum":
		return types.String(t.Members[0])
	case "binary":
		return types.String(strings.Repeat("\x00", t.Length))
	}
	return types.Datum{}
}

// Store returns a function that converts a value of type from for storing in the column. A value that does not fit is
// replaced by the nearest one that does, with a warning, or causes an error; see types.Context.Warn.
func Store(t *declaration.Type, column string, from, storage *types.T) types.EvalFunc {
	s := &storing{Type: t, column: column, storage: storage}
	convert := evaluator([]*types.T{from}, storage, s.convert)
	return func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
		if values[0].Null {
			return types.DNull, nil
		}
		return convert(ctx, values)
	}
}

// StoreStrictly is like Store, but a value that does not fit is an error in every statement.
func StoreStrictly(t *declaration.Type, column string, from, storage *types.T) types.EvalFunc {
	store := Store(t, column, from, storage)
	isText := ClassOf(from) == String
	return func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
		switch s := values[0].S; {
		case isText && t.Name == "enum" && s == "": // INSERT IGNORE stores an invalid member as ''.
			return values[0], nil
		case isText && t.Name == "char" && len(s) <= t.Length && !strings.HasSuffix(s, " "):
			return values[0], nil
		}
		return store(&types.Context{Location: ctx.Location, StatementTime: ctx.StatementTime}, values)
	}
}

// Check returns a function that validates a value that is about to be stored. It returns true, or the error that Store
// would raise. A value that Store would change, as a trigger can supply it, is an error too.
func Check(t *declaration.Type, column string, storage *types.T) types.EvalFunc {
	store := StoreStrictly(t, column, storage, storage)
	isExact := Adjusts(t) && ClassOf(storage) != Double
	return func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
		stored, err := store(ctx, values)
		given := values[0]
		isAdjusted := !given.Null && (stored.S != given.S || stored.I != given.I)
		if err == nil && isExact && isAdjusted {
			err = Error(1265, pgerror.InvalidTextRepresentation, "Data truncated for column '%s'", column).
				WithHint("The type %s needs the value %q.", Format(t), storage.Text(ctx, stored))
		}
		return types.Bool(true), err
	}
}

// storing converts values for one column.
type storing struct {
	*declaration.Type
	column  string
	storage *types.T
}

func (s *storing) outOfRange(c *call) {
	c.warn(Error(1264, pgerror.NumericValueOutOfRange, "Out of range value for column '%s'", s.column))
}

func (s *storing) truncated(c *call) {
	c.warn(Error(1265, pgerror.InvalidTextRepresentation, "Data truncated for column '%s'", s.column))
}

func (s *storing) tooLong(c *call) {
	c.warn(Error(1406, pgerror.StringDataRightTruncation, "Data too long for column '%s'", s.column))
}

func (s *storing) convert(c *call) types.Datum {
	class := ClassOf(s.storage)
	if from := c.types[0].Dialect; from.HasMembers() && (class.IsNumber() || class == Bits) {
		number, _ := numberOf(from, c, c.types[0], c.text(0))
		c.values, c.types = []types.Datum{types.Int(int64(number))}, []*types.T{types.Int8}
	}
	switch {
	case s.Name == "year":
		return s.year(c)
	case len(s.Members) > 0:
		return s.members(c)
	case class == Integer || s.Name == "bigint":
		return s.integer(c)
	case class == Decimal:
		return types.Decimal(s.decimal(c))
	case class == Double:
		return s.double(c)
	case class == Bits:
		return s.bits(c)
	case class.IsTemporal():
		return s.temporal(c)
	case class == JSON:
		return asJSON(c)
	}
	return s.string(c)
}

// number converts the value being stored to a decimal. A string is converted by its numeric prefix, including any
// fraction and exponent, with a warning if it has no such prefix or has trailing text.
func (s *storing) number(c *call) *apd.Decimal {
	switch class := c.class(0); {
	case class == Double:
		return s.digits(c, -1)
	case class != String && class != Binary:
		return c.decimal(0)
	}
	number, whole := numberPrefix(c.text(0), false)
	if number == "" {
		c.warn(
			Error(1366, pgerror.InvalidTextRepresentation, "Incorrect %s value: '%s' for column '%s'", s.Name,
				clipped(c.text(0)), s.column),
		)
	} else if !whole {
		s.truncated(c)
	}
	return parseDecimal(number)
}

// digits converts the double being stored to a decimal. It rounds half to even to a scale, or returns the shortest
// digits that identify the double if scale is -1.
func (s *storing) digits(c *call, scale int) *apd.Decimal {
	d, _, err := apd.NewFromString(strconv.FormatFloat(c.values[0].Float(), 'f', scale, 64))
	if err != nil || d.Form != apd.Finite {
		s.outOfRange(c)
		return new(apd.Decimal)
	}
	d.Negative = d.Sign() < 0
	return d
}

// whole rounds the value being stored to an integer of any size.
func (s *storing) whole(c *call) *apd.Decimal {
	if c.class(0) == Double {
		return s.digits(c, 0)
	}
	return decimal.Round(s.number(c), 0)
}

// truncateDouble removes the fraction of the value being stored if it is a double, as YEAR and BIT do.
func truncateDouble(c *call) {
	if c.class(0) == Double {
		c.values = []types.Datum{types.Float(math.Trunc(c.values[0].Float()))}
	}
}

func (s *storing) year(c *call) types.Datum {
	truncateDouble(c)
	year, ok := c.year(0)
	if !ok {
		s.outOfRange(c)
		year = 0
	}
	return types.Int(year)
}

// storedInteger and the following functions convert the value of a default or a generated column as Store does. Stored
// SQL can call only functions that have a name.
func storedInteger(c *call) types.Datum {
	return types.Decimal((&storing{Type: &declaration.Type{Name: "integer"}, column: "integer"}).whole(c))
}

func storedYear(c *call) types.Datum { return (&storing{column: "year"}).year(c) }

func storedString(c *call) types.Datum { return c.string(withoutYear(c).text(0)) }

func storedBits(c *call) types.Datum {
	truncateDouble(c)
	return types.Int(int64(c.castInteger(0)))
}

func (s *storing) integer(c *call) types.Datum {
	bits := integerBits[s.Name]
	low, high := int64(-1)<<(bits-1), uint64(1)<<(bits-1)-1
	if s.Unsigned {
		low, high = 0, high<<1|1
	}
	if s.storage.OID == types.BooleanOID {
		return types.Bool(!s.number(c).IsZero())
	}
	if c.class(0) == Integer && s.storage.Family == types.IntFamily {
		if n := c.values[0].I; n >= low && (n < 0 || uint64(n) <= high) {
			return types.Int(n)
		}
	}
	d := s.whole(c)
	if least, most := types.NumericFromInt(low), unsigned(high).Decimal(); d.Cmp(least) < 0 {
		s.outOfRange(c)
		d = least
	} else if d.Cmp(most) > 0 {
		s.outOfRange(c)
		d = most
	}
	if s.storage.Family == types.DecimalFamily {
		return types.Decimal(d)
	}
	n, _ := d.Int64()
	return types.Int(n)
}

func (s *storing) decimal(c *call) *apd.Decimal {
	d, fits := s.number(c), true
	if s.Length > 0 {
		d, fits = fitDecimal(d, s.Length, s.Scale)
	}
	if s.Unsigned && d.Sign() < 0 {
		d, fits = apd.New(0, d.Exponent), false
	}
	if !fits {
		s.outOfRange(c)
	}
	return d
}

func (s *storing) double(c *call) types.Datum {
	var f float64
	if _, whole := numberPrefix(c.text(0), false); s.Length == 0 && whole {
		f = c.double(0)
	} else {
		f, _ = s.decimal(c).Float64()
	}
	low, high := -math.MaxFloat64, math.MaxFloat64
	if s.Name == "float" {
		low, high = -math.MaxFloat32, math.MaxFloat32
	}
	if s.Unsigned {
		low = 0
	}
	if f < low || f > high {
		s.outOfRange(c)
	}
	f = max(min(f, high), low)
	if s.Name == "float" {
		f = float64(float32(f))
	}
	return types.Float(f)
}

func (s *storing) bits(c *call) types.Datum {
	digits := ""
	if class := c.class(0); class == String || class == Binary {
		for _, b := range []byte(c.text(0)) {
			digits += fmt.Sprintf("%08b", b)
		}
	} else {
		digits = strconv.FormatUint(uint64(storedBits(c).I), 2)
	}
	digits = strings.TrimLeft(digits, "0")
	if len(digits) > s.Length {
		s.tooLong(c)
		digits = strings.Repeat("1", s.Length)
	}
	return types.String(strings.Repeat("0", s.Length-len(digits)) + digits)
}

func (s *storing) temporal(c *call) types.Datum {
	unit := time.Second / time.Duration(math.Pow10(s.Scale))
	if ClassOf(s.storage) == Time {
		d := c.duration(0).Round(unit)
		c.null = false
		if s.storage.OID == types.TimeOID {
			if d < 0 || d > day {
				s.outOfRange(c)
			}
			return types.Int(max(min(d, day), 0).Microseconds())
		}
		return c.durationDatum(d)
	}
	if c.isZeroDate(0) && (c.ctx.ZeroDates || c.class(0).IsTemporal()) {
		return zeroDate
	}
	// An invalid date is always an error, and does not become the zero date.
	strict := call{
		ctx: &types.Context{Location: c.location(), StatementTime: c.ctx.StatementTime}, values: c.values,
		types: c.types,
	}
	m := strict.datetime(0)
	d := datetimeDatum(m.Round(unit))
	switch s.storage.OID {
	case types.DateOID:
		d = dateDatum(m)
	case types.TimestampTZOID:
		d.I = datetime.ToUTC(c.location(), d.I)
	}
	if strict.null || (s.Name == "timestamp" && (d.I < firstTimestamp || d.I > lastTimestamp)) {
		return c.fail(
			Error(1292, pgerror.InvalidDatetimeFormat, "Incorrect %s value: '%s' for column '%s'", s.Name,
				clipped(c.types[0].Text(c.ctx, c.values[0])), s.column),
		)
	}
	return d
}

// withoutYear makes the value being stored a plain number if it is a YEAR, so that 0000 is stored in a string as '0'.
func withoutYear(c *call) *call {
	if c.types[0].Dialect.IsYear() {
		c.types = []*types.T{types.Int8}
	}
	return c
}

func (s *storing) string(c *call) types.Datum {
	text := withoutYear(c).text(0)
	binary := ClassOf(s.storage) == Binary
	if !binary && (!utf8.ValidString(text) || strings.IndexByte(text, 0) >= 0) {
		return c.fail(
			Error(1366, pgerror.CharacterNotInRepertoire, "Incorrect string value: '%s' for column '%s'",
				clipped(text), s.column),
		)
	}
	if s.Name == "char" {
		text = strings.TrimRight(text, " ")
	}
	kept := text
	if most, large := largeBytes[s.Name]; !large {
		kept = characters{bytes: binary}.first(text, int64(s.Length))
	} else if len(text) > most {
		kept = text[:most]
		if !binary {
			kept = strings.ToValidUTF8(kept, "")
		}
	}
	if lost := text[len(kept):]; lost != "" && (binary || strings.Trim(lost, " ") != "") {
		s.tooLong(c)
	}
	if s.Name == "binary" {
		kept += strings.Repeat("\x00", s.Length-len(kept))
	}
	return types.String(kept)
}

// members converts the value being stored to an ENUM or SET value. The input may give members by name or as a number,
// which is a one-based index for ENUM and a bit mask for SET.
func (s *storing) members(c *call) types.Datum {
	number, known := uint64(0), false
	if !c.class(0).IsNumber() {
		number, known = numberOf(s.Type, c, s.storage, c.text(0))
	}
	if digits, whole := numberPrefix(c.text(0), true); !known && whole {
		number, _ = strconv.ParseUint(digits, 10, 64)
		known = (s.Name == "set" && number>>len(s.Members) == 0) ||
			(s.Name == "enum" && number >= 1 && number <= uint64(len(s.Members)))
	}
	if !known {
		s.truncated(c)
	}
	var chosen []string
	for i, m := range s.Members {
		if (s.Name == "enum" && number == uint64(i+1)) || (s.Name == "set" && number>>i&1 != 0) {
			chosen = append(chosen, m)
		}
	}
	return types.String(strings.Join(chosen, ","))
}

// numberOf returns the one-based index of an ENUM member, or the bit mask of a SET value. known is false if a name is
// not a member.
func numberOf(t *declaration.Type, c *call, storage *types.T, names string) (number uint64, known bool) {
	place := func(name string) int {
		if i := slices.Index(t.Members, name); i >= 0 {
			return i
		}
		sought := types.String(strings.TrimRight(name, " "))
		return slices.IndexFunc(t.Members, func(m string) bool {
			order, _ := c.ctx.Compare(storage, types.String(m), sought) // stops records its only error.
			return c.stops() || order == 0
		})
	}
	if t.Name == "enum" {
		number = uint64(place(names) + 1)
		return number, number > 0
	}
	known = true
	for name := range strings.SplitSeq(names, ",") {
		if c.stops() {
			break
		}
		if i := place(name); i >= 0 {
			number |= 1 << i
		} else {
			known = known && names == ""
		}
	}
	return number, known
}

// MemberNumber is the name of the function memberNumber.
const MemberNumber = Prefix + "member_number"

// memberNumber returns the numeric value of an ENUM or SET, which is also its sort order. The arguments are the value,
// the type's name and its members.
func memberNumber(c *call) types.Datum {
	if c.class(0) != String && c.class(0) != Binary {
		return c.fail(
			pgerror.Newf(pgerror.DatatypeMismatch, "a value of type %s is not an ENUM or SET", c.types[0].SQLName))
	}
	t := &declaration.Type{Name: c.text(1)}
	for _, member := range c.values[2:] {
		t.Members = append(t.Members, member.S)
	}
	number, _ := numberOf(t, c, c.types[0], c.text(0))
	return types.Int(int64(number))
}

// TextOf converts a value to a string by MySQL's rules.
func TextOf(ctx *types.Context, t *types.T, d types.Datum) string {
	c := call{ctx: ctx, values: []types.Datum{d}, types: []*types.T{t}}
	return c.text(0)
}
