package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// findTemplate returns the template of CREATE DATABASE.
func (env *Env) findTemplate(ctx context.Context, name string) (*catalog.Database, error) {
	t, err := env.catalog.DatabaseNamed(ctx, name)
	switch {
	case err != nil:
		return nil, err
	case t == nil:
		return nil, catalog.UndefinedTemplate(name)
	case !t.IsTemplate && !env.auth.rights.Owns(t):
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied to copy database %q", name)
	}
	return t, nil
}

// copyDatabase creates the database d as a copy of a template. Schema and rows are read at one timestamp, so the copy
// is consistent even if a session connects to the template meanwhile.
func (env *Env) copyDatabase(ctx context.Context, template, d *catalog.Database) error {
	if err := env.session.VacateDatabase(ctx, "source database", template.Name, false); err != nil {
		return err
	}
	var at hlc.Timestamp
	err := env.tx.db.Run(ctx, txn.Options{Name: "find template", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) error {
			err := t.RemoveUncertainty(ctx) // The snapshot must include all that other nodes have committed.
			at = t.ReadTimestamp()
			return err
		})
	if err != nil {
		return err
	}
	reader := env.tx.db.Begin(txn.Options{Name: "copy template", ReadOnly: true, AsOf: at})
	defer func() { _ = reader.Rollback(context.WithoutCancel(ctx)) }() // It has written nothing.
	tables, oids, err := env.catalog.CopyDatabase(ctx, reader, template, d)
	if err != nil {
		return err
	}
	var copies []*catalog.Table
	for _, t := range tables {
		if err := CheckRenumberable(t.To); err != nil {
			return err
		}
		copies = append(copies, t.To)
	}
	largeObjects := catalog.TableCopy{From: catalog.LargeObjectTable(template.ID), To: catalog.LargeObjectTable(d.ID)}
	c := &rowCopier{env: env, reader: reader, tables: append(slices.Clip(tables), largeObjects)}
	if err := c.run(ctx); err != nil {
		return err
	}
	return env.RenumberTables(ctx, d.Name, copies, oids)
}

// CheckRenumberable returns error 0A000 if the rows of a table would belong to other partitions with new OIDs.
func CheckRenumberable(t *catalog.Table) error {
	if t.IsPartitionedBy(dependsOnOIDs) {
		return pgerror.Unsupported("copying table " + quote(t.Name) + ", which is partitioned by object identifiers,")
	}
	return nil
}

// RenumberTables makes the values of regclass and similar types refer to the new OIDs, in tables that the transaction
// has copied into a database.
func (env *Env) RenumberTables(
	ctx context.Context, database string, tables []*catalog.Table, oids catalog.OIDMap,
) error {
	env.auth.rights = catalog.SuperuserRights()
	names := env.catalog.Names()
	defer env.catalog.SetNames(names)
	env.catalog.SetNames(catalog.Names{Database: database, User: names.User}) // Index expressions are bound there.
	env.tx.kv.Step()
	for _, t := range tables {
		if storesOIDs(t) {
			if err := env.renumberRows(ctx, t.ID, oids); err != nil {
				return err
			}
		}
	}
	return nil
}

// transactionalCopyBytes is how much data a copy of a database writes through its transaction before it turns to bulk
// loading, which costs more for small tables.
const transactionalCopyBytes = 4 << 20

// rowCopier copies the entries of all indexes of some tables without decoding them.
type rowCopier struct {
	env     *Env
	reader  *txn.Txn
	tables  []catalog.TableCopy
	written int         // the number of bytes written through the transaction
	loader  *txn.Loader // loads the index that is being copied, or is nil
	// protected is set once a job exists that deletes the loaded data if the statement fails.
	protected bool
}

// indexCopy is the part of an index that remains to be copied.
type indexCopy struct {
	table    *catalog.Table // the copy
	from, to []byte         // the prefixes of the keys
	span     kvpb.Span
}

