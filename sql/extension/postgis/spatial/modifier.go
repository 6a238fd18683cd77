package spatial

import (
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Modifier is the type modifier of a geometry or geography, as in geometry(PointZ, 4326). It also describes a value.
type Modifier struct {
	Kind   Kind
	Layout Layout
	SRID   int32
}

// ModifierOf decodes a typmod. It returns the zero value for -1.
func ModifierOf(typmod int32) Modifier {
	typmod = max(typmod, 0)
	return Modifier{Kind: Kind(typmod >> 2 & 63), Layout: Layout(typmod & 3), SRID: typmod >> 8}
}

// Typmod returns the number that clients find in pg_attribute.atttypmod.
func (m Modifier) Typmod() int32 { return m.SRID<<8 | int32(m.Kind)<<2 | int32(m.Layout) }

// ParseModifier reads a kind and an optional SRID. The error is 22023, or 0A000 for a curve or a surface.
func ParseModifier(words []string) (m Modifier, err error) {
	s, known := scanner{text: words[0]}, false
	m.Kind, m.Layout, known = s.kind()
	switch {
	case s.err != nil:
		return m, s.err
	case !known || s.rest() != "" || len(words) > 2:
		return m, Invalid("Invalid geometry type modifier: %s", words[0])
	case len(words) == 1:
		return m, nil
	}
	n, err := strconv.ParseInt(words[1], 10, 32)
	if err != nil {
		return m, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type integer: %q", words[1])
	}
	m.SRID, err = CheckSRID(n)
	return m, err
}

// String returns the text that follows the name of the type.
func (m Modifier) String() string {
	text := "(" + m.Kind.String() + m.Layout.Suffix()
	if m.SRID != 0 {
		text += "," + strconv.Itoa(int(m.SRID))
	}
	return text + ")"
}

// Coerce returns a datum as a value of a column with the modifier. It supplies an unknown SRID and turns a single
// geometry into a collection of one. Any other difference is error 22023.
func (m Modifier) Coerce(datum string) (string, error) {
	h := HeaderOf(datum)
	lacksSRID := h.SRID == 0 && m.SRID != 0
	hasRelatedKind := h.Kind != m.Kind && h.Kind.Single() == m.Kind.Single()
	if lacksSRID || hasRelatedKind {
		g := Decode(datum)
		if g.SRID == 0 {
			g.SRID = m.SRID
		}
		switch {
		case g.Kind == m.Kind || g.Kind.Single() != m.Kind.Single():
		case g.IsEmpty() && (m.Kind == Point || m.Kind.IsCollection()):
			g = g.New(m.Kind)
		case m.Kind.IsCollection():
			g = g.New(m.Kind, g)
		}
		datum = g.Encode()
		h = HeaderOf(datum)
	}
	switch {
	case m.SRID != 0 && h.SRID != m.SRID:
		return "", Invalid("Geometry SRID (%d) does not match column SRID (%d)", h.SRID, m.SRID)
	case m.Kind != AnyKind && h.Kind != m.Kind:
		return "", Invalid("Geometry type (%s) does not match column type (%s)", h.Kind, m.Kind)
	}
	for _, axis := range [...]Layout{XYZ, XYM} {
		if m.Layout&axis > h.Layout&axis {
			return "", Invalid("Column has %s dimension but geometry does not", axis.Suffix())
		} else if m.Layout&axis < h.Layout&axis {
			return "", Invalid("Geometry has %s dimension but column does not", axis.Suffix())
		}
	}
	return datum, nil
}
