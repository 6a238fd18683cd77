package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// This file turns an execution into plan.Findings, and applies those to the next search. The idea is that of DB2's LEO
// (Stillger et al., VLDB 2001). The costs of accesses are corrected besides the numbers of rows, because a plan can
// also go wrong by not stopping as early as expected.

// An execution is misestimated if it reads at least minMisestimatedPairs, and either its work is misestimatedFactor
// times its whole estimated cost, or it sorts missedLimitFactor times the estimated rows for a LIMIT. With so many
// rows, a plan that stops early would have been cheaper than it seemed.
const minMisestimatedPairs, misestimatedFactor, missedLimitFactor = 1000, 4, 10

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
			if x.Role == plan.NoCorrection { // Using the fallback is a part of the plan.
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

// FindingsOf explains an execution of p that was misestimated. used are the findings from which p was made. unexpected
// has, for each table involved, the smallest number of its rows that could account for a finding. Both results are nil
// if the execution went well, or if the nodes of the plan are not to blame, as when a foreign key has done the reading.
func FindingsOf(
	p *plan.Plan, used *plan.Findings, nodes []plan.Observed,
) (_ *plan.Findings, unexpected map[catalog.ID]int64) {
	if used != nil && (used.Guess || used.EarlyMatches) { // Its estimates were not meant to be right.
		return nil, nil
	}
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

// Findings cannot show that a plan which the optimizer has rejected would have been much better than estimated. Guesses
// name the two common reasons for that: matches come early in some order, or few rows of a table take part in a join.

const (
	// earlyMatchFactor is how many times sooner than estimated a LIMIT ends under Findings.EarlyMatches.
	earlyMatchFactor = 1000
	// A scan is worth avoiding if its joins yield less than one in wasteFactor of its rows. Its cost is then multiplied
	// by avoidFactor.
	wasteFactor, avoidFactor = 40, 100
)

// GuessesAbout returns suppositions under which another plan would do far less work than an execution of p, which has
// yielded so many rows.
func GuessesAbout(p *plan.Plan, nodes []plan.Observed, rows int64) (guesses []*plan.Findings) {
	if rows >= vector.Size { // A Hedge would have to hold back too much.
		return nil
	}
	var largest, joined plan.Observed // the scan with the most work, and the topmost join above it
	var cut plan.RelationSet
	for _, n := range nodes {
		if n.Work > largest.Work {
			largest = n
		}
		if needsFirstRows(n.Node) {
			cut |= relationsOf(n.Node)
		}
	}
	if largest.Node == nil || !isRepeatable(p.Root) {
		return nil
	}
	own := relationsOf(largest.Node)
	if cut&own != 0 {
		guesses = append(guesses, &plan.Findings{EarlyMatches: true, Guess: true})
	}
	// If no rows are missing, the plans that avoid the scan were rejected for good reasons.
	widest, lacksRows := own, false
	for _, n := range nodes {
		expected := n.Node.Estimated().Rows * float64(n.Loops)
		lacksRows = lacksRows || (yieldsRelations(n.Node) && float64(n.Rows)*misestimatedFactor < expected)
		if set := relationsOf(n.Node); yieldsRelations(n.Node) && set&own == own && set >= widest {
			widest, joined = set, n
		}
	}
	if key := accessKeyOf(largest.Node); key.Whole && lacksRows && joined.Rows*wasteFactor < largest.Pairs {
		costs := map[plan.AccessKey]float64{{Table: key.Table, Whole: true}: avoidFactor * float64(largest.Pairs)}
		guesses = append(guesses, &plan.Findings{Costs: costs, Guess: true})
	}
	return guesses
}

// needsFirstRows reports whether a node could do with the first rows of its input in some order.
func needsFirstRows(n plan.Node) bool {
	switch x := n.(type) {
	case *plan.Limit:
		return x.Count != nil
	case *plan.Aggregate:
		return len(x.GroupBy) == 0 && !slices.ContainsFunc(x.Aggregates, func(a plan.AggregateItem) bool {
			return a.Function.Meaning != types.Min && a.Function.Meaning != types.Max
		})
	}
	return false
}

// expectsEarlyMatches reports whether the search is under Findings.EarlyMatches.
func (o *optimizer) expectsEarlyMatches() bool {
	return o.options.Findings != nil && o.options.Findings.EarlyMatches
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
	key, estimate := accessKeyOf(access), n.Estimated()
	cost := o.options.Findings.Costs[key]
	if key.Whole {
		cost += o.options.Findings.Costs[plan.AccessKey{Table: key.Table, Whole: true}]
	}
	estimate.Startup, estimate.Cost = estimate.Startup+cost, estimate.Cost+cost
	return n
}
