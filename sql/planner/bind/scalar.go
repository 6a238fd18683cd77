package bind

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// scalar binds an expression. An untyped literal or parameter keeps the type unknown unless the expression itself
// determines its type.
func (b *binder) scalar(s *scope, e parser.Expression) (plan.Scalar, error) {
	b.Charge(plan.ScalarBytes)
	r, err := b.scalarNode(s, e)
	if err != nil {
		return nil, err
	}
	if t := r.Type(); t != nil && t.Fields != nil {
		b.Check(t.CheckParts())
	}
	r = b.withDefaultCollation(r)
	if row, ok := plan.RowConstructor(r); ok && !isRowExpression(e) {
		r = &plan.RowOf{Fields: row.Fields, T: row.T, Folded: true}
	}
	if b.trace != nil {
		b.trace.scalars[e] = r
	}
	return r, nil
}

// withDefaultCollation gives the database's collation to a string that has none, such as a parameter or a field of a
// record that a built-in function returns. All expressions pass through it.
func (b *binder) withDefaultCollation(x plan.Scalar) plan.Scalar {
	if b.Collation == nil || x.Type() == nil {
		return x
	}
	t := x.Type().OrCollation(b.Collation)
	if t == x.Type() {
		return x
	}
	switch x := x.(type) {
	case *plan.Parameter:
		collated := *x
		collated.T = t
		return &collated
	case *plan.Call:
		collated, function := *x, *x.Function
		collated.Function, function.Return = &function, t
		return &collated
	}
	return relabel(x, t)
}

func (b *binder) scalarNode(s *scope, e parser.Expression) (plan.Scalar, error) {
	switch x := e.(type) {
	case *parser.Constant:
		return b.constant(x)
	case *parser.ColumnReference:
		return b.columnOrVariable(s, x)
	case *parser.Parameter:
		return b.parameter(x)
	case *parser.Binary:
		return b.binary(s, x)
	case *parser.Logical:
		return b.logical(s, x)
	case *parser.Test:
		return b.test(s, x)
	case *parser.Distinct:
		return b.distinct(s, x)
	case *parser.NullIf:
		return b.nullIf(s, x)
	case *parser.Between:
		return b.between(s, x)
	case *parser.Like:
		return b.like(s, x)
	case *parser.In:
		return b.in(s, x)
	case *parser.AnyAll:
		return b.anyAll(s, x)
	case *parser.Subquery:
		return b.subquery(s, x)
	case *parser.Call:
		return b.call(s, x)
	case *parser.Keyword:
		return b.keyword(x)
	case *parser.Cast:
		return b.cast(s, x)
	case *parser.Collate:
		return b.collate(s, x)
	case *parser.Case:
		return b.caseOf(s, x)
	case *parser.Variable:
		return b.sessionVariable(x)
	case *parser.Coalesce:
		return b.coalesce(s, x)
	case *parser.MinMax:
		return b.extremum(s, x)
	case *parser.Array:
		return b.array(s, x, nil)
	case *parser.Row:
		return b.row(s, x)
	case *parser.Indirection:
		return b.indirection(s, x)
	case *parser.Stored:
		return b.storedExpression(s, catalog.StoredSQL(x.SQL), "", nil)
	case *parser.Default:
		return nil, b.fail(x.Position, pgerror.Syntax, "DEFAULT is not allowed in this context")
	case *parser.Grouping:
		return b.grouping(s, x)
	case *parser.GroupingSet:
		return nil, b.fail(x.Position, pgerror.Syntax, "grouping sets are not allowed here")
	case nil:
		return nil, pgerror.New(pgerror.Internal, "an expression is missing")
	}
	return nil, b.unsupported(e.At(), "this kind of expression")
}

func (b *binder) coalesce(s *scope, e *parser.Coalesce) (plan.Scalar, error) {
	sets := len(s.sets)
	list, at, err := b.scalars(s, e.Arguments)
	if err != nil {
		return nil, err
	}
	a, err := b.alternatives(e.LooseCoercion, "COALESCE", list, at)
	if err == nil {
		err = b.rejectSetFunctions(s, sets, "COALESCE")
	}
	if err != nil {
		return nil, err
	}
	return a.Finish(b.fold(&plan.Coalesce{Arguments: a.List, T: a.Type}))
}

