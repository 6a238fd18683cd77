package opt

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/boolean"
)

// Hints only choose among plans that are correct anyway. The search prefers the candidate with the fewest violations of
// them, and compares costs only among equals. Unlike a penalty in the cost, that leaves the estimates meaningful, and
// cannot be outweighed.

// The weights of violations. A sequential scan that a LIMIT above may still turn into the requested nearest-neighbor
// search is a slightViolation. So is reading all of the one requested index, which is not reported, but makes a join
// look up its rows there if it can.
const slightViolation, violation = 1, 1000

// hinting holds the hints of a statement, with their names resolved.
type hinting struct {
	list  []*boundHint
	scans map[plan.RelationID]*boundHint
	// inlined has the relations in the query of each CTE that has replaced its scan.
	inlined map[plan.RelationID]leafSet
	// violations caches the results of optimizer.violations.
	violations map[plan.Node]int
}

// boundHint is a hint within one statement.
type boundHint struct {
	*hint.Hint
	// result has a Problem from the start if the hint cannot be used at all.
	result hint.Result
	// named has, for each of Relations, all relations with that name.
	named [][]plan.RelationID
	// joins are those that the hint is about, in the parts of the statement that have entered the memo.
	joins []hintedJoin
	// ambiguous is set if a name has had several meanings in one join, and applied once Rows has changed an estimate.
	ambiguous, applied bool
}

// hintedJoin is a join of the relations all. Only a Leading specifies its sides.
type hintedJoin struct{ all, outer, inner leafSet }

// bindHints prepares the hints in the options, if there are any.
func (o *optimizer) bindHints() {
	if o.options.Hints == nil {
		return
	}
	o.hints = &hinting{
		scans: map[plan.RelationID]*boundHint{}, inlined: map[plan.RelationID]leafSet{},
		violations: map[plan.Node]int{},
	}
	byName := map[string][]plan.RelationID{}
	numbered, _ := numberedNames(o.Relations)
	for i, r := range o.Relations {
		for _, name := range []string{r.Name, numbered[i]} {
			byName[name] = append(byName[name], plan.RelationID(i+1))
		}
	}
	for i := range o.options.Hints.List {
		h := &boundHint{Hint: &o.options.Hints.List[i]}
		o.Charge(plan.NodeBytes + 32*int64(len(h.Text)))
		h.result = hint.Result{Text: h.Text, Problem: h.Problem}
		for _, name := range h.Relations {
			h.named = append(h.named, byName[name])
			if byName[name] == nil {
				h.result.Problem, h.result.Absent = fmt.Sprintf("the statement has no relation %q", name), true
			}
		}
		switch h.Kind {
		case hint.Scan:
			for _, id := range h.named[0] {
				o.hints.scans[id] = h
			}
		case hint.Setting:
			h.result.Problem = o.applySetting(h.Name, h.Value)
		}
		o.hints.list = append(o.hints.list, h)
	}
}

func (o *optimizer) applySetting(name, value string) (problem string) {
	method := plan.MethodSettings[name]
	on, ok := boolean.Parse(value)
	switch {
	case method == 0:
		return "a hint can set only the parameters that enable Cairn's plan methods"
	case !ok:
		return "the parameter requires a Boolean value"
	case on:
		o.options.Disabled &^= method
	default:
		o.options.Disabled |= method
	}
	return ""
}

// noteInlined makes the name of a CTE's scan stand for the query that replaces it.
func (o *optimizer) noteInlined(scan *plan.CTEScan, query plan.Node) {
	plan.MarkLeaf(query, scan.Relation)
	if o.hints != nil {
		o.hints.inlined[scan.Relation] = o.shapeOf(query).leaves
	}
}

// leavesNamed returns the relations for which the name of a relation stands.
func (o *optimizer) leavesNamed(id plan.RelationID) (s leafSet) {
	o.Poll()
	for inner := o.Relations[id-1].First; inner <= id; inner++ {
		s.Add(plan.ColumnID(inner))
		s.Union(o.hints.inlined[inner])
	}
	return s
}

