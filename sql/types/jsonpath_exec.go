package types

import (
	"errors"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/json"
	"github.com/cairndb/cairn/sql/types/regex"
)

// PathVariables holds the variables of a path.
type PathVariables struct {
	// JSON is a jsonb object with a member for each.
	JSON string
	// Datetimes has the values of those members that are dates or times, and so appear as strings in JSON.
	Datetimes map[string]*PathDatetime
}

// QueryJSONPath returns the values that a path selects from a jsonb value. vars is an object with the path's variables.
// If silent is set, a suppressible error, such as a missing key in strict mode or a non-numeric operand, ends the
// search and sets failed instead of being returned. useZone permits comparisons between values with and without a time
// zone, which otherwise fail with 0A000. The Items and Fields of the results are not meaningful.
func QueryJSONPath(ctx *Context, useZone bool, target, path string, vars PathVariables, silent bool) (
	found []*json.Value, failed bool, err error,
) {
	p, err := compileJSONPath(ctx, path)
	if err != nil {
		return nil, false, err
	}
	return runJSONPath(&pathRun{ctx: ctx, useZone: useZone, path: p}, target, vars, silent)
}

var noVariables = &json.Value{Kind: json.Object, Raw: "{}"}

func runJSONPath(
	r *pathRun, target string, vars PathVariables, silent bool,
) (found []*json.Value, failed bool, err error) {
	p := r.path
	root := new(json.Lazy(target, json.LazyLevels))
	r.root, r.current, r.lax, r.size = root, root, p.lax, -1
	r.vars, r.silent = noVariables, silent
	if vars.JSON != noVariables.Raw {
		r.vars = new(json.Lazy(vars.JSON, json.LazyLevels))
	}
	if r.vars.Kind != json.Object {
		return nil, false, pgerror.New(pgerror.InvalidParameterValue, "\"vars\" argument is not an object").
			WithDetail("Jsonpath parameters should be encoded as key-value pairs of \"vars\" object.")
	}
	for name, value := range vars.Datetimes {
		r.vars.Parsed().Field(name).Typed = value
	}
	err = r.run(p.root, root, p.lax, &r.results)
	found = r.results
	if err == errFound {
		return found, false, nil
	}
	if soft, ok := errors.AsType[pathError](err); ok {
		if silent {
			return found, true, nil
		}
		return nil, true, soft.cause
	}
	return found, false, err
}

// JSONPathExists reports whether a path selects any value. It returns NULL after a suppressed error.
func JSONPathExists(ctx *Context, useZone bool, target, path string, vars PathVariables, silent bool) (Datum, error) {
	p, err := compileJSONPath(ctx, path)
	if err != nil {
		return DNull, err
	}
	// In lax mode, the path exists as soon as it yields one value, and an error after that is ignored.
	r := &pathRun{ctx: ctx, useZone: useZone, path: p}
	if p.lax {
		r.onlyExistence = &r.results
	}
	found, failed, err := runJSONPath(r, target, vars, silent)
	if err != nil || failed {
		return DNull, err
	}
	return Bool(len(found) > 0), nil
}

// JSONPathMatch returns the result of a predicate path, or NULL if that is unknown. The error is 22038 if the path does
// not yield a single Boolean and errors are not suppressed.
func JSONPathMatch(ctx *Context, useZone bool, target, path, vars string, silent bool) (Datum, error) {
	found, _, err := QueryJSONPath(ctx, useZone, target, path, PathVariables{JSON: vars}, silent)
	if err != nil {
		return DNull, err
	}
	if len(found) == 1 {
		switch found[0].Kind {
		case json.Boolean:
			return Bool(found[0].Bool), nil
		case json.Null:
			return DNull, nil
		}
	}
	if silent {
		return DNull, nil
	}
	return DNull, pgerror.New(pgerror.SingletonJSONItemRequired, "single boolean result is expected")
}

// errFound ends the search for the values of pathRun.onlyExistence.
var errFound = errors.New("the path has a value")

// pathError is a suppressible evaluation error, which a predicate turns into unknown.
type pathError struct{ cause *pgerror.Error }

func (e pathError) Error() string { return e.cause.Message }

func pathFailure(code, format string, args ...any) error {
	return pathError{pgerror.Newf(code, format, args...)}
}

