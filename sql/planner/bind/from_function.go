package bind

import (
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// functionReference binds a function call or ROWS FROM in a FROM clause.
func (b *binder) functionReference(s *scope, e *parser.FunctionReference) (plan.Node, []*relation, error) {
	r := &relation{nameVisible: true, columnsVisible: true}
	node := &plan.FunctionScan{}
	if e.Alias != nil {
		r.name = e.Alias.Name
	}
	functions := expandUnnest(e)
	hasFields := false
	var checks []plan.Scalar // conditions that are true, unless a value violates its domain
	for i, f := range functions {
		definitions := f.Columns
		if len(definitions) == 0 && len(functions) == 1 {
			definitions = e.Columns
		}
		set, columns, name, err := b.functionItem(s, f.Call, definitions)
		if err != nil {
			return nil, nil, err
		}
		if i == 0 && e.Alias == nil {
			r.name = name
		}
		if len(functions) == 1 {
			r.scalar = len(columns) == 1 && len(set.Function.returnTypes()) == 0 && len(definitions) == 0
			r.returned = set.rowType
		}
		if set.outName != "" && len(columns) == 1 && len(set.Function.returnTypes()) == 0 {
			columns[0] = set.outName
		} else if e.Alias != nil && len(functions) == 1 && r.scalar {
			columns[0] = e.Alias.Name
		}
		if f := set.SetItem.Function; f != nil && f.Routine != nil {
			if len(functions) == 1 && !e.Ordinality {
				if q, err := b.inlineSet(f, set.Arguments); err != nil {
					return nil, nil, err
				} else if q != nil {
					return b.inlinedReference(s, e, r, q, set, columns)
				}
			}
		}
		if f := set.SetItem.Function; f != nil {
			b.routines.note(f)
		}
		for j, id := range set.Columns {
			*b.label(id) = columnLabel{scope: s, relation: r.name, column: columns[j]}
			value := b.Variable(id)
			r.columns = append(r.columns, relationColumn{name: columns[j], value: value, id: set.columnID(i, j)})
			if b.trace != nil && set.hasFields() {
				b.trace.sources[id], hasFields = columnSource{row: set.rowType, field: j}, true
			}
			check, err := b.checkPopulated(set.SetItem.Function, value)
			if err != nil {
				return nil, nil, err
			}
			if check != plan.Scalar(value) {
				checks = append(checks, builtInCall("int4le", builtInCall("num_nulls", check), integer(1)))
			}
		}
		node.Sets = append(node.Sets, set.SetItem)
	}
	if e.Ordinality {
		r.scalar, r.returned = false, nil
		node.Ordinality = b.newColumn("ordinality", types.Int8, columnLabel{
			scope: s, relation: r.name, column: "ordinality",
		})
		r.columns = append(r.columns, relationColumn{name: "ordinality", value: b.Variable(node.Ordinality)})
	}
	err := b.nameFunctionColumns(r, e.Alias)
	if b.trace != nil {
		names := []string{r.name}
		for _, c := range r.columns {
			names = append(names, c.name)
		}
		traced := tracedRelation{columns: names, functions: functions, sets: node.Sets}
		if hasFields {
			traced.frozen = frozenColumns(r)
		}
		b.trace.relations[e] = traced
	}
	if len(checks) > 0 {
		// The Limit makes the checks see every row of the functions, whichever rows and columns the query needs.
		return &plan.Limit{Input: plan.WithFilter(node, checks)}, []*relation{r}, err
	}
	return node, []*relation{r}, err
}

// inlinedReference returns the FROM item for the query q, which replaces the function of the relation r.
func (b *binder) inlinedReference(
	s *scope, e *parser.FunctionReference, r *relation, q *query, set *boundSet, names []string,
) (plan.Node, []*relation, error) {
	for i, name := range names {
		q.columns[i].name = name
	}
	inlined := b.queryRelation(s, r.name, q)
	inlined.scalar = r.scalar
	for i := range inlined.columns {
		inlined.columns[i].id = set.columnID(0, i)
	}
	return q.node, []*relation{inlined}, b.nameFunctionColumns(inlined, e.Alias)
}

// nameFunctionColumns is nameItemColumns for functions.
func (b *binder) nameFunctionColumns(r *relation, alias *parser.Alias) error {
	if names := columnAliases(alias); len(names) == 1 && b.reference(names[0]) != nil {
		b.freeze(r, b.reference(names[0]).Columns)
		return nil
	}
	return b.aliasColumns(r, alias)
}

// hasFields reports whether the columns are the fields of a type that ALTER can change.
func (s *boundSet) hasFields() bool {
	return s.rowType != nil && s.rowType.IsNamedRow() && !isSystemType(s.rowType)
}

// columnID identifies a column of the function with a position in its item of FROM. The ID of the ordinality is 0.
func (s *boundSet) columnID(function, column int) catalog.ColumnID {
	id := catalog.ColumnID(column + 1)
	if s.hasFields() {
		id = catalog.ColumnID(s.rowType.Fields[column].ID)
	}
	return catalog.ColumnID(function)<<16 | id
}

// expandUnnest rewrites unnest(a, b, …) as one call per array, as in ROWS FROM.
func expandUnnest(e *parser.FunctionReference) []parser.FunctionItem {
	var out []parser.FunctionItem
	for _, f := range e.Functions {
		call, ok := f.Call.(*parser.Call)
		if !ok || len(call.Names) != 1 || call.Names[0] != "unnest" || len(call.Arguments) < 2 ||
			call.ArgumentNames != nil || call.Variadic {
			out = append(out, f)
			continue
		}
		for _, a := range call.Arguments {
			one := *call
			one.Arguments = []parser.Expression{a}
			out = append(out, parser.FunctionItem{Call: &one})
		}
	}
	return out
}

// boundSet is a SetItem together with a function that describes its result columns.
type boundSet struct {
	plan.SetItem
	Function boundFunction
	outName  string       // the name of the function's only OUT parameter, if it has one
	syntax   *parser.Call // the call as written, if the function is user-defined
	// rowType is the row type whose fields are the result columns, or nil if the function does not return one.
	rowType *types.T
}

type boundFunction struct{ *types.Bound }

// returnTypes returns the column types of a function that returns rows.
func (f boundFunction) returnTypes() []*types.T {
	if f.Bound == nil {
		return nil
	}
	return f.ReturnTypes
}

// functionItem binds one function in FROM. It also returns the names of its columns and its own name.
func (b *binder) functionItem(
	s *scope, e parser.Expression, definitions []parser.ColumnDefinitionItem,
) (*boundSet, []string, string, error) {
	lateral, outerClause := s.lateralActive, s.clause
	s.lateralActive, s.clause = true, clauseFrom
	defer func() { s.lateralActive, s.clause = lateral, outerClause }()
	out := &boundSet{}
	name := expressionName(e)
	call, ok := e.(*parser.Call)
	if !ok || call.Distinct || len(call.OrderBy) > 0 { // scalarItem reports DISTINCT and ORDER BY as errors.
		return b.scalarItem(s, e, name, out)
	}
	call, err := b.withoutVoidParameters(s, call)
	if err != nil {
		return nil, nil, "", err
	}
	function := call.Names[len(call.Names)-1]
	name = function
	if aggregate, other := b.functionKinds(call); aggregate && !other {
		return nil, nil, "", b.fail(call.Position, pgerror.Grouping,
			"aggregate functions are not allowed in functions in FROM")
	}
	if len(definitions) == 0 && !b.mayReturnRows(call) {
		return b.scalarItem(s, e, name, out) // Returning early avoids binding the arguments twice.
	}
	sets := len(s.sets)
	arguments, bound, err := b.bindCall(s, function, call)
	if err == nil {
		err = b.rejectNestedSetFunctions(s, sets)
	}
	if err != nil {
		return nil, nil, "", err
	}
	out.outName = bound.OutName
	if bound.Routine != nil {
		out.syntax = call
	}
	switch bound.Kind {
	case types.SetFunction:
	case types.ScalarFunction:
		if len(definitions) > 0 {
			break
		}
		if bound.Return.OID == types.RecordOID && len(bound.Return.Fields) == 0 {
			return nil, nil, "", b.fail(call.Position, pgerror.Syntax,
				"a column definition list is required for functions returning \"record\"")
		}
		if bound.Routine == nil {
			return b.scalarItem(s, e, name, out)
		}
		value, err := b.scalarRoutine(clauseFrom, call, bound, arguments)
		if err != nil {
			return nil, nil, "", err
		}
		return out, b.oneRowItem(value, name, out), name, nil
	case types.WindowFunction:
		return nil, nil, "", b.fail(call.Position, pgerror.WrongObjectType,
			"window function %s requires an OVER clause", name)
	default:
		return nil, nil, "", b.fail(call.Position, pgerror.Grouping,
			"aggregate functions are not allowed in functions in FROM")
	}
	out.SetItem = plan.SetItem{Function: bound, Arguments: arguments}
	out.Function = boundFunction{bound}
	returned := bound.ReturnTypes
	names := append([]string(nil), bound.ReturnNames...)
	switch {
	case len(definitions) > 0:
		if message := definitionsRefused(bound); message != "" {
			return nil, nil, "", b.fail(definitions[0].Position, pgerror.Syntax, "%s", message)
		}
		if names, returned, err = b.defineColumns(out, definitions); err != nil {
			return nil, nil, "", err
		}
	case len(returned) > 0:
	case bound.Return.OID == types.RecordOID && len(bound.Return.Fields) == 0:
		return nil, nil, "", b.fail(call.Position, pgerror.Syntax,
			"a column definition list is required for functions returning \"record\"")
	case bound.Return.Family == types.TupleFamily:
		out.rowType = bound.Return
		for _, f := range bound.Return.Fields {
			names, returned = append(names, f.Name), append(returned, f.Type)
		}
		out.Function = boundFunction{&types.Bound{Overload: &types.Overload{ReturnTypes: returned}}}
	default:
		names, returned = []string{name}, []*types.T{bound.Return}
	}
	for i, t := range returned {
		if i >= len(names) {
			names = append(names, "column"+strconv.Itoa(i+1))
		}
		out.Columns = append(out.Columns, b.NewColumn(names[i], t))
	}
	return out, names, name, nil
}

// definitionsRefused returns the reason why a function cannot have a column definition list, or "" if it can.
func definitionsRefused(f *types.Bound) string {
	switch {
	case len(f.ReturnTypes) > 0:
		return "a column definition list is redundant for a function with OUT parameters"
	case f.Return.IsNamedRow():
		return "a column definition list is redundant for a function returning a named composite type"
	case f.Return.OID != types.RecordOID:
		return "a column definition list is only allowed for functions returning \"record\""
	}
	return ""
}

// mayReturnRows reports whether any function with the name of a call is user-defined or may return a set or a record.
func (b *binder) mayReturnRows(call *parser.Call) bool {
	overloads, err := b.overloadsOf(call, (*catalog.Function).Overload)
	return err != nil || len(overloads) == 0 || slices.ContainsFunc(overloads, func(o *types.Overload) bool {
		return o.UserDefined || o.Kind != types.ScalarFunction || o.Return.OID == types.RecordOID ||
			o.Return.IsPolymorphic()
	})
}

// rejectNestedSetFunctions returns an error if the arguments of a function in FROM contain a set-returning function.
// The parameter before is the value of len(s.sets) before the arguments were bound.
func (b *binder) rejectNestedSetFunctions(s *scope, before int) error {
	if len(s.sets) == before {
		return nil
	}
	return b.fail(s.sets[len(s.sets)-1].position, pgerror.FeatureNotSupported,
		"set-returning functions must appear at top level of FROM")
}

// defineColumns applies a column definition list to a function that returns record.
func (b *binder) defineColumns(
	out *boundSet, definitions []parser.ColumnDefinitionItem,
) (names []string, returned []*types.T, err error) {
	var fields []types.Field
	for _, d := range definitions {
		t, err := b.typeName(d.Type)
		if err != nil {
			return nil, nil, err
		}
		if slices.Contains(names, d.Name) {
			return nil, nil, pgerror.Newf(pgerror.DuplicateColumn, "column name %q specified more than once", d.Name)
		}
		if t.HasDomain() && out.SetItem.Function.Routine == nil {
			return nil, nil, b.unsupported(d.Position, "a domain in a column definition list")
		}
		names, returned = append(names, d.Name), append(returned, t)
		fields = append(fields, types.Field{Name: d.Name, Type: t})
	}
	if len(out.Arguments) > 0 && out.SetItem.Function.Routine == nil {
		// The first argument of json_populate_record provides the missing fields, so it must have the same types.
		if base := out.Arguments[0].Type().Fields; len(base) > 0 && !slices.EqualFunc(base, fields,
			func(x, y types.Field) bool { return x.Type.OID == y.Type.OID }) {
			return nil, nil, pgerror.New(pgerror.DatatypeMismatch,
				"function return row and query-specified return row do not match")
		}
	}
	bound := *out.SetItem.Function
	bound.SetReturn(types.RecordOf(fields))
	bound = *b.sponsored(&bound)
	out.SetItem.Function = &bound
	if bound.Kind == types.ScalarFunction {
		b.routines.note(&bound)
		out.Scalar = &plan.Call{Function: &bound, Arguments: out.Arguments, Syntax: out.syntax}
		out.SetItem.Function, out.Arguments = nil, nil
	}
	return names, returned, nil
}

// scalarItem binds an expression that has a single value as a table of one row.
func (b *binder) scalarItem(
	s *scope, e parser.Expression, name string, out *boundSet,
) (*boundSet, []string, string, error) {
	sets := len(s.sets)
	value, err := b.scalar(s, e)
	if err != nil {
		return nil, nil, "", err
	}
	if err := b.rejectNestedSetFunctions(s, sets); err != nil {
		return nil, nil, "", err
	}
	if value, err = b.textIfUnknown(value, e.At()); err != nil {
		return nil, nil, "", err
	}
	return out, b.oneRowItem(value, name, out), name, nil
}

// oneRowItem makes out a table whose only row is value. It returns the names of the columns.
func (b *binder) oneRowItem(value plan.Scalar, name string, out *boundSet) []string {
	out.Scalar = value
	t := value.Type()
	if t.Family == types.TupleFamily && len(t.Fields) > 0 {
		var names []string
		var returned []*types.T
		out.rowType = t
		for _, f := range t.Fields {
			out.Columns = append(out.Columns, b.NewColumn(f.Name, f.Type))
			names, returned = append(names, f.Name), append(returned, f.Type)
		}
		out.Function = boundFunction{&types.Bound{Overload: &types.Overload{ReturnTypes: returned}}}
		return names
	}
	out.Columns = []plan.ColumnID{b.NewColumn(name, t)}
	return []string{name}
}
