package bind

import (
	"regexp"
	"slices"
	"strconv"
	"sync"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// function prints the call of a function or operator in the form in which it was written.
func (d *deparser) function(x *plan.Call) {
	if word, ok := keywordOf(x); ok {
		d.text(word)
		return
	}
	switch {
	case x.Function.Routine != nil && !isOperatorCall(x):
		d.routineCall(x)
	case x.WrittenAsSubscript && d.writtenSubscript(x):
	case isOperatorCall(x):
		d.operator(x)
	case x.Syntax != nil && x.Syntax.SQLSyntax && d.sqlSyntax(x):
	case x.Syntax == nil && x.Function.Name == "extract" && d.form(sqlSyntaxForms["extract/2"], x):
	case d.jsonSyntax(x.Function, x.Arguments, nil):
	case d.session != nil && d.xmlSyntax(x):
	default:
		d.text(d.functionName(x.Function) + "(")
		d.arguments(x)
		d.text(")")
	}
}

// routineCall prints the call of a user-defined function. If the call's syntax is known, the arguments keep their
// written order and names, and defaults are omitted.
func (d *deparser) routineCall(x *plan.Call) {
	f := x.Function
	d.text(d.functionName(f))
	d.text("(")
	for position := range x.Arguments {
		i := position
		if x.Syntax != nil {
			i = slices.Index(f.Order, position)
			if i < 0 {
				break
			}
		}
		if position > 0 {
			d.text(", ")
		}
		if f.Variadic && i == len(x.Arguments)-1 {
			d.text("VARIADIC ")
		}
		if w := x.Syntax; w != nil && position < len(w.ArgumentNames) && w.ArgumentNames[position] != "" {
			d.text(types.QuoteIdentifier(w.ArgumentNames[position]) + " => ")
		}
		d.expression(d.argument(x.Arguments[i], f, i), true)
	}
	d.text(")")
}

func (d *deparser) operator(x *plan.Call) {
	last := len(x.Arguments) - 1
	d.open()
	if last > 0 {
		left := d.argument(x.Arguments[0], x.Function, 0)
		if isWrittenRow(left) && isWrittenRow(x.Arguments[1]) {
			// Without a cast, the operands would be read back as row constructors, which are compared field by field.
			left = &plan.Cast{Input: left, Cast: &types.BoundCast{From: left.Type(), To: types.Record}}
		}
		d.operand(left, x, true, true)
		d.text(" ")
	}
	d.text(d.operatorName(x.Operator, x.Function) + " ")
	if quantifier := x.Function.Quantifier; quantifier != "" {
		d.text(quantifier + " (")
		defer d.text(")")
	}
	d.operand(d.argument(x.Arguments[last], x.Function, last), x, true, false)
	d.close()
}

// isWrittenRow reports whether s is printed as ROW(…).
func isWrittenRow(s plan.Scalar) bool {
	_, ok := plan.RowConstructor(s)
	return ok
}

// arguments prints the arguments of a call. If the call's syntax is known, they keep their written order and names, and
// defaults are omitted.
func (d *deparser) arguments(x *plan.Call) {
	x = d.withVariadicArray(x)
	count, order := len(x.Arguments), x.Function.Order
	if x.Syntax == nil || x.Function.Variadic {
		order = nil
	} else if order != nil {
		count = len(x.Syntax.Arguments)
	}
	for position := range count {
		i := position
		if order != nil {
			i = slices.Index(order, position)
		}
		if position > 0 {
			d.text(", ")
		}
		if x.Function.VariadicArray && position == count-1 {
			d.text("VARIADIC ")
		}
		if w := x.Syntax; w != nil && position < len(w.ArgumentNames) && w.ArgumentNames[position] != "" {
			d.text(types.QuoteIdentifier(w.ArgumentNames[position]) + " => ")
		}
		d.expression(d.argument(x.Arguments[i], x.Function, i), true)
	}
}

// withVariadicArray rewrites a call such as f(1, 2), whose variadic parameter has an array type, to f(VARIADIC ARRAY[1,
// 2]), because PostgreSQL prints it that way.
func (d *deparser) withVariadicArray(x *plan.Call) *plan.Call {
	f, last := *x.Function, len(x.Function.Overload.Args)-1
	if d.session == nil || !f.Variadic || f.VariadicArray || x.Syntax == nil || last >= len(x.Arguments) ||
		f.Overload.Args[last].Elem == nil {
		return x
	}
	f.VariadicArray = true
	array := &plan.ArrayOf{Elements: x.Arguments[last:], T: f.Overload.Args[last]}
	return &plan.Call{Function: &f, Arguments: append(slices.Clone(x.Arguments[:last]), array)}
}

// argument returns argument i of a function or operator as PostgreSQL prints it. A whole row gets its ".*", and a value
// of a domain gets a cast to the base type unless the parameter accepts any type.
func (d *deparser) argument(a plan.Scalar, f *types.Bound, i int) plan.Scalar {
	switch x := a.(type) {
	case *plan.RowOf:
		if x.WholeRowOf != nil && !f.IsOperator() {
			return &plan.RowOf{Fields: x.Fields, T: x.T, WholeRowOf: x.WholeRowOf, Star: true}
		}
		return a
	case *plan.Variable:
		if d.trace.isCall(x.ID) {
			return a
		}
	case *plan.Field, *plan.Subscript, *plan.DomainValue, *plan.Parameter:
	default:
		return a
	}
	declared := f.Overload.Args
	if i < len(declared) && declared[i].Domain != 0 {
		return a // The parameter of a user-defined function has the domain itself.
	}
	if d.session == nil || a.Type().Domain == 0 || i >= len(declared) || declared[i].IsPseudo() {
		return a
	}
	return &plan.Cast{Input: a, Cast: &types.BoundCast{To: a.Type().AsDomain(nil).WithTypmod(-1)}}
}

func (d *deparser) functionName(f *types.Bound) string {
	switch {
	case f.Routine != nil && d.store != nil:
		return nameReference(catalog.PgProc, f.OID) + ".routine"
	case f.Routine != nil:
		return d.userObjectName(f.OID, types.QuoteIdentifier(f.RoutineName))
	case f.OID.IsOfExtension() && d.store != nil:
		return nameReference(catalog.PgProc, f.OID) + "." + types.QuoteIdentifier(f.Name)
	case f.OID.IsOfExtension():
		return d.userObjectName(f.OID, types.QuoteIdentifier(f.Name))
	case slices.Contains(types.CairnFunctions(f.Name), f.Overload):
		return types.CairnSchema + "." + types.QuoteIdentifier(f.Name)
	case d.session != nil && isFunctionHidden(d.session, f):
		return catalog.PgCatalogSchemaName + "." + types.QuoteIdentifier(f.Name)
	}
	return types.QuoteIdentifier(f.Name)
}

// isFunctionHidden reports whether the name of a built-in function may mean a user's function for the same arguments.
func isFunctionHidden(c *Context, f *types.Bound) bool {
	defined, _ := c.Resolver.Functions(c.Ctx, catalog.Name{Object: f.Name})
	return hides(c, defined, (*catalog.Function).Overload, f)
}

// hides reports whether one of the visible functions or operators with the name of the built-in one f takes its place.
func hides[D catalog.Definition](
	c *Context, defined []D, describe func(D) (*types.Overload, error), f *types.Bound,
) bool {
	if len(defined) == 0 {
		return false
	}
	overloads, _ := inPathOrder(&binder{c: c, ctx: c.Ctx}, defined, true, describe)
	same := func(a, b *types.T) bool { return a.DeclaredOID() == b.DeclaredOID() }
	return slices.ContainsFunc(overloads, func(o *types.Overload) bool {
		if slices.EqualFunc(o.Args, f.Overload.Args, same) {
			return o.PathPosition < 0
		}
		return slices.EqualFunc(o.Args, f.Args, same)
	})
}

// userObjectName returns the name of a function, operator or collation that a user or an extension has defined: the
// name under the search path in a session, and otherwise plain.
func (d *deparser) userObjectName(oid types.OID, plain string) string {
	if d.session != nil {
		return catalog.ShownNameOf(d.session.Ctx, d.session.Resolver, oid)
	}
	return plain
}

func (d *deparser) collationName(c *types.Collation) string {
	switch {
	case !c.IsUserDefined():
		return types.QuoteIdentifier(c.String())
	case d.store != nil:
		return nameReference(catalog.PgCollation, c.OID)
	}
	return d.userObjectName(c.OID, types.QuoteIdentifier(c.Name))
}

func (d *deparser) operatorName(name string, f *types.Bound) string {
	if f.Routine != nil {
		name = f.RoutineName
	}
	switch {
	case d.store != nil && !isBuiltInOperator(f):
		return "OPERATOR(" + nameReference(catalog.PgOperator, f.OID) + "." + name + ")"
	case d.session != nil && isHidden(d.session, f):
		return "OPERATOR(" + catalog.PgCatalogSchemaName + "." + name + ")"
	case f.Routine != nil, f.OID.IsOfExtension() && name == f.Name:
		return d.userObjectName(f.OID, name)
	}
	if f.OID.IsOfExtension() && d.session != nil { // The name differs from that of f, but has the same schema.
		if qualifier := catalog.ExtensionQualifier(d.session.Ctx, d.session.Resolver, f.OID); qualifier != "" {
			return "OPERATOR(" + qualifier + name + ")"
		}
	}
	return name
}

// rowComparison prints (a, b) < (c, d), given a < c and b < d.
func (d *deparser) rowComparison(fields []plan.Scalar) {
	var left, right []plan.Scalar
	for _, f := range fields {
		left, right = append(left, f.(*plan.Call).Arguments[0]), append(right, f.(*plan.Call).Arguments[1])
	}
	d.text("(ROW(")
	d.list(left, true)
	d.text(") " + d.operatorName(fields[0].(*plan.Call).Operator, d.commonOperator(fields)) + " ROW(")
	d.list(right, true)
	d.text("))")
}

// writtenSubscript prints a call of #> for jsonb, or of -> for hstore, as the subscripts that it was written as. It
// reports whether that was possible.
func (d *deparser) writtenSubscript(x *plan.Call) bool {
	if x.Arguments[0].Type().HasKeySubscripts() {
		d.subscript(&plan.Subscript{Array: x.Arguments[0], Indexes: []plan.SubscriptIndex{{High: x.Arguments[1]}}})
		return true
	}
	path, ok := x.Arguments[1].(*plan.ArrayOf)
	if !ok {
		return false
	}
	s := &plan.Subscript{Array: x.Arguments[0]}
	for _, step := range path.Elements {
		if c, ok := step.(*plan.Cast); ok && c.Input.Type().OID == types.Int4OID {
			step = c.Input
		}
		s.Indexes = append(s.Indexes, plan.SubscriptIndex{High: step})
	}
	d.subscript(s)
	return true
}

// sqlSyntaxForms holds templates for the functions that have special SQL syntax, keyed by "name/number of arguments".
// In a template, $n prints argument n, %n prints it as the operand of an operator (in parentheses if necessary), and #n
// prints a string constant as a bare keyword, such as year in EXTRACT(year FROM x).
var sqlSyntaxForms = map[string]string{
	"system_user/0":      "SYSTEM_USER",
	"timezone/1":         "(%1 AT LOCAL)",
	"timezone/2":         "(%2 AT TIME ZONE %1)",
	"overlaps/4":         "(($1, $2) OVERLAPS ($3, $4))",
	"extract/2":          "EXTRACT(#1 FROM $2)",
	"is_normalized/1":    "(%1 IS NORMALIZED)",
	"is_normalized/2":    "(%1 IS #2 NORMALIZED)",
	"normalize/1":        "NORMALIZE($1)",
	"normalize/2":        "NORMALIZE($1, #2)",
	"pg_collation_for/1": "COLLATION FOR ($1)",
	"overlay/3":          "OVERLAY($1 PLACING $2 FROM $3)",
	"overlay/4":          "OVERLAY($1 PLACING $2 FROM $3 FOR $4)",
	"position/2":         "POSITION(($2) IN ($1))",
	"substring/2":        "SUBSTRING($1 FROM $2)",
	"substring/3":        "SUBSTRING($1 FROM $2 FOR $3)",
	"btrim/1":            "TRIM(BOTH FROM $1)",
	"btrim/2":            "TRIM(BOTH $2 FROM $1)",
	"ltrim/1":            "TRIM(LEADING FROM $1)",
	"ltrim/2":            "TRIM(LEADING $2 FROM $1)",
	"rtrim/1":            "TRIM(TRAILING FROM $1)",
	"rtrim/2":            "TRIM(TRAILING $2 FROM $1)",
	"xmlexists/2":        "XMLEXISTS(($1) PASSING ($2))",
}

// sqlSyntax prints a call that was written in one of SQL's special forms, and reports whether that was possible.
func (d *deparser) sqlSyntax(x *plan.Call) bool {
	key := x.Function.Name + "/" + strconv.Itoa(len(x.Syntax.Arguments))
	form := sqlSyntaxForms[key]
	switch {
	case key == "substring/3" && x.Function.Args[1].OID == types.TextOID:
		form = "SUBSTRING($1 SIMILAR $2 ESCAPE $3)"
	case key == "substring/2" && x.Function.Args[1].OID == types.TextOID, form == "":
		return false
	}
	return d.form(form, x)
}

var (
	placeholderPattern = regexp.MustCompile(`[$%#][1-4]`)
	keywordPattern     = regexp.MustCompile(`^[A-Za-z_]+$`)
	xmlEscapePattern   = regexp.MustCompile(`_x[0-9A-F]{4}_`)
)

// form prints a call according to an entry of sqlSyntaxForms. If an argument that must be a keyword is not one, it
// prints nothing and returns false.
func (d *deparser) form(form string, x *plan.Call) bool {
	start, done := len(d.b), 0
	for _, at := range placeholderPattern.FindAllStringIndex(form, -1) {
		d.text(form[done:at[0]])
		done = at[1]
		switch argument := x.Arguments[form[at[0]+1]-'1']; form[at[0]] {
		case '$':
			d.expression(argument, false)
		case '%':
			d.operand(argument, nil, false, false)
		default:
			k, ok := argument.(*plan.Constant)
			if !ok || !keywordPattern.MatchString(k.Value.S) {
				d.b = d.b[:start]
				return false
			}
			d.text(k.Value.S)
		}
	}
	d.text(form[done:])
	return true
}

// xmlSyntax prints a call such as xmlelement(…) in the special syntax that the parser translated it from, such as
// XMLELEMENT(NAME …). It returns false if x is not such a call. It is used only for display: SQL that is stored in the
// catalog keeps the plain calls, because they preserve the escaped XML names exactly.
func (d *deparser) xmlSyntax(x *plan.Call) bool {
	a, start := x.Arguments, len(d.b)
	ok := true
	constant := func(s plan.Scalar) types.Datum {
		k, isConstant := s.(*plan.Constant)
		if ok = ok && isConstant; !ok {
			return types.DNull
		}
		return k.Value
	}
	name := func(s plan.Scalar) string { return types.QuoteIdentifier(unescapeXMLName(constant(s).S)) }
	named := func(pairs []plan.Scalar) {
		for i := 0; i+1 < len(pairs); i += 2 {
			if i > 0 {
				d.text(", ")
			}
			d.expression(pairs[i+1], true)
			d.text(" AS " + name(pairs[i]))
		}
	}
	following := func(list []plan.Scalar) {
		for _, s := range list {
			d.text(", ")
			d.expression(s, true)
		}
	}
	kind := func(s plan.Scalar) string {
		if constant(s).Bool() {
			return "DOCUMENT "
		}
		return "CONTENT "
	}
	switch x.Function.Name {
	case "xml_is_document":
		d.operand(a[0], x, false, true)
		d.text(" IS DOCUMENT")
		return true
	case "xmlconcat":
		d.text("XMLCONCAT(")
		d.list(a, true)
	case "xmlelement":
		content := 2 + 2*int(constant(a[0]).I)
		if content < 2 || content > len(a) {
			return false
		}
		d.text("XMLELEMENT(NAME " + name(a[1]))
		if content > 2 {
			d.text(", XMLATTRIBUTES(")
			named(a[2:content])
			d.text(")")
		}
		following(a[content:])
	case "xmlforest":
		d.text("XMLFOREST(")
		named(a)
	case "xmlpi":
		d.text("XMLPI(NAME " + name(a[0]))
		following(a[1:])
	case "xmlparse":
		d.text("XMLPARSE(" + kind(a[1]))
		d.expression(a[0], true)
		d.text(" STRIP WHITESPACE")
	case "xmlserialize":
		d.text("XMLSERIALIZE(" + kind(a[1]))
		d.expression(a[0], true)
		d.text(" AS text")
		if len(a) > 2 {
			d.text(" INDENT")
		} else if d.printsVersion(16) {
			d.text(" NO INDENT")
		}
	case "xmlroot":
		d.text("XMLROOT(")
		d.expression(a[0], true)
		d.text(", VERSION ")
		if k, isConstant := a[1].(*plan.Constant); isConstant && k.Value.Null {
			d.text("NO VALUE")
		} else {
			d.expression(a[1], false)
		}
		d.text(map[int64]string{0: ", STANDALONE YES", 1: ", STANDALONE NO",
			2: ", STANDALONE NO VALUE"}[constant(a[2]).I])
	default:
		return false
	}
	d.text(")")
	if !ok {
		d.b = d.b[:start]
	}
	return ok
}

// unescapeXMLName returns the SQL identifier that an XML name was made from.
func unescapeXMLName(name string) string {
	return xmlEscapePattern.ReplaceAllStringFunc(name, func(escape string) string {
		code, _ := strconv.ParseUint(escape[2:6], 16, 16) // The pattern has checked the digits.
		return string(rune(code))
	})
}

// functionCasts has the pairs of types between which PostgreSQL casts by calling a function.
var functionCasts = sync.OnceValue(func() map[[2]types.OID]bool {
	pairs := map[[2]types.OID]bool{}
	for _, c := range types.AllCasts() {
		pairs[[2]types.OID{c.From, c.To}] = c.Method == 'f'
	}
	return pairs
})

// isFunctionCall reports whether PostgreSQL represents an expression as the call of a function.
func isFunctionCall(s plan.Scalar) bool {
	switch x := s.(type) {
	case *plan.Call:
		_, isKeyword := keywordOf(x)
		return !isKeyword && !isOperatorCall(x)
	case *plan.Cast:
		if _, isKeyword := keywordOf(x.Input); (isKeyword && x.Implicit) || x.Collate {
			return false
		}
		return x.Cast.To.Typmod >= 0 || functionCasts()[[2]types.OID{x.Input.Type().OID, x.Cast.To.OID}]
	}
	return false
}

// DeparseIndexKey is like DeparseFor for an index key, with the parentheses that CREATE INDEX requires.
func DeparseIndexKey(session *Context, s plan.Scalar, names func(plan.ColumnID) string, pretty bool) string {
	collation := ""
	if c, ok := s.(*plan.Cast); ok && c.Collate {
		s, collation = c.Input, " COLLATE "+(&deparser{session: session}).collationName(c.Cast.To.Collation)
	}
	text := DeparseFor(session, s, names, pretty)
	if _, isColumn := s.(*plan.Variable); !isColumn && !IsBareCall(s) {
		text = "(" + text + ")"
	}
	return text + collation
}

// DeparseIndexColumn is like DeparseIndexKey, but omits the key's collation, as pg_get_indexdef does for one column.
func DeparseIndexColumn(session *Context, s plan.Scalar, names func(plan.ColumnID) string, pretty bool) string {
	if c, ok := s.(*plan.Cast); ok && c.Collate {
		s = c.Input
	}
	return DeparseIndexKey(session, s, names, pretty)
}

// IsBareCall reports whether CREATE INDEX accepts an expression without parentheses around it. It corresponds to
// looks_like_function in ruleutils.c.
func IsBareCall(s plan.Scalar) bool {
	switch x := s.(type) {
	case *plan.Call:
		return !isOperatorCall(x) && x.Function.Name != shapeSubscript
	case *plan.Coalesce, *plan.Extremum, *plan.NullIf:
		return true
	}
	return false
}
