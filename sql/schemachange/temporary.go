package schemachange

import (
	"context"
	"encoding/json"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/parser"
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
	job, err := env.cleanup.jobs.CreateHeld(ctx, env.tx.kv, temporaryJob, temporaryPayload{id})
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
func (s *Services) dropTemporary(ctx context.Context, db *txn.DB, j *jobs.Job) error {
	var p temporaryPayload
	if err := json.Unmarshal(j.Payload, &p); err != nil {
		return jobs.ErrGivenUp
	}
	return s.Catalog.Run(ctx, temporaryJob, catalog.Names{}, func(ctx context.Context, x *catalog.Transaction) error {
		env := NewEnv(Config{
			Txn: x.Txn(), Catalog: x, Manager: s.Catalog, DB: db, Jobs: s.Jobs, Types: &types.Context{Ctx: ctx},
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
	if err := env.emptyOnCommit(ctx, schema, emptied); err != nil {
		return err
	}
	return env.dropObjects(ctx, true, dropped...)
}

// emptyOnCommit deletes the rows of the tables with ON COMMIT DELETE ROWS. It uses a single statement, because the
// tables may reference each other.
func (env *Env) emptyOnCommit(ctx context.Context, schema *catalog.Schema, tables []*catalog.Table) error {
	var deletes []*parser.CTE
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
		name := parser.TableName{Position: parser.NoPosition, Schema: schema.Name, Name: t.Name, Only: true}
		deletes = append(deletes, &parser.CTE{Name: t.Name, Query: &parser.Delete{Table: name, SkipTriggers: true}})
	}
	if len(deletes) == 0 {
		return nil
	}
	// The tables may belong to several roles, and the current one need not have any privilege on them.
	_, err := env.session.InternalAs(ctx, catalog.DefaultSuperuserName,
		&parser.Select{With: &parser.With{CTEs: deletes}})
	return err
}
