package explain

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// node describes a node and its descendants.
func (e *explainer) node(n plan.Node) *explained {
	e.level++
	defer func() { e.level-- }()
	e.limits.Charge(plan.NodeBytes + int64(e.level)*indentationBytes)
	x := &explained{node: n}
	// These nodes do not correspond to exactly one of PostgreSQL's.
	switch v := n.(type) {
	case *plan.Filter:
		// PostgreSQL has no separate filter node, so the condition is shown on the input node where possible.
		if in := e.node(v.Input); canFilter(v.Input) {
			in.add("Filter", e.scalars(v.Conditions))
			e.addSubplans(in, v)
			in.filter = v
			return in
		}
	case *plan.Project:
		in := e.node(v.Input)
		e.addSubplans(in, v)
		return in
	case *plan.LookupJoin:
		e.lookupNode(x, v)
		return x
	case *plan.IndexJoin:
		if keys := combinedScans(v); keys != nil {
			e.combinedNode(x, v, keys)
			return x
		}
		return e.indexJoinNode(v)
	case *plan.With:
		return e.withNode(v)
	case *plan.Append:
		return e.appendNode(x, v)
	case *plan.LockRows: // The subqueries of its recheck are those of the input.
		if v.Implicit {
			return e.node(v.Input)
		}
		e.describe(x, n)
		x.children = append(x.children, e.node(v.Input))
		return x
	case *plan.StatementTriggers:
		return e.node(v.Input)
	case *plan.RowTriggers:
		if v.Table.View == nil {
			return e.node(v.Input)
		}
	}
	e.describe(x, n)
	for _, in := range n.Inputs() {
		x.children = append(x.children, e.node(in))
	}
	e.addSubplans(x, n)
	return x
}

// describe sets the title and the properties of x from n, without regard to the inputs of n.
func (e *explainer) describe(x *explained, n plan.Node) {
	switch v := n.(type) {
	case *plan.Scan:
		e.scanNode(x, v)
	case *plan.VirtualScan:
		x.kind, x.relation = "Seq Scan", v.Table.Name
		x.title = "Seq Scan on " + e.table(v.Table, v.Columns)
		e.addFilter(x, v.Columns, v.Filter)
	case *plan.Values:
		x.setKind("Result")
		if len(v.Rows) > 1 {
			x.setKind("Values Scan")
		} else if len(v.Rows) == 0 {
			x.add("One-Time Filter", "false")
		}
	case *plan.FunctionScan:
		x.setKind("Function Scan")
		if len(v.Sets) == 1 && v.Sets[0].Function != nil {
			x.title += " on " + types.QuoteIdentifier(cmp.Or(v.Sets[0].Function.RoutineName, v.Sets[0].Function.Name))
		}
	case *plan.Filter:
		x.setKind("Result")
		x.add("Filter", e.scalars(v.Conditions))
	case *plan.Join:
		e.joinNode(x, v)
	case *plan.Aggregate:
		e.aggregateNode(x, v)
	case *plan.DistinctRows:
		if v.Ordered {
			x.setKind("Unique")
		} else {
			x.setHashAggregate()
			x.add("Group Key", e.columns(v.On))
		}
	case *plan.Sort:
		x.setKind("Sort")
		x.add("Sort Key", e.keys(v.Keys))
		if v.Presorted > 0 {
			x.setKind("Incremental Sort")
			x.add("Presorted Key", e.keys(v.Keys[:v.Presorted]))
		}
	case *plan.Limit:
		x.setKind("Limit")
		if v.Barrier {
			x.setKind("Security Barrier")
		}
	case *plan.Hedge:
		x.setKind("Hedge")
		if e.o.Costs && v.Required == nil {
			x.add("Fallback After Cost", fmt.Sprintf("%.0f", v.Budget))
		}
	case *plan.Fetch:
		x.setKind("Fetch Large Values")
	case *plan.SetOperation:
		e.setNode(x, v)
	case *plan.Window:
		x.setKind("WindowAgg")
	case *plan.CTEScan:
		x.kind, x.title = "CTE Scan", "CTE Scan on "+types.QuoteIdentifier(v.CTE.Name)
	case *plan.WorkScan:
		x.kind, x.title = "WorkTable Scan", "WorkTable Scan on "+types.QuoteIdentifier(v.Work.Name)
	case *plan.RecursiveUnion:
		x.setKind("Recursive Union")
	case *plan.BidirectionalSearch:
		x.setKind("Bidirectional Search")
	case *plan.Insert:
		x.setModified("Insert", v.Table)
		e.conflictLines(x, v)
	case *plan.Update:
		x.setModified("Update", v.Table)
	case *plan.Delete:
		x.setModified("Delete", v.Table)
	case *plan.RowTriggers:
		operation := v.Event.String()
		x.setModified(operation[:1]+strings.ToLower(operation[1:]), v.Table)
	case *plan.Input:
		x.kind, x.title = "Result", "Input"
		if v.Name != "" {
			x.setKind("Named Tuplestore Scan")
		}
	default: // ProjectSet and LockRows have the same names in PostgreSQL.
		x.setKind(strings.TrimPrefix(fmt.Sprintf("%T", n), "*plan."))
	}
}

