package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// isUnknown reports whether an expression has no type yet. That is possible for a string literal, NULL or a parameter.
func isUnknown(s plan.Scalar) bool { return s.Type().OID == types.UnknownOID }

// leftmost returns the position of the leftmost token of an expression, like exprLocation in PostgreSQL.
func leftmost(e parser.Expression) parser.Position {
	least := func(p parser.Position, more ...parser.Expression) parser.Position {
		for _, x := range more {
			if x == nil {
				continue
			}
			if q := leftmost(x); q >= 0 && (p < 0 || q < p) {
				p = q
			}
		}
		return p
	}
	switch x := e.(type) {
	case nil:
		return parser.NoPosition
	case *parser.Binary:
		return least(x.Position, x.Left)
	case *parser.Logical:
		return least(x.Position, x.Arguments...)
	case *parser.Test:
		return least(x.Position, x.Argument)
	case *parser.Distinct:
		return least(x.Position, x.Left)
	case *parser.NullIf:
		return x.Position
	case *parser.Between:
		return least(x.Position, x.Argument)
	case *parser.Like:
		return least(x.Position, x.Left)
	case *parser.In:
		return least(x.Position, x.Left)
	case *parser.AnyAll:
		return least(x.Position, x.Left)
	case *parser.Subquery:
		return least(x.Position, x.Left)
	case *parser.Cast:
		return least(x.Position, x.Argument)
	case *parser.Collate:
		return least(x.Position, x.Argument)
	case *parser.Indirection:
		return least(x.Position, x.Argument)
	}
	return e.At()
}

// coerce converts s to a type, and checks the domains that it thereby gets. ok is false if the context allows no such
// cast. err is set if a literal or parameter cannot take the type.
//
// An expression that is bound to be stored gets no checks for an implicit cast, because they would be printed as an
// explicit one.
func (b *binder) coerce(
	s plan.Scalar, to *types.T, context types.CastContext, at parser.Position,
) (result plan.Scalar, ok bool, err error) {
	from, to := s.Type(), to.OrCollation(b.Collation)
	if row, ok := s.(*plan.RowOf); ok && to.IsNamedRow() && !from.IsNamedRow() {
		if s, err = b.typeFields(row, to, context, at); err != nil {
			return nil, false, err
		}
	}
	if result, ok, err = b.castTo(s, to, context, at); err != nil {
		return nil, false, err
	}
	if !ok {
		if !b.mayCastThroughText(context) {
			return nil, false, nil
		}
		read := to.InputType()
		if read.Typmod != to.Typmod {
			return b.coerce(castThroughText(s, read.AsDomain(nil)), to, context, at)
		}
		result, err = b.checked(castThroughText(s, to), to)
		return result, err == nil, err
	}
	if context == types.AssignmentCast && to.Domain != from.Domain {
		b.implyDomain(to)
	}
	if !to.HasDomain() || (b.asWritten && context != types.ExplicitCast) {
		return result, true, nil
	}
	if row, ok := s.(*plan.RowOf); ok && !from.IsNamedRow() { // typeFields has checked some of the fields.
		fields := make([]types.Field, len(row.Fields))
		for i, f := range row.Fields {
			fields[i].Type = f.Type()
		}
		from = types.RecordOf(fields)
	} else if _, ok := result.(*plan.ArrayOf); ok && result != s { // coerceArray has checked the elements.
		from = result.Type()
	}
	result, err = b.asDomain(result, from, to)
	return result, err == nil, err
}

// mayCastThroughText reports whether a value for which there is no cast is converted by way of its text.
func (b *binder) mayCastThroughText(context types.CastContext) bool {
	return b.castsThroughText && context == types.AssignmentCast
}

