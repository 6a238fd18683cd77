package exec

import (
	"encoding/json"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// fragmentBuilder serializes the parts of a plan node for other nodes.
type fragmentBuilder struct {
	b builder
	// columns are those that expressions can refer to, and used are those that they do refer to.
	columns schema
	used    plan.ColumnSet
	// subqueries are those that may be replaced with their values. pending lists those that must be.
	subqueries map[*plan.Subquery]*subquery
	pending    []pendingSubquery
	// unsupported is set once the builder meets something that another node cannot evaluate with the same result.
	unsupported bool
}

// pendingSubquery is a constant that still lacks its value, because that is expensive and may not be needed.
type pendingSubquery struct {
	constant *expression
	t        *types.T
	compiled scalar
}

func (q pendingSubquery) evaluate() error { return q.constant.setValue(q.t, q.compiled) }

// setValue evaluates an expression without columns, and stores the result in a constant.
func (x *expression) setValue(t *types.T, compiled scalar) error {
	d, err := evalOne(compiled)
	x.Null = d.Null
	if err == nil && !d.Null {
		x.Value = rowenc.AppendValue(nil, t, d)
	}
	return err
}

// newFragment returns the fragment for a scan, or nil if any part cannot be pushed down. A filter is pushed down
// completely or not at all, because a condition left at the gateway might have raised an error on a row that the
// leaseholder dropped.
func newFragment(s *scan) *fragment {
	p, n := fragmentBuilder{b: builder{rt: s.rt}}, s.node
	out := &fragment{Version: fragmentVersion, indexRead: *p.indexRead(n.Table, n.Index, n.Columns)}
	out.Filter = p.expressions(n.Filter)
	if p.unsupported {
		return nil
	}
	room := maxBloomFilterBytes
	for _, bloom := range s.bloomFilters {
		if len(bloom.Words) <= room {
			out.BloomFilters, room = append(out.BloomFilters, bloom), room-len(bloom.Words)
		}
	}
	return out
}

// indexRead serializes an index, and lets later expressions refer to the columns that are read from it.
func (p *fragmentBuilder) indexRead(t *catalog.Table, index *catalog.Index, columns []plan.TableColumn) *indexRead {
	read, _ := tableSchema(t, columns)
	p.columns = p.columns.plus(read)
	needed := map[catalog.ColumnID]bool{}
	for _, c := range columns {
		needed[c.Column] = true
	}
	for _, ix := range []*catalog.Index{&t.Primary, index} {
		for _, c := range ix.Columns {
			needed[c.Column] = true
		}
	}
	out := &indexRead{
		Table: t.ID, Primary: layoutOf(&t.Primary, needed), Index: layoutOf(index, needed), Reads: columns,
		Database: t.Database, Tenant: t.Tenant,
	}
	for i := range t.Columns {
		if c := &t.Columns[i]; needed[c.ID] {
			out.Columns = append(out.Columns, catalog.Column{
				ID: c.ID, StoredType: p.storedType(c.Type), Missing: c.Missing,
			})
		}
	}
	return out
}

// layoutOf returns the fields of an index that rowenc.NewLayout requires to read the needed columns.
func layoutOf(ix *catalog.Index, needed map[catalog.ColumnID]bool) catalog.Index {
	stored := slices.DeleteFunc(slices.Clone(ix.Stored), func(id catalog.ColumnID) bool { return !needed[id] })
	return catalog.Index{
		ID: ix.ID, Unique: ix.Unique, Columns: ix.Columns, Stored: stored, NullsNotDistinct: ix.NullsNotDistinct,
		Encoding: ix.Encoding, Shards: ix.Shards, OID: ix.OID, Recorded: ix.Recorded,
	}
}

func (p *fragmentBuilder) storedType(t *types.T) catalog.StoredType {
	for at := t; at != nil; at = at.Elem {
		p.unsupported = p.unsupported || catalog.ID(at.OID) >= catalog.FirstUserID || at.Family == types.TupleFamily ||
			at.IsPseudo() || at.OID == types.TidOID
	}
	p.unsupported = p.unsupported || t.Collation.Conflict() != nil
	return transportedType(t)
}

// transportedType describes a built-in type for another node. It omits domains, which that node would have to look up.
func transportedType(t *types.T) catalog.StoredType {
	s := catalog.StoredTypeOf(t)
	s.Domain, s.ElementDomain = 0, 0
	return s
}

func (p *fragmentBuilder) function(f *types.Bound) *overload {
	o := &overload{OID: f.OID, Operator: f.IsOperator(), Result: transportedType(types.Text.CollatedAs(f.Return))}
	if f.Volatility != 'i' || f.Order != nil || f.VariadicArray || catalog.ID(f.OID) >= catalog.FirstUserID {
		p.unsupported = true
		return o
	}
	for _, t := range f.Args {
		o.Arguments = append(o.Arguments, p.storedType(t))
	}
	again, err := types.Rebind(f.OID, o.Operator, f.Args, f.Return.Collation)
	p.unsupported = p.unsupported || err != nil || again.Return.OID != f.Return.OID ||
		again.Return.Typmod != f.Return.Typmod
	return o
}

func (p *fragmentBuilder) expressions(list []plan.Scalar) []*expression {
	out := make([]*expression, len(list))
	for i, e := range list {
		out[i] = p.expression(e)
	}
	return out
}

// value evaluates e, which is constant in this execution, and returns the result as a constant.
func (p *fragmentBuilder) value(e plan.Scalar) *expression {
	t := p.storedType(e.Type())
	x := &expression{Is: constantForm, Type: &t}
	compiled, err := p.b.scalar(e, nil)
	p.unsupported = p.unsupported || err != nil || x.setValue(e.Type(), compiled) != nil
	return x
}

func (p *fragmentBuilder) expression(e plan.Scalar) *expression {
	if p.unsupported {
		return nil
	}
	if isExecutionConstant(e) {
		return p.value(e)
	}
	// The text output of floats and bytea counts as immutable, but depends on extra_float_digits and bytea_output, and
	// the leaseholder uses their defaults. If this session's values would change the output, do not push down calls and
	// casts that may produce such text.
	if settings := p.b.rt.env.Types; settings.ExtraFloatDigits < 0 || settings.ByteaEscape {
		switch e.(type) {
		case *plan.Cast, *plan.Call:
			p.unsupported = e.Type().Category == 'S' || e.Type().Family == types.ArrayFamily
			if p.unsupported {
				return nil
			}
		}
	}
	x := &expression{}
	switch e := e.(type) {
	case *plan.Variable:
		if p.columns.find(e.ID) < 0 {
			return p.value(e) // a column of an outer query
		}
		t := p.storedType(e.T)
		x.Is, x.Column, x.Type = columnForm, e.ID, &t
		if e.ID > 0 {
			p.used.Add(e.ID)
		}
	case *plan.Let:
		value, outside := p.expression(e.Value), p.columns
		p.columns = p.columns.plus(schema{{e.ID, e.Value.Type()}})
		x.Is, x.Column, x.Arguments = letForm, e.ID, []*expression{value, p.expression(e.Body)}
		p.columns = outside
	case *plan.NullIf:
		x.Is, x.Function, x.Arguments = nullIfForm, p.function(e.Equal), p.expressions([]plan.Scalar{e.Left, e.Right})
	case *plan.Subquery:
		t, compiled := p.storedType(e.T), p.subqueries[e]
		x.Is, x.Type, p.unsupported = constantForm, &t, p.unsupported || compiled == nil || len(e.Left) > 0
		p.pending = append(p.pending, pendingSubquery{x, e.T, compiled})
	case *plan.Call:
		x.Is, x.Function, x.Arguments = callForm, p.function(e.Function), p.expressions(e.Arguments)
		p.unsupported = p.unsupported || plan.ReadsCatalog(e.Arguments)
	case *plan.Cast:
		// The wire form omits whether a cast is explicit, which matters when it coerces a value to a type modifier.
		p.unsupported = p.unsupported || e.Cast.Volatility != 'i' || (e.Cast.To.Typmod >= 0 && !e.Cast.Relabel)
		t := p.storedType(e.Cast.To)
		x.Is, x.Type, x.Arguments = castForm, &t, []*expression{p.expression(e.Input)}
	case *plan.And:
		x.Is, x.Arguments = andForm, p.expressions(e.Arguments)
	case *plan.Or:
		x.Is, x.Arguments = orForm, p.expressions(e.Arguments)
	case *plan.Not:
		x.Is, x.Arguments = notForm, []*expression{p.expression(e.Argument)}
	case *plan.IsNull:
		x.Is, x.Flag, x.Arguments = isNullForm, e.Negated, []*expression{p.expression(e.Argument)}
	case *plan.IsTruth:
		x.Is, x.Truth, x.Flag, x.Arguments = isTruthForm, e.Value, e.Negated, []*expression{p.expression(e.Argument)}
	case *plan.Distinct:
		x.Is, x.Function, x.Flag, x.Arguments = distinctForm, p.function(e.Equal), e.Negated, []*expression{
			p.expression(e.Left), p.expression(e.Right),
		}
	default:
		p.construct(x, e)
	}
	return x
}

// construct is expression for the conditional constructs and the comparisons with lists.
func (p *fragmentBuilder) construct(x *expression, e plan.Scalar) {
	switch e := e.(type) {
	case *plan.Case:
		t := p.storedType(e.T)
		x.Is, x.Type = caseForm, &t
		for _, w := range e.Whens {
			x.Arguments = append(x.Arguments, p.expression(w.Condition), p.expression(w.Result))
		}
		if e.Else != nil {
			x.Arguments = append(x.Arguments, p.expression(e.Else))
		}
	case *plan.Coalesce:
		t := p.storedType(e.T)
		x.Is, x.Type, x.Arguments = coalesceForm, &t, p.expressions(e.Arguments)
	case *plan.Extremum:
		t := p.storedType(e.T)
		x.Is, x.Type, x.Flag, x.Arguments = extremumForm, &t, e.Least, p.expressions(e.Arguments)
	case *plan.InList:
		x.Is, x.Function, x.Flag = inListForm, p.function(e.Equal), e.Negated
		x.Arguments = append([]*expression{p.expression(e.Left)}, p.expressions(e.Items)...)
	case *plan.AnyAll:
		x.Is, x.Function, x.Flag, x.Arguments = anyAllForm, p.function(e.Operator), e.All, []*expression{
			p.expression(e.Left), p.expression(e.Array),
		}
	default:
		p.unsupported = true
	}
}

// marshal encodes the fragment for a request. It returns nil for a nil fragment.
func (p *fragment) marshal() []byte {
	if p == nil {
		return nil
	}
	raw, err := json.Marshal(p)
	if err != nil {
		return nil
	}
	return raw
}
