package introspect

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// sequenceBytes is the size of a sequence in PostgreSQL, which is one page.
const sequenceBytes = 8192

// RelationSize implements pg_relation_size and the related functions. See catalog.Transaction.EstimateBytes.
func (in *Inspector) RelationSize(ctx context.Context, relation types.OID, part types.SizePart) (int64, bool, error) {
	o, ok, err := in.object(ctx, relation)
	if err != nil {
		return 0, false, err
	}
	if !ok {
		composite, err := in.compositeRelation(ctx, relation)
		return 0, composite != nil, err
	}
	t, isTable := o.relation.(*catalog.Table)
	var indexes []*catalog.Index
	switch {
	case part == types.IndexesSize && (!isTable || o.index != nil):
	case o.relation.Kind() == catalog.SequenceKind:
		return sequenceBytes, true, nil
	case !isTable:
	case o.index == &t.Primary: // Its entries are the table's rows.
	case o.index != nil:
		indexes = append(indexes, o.index)
	default:
		indexes = sizedIndexes(t, part)
	}
	if len(indexes) == 0 {
		return 0, true, nil
	}
	bytes, err := in.session.Catalog().EstimateBytes(ctx, t, indexes)
	return bytes, true, err
}

// sizedIndexes returns the indexes that make up a part of a table's size.
func sizedIndexes(t *catalog.Table, part types.SizePart) (indexes []*catalog.Index) {
	if part != types.IndexesSize {
		indexes = append(indexes, &t.Primary)
	}
	for i := 0; part != types.MainSize && i < len(t.Indexes); i++ {
		indexes = append(indexes, &t.Indexes[i])
	}
	return indexes
}

// DatabaseSize implements pg_database_size. The error is 42501 unless the user may connect to the database or has the
// privileges of pg_read_all_stats.
func (in *Inspector) DatabaseSize(ctx context.Context, database types.OID) (total int64, _ bool, _ error) {
	d, err := in.sharedObject(ctx, database)
	if _, ok := d.(*catalog.Database); !ok || err != nil {
		return 0, false, err
	}
	x := in.session.Catalog()
	rights, err := x.Rights(ctx, x.Names().User)
	if err != nil {
		return 0, false, err
	}
	if !rights.May(d, catalog.MayConnect) && !rights.Has(catalog.ReadAllStats) {
		return 0, false, catalog.Denied(d)
	}
	total, err = in.databaseBytes(ctx, d.Head().ID)
	return total, true, err
}

func (in *Inspector) databaseBytes(ctx context.Context, database catalog.ID) (total int64, _ error) {
	x := in.session.Catalog()
	contents, err := x.Find(ctx, catalog.ContentsOf(database)...)
	for i := 0; i < len(contents) && err == nil; i++ {
		if t, ok := contents[i].(*catalog.Table); ok {
			var bytes int64
			bytes, err = x.EstimateBytes(ctx, t, sizedIndexes(t, types.TotalSize))
			total += bytes
		}
	}
	return total, err
}

// ClusterSize implements pg_tablespace_size for the default tablespace, which holds all data.
func (in *Inspector) ClusterSize(ctx context.Context) (total int64, _ error) {
	databases, err := in.session.Catalog().Databases(ctx)
	for i := 0; i < len(databases) && err == nil; i++ {
		var bytes int64
		bytes, err = in.databaseBytes(ctx, databases[i].ID)
		total += bytes
	}
	return total, err
}
