package opt

import (
	"math"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file turns an execution into plan.Findings, and applies those to the next search. The idea is that of DB2's LEO
// (Stillger et al., VLDB 2001). The costs of accesses are corrected besides the numbers of rows, because a plan can
// also go wrong by not stopping as early as expected.

// An execution is misestimated if it reads at least minMisestimatedPairs, and misestimatedFactor times as many as its
// whole estimated cost would allow.
const minMisestimatedPairs, misestimatedFactor = 1000, 4

// IsMisestimated reports whether an execution of p that has read so many pairs did far more work than estimated. Given
// exec.Query.Work instead, it tells whether FindingsOf is worth calling.
func IsMisestimated(p *plan.Plan, pairs int64) bool {
	return pairs >= minMisestimatedPairs && float64(pairs) > misestimatedFactor*p.Root.Estimated().Cost
}

// FindingsOf explains a misestimated execution of p. unexpected has, for each table involved, the smallest number of
// its rows that could account for a finding. Both are nil if the nodes of the plan are not to blame, as when a foreign
// key has done the reading.
func FindingsOf(p *plan.Plan, nodes []plan.Observed) (_ *plan.Findings, unexpected map[catalog.ID]int64) {
	var total, allowed int64
	fetched := map[plan.Node]int64{} // by the input of an IndexJoin
	for _, n := range nodes {
		total += n.Pairs
		switch x := n.Node.(type) {
		case *plan.IndexJoin:
			fetched[x.Input] = n.Pairs
		case *plan.Hedge: // Using the fallback is a part of the plan.
			allowed += int64(misestimatedFactor * min(x.Budget+x.Fallback.Estimated().Cost, math.MaxInt32))
		}
	}
	if !IsMisestimated(p, total-allowed) {
		return nil, nil
	}
	f := &plan.Findings{Rows: map[plan.RelationSet]float64{}, Costs: map[plan.AccessKey]float64{}}
	unexpected = map[catalog.ID]int64{}
	blame := func(table catalog.ID, rows int64) {
		if known, ok := unexpected[table]; !ok || rows < known {
			unexpected[table] = rows
		}
	}
	for _, n := range nodes {
		rows, isFetched := fetched[n.Node]
		key := accessKeyOf(n.Node)
		if key.Table != 0 && (n.Pairs+rows)*misestimatedFactor >= total {
			cost := float64(n.Pairs) + float64(rows)*lookupCost
			if key.Outer != 0 {
				cost += float64(n.Pairs) * lookupCost
			}
			f.Costs[key] += cost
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
	if o.options.Findings == nil {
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
