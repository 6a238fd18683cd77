package backup

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
)

// outwardKey is a foreign key from a restored table to an existing one. Key.Table is an OID of the backup, and
// Key.ReferencedTable one of this cluster.
type outwardKey struct {
	Key      catalog.ForeignKey `json:"key"`
	Database string             `json:"database"`
	Columns  []string           `json:"columns"` // the referenced ones
}

const skipKeysHint = "Restore both tables, or omit the key with --skip-foreign-keys (skip_foreign_keys in SQL)."

// reconnect plans a foreign key of t to a table that is not restored. That is the same table if it still exists, even
// under another name, and otherwise the one with its name.
func (p *restorePlanner) reconnect(t *catalog.Table, key catalog.ForeignKey) error {
	old := p.source.Get(key.ReferencedTable).(*catalog.Table)
	into, columns := p.plan.OIDs[old.Database], old.ColumnNames(key.ReferencedColumns)
	existing, _ := p.target.Get(old.ID).(*catalog.Table)
	if existing != nil && existing.Database == into && p.set.chain[0].Cluster == p.service.node.ClusterID {
		for i, id := range key.ReferencedColumns {
			c := existing.Column(id)
			if c != nil && !c.Dropped {
				columns[i] = c.Name
			}
		}
	} else {
		name := catalog.Name{Schema: p.source.Get(old.Schema).Head().Name, Object: old.Name}
		existing, _ = p.target.Relation(into, name).(*catalog.Table)
		if existing == nil {
			return pgerror.Newf(pgerror.InvalidForeignKey,
				"foreign key %q of %s refers to %s, which neither exists nor is restored",
				key.Name, catalog.Describe(t), catalog.Describe(old)).WithHint(skipKeysHint)
		}
		if err := p.requireTrusted(old, existing); err != nil { // Its owner could delete rows through the key.
			return err
		}
	}
	key.ReferencedTable = existing.ID
	p.plan.Keys = append(p.plan.Keys, outwardKey{key, p.request.IntoDatabase, columns})
	return nil
}

// addKeys adds the plan's foreign keys to its published tables, and checks them against the present rows.
func (plan *restorePlan) addKeys(ctx context.Context, env *schemachange.Env) error {
	for _, k := range plan.Keys {
		k.Key.Table = plan.OIDs.Map(k.Key.Table)
		err := env.RestoreForeignKey(ctx, k.Database, k.Key, k.Columns)
		if e, ok := errors.AsType[*pgerror.Error](err); ok && !jobs.IsTemporary(err) {
			return e.WithHint(skipKeysHint)
		} else if err != nil {
			return err
		}
	}
	return nil
}
