package exec

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// fragmentVersion is the version of the encoding of fragments and their results. A node that receives another version
// returns plain rows, so that mixed-version clusters work. Increment it for every change, even a new field, because an
// older node would ignore that field.
const fragmentVersion = 3

// fragment is the wire form of the part of a plan that leaseholders run on the rows of a Scan. It depends on nothing
// but those rows: it uses no settings, no user-defined types and only immutable functions. Parameters, outer columns
// and other expressions that are constant in an execution are replaced by their values.
type fragment struct {
	Version int        `json:"version"`
	Table   catalog.ID `json:"table"`
	// Columns are the table columns that are read or belong to a key, reduced to the fields that decoding needs.
	Columns      []catalog.Column   `json:"columns"`
	Primary      catalog.Index      `json:"primary"`
	Index        catalog.Index      `json:"index"`
	Reads        []plan.TableColumn `json:"reads"`
	Filter       []*expression      `json:"filter,omitempty"`
	BloomFilters []bloomFilter      `json:"sieves,omitempty"`
	// If Aggregated is set, the scan's rows pass through Operators and then an Aggregate of GroupBy and Partials.
	Operators  []fragmentOperator `json:"stages,omitempty"`
	Aggregated bool               `json:"aggregated,omitempty"`
	GroupBy    []plan.ColumnID    `json:"groupBy,omitempty"`
	Partials   []partial          `json:"partials,omitempty"`
}

// partial is the wire form of a plan.AggregateItem. Its column ID is -1 minus its position, which cannot collide with
// the IDs of a plan.
type partial struct {
	Function  *overload       `json:"function"`
	Arguments []plan.ColumnID `json:"arguments,omitempty"`
	Filter    plan.ColumnID   `json:"filter,omitempty"`
}

// expression is the wire form of a plan.Scalar.
type expression struct {
	Is        form                `json:"is"`
	Arguments []*expression       `json:"arguments,omitempty"`
	Column    plan.ColumnID       `json:"column,omitempty"`
	Type      *catalog.StoredType `json:"type,omitempty"`
	Value     []byte              `json:"value,omitempty"` // encoded by rowenc.AppendValue
	Null      bool                `json:"null,omitempty"`
	Function  *overload           `json:"function,omitempty"`
	Truth     plan.Truth          `json:"truth,omitempty"`
	// Flag is the Scalar's boolean field: Negated, Least or All.
	Flag bool `json:"flag,omitempty"`
}

// form identifies the Scalar type of an expression. Renumbering requires a new fragmentVersion.
type form uint8

const (
	constantForm form = iota
	columnForm
	callForm
	castForm
	andForm
	orForm
	notForm
	isNullForm
	isTruthForm
	distinctForm
	caseForm // arguments: condition, result, …, and the ELSE result if their number is odd
	coalesceForm
	extremumForm
	inListForm
	anyAllForm
)

// overload is the wire form of a types.Bound.
type overload struct {
	OID       types.OID            `json:"oid"`
	Operator  bool                 `json:"operator,omitempty"`
	Arguments []catalog.StoredType `json:"arguments"`
}

// fragmentBuilder serializes a scan, and the operators above it, into a fragment.
type fragmentBuilder struct {
	b       builder
	columns schema
	// unsupported is set once the builder meets something that another node cannot evaluate with the same result.
	unsupported  bool
	payloadBytes int // size of the Bloom filters and broadcast rows; see reserve
}

// newFragment returns the fragment for a scan and, unless d is nil, for the partial aggregate above it. It returns nil
// if any part cannot be pushed down. A filter is pushed down completely or not at all, because a condition left at the
// gateway might have raised an error on a row that the leaseholder dropped.
func newFragment(s *scan, d *remoteAggregate) *fragment {
	p := fragmentBuilder{b: builder{rt: s.rt}}
	out := p.scan(s.node)
	if d != nil {
		p.aggregate(out, d)
	}
	for _, bloom := range s.bloomFilters {
		if p.reserve(len(bloom.Words)) {
			out.BloomFilters = append(out.BloomFilters, bloom)
		}
	}
	if p.unsupported {
		return nil
	}
	return out
}

