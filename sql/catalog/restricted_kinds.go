package catalog

import "github.com/cairndb/cairn/sql/pgerror"

// RestrictedKinds is the value of the setting restrict_nonsystem_relation_kind.
type RestrictedKinds struct{ Views, ForeignTables bool }

// RestrictKindsSQL restricts both kinds in a session of Cairn or PostgreSQL, unless the server is too old for that. A
// client that reads tables by name needs it, because an owner could replace one by a view that calls its functions.
const RestrictKindsSQL = `SELECT set_config(name, 'view, foreign-table', false) FROM pg_settings
	WHERE name = 'restrict_nonsystem_relation_kind'`

// Check returns error 55000 if statements may not read or write a relation.
func (k RestrictedKinds) Check(r Relation) error {
	switch {
	case r.Head().ID < FirstUserID:
	case k.Views && r.Kind() == ViewKind:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "access to non-system view %q is restricted",
			r.Head().Name)
	case k.ForeignTables && IsForeign(r):
		return pgerror.New(pgerror.ObjectNotInPrerequisiteState, "access to non-system foreign table is restricted")
	}
	return nil
}
