package functions

import (
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// defineTextSearchQueries defines the text search functions that take the text of a query.
func defineTextSearchQueries(d Definitions) {
	d.Querying("ts_stat(text)", lexemeStatistics)
	d.Querying("ts_stat(text,text)", lexemeStatistics)
	d.QueryingScalar("ts_rewrite(tsquery,text)", rewriteByQuery)
}

// eachRowOfType is EachRow for a query that must have n columns of the type t. Otherwise the error is 22023.
func eachRowOfType(
	ctx *types.Context, query string, n int, t *types.T, message string, visit func(row []types.Datum) error,
) error {
	check := func(columns []types.Field) error {
		if len(columns) != n || slices.ContainsFunc(columns, func(c types.Field) bool { return c.Type.OID != t.OID }) {
			return pgerror.New(pgerror.InvalidParameterValue, message)
		}
		return nil
	}
	columns, err := EachRow(ctx, query, func(columns []types.Field, row []types.Datum) error {
		if err := check(columns); err != nil || slices.ContainsFunc(row, func(d types.Datum) bool { return d.Null }) {
			return err
		}
		return visit(row)
	})
	if err != nil {
		return err
	}
	return check(columns)
}

// rewriteByQuery applies the pairs of a target and a substitute that a query returns, in order.
func rewriteByQuery(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	const treeCost = 32 // A function that runs queries has no guard, which would reserve this.
	release, err := ctx.Hold(treeCost * a[0].Size())
	if err != nil {
		return types.DNull, err
	}
	defer release()
	q := a[0].TSQuery()
	if q == nil {
		return a[0], nil
	}
	err = eachRowOfType(ctx, a[1].S, 2, types.TSQuery, "ts_rewrite query must return two tsquery columns",
		func(row []types.Datum) error {
			release, err := ctx.Hold(treeCost * (row[0].Size() + row[1].Size()))
			if err != nil {
				return err
			}
			defer release()
			q, err = textsearch.Rewrite(ctx, q, row[0].TSQuery(), row[1].TSQuery())
			return err
		})
	if err == nil {
		q, err = textsearch.Sorted(q)
	}
	return types.TSQueryOf(q), err
}

// lexemeStatistics implements ts_stat, which counts the documents and the occurrences of each lexeme. If weights are
// given, only the occurrences with one of them count.
func lexemeStatistics(ctx *types.Context, _ *types.T, a []types.Datum) (types.RowSource, error) {
	const bytesPerLexeme = 256
	weights, bytes := 0, int64(0)
	for _, letter := range Optional(a, 1, "") {
		if weight := weightOf(string(letter)); weight >= 0 {
			weights |= 1 << weight
		}
	}
	rows := map[string][]types.Datum{}
	err := eachRowOfType(ctx, a[0].S, 1, types.TSVector, "ts_stat query must return one tsvector column",
		func(row []types.Datum) error {
			v := row[0].TSVector()
			if weights != 0 {
				v = v.Filter(weights)
			}
			for _, l := range v {
				counts := rows[l.Word]
				if counts == nil {
					counts = []types.Datum{types.String(strings.Clone(l.Word)), types.Int(0), types.Int(0)}
					rows[counts[0].S], bytes = counts, bytes+bytesPerLexeme+int64(len(l.Word))
				}
				counts[1].I, counts[2].I = counts[1].I+1, counts[2].I+int64(max(len(l.Positions), 1))
			}
			return ctx.Reserve(bytes)
		})
	descending := func(a, b []types.Datum) int { return strings.Compare(b[0].S, a[0].S) }
	return &SliceRows{Rows: slices.SortedFunc(maps.Values(rows), descending)}, err
}
