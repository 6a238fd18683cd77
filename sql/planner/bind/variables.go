package bind

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Variables are the parameters and variables of a running routine, as one of its statements sees them.
type Variables interface {
	// Lookup resolves a name such as x, block.x or record.field. The parameter $1 has the name "$1". Any trailing names
	// that are not part of the reference are returned as rest, and select fields of its value.
	Lookup(names []string) (r VariableReference, rest []string, ok bool)
	// Read returns the current value and type of a reference. The caller must copy the value before the routine goes
	// on. Read fails if the reference names a field that the variable does not have at present.
	Read(r *VariableReference) (*types.Datum, *types.T, error)
	// Conflict says how a name is resolved that is both a variable and a column.
	Conflict() Conflict
}

// FunctionVariables are the parameters of a function in SQL.
type FunctionVariables interface {
	Variables
	Function() *catalog.Function
}

// VariableReference identifies a variable or, if Field is set, one of its fields.
type VariableReference struct {
	Slot  int
	Field string
	// Index is where Read last found the field. It only saves a search.
	Index int
}

// Arguments are Variables that have only the names $1, $2 and so on, such as the USING list of an EXECUTE.
type Arguments struct {
	Values []types.Datum
	Types  []*types.T
}

// Add appends an argument.
func (a *Arguments) Add(d types.Datum, t *types.T) {
	a.Values, a.Types = append(a.Values, d), append(a.Types, t)
}

// Lookup implements Variables.
func (a *Arguments) Lookup(names []string) (r VariableReference, rest []string, ok bool) {
	digits, numbered := strings.CutPrefix(names[0], "$")
	n, err := strconv.Atoi(digits)
	return VariableReference{Slot: n - 1}, names[1:], numbered && err == nil && n >= 1 && n <= len(a.Values)
}

// Read implements Variables.
func (a *Arguments) Read(r *VariableReference) (*types.Datum, *types.T, error) {
	return &a.Values[r.Slot], a.Types[r.Slot], nil
}

// Conflict implements Variables.
func (*Arguments) Conflict() Conflict { return UseColumn }

// Conflict is a value of the setting plpgsql.variable_conflict.
type Conflict uint8

// The ways to resolve a name that is both a variable and a column.
const (
	ConflictIsError Conflict = iota
	UseVariable
	UseColumn
)

// Substitution makes the variables of a routine visible to a statement. They are not visible to the views, policies and
// other stored SQL that the statement uses.
type Substitution struct {
	Variables Variables
	// Inline replaces each variable by its current value, so that the plan is valid for one execution. Otherwise each
	// variable becomes a parameter.
	Inline bool
	// References and Types describe the parameters in order. The binder appends to them.
	References []VariableReference
	Types      []*types.T

	// Result, if set, is the type to which the only result column of a query is converted, by the rules of PL/pgSQL's
	// assignments. If Part is set too, it names an element or field of a variable of that type, such as a[1].f, and the
	// result is the variable's value with that part replaced.
	Result *types.T
	Part   parser.Expression
	// Stored is set for a statement of a SQL-standard body. It is the stored SQL that ParseBody has parsed.
	Stored catalog.StoredSQL
}

// substitution returns the variables that are visible to the SQL that is being bound, or nil.
func (b *binder) substitution() *Substitution {
	if b.c.Substitution == nil || b.stored != b.own || b.asWritten || b.body != nil {
		return nil
	}
	return b.c.Substitution
}

// variable binds a reference to a variable, and then selects the fields that rest names.
func (b *binder) variable(r VariableReference, rest []string, at parser.Position) (plan.Scalar, error) {
	sub := b.c.Substitution
	d, t, err := sub.Variables.Read(&r)
	if err != nil {
		return nil, err
	}
	var x plan.Scalar = &plan.Constant{Value: *d, T: t}
	if !sub.Inline {
		i := slices.IndexFunc(sub.References, func(known VariableReference) bool {
			return known.Slot == r.Slot && known.Field == r.Field
		})
		if i < 0 {
			i = len(sub.References)
			sub.References, sub.Types = append(sub.References, r), append(sub.Types, t)
		}
		b.parameters = append(b.parameters, sub.Types[len(b.parameters):]...)
		x = &plan.Parameter{Index: i + 1, T: t}
	}
	for _, name := range rest {
		if x, err = b.field(x, name, at); err != nil {
			return nil, err
		}
	}
	return x, nil
}

// numberedVariable binds $n in a routine.
func (b *binder) numberedVariable(sub *Substitution, p *parser.Parameter) (plan.Scalar, error) {
	r, _, ok := sub.Variables.Lookup([]string{"$" + strconv.Itoa(p.Number)})
	if !ok {
		return nil, b.fail(p.Position, pgerror.UndefinedParameter, "there is no parameter $%d", p.Number)
	}
	return b.variable(r, nil, p.Position)
}

