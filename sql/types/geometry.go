package types

import (
	"strings"

	"github.com/cairndb/cairn/sql/types/geometry"
)

func parseShape(t *T, text string) (Datum, error) {
	shape, err := geometry.Parse(t.Name, text, func(text string) (float64, string, error) {
		text = strings.TrimLeft(text, " \t\n\v\f\r")
		end := strings.IndexAny(text, " \t\n\v\f\r,()[]{}<>")
		if end < 0 {
			end = len(text)
		}
		d, err := parseFloat(Float8, text[:end])
		return d.Float(), strings.TrimLeft(text[end:], " \t\n\v\f\r"), err
	})
	return String(shape), err
}

func appendShape(b []byte, ctx *Context, t *T, shape string) []byte {
	return geometry.AppendText(b, t.Name, shape, func(b []byte, v float64) []byte { return appendFloat(b, ctx, v, 64) })
}

// GeometricFunction returns the implementation of the named procedure of sql/types/geometry.
func GeometricFunction(name string) EvalFunc {
	procedure := geometry.Procedures[name]
	return func(ctx *Context, a []Datum) (Datum, error) {
		var args [2]geometry.Value
		for i, d := range a {
			args[i] = geometry.Value{Bits: d.I, Shape: d.S}
		}
		v, err := procedure(ctx, args)
		if err != nil {
			return DNull, err
		}
		return Datum{I: v.Bits, S: v.Shape, Null: v.Null}, nil
	}
}

// ShapeComponent returns the function that computes shape[n], which is a float8 or a point, or NULL if n is out of
// range.
func ShapeComponent(component *T) EvalFunc {
	size := int64(component.Size)
	return func(_ *Context, a []Datum) (Datum, error) {
		shape, n := a[0].S, a[1].I
		if n < 0 || (n+1)*size > int64(len(shape)) {
			return DNull, nil
		}
		part, err := ParseBinary(nil, component, []byte(shape[n*size:(n+1)*size]))
		return part, err
	}
}

func defineGeometry() {
	for name := range geometry.Procedures {
		define(name, GeometricFunction(name))
	}
	// polygon(circle) and path_contain_pt are SQL wrappers around other functions in PostgreSQL, so sql/types/geometry
	// has no procedures for them. They are built from the same functions here.
	circlePolygon := GeometricFunction("circle_poly")
	define("polygon", func(ctx *Context, a []Datum) (Datum, error) {
		return circlePolygon(ctx, []Datum{Int(12), a[0]})
	})
	onPath := GeometricFunction("on_ppath")
	define("path_contain_pt", func(ctx *Context, a []Datum) (Datum, error) { return onPath(ctx, []Datum{a[1], a[0]}) })
}

// IsGeometric reports whether t is a geometric type. Such types cannot be sorted or grouped, because their = and <
// operators compare sizes, and only approximately.
func (t *T) IsGeometric() bool { return t.Category == 'G' }
