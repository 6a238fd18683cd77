package advisor

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
)

// hypothetical is a resolver whose tables have additional indexes. Plans that use it must not be run or cached.
type hypothetical struct {
	catalog.Resolver
	indexes []candidate
	copies  map[catalog.ID]*catalog.Table
}

func (h *hypothetical) Relation(ctx context.Context, name catalog.Name) (catalog.Relation, error) {
	return h.extended(h.Resolver.Relation(ctx, name))
}

func (h *hypothetical) RelationByID(ctx context.Context, id catalog.ID) (catalog.Relation, error) {
	return h.extended(h.Resolver.RelationByID(ctx, id))
}

func (h *hypothetical) TableByID(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	t, err := h.Resolver.TableByID(ctx, id)
	return h.withIndexes(t), err
}

func (h *hypothetical) extended(r catalog.Relation, err error) (catalog.Relation, error) {
	if t, ok := r.(*catalog.Table); ok {
		r = h.withIndexes(t)
	}
	return r, err
}

func (h *hypothetical) withIndexes(t *catalog.Table) *catalog.Table {
	if t == nil {
		return nil
	}
	if known := h.copies[t.ID]; known != nil {
		return known
	}
	for _, c := range h.indexes {
		if c.table.ID != t.ID && !slices.Contains(c.partitions, t.ID) {
			continue
		}
		index := catalog.Index{ID: t.NextIndex, Name: "hypothetical", State: catalog.Public}
		for _, k := range c.key {
			index.Columns = append(index.Columns, catalog.IndexColumn{
				Column: t.ColumnLike(c.table, k.column), Descending: k.descending, NullsFirst: k.nullsFirst,
			})
		}
		t = catalog.Clone(t)
		t.Indexes, t.NextIndex = append(t.Indexes, index), t.NextIndex+1
	}
	h.copies[t.ID] = t
	return t
}