// castTo is coerce without the checks of domains and the conversion through text.
func (b *binder) castTo(
	s plan.Scalar, to *types.T, context types.CastContext, at parser.Position,
) (result plan.Scalar, ok bool, err error) {
	from, to := s.Type(), to.OrCollation(b.Collation)
	if isUnknown(s) && from.ExplicitCollation {
		return b.castCollatedUnknown(s, to, context, at)
	}
	if sameType(from, to) {
		return s, true, nil
	}
	if to.IsPolymorphic() || to.OID == types.AnyOID {
		return s, true, nil
	}
	isStoredAssignment := b.asWritten && context == types.AssignmentCast
	switch x := s.(type) {
	case *plan.Constant:
		if from.OID == types.UnknownOID {
			read := to
			if isStoredAssignment {
				// When an expression is bound to be stored, parse the literal without the type modifier. For example,
				// DEFAULT '0' of a numeric(5, 2) column is stored in the catalog as '0', and becomes 0.00 only when a
				// row is inserted.
				read = to.LiteralType()
				if read.Typmod >= 0 {
					context = types.ExplicitCast // The constant must show the modifier with which it was read.
				}
			}
			k, err := b.literal(x, read, context, at)
			if err != nil || sameType(read, to) {
				return k, err == nil, err
			}
			return b.castTo(k, to, context, at)
		}
	case *plan.Parameter:
		if x.Literal != nil && from.OID == types.UnknownOID {
			p, err := b.autoParameterAs(x, to, context, at)
			return p, err == nil, err
		}
		if from.OID == types.UnknownOID {
			p, err := b.parameterAs(x, to, at)
			if err != nil {
				return nil, false, err
			}
			return b.castTo(p, to, context, at)
		}
	case *plan.ArrayOf:
		// A stored array is cast as a whole, because such a cast is not printed and those of its elements would be.
		// Rows are the exception, because they must record the fields of their type.
		if to.Family == types.ArrayFamily && isTrueArray(to) && (!isStoredAssignment || to.Elem.IsNamedRow()) {
			if r, ok, err := b.coerceArray(x, to.AsDomain(nil), context, at); ok || err != nil {
				return r, ok, err
			}
		}
	}
	if to.OID == types.RecordOID && from.Family == types.TupleFamily {
		return s, true, nil
	}
	if f := b.definedCast(from, to); f != nil && f.Context <= context {
		result, err = b.userCast(f, s, to, context, at)
		return result, err == nil, err
	}
	if slices.Contains(b.supertypes(from), to.OID) {
		return b.castToSupertype(s, to, context, at), true, nil
	}
	if err := b.refuseFieldCasts(s, to, context, at); err != nil {
		return nil, false, err
	}
	cast, found := types.FindCast(from, to, context)
	if !found && !b.mayCastThroughText(context) && b.stored == nil && b.refreshed() {
		return b.castTo(s, to, context, at)
	}
	if !found {
		return nil, false, nil
	}
	return b.fold(&plan.Cast{
		Input: s, Cast: cast, Implicit: context != types.ExplicitCast, Position: b.at(at),
	}), true, nil
}

// castCollatedUnknown is castTo for an untyped literal or parameter with a COLLATE clause, which is applied after the
// cast. An implicit cast keeps that collation.
func (b *binder) castCollatedUnknown(
	s plan.Scalar, to *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, bool, error) {
	if to.IsPolymorphic() || to.OID == types.AnyOID || (to.OID == types.UnknownOID && context != types.ExplicitCast) {
		to = types.Text
	}
	typed, ok, err := b.castTo(withUnknownType(s, types.Unknown), to.WithCollation(nil, false), context, at)
	if !ok || err != nil || !to.IsCollatable() {
		return typed, ok, err
	}
	collated := b.withCollation(typed, typed.Type().CollatedAs(s.Type()))
	if context == types.ImplicitCast {
		return collated, true, nil
	}
	return b.castTo(collated, to, context, at)
}

// withUnknownType returns a copy of an untyped literal or parameter with t, which is a form of the type unknown. It
// returns nil for any other expression.
func withUnknownType(s plan.Scalar, t *types.T) plan.Scalar {
	switch x := s.(type) {
	case *plan.Constant:
		k := *x
		k.T = t
		return &k
	case *plan.Parameter:
		p := *x
		p.T = t
		return &p
	}
	return nil
}