func (b *binder) extremum(s *scope, e *parser.MinMax) (plan.Scalar, error) {
	what := "GREATEST"
	if e.Least {
		what = "LEAST"
	}
	list, at, err := b.scalars(s, e.Arguments)
	if err != nil {
		return nil, err
	}
	a, err := b.alternatives(e.LooseCoercion, what, list, at)
	if err != nil {
		return nil, err
	}
	if !hasOrder(a.Type) {
		return nil, pgerror.Newf(pgerror.UndefinedFunction,
			"could not identify a comparison function for type %s", a.Type.String())
	}
	out := &plan.Extremum{Arguments: a.List, Least: e.Least, T: a.Type}
	if !e.LooseCoercion {
		return out, nil
	}
	strict, err := b.nullPropagatingExtremum(out)
	if err != nil {
		return nil, err
	}
	return a.Finish(strict)
}

// scalars binds a list of expressions, and also returns their positions.
func (b *binder) scalars(s *scope, list []parser.Expression) ([]plan.Scalar, []parser.Position, error) {
	out := make([]plan.Scalar, len(list))
	at := make([]parser.Position, len(list))
	for i, e := range list {
		x, err := b.scalar(s, e)
		if err != nil {
			return nil, nil, err
		}
		out[i], at[i] = x, leftmost(e)
	}
	return out, at, nil
}

func (b *binder) constant(k *parser.Constant) (plan.Scalar, error) {
	out := &plan.Constant{Position: k.Position}
	switch k.Kind {
	case parser.NullConstant:
		out.T, out.Value = types.Unknown, types.DNull
	case parser.BoolConstant:
		out.T, out.Value = types.Boolean, types.Bool(k.Text == "true")
	case parser.IntegerConstant:
		out.T, out.Value = types.Int4, types.Int(int64(k.Int))
	case parser.NumberConstant:
		text := strings.ReplaceAll(k.Text, "_", "")
		if v, err := strconv.ParseInt(text, 10, 64); err == nil {
			out.T, out.Value = types.Int8, types.Int(v)
			if v == int64(int32(v)) {
				// -2147483648 fits in an integer, although the parser returns it as a NumberConstant.
				out.T = types.Int4
			}
			break
		}
		d, err := types.Parse(b.types, types.Numeric, text)
		if err != nil {
			return nil, b.positioned(err, k.Position)
		}
		out.T, out.Value = types.Numeric, d
	case parser.StringConstant:
		out.T, out.Value = types.Unknown, types.String(k.Text)
	default:
		d, err := types.Parse(b.types, types.Bit, k.Text)
		if err != nil {
			return nil, b.positioned(err, k.Position)
		}
		out.T, out.Value = types.Bit, d
	}
	if number, ok := b.c.AutoParameters[k]; ok {
		return b.autoParameter(out, number), nil
	}
	return out, nil
}

func (b *binder) parameter(p *parser.Parameter) (plan.Scalar, error) {
	if sub := b.substitution(); sub != nil {
		return b.numberedVariable(sub, p)
	}
	if b.body != nil && p.Number >= 1 && p.Number <= len(b.body.arguments) {
		return b.body.arguments[p.Number-1], nil
	}
	if p.Number < 1 || p.Number > maxParameters || b.c.NoParameters || b.body != nil {
		return nil, b.fail(p.Position, pgerror.UndefinedParameter, "there is no parameter $%d", p.Number)
	}
	for len(b.parameters) < p.Number {
		b.parameters = append(b.parameters, nil)
	}
	t := types.Unknown
	// A parameter has its declared type, or the type that an earlier use has inferred. Otherwise it is unknown until
	// parameterAs infers it.
	if p.Number <= len(b.c.ParameterTypes) && b.parameters[p.Number-1] != nil {
		if d := b.c.ParameterTypes[p.Number-1]; d != nil && d.OID != types.UnknownOID {
			t = d
		}
	}
	if t == types.Unknown && b.parameters[p.Number-1] != nil {
		t = b.parameters[p.Number-1]
	}
	if b.c.Routine != nil || b.asWritten {
		return &plan.Parameter{Index: p.Number, T: t}, nil
	}
	return b.checked(&plan.Parameter{Index: p.Number, T: t}, t) // The client's value was read as the base type.
}

