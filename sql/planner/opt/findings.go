package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file turns an execution into plan.Findings, and applies those to the next search. The idea is that of DB2's LEO
// (Stillger et al., VLDB 2001). The costs of accesses are corrected besides the numbers of rows, because a plan can
// also go wrong by not stopping as early as expected.

// An execution is misestimated if it reads at least minMisestimatedPairs, and either its work is misestimatedFactor
// times its whole estimated cost, or it sorts missedLimitFactor times the estimated rows for a LIMIT. With so many
// rows, a plan that stops early would have been cheaper than it seemed.
const minMisestimatedPairs, misestimatedFactor, missedLimitFactor = 1000, 4, 10

// MayBeMisestimated reports whether FindingsOf is worth calling for an execution with the given exec.Query.Work.
func MayBeMisestimated(work int64) bool { return work >= minMisestimatedPairs }

// isMisestimated reports whether an execution went far worse than estimated.
func isMisestimated(p *plan.Plan, nodes []plan.Observed, work int64) bool {
	observed := make(map[plan.Node]plan.Observed, len(nodes))
	for _, n := range nodes {
		observed[n.Node] = n
	}
	expected := p.Root.Estimated().Cost
	for _, n := range nodes {
		switch x := n.Node.(type) {
		case *plan.Hedge:
			if !x.Trial { // Using the fallback is a part of the plan.
				expected += x.Budget + x.Fallback.Estimated().Cost
			}
		case *plan.Sort:
			rows := observed[x.Input].Rows / max(1, n.Loops)
			if x.Limit > 0 && rows >= minMisestimatedPairs && float64(rows) > missedLimitFactor*x.Rows {
				return true
			}
		}
		expected += subqueryCost(n.Node, observed)
	}
	return float64(work) > misestimatedFactor*expected
}

// subqueryCost returns the estimated cost of the runs of a node's subqueries, which that of the node leaves out.
func subqueryCost(n plan.Node, observed map[plan.Node]plan.Observed) (cost float64) {
	rows := n.Estimated().Rows
	for _, in := range n.Inputs() {
		rows = max(rows, in.Estimated().Rows)
	}
	visitSubqueries(n, func(q *plan.Subquery) {
		e, need := q.Query.Estimated(), needOf(q, q.Query.Estimated().Rows)
		cost += min(float64(observed[q.Query].Loops), max(1, rows)) * need.costOf(e.Startup, e.Cost)
	})
	return cost
}

// FindingsOf explains an execution of p that was misestimated. unexpected has, for each table involved, the smallest
// number of its rows that could account for a finding. Both are nil if the execution went well, or if the nodes of the
// plan are not to blame, as when a foreign key has done the reading.
func FindingsOf(p *plan.Plan, nodes []plan.Observed) (_ *plan.Findings, unexpected map[catalog.ID]int64) {
	var total, work int64
	for _, n := range nodes {
		total, work = total+n.Pairs, work+n.Work
	}
	if total < minMisestimatedPairs || !isMisestimated(p, nodes, work) {
		return nil, nil
	}
	fetched := map[plan.Node]int64{} // by the input of an IndexJoin
	for _, n := range nodes {
		if x, ok := n.Node.(*plan.IndexJoin); ok {
			fetched[x.Input] = n.Work
		}
	}
	f := &plan.Findings{Rows: map[plan.RelationSet]float64{}, Costs: map[plan.AccessKey]float64{}}
	unexpected = map[catalog.ID]int64{}
	blame := func(table catalog.ID, rows int64) {
		if known, ok := unexpected[table]; !ok || rows < known {
			unexpected[table] = rows
		}
	}
	for _, n := range nodes {
		fetching, isFetched := fetched[n.Node]
		key := accessKeyOf(n.Node)
		if key.Table != 0 && (n.Work+fetching)*misestimatedFactor >= work {
			f.Costs[key] += float64(n.Work+fetching) / float64(max(1, n.Loops))
			blame(key.Table, n.Pairs)
		}
		if isFetched || !yieldsRelations(n.Node) || n.Loops != 1 || n.Rows < int64(n.Node.Estimated().Rows) {
			continue
		}
		if set := relationsOf(n.Node); set != 0 && !plan.SimilarRows(float64(n.Rows), n.Node.Estimated().Rows) {
			f.Rows[set] = math.Max(f.Rows[set], float64(n.Rows))
			if _, isScan := n.Node.(*plan.Scan); isScan {
				blame(key.Table, n.Rows)
			}
		}
	}
	return f, unexpected
}

// Contradict reports whether an execution has shown a scan or a join to have far fewer rows than earlier findings say.
// f may be nil.
func Contradict(nodes []plan.Observed, f *plan.Findings) bool {
	return f != nil && slices.ContainsFunc(nodes, func(n plan.Observed) bool {
		isComplete := n.Ended && n.Loops == 1 && yieldsRelations(n.Node)
		return isComplete && float64(n.Rows+1)*misestimatedFactor < f.Rows[relationsOf(n.Node)]
	})
}

// yieldsRelations reports whether the rows of a physical node are those of a scan or a join in the memo.
func yieldsRelations(n plan.Node) bool {
	switch n.(type) {
	case *plan.Scan, *plan.Append, *plan.IndexJoin, *plan.LookupJoin, *plan.Join:
		return true
	}
	return false
}

// relationsOf returns the relations of which the rows of a tree or a group consist.
func relationsOf(n plan.Node) (set plan.RelationSet) {
	if origin := plan.OriginOf(n); origin != nil && origin.Relation != 0 {
		set = 1 << origin.Relation
		switch n.(type) {
		case *plan.LookupJoin, *plan.IndexJoin:
		default:
			return set
		}
	}
	for _, input := range n.Inputs() {
		set |= relationsOf(input)
	}
	return set
}

// accessKeyOf identifies a scan or a lookup join. The key is zero for other nodes.
func accessKeyOf(n plan.Node) plan.AccessKey {
	switch x := n.(type) {
	case *plan.Scan:
		if x.Search != nil {
			return plan.AccessKey{Table: x.Table.ID}
		}
		return plan.AccessKey{Table: x.Table.ID, Index: x.Index.ID, Whole: x.Spans == nil}
	case *plan.LookupJoin:
		return plan.AccessKey{Table: x.Table.ID, Index: x.Index.ID, Outer: relationsOf(x.Input)}
	}
	return plan.AccessKey{}
}

// withFoundRows raises the estimated rows of a scan, or of a join of the given parts, to those that it has yielded.
func (o *optimizer) withFoundRows(rows float64, parts ...plan.Node) float64 {
	if o.options.Findings == nil || o.replanning > 0 { // The latter has conditions that the execution did not.
		return rows
	}
	var set plan.RelationSet
	for _, part := range parts {
		set |= relationsOf(part)
	}
	return math.Max(rows, o.options.Findings.Rows[set])
}

// withFoundCost adds the cost that an access has had to a new node, which may be nil or an IndexJoin above the access.
// It counts as startup cost, because the execution has paid it even if a LIMIT ended that early.
func (o *optimizer) withFoundCost(n plan.Node) plan.Node {
	if o.options.Findings == nil || n == nil {
		return n
	}
	access := n
	if fetch, ok := n.(*plan.IndexJoin); ok {
		access = fetch.Input
	}
	cost, estimate := o.options.Findings.Costs[accessKeyOf(access)], n.Estimated()
	estimate.Startup, estimate.Cost = estimate.Startup+cost, estimate.Cost+cost
	return n
}