// truth is the three-valued result of a predicate.
type truth uint8

const (
	isFalse truth = iota
	isTrue
	isUnknown
)

func truthOf(b bool) truth {
	if b {
		return isTrue
	}
	return isFalse
}

// pathRun is one evaluation of a path.
type pathRun struct {
	path                *jsonPath
	ctx                 *Context
	useZone             bool
	root, current, vars *json.Value
	// lax is set while structural errors, such as a missing key, are ignored. That is the case in lax mode, and also in
	// strict mode for the accessors that follow .**. Automatic wrapping and unwrapping of arrays depends on path.lax
	// instead, which never changes.
	lax bool
	// silent is set while a pathError is suppressed, which it always is within a predicate.
	silent bool
	// onlyExistence is the list of values of which the caller or exists() only asks whether it is empty, or nil.
	onlyExistence *[]*json.Value
	results       []*json.Value
	size          int64 // the length of the innermost subscripted array
	objects       int64 // the number of objects that keyvalue() has assigned an ID
	// foundBytes is the memory of the values in the result and in the operands that are being evaluated.
	foundBytes int64
}

// follow passes v to the node after p, or adds it to found if there is none.
func (r *pathRun) follow(p *pathItem, v *json.Value, found *[]*json.Value) error {
	return r.step(p.next, v, r.path.lax, found)
}

func (r *pathRun) step(next *pathItem, v *json.Value, unwrap bool, found *[]*json.Value) error {
	if next == nil {
		*found = append(*found, v)
		if found == r.onlyExistence {
			return errFound
		}
		const valueBytes, pairBytes = 128, 512
		r.foundBytes += valueBytes
		if v.IsScalar() {
			r.foundBytes += int64(len(v.Raw))
		} else if v.Raw == "" {
			// A container without source text is a new {key, value, id} object from keyvalue(), so count its memory
			// too.
			r.foundBytes += pairBytes
		}
		return r.ctx.Reserve(r.foundBytes)
	}
	return r.run(next, v, unwrap, found)
}

// dropOperands resets r.foundBytes to a value saved earlier, so that the operands evaluated since then no longer count
// toward the reserved memory.
func (r *pathRun) dropOperands(foundBytes int64) { r.foundBytes = foundBytes }

// structural returns a structural error, or nil in lax mode.
func (r *pathRun) structural(code, format string, args ...any) error {
	if r.lax {
		return nil
	}
	return pathFailure(code, format, args...)
}

// run evaluates p on v. If unwrap is set, an accessor that does not apply to arrays is applied to each element instead.
func (r *pathRun) run(p *pathItem, v *json.Value, unwrap bool, found *[]*json.Value) error {
	if err := r.ctx.Interrupted(); err != nil {
		return err
	}
	if p.kind >= pathComparison {
		t, err := r.test(p, v)
		if err != nil {
			return err
		}
		return r.follow(p, truthValue(t), found)
	}
	switch p.kind {
	case pathNull, pathBool, pathString, pathNumber:
		return r.follow(p, p.literal(), found)
	case pathRoot:
		return r.follow(p, r.root, found)
	case pathCurrent:
		return r.follow(p, r.current, found)
	case pathVariable:
		value := r.vars.Field(p.text)
		if value == nil {
			return pgerror.Newf(pgerror.UndefinedObject, "could not find jsonpath variable \"%s\"", p.text)
		}
		return r.follow(p, value, found)
	case pathLast:
		return r.follow(p, numberValue(NumericFromInt(r.size-1)), found)
	case pathArithmetic:
		return r.arithmetic(p, v, found)
	case pathSign:
		return r.sign(p, v, found)
	case pathDeep:
		return r.deep(p, v, found)
	case pathAnyIndex:
		switch {
		case v.Kind == json.Array:
			return r.each(v, func(e *json.Value) error { return r.step(p.next, e, r.path.lax, found) })
		case r.path.lax:
			return r.follow(p, v, found)
		}
		return r.structural(pgerror.JSONArrayNotFound,
			"jsonpath wildcard array accessor can only be applied to an array")
	case pathIndexes:
		return r.subscript(p, v, found)
	}
	if unwrap && v.Kind == json.Array && !(p.kind == pathMethod && (p.text == "type" || p.text == "size")) {
		return r.each(v, func(e *json.Value) error { return r.run(p, e, false, found) })
	}
	switch p.kind {
	case pathKey:
		if v.Kind != json.Object {
			return r.structural(pgerror.JSONMemberNotFound, "jsonpath member accessor can only be applied to an object")
		}
		if field := v.Field(p.text); field != nil {
			return r.follow(p, field, found)
		}
		return r.structural(pgerror.JSONMemberNotFound, "JSON object does not contain key \"%s\"", p.text)
	case pathAnyKey:
		if v.Kind != json.Object {
			return r.structural(pgerror.JSONObjectNotFound,
				"jsonpath wildcard member accessor can only be applied to an object")
		}
		return r.each(v, func(e *json.Value) error { return r.step(p.next, e, r.path.lax, found) })
	case pathFilter:
		current := r.current
		r.current = v
		t, err := r.test(p.left, v)
		r.current = current
		if err != nil || t != isTrue {
			return err
		}
		return r.follow(p, v, found)
	}
	return r.method(p, v, found)
}