// setKind sets the node type of a node whose title is just that type.
func (x *explained) setKind(kind string) { x.kind, x.title = kind, kind }

// setModified describes a node that applies an operation, such as "Insert", to a table.
func (x *explained) setModified(operation string, t *catalog.Table) {
	x.kind, x.relation, x.title = "ModifyTable", t.Name, operation+" on "+types.QuoteIdentifier(t.Name)
	x.addVariant("Operation", operation)
}

// addVariant adds a property that the title implies.
func (x *explained) addVariant(name, value string) {
	x.variant = append(x.variant, [2]string{name, value})
}

// setHashAggregate describes a node that groups or removes duplicates with a hash table.
func (x *explained) setHashAggregate() {
	x.kind, x.title = "Aggregate", "HashAggregate"
	x.addVariant("Strategy", "Hashed")
}

// setJoinType records the kind of a join, and returns the words that precede "Join" in its title.
func (x *explained) setJoinType(kind plan.JoinKind) string {
	name := [...]string{"Inner", "Left", "Right", "Full", "Semi", "Anti"}[kind]
	if x.addVariant("Join Type", name); kind == plan.Inner {
		return ""
	}
	return name + " "
}

// addFilter adds the conditions of a scan to x, if there are any. The scan's own columns are printed unqualified.
func (e *explainer) addFilter(x *explained, columns []plan.TableColumn, conditions []plan.Scalar) {
	if len(conditions) == 0 {
		return
	}
	before := e.local
	e.local = plan.ColumnSetOf(plan.TableColumnIDs(columns)...)
	x.add("Filter", e.scalars(conditions))
	e.local = before
}

// indexJoinNode describes an index join and the index scan below it as one node, as PostgreSQL shows them.
func (e *explainer) indexJoinNode(v *plan.IndexJoin) *explained {
	in := e.node(v.Input)
	if _, isSorted := v.Input.(*plan.Sort); isSorted {
		title := "Fetch Rows of " + e.table(v.Table, v.Columns)
		return &explained{kind: "Fetch Rows", title: title, relation: v.Table.Name, node: v, children: []*explained{in}}
	}
	in.node = v
	scan := in
	if _, lookup := v.Input.(*plan.LookupJoin); lookup {
		scan = in.children[len(in.children)-1]
	}
	e.addFilter(scan, v.Columns, v.Filter)
	if rest, indexOnly := strings.CutPrefix(scan.title, "Index Only Scan"); indexOnly {
		scan.kind, scan.title = "Index Scan", "Index Scan"+rest
	}
	return in
}

func canFilter(n plan.Node) bool {
	switch n.(type) {
	case *plan.Values, *plan.Sort, *plan.Limit, *plan.SetOperation, *plan.DistinctRows, *plan.With, *plan.LockRows,
		*plan.RecursiveUnion, *plan.BidirectionalSearch, *plan.Insert, *plan.Update, *plan.Delete, *plan.Hedge:
		return false
	}
	return true
}

// combinedScans returns the arms of the index union or intersection below an IndexJoin, or nil if it has another kind
// of input.
func combinedScans(v *plan.IndexJoin) []plan.Node {
	switch x := v.Input.(type) {
	case *plan.DistinctRows:
		return armsOf(x.Input)
	case *plan.Join:
		if isScan(x.Left) && isScan(x.Right) {
			return x.Inputs()
		}
	}
	return nil
}

func armsOf(n plan.Node) []plan.Node {
	if union, ok := n.(*plan.SetOperation); ok {
		return append(armsOf(union.Left), armsOf(union.Right)...)
	}
	return []plan.Node{n}
}

