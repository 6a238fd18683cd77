package ltree

import (
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

func defineLtree(d functions.Definitions) {
	d.Ordering(pathType)
	d.Scalar("nlevel(ltree)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(Levels(a[0].S))), nil
	})
	d.Scalar("ltree2text(ltree)", func(_ *types.Context, a []types.Datum) (types.Datum, error) { return a[0], nil })
	d.Scalar("text2ltree(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return a[0], Check(a[0].S)
	})
	for _, signature := range []string{
		"ltree_addltree(ltree,ltree)", "ltree_addtext(ltree,text)", "ltree_textadd(text,ltree)",
	} {
		d.Scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			for _, path := range a {
				if err := Check(path.S); err != nil {
					return types.DNull, err
				}
			}
			return functions.TextResult(Concatenate(a[0].S, a[1].S))
		})
	}
	d.Scalar("subltree(ltree,int4,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return functions.TextResult(Subpath(a[0].S, int(a[1].I), int(a[2].I)))
	})
	for _, third := range []string{"", ",int4"} {
		d.Scalar("subpath(ltree,int4"+third+")", subpath)
		d.Scalar("index(ltree,ltree"+third+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			from := append(a[:len(a):len(a)], types.Int(0))[2].I
			return types.Int(int64(Index(a[0].S, a[1].S, int(from)))), nil
		})
	}
	commonAncestor := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		paths := make([]string, len(a))
		for i := range a {
			paths[i] = a[i].S
		}
		ancestor, ok := CommonAncestor(paths)
		return types.Datum{S: ancestor, Null: !ok}, nil
	}
	for more := 1; more < 8; more++ {
		d.Scalar("lca(ltree"+strings.Repeat(",ltree", more)+")", commonAncestor)
	}
	d.Scalar("lca(_ltree)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		paths, err := ltreeElements(a[0])
		if err != nil {
			return types.DNull, err
		}
		return commonAncestor(ctx, paths)
	})
	defineLtreeTests(d)
}

// subpath takes an offset and an optional length, either of which counts from the end if it is negative.
func subpath(_ *types.Context, a []types.Datum) (types.Datum, error) {
	levels, start := Levels(a[0].S), int(a[1].I)
	for range 2 { // PostgreSQL 15 wraps around twice.
		if start < 0 {
			start += levels
		}
	}
	end := levels
	if len(a) == 3 && a[2].I < 0 {
		end += int(a[2].I)
	} else if len(a) == 3 {
		end = start + int(a[2].I)
	}
	return functions.TextResult(Subpath(a[0].S, start, end))
}

// ltreeElements returns the elements of an array of paths or patterns.
func ltreeElements(array types.Datum) ([]types.Datum, error) {
	if len(array.Array().Dims) > 1 {
		return nil, pgerror.New(pgerror.ArraySubscriptError, "array must be one-dimensional")
	}
	return functions.ElementsWithoutNulls(array)
}

var parseLquery, parseLtxtquery = functions.Cached(ParsePattern), functions.Cached(ParseSearch)

// A pathTest tests a path against the second argument of an operator.
type pathTest func(ctx *types.Context, path string, operand types.Datum) (bool, error)

// defineLtreeTests defines the operators that test a path, or each path of an array.
func defineLtreeTests(d functions.Definitions) {
	pathTests(d, "ltree", "ltree_isparent - _ltree_r_isparent _ltree_extract_isparent", func() pathTest {
		return func(_ *types.Context, path string, other types.Datum) (bool, error) {
			return IsAncestor(path, other.S), nil
		}
	})
	pathTests(d, "ltree", "ltree_risparent - _ltree_r_risparent _ltree_extract_risparent", func() pathTest {
		return func(_ *types.Context, path string, other types.Datum) (bool, error) {
			return IsAncestor(other.S, path), nil
		}
	})
	matcher := func() pathTest {
		return func(ctx *types.Context, path string, pattern types.Datum) (bool, error) {
			p, err := parseLquery(pattern.S)
			if err != nil {
				return false, err
			}
			return p.Matches(ctx, path)
		}
	}
	pathTests(d, "lquery", "ltq_regex ltq_rregex _ltq_rregex _ltq_extract_regex", matcher)
	pathTests(d, "_lquery", "lt_q_regex lt_q_rregex _lt_q_rregex -", func() pathTest {
		matches := matcher()
		return func(ctx *types.Context, path string, array types.Datum) (found bool, _ error) {
			patterns, err := ltreeElements(array)
			for i := 0; i < len(patterns) && err == nil && !found; i++ {
				found, err = matches(ctx, path, patterns[i])
			}
			return found, err
		}
	})
	pathTests(d, "ltxtquery", "ltxtq_exec ltxtq_rexec _ltxtq_rexec _ltxtq_extract_exec", func() pathTest {
		return func(ctx *types.Context, path string, search types.Datum) (bool, error) {
			s, err := parseLtxtquery(search.S)
			if err != nil {
				return false, err
			}
			return Finds(ctx, s, path)
		}
	})
}

// pathTests defines the functions for one test, whose second argument has the type operand. names lists, with - for
// one that does not exist: the function for a path, its commutator, the commutator of the function for an array, and
// the function that returns the first element that passes. The function for an array is named like the first one,
// with a leading underscore.
func pathTests(d functions.Definitions, operand, names string, newTest func() pathTest) {
	name := strings.Fields(names)
	single, array := name[0]+"(ltree,"+operand+")", "_"+name[0]+"(_ltree,"+operand+")"
	d.Bind(single, func([]*types.T, *types.T) types.EvalFunc {
		test := newTest()
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			passes, err := test(ctx, a[0].S, a[1])
			return types.Bool(passes), err
		}
	})
	first := func([]*types.T, *types.T) types.EvalFunc {
		test := newTest()
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			paths, err := ltreeElements(a[0])
			for _, path := range paths {
				if passes, err := test(ctx, path.S, a[1]); passes || err != nil {
					return path, err
				}
			}
			return types.DNull, err
		}
	}
	d.Bind(array, func(args []*types.T, ret *types.T) types.EvalFunc {
		eval := first(args, ret)
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			path, err := eval(ctx, a)
			return types.Bool(!path.Null), err
		}
	})
	if d.Commuted(name[2]+"("+operand+",_ltree)", array); name[1] != "-" {
		d.Commuted(name[1]+"("+operand+",ltree)", single)
	}
	if name[3] != "-" {
		d.Bind(name[3]+"(_ltree,"+operand+")", first)
	}
}