func (b *binder) binary(s *scope, e *parser.Binary) (plan.Scalar, error) {
	if e.Left == nil {
		right, err := b.scalar(s, e.Right)
		if err != nil {
			return nil, err
		}
		if e.LooseCoercion {
			return b.coercions().Arithmetic(e.Operator, nil, right, e)
		}
		call, err := b.operatorIn(e.Schema, e.Operator, nil, right, e.Position, leftmost(e.Right))
		if err != nil {
			return nil, err
		}
		return b.fold(call), nil
	}
	if tested := b.comparedWithNull(e); tested != nil {
		if !b.c.Transient {
			return nil, b.positioned(pgerror.Unsupported(`"= NULL" in DDL while transform_null_equals is on`).
				WithHint("Write IS NULL."), e.Position)
		}
		return b.test(s, &parser.Test{Position: e.Position, Kind: parser.IsNull, Argument: tested})
	}
	if q, ok := e.Right.(*parser.Subquery); ok && isRowExpression(e.Left) && q.Kind == parser.ScalarSubquery {
		return b.rowSubquery(s, e, q)
	}
	left, err := b.scalar(s, e.Left)
	if err != nil {
		return nil, err
	}
	right, err := b.scalar(s, e.Right)
	if err != nil {
		return nil, err
	}
	result, err := b.binaryOf(e.Operator, left, right, e)
	if err != nil || e.Operator != "#=" || b.asWritten {
		return result, err
	}
	return b.checked(result, result.Type()) // This operator of hstore is populate_record.
}

// comparedWithNull returns x if e is x = NULL or NULL = x and transform_null_equals applies to it, and otherwise nil.
// The setting never applies to stored SQL, whose meaning was fixed when it was defined.
func (b *binder) comparedWithNull(e *parser.Binary) parser.Expression {
	isNull := func(x parser.Expression) bool {
		k, ok := x.(*parser.Constant)
		return ok && k.Kind == parser.NullConstant
	}
	tested, other := e.Left, e.Right
	if isNull(tested) {
		tested, other = other, tested
	}
	if e.Operator != "=" || !isNull(other) || e.Schema != "" || e.LooseCoercion || b.stored != nil {
		return nil
	}
	b.dependOnSetting("transform_null_equals")
	if value, _ := b.types.Setting("transform_null_equals"); value != "on" {
		return nil
	}
	return tested
}

func (b *binder) binaryOf(operator string, left, right plan.Scalar, e *parser.Binary) (plan.Scalar, error) {
	if e.LooseCoercion && strings.Contains("+-*/", operator) {
		return b.coercions().Arithmetic(operator, left, right, e)
	}
	left, right, err := b.coerceComparison(e.LooseCoercion, left, right)
	if err != nil {
		return nil, err
	}
	if l, ok := plan.RowConstructor(left); ok {
		if r, ok := plan.RowConstructor(right); ok {
			return b.compareRows(e.Schema, operator, l.Fields, r.Fields, e.Position)
		}
	}
	call, err := b.operatorIn(e.Schema, operator, left, right, e.Position, leftmost(e.Left), leftmost(e.Right))
	if err != nil {
		return nil, err
	}
	return b.fold(call), nil
}

func isRowExpression(e parser.Expression) bool {
	_, ok := e.(*parser.Row)
	return ok
}

func (b *binder) logical(s *scope, e *parser.Logical) (plan.Scalar, error) {
	what := [...]string{"AND", "OR", "NOT"}[e.Operator]
	list := make([]plan.Scalar, len(e.Arguments))
	for i, a := range e.Arguments {
		x, err := b.boolean(s, a, what)
		if err != nil {
			return nil, err
		}
		list[i] = x
	}
	switch e.Operator {
	case parser.And:
		return b.fold(&plan.And{Arguments: list}), nil
	case parser.Or:
		return b.fold(&plan.Or{Arguments: list}), nil
	}
	return b.negate(list[0]), nil
}

