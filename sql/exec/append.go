package exec

import (
	"cmp"
	"container/heap"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// MemberPlanner plans and locks the members of a hierarchy when a statement first needs them. outer is the statement's
// plan. See plan/node_hierarchy.go.
type MemberPlanner interface {
	// Scan plans the part of n that reads one member, which the caller has locked.
	Scan(ctx context.Context, outer *plan.Plan, n *plan.Append, member *catalog.Table) (*plan.Plan, error)
	// Write plans the changes to one member, and takes the table locks that they need. A later execution must call
	// relock, and can use the plan only if that reports true.
	Write(
		ctx context.Context, outer *plan.Plan, w plan.MemberWrite,
	) (p *plan.Plan, relock func(context.Context) (bool, error), err error)
	// Lock locks a member in a weak mode, and returns it.
	Lock(ctx context.Context, u catalog.TableUse) (*catalog.Table, error)
	// Unlocked returns a resolver that locks no tables.
	Unlocked() catalog.IDResolver
}

// An operator keeps the operators of at most maxKeptMembers members for later executions, and only of those that have
// handled at most maxKeptRows rows, because the others have large buffers.
const (
	maxKeptMembers = 1024
	maxKeptRows    = 64
)

// forMembers returns a copy of b that can compile the plans of members while the statement runs.
func (b *builder) forMembers() builder {
	if b.stats == nil {
		b.stats = map[plan.Node]*measured{}
	}
	c := *b
	c.charge = nil
	c.reads, c.operations, c.singles, c.columns = dependencies{}, 0, 0, 0
	return c
}

// freeMemberBytes is the size of the largest operators for one member that are not charged.
const freeMemberBytes = 64 << 10

// buildMember builds the operators of one member, and finds the positions of some columns in their output. The caller
// must clear the charge when it drops them.
func (b *builder) buildMember(
	ctx context.Context, root plan.Node, columns []plan.ColumnID,
) (_ Operator, positions []int, _ *buildCharge, _ error) {
	b.charge = newBuildCharge(ctx, b.rt.env.Types.Budget, freeMemberBytes)
	b.rt.footprint.defaults.Store(0)
	op, s, err := b.build(root)
	if err == nil {
		positions, err = s.positions(columns)
	}
	if err != nil {
		b.charge.Clear()
		return nil, nil, nil, err
	}
	return op, positions, b.charge, nil
}

// keepsMember reports whether the operators of one of several members are kept for later executions when they are
// closed. Those that have been charged for never are.
func keepsMember(charge *buildCharge, rows, members int) bool {
	return !charge.isLarge() && rows <= maxKeptRows && members <= maxKeptMembers
}

// appendScan executes plan.Append. It locks all members that remain after pruning when it is opened, but plans and
// opens each one only when its turn comes.
type appendScan struct {
	builder builder
	node    *plan.Append
	values  map[plan.Scalar]scalar // the expressions for pruning
	members map[catalog.ID]*scanMember
	// waiting are the members that have not been opened yet. open are those that may have more rows, as a heap if the
	// rows are merged.
	waiting []*catalog.Table
	open    mergeHeap
	out     vector.Batch
}

// scanMember reads one member of an appendScan.
type scanMember struct {
	mergeInput
	table  *catalog.Table
	rows   int // since Open
	charge *buildCharge
}

func (b *builder) append(n *plan.Append) (Operator, schema, error) {
	s, _ := tableSchema(n.Table, n.Columns)
	a := &appendScan{
		builder: b.forMembers(), node: n, values: map[plan.Scalar]scalar{}, members: map[catalog.ID]*scanMember{},
	}
	// Compiling the conditions records the outer columns and the effects that the members' plans will have.
	_, err := b.conditions(n.Filter, s)
	if n.Nearest != nil {
		for _, e := range []plan.Scalar{n.Nearest.Distance, n.Nearest.Count, n.Nearest.Offset} {
			if err == nil && e != nil {
				_, err = b.scalar(e, s)
			}
		}
	}
	for _, e := range n.PruningValues() {
		if err == nil {
			a.values[e], err = b.scalar(e, nil)
		}
	}
	if err == nil && n.Merge {
		a.out.Columns = newVectors(s.types())
		a.open.rt = b.rt
		a.open.keys, err = sortKeys(n.Order, s)
	}
	return a, s, err
}

func (a *appendScan) Open(ctx context.Context) (err error) {
	if err := a.Close(); err != nil {
		return err
	}
	resolver := a.node.Table.MemberResolver(a.builder.rt.env.Resolver)
	if !a.node.Table.IsPartitioned() {
		a.waiting, err = catalog.Family(ctx, resolver, a.node.Table.Named())
		a.waiting = slices.DeleteFunc(a.waiting, func(t *catalog.Table) bool {
			return t.Schema != a.node.Table.Schema && catalog.IsOthersTemporary(ctx, resolver, t)
		})
		return err
	}
	// An expression that fails prunes nothing. The members report the error if they have a row that reaches it.
	ids, err := a.node.Partitions(func(e plan.Scalar) (types.Datum, bool) {
		d, err := evalOne(a.values[e])
		return d, err == nil
	})
	for i := 0; err == nil && i < len(ids); i++ {
		var t *catalog.Table
		t, err = resolver.TableByID(ctx, ids[i])
		if err == nil && slices.Contains(t.Parents, a.node.Table.ID) { // DETACH CONCURRENTLY does not lock the parent.
			a.waiting = append(a.waiting, t)
		}
	}
	return err
}

// RemainingPartitions returns, for EXPLAIN, the partitions of n that remain after pruning by the values that are known
// when an execution begins, such as parameters and now(). It calls no routines.
func RemainingPartitions(ctx context.Context, env *Env, n *plan.Append) ([]catalog.ID, error) {
	q, err := Build(ctx, env, &plan.Plan{Root: &plan.Values{}, ReadOnly: true})
	if err != nil {
		return nil, err
	}
	defer func() { _ = q.Close() }()
	if err := q.Open(ctx); err != nil {
		return nil, err
	}
	return n.Partitions(func(e plan.Scalar) (types.Datum, bool) {
		if !isExecutionConstant(e) {
			return types.DNull, false
		}
		b := builder{rt: q.prepared.rt}
		compiled, err := b.scalar(e, nil)
		if err != nil || b.effects.lasting > 0 {
			return types.DNull, false
		}
		d, err := evalOne(compiled)
		return d, err == nil
	})
}

// openNext opens the first waiting member.
func (a *appendScan) openNext(ctx context.Context) (m *scanMember, err error) {
	t := a.waiting[0]
	a.waiting = a.waiting[1:]
	m = a.members[t.ID]
	if m == nil || m.table != t {
		if m, err = a.compile(ctx, t); err != nil {
			return nil, err
		}
		a.members[t.ID] = m
	}
	m.rows, m.batch, m.next = 0, nil, 0
	a.open.members = append(a.open.members, m)
	return m, m.Open(ctx)
}

func (a *appendScan) compile(ctx context.Context, t *catalog.Table) (*scanMember, error) {
	b := a.builder
	var root plan.Node
	if i := slices.Index(a.node.MemberIDs, t.ID); i >= 0 {
		root = a.node.Members[i]
	} else {
		p, err := b.rt.env.Members.Scan(ctx, b.plan, a.node, t)
		if err != nil {
			return nil, err
		}
		root, b.plan, b.stats = p.Root, p, nil
	}
	op, positions, charge, err := b.buildMember(ctx, root, a.node.Output())
	if err != nil {
		return nil, err
	}
	return &scanMember{mergeInput: mergeInput{Operator: op, positions: positions}, table: t, charge: charge}, nil
}

// closeLast closes the last of the open members.
func (a *appendScan) closeLast() error {
	m := a.open.Pop().(*scanMember)
	m.batch = nil
	if !keepsMember(m.charge, m.rows, len(a.members)) {
		delete(a.members, m.table.ID)
		defer a.forget(m)
	}
	return m.Close()
}

// forget frees a member that has been closed.
func (a *appendScan) forget(m *scanMember) {
	rt := a.builder.rt
	rt.reading = slices.DeleteFunc(rt.reading, m.Operator.(*measured).includes)
	m.charge.Clear()
}

// includes reports whether an operator is m's own or is below it.
func (m *measured) includes(op pauser) bool {
	own, _ := m.op.(pauser)
	return own == op || slices.ContainsFunc(m.inputs, func(input *measured) bool { return input.includes(op) })
}

func (a *appendScan) Next(ctx context.Context) (*vector.Batch, error) {
	if a.node.Merge {
		return a.merge(ctx)
	}
	for a.open.Len() > 0 || len(a.waiting) > 0 {
		if a.open.Len() == 0 {
			if _, err := a.openNext(ctx); err != nil {
				return nil, err
			}
		}
		m := a.open.members[0]
		b, err := m.Next(ctx)
		if err != nil {
			return nil, err
		}
		if b != nil {
			m.rows += b.End()
			a.out = vector.Batch{Columns: pick(a.out.Columns, b, m.positions), Length: b.Length, Selection: b.Selection}
			return &a.out, nil
		}
		if err := a.closeLast(); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// refill reads the next batch of the last open member, and closes the member at its end.
func (a *appendScan) refill(ctx context.Context) (err error) {
	last := a.open.Len() - 1
	m := a.open.members[last]
	if m.batch, err = m.Next(ctx); err != nil {
		return err
	}
	m.next = 0
	if m.batch == nil {
		return a.closeLast()
	}
	m.rows += m.batch.End()
	heap.Fix(&a.open, last)
	return nil
}

// merge returns the next rows in order. A batch ends when that of a member does, so that no member is read further
// than necessary.
func (a *appendScan) merge(ctx context.Context) (*vector.Batch, error) {
	h := &a.open
	if n := h.Len(); n > 0 && h.members[n-1].next == h.members[n-1].batch.Length {
		if err := a.refill(ctx); err != nil {
			return nil, err
		}
	}
	for len(a.waiting) > 0 {
		if _, err := a.openNext(ctx); err != nil {
			return nil, err
		}
		if err := a.refill(ctx); err != nil {
			return nil, err
		}
	}
	if h.Len() == 0 {
		return nil, nil
	}
	prepareVectors(a.out.Columns, vector.Size)
	for a.out.Length = 0; a.out.Length < vector.Size; heap.Fix(h, 0) {
		if !h.members[0].emit(&a.out) {
			h.Push(heap.Pop(h)) // It waits behind the heap for the next call.
			break
		}
	}
	return &a.out, nil
}

func (a *appendScan) Close() (err error) {
	for a.waiting = nil; a.open.Len() > 0; {
		if closeErr := a.closeLast(); err == nil {
			err = closeErr
		}
	}
	return err
}

// mergeHeap orders members by their next rows. It implements heap.Interface.
type mergeHeap struct {
	rt      *runtime
	members []*scanMember
	keys    []sortKey
}

func (h *mergeHeap) Len() int      { return len(h.members) }
func (h *mergeHeap) Swap(i, j int) { h.members[i], h.members[j] = h.members[j], h.members[i] }
func (h *mergeHeap) Push(m any)    { h.members = append(h.members, m.(*scanMember)) }

func (h *mergeHeap) Pop() any {
	last := h.members[len(h.members)-1]
	h.members = slices.Delete(h.members, len(h.members)-1, len(h.members))
	return last
}

func (h *mergeHeap) Less(i, j int) bool {
	a, b := h.members[i], h.members[j]
	return cmp.Or(a.compare(h.rt, &b.mergeInput, h.keys), cmp.Compare(a.table.ID, b.table.ID)) < 0
}
