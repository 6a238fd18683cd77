package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

func (b *binder) checkReplicaIdentity(t *catalog.Table, event catalog.TriggerEvents) error {
	if b.c.Definition {
		return nil
	}
	return catalog.CheckReplicaIdentity(b.c.Ctx, b.c.Resolver, t, event)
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
	case plan.AnyScalar(s, func(x plan.Scalar) bool {
		return catalog.ID(x.Type().OID) >= catalog.FirstUserID || x.Type().OID.IsOfExtension()
	}):
		err = &FilterError{"User-defined types are not allowed."}
	}
	return s, stored, err
}