func isScan(n plan.Node) bool {
	_, ok := n.(*plan.Scan)
	return ok
}

// combinedNode describes an index union or intersection as PostgreSQL's bitmap scans.
func (e *explainer) combinedNode(x *explained, v *plan.IndexJoin, scans []plan.Node) {
	x.kind, x.relation = "Bitmap Heap Scan", v.Table.Name
	x.title = "Bitmap Heap Scan on " + e.table(v.Table, v.Columns)
	e.addFilter(x, v.Columns, v.Filter)
	both := &explained{kind: "BitmapOr", title: "BitmapOr", node: v.Input}
	if _, join := v.Input.(*plan.Join); join {
		both.kind, both.title = "BitmapAnd", "BitmapAnd"
	}
	for _, arm := range scans {
		one := e.node(arm)
		if s, ok := arm.(*plan.Scan); ok {
			one.kind, one.title = "Bitmap Index Scan", "Bitmap Index Scan on "+types.QuoteIdentifier(s.Index.Name)
		}
		both.children = append(both.children, one)
	}
	if len(scans) == 1 {
		both = both.children[0]
	}
	x.children = append(x.children, both)
}

// addSubplans adds the subqueries in the expressions of n as children of x.
func (e *explainer) addSubplans(x *explained, n plan.Node) {
	plan.VisitNodeScalars(n, func(s plan.Scalar) {
		var walk func(plan.Scalar)
		walk = func(s plan.Scalar) {
			if q, ok := s.(*plan.Subquery); ok {
				e.subplans = append(e.subplans, q.Query)
				number := len(e.subplans)
				child := e.node(q.Query)
				child.label = fmt.Sprintf("SubPlan %d", number)
				if len(q.Outer) == 0 && q.Kind == plan.One {
					child.label = fmt.Sprintf("InitPlan %d (returns $%d)", number, number-1)
				}
				x.children = append(x.children, child)
			}
			plan.VisitChildren(s, walk)
		}
		walk(s)
	})
}

func (e *explainer) scanNode(x *explained, v *plan.Scan) {
	relation := e.table(v.Table, v.Columns)
	x.relation = v.Table.Name
	switch {
	case v.Search != nil:
		x.kind, x.title = "Bitmap Heap Scan", "Bitmap Heap Scan on "+relation
		x.children = append(x.children, e.searchNode(v, v.Search))
	case v.Nearest != nil:
		x.kind, x.index = "Index Scan", v.Nearest.Index.Name
		x.title = "Index Scan using " + types.QuoteIdentifier(x.index) + " on " + relation
		x.add("Order By", e.indexCondition(v, v.Nearest.IndexCondition, false))
	case v.Index == &v.Table.Primary && len(v.Spans) == 0 && !v.Reverse:
		x.kind, x.title = "Seq Scan", "Seq Scan on "+relation
	default:
		x.kind, x.index = "Index Scan", v.Index.Name
		backward := ""
		if v.Reverse {
			backward = "Backward "
		}
		if v.Index.Encoding != catalog.PrimaryEncoding {
			x.kind = "Index Only Scan"
		}
		x.title = x.kind + " " + backward + "using " + types.QuoteIdentifier(v.Index.Name) + " on " + relation
	}
	x.add("Index Cond", e.spans(v))
	e.addFilter(x, v.Columns, v.Filter)
	if v.Limit > 0 && e.o.Verbose {
		x.add("Limit", fmt.Sprint(v.Limit))
	}
	if v.Lock.Strength != 0 && e.o.Verbose {
		x.add("Lock", v.Lock.Clause())
	}
}

// searchNode describes a search of inverted indexes as PostgreSQL's bitmap scans.
func (e *explainer) searchNode(scan *plan.Scan, s *plan.Search) *explained {
	x := &explained{node: scan}
	switch {
	case s.Parts == nil:
		x.kind, x.index = "Bitmap Index Scan", s.Index.Name
		x.title = "Bitmap Index Scan on " + types.QuoteIdentifier(x.index)
		x.add("Index Cond", e.indexCondition(scan, s.IndexCondition, s.Any))
		if s.Radius != nil {
			x.add("Index Radius", e.scalar(s.Radius))
		}
	case s.Any:
		x.setKind("BitmapOr")
	default:
		x.setKind("BitmapAnd")
	}
	for _, part := range s.Parts {
		x.children = append(x.children, e.searchNode(scan, part))
	}
	return x
}

