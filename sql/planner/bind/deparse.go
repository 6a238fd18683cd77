package bind

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Deparse prints an expression as PostgreSQL's ruleutils.c does, for example "(amount > (0)::numeric)" or
// "'pending'::character varying". names returns the text to print for a column.
func Deparse(s plan.Scalar, names func(plan.ColumnID) string) string {
	d := &deparser{names: names}
	d.expression(s, false)
	return string(d.b)
}

// DeparsePretty is like Deparse but prints only the necessary parentheses, as psql shows expressions, for example
// "amount > 0::numeric".
func DeparsePretty(s plan.Scalar, names func(plan.ColumnID) string) string {
	d := &deparser{names: names, pretty: true, lines: true}
	d.expression(s, false)
	return string(d.b)
}

// DeparseFor is Deparse or DeparsePretty for display in a session. It formats constants according to the session's
// settings, and qualifies the names that are not on its search path.
func DeparseFor(session *Context, s plan.Scalar, names func(plan.ColumnID) string, pretty bool) string {
	d := &deparser{names: names, pretty: pretty, lines: true, session: session}
	d.expression(s, false)
	return string(d.b)
}

// DeparseFunc prints a bound expression for a session. It is DeparseFor, DeparseIndexKey or DeparseIndexColumn.
type DeparseFunc func(session *Context, s plan.Scalar, names func(plan.ColumnID) string, pretty bool) string

// DeparseStored prints a stored expression of a table, which is nil if the expression has no columns.
func DeparseStored(
	session *Context, deparse DeparseFunc, sql catalog.StoredSQL, table *catalog.Table, pretty bool,
) (string, error) {
	value, _, err := TableExpression(session, table, StoredNode(sql), nil, "expressions")
	if err != nil {
		return "", err
	}
	return deparse(session, value, func(id plan.ColumnID) string {
		if table.ID == 0 {
			return "VALUE" // The table stands for the value of a domain.
		}
		return types.QuoteIdentifier(table.Columns[id-1].Name)
	}, pretty), nil
}

// deparser prints expressions as SQL. It prints the same casts and parentheses as PostgreSQL's ruleutils.c.
type deparser struct {
	// rule is set while a part of a rule is printed.
	rule  *printedRule
	b     []byte
	names func(plan.ColumnID) string
	// session is the session that the text is shown to. If it is nil, constants of the reg* types are printed as OIDs.
	session *Context
	// pretty omits unnecessary parentheses. lines enables line breaks, and level is the current indentation.
	pretty, lines bool
	level         int
	// query prints a subquery expression. If it is nil, a placeholder such as "(SubPlan)" is printed.
	query func(*deparser, *plan.Subquery)
	// call prints the function call that computes a column, and reports whether there is one.
	call func(*deparser, plan.ColumnID) bool
	// trace is set while a whole query is being printed.
	trace   *trace
	printer *queryPrinter
	// store is set if the text is stored SQL.
	store *store
	// onlyCondition prints only the WHERE clause of a query. inSubquery is the nesting depth of subqueries.
	onlyCondition bool
	inSubquery    int
	// print, if set, prints a query in place of queryPrinter.query. keepUnknown is as in queryOptions.
	print       func(*queryPrinter)
	keepUnknown bool
	// merges is set if the query may contain the RETURNING list of a MERGE.
	merges bool
	// inherited is a WITH clause that is bound but not printed, and modifying prints the CTEs that stand for statements
	// that write. See deparse_routine.go.
	inherited *parser.With
	modifying map[*parser.CTE]func(*queryPrinter)
}

func (d *deparser) text(s string) { d.b = append(d.b, s...) }

// The indentation steps, as in ruleutils.c.
const (
	indentClause = 8
	indentJoin   = 4
	indentColumn = 4
)

// keyword prints word, on a new line if d.lines is set. The parameters before and after are added to the indentation
// level before and after the word is printed, and plus is extra indentation for this line only. It corresponds to
// appendContextKeyword in ruleutils.c.
func (d *deparser) keyword(word string, before, after, plus int) {
	if !d.lines {
		d.text(word)
		return
	}
	d.level += before
	d.b = bytes.TrimRight(d.b, " ")
	d.text("\n" + strings.Repeat(" ", max(d.level, 0)+plus) + word)
	d.level = max(d.level+after, 0)
}