// each calls f for each element of an array or each value of an object.
func (r *pathRun) each(v *json.Value, f func(*json.Value) error) error {
	for i := range v.Parsed().Items {
		if err := f(&v.Items[i]); err != nil {
			return err
		}
	}
	for i := range v.Fields {
		if err := f(&v.Fields[i].Value); err != nil {
			return err
		}
	}
	return nil
}

func (r *pathRun) deep(p *pathItem, v *json.Value, found *[]*json.Value) error {
	lax := r.lax
	r.lax = true
	defer func() { r.lax = lax }()
	if p.first == 0 {
		err := r.follow(p, v, found)
		// PostgreSQL's jsonpath_exec.c forgets a suppressed error for a container itself, and goes on to its contents.
		_, soft := errors.AsType[pathError](err)
		isForgotten := soft && r.silent && !v.IsScalar()
		if err != nil && !isForgotten {
			return err
		}
	}
	return r.descend(p, v, 1, found)
}

func (r *pathRun) descend(p *pathItem, v *json.Value, level int64, found *[]*json.Value) error {
	if err := r.ctx.Interrupted(); err != nil || level > p.last {
		return err
	}
	return r.each(v, func(e *json.Value) error {
		leaves := p.first == deepest && p.last == deepest && e.IsScalar()
		if level >= p.first || leaves {
			if err := r.step(p.next, e, r.path.lax, found); err != nil {
				return err
			}
		}
		return r.descend(p, e, level+1, found)
	})
}

