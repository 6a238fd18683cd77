package functions

import (
	"slices"
	"strings"
	"unsafe"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

// firstSQLJSONOID is the first OID of the functions in sqlJSON, which do not exist in PostgreSQL.
const firstSQLJSONOID = 8530

// sqlJSON returns the functions that implement the SQL/JSON constructs of PostgreSQL 17 (manual, section 9.16).
// types.SQLJSONPrefix describes their arguments. The binder replaces the result type with that of RETURNING.
func sqlJSON() []types.Overload {
	none, one := []*types.T{types.Int4}, []*types.T{types.Int4, types.Any}
	list := []types.Overload{
		{Name: "is_json", Args: one, Return: types.Boolean, Bind: isJSON},
		{Name: "json", Args: one, Return: types.JSON, Bind: reformatJSON},
		{Name: "json_serialize", Args: one, Return: types.Text, Bind: reformatJSON},
		{Name: "json_scalar", Args: one, Return: types.JSON, Bind: scalarJSON, Volatility: 's'},
		{Name: "json_array", Args: none, Bind: construct("[", "]")},
		{Name: "json_array", Args: one, Variadic: true, Bind: construct("[", "]")},
		{Name: "json_object", Args: none, Bind: construct("{", "}")},
		{Name: "json_object", Args: one, Variadic: true, Bind: construct("{", "}")},
		{Name: "json_arrayagg", Args: one, Kind: types.AggregateFunction, Accumulate: accumulateJSON("[", "]")},
		{
			Name: "json_objectagg", Args: []*types.T{types.Int4, types.Any, types.Any}, Kind: types.AggregateFunction,
			Accumulate: accumulateJSON("{ ", " }"),
		},
	}
	for i := range list {
		if o := &list[i]; o.Return == nil {
			o.Return, o.ReturnType, o.CalledOnNull, o.Volatility = types.JSON, constructedType, true, 's'
		}
	}
	for _, q := range []jsonQuery{
		{"json_exists", types.Boolean, pathExists}, {"json_query", types.JSONB, pathQuery},
		{"json_value", types.Text, pathValue},
	} {
		o := types.Overload{
			Name: q.name, Args: []*types.T{types.Int4, types.JSONB, types.JSONPath, types.Any, types.Any},
			Variadic: true, CalledOnNull: true, Return: q.result, Bind: q.bind,
		}
		stable := o
		stable.Name, stable.Volatility = o.Name+types.ZoneSuffix, 's'
		list = append(list, o, stable)
	}
	for i := range list {
		list[i].OID, list[i].Name = firstSQLJSONOID+types.OID(i), types.SQLJSONPrefix+list[i].Name
	}
	return list
}

func constructedType(args []*types.T) (*types.T, error) {
	if slices.ContainsFunc(args, func(t *types.T) bool { return t.OID == types.JSONBOID }) {
		return types.JSONB, nil
	}
	return types.JSON, nil
}

// sourceText returns the JSON text that a string, a bytea or a JSON value holds. It does not check the syntax.
func sourceText(ctx *types.Context, t *types.T, v types.Datum) (string, error) {
	if t.OID == types.ByteaOID {
		return v.S, types.CheckClientText([]byte(v.S))
	}
	return t.Text(ctx, v), nil
}

// returnJSON converts valid JSON text to the result type of a constructor.
func returnJSON(ctx *types.Context, t *types.T, text string) (types.Datum, error) {
	if t.OID == types.JSONOID || t.OID == types.ByteaOID {
		return types.String(text), nil
	}
	return types.Parse(ctx, t, text)
}

func hasDuplicateKey(v *json.Value) bool {
	seen := make(map[string]bool, len(v.Fields))
	for key, child := range v.Children {
		if (v.Kind == json.Object && seen[key]) || hasDuplicateKey(child) {
			return true
		}
		seen[key] = true
	}
	return false
}

// checkJSON returns 22P02 unless text is JSON, and 22030 if it has a duplicate key that the options forbid.
func checkJSON(ctx *types.Context, text string, options types.JSONOptions) error {
	if _, err := types.Parse(ctx, types.JSON, text); err != nil || !options.Has(types.JSONUniqueKeys) {
		return err
	}
	const treeBytesPerByte = 64
	if err := ctx.Reserve(treeBytesPerByte * int64(len(text))); err != nil {
		return err
	}
	v, err := json.Parse(text)
	if err == nil && hasDuplicateKey(v) {
		err = pgerror.New(pgerror.DuplicateJSONKey, "duplicate JSON object key value")
	}
	return err
}

// isDataError reports whether err is one that IS JSON and ON ERROR handle. A cancellation, for example, is not.
func isDataError(err error) bool { return err != nil && strings.HasPrefix(pgerror.Code(err), "22") }

func isJSON(args []*types.T, _ *types.T) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		options := types.JSONOptions(a[0].I)
		text, err := sourceText(ctx, args[1], a[1])
		if err != nil {
			return types.DNull, err
		}
		if err := checkJSON(ctx, text, options); isDataError(err) {
			return types.Bool(false), nil
		} else if err != nil {
			return types.DNull, err
		}
		wanted, kind := options&(types.JSONIsObject|types.JSONIsArray|types.JSONIsScalar), types.JSONIsScalar
		switch strings.TrimSpace(text)[0] {
		case '{':
			kind = types.JSONIsObject
		case '[':
			kind = types.JSONIsArray
		}
		return types.Bool(wanted == 0 || wanted == kind), nil
	}
}