// negate returns an expression for NOT x. Where x has a negated form, it uses that instead of a Not node: for example,
// NOT (a IS NULL) becomes a IS NOT NULL.
func (b *binder) negate(x plan.Scalar) plan.Scalar {
	if !b.asWritten && !b.keepsForm {
		switch e := x.(type) {
		case *plan.IsNull:
			if e.Argument.Type().Family != types.TupleFamily {
				return &plan.IsNull{Argument: e.Argument, Negated: !e.Negated}
			}
		case *plan.IsTruth:
			return &plan.IsTruth{Argument: e.Argument, Value: e.Value, Negated: !e.Negated}
		case *plan.InList:
			return &plan.InList{Left: e.Left, Items: e.Items, Equal: e.Equal, Negated: !e.Negated}
		case *plan.Distinct:
			return &plan.Distinct{Left: e.Left, Right: e.Right, Equal: e.Equal, Negated: !e.Negated}
		case *plan.Not:
			return e.Argument
		}
	}
	return b.fold(&plan.Not{Argument: x})
}

func (b *binder) test(s *scope, e *parser.Test) (plan.Scalar, error) {
	if e.Kind == parser.IsNull || e.Kind == parser.IsNonZero {
		x, err := b.scalar(s, e.Argument)
		if err != nil {
			return nil, err
		}
		if e.Kind == parser.IsNonZero {
			return b.coercions().Condition(x, e.Position)
		}
		return b.fold(&plan.IsNull{Argument: x, Negated: e.Not}), nil
	}
	what := [...]string{"", "IS TRUE", "IS FALSE", "IS UNKNOWN"}[e.Kind]
	if e.Not {
		what = strings.Replace(what, "IS ", "IS NOT ", 1)
	}
	x, err := b.boolean(s, e.Argument, what)
	if err != nil {
		return nil, err
	}
	values := [...]plan.Truth{plan.Unknown, plan.True, plan.False, plan.Unknown}
	return &plan.IsTruth{Argument: x, Value: values[e.Kind], Negated: e.Not}, nil
}

func (b *binder) pair(s *scope, l, r parser.Expression) (plan.Scalar, plan.Scalar, error) {
	left, err := b.scalar(s, l)
	if err != nil {
		return nil, nil, err
	}
	right, err := b.scalar(s, r)
	return left, right, err
}

// keywordTypes has the result types of the keywords for the current date and time, which are bound as casts of now().
var keywordTypes = map[string]*types.T{
	"current_date": types.Date, "current_time": types.TimeTZ, "current_timestamp": types.TimestampTZ,
	"localtime": types.Time, "localtimestamp": types.Timestamp,
}

func (b *binder) keyword(e *parser.Keyword) (plan.Scalar, error) {
	name := e.Name
	if t, ok := keywordTypes[name]; ok {
		now, err := types.ResolveFunction("now", nil, nil, false)
		if err != nil {
			return nil, b.positioned(err, e.Position)
		}
		x := &plan.Call{Function: now, Position: b.at(e.Position), Operator: strings.ToUpper(name)}
		if e.Precision >= 0 {
			t = t.WithTypmod(e.Precision)
			x.Operator += "(" + strconv.Itoa(int(e.Precision)) + ")"
		}
		if sameType(x.Type(), t) {
			return x, nil
		}
		cast, ok := types.FindCast(x.Type(), t, types.ExplicitCast)
		if !ok {
			return nil, b.unsupported(e.Position, strings.ToUpper(name))
		}
		return &plan.Cast{Input: x, Cast: cast, Implicit: true, Position: b.at(e.Position)}, nil
	}
	switch name {
	case "merge_action":
		if b.mergeAction == nil {
			return nil, b.fail(e.Position, pgerror.Syntax,
				"MERGE_ACTION() can only be used in the RETURNING list of a MERGE command")
		}
		return b.mergeAction, nil
	case "current_role", "user":
		name = "current_user"
	case "current_catalog":
		name = "current_database"
	}
	f, err := types.ResolveFunction(name, nil, nil, false)
	if err != nil {
		return nil, b.positioned(err, e.Position)
	}
	return &plan.Call{Function: f, Position: b.at(e.Position), Operator: strings.ToUpper(e.Name)}, nil
}