func (c *rowCopier) run(ctx context.Context) error {
	var pending []indexCopy
	for _, t := range c.tables {
		source, targets := catalog.Clone(t.To), t.To.DataPrefixes() // The copy may lack some indexes.
		source.ID, source.Database = t.From.ID, t.From.Database
		for i, prefix := range source.DataPrefixes() {
			pending = append(pending, indexCopy{t.To, prefix, targets[i], prefixSpan(prefix)})
		}
	}
	defer func() {
		if c.loader != nil {
			c.loader.Close()
		}
	}()
	for len(pending) > 0 {
		batch := &txn.Batch{TargetBytes: chunkBytes} // Most indexes are small, so one batch reads many of them.
		for _, p := range pending[:min(len(pending), 256)] {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Scan, Key: p.span.Key,
				EndKey: p.span.EndKey})
		}
		responses, err := c.reader.Send(ctx, batch)
		if err != nil {
			return err
		}
		for _, r := range responses {
			if err := c.write(ctx, &pending[0], r.Rows, r.Resume == nil); err != nil {
				return err
			}
			if r.Resume != nil {
				pending[0].span.Key = r.Resume.Key
				break
			}
			pending = pending[1:]
		}
	}
	if !c.protected {
		return nil
	}
	return c.env.tx.kv.MoveToPresent(ctx)
}

// write stores consecutive entries of an index in the copy of its table. last is set if the index has no more.
func (c *rowCopier) write(ctx context.Context, ix *indexCopy, rows []kvpb.KeyValue, last bool) error {
	if c.loader == nil && !last && c.written > transactionalCopyBytes && c.env.tx.canLoad() && !storesOIDs(ix.table) {
		if err := c.protect(ctx); err != nil {
			return err
		}
		c.loader = c.env.tx.db.NewLoader(nil)
	}
	batch := &txn.Batch{}
	for _, row := range rows {
		key := slices.Concat(ix.to, row.Key[len(ix.from):])
		if c.loader == nil {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: key, Value: row.Value})
			c.written += len(key) + len(row.Value)
		} else if err := c.loader.Add(ctx, key, row.Value); err != nil {
			return err
		}
	}
	if len(batch.Requests) > 0 {
		_, err := c.env.tx.kv.Send(ctx, batch)
		return err
	}
	if loader := c.loader; loader != nil && last {
		c.loader = nil
		return loader.Finish(ctx)
	}
	return nil
}

// protect creates the job that deletes the loaded data unless the statement commits.
func (c *rowCopier) protect(ctx context.Context) error {
	if c.protected {
		return nil
	}
	spans := clearPayload{NeverVisible: true}
	for _, t := range c.tables {
		spans.addRelation(t.To)
	}
	keep, err := c.env.cleanup.clearUnlessKept(ctx, spans)
	if c.protected = err == nil; c.protected {
		keep()
	}
	return err
}

// storesOIDs reports whether the rows or index entries of a table depend on values of regclass or a similar type.
func storesOIDs(t *catalog.Table) bool {
	return slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return dependsOnOIDs(&c) })
}

func dependsOnOIDs(c *catalog.Column) bool {
	return !c.Dropped && (catalog.NamesObjects(c.Type) || slices.ContainsFunc(c.Computed.References(),
		func(r catalog.Reference) bool { return r.Value != nil && r.Value.NamesObjects() }))
}

// renumberRows rewrites a copied table, so that its values refer to the objects of the copy.
func (env *Env) renumberRows(ctx context.Context, id catalog.ID, oids catalog.OIDMap) error {
	old, err := env.catalog.TableByID(ctx, id)
	if err != nil {
		return err
	}
	t := catalog.Clone(old)
	if err := env.assignNewIndexIDs(ctx, t, nil); err != nil {
		return err
	}
	for i := range t.Columns {
		t.Columns[i].Missing = nil // The rewrite stores every value.
	}
	columns := slices.DeleteFunc(t.StoredColumns(),
		func(c *catalog.Column) bool { return !catalog.NamesObjects(c.Type) })
	err = env.rewrite(ctx, old, t, nil, func(row []types.Datum) error {
		for _, c := range columns {
			row[c.ID-1] = renumbered(c.Type, row[c.ID-1], oids)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return env.catalog.Write(ctx, t)
}

func renumbered(t *types.T, d types.Datum, oids catalog.OIDMap) types.Datum {
	switch {
	case d.Null || !catalog.NamesObjects(t):
		return d
	case t.Elem != nil:
		array := *d.Array()
		array.Elems = slices.Clone(array.Elems)
		for i, e := range array.Elems {
			array.Elems[i] = renumbered(t.Elem, e, oids)
		}
		return types.ArrayOf(&array)
	case t.Family == types.TupleFamily:
		tuple := *d.Tuple()
		tuple.Elems = slices.Clone(tuple.Elems)
		for i, f := range t.Fields {
			tuple.Elems[i] = renumbered(f.Type, tuple.Elems[i], oids)
		}
		return types.TupleOf(&tuple)
	}
	return types.Int(int64(oids.Map(catalog.ID(d.I))))
}
