package exec

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// KeyMapper translates values between the two sides of a foreign key, whose columns may have different types. It is
// the single definition of "this row references that key", used by DML, by validation and by the consistency check.
//
// The definition is PostgreSQL's (ATAddForeignKeyConstraint). Types of one operator family, such as date and timestamp,
// are compared exactly. Otherwise the referencing value is implicitly cast to the referenced type, which can make
// different referencing values match one key: varchar 'x' and 'x ' both reference the char(4) key 'x'.
//
// A KeyMapper is not safe for concurrent use.
type KeyMapper struct {
	ctx                     *types.Context
	fk                      *catalog.ForeignKey
	referencing, referenced *catalog.Table
	layout                  *rowenc.Layout // of the referenced index
	order                   []int          // for each column of that index, its position in the constraint
	columns                 []keyConversion
	scratch                 []types.Datum
	partitions              map[catalog.ID]*KeyMapper // see toPartition
}

// keyConversion converts between the types of one pair of columns. The casts are nil if the types are the same.
type keyConversion struct {
	referencing, referenced *types.T
	forward                 *types.BoundCast // to the referenced type
	backward                *types.BoundCast // to the referencing type; also nil if no such cast exists
	// narrows is set if the forward cast may round or truncate. A referencing value then matches the resulting key only
	// if the backward cast restores the original value.
	narrows bool
	// invertible is set if all referencing values that match one key are equal to each other.
	invertible bool
}

// NewKeyMapper returns the mapper for a foreign key between two tables. ctx supplies the time zone for keys between
// timestamp types.
func NewKeyMapper(
	ctx *types.Context, referencing, referenced *catalog.Table, fk *catalog.ForeignKey,
) (*KeyMapper, error) {
	ix := referenced.Index(fk.ReferencedIndex)
	if ix == nil {
		return nil, internalf("the index behind foreign key %s is missing", fk.Name)
	}
	m := &KeyMapper{ctx: ctx, fk: fk, referencing: referencing, referenced: referenced,
		layout: rowenc.NewLayout(referenced, ix), scratch: make([]types.Datum, len(ix.Columns))}
	for _, c := range ix.Columns {
		at := slices.Index(fk.ReferencedColumns, c.Column)
		if at < 0 {
			return nil, internalf("the index behind foreign key %s has other columns", fk.Name)
		}
		m.order = append(m.order, at)
	}
	for i, id := range fk.Columns {
		c, ok := newKeyConversion(referencing.Columns[id-1].Type, referenced.Columns[fk.ReferencedColumns[i]-1].Type)
		if !ok {
			return nil, internalf("foreign key %s has no cast from %s to %s", fk.Name, c.referencing, c.referenced)
		}
		m.columns = append(m.columns, c)
	}
	return m, nil
}

// exactGroups lists types between which a value has at most one equal value of each other type.
var exactGroups = [][]*types.T{
	{types.Int2, types.Int4, types.Int8, types.Numeric},
	{types.Float4, types.Float8},
	{types.Date, types.Timestamp},
	{types.Text, types.Varchar, types.Name},
}

func newKeyConversion(from, to *types.T) (keyConversion, bool) {
	c := keyConversion{referencing: from, referenced: to}
	sameEquality := from.Collation == to.Collation ||
		(!from.Collation.IsNondeterministic() && !to.Collation.IsNondeterministic())
	if from.OID == to.OID {
		c.invertible = sameEquality
		return c, true
	}
	from, to = from.WithTypmod(-1), to.WithTypmod(-1)
	var ok bool
	if c.forward, ok = types.FindCast(from, to, types.AssignmentCast); !ok {
		return c, false
	}
	if c.backward, ok = types.FindCast(to, from, types.AssignmentCast); !ok {
		return c, true
	}
	c.narrows = !types.CanCast(from, to, types.ImplicitCast) || to.OID == types.Name.OID
	c.invertible = sameEquality && inOneGroup(exactGroups, from, to)
	return c, true
}

// operatorFamilies lists the types that PostgreSQL's btree operator families compare with each other without a cast.
var operatorFamilies = [][]*types.T{
	{types.Int2, types.Int4, types.Int8},
	{types.Float4, types.Float8},
	{types.Date, types.Timestamp, types.TimestampTZ},
}

