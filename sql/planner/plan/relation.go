package plan

import (
	"hash/fnv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/hint"
)

// RelationID is the position of a Relation in the order of binding, starting at 1.
type RelationID int32

// Relation is a part of a statement that a hint can name: a reference to a table, or another item of a FROM clause.
type Relation struct {
	Name string
	// Table is nil unless the relation is a stored table.
	Table *catalog.Table
	// First is the first of the relations within a view or subquery, which precede it. For others it is their own ID.
	First RelationID
}

// Origin is embedded in the nodes that can stand for a Relation. It is zero in nodes that only the planner has added.
type Origin struct{ Relation RelationID }

func (o *Origin) origin() *Origin { return o }

// OriginOf returns the Origin of a node, or nil if its type has none.
func OriginOf(n Node) *Origin {
	if o, ok := n.(interface{ origin() *Origin }); ok {
		return o.origin()
	}
	return nil
}

// NextRelation returns the ID that the next relation will get.
func (b *Builder) NextRelation() RelationID { return RelationID(len(b.Relations) + 1) }

// NameRelation records that n, which has just been bound, has a name. first is what NextRelation returned before.
func (b *Builder) NameRelation(n Node, name string, first RelationID) {
	r := Relation{Name: name, First: first}
	leaf := MarkLeaf(n, b.NextRelation())
	if scan, ok := leaf.(*Scan); ok {
		r.Table = scan.Table
	}
	if leaf != nil || first+1 != b.NextRelation() || b.Relations[first-1].Name != name { // A table names itself.
		b.Relations = append(b.Relations, r)
	}
}

// MarkLeaf sets the Origin of the only source of a bound tree's rows, and returns that node. It returns nil if there is
// no such node or it has an origin.
func MarkLeaf(n Node, id RelationID) Node {
	for n != nil && OriginOf(n) == nil {
		if with, ok := n.(*With); ok {
			n = with.Input
		} else if len(n.Inputs()) == 1 {
			n = n.Inputs()[0]
		} else {
			return nil
		}
	}
	if n == nil || OriginOf(n).Relation != 0 {
		return nil
	}
	OriginOf(n).Relation = id
	return n
}

// Access describes how a plan reads a table, in the terms of hints.
type Access struct {
	Origin
	// Table is a member if the relation is a hierarchy.
	Table *catalog.Table
	// Method is the one that EXPLAIN shows. A hint that asks for one of Also is satisfied too.
	Method, Also hint.Method
	Indexes      []*catalog.Index
	// Whole is set if all of an index is read. Aimless is set if all rows are fetched through a secondary index whose
	// order is not needed.
	Whole, Aimless bool
}

// Hinting is the part of a Plan that concerns hints.
type Hinting struct {
	Relations []Relation
	// UsesTables is set if the plan reads a stored table.
	UsesTables bool
	// Outline is the list of hints that asks for the scans and joins of this plan. PlanID is its hash, and never 0.
	Outline string
	PlanID  int64
	// TriedID is the PlanID of a guess, if the plan has one, while Outline describes its fallback. It is 0 if the plan
	// has a lead, and otherwise PlanID.
	TriedID int64
	// HasFallback is set for a corrected plan that can give way to another.
	HasFallback bool
	// Hints is nil if the statement has none. Otherwise HintResults has an entry for each.
	Hints       *hint.Set
	HintResults []hint.Result
}

// SetOutline sets Outline, PlanID and TriedID.
func (h *Hinting) SetOutline(outline string) {
	h.Outline, h.PlanID = outline, IDOfOutline(outline)
	h.TriedID = h.PlanID
}

// IDOfOutline returns the PlanID for an outline.
func IDOfOutline(outline string) int64 {
	hash := fnv.New64a()
	hash.Write([]byte(outline))
	return int64(hash.Sum64()>>1 | 1)
}

// UnfollowedHint returns the first hint that the plan does not follow, or nil.
func (h *Hinting) UnfollowedHint() *hint.Result {
	for i := range h.HintResults {
		if h.HintResults[i].Problem != "" {
			return &h.HintResults[i]
		}
	}
	return nil
}
