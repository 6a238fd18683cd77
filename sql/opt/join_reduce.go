package opt

import "slices"

// fewRestrictions is up to how many left rows running the right side for each is the simpler plan.
const fewRestrictions = 32

// offerReduced is offerRestricted for many left rows: the right side runs once, on what matches any
// of them, so that this is looked up in batches (Seshadri et al., "Cost-Based Optimization for
// Magic", SIGMOD 1996).
//
//	left ⋈ group(table)   →   WITH outer_rows AS left: outer_rows ⋈ group(table ⋉ outer_rows)
func (o *optimizer) offerReduced(c *choice, g *group, p *joinPair, left Node) {
	l := left.Estimated()
	if _, plain := p.right.node.(*Scan); plain || p.kind == Right || c.fraction < 1 || l.Rows <= fewRestrictions {
		return
	}
	outer := &CommonTable{Name: "outer_rows", Query: left, Columns: uniqueIDs(left.Output())}
	keys, copies := &CommonScan{Table: outer}, map[ColumnID]Scalar{}
	for _, id := range outer.Columns {
		m := o.metadata[id-1]
		again := o.newColumn(m.Name, m.Type, columnLabel{})
		o.metadata[again-1] = m // for estimates
		keys.Columns, copies[id] = append(keys.Columns, again), o.variable(again)
	}
	var on []Scalar
	var compared columnSet
	for _, condition := range p.on {
		if !slices.Contains(p.rest, condition) && !mayFail(condition) {
			on = append(on, substitute(condition, copies))
			used := columnsOf(condition)
			compared.addAll(slices.DeleteFunc(used.ids(), func(id ColumnID) bool { return copies[id] != nil }))
		}
	}
	reduced := atSource(p.right.node, compared, func(table Node) Node {
		return &Join{Kind: Semi, Method: NestedLoop, Left: table, Right: keys, On: on}
	})
	if reduced == nil || compared.empty() {
		return
	}
	pair, joined := *p, choice{o: o, required: everything}
	pair.left, pair.right = o.groupOf(&CommonScan{Table: outer, Columns: outer.Columns}), o.groupOf(reduced)
	o.offerHash(&joined, g, &pair, p.kind)
	e := joined.plan.Estimated()
	c.offer(costed(&With{Tables: []*CommonTable{outer}, Input: joined.plan}, e.Rows, l.Cost+e.Startup, l.Cost+e.Cost))
}

// atSource returns a tree in which the scan that some columns come from is changed; nil unless
// there is one, and leaving rows out there by their values does the same as leaving them out above.
func atSource(n Node, columns columnSet, change func(Node) Node) Node {
	switch x := n.(type) {
	case *Scan:
		if columns.within(columnSetOf(x.Output()...)) {
			return change(x)
		}
		return nil
	case *Aggregate:
		if len(x.GroupingSets) > 0 {
			return nil
		}
	case *Project, *Filter, *joinGroup:
	default:
		return nil
	}
	found := false
	changed := mapNode(n, func(in Node) Node {
		if below := atSource(in, columns, change); below != nil {
			found, in = true, below
		}
		return in
	}, keepScalar)
	if !found {
		return nil
	}
	return changed
}
