package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// windowCall is a call of a window function.
type windowCall struct {
	id        plan.ColumnID
	function  *types.Bound
	arguments []plan.Scalar
	filter    plan.Scalar
	partition []plan.Scalar
	order     []sortKey
	frame     plan.Frame
	call      *parser.Call
}

func (w *windowCall) clone() *windowCall {
	c := *w
	c.arguments, c.partition, c.order = slices.Clone(w.arguments), slices.Clone(w.partition), slices.Clone(w.order)
	return &c
}

// window binds a call with OVER.
func (b *binder) window(s *scope, name string, e *parser.Call) (plan.Scalar, error) {
	switch {
	case e.WithinGroup:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"OVER is not supported for ordered-set aggregate %s", name)
	case e.Distinct:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported, "DISTINCT is not implemented for window functions")
	case len(e.OrderBy) > 0:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"aggregate ORDER BY is not implemented for window functions")
	case s.insideAggregate && s.clause.windows:
		return nil, b.fail(e.Position, pgerror.Grouping,
			"aggregate function calls cannot contain window function calls")
	case s.insideWindow:
		return nil, b.fail(e.Position, pgerror.WindowingError, "window function calls cannot be nested")
	case strings.HasPrefix(s.clause.name, "window "):
		return nil, b.fail(e.Position, pgerror.WindowingError, "window functions are not allowed in window definitions")
	case !s.clause.windows:
		return nil, b.fail(e.Position, pgerror.WindowingError, "window functions are not allowed in %s", s.clause.name)
	}
	w := &windowCall{call: e}
	s.insideWindow = true
	defer func() { s.insideWindow = false }()
	sets := len(s.sets)
	var err error
	w.arguments, w.function, err = b.bindCall(s, name, e)
	switch {
	case err != nil:
		return nil, err
	case w.function.WithinGroup:
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"OVER is not supported for ordered-set aggregate %s", name)
	case w.function.Kind == types.AggregateFunction && len(e.Arguments) == 0 && !e.Star:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"%s(*) must be used to call a parameterless aggregate function", name)
	}
	for i := range w.arguments {
		if w.arguments[i], err = b.textIfUnknown(w.arguments[i], e.Position); err != nil {
			return nil, err
		}
	}
	if len(s.sets) > sets {
		return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
			"window function calls cannot contain set-returning function calls")
	}
	switch w.function.Kind {
	case types.AggregateFunction, types.WindowFunction:
	default:
		return nil, b.fail(e.Position, pgerror.WrongObjectType,
			"OVER specified, but %s is not a window function nor an aggregate function", name)
	}
	if e.Filter != nil {
		if w.function.Kind == types.WindowFunction {
			return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
				"FILTER is not implemented for non-aggregate window functions")
		}
		if w.filter, err = b.boolean(s, e.Filter, "FILTER"); err != nil {
			return nil, err
		}
	}
	if err := b.windowDefinition(s, e.Over, w, map[string]bool{}); err != nil {
		return nil, err
	}
	first := slices.IndexFunc(s.windows, w.equals)
	if first >= 0 && (!w.isVolatile() || s.clause.namesTargets()) {
		return b.Variable(s.windows[first].id), nil
	}
	w.id = b.newColumn(name, w.function.Return, columnLabel{scope: s, window: true})
	if first >= 0 {
		s.noteRepeated(w.id, b.Variable(s.windows[first].id))
	}
	s.windows = append(s.windows, w)
	if b.trace != nil {
		b.trace.calls[w.id] = e
	}
	return b.Variable(w.id), nil
}

func (w *windowCall) isVolatile() bool {
	return slices.ContainsFunc(w.arguments, plan.IsVolatile) || (w.filter != nil && plan.IsVolatile(w.filter))
}

func (w *windowCall) equals(o *windowCall) bool {
	same := func(a, b plan.FrameBound) bool { return a.Kind == b.Kind && plan.EqualScalars(a.Offset, b.Offset) }
	return plan.SameFunction(w.function, o.function) && plan.EqualLists(w.arguments, o.arguments) &&
		plan.EqualScalars(w.filter, o.filter) &&
		sameWindow(w, o) && w.frame.Mode == o.frame.Mode && w.frame.Exclude == o.frame.Exclude &&
		same(w.frame.Start, o.frame.Start) && same(w.frame.End, o.frame.End)
}

