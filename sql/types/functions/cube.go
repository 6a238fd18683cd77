package functions

import (
	"cmp"
	"math"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/cube"
)

func cubeOf(c cube.Cube) types.Datum { return types.String(c.Encode()) }

// onCube defines a function whose first argument is a cube. eval receives the other arguments.
func (d definitions) onCube(signature string, eval func(c cube.Cube, a []types.Datum) (types.Datum, error)) {
	d.scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return eval(cube.Decode(a[0].S), a[1:])
	})
}

// onCubes defines a function of two cubes. datum converts its result.
func onCubes[R any](d definitions, name string, eval func(a, b cube.Cube) R, datum func(R) types.Datum) {
	d.onCube(name+"(cube,cube)", func(c cube.Cube, a []types.Datum) (types.Datum, error) {
		return datum(eval(c, cube.Decode(a[0].S))), nil
	})
}

func defineCube(d definitions) {
	d.ordering(types.Cube)
	defineCubeConstructors(d)
	onCubes(d, "cube_contains", cube.Cube.Contains, types.Bool)
	d.commuted("cube_contained(cube,cube)", "cube_contains(cube,cube)")
	onCubes(d, "cube_overlap", cube.Overlaps, types.Bool)
	onCubes(d, "cube_union", cube.Union, cubeOf)
	onCubes(d, "cube_inter", cube.Intersection, cubeOf)
	onCubes(d, "cube_distance", cube.Distance, types.Float)
	onCubes(d, "distance_taxicab", cube.TaxicabDistance, types.Float)
	onCubes(d, "distance_chebyshev", cube.ChebyshevDistance, types.Float)
	d.onCube("cube_size(cube)", func(c cube.Cube, _ []types.Datum) (types.Datum, error) {
		return types.Float(c.Volume()), nil
	})
	d.onCube("cube_dim(cube)", func(c cube.Cube, _ []types.Datum) (types.Datum, error) {
		return types.Int(int64(c.Dimensions())), nil
	})
	d.onCube("cube_is_point(cube)", func(c cube.Cube, _ []types.Datum) (types.Datum, error) {
		return types.Bool(c.IsPoint()), nil
	})
	d.onCube("cube_enlarge(cube,float8,int4)", func(c cube.Cube, a []types.Datum) (types.Datum, error) {
		return cubeOf(c.Enlarge(a[0].Float(), int(a[1].I))), nil
	})
	for name, coordinate := range map[string]func(cube.Cube, int) float64{"ll": cube.Cube.Low, "ur": cube.Cube.High} {
		d.onCube("cube_"+name+"_coord(cube,int4)", func(c cube.Cube, a []types.Datum) (types.Datum, error) {
			return types.Float(coordinate(c, int(a[0].I)-1)), nil
		})
	}
	d.onCube("cube_coord(cube,int4)", func(c cube.Cube, a []types.Datum) (types.Datum, error) {
		if n := int(a[0].I); n >= 1 && n <= 2*c.Dimensions() {
			return types.Float(append(c.First, c.Second...)[n-1]), nil
		}
		return types.DNull, pgerror.Newf(pgerror.ArraySubscriptError, "cube index %d is out of bounds", a[0].I)
	})
	d.onCube("cube_coord_llur(cube,int4)", func(c cube.Cube, a []types.Datum) (types.Datum, error) {
		n, coordinate := int(max(a[0].I, -a[0].I)), c.Low
		if n == 0 {
			return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "zero cube index is not defined")
		} else if n%2 == 0 {
			coordinate = c.High
		}
		return types.Float(coordinate((n-1)/2) * float64(cmp.Compare(a[0].I, 0))), nil
	})
	d.scalar("geo_distance(point,point)", geoDistance)
}

// cubeElements returns the elements of an array that has one for each dimension of a cube. tooLong is the message if
// there are too many.
func cubeElements(array types.Datum, tooLong string) ([]types.Datum, error) {
	elements, err := elementsWithoutNulls(array)
	switch {
	case err != nil:
		return nil, pgerror.New(pgerror.ArraySubscriptError, "cannot work with arrays containing NULLs")
	case len(elements) > cube.MaxDimensions:
		return nil, cube.TooManyDimensions(tooLong)
	}
	return elements, nil
}

func coordinatesOf(elements []types.Datum) []float64 {
	coordinates := make([]float64, len(elements))
	for i, e := range elements {
		coordinates[i] = e.Float()
	}
	return coordinates
}

func defineCubeConstructors(d definitions) {
	// extend adds a dimension with one or two coordinates.
	extend := func(c cube.Cube, a []types.Datum) (types.Datum, error) {
		if c.Dimensions() == cube.MaxDimensions {
			return types.DNull, cube.TooManyDimensions("can't extend cube")
		}
		if len(a) == 1 && c.IsPoint() {
			return cubeOf(cube.Point(append(c.First, a[0].Float()))), nil
		}
		return cubeOf(cube.Cube{
			First: append(c.First, a[0].Float()), Second: append(c.Second, a[len(a)-1].Float()),
		}), nil
	}
	for _, coordinates := range []string{"float8", "float8,float8"} {
		d.onCube("cube(cube,"+coordinates+")", extend)
		d.scalar("cube("+coordinates+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return extend(cube.Cube{}, a)
		})
	}
	d.scalar("cube(_float8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		corner, err := cubeElements(a[0], "array is too long")
		return cubeOf(cube.Point(coordinatesOf(corner))), err
	})
	d.scalar("cube(_float8,_float8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		first, err := cubeElements(a[0], "can't extend cube")
		second, failed := cubeElements(a[1], "can't extend cube")
		if err = cmp.Or(err, failed); err == nil && len(first) != len(second) {
			err = pgerror.New(pgerror.ArraySubscriptError, "UR and LL arrays must be of same length")
		}
		return cubeOf(cube.Cube{First: coordinatesOf(first), Second: coordinatesOf(second)}), err
	})
	d.onCube("cube_subset(cube,_int4)", func(c cube.Cube, a []types.Datum) (types.Datum, error) {
		dimensions, err := cubeElements(a[0], "array is too long")
		var subset cube.Cube
		for _, n := range dimensions {
			if n.I < 1 || n.I > int64(c.Dimensions()) {
				return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "Index out of bounds")
			}
			subset.First, subset.Second = append(subset.First, c.First[n.I-1]), append(subset.Second, c.Second[n.I-1])
		}
		return cubeOf(subset), err
	})
}

// geoDistance implements the operator <@> of earthdistance: the distance in statute miles between two points of the
// form (longitude, latitude), by the haversine formula.
func geoDistance(_ *types.Context, a []types.Datum) (types.Datum, error) {
	const earthRadius = 3958.747716
	radians := func(point types.Datum, n int64) float64 {
		degrees, _ := types.ShapeComponent(types.Float8)(nil, []types.Datum{point, types.Int(n)})
		return degrees.Float() / 360 * (2 * math.Pi)
	}
	from, to, eastward := radians(a[0], 1), radians(a[1], 1), math.Abs(radians(a[0], 0)-radians(a[1], 0))
	if eastward > math.Pi {
		eastward = 2*math.Pi - eastward
	}
	north, east := math.Sin(math.Abs(from-to)/2), math.Sin(eastward/2)
	halfChord := math.Sqrt(north*north + math.Cos(from)*math.Cos(to)*east*east)
	return types.Float(2 * earthRadius * math.Asin(min(halfChord, 1))), nil
}
