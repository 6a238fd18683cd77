package opt

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// binder resolves the names and types of one statement.
type binder struct {
	// validatedOnly omits the domain constraints that are NOT VALID.
	validatedOnly bool

	c     *Context
	ctx   context.Context
	types *types.Context
	// memory and depth enforce the limits of limits.go.
	memory types.Account
	depth  int
	// text is what positions refer to; empty while text of the catalog is bound.
	text     string
	metadata []ColumnMetadata
	// aliasedRows maps the whole row of a relation with column aliases to the same row under those aliases.
	aliasedRows map[Scalar]Scalar
	// labels say, for each of metadata, where the column belongs.
	labels []columnLabel
	// parameters are the types of $1, $2, …, nil as long as they are not known.
	parameters []*types.T
	// open are the literals that parameters stand for, by their place in parameters.
	open     []OpenLiteral
	settings []string
	// uncacheable: the plan holds for this moment or transaction only.
	uncacheable bool
	// writes: the statement changes or locks rows.
	writes bool
	// changed and locked are the tables whose rows it changes or only locks.
	changed, locked []*catalog.Table
	volatile        volatileReads
	// keep leaves expressions as they are written: for deparsing.
	keep bool
	// around is what stands around what is being bound.
	around surroundings
	// subqueryAt is where the last subquery of an expression stood.
	subqueryAt parser.Position
	// common is the table of a WITH clause that is being bound, if one is.
	common *boundTable
	// arguments are what $1, $2, … are in the body of a function; nil outside.
	arguments []Scalar
	// later are the tables of WITH clauses that are still to come.
	later []*parser.CommonTable
	// viewDepth counts the views being expanded.
	viewDepth int
	// opaqueViews says that views are not expanded, which would take time exponential in their depth. It is set where a
	// query is only printed or stored, except for storing one in MySQL's dialect, whose types look through views.
	opaqueViews bool
	// stored is set while SQL from the catalog is bound, and as is the role that its references are checked for.
	stored bool
	as     string
	// uses are the statement's references to relations.
	uses []*relationUse
	// policyTables are the tables whose policies are being bound, the outermost first.
	policyTables       []catalog.ID
	hasBarriersInScans bool // see Limit.inScan
	// estimates are the tables that the statement reads, for what is known of
	// their sizes.
	estimates map[catalog.ID]*catalog.Table
	// failures are expressions of constants that can't be worked out, with why.
	failures map[Scalar]error
	// discarded are the expressions of which constant folding has dropped operands. See checkDiscarded.
	discarded []Scalar
	// trace, if set, keeps what DeparseQuery needs.
	trace *trace
	// written are the arguments of lenient calls that are being bound, before their conversion.
	written map[*parser.Call][]Scalar
	// targetPlaces are the places in their select list, from 1, of the targets of queries that postpone some.
	targetPlaces map[ColumnID]int
	// dependsOnLiterals is for Plan.Literal.
	dependsOnLiterals bool
}

// columnLabel is what error messages and the rules of grouping need of a column.
type columnLabel struct {
	space *space // the query level that the column belongs to
	// relation and column are its name in that query.
	relation, column string
	// aggregate and window tell the results of such functions.
	aggregate, window bool
}

func newBinder(c *Context) *binder {
	b := &binder{c: c, ctx: c.Ctx, types: c.Types, text: c.Text}
	if b.ctx == nil {
		b.ctx = context.Background()
	}
	if b.types == nil {
		b.types = &types.Context{Ctx: b.ctx}
	}
	b.parameters = slices.Clone(c.ParameterTypes)
	for i, t := range b.parameters {
		if t != nil && t.OID == types.UnknownOID {
			b.parameters[i] = nil
		}
	}
	return b
}

// at turns a place in the text to an error's position.
func (b *binder) at(p parser.Position) int32 {
	if b.text == "" {
		return 0
	}
	return parser.Character(b.text, p)
}

func (b *binder) fail(p parser.Position, code, format string, args ...any) *pgerror.Error {
	return pgerror.Newf(code, format, args...).WithPosition(b.at(p))
}

func (b *binder) unsupported(p parser.Position, feature string) error {
	return pgerror.Unsupported(feature).WithPosition(b.at(p))
}

// positioned gives an error a position unless it has one.
func (b *binder) positioned(err error, p parser.Position) error {
	if e, ok := err.(*pgerror.Error); ok && e.Position == 0 {
		if at := b.at(p); at > 0 {
			c := *e
			c.Position = at
			return &c
		}
	}
	return err
}

func (b *binder) newColumn(name string, t *types.T, label columnLabel) ColumnID {
	b.charge(columnBytes)
	b.metadata = append(b.metadata, ColumnMetadata{Name: name, Type: t.WithCollation(t.Collation, false)})
	b.labels = append(b.labels, label)
	return ColumnID(len(b.metadata))
}

func (b *binder) typeOf(id ColumnID) *types.T { return b.metadata[id-1].Type }

func (b *binder) variable(id ColumnID) *Variable { return &Variable{ID: id, T: b.typeOf(id)} }

