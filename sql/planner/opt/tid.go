package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// The system column ctid is a function of the primary key. normalize replaces the column by that function, and push
// turns its equalities into equalities of the key, for which all access paths and join methods are available.

// computeTID replaces the column ctid of a scan by a projection. A hierarchy leaves that to each of its members.
func (o *optimizer) computeTID(scan *plan.Scan) plan.Node {
	at := slices.IndexFunc(scan.Columns, func(c plan.TableColumn) bool { return c.Column == catalog.TIDColumn })
	if at < 0 || scan.Table.Hierarchy != nil {
		return scan
	}
	c := *scan
	c.Columns = slices.Concat(scan.Columns[:at], scan.Columns[at+1:])
	item := plan.Item{ID: scan.Columns[at].ID, Value: o.TIDOf(c.Table, c.Columns)}
	return &plan.Project{Input: &c, Keep: c.Output(), Items: []plan.Item{item}}
}

// compareKeys replaces each condition of the form ctid = value by equalities of the primary key's columns. It passes
// each value that it decodes from a tid through decoded. The conditions must only be tested for being true.
func (o *optimizer) compareKeys(conditions []plan.Scalar, decoded func(plan.Scalar) plan.Scalar) []plan.Scalar {
	for i := len(conditions) - 1; i >= 0; i-- {
		if equalities := o.keyEqualities(conditions[i], decoded); equalities != nil {
			conditions = slices.Concat(conditions[:i], equalities, conditions[i+1:])
		}
	}
	return conditions
}

// keyEqualities returns the replacement for one condition of compareKeys, or nil.
func (o *optimizer) keyEqualities(c plan.Scalar, decoded func(plan.Scalar) plan.Scalar) (equalities []plan.Scalar) {
	call, ok := c.(*plan.Call)
	if !ok || len(call.Arguments) != 2 || !isTIDEquality(call.Function) || plan.IsVolatile(c) || plan.HasSubquery(c) {
		return nil
	}
	tid, other := call.Arguments[0], call.Arguments[1]
	if key, _ := plan.KeyInTID(tid); key == nil {
		tid, other = other, tid
	}
	key, ts := plan.KeyInTID(tid)
	values, otherTypes := plan.KeyInTID(other)
	sameTypes := slices.EqualFunc(ts, otherTypes, func(a, b *types.T) bool {
		return a.Equal(b) && a.Collation == b.Collation
	})
	for i, column := range key {
		var value plan.Scalar
		if sameTypes {
			value = values[i]
		} else {
			value = decoded(o.binder.Fold(plan.KeyOfTID(other, ts, i)))
		}
		equal, err := types.ResolveOperator("=", ts[i], ts[i])
		if err != nil {
			return nil
		}
		operands := []plan.Scalar{column, value}
		for k, operand := range operands {
			if operand.Type().OID != equal.Args[k].OID {
				operands[k] = o.relabel(operand, equal.Args[k])
			}
		}
		equalities = append(equalities, &plan.Call{Function: equal, Arguments: operands, Operator: "="})
	}
	return equalities
}

func isTIDEquality(f *types.Bound) bool {
	return f.IsEquality() && f.Args[0].OID == types.TidOID
}

// compareJoinKeys applies compareKeys to a semi, anti or left join. The right input of a semi join gets the decoded
// keys as columns, so that it can be made distinct and drive lookups.
func (o *optimizer) compareJoinKeys(x *plan.Join) *plan.Join {
	if x.NullAware || !slices.ContainsFunc(x.On, func(c plan.Scalar) bool {
		return o.keyEqualities(c, keepScalar) != nil
	}) {
		return x
	}
	c, right := *x, o.NewProjector(x.Right)
	c.On = o.compareKeys(x.On, func(value plan.Scalar) plan.Scalar {
		if used := plan.ColumnsOf(value); x.Kind == plan.Semi && !used.Empty() && used.SubsetOf(right.Available) {
			return o.Variable(right.Named(value, "key"))
		}
		return value
	})
	c.Right = right.Finish()
	return &c
}

// isTID reports whether s is the column ctid of a table.
func (o *optimizer) isTID(s plan.Scalar) bool {
	v, ok := s.(*plan.Variable)
	return ok && o.Metadata[v.ID-1].Attribute == catalog.TIDColumn
}
