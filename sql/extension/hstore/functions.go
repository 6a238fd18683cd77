package hstore

import (
	"hash/fnv"
	"regexp"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/types/json"
)

func hstoreOf(pairs []Pair) types.Datum { return types.String(New(pairs).Encode()) }

func pairOf(key, value types.Datum) Pair {
	if value.Null {
		return Pair{Key: key.S, Null: true}
	}
	return Pair{Key: key.S, Value: value.S}
}

// pairValue returns the value of a pair, or NULL if the pair was not found.
func pairValue(p Pair, found bool) types.Datum {
	return types.Datum{S: p.Value, Null: p.Null || !found}
}

// onStore defines a function whose first argument is an hstore. eval receives the other arguments.
func onStore(d functions.Definitions, signature string, eval func(s Store, a []types.Datum) types.Datum) {
	d.Scalar(signature, func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return eval(Decode(a[0].S), a[1:]), nil
	})
}

func defineHstore(d functions.Definitions) {
	d.Ordering(hstoreType)
	defineHstoreLookups(d)
	defineHstoreChanges(d)
	defineHstoreConstructors(d)
	defineHstoreContents(d)
	for suffix, loose := range map[string]bool{"": false, "_loose": true} {
		onStore(d, "hstore_to_json"+suffix+"(hstore)", func(s Store, _ []types.Datum) types.Datum {
			return types.String(hstoreJSON(s, loose))
		})
		d.Scalar("hstore_to_jsonb"+suffix+"(hstore)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return types.Parse(ctx, types.JSONB, hstoreJSON(Decode(a[0].S), loose))
		})
	}
	d.Bind("populate_record(anyelement,hstore)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return populateFromStore(ctx, functions.PopulatedType(args[0], a[0]), a[0], a[1])
		}
	})
	hash := func(a []types.Datum) int64 {
		h := fnv.New64a()
		h.Write([]byte(a[0].S))
		return int64(h.Sum64())
	}
	d.Scalar("hstore_hash(hstore)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(int32(hash(a)))), nil
	})
	d.Scalar("hstore_hash_extended(hstore,int8)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(hash(a) ^ a[1].I), nil
	})
	onStore(d, "hstore_version_diag(hstore)", func(Store, []types.Datum) types.Datum { return types.Int(2) })
}

func defineHstoreLookups(d functions.Definitions) {
	exists := func(_ Pair, found bool) types.Datum { return types.Bool(found) }
	defined := func(p Pair, found bool) types.Datum { return types.Bool(found && !p.Null) }
	for name, result := range map[string]func(Pair, bool) types.Datum{
		"fetchval": pairValue, "exist": exists, "isexists": exists, "defined": defined, "isdefined": defined,
	} {
		d.Scalar(name+"(hstore,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return result(Lookup(a[0].S, a[1].S)), nil
		})
	}
	for name, wanted := range map[string]bool{"exists_any": true, "exists_all": false} {
		onStore(d, name+"(hstore,_text)", func(s Store, a []types.Datum) types.Datum {
			return types.Bool(wanted == slices.ContainsFunc(a[0].Array().Elems, func(key types.Datum) bool {
				_, found := s.Find(key.S)
				return !key.Null && found == wanted
			}))
		})
	}
	onStore(d, "hs_contains(hstore,hstore)", func(s Store, a []types.Datum) types.Datum {
		return types.Bool(s.Contains(Decode(a[0].S)))
	})
	d.Commuted("hs_contained(hstore,hstore)", "hs_contains(hstore,hstore)")
	d.Scalar("slice_array(hstore,_text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		s, keys := Decode(a[0].S), a[1].Array()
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

func defineHstoreChanges(d functions.Definitions) {
	for name, remove := range map[string]bool{"slice": false, "delete": true} {
		onStore(d, name+"(hstore,_text)", func(s Store, a []types.Datum) types.Datum {
			listed := map[string]bool{}
			for _, key := range a[0].Array().Elems {
				listed[key.S] = listed[key.S] || !key.Null
			}
			return hstoreOf(slices.DeleteFunc(s, func(p Pair) bool { return listed[p.Key] == remove }))
		})
	}
	onStore(d, "delete(hstore,text)", func(s Store, a []types.Datum) types.Datum {
		return hstoreOf(slices.DeleteFunc(s, func(p Pair) bool { return p.Key == a[0].S }))
	})
	onStore(d, "delete(hstore,hstore)", func(s Store, a []types.Datum) types.Datum {
		return hstoreOf(slices.DeleteFunc(s, Decode(a[0].S).Has))
	})
	onStore(d, "hs_concat(hstore,hstore)", func(s Store, a []types.Datum) types.Datum {
		return hstoreOf(append(Decode(a[0].S), s...))
	})
}

func defineHstoreConstructors(d functions.Definitions) {
	for _, name := range []string{"hstore", "tconvert"} {
		d.Scalar(name+"(text,text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null {
				return types.DNull, nil
			}
			return hstoreOf([]Pair{pairOf(a[0], a[1])}), nil
		})
	}
	wrongShape := func(message string) (types.Datum, error) {
		return types.DNull, pgerror.New(pgerror.ArraySubscriptError, message)
	}
	d.Scalar("hstore(_text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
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
	d.Scalar("hstore(_text,_text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].Null {
			return types.DNull, nil
		}
		keys := a[0].Array()
		switch {
		case len(keys.Dims) > 1 || (!a[1].Null && len(a[1].Array().Dims) > 1):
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
	d.Bind("hstore(record)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			t := functions.PopulatedType(args[0], a[0])
			values, err := functions.FieldsOrNulls(t, a[0])
			if err != nil {
				return types.DNull, err
			}
			return storeOfPairs(len(t.Fields), func(i int) (key, value types.Datum) {
				value = values[i]
				if !value.Null {
					value = types.String(t.Fields[i].Type.Text(ctx, value))
				}
				return types.String(t.Fields[i].Name), value
			})
		}
	})
}

