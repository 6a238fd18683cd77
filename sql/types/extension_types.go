package types

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/extension/cube"
	"github.com/cairndb/cairn/sql/types/extension/hstore"
	"github.com/cairndb/cairn/sql/types/extension/intarray"
	"github.com/cairndb/cairn/sql/types/extension/ltree"
)

// The OIDs of the types of hstore, ltree, intarray and cube.
const (
	HstoreOID    OID = 14200
	LtreeOID     OID = 14400
	LqueryOID    OID = 14402
	LtxtqueryOID OID = 14404
	QueryIntOID  OID = 15000
	CubeOID      OID = 15200
)

// The types of hstore, ltree, intarray and cube. The packages in sql/types/extension describe their datums.
var (
	Hstore    = keyedType(HstoreOID, hstore.SortKey)
	Ltree     = builtin(LtreeOID, BytesFamily)
	Lquery    = builtin(LqueryOID, BytesFamily)
	Ltxtquery = builtin(LtxtqueryOID, BytesFamily)
	QueryInt  = builtin(QueryIntOID, BytesFamily)
	Cube      = keyedType(CubeOID, cube.SortKey)
)

// HasLtree reports whether t is ltree or is built from it. t may be nil.
func (t *T) HasLtree() bool {
	return t != nil && (t.OID == LtreeOID || t.Elem.HasLtree() || t.Subtype.HasLtree() ||
		slices.ContainsFunc(t.Fields, func(f Field) bool { return f.Type.HasLtree() }))
}

// WithLabelKeys returns t with LabelKeys set in each part that has an ltree.
func (t *T) WithLabelKeys() *T {
	if !t.HasLtree() {
		return t
	}
	u := *t
	u.LabelKeys, u.Elem, u.Subtype = true, t.Elem.WithLabelKeys(), t.Subtype.WithLabelKeys()
	u.Fields = slices.Clone(t.Fields)
	for i, f := range t.Fields {
		u.Fields[i].Type = f.Type.WithLabelKeys()
	}
	return &u
}

// parseMemberType is the input function of the types in this file.
func parseMemberType(t *T, text string) (Datum, error) {
	switch t.OID {
	case HstoreOID:
		s, err := hstore.Parse(text)
		return String(s.Encode()), err
	case LtreeOID:
		return String(text), ltree.Check(text)
	case LqueryOID:
		return canonical(ltree.ParsePattern(text))
	case LtxtqueryOID:
		return canonical(ltree.ParseSearch(text))
	case QueryIntOID:
		return canonical(intarray.ParseQuery(text))
	}
	c, err := cube.Parse(text, func(number string) (float64, error) {
		d, err := parseFloat(Float8, number)
		return d.Float(), err
	})
	return String(c.Encode()), err
}

// canonical returns the datum of a type that holds the canonical text of a parsed value.
func canonical[V interface{ String() string }](parsed V, err error) (Datum, error) {
	if err != nil {
		return DNull, err
	}
	return String(parsed.String()), nil
}

func appendCube(b []byte, ctx *Context, d Datum) []byte {
	return cube.Decode(d.S).AppendText(b, func(b []byte, v float64) []byte { return appendFloat(b, ctx, v, 64) })
}

// receiveMemberType reads the binary form of one of the types in this file.
func receiveMemberType(t *T, b string) (Datum, error) {
	switch {
	case t.OID == HstoreOID:
		s, err := hstore.Receive(b)
		return String(s.Encode()), err
	case t.OID == CubeOID:
		c, err := cube.Receive(b)
		return String(c.Encode()), err
	case b == "":
		return DNull, wrongLength(t)
	case b[0] != 1: // The types of ltree have a version number before their text.
		return DNull, pgerror.Newf(pgerror.InvalidBinaryRepresentation, "unsupported %s version number %d", t.Name,
			b[0])
	}
	return parseMemberType(t, b[1:])
}

// AssignHstoreKey implements the assignment of a[2] to the subscript a[1] of the hstore a[0]. All may be NULL.
func AssignHstoreKey(_ *Context, a []Datum) (Datum, error) {
	if a[1].Null {
		return DNull, pgerror.New(pgerror.NullValueNotAllowed, "hstore subscript in assignment must not be null")
	}
	pairs := []hstore.Pair{{Key: a[1].S, Null: true}}
	if !a[2].Null {
		pairs[0].Value, pairs[0].Null = a[2].S, false
	}
	if !a[0].Null {
		pairs = append(pairs, hstore.Decode(a[0].S)...)
	}
	return String(hstore.New(pairs).Encode()), nil
}
