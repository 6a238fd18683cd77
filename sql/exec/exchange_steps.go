package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// step is a plan node in a distributed part of a plan. No step relies on the order of its input: a merge join becomes a
// hash join, and a streaming aggregate only computes partial results.
type step struct {
	local *measured // the gateway's operator, which has the plan node
	// out has the columns that the steps above need.
	out schema
	// atGateway is set if the gateway's own operator produces the rows of the whole subtree, because other nodes cannot
	// or need not. The remaining fields are then unused.
	atGateway bool

	operator stageOperator
	inputs   []*step
	// parts divides the spans of a scan, or the index of a lookup, among nodes.
	parts []RangeSpan
	// split is set for an aggregate that can begin where its input rows are.
	split *splitAggregate
	// aligned is set for a streaming aggregate whose groups each lie on one node. See align.
	aligned bool
	// subqueries must be evaluated before the operator is sent.
	subqueries []pendingSubquery
}

// splitAggregate computes an aggregate in two phases.
type splitAggregate struct {
	first   stageOperator
	between schema
	second  []stageOperator
}

// each calls visit for the step and for all steps below it.
func (s *step) each(visit func(*step)) {
	visit(s)
	for _, input := range s.inputs {
		input.each(visit)
	}
}

// smallCost is the cost below which the gateway computes a subtree itself, because a stage would take longer.
const smallCost = 2000

// stepBuilder converts a part of a plan into steps.
type stepBuilder struct {
	ctx    context.Context
	gather *gather
	txn    *txn.Txn
	// live lists the nodes that can run stages. The gateway is the first.
	live []kvpb.NodeID
	// numbered has the gateway's operators by stageOperator.Number - 1.
	numbered   []*measured
	lastColumn plan.ColumnID // New columns have negative IDs.
}

// build returns the step for a node of which the given columns are needed, or nil if their values cannot be sent.
func (b *stepBuilder) build(local *measured, needed plan.ColumnSet) *step {
	n := local.node
	s := &step{local: local}
	p := b.encoder()
	for _, c := range s.local.schema {
		if needed.Has(c.id) {
			p.storedType(c.t)
			s.out = append(s.out, c)
		}
	}
	if p.unsupported {
		return nil
	}
	cost, root := n.Estimated().Cost, b.gather.owner.node.Estimated().Cost
	if small := cost < min(smallCost, root/4) && !b.gather.rt.env.ForceParallel; !small && b.encode(s, p, needed) {
		b.numbered = append(b.numbered, s.local)
		s.operator.Estimate, s.operator.Number, s.subqueries = *n.Estimated(), len(b.numbered), p.pending
		return s
	}
	return &step{local: s.local, out: s.out, atGateway: true}
}

func (b *stepBuilder) encoder() *fragmentBuilder {
	return &fragmentBuilder{b: builder{rt: b.gather.rt}, subqueries: b.gather.subqueries}
}

// encode fills in the operator and the inputs of a step, and reports whether other nodes can run it.
func (b *stepBuilder) encode(s *step, p *fragmentBuilder, needed plan.ColumnSet) bool {
	for _, input := range s.local.inputs {
		p.columns = p.columns.plus(input.schema)
	}
	used := needed.Clone() // by this step or those above
	if !b.encodeOperator(s, p, &used) || p.unsupported {
		return false
	}
	used.Union(p.used)
	inputs, expands := s.local.inputs, s.operator.Kind == projectSetOperator
	if expands {
		inputs = inputs[:1] // The right side of a lateral join has become part of the operator.
	}
	for _, m := range inputs {
		input := b.build(m, used)
		if input == nil || (expands && input.atGateway) {
			return false
		}
		s.inputs = append(s.inputs, input)
	}
	n, ok := s.local.node.(*plan.Aggregate)
	if !ok || !isStreaming(n) {
		return true
	}
	if n.Rows > maxGatewayGroups || b.gather.rt.env.ForceParallel {
		s.aligned = align(s.inputs[0], n.GroupBy)
	}
	return s.local != b.gather.owner || b.keepOrder(s, n.GroupBy)
}

// singleSpanScan returns the scan of at most one span that feeds a step through filters and projections, or nil.
func singleSpanScan(s *step) (*step, *scan) {
	for !s.atGateway && (s.operator.Kind == projectOperator || s.operator.Kind == filterOperator) {
		if _, wasSort := s.local.node.(*plan.Sort); wasSort {
			return nil, nil
		}
		s = s.inputs[0]
	}
	if op, ok := s.local.op.(*scan); ok && !s.atGateway && len(op.spans) <= 1 && op.node.Index.Shards == 0 {
		return s, op
	}
	return nil, nil
}

