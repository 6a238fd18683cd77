package sql

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
)

// checkDeferred runs the pending checks of the constraints that are now immediate, or of all constraints if atEnd is
// set.
func (s *Session) checkDeferred(ctx context.Context, atEnd bool) error {
	if s.tx.deferred.IsEmpty() {
		return nil
	}
	var env exec.Env
	s.fillEnv(&env)
	return s.tx.deferred.Check(ctx, &env, atEnd)
}

// runSetConstraints runs SET CONSTRAINTS.
func (s *Session) runSetConstraints(ctx context.Context, n *parser.SetConstraints) error {
	if s.tx.state != inBlock && !s.tx.several {
		s.notice("WARNING",
			pgerror.New(pgerror.NoActiveSQLTransaction, "SET CONSTRAINTS can only be used in transaction blocks"))
	}
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	var constraints []catalog.ID // nil means ALL
	if len(n.Names) > 0 {
		constraints = []catalog.ID{}
	}
	for _, name := range n.Names {
		found, err := s.deferrable(ctx, name, n.Deferred)
		if err != nil {
			return err
		}
		constraints = append(constraints, found...)
	}
	s.tx.deferred.Set(constraints, n.Deferred)
	if n.Deferred {
		return nil
	}
	return s.checkDeferred(ctx, false)
}

// findDeferrable returns the deferrable constraints with the given name, from the first schema that has any constraint
// of that name. If deferred is set, it returns error 42809 for a constraint that is not deferrable.
func (s *Session) deferrable(ctx context.Context, name parser.TableName, deferred bool) ([]catalog.ID, error) {
	x := s.tx.catalog
	schemas, err := x.SearchPath(ctx)
	if err != nil {
		return nil, err
	}
	if name.Schema != "" {
		schema, err := x.SchemaNamed(ctx, name.Schema)
		if err != nil {
			return nil, err
		}
		if schema == nil {
			return nil, catalog.UndefinedSchema(name.Schema)
		}
		schemas = []*catalog.Schema{schema}
	}
	relations, err := x.Relations(ctx)
	if err != nil {
		return nil, err
	}
	for _, schema := range schemas {
		exists, fixed := false, false
		var found []catalog.ID
		note := func(constraint string, id catalog.ID, deferrable bool) {
			if constraint == name.Name {
				exists, fixed = true, fixed || !deferrable
				if deferrable {
					found = append(found, id)
				}
			}
		}
		for _, r := range relations {
			t, ok := r.(*catalog.Table)
			if !ok || t.Schema != schema.ID {
				continue
			}
			for _, ix := range slices.Concat(t.Indexes, []catalog.Index{t.Primary}) {
				if ix.Constraint {
					note(ix.Name, ix.ConstraintOID, ix.Deferrable)
				}
			}
			for _, f := range t.ForeignKeys {
				note(f.Name, f.OID, f.Deferrable)
			}
			for _, k := range t.Checks {
				note(k.Name, k.OID, false)
			}
		}
		if fixed && deferred {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "constraint %q is not deferrable", name.Name)
		}
		if exists {
			return found, nil
		}
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "constraint %q does not exist", name.Name)
}

