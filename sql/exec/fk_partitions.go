package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

// This file extends KeyMapper to foreign keys from and to partitioned tables.

// Referenced returns the mapper for the table that must have the key to which values refer, or nil if there is no such
// table. That is m itself unless the referenced table is partitioned. The values are as for ReferencedKey.
func (m *KeyMapper) Referenced(ctx context.Context, r catalog.TableResolver, values []types.Datum) (*KeyMapper, error) {
	if !m.referenced.IsPartitioned() {
		return m, nil
	}
	converted := make([]types.Datum, len(values))
	for i := range values {
		var ok bool
		if converted[i], ok = m.columns[i].toReferenced(m.ctx, values[i]); !ok {
			return nil, nil
		}
	}
	for m.referenced.IsPartitioned() {
		// A unique index has all columns of the partition key.
		var key []types.Datum
		for _, c := range m.referenced.Partitioning.Key {
			key = append(key, converted[slices.Index(m.fk.ReferencedColumns, c.Column)])
		}
		id, err := partition.Find(m.ctx, m.referenced, key)
		if err != nil || id == 0 || id == m.referenced.Detaching() {
			return nil, err
		}
		if m, err = m.toPartition(ctx, r, id); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// toPartition returns the mapper for a partition of the referenced table.
func (m *KeyMapper) toPartition(ctx context.Context, r catalog.TableResolver, id catalog.ID) (*KeyMapper, error) {
	if known := m.partitions[id]; known != nil {
		return known, nil
	}
	t, err := r.TableByID(ctx, id)
	if err != nil {
		return nil, err
	}
	ix, err := catalog.IndexOfPartition(ctx, r, t, m.referenced.ID, m.layout.Index.OID)
	if err != nil {
		return nil, err
	}
	fk := *m.fk
	fk.ReferencedTable, fk.ReferencedIndex = id, ix.ID
	fk.ReferencedColumns = t.ColumnsLike(m.referenced, fk.ReferencedColumns)
	if m.partitions == nil {
		m.partitions = map[catalog.ID]*KeyMapper{}
	}
	m.partitions[id], err = NewKeyMapper(m.ctx, m.referencing, t, &fk)
	return m.partitions[id], err
}

// rowShareResolver locks the tables that it finds in RowShare mode.
type rowShareResolver struct{ members MemberPlanner }

func (r rowShareResolver) TableByID(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	return r.members.Lock(ctx, catalog.TableUse{ID: id, Mode: lock.RowShare})
}

// lockReferencedRows locks the rows to which some values of the referencing columns refer. It returns the values for
// which there is no row, in their order.
func (k *keyChecks) lockReferencedRows(
	ctx context.Context, m *KeyMapper, wanted [][]types.Datum,
) (missing [][]types.Datum, _ error) {
	type lookup struct {
		keys      [][]byte
		positions []int
	}
	if m.referenced.IsPartitioned() {
		// Unlike a query, the check must not see a partition that is being detached, even if its snapshot does.
		newest, err := k.rt.env.Members.Unlocked().TableByID(ctx, m.referenced.ID)
		if err != nil {
			return nil, err
		}
		m.referenced = newest
	}
	var mappers []*KeyMapper
	lookups, found := map[*KeyMapper]*lookup{}, make([]bool, len(wanted))
	for i, values := range wanted {
		own, err := m.Referenced(ctx, rowShareResolver{k.rt.env.Members}, values)
		if err != nil {
			return nil, err
		}
		if own == nil {
			continue
		}
		key, err := own.ReferencedKey(values)
		if err != nil {
			return nil, err
		}
		l := lookups[own]
		if l == nil {
			l, mappers = &lookup{}, append(mappers, own)
			lookups[own] = l
		}
		l.keys, l.positions = append(l.keys, key), append(l.positions, i)
	}
	for _, own := range mappers {
		l := lookups[own]
		if err := k.lockReferenced(ctx, own, l.keys, func(i int, value []byte) error {
			found[l.positions[i]] = value != nil
			return nil
		}); err != nil {
			return nil, err
		}
	}
	for i, values := range wanted {
		if !found[i] {
			missing = append(missing, values)
		}
	}
	return missing, nil
}

// eachReferencing calls visit with a mapper for each table that stores rows of the referencing table.
func (k *keyChecks) eachReferencing(ctx context.Context, m *KeyMapper, visit func(*KeyMapper) error) error {
	if !m.referencing.IsPartitioned() {
		return visit(m)
	}
	for _, id := range m.referencing.Children {
		t, err := rowShareResolver{k.rt.env.Members}.TableByID(ctx, id)
		if err != nil {
			return err
		}
		if err := k.eachReferencing(ctx, m.fromPartition(t), visit); err != nil {
			return err
		}
	}
	return nil
}

// propagateToPartitions is propagateAll for a partitioned referencing table. It handles all keys together in each
// partition if that has the effect of a statement for each key, unless such statements could prune more partitions.
func (k *keyChecks) propagateToPartitions(
	ctx context.Context, l *keyList, m *KeyMapper, action catalog.Action, event catalog.TriggerEvents,
) error {
	var leaves []*KeyMapper
	plain := action != catalog.SetDefault && len(m.referencing.Children) <= len(l.keys) && !m.referencing.IsPartition()
	for pending := []*KeyMapper{m}; plain && len(pending) > 0; pending = pending[1:] {
		t := pending[0].referencing
		plain = isPlainMember(t, pending[0].fk, event)
		if !t.IsPartitioned() {
			leaves = append(leaves, pending[0])
		}
		for _, id := range t.Children {
			child, err := k.rt.env.Members.Lock(ctx, catalog.TableUse{ID: id, Mode: lock.RowExclusive})
			if err != nil {
				return err
			}
			pending = append(pending, pending[0].fromPartition(child))
		}
	}
	if !plain {
		return k.propagateAsStatements(ctx, l, m, action)
	}
	for _, leaf := range leaves {
		own := *l
		own.fk = leaf.fk
		if err := k.propagate(ctx, &own, leaf, action, event); err != nil {
			return err
		}
	}
	return nil
}

// isPlainMember reports whether an action on a table of a hierarchy neither moves rows nor depends on the statement.
func isPlainMember(t *catalog.Table, fk *catalog.ForeignKey, event catalog.TriggerEvents) bool {
	if t.Rules.Has(event) || (t.IsPartitioned() && t.Detaching() != 0) {
		return false
	}
	if t.IsPartitioned() && event == catalog.OnUpdate {
		for _, key := range t.Partitioning.Key {
			if c := t.Column(key.Column); c == nil || c.Computed != "" || slices.Contains(fk.Columns, c.ID) {
				return false
			}
		}
	}
	return !slices.ContainsFunc(t.Triggers, func(g catalog.Trigger) bool {
		return g.Events&event != 0 && (!g.ForEachRow || g.Timing == catalog.Before)
	})
}

// fromPartition returns the mapper for a partition of the referencing table.
func (m *KeyMapper) fromPartition(t *catalog.Table) *KeyMapper {
	fk, own := *m.fk, *m
	fk.Table, fk.Columns = t.ID, t.ColumnsLike(m.referencing, fk.Columns)
	if len(fk.DeleteSets) > 0 {
		fk.DeleteSets = t.ColumnsLike(m.referencing, fk.DeleteSets)
	}
	own.fk, own.referencing = &fk, t
	return &own
}
