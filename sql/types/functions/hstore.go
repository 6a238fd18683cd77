package functions

import (
	"hash/fnv"
	"regexp"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/hstore"
)

func hstoreOf(pairs []hstore.Pair) types.Datum { return types.String(hstore.New(pairs).Encode()) }

func pairOf(key, value types.Datum) hstore.Pair {
	if value.Null {
		return hstore.Pair{Key: key.S, Null: true}
	}
	return hstore.Pair{Key: key.S, Value: value.S}
}

// pairValue returns the value of a pair, or NULL if the pair was not found.
func pairValue(p hstore.Pair, found bool) types.Datum {
	return types.Datum{S: p.Value, Null: p.Null || !found}
}

// onStore defines a function whose first argument is an hstore. eval receives the other arguments.
func (d definitions) onStore(signature string, eval func(s hstore.Store, a []types.Datum) types.Datum) {
	d.scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return eval(hstore.Decode(a[0].S), a[1:]), nil
	})
}

func defineHstore(d definitions) {
	d.ordering(types.Hstore)
	defineHstoreLookups(d)
	defineHstoreChanges(d)
	defineHstoreConstructors(d)
	defineHstoreContents(d)
	for suffix, loose := range map[string]bool{"": false, "_loose": true} {
		d.onStore("hstore_to_json"+suffix+"(hstore)", func(s hstore.Store, _ []types.Datum) types.Datum {
			return types.String(hstoreJSON(s, loose))
		})
		d.scalar("hstore_to_jsonb"+suffix+"(hstore)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Parse(ctx, types.JSONB, hstoreJSON(hstore.Decode(a[0].S), loose))
		})
	}
	d.bind("populate_record(anyelement,hstore)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return populateFromStore(ctx, populatedType(args[0], a[0]), a[0], a[1])
		}
	})
	hash := func(a []types.Datum) int64 {
		h := fnv.New64a()
		h.Write([]byte(a[0].S))
		return int64(h.Sum64())
	}
	d.scalar("hstore_hash(hstore)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(int32(hash(a)))), nil
	})
	d.scalar("hstore_hash_extended(hstore,int8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(hash(a) ^ a[1].I), nil
	})
	d.onStore("hstore_version_diag(hstore)", func(hstore.Store, []types.Datum) types.Datum { return types.Int(2) })
}

func defineHstoreLookups(d definitions) {
	exists := func(_ hstore.Pair, found bool) types.Datum { return types.Bool(found) }
	defined := func(p hstore.Pair, found bool) types.Datum { return types.Bool(found && !p.Null) }
	for name, result := range map[string]func(hstore.Pair, bool) types.Datum{
		"fetchval": pairValue, "exist": exists, "isexists": exists, "defined": defined, "isdefined": defined,
	} {
		d.scalar(name+"(hstore,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return result(hstore.Lookup(a[0].S, a[1].S)), nil
		})
	}
	for name, wanted := range map[string]bool{"exists_any": true, "exists_all": false} {
		d.onStore(name+"(hstore,_text)", func(s hstore.Store, a []types.Datum) types.Datum {
			return types.Bool(wanted == slices.ContainsFunc(a[0].Array().Elems, func(key types.Datum) bool {
				_, found := s.Find(key.S)
				return !key.Null && found == wanted
			}))
		})
	}
	d.onStore("hs_contains(hstore,hstore)", func(s hstore.Store, a []types.Datum) types.Datum {
		return types.Bool(s.Contains(hstore.Decode(a[0].S)))
	})
	d.commuted("hs_contained(hstore,hstore)", "hs_contains(hstore,hstore)")
	d.scalar("slice_array(hstore,_text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		s, keys := hstore.Decode(a[0].S), a[1].Array()
		values := &types.Array{Elem: types.Text, Dims: keys.Dims, Bounds: keys.Bounds}
		var bytes int64 // A repeated key repeats its value.
		for _, key := range keys.Elems {
			p, found := s.Find(key.S)
			values.Elems = append(values.Elems, pairValue(p, found && !key.Null))
			if err := ctx.ReserveFor(values.Elems[len(values.Elems)-1], &bytes); err != nil {
				return types.DNull, err
			}
		}
		return types.ArrayOf(values), nil
	})
}

