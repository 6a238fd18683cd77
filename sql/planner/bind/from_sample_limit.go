package bind

import (
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file binds the sampling methods of extensions, which limit either the rows or the time.

// samplingHandler returns the function of an extension that stands for the method of a sample, or nil if no extension
// has such a method. It does not check that the extension is installed.
func samplingHandler(e *parser.TableSample) *types.Overload {
	members := types.MemberFunctions(e.Method[len(e.Method)-1])
	if len(members) == 0 || members[0].Return != types.SamplingHandler {
		return nil
	}
	return members[0]
}

// isLimitedSample reports whether a sample names the method of an installed extension.
func (b *binder) isLimitedSample(e *parser.TableSample) bool {
	members, err := b.membersNamedBy(&parser.Call{Names: e.Method})
	b.Check(err)
	return len(members) > 0 && samplingHandler(e) != nil
}

// limitedSample takes a number of random rows from node, or the rows that it yields within a time.
func (b *binder) limitedSample(s *scope, e *parser.TableSample, node plan.Node) (plan.Node, error) {
	method, t := samplingHandler(e).Name, types.Int8
	if samplingHandler(e).Meaning == types.TimedSample {
		t = types.Float8
	}
	if e.Seed != nil {
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported, "tablesample method %s does not support REPEATABLE",
			method)
	}
	argument, err := b.sampleArgument(s, e.Arguments[0], t, "TABLESAMPLE")
	if err != nil {
		return nil, err
	}
	var limit plan.Scalar = plan.DeclaredCall(retrySafeFunction(method, t), []plan.Scalar{argument},
		func(_ *types.Context, a []types.Datum) (types.Datum, error) { return a[0], checkSampleLimit(t, a[0]) })
	if t == types.Float8 {
		return &plan.Limit{Input: node, Milliseconds: limit}, nil
	}
	if k, ok := argument.(*plan.Constant); ok && checkSampleLimit(t, k.Value) == nil {
		limit = k // The optimizer can then estimate the rows.
	}
	order := plan.Item{ID: b.NewColumn("random", types.Float8), Value: randomFraction()}
	shuffled := &plan.Sort{
		Input: &plan.Project{Input: node, Keep: node.Output(), Items: []plan.Item{order}},
		Keys:  []plan.OrderKey{{ID: order.ID}},
	}
	return &plan.Limit{Input: shuffled, Count: limit}, nil
}

func checkSampleLimit(t *types.T, limit types.Datum) error {
	switch {
	case limit.Null:
		return pgerror.New(pgerror.InvalidTablesampleArgument, "TABLESAMPLE parameter cannot be null")
	case t == types.Int8 && limit.I < 0:
		return pgerror.New(pgerror.InvalidTablesampleArgument, "sample size must not be negative")
	case t == types.Float8 && !(limit.Float() >= 0):
		return pgerror.New(pgerror.InvalidTablesampleArgument, "sample collection time must not be negative")
	}
	return nil
}
