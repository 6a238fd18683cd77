package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// viewBarrier puts a security barrier above the rows of a view, whose query has made the uses from position first on.
func (b *binder) viewBarrier(rows plan.Node, first int) *plan.Limit {
	b.hideStatistics(first)
	return plan.NewBarrier(rows)
}

func (b *binder) hideStatistics(firstUse int) {
	for _, u := range b.uses[firstUse:] {
		u.behindBarrier = true
	}
}

// exposesAllRows reports whether the conditions on a view may be applied to all rows of its tables. That is not so if
// it groups, ranks or limits them, or has any kind of node that this function does not know.
func exposesAllRows(n plan.Node) bool {
	switch n.(type) {
	case *plan.Scan, *plan.VirtualScan, *plan.FunctionScan, *plan.Values, *plan.Filter, *plan.Project, *plan.Join,
		*plan.Sort:
		return !slices.ContainsFunc(n.Inputs(), func(input plan.Node) bool { return !exposesAllRows(input) })
	}
	return false
}

// markReadableColumns sets plan.ColumnMetadata.Readable for the columns whose values all uses of their table may see.
func (b *binder) markReadableColumns() error {
	readable := map[catalog.ID]bool{}
	// byColumn has the rights, by the name of their role, that cover only some columns of a table.
	byColumn := map[catalog.ID]map[string]*catalog.Rights{}
	for _, u := range b.uses {
		t, isTable := u.relation.(*catalog.Table)
		if !isTable || b.c.Rights == nil {
			continue
		}
		rights, err := b.rightsToStatistics(u)
		if err != nil {
			return err
		}
		soFar, seen := readable[t.ID]
		readable[t.ID] = (soFar || !seen) && rights.MaySee(t)
		if t.Incremental != nil || !rights.May(t, catalog.MaySelect) {
			if byColumn[t.ID] == nil {
				byColumn[t.ID] = map[string]*catalog.Rights{}
			}
			byColumn[t.ID][rights.Name()] = rights
		}
	}
	for i := range b.Metadata {
		m := &b.Metadata[i]
		m.Readable = b.c.Rights == nil || readable[m.Table]
		for _, rights := range byColumn[m.Table] {
			m.Readable = m.Readable && rights.MaySee(m.Source, m.Attribute)
		}
	}
	return nil
}

// rightsToStatistics returns the rights that apply to the statistics of a table. A view lends those of its
// owner if it does not keep the user's conditions from any row either.
func (b *binder) rightsToStatistics(u *relationUse) (*catalog.Rights, error) {
	role := u.role
	if u.behindBarrier {
		role = ""
	}
	if u.rights != nil {
		return u.rights(b.ctx, role)
	}
	return b.c.Rights(b.ctx, role)
}
