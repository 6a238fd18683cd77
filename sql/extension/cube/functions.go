package cube

import (
	"cmp"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

func cubeOf(c Cube) types.Datum { return types.String(c.Encode()) }

// onCube defines a function whose first argument is a cube. eval receives the other arguments.
func onCube(d functions.Definitions, signature string, eval func(c Cube, a []types.Datum) (types.Datum, error)) {
	d.Scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return eval(Decode(a[0].S), a[1:])
	})
}

// onCubes defines a function of two cubes. datum converts its result.
func onCubes[R any](d functions.Definitions, name string, eval func(a, b Cube) R, datum func(R) types.Datum) {
	onCube(d, name+"(cube,cube)", func(c Cube, a []types.Datum) (types.Datum, error) {
		return datum(eval(c, Decode(a[0].S))), nil
	})
}

func defineCube(d functions.Definitions) {
	d.Ordering(cubeType)
	defineCubeConstructors(d)
	onCubes(d, "cube_contains", Cube.Contains, types.Bool)
	d.Commuted("cube_contained(cube,cube)", "cube_contains(cube,cube)")
	onCubes(d, "cube_overlap", Overlaps, types.Bool)
	onCubes(d, "cube_union", Union, cubeOf)
	onCubes(d, "cube_inter", Intersection, cubeOf)
	onCubes(d, "cube_distance", Distance, types.Float)
	onCubes(d, "distance_taxicab", TaxicabDistance, types.Float)
	onCubes(d, "distance_chebyshev", ChebyshevDistance, types.Float)
	onCube(d, "cube_size(cube)", func(c Cube, _ []types.Datum) (types.Datum, error) {
		return types.Float(c.Volume()), nil
	})
	onCube(d, "cube_dim(cube)", func(c Cube, _ []types.Datum) (types.Datum, error) {
		return types.Int(int64(c.Dimensions())), nil
	})
	onCube(d, "cube_is_point(cube)", func(c Cube, _ []types.Datum) (types.Datum, error) {
		return types.Bool(c.IsPoint()), nil
	})
	onCube(d, "cube_enlarge(cube,float8,int4)", func(c Cube, a []types.Datum) (types.Datum, error) {
		return cubeOf(c.Enlarge(a[0].Float(), int(a[1].I))), nil
	})
	for name, coordinate := range map[string]func(Cube, int) float64{"ll": Cube.Low, "ur": Cube.High} {
		onCube(d, "cube_"+name+"_coord(cube,int4)", func(c Cube, a []types.Datum) (types.Datum, error) {
			return types.Float(coordinate(c, int(a[0].I)-1)), nil
		})
	}
	onCube(d, "cube_coord(cube,int4)", func(c Cube, a []types.Datum) (types.Datum, error) {
		if n := int(a[0].I); n >= 1 && n <= 2*c.Dimensions() {
			return types.Float(append(c.First, c.Second...)[n-1]), nil
		}
		return types.DNull, pgerror.Newf(pgerror.ArraySubscriptError, "cube index %d is out of bounds", a[0].I)
	})
	onCube(d, "cube_coord_llur(cube,int4)", func(c Cube, a []types.Datum) (types.Datum, error) {
		n, coordinate := int(max(a[0].I, -a[0].I)), c.Low
		if n == 0 {
			return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "zero cube index is not defined")
		} else if n%2 == 0 {
			coordinate = c.High
		}
		return types.Float(coordinate((n-1)/2) * float64(cmp.Compare(a[0].I, 0))), nil
	})
}

// cubeElements returns the elements of an array that has one for each dimension of a cube. tooLong is the message if
// there are too many.
func cubeElements(array types.Datum, tooLong string) ([]types.Datum, error) {
	elements, err := functions.ElementsWithoutNulls(array)
	switch {
	case err != nil:
		return nil, pgerror.New(pgerror.ArraySubscriptError, "cannot work with arrays containing NULLs")
	case len(elements) > MaxDimensions:
		return nil, TooManyDimensions(tooLong)
	}
	return elements, nil
}

func defineCubeConstructors(d functions.Definitions) {
	// extend adds a dimension with one or two coordinates.
	extend := func(c Cube, a []types.Datum) (types.Datum, error) {
		if c.Dimensions() == MaxDimensions {
			return types.DNull, TooManyDimensions("can't extend cube")
		}
		if len(a) == 1 && c.IsPoint() {
			return cubeOf(Point(append(c.First, a[0].Float()))), nil
		}
		return cubeOf(Cube{
			First: append(c.First, a[0].Float()), Second: append(c.Second, a[len(a)-1].Float()),
		}), nil
	}
	for _, coordinates := range []string{"float8", "float8,float8"} {
		onCube(d, "cube(cube,"+coordinates+")", extend)
		d.Scalar("cube("+coordinates+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return extend(Cube{}, a)
		})
	}
	d.Scalar("cube(_float8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		corner, err := cubeElements(a[0], "array is too long")
		return cubeOf(Point(functions.Floats(corner))), err
	})
	d.Scalar("cube(_float8,_float8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		first, err := cubeElements(a[0], "can't extend cube")
		second, failed := cubeElements(a[1], "can't extend cube")
		if err = cmp.Or(err, failed); err == nil && len(first) != len(second) {
			err = pgerror.New(pgerror.ArraySubscriptError, "UR and LL arrays must be of same length")
		}
		return cubeOf(Cube{First: functions.Floats(first), Second: functions.Floats(second)}), err
	})
	onCube(d, "cube_subset(cube,_int4)", func(c Cube, a []types.Datum) (types.Datum, error) {
		dimensions, err := cubeElements(a[0], "array is too long")
		var subset Cube
		for _, n := range dimensions {
			if n.I < 1 || n.I > int64(c.Dimensions()) {
				return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "Index out of bounds")
			}
			subset.First, subset.Second = append(subset.First, c.First[n.I-1]), append(subset.Second, c.Second[n.I-1])
		}
		return cubeOf(subset), err
	})
}
