package explain

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Options are the options of EXPLAIN.
type Options struct {
	Analyze, Verbose, Costs, Timing, Summary, Buffers bool
	Format                                            Format
	// Planning and Execution are printed if Summary is set and they are not zero.
	Planning, Execution time.Duration
	// If DistSQL is set, Distribution is called for additional properties of each node, as pairs of name and value.
	DistSQL      bool
	Distribution func(plan.Node) [][2]string
}

// Format is the output format. All formats except TextFormat yield a single row that contains line breaks.
type Format uint8

// The formats.
const (
	TextFormat Format = iota
	JSONFormat
	YAMLFormat
	XMLFormat
)

// Print returns the rows of EXPLAIN's output for a plan. stats may be nil, or return nil for nodes that never ran. The
// output is charged to budget, which may be nil, while it is built. Print fails only if it exceeds one of the
// plan.Limits.
func Print(
	ctx context.Context, budget types.Budget, p *plan.Plan, o Options, stats func(plan.Node) *plan.ActualStats,
) (_ []string, err error) {
	e := &explainer{
		p: p, o: o, stats: stats, values: map[plan.ColumnID]plan.Scalar{}, names: map[plan.ColumnID]string{},
		relations: map[plan.ColumnID]string{},
	}
	e.limits.Begin(ctx, budget)
	defer e.limits.End(&err)
	return e.print(), nil
}

// explainer prints a plan.
type explainer struct {
	// limits bounds the output, which can be exponentially larger than the plan.
	limits plan.Limits
	p      *plan.Plan
	o      Options
	stats  func(plan.Node) *plan.ActualStats
	// values maps projected columns to their expressions. names maps table columns to their names.
	values map[plan.ColumnID]plan.Scalar
	names  map[plan.ColumnID]string
	// relations maps table columns to the aliases of their tables. Columns are qualified if the plan reads several
	// relations, except for the local columns of the scan that is being printed.
	relations map[plan.ColumnID]string
	several   bool
	local     plan.ColumnSet
	subplans  []plan.Node
	level     int // depth of the node that is being described
}

// indentationBytes is the indentation that each level of the plan adds to a node's lines, in the widest format.
const indentationBytes = 64

// explained is the description of one node, independent of the output format.
type explained struct {
	title    string // the node's first line in the text format
	kind     string // "Node Type" in the other formats
	relation string
	index    string
	lines    [][2]string // other properties, as pairs of name and value
	node     plan.Node
	children []*explained
	// label introduces a subplan, for example "CTE x" or "SubPlan 1".
	label string
}

func (e *explainer) print() []string {
	p, o := e.p, e.o
	e.collect(p.Root)
	root := e.node(p.Root)
	if o.Format != TextFormat {
		return []string{e.document(root).format(o.Format)}
	}
	var lines []string
	e.text(root, 0, &lines)
	if o.Summary {
		if o.Planning > 0 {
			lines = append(lines, "Planning Time: "+milliseconds(o.Planning)+" ms")
		}
		if o.Execution > 0 {
			lines = append(lines, "Execution Time: "+milliseconds(o.Execution)+" ms")
		}
	}
	return lines
}

func milliseconds(d time.Duration) string {
	return fmt.Sprintf("%.3f", float64(d)/float64(time.Millisecond))
}

// collect records the name or the defining expression of each column in the tree.
func (e *explainer) collect(n plan.Node) {
	relations := 0
	var walk func(plan.Node)
	scan := func(t *catalog.Table, columns []plan.TableColumn) {
		relations++
		name := e.alias(t, columns)
		for _, c := range columns {
			if column := t.Column(c.Column); column != nil {
				e.names[c.ID], e.relations[c.ID] = column.Name, name
			}
		}
	}
	walk = func(n plan.Node) {
		e.limits.Poll()
		switch x := n.(type) {
		case *plan.Scan:
			scan(x.Table, x.Columns)
		case *plan.VirtualScan:
			scan(x.Table, x.Columns)
		case *plan.IndexJoin:
			scan(x.Table, x.Columns)
			relations--
		case *plan.LookupJoin:
			scan(x.Table, x.Columns)
		case *plan.Project:
			for _, i := range x.Items {
				e.values[i.ID] = i.Value
			}
		}
		plan.VisitNodeScalars(n, func(s plan.Scalar) {
			plan.Walk(s, func(x plan.Scalar) {
				if q, ok := x.(*plan.Subquery); ok {
					walk(q.Query)
				}
			})
		})
		for _, in := range n.Inputs() {
			walk(in)
		}
	}
	walk(n)
	e.several = relations > 1
}

