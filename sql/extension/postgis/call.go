package postgis

import (
	"sync"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

type (
	datum  = types.Datum
	shape  = spatial.Geometry
	vertex = spatial.Vertex
)

// call is one call of a function. Its methods return the argument at a position. Overloads share implementations, so a
// number, a text or a flag that is absent or NULL reads as the zero value.
type call struct {
	ctx  *types.Context
	args []datum
	*declaration
}

func (c call) has(i int) bool { return i < len(c.args) && !c.args[i].Null }

func (c call) arg(i int) datum {
	if c.has(i) {
		return c.args[i]
	}
	return datum{}
}

func (c call) shape(i int) shape             { return spatial.Decode(c.args[i].S) }
func (c call) header(i int) spatial.Modifier { return spatial.HeaderOf(c.args[i].S) }
func (c call) box(i int) spatial.Box         { return spatial.DecodeBox(c.args[i].S) }
func (c call) float(i int) float64           { return c.arg(i).Float() }
func (c call) int(i int) int                 { return int(c.arg(i).I) }
func (c call) text(i int) string             { return c.arg(i).S }
func (c call) flag(i int) bool               { return c.arg(i).I != 0 }

func (c call) intOr(i, otherwise int) int {
	if c.has(i) {
		return c.int(i)
	}
	return otherwise
}

// vertexFrom returns up to four numbers that begin at a position.
func (c call) vertexFrom(i int) vertex {
	return vertex{X: c.float(i), Y: c.float(i + 1), Z: c.float(i + 2), M: c.float(i + 3)}
}

// require returns 22023 unless the first arguments have the given kinds. AnyKind skips an argument.
func (c call) require(kinds ...spatial.Kind) error {
	for i, kind := range kinds {
		if kind != spatial.AnyKind && c.header(i).Kind != kind {
			return spatial.Invalid("argument %d of %s must be a %s, not a %s", i+1, c.Name, kind, c.header(i).Kind)
		}
	}
	return nil
}

// points returns the vertices of the first n arguments, which must be points that are not empty.
func (c call) points(n int) (vertices []vertex, _ error) {
	for i := range n {
		v, err := c.point(i)
		if err != nil {
			return nil, err
		}
		vertices = append(vertices, v)
	}
	return vertices, nil
}

// result returns a geometry as a value of the function's type.
func (c call) result(g shape) (datum, error) {
	if c.Return == geographyType {
		return geographyOf(c.ctx, g)
	}
	return encoded(g), g.CheckDepth()
}

// built is like result for the outcome of a computation that can fail.
func (c call) built(g shape, err error) (datum, error) {
	if err != nil {
		return fail(err)
	}
	return c.result(g)
}

// withSRID is like result, but takes the SRID from the argument at a position, if there is one.
func (c call) withSRID(g shape, i int) (_ datum, err error) {
	g.SRID, err = spatial.CheckSRID(int64(c.intOr(i, int(g.SRID))))
	return c.built(g, err)
}

// record returns the result of a function with OUT parameters.
func (c call) record(fields ...datum) datum {
	t := *types.Record
	for i, name := range c.ReturnNames {
		t.Fields = append(t.Fields, types.Field{Name: name, Type: c.ReturnTypes[i]})
	}
	return datum{Ref: &types.Tuple{Type: &t, Types: c.ReturnTypes, Elems: fields}}
}

// These functions return the outcome of a call.

func encoded(g shape) datum                   { return types.String(g.Encode()) }
func null() (datum, error)                    { return types.DNull, nil }
func fail(err error) (datum, error)           { return types.DNull, err }
func number(f float64) (datum, error)         { return types.Float(f), nil }
func integer(n int) (datum, error)            { return types.Int(int64(n)), nil }
func text(s string) (datum, error)            { return types.String(s), nil }
func truth(b bool) (datum, error)             { return types.Bool(b), nil }
func tested(b bool, err error) (datum, error) { return types.Bool(b), err }
func refuse(feature string) (datum, error)    { return fail(pgerror.Unsupported(feature)) }

func invalid(format string, args ...any) (datum, error) {
	return fail(spatial.Invalid(format, args...))
}

// rowSource returns the next row of a set-returning function, or nil at the end.
type rowSource func() []datum

func (s rowSource) Next() ([]datum, bool, error) {
	row := s()
	return row, row != nil, nil
}

func rowsFor[T any](items []T, row func(T) []datum) rowSource {
	return func() []datum {
		if len(items) == 0 {
			return nil
		}
		first := items[0]
		items = items[1:]
		return row(first)
	}
}

// recent keeps the prepared forms of the last two arguments, because a filter or a join passes one of them many times.
// A call has exclusive use of a pair. The function's guard accounts for its memory during the call, and the garbage
// collector may take it at any other time.
type recent[V any] struct {
	prepare func(shape) V
	pairs   sync.Pool
}

type preparedPair[V any] struct {
	datums [2][]byte
	values [2]V
}

// with calls f with the prepared forms of the first two arguments.
func (r *recent[V]) with(c call, f func(a, b V) (datum, error)) (datum, error) {
	p, ok := r.pairs.Get().(*preparedPair[V])
	if !ok {
		p = &preparedPair[V]{}
	}
	for i, known := range p.datums {
		if string(known) != c.text(i) {
			p.datums[i], p.values[i] = append(known[:0], c.text(i)...), r.prepare(c.shape(i))
		}
	}
	result, err := f(p.values[0], p.values[1])
	r.pairs.Put(p)
	return result, err
}
