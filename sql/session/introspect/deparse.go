package introspect

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

// Expression implements pg_get_expr. It returns false if an object that the expression needs has been dropped.
func (in *Inspector) Expression(
	ctx context.Context, nodeTree string, relation types.OID, pretty bool,
) (string, bool, error) {
	x := in.session.Catalog()
	var table *catalog.Table
	if relation != 0 {
		r, err := x.RelationByID(ctx, catalog.ID(relation))
		if err != nil || r == nil {
			return "", false, err
		}
		table, _ = r.(*catalog.Table)
	}
	if id, ok := partition.OfBoundTree(nodeTree); ok {
		return in.partitionBound(ctx, id)
	}
	var texts []string
	for _, stored := range catalog.FromNodeTree(nodeTree) {
		text, err := in.anyExpression(ctx, stored, table, pretty)
		if err != nil {
			return "", false, unlessDropped(err)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", "), true, nil
}

// anyExpression prints an expression of a table, a domain or a routine, or the condition of a policy or a trigger.
func (in *Inspector) anyExpression(
	ctx context.Context, stored catalog.StoredSQL, table *catalog.Table, pretty bool,
) (string, error) {
	x := in.session.Catalog()
	if strings.HasPrefix(string(stored), " SELECT") {
		return bind.DeparseCondition(in.describingContext(ctx, x), stored, pretty)
	}
	text, err := in.deparsed(ctx, stored, table, pretty)
	if table != nil || err == nil {
		return text, err
	}
	// The caller does not say to which domain a constraint belongs, but the type of VALUE is needed.
	all, failed := x.Types(ctx)
	for _, t := range all {
		if slices.ContainsFunc(t.Checks, func(k catalog.Check) bool { return k.Expr == stored }) {
			return in.deparsed(ctx, stored, t.ValueTable(), pretty)
		}
	}
	return "", cmp.Or(failed, err)
}

// unlessDropped returns err, or nil if it says that an object that stored SQL refers to no longer exists. The system
// catalogs may show a definition at a snapshot from before that.
func unlessDropped(err error) error {
	switch pgerror.Code(err) {
	case pgerror.UndefinedTable, pgerror.UndefinedColumn, pgerror.UndefinedObject, pgerror.UndefinedFunction:
		return nil
	}
	return err
}

// deparsed prints a stored expression for this session. Names are qualified only if the search path requires it.
func (in *Inspector) deparsed(
	ctx context.Context, stored catalog.StoredSQL, table *catalog.Table, pretty bool,
) (string, error) {
	return in.deparsedBy(ctx, bind.DeparseFor, stored, table, pretty)
}

func (in *Inspector) deparsedBy(
	ctx context.Context, deparse bind.DeparseFunc, stored catalog.StoredSQL, table *catalog.Table, pretty bool,
) (string, error) {
	return bind.DeparseStored(in.describingContext(ctx, in.session.Catalog()), deparse, stored, table, pretty)
}

// describingContext returns the context for stored SQL that is bound only to be described, which needs no privileges.
func (in *Inspector) describingContext(ctx context.Context, r catalog.Resolver) *bind.Context {
	c := in.session.BindContext(ctx, r)
	c.Rights = nil
	return c
}

// ColumnOrigins implements catalog.SessionState.
func (in *Inspector) ColumnOrigins(ctx context.Context, query catalog.StoredSQL) ([]catalog.ColumnOrigin, error) {
	// It takes no locks, so listing views does not wait for schema changes.
	frozen, err := in.session.Catalog().Freeze(ctx)
	if err != nil {
		return nil, err
	}
	return bind.ColumnOrigins(in.describingContext(ctx, frozen), query)
}

// Updatability implements catalog.SessionState.
func (in *Inspector) Updatability(ctx context.Context, v *catalog.View) (catalog.Updatability, error) {
	// It takes no locks, so listing views does not wait for schema changes.
	frozen, err := in.session.Catalog().Freeze(ctx)
	if err != nil {
		return catalog.Updatability{}, err
	}
	return bind.Updatability(in.describingContext(ctx, frozen), v), nil
}

// AllowedChanges implements types.SessionFunctions.
func (in *Inspector) AllowedChanges(ctx context.Context, relation types.OID, column int, triggers bool) (int, error) {
	r, err := in.session.Catalog().Unlocked().RelationByID(ctx, catalog.ID(relation))
	switch r := r.(type) {
	case *catalog.Table:
		if r.Query == "" && !r.IsVirtual() && r.Foreign == nil {
			return types.AllowsUpdate | types.AllowsInsert | types.AllowsDelete, err
		}
	case *catalog.View:
		frozen, err := in.session.Catalog().Freeze(ctx)
		if err != nil {
			return 0, err
		}
		return bind.AllowedChanges(in.describingContext(ctx, frozen), r, column, triggers), nil
	}
	return 0, err
}
