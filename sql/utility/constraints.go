package utility

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// runSetConstraints runs SET CONSTRAINTS.
func (u *Runner) runSetConstraints(ctx context.Context, n *parser.SetConstraints) error {
	if !u.Tx.SpansStatements() {
		u.Notices.Send("WARNING",
			pgerror.New(pgerror.NoActiveSQLTransaction, "SET CONSTRAINTS can only be used in transaction blocks"))
	}
	if err := u.Tx.OpenSchema(ctx); err != nil {
		return err
	}
	var constraints []catalog.ID // nil means ALL
	if len(n.Names) > 0 {
		constraints = []catalog.ID{}
	}
	for _, name := range n.Names {
		found, err := u.findDeferrable(ctx, name, n.Deferred)
		if err != nil {
			return err
		}
		constraints = append(constraints, found...)
	}
	u.Tx.Deferred.Set(constraints, n.Deferred)
	// In a security-restricted operation, the pending triggers are the user's, and must not get the owner's rights.
	if n.Deferred || (u.Scope.RestrictedTo != "" && !u.Request.ForJob) {
		return nil
	}
	return u.Control.CheckDeferred(ctx, false)
}

// findDeferrable returns the deferrable constraints with the given name, from the first schema that has any constraint
// of that name. If deferred is set, it returns error 42809 for a constraint that is not deferrable.
func (u *Runner) findDeferrable(ctx context.Context, name parser.TableName, deferred bool) ([]catalog.ID, error) {
	x := u.Tx.Catalog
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
			return u.withDerivedConstraints(ctx, found)
		}
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "constraint %q does not exist", name.Name)
}

// withDerivedConstraints adds the copies that partitions have of some constraints to a list of their OIDs.
func (u *Runner) withDerivedConstraints(ctx context.Context, oids []catalog.ID) ([]catalog.ID, error) {
	for i := 0; i < len(oids); i++ {
		owners, err := catalog.Find[*catalog.Table](ctx, u.Tx.Catalog, catalog.WithOID(oids[i]))
		if err != nil {
			return nil, err
		}
		for _, t := range owners {
			for _, f := range slices.Concat(t.ForeignKeys, t.ReferencedBy) {
				if f.Parent == oids[i] && f.ToPartition && !slices.Contains(oids, f.OID) {
					oids = append(oids, f.OID)
				}
			}
			for k := 0; t.IsPartitioned() && k < len(t.Children); k++ {
				child, err := u.Tx.Catalog.Unlocked().TableByID(ctx, t.Children[k])
				if err != nil {
					return nil, err
				}
				if oid := copyOfConstraint(t, child, oids[i]); oid != 0 && !slices.Contains(oids, oid) {
					oids = append(oids, oid)
				}
			}
		}
	}
	return oids, nil
}

// copyOfConstraint returns the OID that a constraint of parent has in the partition child, or 0.
func copyOfConstraint(parent, child *catalog.Table, oid catalog.ID) catalog.ID {
	for _, f := range child.ForeignKeys {
		if f.Parent == oid {
			return f.OID
		}
	}
	for _, ix := range parent.Keys() {
		if own := child.IndexAttachedTo(ix.OID); own != nil && ix.ConstraintOID == oid {
			return own.ConstraintOID
		}
	}
	for _, g := range child.Triggers {
		if original := parent.Triggers.WithOID(g.Parent); original != nil && original.Constraint.OID == oid {
			return g.Constraint.OID
		}
	}
	return 0
}
