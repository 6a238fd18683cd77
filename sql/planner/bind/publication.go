package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// checkReplicaIdentity returns an error if a publication sends the updates or deletions of a table, but a subscriber
// could not find the rows. The error is 55000 without a replica identity, and 42P10 if a column list omits a part of
// it.
//
// Unlike in PostgreSQL, a row filter may use any column, because the stream always has the whole old row.
func (b *binder) checkReplicaIdentity(t *catalog.Table, event catalog.TriggerEvents) (err error) {
	database := b.c.Resolver.CurrentDatabase()
	if database == nil || len(database.Publications) == 0 || t.IsPartitioned() || b.c.Definition {
		return nil
	}
	verb, action, gerund := "update", "updates", "updating"
	if event == catalog.OnDelete {
		verb, action, gerund = "delete from", "deletes", "deleting from"
	}
	get, identity := catalog.GetterOf(b.c.Ctx, b.c.Resolver, &err), t.ReplicaColumns()
	for i := range database.Publications {
		p := &database.Publications[i]
		if event == catalog.OnDelete && !p.Delete || event != catalog.OnDelete && !p.Update {
			continue
		}
		switch how, ok := p.Publishes(t, get); {
		case !ok:
		case identity == nil:
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot %s table %q because it does not have a replica identity and publishes %s",
				verb, t.Name, action).
				WithHint("To enable %s the table, set REPLICA IDENTITY using ALTER TABLE.", gerund)
		case how.Columns != nil && slices.ContainsFunc(how.As.ColumnsLike(t, identity), func(id catalog.ColumnID) bool {
			return !slices.Contains(how.Columns, id)
		}):
			return pgerror.Newf(pgerror.InvalidColumnReference, "cannot %s table %q", verb, t.Name).
				WithDetail("Column list used by the publication does not cover the replica identity.")
		}
	}
	return err
}

// FilterError says why an expression cannot be a row filter.
type FilterError struct{ Reason string }

func (e *FilterError) Error() string { return e.Reason }

// RowFilter binds the row filter of a publication or a changefeed, and also returns its stored form. The variables of
// the result have the IDs of the table's columns. The error is a *FilterError if the result could depend on anything
// but the row, because a stream evaluates it outside any session.
func RowFilter(c *Context, t *catalog.Table, e parser.Expression) (plan.Scalar, catalog.StoredSQL, error) {
	s, columns, err := TableExpression(c, t, e, types.Boolean, "publication WHERE expressions")
	if err != nil {
		return nil, "", err
	}
	stored, err := StoreExpression(c, t, s, types.Boolean)
	callsOthers := slices.ContainsFunc(stored.Uses(), func(a catalog.Address) bool {
		return a.Catalog != catalog.PgClass && a.Catalog != catalog.PgType
	})
	switch {
	case slices.ContainsFunc(columns, func(id catalog.ColumnID) bool { return id.IsSystem() || t.Column(id).Hidden }):
		err = &FilterError{"System columns are not allowed."}
	case plan.UsesWholeRow(s):
		err = &FilterError{"References to the whole row are not allowed."}
	case plan.Volatility(s) != 'i' || callsOthers:
		err = &FilterError{"User-defined or built-in mutable functions are not allowed."}
	case plan.AnyScalar(s, func(x plan.Scalar) bool { return catalog.ID(x.Type().OID) >= catalog.FirstUserID }):
		err = &FilterError{"User-defined types are not allowed."}
	}
	return s, stored, err
}