// locateJoinHints finds the hints whose relations all occur in a normalized tree of joins.
func (o *optimizer) locateJoinHints(n plan.Node) {
	if o.hints == nil {
		return
	}
	for _, h := range o.hints.list {
		if len(h.named) < 2 {
			continue
		}
		sets := o.resolveNames(h, o.shapeOf(n).leaves)
		all := unionOf(sets...)
		if sets == nil || slices.ContainsFunc(h.joins, func(j hintedJoin) bool { return j.all.Intersects(all) }) {
			continue
		}
		if h.Kind != hint.Leading {
			h.joins = append(h.joins, hintedJoin{all: all})
		}
		for _, s := range h.Steps {
			outer, inner := unionOf(sets[s.Begin:s.Middle]...), unionOf(sets[s.Middle:s.End]...)
			h.joins = append(h.joins, hintedJoin{unionOf(outer, inner), outer, inner})
		}
	}
}

// resolveNames returns the part of present for which each name in a hint stands, or nil unless each has one meaning.
func (o *optimizer) resolveNames(h *boundHint, present leafSet) []leafSet {
	sets := make([]leafSet, len(h.named))
	for i, ids := range h.named {
		for _, id := range ids {
			leaves := o.leavesNamed(id)
			leaves.Intersect(present)
			switch {
			case leaves.Empty():
			case sets[i].SubsetOf(leaves):
				sets[i] = leaves
			default:
				h.ambiguous = true
				return nil
			}
		}
		if sets[i].Empty() {
			return nil
		}
	}
	return sets
}

// violations returns the total weight of the choices in a physical tree that contradict a hint.
func (o *optimizer) violations(n plan.Node) int {
	if o.hints == nil {
		return 0
	}
	total, known := o.hints.violations[n]
	if known {
		return total
	}
	o.Charge(plan.NodeBytes / 4) // The cache keeps rejected candidates alive.
	s := o.stepOf(n)
	for _, a := range s.accesses {
		h := o.hints.scans[a.Relation]
		total = max(total, o.accessViolation(h, a))
		if h != nil && a.Whole && slices.Equal(h.Indexes, []string{a.Indexes[0].Name}) {
			total = max(total, slightViolation)
		}
	}
	if s.join != nil {
		for _, h := range o.hints.list {
			if h.forbids(s.join) {
				total += violation
			}
		}
	}
	for _, in := range s.below {
		total += o.violations(in)
	}
	o.hints.violations[n] = total
	return total
}

// prefers reports whether the plan a is better than b.
func (o *optimizer) prefers(a, b plan.Node) bool {
	return cmp.Or(o.violations(a)-o.violations(b), cmp.Compare(a.Estimated().Cost, b.Estimated().Cost)) < 0
}

// accessViolation returns the weight with which an access violates a scan hint, which may be nil.
func (o *optimizer) accessViolation(h *boundHint, a plan.Access) int {
	switch {
	case h == nil, o.lacksIndexes(h, a): // A hint that names indexes applies to the members that have them.
		return 0
	case h.Negated:
		usesMethod := a.Method == h.Method && (a.Method != hint.SeqScan || a.Also == 0)
		usesVariant := a.Method == hint.IndexOnlyScan && h.Method == hint.IndexScan
		if usesMethod || usesVariant {
			return violation
		}
		return 0
	case (a.Method|a.Also)&h.Method != 0 && (!a.Aimless || h.SelectsIndexes()) &&
		!slices.ContainsFunc(a.Indexes, func(ix *catalog.Index) bool { return !o.allowsIndex(h, a, ix) }):
		return 0
	case a.Method == hint.SeqScan && h.Method == hint.IndexScan && h.SelectsIndexes() &&
		slices.ContainsFunc(allIndexes(a.Table), func(ix *catalog.Index) bool {
			return !ix.IsOrdered() && o.allowsIndex(h, a, ix)
		}):
		return slightViolation
	}
	return violation
}

// lacksIndexes reports whether the table of an access has none of the indexes that a hint allows.
func (o *optimizer) lacksIndexes(h *boundHint, a plan.Access) bool {
	return !slices.ContainsFunc(allIndexes(a.Table), func(ix *catalog.Index) bool { return o.allowsIndex(h, a, ix) })
}

func (o *optimizer) allowsIndex(h *boundHint, a plan.Access, ix *catalog.Index) bool {
	return h.AllowsIndex(ix.Name) || h.AllowsIndex(cmp.Or(o.parentIndex(a, ix), ix).Name)
}

