package functions

import (
	"slices"
	"unsafe"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func errBigintRange() error {
	return pgerror.New(pgerror.NumericValueOutOfRange, "bigint out of range")
}

// defineCollections defines the aggregates that collect values into arrays or JSON.
func defineCollections(d Definitions) {
	d.AggregateNulls("array_agg(anynonarray)", func(args []*types.T, _ *types.T) func() types.Accumulator {
		t := args[0]
		return func() types.Accumulator { return &arrayCollection{element: t.WithTypmod(-1)} }
	})
	d.AggregateNulls("array_agg(anyarray)", func(args []*types.T, _ *types.T) func() types.Accumulator {
		t := elementType(args[0])
		return func() types.Accumulator { return &arrayCollection{element: t, nested: args[0]} }
	})
	for _, binary := range []bool{false, true} {
		prefix := "json"
		if binary {
			prefix = "jsonb"
		}
		for suffix, strict := range map[string]bool{"": false, "_strict": true} {
			d.AggregateNulls(prefix+"_agg"+suffix+"(anyelement)", jsonCollection{binary: binary, strict: strict}.bind)
			object := jsonObjectCollection{binary: binary, strict: strict}
			d.AggregateNulls(prefix+"_object_agg"+suffix+"(any,any)", object.bind)
			object.unique = true
			d.AggregateNulls(prefix+"_object_agg_unique"+suffix+"(any,any)", object.bind)
		}
	}
}

// arrayCollection implements array_agg. If its inputs are arrays, nested is their type, and all must have the same
// dimensions.
type arrayCollection struct {
	element *types.T
	nested  *types.T
	dims    []int32
	bounds  []int32
	items   []types.Datum // the inputs
	bytes   int64
}

func (c *arrayCollection) Add(_ *types.Context, a []types.Datum) error {
	if c.nested == nil {
		c.items = append(c.items, a[0])
		c.bytes += datumBytes + a[0].Size()
		return nil
	}
	if a[0].Null {
		return pgerror.New(pgerror.NullValueNotAllowed, "cannot accumulate null arrays")
	}
	// Aggregating int2vector or oidvector values would give a two-dimensional value of the same type, which these types
	// do not allow.
	if c.nested.IsVector() {
		return types.InvalidVector(c.nested)
	}
	array := a[0].Array()
	if len(array.Dims) == 0 {
		return pgerror.New(pgerror.ArraySubscriptError, "cannot accumulate empty arrays")
	}
	if len(c.items) == 0 {
		c.dims, c.bounds = array.Dims, array.Bounds
	}
	same := len(c.dims) == len(array.Dims)
	for i := 0; same && i < len(c.dims); i++ {
		same = c.dims[i] == array.Dims[i] && c.bounds[i] == array.Bounds[i]
	}
	if !same {
		return pgerror.New(pgerror.ArraySubscriptError, "cannot accumulate arrays of different dimensionality")
	}
	c.items = append(c.items, a[0])
	c.bytes += datumBytes + a[0].Size()
	return nil
}

func (c *arrayCollection) Result(*types.Context) (types.Datum, error) {
	if len(c.items) == 0 {
		return types.DNull, nil
	}
	if c.nested == nil {
		return arrayOf(c.element, slices.Clip(c.items)), nil // Add only appends.
	}
	elements := make([]types.Datum, 0, len(c.items)*len(c.items[0].Array().Elems))
	for _, item := range c.items {
		elements = append(elements, item.Array().Elems...)
	}
	return types.ArrayOf(&types.Array{
		Elem: c.element, Elems: elements, Dims: append([]int32{int32(len(c.items))}, c.dims...),
		Bounds: append([]int32{1}, c.bounds...),
	}), nil
}

func (c *arrayCollection) MemoryBytes() int64 { return int64(unsafe.Sizeof(*c)) + c.bytes }

// jsonCollection implements json_agg and jsonb_agg.
type jsonCollection struct {
	t      *types.T
	binary bool
	strict bool // NULL values are left out
	b      []byte
}

func (c jsonCollection) bind(args []*types.T, _ *types.T) func() types.Accumulator {
	c.t = args[0]
	return func() types.Accumulator { return new(c) }
}

func (c *jsonCollection) Add(ctx *types.Context, a []types.Datum) error {
	if len(c.b) == 0 {
		c.b = append(c.b, '[')
	}
	if c.strict && a[0].Null {
		return nil
	}
	if len(c.b) > len("[") {
		c.b = append(c.b, ", "...)
		if !a[0].Null && (c.t.Family == types.ArrayFamily || c.t.Family == types.TupleFamily) {
			c.b = append(c.b, "\n "...)
		}
	}
	c.b = appendJSON(c.b, ctx, c.t, a[0], false)
	if len(c.b) > types.MaxValueBytes {
		return errTooLong()
	}
	return nil
}

func (c *jsonCollection) Result(ctx *types.Context) (types.Datum, error) {
	if len(c.b) == 0 {
		return types.DNull, nil
	}
	return finishJSON(ctx, append(c.b[:len(c.b):len(c.b)], ']'), c.binary)
}

func (c *jsonCollection) MemoryBytes() int64 { return int64(unsafe.Sizeof(*c)) + int64(cap(c.b)) }

// jsonObjectCollection implements json_object_agg and jsonb_object_agg.
type jsonObjectCollection struct {
	key, value *types.T
	binary     bool
	strict     bool // pairs with a NULL value are left out
	unique     bool
	b          []byte
	keys       map[string]bool // the keys so far, if unique is set
	keyBytes   int64
}

func (c jsonObjectCollection) bind(args []*types.T, _ *types.T) func() types.Accumulator {
	c.key, c.value = args[0], args[1]
	return func() types.Accumulator { return new(c) }
}

// addKey returns error 22030 if a key is repeated.
func (c *jsonObjectCollection) addKey(key string) error {
	switch {
	case c.keys == nil:
		c.keys = map[string]bool{}
	case c.keys[key] && c.binary:
		return pgerror.New(pgerror.DuplicateJSONKey, "duplicate JSON object key value")
	case c.keys[key]:
		return pgerror.New(pgerror.DuplicateJSONKey, "duplicate JSON object key value: "+key)
	}
	const entryBytes = 48
	c.keys[key] = true
	c.keyBytes += entryBytes + int64(len(key))
	return nil
}

func (c *jsonObjectCollection) Add(ctx *types.Context, a []types.Datum) (err error) {
	if len(c.b) == 0 {
		c.b = append(c.b, "{ "...)
	}
	pairStart := len(c.b)
	if pairStart > len("{ ") {
		c.b = append(c.b, ", "...)
	}
	if a[0].Null {
		if c.binary {
			return pgerror.New(pgerror.InvalidParameterValue, "field name must not be null")
		}
		return pgerror.New(pgerror.NullValueNotAllowed, "null value not allowed for object key")
	}
	keyStart := len(c.b)
	c.b, err = jsonKey(c.b, ctx, c.key, a[0])
	if err == nil && c.unique {
		err = c.addKey(string(c.b[keyStart:]))
	}
	if err != nil {
		return err
	}
	if c.strict && a[1].Null {
		c.b = c.b[:pairStart]
		return nil
	}
	c.b = append(c.b, " : "...)
	c.b = appendJSON(c.b, ctx, c.value, a[1], false)
	if len(c.b) > types.MaxValueBytes {
		return errTooLong()
	}
	return nil
}

func (c *jsonObjectCollection) Result(ctx *types.Context) (types.Datum, error) {
	if len(c.b) == 0 {
		return types.DNull, nil
	}
	return finishJSON(ctx, append(c.b[:len(c.b):len(c.b)], " }"...), c.binary)
}

func (c *jsonObjectCollection) MemoryBytes() int64 {
	return int64(unsafe.Sizeof(*c)) + int64(cap(c.b)) + c.keyBytes
}
