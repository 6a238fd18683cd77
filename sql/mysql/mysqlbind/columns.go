package mysqlbind

import (
	"encoding/json"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// This file implements MySQL's rules for storing values in columns. Some apply to statements in MySQL's dialect. Others
// apply to columns that were declared in that dialect, whichever dialect writes to them.

// Store implements bind.Coercions.
func (b *binder) Store(v plan.Scalar, c *catalog.Column, tolerant bool, at parser.Position) (_ plan.Scalar, err error) {
	t, class := mysqltypes.TypeOf(c), mysqltypes.ClassOf(c.Type)
	if class.IsNumber() {
		v = unrounded(v)
	}
	switch {
	case t == nil && classOf(v) == mysqltypes.String:
		v, err = b.Cast(v, c.Type.WithTypmod(-1), types.ExplicitCast, at)
	case bind.IsTypeless(v) && class == mysqltypes.JSON:
		v, err = b.Cast(v, c.Type, types.ImplicitCast, at)
	case bind.IsTypeless(v):
		v, err = b.Cast(v, c.Type.WithTypmod(-1), types.ImplicitCast, at)
	}
	if err != nil {
		return nil, err
	}
	if t == nil || (!tolerant && mysqltypes.CanUseAssignmentCast(t, v.Type(), c.Type)) {
		return b.Assign(v, c, at)
	}
	if v, err = b.typeAutoParameter(v); err != nil {
		return nil, err
	}
	return b.CheckDomains(b.Fold(storeCall(v, c, tolerant)), c.Type)
}

// storeCall returns a call that converts a value for a column that has a type in MySQL. If tolerant is set, a NULL for
// a NOT NULL column becomes the type's zero value, with a warning.
func storeCall(v plan.Scalar, c *catalog.Column, tolerant bool) *plan.Call {
	t, to := mysqltypes.TypeOf(c), c.Type.AsDomain(nil)
	store := mysqltypes.Store(t, c.Name, v.Type(), to)
	eval := store
	if zero := mysqltypes.Zero(t, to); tolerant && c.NotNull && c.OwnedSequence == 0 && !zero.Null {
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

// Adjust implements bind.Dialect.
func (Dialect) Adjust(v plan.Scalar, c *catalog.Column) plan.Scalar {
	t := &c.Dialect.Type
	if !mysqltypes.Adjusts(t) {
		return v
	}
	store := mysqltypes.StoreStrictly(t, c.Name, c.Type, c.Type)
	return plan.InternalCall("store", 'i', c.Type, []plan.Scalar{v}, store)
}

// declaredValue binds mysqltypes.DeclaredFunction.
func (b *binder) declaredValue(e *parser.Call, argument bind.BindFunc) (plan.Scalar, error) {
	var t declaration.Type
	text, ok := e.Arguments[1].(*parser.Constant)
	if !ok || json.Unmarshal([]byte(text.Text), &t) != nil || mysqltypes.Validate(&t, "") != nil {
		err := pgerror.Newf(pgerror.InvalidParameterValue, "invalid type for %s", e.Names[0])
		return nil, b.Positioned(err, e.Position)
	}
	v, err := argument(e.Arguments[0])
	if err == nil && bind.IsTypeless(v) {
		v, err = b.TextIfUnknown(v, e.Position)
	}
	if err != nil {
		return nil, err
	}
	to := mysqltypes.Storage(&t)
	if to.IsCollatable() {
		to = to.CollatedAs(mysqltypes.Text)
	} else if mysqltypes.ClassOf(to).IsNumber() {
		v = unrounded(v)
	}
	store := mysqltypes.StoreStrictly(&t, mysqltypes.Format(&t), v.Type(), to)
	return plan.InternalCall("store", 's', to.WithDialect(&t), []plan.Scalar{v}, store), nil
}

// Check implements bind.Dialect.
func (Dialect) Check(v plan.Scalar, c *catalog.Column) plan.Scalar {
	t := &c.Dialect.Type
	if !mysqltypes.IsNarrower(t) {
		return nil
	}
	return plan.InternalCall("fits", 's', types.Boolean, []plan.Scalar{v}, mysqltypes.Check(t, c.Name, c.Type))
}

// AutoIncrement implements bind.Coercions.
func (b *binder) AutoIncrement(c *catalog.Column, given plan.Scalar) (_ plan.Scalar, err error) {
	if given, err = b.Cast(given, types.Int8, types.AssignmentCast, parser.NoPosition); err != nil {
		return nil, err
	}
	return b.Assign(plan.DeclaredCall(bind.SequenceFunction("auto_increment"), []plan.Scalar{given},
		func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
			session, err := mysqltypes.SessionOf(ctx)
			if err != nil {
				return types.DNull, err
			}
			n, err := session.AutoIncrement(types.OID(c.OwnedSequence), values[0], ctx.Call)
			return types.Int(n), err
		}), c, parser.NoPosition)
}

// OnUpdate implements bind.Coercions. The column gets the current time if the row changes.
func (b *binder) OnUpdate(c *catalog.Column, old []plan.TableColumn, set []plan.ColumnValue) (plan.Scalar, error) {
	now, err := b.Call(mysqltypes.Prefix+"now", integer(int64(c.Dialect.Type.Scale)))
	if err != nil {
		return nil, err
	}
	if now, err = b.Assign(now, c, parser.NoPosition); err != nil {
		return nil, err
	}
	return &plan.Case{
		Whens: []plan.When{{Condition: b.rowChanges(old, set), Result: now}},
		Else:  b.Variable(plan.FindColumn(old, c.ID)),
		T:     c.Type,
	}, nil
}

// rowChanges returns a condition that is true if any new value differs from the old one, even if only in letter case.
func (b *binder) rowChanges(old []plan.TableColumn, set []plan.ColumnValue) plan.Scalar {
	var pairs []plan.Scalar
	var plain []*types.T
	for _, v := range set {
		v.Value = withoutLastInsertID(v.Value)
		if plan.IsVolatile(v.Value) {
			return plan.BoolConstant(true)
		}
		before := b.Variable(plan.FindColumn(old, v.Column))
		pairs, plain = append(pairs, before, v.Value), append(plain, before.T.WithCollation(nil, false))
	}
	return plan.InternalCall("changes", 'i', types.Boolean, pairs,
		func(_ *types.Context, values []types.Datum) (types.Datum, error) {
			for i, t := range plain {
				if x, y := values[2*i], values[2*i+1]; x.Null != y.Null || (!x.Null && types.Compare(t, x, y) != 0) {
					return types.Bool(true), nil
				}
			}
			return types.Bool(false), nil
		})
}

// UpdateAutoIncrement implements bind.Coercions. It adds a call that advances the sequence past the new value.
func (*binder) UpdateAutoIncrement(c *catalog.Column, old, value plan.Scalar) plan.Scalar {
	if plan.EqualScalars(withoutLastInsertID(value), old) {
		return value
	}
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