func storeOfPairs(n int, pair func(i int) (key, value types.Datum)) (types.Datum, error) {
	pairs := make([]Pair, n)
	for i := range pairs {
		key, value := pair(i)
		if key.Null {
			return types.DNull, NullKeyError()
		}
		pairs[i] = pairOf(key, value)
	}
	return hstoreOf(pairs), nil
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
	fields, err := functions.FieldsOrNulls(t, base)
	if err != nil {
		return types.DNull, err
	}
	s, bytes := Decode(store.S), int64(0)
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

func defineHstoreContents(d functions.Definitions) {
	// contents lists the keys, the values or, alternating, both.
	contents := func(s Store, keys, values bool) (list []types.Datum) {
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
		onStore(d, "a"+name+"(hstore)", func(s Store, _ []types.Datum) types.Datum {
			return types.ArrayOf(types.NewArray(types.Text, contents(s, keys, !keys)))
		})
		d.Rows("s"+name+"(hstore)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			return &functions.ValueRows{Values: contents(Decode(a[0].S), keys, !keys)}, nil
		})
	}
	d.Rows("each(hstore)", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		return &functions.SliceRows{Rows: slices.Collect(slices.Chunk(contents(Decode(a[0].S), true, true), 2))}, nil
	})
	onStore(d, "hstore_to_array(hstore)", func(s Store, _ []types.Datum) types.Datum {
		return types.ArrayOf(types.NewArray(types.Text, contents(s, true, true)))
	})
	onStore(d, "hstore_to_matrix(hstore)", func(s Store, _ []types.Datum) types.Datum {
		matrix := types.NewArray(types.Text, contents(s, true, true))
		if len(s) > 0 {
			matrix.Dims, matrix.Bounds = []int32{int32(len(s)), 2}, []int32{1, 1}
		}
		return types.ArrayOf(matrix)
	})
}

var wholeJSONNumber = regexp.MustCompile(`^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$`)

// hstoreJSON returns a store as a JSON object. If loose is set, values that look like Booleans or numbers become such.
func hstoreJSON(s Store, loose bool) string {
	b := []byte{'{'}
	for i, p := range s {
		if i > 0 {
			b = append(b, ", "...)
		}
		switch b = append(json.AppendString(b, p.Key), ": "...); {
		case p.Null:
			b = append(b, "null"...)
		case loose && p.Value == "t":
			b = append(b, "true"...)
		case loose && p.Value == "f":
			b = append(b, "false"...)
		case loose && wholeJSONNumber.MatchString(p.Value):
			b = append(b, p.Value...)
		default:
			b = json.AppendString(b, p.Value)
		}
	}
	return string(append(b, '}'))
}

// assignKey implements the assignment of a[2] to the subscript a[1] of the store a[0]. All may be NULL.
func assignKey(_ *types.Context, a []types.Datum) (types.Datum, error) {
	if a[1].Null {
		return types.DNull, pgerror.New(pgerror.NullValueNotAllowed, "hstore subscript in assignment must not be null")
	}
	pairs := []Pair{{Key: a[1].S, Null: true}}
	if !a[2].Null {
		pairs[0].Value, pairs[0].Null = a[2].S, false
	}
	if !a[0].Null {
		pairs = append(pairs, Decode(a[0].S)...)
	}
	return types.String(New(pairs).Encode()), nil
}
