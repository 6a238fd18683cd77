package schemachange

import (
	"bytes"
	"context"
	"encoding/json"
	"strconv"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// temporaryJob drops a session's temporary schema, in which its temporary relations are stored like ordinary ones. The
// session's node holds the job until the session ends. If that node dies, another one runs the job.

const temporaryJob = "drop temporary schema"

type temporaryPayload struct {
	Schema catalog.ID `json:"schema"`
}

// temporarySchema returns the session's temporary schema, and creates it if necessary.
func (env *Env) temporarySchema(ctx context.Context) (*catalog.Schema, error) {
	if env.auth.restricted {
		return nil, pgerror.Restricted("create temporary table")
	}
	names, database := env.catalog.Names(), env.catalog.CurrentDatabase()
	if !env.auth.rights.May(database, catalog.MayCreateTemporary) {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege,
			"permission denied to create temporary tables in database %q", database.Name)
	}
	if names.Temporary != "" {
		if s, err := env.catalog.SchemaNamed(ctx, names.Temporary); err != nil || s != nil {
			return s, err
		}
	}
	id, err := env.catalog.NewID(ctx)
	if err != nil {
		return nil, err
	}
	owner, err := catalog.BootstrapSuperuser(ctx, env.catalog) // Another owner could not be dropped meanwhile.
	if err != nil {
		return nil, err
	}
	s := &catalog.Schema{
		Header: catalog.Header{
			ID: id, Name: catalog.TemporarySchemaPrefix + strconv.FormatUint(uint64(id), 10), Owner: owner.Name,
		},
		Database: database.ID,
	}
	job, err := env.cleanup.jobs.CreateHeldBy(ctx, env.tx.kv, env.session.Holder, temporaryJob, temporaryPayload{id})
	if err != nil {
		return nil, err
	}
	env.catalog.OnRollback(func(ctx context.Context) { env.cleanup.jobs.Release(ctx, job) })
	if err := env.catalog.Create(ctx, s); err != nil {
		return nil, err
	}
	env.session.BeginTemporary(s.Name, job)
	return s, nil
}

// dropTemporary runs a temporaryJob. It drops the schema and everything in it.
func dropTemporary(ctx context.Context, r *jobs.Registry, db *txn.DB, m *catalog.Manager, j *jobs.Job) error {
	var p temporaryPayload
	if err := json.Unmarshal(j.Payload, &p); err != nil {
		return jobs.ErrGivenUp
	}
	return m.Run(ctx, temporaryJob, catalog.ClusterWide(), func(ctx context.Context, x *catalog.Transaction) error {
		env := NewEnv(Config{
			Txn: x.Txn(), Catalog: x, Manager: m, DB: db, Jobs: r, Types: &types.Context{Ctx: ctx},
		})
		env.auth.rights = catalog.SuperuserRights()
		schema, err := x.SchemaByID(ctx, p.Schema)
		if err != nil || schema == nil {
			return err
		}
		databases, err := catalog.Find[*catalog.Database](ctx, x.Newest(), catalog.WithOID(schema.Database))
		if err != nil || len(databases) == 0 {
			return err
		}
		x.SetNames(catalog.Names{Database: databases[0].Name, Temporary: schema.Name})
		// Permanent objects can depend on temporary ones, for example a column on the row type of a temporary table.
		return env.dropObjects(ctx, true, catalog.AddressOf(schema))
	})
}

// DiscardTemporary drops the session's temporary tables, views and sequences in the statement's transaction.
func (env *Env) DiscardTemporary(ctx context.Context) error {
	schema, err := env.catalog.SchemaNamed(ctx, env.catalog.Names().Temporary)
	if err != nil || schema == nil {
		return err
	}
	all, err := catalog.ObjectsIn(ctx, env.catalog.Newest(), schema)
	if err != nil {
		return err
	}
	quiet := *env
	quiet.report.send, quiet.auth.rights = nil, catalog.SuperuserRights()
	return quiet.dropObjects(ctx, true, addressesOf(all)...)
}

// EndTemporary applies the ON COMMIT actions of the session's temporary tables. The session calls it just before the
// transaction commits.
func (env *Env) EndTemporary(ctx context.Context) error {
	schema, err := env.catalog.SchemaNamed(ctx, env.catalog.Names().Temporary)
	if err != nil || schema == nil {
		return err
	}
	relations, err := catalog.ObjectsIn(ctx, env.catalog.Newest(), schema)
	if err != nil {
		return err
	}
	env.auth.rights = catalog.SuperuserRights()
	var dropped []catalog.Address
	var emptied []*catalog.Table
	for _, r := range relations {
		t, ok := r.(*catalog.Table)
		if !ok {
			continue
		}
		switch t.OnCommit {
		case catalog.DropOnCommit:
			dropped = append(dropped, catalog.AddressOf(t))
		case catalog.DeleteOnCommit:
			emptied = append(emptied, t)
		}
	}
	if err := env.emptyOnCommit(ctx, emptied); err != nil {
		return err
	}
	return env.dropObjects(ctx, true, dropped...)
}

// emptyOnCommit deletes the rows of the tables with ON COMMIT DELETE ROWS.
func (env *Env) emptyOnCommit(ctx context.Context, tables []*catalog.Table) error {
	env.tx.kv.Step()
	for _, t := range tables {
		for _, f := range t.ReferencedBy {
			other, err := env.catalog.TableByID(ctx, f.Table)
			if err != nil {
				return err
			}
			if other.OnCommit != catalog.DeleteOnCommit {
				return pgerror.New(pgerror.FeatureNotSupported, "unsupported ON COMMIT and foreign key combination").
					WithDetail("Table %q references %q, but they do not have the same ON COMMIT setting.",
						other.Name, t.Name)
			}
		}
		if t.MayHaveLargeValues() {
			if _, err := env.deleteEntries(ctx, largeValueSpan(t.ID, t.Primary.ID)); err != nil {
				return err
			}
		}
		for _, ix := range append([]catalog.Index{t.Primary}, t.Indexes...) {
			deleted, err := env.deleteEntries(ctx, indexSpan(t, &ix))
			if err != nil {
				return err
			}
			if ix.ID == t.Primary.ID && deleted > 0 {
				env.session.CountChanges(&catalog.RowChanges{Table: t.ID, Deleted: deleted})
			}
		}
	}
	return nil
}

// deleteEntries deletes the keys of a span in the statement's transaction, and returns their number. Like TRUNCATE, it
// evaluates no expression and therefore needs no role.
func (env *Env) deleteEntries(ctx context.Context, span kvpb.Span) (deleted int64, _ error) {
	for rest := &span; rest != nil; {
		responses, err := env.tx.kv.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey}},
			MaxKeys:  clearRows, TargetBytes: 1 << 20,
		})
		if err != nil || (len(responses[0].Rows) == 0 && responses[0].Resume == nil) {
			return deleted, err
		}
		var batch txn.Batch
		for _, row := range responses[0].Rows {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Delete, Key: bytes.Clone(row.Key)})
		}
		deleted, rest = deleted+int64(len(batch.Requests)), responses[0].Resume
		if _, err := env.tx.kv.Send(ctx, &batch); err != nil {
			return 0, err
		}
	}
	return deleted, nil
}
