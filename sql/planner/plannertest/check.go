package plannertest

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// CheckPlan checks that a plan is well formed, as plan.Builder.VerifyStatement defines it, and ready for execution.
func CheckPlan(p *plan.Plan) (err error) {
	var b plan.Builder
	b.Begin(context.Background(), nil)
	defer b.End(&err)
	var result []plan.ColumnID
	for _, c := range p.Columns {
		result = append(result, c.ID)
	}
	return errors.Join(b.VerifyStatement(p.Root, result), checkPhysical(p.Root))
}

// checkPhysical checks that all joins of a tree have an order, and that its scans read suitable indexes.
func checkPhysical(n plan.Node) (err error) {
	switch x := n.(type) {
	case *plan.JoinGroup:
		return errors.New("a join group is left over")
	case *plan.Scan:
		for _, c := range x.Columns {
			if !plan.IndexContains(x.Table, x.Index, c.Column) {
				return fmt.Errorf("index %s lacks column %d", x.Index.Name, c.Column)
			}
		}
	}
	plan.VisitNodeScalars(n, func(s plan.Scalar) {
		plan.Walk(s, func(x plan.Scalar) {
			if q, ok := x.(*plan.Subquery); ok {
				err = errors.Join(err, checkPhysical(q.Query))
			}
		})
	})
	for _, input := range n.Inputs() {
		err = errors.Join(err, checkPhysical(input))
	}
	return err
}