// reformatJSON implements JSON and JSON_SERIALIZE, which differ only in their result types.
func reformatJSON(args []*types.T, result *types.T) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		text, err := sourceText(ctx, args[1], a[1])
		if err == nil {
			err = checkJSON(ctx, text, types.JSONOptions(a[0].I))
		}
		if err != nil {
			return types.DNull, err
		}
		return returnJSON(ctx, result, text)
	}
}

func scalarJSON(args []*types.T, _ *types.T) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return types.String(string(appendJSON(nil, ctx, args[1], a[1], false))), nil
	}
}

// jsonConstructor builds an array or an object, from the arguments of one call or from the rows of a group.
type jsonConstructor struct {
	open, end string
	args      []*types.T
	result    *types.T
	started   bool
	members   []byte
	keys      map[string]bool // nil unless keys must be unique
}

func construct(open, end string) func([]*types.T, *types.T) types.EvalFunc {
	return func(args []*types.T, result *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			c := jsonConstructor{open: open, end: end, args: args, result: result}
			if err := c.Add(ctx, a); err != nil {
				return types.DNull, err
			}
			return c.Result(ctx)
		}
	}
}

func accumulateJSON(open, end string) func([]*types.T, *types.T) func() types.Accumulator {
	return func(args []*types.T, result *types.T) func() types.Accumulator {
		return func() types.Accumulator { return &jsonConstructor{open: open, end: end, args: args, result: result} }
	}
}

func (c *jsonConstructor) Add(ctx *types.Context, a []types.Datum) (err error) {
	c.started = true
	options, width := types.JSONOptions(a[0].I), 1
	if c.open != "[" {
		width = 2
	}
	for i := width; i < len(a); i += width {
		var key []byte
		if width == 2 {
			if key, err = c.key(ctx, c.args[i-1], a[i-1], options); err != nil {
				return err
			}
		}
		if a[i].Null && options.Has(types.JSONAbsentOnNull) {
			continue
		}
		if len(c.members) > 0 {
			c.members = append(c.members, ", "...)
		}
		c.members = appendJSON(append(c.members, key...), ctx, c.args[i], a[i], false)
		if len(c.members) > types.MaxValueBytes {
			return errTooLong()
		}
	}
	return nil
}

// key returns the text of a key, with the colon that follows it.
func (c *jsonConstructor) key(
	ctx *types.Context, t *types.T, v types.Datum, options types.JSONOptions,
) ([]byte, error) {
	if v.Null {
		return nil, pgerror.New(pgerror.NullValueNotAllowed, "null value not allowed for object key")
	}
	key, err := jsonKey(nil, ctx, t, v)
	if err != nil {
		return nil, err
	}
	if options.Has(types.JSONUniqueKeys) {
		if c.keys[string(key)] {
			return nil, pgerror.Newf(pgerror.DuplicateJSONKey, "duplicate JSON object key value: %s", key)
		}
		if c.keys == nil {
			c.keys = map[string]bool{}
		}
		c.keys[string(key)] = true
	}
	return append(key, " : "...), nil
}