func (b *binder) cast(s *scope, e *parser.Cast) (plan.Scalar, error) {
	t, err := b.typeName(e.Type)
	if err != nil {
		return nil, err
	}
	if r := b.reference(e.Type.Names[0]); r != nil && (r.Value != nil || r.Columns != nil) {
		return b.storedCast(s, e, r, t)
	}
	var x plan.Scalar
	if a, ok := e.Argument.(*parser.Array); ok && t.Elem != nil {
		if x, err = b.array(s, a, t.AsDomain(nil).OrCollation(b.Collation)); err != nil {
			return nil, err
		}
		if array, ok := x.(*plan.ArrayOf); ok && b.stored != nil {
			// The deparser prints ARRAY[…]::type[] for an array whose elements were all cast implicitly. When such
			// stored SQL is bound again, remember the form so that it is printed the same way.
			array.CastAsWhole = true
		}
	} else if x, err = b.scalar(s, e.Argument); err != nil {
		return nil, err
	}
	at := e.Position
	if at == parser.NoPosition {
		at = e.Type.Position
	}
	b.builtInCastsOnly = b.stored != nil
	defer func() { b.builtInCastsOnly = false }()
	if x, err = b.explicitCast(x, castTarget(e.Argument, x, t), at); err != nil {
		return nil, err
	}
	if isSQLIdentifier(e.Type) && x.Type().CollationOID() != types.Name.CollationOID() && !endsInCollate(e.Argument) {
		// Unlike the name that stands for it, this domain imposes its collation.
		x = b.withCollation(x, x.Type().WithCollation(types.CCollation, false))
	}
	return b.asInformationSchemaDomain(x, e.Type)
}

// castTarget returns the type to which a cast to t converts x, which is written as operand. PostgreSQL applies the
// COLLATE clause of an operand after the cast, where it prevails over the collation of a domain. An explicit collation
// from deeper within the operand does not.
func castTarget(operand parser.Expression, x plan.Scalar, t *types.T) *types.T {
	if !t.HasDomain() || !x.Type().ExplicitCollation {
		return t
	}
	// The cast of an array constructor is applied to its elements, unless the domain is one over the whole array.
	if _, isArray := operand.(*parser.Array); endsInCollate(operand) || (isArray && t.Domain == 0) {
		return t.CollatedAs(x.Type())
	}
	return t
}

// endsInCollate reports whether e is a COLLATE clause, possibly within casts.
func endsInCollate(e parser.Expression) bool {
	if cast, ok := e.(*parser.Cast); ok {
		return endsInCollate(cast.Argument)
	}
	_, ok := e.(*parser.Collate)
	return ok
}

func (b *binder) explicitCast(x plan.Scalar, t *types.T, at parser.Position) (plan.Scalar, error) {
	if isWholeRow(x) && t.DeclaredOID() == x.Type().OID {
		return x, nil // The domains of its columns need no check.
	}
	if k, ok := x.(*plan.Constant); ok && isUnknown(x) && k.Value.Null && t.OID == types.AnyArrayOID {
		// No other literal can have this type, because it does not say how to read the elements.
		return &plan.Constant{Value: k.Value, T: t}, nil
	}
	t = b.builtInResolution().CastResult(x.Type(), t)
	r, ok, err := b.coerce(x, t, types.ExplicitCast, at)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(at, pgerror.CannotCoerce, "cannot cast type %s to %s", x.Type().WithTypmod(-1).String(),
			t.WithTypmod(-1).String())
	}
	// A row constructor that is cast to record is compared as a composite value, and not field by field.
	if _, isConstructor := plan.RowConstructor(r); isConstructor && t.OID == types.RecordOID {
		cast, _ := types.FindCast(r.Type(), r.Type(), types.ExplicitCast)
		return &plan.Cast{Input: r, Cast: cast}, nil
	}
	// The result has neither the domain nor the modifier of the operand.
	from := r.Type()
	changesModifier := from.OID == t.OID && from.Typmod != t.Typmod
	if t.Domain == 0 && (from.Domain != 0 || changesModifier) {
		cast, _ := types.FindCast(r.Type(), t, types.ExplicitCast)
		r = &plan.Cast{Input: r, Cast: cast}
	}
	return r, nil
}

func (b *binder) collate(s *scope, e *parser.Collate) (plan.Scalar, error) {
	x, err := b.scalar(s, e.Argument)
	if err != nil {
		return nil, err
	}
	t := x.Type()
	if isUnknown(x) {
		t = types.Text
	}
	if t, err = b.collated(t, e.Names); err != nil {
		return nil, b.positioned(err, e.Position)
	}
	t = t.WithCollation(t.Collation, true)
	if !isUnknown(x) {
		return b.withCollation(x, t), nil
	}
	// The context still decides the type, so that citext_column = 'a' COLLATE "C" compares two values of citext.
	if untyped := withUnknownType(x, types.UnknownCollatedAs(t)); untyped != nil {
		return untyped, nil
	}
	if x, err = b.textIfUnknown(x, leftmost(e.Argument)); err != nil {
		return nil, err
	}
	return b.withCollation(x, t), nil
}

