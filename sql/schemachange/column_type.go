package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// columnType resolves the type of a column. The caller must handle serial types first, with serialOf.
func (env *Env) columnType(ctx context.Context, t *parser.TypeName, column string) (*types.T, error) {
	if t.Percent {
		return nil, env.report.at(pgerror.Unsupported("%TYPE"), t.Position)
	}
	if t.SetOf {
		return nil, env.report.at(
			pgerror.Newf(pgerror.InvalidTableDefinition, "column %q cannot be declared SETOF", column), t.Position)
	}
	r, err := env.typeNamed(ctx, t)
	if err != nil {
		return nil, env.report.at(err, t.Position)
	}
	if r.IsPseudo() {
		return nil, pgerror.Newf(pgerror.InvalidTableDefinition, "column %q has pseudo-type %s", column, r.String())
	}
	return r, env.auth.requireTypeUsage(ctx, r)
}

// collatedType is columnType with a COLLATE clause, which may be empty.
func (env *Env) collatedType(
	ctx context.Context, name *parser.TypeName, collation []string, column string,
) (*types.T, error) {
	t, err := env.columnType(ctx, name, column)
	if err == nil {
		t, err = env.collated(ctx, t, collation)
	}
	if err != nil {
		return nil, err
	}
	return t, requireStorable(column, t)
}

// serialOf returns the integer type that a serial type stands for, or nil for any other type.
func serialOf(t *parser.TypeName) *types.T {
	if t == nil || len(t.Names) != 1 {
		return nil
	}
	switch t.Names[0] {
	case "smallserial", "serial2":
		return types.Int2
	case "serial", "serial4":
		return types.Int4
	case "bigserial", "serial8":
		return types.Int8
	}
	return nil
}

// collated returns t with the named collation, or with the default one if names is empty and t has none.
func (env *Env) collated(ctx context.Context, t *types.T, names []string) (*types.T, error) {
	if len(names) == 0 {
		return env.withDefaultCollation(t), nil
	}
	return catalog.Collate(ctx, env.catalog, t, names)
}

func (env *Env) withDefaultCollation(t *types.T) *types.T {
	return t.OrCollation(env.catalog.CurrentDatabase().Collation())
}

// requireStorable returns an error if a column's collation is indeterminate.
func requireStorable(column string, t *types.T) error {
	if t.Collation.Conflict() != nil {
		return pgerror.Newf(pgerror.IndeterminateCollation,
			"no collation was derived for column %q with collatable type %s", column, t).
			WithHint("Use the COLLATE clause to set the collation explicitly.")
	}
	return nil
}

// typeNamed resolves the name of a type with its modifiers.
func (env *Env) typeNamed(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	modifiers, err := n.ModifierWords()
	if err != nil {
		return nil, err
	}
	return catalog.TypeNamed(ctx, env.catalog, n.Names, modifiers, n.ArrayDepth)
}
