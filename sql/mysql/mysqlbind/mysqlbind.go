// Package mysqlbind implements MySQL's rules for the values in a statement, as a bind.Dialect.
//
// A syntax node of MySQL's dialect is bound to the same operators as any other, after its operands have been converted
// to types that those operators accept. Indexes, vectorized kernels and rewrites therefore serve both dialects, and the
// deparsed expression means the same in PostgreSQL's dialect:
//
//	name = 5        →  mysql_as_double(name) = 5
//	id = '5'        →  id = 5
//	price / n * 2   →  mysql_rescale(mysql_divide(price, n) * 2, 6)
package mysqlbind

import (
	"slices"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Dialect implements bind.Dialect.
type Dialect struct{}

var rules = bind.Rules{
	LiteralTargets: true, AliasesInClauses: true, UngroupedHaving: true, LooseGrouping: true,
	AnyValue: mysqltypes.Prefix + "any_value", OwnSortKeys: true, EagerTargets: true,
	FullRows: true, TableDefaults: true, RequiredColumns: true, WrittenOrder: true,
}

// Rules implements bind.Dialect.
func (Dialect) Rules() *bind.Rules { return &rules }

// Coercions implements bind.Dialect.
func (Dialect) Coercions(p bind.Primitives) bind.Coercions { return &binder{Primitives: p} }

// binder implements bind.Coercions for one statement.
type binder struct {
	bind.Primitives
	// unconverted holds the arguments of the calls that are being bound, as they were before their conversion. Result
	// derives the scale of a decimal result from them.
	unconverted map[*parser.Call][]plan.Scalar
}

func isUnknown(x plan.Scalar) bool { return x.Type().OID == types.UnknownOID }

func integer(v int64) plan.Scalar { return &plan.Constant{Value: types.Int(v), T: types.Int4} }

// SpecialForm implements bind.Coercions.
func (b *binder) SpecialForm(e *parser.Call, argument bind.BindFunc) (plan.Scalar, error) {
	if len(e.Arguments) == 2 && slices.Equal(e.Names, []string{mysqltypes.DeclaredFunction}) {
		return b.declaredValue(e, argument)
	}
	if !mysqltypes.IsCurrentDatabase(e.Names[len(e.Names)-1]) {
		return nil, nil
	}
	home, err := b.HomeSchema()
	if home == "" {
		return nil, err
	}
	return &plan.Constant{Value: types.String(home), T: mysqltypes.Text}, err
}

// Present implements bind.Coercions. MySQL has neither Booleans nor timestamps with a time zone.
func (b *binder) Present(x plan.Scalar, at parser.Position) (plan.Scalar, error) {
	switch t := x.Type(); t.OID {
	case types.BooleanOID:
		return b.convert(x, mysqltypes.Integer)
	case types.TimestampTZOID:
		return b.Cast(x, types.Timestamp.WithTypmod(t.Typmod), types.ExplicitCast, at)
	}
	return x, nil
}

// RecursiveType implements bind.Coercions.
func (*binder) RecursiveType(x plan.Scalar) *types.T {
	switch t := x.Type(); {
	case isUnknown(x):
		return mysqltypes.Text
	case t.OID == types.Int2OID || t.OID == types.Int4OID:
		return types.Int8.WithDialect(declaredType(x))
	case classOf(x) == mysqltypes.String:
		return types.Text.CollatedAs(t).WithDialect(declaredType(x))
	}
	return x.Type()
}

// ReturnType implements bind.Coercions. A string ignores case.
func (*binder) ReturnType(t *types.T) *types.T {
	if t.IsCollatable() {
		return t.CollatedAs(mysqltypes.Text)
	}
	return t
}