// withCollation applies a COLLATE clause to x, whose type thereby becomes t.
func (b *binder) withCollation(x plan.Scalar, t *types.T) plan.Scalar {
	if v, ok := x.(*plan.Variable); ok && !b.asWritten && !b.keepsForm && !b.c.Definition && t.CollatesLike(v.T) {
		// The COLLATE clause does not change how the column sorts, so return the column itself without a cast. That
		// keeps its indexes usable.
		return &plan.Variable{ID: v.ID, T: t, Position: v.Position}
	}
	cast, _ := types.FindCast(x.Type(), t, types.ImplicitCast)
	return b.fold(&plan.Cast{Input: x, Cast: cast, Collate: true})
}

func (b *binder) caseOf(s *scope, e *parser.Case) (plan.Scalar, error) {
	sets := len(s.sets)
	var argument plan.Scalar
	var err error
	if e.Argument != nil {
		if argument, err = b.scalar(s, e.Argument); err != nil {
			return nil, err
		}
		if e.LooseCoercion {
			argument, err = b.coercions().Literal(argument)
		} else {
			argument, err = b.textIfUnknown(argument, leftmost(e.Argument))
		}
		if err != nil {
			return nil, err
		}
	}
	shared := sharedOperands{b: b, neverCopies: b.keepsForm && !e.LooseCoercion}
	if _, isRow := plan.RowConstructor(argument); isRow && !e.LooseCoercion {
		// The operand is evaluated once, so it is compared as a composite value and not field by field.
		if argument, err = b.explicitCast(argument, types.Record, e.Position); err != nil {
			return nil, err
		}
	}
	if e.LooseCoercion && argument != nil {
		argument = shared.operand(argument)
	} else if argument != nil {
		argument = shared.value(argument)
	}
	whens := make([]plan.When, len(e.Whens))
	var results []plan.Scalar
	var at []parser.Position
	for i, w := range e.Whens {
		var condition plan.Scalar
		schema, compared := b.impliedOperator(e.Schema, w.Condition)
		if argument == nil {
			condition, err = b.boolean(s, w.Condition, "CASE/WHEN")
		} else if condition, err = b.scalar(s, compared); err == nil {
			condition, err = b.binaryOf("=", argument, condition, &parser.Binary{
				Position: w.Position, Left: e.Argument, Right: w.Condition, LooseCoercion: e.LooseCoercion,
				Schema: schema,
			})
			if err == nil && isUserOperator(condition) {
				condition, err = b.asBoolean(condition, "CASE/WHEN", w.Position)
			}
		}
		if err != nil {
			return nil, err
		}
		result, err := b.scalar(s, w.Result)
		if err != nil {
			return nil, err
		}
		whens[i].Condition = condition
		results, at = append(results, result), append(at, leftmost(w.Result))
	}
	// PostgreSQL considers ELSE first when it resolves the common type.
	var last plan.Scalar = &plan.Constant{Value: types.DNull, T: types.Unknown}
	if e.Else != nil {
		if last, err = b.scalar(s, e.Else); err != nil {
			return nil, err
		}
	}
	if err := b.rejectSetFunctions(s, sets, "CASE"); err != nil {
		return nil, err
	}
	a, err := b.alternatives(e.LooseCoercion, "CASE", append([]plan.Scalar{last}, results...),
		append([]parser.Position{leftmost(e.Else)}, at...))
	if err != nil {
		return nil, err
	}
	for i := range whens {
		whens[i].Result = a.List[i+1]
	}
	out := &plan.Case{Whens: whens, T: a.Type}
	if b.asWritten && !e.LooseCoercion {
		out.Operand = argument
	}
	if e.Else != nil {
		out.Else = a.List[0]
	}
	return shared.finish(a.Finish(b.fold(out)))
}

// maxParameters is the highest number of a parameter. Bind can supply only 65,535 values, but EXECUTE can supply more.
const maxParameters = 1 << 17