// open and close print the parentheses that the pretty style omits.
func (d *deparser) open() {
	if !d.pretty {
		d.text("(")
	}
}

func (d *deparser) close() {
	if !d.pretty {
		d.text(")")
	}
}

// operand prints an operand of parent, in parentheses if the pretty style needs them.
func (d *deparser) operand(s plan.Scalar, parent plan.Scalar, implicit, left bool) {
	if d.pretty && !d.simple(s, parent, left) {
		d.text("(")
		d.expression(s, implicit)
		d.text(")")
		return
	}
	d.expression(s, implicit)
}

func (d *deparser) parenthesized(s plan.Scalar) {
	d.text("(")
	d.expression(s, false)
	d.text(")")
}

func isOperatorCall(s plan.Scalar) bool {
	c, ok := s.(*plan.Call)
	return ok && c.Operator != "" && c.Function.IsOperator()
}

// simple reports whether s needs no parentheses as an operand of parent. It corresponds to isSimpleNode in ruleutils.c.
func (d *deparser) simple(s, parent plan.Scalar, left bool) bool {
	switch x := s.(type) {
	case *plan.Call:
		if !isOperatorCall(x) {
			return true
		}
		if isOperatorCall(parent) {
			return simpleOperand(x.Operator, parent.(*plan.Call).Operator, left)
		}
		return delimitsOperands(parent)
	case *plan.InList, *plan.AnyAll:
		return false
	case *plan.Subquery, *plan.IsNull, *plan.IsTruth, *plan.Distinct:
		return delimitsOperands(parent)
	case *plan.And:
		switch parent.(type) {
		case *plan.And, *plan.Or:
			return true
		case *plan.Not:
			return false
		}
		return delimitsOperands(parent)
	case *plan.Not:
		switch parent.(type) {
		case *plan.And, *plan.Or:
			return true
		case *plan.Not:
			return false
		}
		return delimitsOperands(parent)
	case *plan.Or:
		switch parent.(type) {
		case *plan.Or:
			return true
		case *plan.And, *plan.Not:
			return false
		}
		return delimitsOperands(parent)
	case *plan.Cast:
		return !x.Collate
	}
	return true
}

// simpleOperand reports whether precedence and associativity make parentheses around the inner operator unnecessary, as
// in a + b * c and a + b + c.
func simpleOperand(inner, outer string, left bool) bool {
	low := func(o string) bool { return o == "+" || o == "-" }
	high := func(o string) bool { return o == "*" || o == "/" || o == "%" }
	switch {
	case high(inner) && low(outer):
		return true
	case low(inner) && low(outer), high(inner) && high(outer):
		return left
	}
	return false
}

// delimitsOperands reports whether the syntax of parent separates its operands, so that they need no parentheses.
func delimitsOperands(parent plan.Scalar) bool {
	switch x := parent.(type) {
	case *plan.Call:
		return !isOperatorCall(x)
	case *plan.And, *plan.Or, *plan.Not, *plan.Subscript, *plan.ArrayOf, *plan.RowOf, *plan.Coalesce, *plan.Extremum,
		*plan.NullIf, *plan.Case, *plan.Let:
		return true
	}
	return false
}

func (d *deparser) list(list []plan.Scalar, implicit bool) {
	for i, s := range list {
		if i > 0 {
			d.text(", ")
		}
		d.expression(s, implicit)
	}
}

func (d *deparser) joined(list []plan.Scalar, parent plan.Scalar, word string) {
	d.open()
	for i, s := range list {
		if i > 0 {
			d.text(word)
		}
		d.operand(s, parent, false, i == 0)
	}
	d.close()
}