// columnOrVariable binds a name in an expression, which inside a routine can also refer to a variable.
func (b *binder) columnOrVariable(s *scope, e *parser.ColumnReference) (plan.Scalar, error) {
	sub := b.substitution()
	if sub == nil || len(e.Names) == 0 {
		return b.columnOrParameter(s, e)
	}
	r, rest, ok := sub.Variables.Lookup(e.Names)
	if !ok {
		return b.columnReference(s, e)
	}
	conflict := sub.Variables.Conflict()
	if conflict == UseVariable {
		return b.variable(r, rest, e.Position)
	}
	column, err := b.columnReference(s, e)
	switch code := pgerror.Code(err); {
	case code == pgerror.UndefinedColumn, code == pgerror.UndefinedTable, code == pgerror.FeatureNotSupported:
		return b.variable(r, rest, e.Position)
	case err != nil || conflict == UseColumn:
		return column, err
	}
	if _, _, err := sub.Variables.Read(&r); err != nil {
		return column, nil // The record has no such field, so the name is not ambiguous.
	}
	return nil, b.ambiguousVariable(e)
}

func (b *binder) ambiguousVariable(e *parser.ColumnReference) error {
	name := strings.Join(e.Names, ".")
	if e.Star {
		name += ".*"
	}
	return b.fail(e.Position, pgerror.AmbiguousColumn, "column reference \"%s\" is ambiguous", name).
		WithDetail("It could refer to either a PL/pgSQL variable or a table column.")
}

// starOfVariable expands record.*. It returns false if the name does not refer to a variable of a composite type.
func (b *binder) starOfVariable(s *scope, e *parser.ColumnReference) ([]queryColumn, bool, error) {
	sub := b.substitution()
	if sub == nil || len(e.Names) == 0 {
		return nil, false, nil
	}
	r, rest, ok := sub.Variables.Lookup(e.Names)
	if !ok {
		return nil, false, nil
	}
	_, t, err := sub.Variables.Read(&r)
	if err == nil && t.Family != types.TupleFamily {
		return nil, false, nil
	}
	if _, _, missing := b.star(s, e); missing == nil {
		switch sub.Variables.Conflict() {
		case UseColumn:
			return nil, false, nil
		case ConflictIsError:
			return nil, true, b.ambiguousVariable(e)
		}
	}
	row, err := b.variable(r, rest, e.Position)
	if err != nil {
		return nil, true, err
	}
	if row.Type().Fields == nil && row.Type().OID == types.RecordOID {
		return nil, true, b.fail(e.Position, pgerror.WrongObjectType, "record type has not been registered")
	}
	columns := make([]queryColumn, len(row.Type().Fields))
	for i, f := range row.Type().Fields {
		columns[i] = queryColumn{name: f.Name, value: &plan.Field{Row: row, Index: i, T: f.Type}, position: e.Position}
	}
	return columns, true, nil
}

// assignedResult converts the result of a query as Substitution.Result demands. A query that does not have exactly one
// column is left for the caller to reject.
func (b *binder) assignedResult(q *query) error {
	if len(q.columns) != 1 {
		return nil
	}
	k := &q.columns[0]
	value := plan.Scalar(b.Variable(k.id))
	converted, err := b.valueForVariable(value, k.position)
	if err != nil || converted == value {
		return err
	}
	p := b.NewProjector(q.node)
	k.value, k.id = converted, p.Named(converted, k.name)
	q.node = p.Finish()
	return nil
}

// valueForVariable returns the value that a variable of the type Substitution.Result has after value is assigned to it.
func (b *binder) valueForVariable(value plan.Scalar, at parser.Position) (_ plan.Scalar, err error) {
	sub := b.c.Substitution
	b.castsThroughText = true
	defer func() { b.castsThroughText = false }()
	if sub.Part == nil {
		return b.mustCoerce(value, sub.Result, types.AssignmentCast, at)
	}
	if value, err = b.withVariablePart(value, at); err != nil {
		return nil, err
	}
	return b.asDomain(value, sub.Result.AsDomain(nil), sub.Result)
}

