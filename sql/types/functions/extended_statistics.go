package functions

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// mcvListFields returns the types of the columns most_common_vals, most_common_val_nulls, most_common_freqs and
// most_common_base_freqs of pg_stats_ext.
func mcvListFields() []*types.T {
	frequencies := types.ArrayTypeOf(types.Float8)
	return []*types.T{types.ArrayTypeOf(types.Text), types.ArrayTypeOf(types.Boolean), frequencies, frequencies}
}

// EncodeMCVList returns the value of pg_statistic_ext_data.stxdmcv for the four arrays of pg_stats_ext that describe
// the most common values. It is the text of an array of their texts.
func EncodeMCVList(arrays []types.Datum) types.Datum {
	var texts []types.Datum
	for i, t := range mcvListFields() {
		texts = append(texts, types.String(string(types.AppendText(nil, nil, t, arrays[i]))))
	}
	return types.String(string(types.AppendText(nil, nil, types.ArrayTypeOf(types.Text), arrayOf(types.Text, texts))))
}

// mcvListItems is pg_mcv_list_items. It returns error 22P02 unless its argument is a result of EncodeMCVList.
func mcvListItems(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
	invalid := pgerror.New(pgerror.InvalidTextRepresentation, "invalid input syntax for type pg_mcv_list")
	texts, err := types.Parse(ctx, types.ArrayTypeOf(types.Text), a[0].S)
	if err != nil || len(texts.Array().Elems) != len(mcvListFields()) {
		return nil, invalid
	}
	var fields [][]types.Datum
	for i, t := range mcvListFields() {
		field, err := types.Parse(ctx, t, texts.Array().Elems[i].S)
		if err != nil {
			return nil, err
		}
		fields = append(fields, field.Array().Elems)
	}
	values, nulls, frequencies, base := fields[0], fields[1], fields[2], fields[3]
	if len(nulls) != len(values) || len(base) != len(frequencies) {
		return nil, invalid
	}
	rows := &SliceRows{}
	for i := range frequencies {
		width := len(values) / len(frequencies)
		rows.Rows = append(rows.Rows, []types.Datum{
			types.Int(int64(i)), arrayOf(types.Text, values[i*width:][:width]),
			arrayOf(types.Boolean, nulls[i*width:][:width]), frequencies[i], base[i],
		})
	}
	return rows, nil
}