// expression prints s. If implicit is set, it prints implicit casts too.
func (d *deparser) expression(s plan.Scalar, implicit bool) {
	if d.store != nil {
		d.store.implyUnwritten(s)
	}
	if name, ok := d.mergedColumnName(s); ok {
		d.text(name)
		return
	}
	switch x := s.(type) {
	case *plan.Constant:
		before, after := d.collateClause(x)
		d.text(before)
		d.constant(x, true)
		d.text(after)
	case *plan.Variable:
		d.variable(x)
	case *plan.Parameter:
		d.parameter(x)
	case *plan.Call:
		if x.Function.Name == shapeSubscript {
			d.subscript(&plan.Subscript{Array: x.Arguments[0], Indexes: []plan.SubscriptIndex{{High: x.Arguments[1]}}})
			break
		}
		d.function(x)
	case *plan.Cast:
		d.cast(x, implicit)
	case *plan.And:
		d.joined(x.Arguments, x, " AND ")
	case *plan.Or:
		if x.RowComparison != nil {
			d.rowComparison(x.RowComparison)
			break
		}
		d.joined(x.Arguments, x, " OR ")
	case *plan.Not:
		d.open()
		d.text("NOT ")
		d.operand(x.Argument, x, false, false)
		d.close()
	case *plan.IsNull:
		d.test(x.Argument, x, " IS "+not(x.Negated)+"NULL")
	case *plan.IsTruth:
		d.test(x.Argument, x, " IS "+not(x.Negated)+[...]string{"FALSE", "TRUE", "UNKNOWN"}[x.Value])
	case *plan.Distinct:
		d.distinct(x)
	case *plan.NullIf:
		d.text("NULLIF(")
		d.expression(x.Left, true)
		d.text(", ")
		d.comparand(x.Equal, func() { d.expression(x.Right, true) })
		d.text(")")
	case *plan.Case:
		d.caseOf(x)
	case *plan.Let:
		d.let(x)
	case *plan.Coalesce:
		d.text("COALESCE(")
		d.list(x.Arguments, true)
		d.text(")")
	case *plan.Extremum:
		d.text(map[bool]string{true: "LEAST(", false: "GREATEST("}[x.Least])
		d.list(x.Arguments, true)
		d.text(")")
	case *plan.InList:
		d.inList(x)
	case *plan.AnyAll:
		d.anyAll(x)
	case *plan.ArrayOf:
		d.array(x)
	case *plan.RowOf:
		d.rowOf(x)
	case *plan.Field:
		d.field(x)
	case *plan.Subscript:
		d.subscript(x)
	case *plan.DomainValue:
		d.domainValue(x)
	case *plan.Subquery:
		d.subquery(x)
	}
}

func (d *deparser) variable(x *plan.Variable) {
	if d.trace != nil && slices.Contains(d.trace.anyValues, x) {
		d.text("pg_catalog." + dialect().Rules().AnyValue + "(")
		defer d.text(")")
	}
	reference := ""
	if d.store != nil && d.printer != nil {
		reference = d.printer.useColumn(x.ID)
	}
	if reference != "" {
		d.text(reference)
	} else if name, ok := d.trace.nameOf(x); ok {
		d.text(d.printer.columnName(name))
	} else if d.call == nil || !d.call(d, x.ID) {
		d.text(d.names(x.ID))
	}
}

func (d *deparser) distinct(x *plan.Distinct) {
	if x.Negated {
		d.open()
		d.text("NOT ")
		defer d.close()
		if d.pretty {
			d.text("(")
			defer d.text(")")
		}
	}
	d.open()
	d.operand(d.argument(x.Left, x.Equal, 0), x, true, true)
	d.text(" IS DISTINCT FROM ")
	d.comparand(x.Equal, func() { d.operand(d.argument(x.Right, x.Equal, 1), x, true, false) })
	d.close()
}

func (d *deparser) anyAll(x *plan.AnyAll) {
	quantifier := " ANY ("
	if x.All {
		quantifier = " ALL ("
	}
	d.open()
	d.operand(d.argument(x.Left, x.Operator, 0), x, true, true)
	d.text(" " + d.operatorName(x.Written, x.Operator) + quantifier)
	d.operand(x.Array, x, true, false)
	if _, bare := x.Array.(*plan.Subquery); bare { // Without a cast, it would read back as ANY (subquery).
		d.text("::" + d.typeName(x.Array.Type()))
	}
	d.text(")")
	d.close()
}

