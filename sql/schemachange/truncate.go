package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// truncate empties tables by giving their indexes new IDs. The old data is deleted only after the transaction has
// committed.
func (env *Env) truncate(ctx context.Context, s *parser.Truncate) error {
	var tables []*catalog.Table
	in := map[catalog.ID]bool{}
	for _, name := range s.Tables {
		t, err := env.tableToTruncate(ctx, name)
		if err != nil {
			return err
		}
		if err := catalog.RequireRows(ctx, env.catalog, t); err != nil {
			return err
		}
		if t.Query != "" {
			return pgerror.Newf(pgerror.WrongObjectType, "%q is not a table", t.Name)
		}
		if name.Only && t.IsPartitioned() {
			return wrongObject("cannot truncate only a partitioned table").
				WithHint("Do not specify the ONLY keyword, or use TRUNCATE ONLY on the partitions directly.")
		}
		family := []*catalog.Table{t}
		if !name.Only {
			if family, err = catalog.CurrentFamily(ctx, env.catalog, t); err != nil {
				return err
			}
		}
		for _, t := range family {
			if !in[t.ID] && !catalog.IsOthersTemporary(ctx, env.catalog, t) {
				in[t.ID] = true
				tables = append(tables, t)
			}
		}
	}
	for i := 0; i < len(tables); i++ {
		t := tables[i]
		keys, err := env.keysIntoRows(ctx, t)
		if err != nil {
			return err
		}
		for _, f := range keys {
			if in[f.Table] || env.dialect.ignoresKey(&f) {
				continue
			}
			other, err := env.catalog.TableByID(ctx, f.Table)
			if err != nil {
				return err
			}
			if !s.Cascade {
				return pgerror.New(pgerror.FeatureNotSupported,
					"cannot truncate a table referenced in a foreign key constraint").
					WithDetail("Table %q references %q.", other.Name, t.Name).
					WithHint("Truncate table %q at the same time, or use TRUNCATE ... CASCADE.", other.Name)
			}
			env.report.notice(pgerror.SuccessfulCompletion, "truncate cascades to table %q", other.Name)
			if err := env.auth.rights.Require(other, catalog.MayTruncate); err != nil {
				return err
			}
			in[other.ID] = true
			tables = append(tables, other)
		}
	}
	relations := make([]catalog.Relation, len(tables))
	for i, t := range tables {
		relations[i] = t
	}
	if err := env.catalog.Lock(ctx, relations...); err != nil {
		return err
	}
	if err := env.fireTruncateTriggers(ctx, tables, catalog.Before); err != nil {
		return err
	}
	if err := env.emptyTables(ctx, tables, s); err != nil {
		return err
	}
	return env.fireTruncateTriggers(ctx, tables, catalog.After)
}

// keysIntoRows returns the foreign keys that can reference the rows of t, including those of the partitions of a table
// that references an ancestor of t.
func (env *Env) keysIntoRows(ctx context.Context, t *catalog.Table) ([]catalog.ForeignKey, error) {
	keys := slices.Clone(t.ReferencedBy)
	if !t.IsPartition() {
		return keys, nil
	}
	ancestors, err := catalog.Ancestors(ctx, env.catalog.Unlocked(), t)
	for _, a := range ancestors {
		keys = append(keys, a.ReferencedBy...)
	}
	return keys, err
}

func (env *Env) fireTruncateTriggers(ctx context.Context, tables []*catalog.Table, timing catalog.TriggerTiming) error {
	for _, t := range tables {
		t, err := env.catalog.TableByID(ctx, t.ID) // A trigger may have been added before the table was locked.
		if err == nil && t.Triggers.MayFire(catalog.OnTruncate) {
			err = env.session.FireTruncateTriggers(ctx, t, timing)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// emptyTables truncates tables that are locked.
func (env *Env) emptyTables(ctx context.Context, tables []*catalog.Table, s *parser.Truncate) error {
	var options byte
	if s.Cascade {
		options |= catalog.TruncateCascade
	}
	if s.RestartIdentity {
		options |= catalog.TruncateRestartIdentity
	}
	for _, t := range tables {
		n, err := env.objects.cloneTable(ctx, t.ID)
		if err != nil {
			return err
		}
		if err := env.audit(n, catalog.WriteAccess); err != nil {
			return err
		}
		if err := env.assignNewIndexIDs(ctx, n, nil); err != nil {
			return err
		}
		n.Truncations, n.TruncatedWith = n.Truncations+1, options
		for i := range n.Columns {
			n.Columns[i].Missing = nil
		}
		if err := env.catalog.Write(ctx, n); err != nil {
			return err
		}
		if err := env.catalog.CountTruncation(ctx, n.ID); err != nil {
			return err
		}
		if err := env.truncateViews(ctx, n); err != nil {
			return err
		}
		if s.RestartIdentity {
			if err := env.restartSequences(ctx, n); err != nil {
				return err
			}
		}
	}
	return nil
}

// tableToTruncate finds a table and checks that the user has the TRUNCATE privilege on it.
func (env *Env) tableToTruncate(ctx context.Context, name parser.TableName) (*catalog.Table, error) {
	r, err := env.catalog.Relation(ctx, nameOf(name))
	if err != nil {
		return nil, err
	}
	if t, ok := r.(*catalog.Table); ok && !t.IsVirtual() {
		return t, env.auth.rights.Require(t, catalog.MayTruncate)
	}
	return env.findTable(ctx, name, false)
}

// restartSequences restarts the sequences that a table's columns own.
func (env *Env) restartSequences(ctx context.Context, t *catalog.Table) error {
	owned, err := catalog.OwnedSequences(ctx, env.catalog.Newest(), t)
	if err != nil {
		return err
	}
	for _, q := range owned {
		if slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.ID == q.OwnerColumn && c.Dropped }) {
			continue
		}
		n := catalog.Clone(q)
		n.RestartAt(n.Start)
		if err := env.catalog.Write(ctx, n); err != nil {
			return err
		}
	}
	return nil
}
