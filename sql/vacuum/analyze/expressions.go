package analyze

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// Expressions are those of catalog.Table.AnalyzedExpressions that an analysis evaluates for each row.
type Expressions struct {
	// IDs and Types describe the expressions, and Uses lists the distinct columns that they refer to.
	IDs   []catalog.ColumnID
	Types []*types.T
	Uses  []catalog.ColumnID
	// Evaluate returns the values of the expressions for those of the columns. They are valid until the next call.
	Evaluate func([]types.Datum) ([]types.Datum, error)
}

// expressionReader computes the expressions for the rows of one table or partition.
type expressionReader struct {
	*Expressions
	decoder *rowenc.Decoder
	used    []types.Datum
}

func (a *analysis) newExpressionReader(ctx context.Context, t *catalog.Table) (_ *expressionReader, err error) {
	r := &expressionReader{Expressions: a.request.Expressions}
	wanted := slices.Clone(r.Uses)
	if t.ID != a.request.Table.ID {
		wanted = t.ColumnsLike(a.request.Table, wanted)
	}
	if r.decoder, err = rowenc.NewDecoder(rowenc.NewLayout(t, &t.Primary), wanted); err != nil {
		return nil, err
	}
	r.decoder.Chunks, r.used = rowenc.ChunksThrough(ctx, a.request.Read), make([]types.Datum, len(wanted))
	return r, nil
}

// readFirst sets out to the values for the first of some rows.
func (r *expressionReader) readFirst(rows []kvpb.KeyValue, out []types.Datum) error {
	if err := r.decoder.Prefetch(rows); err != nil {
		return err
	}
	if err := r.decoder.Decode(rows[0].Key, rows[0].Value, r.used); err != nil {
		return err
	}
	values, err := r.Evaluate(r.used)
	copy(out, values)
	return err
}