// alias returns the name by which the query refers to the scan of t that produces columns.
func (e *explainer) alias(t *catalog.Table, columns []plan.TableColumn) string {
	for _, c := range columns {
		if name := e.p.Metadata[c.ID-1].Relation; name != "" {
			return name
		}
	}
	return t.Name
}

// table returns the name and any alias of a table, for the title of a scan.
func (e *explainer) table(t *catalog.Table, columns []plan.TableColumn) string {
	name := types.QuoteIdentifier(t.Name)
	if alias := e.alias(t, columns); alias != t.Name {
		name += " " + types.QuoteIdentifier(alias)
	}
	return name
}

// within calls text with the given columns of a scan printed unqualified.
func (e *explainer) within(columns []plan.TableColumn, text func() string) string {
	before := e.local
	e.local = plan.ColumnSetOf(plan.TableColumnIDs(columns)...)
	out := text()
	e.local = before
	return out
}

// column returns the text of a column reference. For a projected column, that is its expression.
func (e *explainer) column(id plan.ColumnID) string {
	if name, ok := e.names[id]; ok {
		name = types.QuoteIdentifier(name)
		if e.several && !e.local.Has(id) {
			name = types.QuoteIdentifier(e.relations[id]) + "." + name
		}
		return name
	}
	if v, ok := e.values[id]; ok {
		if _, self := v.(*plan.Variable); self || !plan.ColumnsOf(v).Has(id) {
			return e.scalar(v)
		}
	}
	if int(id) <= len(e.p.Metadata) && e.p.Metadata[id-1].Name != "" {
		return types.QuoteIdentifier(e.p.Metadata[id-1].Name)
	}
	return fmt.Sprintf("column%d", id)
}

func (e *explainer) scalar(s plan.Scalar) string {
	// The columns in s are printed as the expressions that they stand for, so the heights add up.
	depth := e.limits.Depth
	e.limits.Depth += plan.HeightOf(s) - 1
	e.limits.Descend(0)
	text := bind.Deparse(s, e.column)
	e.limits.Depth = depth
	e.limits.Charge(int64(len(text)))
	return text
}

func (e *explainer) scalars(list []plan.Scalar) string {
	if len(list) == 1 {
		text := e.scalar(list[0])
		if !strings.HasPrefix(text, "(") {
			text = "(" + text + ")"
		}
		return text
	}
	return e.scalar(&plan.And{Arguments: list})
}

func (e *explainer) columns(ids []plan.ColumnID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = e.column(id)
	}
	e.limits.Charge(int64(len(ids)) * 32)
	return strings.Join(names, ", ")
}

func (e *explainer) keys(keys []plan.OrderKey) string {
	names := make([]string, len(keys))
	for i, k := range keys {
		names[i] = e.column(k.ID)
		if k.Descending {
			names[i] += " DESC"
		}
		if k.NullsFirst != k.Descending {
			names[i] += map[bool]string{true: " NULLS FIRST", false: " NULLS LAST"}[k.NullsFirst]
		}
	}
	return strings.Join(names, ", ")
}

func (x *explained) add(name, value string) {
	if value != "" {
		x.lines = append(x.lines, [2]string{name, value})
	}
}

