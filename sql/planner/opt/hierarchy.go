package opt

import (
	"cmp"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file plans the scans of partitioned tables and of tables with children. See plan.Append.

// sampledMembers is the number of a hierarchy's members from which its row counts and costs are extrapolated.
const sampledMembers = 4

// OptimizeMember sets the Root of logical.Plan to the plan that reads one member of an Append. It panics as Optimize
// does.
func OptimizeMember(logical plan.Logical, binder Binder, options Options, n *plan.Append, member *catalog.Table) {
	o := &optimizer{Builder: logical.Builder, logical: logical, binder: binder, options: options, plansMember: true}
	o.statistics = map[catalog.ID]*statistics.Table{}
	o.bindHints()
	logical.Plan.Root = o.planMember(n, member)
	o.describePlan(logical.Plan)
}

// appendOf returns an Append for a scan of a hierarchy, with the conditions for pruning.
func (o *optimizer) appendOf(scan *plan.Scan) *plan.Append {
	n := &plan.Append{Origin: scan.Origin, Table: scan.Table, Columns: scan.Columns, Filter: scan.Filter, Fraction: 1}
	if !n.Table.IsPartitioned() || len(n.Filter) == 0 || !o.Apply(plan.PrunePartitions) {
		return n
	}
	key, own := n.Table.PartitionKey(), plan.ColumnSetOf(n.Output()...)
	var conditions []plan.Scalar
	for _, c := range scan.Filter {
		conditions = plan.Conjuncts(o.withKeyType(c, own), conditions)
	}
	// An access path uses one condition for each end of a range. The others can exclude further partitions.
	for len(conditions) > 0 {
		p := o.pathFor(scan, key, conditions, o.constraintsOf(scan.Columns, conditions))
		if p.spans == nil {
			break
		}
		n.Pruning = append(n.Pruning, plan.KeySet{Spans: p.spans})
		used := slices.Index(p.used, true)
		for i := len(conditions) - 1; i >= 0; i-- {
			if p.used[i] || (used < 0 && i == 0) {
				conditions = slices.Delete(conditions, i, i+1)
			}
		}
	}
	for _, c := range conditions {
		if x, ok := c.(*plan.AnyAll); ok && !x.All && x.Operator.IsEquality() && o.usableValue(x.Array, own) {
			v, element := indexedColumn(x.Left, own), x.Array.Type().Elem
			if v == nil || element == nil || v.ID != plan.FindColumn(scan.Columns, key.Columns[0].Column) {
				continue
			}
			areTexts := plan.IsText(element) && plan.IsText(v.T)
			integerFits := plan.IsInteger(element) && plan.IsInteger(v.T) && element.Size <= v.T.Size
			if element.OID == v.T.OID || areTexts || integerFits {
				n.Pruning = append(n.Pruning, plan.KeySet{AnyOf: x.Array})
			}
		}
	}
	return n
}

func constantValue(s plan.Scalar) (types.Datum, bool) {
	if k, ok := s.(*plan.Constant); ok {
		return k.Value, true
	}
	return types.DNull, false
}

// candidateMembers returns the members of n that remain after pruning by constants, and an estimate of how many remain
// at run time. Of an inheritance hierarchy, it returns only the first two levels.
func (o *optimizer) candidateMembers(n *plan.Append) ([]catalog.ID, float64) {
	if !n.Table.IsPartitioned() {
		return append([]catalog.ID{n.Table.ID}, n.Table.Children...), float64(1 + len(n.Table.Children))
	}
	unknown := false
	ids, err := n.Partitions(func(s plan.Scalar) (types.Datum, bool) {
		d, known := constantValue(s)
		unknown = unknown || !known
		return d, known
	})
	o.Check(err)
	count := float64(len(ids))
	if !unknown {
		return ids, count
	}
	switch spans := n.Pruning[0].Spans; {
	case len(spans) > 0 && len(spans[0].Equal) > 0:
		count = math.Min(count, float64(len(spans)))
	default:
		count = math.Ceil(count / 3)
	}
	return ids, count
}

// sample returns evenly spaced tables from a list. They are not locked, because the statement may never read them.
func (o *optimizer) sample(parent *catalog.Table, ids []catalog.ID) (tables []*catalog.Table) {
	resolver := o.options.Unlocked
	if parent.Past != nil {
		resolver = parent.Past
	}
	n := min(len(ids), sampledMembers)
	for i := range n {
		r, err := resolver.RelationByID(o.Context(), ids[(2*i+1)*len(ids)/(2*n)])
		o.Check(err)
		if t, ok := r.(*catalog.Table); ok {
			tables = append(tables, t)
		}
	}
	return tables
}

// extrapolate estimates the sum of a measure over the members that an Append reads.
func (o *optimizer) extrapolate(n *plan.Append, measure func(*catalog.Table) float64) float64 {
	ids, count := o.candidateMembers(n)
	sample, sum := o.sample(n.Table, ids), 0.0
	for _, t := range sample {
		sum += measure(t)
	}
	return sum / math.Max(1, float64(len(sample))) * count
}

// hierarchySize estimates the number of rows in all members of a hierarchy.
func (o *optimizer) hierarchySize(t *catalog.Table) float64 {
	rows, known := o.hierarchySizes[t.ID]
	if !known {
		rows = math.Max(1, o.extrapolate(&plan.Append{Table: t}, func(member *catalog.Table) float64 {
			return o.tableRows(o.enterMember(member))
		}))
		if o.hierarchySizes == nil {
			o.hierarchySizes = map[catalog.ID]float64{}
		}
		o.hierarchySizes[t.ID] = rows
	}
	return rows
}

// hierarchyRows estimates the number of rows that a scan of a hierarchy yields.
func (o *optimizer) hierarchyRows(scan *plan.Scan) float64 {
	n := o.appendOf(scan)
	return o.extrapolate(n, func(t *catalog.Table) float64 { return o.planMember(n, t).Estimated().Rows })
}

// enterMember reads the statistics of a member, and returns the table that its plan scans.
func (o *optimizer) enterMember(t *catalog.Table) *catalog.Table {
	if t.IsPartitioned() {
		t = t.AsHierarchy()
	}
	if o.logical.Tables[t.ID] == nil {
		s, err := o.statisticsOf(t)
		o.Check(err)
		o.logical.Tables[t.ID], o.statistics[t.ID] = t, s
	}
	return t
}

// addAppends adds the candidates for a scan of a hierarchy: one without an order, and one that has the required order.
func (o *optimizer) addAppends(c *candidates, g *group, scan *plan.Scan) {
	unordered := o.appendOf(scan)
	ordered := *unordered
	if len(c.order) == 0 {
		unordered.Fraction = c.fraction
	} else if g.hasKeys(c.order) {
		ordered.Order, ordered.Fraction = c.order, c.fraction
		ordered.Merge = !followsBounds(scan, c.order)
		ordered.Reverse = !ordered.Merge && c.order[0].Descending
		if o.costAppend(&ordered, o.rowsOf(g)) {
			c.add(&ordered)
		}
	}
	o.costAppend(unordered, o.rowsOf(g))
	c.add(unordered)
}

// followsBounds reports whether sorted partitions yield rows in an order if they are read in the order of their bounds.
func followsBounds(scan *plan.Scan, order []plan.OrderKey) bool {
	p := scan.Table.Partitioning
	if p == nil || p.Strategy != catalog.ByRange || p.Default != 0 ||
		slices.ContainsFunc(p.Key, scan.Table.LosesOrder) {
		return false
	}
	for i, k := range order[:min(len(order), len(p.Key))] {
		if k.ID != plan.FindColumn(scan.Columns, p.Key[i].Column) || k.Descending != order[0].Descending {
			return false
		}
	}
	return true
}

// costAppend sets the estimates of n, and its Members if the plan is for EXPLAIN. It reports false for a merge whose
// members would have to be sorted, because a single sort above them needs less memory.
func (o *optimizer) costAppend(n *plan.Append, rows float64) bool {
	sorted, startup := 0, 0.0
	sampled := 0
	n.Accesses = nil
	total := o.extrapolate(n, func(t *catalog.Table) float64 {
		member := o.planMember(n, t)
		n.Accesses = append(n.Accesses, o.accessesIn(member)...)
		if _, ok := member.(*plan.Sort); ok {
			sorted++
		}
		sampled, startup = sampled+1, startup+member.Estimated().Startup
		return member.Estimated().Cost
	})
	slices.SortStableFunc(n.Accesses, func(a, b plan.Access) int {
		return cmp.Compare(o.tableRows(b.Table), o.tableRows(a.Table))
	})
	if n.Merge && 2*sorted > sampled {
		return false
	}
	startup /= math.Max(1, float64(sampled))
	if n.Merge {
		_, count := o.candidateMembers(n)
		startup, total = startup*count, total+rows*math.Log2(count+1)*0.05
	}
	costed(n, rows, startup, math.Max(startup, total))
	if o.options.PlanMembers {
		o.planMembers(n)
	}
	return true
}

// planMembers sets the Members of n.
func (o *optimizer) planMembers(n *plan.Append) {
	var tables []*catalog.Table
	var err error
	if n.Table.IsPartitioned() {
		ids, _ := o.candidateMembers(n)
		for _, id := range ids {
			t, err := n.Table.MemberResolver(o.options.Resolver).TableByID(o.Context(), id)
			o.Check(err)
			tables = append(tables, t)
		}
	} else {
		tables, err = catalog.Family(o.Context(), n.Table.MemberResolver(o.options.Resolver), n.Table.Named())
		o.Check(err)
	}
	for _, t := range tables {
		n.Members, n.MemberIDs = append(n.Members, o.planMember(n, t)), append(n.MemberIDs, t.ID)
	}
}

// planMember returns the cheapest plan that reads the rows of one member of n.
func (o *optimizer) planMember(n *plan.Append, t *catalog.Table) plan.Node {
	scan := &plan.Scan{Origin: n.Origin, Table: o.enterMember(t)}
	scan.Index = &scan.Table.Primary
	project := &plan.Project{Input: scan}
	var hidden []plan.TableColumn
	for _, c := range n.Columns {
		column := memberColumn(n.Table, scan.Table, c.Column)
		if column == 0 {
			hidden = append(hidden, c)
			continue
		}
		scan.Columns, project.Keep = append(scan.Columns, plan.TableColumn{ID: c.ID, Column: column}),
			append(project.Keep, c.ID)
		// The estimates must use the member's statistics while it is planned.
		defer func(m plan.ColumnMetadata) { o.Metadata[c.ID-1] = m }(o.Metadata[c.ID-1])
		o.Metadata[c.ID-1].SetSource(scan.Table, column)
	}
	var node plan.Node = scan
	for _, c := range hidden {
		node = project
		project.Items = append(project.Items, plan.Item{ID: c.ID, Value: o.hiddenValue(n.Table, c.Column, scan)})
	}
	if o.hideExpired(scan) {
		node = project
	}
	best := o.best(o.groupOf(o.push(node, n.Filter)), required{order: n.Order, fraction: n.Fraction})
	if n.Nearest != nil {
		return o.nearestRows(best, n.Nearest.Distance, &plan.Limit{Count: n.Nearest.Count, Offset: n.Nearest.Offset})
	}
	if n.Limit > 0 {
		return limitScan(best, n.Limit)
	}
	return best
}

// hideExpired makes the scan of a member skip its expired rows, and reports whether it needs another column for that.
func (o *optimizer) hideExpired(scan *plan.Scan) (added bool) {
	expiry := scan.Table.Expiry()
	if expiry == nil || scan.Table.Hierarchy != nil {
		return false
	}
	id := plan.FindColumn(scan.Columns, expiry.Column)
	added = id == 0
	if added {
		column := scan.Table.Column(expiry.Column)
		id = o.NewColumn(column.Name, column.Type)
		scan.Columns = append(scan.Columns, plan.TableColumn{ID: id, Column: column.ID})
	}
	unexpired, err := plan.Unexpired(scan.Table, o.Variable(id))
	o.Check(err)
	scan.Filter = []plan.Scalar{unexpired}
	return added
}

// memberColumn returns the column of a member that has the values of a column of the hierarchy t, or 0.
func memberColumn(t, member *catalog.Table, column catalog.ColumnID) catalog.ColumnID {
	if column.IsSystem() && (column != catalog.TIDColumn || member.Hierarchy != nil) {
		return column
	}
	if h := t.Hierarchy; member.Hierarchy != nil && column >= h.TableOID {
		return member.Hierarchy.TableOID + column - h.TableOID
	}
	return member.ColumnLike(t, column)
}

// hiddenValue computes a hidden column of the hierarchy t from the scan of a member, and makes that read the columns
// that it needs.
func (o *optimizer) hiddenValue(t *catalog.Table, column catalog.ColumnID, scan *plan.Scan) plan.Scalar {
	var values []plan.Scalar
	switch column {
	case catalog.TIDColumn:
		_, scan.Columns = o.primaryKey(scan.Table, scan.Columns)
		return o.TIDOf(scan.Table, scan.Columns)
	case t.Hierarchy.RowKey:
		var key []plan.ColumnID
		key, scan.Columns = o.primaryKey(scan.Table, scan.Columns)
		for _, id := range key {
			values = append(values, o.Variable(id))
		}
		return plan.RowKey(scan.Table, values)
	case t.Hierarchy.Remainder:
		for _, c := range t.Hierarchy.RemainderOf(scan.Table) {
			id := plan.FindColumn(scan.Columns, c.ID)
			if id == 0 {
				id = o.NewColumn(c.Name, c.Type)
				scan.Columns = append(scan.Columns, plan.TableColumn{ID: id, Column: c.ID})
			}
			values = append(values, o.Variable(id))
		}
		return plan.PackRemainder(values)
	}
	return plan.TableOID(scan.Table)
}

// limitAppend is limitScan for an Append.
func limitAppend(n *plan.Append, limit int64) plan.Node {
	c := *n
	c.Limit, c.Members = limit, slices.Clone(n.Members)
	for i, member := range c.Members {
		c.Members[i] = limitScan(member, limit)
	}
	return &c
}
