// Package planner turns a parsed statement into a plan by running the binder and then the optimizer:
//
//	parser.Node → sql/planner/bind → plan.Logical → sql/planner/opt → plan.Plan → sql/exec, sql/planner/explain
//
// It is the only package that needs both of them.
package planner

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/planner/opt"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// Build plans a parser.Query, *parser.Insert, *parser.Update, *parser.Delete or *parser.Merge. Except for those of the
// Resolver and the context, errors are *pgerror.Error values with PostgreSQL's wording and a position.
func Build(c *bind.Context, statement parser.Node) (*plan.Plan, error) {
	rewritten := false
	p, err := bind.With(c, func(b bind.Binder) (*plan.Plan, error) {
		logical, err := b.Statement(statement)
		if err != nil {
			return nil, err
		}
		if found := b.Rewriting(); !c.DescribeOnly && (found.Replaced || len(found.Steps) > 0) {
			rewritten = true
			return logical.Plan, nil
		}
		return optimize(c, b, logical)
	})
	if err != nil || !rewritten {
		return p, err
	}
	return buildRewritten(c, statement, p)
}

// BuildCopyFrom plans COPY table (columns) FROM as an Insert over an Input that has the columns in the given order, or
// all visible columns if none are given. See bind.Binder.CopyFrom.
func BuildCopyFrom(
	c *bind.Context, table *catalog.Table, columns []*catalog.Column, statement *parser.Copy,
) (*plan.Plan, error) {
	ids := make([]catalog.ColumnID, len(columns))
	for i, column := range columns {
		ids[i] = column.ID
	}
	return build(c, func(b bind.Binder) (plan.Logical, error) { return b.CopyFrom(table, ids, statement) })
}

// BuildViewDelta plans the delta query of an incremental view. See bind.Binder.ViewDelta.
func BuildViewDelta(
	c *bind.Context, view *catalog.Table, source int,
) (p *plan.Plan, shape *incremental.Shape, err error) {
	p, err = build(c, func(b bind.Binder) (logical plan.Logical, err error) {
		logical, shape, err = b.ViewDelta(view, source)
		return logical, err
	})
	return p, shape, err
}

// BuildViewJoinKeys plans the query of bind.Binder.ViewJoinKeys.
func BuildViewJoinKeys(
	c *bind.Context, view *catalog.Table, source, join int,
) (p *plan.Plan, lock incremental.JoinLock, err error) {
	p, err = build(c, func(b bind.Binder) (logical plan.Logical, err error) {
		logical, lock, err = b.ViewJoinKeys(view, source, join)
		return logical, err
	})
	return p, lock, err
}

// BuildCall plans CALL. The plan returns one row with the procedure's input arguments.
func BuildCall(c *bind.Context, e *parser.Call) (call *bind.ProcedureCall, p *plan.Plan, err error) {
	p, err = build(c, func(b bind.Binder) (logical plan.Logical, err error) {
		call, logical, err = b.Call(e)
		return logical, err
	})
	return call, p, err
}

// build binds a statement with bindStatement, and then optimizes it unless c.DescribeOnly is set.
func build(c *bind.Context, bindStatement func(bind.Binder) (plan.Logical, error)) (*plan.Plan, error) {
	return bind.With(c, func(b bind.Binder) (*plan.Plan, error) {
		logical, err := bindStatement(b)
		if err != nil {
			return nil, err
		}
		return optimize(c, b, logical)
	})
}

// optimize completes the plan of a bound statement, unless c.DescribeOnly is set.
func optimize(c *bind.Context, b bind.Binder, logical plan.Logical) (*plan.Plan, error) {
	if c.DescribeOnly {
		return logical.Plan, nil
	}
	// Binding may have added to c.Disabled, so the options are read only now.
	if err := opt.Optimize(logical, b, optionsOf(c)); err != nil {
		return nil, err
	}
	b.Finish(logical.Plan)
	return logical.Plan, nil
}

func optionsOf(c *bind.Context) opt.Options {
	return opt.Options{
		Resolver: c.Resolver, Unlocked: c.WithoutLocks(),
		PlanMembers: c.PlanMembers, Disabled: c.Disabled,
		Values: c.Values, Hints: c.Hints, Findings: c.Findings,
	}
}

// BuildMemberScan plans the part of an Append in the plan outer that reads one member of a hierarchy.
func BuildMemberScan(c *bind.Context, outer *plan.Plan, n *plan.Append, member *catalog.Table) (*plan.Plan, error) {
	return bind.With(c, func(b bind.Binder) (*plan.Plan, error) {
		logical := b.Extend(outer)
		options := optionsOf(c)
		options.Hints = outer.Hints
		opt.OptimizeMember(logical, b, options, n, member)
		b.Finish(logical.Plan)
		return logical.Plan, nil
	})
}

// BuildMemberWrite plans the changes that a node of the plan outer makes to one member of a hierarchy.
func BuildMemberWrite(c *bind.Context, outer *plan.Plan, w plan.MemberWrite) (*plan.Plan, error) {
	return bind.With(c, func(b bind.Binder) (_ *plan.Plan, err error) {
		p := b.Extend(outer).Plan
		if p.Root, err = b.MemberWrite(w); err != nil {
			return nil, err
		}
		b.Finish(p)
		return p, nil
	})
}