// node describes a node and its descendants.
func (e *explainer) node(n plan.Node) *explained {
	e.level++
	defer func() { e.level-- }()
	e.limits.Charge(plan.NodeBytes + int64(e.level)*indentationBytes)
	x := &explained{node: n}
	switch v := n.(type) {
	case *plan.Scan:
		e.scanNode(x, v)
	case *plan.VirtualScan:
		x.kind, x.relation = "Seq Scan", v.Table.Name
		x.title = "Seq Scan on " + e.table(v.Table, v.Columns)
		if len(v.Filter) > 0 {
			x.add("Filter", e.within(v.Columns, func() string { return e.scalars(v.Filter) }))
		}
	case *plan.Values:
		if len(v.Rows) == 1 {
			x.kind, x.title = "Result", "Result"
		} else {
			x.kind, x.title = "Values Scan", "Values Scan"
		}
		if len(v.Rows) == 0 {
			x.kind, x.title = "Result", "Result"
			x.add("One-Time Filter", "false")
		}
	case *plan.FunctionScan:
		x.kind, x.title = "Function Scan", "Function Scan"
		if len(v.Sets) == 1 && v.Sets[0].Function != nil {
			x.title += " on " + v.Sets[0].Function.Name
		}
	case *plan.Filter:
		// PostgreSQL has no separate filter node, so the condition is shown on the input node where possible.
		if in := e.node(v.Input); canFilter(v.Input) {
			in.add("Filter", e.scalars(v.Conditions))
			e.addSubplans(in, v)
			return in
		}
		x.kind, x.title = "Result", "Result"
		x.add("Filter", e.scalars(v.Conditions))
	case *plan.Project:
		in := e.node(v.Input)
		e.addSubplans(in, v)
		return in
	case *plan.Join:
		e.joinNode(x, v)
	case *plan.LookupJoin:
		e.lookupNode(x, v)
		return x
	case *plan.IndexJoin:
		if keys := combinedScans(v); keys != nil {
			e.combinedNode(x, v, keys)
			return x
		}
		// PostgreSQL shows the index scan and the row fetch as one node.
		in := e.node(v.Input)
		in.node = v
		scan := in
		if _, lookup := v.Input.(*plan.LookupJoin); lookup {
			scan = in.children[len(in.children)-1]
		}
		if len(v.Filter) > 0 {
			scan.add("Filter", e.within(v.Columns, func() string { return e.scalars(v.Filter) }))
		}
		if strings.HasPrefix(scan.title, "Index Only Scan") {
			scan.kind, scan.title = "Index Scan", "Index Scan"+strings.TrimPrefix(scan.title, "Index Only Scan")
		}
		return in
	case *plan.Aggregate:
		e.aggregateNode(x, v)
	case *plan.DistinctRows:
		x.kind, x.title = "Aggregate", "HashAggregate"
		if v.Ordered {
			x.kind, x.title = "Unique", "Unique"
		} else {
			x.add("Group Key", e.columns(v.On))
		}
	case *plan.Sort:
		x.kind, x.title = "Sort", "Sort"
		if v.Presorted > 0 {
			x.kind, x.title = "Incremental Sort", "Incremental Sort"
		}
		x.add("Sort Key", e.keys(v.Keys))
		if v.Presorted > 0 {
			x.add("Presorted Key", e.keys(v.Keys[:v.Presorted]))
		}
	case *plan.Limit:
		x.kind, x.title = "Limit", "Limit"
		if v.Barrier {
			x.kind, x.title = "Security Barrier", "Security Barrier"
		}
	case *plan.SetOperation:
		e.setNode(x, v)
	case *plan.Window:
		x.kind, x.title = "WindowAgg", "WindowAgg"
	case *plan.ProjectSet:
		x.kind, x.title = "ProjectSet", "ProjectSet"
	case *plan.With:
		return e.withNode(v)
	case *plan.CTEScan:
		x.kind, x.title = "CTE Scan", "CTE Scan on "+types.QuoteIdentifier(v.CTE.Name)
	case *plan.WorkScan:
		x.kind, x.title = "WorkTable Scan", "WorkTable Scan on "+types.QuoteIdentifier(v.Work.Name)
	case *plan.RecursiveUnion:
		x.kind, x.title = "Recursive Union", "Recursive Union"
	case *plan.LockRows:
		x.kind, x.title = "LockRows", "LockRows"
	case *plan.Insert:
		x.kind, x.relation = "ModifyTable", v.Table.Name
		x.title = "Insert on " + types.QuoteIdentifier(v.Table.Name)
		e.conflictLines(x, v)
	case *plan.Update:
		x.kind, x.relation = "ModifyTable", v.Table.Name
		x.title = "Update on " + types.QuoteIdentifier(v.Table.Name)
	case *plan.Delete:
		x.kind, x.relation = "ModifyTable", v.Table.Name
		x.title = "Delete on " + types.QuoteIdentifier(v.Table.Name)
	case *plan.Input:
		x.kind, x.title = "Result", "Input"
	default:
		x.kind = strings.TrimPrefix(fmt.Sprintf("%T", n), "*plan.")
		x.title = x.kind
	}
	for _, in := range n.Inputs() {
		x.children = append(x.children, e.node(in))
	}
	e.addSubplans(x, n)
	return x
}

