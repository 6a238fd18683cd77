package statistics

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// A user-defined type can be changed or dropped while statistics hold its values. Such values are therefore stored and
// cached packed: in the encoding of rows, as if they were of type bytea. They are unpacked with the definition that the
// type has for the transaction that uses them. Arrays are packed too, because the text of some elements, such as the
// name of a role, can be read only in a session.

// Packing describes the real type of packed values.
type Packing struct {
	OID types.OID `json:"oid"`
	// Layout is the result of layoutOf. The values cannot be unpacked once the type has another layout.
	Layout uint64 `json:"layout"`
	// Bytes is the average memory of an unpacked value.
	Bytes int64 `json:"bytes"`
}

// layoutOf returns a hash of the properties of a type on which the encoding of its values depends.
func layoutOf(t *types.T) uint64 {
	mix := func(h, v uint64) uint64 { return types.HashTo(h, types.Int8, types.Int(int64(v))) }
	h := mix(0, uint64(t.OID))
	if inner := cmp.Or(t.Elem, t.Subtype); inner != nil {
		h = mix(h, layoutOf(inner))
	}
	for _, f := range t.Fields {
		h = mix(mix(h, uint64(f.ID)), layoutOf(f.Type))
	}
	return h
}

// eachValue calls f for each value of a column.
func (c *Column) eachValue(f func(*types.Datum)) {
	for _, list := range [][]types.Datum{c.Common, c.Bounds} {
		for i := range list {
			f(&list[i])
		}
	}
}

// valuesAt returns a function that visits the values of the column at a position of a group, except for NULLs.
func (g *Group) valuesAt(position int) func(func(*types.Datum)) {
	return func(f func(*types.Datum)) {
		for _, combination := range g.Common {
			if !combination[position].Null {
				f(&combination[position])
			}
		}
	}
}

// Pack packs the values that need it. It modifies t, which must be a result of Collector.Finish.
func (t *Table) Pack(encode func([]byte, *types.T, types.Datum) []byte) {
	pack := func(of *types.T, each func(func(*types.Datum))) (*types.T, *Packing) {
		if _, isBuiltIn := types.ByOID(of.OID); isBuiltIn && of.Family != types.ArrayFamily {
			return of, nil
		}
		var bytes, count int64
		each(func(v *types.Datum) {
			bytes, count = bytes+datumBytes+v.Size(), count+1
			*v = types.String(string(encode(nil, of, *v)))
		})
		return types.Bytea, &Packing{OID: of.OID, Layout: layoutOf(of), Bytes: bytes / max(count, 1)}
	}
	for _, c := range t.Columns {
		c.Type, c.packing = pack(c.Type, c.eachValue)
	}
	for _, g := range t.Groups {
		packings := make([]*Packing, len(g.Types))
		for i := range g.Types {
			g.Types[i], packings[i] = pack(g.Types[i], g.valuesAt(i))
		}
		if cmp.Or(packings...) != nil {
			g.packings = packings
		}
	}
}

// unpackedTable is a result of Table.Unpacked, and the types with which it was made.
type unpackedTable struct {
	table *Table
	types map[types.OID]*types.T
}

// Unpacked returns t without packed values. typeOf returns the present definition of a type, or nil if there is none.
// The columns and groups whose values do not fit that are left out. t may be nil.
func (t *Table) Unpacked(
	typeOf func(types.OID) *types.T, decode func([]byte, *types.T) (types.Datum, error),
) *Table {
	if t == nil || !t.hasPackedValues() {
		return t
	}
	if t.unpacked != nil {
		if known := t.unpacked.Load(); known != nil && known.isCurrent(typeOf) {
			return known.table
		}
	}
	n := *t
	n.Columns, n.Groups, n.unpacked = nil, nil, nil
	result := &unpackedTable{table: &n, types: map[types.OID]*types.T{}}
	unpack := func(p *Packing, each func(func(*types.Datum))) *types.T {
		of := typeOf(p.OID)
		result.types[p.OID] = of
		if of == nil || layoutOf(of) != p.Layout {
			return nil
		}
		var failure error
		each(func(v *types.Datum) {
			if failure == nil {
				*v, failure = decode([]byte(v.S), of)
			}
		})
		if failure != nil {
			return nil
		}
		return of
	}
	for _, c := range t.Columns {
		if usable := c.unpacked(unpack); usable != nil {
			n.Columns = append(n.Columns, usable)
		}
	}
	for _, g := range t.Groups {
		if usable := g.unpacked(unpack); usable != nil {
			n.Groups = append(n.Groups, usable)
		}
	}
	if t.unpacked != nil {
		t.unpacked.Store(result)
	}
	return &n
}

func (t *Table) hasPackedValues() bool {
	return slices.ContainsFunc(t.Columns, func(c *Column) bool { return c.packing != nil }) ||
		slices.ContainsFunc(t.Groups, func(g *Group) bool { return g.packings != nil })
}

func (u *unpackedTable) isCurrent(typeOf func(types.OID) *types.T) bool {
	for oid, t := range u.types {
		if typeOf(oid) != t {
			return false
		}
	}
	return true
}

// An unpacker unpacks the values that each visits, in place. It returns their type, or nil if that is not possible.
type unpacker func(_ *Packing, each func(func(*types.Datum))) *types.T

// unpacked returns c without packed values, or nil.
func (c *Column) unpacked(unpack unpacker) *Column {
	if c.packing == nil {
		return c
	}
	n := *c
	n.Common, n.Bounds, n.packing = slices.Clone(c.Common), slices.Clone(c.Bounds), nil
	n.Type = unpack(c.packing, n.eachValue)
	if n.Type == nil {
		return nil
	}
	return &n
}

// unpacked returns g without packed values, or nil.
func (g *Group) unpacked(unpack unpacker) *Group {
	if g.packings == nil {
		return g
	}
	n := *g
	n.Types, n.Common, n.packings = slices.Clone(g.Types), nil, nil
	for _, combination := range g.Common {
		n.Common = append(n.Common, slices.Clone(combination))
	}
	for i, p := range g.packings {
		if p != nil {
			n.Types[i] = unpack(p, n.valuesAt(i))
		}
	}
	if slices.Contains(n.Types, nil) {
		return nil
	}
	return &n
}