// withVariablePart returns the variable in Substitution.Part with the element or field that it names replaced by value.
func (b *binder) withVariablePart(value plan.Scalar, at parser.Position) (plan.Scalar, error) {
	sub := b.c.Substitution
	base, steps := sub.Part, []parser.IndirectionStep(nil)
	if i, ok := base.(*parser.Indirection); ok {
		base, steps = i.Argument, i.Steps
	}
	var names []string
	switch e := base.(type) {
	case *parser.ColumnReference:
		names = e.Names
	case *parser.Parameter:
		names = []string{"$" + strconv.Itoa(e.Number)}
		for ; len(steps) > 0 && steps[0].Field != ""; steps = steps[1:] {
			names = append(names, steps[0].Field)
		}
	}
	r, rest, ok := sub.Variables.Lookup(names)
	if !ok || len(rest)+len(steps) == 0 {
		return nil, b.fail(base.At(), pgerror.Syntax, "invalid target of an assignment")
	}
	old, err := b.variable(r, nil, base.At())
	if err != nil {
		return nil, err
	}
	fields := make([]parser.IndirectionStep, len(rest))
	for i, name := range rest {
		fields[i].Field = name
	}
	target := parser.InsertColumn{Position: base.At(), Name: names[len(names)-len(rest)-1]}
	return b.withPart(&scope{clause: clauseUpdate}, old, sub.Result, target, append(fields, steps...), target.Name,
		value, at)
}

// castThroughText converts a value by printing it and reading the text as another type. PL/pgSQL does so where there is
// no assignment cast.
func castThroughText(s plan.Scalar, to *types.T) plan.Scalar {
	from := s.Type()
	cast := types.NewCast(from, to, func(ctx *types.Context, d types.Datum) (types.Datum, error) {
		return types.Parse(ctx, to, from.Text(ctx, d))
	})
	cast.Volatility = 's'
	return &plan.Cast{Input: s, Cast: cast, Implicit: true}
}

// errNeedsQuery ends the binding of an expression that turns out not to be simple.
var errNeedsQuery = errors.New("the expression needs a query")

// SimpleExpression binds a query of the form SELECT expression, in which the expression has no subquery, aggregate,
// window function or set-returning function. Such an expression can be evaluated without a plan. It returns nil for any
// other statement. The plan that it returns has no Root, and only describes the expression's parameters and
// dependencies.
func SimpleExpression(c *Context, n parser.Node) (plan.Scalar, *plan.Plan, error) {
	q, ok := n.(*parser.Select)
	if !ok || len(q.Targets) != 1 || isStar(q.Targets[0].Expression) || !isBareSelect(q) {
		return nil, nil, nil
	}
	p := &plan.Plan{}
	value, err := withBinder(c, func(b *binder) (plan.Scalar, error) {
		value, err := b.simpleExpression(q.Targets[0].Expression)
		p.Parameters, p.Settings, p.Bytes = b.parameters, b.settings, b.Charged()
		if !b.uncacheable {
			p.Epoch = b.c.Resolver.Epoch()
		}
		return value, err
	})
	if err == errNeedsQuery {
		return nil, nil, nil
	}
	return value, p, err
}

// isBareSelect reports whether a SELECT has no clause other than its select list.
func isBareSelect(q *parser.Select) bool {
	return q.With == nil && !q.Distinct && q.Where == nil && q.Having == nil && q.Limit == nil && q.Offset == nil &&
		len(q.DistinctOn)+len(q.From)+len(q.GroupBy)+len(q.Windows)+len(q.OrderBy)+len(q.Locks) == 0 &&
		!q.MySQLSemantics
}

func (b *binder) simpleExpression(e parser.Expression) (plan.Scalar, error) {
	s := &scope{clause: clauseSelect, top: true}
	value, err := b.scalar(s, e)
	if err != nil {
		return nil, err
	}
	if sub := b.c.Substitution; sub != nil && sub.Result != nil {
		value, err = b.valueForVariable(value, leftmost(e))
	} else {
		value, err = b.textIfUnknown(value, leftmost(e))
	}
	if err != nil {
		return nil, err
	}
	if len(s.aggregates)+len(s.windows)+len(s.sets)+len(s.groupings)+len(b.uses) > 0 || plan.HasSubquery(value) {
		return nil, errNeedsQuery
	}
	plan.Walk(value, func(part plan.Scalar) {
		if err == nil {
			err = b.foldErrors[part]
		}
	})
	return value, err
}

// cursorName binds the name in WHERE CURRENT OF. In a routine it can be a variable that holds the name.
func (b *binder) cursorName(name string) (plan.Scalar, error) {
	if sub := b.substitution(); sub != nil {
		if r, _, ok := sub.Variables.Lookup([]string{name}); ok {
			if _, t, err := sub.Variables.Read(&r); err == nil && t.OID == types.RefcursorOID {
				return b.variable(r, nil, parser.NoPosition)
			}
		}
	}
	return &plan.Constant{Value: types.String(name), T: types.Refcursor}, nil
}