// forbids reports whether a join contradicts the hint, or leaves no way to make a join that the hint asks for.
func (h *boundHint) forbids(s *shape) bool {
	return h.Kind != hint.Rows && slices.ContainsFunc(h.joins, func(j hintedJoin) bool {
		switch {
		case !sameLeaves(j.all, s.leaves):
			return !h.Negated && j.splitBy(s.leaves) && !j.splitBy(s.outer.leaves) && !j.splitBy(s.inner.leaves)
		case h.Kind == hint.Join:
			return (s.method == h.Method) == h.Negated ||
				(s.method == hint.ReducedJoin && h.Method == hint.HashJoin) // It includes one.
		}
		return !sameLeaves(j.outer, s.outer.leaves) && (h.Directed || !sameLeaves(j.inner, s.outer.leaves))
	})
}

// splitBy reports whether a set has both some but not all of the join's relations, and others.
func (j *hintedJoin) splitBy(s leafSet) bool {
	return j.all.Intersects(s) && !j.all.SubsetOf(s) && !s.SubsetOf(j.all)
}

// checkHints compares the hints with the final plan.
func (o *optimizer) checkHints(d *description) (results []hint.Result) {
	for _, h := range o.hints.list {
		o.Poll()
		r := h.result
		if r.Problem == "" {
			r.Problem, r.Absent = o.checkHint(h, d)
			// Other values of the parameters can remove a relation from a pinned plan, as WHERE k = NULL does.
			if r.Absent && o.options.Hints.Pin != 0 {
				r.Problem = ""
			}
		}
		results = append(results, r)
	}
	return results
}

func (o *optimizer) checkHint(h *boundHint, d *description) (problem string, absent bool) {
	isMissing := func(j hintedJoin) bool {
		return !slices.ContainsFunc(d.joins, func(s *shape) bool { return sameLeaves(j.all, s.leaves) })
	}
	switch {
	case h.Kind == hint.Setting:
	case h.Kind == hint.Scan:
		return o.checkScanHint(h, d)
	case h.Kind == hint.Fallback:
		if !slices.ContainsFunc(d.hedged, h.isAboutOneOf) {
			return "the relation is not below a LIMIT that can have a fallback", true
		}
	case h.joins == nil && h.ambiguous:
		return "a name in it is ambiguous", false
	case h.joins == nil || (h.Kind == hint.Rows && !h.applied):
		return "the plan does not join these relations", true
	case h.Kind != hint.Rows && !h.Negated && slices.ContainsFunc(h.joins, isMissing):
		return "the relations cannot be joined in this order", false
	case slices.ContainsFunc(d.joins, h.forbids):
		return "the join cannot be made in this way", false
	}
	return "", false
}

func (h *boundHint) isAboutOneOf(leaves leafSet) bool {
	return slices.ContainsFunc(h.named[0], func(id plan.RelationID) bool { return leaves.Has(plan.ColumnID(id)) })
}

func (o *optimizer) checkScanHint(h *boundHint, d *description) (problem string, absent bool) {
	if !slices.ContainsFunc(h.named[0], func(id plan.RelationID) bool { return o.Relations[id-1].Table != nil }) {
		return fmt.Sprintf("%q is not a stored table", h.Relations[0]), false
	}
	unknown, read, indexed, hierarchy := slices.Clone(h.Indexes), false, false, false
	for _, a := range d.accesses {
		if !slices.Contains(h.named[0], a.Relation) {
			continue
		}
		read, hierarchy = true, hierarchy || o.Relations[a.Relation-1].Table.Hierarchy != nil
		indexed = indexed || !o.lacksIndexes(h, a)
		for _, ix := range allIndexes(a.Table) {
			unknown = slices.DeleteFunc(unknown, func(name string) bool { return name == ix.Name })
		}
		if o.accessViolation(h, a) > 0 {
			problem = fmt.Sprintf("table %q cannot be read in this way", a.Table.Name)
		}
	}
	switch {
	case !read:
		return "the plan does not read the table", true
	case len(unknown) > 0 && !hierarchy: // In a hierarchy, the index can be that of a member which is not read.
		return fmt.Sprintf("the table has no index %q", unknown[0]), false
	case !indexed && !o.plansMember:
		return "the table has no such index", false
	}
	return problem, false
}

// describePlan completes the Hinting of a plan whose Root has been chosen.
func (o *optimizer) describePlan(p *plan.Plan) {
	var d description
	o.describe(p.Root, &d)
	p.Relations, p.Hints, p.UsesTables = o.Relations, o.options.Hints, len(d.accesses) > 0
	p.SetOutline(o.outline(&d))
	if o.hints != nil {
		p.HintResults = o.checkHints(&d)
	}
}
