package schemachange

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// audit records the use of a table's rows by a statement.
func (env *Env) audit(t *catalog.Table, access catalog.Access) error {
	if env.session.AuditAccess == nil { // A job finishes the work of a statement that has been recorded.
		return nil
	}
	return env.session.AuditAccess(t, access, false)
}

// checkAuditOptions returns error 42501 if a role other than a superuser sets or resets a table's audit level.
func (env *Env) checkAuditOptions(options []parser.Option) error {
	if env.auth.rights.Superuser() || !slices.ContainsFunc(options, isAuditOption) {
		return nil
	}
	return pgerror.New(pgerror.InsufficientPrivilege, "must be superuser to change the auditing of a table")
}

func isAuditOption(o parser.Option) bool { return o.Name == catalog.AuditParameter }

func checkAuditLevel(text string) error {
	if slices.Contains(catalog.AuditLevels, strings.ToLower(text)) {
		return nil
	}
	return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for enum option %q: %s", catalog.AuditParameter,
		text).WithDetail(`Valid values are "none", "writes", and "all".`)
}

// requireParentsAudit returns error 42P16 if a partition would be audited less than its parent.
func requireParentsAudit(parent, partition *catalog.Table) error {
	if partition.AuditLevel() >= parent.AuditLevel() {
		return nil
	}
	return pgerror.Newf(pgerror.InvalidTableDefinition, "partition %q must be audited like table %q", partition.Name,
		parent.Name)
}

// inheritAudit raises the audit level of a table that gets a parent, and of its descendants, to that of the parent.
func (env *Env) inheritAudit(ctx context.Context, parent, child *catalog.Table) error {
	level := parent.AuditLevel()
	if child.AuditLevel() >= level {
		return nil
	}
	child.SetAuditLevel(level)
	family, err := catalog.Family(ctx, env.catalog, child)
	for i := 1; i < len(family) && err == nil; i++ {
		t := catalog.Clone(family[i])
		t.SetAuditLevel(max(level, t.AuditLevel()))
		err = env.catalog.Write(ctx, t)
	}
	return err
}

// auditTables records the use of the tables in the scope of a flashback.
func (f *flashback) auditTables() error {
	access := catalog.WriteAccess
	if f.Preview {
		access = catalog.ReadAccess
	}
	for _, id := range slices.Sorted(maps.Keys(f.scope)) {
		t, ok := cmp.Or(f.get(id), f.present.Get(id)).(*catalog.Table)
		if !ok {
			continue
		}
		if err := f.env.audit(t, access); err != nil {
			return err
		}
	}
	return nil
}
