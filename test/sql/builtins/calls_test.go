//go:build integration

// Package builtins calls every built-in function, operator, aggregate and cast with huge and pathological arguments.
// The list of calls comes from the registry behind pg_proc, pg_operator and pg_cast, which includes the functions of
// MySQL's dialect and of the extensions, so a new function is covered without a change here.
//
// TestUnderLoad sends the calls to a node from many connections and checks the node's memory and the timeouts.
// TestEachCall runs them one at a time without a node, and names those that are slow or allocate more than they
// reserve.
package builtins

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "github.com/cairndb/cairn/sql/feature/builtin"
	"github.com/cairndb/cairn/sql/types"
	_ "github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/test/harness/tier"
)

var (
	duration    = flag.Duration("duration", 0, "how long TestUnderLoad runs, with strict timeouts; 0 is a short run")
	connections = flag.Int("connections", 32, "number of connections of TestUnderLoad")
	largest     = flag.Int("largest", 8<<20, "size in bytes of the largest arguments of TestUnderLoad")
	only        = flag.String("only", "", "call only the functions whose signature matches this regular expression")
)

// A builtin is a function, an operator or an aggregate, an operation, or else a cast from its one argument.
type builtin struct {
	overload  *types.Overload
	args      []*types.T
	castTo    *types.T
	operation *operation
}

func (b builtin) String() string {
	if b.operation != nil {
		return fmt.Sprintf("%s(%s collate %s)", b.operation.name, b.args[0].SQLName, b.args[0].Collation)
	}
	if b.overload == nil {
		return b.args[0].SQLName + "::" + b.castTo.SQLName
	}
	return b.overload.Name + "(" + types.ArgumentList(b.args, nil) + ")"
}

// allBuiltins lists what can be called with arguments. The casts include those through the text form of each type.
func allBuiltins() []builtin {
	var all []builtin
	for _, o := range slices.Concat(types.AllFunctions(), types.AllCairnFunctions(), types.AllOperators()) {
		// These two would end the statements of other connections of the test.
		if len(o.Args) > 0 && o.Name != "pg_terminate_backend" && o.Name != "pg_cancel_backend" {
			all = append(all, builtin{overload: o, args: o.Args})
		}
	}
	cast := func(from, to *types.T) { all = append(all, builtin{args: []*types.T{from}, castTo: to}) }
	for _, c := range types.AllCasts() {
		from, _ := types.ByOID(c.From)
		to, _ := types.ByOID(c.To)
		cast(from, to)
	}
	for _, t := range types.All() {
		if !t.IsPseudo() {
			cast(types.Text, t)
			cast(t, types.Text)
		}
	}
	return selected(all)
}

// selected applies the flag -only.
func selected(all []builtin) []builtin {
	wanted := regexp.MustCompile(*only)
	return slices.DeleteFunc(all, func(b builtin) bool { return !wanted.MatchString(b.String()) })
}

// A call is a builtin with actual types and arguments.
type call struct {
	builtin
	types  []*types.T
	values []sample
}

func (c call) String() string {
	var b strings.Builder
	fmt.Fprint(&b, c.builtin, " of")
	for i, v := range c.values[:min(len(c.values), 6)] {
		fmt.Fprintf(&b, " %s::%s", v, c.types[i].SQLName)
		if c.types[i].Collation != nil {
			fmt.Fprint(&b, " collate ", c.types[i].Collation)
		}
	}
	return b.String()
}

// isLong reports whether an argument grows with the size.
func (c call) isLong() bool {
	return slices.ContainsFunc(c.values, func(s sample) bool { return s.unit != "" })
}

// A generator generates calls. It is not safe for concurrent use.
type generator struct {
	*rand.Rand
	long, short map[types.OID][]sample
}

func newGenerator(t testing.TB) *generator {
	return &generator{rand.New(rand.NewPCG(tier.Seed(t), 0)), map[types.OID][]sample{}, map[types.OID][]sample{}}
}

func pick[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

// call chooses types and arguments. It reports false if a type, such as internal, has no values.
func (g *generator) call(b builtin) (call, bool) {
	c := call{builtin: b}
	element, ranges := pick(g, types.Int4, types.Text, types.Text, types.Numeric, types.Date), types.Int4Range
	if slices.Contains(b.args, types.AnyRange) || slices.Contains(b.args, types.AnyMultirange) {
		ranges = pick(g, types.Int4Range, types.NumRange)
		element = ranges.Subtype
	}
	for _, declared := range b.args {
		c.types = append(c.types, g.actualType(declared, element, ranges))
	}
	if b.overload != nil && b.overload.Variadic && b.args[len(b.args)-1] == types.Any {
		for range pick(g, 0, 1, 2, 3, 5) {
			c.types = append(c.types, g.actualType(types.Any, element, ranges))
		}
	}
	collation := pick(g, nil, pick(g, collations...))
	for i, t := range c.types {
		if b.overload != nil {
			c.types[i] = t.WithCollation(collation, false)
		}
		if _, known := g.long[t.OID]; !known {
			g.long[t.OID], g.short[t.OID] = samplesOf(t)
		}
		choices := g.long[t.OID]
		if len(choices) == 0 || (len(g.short[t.OID]) > 0 && g.IntN(3) == 0) {
			choices = g.short[t.OID]
		}
		if len(choices) == 0 {
			return c, false
		}
		c.values = append(c.values, pick(g, choices...))
	}
	return c, true
}

// calls returns different calls of a builtin: some random ones, and one for each long sample of the first argument that
// has any. The other arguments of that type get the same sample, because equal values take longest to compare. A
// function gets only about most of these samples.
func (g *generator) calls(b builtin, random, most int) (calls []call) {
	seen := map[string]bool{}
	for n, systematic := -random, 1; n < systematic; n++ {
		if n > 0 && systematic > most && b.castTo == nil && g.IntN(systematic) >= most {
			continue
		}
		c, ok := g.call(b)
		if !ok {
			continue
		}
		first := slices.IndexFunc(c.types, func(t *types.T) bool { return t.Size < 0 && len(g.long[t.OID]) > 0 })
		if n >= 0 && first >= 0 {
			long := g.long[c.types[first].OID]
			systematic = max(systematic, len(long))
			for i, t := range c.types {
				if t.OID == c.types[first].OID {
					c.values[i] = long[n%len(long)]
				}
			}
		}
		if key := c.String(); !seen[key] {
			seen[key], calls = true, append(calls, c)
		}
	}
	return calls
}

// actualType returns a type for an argument that may be declared as polymorphic.
func (g *generator) actualType(declared, element, ranges *types.T) *types.T {
	switch declared.OID {
	case types.AnyOID:
		return pick(g, types.Text, types.Text, types.Text, types.Text, types.Int8, types.Int8, types.Numeric,
			types.Bytea, types.JSONB, types.ArrayTypeOf(element))
	case types.AnyArrayOID, types.AnyCompatibleArrayOID:
		return types.ArrayTypeOf(element)
	case types.AnyRangeOID:
		return ranges
	case types.AnyMultirangeOID:
		return ranges.Multirange
	}
	if declared.IsPolymorphic() {
		return element
	}
	return declared
}

// passesArray reports whether the last argument is the array of a variadic function.
func (c call) passesArray() bool {
	return c.overload != nil && c.overload.Variadic && c.args[len(c.args)-1] != types.Any
}
