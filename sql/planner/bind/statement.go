package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Binder binds one statement, and then serves the optimizer while it optimizes that statement. It is valid only during
// the call of With that created it.
type Binder struct{ b *binder }

// With calls f with a new Binder, and may call it again with another if the first call fails. If f exceeds one of the
// plan.Limits, With returns error 53200, error 54001 or the context's error.
func With[T any](c *Context, f func(Binder) (T, error)) (T, error) {
	return withBinder(c, func(b *binder) (T, error) { return f(Binder{b}) })
}

// Statement binds a parser.Query, *parser.Insert, *parser.Update, *parser.Delete or *parser.Merge. Except for those of
// the Resolver, errors are *pgerror.Error values with PostgreSQL's wording and a position.
func (b Binder) Statement(statement parser.Node) (plan.Logical, error) {
	return b.b.statement(statement)
}

// CopyFrom binds COPY table (columns) FROM as an Insert over an Input that has the columns in the given order, or all
// visible columns if none are given. With the option DEFAULT, they are followed by as many boolean columns, which
// select the defaults. Of the statement, only that option and WHERE are used.
func (b Binder) CopyFrom(
	table *catalog.Table, columns []catalog.ColumnID, statement *parser.Copy,
) (plan.Logical, error) {
	return b.b.copyFrom(table, columns, statement)
}

// Fold evaluates one node of an expression if it can. The node's operands must have been folded already.
func (b Binder) Fold(s plan.Scalar) plan.Scalar { return b.b.fold(s) }

// Operator returns a call of the named binary operator, with implicit casts of its operands.
func (b Binder) Operator(name string, left, right plan.Scalar) (*plan.Call, error) {
	return b.b.operator(name, left, right, parser.NoPosition)
}

// HasEquality reports whether values of a type can be compared for equality, as grouping requires.
func (b Binder) HasEquality(t *types.T) bool { return b.b.comparable(t, 0) == nil }

// IndexExpression binds the index expression or partial-index predicate that column stands for, over the columns of a
// scan of t.
func (b Binder) IndexExpression(
	t *catalog.Table, column *catalog.Column, scanned []plan.TableColumn,
) (plan.Scalar, error) {
	if b.b.isOutdated(t, column.Computed) {
		return nil, pgerror.New(pgerror.ObjectNotInPrerequisiteState, "the expression has changed its meaning")
	}
	// The statement does not call the expression's functions, so it needs no privileges on them.
	c, routines := b.b.c, b.b.routines
	unchecked := *c
	unchecked.Rights, b.b.c = nil, &unchecked
	defer func() { b.b.c, b.b.routines = c, routines }()
	return b.b.expressionOver(t, column.Computed, scanned, "index expressions")
}

// Finish completes an optimized plan with its dependencies and its other properties. It must run after the optimizer,
// because the optimizer adds columns, and its calls of the other methods can add dependencies.
func (b Binder) Finish(p *plan.Plan) { b.b.finish(p) }

func (b *binder) finish(p *plan.Plan) {
	p.DependsOnLiterals = b.dependsOnLiterals
	p.Parameters, p.AutoParameters = b.parameters, b.autoParameters
	// An INSERT needs no such list, because it always evaluates its constant expressions when it runs.
	if len(p.AutoParameters) > 0 && p.Tag != plan.TagInsert {
		p.ConstantExpressions = constantExpressions(p.Root, nil)
	}
	p.Metadata, p.Bytes = b.Metadata, b.Charged()
	p.ReadOnly, p.Volatile = !b.writes, b.routines.volatile || plan.CallsVolatile(p.Root)
	p.Changed, p.Locked, p.Rechecks = b.changed, b.locked, b.c.Rechecks
	p.CallsRoutines, p.CallsVolatileRoutines = b.routines.any, b.routines.volatile
	p.TriggerFunctions = b.triggerFunctions
	p.Settings, p.Literals, p.Rewrites = b.settings, b.literals, b.AppliedRewrites
	if !b.uncacheable {
		p.Epoch = b.c.Resolver.Epoch()
	}
}

// statement binds a statement.
func (b *binder) statement(statement parser.Node) (plan.Logical, error) {
	p := &plan.Plan{}
	var q *query
	var err error
	switch s := statement.(type) {
	case *parser.Insert:
		p.Tag = plan.TagInsert
		q, err = b.insert(nil, s)
	case *parser.Update:
		p.Tag = plan.TagUpdate
		q, err = b.update(nil, s)
	case *parser.Delete:
		p.Tag = plan.TagDelete
		q, err = b.delete(nil, s)
	case *parser.Merge:
		p.Tag = plan.TagMerge
		q, err = b.merge(&scope{top: true}, s)
	case parser.Query:
		b.opaqueViews = b.c.Definition && b.c.DescribeOnly && !hasDeclaredTypes(s)
		q, err = b.query(&scope{clause: clauseSelect, top: true}, s, queryOptions{})
		if err == nil && hasDeclaredTypes(s) && !b.c.Definition {
			err = b.presentResult(q)
		}
		if sub := b.c.Substitution; err == nil && sub != nil && sub.Result != nil {
			err = b.assignedResult(q)
		}
	default:
		return plan.Logical{}, pgerror.Unsupported("planning this kind of statement")
	}
	if err != nil {
		return plan.Logical{}, err
	}
	insert, isInsert := statement.(*parser.Insert)
	p.Strict = p.Tag != plan.TagSelect && !(isInsert && insert.IgnoreErrors)
	for _, k := range q.columns {
		column := plan.ResultColumn{ID: k.id, Name: k.name, Label: k.label, Type: b.TypeOf(k.id)}
		if m := b.Metadata[k.id-1]; m.Table != 0 {
			column.Table, column.Attribute = m.Table, m.Source.AttributeNumber(m.Attribute)
		}
		p.Columns = append(p.Columns, column)
	}
	if s, ok := statement.(parser.Query); ok && b.c.Definition && hasDeclaredTypes(s) {
		b.findOriginals(q.node, p.Columns)
	}
	b.addRowKeys(p, q.sources)
	return b.logicalPlan(p, q.node)
}

func errUntypedParameter(number int) error {
	return pgerror.Newf(pgerror.IndeterminateDatatype, "could not determine data type of parameter $%d", number)
}

// logicalPlan checks the parameters and the privileges of a bound statement, and returns it for the optimizer.
func (b *binder) logicalPlan(p *plan.Plan, root plan.Node) (plan.Logical, error) {
	for i, t := range b.parameters {
		if t == nil {
			return plan.Logical{}, errUntypedParameter(i + 1)
		}
	}
	if !b.c.DescribeOnly {
		if err := b.checkPrivileges(); err != nil {
			return plan.Logical{}, err
		}
		if err := b.markReadableColumns(); err != nil {
			return plan.Logical{}, err
		}
	}
	if err := b.checkHistory(); err != nil {
		return plan.Logical{}, err
	}
	p.Parameters, p.ReadsHistory, p.AwaitsValues = b.parameters, b.history.used, b.history.awaitsValues
	return plan.Logical{
		Plan: p, Root: root, Builder: &b.Builder, Types: b.types, Tables: b.tables, FoldErrors: b.foldErrors,
		TargetPositions: b.targetPositions, HasBarriersInScans: b.hasBarriersInScans,
	}, nil
}
