package intarray

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

// integerSet sorts a list and removes its duplicates, in place.
func integerSet(list []int64) []int64 {
	slices.Sort(list)
	return slices.Compact(list)
}

// memberOf returns the function that tests for the elements of a list, which it sorts.
func memberOf(list []int64) func(int64) bool {
	slices.Sort(list)
	return func(n int64) bool {
		_, found := slices.BinarySearch(list, n)
		return found
	}
}

func integerArray(list []int64) types.Datum {
	elements := make([]types.Datum, len(list))
	for i, n := range list {
		elements[i] = types.Int(n)
	}
	return types.ArrayOf(types.NewArray(types.Int4, elements))
}

// reshaped is like integerArray, but keeps the lower bounds of an argument, and its dimensions if the length is the
// same.
func reshaped(list []int64, like types.Datum) types.Datum {
	result, old := integerArray(list), like.Array()
	if a := result.Array(); len(list) == len(old.Elems) {
		a.Dims, a.Bounds = old.Dims, old.Bounds
	} else if len(list) > 0 {
		a.Dims, a.Bounds = append(a.Dims, slices.Repeat([]int32{1}, len(old.Dims)-1)...), old.Bounds
	}
	return result
}

// onIntegers defines a function of intarray. eval receives copies of the elements of the first two arguments, in any
// number of dimensions. An integer counts as one element.
func onIntegers(d functions.Definitions, signature string, eval func(x, y []int64, a []types.Datum) types.Datum) {
	d.Scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		var lists [2][]int64
		for i, argument := range a[:min(len(a), 2)] {
			if argument.Ref == nil {
				lists[i] = []int64{argument.I}
				continue
			}
			elements, err := functions.ElementsWithoutNulls(argument)
			if err != nil {
				return types.DNull, err
			}
			for _, e := range elements {
				lists[i] = append(lists[i], e.I)
			}
		}
		return eval(lists[0], lists[1], a), nil
	})
}

func defineIntarray(d functions.Definitions) {
	defineIntegerSets(d)
	d.Scalar("icount(_int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(len(a[0].Array().Elems))), nil
	})
	onIntegers(d, "intset(int4)", func(x, _ []int64, _ []types.Datum) types.Datum { return integerArray(x) })
	for name, descending := range map[string]bool{"sort": false, "sort_asc": false, "sort_desc": true} {
		onIntegers(d, name+"(_int4)", func(x, _ []int64, a []types.Datum) types.Datum {
			if slices.Sort(x); descending {
				slices.Reverse(x)
			}
			return reshaped(x, a[0])
		})
	}
	d.Scalar("sort(_int4,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		direction := strings.ToLower(a[1].S)
		if direction == "asc" || direction == "desc" {
			return d["sort_"+direction+"(_int4)"].Eval(ctx, a[:1])
		}
		if elements, err := functions.ElementsWithoutNulls(a[0]); err != nil || len(elements) < 2 {
			return a[0], err
		}
		return types.DNull, pgerror.New(pgerror.InvalidParameterValue, `second parameter must be "ASC" or "DESC"`)
	})
	onIntegers(d, "uniq(_int4)", func(x, _ []int64, a []types.Datum) types.Datum {
		return reshaped(slices.Compact(x), a[0])
	})
	onIntegers(d, "idx(_int4,int4)", func(x, y []int64, _ []types.Datum) types.Datum {
		return types.Int(int64(slices.Index(x, y[0]) + 1))
	})
	onIntegers(d, "subarray(_int4,int4)", subarray)
	onIntegers(d, "subarray(_int4,int4,int4)", subarray)
	for _, signature := range []string{"intarray_push_elem(_int4,int4)", "intarray_push_array(_int4,_int4)"} {
		onIntegers(d, signature, func(x, y []int64, _ []types.Datum) types.Datum {
			return integerArray(append(x, y...))
		})
	}
	onIntegers(d, "intarray_del_elem(_int4,int4)", func(x, y []int64, a []types.Datum) types.Datum {
		return reshaped(slices.DeleteFunc(x, memberOf(y)), a[0])
	})
	d.Bind("boolop(_int4,query_int)", func([]*types.T, *types.T) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			q, err := parseQueryInt(a[1].S)
			if err != nil {
				return types.DNull, err
			}
			elements, err := functions.ElementsWithoutNulls(a[0])
			list := make([]int64, len(elements))
			for i, e := range elements {
				list[i] = e.I
			}
			has := memberOf(list)
			return types.Bool(q.Holds(func(e Element) bool { return has(int64(e)) })), err
		}
	})
	d.Commuted("rboolop(query_int,_int4)", "boolop(_int4,query_int)")
	d.Scalar("querytree(query_int)", func(*types.Context, []types.Datum) (types.Datum, error) {
		return types.DNull, pgerror.New(pgerror.FeatureNotSupported, "querytree is no longer implemented")
	})
}

func defineIntegerSets(d functions.Definitions) {
	onIntegers(d, "_int_contains(_int4,_int4)", func(x, y []int64, _ []types.Datum) types.Datum {
		return types.Bool(len(slices.DeleteFunc(y, memberOf(x))) == 0)
	})
	d.Commuted("_int_contained(_int4,_int4)", "_int_contains(_int4,_int4)")
	onIntegers(d, "_int_overlap(_int4,_int4)", func(x, y []int64, _ []types.Datum) types.Datum {
		return types.Bool(slices.ContainsFunc(x, memberOf(y)))
	})
	for name, same := range map[string]bool{"_int_same": true, "_int_different": false} {
		onIntegers(d, name+"(_int4,_int4)", func(x, y []int64, _ []types.Datum) types.Datum {
			slices.Sort(x)
			slices.Sort(y)
			return types.Bool(slices.Equal(x, y) == same)
		})
	}
	for _, signature := range []string{"_int_union(_int4,_int4)", "intset_union_elem(_int4,int4)"} {
		onIntegers(d, signature, func(x, y []int64, _ []types.Datum) types.Datum {
			return integerArray(integerSet(append(x, y...)))
		})
	}
	for name, remove := range map[string]bool{"_int_inter": false, "intset_subtract": true} {
		onIntegers(d, name+"(_int4,_int4)", func(x, y []int64, _ []types.Datum) types.Datum {
			has := memberOf(y)
			return integerArray(slices.DeleteFunc(integerSet(x), func(n int64) bool { return has(n) == remove }))
		})
	}
}

// subarray takes a start, counted from 1, and an optional length. Either counts from the end if it is negative.
func subarray(list, _ []int64, a []types.Datum) types.Datum {
	n := int64(len(list))
	start, end := a[1].I, n
	if start > 0 {
		start--
	} else if start < 0 {
		start += n
	}
	if len(a) == 3 && a[2].I < 0 {
		end += a[2].I
	} else if len(a) == 3 && a[2].I > 0 {
		end = min(start+a[2].I, n)
	}
	start = max(start, 0)
	if start >= end {
		return integerArray(nil)
	}
	return integerArray(list[start:end])
}

var parseQueryInt = functions.Cached(ParseQuery)
