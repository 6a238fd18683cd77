package bind

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// binder resolves the names and types of one statement.
type binder struct {
	plan.Builder
	// validatedOnly omits the domain constraints that are NOT VALID.
	validatedOnly bool

	c     *Context
	ctx   context.Context
	types *types.Context
	// text is what positions refer to; empty while text of the catalog is bound.
	text string
	// aliasedRows maps the whole row of a relation with column aliases to the same row under those aliases.
	aliasedRows map[plan.Scalar]plan.Scalar
	// labels say, for each of metadata, where the column belongs.
	labels []columnLabel
	// parameters are the types of $1, $2, …, nil as long as they are not known.
	parameters []*types.T
	// open are the literals that parameters stand for, by their place in parameters.
	open     []plan.AutoParameter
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
	arguments []plan.Scalar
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
	hasBarriersInScans bool // see Limit.InScan
	// estimates are the tables that the statement reads, for what is known of
	// their sizes.
	estimates map[catalog.ID]*catalog.Table
	// failures are expressions of constants that can't be worked out, with why.
	failures map[plan.Scalar]error
	// discarded are the expressions of which constant folding has dropped operands. See checkDiscarded.
	discarded []plan.Scalar
	// trace, if set, keeps what DeparseQuery needs.
	trace *trace
	// written are the arguments of lenient calls that are being bound, before their conversion.
	written map[*parser.Call][]plan.Scalar
	// targetPlaces are the places in their select list, from 1, of the targets of queries that postpone some.
	targetPlaces map[plan.ColumnID]int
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

// withBinder calls f with a new binder. It returns 53200, 54001 or the context's error if a limit is exceeded.
func withBinder[T any](c *Context, f func(*binder) (T, error)) (_ T, err error) {
	b := newBinder(c)
	b.Begin(b.ctx, b.types.Budget)
	defer b.End(&err)
	return f(b)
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

// newColumn allocates a column that has a label.
func (b *binder) newColumn(name string, t *types.T, label columnLabel) plan.ColumnID {
	id := b.NewColumn(name, t)
	*b.label(id) = label
	return id
}

// label returns the label of a column, which is empty if newColumn did not allocate the column. The pointer is valid
// until the next column is allocated.
func (b *binder) label(id plan.ColumnID) *columnLabel {
	for len(b.labels) < len(b.Metadata) {
		b.labels = append(b.labels, columnLabel{})
	}
	return &b.labels[id-1]
}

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

// query is a bound query: a tree and its columns in order.
type query struct {
	node    plan.Node
	columns []queryColumn
	// locked are tables whose rows the query around this one locks, as soon as it has
	// found those that it wants. The keys are in node's output.
	locked []plan.LockedTable
	// sources are, of a cursor's query, the scans whose rows WHERE CURRENT OF can mean.
	sources []*plan.Scan
}

// queryColumn is a result column of a query.
type queryColumn struct {
	name  string
	label string // see parser.Target
	id    plan.ColumnID
	// value is the expression that was projected, if there is one: a literal of
	// unknown type is taken from here by who gives it a type.
	value plan.Scalar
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

// parse parses a text from the catalog.
func (b *binder) parse(g parser.Grammar, text string) ([]parser.Statement, error) {
	b.Charge(int64(len(text)))
	return g.ParseWithin(b.ctx, b.types.Budget, text)
}

// maxTargets is the number of entries in a select list or a row constructor that PostgreSQL allows.
const maxTargets = 1664
