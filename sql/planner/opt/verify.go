package opt

import (
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// The checks in this file run only if assertions are enabled.

// verify checks the statement's whole tree after a pass.
func (o *optimizer) verify(pass string, root plan.Node) {
	if !invariants.Enabled {
		return
	}
	var result []plan.ColumnID
	for _, column := range o.logical.Plan.Columns {
		result = append(result, column.ID)
	}
	if err := o.VerifyStatement(root, result); err != nil {
		o.violated(pass, err.Error(), root)
	}
}

// maxStepwiseColumns is the number of columns up to which a statement is also verified after each step, which takes
// quadratic time.
const maxStepwiseColumns = 300

// verifyStep checks the result of rewriting the node before under some additional conditions. The result must be well
// formed, must yield the wanted columns, and must not need outer columns that the original did not. It is meant to be
// deferred, so it receives a pointer to the result, which is nil if planning has ended with a panic.
func (o *optimizer) verifyStep(
	pass string, before plan.Node, conditions []plan.Scalar, wanted []plan.ColumnID, result *plan.Node,
) {
	if *result == nil || len(o.Metadata) > maxStepwiseColumns {
		return
	}
	allowed, err := o.Verify(plan.WithFilter(before, conditions))
	if err != nil {
		o.violated(pass, "before the step, "+err.Error(), before)
	}
	free, err := o.Verify(*result)
	switch {
	case err != nil:
		o.violated(pass, err.Error(), *result)
	case !free.SubsetOf(allowed):
		o.violated(pass, "the result refers to outer columns that the original did not", before, *result)
	case !plan.ColumnSetOf(wanted...).SubsetOf(plan.ColumnSetOf((*result).Output()...)):
		o.violated(pass, "the result lacks columns of the original", before, *result)
	}
}

func (o *optimizer) violated(pass, problem string, trees ...plan.Node) {
	for _, n := range trees {
		problem += "\n" + plan.Dump(n)
	}
	// Only the statement fails, so that the query generator can go on to shrink it.
	o.Check(pgerror.Newf(pgerror.Internal, "invalid plan in the pass %q, after the rewrites [%s]: %s", pass,
		o.AppliedRewrites, problem))
}
