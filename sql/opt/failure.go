package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// Conditions and values may fail for some rows: a division by zero, a text that is no
// number. A query must not fail for rows that other conditions keep from it, as far as
// PostgreSQL doesn't.

// mayFail reports whether evaluating s can be an error for some row. An overflow of a sum
// or a product is taken to be out of question.
func mayFail(s Scalar) bool {
	return anyScalar(s, func(x Scalar) bool {
		switch e := x.(type) {
		case *Call:
			return callMayFail(e)
		case *Cast:
			return !e.Cast.Relabel && !isText(e.Cast.To) &&
				!types.CanCast(e.Input.Type(), e.Cast.To, types.ImplicitCast)
		case *Subquery:
			return e.Kind == One // of several rows
		case *DomainValue:
			return true
		}
		return false
	})
}

func callMayFail(c *Call) bool {
	switch c.Function.Name {
	case "=", "<>", "<", "<=", ">", ">=", "+", "-", "*", "||", "~~", "!~~", "~~*", "!~~*", "->", "->>", "@>", "<@",
		"&&", "lower", "upper", "length", "char_length", "btrim", "abs", "date_part", "extract", "date_trunc":
		return false
	case "/", "%":
		divisor, ok := c.Arguments[len(c.Arguments)-1].(*Constant)
		return !ok || !divisor.Value.Null && isZero(divisor)
	}
	return true
}

func isZero(k *Constant) bool {
	switch k.T.Family {
	case types.IntFamily:
		return k.Value.I == 0
	case types.FloatFamily:
		return k.Value.Float() == 0
	case types.DecimalFamily:
		return k.Value.Decimal().IsZero()
	}
	return true
}

// queryMayFail is mayFail for all that a query computes.
func queryMayFail(n Node) bool { return anyNodeScalar(n, mayFail) }

// guardedKey returns a join key that is computed only for rows that meet the join's conditions on the key's own side,
// if it can fail. For other rows it is NULL, which matches nothing. For example, d <> 0 guards the key 10 / d in
// a LEFT JOIN b ON a.d <> 0 AND b.id = 10 / a.d.
func guardedKey(key Scalar, conditions []Scalar, side columnSet) Scalar {
	guards, _ := split(conditions, func(c Scalar) bool { return columnsOf(c).within(side) && notVolatile(c) })
	if len(guards) == 0 || !mayFail(key) {
		return key
	}
	return &Case{Whens: []When{{Condition: conjunction(cheapestFirst(guards)), Result: key}}, T: key.Type()}
}

// cheapestFirst puts conditions into the order in which they are checked: those with the
// fewest calls first, otherwise as they are written. People rely on it, for PostgreSQL
// does so: d <> 0 guards 1/d > 0 wherever it stands.
func cheapestFirst(conditions []Scalar) []Scalar {
	if len(conditions) < 2 {
		return conditions
	}
	costs := make(map[Scalar]int, len(conditions))
	for _, c := range conditions {
		costs[c] = callsIn(c)
	}
	byCost := func(a, b Scalar) int { return costs[a] - costs[b] }
	if slices.IsSortedFunc(conditions, byCost) {
		return conditions
	}
	sorted := slices.Clone(conditions)
	slices.SortStableFunc(sorted, byCost)
	return sorted
}

// subqueryCalls is what a subquery counts among calls.
const subqueryCalls = 1000

func callsIn(s Scalar) int {
	n := 0
	switch x := s.(type) {
	case *Call, *Distinct, *NullIf:
		n = 1
	case *Cast:
		if !x.Cast.Relabel {
			n = 1
		}
	case *InList:
		n = max(1, len(x.Items)/2)
	case *AnyAll:
		n = 5
	case *Subquery:
		n = subqueryCalls
	}
	scalarChildren(s, func(x Scalar) { n += callsIn(x) })
	return n
}
