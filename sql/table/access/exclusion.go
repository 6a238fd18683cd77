package access

import (
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// An exclusion constraint such as (room WITH =, during WITH &&) must find the few rows that match in both columns,
// although each column alone matches many. Its index therefore has one more posting list, in which the terms of during
// are grouped by a hash of the columns that are compared for equality:
//
//	/table/<id>/<index>/0<hash of room><term of during><primary key>
const (
	groupList      = 0
	groupHashBytes = 8
)

// group describes the additional posting list of an exclusion constraint.
type group struct {
	// equal has the positions of the columns that are hashed. It is empty if the index has no such list.
	equal []int
	// searched is the position of the column that supplies the terms, or -1 if the only term is the empty one.
	searched int
}

func groupOf(ix *catalog.Index, codecs []Codec) group {
	g := group{searched: -1}
	for i, oid := range ix.Exclusion {
		var compares types.Comparison
		if operator, ok := types.OperatorByOID(oid); ok {
			compares = operator.Compares
		}
		switch codecs[i].(type) {
		case hashCodec, orderedCodec:
			if compares == types.Equal && len(codecs) > 1 {
				g.equal = append(g.equal, i)
				continue
			}
		}
		if g.searched < 0 && compares != types.NotEqual {
			g.searched = i
		}
	}
	return g
}

// OperatorName returns the name of an operator of an exclusion constraint.
func OperatorName(oid types.OID) string {
	if o, ok := types.OperatorByOID(oid); ok {
		return o.Name
	}
	return ""
}

// ExclusionOperators returns the operator for each key column of the index of an exclusion constraint.
func ExclusionOperators(t *catalog.Table, ix *catalog.Index) (operators []*types.Bound, err error) {
	operators = make([]*types.Bound, len(ix.Exclusion))
	for i := 0; i < len(operators) && err == nil; i++ {
		column := t.Columns[ix.Columns[i].Column-1].Type
		operators[i], err = types.Rebind(ix.Exclusion[i], true, []*types.T{column, column}, nil)
	}
	return operators, err
}

// CanExclude reports whether an exclusion constraint can use a commutative operator on a column of type t.
func (c *Class) CanExclude(t *types.T, operator *types.Overload) bool {
	if operator.Compares == types.NotEqual {
		return c.support.ExcludesInequality || c.Input == "inet"
	}
	return c.Supports(t, operator, t)
}

// FirstTerm returns the key of a row's first entry without its primary key, or nil if the row has no entries.
func (x *Index) FirstTerm(ctx *types.Context, row []types.Datum) (term []byte, err error) {
	err = x.Entries(ctx, row, func(key, _ []byte) error {
		if term == nil {
			term = slices.Clone(key[:len(key)-len(x.row)+len(x.primary.Prefix())])
		}
		return nil
	})
	return term, err
}

// CanConflict reports whether a row can violate the index's exclusion constraint. It cannot if it fails the predicate
// or has a NULL in a key column.
func (x *Index) CanConflict(row []types.Datum) bool { return x.HasEntryFor(row) && !x.hasNull(row) }

func (x *Index) hasNull(row []types.Datum) bool {
	return slices.ContainsFunc(x.Index.Columns, func(c catalog.IndexColumn) bool { return row[c.Column-1].Null })
}

// appendGroup appends the prefix of the keys of a row's group.
func (x *Index) appendGroup(ctx *types.Context, b []byte, row []types.Datum) ([]byte, error) {
	h := xxhash.New()
	for _, i := range x.group.equal {
		t, _ := x.KeyColumn(i)
		if err := rowenc.HashKey(ctx, h, t, x.valueOf(i, row)); err != nil {
			return nil, err
		}
	}
	return binary.BigEndian.AppendUint64(append(append(b, x.Prefix()...), groupList), h.Sum64()), nil
}

// groupEntries visits a row's entries in the additional posting list of an exclusion constraint, if there is one.
func (x *Index) groupEntries(ctx *types.Context, row []types.Datum, visit func(key, value []byte) error) (err error) {
	if len(x.group.equal) == 0 || x.hasNull(row) {
		return nil
	}
	if x.key, err = x.appendGroup(ctx, x.key[:0], row); err != nil {
		return err
	}
	if x.group.searched < 0 {
		return visit(x.entryKey(len(x.key), nil), invertedValue)
	}
	return x.columnEntries(ctx, x.group.searched, row, visit)
}

// Conflicts returns spans that contain an entry of each row that conflicts with the given one under the index's
// exclusion constraint. all is true instead if the index cannot narrow the rows down. CanConflict must be true for the
// row.
func (x *Index) Conflicts(ctx *types.Context, row []types.Datum) (spans []Span, all bool, err error) {
	if x.err != nil {
		return nil, false, x.err
	}
	q, i := AllRows, x.group.searched
	if i >= 0 {
		t, _ := x.KeyColumn(i)
		if q, err = x.codecs[i].Query(ctx, OperatorName(x.Index.Exclusion[i]), t, x.valueOf(i, row)); err != nil {
			return nil, false, err
		}
	}
	if len(x.group.equal) == 0 {
		return q.inList(string(x.appendList(nil, i)), false).coveringSpans(), q.Kind == Everything, nil
	}
	if q.Kind == Everything {
		q = AnyOf(PrefixSpan(""))
	}
	list, err := x.appendGroup(ctx, nil, row)
	return q.inList(string(list), false).coveringSpans(), false, err
}