func canFilter(n plan.Node) bool {
	switch n.(type) {
	case *plan.Values, *plan.Sort, *plan.Limit, *plan.SetOperation, *plan.DistinctRows, *plan.With, *plan.LockRows,
		*plan.RecursiveUnion, *plan.Insert, *plan.Update, *plan.Delete:
		return false
	}
	return true
}

// combinedScans returns the scans of the index union or intersection below an IndexJoin, or nil if it has another kind
// of input.
func combinedScans(v *plan.IndexJoin) []*plan.Scan {
	var scans []*plan.Scan
	ok := true
	var walk func(plan.Node)
	walk = func(n plan.Node) {
		switch x := n.(type) {
		case *plan.Scan:
			scans = append(scans, x)
		case *plan.SetOperation:
			walk(x.Left)
			walk(x.Right)
		default:
			ok = false
		}
	}
	switch x := v.Input.(type) {
	case *plan.DistinctRows:
		walk(x.Input)
	case *plan.Join:
		walk(x.Left)
		walk(x.Right)
	default:
		return nil
	}
	if !ok {
		return nil
	}
	return scans
}

// combinedNode describes an index union or intersection as PostgreSQL's bitmap scans.
func (e *explainer) combinedNode(x *explained, v *plan.IndexJoin, scans []*plan.Scan) {
	x.kind, x.relation = "Bitmap Heap Scan", v.Table.Name
	x.title = "Bitmap Heap Scan on " + e.table(v.Table, v.Columns)
	if len(v.Filter) > 0 {
		x.add("Filter", e.within(v.Columns, func() string { return e.scalars(v.Filter) }))
	}
	both := &explained{kind: "BitmapOr", title: "BitmapOr", node: v.Input}
	if _, join := v.Input.(*plan.Join); join {
		both.kind, both.title = "BitmapAnd", "BitmapAnd"
	}
	for _, s := range scans {
		one := e.node(s)
		one.kind, one.title = "Bitmap Index Scan", "Bitmap Index Scan on "+types.QuoteIdentifier(s.Index.Name)
		both.children = append(both.children, one)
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
	if len(v.Filter) > 0 {
		x.add("Filter", e.within(v.Columns, func() string { return e.scalars(v.Filter) }))
	}
	if v.Limit > 0 && e.o.Verbose {
		x.add("Limit", fmt.Sprint(v.Limit))
	}
	if v.Lock.Strength != 0 && e.o.Verbose {
		x.add("Lock", v.Lock.Clause())
	}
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
	bound(s.Low, ">", ">=")
	bound(s.High, "<", "<=")
	if len(parts) == 1 {
		return parts[0]
	}
	return "(" + strings.Join(parts, " AND ") + ")"
}

func (e *explainer) joinNode(x *explained, v *plan.Join) {
	kind := [...]string{"", "Left ", "Right ", "Full ", "Semi ", "Anti "}[v.Kind]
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
	kind := [...]string{"", "Left ", "Right ", "Full ", "Semi ", "Anti "}[v.Kind]
	x.kind, x.title = "Nested Loop", "Nested Loop"
	if kind != "" {
		x.title = "Nested Loop " + kind + "Join"
	}
	inner := &explained{kind: "Index Scan", relation: v.Table.Name, index: v.Index.Name}
	if v.Index.Encoding != catalog.PrimaryEncoding {
		inner.kind = "Index Only Scan"
	}
	inner.title = inner.kind + " using " + types.QuoteIdentifier(v.Index.Name) + " on " + e.table(v.Table, v.Columns)
	var parts []string
	for i, s := range v.Equal {
		c := v.Table.Column(v.Index.Columns[i].Column)
		parts = append(parts, "("+types.QuoteIdentifier(c.Name)+" = "+e.scalar(s)+")")
	}
	text := strings.Join(parts, " AND ")
	if len(parts) > 1 {
		text = "(" + text + ")"
	}
	inner.add("Index Cond", text)
	if len(v.On) > 0 {
		inner.add("Filter", e.within(v.Columns, func() string { return e.scalars(v.On) }))
	}
	x.children = append(x.children, e.node(v.Input), inner)
}

func (e *explainer) aggregateNode(x *explained, v *plan.Aggregate) {
	x.kind = "Aggregate"
	switch {
	case len(v.GroupBy) == 0 && len(v.GroupingSets) == 0:
		x.title = "Aggregate"
	case v.Ordered:
		x.title = "GroupAggregate"
	default:
		x.title = "HashAggregate"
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
	case v.Operator == plan.Union && v.All:
		x.kind, x.title = "Append", "Append"
	case v.Operator == plan.Union:
		x.kind, x.title = "Aggregate", "HashAggregate"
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

// text appends a node and its children to lines in the text format, indented as in PostgreSQL.
func (e *explainer) text(x *explained, depth int, lines *[]string) {
	prefix := ""
	if depth > 0 {
		prefix = strings.Repeat(" ", 6*depth-4) + "->  "
	}
	*lines = append(*lines, prefix+x.title+e.costs(x))
	indent := strings.Repeat(" ", 6*depth+2)
	for _, l := range e.properties(x) {
		*lines = append(*lines, indent+l[0]+": "+l[1])
	}
	if e.o.Verbose {
		if x.node != nil {
			if out := e.columns(x.node.Output()); out != "" {
				*lines = append(*lines, indent+"Output: "+out)
			}
		}
	}
	if s := e.actual(x); s != nil {
		for _, l := range s.Extra {
			*lines = append(*lines, indent+l)
		}
		for _, l := range e.reads(s) {
			*lines = append(*lines, indent+l[0]+": "+l[1])
		}
	}
	for _, c := range x.children {
		if c.label != "" {
			*lines = append(*lines, indent+c.label)
			inner := len(*lines)
			e.text(c, depth+1, lines)
			// PostgreSQL indents a labeled subplan by two more spaces.
			for i := inner; i < len(*lines); i++ {
				(*lines)[i] = "  " + (*lines)[i]
			}
			continue
		}
		e.text(c, depth+1, lines)
	}
}

// properties returns the names and values that are printed below a node's title.
func (e *explainer) properties(x *explained) [][2]string {
	if !e.o.DistSQL {
		return x.lines
	}
	return append(e.o.Distribution(x.node), x.lines...)
}

// reads returns the properties that describe a node's KV reads. PostgreSQL has no such lines, so they appear only with
// BUFFERS, VERBOSE or DISTSQL, or if there was network traffic or a lock wait.
func (e *explainer) reads(s *plan.ActualStats) [][2]string {
	r := s.Reads
	if r == nil || r.NetworkBytes == 0 && r.LockWait == 0 && !e.o.DistSQL && !e.o.Buffers && !e.o.Verbose {
		return nil
	}
	var lines [][2]string
	if r.Remote != "" {
		lines = append(lines, [2]string{"At Leaseholders", r.Remote})
	}
	lines = append(lines, [2]string{"KV Reads", fmt.Sprintf("pairs=%d bytes=%d", r.Pairs, r.Bytes)})
	if r.NetworkBytes > 0 {
		lines = append(lines, [2]string{"Between Nodes", fmt.Sprintf("bytes=%d", r.NetworkBytes)})
	}
	if r.LockWait > 0 {
		lines = append(lines, [2]string{"Contention", fmt.Sprintf("%.3f ms", r.LockWait.Seconds()*1000)})
	}
	return lines
}

func (e *explainer) actual(x *explained) *plan.ActualStats {
	if e.stats == nil || x.node == nil {
		return nil
	}
	return e.stats(x.node)
}

func (e *explainer) costs(x *explained) string {
	var b strings.Builder
	if e.o.Costs && x.node != nil {
		est := x.node.Estimated()
		fmt.Fprintf(&b, "  (cost=%.2f..%.2f rows=%.0f width=%d)", est.Startup, est.Cost, max(est.Rows, 1),
			e.width(x.node))
	}
	if !e.o.Analyze {
		return b.String()
	}
	s := e.actual(x)
	if s == nil || s.Loops == 0 {
		b.WriteString(" (never executed)")
		return b.String()
	}
	if e.o.Timing {
		fmt.Fprintf(&b, " (actual time=%s..%s rows=%d loops=%d)", milliseconds(s.Startup),
			milliseconds(s.Total/time.Duration(s.Loops)), s.Rows/s.Loops, s.Loops)
	} else {
		fmt.Fprintf(&b, " (actual rows=%d loops=%d)", s.Rows/s.Loops, s.Loops)
	}
	return b.String()
}

// width estimates the size of an output row in bytes.
func (e *explainer) width(n plan.Node) int {
	total := 0
	for _, id := range n.Output() {
		t := e.p.Metadata[id-1].Type
		if t.Size > 0 {
			total += int(t.Size)
		} else {
			total += 32
		}
	}
	return total
}
