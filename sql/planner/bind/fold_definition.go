package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// CheckConstants passes the constant parts of a generation expression to evaluate, and returns the first error. Like
// PostgreSQL's eval_const_expressions, and unlike the folding of a query, it includes calls of user-defined functions.
func CheckConstants(
	c *Context, table *catalog.Table, e parser.Expression, evaluate func(plan.Scalar) (types.Datum, error),
) error {
	s, _, err := TableExpression(c, table, e, nil, "column generation expressions")
	f := definitionFolder{evaluate: evaluate, err: err}
	f.fold(s)
	return f.err
}

// definitionFolder folds an expression from left to right, and skips the branches that a constant rules out.
type definitionFolder struct {
	evaluate func(plan.Scalar) (types.Datum, error)
	err      error
}

func (f *definitionFolder) fold(s plan.Scalar) plan.Scalar {
	if f.err != nil {
		return s
	}
	switch e := s.(type) {
	case nil, *plan.Constant, *plan.Variable:
		return s
	case *plan.And:
		isFalse := func(d types.Datum) bool { return !d.Bool() }
		return foldAnd(&plan.And{Arguments: f.foldUntil(e.Arguments, isFalse)})
	case *plan.Or:
		return foldOr(&plan.Or{Arguments: f.foldUntil(e.Arguments, types.Datum.Bool)})
	case *plan.Coalesce:
		always := func(types.Datum) bool { return true }
		return foldCoalesce(&plan.Coalesce{Arguments: f.foldUntil(e.Arguments, always), T: e.T})
	case *plan.Case:
		return foldCase(f.foldBranches(e))
	case *plan.Let:
		f.fold(e.Value) // The value may rule out any branch of the body.
		return s
	case *plan.DomainValue:
		if e.NotNull || len(e.Checks)+len(e.Fields) > 0 || e.Elements != nil {
			f.fold(e.Input) // PostgreSQL never folds the check of a domain.
			return s
		}
	}
	return f.foldOperation(s)
}

// foldOperation folds a node that evaluates all of its operands.
func (f *definitionFolder) foldOperation(s plan.Scalar) plan.Scalar {
	s = plan.MapChildren(s, f.fold, nil)
	var operands []plan.Scalar
	plan.VisitChildren(s, func(x plan.Scalar) { operands = append(operands, x) })
	isNull := func(x plan.Scalar) bool {
		k, ok := x.(*plan.Constant)
		return ok && k.Value.Null
	}
	result := &plan.Constant{Value: types.DNull, T: s.Type()}
	if call, ok := s.(*plan.Call); ok && plan.IsStrict(call) && slices.ContainsFunc(operands, isNull) {
		return result
	}
	if f.err != nil || !plan.AllConstant(operands) || plan.Volatility(s) != 'i' {
		return s
	}
	result.Value, f.err = f.evaluate(s)
	return result
}

// foldUntil folds arguments up to the first constant, other than NULL, that decides the result.
func (f *definitionFolder) foldUntil(arguments []plan.Scalar, decides func(types.Datum) bool) (folded []plan.Scalar) {
	for _, a := range arguments {
		a = f.fold(a)
		folded = append(folded, a)
		if k, ok := a.(*plan.Constant); ok && !k.Value.Null && decides(k.Value) {
			break
		}
	}
	return folded
}

func (f *definitionFolder) foldBranches(e *plan.Case) *plan.Case {
	folded := &plan.Case{T: e.T}
	for _, w := range e.Whens {
		condition := f.fold(w.Condition)
		if !plan.IsNeverTrue(condition) {
			folded.Whens = append(folded.Whens, plan.When{Condition: condition, Result: f.fold(w.Result)})
		}
		if plan.IsTrue(condition) {
			return folded
		}
	}
	folded.Else = f.fold(e.Else)
	return folded
}