// typeFields gives the untyped fields of a row the types that they are about to be cast to, and checks that the other
// fields can be cast.
func (b *binder) typeFields(
	row *plan.RowOf, to *types.T, context types.CastContext, at parser.Position,
) (_ plan.Scalar, err error) {
	cannotCast := func() *pgerror.Error {
		return b.fail(at, pgerror.CannotCoerce, "cannot cast type record to %s", to.SQLName)
	}
	if len(row.Fields) < len(to.Fields) {
		return nil, cannotCast().WithDetail("Input has too few columns.")
	} else if len(row.Fields) > len(to.Fields) {
		return nil, cannotCast().WithDetail("Input has too many columns.")
	}
	typed := *row
	typed.Fields = slices.Clone(row.Fields)
	for i, f := range row.Fields {
		want := to.Fields[i].Type
		defined := b.definedCast(f.Type(), want)
		_, nested := plan.RowConstructor(f)
		usesDefinedCast := defined != nil && defined.Context <= context
		if isUnknown(f) || (nested && want.IsNamedRow()) || usesDefinedCast {
			if typed.Fields[i], err = b.mustCoerce(f, want, context, at); err != nil {
				return nil, err
			}
		} else if _, ok := types.FindCast(f.Type(), want, context); !ok {
			return nil, cannotCast().
				WithDetail("Cannot cast type %s to %s in column %d.", f.Type().SQLName, want.SQLName, i+1)
		}
	}
	return &typed, nil
}

// coerceArray converts the elements of ARRAY[…], so that their literals get a type.
func (b *binder) coerceArray(
	x *plan.ArrayOf, to *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, bool, error) {
	if len(x.Elements) == 0 {
		return &plan.ArrayOf{T: to}, true, nil
	}
	elem := to.Elem
	if x.Nested {
		elem = to
	}
	elements := make([]plan.Scalar, len(x.Elements))
	for i, e := range x.Elements {
		c, ok, err := b.coerce(e, elem, context, at)
		if !ok || err != nil {
			return nil, false, err
		}
		elements[i] = c
	}
	return &plan.ArrayOf{Elements: elements, T: to, Nested: x.Nested}, true, nil
}

// sameType reports whether a value of type from can be used as type to without a conversion.
func sameType(from, to *types.T) bool {
	return from == to ||
		(from.OID == to.OID && (to.Typmod == -1 || from.Typmod == to.Typmod) && from.CollatesLike(to))
}

// literal gives an untyped literal a type. It runs the type's input function now, so that invalid input is an error
// with a position.
func (b *binder) literal(
	k *plan.Constant, to *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, error) {
	if k.Value.Null {
		return &plan.Constant{Value: types.DNull, T: to}, nil
	}
	if k.Position > 0 {
		at = k.Position
	}
	varies := b.noteLiteral(to, k.Value.S)
	if to.OID == types.RegclassOID {
		if err := b.requireSchema(types.SchemaOfName(k.Value.S), at); err != nil {
			return nil, err
		}
	}
	o := plan.NewAutoParameter(to, context)
	if o.Read == nil {
		return nil, b.fail(at, pgerror.CannotCoerce, "cannot cast type unknown to %s", to.WithTypmod(-1).String())
	}
	d, err := b.readLiteral(o.Read, k.Value, varies)
	if err != nil {
		if b.isNewLabel(to, k.Value.S) {
			err = pgerror.Newf(pgerror.UnsafeNewEnumValue, "unsafe use of new value %q of enum type %s",
				k.Value.S, to.SQLName).
				WithHint("New enum values must be committed before they can be used.")
		}
		return nil, b.positioned(err, at)
	}
	if o.Fit != nil {
		if d, err = o.Fit.Eval(b.types, d); err != nil {
			return nil, err
		}
	}
	// Charge only the growth from parsing, because the memory for the literal's text was charged with the statement.
	b.Charge(max(d.Size()-int64(len(k.Value.S)), 0))
	if context != types.ExplicitCast {
		to = to.WithTypmod(-1) // Only an explicit cast, such as '1'::numeric(5, 2), gives the constant a type modifier.
	}
	return &plan.Constant{Value: d, T: to, Position: k.Position}, nil
}

