package bind

import (
	"math/rand/v2"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// sample applies TABLESAMPLE to node, which reads the relation r. Tables have no pages, so both SYSTEM and BERNOULLI
// choose individual rows, either at random or, with REPEATABLE, by a hash of the seed and the primary key.
func (b *binder) sample(s *scope, e *parser.TableReference, node plan.Node, r *relation) (plan.Node, error) {
	method := strings.TrimPrefix(strings.Join(e.Sample.Method, "."), "pg_catalog.")
	limited := b.isLimitedSample(e.Sample)
	switch {
	case r.table == nil:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"TABLESAMPLE clause can only be applied to tables and materialized views")
	case method != "bernoulli" && method != "system" && !limited:
		return nil, b.fail(e.Sample.Position, pgerror.UndefinedObject, "tablesample method %s does not exist", method)
	case len(e.Sample.Arguments) != 1:
		return nil, b.fail(e.Sample.Position, pgerror.InvalidTablesampleArgument,
			"tablesample method %s requires 1 argument, not %d", method, len(e.Sample.Arguments))
	case limited:
		return b.limitedSample(s, e.Sample, node)
	}
	percent, err := b.sampleArgument(s, e.Sample.Arguments[0], types.Float4, "TABLESAMPLE")
	if err != nil {
		return nil, err
	}
	random := randomFraction()
	if e.Sample.Seed != nil {
		seed, err := b.sampleArgument(s, e.Sample.Seed, types.Float8, "REPEATABLE")
		if err != nil {
			return nil, err
		}
		key := node.Output()
		if r.scan != nil {
			key = primaryKeyOf(r.scan)
		}
		random = b.repeatableRandom(seed, key)
	}
	chosen, err := b.operator("<", random,
		b.fold(plan.InternalCall("share", 'i', types.Float8, []plan.Scalar{percent}, percentToFraction)), e.Position)
	return &plan.Filter{Input: node, Conditions: []plan.Scalar{chosen}}, err
}

func (b *binder) sampleArgument(s *scope, e parser.Expression, t *types.T, what string) (v plan.Scalar, err error) {
	err = s.within(clause{name: "functions in FROM"}, func() (err error) {
		v, err = b.scalar(s, e)
		return err
	})
	if err != nil {
		return nil, err
	}
	converted, ok, err := b.coerce(v, t, types.AssignmentCast, leftmost(e))
	if err == nil && !ok {
		err = b.fail(leftmost(e), pgerror.DatatypeMismatch, "argument of %s must be type %s, not type %s", what,
			t, v.Type())
	}
	return converted, err
}

func percentToFraction(_ *types.Context, percent []types.Datum) (types.Datum, error) {
	if percent[0].Null {
		return types.DNull, pgerror.New(pgerror.InvalidTablesampleArgument, "TABLESAMPLE parameter cannot be null")
	}
	if p := percent[0].Float(); p >= 0 && p <= 100 {
		return types.Float(p / 100), nil
	}
	return types.DNull, pgerror.New(pgerror.InvalidTablesampleArgument, "sample percentage must be between 0 and 100")
}

// randomFraction returns a random number in [0, 1).
func randomFraction() *plan.Call {
	f := retrySafeFunction("random", types.Float8)
	f.Traits |= types.Stateless
	return plan.DeclaredCall(f, nil,
		func(*types.Context, []types.Datum) (types.Datum, error) { return types.Float(rand.Float64()), nil })
}

// repeatableRandom returns a pseudorandom number in [0, 1) that depends only on a seed and the key columns.
func (b *binder) repeatableRandom(seed plan.Scalar, key []plan.ColumnID) *plan.Call {
	arguments := []plan.Scalar{seed}
	for _, id := range key {
		arguments = append(arguments, b.Variable(id))
	}
	return plan.InternalCall("repeatable", 'i', types.Float8, arguments,
		func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null {
				return types.DNull, pgerror.New(pgerror.InvalidTablesampleRepeat,
					"TABLESAMPLE REPEATABLE parameter cannot be null")
			}
			var hash uint64
			for i, d := range a {
				hash = types.HashTo(hash, arguments[i].Type(), d)
			}
			return types.Float(float64(rand.NewPCG(hash, hash).Uint64()>>11) / (1 << 53)), nil
		})
}