// groupedAs returns the ID under which a scan's key column is among groupBy, or 0.
func groupedAs(n *plan.Scan, key catalog.IndexColumn, groupBy []plan.ColumnID) plan.ColumnID {
	for _, c := range n.Columns {
		if c.Column == key.Column && slices.Contains(groupBy, c.ID) {
			return c.ID
		}
	}
	return 0
}

// keepOrder finds the sort keys that restore the order of a streaming aggregate's groups, because the plan above it may
// rely on that order. It reports whether it has succeeded.
func (b *stepBuilder) keepOrder(s *step, groupBy []plan.ColumnID) bool {
	_, scan := singleSpanScan(s.inputs[0])
	if scan == nil {
		return false
	}
	var order []plan.OrderKey
	for i, key := range scan.layout.KeyColumns() {
		id, reverse := groupedAs(scan.node, key, groupBy), scan.node.Reverse
		if id != 0 {
			order = append(order, plan.OrderKey{
				ID: id, Descending: key.Descending != reverse, NullsFirst: key.NullsFirst != reverse,
			})
		} else if isConstant := len(scan.spans) == 1 && i < len(scan.spans[0].equal); !isConstant {
			break
		}
	}
	s.operator.SortKeys = order
	return len(order) == len(groupBy)
}

// align moves the boundaries between the parts of a scan to the beginnings of groups, if the groups are defined by the
// first columns of the scanned index. It reports whether it did. A node then reads a few rows from its neighbor, but no
// groups need to be exchanged.
func align(input *step, groupBy []plan.ColumnID) bool {
	s, scan := singleSpanScan(input)
	if scan == nil || len(groupBy) > len(scan.node.Index.Columns) {
		return false
	}
	for _, key := range scan.node.Index.Columns[:len(groupBy)] {
		if groupedAs(scan.node, key, groupBy) == 0 {
			return false
		}
	}
	parts := slices.Clone(s.parts)
	for i := 1; i < len(parts); i++ {
		rest, inside := bytes.CutPrefix(parts[i].Key, scan.layout.Prefix())
		for k := 0; inside && k < len(groupBy) && len(rest) > 0; k++ {
			t, descending := scan.layout.KeyColumn(k)
			var err error
			rest, err = rowenc.SkipKey(rest, t, descending)
			inside = err == nil
		}
		if !inside {
			return false
		}
		at := keys.Later(parts[i].Key[:len(parts[i].Key)-len(rest)], parts[i-1].Key)
		parts[i-1].EndKey, parts[i].Key = at, at
	}
	s.parts = slices.DeleteFunc(parts, func(p RangeSpan) bool { return bytes.Equal(p.Key, p.EndKey) })
	return true
}

// mayRead audits the reads of other nodes. If that fails, the gateway meets the error when it reads the table itself.
func (s *step) mayRead(t *catalog.Table) bool {
	return s.local.rt.env.audit(t, catalog.ReadAccess) == nil
}

func (b *stepBuilder) encodeOperator(s *step, p *fragmentBuilder, used *plan.ColumnSet) bool {
	o := &s.operator
	switch n := s.local.node.(type) {
	case *plan.Scan:
		if n.Limit > 0 || n.Lock != (plan.Locking{}) || n.Search != nil || n.Nearest != nil || n.Table.Past != nil {
			return false
		}
		o.Kind, o.Index = scanOperator, p.indexRead(n.Table, n.Index, n.Columns)
		o.Conditions = p.expressions(n.Filter)
		spans, err := s.local.op.(*scan).appendSpans(nil)
		return err == nil && !p.unsupported && s.mayRead(n.Table) && b.place(s, spans)
	case *plan.LookupJoin:
		o.Kind, o.Join, o.Index = lookupOperator, n.Kind, p.indexRead(n.Table, n.Index, n.Columns)
		o.Key, o.Conditions = p.expressions(n.Equal), p.expressions(n.On)
		o.Low, o.High = p.keyBound(n.Low), p.keyBound(n.High)
		return s.mayRead(n.Table) && b.placeIndex(s, n.Table, n.Index)
	case *plan.IndexJoin:
		o.Kind, o.Index = indexJoinOperator, p.indexRead(n.Table, &n.Table.Primary, n.Columns)
		o.EqualLeft, o.Columns, o.Conditions = n.PrimaryKey, n.Keep, p.expressions(n.Filter)
		for i, id := range n.PrimaryKey {
			t := n.Table.Column(n.Table.Primary.Columns[i].Column).Type
			o.Key = append(o.Key, p.expression(&plan.Variable{ID: id, T: t}))
		}
		used.AddAll(n.Keep)
		return n.Lock == plan.Locking{} && b.placeIndex(s, n.Table, &n.Table.Primary)
	case *plan.Filter:
		o.Kind, o.Conditions = filterOperator, p.expressions(n.Conditions)
	case *plan.Project:
		o.Kind = projectOperator
		o.Columns = slices.DeleteFunc(slices.Clone(n.Keep), func(id plan.ColumnID) bool { return !used.Has(id) })
		for _, item := range n.Items {
			o.Computed = append(o.Computed, computedColumn{item.ID, p.expression(item.Value)})
		}
	case *plan.ProjectSet:
		return encodeSets(s, p, n.Sets, nil)
	case *plan.Join:
		if sets, conditions := lateralSets(n); sets != nil {
			return encodeSets(s, p, sets, conditions)
		}
		o.Kind, o.Join, o.Conditions = joinOperator, n.Kind, p.expressions(n.On)
		o.EqualLeft, o.EqualRight, o.NullEqual, o.NullAware = n.EqualLeft, n.EqualRight, n.NullEqual, n.NullAware
		used.AddAll(plan.ConcatIDs(n.EqualLeft, n.EqualRight))
		switch s.local.op.(type) {
		case *hashJoin, *mergeJoin:
			return canPartition(o) || canBroadcast(o)
		}
		return false
	case *plan.Aggregate:
		o.Ordered = n.Ordered
		return b.encodeAggregate(s, n, p, used)
	case *plan.DistinctRows:
		o.Kind, o.Columns, o.Ordered = distinctOperator, n.On, n.Ordered
		firstMatters := slices.ContainsFunc(s.out, func(c column) bool { return !slices.Contains(n.On, c.id) })
		used.AddAll(n.On)
		return len(n.On) > 0 && !firstMatters
	case *plan.Sort:
		if s.local != b.gather.owner { // The order is lost anyway.
			o.Kind, o.Columns = projectOperator, s.out.ids()
			return n.Limit == 0
		}
		o.Kind, o.SortKeys, o.Limit = sortOperator, n.Keys, s.local.op.(*sorter).limit
	default:
		return false
	}
	return true
}