// readLiteral runs the input function of a type. If the result varies with the settings or the time, it is recorded for
// plan.Plan.Literals, or taken from Context.Literals.
func (b *binder) readLiteral(read *types.BoundCast, text types.Datum, varies bool) (d types.Datum, err error) {
	if b.stored != nil && cmp.Or(read.To.Elem, read.To).OID == types.XMLOID {
		// The reader's xmloption does not apply. All other types are stored in a format that no setting affects.
		return read.Eval(&types.Context{Ctx: b.ctx, Budget: b.types.Budget}, text)
	}
	if !varies || b.body != nil { // The body of an inlined function is not a part of the statement.
		return read.Eval(b.types, text)
	}
	key := plan.Literal{Text: text.S, Type: read.To.OID, Typmod: read.To.Typmod}
	d, known := b.c.Literals[key]
	if !known {
		if d, err = read.Eval(b.types, text); err != nil {
			return d, err
		}
	}
	if b.literals == nil {
		b.literals = map[plan.Literal]types.Datum{}
	}
	b.literals[key] = d
	return d, nil
}

// isNewLabel reports whether the current transaction has added label to the enum t. Such a label cannot be used until
// all nodes know of it.
func (b *binder) isNewLabel(t *types.T, label string) bool {
	if t.OID < types.OID(catalog.FirstUserID) {
		return false
	}
	r, err := b.c.Resolver.RelationByID(b.ctx, catalog.ID(t.OID))
	enum, ok := r.(*catalog.Type)
	return err == nil && ok && slices.ContainsFunc(enum.Labels, func(l types.EnumLabel) bool { return l.Name == label })
}

// noteLiteral records the settings on which the value of a literal depends, and whether it depends on the current time.
// It reports whether the literal is or contains a date, a time or an interval.
func (b *binder) noteLiteral(t *types.T, text string) (varies bool) {
	if part := cmp.Or(t.Elem, t.Subtype); part != nil {
		return b.noteLiteral(part, text)
	}
	if t.Base != nil && t.Base.InputSetting != "" {
		b.dependOnSetting(t.Base.InputSetting)
	}
	for _, f := range t.Fields {
		varies = b.noteLiteral(f.Type, text) || varies
	}
	switch t.OID {
	case types.DateOID, types.TimestampOID, types.TimestampTZOID, types.TimeOID, types.TimeTZOID:
		b.dependOnSetting("DateStyle")
		b.dependOnSetting("TimeZone")
		// The quotes and backslashes of an array, a range or a row can stand in the middle of a word.
		lower := strings.ToLower(withoutQuoting.Replace(text))
		for _, word := range []string{"now", "today", "tomorrow", "yesterday"} {
			if strings.Contains(lower, word) {
				b.uncacheable = true
			}
		}
		if t.OID == types.TimeTZOID {
			b.uncacheable = true // The offset of its time zone depends on the current date.
		}
		return true
	case types.XMLOID:
		b.dependOnSetting("xmloption")
	case types.IntervalOID:
		b.dependOnSetting("IntervalStyle")
		return true
	case types.RegclassOID, types.RegprocOID, types.RegprocedureOID, types.RegtypeOID, types.RegroleOID,
		types.RegnamespaceOID:
		b.dependOnSetting("search_path")
	}
	return varies
}

