package functions

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

// defineJSONRecords defines the functions that convert JSON objects to rows. The row type comes from an argument or
// from the query's column definition list.
func defineJSONRecords(d Definitions) {
	for _, prefix := range []string{"json", "jsonb"} {
		populate, set := prefix+"_populate_record", prefix+"_populate_recordset"
		arguments := "(anyelement," + prefix + ")"
		if prefix == "json" {
			arguments = "(anyelement,json,bool)"
		}
		d.Bind(populate+arguments, func(args []*types.T, _ *types.T) types.EvalFunc {
			t := args[0]
			return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				if a[1].Null {
					return a[0], requireRowType(populate, t)
				}
				return recordOf(ctx, populate, t, a[0], a[1].S)
			}
		})
		d.BindRows(set+arguments, func(args []*types.T, _ *types.T) types.RowsFunc {
			t := args[0]
			return func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
				if a[1].Null {
					return &SliceRows{}, requireRowType(set, t)
				}
				return recordsOf(ctx, set, t, a[0], a[1].S)
			}
		})
		d.Bind(prefix+"_to_record("+prefix+")", func(_ []*types.T, ret *types.T) types.EvalFunc {
			return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				return recordOf(ctx, prefix+"_to_record", ret, types.DNull, a[0].S)
			}
		})
		d.BindRows(prefix+"_to_recordset("+prefix+")", func(_ []*types.T, ret *types.T) types.RowsFunc {
			return func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
				return recordsOf(ctx, prefix+"_to_recordset", ret, types.DNull, a[0].S)
			}
		})
	}
}

// PopulatedType returns the type of the rows that a call builds. If its result type t is a record with unknown columns,
// that is the type of the base row.
func PopulatedType(t *types.T, base types.Datum) *types.T {
	if row, ok := base.Ref.(*types.Tuple); ok && t.OID == types.RecordOID && len(t.Fields) == 0 {
		return row.RowType()
	}
	return t
}

// requireRowType is like checkRecordType, but accepts unknown columns.
func requireRowType(function string, t *types.T) error {
	if t.Family == types.TupleFamily {
		return nil
	}
	return checkRecordType(function, t)
}

// checkRecordType returns an error unless t is a row type with known columns.
func checkRecordType(function string, t *types.T) error {
	switch {
	case t.Family != types.TupleFamily:
		return pgerror.Newf(pgerror.DatatypeMismatch, "first argument of %s must be a row type", function)
	case len(t.Fields) == 0 && !t.IsNamedRow():
		return pgerror.Newf(pgerror.FeatureNotSupported, "could not determine row type for result of %s", function).
			WithHint(
				"Provide a non-null record argument, or call the function in the FROM clause using a column " +
					"definition list.",
			)
	}
	return nil
}

func recordOf(ctx *types.Context, function string, t *types.T, base types.Datum, text string) (types.Datum, error) {
	t = PopulatedType(t, base)
	if err := checkRecordType(function, t); err != nil {
		return types.DNull, err
	}
	v, err := json.Parse(text)
	switch {
	case err != nil:
		return types.DNull, err
	case v.Kind == json.Array:
		return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s on an array", function)
	case v.Kind == json.Null:
		return base, nil
	case v.Kind != json.Object:
		return types.DNull, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s on a scalar", function)
	}
	return rowOfObject(ctx, t, base, v)
}

func rowOfObject(ctx *types.Context, t *types.T, base types.Datum, v *json.Value) (types.Datum, error) {
	fields, err := fieldsOf(ctx, t, base, v)
	if err != nil {
		return types.DNull, err
	}
	return types.NewRow(t, fields), nil
}

func recordsOf(
	ctx *types.Context, function string, t *types.T, base types.Datum, text string,
) (types.RowSource, error) {
	t = PopulatedType(t, base)
	if err := checkRecordType(function, t); err != nil {
		return nil, err
	}
	v, err := json.Parse(text)
	switch {
	case err != nil:
		return nil, err
	case v.Kind == json.Object:
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s on an object", function)
	case v.Kind != json.Array:
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s on a scalar", function)
	}
	next := 0
	return FuncRows(func() ([]types.Datum, bool, error) {
		if next >= len(v.Items) {
			return nil, false, nil
		}
		item := &v.Items[next]
		next++
		if item.Kind != json.Object {
			return nil, false, pgerror.Newf(pgerror.InvalidParameterValue,
				"argument of %s must be an array of objects", function)
		}
		row, err := rowOfObject(ctx, t, base, item)
		return []types.Datum{row}, err == nil, err
	}), nil
}

