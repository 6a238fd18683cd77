package backup

import (
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/txn"
)

// publish makes the loaded data visible by creating its descriptors in x. The schema may have changed since the plan
// was made, so it checks the plan's assumptions again.
func (plan *restorePlan) publish(ctx context.Context, x *catalog.Transaction, env *schemachange.Env) error {
	present, err := x.Image(ctx)
	if err != nil {
		return err
	}
	if err := plan.changeExisting(ctx, x, present); err != nil {
		return err
	}
	if err := plan.installPackages(ctx, x); err != nil {
		return err
	}
	created, err := x.CreateAll(ctx, plan.Created)
	if err != nil {
		return err
	}
	byID := map[catalog.ID]catalog.Descriptor{}
	for _, d := range slices.Concat(present.All(), created) {
		byID[d.Head().ID] = d
	}
	for id, settings := range plan.RoleSettings {
		if role, exists := byID[id].(*catalog.Role); exists {
			changed := catalog.Clone(role)
			changed.Settings = map[catalog.ID]catalog.Settings{}
			maps.Copy(changed.Settings, role.Settings)
			maps.Copy(changed.Settings, settings)
			if err := x.Write(ctx, changed); err != nil {
				return err
			}
		}
	}
	if err := insert(ctx, x.Txn(), plan.Sequences); err != nil {
		return err
	}
	for staging, database := range plan.Staged {
		if err := copyLargeObjects(ctx, x.Txn(), staging, database); err != nil {
			return err
		}
	}
	if len(plan.OIDs) == 0 {
		return plan.addKeys(ctx, env)
	}
	byDatabase := map[catalog.ID][]*catalog.Table{}
	for _, t := range catalog.Only[*catalog.Table](created) {
		byDatabase[t.Database] = append(byDatabase[t.Database], t)
	}
	for database, tables := range byDatabase {
		if err := env.RenumberTables(ctx, byID[database].Head().Name, tables, plan.OIDs); err != nil {
			return err
		}
	}
	return plan.addKeys(ctx, env)
}

// changeExisting applies Replaced, Reused and Dropped.
func (plan *restorePlan) changeExisting(ctx context.Context, x *catalog.Transaction, present catalog.Image) error {
	for i, planned := range slices.Concat(plan.Replaced, plan.Reused) {
		now := present.Namesake(planned.Descriptor)
		if now == nil || now.Head().ID != planned.Head().ID {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s was dropped or renamed during the restore",
				catalog.Describe(planned.Descriptor))
		}
		var err error
		if i < len(plan.Replaced) {
			err = replace(ctx, x, present, now, planned.Descriptor)
		} else {
			err = requireCompatible(planned.Descriptor, now)
		}
		if err != nil {
			return err
		}
	}
	for _, id := range plan.Dropped {
		if d := present.Get(id); d != nil {
			if err := x.Drop(ctx, d); err != nil {
				return err
			}
		}
	}
	return nil
}

func replace(ctx context.Context, x *catalog.Transaction, present catalog.Image, old, d catalog.Descriptor) error {
	if database, ok := old.(*catalog.Database); ok {
		if err := requireEmpty(present, database); err != nil {
			return err
		}
	}
	d = catalog.Clone(d)
	d.Head().Version = old.Head().Version
	return x.Write(ctx, d)
}

func insert(ctx context.Context, t *txn.Txn, pairs []kvpb.KeyValue) error {
	for chunk := range slices.Chunk(pairs, 1024) {
		batch := &txn.Batch{}
		for _, pair := range chunk {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: pair.Key, Value: pair.Value})
		}
		if _, err := t.Send(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// copyLargeObjects copies large objects from the table ID under which they were loaded into an existing database.
func copyLargeObjects(ctx context.Context, t *txn.Txn, staging, database catalog.ID) error {
	scan := func(span kvpb.Span) ([]kvpb.Response, error) {
		return t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, TargetBytes: pageBytes,
		})
	}
	from, to := keys.Table(uint32(staging)), keys.Table(uint32(catalog.LargeObjectTable(database).ID))
	if found, err := scan(spanOf(to)); err != nil {
		return err
	} else if len(found[0].Rows) > 0 {
		return pgerror.New(pgerror.DuplicateDatabase, "the database already exists and has large objects")
	}
	for rest := new(spanOf(from)); rest != nil; {
		found, err := scan(*rest)
		if err != nil {
			return err
		}
		rows := found[0].Rows
		for i := range rows {
			rows[i].Key = slices.Concat(to, rows[i].Key[len(from):])
		}
		rest = found[0].Resume
		if err := insert(ctx, t, rows); err != nil {
			return err
		}
	}
	return nil
}
