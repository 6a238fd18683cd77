package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// autoParameter returns a new parameter that replaces the literal k.
func (b *binder) autoParameter(k *plan.Constant, number int) plan.Scalar {
	b.parameters, b.autoParameters = append(b.parameters, k.T), append(b.autoParameters,
		plan.AutoParameter{Number: number})
	p := &plan.Parameter{Index: len(b.parameters), T: k.T}
	if k.T.OID == types.UnknownOID {
		p.Literal = k
	}
	return p
}

// autoParameterAs gives an auto-parameterized literal the type that its context requires, as binder.literal does for
// other literals.
func (b *binder) autoParameterAs(
	p *plan.Parameter, to *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, error) {
	cacheable := !b.uncacheable
	k, err := b.literal(p.Literal, to, context, at)
	if err != nil {
		return nil, err
	}
	if cacheable {
		// Parsing a literal such as 'now' marks the plan as uncacheable. Undo that, because an auto-parameterized
		// literal is parsed again for each execution.
		b.uncacheable = false
	}
	o, t := plan.NewAutoParameter(to, context), k.Type()
	o.Number = b.autoParameters[p.Index-1].Number
	index := p.Index
	if b.parameters[index-1].OID != types.UnknownOID && b.autoParameters[index-1] != o {
		b.parameters, b.autoParameters = append(b.parameters, t), append(b.autoParameters, o)
		index = len(b.parameters)
	}
	b.parameters[index-1], b.autoParameters[index-1] = t, o
	return &plan.Parameter{Index: index, T: t}, nil
}

// ParameterizableConstants returns the literals of a statement that can be replaced by parameters, so that queries
// which differ only in them share a cached plan. These are the operands of arithmetic, the values compared with a
// column, and the assigned values.
//
// Other literals stay in the plan, because they determine the statement's meaning (ORDER BY 1), its result (SELECT 'a')
// or its best plan (LIMIT 1, LIKE 'a%').
func ParameterizableConstants(statement parser.Node) []*parser.Constant {
	var w literalCollector
	w.statement(statement)
	return w.found
}

// literalCollector walks a syntax tree for ParameterizableConstants.
type literalCollector struct{ found []*parser.Constant }

func (w *literalCollector) statement(n parser.Node) {
	switch s := n.(type) {
	case *parser.Select:
		w.with(s.With)
		for _, t := range s.From {
			w.from(t)
		}
		w.condition(s.Where)
	case *parser.SetOperation:
		w.with(s.With)
		w.statement(s.Left)
		w.statement(s.Right)
	case *parser.Update:
		w.with(s.With)
		w.assignments(s.Set)
		w.condition(s.Where)
	case *parser.Delete:
		w.with(s.With)
		w.condition(s.Where)
	case *parser.Insert:
		w.with(s.With)
		if v, ok := s.Source.(*parser.Values); ok {
			for _, row := range v.Rows {
				for _, e := range row {
					w.value(e)
				}
			}
		} else if s.Source != nil {
			w.statement(s.Source)
		}
		if s.OnConflict != nil {
			w.assignments(s.OnConflict.Set)
			w.condition(s.OnConflict.Where)
		}
	}
}

func (w *literalCollector) with(c *parser.With) {
	if c != nil {
		for _, t := range c.CTEs {
			w.statement(t.Query)
		}
	}
}

func (w *literalCollector) from(t parser.TableExpression) {
	switch x := t.(type) {
	case *parser.SubqueryReference:
		w.statement(x.Query)
	case *parser.Join:
		w.from(x.Left)
		w.from(x.Right)
		w.condition(x.On)
	case *parser.GraphTable:
		for _, path := range x.Paths {
			for _, element := range path.Elements {
				w.condition(element.Where)
			}
		}
		w.condition(x.Where)
	}
}

func (w *literalCollector) assignments(list []parser.Assignment) {
	for i := range list {
		if !list[i].Multiple {
			w.value(list[i].Value)
		}
	}
}

// value walks an assigned value.
func (w *literalCollector) value(e parser.Expression) {
	if !w.literal(e) {
		w.condition(e)
	}
}