func (e *explainer) indexCondition(scan *plan.Scan, c plan.IndexCondition, anyElement bool) string {
	column, value := scan.Table.Column(c.Index.Columns[c.Position].Column), e.scalar(c.Value)
	name := column.Name
	if column.Computed == "" {
		name = types.QuoteIdentifier(name)
	}
	if anyElement {
		value = "ANY (" + value + ")"
	}
	return "(" + name + " " + c.Operator + " " + value + ")"
}

// spans returns the spans of a scan as an index condition.
func (e *explainer) spans(v *plan.Scan) string {
	if len(v.Spans) == 0 {
		return ""
	}
	const shown = 5
	var arms []string
	for i, s := range v.Spans {
		if i == shown {
			arms = append(arms, fmt.Sprintf("… %d more", len(v.Spans)-shown))
			break
		}
		arms = append(arms, e.span(v, s))
	}
	if len(arms) == 1 {
		return arms[0]
	}
	return "(" + strings.Join(arms, " OR ") + ")"
}

func (e *explainer) span(v *plan.Scan, s plan.Span) string {
	var parts []string
	name := func(i int) string {
		c := v.Table.Column(v.Index.Columns[i].Column)
		return types.QuoteIdentifier(c.Name)
	}
	for i, value := range s.Equal {
		if i < len(s.NullEqual) && s.NullEqual[i] {
			parts = append(parts, "("+name(i)+" IS NULL)")
		} else {
			parts = append(parts, "("+name(i)+" = "+e.scalar(value)+")")
		}
	}
	bound := func(b *plan.Bound, strict, inclusive string) {
		if b == nil {
			return
		}
		operator := strict
		if b.Inclusive {
			operator = inclusive
		}
		parts = append(parts, "("+name(len(s.Equal))+" "+operator+" "+e.scalar(b.Value)+")")
	}
	if s.NotNull {
		parts = append(parts, "("+name(len(s.Equal))+" IS NOT NULL)")
	}
	bound(s.Low, ">", ">=")
	bound(s.High, "<", "<=")
	if len(parts) == 1 {
		return parts[0]
	}
	return "(" + strings.Join(parts, " AND ") + ")"
}

func (e *explainer) joinNode(x *explained, v *plan.Join) {
	kind := x.setJoinType(v.Kind)
	name := "Nested Loop"
	switch v.Method {
	case plan.Hash:
		name = "Hash"
	case plan.Merge:
		name = "Merge"
	}
	x.kind = name
	switch {
	case v.Method != plan.NestedLoop:
		x.kind += " Join"
		x.title = name + " " + kind + "Join"
	case kind == "":
		x.title = name
	default:
		x.title = name + " " + kind + "Join"
	}
	if len(v.EqualLeft) > 0 {
		var parts []string
		for i := range v.EqualLeft {
			parts = append(parts, "("+e.column(v.EqualLeft[i])+" = "+e.column(v.EqualRight[i])+")")
		}
		text := strings.Join(parts, " AND ")
		if len(parts) > 1 {
			text = "(" + text + ")"
		}
		x.add(name+" Cond", text)
	}
	if len(v.On) > 0 {
		x.add("Join Filter", e.scalars(v.On))
	}
}

// lookupNode describes a lookup join as PostgreSQL's nested loop over an index scan.
func (e *explainer) lookupNode(x *explained, v *plan.LookupJoin) {
	kind := x.setJoinType(v.Kind)
	x.kind, x.title = "Nested Loop", "Nested Loop"
	if kind != "" {
		x.title = "Nested Loop " + kind + "Join"
	}
	inner := &explained{kind: "Index Scan", relation: v.Table.Name, index: v.Index.Name, lookups: v}
	if v.Index.Encoding != catalog.PrimaryEncoding {
		inner.kind = "Index Only Scan"
	}
	inner.title = inner.kind + " using " + types.QuoteIdentifier(v.Index.Name) + " on " + e.table(v.Table, v.Columns)
	inner.add("Index Cond", e.span(&plan.Scan{Table: v.Table, Index: v.Index}, v.Span()))
	e.addFilter(inner, v.Columns, v.On)
	x.children = append(x.children, e.node(v.Input), inner)
}

