package functions

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// defineArrayOrder defines the functions that rearrange the first dimension of an array.
func defineArrayOrder(d Definitions) {
	d.Scalar("array_reverse(anyarray)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		items := itemsOf(a[0].Array())
		slices.Reverse(items)
		return withItems(a[0].Array(), items), nil
	})
	d.Scalar("array_shuffle(anyarray)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return withItems(a[0].Array(), shuffledItems(ctx, a[0].Array())), nil
	})
	d.Scalar("array_sample(anyarray,int4)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		items, n := shuffledItems(ctx, a[0].Array()), int(a[1].I)
		if n < 0 || n > len(items) {
			return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "sample size must be between 0 and %d",
				len(items))
		}
		sample := withItems(a[0].Array(), items[:n])
		if n > 0 {
			sample.Array().Bounds[0] = 1
		}
		return sample, nil
	})
	for _, options := range []string{"", ",bool", ",bool,bool"} {
		d.Bind("array_sort(anyarray"+options+")", sortArray)
	}
}

// itemsOf returns the elements for each subscript of the first dimension.
func itemsOf(a *types.Array) [][]types.Datum {
	if len(a.Elems) == 0 {
		return nil
	}
	return slices.Collect(slices.Chunk(a.Elems, len(a.Elems)/int(a.Dims[0])))
}

func shuffledItems(ctx *types.Context, a *types.Array) [][]types.Datum {
	items := itemsOf(a)
	generatorOf(ctx).Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	return items
}

// withItems returns a new array with the lower bounds of a and some of its items.
func withItems(a *types.Array, items [][]types.Datum) types.Datum {
	out := &types.Array{Elem: a.Elem, Elems: slices.Concat(items...)}
	if len(items) > 0 {
		out.Dims, out.Bounds = slices.Clone(a.Dims), slices.Clone(a.Bounds)
		out.Dims[0] = int32(len(items))
	}
	return types.ArrayOf(out)
}

// sortArray binds array_sort(array, descending, nulls_first).
func sortArray(args []*types.T, _ *types.T) types.EvalFunc {
	t := args[0].Elem
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		array, descending := a[0].Array(), len(a) > 1 && a[1].Bool()
		items := itemsOf(array)
		if len(items) > 1 && !t.HasOrder() {
			return types.DNull, pgerror.Newf(pgerror.UndefinedFunction,
				"could not identify a comparison function for type %s", t.SQLName)
		}
		nullOrder := 1
		if len(a) > 2 && a[2].Bool() != descending && len(array.Dims) == 1 {
			nullOrder = -1
		}
		err := t.Collation.Conflict()
		compare := func(x, y types.Datum) int {
			if x.Null || y.Null {
				return nullOrder * int(types.Bool(x.Null).I-types.Bool(y.Null).I)
			}
			if err == nil {
				err = ctx.Interrupted()
			}
			if err == nil {
				err = types.CheckOrdered(t, x, y)
			}
			if err != nil {
				return 0
			}
			var order int
			order, err = ctx.Compare(t, x, y)
			return order
		}
		slices.SortFunc(items, func(x, y []types.Datum) int {
			if descending {
				x, y = y, x
			}
			return slices.CompareFunc(x, y, compare)
		})
		return withItems(array, items), err
	}
}
