package bind

import (
	"encoding/json"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements MySQL's rules for storing values in columns. Some apply to statements in MySQL's dialect. Others
// apply to columns that were declared in that dialect, whichever dialect writes to them.

// storeMode specifies how a statement converts values to column types. mysql selects MySQL's rules. tolerant stores the
// nearest valid value with a warning instead of failing, as INSERT IGNORE does.
type storeMode struct{ mysql, tolerant bool }

// store converts a value for a column. Outside MySQL mode, it is the same as assign.
func (b *binder) store(how storeMode, v plan.Scalar, c *catalog.Column, at parser.Position) (_ plan.Scalar, err error) {
	if !how.mysql {
		return b.assign(v, c, at)
	}
	t, class := c.MySQLType(), mysqltypes.ClassOf(c.Type)
	if class.IsNumber() {
		v = unrounded(v)
	}
	switch {
	case t == nil && classOf(v) == mysqltypes.String:
		v, err = b.mustCoerce(v, c.Type.WithTypmod(-1), types.ExplicitCast, at)
	case isTypeless(v) && class == mysqltypes.JSON:
		v, err = b.mustCoerce(v, c.Type, types.ImplicitCast, at)
	case isTypeless(v):
		v, err = b.mustCoerce(v, c.Type.WithTypmod(-1), types.ImplicitCast, at)
	}
	if err != nil {
		return nil, err
	}
	if t == nil || !how.tolerant && t.CanUseAssignmentCast(v.Type(), c.Type) {
		return b.assign(v, c, at)
	}
	if v, err = b.typeAutoParameter(v); err != nil {
		return nil, err
	}
	return b.checked(b.fold(storeCall(v, c, how.tolerant)), c.Type)
}

// storeCall returns a call that converts a value for a column that has a MySQLType. If tolerant is set, a NULL for a
// NOT NULL column becomes the type's zero value, with a warning.
func storeCall(v plan.Scalar, c *catalog.Column, tolerant bool) *plan.Call {
	t, to := c.MySQLType(), c.Type.AsDomain(nil)
	store := t.Store(c.Name, v.Type(), to)
	eval := store
	if zero := t.Zero(to); tolerant && c.NotNull && c.OwnedSequence == 0 && !zero.Null {
		eval = func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
			if values[0].Null {
				return zero, ctx.Warn(
					mysqltypes.Error(1048, pgerror.NotNullViolation, "Column '%s' cannot be null", c.Name))
			}
			return store(ctx, values)
		}
	}
	volatility := byte('i')
	if to.OID == types.TimestampTZOID || v.Type().OID == types.TimestampTZOID || classOf(v) == mysqltypes.Time {
		volatility = 's'
	}
	return plan.InternalCall("store", volatility, to, []plan.Scalar{v}, eval)
}

// Stored converts a value for a column that was declared in MySQL's dialect, as an assignment in that dialect does.
func Stored(v plan.Scalar, c *catalog.Column) plan.Scalar { return storeCall(v, c, false) }

// Adjusted gives a value of a column's type the form that its declared MySQL type requires.
func Adjusted(v plan.Scalar, c *catalog.Column) plan.Scalar {
	if c.Dialect == nil || !c.Dialect.Type.Adjusts() {
		return v
	}
	return plan.InternalCall("store", 'i', c.Type, []plan.Scalar{v},
		c.Dialect.Type.StoreStrictly(c.Name, c.Type, c.Type))
}

// declaredValue binds mysqltypes.DeclaredFunction.
func (b *binder) declaredValue(s *scope, e *parser.Call) (plan.Scalar, error) {
	var t mysqltypes.ColumnType
	text, ok := e.Arguments[1].(*parser.Constant)
	if !ok || json.Unmarshal([]byte(text.Text), &t) != nil || t.Validate("") != nil {
		return nil, b.fail(e.Position, pgerror.InvalidParameterValue, "invalid type for %s", e.Names[0])
	}
	v, err := b.scalar(s, e.Arguments[0])
	if err == nil && isTypeless(v) {
		v, err = b.textIfUnknown(v, e.Position)
	}
	if err != nil {
		return nil, err
	}
	to := t.Storage()
	if to.IsCollatable() {
		to = to.CollatedAs(mysqltypes.Text)
	} else if mysqltypes.ClassOf(to).IsNumber() {
		v = unrounded(v)
	}
	store := t.StoreStrictly(t.String(), v.Type(), to)
	return plan.InternalCall("store", 's', t.Mark(to), []plan.Scalar{v}, store), nil
}

// declaredTypeChecks returns range checks for the columns whose declared MySQL type is narrower than the type that
// stores them, except for those that keep their stored value.
func (b *binder) declaredTypeChecks(t *catalog.Table, row []plan.TableColumn) (checks []plan.Check) {
	for _, r := range row {
		c, origin := t.Column(r.Column), &b.Metadata[r.ID-1]
		isKept := origin.Source != nil && origin.Source.ID == t.ID && origin.Attribute == r.Column
		if c != nil && c.Dialect != nil && c.Dialect.Type.IsNarrower() && !isKept {
			checks = append(checks, plan.Check{
				Name: c.Name,
				Expr: plan.InternalCall("fits", 's', types.Boolean, []plan.Scalar{b.Variable(r.ID)},
					c.Dialect.Type.Check(c.Name, c.Type)),
			})
		}
	}
	return checks
}