// sensitive notes that the plan depends on a setting.
func (b *binder) sensitive(setting string) {
	if !slices.Contains(b.settings, setting) {
		b.settings = append(b.settings, setting)
	}
}

// used notes that the plan depends on a descriptor.
func (b *binder) used(d catalog.Descriptor) {
	if d.Head().Uncommitted {
		b.uncacheable = true
	}
}

// buildStatement binds and plans a statement.
func (b *binder) buildStatement(statement parser.Node) (*Plan, error) {
	plan := &Plan{}
	var q *query
	var err error
	switch s := statement.(type) {
	case *parser.Insert:
		plan.Tag = TagInsert
		q, err = b.insert(nil, s)
	case *parser.Update:
		plan.Tag = TagUpdate
		q, err = b.update(nil, s)
	case *parser.Delete:
		plan.Tag = TagDelete
		q, err = b.delete(nil, s)
	case *parser.Merge:
		plan.Tag = TagMerge
		q, err = b.merge(s)
	case parser.Query:
		b.opaqueViews = b.c.Definition && b.c.DescribeOnly && !isLenient(s)
		q, err = b.query(&space{place: placeSelect, top: true}, s, queryOptions{})
		if err == nil && isLenient(s) && !b.c.Definition {
			err = b.present(q)
		}
	default:
		return nil, pgerror.Unsupported("planning this kind of statement")
	}
	if err == nil {
		err = b.checkVolatileReads(plan.Tag)
	}
	if err != nil {
		return nil, err
	}
	insert, isInsert := statement.(*parser.Insert)
	plan.Strict = plan.Tag != TagSelect && !(isInsert && insert.Tolerant)
	for _, k := range q.columns {
		column := ResultColumn{ID: k.id, Name: k.name, Label: k.label, Type: b.typeOf(k.id)}
		if m := b.metadata[k.id-1]; m.Table != 0 {
			column.Table, column.Attribute = m.Table, m.source.AttributeNumber(m.Attribute)
		}
		plan.Columns = append(plan.Columns, column)
	}
	b.addRowKeys(plan, q.sources)
	if err := b.finish(plan, q.node); err != nil {
		return nil, err
	}
	return plan, nil
}

// finish checks the parameters, plans the tree and fills the plan's last fields.
func (b *binder) finish(plan *Plan, root Node) error {
	for i, t := range b.parameters {
		if t == nil {
			return pgerror.Newf(pgerror.IndeterminateDatatype, "could not determine data type of parameter $%d", i+1)
		}
	}
	if b.c.DescribeOnly {
		plan.Parameters = b.parameters
		return nil
	}
	if err := b.checkPrivileges(); err != nil {
		return err
	}
	wanted := make([]ColumnID, len(plan.Columns))
	for i, k := range plan.Columns {
		wanted[i] = k.ID
	}
	o := &optimizer{binder: b}
	if err := o.readStatistics(); err != nil {
		return err
	}
	var err error
	if plan.Root, err = o.optimize(root, wanted); err != nil {
		return err
	}
	plan.Varies, plan.Literal = o.varies, b.dependsOnLiterals
	plan.Parameters, plan.Open = b.parameters, b.open
	if len(plan.Open) > 0 && plan.Tag != TagInsert { // INSERT comes to its constants
		plan.Constants = openConstants(plan.Root, nil)
	}
	plan.Metadata, plan.Bytes = b.metadata, b.memory.Used()
	plan.ReadOnly, plan.Volatile = !b.writes, anyNodeScalar(plan.Root, isVolatile)
	plan.Written = slices.Concat(b.changed, b.locked)
	plan.Settings = b.settings
	if !b.uncacheable {
		plan.Epoch = b.c.Resolver.Epoch()
	}
	return nil
}

// query is a bound query: a tree and its columns in order.
type query struct {
	node    Node
	columns []queryColumn
	// locked are tables whose rows the query around this one locks, as soon as it has
	// found those that it wants. The keys are in node's output.
	locked []LockedTable
	// sources are, of a cursor's query, the scans whose rows WHERE CURRENT OF can mean.
	sources []*Scan
}

// queryColumn is a result column of a query.
type queryColumn struct {
	name  string
	label string // see parser.Target
	id    ColumnID
	// value is the expression that was projected, if there is one: a literal of
	// unknown type is taken from here by who gives it a type.
	value Scalar
	// position is where it stands in the text.
	position parser.Position
}

// queryOptions say how a query is used.
type queryOptions struct {
	// keepUnknown leaves literals of the select list without a type: the context
	// will give them one.
	keepUnknown bool
	// locks are the locking clauses that the query around it has for all that this
	// one is made of.
	locks []parser.Lock
}

// emptyRow is the input of a SELECT without FROM.
func emptyRow() Node { return &Values{Rows: [][]Scalar{{}}} }

// isEmptyRow reports whether a node is one row without columns, as what is joined with
// all others.
func isEmptyRow(n Node) bool {
	v, ok := n.(*Values)
	return ok && len(v.Rows) == 1 && len(v.Columns) == 0
}