// namedWindow sets the partitioning, order and frame of the call w from d, an entry of the WINDOW clause. It binds each
// entry only once and caches the result in the scope.
func (b *binder) namedWindow(s *scope, d *parser.Window, w *windowCall, seen map[string]bool) error {
	bound := s.boundWindows[d]
	if bound == nil {
		bound = &windowCall{}
		if err := b.windowDefinition(s, d, bound, seen); err != nil {
			return err
		}
		if s.boundWindows == nil {
			s.boundWindows = map[*parser.Window]*windowCall{}
		}
		s.boundWindows[d] = bound
	}
	w.partition, w.order, w.frame = slices.Clone(bound.partition), slices.Clone(bound.order), bound.frame
	return nil
}

// windowDefinition sets the partitioning, order and frame of w from d and from the window that d refers to.
func (b *binder) windowDefinition(s *scope, d *parser.Window, w *windowCall, seen map[string]bool) error {
	// OVER name uses a named window unchanged, whereas OVER (name …) extends it.
	hasClauses := d.PartitionBy != nil || d.OrderBy != nil || d.Frame != nil
	isBareName := d.Name != "" && len(seen) == 0 && !hasClauses
	if reference := d.Reference; reference != "" || isBareName {
		whole := reference == ""
		if whole {
			reference = d.Name
		}
		i := slices.IndexFunc(s.named, func(n *parser.Window) bool { return n.Name == reference })
		if i < 0 || seen[reference] {
			return b.fail(d.Position, pgerror.UndefinedObject, "window %q does not exist", reference)
		}
		seen[reference] = true
		if err := b.namedWindow(s, s.named[i], w, seen); err != nil {
			return err
		}
		if whole {
			return nil
		}
		switch {
		case len(d.PartitionBy) > 0:
			return b.fail(d.Position, pgerror.WindowingError,
				"cannot override PARTITION BY clause of window %q", reference)
		case len(d.OrderBy) > 0 && len(w.order) > 0:
			return b.fail(d.Position, pgerror.WindowingError, "cannot override ORDER BY clause of window %q", reference)
		case s.named[i].Frame != nil:
			err := b.fail(d.Position, pgerror.WindowingError,
				"cannot copy window %q because it has a frame clause", reference)
			if len(d.OrderBy) == 0 && d.Frame == nil {
				err = err.WithHint("Omit the parentheses in this OVER clause.")
			}
			return err
		}
	}
	outerClause, inside := s.clause, s.insideWindow
	s.clause, s.insideWindow = clausePartition, false
	defer func() { s.clause, s.insideWindow = outerClause, inside }()
	for _, e := range d.PartitionBy {
		v, err := b.scalar(s, e)
		if err != nil {
			return err
		}
		if v, err = b.textIfUnknown(v, leftmost(e)); err != nil {
			return err
		}
		if err := b.comparable(v.Type(), leftmost(e)); err != nil {
			return err
		}
		w.partition = append(w.partition, v)
	}
	for _, o := range d.OrderBy {
		v, err := b.orderValue(s, o)
		if err != nil {
			return err
		}
		if v, err = b.textIfUnknown(v, leftmost(o.Expression)); err != nil {
			return err
		}
		if v, err = b.sortedBy(v, o); err != nil {
			return err
		}
		w.order = append(w.order, sortKey{value: v, descending: o.Descending, nullsFirst: o.NullsFirst})
	}
	b.implyGrouping(w.partition, w.order)
	w.frame = plan.Frame{End: plan.FrameBound{Kind: plan.CurrentRow}}
	if d.Frame == nil {
		return nil
	}
	return b.frame(s, d, w)
}