func defineHstoreChanges(d definitions) {
	for name, remove := range map[string]bool{"slice": false, "delete": true} {
		d.onStore(name+"(hstore,_text)", func(s hstore.Store, a []types.Datum) types.Datum {
			listed := map[string]bool{}
			for _, key := range a[0].Array().Elems {
				listed[key.S] = listed[key.S] || !key.Null
			}
			return hstoreOf(slices.DeleteFunc(s, func(p hstore.Pair) bool { return listed[p.Key] == remove }))
		})
	}
	d.onStore("delete(hstore,text)", func(s hstore.Store, a []types.Datum) types.Datum {
		return hstoreOf(slices.DeleteFunc(s, func(p hstore.Pair) bool { return p.Key == a[0].S }))
	})
	d.onStore("delete(hstore,hstore)", func(s hstore.Store, a []types.Datum) types.Datum {
		return hstoreOf(slices.DeleteFunc(s, hstore.Decode(a[0].S).Has))
	})
	d.onStore("hs_concat(hstore,hstore)", func(s hstore.Store, a []types.Datum) types.Datum {
		return hstoreOf(append(hstore.Decode(a[0].S), s...))
	})
}

func defineHstoreConstructors(d definitions) {
	for _, name := range []string{"hstore", "tconvert"} {
		d.scalar(name+"(text,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null {
				return types.DNull, nil
			}
			return hstoreOf([]hstore.Pair{pairOf(a[0], a[1])}), nil
		})
	}
	wrongShape := func(message string) (types.Datum, error) {
		return types.DNull, pgerror.New(pgerror.ArraySubscriptError, message)
	}
	d.scalar("hstore(_text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		array := a[0].Array()
		switch dims := array.Dims; {
		case len(dims) == 1 && dims[0]%2 != 0:
			return wrongShape("array must have even number of elements")
		case len(dims) == 2 && dims[1] != 2:
			return wrongShape("array must have two columns")
		case len(dims) > 2:
			return wrongShape("wrong number of array subscripts")
		}
		return storeOfPairs(len(array.Elems)/2, func(i int) (_, _ types.Datum) {
			return array.Elems[2*i], array.Elems[2*i+1]
		})
	})
	d.scalar("hstore(_text,_text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].Null {
			return types.DNull, nil
		}
		keys := a[0].Array()
		switch {
		case len(keys.Dims) > 1 || !a[1].Null && len(a[1].Array().Dims) > 1:
			return wrongShape("wrong number of array subscripts")
		case a[1].Null:
			return storeOfPairs(len(keys.Elems), func(i int) (_, _ types.Datum) { return keys.Elems[i], types.DNull })
		}
		values := a[1].Array()
		if !slices.Equal(keys.Dims, values.Dims) || !slices.Equal(keys.Bounds, values.Bounds) {
			return wrongShape("arrays must have same bounds")
		}
		return storeOfPairs(len(keys.Elems), func(i int) (_, _ types.Datum) { return keys.Elems[i], values.Elems[i] })
	})
	d.bind("hstore(record)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			t := populatedType(args[0], a[0])
			values, err := fieldsOrNulls(t, a[0])
			if err != nil {
				return types.DNull, err
			}
			return storeOfPairs(len(t.Fields), func(i int) (key, value types.Datum) {
				if value = values[i]; !value.Null {
					value = types.String(t.Fields[i].Type.Text(ctx, value))
				}
				return types.String(t.Fields[i].Name), value
			})
		}
	})
}

func storeOfPairs(n int, pair func(i int) (key, value types.Datum)) (types.Datum, error) {
	pairs := make([]hstore.Pair, n)
	for i := range pairs {
		key, value := pair(i)
		if key.Null {
			return types.DNull, hstore.NullKeyError()
		}
		pairs[i] = pairOf(key, value)
	}
	return hstoreOf(pairs), nil
}

