package opt

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// maxOutlinedJoin is the number of relations in the largest join that an outline mentions. Its length grows with the
// square of that number.
const maxOutlinedJoin = 64

// numberedNames returns a name such as t#2 for each relation, which tells apart those with the same name, and the
// number of relations with each name.
func numberedNames(relations []plan.Relation) (names []string, counts map[string]int) {
	counts = map[string]int{}
	for _, r := range relations {
		counts[r.Name]++
		names = append(names, r.Name+"#"+strconv.Itoa(counts[r.Name]))
	}
	return names, counts
}

// outline returns the hints that ask for the scans and joins of a plan, in a canonical order.
func (o *optimizer) outline(d *description) string {
	if len(d.accesses)+len(d.joins) == 0 {
		return ""
	}
	names, counts := numberedNames(o.Relations)
	for i, r := range o.Relations {
		if counts[r.Name] == 1 {
			names[i] = r.Name
		}
		names[i] = hint.Quote(names[i])
	}
	list := outlineJoins(d.joins, names)
	for _, leaves := range d.hedged {
		if !leaves.Empty() {
			list = append(list, "Fallback("+names[leaves.IDs()[0]-1]+")")
		}
	}
	byRelation := map[plan.RelationID][]plan.Access{}
	for _, a := range d.accesses {
		byRelation[a.Relation] = append(byRelation[a.Relation], a)
	}
	delete(byRelation, 0)
	for id, accesses := range byRelation {
		method, indexes := o.commonAccess(accesses)
		if method != 0 {
			list = append(list, method.String()+"("+strings.Join(slices.Insert(indexes, 0, names[id-1]), " ")+")")
		}
	}
	slices.Sort(list)
	text := strings.Join(slices.Compact(list), " ")
	o.Charge(int64(len(text)))
	return text
}

func outlineJoins(joins []*shape, names []string) (list []string) {
	namesOf := func(s *shape) string {
		var words []string
		for _, id := range s.leaves.IDs() {
			words = append(words, names[id-1])
		}
		return strings.Join(words, " ")
	}
	var pair func(*shape) string
	pair = func(s *shape) string {
		if s.join == nil {
			return namesOf(s)
		}
		list = append(list, s.method.String()+"("+namesOf(s)+")")
		return "(" + pair(s.outer) + " " + pair(s.inner) + ")"
	}
	var done leafSet
	for _, j := range joins {
		if !j.leaves.Intersects(done) && len(j.leaves.IDs()) <= maxOutlinedJoin {
			done.Union(j.leaves)
			order := pair(j)
			list = append(list, "Leading("+order+")")
		}
	}
	return list
}

// commonAccess returns the method and the quoted indexes of a hint for all accesses to one relation, or 0 if there is
// no such hint. In a hierarchy the largest member decides, unless it may only lack the indexes of the others.
func (o *optimizer) commonAccess(accesses []plan.Access) (method hint.Method, indexes []string) {
	first := accesses[0]
	root := o.Relations[first.Relation-1].Table
	usesOwn := func(a plan.Access) bool { return a.Method != hint.SeqScan && o.parentIndex(a, a.Indexes[0]) == nil }
	sharesIndexes := func() bool { return root.IsPartitioned() && !slices.ContainsFunc(accesses, usesOwn) }
	if root.Hierarchy != nil && (first.Method != hint.SeqScan || sharesIndexes()) {
		accesses = slices.DeleteFunc(accesses, func(a plan.Access) bool { return a.Method != first.Method })
	}
	common := first.Method | first.Also
	for _, a := range accesses {
		common &= a.Method | a.Also
		for _, ix := range a.Indexes {
			indexes = append(indexes, hint.Quote(cmp.Or(o.parentIndex(a, ix), ix).Name))
		}
	}
	slices.Sort(indexes)
	if common&hint.SeqScan != 0 {
		return hint.SeqScan, nil
	}
	return cmp.Or(common&hint.BitmapScan, common&hint.IndexScan), slices.Compact(indexes)
}

// allIndexes returns the indexes of a table that queries can use.
func allIndexes(t *catalog.Table) []*catalog.Index {
	list := []*catalog.Index{&t.Primary}
	for i := range t.Indexes {
		if t.Indexes[i].State == catalog.Public {
			list = append(list, &t.Indexes[i])
		}
	}
	return list
}

// parentIndex returns the index of a hierarchy's root that has the same definition as the index of a member, or nil.
func (o *optimizer) parentIndex(a plan.Access, ix *catalog.Index) (found *catalog.Index) {
	root := o.Relations[a.Relation-1].Table
	if root.Hierarchy == nil {
		return nil
	}
	root = root.Named()
	same := func(own, other catalog.ColumnID) bool {
		if own == 0 || other == 0 {
			return own == other
		}
		return a.Table.Column(own).Name == root.Column(other).Name
	}
	for _, p := range allIndexes(root) {
		if p.OID != 0 && (p.OID == ix.Parent || p.OID == ix.OID) {
			return p
		}
		if found == nil && p.Method == ix.Method && p.Unique == ix.Unique && same(ix.Predicate, p.Predicate) &&
			slices.EqualFunc(ix.Stored, p.Stored, same) &&
			slices.EqualFunc(ix.Columns, p.Columns, func(own, other catalog.IndexColumn) bool {
				return same(own.Column, other.Column) && own.Descending == other.Descending
			}) {
			found = p
		}
	}
	return found
}
