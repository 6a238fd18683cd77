package exec

import (
	"math/rand"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestJoins compares every kind and method with a naive join of random rows.
func TestJoins(t *testing.T) {
	random := rand.New(rand.NewSource(int64(tier.Seed(t))))
	ts := []*types.T{types.Int4, types.Int4}
	side := func(n int) [][]types.Datum {
		var rows [][]types.Datum
		for k := range n {
			row := []types.Datum{i(random.Int63n(int64(n/3 + 1))), i(int64(k))}
			if random.Intn(10) == 0 {
				row[0] = types.DNull
			}
			rows = append(rows, row)
		}
		slices.SortStableFunc(rows, func(a, b []types.Datum) int { // a merge join needs sorted input
			if a[0].Null || b[0].Null {
				return compareNulls(a[0].Null, b[0].Null, false)
			}
			return int(a[0].I - b[0].I)
		})
		return rows
	}
	for _, sizes := range [][2]int{{0, 0}, {0, 5}, {5, 0}, {7, 9}, {100, 60}, {2500, 40}, {40, 2500}} {
		left, right := side(sizes[0]), side(sizes[1])
		for kind := plan.Inner; kind <= plan.Anti; kind++ {
			for _, method := range []plan.JoinMethod{plan.Hash, plan.Merge, plan.NestedLoop} {
				for variant := range 3 { // plain; with a residual condition; NULLs equal
					p := &planning{}
					l, r := p.values(ts, left...), p.values(ts, right...)
					j := &plan.Join{Kind: kind, Method: method, Left: l, Right: r}
					equal := callOf(operator("int4eq", types.Boolean, types.Int4, types.Int4), p.variable(l.Columns[0]),
						p.variable(r.Columns[0]))
					if method == plan.NestedLoop {
						if variant == 2 {
							continue
						}
						j.On = append(j.On, equal)
					} else {
						j.EqualLeft, j.EqualRight, j.NullEqual = l.Columns[:1], r.Columns[:1], variant == 2
					}
					if variant == 1 {
						j.On = append(j.On,
							callOf(operator("int4lt", types.Boolean, types.Int4, types.Int4), p.variable(l.Columns[1]),
								p.variable(r.Columns[1])))
					}
					rows, _, err := collect(t, testEnv(newFakeTxn(), nil), p.plan(j))
					if err != nil {
						t.Fatal(err)
					}
					want := naiveJoin(kind, left, right, func(a, b []types.Datum) bool {
						equal := !a[0].Null && !b[0].Null && a[0].I == b[0].I
						bothNull := a[0].Null && b[0].Null
						same := equal || (variant == 2 && bothNull)
						return same && (variant != 1 || a[1].I < b[1].I)
					})
					got := strings.Split(show(rows), "\n")
					expected := strings.Split(show(want), "\n")
					if kind != plan.Full && kind != plan.Right {
						// The left side's order is kept.
						if !slices.IsSortedFunc(rows, func(a, b []types.Datum) int {
							return cmpOrder(left, a[1].I, b[1].I)
						}) {
							t.Errorf("kind %d, method %d: order is lost", kind, method)
						}
					}
					slices.Sort(got)
					slices.Sort(expected)
					if !slices.Equal(got, expected) {
						t.Fatalf("kind %d, method %d, variant %d, %v: %d rows, want %d", kind, method, variant, sizes,
							len(got), len(expected))
					}
				}
			}
		}
	}
}

func cmpOrder(left [][]types.Datum, a, b int64) int {
	at := func(id int64) int {
		return slices.IndexFunc(left, func(row []types.Datum) bool { return row[1].I == id })
	}
	return at(a) - at(b)
}

func naiveJoin(kind plan.JoinKind, left, right [][]types.Datum, match func(a, b []types.Datum) bool) [][]types.Datum {
	var out [][]types.Datum
	null := []types.Datum{types.DNull, types.DNull}
	matched := make([]bool, len(right))
	for _, l := range left {
		any := false
		for k, r := range right {
			if !match(l, r) {
				continue
			}
			matched[k] = true
			if kind != plan.Semi && kind != plan.Anti {
				out = append(out, append(slices.Clone(l), r...))
			}
			any = true
		}
		switch {
		case kind == plan.Semi && any, kind == plan.Anti && !any:
			out = append(out, l)
		case !any && (kind == plan.Left || kind == plan.Full):
			out = append(out, append(slices.Clone(l), null...))
		}
	}
	for k, r := range right {
		if !matched[k] && (kind == plan.Right || kind == plan.Full) {
			out = append(out, append(slices.Clone(null), r...))
		}
	}
	return out
}

// A consumer that needs no order lets the left input of a join read in parallel, unless the join merges.
func TestAnyOrderStopsAtMergeJoins(t *testing.T) {
	table := new(fakeCatalog).add(100, "t", catalog.Column{Name: "k", Type: types.Int4})
	joins := []plan.Join{{Method: plan.NestedLoop, Lateral: true}, {Method: plan.NestedLoop, SingleRight: true}}
	for method := plan.Hash; method <= plan.NestedLoop; method++ {
		joins = append(joins, plan.Join{Method: method})
	}
	for _, j := range joins {
		p := &planning{}
		left, right := p.scan(table, &table.Primary), p.scan(table, &table.Primary)
		left.Cost, j.Left, j.Right = minBloomFilterRows, left, right
		if j.Method != plan.NestedLoop {
			j.EqualLeft, j.EqualRight = left.Output(), right.Output()
		}
		sort := &plan.Sort{Input: &j, Keys: []plan.OrderKey{{ID: left.Columns[0].ID}}}
		prepared, err := Prepare(t.Context(), nil, p.plan(sort))
		if err != nil {
			t.Fatal(err)
		}
		if anyOrder := prepared.stats[left].op.(*scan).anyOrder; anyOrder == (j.Method == plan.Merge) {
			t.Errorf("%+v: the left input may be read in any order: %v", j, anyOrder)
		}
	}
}
