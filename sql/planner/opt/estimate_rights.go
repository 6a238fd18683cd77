package opt

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Statistics hold values from all rows of a table, and an estimate tells whether some of them satisfy a condition. A
// series of estimates can thus spell out a value that a policy or a view hides. Each estimate therefore declares what
// it does with the values, and gets them only if that is allowed for the column.

// valueUse is a way to use the values in a column's statistics. Each reveals more than those before it.
type valueUse int

const (
	countValues    valueUse = iota // uses only the numbers of values and NULLs
	equateValues                   // can confirm a guess
	orderValues                    // can narrow down a value
	evaluateValues                 // passes the values to any expression
)

// allowedUse returns the most revealing use that is allowed for a column. If it is not readable, that is limited to the
// comparisons that are leakproof in PostgreSQL (see its statistic_proc_security_check), on which the plans under row
// security depend. Unlike there, strings and UUIDs are not ordered, because bisection would find a token.
func (o *optimizer) allowedUse(id plan.ColumnID) valueUse {
	m := &o.Metadata[id-1]
	if m.Readable {
		return evaluateValues
	}
	switch m.Type.OID {
	case types.BooleanOID, types.Int2OID, types.Int4OID, types.Int8OID, types.Float4OID, types.Float8OID, types.DateOID,
		types.TimeOID, types.TimestampOID, types.TimestampTZOID, types.IntervalOID:
		return orderValues
	case types.TextOID, types.VarcharOID, types.BPCharOID, types.NameOID, types.ByteaOID, types.UUIDOID:
		return equateValues
	}
	return countValues
}

// columnStatistics returns the statistics of the table column behind a plan column, or nil if there are none. If the
// use is not allowed, the result is nil too, except that an equality still gets the counts.
func (o *optimizer) columnStatistics(id plan.ColumnID, use valueUse) *statistics.Column {
	m := &o.Metadata[id-1]
	if m.Table == 0 || (m.Source != nil && m.Source.Past != nil && m.Type.HasNamedRows()) { // The fields may differ.
		return nil
	}
	c, allowed := o.statistics[m.Table].Column(uint32(m.Attribute)), o.allowedUse(id)
	switch {
	case c == nil || c.Type.OID != m.Type.OID || use > max(allowed, equateValues):
		return nil
	case use == evaluateValues && o.auditStatistics(m.Table) != nil:
		return nil
	case allowed == countValues:
		return &statistics.Column{ID: c.ID, Type: m.Type, NullShare: c.NullShare, Distinct: c.Distinct}
	case !c.Type.CollatesLike(m.Type): // The histogram is in the column's order, whose collation is not stored with it.
		collated := *c
		collated.Type = m.Type
		return &collated
	}
	return c
}

// auditStatistics records that the user's expression is applied to the values of a table. Its notices or its duration
// can reveal them even if the plan is neither shown nor run.
func (o *optimizer) auditStatistics(table catalog.ID) error {
	if session, ok := o.logical.Types.Session().(catalog.SessionState); ok {
		return session.AuditAccess(o.logical.Tables[table], catalog.StatisticsAccess)
	}
	return nil
}

// use returns what the estimate for a restriction does with the column's values.
func (r *restriction) use() valueUse {
	if len(r.low)+len(r.high) > 0 {
		return orderValues
	}
	return equateValues
}

// useBy returns what the evaluation of an expression does with the values of its column.
func useBy(s plan.Scalar) valueUse {
	isEquality := func(f *types.Bound) bool { return f.IsEquality() || f.Comparison() == types.NotEqual }
	mayOrder := func(x plan.Scalar) bool {
		switch x := x.(type) {
		case *plan.Call:
			return !isEquality(x.Function)
		case *plan.AnyAll:
			return !isEquality(x.Operator)
		}
		return false
	}
	switch {
	case !plan.IsLeakproof(s):
		return evaluateValues
	case plan.AnyScalar(s, mayOrder):
		return orderValues
	}
	return equateValues
}
