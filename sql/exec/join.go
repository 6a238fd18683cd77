package exec

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// join compiles a plan.Join into a lateral join, a merge join or a hash join.
func (b *builder) join(n *plan.Join) (Operator, schema, error) {
	left, leftSchema, err := b.build(n.Left)
	if err != nil {
		return nil, nil, err
	}
	var right Operator
	var rightSchema schema
	before := b.effects
	var goal rowGoal
	if n.Method == plan.Merge || n.BindsValues() {
		goal = b.goal
	}
	lazy := mayStopEarly(n, b.goal)
	if lazy {
		goal = goalOf(firstPageRows, n.Right)
	}
	uses, err := b.inner(func() (err error) {
		right, rightSchema, err = b.buildFor(demandOnRight(n, b.demand), goal, n.Right)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	lazy = lazy && b.effects.calls == before.calls // Volatile calls would be interleaved with those of other nodes.
	lateral := false
	var outer []outerUse
	for _, id := range uses.columns {
		u := b.use(id, leftSchema)
		if u.position >= 0 {
			lateral = true
			outer = append(outer, u)
		}
	}
	if n.BindsValues() {
		j := &valuesJoin{rt: b.rt, left: left, right: right, outer: outer, values: newVectors(leftSchema.types())}
		if p, ok := b.stats[n.Left].op.(*project); ok && n.DefersErrors {
			j.items = p.items
		}
		return j, slices.Concat(leftSchema, rightSchema), nil
	}
	p, out, err := b.joinOutput(n.Kind, leftSchema, rightSchema, n.On)
	if err != nil {
		return nil, nil, err
	}
	if lateral || n.Lateral {
		if n.Kind == plan.Right || n.Kind == plan.Full {
			return nil, nil, internalf("a lateral right or full join")
		}
		p.pace = b.paceSince(before)
		if p.pace.lasting && (n.Kind == plan.Semi || n.Kind == plan.Anti) {
			p.pace.demand = nextRowOnly
		}
		j := &lateralJoin{rt: b.rt, left: left, right: right, output: p, outer: outer}
		if !p.pace.volatile && !p.pace.lasting {
			j.memo = b.memoized(right, rightSchema, outer)
			j.memo.valid.fixed = !p.pace.stable
			j.right = j.memo
		}
		j.batched, err = b.batchReads(n.Right, outer)
		return j, out, err
	}
	if (n.Kind == plan.Semi || n.Kind == plan.Anti) && len(n.On) == 0 {
		p.right = nil // the right columns are never read
	}
	base := storedJoin{
		kind: n.Kind, left: left, right: right, output: p, nullEqual: n.NullEqual,
		nullAware: n.NullAware && n.Kind == plan.Anti,
	}
	if base.leftKeys, err = leftSchema.positions(n.EqualLeft); err != nil {
		return nil, nil, err
	}
	if base.rightKeys, err = rightSchema.positions(n.EqualRight); err != nil {
		return nil, nil, err
	}
	if n.Method == plan.Merge && len(n.EqualLeft) > 0 && !base.nullAware {
		var key schema
		for _, p := range base.rightKeys {
			key = append(key, rightSchema[p])
		}
		return &mergeJoin{
			storedJoin: base, group: newSpool(b.rt, rightSchema.types()), key: newRowStore(b.rt, key.types()),
		}, out, nil
	}
	j, err := b.hashJoin(n, base, leftSchema, rightSchema, lazy)
	if err != nil {
		return nil, nil, err
	}
	return j, out, nil
}

// demandOnRight returns how many rows of a join's right input are certain to be read (see demand), given the same for
// its left input.
func demandOnRight(n *plan.Join, left demand) demand {
	switch {
	case n.Lateral && (n.Kind == plan.Semi || n.Kind == plan.Anti):
		return nextRowOnly
	case n.Lateral || n.Method == plan.Merge:
		return left
	}
	return nil // Whole batches of the right input are stored, usually all of them.
}

// storedJoin is the state shared by the hash and merge joins, which buffer rows of the right input.
type storedJoin struct {
	kind                 plan.JoinKind
	left, right          Operator
	output               *joinOutput
	leftKeys, rightKeys  []int
	nullEqual, nullAware bool
	marks                []uint64
	keys                 []*vector.Vector
}
