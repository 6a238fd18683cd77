package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// searchCondition is a compiled plan.Search.
type searchCondition struct {
	node          *plan.Search
	index         *access.Index
	value, radius scalar
	parts         []*searchCondition
}

func (b *builder) searchCondition(t *catalog.Table, n *plan.Search) (c *searchCondition, err error) {
	if n == nil {
		return nil, nil
	}
	c = &searchCondition{node: n, parts: make([]*searchCondition, len(n.Parts))}
	if n.Parts == nil {
		c.index = access.NewIndex(t, n.Index)
		c.value, err = b.scalar(n.Value, nil)
	}
	if n.Radius != nil && err == nil {
		c.radius, err = b.scalar(n.Radius, nil)
	}
	for i := 0; i < len(n.Parts) && err == nil; i++ {
		c.parts[i], err = b.searchCondition(t, n.Parts[i])
	}
	return c, err
}

// query evaluates the condition's values. If one of them causes an error, the query selects all rows, so that the
// scan's filter raises the error only if it gets that far.
func (c *searchCondition) query(ctx *types.Context) (access.Query, error) {
	parts, err := c.partQueries(ctx)
	switch {
	case err != nil && isRowError(err):
		return access.Query{Kind: access.Everything}, nil
	case c.node.Any:
		return access.Unite(parts...), err
	}
	return access.Intersect(parts...), err
}

func (c *searchCondition) partQueries(ctx *types.Context) (parts []access.Query, err error) {
	n := c.node
	if n.Parts != nil {
		parts = make([]access.Query, len(c.parts))
		for i := 0; i < len(parts) && err == nil; i++ {
			parts[i], err = c.parts[i].query(ctx)
		}
		return parts, err
	}
	v, err := evalOne(c.value)
	if err == nil && n.Radius != nil && !v.Null {
		q, err := c.radiusQuery(ctx, v)
		return []access.Query{q}, err
	}
	values, t := []types.Datum{v}, n.Value.Type()
	if err == nil && n.Any && !v.Null {
		values, t = v.Array().Elems, t.Elem
	}
	parts = make([]access.Query, len(values))
	for i := 0; i < len(parts) && err == nil; i++ {
		if err = ctx.Interrupted(); err == nil {
			parts[i], err = c.index.Query(ctx, n.Position, n.Operator, t, values[i])
		}
	}
	return parts, err
}

func (c *searchCondition) radiusQuery(ctx *types.Context, center types.Datum) (access.Query, error) {
	radius, err := evalOne(c.radius)
	if err != nil || radius.Null {
		return access.Query{}, err
	}
	return c.index.Within(ctx, c.node.Position, c.node.Value.Type(), center, radius.Float())
}

// A spanSource chooses the parts of the primary index that a scan reads, a few at a time.
type spanSource interface {
	// nextSpans returns more spans, or none at the end.
	nextSpans(ctx context.Context) ([]keySpan, error)
}

// selectedRows is the pageSource for a spanSource.
type selectedRows struct {
	spans   spanSource
	fetcher *fetcher
	reader  *postingReader
}

func (r *selectedRows) nextPage(ctx context.Context) ([]kvpb.KeyValue, error) {
	for {
		page, err := r.fetcher.next(ctx)
		if len(page) > 0 || err != nil {
			return page, err
		}
		spans, err := r.spans.nextSpans(ctx)
		if len(spans) == 0 || err != nil {
			return nil, err
		}
		r.fetcher.start(spans, nil, 0)
	}
}

func (r *selectedRows) close() { r.reader.account.release() }

// beginSearch returns the source of the rows that s.search selects, or nil if it selects all of them.
func (s *scan) beginSearch() (pageSource, error) {
	q, err := s.search.query(s.rt.env.Types)
	if err != nil || q.Kind == access.Everything {
		return nil, err
	}
	reader := newPostingReader(&s.fetcher)
	search := &indexSearch{postings: reader.postingsOf(q), prefix: s.layout.Prefix(), batch: firstPostings}
	return &selectedRows{spans: search, fetcher: &s.fetcher, reader: reader}, nil
}

// indexSearch yields the rows that a query selects, in the order of the primary index.
type indexSearch struct {
	postings postings
	prefix   []byte // of the primary index
	position string // All rows below it have been returned.
	batch    int
}

func (s *indexSearch) nextSpans(ctx context.Context) ([]keySpan, error) {
	for list := s.postings.buffer(); s.position != endOfRows; {
		if err := s.postings.advance(ctx, s.position, s.batch); err != nil {
			return nil, err
		}
		s.batch = min(4*s.batch, lastPageRows)
		if list.abandoned {
			rest := keySpan{slices.Concat(s.prefix, []byte(s.position)), keys.PrefixEnd(s.prefix)}
			s.position = endOfRows
			return []keySpan{rest}, nil
		}
		end := list.horizon
		if len(list.rows) > lastPageRows {
			end = list.rows[lastPageRows]
		}
		rows := list.take(s.position, end)
		s.position = max(s.position, end)
		if len(rows) > 0 {
			return pointSpans(s.prefix, rows), nil
		}
	}
	return nil, nil
}

// pointSpans returns the keys of rows in the primary index.
func pointSpans(prefix []byte, rows []string) []keySpan {
	size := 0
	for _, row := range rows {
		size += len(prefix) + len(row)
	}
	spans, data := make([]keySpan, len(rows)), make([]byte, 0, size)
	for i, row := range rows {
		start := len(data)
		data = append(append(data, prefix...), row...)
		spans[i].start = data[start:len(data):len(data)]
	}
	return spans
}
