package functions

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Querying defines a set-returning function that runs queries. row is the type of its rows.
func (d Definitions) Querying(
	signature string, run func(ctx *types.Context, row *types.T, a []types.Datum) (types.RowSource, error),
) {
	d.Add(signature, types.Overload{
		Kind: types.SetFunction, RunsQueries: true,
		BindRows: func(_ []*types.T, row *types.T) types.RowsFunc {
			return func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
				if len(row.Fields) == 0 {
					return nil, pgerror.New(pgerror.FeatureNotSupported,
						"function returning record called in context that cannot accept type record")
				}
				return run(ctx, row, a)
			}
		},
	})
}

// EachRow runs a query and calls visit with each row and the columns. It returns the columns even if there is no row.
func EachRow(
	ctx *types.Context, query string, visit func(columns []types.Field, row []types.Datum) error,
) ([]types.Field, error) {
	s, err := SessionOf(ctx)
	if err != nil {
		return nil, err
	}
	columns, rows, err := s.RunQuery(ctx.Statement(), query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for {
		row, ok, err := rows.Next()
		if err == nil && ok {
			err = ctx.Interrupted()
			if err == nil {
				err = visit(columns, row)
			}
		}
		if err != nil || !ok {
			return columns, err
		}
	}
}