func (d *deparser) rowOf(x *plan.RowOf) {
	if x.WholeRowOf != nil && d.trace != nil {
		d.wholeRow(x)
		return
	}
	if d.setCall(x) {
		return
	}
	d.text("ROW(")
	for i, field := range x.Fields {
		if i > 0 {
			d.text(", ")
		}
		d.listItem(field)
	}
	d.text(")")
}

func (d *deparser) field(x *plan.Field) {
	switch x.Row.(type) {
	case *plan.Field, *plan.Subscript:
		d.expression(x.Row, false)
	default:
		d.parenthesized(x.Row)
	}
	d.text("." + d.fieldName(x))
}

func (d *deparser) wholeRow(x *plan.RowOf) {
	name := types.QuoteIdentifier(d.printer.aliasOf(x.WholeRowOf.(*relation)))
	switch {
	case d.store != nil && x.Star:
		d.text(string(catalog.Reference{Form: catalog.StarReference}.SQL()) + "." + name)
	case d.store != nil:
		d.text(string(catalog.Reference{Form: catalog.RowReference}.SQL()) + "." + name)
	case x.Star || d.onlyCondition:
		d.text(name + ".*")
	default:
		d.text(name)
	}
}

// typeName returns the name of a type in a cast or a declaration.
func (d *deparser) typeName(t *types.T) string {
	switch {
	case d.store != nil:
		return d.store.typeName(t)
	case d.session != nil:
		return catalog.ShownTypeName(d.session.Ctx, d.session.Resolver, t)
	}
	return t.Declared()
}

// domainValue prints a cast to a domain, without the conversion to the domain's base type that it includes.
func (d *deparser) domainValue(x *plan.DomainValue) {
	input := x.Input
	if x.T.Domain != 0 && input.Type().Domain == x.T.Domain {
		switch in := input.(type) {
		case *plan.Cast:
			if !in.Collate && !(d.store != nil && typesRow(in)) {
				input = in.Input
			}
		case *plan.Constant:
			input = &plan.Constant{Value: in.Value, T: in.T.AsDomain(nil).WithTypmod(-1)}
		}
	}
	if x.T.Domain == 0 && input.Type().DeclaredOID() == x.T.DeclaredOID() {
		// The target type is not itself a domain, but an array or row type that contains domains, and the input already
		// has that type. A constant or a cast prints its own "::type", so a second cast would be redundant.
		switch in := input.(type) {
		case *plan.Constant:
			d.expression(in, false)
			return
		case *plan.Cast:
			d.expression(in, true)
			return
		}
	}
	if d.pretty {
		d.castInput(&plan.Cast{Input: input, Cast: &types.BoundCast{To: x.T}})
	} else {
		d.parenthesized(input)
	}
	d.text("::" + d.typeName(x.T))
}

func not(negated bool) string {
	if negated {
		return "NOT "
	}
	return ""
}

func (d *deparser) fieldName(x *plan.Field) string {
	t := x.Row.Type()
	if x.Index >= len(t.Fields) {
		return "f" + strconv.Itoa(x.Index+1)
	}
	if d.store != nil {
		if field := d.store.field(t, x.Index); field.ID != 0 {
			return string(catalog.Reference{Address: field}.SQL())
		}
	}
	return types.QuoteIdentifier(t.Fields[x.Index].Name)
}

// typesRow reports whether a cast gives a row constructor a composite type.
func typesRow(x *plan.Cast) bool {
	row, ok := x.Input.(*plan.RowOf)
	return ok && row.WholeRowOf == nil && x.Cast.To.IsNamedRow()
}

func (d *deparser) test(argument, parent plan.Scalar, words string) {
	d.open()
	d.operand(argument, parent, true, false)
	d.text(words)
	d.close()
}