func (c *jsonConstructor) Result(ctx *types.Context) (types.Datum, error) {
	if !c.started {
		return types.DNull, nil
	}
	return returnJSON(ctx, c.result, c.open+string(c.members)+c.end)
}

func (c *jsonConstructor) MemoryBytes() int64 {
	const bytesPerKey = 64
	return int64(unsafe.Sizeof(*c)) + int64(cap(c.members)+bytesPerKey*len(c.keys))
}

// jsonQuery is JSON_EXISTS, JSON_QUERY or JSON_VALUE.
type jsonQuery struct {
	name   string
	result *types.T // without RETURNING
	// run returns ok = false if the path finds nothing. ON ERROR applies to its errors of class 22.
	run func(ctx *types.Context, c *pathCall) (_ types.Datum, ok bool, _ error)
}

// pathCall holds the arguments of a jsonQuery.
type pathCall struct {
	options        types.JSONOptions
	document, path string
	variables      types.PathVariables
	result         *types.T
}

func (q jsonQuery) bind(args []*types.T, result *types.T) types.EvalFunc {
	const onEmpty, onError, passing = 3, 4, 5
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if len(args) < passing || args[onEmpty].OID != result.OID || args[onError].OID != result.OID {
			return types.DNull, pgerror.New(pgerror.DatatypeMismatch, "the defaults must have the type of the result")
		}
		if a[1].Null || a[2].Null {
			return types.DNull, nil
		}
		variables, err := pathVariables(ctx, a[2].S, args[passing:], a[passing:])
		if err != nil {
			return types.DNull, err
		}
		c := &pathCall{types.JSONOptions(a[0].I), a[1].S, a[2].S, variables, result}
		v, ok, err := q.run(ctx, c)
		switch {
		case isDataError(err) && !c.options.Has(types.JSONErrorOnError):
			return c.substitute(ctx, a[onError], types.JSONArrayOnError, types.JSONObjectOnError)
		case err != nil || ok:
			return v, err
		case c.options.Has(types.JSONErrorOnEmpty):
			return types.DNull, pgerror.New(pgerror.NoJSONItem, "no SQL/JSON item found for specified path")
		}
		return c.substitute(ctx, a[onEmpty], types.JSONArrayOnEmpty, types.JSONObjectOnEmpty)
	}
}

// pathVariables returns the values of PASSING that a path may use. Of two with the same name, the first counts.
func pathVariables(ctx *types.Context, path string, ts []*types.T, pairs []types.Datum) (types.PathVariables, error) {
	var usedTypes []*types.T
	var used []types.Datum
	variables := types.PathVariables{JSON: "{}"}
	for i := len(pairs) - 2; i >= 0; i -= 2 {
		name, t, value := pairs[i].S, ts[i+1], pairs[i+1]
		if !strings.Contains(path, string(json.AppendString([]byte{'$'}, name))) {
			continue
		}
		if t.Family == types.FloatFamily && !value.Null { // Its text could have more digits, or depend on a setting.
			cast, _ := types.FindCast(t, types.Numeric, types.ExplicitCast)
			number, err := cast.Eval(ctx, value)
			if err != nil {
				return variables, err
			}
			t, value = types.Numeric, number
		}
		if t.OID == types.NumericOID && !value.Null && value.Decimal().Form != apd.Finite { // JSON has no such number.
			return variables, pgerror.New(pgerror.FeatureNotSupported, "NaN or infinity in PASSING is not supported")
		}
		usedTypes, used = append(usedTypes, ts[i], t), append(used, pairs[i], value)
		delete(variables.Datetimes, name)
		if t.Category == 'D' && !value.Null && ts[i].OID == types.TextOID {
			if variables.Datetimes == nil {
				variables.Datetimes = map[string]*types.PathDatetime{}
			}
			base, _ := types.ByOID(t.OID)
			variables.Datetimes[name] = &types.PathDatetime{Type: base, Value: value}
		}
	}
	if used == nil {
		return variables, nil
	}
	object, err := buildObject(ctx, usedTypes, used, true, "jsonb")
	variables.JSON = object.S
	return variables, err
}

