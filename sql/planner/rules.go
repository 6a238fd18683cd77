package planner

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// rewriter plans the statements into which rules turn one statement. See sql/planner/bind/rule.go.
type rewriter struct {
	c         bind.Context
	statement parser.Node
	// whole collects the plans as its Steps.
	whole *plan.Plan
	// queries counts the steps other than NOTIFY.
	queries int
	// original is true if the statement itself is among the steps.
	original bool
}

// buildRewritten plans a statement to which rules apply. described is the result of binding the statement alone.
func buildRewritten(c *bind.Context, statement parser.Node, described *plan.Plan) (*plan.Plan, error) {
	r := &rewriter{c: *c, statement: statement, whole: &plan.Plan{
		Root: &plan.Values{}, Tag: described.Tag, Strict: described.Strict, Epoch: c.Resolver.Epoch(),
		Rewritten:    &plan.Rewritten{Counted: -1, Returning: -1},
		ReadsHistory: described.ReadsHistory, AwaitsValues: described.AwaitsValues,
	}}
	if len(c.AutoParameters) > 0 {
		// The steps would not agree on the parameters, because each uses different parts of the statement.
		r.c.AutoParameters, r.whole.DependsOnLiterals = nil, true
	} else {
		r.c.ParameterTypes, r.whole.Parameters = described.Parameters, described.Parameters
	}
	if err := r.expand(nil); err != nil {
		return nil, err
	}
	if r.queries > 1 && bind.HasWith(statement) {
		return nil, pgerror.New(pgerror.FeatureNotSupported,
			"WITH cannot be used in a query that is rewritten by rules into multiple queries")
	}
	return r.whole, nil
}

// expand plans the statement at the end of a path, and the actions of the rules that apply to it.
func (r *rewriter) expand(path []bind.RuleStep) error {
	c := r.c
	c.RulePath = path
	var found bind.Rewriting
	own, err := bind.With(&c, func(b bind.Binder) (*plan.Plan, error) {
		logical, err := b.Statement(r.statement)
		if err != nil {
			return nil, err
		}
		found = b.Rewriting()
		if found.Replaced {
			logical.Plan.Root = &plan.Values{}
			b.Finish(logical.Plan)
			return logical.Plan, nil
		}
		return optimize(&c, b, logical)
	})
	if err != nil {
		return err
	}
	r.dependOn(own)
	if !found.Replaced && found.Tag == plan.TagInsert {
		r.add(own, path, found)
	}
	for _, step := range found.Steps {
		if err := r.expand(append(slices.Clip(path), step)); err != nil {
			return err
		}
	}
	if !found.Replaced && found.Tag != plan.TagInsert {
		r.add(own, path, found)
	}
	return nil
}

// dependOn gives the whole plan the properties and dependencies of one of its statements.
func (r *rewriter) dependOn(p *plan.Plan) {
	w := r.whole
	w.Bytes += p.Bytes
	w.Changed, w.Locked = append(w.Changed, p.Changed...), append(w.Locked, p.Locked...)
	w.Settings = append(w.Settings, p.Settings...)
	if w.Literals == nil {
		w.Literals = p.Literals // The statement's own plan comes first.
	}
	w.Volatile = w.Volatile || p.Volatile
	w.CallsRoutines = w.CallsRoutines || p.CallsRoutines
	w.CallsVolatileRoutines = w.CallsVolatileRoutines || p.CallsVolatileRoutines
	w.Assumptions.Add(&p.Assumptions)
	if p.Epoch != w.Epoch {
		w.Epoch = 0
	}
}

// add appends a step. The row count is that of the original statement or else of the last action of an INSTEAD rule
// that is the same kind of statement; see "Rules and Command Status" in the PostgreSQL manual.
func (r *rewriter) add(p *plan.Plan, path []bind.RuleStep, found bind.Rewriting) {
	w, steps := r.whole, r.whole.Rewritten
	isOriginal := len(path) == 0
	replacesOriginal := !isOriginal && found.Tag == w.Tag && path[len(path)-1].Instead()
	if isOriginal || (replacesOriginal && !r.original) {
		steps.Counted, r.original = len(steps.Steps), isOriginal
	}
	if len(p.Columns) > 0 && found.Tag != plan.TagSelect {
		steps.Returning, w.Columns, w.Metadata = len(steps.Steps), p.Columns, p.Metadata
		result := &plan.Values{}
		for _, c := range p.Columns {
			result.Columns = append(result.Columns, c.ID)
		}
		w.Root = result
	}
	if !found.Notifies {
		r.queries++
	}
	r.addHinting(p)
	p.Tag, steps.Steps = found.Tag, append(steps.Steps, p)
}

// addHinting merges the results of a step's hints into those of the whole plan. A hint needs to apply to only one step.
// The whole plan has no outline, because the steps can use the same name for different relations.
func (r *rewriter) addHinting(p *plan.Plan) {
	w := r.whole
	w.PlanID = (w.PlanID*31+p.PlanID)&math.MaxInt64 | 1
	w.TriedID = w.PlanID
	if w.Hints == nil {
		w.Hints, w.HintResults = p.Hints, slices.Clone(p.HintResults)
	}
	for i, result := range p.HintResults {
		if !result.Absent && (w.HintResults[i].Absent || result.Problem != "") {
			w.HintResults[i] = result
		}
	}
}
