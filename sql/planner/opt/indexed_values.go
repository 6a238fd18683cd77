package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file tells whether an index can find rows by a value. The answers decide which rewrites and candidates are worth
// trying, and never affect a result.

// indexBeginsWith reports whether a value is computed from a scan in n and is the first key of an index of that table,
// apart from key columns that conditions restrict to certain values. A partial index counts if it has all rows that
// satisfy the conditions and in which the value is not NULL. above has the conditions that the rows of n must satisfy.
func (o *optimizer) indexBeginsWith(n plan.Node, value plan.Scalar, above ...plan.Scalar) bool {
	id := comparedColumn(value)
	switch x := n.(type) {
	case *plan.VirtualScan:
		return looksUp(x, id)
	case *plan.Scan:
		return o.keyUseOf(x, value, above) != notAKey
	case *plan.Filter:
		above = slices.Concat(above, x.Conditions)
	case *plan.SetOperation:
		i := slices.Index(x.Columns, id)
		return i >= 0 && (o.indexBeginsWith(x.Left, o.Variable(x.LeftColumns[i])) ||
			o.indexBeginsWith(x.Right, o.Variable(x.RightColumns[i])))
	case *plan.Project:
		if i := slices.IndexFunc(x.Items, func(i plan.Item) bool { return i.ID == id }); i >= 0 {
			value = x.Items[i].Value
		}
	}
	return slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return o.indexBeginsWith(in, value, above...) })
}

// keyUse says how the indexes of a table can find the rows that have a given value.
type keyUse uint8

const (
	notAKey keyUse = iota
	// keyOfScan needs a scan for each value, because an earlier key column is NULL or has one of several values.
	keyOfScan
	// keyOfLookup also suits a lookup join.
	keyOfLookup
)

// keyUseOf is indexBeginsWith for a scan.
func (o *optimizer) keyUseOf(scan *plan.Scan, value plan.Scalar, above []plan.Scalar) (best keyUse) {
	own := plan.ColumnSetOf(scan.Output()...)
	if !plan.ColumnsOf(value).Intersects(own) {
		return notAKey
	}
	column := indexedColumn(value, own)
	if column != nil && column.ID == plan.FindColumn(scan.Columns, catalog.TIDColumn) {
		return keyOfLookup
	}
	isValue := func(key catalog.IndexColumn) bool {
		if column != nil || !isExpression(scan.Table, key) {
			return column != nil && column.ID == plan.FindColumn(scan.Columns, key.Column)
		}
		e := o.indexExpression(scan, key.Column)
		return e != nil && plan.EqualScalars(e, value)
	}
	conditions := slices.Concat(above, scan.Filter, []plan.Scalar{&plan.IsNull{Argument: value, Negated: true}})
	for _, ix := range o.indexesFor(scan, conditions) {
		if at := slices.IndexFunc(ix.Columns, isValue); at >= 0 {
			best = max(best, o.keyUseAfter(scan, ix.Columns[:at], conditions))
		}
	}
	if best != notAKey {
		return best
	}
	if member := o.typicalPartition(scan.Table); member != nil {
		of := &plan.Scan{Table: member, Filter: scan.Filter}
		for _, c := range scan.Columns {
			if id := memberColumn(scan.Table, member, c.Column); id != 0 {
				of.Columns = append(of.Columns, plan.TableColumn{ID: c.ID, Column: id})
			}
		}
		return o.keyUseOf(of, value, above)
	}
	return notAKey
}

// keyUseAfter returns the use of the key that follows some others in an index.
func (o *optimizer) keyUseAfter(scan *plan.Scan, earlier []catalog.IndexColumn, conditions []plan.Scalar) keyUse {
	use := keyOfLookup
	if len(earlier) == 0 {
		return use
	}
	constraints := o.constraintsOf(scan.Columns, conditions)
	for _, key := range earlier {
		at := pickEqual(constraints, plan.FindColumn(scan.Columns, key.Column))
		if at < 0 {
			return notAKey
		}
		if len(constraints[at].equal) != 1 {
			use = keyOfScan
		}
	}
	return use
}

// needsScans reports whether an index can find the rows of n by one of the values, but a lookup join cannot use it.
func (o *optimizer) needsScans(n plan.Node, values ...plan.Scalar) bool {
	scan, ok := n.(*plan.Scan)
	return ok && slices.ContainsFunc(values, func(s plan.Scalar) bool { return o.keyUseOf(scan, s, nil) == keyOfScan })
}

// typicalPartition returns one partition of t, or nil. Partitions often have indexes that their parent lacks.
func (o *optimizer) typicalPartition(t *catalog.Table) *catalog.Table {
	if t.Hierarchy == nil || !t.IsPartitioned() {
		return nil
	}
	ids, _ := o.candidateMembers(&plan.Append{Table: t})
	sample := o.sample(t, ids)
	if len(sample) == 0 {
		return nil
	}
	member := sample[len(sample)/2]
	if member.IsPartitioned() {
		return member.AsHierarchy()
	}
	return member
}

// mayBeSearched reports whether a value of the rows of input may be a key of an index. Whether the index can be used
// depends on conditions that the caller need not know.
func (o *optimizer) mayBeSearched(value plan.Scalar, input plan.Node) bool {
	own := plan.ColumnSetOf(input.Output()...)
	if column := indexedColumn(value, own); column != nil {
		return o.isIndexed(column.ID) || o.indexBeginsWith(input, column)
	}
	return plan.ColumnsOf(value).SubsetOf(own) && slices.ContainsFunc(plan.ColumnIDsOf(value), o.isInIndexExpression)
}

// isIndexed reports whether a column comes from a table and is a key column of one of its indexes.
func (o *optimizer) isIndexed(id plan.ColumnID) bool {
	m := &o.Metadata[id-1]
	t := o.logical.Tables[m.Table]
	hasKey := func(ix *catalog.Index) bool { return ix.IsOrdered() && ix.IsKeyColumn(m.Attribute) }
	return t != nil && !t.IsVirtual() && (hasKey(&t.Primary) || slices.ContainsFunc(t.PublicIndexes(), hasKey))
}
