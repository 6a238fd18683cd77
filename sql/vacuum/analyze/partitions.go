package analyze

import (
	"context"
	"math"

	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/txn"
)

// readPartitions analyzes a partitioned table from the rows of its partitions, as if they were those of one table.
func (a *analysis) readPartitions(ctx context.Context, options statistics.Options) (*statistics.Table, error) {
	r, total := a.request, int64(0)
	for _, t := range r.Partitions {
		_, size, err := r.DB.Sample(ctx, rowSpan(t), 0)
		if err != nil {
			return nil, err
		}
		total += size
	}
	a.collector = statistics.NewCollector(options)
	rows, read := 0.0, 0.0
	for _, t := range r.Partitions {
		if err := a.decodeRowsOf(ctx, t, options); err != nil {
			return nil, err
		}
		parts := []txn.Part{{Span: rowSpan(t), Weight: 1}}
		if total > smallTableBytes {
			var err error
			if parts, _, err = r.DB.Sample(ctx, rowSpan(t), total/sampledParts); err != nil {
				return nil, err
			}
		}
		moreRows, moreRead, err := a.readParts(ctx, parts)
		if err != nil {
			return nil, err
		}
		rows, read = rows+moreRows, read+moreRead
	}
	if total <= smallTableBytes {
		return a.collector.Finish(rows, 1), nil
	}
	return a.collector.Finish(math.Round(rows), min(1, read/float64(total))), nil
}