// lateralSets returns the functions and the conditions of a join such as "t, unnest(t.tags)", which is equivalent to a
// ProjectSet followed by a Filter. It returns nil for any other join.
func lateralSets(n *plan.Join) ([]plan.SetItem, []plan.Scalar) {
	right, conditions := n.Right, n.On
	if filter, ok := right.(*plan.Filter); ok {
		right, conditions = filter.Input, slices.Concat(filter.Conditions, n.On)
	}
	scan, ok := right.(*plan.FunctionScan)
	if !ok || !n.Lateral || n.Kind != plan.Inner || scan.Ordinality != 0 || len(n.EqualLeft) > 0 {
		return nil, nil
	}
	return scan.Sets, conditions
}

// encodeSets is encodeOperator for calls of set-returning functions, and conditions on their results.
func encodeSets(s *step, p *fragmentBuilder, sets []plan.SetItem, conditions []plan.Scalar) bool {
	o, out := &s.operator, s.local.schema
	o.Kind = projectSetOperator
	for _, item := range sets {
		if item.Scalar != nil || plan.ReadsCatalog(item.Arguments) {
			return false
		}
		call := setFunctionCall{Function: p.function(item.Function), Arguments: p.expressions(item.Arguments)}
		for _, id := range item.Columns {
			i := out.find(id)
			if i < 0 {
				return false
			}
			call.Columns = append(call.Columns, setResult{id, p.storedType(out[i].t)})
		}
		o.Sets = append(o.Sets, call)
	}
	o.Conditions = p.expressions(conditions)
	return true
}

// canPartition reports whether a join may run separately on each hash partition of its inputs. NOT IN may not, because
// a NULL in one partition affects the others.
func canPartition(join *stageOperator) bool { return len(join.EqualLeft) > 0 && !join.NullAware }

// canBroadcast reports whether a join may run separately on each part of its left input. A right or full join may not,
// because it must see all left rows to know which right rows are unmatched.
func canBroadcast(join *stageOperator) bool { return join.Join != plan.Right && join.Join != plan.Full }

func (b *stepBuilder) placeIndex(s *step, t *catalog.Table, ix *catalog.Index) bool {
	prefix := t.IndexPrefix(ix)
	// A stage reads at the timestamp of the statement's transaction.
	return t.Past == nil && b.place(s, []keySpan{{prefix, keys.PrefixEnd(prefix)}})
}

// place assigns spans to their leaseholders, and to the gateway where those are unknown. It returns false if other
// nodes would miss some of the transaction's writes.
func (b *stepBuilder) place(s *step, spans []keySpan) bool {
	for _, span := range spans {
		whole := kvpb.Span{Key: span.start, EndKey: span.end}
		if !b.txn.CanShare(whole) {
			return false
		}
		for _, part := range b.gather.rt.rangeSpans(b.ctx, span) {
			if part.Local || !slices.Contains(b.live, part.Node) {
				part.Node = b.live[0]
			}
			s.parts = append(s.parts, part)
		}
	}
	return true
}