// QuoteString returns s as a string constant, in the form that stored SQL has. Unlike quote_literal, it never returns
// an escape string (E'…'), which replication commands do not accept. It requires standard_conforming_strings.
func QuoteString(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// deparseContext formats constants so that they can be parsed under any session settings.
var deparseContext = &types.Context{}

// constant prints a literal. If typed is set, it adds a cast unless the literal's form implies its type.
func (d *deparser) constant(k *plan.Constant, typed bool) {
	if k.TableOIDOf != nil {
		d.tableOID(k.TableOIDOf.(*relation))
		return
	}
	if d.store != nil && !k.Value.Null && hasNames(k.T) {
		d.text(d.store.constant(k))
		return
	}
	name := d.typeName(k.T)
	if k.T.OID == types.UnknownOID && (!k.Value.Null || d.session == nil) {
		typed = false
	}
	if k.Value.Null {
		d.text("NULL")
		if typed {
			d.text("::" + name)
		}
		return
	}
	context := deparseContext
	if d.session != nil {
		context = d.session.Types
	}
	text := string(types.AppendText(nil, context, k.T, k.Value))
	if d.store != nil && (k.T.OID == types.PgNodeTreeOID || strings.Contains(text, "\x00")) {
		d.text(d.store.constant(k)) // The text could not be read back, or would be taken for a reference.
		return
	}
	label := true
	switch k.T.OID {
	case types.Int4OID:
		label = text[0] == '-'
		if label {
			text = QuoteString(text)
		}
	case types.NumericOID:
		float := text[0] >= '0' && text[0] <= '9' && strings.ContainsAny(text, "eE.")
		label = !float || k.T.Typmod >= 0
		if !float {
			text = QuoteString(text)
		}
	case types.BooleanOID:
		label = false
		text = map[bool]string{true: "true", false: "false"}[k.Value.Bool()]
	default:
		text = QuoteString(text)
	}
	d.text(text)
	if typed && label {
		d.text("::" + name)
	}
}

// collateClause returns the text around an untyped literal that has a COLLATE clause, and nothing for another constant.
func (d *deparser) collateClause(k *plan.Constant) (before, after string) {
	if !isUnknown(k) || !k.T.ExplicitCollation {
		return "", ""
	}
	return "(", " COLLATE " + d.collationName(k.T.Collation) + ")"
}

// tableOID prints the column tableoid of a FROM item.
func (d *deparser) tableOID(r *relation) {
	if d.store != nil {
		d.store.imply(catalog.ColumnAddress(r.table.ID, catalog.TableOIDColumn))
	}
	if d.printer != nil && !(d.onlyCondition && d.inSubquery == 0 && len(d.printer.inScope) == 1) {
		d.text(types.QuoteIdentifier(d.printer.aliasOf(r)) + ".")
	}
	d.text("tableoid")
}

// keywordOf returns the keyword, such as CURRENT_DATE, that a call was written as.
func keywordOf(s plan.Scalar) (string, bool) {
	c, ok := s.(*plan.Call)
	if !ok || c.Operator == "" || c.Function.IsOperator() || len(c.Arguments) > 0 {
		return "", false
	}
	return c.Operator, true
}

func (d *deparser) cast(x *plan.Cast, implicit bool) {
	if x.Collate {
		d.open()
		d.operand(x.Input, x, implicit, true)
		d.text(" COLLATE " + d.collationName(x.Cast.To.Collation))
		d.close()
		return
	}
	if word, ok := keywordOf(x.Input); ok && x.Implicit {
		d.text(word)
		return
	}
	if d.store != nil && typesRow(x) && !isSystemType(x.Cast.To.AsDomain(nil)) {
		d.expression(x.Input, false)
		d.text("::" + d.store.rowType(x.Cast.To.AsDomain(nil), x.Implicit))
		return
	}
	if d.store != nil {
		d.store.implyType(x.Cast.To)
	}
	if x.Implicit && (!implicit || x.Input.Type().OID == x.Cast.To.OID) {
		d.expression(x.Input, implicit)
		return
	}
	t := x.Cast.To
	if x.Implicit {
		t = t.WithTypmod(-1)
	}
	if k, ok := x.Input.(*plan.Constant); ok && k.T.OID == t.OID && k.T.Typmod == -1 {
		d.constant(k, false)
	} else if typesRow(x) {
		d.expression(d.withFieldCasts(x.Input.(*plan.RowOf), t), false)
	} else {
		d.open()
		d.castInput(x)
		d.close()
	}
	d.text("::" + d.typeName(t))
}

// listItem prints an item of a select list or row constructor, where t.* would be expanded into columns. A whole row
// that is printed in that form therefore gets a cast to its own type, as in PostgreSQL.
func (d *deparser) listItem(s plan.Scalar) {
	row, ok := s.(*plan.RowOf)
	if !ok || row.WholeRowOf == nil || d.trace == nil || d.session == nil {
		d.expression(s, true)
		return
	}
	d.text(types.QuoteIdentifier(d.printer.aliasOf(row.WholeRowOf.(*relation))) + ".*::" + d.typeName(row.T))
}

// withFieldCasts returns a row with the casts that PostgreSQL shows when it converts the fields to a composite type.
func (d *deparser) withFieldCasts(row *plan.RowOf, to *types.T) *plan.RowOf {
	if d.session == nil || len(row.Fields) != len(to.Fields) {
		return row
	}
	fields := slices.Clone(row.Fields)
	for i, f := range to.Fields {
		if fields[i].Type().OID != f.Type.OID && !isUnknown(fields[i]) {
			fields[i] = &plan.Cast{Input: fields[i], Cast: &types.BoundCast{To: f.Type}}
		}
	}
	return &plan.RowOf{Fields: fields, T: row.T}
}

// castInput prints the operand of a cast. The pretty style puts it in parentheses if it contains an operator.
func (d *deparser) castInput(x *plan.Cast) {
	if d.pretty {
		switch in := x.Input.(type) {
		case *plan.Call, *plan.Cast:
			if !d.simple(in, x, true) {
				d.text("(")
				d.expression(in, false)
				d.text(")")
				return
			}
		case *plan.And, *plan.Or, *plan.Not, *plan.IsNull, *plan.IsTruth, *plan.Distinct, *plan.InList, *plan.AnyAll:
			d.text("(")
			d.expression(in, false)
			d.text(")")
			return
		}
	}
	d.expression(x.Input, false)
}

// let prints a plan.Let, which evaluates a value once for several uses. In a stored expression, a Let always holds the
// x of CASE x WHEN …, and is printed as that CASE. Any other Let is printed as (LET name = value IN body), which is not
// SQL and appears only in EXPLAIN.
func (d *deparser) let(x *plan.Let) {
	if c, ok := x.Body.(*plan.Case); ok && c.Operand != nil {
		d.caseOf(&plan.Case{Whens: c.Whens, Else: c.Else, T: c.T, Operand: x.Value})
		return
	}
	d.text("(LET " + d.names(x.ID) + " = ")
	d.expression(x.Value, false)
	d.text(" IN ")
	d.expression(x.Body, false)
	d.text(")")
}

func (d *deparser) caseOf(x *plan.Case) {
	space := func() {
		if !d.lines {
			d.text(" ")
		}
	}
	d.keyword("CASE", 0, indentColumn, 0)
	if x.Operand != nil {
		d.text(" ")
		d.expression(x.Operand, true)
	}
	for _, w := range x.Whens {
		space()
		d.keyword("WHEN ", 0, 0, 0)
		if c, ok := w.Condition.(*plan.Call); ok && x.Operand != nil && len(c.Arguments) == 2 {
			d.comparand(c.Function, func() { d.expression(c.Arguments[1], false) })
		} else {
			d.expression(w.Condition, false)
		}
		d.text(" THEN ")
		d.expression(w.Result, true)
	}
	space()
	d.keyword("ELSE ", 0, 0, 0)
	if x.Else != nil {
		d.expression(x.Else, true)
	} else {
		d.text("NULL::" + d.typeName(x.T))
	}
	space()
	d.keyword("END", -indentColumn, 0, 0)
}

// inList prints IN in the form that PostgreSQL stores, = ANY (ARRAY[…]).
func (d *deparser) inList(x *plan.InList) {
	t := types.ArrayTypeOf(x.Left.Type().WithTypmod(-1))
	if t == nil {
		t = x.Left.Type()
	}
	left := x.Left
	if c, ok := left.(*plan.Cast); ok && c.Implicit {
		// Omit the implicit cast of the left operand if there is an operator for the two different types, such as
		// smallint = integer, because PostgreSQL would not have cast it.
		equal, err := types.ResolveOperator("=", c.Input.Type(), left.Type())
		if err == nil && equal.Args[0].OID == c.Input.Type().OID && c.Input.Type().OID != left.Type().OID {
			left = c.Input
		}
	}
	d.open()
	d.operand(d.argument(left, x.Equal, 0), x, true, true)
	if x.Negated {
		unequal, _ := types.ResolveOperator("<>", x.Equal.Args[0], x.Equal.Args[1]) // A few built-in types have only =.
		d.text(" " + d.operatorName("<>", cmp.Or(unequal, x.Equal)) + " ALL (")
	} else {
		d.text(" " + d.operatorName("=", x.Equal) + " ANY (")
	}
	// PostgreSQL casts each item to the type that it has in common with the left operand. Only if the operator needs
	// yet another type, as for varchar, does it cast the array as a whole, and then also the left operand.
	c, leftIsCast := x.Left.(*plan.Cast)
	if inner, ok := castElements(x.Items); ok && !(leftIsCast && c.Implicit &&
		c.Input.Type().OID == inner[0].Type().OID) {
		d.text("ARRAY[")
		d.list(x.Items, true)
		d.text("]")
	} else {
		d.expression(&plan.ArrayOf{Elements: x.Items, T: t}, true)
	}
	d.text(")")
	d.close()
}

func (d *deparser) array(x *plan.ArrayOf) {
	if len(x.Elements) == 0 {
		plain := "ARRAY[]::" + d.typeName(x.T.WithTypmod(-1))
		if x.T.Typmod == -1 || x.T.Domain != 0 {
			d.text(plain)
			return
		}
		// PostgreSQL applies the type modifier with a second cast.
		d.open()
		d.text(plain)
		d.close()
		d.text("::" + d.typeName(x.T))
		return
	}
	// An implicit cast of every element is printed as a cast of the array.
	if inner, ok := castElements(x.Elements); ok && (x.CastAsWhole || x.Elements[0].(*plan.Cast).Implicit) {
		d.open()
		d.text("ARRAY[")
		d.list(inner, true)
		d.text("]")
		d.close()
		d.text("::" + d.typeName(x.T.WithTypmod(-1)))
		return
	}
	d.text("ARRAY[")
	d.list(x.Elements, true)
	d.text("]")
	if x.T.IsVector() {
		d.text("::" + d.typeName(x.T))
	}
}

func castElements(list []plan.Scalar) ([]plan.Scalar, bool) {
	inner := make([]plan.Scalar, len(list))
	for i, s := range list {
		c, ok := s.(*plan.Cast)
		if !ok || c.Input.Type().OID == c.Cast.To.OID || (i > 0 && c.Input.Type().OID != inner[0].Type().OID) {
			return nil, false
		}
		inner[i] = c.Input
	}
	return inner, true
}

func (d *deparser) subscript(x *plan.Subscript) {
	switch array := x.Array.(type) {
	case *plan.Field:
		d.expression(array, false)
	case *plan.Variable:
		if d.trace.isCall(array.ID) || d.names(array.ID) == "VALUE" {
			d.parenthesized(array)
		} else {
			d.expression(array, false)
		}
	default:
		d.parenthesized(array)
	}
	for _, i := range x.Indexes {
		d.text("[")
		if i.Low != nil {
			d.expression(i.Low, false)
		}
		if x.Slice {
			d.text(":")
		}
		if i.High != nil {
			d.expression(i.High, false)
		}
		d.text("]")
	}
}

func (d *deparser) subquery(x *plan.Subquery) {
	if d.query != nil {
		d.query(d, x)
		return
	}
	switch x.Kind {
	case plan.Exists:
		d.text("EXISTS(SubPlan)")
	case plan.Any, plan.All:
		d.text("(hashed SubPlan)")
	default:
		d.text("(SubPlan)")
	}
}

// printsVersion reports whether the text is for a session that reports at least a major version of PostgreSQL.
func (d *deparser) printsVersion(major int) bool {
	return d.store == nil && d.session != nil && d.session.Resolver.Version().Major() >= major
}
