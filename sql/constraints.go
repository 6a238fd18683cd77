package sql

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// checkDeferred runs the pending checks of the constraints that are now immediate, or of all constraints if atEnd is
// set.
func (s *Session) checkDeferred(ctx context.Context, atEnd bool) error {
	if s.tx.deferred.IsEmpty() {
		return nil
	}
	if err := s.takeTicket(ctx); err != nil {
		return err
	}
	var env exec.Env
	s.fillEnv(&env)
	err := s.tx.deferred.Check(ctx, &env, atEnd)
	if s.tx.deferredChecks {
		return exec.AfterDeferredChecks(err)
	}
	return err
}

// runSetConstraints runs SET CONSTRAINTS.
func (s *Session) runSetConstraints(ctx context.Context, n *parser.SetConstraints) error {
	if !s.tx.spansStatements() {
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
		found, err := s.tx.findDeferrable(ctx, name, n.Deferred)
		if err != nil {
			return err
		}
		constraints = append(constraints, found...)
	}
	s.tx.deferred.Set(constraints, n.Deferred)
	// In a security-restricted operation, the pending triggers are the user's, and must not get the owner's rights.
	if n.Deferred || s.frame.restrictedTo != "" && !s.request.forJob {
		return nil
	}
	return s.checkDeferred(ctx, false)
}

// findDeferrable returns the deferrable constraints with the given name, from the first schema that has any constraint
// of that name. If deferred is set, it returns error 42809 for a constraint that is not deferrable.
func (tx *transaction) findDeferrable(ctx context.Context, name parser.TableName, deferred bool) ([]catalog.ID, error) {
	x := tx.catalog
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
	relations, err := x.Find(ctx, catalog.Named(name.Name))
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
			if g := t.Triggers.ConstraintNamed(name.Name); g != nil {
				note(name.Name, g.Constraint.OID, g.Constraint.Deferrable)
			}
			for _, k := range t.Checks {
				note(k.Name, k.OID, false)
			}
		}
		if fixed && deferred {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "constraint %q is not deferrable", name.Name)
		}
		if exists {
			return tx.withDerivedConstraints(ctx, found)
		}
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "constraint %q does not exist", name.Name)
}