func (e *explainer) aggregateNode(x *explained, v *plan.Aggregate) {
	x.kind = "Aggregate"
	switch {
	case len(v.GroupBy) == 0 && len(v.GroupingSets) == 0:
		x.title = "Aggregate"
		x.addVariant("Strategy", "Plain")
	case v.Ordered:
		x.title = "GroupAggregate"
		x.addVariant("Strategy", "Sorted")
	default:
		x.setHashAggregate()
	}
	if len(v.GroupingSets) > 0 {
		for _, s := range v.GroupingSets {
			if len(s) == 0 {
				x.add("Group Key", "()")
			} else {
				x.add("Group Key", e.columns(s))
			}
		}
		return
	}
	x.add("Group Key", e.columns(v.GroupBy))
}

func (e *explainer) setNode(x *explained, v *plan.SetOperation) {
	switch {
	case v.Order != nil:
		x.kind, x.title = "Merge Append", "Merge Append"
	case v.Operator == plan.Union && v.All:
		x.kind, x.title = "Append", "Append"
	case v.Operator == plan.Union:
		x.setHashAggregate()
		x.add("Group Key", e.columns(v.Columns))
	default:
		x.kind, x.title = "SetOp", "HashSetOp "+[...]string{"Union", "Intersect", "Except"}[v.Operator]
		if v.All {
			x.title += " All"
		}
	}
}

func (e *explainer) withNode(v *plan.With) *explained {
	main := e.node(v.Input)
	var tables []*explained
	for _, t := range v.CTEs {
		child := e.node(t.Query)
		child.label = "CTE " + types.QuoteIdentifier(t.Name)
		tables = append(tables, child)
	}
	main.children = append(tables, main.children...)
	return main
}

func (e *explainer) conflictLines(x *explained, v *plan.Insert) {
	if v.OnConflict == nil {
		return
	}
	resolution := "NOTHING"
	if v.OnConflict.Update {
		resolution = "UPDATE"
	}
	x.add("Conflict Resolution", resolution)
	var names []string
	for _, ix := range v.OnConflict.Arbiters {
		names = append(names, types.QuoteIdentifier(ix.Name))
	}
	x.add("Conflict Arbiter Indexes", strings.Join(names, ", "))
	if v.OnConflict.Where != nil {
		x.add("Conflict Filter", e.scalars([]plan.Scalar{v.OnConflict.Where}))
	}
}

// subplansRemoved is the property that counts the partitions which are pruned when an execution begins.
const subplansRemoved = "Subplans Removed"

// appendNode describes an Append. As in PostgreSQL, it lists the tables at all levels that remain after pruning.
func (e *explainer) appendNode(x *explained, v *plan.Append) *explained {
	members, removed := e.flattened(v)
	for _, member := range members {
		x.children = append(x.children, e.node(member))
	}
	switch {
	case e.o.Executable:
		x.kind, x.title = "Append", "Append on "+e.table(v.Table, v.Columns)
		e.addFilter(x, v.Columns, v.Filter)
	case len(x.children) == 1 && removed == 0:
		return x.children[0]
	case len(x.children) == 0 && removed == 0:
		x.setKind("Result")
		x.add("One-Time Filter", "false")
	case v.Merge:
		x.setKind("Merge Append")
		x.add("Sort Key", e.keys(v.Order))
	default:
		x.setKind("Append")
	}
	if removed > 0 {
		x.add(subplansRemoved, strconv.Itoa(removed))
	}
	return x
}

// flattened returns the members at all levels that an execution would keep, and the number of those that it would not.
func (e *explainer) flattened(v *plan.Append) (members []plan.Node, removed int) {
	for i, member := range v.Members {
		inner, nested := member.(*plan.Append)
		switch {
		case e.o.Remains != nil && !e.o.Remains(v, i) && !e.hasRun(member):
			removed += tableCount(member)
		case nested && (inner.Merge == v.Merge || len(inner.Members) < 2):
			more, fewer := e.flattened(inner)
			members, removed = append(members, more...), removed+fewer
		default:
			members = append(members, member)
		}
	}
	return members, removed
}

// hasRun reports whether EXPLAIN ANALYZE has executed n.
func (e *explainer) hasRun(n plan.Node) bool {
	s := e.actual(&explained{node: n})
	return s != nil && s.Loops > 0
}

// tableCount returns the number of tables that a member of an Append reads.
func tableCount(member plan.Node) (count int) {
	inner, nested := member.(*plan.Append)
	if !nested {
		return 1
	}
	for _, m := range inner.Members {
		count += tableCount(m)
	}
	return count
}
