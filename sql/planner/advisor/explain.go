package advisor

import (
	"context"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/explain"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// maxUnrequestedPlanning is the planning time above which EXPLAIN recommends indexes only on request, because doing so
// plans the statement many times.
const maxUnrequestedPlanning = 250 * time.Millisecond

// AddToExplain looks for indexes that would improve the plan p, which was made from a statement in the context c.
// They become part of EXPLAIN's output only on request, because tools parse it. Otherwise they are passed to
// notice, unless that is nil.
func AddToExplain(
	ctx context.Context, c *bind.Context, statement parser.Node, p *plan.Plan, o *explain.Options,
	notice func(*pgerror.Error),
) error {
	isForPeople := o.Costs && o.Format == explain.TextFormat
	volunteers := notice != nil && isForPeople && o.Planning <= maxUnrequestedPlanning
	if !o.Recommend && !volunteers {
		return nil
	}
	list, err := Recommend(ctx, c.Resolver, p, func(r catalog.Resolver) (*plan.Plan, error) {
		other := *c
		other.Resolver, other.Unlocked = r, r
		return planner.Build(&other, statement)
	})
	if len(list) == 0 {
		return err
	}
	for _, r := range list {
		o.Recommendations = append(o.Recommendations, explain.Recommendation(r))
	}
	if !o.Recommend {
		notice(pgerror.Newf(pgerror.SuccessfulCompletion, "index recommendation: %s", Statements(list)).
			WithDetail("The estimated cost would fall from %.2f to %.2f.", Cost(p), list[len(list)-1].Cost))
	}
	return nil
}

// Statements returns the statements of some recommendations on one line.
func Statements(list []Recommendation) string {
	var statements []string
	for _, r := range list {
		statements = append(statements, r.Statement)
	}
	return strings.Join(statements, " ")
}
