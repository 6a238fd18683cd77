package schemachange

import (
	"cmp"
	"context"
	"reflect"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The catalog stores defaults, checks, generated columns, index expressions and views as SQL text with qualified names.
// A rename therefore rewrites the texts of all dependent objects in its own transaction. It binds each text before the
// rename, which resolves the names to objects, and prints it with the new names. No text is matched as a string.

// withRenaming runs change, which renames the given objects as r describes, and rewrites the stored SQL of those
// objects and of all their dependents.
func (env *Env) withRenaming(
	ctx context.Context, r bind.Renaming, objects []catalog.Relation, change func() error,
) error {
	rewritten, err := env.rewriteDependents(ctx, r, objects)
	if err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	return env.storeRewritten(ctx, rewritten)
}

// rewrittenSQL holds the changes to the stored SQL of one descriptor, as a map from old text to new text. If the map is
// empty, storeRewritten only checks that the descriptor's SQL can still be bound.
type rewrittenSQL struct {
	id    catalog.ID
	texts map[string]string
}

// rewriteDependents computes the new texts of the objects and their direct and indirect dependents, and locks the
// tables among them whose texts change.
func (env *Env) rewriteDependents(
	ctx context.Context, r bind.Renaming, objects []catalog.Relation,
) ([]rewrittenSQL, error) {
	var ids []catalog.ID
	seen := map[catalog.ID]bool{}
	visit := func(more ...catalog.ID) {
		for _, id := range more {
			if !seen[id] {
				seen[id], ids = true, append(ids, id)
			}
		}
	}
	for _, o := range objects {
		visit(o.Head().ID)
		visit(o.Head().Dependents...)
	}
	var rewritten []rewrittenSQL
	for i := 0; i < len(ids); i++ {
		d, err := env.catalog.RelationByID(ctx, ids[i])
		if err != nil {
			return nil, err
		}
		if d == nil {
			continue
		}
		if r.Types != nil {
			// A view can name a label or an attribute without naming the type, through a column of a table.
			visit(d.Head().Dependents...)
		}
		texts, err := env.binder.rewriteSQL(ctx, d, r)
		if t, ok := d.(*catalog.Table); ok && err == nil && len(texts) > 0 {
			if t, err = env.objects.lockTable(ctx, t); err == nil {
				texts, err = env.binder.rewriteSQL(ctx, t, r) // It may have changed before it was locked.
			}
		}
		if err != nil {
			return nil, err
		}
		// A view can refer to a renamed column in ways that the rewrite does not detect. So list it even if its text is
		// unchanged, to have storeRewritten check that it can still be bound.
		if v := asView(d); len(texts) > 0 || (r.NewColumn != "" || r.Types != nil) && v != nil && !v.Orphaned {
			rewritten = append(rewritten, rewrittenSQL{ids[i], texts})
		}
	}
	return rewritten, nil
}

// dependsOnLayout reports whether d is a view whose stored query could change its meaning when a table that it reads
// gains, loses or reorders other columns. An example is a query with positional column aliases, as in "FROM t AS x (a,
// b)". Most views are not affected. ALTER TABLE need not bind those, which avoids locking the other tables that they
// read.
func dependsOnLayout(d catalog.Relation) (depends bool, _ error) {
	v := asView(d)
	if v == nil || v.Graph {
		return false, nil
	}
	query, err := viewQuery(v)
	visit(reflect.ValueOf(query), func(n any) {
		switch n := n.(type) {
		case *parser.Join:
			depends = depends || n.Alias != nil || len(n.Using) > 0
		case *parser.TableReference:
			depends = depends || n.Alias != nil && len(n.Alias.Columns) > 0
		case *parser.ColumnReference:
			depends = depends || len(n.Names) == 1
		}
	})
	return depends, err
}

// storeRewritten writes the new texts after the rename, and verifies that they can be bound.
func (env *Env) storeRewritten(ctx context.Context, rewritten []rewrittenSQL) error {
	var verify []catalog.Relation
	for _, r := range rewritten {
		d, err := env.catalog.RelationByID(ctx, r.id)
		if err != nil {
			return err
		}
		if d == nil {
			continue
		}
		if len(r.texts) == 0 {
			verify = append(verify, d)
			continue
		}
		d = catalog.Clone(d)
		if t, ok := d.(*catalog.Table); ok {
			for i := range t.Checks {
				if _, changes := r.texts[t.Checks[i].Expr]; changes {
					t.Checks[i].SourceExpr = ""
				}
			}
		}
		for _, s := range catalog.StoredSQLOf(d) {
			if text, changes := r.texts[*s.Text]; changes {
				*s.Text = text
			}
		}
		if err := env.binder.describeIndexExpressions(ctx, d); err != nil {
			return err
		}
		if err := env.catalog.Write(ctx, d); err != nil {
			return err
		}
		verify = append(verify, d)
	}
	for _, d := range verify {
		for _, s := range catalog.StoredSQLOf(d) {
			if _, err := env.binder.printSQL(ctx, d, s, bind.Renaming{}); err != nil && pgerror.Code(err)[:2] == "42" {
				return pgerror.Newf(pgerror.FeatureNotSupported, "cannot adapt %s to the change",
					env.objects.describe(ctx, d)).
					WithDetail("Its definition could no longer be read: %v.", err).
					WithHint("Drop it, and create it again after the change.")
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

// RenameInSQL changes the stored SQL of d, which must be a clone, to refer to some relations by new names. x resolves
// the old names, and is not changed.
func RenameInSQL(
	ctx context.Context, x *catalog.Transaction, d catalog.Relation, names map[catalog.ID]catalog.Name,
) error {
	bn := binder{catalog: x, types: &types.Context{Ctx: ctx}}
	texts, err := bn.rewriteSQL(ctx, d, bind.Renaming{Relations: names})
	if err != nil {
		return err
	}
	constant := func(n catalog.Name) string {
		return bind.QuoteString(quote(n.Schema)+"."+quote(n.Object)) + "::regclass"
	}
	for _, s := range catalog.StoredSQLOf(d) {
		*s.Text = cmp.Or(texts[*s.Text], *s.Text)
		_, named := catalog.RelationsIn(*s.Text)
		for _, old := range named {
			r, err := x.Relation(ctx, old)
			if err != nil {
				return err
			}
			if r != nil && names[r.Head().ID].Object != "" {
				*s.Text = strings.ReplaceAll(*s.Text, constant(old), constant(names[r.Head().ID]))
			}
		}
	}
	return nil
}