func (p *fragmentBuilder) scan(n *plan.Scan) *fragment {
	p.columns, _ = tableSchema(n.Table, n.Columns)
	needed := map[catalog.ColumnID]bool{}
	for _, c := range n.Columns {
		needed[c.Column] = true
	}
	for _, ix := range []*catalog.Index{&n.Table.Primary, n.Index} {
		for _, c := range ix.Columns {
			needed[c.Column] = true
		}
	}
	out := &fragment{
		Version: fragmentVersion, Table: n.Table.ID, Primary: layoutOf(&n.Table.Primary, needed),
		Index: layoutOf(n.Index, needed), Reads: n.Columns,
	}
	for i := range n.Table.Columns {
		if c := &n.Table.Columns[i]; needed[c.ID] {
			out.Columns = append(out.Columns, catalog.Column{
				ID: c.ID, StoredType: p.storedType(c.Type), Missing: c.Missing,
			})
		}
	}
	out.Filter = p.expressions(n.Filter)
	return out
}

// aggregate adds the operators below the aggregate, and the partial aggregates.
func (p *fragmentBuilder) aggregate(out *fragment, d *remoteAggregate) {
	for i, n := range d.nodes {
		out.Operators = append(out.Operators, p.operator(n, d.below[i+1].op))
	}
	out.Aggregated, out.GroupBy = true, d.node.GroupBy
	for i, item := range d.node.Aggregates {
		for _, f := range d.partials[i] {
			out.Partials = append(out.Partials, partial{p.function(f), item.Arguments, item.Filter})
		}
	}
}

// layoutOf returns the fields of an index that rowenc.NewLayout requires to read the needed columns.
func layoutOf(ix *catalog.Index, needed map[catalog.ColumnID]bool) catalog.Index {
	stored := slices.DeleteFunc(slices.Clone(ix.Stored), func(id catalog.ColumnID) bool { return !needed[id] })
	return catalog.Index{
		ID: ix.ID, Unique: ix.Unique, Columns: ix.Columns, Stored: stored, NullsNotDistinct: ix.NullsNotDistinct,
		Encoding: ix.Encoding,
	}
}

func (p *fragmentBuilder) storedType(t *types.T) catalog.StoredType {
	for at := t; at != nil; at = at.Elem {
		p.unsupported = p.unsupported || catalog.ID(at.OID) >= catalog.FirstUserID || at.Family == types.TupleFamily ||
			at.IsPseudo()
	}
	p.unsupported = p.unsupported || t.Collation != nil
	return catalog.StoredType{OID: t.OID, Typmod: t.Typmod}
}

func (p *fragmentBuilder) function(f *types.Bound) *overload {
	o := &overload{OID: f.OID, Operator: f.IsOperator()}
	if f.Volatility != 'i' || f.Order != nil || f.VariadicArray || catalog.ID(f.OID) >= catalog.FirstUserID {
		p.unsupported = true
		return o
	}
	for _, t := range f.Args {
		o.Arguments = append(o.Arguments, p.storedType(t))
	}
	again, err := types.Rebind(f.OID, o.Operator, f.Args)
	p.unsupported = p.unsupported || err != nil || again.Return.OID != f.Return.OID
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
	if p.unsupported || err != nil {
		p.unsupported = true
		return x
	}
	d, err := evalOne(compiled)
	if p.unsupported = err != nil; !p.unsupported && !d.Null {
		x.Value = rowenc.AppendValue(nil, e.Type(), d)
	}
	x.Null = d.Null
	return x
}

