package types

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/cairndb/cairn/sql/pgerror"
)

// BaseType describes a type of an extension, as CREATE TYPE describes a base type in PostgreSQL. Only OID and Name are
// required. A datum then holds the text of the value in Datum.S, and values are compared by their bytes.
type BaseType struct {
	// OID is that of the type. Its array type has the next one.
	OID  OID
	Name string
	// Integer is set if a datum is held in Datum.I instead.
	Integer bool
	// CaseInsensitive makes it a collatable string type whose values are compared in lower case.
	CaseInsensitive bool
	// Inline is set if the values are never stored out of line.
	Inline bool

	// Input reads the text form. If its result depends on a setting, InputSetting names that.
	Input        func(ctx *Context, t *T, text string) (Datum, error)
	InputSetting string
	// Output appends the text form. It is nil if that is Datum.S.
	Output func(b []byte, ctx *Context, d Datum) []byte
	// Delimiter separates the elements in the text form of an array. Zero means a comma.
	Delimiter byte
	// Binary is the binary form. Receive reads it, if it is BinaryDatum or BinaryTextList.
	Binary  BinaryForm
	Receive func(ctx *Context, t *T, b string) (Datum, error)
	// Modifier is nil if the type has no modifiers.
	Modifier *Modifier

	// Unordered is set if the values cannot be compared, even for equality.
	Unordered bool
	// SortKey is T.SortKey. Order is an alternative for it that does not make keys longer.
	SortKey func(value string) string
	Order   *Order
	// LessOperator and GreaterOperator name the operators that have that order, unless they are < and >.
	LessOperator, GreaterOperator string
	// Hash says how the hash function of the type in PostgreSQL relates to that of sql/types/pghash.
	Hash HashKind

	// JSON returns the result of to_json. If it is nil, that is the text form as a JSON string.
	JSON func(d Datum) string
	// AssignKey is set if a value can be subscripted with a text. Reading x[key] calls the operator ->. AssignKey gets
	// x, the key and a new text, any of which may be NULL, and returns the changed x.
	AssignKey EvalFunc

	// ArgumentCost is the cost of a value for most functions, and InputCost and ReceiveCost are those of reading its
	// text and its binary form. A zero Cost stands for a few copies of the value.
	ArgumentCost, InputCost, ReceiveCost Cost
}

// BinaryForm is the form that the values of a BaseType have in the binary protocol.
type BinaryForm uint8

// The binary forms.
const (
	NoBinary            BinaryForm = iota
	BinaryText                     // the text form
	BinaryVersionedText            // the byte 1, followed by the text form
	BinaryDatum                    // Datum.S, which contains no text
	BinaryTextList                 // Datum.S, which is a 32-bit number, followed by texts with 32-bit lengths
)

// HashKind says whether a BaseType can be hashed as in PostgreSQL, which hash partitions require.
type HashKind uint8

// The kinds of hash functions.
const (
	NoHash          HashKind = iota // PostgreSQL has none.
	StandardHash                    // PostgreSQL hashes the type like a text or a bigint.
	UnsupportedHash                 // PostgreSQL has one that Cairn cannot reproduce.
)

// Modifier implements the modifiers of a BaseType, such as the 3 of vector(3).
type Modifier struct {
	// Input returns the T.Typmod for the words in the parentheses, and Output prints it with the parentheses.
	Input  func(t *T, words []string) (int32, error)
	Output func(typmod int32) string
	// Coerce fits a value to t.Typmod, or fails.
	Coerce func(t *T, d Datum) (Datum, error)
}

// Order is the order of a BaseType whose values are equal only if their bytes are, but do not sort by their bytes.
type Order struct {
	Compare func(a, b string) int
	// Key maps a value to bytes that have the order, and FromKey is its inverse. See T.OrderedKeys.
	Key, FromKey func(string) string
}

// NewBaseType returns a type for Extension.Types.
func NewBaseType(b BaseType) *T {
	t := &T{
		OID: b.OID, ArrayOID: b.OID + 1, Name: b.Name, SQLName: b.Name, Family: BytesFamily, Typmod: -1, Size: -1,
		Category: 'U', SortKey: b.SortKey, Base: &b,
	}
	b.LessOperator, b.GreaterOperator = cmp.Or(b.LessOperator, "<"), cmp.Or(b.GreaterOperator, ">")
	if b.Integer {
		t.Family, t.Size = IntFamily, 8
	}
	if b.CaseInsensitive {
		t.Category, t.SortKey = 'S', lowerCase
	}
	return t
}

func lowerCase(s string) string { return strings.Map(unicode.ToLower, s) }

// IsCaseInsensitive reports whether t is a string type that compares its values in lower case.
func (t *T) IsCaseInsensitive() bool { return t.Base != nil && t.Base.CaseInsensitive }

// HasKeySubscripts reports whether t has BaseType.AssignKey.
func (t *T) HasKeySubscripts() bool { return t.Base != nil && t.Base.AssignKey != nil }

// Order returns BaseType.Order, or nil.
func (t *T) Order() *Order {
	if t.Base == nil {
		return nil
	}
	return t.Base.Order
}

// NeedsOrderedKeys reports whether t or one of its parts has an Order. t may be nil.
func (t *T) NeedsOrderedKeys() bool {
	if t == nil {
		return false
	}
	return t.Order() != nil || t.Elem.NeedsOrderedKeys() || t.Subtype.NeedsOrderedKeys() ||
		slices.ContainsFunc(t.Fields, func(f Field) bool { return f.Type.NeedsOrderedKeys() })
}

// WithOrderedKeys returns t with OrderedKeys set in each part that needs them.
func (t *T) WithOrderedKeys() *T {
	if !t.NeedsOrderedKeys() {
		return t
	}
	u := *t
	u.OrderedKeys, u.Elem, u.Subtype = true, t.Elem.WithOrderedKeys(), t.Subtype.WithOrderedKeys()
	u.Fields = slices.Clone(t.Fields)
	for i, f := range t.Fields {
		u.Fields[i].Type = f.Type.WithOrderedKeys()
	}
	return &u
}

// Canonical returns the datum of a type that holds the canonical text of a parsed value.
func Canonical[V interface{ String() string }](parsed V, err error) (Datum, error) {
	if err != nil {
		return DNull, err
	}
	return String(parsed.String()), nil
}

func (b *BaseType) parse(ctx *Context, t *T, text string) (Datum, error) {
	if b.Input == nil {
		return String(text), nil
	}
	return b.Input(ctx, t, text)
}

func (b *BaseType) appendBinary(out []byte, t *T, d Datum) ([]byte, error) {
	switch b.Binary {
	case NoBinary:
		return nil, noBinary(t, "output")
	case BinaryVersionedText:
		return AppendText(append(out, 1), nil, t, d), nil
	case BinaryText:
		return AppendText(out, nil, t, d), nil
	}
	return append(out, d.S...), nil
}

func (b *BaseType) parseBinary(ctx *Context, t *T, in []byte) (Datum, error) {
	switch b.Binary {
	case NoBinary:
		return DNull, noBinary(t, "input")
	case BinaryDatum, BinaryTextList:
		return b.Receive(ctx, t, string(in))
	case BinaryVersionedText:
		if len(in) == 0 {
			return DNull, wrongLength(t)
		}
		if in[0] != 1 {
			return DNull, pgerror.Newf(pgerror.InvalidBinaryRepresentation, "unsupported %s version number %d", t.Name,
				in[0])
		}
		in = in[1:]
	}
	if err := validText(in); err != nil {
		return DNull, err
	}
	return b.parse(ctx, t, string(in))
}
