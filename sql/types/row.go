package types

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Tuple is a row value.
type Tuple struct {
	// Type is the row type with which the value was built: a named one, or a record type with Fields. It gives the
	// fields their names where the type of the expression is only record. It is nil if the fields have no names.
	Type *T
	// Types has the type of each element.
	Types []*T
	Elems []Datum
}

// RecordOf returns the anonymous record type with the given fields.
func RecordOf(fields []Field) *T {
	t := *Record
	t.Fields = fields
	return &t
}

// MaxParts bounds the attributes of a row type at all levels. Types share their parts, so that number can double with
// each level of nesting, and much code visits all of them.
const MaxParts = 20_000

// TooManyParts returns error 54001 for the type with the given name.
func TooManyParts(name string) error {
	return pgerror.Newf(pgerror.StatementTooComplex, "type %q has more than %d nested attributes", name, MaxParts)
}

// CheckParts returns TooManyParts if t exceeds MaxParts.
func (t *T) CheckParts() error {
	if t.partsLeft(MaxParts) < 0 {
		return TooManyParts(t.Name)
	}
	return nil
}

// partsLeft returns allowed minus the number of t's attributes at all levels. It stops counting once that is negative.
func (t *T) partsLeft(allowed int) int {
	if inner := cmp.Or(t.Elem, t.Subtype); inner != nil {
		return inner.partsLeft(allowed)
	}
	for i := 0; i < len(t.Fields) && allowed >= 0; i++ {
		allowed = t.Fields[i].Type.partsLeft(allowed - 1)
	}
	return allowed
}

// NewRow returns a row of the type t, which must have one field for each element. It takes ownership of the slice.
func NewRow(t *T, elements []Datum) Datum {
	row := &Tuple{Type: t, Types: make([]*T, len(t.Fields)), Elems: elements}
	for i, f := range t.Fields {
		row.Types[i] = f.Type
	}
	return TupleOf(row)
}

// FieldName returns the name of field i. Fields without names are called f1, f2 and so on, as in ROW(…).
func (r *Tuple) FieldName(i int) string {
	if r.Type != nil && i < len(r.Type.Fields) {
		return r.Type.Fields[i].Name
	}
	return "f" + strconv.Itoa(i+1)
}

// RowType returns the type of the value, which has one field for each element.
func (r *Tuple) RowType() *T {
	if r.Type != nil && len(r.Type.Fields) == len(r.Elems) {
		return r.Type
	}
	fields := make([]Field, len(r.Elems))
	for i := range fields {
		fields[i] = Field{Name: r.FieldName(i), Type: r.Types[i]}
	}
	return RecordOf(fields)
}

// IsNamedRow reports whether t is a composite type or the row type of a table or view, as opposed to the anonymous type
// record.
func (t *T) IsNamedRow() bool { return t.Family == TupleFamily && t.OID != RecordOID }

// FieldType returns the type of field i of a row of type t. For an anonymous record, it takes the type from the row.
func (t *T) FieldType(row *Tuple, i int) *T {
	if t.OID == RecordOID {
		return row.Types[i]
	}
	return t.Fields[i].Type
}

// HasFieldsOf reports whether two versions of a named row type have the same fields in the same order, apart from their
// names. It does not compare the fields of nested row types.
func (t *T) HasFieldsOf(u *T) bool {
	return t == u || slices.EqualFunc(t.Fields, u.Fields, Field.isVersionOf)
}

func (f Field) isVersionOf(g Field) bool { return f.ID == g.ID && f.Type.OID == g.Type.OID }

// Conform returns a row with the fields of t. It is the row itself unless that was built with another version of the
// same named type, from before ALTER TYPE or ALTER TABLE. Then the fields that have been dropped are left out, and new
// ones are NULL.
func (t *T) Conform(row *Tuple) *Tuple {
	old := row.Type
	if old == t || old == nil || old.OID != t.OID || !t.IsNamedRow() || t.HasFieldsOf(old) {
		return row
	}
	elements := make([]Datum, len(t.Fields))
	for i, f := range t.Fields {
		elements[i] = DNull
		if at := slices.IndexFunc(old.Fields, f.isVersionOf); at >= 0 {
			elements[i] = row.Elems[at]
		}
	}
	return NewRow(t, elements).Tuple()
}

// Unpack returns the fields of a row as values of the types in t.Fields, if t has any. The error is 42804 if they have
// other types. That can happen because all anonymous records have one type, whose Fields are only an expectation. Code
// that takes a row apart must use either Unpack or the row's own Types, or text could pass for a value of any type.
func (t *T) Unpack(row *Tuple) ([]Datum, error) {
	row = t.Conform(row)
	if row.Type == t || len(t.Fields) == 0 {
		return row.Elems, nil
	}
	mismatch := func(format string, arguments ...any) error {
		return pgerror.New(pgerror.DatatypeMismatch, "function return row and query-specified return row do not match").
			WithDetail(format, arguments...)
	}
	if n := len(row.Elems); n != len(t.Fields) {
		noun := "attributes"
		if n == 1 {
			noun = "attribute"
		}
		return nil, mismatch("Returned row contains %d %s, but query expects %d.", n, noun, len(t.Fields))
	}
	if t.OID != RecordOID {
		return row.Elems, nil
	}
	for i, f := range t.Fields {
		got, want := row.Types[i], f.Type.DeclaredOID()
		isLiteral := got.OID == UnknownOID && want == TextOID
		if got.DeclaredOID() == want || isLiteral {
			continue
		}
		if f.Type.Typmod >= 0 || f.Type.IsPseudo() || !PassesUnchanged(got, f.Type) {
			return nil, mismatch("Returned type %s at ordinal position %d, but query expects %s.",
				got.SignatureName(), i+1, f.Type.SignatureName())
		}
	}
	return row.Elems, nil
}

// ConformValue is like Conform for a value of any type. It also converts the rows inside arrays and other rows.
func (t *T) ConformValue(d Datum) Datum {
	switch {
	case d.Null:
	case t.IsNamedRow():
		elements := slices.Clone(t.Conform(d.Tuple()).Elems)
		for i, f := range t.Fields {
			elements[i] = f.Type.ConformValue(elements[i])
		}
		return NewRow(t, elements)
	case t.Elem != nil && t.Elem.IsNamedRow():
		array := *d.Array()
		array.Elem, array.Elems = t.Elem, slices.Clone(array.Elems)
		for i, e := range array.Elems {
			array.Elems[i] = t.Elem.ConformValue(e)
		}
		return ArrayOf(&array)
	}
	return d
}

// HasNamedRows reports whether t is a named row type or an array of one.
func (t *T) HasNamedRows() bool { return t.IsNamedRow() || (t.Elem != nil && t.Elem.IsNamedRow()) }
