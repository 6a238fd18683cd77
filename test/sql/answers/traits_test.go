package answers

import (
	"slices"
	"strings"
	"testing"

	_ "github.com/cairndb/cairn/sql/feature/builtin"
	"github.com/cairndb/cairn/sql/pgerror"
	_ "github.com/cairndb/cairn/sql/session/replication"
	"github.com/cairndb/cairn/sql/types"
)

// TestTraits checks on boundary values that the functions keep the promises on which optimizations rely.
func TestTraits(t *testing.T) {
	if stray := types.StrayDeclarations(); len(stray) > 0 {
		t.Errorf("these declarations stand for no function: %v", stray)
	}
	checked := 0
	for _, o := range slices.Concat(types.AllFunctions(), types.AllOperators()) {
		isAggregate := o.Accumulate != nil && o.Traits != 0
		if !isAggregate && (o.Kind != types.ScalarFunction || permittedErrors(o) == nil) {
			continue
		}
		for _, call := range callsOf(o) {
			checked++
			if isAggregate {
				call.checkAggregate(t)
			} else {
				call.checkErrors(t)
			}
		}
	}
	if checked < 500 {
		t.Errorf("only %d signatures were checked", checked)
	}
}

// permittedErrors returns the SQLSTATEs that a function may raise, or nil if it may raise any.
func permittedErrors(o *types.Overload) []string {
	if o.Meaning == types.Divide || o.Meaning == types.Modulo {
		return []string{"22003", "22012"}
	}
	if o.Compares != "" {
		return []string{}
	}
	return errorsOfTraits(o.Traits)
}

func errorsOfTraits(traits types.Traits) (permitted []string) {
	for trait, codes := range map[types.Traits]string{
		types.Total: "", types.Overflows: "22003 22008", types.ChecksFirstArgument: "22023 0A000",
		types.ChecksSecondArgument: "22012 22025",
	} {
		if traits&trait != 0 {
			permitted = append(append([]string{}, permitted...), strings.Fields(codes)...)
		}
	}
	return permitted
}

// TestTraitsOfCasts checks the casts between all types with boundary values, also with modifiers.
func TestTraitsOfCasts(t *testing.T) {
	var sources, targets []*types.T
	for name := range values {
		if from, ok := types.ByName(name); ok {
			sources = append(sources, from)
		}
	}
	for _, c := range types.AllCasts() {
		to, _ := types.ByOID(c.To)
		if !slices.Contains(sources, to) && !slices.Contains(targets, to) {
			targets = append(targets, to)
		}
	}
	for name, typmod := range map[string]int32{
		"numeric": 5<<16 + 2 + 4, "_numeric": 5<<16 + 2 + 4, "varchar": 5, "bpchar": 5, "bit": 1, "varbit": 1,
		"timestamp": 0, "timestamptz": 0, "time": 0, "interval": 0x7fff << 16,
	} {
		to, _ := types.ByName(name)
		targets = append(targets, to.WithTypmod(typmod))
	}
	checked := 0
	for _, from := range sources {
		for _, to := range slices.Concat(sources, targets) {
			for _, context := range []types.CastContext{types.AssignmentCast, types.ExplicitCast} {
				if cast, ok := types.FindCast(from, to, context); ok && cast.Traits != 0 {
					checked++
					checkCast(t, cast, values[from.Name])
				}
			}
		}
	}
	if checked < 500 {
		t.Errorf("only %d casts were checked", checked)
	}
}

func checkCast(t *testing.T, cast *types.BoundCast, texts []string) {
	for _, text := range texts {
		list, ok := parsed([]*types.T{cast.From}, []string{text})
		if !ok {
			continue
		}
		_, err := cast.Eval(&types.Context{}, list[0])
		if err != nil && !slices.Contains(errorsOfTraits(cast.Traits), pgerror.Code(err)) {
			t.Errorf("the cast of %q from %s to %s has failed against its traits: %v", text, cast.From, cast.To, err)
		}
	}
}

// A localCall is a function with lists of arguments, which is evaluated without a server.
type localCall struct {
	*types.Bound
	signature string
	lists     [][]types.Datum
}

// callsOf returns a call for each list of built-in types that the arguments of a function can have.
func callsOf(o *types.Overload) (calls []localCall) {
	var declared []string
	for _, t := range o.Args {
		declared = append(declared, t.Name)
	}
	for _, names := range concrete(strings.Join(declared, " ")) {
		var arguments []*types.T
		for _, name := range names {
			t, ok := types.ByName(name)
			if !ok {
				t, _ = types.MemberType(name)
			}
			arguments = append(arguments, t)
		}
		if slices.Contains(arguments, nil) {
			continue
		}
		f, err := types.ResolveAmong([]*types.Overload{o}, o.Name, arguments, nil, false)
		if err != nil {
			continue
		}
		call := localCall{Bound: f, signature: o.Name + "(" + strings.Join(names, ", ") + ")"}
		domains := domainsOf(o.Name, names)
		for i, name := range names {
			if name == "json" { // It accepts strings that cannot be converted to text.
				domains[i] = append(domains[i], `{"a": "\u0000"}`, `["\u0000"]`)
			}
		}
		for _, texts := range combinations(call.signature, 400, domains) {
			if list, ok := parsed(arguments, texts); ok {
				call.lists = append(call.lists, list)
			}
		}
		calls = append(calls, call)
	}
	return calls
}

func parsed(ts []*types.T, texts []string) (list []types.Datum, ok bool) {
	for i, text := range texts {
		d, err := types.Parse(&types.Context{}, ts[i], text)
		if err != nil || text == null {
			return nil, false
		}
		list = append(list, d)
	}
	return list, true
}

func (c localCall) checkError(t *testing.T, err error) {
	permitted := permittedErrors(c.Overload)
	if err != nil && permitted != nil && !slices.Contains(permitted, pgerror.Code(err)) {
		t.Fatalf("%s has failed against its declaration: %v", c.signature, err)
	}
}

func (c localCall) checkErrors(t *testing.T) {
	for _, list := range c.lists {
		_, err := c.Call(&types.Context{}, list)
		c.checkError(t, err)
	}
}

// aggregate reports false if the aggregate has failed.
func (c localCall) aggregate(t *testing.T, rows ...[]types.Datum) (types.Datum, bool) {
	ctx, state := &types.Context{}, c.NewAccumulator()
	for _, row := range rows {
		if err := state.Add(ctx, row); err != nil {
			c.checkError(t, err)
			return types.DNull, false
		}
	}
	result, err := state.Result(ctx)
	c.checkError(t, err)
	return result, err == nil
}

func (c localCall) checkAggregate(t *testing.T) {
	if empty, _ := c.aggregate(t); empty.Null == c.Has(types.ZeroWithoutRows) || empty.I != 0 {
		t.Errorf("the result of %s for no rows contradicts its declaration", c.signature)
	}
	for i := 2; i < len(c.lists); i++ {
		x, y, z := c.lists[i-2], c.lists[i-1], c.lists[i]
		want, ok := c.aggregate(t, x, y, z)
		check := func(trait string, rows ...[]types.Datum) {
			if got, ok := c.aggregate(t, rows...); ok && types.Compare(c.Return, want, got) != 0 {
				t.Errorf("%s lacks the trait %s", c.signature, trait)
			}
		}
		if ok && c.Has(types.IgnoresOrder) && c.Return.Family != types.FloatFamily {
			check("IgnoresOrder", z, x, y)
		}
		if ok && c.Has(types.Combines) {
			part, _ := c.aggregate(t, y, z)
			check("Combines", x, []types.Datum{part})
		}
	}
}