// substitute returns the result that ON EMPTY or ON ERROR asks for.
func (c *pathCall) substitute(ctx *types.Context, v types.Datum, array, object types.JSONOptions) (types.Datum, error) {
	switch {
	case c.options.Has(array):
		return c.convert(ctx, "[]")
	case c.options.Has(object):
		return c.convert(ctx, "{}")
	}
	return v, nil
}

// convert converts JSON text to the result type. A string keeps its quotes.
func (c *pathCall) convert(ctx *types.Context, text string) (types.Datum, error) {
	if c.result.OID == types.JSONOID || c.result.OID == types.JSONBOID {
		return types.String(text), nil
	}
	v, err := json.Parse(text)
	if err != nil {
		return types.DNull, err
	}
	if v.Kind == json.String || v.Kind == json.Null {
		return types.Parse(ctx, c.result, text)
	}
	return fromJSON(ctx, c.result, types.DNull, v, "")
}

func pathExists(ctx *types.Context, c *pathCall) (types.Datum, bool, error) {
	v, err := types.JSONPathExists(ctx, true, c.document, c.path, c.variables, false)
	return v, true, err
}

func pathQuery(ctx *types.Context, c *pathCall) (types.Datum, bool, error) {
	found, _, err := types.QueryJSONPath(ctx, true, c.document, c.path, c.variables, false)
	if err != nil || len(found) == 0 {
		return types.DNull, false, err
	}
	wrap := c.options.Has(types.JSONUnconditionalWrapper) ||
		(c.options.Has(types.JSONConditionalWrapper) && len(found) > 1)
	if len(found) > 1 && !wrap {
		return types.DNull, false, pgerror.New(pgerror.MoreThanOneJSONItem,
			"JSON path expression in JSON_QUERY must return single item when no wrapper is requested").
			WithHint("Use the WITH WRAPPER clause to wrap SQL/JSON items into an array.")
	}
	if c.options.Has(types.JSONOmitQuotes) && found[0].Kind == json.String {
		v, err := types.Parse(ctx, c.result, found[0].String)
		return v, true, err
	}
	var b []byte
	for i, item := range found {
		if i > 0 {
			b = append(b, ", "...)
		}
		b, err = item.AppendJSONB(b)
		if err != nil {
			return types.DNull, false, err
		}
		if err = reserveText(ctx, 2*int64(len(b))); err != nil {
			return types.DNull, false, err
		}
	}
	text := string(b)
	if wrap {
		text = "[" + text + "]"
	}
	v, err := c.convert(ctx, text)
	return v, true, err
}

func pathValue(ctx *types.Context, c *pathCall) (types.Datum, bool, error) {
	found, _, err := types.QueryJSONPath(ctx, true, c.document, c.path, c.variables, false)
	if err != nil || len(found) == 0 {
		return types.DNull, false, err
	}
	const message = "JSON path expression in JSON_VALUE must return single scalar item"
	item := found[0]
	switch {
	case len(found) > 1:
		return types.DNull, false, pgerror.New(pgerror.MoreThanOneJSONItem, message)
	case item.Kind == json.Array || item.Kind == json.Object:
		return types.DNull, false, pgerror.New(pgerror.JSONScalarRequired, message)
	case item.Kind == json.Null:
		return types.DNull, true, nil
	}
	b, err := item.AppendJSONB(nil)
	if err != nil {
		return types.DNull, false, err
	}
	text := string(b)
	switch {
	case c.result.OID == types.JSONOID || c.result.OID == types.JSONBOID:
	case types.PathDatetimeOf(item) != nil:
		text = types.PathDatetimeOf(item).Type.Text(ctx, types.PathDatetimeOf(item).Value)
	case item.Kind == json.String:
		text = item.String
	case item.Kind == json.Boolean:
		text = types.Boolean.Text(ctx, types.Bool(item.Bool))
	}
	v, err := types.Parse(ctx, c.result, text)
	return v, true, err
}