func (p *fragmentBuilder) expression(e plan.Scalar) *expression {
	if p.unsupported {
		return nil
	}
	if isExecutionConstant(e) {
		return p.value(e)
	}
	// The leaseholder has the default settings, on which the immutable output of floats and bytea depends.
	if settings := p.b.rt.env.Types; settings.ExtraFloatDigits < 0 || settings.ByteaEscape {
		switch e.(type) {
		case *plan.Cast, *plan.Call:
			if p.unsupported = e.Type().Category == 'S' || e.Type().Family == types.ArrayFamily; p.unsupported {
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
	case *plan.Call:
		x.Is, x.Function, x.Arguments = callForm, p.function(e.Function), p.expressions(e.Arguments)
	case *plan.Cast:
		// The wire form omits whether a cast is explicit, which matters when it coerces a value to a type modifier.
		p.unsupported = e.Cast.Volatility != 'i' || e.Cast.To.Typmod >= 0 && !e.Cast.Relabel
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
	return x
}

// plan converts a fragment back into a plan. It also returns the nodes of the scan and of the operators.
func (p *fragment) plan() (*plan.Plan, []plan.Node, error) {
	table := &catalog.Table{Primary: p.Primary}
	table.ID = p.Table
	for _, c := range p.Columns {
		t, err := typeOfStored(&c.StoredType)
		if err != nil || c.ID < 1 || c.ID > maxColumnID {
			return nil, nil, errors.Join(err, errMalformedFragment)
		}
		for c.ID > catalog.ColumnID(len(table.Columns)) {
			table.Columns = append(table.Columns, catalog.Column{
				ID: catalog.ColumnID(len(table.Columns) + 1), Dropped: true,
			})
		}
		c.Type = t
		table.Columns[c.ID-1] = c
	}
	for _, id := range p.columnIDs() {
		if id < 1 || int(id) > len(table.Columns) || table.Columns[id-1].Type == nil {
			return nil, nil, errMalformedFragment
		}
	}
	filter, err := scalarsOf(p.Filter)
	if err != nil {
		return nil, nil, err
	}
	scan := &plan.Scan{Table: table, Index: &p.Index, Columns: p.Reads, Filter: filter}
	out, below := &plan.Plan{Root: scan, ReadOnly: true}, []plan.Node{scan}
	for _, s := range p.BloomFilters {
		if s.Column < 0 || s.Column >= len(p.Reads) || kindOf(table.Column(p.Reads[s.Column].Column).Type) != intKind ||
			len(s.Words) < 8 {
			return nil, nil, errMalformedFragment
		}
	}
	for i := range p.Operators {
		if out.Root, err = p.Operators[i].node(out.Root); err != nil {
			return nil, nil, err
		}
		below = append(below, out.Root)
	}
	if p.Aggregated {
		if out.Root, err = p.aggregate(out.Root); err != nil {
			return nil, nil, err
		}
	}
	for _, id := range out.Root.Output() {
		out.Columns = append(out.Columns, plan.ResultColumn{ID: id})
	}
	return out, below, nil
}

// maxColumnID bounds the memory that a malformed fragment can make a node allocate.
const maxColumnID = 1 << 16

var errMalformedFragment = errors.New("malformed plan fragment")

// columnIDs returns the table columns that the fragment refers to.
func (p *fragment) columnIDs() []catalog.ColumnID {
	ids := slices.Concat(p.Primary.Stored, p.Index.Stored)
	for _, c := range slices.Concat(p.Primary.Columns, p.Index.Columns) {
		ids = append(ids, c.Column)
	}
	for _, c := range p.Reads {
		ids = append(ids, c.Column)
	}
	return ids
}

// aggregate returns the fragment's partial Aggregate over input.
func (p *fragment) aggregate(input plan.Node) (plan.Node, error) {
	out := &plan.Aggregate{Input: input, GroupBy: p.GroupBy}
	for i, item := range p.Partials {
		f, err := item.Function.bound()
		if err != nil {
			return nil, err
		}
		out.Aggregates = append(out.Aggregates, plan.AggregateItem{
			ID: plan.ColumnID(-1 - i), Function: f, Arguments: item.Arguments, Filter: item.Filter,
		})
	}
	return out, nil
}

// readFragment decodes a fragment. It fails if the version is not fragmentVersion.
func readFragment(raw []byte) (*fragment, error) {
	var p fragment
	if err := json.Unmarshal(raw, &p); err != nil {
		return nil, err
	}
	if p.Version != fragmentVersion {
		return nil, fmt.Errorf("unsupported plan fragment version %d", p.Version)
	}
	return &p, nil
}

func typeOfStored(s *catalog.StoredType) (*types.T, error) {
	if s != nil {
		if t, ok := types.ByOID(s.OID); ok {
			return t.WithTypmod(s.Typmod), nil
		}
	}
	return nil, fmt.Errorf("plan fragment has an unknown type")
}

func scalarsOf(list []*expression) ([]plan.Scalar, error) {
	out := make([]plan.Scalar, len(list))
	for i, x := range list {
		var err error
		if out[i], err = x.scalar(); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (o *overload) bound() (*types.Bound, error) {
	if o == nil {
		return nil, errMalformedFragment
	}
	arguments := make([]*types.T, len(o.Arguments))
	for i := range o.Arguments {
		var err error
		if arguments[i], err = typeOfStored(&o.Arguments[i]); err != nil {
			return nil, err
		}
	}
	return types.Rebind(o.OID, o.Operator, arguments)
}

// leastArguments is the minimum number of arguments of each form.
var leastArguments = map[form]int{
	castForm: 1, notForm: 1, isNullForm: 1, isTruthForm: 1, distinctForm: 2, caseForm: 2, coalesceForm: 1,
	extremumForm: 1, inListForm: 1, anyAllForm: 2,
}

// scalar is the inverse of fragmentBuilder.expression.
func (x *expression) scalar() (plan.Scalar, error) {
	if x == nil || len(x.Arguments) < leastArguments[x.Is] {
		return nil, errMalformedFragment
	}
	arguments, err := scalarsOf(x.Arguments)
	if err != nil {
		return nil, err
	}
	var t *types.T
	var f *types.Bound
	switch x.Is {
	case constantForm, columnForm, castForm, caseForm, coalesceForm, extremumForm:
		t, err = typeOfStored(x.Type)
	case callForm, distinctForm, inListForm, anyAllForm:
		f, err = x.Function.bound()
	}
	if err != nil {
		return nil, err
	}
	switch x.Is {
	case constantForm:
		d := types.DNull
		if !x.Null {
			d, err = rowenc.DecodeValue(x.Value, t)
		}
		return &plan.Constant{Value: d, T: t}, err
	case columnForm:
		return &plan.Variable{ID: x.Column, T: t}, nil
	case callForm:
		return &plan.Call{Function: f, Arguments: arguments}, nil
	case castForm:
		c, ok := types.FindCast(arguments[0].Type(), t, types.ExplicitCast)
		if !ok {
			return nil, fmt.Errorf("plan fragment has an unknown cast")
		}
		return &plan.Cast{Input: arguments[0], Cast: c}, nil
	case andForm:
		return &plan.And{Arguments: arguments}, nil
	case orForm:
		return &plan.Or{Arguments: arguments}, nil
	case notForm:
		return &plan.Not{Argument: arguments[0]}, nil
	case isNullForm:
		return &plan.IsNull{Argument: arguments[0], Negated: x.Flag}, nil
	case isTruthForm:
		return &plan.IsTruth{Argument: arguments[0], Value: x.Truth, Negated: x.Flag}, nil
	case distinctForm:
		return &plan.Distinct{Left: arguments[0], Right: arguments[1], Equal: f, Negated: x.Flag}, nil
	case caseForm:
		c := &plan.Case{T: t}
		for ; len(arguments) > 1; arguments = arguments[2:] {
			c.Whens = append(c.Whens, plan.When{Condition: arguments[0], Result: arguments[1]})
		}
		if len(arguments) > 0 {
			c.Else = arguments[0]
		}
		return c, nil
	case coalesceForm:
		return &plan.Coalesce{Arguments: arguments, T: t}, nil
	case extremumForm:
		return &plan.Extremum{Arguments: arguments, Least: x.Flag, T: t}, nil
	case inListForm:
		return &plan.InList{Left: arguments[0], Items: arguments[1:], Equal: f, Negated: x.Flag}, nil
	case anyAllForm:
		return &plan.AnyAll{Left: arguments[0], Array: arguments[1], Operator: f, All: x.Flag}, nil
	}
	return nil, fmt.Errorf("plan fragment has an unknown expression form %d", x.Is)
}