// fieldsOf converts the members of an object to the fields of a row. Missing members are taken from the base row.
func fieldsOf(ctx *types.Context, t *types.T, base types.Datum, v *json.Value) ([]types.Datum, error) {
	out, err := FieldsOrNulls(t, base)
	if err != nil {
		return nil, err
	}
	var bytes int64
	for i, f := range t.Fields {
		item := v.Field(f.Name)
		if item == nil {
			continue
		}
		if out[i], err = fromJSON(ctx, f.Type, out[i], item, f.Name); err == nil {
			err = ctx.ReserveFor(out[i], &bytes)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// fromJSON converts a JSON value to type t. key is its member name, for error messages. A row takes any missing fields
// from base.
func fromJSON(ctx *types.Context, t *types.T, base types.Datum, v *json.Value, key string) (types.Datum, error) {
	switch {
	case v.Kind == json.Null:
		return types.DNull, nil
	case t.OID == types.JSONOID:
		return types.String(v.Raw), nil
	case t.OID == types.JSONBOID:
		return toJSONB(ctx, []byte(v.Raw))
	case v.Kind == json.String:
		return types.Parse(ctx, t, v.String)
	case t.Family == types.ArrayFamily && t.Elem != nil && t.OID != types.Int2VectorOID && t.OID != types.OIDVectorOID:
		if v.Kind != json.Array {
			return types.DNull, pgerror.New(pgerror.InvalidTextRepresentation, "expected JSON array").
				WithHint("See the value of key \"%s\".", key)
		}
		return arrayFromJSON(ctx, t, v, key)
	case t.Family == types.TupleFamily && v.Kind == json.Object:
		return rowOfObject(ctx, t, base, v)
	}
	return types.Parse(ctx, t, v.Raw)
}

func arrayFromJSON(ctx *types.Context, t *types.T, v *json.Value, key string) (types.Datum, error) {
	out := &types.Array{Elem: t.Elem}
	if len(v.Items) == 0 {
		return types.ArrayOf(out), nil
	}
	for level := v; level.Kind == json.Array && len(level.Items) > 0; level = &level.Items[0] {
		out.Dims, out.Bounds = append(out.Dims, int32(len(level.Items))), append(out.Bounds, 1)
	}
	if len(out.Dims) > types.MaxDimensions {
		return types.DNull, types.TooManyDimensions(len(out.Dims))
	}
	bytes := int64(0)
	var collect func(v *json.Value, dimension int) error
	collect = func(v *json.Value, dimension int) error {
		if dimension == len(out.Dims) {
			item, err := fromJSON(ctx, t.Elem, types.DNull, v, key)
			if err != nil {
				return err
			}
			out.Elems, bytes = append(out.Elems, item), bytes+datumBytes+item.Size()
			return ctx.Reserve(bytes)
		}
		if v.Kind != json.Array || len(v.Items) != int(out.Dims[dimension]) {
			return pgerror.New(pgerror.InvalidTextRepresentation, "malformed JSON array").
				WithDetail("Multidimensional arrays must have sub-arrays with matching dimensions.")
		}
		for _, item := range v.Children {
			if err := collect(item, dimension+1); err != nil {
				return err
			}
		}
		return nil
	}
	if err := collect(v, 0); err != nil {
		return types.DNull, err
	}
	return types.ArrayOf(out), nil
}

// FieldsOrNulls returns a new slice with the fields of a row of the type t. They are all NULL if the row is.
func FieldsOrNulls(t *types.T, row types.Datum) ([]types.Datum, error) {
	fields := slices.Repeat([]types.Datum{types.DNull}, len(t.Fields))
	if row.Null {
		return fields, nil
	}
	own, err := t.Unpack(row.Tuple())
	copy(fields, own)
	return fields, err
}