// autoIncrement returns the expression for the value that an INSERT stores in the AUTO_INCREMENT column c. The
// parameter given is the value that the statement supplies, which is NULL if it supplies none.
func (b *binder) autoIncrement(c *catalog.Column, given plan.Scalar) (_ plan.Scalar, err error) {
	if given, err = b.mustCoerce(given, types.Int8, types.AssignmentCast, parser.NoPosition); err != nil {
		return nil, err
	}
	return b.assign(plan.DeclaredCall(sequenceFunction("auto_increment"), []plan.Scalar{given},
		func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
			session, err := mysqltypes.SessionOf(ctx)
			if err != nil {
				return types.DNull, err
			}
			n, err := session.AutoIncrement(types.OID(c.OwnedSequence), values[0], ctx.Call)
			return types.Int(n), err
		}), c, parser.NoPosition)
}

// addOnUpdateColumns appends to set the columns that are declared ON UPDATE CURRENT_TIMESTAMP and not assigned
// explicitly. They get the current time if the row changes.
func (b *binder) addOnUpdateColumns(
	t *catalog.Table, old []plan.TableColumn, set []plan.ColumnValue,
) ([]plan.ColumnValue, error) {
	assigned := set
	for _, c := range t.VisibleColumns() {
		if c.Dialect == nil || !c.Dialect.OnUpdate ||
			slices.ContainsFunc(assigned, func(v plan.ColumnValue) bool { return v.Column == c.ID }) {
			continue
		}
		now, err := b.callNamed(mysqltypes.Prefix+"now", integer(int64(c.Dialect.Type.Scale)))
		if err != nil {
			return nil, err
		}
		if now, err = b.assign(now, c, parser.NoPosition); err != nil {
			return nil, err
		}
		value := &plan.Case{
			Whens: []plan.When{{Condition: b.rowChanges(old, assigned), Result: now}},
			Else:  b.Variable(plan.FindColumn(old, c.ID)),
			T:     c.Type,
		}
		set = append(slices.Clip(set), plan.ColumnValue{Column: c.ID, Value: value})
	}
	return set, nil
}

// rowChanges returns a condition that is true if any new value differs from the old one, even if only in letter case.
func (b *binder) rowChanges(old []plan.TableColumn, set []plan.ColumnValue) plan.Scalar {
	var pairs []plan.Scalar
	var plain []*types.T
	for _, v := range set {
		if v.Value = withoutLastInsertID(v.Value); plan.IsVolatile(v.Value) {
			return plan.BoolConstant(true)
		}
		before := b.Variable(plan.FindColumn(old, v.Column))
		pairs, plain = append(pairs, before, v.Value), append(plain, before.T.WithCollation(nil, false))
	}
	return plan.InternalCall("changes", 'i', types.Boolean, pairs,
		func(_ *types.Context, values []types.Datum) (types.Datum, error) {
			for i, t := range plain {
				if x, y := values[2*i], values[2*i+1]; x.Null != y.Null || !x.Null && types.Compare(t, x, y) != 0 {
					return types.Bool(true), nil
				}
			}
			return types.Bool(false), nil
		})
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
		if v = plan.Substitute(v, current); plan.EvaluationCost(v) > maxAssignedCalls {
			return nil, b.fail(a.Position, pgerror.StatementTooComplex,
				"too many assignments use the values of earlier ones")
		}
		current[plan.FindColumn(old, c.ID)] = v
		set = append(slices.DeleteFunc(set, func(o plan.ColumnValue) bool { return o.Column == c.ID }),
			plan.ColumnValue{Column: c.ID, Value: v})
	}
	for i, v := range set {
		if c := t.Column(v.Column); c.OwnedSequence != 0 &&
			!plan.EqualScalars(withoutLastInsertID(v.Value), b.Variable(plan.FindColumn(old, c.ID))) {
			set[i].Value = advanceAutoIncrement(c, v.Value)
		}
	}
	return set, nil
}

// advanceAutoIncrement wraps the new value of an AUTO_INCREMENT column in a call that advances the sequence past that
// value.
func advanceAutoIncrement(c *catalog.Column, value plan.Scalar) plan.Scalar {
	return plan.InternalCall("skipped", 's', c.Type, []plan.Scalar{value},
		func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
			n := values[0].I
			if !values[0].Null && c.Type.Family == types.DecimalFamily {
				n, _ = values[0].Decimal().Int64()
			}
			session, err := mysqltypes.SessionOf(ctx)
			if err == nil && n > 0 && !values[0].Null {
				_, err = session.AutoIncrement(types.OID(c.OwnedSequence), types.Int(n), ctx.Call)
			}
			return values[0], err
		})
}

// withoutLastInsertID returns the argument if x is LAST_INSERT_ID(argument), and otherwise x. The idiom id =
// LAST_INSERT_ID(id) reports the key of a conflicting row without changing it.
func withoutLastInsertID(x plan.Scalar) plan.Scalar {
	inner := x
	for cast, ok := inner.(*plan.Cast); ok; cast, ok = inner.(*plan.Cast) {
		inner = cast.Input
	}
	if c, ok := inner.(*plan.Call); ok && c.Function.Name == mysqltypes.Prefix+"last_insert_id" &&
		len(c.Arguments) == 1 && c.Arguments[0].Type().Equal(x.Type()) {
		return c.Arguments[0]
	}
	return x
}

func (x *insertBinder) storeMode() storeMode { return storeMode{x.e.MySQLSemantics, x.e.IgnoreErrors} }

// usesAutoIncrement reports whether autoIncrement computes the value of a column.
func (x *insertBinder) usesAutoIncrement(c *catalog.Column) bool {
	return x.e.MySQLSemantics && c.OwnedSequence != 0
}

// errNoDefault returns MySQL's error for an omitted NOT NULL column that has no default.
func errNoDefault(c *catalog.Column) error {
	return mysqltypes.Error(1364, pgerror.NotNullViolation, "Field '%s' doesn't have a default value", c.Name)
}
