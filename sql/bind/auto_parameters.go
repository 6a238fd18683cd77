package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// openLiteral returns the parameter that stands for a literal.
func (b *binder) openLiteral(k *plan.Constant, number int) plan.Scalar {
	b.parameters, b.open = append(b.parameters, k.T), append(b.open, plan.AutoParameter{Number: number})
	p := &plan.Parameter{Index: len(b.parameters), T: k.T}
	if k.T.OID == types.UnknownOID {
		p.Literal = k
	}
	return p
}

// openAs gives an open literal the type of its context, as literal does.
func (b *binder) openAs(
	p *plan.Parameter, to *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, error) {
	cacheable := !b.uncacheable
	k, err := b.literal(p.Literal, to, context, at)
	if err != nil {
		return nil, err
	}
	if cacheable {
		b.uncacheable = false // the literal is read anew for each text
	}
	o, t := plan.NewAutoParameter(to, context), k.Type()
	o.Number = b.open[p.Index-1].Number
	index := p.Index
	if b.parameters[index-1].OID != types.UnknownOID && b.open[index-1] != o {
		b.parameters, b.open = append(b.parameters, t), append(b.open, o)
		index = len(b.parameters)
	}
	b.parameters[index-1], b.open[index-1] = t, o
	return &plan.Parameter{Index: index, T: t}, nil
}

// ParameterizableConstants returns the literals of a statement that its plan can leave open:
// those that are computed with, or compared with something that depends on a row,
// and those that are assigned. Others decide what the statement means (ORDER BY 1),
// what it is called (SELECT 'a'), or how it is best done (LIMIT 1, LIKE 'a%').
func ParameterizableConstants(statement parser.Node) []*parser.Constant {
	var w openWalk
	w.statement(statement)
	return w.found
}

type openWalk struct{ found []*parser.Constant }

func (w *openWalk) statement(n parser.Node) {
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

func (w *openWalk) with(c *parser.With) {
	if c != nil {
		for _, t := range c.Tables {
			w.statement(t.Query)
		}
	}
}

func (w *openWalk) from(t parser.TableExpression) {
	switch x := t.(type) {
	case *parser.SubqueryReference:
		w.statement(x.Query)
	case *parser.Join:
		w.from(x.Left)
		w.from(x.Right)
		w.condition(x.On)
	}
}

func (w *openWalk) assignments(list []parser.Assignment) {
	for i := range list {
		if !list[i].Multiple {
			w.value(list[i].Value)
		}
	}
}

// value walks what is assigned.
func (w *openWalk) value(e parser.Expression) {
	if !w.literal(e) {
		w.condition(e)
	}
}

// literal notes a literal, also one with a cast.
func (w *openWalk) literal(e parser.Expression) bool {
	if c, ok := e.(*parser.Cast); ok {
		e = c.Argument
	}
	k, ok := e.(*parser.Constant)
	if ok && (k.Kind == parser.IntegerConstant || k.Kind == parser.NumberConstant || k.Kind == parser.StringConstant) {
		w.found = append(w.found, k)
	}
	return ok
}

// condition walks an expression that depends on a row.
func (w *openWalk) condition(e parser.Expression) {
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

// operand walks one side of an operator. A comparison that no row decides is better
// known to the plan: others may not have to be made then.
func (w *openWalk) operand(e parser.Expression, open bool) {
	_, query := e.(*parser.Subquery)
	if open && w.literal(e) {
		return
	}
	if open || query || readsColumn(e) {
		w.condition(e)
	}
}

// isPlainOperator: the operators of numbers and comparisons. Of others some look at a
// constant before they run.
func isPlainOperator(name string) bool {
	switch name {
	case "=", "<>", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%":
		return true
	}
	return false
}

// readsColumn reports whether an expression surely depends on a column.
func readsColumn(e parser.Expression) bool {
	switch x := e.(type) {
	case *parser.ColumnReference:
		return true
	case *parser.Binary:
		return x.Left != nil && readsColumn(x.Left) || readsColumn(x.Right)
	case *parser.Cast:
		return readsColumn(x.Argument)
	case *parser.Call:
		return slices.ContainsFunc(x.Arguments, readsColumn)
	}
	return false
}