// fieldsOrNulls returns a new slice with the fields of a row of the type t. They are all NULL if the row is.
func fieldsOrNulls(t *types.T, row types.Datum) ([]types.Datum, error) {
	fields := slices.Repeat([]types.Datum{types.DNull}, len(t.Fields))
	if row.Null {
		return fields, nil
	}
	own, err := t.Unpack(row.Tuple())
	copy(fields, own)
	return fields, err
}

func populateFromStore(ctx *types.Context, t *types.T, base, store types.Datum) (_ types.Datum, err error) {
	switch {
	case t.Family != types.TupleFamily:
		return types.DNull, pgerror.New(pgerror.DatatypeMismatch, "first argument must be a rowtype")
	case store.Null:
		return base, nil
	case len(t.Fields) == 0 && !t.IsNamedRow():
		return types.DNull, pgerror.New(pgerror.WrongObjectType, "record type has not been registered")
	}
	fields, err := fieldsOrNulls(t, base)
	if err != nil {
		return types.DNull, err
	}
	s, bytes := hstore.Decode(store.S), int64(0)
	for i, f := range t.Fields {
		if p, found := s.Find(f.Name); found && p.Null {
			fields[i] = types.DNull
		} else if found {
			if fields[i], err = types.Parse(ctx, f.Type, p.Value); err == nil {
				err = ctx.ReserveFor(fields[i], &bytes)
			}
			if err != nil {
				return types.DNull, err
			}
		}
	}
	return types.NewRow(t, fields), nil
}

func defineHstoreContents(d definitions) {
	// contents lists the keys, the values or, alternating, both.
	contents := func(s hstore.Store, keys, values bool) (list []types.Datum) {
		for _, p := range s {
			if keys {
				list = append(list, types.String(p.Key))
			}
			if values {
				list = append(list, pairValue(p, true))
			}
		}
		return list
	}
	for name, keys := range map[string]bool{"keys": true, "vals": false} {
		d.onStore("a"+name+"(hstore)", func(s hstore.Store, _ []types.Datum) types.Datum {
			return arrayOf(types.Text, contents(s, keys, !keys))
		})
		d.rows("s"+name+"(hstore)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			return &valueRows{values: contents(hstore.Decode(a[0].S), keys, !keys)}, nil
		})
	}
	d.rows("each(hstore)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		return &sliceRows{rows: slices.Collect(slices.Chunk(contents(hstore.Decode(a[0].S), true, true), 2))}, nil
	})
	d.onStore("hstore_to_array(hstore)", func(s hstore.Store, _ []types.Datum) types.Datum {
		return arrayOf(types.Text, contents(s, true, true))
	})
	d.onStore("hstore_to_matrix(hstore)", func(s hstore.Store, _ []types.Datum) types.Datum {
		matrix := types.NewArray(types.Text, contents(s, true, true))
		if len(s) > 0 {
			matrix.Dims, matrix.Bounds = []int32{int32(len(s)), 2}, []int32{1, 1}
		}
		return types.ArrayOf(matrix)
	})
}

var wholeJSONNumber = regexp.MustCompile(`^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$`)

// hstoreJSON returns a store as a JSON object. If loose is set, values that look like Booleans or numbers become such.
func hstoreJSON(s hstore.Store, loose bool) string {
	b := []byte{'{'}
	for i, p := range s {
		if i > 0 {
			b = append(b, ", "...)
		}
		switch b = append(types.AppendJSONString(b, p.Key), ": "...); {
		case p.Null:
			b = append(b, "null"...)
		case loose && p.Value == "t":
			b = append(b, "true"...)
		case loose && p.Value == "f":
			b = append(b, "false"...)
		case loose && wholeJSONNumber.MatchString(p.Value):
			b = append(b, p.Value...)
		default:
			b = types.AppendJSONString(b, p.Value)
		}
	}
	return string(append(b, '}'))
}