var withoutQuoting = strings.NewReplacer(`"`, "", `\`, "")

// parameterAs infers the type of a parameter from its context. All uses of a parameter must infer the same type.
func (b *binder) parameterAs(p *plan.Parameter, to *types.T, at parser.Position) (plan.Scalar, error) {
	base := to.WithTypmod(-1).WithCollation(nil, false).OrCollation(b.Collation)
	known := b.parameters[p.Index-1]
	if known == nil {
		b.parameters[p.Index-1] = base
	} else if known.OID != base.OID {
		return nil, b.fail(at, ambiguousParameter, "inconsistent types deduced for parameter $%d", p.Index).
			WithDetail("%s versus %s", known.String(), base.String())
	}
	return &plan.Parameter{Index: p.Index, T: base}, nil
}

// mustCoerce is like coerce, but returns PostgreSQL's "cannot cast" error if there is no cast.
func (b *binder) mustCoerce(
	s plan.Scalar, to *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, error) {
	r, ok, err := b.coerce(s, to, context, at)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(at, pgerror.CannotCoerce, "cannot cast type %s to %s", s.Type().WithTypmod(-1).String(),
			to.WithTypmod(-1).String())
	}
	return r, nil
}

// coerceList converts expressions to their common type.
func (b *binder) coerceList(list []plan.Scalar, to *types.T, at []parser.Position) ([]plan.Scalar, error) {
	out := make([]plan.Scalar, len(list))
	for i, s := range list {
		r, err := b.mustCoerce(s, to, types.ImplicitCast, at[i])
		if err != nil {
			return nil, err
		}
		out[i] = r
	}
	return out, nil
}

// unify finds the common type of expressions and converts them to it.
func (b *binder) unify(what string, list []plan.Scalar, at []parser.Position) ([]plan.Scalar, *types.T, error) {
	ts := typesOfScalars(list)
	t, err := b.resolution(ts...).UnifyTypes(what, ts)
	if err != nil {
		return nil, nil, b.positioned(err, b.mismatch(ts, at))
	}
	out, err := b.coerceList(list, t, at)
	return out, t, err
}

// mismatch returns the position for the error about expressions that have no common type. That is the position of the
// first expression whose type category, such as numeric or string, differs from that of the first typed expression.
func (b *binder) mismatch(ts []*types.T, at []parser.Position) parser.Position {
	var first *types.T
	for i, t := range ts {
		if t.OID == types.UnknownOID {
			continue
		}
		if first == nil {
			first = t
		} else if t.Category != first.Category {
			return at[i]
		}
	}
	return parser.NoPosition
}

// textIfUnknown gives an expression the type text if its context has not determined a type.
func (b *binder) textIfUnknown(s plan.Scalar, at parser.Position) (plan.Scalar, error) {
	if !isUnknown(s) {
		return s, nil
	}
	return b.mustCoerce(s, types.Text, types.ImplicitCast, at)
}

// boolean binds a condition. what names its clause in errors.
func (b *binder) boolean(s *scope, e parser.Expression, what string) (plan.Scalar, error) {
	sets := len(s.sets)
	x, err := b.scalar(s, e)
	if err != nil {
		return nil, err
	}
	if len(s.sets) > sets && b.stored == nil { // Version 0.1.0 may have stored such a condition.
		return nil, b.fail(leftmost(e), pgerror.DatatypeMismatch, "argument of %s must not return a set", what)
	}
	markNested(e, x)
	return b.asBoolean(x, what, leftmost(e))
}

func (b *binder) asBoolean(x plan.Scalar, what string, at parser.Position) (plan.Scalar, error) {
	r, ok, err := b.coerce(x, types.Boolean, types.ImplicitCast, at)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(at, pgerror.DatatypeMismatch, "argument of %s must be type boolean, not type %s", what,
			x.Type().WithTypmod(-1).String())
	}
	return r, nil
}

// operator binds a built-in binary operator, or a prefix operator if left is nil. positions, if given, are those of the
// operands.
func (b *binder) operator(
	name string, left, right plan.Scalar, at parser.Position, positions ...parser.Position,
) (*plan.Call, error) {
	return b.operatorIn(parser.BuiltInOperators, name, left, right, at, positions...)
}

// operatorIn is like operator for one that the statement names, which may be user-defined. schema is as in
// parser.Binary.
func (b *binder) operatorIn(
	schema, name string, left, right plan.Scalar, at parser.Position, positions ...parser.Position,
) (*plan.Call, error) {
	var lt *types.T
	if left != nil {
		lt = left.Type()
	}
	bound, err := b.resolveOperator(schema, name, lt, right.Type())
	if code := pgerror.Code(err); code == pgerror.FeatureNotSupported || code == pgerror.InsufficientPrivilege {
		return nil, err // PostgreSQL checks collations and privileges at execution, where it has no position.
	} else if err != nil {
		return nil, b.positioned(err, at)
	}
	arguments := []plan.Scalar{right}
	if left != nil {
		arguments = []plan.Scalar{left, right}
	}
	if texts, err := b.withDefinedTextCasts(bound, arguments); err != nil {
		return nil, err
	} else if texts != nil {
		return b.operatorIn(schema, name, texts[0], texts[1], at, positions...)
	}
	for i := range arguments {
		p := at
		if i < len(positions) {
			p = positions[i]
		}
		if bound.Routine != nil {
			arguments[i], err = b.asParameter(arguments[i], bound.Args[i], p)
		} else {
			arguments[i], err = b.mustCoerce(arguments[i], bound.Args[i], types.ImplicitCast, p)
		}
		if err != nil {
			return nil, err
		}
	}
	return &plan.Call{Function: bound, Arguments: arguments, Position: b.at(at), Operator: name}, nil
}

// typeName resolves a type's name.
func (b *binder) typeName(t *parser.TypeName) (*types.T, error) {
	if t.Percent {
		return nil, b.unsupported(t.Position, "%TYPE")
	}
	if r := b.reference(t.Names[0]); r != nil {
		return b.referencedType(r)
	}
	modifiers, err := t.ModifierWords()
	if err != nil {
		return nil, b.positioned(err, t.Position)
	}
	if len(t.Names) == 2 && b.text != "" { // The names in stored SQL were checked when it was stored.
		if err := b.requireSchema(t.Names[0], t.Position); err != nil {
			return nil, err
		}
	}
	names := t.Names
	if _, isBuiltIn := types.ByName(names[0]); isBuiltIn && len(names) == 1 && b.stored != nil {
		names = []string{catalog.PgCatalogSchemaName, names[0]} // The search path does not apply to stored SQL.
	}
	if len(names) == 2 && names[0] == catalog.InformationSchemaName && len(modifiers) == 0 {
		// The views of information_schema have the base types of its domains, so a cast to a domain yields that too.
		switch names[1] {
		case "sql_identifier":
			names = []string{catalog.PgCatalogSchemaName, "name"}
		case "character_data":
			names = []string{catalog.PgCatalogSchemaName, "varchar"}
		case "time_stamp":
			names, modifiers = []string{catalog.PgCatalogSchemaName, "timestamptz"}, []string{"2"}
		case "cardinal_number":
			names = []string{catalog.PgCatalogSchemaName, "int4"}
		case "yes_or_no":
			names, modifiers = []string{catalog.PgCatalogSchemaName, "varchar"}, []string{"3"}
		}
	}
	r, err := catalog.TypeNamed(b.ctx, b.c.Resolver, names, modifiers, t.ArrayDepth)
	if err != nil {
		return nil, b.positioned(err, t.Position)
	}
	return r, nil
}

// ambiguousParameter is SQLSTATE 42P08.
const ambiguousParameter = "42P08"

// castResult returns the type t with the collation that a cast of x gives it.
func (b *binder) castResult(x plan.Scalar, t *types.T) *types.T {
	if x.Type().OID == t.OID {
		return t.CollatedAs(x.Type())
	}
	return b.builtInResolution().CastResult(x.Type(), t.WithCollation(nil, false))
}
