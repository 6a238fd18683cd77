package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file has the points at which a Dialect takes part in writes. Some apply to its statements. Others apply to the
// columns that were declared in it, whichever dialect writes to them.

// storeMode specifies how a statement converts values to column types. loose selects the dialect's rules. tolerant
// stores the nearest valid value with a warning instead of failing, as INSERT IGNORE does.
type storeMode struct{ loose, tolerant bool }

// store converts a value for a column.
func (b *binder) store(how storeMode, v plan.Scalar, c *catalog.Column, at parser.Position) (plan.Scalar, error) {
	if !how.loose {
		return b.assign(v, c, at)
	}
	return b.coercions().Store(v, c, how.tolerant, at)
}

// Adjusted gives a value of a column's type the form that its declared type requires, if it has one.
func Adjusted(v plan.Scalar, c *catalog.Column) plan.Scalar {
	if c.Dialect == nil {
		return v
	}
	return dialect().Adjust(v, c)
}

// declaredTypeChecks returns the checks of the declared types of a row's columns, except for those that keep their
// stored value.
func (b *binder) declaredTypeChecks(t *catalog.Table, row []plan.TableColumn) (checks []plan.Check) {
	for _, r := range row {
		c, origin := t.Column(r.Column), &b.Metadata[r.ID-1]
		isKept := origin.Source != nil && origin.Source.ID == t.ID && origin.Attribute == r.Column
		if c == nil || c.Dialect == nil || isKept {
			continue
		}
		if fits := dialect().Check(b.Variable(r.ID), c); fits != nil {
			checks = append(checks, plan.Check{Name: c.Name, Expr: fits})
		}
	}
	return checks
}

// addOnUpdateColumns appends to set the columns that are declared ON UPDATE CURRENT_TIMESTAMP and not assigned
// explicitly.
func (b *binder) addOnUpdateColumns(
	t *catalog.Table, old []plan.TableColumn, set []plan.ColumnValue,
) ([]plan.ColumnValue, error) {
	assigned := set
	for _, c := range t.VisibleColumns() {
		if c.Dialect == nil || !c.Dialect.OnUpdate ||
			slices.ContainsFunc(assigned, func(v plan.ColumnValue) bool { return v.Column == c.ID }) {
			continue
		}
		value, err := b.coercions().OnUpdate(c, old, assigned)
		if err != nil {
			return nil, err
		}
		set = append(slices.Clip(set), plan.ColumnValue{Column: c.ID, Value: value})
	}
	return set, nil
}

// maxAssignedCalls limits the size of an assigned value after earlier assignments have been substituted into it.
const maxAssignedCalls = 100_000

// assignInOrder binds the assignments of an UPDATE from left to right, so that each sees the new values of the earlier
// ones, as in MySQL.
func (b *binder) assignInOrder(
	s *scope, t *catalog.Table, old []plan.TableColumn, list []parser.Assignment, how storeMode,
) (set []plan.ColumnValue, _ error) {
	current := map[plan.ColumnID]plan.Scalar{}
	for _, a := range list {
		c, err := b.assignable(t, a.Columns[0])
		if err != nil {
			return nil, err
		}
		v, err := b.assignedValue(s, t, c, a.Value)
		if err == nil {
			v, err = b.store(how, v, c, leftmost(a.Value))
		}
		if err != nil {
			return nil, err
		}
		for _, id := range plan.ColumnsOf(v).IDs() {
			if current[id] != nil && plan.IsVolatile(current[id]) {
				return nil, b.unsupported(a.Position, "an assignment that uses the volatile value of an earlier one")
			}
		}
		v = plan.Substitute(v, current)
		if plan.EvaluationCost(v) > maxAssignedCalls {
			return nil, b.fail(a.Position, pgerror.StatementTooComplex,
				"too many assignments use the values of earlier ones")
		}
		current[plan.FindColumn(old, c.ID)] = v
		set = append(slices.DeleteFunc(set, func(o plan.ColumnValue) bool { return o.Column == c.ID }),
			plan.ColumnValue{Column: c.ID, Value: v})
	}
	for i, v := range set {
		if c := t.Column(v.Column); c.OwnedSequence != 0 {
			set[i].Value = b.coercions().UpdateAutoIncrement(c, b.Variable(plan.FindColumn(old, c.ID)), v.Value)
		}
	}
	return set, nil
}

func (x *insertBinder) storeMode() storeMode { return storeMode{x.e.MySQLSemantics, x.e.IgnoreErrors} }

// usesAutoIncrement reports whether Coercions.AutoIncrement computes the value of a column.
func (x *insertBinder) usesAutoIncrement(c *catalog.Column) bool {
	return x.e.MySQLSemantics && c.OwnedSequence != 0
}

// errNoDefault returns the error for an omitted NOT NULL column that has no default.
func errNoDefault(c *catalog.Column) error {
	return pgerror.Newf(pgerror.NotNullViolation, "Field '%s' doesn't have a default value", c.Name)
}