func (r *pathRun) subscript(p *pathItem, v *json.Value, found *[]*json.Value) error {
	if v.Kind != json.Array && !r.path.lax {
		return r.structural(pgerror.JSONArrayNotFound, "jsonpath array accessor can only be applied to an array")
	}
	size := r.size
	defer func() { r.size = size }()
	count := int64(1)
	if v.Kind == json.Array {
		count = int64(len(v.Parsed().Items))
	}
	for _, index := range p.indexes {
		r.size = count
		from, err := r.index(index[0], v)
		if err != nil {
			return err
		}
		to := from
		if index[1] != nil {
			if to, err = r.index(index[1], v); err != nil {
				return err
			}
		}
		if !r.lax && (from < 0 || from > to || to >= count) {
			return pathFailure(pgerror.InvalidJSONSubscript, "jsonpath array subscript is out of bounds")
		}
		for i := max(from, 0); i <= min(to, count-1); i++ {
			e := v
			if v.Kind == json.Array {
				e = &v.Items[i]
			}
			if err := r.follow(p, e, found); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *pathRun) index(p *pathItem, v *json.Value) (int64, error) {
	defer r.dropOperands(r.foundBytes)
	var found []*json.Value
	if err := r.run(p, v, r.path.lax, &found); err != nil {
		return 0, err
	}
	if len(found) != 1 || found[0].Kind != json.Number {
		return 0, pathFailure(pgerror.InvalidJSONSubscript, "jsonpath array subscript is not a single numeric value")
	}
	d, err := decimal.FromText(found[0].Raw)
	if err != nil {
		return 0, err
	}
	whole := new(apd.Decimal).Set(d)
	if whole.Exponent < 0 { // Truncate toward zero.
		whole.Coeff.Quo(&whole.Coeff, decimal.PowerOfTen(int64(-whole.Exponent)))
		whole.Exponent = 0
	}
	n, err := NumericToInt(Int4, whole)
	if err != nil {
		return 0, pathFailure(pgerror.InvalidJSONSubscript, "jsonpath array subscript is out of integer range")
	}
	return n, nil
}

// sequence evaluates an operand. In lax mode, arrays are replaced by their elements.
func (r *pathRun) sequence(p *pathItem, v *json.Value) ([]*json.Value, error) {
	var found []*json.Value
	if err := r.run(p, v, r.path.lax, &found); err != nil || !r.path.lax {
		return found, err
	}
	if len(found) == 1 && found[0].Kind != json.Array {
		return found, nil
	}
	var flat []*json.Value
	for _, e := range found {
		if e.Kind != json.Array {
			flat = append(flat, e)
			continue
		}
		const pointerBytes = 16 // Each pointer takes 8 bytes, and append may allocate twice the capacity needed.
		r.foundBytes += pointerBytes * int64(len(e.Parsed().Items))
		if err := r.ctx.Reserve(r.foundBytes); err != nil {
			return nil, err
		}
		for i := range e.Items {
			flat = append(flat, &e.Items[i])
		}
	}
	return flat, nil
}

func (r *pathRun) number(p *pathItem, v *json.Value, side, operator string) (*apd.Decimal, error) {
	defer r.dropOperands(r.foundBytes)
	operand, err := r.sequence(p, v)
	if err != nil {
		return nil, err
	}
	if len(operand) != 1 || operand[0].Kind != json.Number {
		return nil, pathFailure(pgerror.SingletonJSONItemRequired,
			"%s operand of jsonpath operator %s is not a single numeric value", side, operator)
	}
	return decimal.FromText(operand[0].Raw)
}

var pathOperators = map[string]func(a, b *apd.Decimal) (*apd.Decimal, error){
	"+": AddNumeric, "-": SubtractNumeric, "*": MultiplyNumeric, "/": DivideNumeric, "%": ModuloNumeric,
}

func (r *pathRun) arithmetic(p *pathItem, v *json.Value, found *[]*json.Value) error {
	left, err := r.number(p.left, v, "left", p.text)
	if err != nil {
		return err
	}
	right, err := r.number(p.right, v, "right", p.text)
	if err != nil {
		return err
	}
	result, err := pathOperators[p.text](left, right)
	if e, ok := errors.AsType[*pgerror.Error](err); ok {
		return pathError{e}
	}
	return r.follow(p, numberValue(result), found)
}

func (r *pathRun) sign(p *pathItem, v *json.Value, found *[]*json.Value) error {
	operand, err := r.sequence(p.left, v)
	if err != nil {
		return err
	}
	for _, e := range operand {
		if e.Kind != json.Number {
			if found == r.onlyExistence && p.next == nil {
				continue
			}
			return pathFailure(pgerror.JSONNumberNotFound,
				"operand of unary jsonpath operator %s is not a numeric value", p.text)
		}
		if p.text == "-" {
			d, err := decimal.FromText(e.Raw)
			if err != nil {
				return err
			}
			e = numberValue(NegateNumeric(d))
		}
		if err := r.follow(p, e, found); err != nil {
			return err
		}
	}
	return nil
}

func (r *pathRun) method(p *pathItem, v *json.Value, found *[]*json.Value) error {
	switch p.text {
	case "type":
		return r.follow(p, stringValue(pathTypeName(v)), found)
	case "size":
		size := 1
		if v.Kind == json.Array {
			size = len(v.Parsed().Items)
		} else if !r.path.lax {
			return r.structural(pgerror.JSONArrayNotFound,
				"jsonpath item method .size() can only be applied to an array")
		}
		return r.follow(p, numberValue(NumericFromInt(int64(size))), found)
	case "datetime", "date", "time", "time_tz", "timestamp", "timestamp_tz":
		return r.datetime(p, v, found)
	case "keyvalue":
		return r.keyValue(p, v, found)
	case "double", "bigint", "integer", "number", "decimal", "boolean", "string":
		converted, err := p.convert(r.ctx, v)
		if err != nil {
			return err
		}
		return r.follow(p, converted, found)
	}
	if v.Kind != json.Number {
		return pathFailure(pgerror.NonNumericJSONItem,
			"jsonpath item method .%s() can only be applied to a numeric value", p.text)
	}
	d, err := decimal.FromText(v.Raw)
	if err != nil {
		return err
	}
	switch p.text {
	case "abs":
		if d.Negative {
			d = NegateNumeric(d)
		}
	default: // floor and ceiling
		whole := new(apd.Decimal).Set(d)
		if whole.Exponent < 0 {
			whole.Coeff.Quo(&whole.Coeff, decimal.PowerOfTen(int64(-whole.Exponent)))
			whole.Exponent = 0
		}
		step := int64(0)
		if cut := decimal.Compare(d, whole); cut < 0 && p.text == "floor" {
			step = -1
		} else if cut > 0 && p.text == "ceiling" {
			step = 1
		}
		if whole.Coeff.Sign() == 0 {
			whole.Negative = false
		}
		if d, err = AddNumeric(whole, NumericFromInt(step)); err != nil {
			return err
		}
	}
	return r.follow(p, numberValue(d), found)
}

// keyValue implements keyvalue(), which yields an object {key, value, id} for each member. id identifies the containing
// object.
func (r *pathRun) keyValue(p *pathItem, v *json.Value, found *[]*json.Value) error {
	if v.Kind != json.Object {
		return pathFailure(pgerror.JSONObjectNotFound,
			"jsonpath item method .keyvalue() can only be applied to an object")
	}
	id := int64(0)
	if v != r.root {
		r.objects++
		id = r.objects
	}
	for i := range v.Parsed().Fields {
		pair := &json.Value{Kind: json.Object, Fields: []json.Member{
			{Key: "id", Value: *numberValue(NumericFromInt(id))}, {Key: "key", Value: *stringValue(v.Fields[i].Key)},
			{Key: "value", Value: v.Fields[i].Value}}}
		if err := r.follow(p, pair, found); err != nil {
			return err
		}
	}
	return nil
}

// test evaluates a predicate.
func (r *pathRun) test(p *pathItem, v *json.Value) (truth, error) {
	defer r.dropOperands(r.foundBytes)
	silent := r.silent
	r.silent = true
	defer func() { r.silent = silent }()
	switch p.kind {
	case pathAnd, pathOr:
		decisive := truthOf(p.kind == pathOr)
		left, err := r.test(p.left, v)
		if err != nil || left == decisive {
			return left, err
		}
		right, err := r.test(p.right, v)
		if err != nil || right == decisive || left != isUnknown {
			return right, err
		}
		return isUnknown, nil
	case pathNot:
		t, err := r.test(p.left, v)
		if t != isUnknown {
			t = truthOf(t == isFalse)
		}
		return t, err
	case pathIsUnknown:
		t, err := r.test(p.left, v)
		return truthOf(t == isUnknown), err
	case pathExists:
		return r.exists(p.left, v)
	}
	return r.compare(p, v)
}

// exists evaluates exists(p). In lax mode, it stops at the first value.
func (r *pathRun) exists(p *pathItem, v *json.Value) (truth, error) {
	var found []*json.Value
	outer := r.onlyExistence
	if r.path.lax {
		r.onlyExistence = &found
	}
	err := r.run(p, v, r.path.lax, &found)
	r.onlyExistence = outer
	if err == errFound {
		return isTrue, nil
	}
	if _, soft := errors.AsType[pathError](err); soft {
		return isUnknown, nil
	}
	return truthOf(len(found) > 0), err
}

// compare tests each pair of values of the two operands. In lax mode, the first true pair decides the result. In strict
// mode, any unknown pair does.
func (r *pathRun) compare(p *pathItem, v *json.Value) (truth, error) {
	left, err := r.sequence(p.left, v)
	right := []*json.Value{nil}
	switch {
	case err != nil || p.right == nil:
	case p.kind == pathStartsWith: // An array is not unwrapped here.
		var prefix []*json.Value
		err = r.run(p.right, v, false, &prefix)
		right = prefix
	default:
		right, err = r.sequence(p.right, v)
	}
	if _, soft := errors.AsType[pathError](err); soft {
		return isUnknown, nil
	}
	if err != nil {
		return isUnknown, err
	}
	result, unknown := isFalse, false
	for _, x := range left {
		for _, y := range right {
			if err := r.ctx.Interrupted(); err != nil {
				return isUnknown, err
			}
			t, err := r.holds(p, x, y)
			switch {
			case err != nil:
				return isUnknown, err
			case t == isUnknown && !r.path.lax, t == isTrue && r.path.lax:
				return t, nil
			case t == isUnknown:
				unknown = true
			case t == isTrue:
				result = isTrue
			}
		}
	}
	if unknown && result == isFalse {
		return isUnknown, nil
	}
	return result, nil
}

var pathComparisons = map[string]func(order int) bool{
	"==": func(c int) bool { return c == 0 }, "!=": func(c int) bool { return c != 0 },
	"<": func(c int) bool { return c < 0 }, "<=": func(c int) bool { return c <= 0 },
	">": func(c int) bool { return c > 0 }, ">=": func(c int) bool { return c >= 0 },
}

// holds evaluates a comparison for one pair of values.
func (r *pathRun) holds(p *pathItem, x, y *json.Value) (truth, error) {
	switch p.kind {
	case pathStartsWith:
		if x.Kind != json.String || y.Kind != json.String {
			return isUnknown, nil
		}
		return truthOf(strings.HasPrefix(x.String, y.String)), nil
	case pathLikeRegex:
		if x.Kind != json.String {
			return isUnknown, nil
		}
		options := pathExpressionOptions(p.flags)
		if r.ctx != nil {
			options.Letters = r.ctx.Collation.Letters()
		}
		expression, err := regex.Compile(r.ctx, p.text, options)
		if err != nil {
			return isUnknown, err
		}
		found, err := expression.Matches(r.ctx, x.String)
		return truthOf(found), err
	}
	switch {
	case x.Kind != y.Kind && (x.Kind == json.Null || y.Kind == json.Null):
		return truthOf(p.text == "!="), nil
	case x.Kind != y.Kind || !x.IsScalar():
		return isUnknown, nil
	}
	c := 0
	switch x.Kind {
	case json.String:
		c = strings.Compare(x.String, y.String)
		if x.Typed != nil || y.Typed != nil {
			order, ok, err := r.compareDatetimes(PathDatetimeOf(x), PathDatetimeOf(y))
			if !ok {
				return isUnknown, err
			}
			c = order
		}
	case json.Boolean:
		c = int(bit(x.Bool)) - int(bit(y.Bool))
	case json.Number:
		a, err := decimal.FromText(x.Raw)
		if err != nil {
			return isUnknown, err
		}
		b, err := decimal.FromText(y.Raw)
		if err != nil {
			return isUnknown, err
		}
		c = decimal.Compare(a, b)
	}
	return truthOf(pathComparisons[p.text](c)), nil
}

func (p *pathItem) literal() *json.Value {
	switch p.kind {
	case pathString:
		return stringValue(p.text)
	case pathNumber:
		return &json.Value{Kind: json.Number, Raw: p.text}
	case pathBool:
		return truthValue(truthOf(p.text == "true"))
	}
	return truthValue(isUnknown)
}

func truthValue(t truth) *json.Value {
	switch t {
	case isTrue:
		return &json.Value{Kind: json.Boolean, Raw: "true", Bool: true}
	case isFalse:
		return &json.Value{Kind: json.Boolean, Raw: "false"}
	}
	return &json.Value{Kind: json.Null, Raw: "null"}
}

func stringValue(s string) *json.Value {
	return &json.Value{Kind: json.String, Raw: string(json.AppendString(nil, s)), String: s}
}

func numberValue(d *apd.Decimal) *json.Value {
	return &json.Value{Kind: json.Number, Raw: string(decimal.AppendText(nil, d))}
}

func pathTypeName(v *json.Value) string {
	if v.Typed != nil {
		return PathDatetimeOf(v).Type.SQLName
	}
	return v.Kind.String()
}

func defineJSONPaths() {
	define("jsonb_path_exists_opr", func(ctx *Context, a []Datum) (Datum, error) {
		return JSONPathExists(ctx, false, a[0].S, a[1].S, PathVariables{JSON: "{}"}, true)
	})
	define("jsonb_path_match_opr", func(ctx *Context, a []Datum) (Datum, error) {
		return JSONPathMatch(ctx, false, a[0].S, a[1].S, "{}", true)
	})
}
