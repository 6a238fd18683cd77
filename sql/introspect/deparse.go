package introspect

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Expression implements pg_get_expr. The system catalogs represent a stored expression by its SQL text.
func (in *Inspector) Expression(
	ctx context.Context, stored string, relation types.OID, pretty bool,
) (string, bool, error) {
	x := in.session.Catalog()
	var table *catalog.Table
	if relation != 0 {
		r, err := x.RelationByID(ctx, catalog.ID(relation))
		if err != nil {
			return "", false, err
		}
		table, _ = r.(*catalog.Table)
	}
	if table != nil && table.IsPartition() && (stored == "DEFAULT" || strings.HasPrefix(stored, "FOR VALUES ")) {
		return in.partitionBound(ctx, table)
	}
	isStored := func(p catalog.Policy) bool { return stored != "" && (p.Using == stored || p.Check == stored) }
	if table != nil && slices.ContainsFunc(table.Policies, isStored) {
		text, err := bind.DeparseCondition(in.session.BindContext(ctx, x), stored, pretty)
		return text, err == nil, err
	}
	if relation == 0 {
		return in.expressionList(ctx, stored, pretty)
	}
	text, err := in.deparsed(ctx, stored, table, pretty)
	return text, err == nil, err
}

// deparsed prints a stored expression for this session. Names are qualified only if the search path requires it.
func (in *Inspector) deparsed(ctx context.Context, stored string, table *catalog.Table, pretty bool) (string, error) {
	return in.deparsedBy(ctx, bind.DeparseFor, stored, table, pretty)
}

// deparseFunc prints a bound expression. It is bind.DeparseFor or bind.DeparseIndexKey.
type deparseFunc func(session *bind.Context, s plan.Scalar, names func(plan.ColumnID) string, pretty bool) string

func (in *Inspector) deparsedBy(
	ctx context.Context, deparse deparseFunc, stored string, table *catalog.Table, pretty bool,
) (string, error) {
	e, err := in.session.ParseExpression(stored)
	if err != nil {
		return storedUnlessTransient(stored, err)
	}
	c := in.describingContext(ctx, in.session.Catalog())
	scalar, _, err := bind.TableExpression(c, table, e, nil, "expressions")
	if err != nil {
		return storedUnlessTransient(stored, err)
	}
	return deparse(c, scalar, func(id plan.ColumnID) string {
		if table != nil {
			if table.ID == 0 {
				return "VALUE" // The table stands for the value of a domain.
			}
			if c := table.Column(catalog.ColumnID(id)); c != nil {
				return types.QuoteIdentifier(c.Name)
			}
		}
		return "?column?"
	}, pretty), nil
}

// storedUnlessTransient handles an error in binding stored SQL. If the text itself is at fault, as in a view whose
// table no longer exists, the text is returned unchanged. Other errors, such as a lock timeout, are returned, because
// the stored text has OIDs in place of names and must not end up in a dump by accident.
func storedUnlessTransient(stored string, err error) (string, error) {
	if code := pgerror.Code(err); strings.HasPrefix(code, "42") || code == pgerror.FeatureNotSupported {
		return stored, nil
	}
	return "", err
}

func (in *Inspector) deparsedQuery(ctx context.Context, q parser.Query, columns []string, pretty bool) (string, error) {
	style := bind.PlainQuery
	if pretty {
		style = bind.PrettyQuery
	}
	text, err := bind.DeparseQuery(in.describingContext(ctx, in.session.Catalog()), q, style, columns...)
	return text + ";", err
}

// describingContext returns the context for stored SQL that is bound only to be described, which needs no privileges.
func (in *Inspector) describingContext(ctx context.Context, r catalog.Resolver) *bind.Context {
	c := in.session.BindContext(ctx, r)
	c.Rights = nil
	return c
}

// PrimaryKeysUsed implements catalog.SessionState. It returns the primary keys on which the GROUP BY clauses of a
// stored query depend.
func (in *Inspector) PrimaryKeysUsed(ctx context.Context, query string) ([]catalog.ID, error) {
	if !strings.Contains(query, "GROUP BY") {
		return nil, nil
	}
	return describeStored(ctx, in, query, bind.PrimaryKeysUsed)
}

// ColumnOrigins implements catalog.SessionState.
func (in *Inspector) ColumnOrigins(ctx context.Context, query string) ([]catalog.ColumnOrigin, error) {
	return describeStored(ctx, in, query, bind.ColumnOrigins)
}

// describeStored parses a stored query and passes it to describe.
func describeStored[E any](
	ctx context.Context, in *Inspector, query string, describe func(*bind.Context, parser.Query) ([]E, error),
) ([]E, error) {
	list, err := postgres.ParseStored(query)
	if err != nil {
		return nil, err
	}
	q, ok := list[0].AST.(parser.Query)
	if !ok {
		return nil, pgerror.Newf(pgerror.DataCorrupted, "stored query %q is damaged", query)
	}
	// It takes no locks, so listing views does not wait for schema changes.
	frozen, err := in.session.Catalog().Freeze(ctx)
	if err != nil {
		return nil, err
	}
	return describe(in.describingContext(ctx, frozen), q)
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
		if r.Query == "" && !r.IsVirtual() {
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
