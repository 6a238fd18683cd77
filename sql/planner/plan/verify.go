package plan

import (
	"fmt"
	"slices"
)

// Verify checks that a tree is well formed, and returns the columns that it needs from outer queries:
//
//   - A column that a node names by its ID, such as a sort key, is an output of its input.
//   - The right input of a join refers to the left only if the join is Lateral.
//   - Subquery.Outer has every outer column that the subquery uses.
//
// Unlike FreeColumns, it follows the scopes exactly, so a reference to a column that is produced elsewhere in the tree
// but not visible counts as free.
func (b *Builder) Verify(n Node) (ColumnSet, error) {
	v := verifier{Builder: b, partial: true}
	return v.node(n), v.err
}

// VerifyStatement is Verify for the whole tree of a statement. It also checks that every column has a producer, that
// each CTE and work table is read within its scope, and that the tree yields the given result columns.
func (b *Builder) VerifyStatement(root Node, result []ColumnID) error {
	v := verifier{Builder: b}
	if free := v.node(root); !free.Empty() {
		v.fail(root, "no node produces the columns %v", free.IDs())
	}
	v.yields(root, root, result)
	return v.err
}

type verifier struct {
	*Builder
	// partial is set if the tree may read CTEs and work tables that are defined above it.
	partial bool
	// sources are the CTEs and work tables that are in scope.
	sources []any
	err     error
}

func (v *verifier) fail(n Node, format string, arguments ...any) {
	if v.err == nil {
		v.err = fmt.Errorf("%T: %s", n, fmt.Sprintf(format, arguments...))
	}
}

// yields checks that an input of n has some columns. It ignores the ID 0, which stands for none.
func (v *verifier) yields(n, input Node, columns []ColumnID) {
	output := ColumnSetOf(input.Output()...)
	for _, id := range columns {
		if id != 0 && !output.Has(id) {
			v.fail(n, "the input %T does not yield column %d", input, id)
		}
	}
}

// node checks a tree and returns its free columns.
func (v *verifier) node(n Node) (free ColumnSet) {
	v.Poll()
	defer func(depth int) { v.sources = v.sources[:depth] }(len(v.sources))
	var visible ColumnSet // to the node's expressions
	for i, input := range n.Inputs() {
		v.enterInput(n, i)
		needs := v.node(input)
		if j, ok := n.(*Join); ok && j.Lateral {
			needs.Subtract(visible)
		} else if ok && needs.Intersects(visible) {
			v.fail(n, "the right input refers to the left, but the join is not lateral")
		}
		v.yields(n, input, n.InputColumns(i).IDs())
		free.Union(needs)
		visible.AddAll(input.Output())
	}
	if owner, ok := n.(columnOwner); ok {
		visible.AddAll(owner.ownColumns())
	}
	switch x := n.(type) {
	case *CTEScan:
		v.reads(n, x.CTE, x.CTE.Name)
	case *WorkScan:
		v.reads(n, x.Work, x.Work.Name)
	case *Insert:
		if x.OnConflict != nil {
			visible.AddAll(x.OnConflict.TableOID[:])
		}
	}
	VisitNodeScalars(n, func(s Scalar) {
		Walk(s, func(x Scalar) {
			if q, ok := x.(*Subquery); ok {
				v.subquery(n, q)
			}
		})
		used := ColumnsOf(s)
		used.Subtract(visible)
		free.Union(used)
	})
	return free
}

// enterInput brings the sources into scope that the input number i of n is the first to see.
func (v *verifier) enterInput(n Node, i int) {
	if with, ok := n.(*With); ok && i > 0 {
		v.sources = append(v.sources, with.CTEs[i-1].CTE)
	}
	if union, ok := n.(*RecursiveUnion); ok && i > 0 {
		v.sources = append(v.sources, union.Work)
	}
}

func (v *verifier) subquery(n Node, q *Subquery) {
	free := v.node(q.Query)
	v.yields(n, q.Query, q.Columns)
	compared := ColumnsOf(q.Comparison)
	compared.Subtract(ColumnSetOf(ConcatIDs(q.Query.Output(), q.Placeholders)...))
	free.Union(compared)
	if !free.SubsetOf(ColumnSetOf(q.Outer...)) {
		v.fail(n, "a subquery uses the outer columns %v, but lists %v", free.IDs(), q.Outer)
	}
}

func (v *verifier) reads(n Node, source any, name string) {
	if !v.partial && !slices.Contains(v.sources, source) {
		v.fail(n, "%q is not in scope", name)
	}
}