func (b *binder) frame(s *scope, d *parser.Window, w *windowCall) error {
	f := d.Frame
	w.frame = plan.Frame{Mode: plan.FrameMode(f.Mode), Exclude: plan.FrameExclusion(f.Exclude)}
	names := [...]string{"RANGE", "ROWS", "GROUPS"}
	bound := func(p parser.FrameBound) (plan.FrameBound, error) {
		out := plan.FrameBound{Kind: plan.BoundKind(p.Kind)}
		if p.Offset == nil {
			return out, nil
		}
		s.clause = clause{"window " + names[f.Mode], false, false, false}
		v, err := b.scalar(s, p.Offset)
		if err != nil {
			return out, err
		}
		if b.levelOf(s, plan.ColumnsOf(v)) == s {
			return out, b.fail(leftmost(p.Offset), pgerror.InvalidColumnReference,
				"argument of %s must not contain variables", names[f.Mode])
		}
		want := types.Int8
		if f.Mode == parser.RangeFrame {
			if len(w.order) != 1 {
				return out, b.fail(d.Position, pgerror.WindowingError,
					"RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column")
			}
			ordered := w.order[0].value.Type().WithTypmod(-1)
			if ordered.OID == types.VarcharOID {
				ordered = types.Text
			}
			want = rangeOffsetType(ordered, v.Type())
			if want == types.Int8 && isUnknown(v) {
				want = ordered
			}
			switch {
			case want != nil && types.CanCast(v.Type(), want, types.ImplicitCast):
			case rangeOffsetType(ordered, types.Unknown) == nil:
				return out, b.fail(leftmost(p.Offset), pgerror.FeatureNotSupported,
					"RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s", ordered.String())
			default:
				return out, b.fail(leftmost(p.Offset), pgerror.FeatureNotSupported,
					"RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s and offset type %s",
					ordered.String(), v.Type().WithTypmod(-1).String()).
					WithHint("Cast the offset value to an appropriate type.")
			}
		}
		r, ok, err := b.coerce(v, want, types.AssignmentCast, leftmost(p.Offset))
		if err == nil && !ok {
			err = b.fail(leftmost(p.Offset), pgerror.DatatypeMismatch, "argument of %s must be type %s, not type %s",
				names[f.Mode], want.String(), v.Type().String())
		}
		out.Offset = r
		return out, err
	}
	if f.Mode == parser.GroupsFrame && len(w.order) == 0 {
		return b.fail(d.Position, pgerror.WindowingError, "GROUPS mode requires an ORDER BY clause")
	}
	var err error
	if w.frame.Start, err = bound(f.Start); err != nil {
		return err
	}
	w.frame.End, err = bound(f.End)
	return err
}

// rangeOffsetType returns the type of a RANGE offset for an ordering column of type t, or nil if there is none.
func rangeOffsetType(t, offset *types.T) *types.T {
	switch t.OID {
	case types.Int2OID, types.Int4OID, types.Int8OID:
		return types.Int8
	case types.Float4OID, types.Float8OID:
		return types.Float8
	case types.NumericOID:
		return types.Numeric
	case types.DateOID, types.TimestampOID, types.TimestampTZOID, types.TimeOID, types.TimeTZOID, types.IntervalOID:
		if offset.OID == types.UnknownOID || offset.OID == types.IntervalOID {
			return types.Interval
		}
	}
	return nil
}

// checkWindows reports errors in the WINDOW clause, whether or not a call uses the window.
func (q *selectBinder) checkWindows() error {
	for i, w := range q.e.Windows {
		q.b.Poll()
		for _, o := range q.e.Windows[:i] {
			if o.Name == w.Name {
				return q.b.fail(w.Position, pgerror.WindowingError, "window %q is already defined", w.Name)
			}
		}
		if err := q.b.namedWindow(q.s, w, &windowCall{}, map[string]bool{w.Name: true}); err != nil {
			return err
		}
	}
	return nil
}

// windows adds a Window node for each distinct partitioning and order of the window functions.
func (q *selectBinder) windows() {
	rest := q.s.windows
	for len(rest) > 0 {
		first := rest[0]
		var same, other []*windowCall
		for _, w := range rest {
			if sameWindow(first, w) {
				same = append(same, w)
			} else {
				other = append(other, w)
			}
		}
		rest = other
		filters := make([]plan.Scalar, len(same))
		for i, w := range same {
			filters[i] = w.filter
		}
		guards := q.projectFilters(filters)
		p := q.b.NewProjector(q.node)
		node := &plan.Window{}
		for _, v := range first.partition {
			node.PartitionBy = append(node.PartitionBy, p.Column(v))
		}
		node.OrderBy = orderKeys(p, first.order)
		for i, w := range same {
			item := plan.WindowItem{ID: w.id, Function: w.function, Frame: w.frame, Filter: guards[i]}
			for _, a := range w.arguments {
				item.Arguments = append(item.Arguments, p.Guarded(a, guards[i]))
			}
			node.Functions = append(node.Functions, item)
		}
		node.Input = p.Finish()
		q.node = node
	}
}

func sameWindow(a, c *windowCall) bool {
	if !plan.EqualLists(a.partition, c.partition) || len(a.order) != len(c.order) {
		return false
	}
	for i := range a.order {
		if !plan.EqualScalars(a.order[i].value, c.order[i].value) || a.order[i].descending != c.order[i].descending ||
			a.order[i].nullsFirst != c.order[i].nullsFirst {
			return false
		}
	}
	return true
}
