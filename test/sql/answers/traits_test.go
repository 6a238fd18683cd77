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
	overflows := []string{"22003", "22008"}
	switch {
	case o.Has(types.Total) || o.Compares != "":
		return []string{}
	case o.Has(types.Overflows):
		return overflows
	case o.Has(types.ChecksFirstArgument):
		return append(overflows, "22023", "0A000")
	case o.Has(types.ChecksSecondArgument):
		return append(overflows, "22012", "22025")
	case o.Meaning == types.Divide || o.Meaning == types.Modulo:
		return append(overflows, "22012")
	}
	return nil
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
		for _, texts := range combinations(call.signature, 400, domainsOf(o.Name, names)) {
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