// refuseTablesInUse returns error 55006 if a schema change would alter a table that an open cursor or portal of the
// session reads, or that has pending constraint checks.
func (s *Session) refuseTablesInUse(ctx context.Context, n parser.Node) error {
	var read []*catalog.Table
	var plans []*plan.Plan
	for _, p := range s.portals {
		// As in PostgreSQL, a query's portal uses its tables until it is closed, even after its last row.
		if c := p.prepared.cached; c != nil && (p.query != nil || p.done && !p.held && !p.failed && c.plan.ReadOnly) {
			read, plans = append(read, c.tables...), append(plans, c.plan)
		}
	}
	if s.tx.deferred.IsEmpty() && len(read) == 0 {
		// Resolving the names would count as a use of the tables before the schema change has queued for them.
		return nil
	}
	var tables []parser.TableName
	what := ""
	switch n := n.(type) {
	case *parser.AlterTable:
		tables, what = []parser.TableName{n.Table}, "ALTER TABLE"
	case *parser.CreateIndex:
		tables, what = []parser.TableName{n.Table}, "CREATE INDEX"
	case *parser.Truncate:
		tables, what = n.Tables, "TRUNCATE"
	case *parser.RefreshView:
		tables, what = []parser.TableName{n.Name}, "REFRESH MATERIALIZED VIEW"
	case *parser.Cluster:
		if n.Table != nil {
			tables, what = []parser.TableName{*n.Table}, "CLUSTER"
		}
	case *parser.Reindex:
		if n.Kind == parser.ObjectIndex {
			return s.refuseIndexesInUse(ctx, plans, "REINDEX INDEX", n.Name)
		}
	case *parser.Drop:
		switch n.Kind {
		case parser.ObjectTable, parser.ObjectMaterializedView:
			tables, what = n.Names, "DROP TABLE"
		case parser.ObjectIndex:
			return s.refuseIndexesInUse(ctx, plans, "DROP INDEX", n.Names...)
		}
	}
	var changed []catalog.Relation
	for _, name := range tables {
		r, err := s.tx.catalog.Relation(ctx, catalog.Name{
			Database: name.Database, Schema: name.Schema, Object: name.Name,
		})
		if err != nil {
			return err
		}
		if r == nil {
			continue
		}
		referenced, err := s.referencedByDroppedKeys(ctx, r, n)
		if err != nil {
			return err
		}
		changed = append(append(changed, r), referenced...)
	}
	for _, r := range changed {
		if slices.ContainsFunc(read, func(t *catalog.Table) bool { return t.ID == r.Head().ID }) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s %q because it is being used by active queries in this session", what, r.Head().Name)
		}
		if s.tx.deferred.Owes(r.Head().ID) {
			return pgerror.Newf(pgerror.ObjectInUse, "cannot %s %q because it has pending trigger events", what,
				r.Head().Name)
		}
	}
	return nil
}

// refuseIndexesInUse returns error 55006 if one of the plans of the session's open portals reads one of the indexes.
func (s *Session) refuseIndexesInUse(
	ctx context.Context, plans []*plan.Plan, what string, names ...parser.TableName,
) error {
	for _, n := range names {
		name := catalog.Name{Database: n.Database, Schema: n.Schema, Object: n.Name}
		t, ix, err := s.tx.catalog.Unlocked().Index(ctx, name)
		if err != nil {
			return err
		}
		if t != nil && slices.ContainsFunc(plans, func(p *plan.Plan) bool { return readsIndex(p.Root, t, ix) }) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s %q because it is being used by active queries in this session", what, ix.Name)
		}
	}
	return nil
}

// readsIndex reports whether a plan reads a secondary index.
func readsIndex(n plan.Node, t *catalog.Table, ix *catalog.Index) bool {
	reads := false
	switch n := n.(type) {
	case *plan.Scan:
		reads = n.Table.ID == t.ID && n.Index.ID == ix.ID
	case *plan.LookupJoin:
		reads = n.Table.ID == t.ID && n.Index.ID == ix.ID
	}
	return reads && ix.ID != t.Primary.ID ||
		slices.ContainsFunc(n.Inputs(), func(input plan.Node) bool { return readsIndex(input, t, ix) })
}

// referencedByDroppedKeys returns the tables referenced by those foreign keys of r that a statement drops by name.
func (s *Session) referencedByDroppedKeys(
	ctx context.Context, r catalog.Relation, n parser.Node,
) (referenced []catalog.Relation, _ error) {
	alter, isAlter := n.(*parser.AlterTable)
	t, isTable := r.(*catalog.Table)
	if !isAlter || !isTable {
		return nil, nil
	}
	for _, f := range t.ForeignKeys {
		drops := func(c parser.AlterCommand) bool { return c.Kind == parser.DropConstraint && c.Name == f.Name }
		if slices.ContainsFunc(alter.Commands, drops) {
			other, err := s.tx.catalog.TableByID(ctx, f.ReferencedTable)
			if err != nil {
				return nil, err
			}
			referenced = append(referenced, other)
		}
	}
	return referenced, nil
}