func (b *stepBuilder) encodeAggregate(s *step, n *plan.Aggregate, p *fragmentBuilder, used *plan.ColumnSet) bool {
	o := &s.operator
	o.Kind, o.Columns = aggregateOperator, n.GroupBy
	*used = plan.ColumnSetOf(n.GroupBy...)
	hasPartials, allDistinct := true, true
	for i := range n.Aggregates {
		item := &n.Aggregates[i]
		if len(item.Direct) > 0 || (isOrderSensitive(*item) && !sortsRows(item)) {
			return false
		}
		o.Aggregates = append(o.Aggregates, aggregateCall{
			item.ID, p.function(item.Function), item.Arguments, item.Distinct, item.OrderBy, item.Filter,
		})
		p.storedType(item.Function.Return)
		used.AddAll(item.Arguments)
		for _, k := range item.OrderBy {
			used.Add(k.ID)
		}
		if item.Filter != 0 {
			used.Add(item.Filter)
		}
		hasPartials, allDistinct = hasPartials && !sortsRows(item), allDistinct && item.Distinct
	}
	if len(n.GroupingSets) > 0 || n.GroupingID != 0 {
		return false
	}
	switch input := s.local.inputs[0].schema; {
	case hasPartials:
		s.split = b.withPartials(n, input)
	case allDistinct: // Each node removes its own duplicates first.
		s.split = &splitAggregate{second: []stageOperator{*o}}
		s.split.second[0].Ordered = false
		s.split.between = slices.DeleteFunc(slices.Clone(input), func(c column) bool { return !used.Has(c.id) })
		s.split.first = stageOperator{Kind: distinctOperator, Columns: s.split.between.ids()}
	}
	return s.split != nil || len(n.GroupBy) > 0
}

// withPartials splits an aggregate by means of partialsOf. For example, avg(x) becomes sum(s) / sum(c) over the partial
// results s = sum(x) and c = count(x). It returns nil if that fails.
func (b *stepBuilder) withPartials(n *plan.Aggregate, input schema) *splitAggregate {
	p := b.encoder()
	split := &splitAggregate{first: stageOperator{Kind: aggregateOperator, Columns: n.GroupBy, Ordered: n.Ordered}}
	for _, id := range n.GroupBy {
		split.between = append(split.between, input[input.find(id)])
	}
	combine := stageOperator{Kind: aggregateOperator, Columns: n.GroupBy}
	finish := stageOperator{Kind: projectOperator, Columns: n.GroupBy}
	for _, item := range n.Aggregates {
		var totals []plan.Scalar
		for _, f := range partialsOf(item.Function) {
			name := f.Name
			if f.Meaning == types.Count {
				name = "sum"
			}
			combining, err := types.ResolveFunction(name, []*types.T{f.Return}, nil, false)
			if err != nil || combining.Args[0].OID != f.Return.OID {
				return nil
			}
			partial, total := b.lastColumn-1, b.lastColumn-2
			b.lastColumn = total
			split.first.Aggregates = append(split.first.Aggregates,
				aggregateCall{ID: partial, Function: p.function(f), Arguments: item.Arguments, Filter: item.Filter})
			split.between = append(split.between, column{partial, f.Return})
			combine.Aggregates = append(combine.Aggregates,
				aggregateCall{ID: total, Function: p.function(combining), Arguments: []plan.ColumnID{partial}})
			p.columns = append(p.columns, column{total, combining.Return})
			totals = append(totals, &plan.Variable{ID: total, T: combining.Return})
		}
		value := finalValue(totals, item.Function.Return)
		if value == nil {
			return nil
		}
		finish.Computed = append(finish.Computed, computedColumn{item.ID, p.expression(value)})
	}
	split.second = []stageOperator{combine, finish}
	if p.unsupported {
		return nil
	}
	return split
}

// finalValue returns an aggregate's value of type t, given the totals of its partial results, or nil.
func finalValue(totals []plan.Scalar, t *types.T) plan.Scalar {
	if len(totals) == 2 { // The sum of an average is NULL if its count is zero, so the division cannot fail.
		divide, err := types.ResolveOperator("/", totals[0].Type(), totals[1].Type())
		if err != nil || divide.Return.OID != t.OID {
			return nil
		}
		return &plan.Call{Function: divide, Arguments: totals}
	}
	if totals[0].Type().OID == t.OID {
		return totals[0]
	}
	cast, ok := types.FindCast(totals[0].Type(), t, types.ExplicitCast) // The sum of bigints is a numeric.
	if !ok {
		return nil
	}
	return &plan.Cast{Input: totals[0], Cast: cast}
}