// CanReference reports whether a foreign key column of type from can reference a column of type to.
func CanReference(from, to *types.T) bool {
	if from.OID == to.OID {
		return true
	}
	switch to.OID { // These have no operator class of their own.
	case types.Varchar.OID:
		to = types.Text
	case types.CidrOID:
		to, _ = types.ByOID(types.InetOID)
	}
	return from.OID == to.OID || inOneGroup(operatorFamilies, from, to) ||
		(from.Elem == nil && types.CanCast(from, to, types.ImplicitCast))
}

func inOneGroup(groups [][]*types.T, a, b *types.T) bool {
	return slices.ContainsFunc(groups, func(group []*types.T) bool {
		has := func(t *types.T) bool {
			return slices.ContainsFunc(group, func(g *types.T) bool { return g.OID == t.OID })
		}
		return has(a) && has(b)
	})
}

// toReferenced converts a referencing value. It returns false if no value of the referenced type matches it.
func (c *keyConversion) toReferenced(ctx *types.Context, d types.Datum) (types.Datum, bool) {
	if c.forward == nil {
		return d, true
	}
	key, err := c.forward.Eval(ctx, d)
	if err != nil {
		return key, false // It is out of the referenced type's range.
	}
	if !c.narrows {
		return key, true
	}
	back, err := c.backward.Eval(ctx, key)
	return key, err == nil && equalDatums(nil, c.referencing, back, d)
}

// toReferencing is the inverse of toReferenced, for an invertible conversion.
func (c *keyConversion) toReferencing(ctx *types.Context, key types.Datum) (types.Datum, bool) {
	if c.forward == nil {
		return key, true
	}
	d, err := c.backward.Eval(ctx, key)
	if err != nil {
		return d, false
	}
	back, ok := c.toReferenced(ctx, d)
	return d, ok && equalDatums(nil, c.referenced, back, key)
}

// ReferencedKey returns the key of the referenced index entry that values refer to. The values are those of the
// referencing columns, in the constraint's order, and none is NULL. The key is nil if no row can match them, for
// example because a bigint is out of range for an integer key.
func (m *KeyMapper) ReferencedKey(values []types.Datum) ([]byte, error) {
	for i, at := range m.order {
		var ok bool
		if m.scratch[i], ok = m.columns[at].toReferenced(m.ctx, values[at]); !ok {
			return nil, nil
		}
	}
	key, _, err := m.layout.AppendPartialKey(nil, m.scratch)
	return key, err
}

// ownKey returns the key of the referenced index entry for values of the referenced columns, in the constraint's order.
// Unlike ReferencedKey, it needs no type conversion.
func (m *KeyMapper) ownKey(values []types.Datum) ([]byte, error) {
	for i, at := range m.order {
		m.scratch[i] = values[at]
	}
	key, _, err := m.layout.AppendPartialKey(nil, m.scratch)
	return key, err
}

// invertible reports whether each referenced key corresponds to at most one set of referencing values, which
// referencingValues computes. Only then can an index of the referencing table be used to find the rows that reference a
// key.
func (m *KeyMapper) invertible() bool {
	return !slices.ContainsFunc(m.columns, func(c keyConversion) bool { return !c.invertible })
}

// referencingValues returns the values that a row must have to reference a key, or nil if no row can reference it.
func (m *KeyMapper) referencingValues(key []types.Datum) []types.Datum {
	values := make([]types.Datum, len(key))
	for i := range key {
		var ok bool
		if values[i], ok = m.columns[i].toReferencing(m.ctx, key[i]); !ok {
			return nil
		}
	}
	return values
}

// mapKeys applies ReferencedKey or ownKey to a list.
func mapKeys(keyOf func([]types.Datum) ([]byte, error), list [][]types.Datum) ([][]byte, error) {
	keys := make([][]byte, len(list))
	for i, values := range list {
		var err error
		if keys[i], err = keyOf(values); err != nil {
			return nil, err
		}
	}
	return keys, nil
}