// literal collects e if it is a number or a string, possibly with a cast. It reports whether e is a constant of any
// kind.
func (w *literalCollector) literal(e parser.Expression) bool {
	if c, ok := e.(*parser.Cast); ok {
		e = c.Argument
	}
	k, ok := e.(*parser.Constant)
	if ok && (k.Kind == parser.IntegerConstant || k.Kind == parser.NumberConstant || k.Kind == parser.StringConstant) {
		w.found = append(w.found, k)
	}
	return ok
}

// condition walks an expression that is evaluated for each row.
func (w *literalCollector) condition(e parser.Expression) {
	switch x := e.(type) {
	case *parser.Logical:
		for _, a := range x.Arguments {
			w.condition(a)
		}
	case *parser.Binary:
		if x.Left == nil || x.Schema != "" || !isPlainOperator(x.Operator) {
			return
		}
		computes := strings.Contains("+-*/%", x.Operator)
		w.operand(x.Left, computes || readsColumn(x.Right))
		w.operand(x.Right, computes || readsColumn(x.Left))
	case *parser.Subquery:
		w.statement(x.Query)
	case *parser.Between:
		if readsColumn(x.Argument) {
			w.condition(x.Argument)
			w.literal(x.Low)
			w.literal(x.High)
		}
	case *parser.In:
		if readsColumn(x.Left) {
			w.condition(x.Left)
			for _, i := range x.List {
				w.literal(i)
			}
		}
	}
}

// operand walks e, an operand of an arithmetic or comparison operator. If e is a literal, it is collected only if
// parameterize is set. The caller leaves that unset for a comparison of two constants, such as 1 = 0, because folding
// the comparison can eliminate other conditions.
func (w *literalCollector) operand(e parser.Expression, parameterize bool) {
	_, query := e.(*parser.Subquery)
	if parameterize && w.literal(e) {
		return
	}
	if parameterize || query || readsColumn(e) {
		w.condition(e)
	}
}

// isPlainOperator reports whether name is an arithmetic or comparison operator. Only the operands of these are
// auto-parameterized, because some other operators need to see a constant operand before execution.
func isPlainOperator(name string) bool {
	switch name {
	case "=", "<>", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%":
		return true
	}
	return false
}

// readsColumn reports whether an expression is certain to refer to a column.
func readsColumn(e parser.Expression) bool {
	switch x := e.(type) {
	case *parser.ColumnReference:
		return true
	case *parser.Binary:
		return (x.Left != nil && readsColumn(x.Left)) || readsColumn(x.Right)
	case *parser.Cast:
		return readsColumn(x.Argument)
	case *parser.Call:
		return slices.ContainsFunc(x.Arguments, readsColumn)
	}
	return false
}

// constantExpressions appends to found the expressions in the plan n that consist only of constants and parameters,
// such as the auto-parameterized form of 1 / 0. Constant folding would have evaluated them if their literals had not
// been replaced by parameters.
func constantExpressions(n plan.Node, found []plan.Scalar) []plan.Scalar {
	var visit func(plan.Scalar)
	visit = func(s plan.Scalar) {
		switch e := s.(type) {
		case *plan.Case, *plan.Coalesce, *plan.Subquery, *plan.Let:
			return // Skip these expressions, because they may never evaluate some of their operands.
		case *plan.Cast:
			if !e.Cast.Relabel && e.Cast.Volatility != 's' && e.Cast.Volatility != 'v' &&
				isParameterizedConstant(e.Input) {
				found = append(found, s)
				return
			}
		case *plan.Call:
			if e.Function.Volatility == 'i' && isParameterizedConstant(s) {
				found = append(found, s)
				return
			}
		}
		plan.VisitChildren(s, visit)
	}
	plan.VisitNodeScalars(n, visit)
	for _, in := range n.Inputs() {
		found = constantExpressions(in, found)
	}
	return found
}

// isParameterizedConstant reports whether s consists only of constants and at least one parameter.
func isParameterizedConstant(s plan.Scalar) bool {
	hasParameter := plan.AnyScalar(s, func(x plan.Scalar) bool { _, ok := x.(*plan.Parameter); return ok })
	return hasParameter && plan.IsConstant(s) && !plan.HasSubquery(s)
}
