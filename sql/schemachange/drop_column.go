package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (a *alteration) dropColumn(ctx context.Context, c *parser.AlterCommand) error {
	t, env := a.table, a.env
	column := t.ColumnNamed(c.Name)
	if catalog.IsSystemColumn(c.Name) {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot drop system column %q", c.Name)
	}
	if column == nil || column.Hidden {
		if c.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion, "column %q of relation %q does not exist, skipping",
				c.Name, t.Name)
			return nil
		}
		return catalog.UndefinedColumn(t, c.Name)
	}
	id := column.ID
	if c.NarrowIndexes {
		if err := cmp.Or(a.orphanViews(ctx, column), a.shrinkIndexes(ctx, id)); err != nil {
			return err
		}
	}
	what := "column " + quote(column.Name) + " of " + env.objects.describe(ctx, t)
	d, err := a.columnDependents(ctx, column, what)
	if err != nil {
		return err
	}
	if len(d.described) > 0 && !c.Cascade {
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop %s because other objects depend on it", what).
			WithDetail("%s", joinLimited(d.described)).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	env.report.cascadeNotice(d.cascaded)
	if err := a.dropDependents(ctx, d); err != nil {
		return err
	}
	if column.OwnedSequence != 0 {
		r, err := env.catalog.RelationByID(ctx, column.OwnedSequence)
		if err != nil {
			return err
		}
		if q, ok := r.(*catalog.Sequence); ok {
			a.dropped = append(a.dropped, q)
		}
	}
	a.dropElements(id)
	column = t.Column(id)
	column.Dropped, column.NotNull, column.Default, column.Generated, column.OwnedSequence = true, false, "", "", 0
	if t.UsesColumn(&t.Primary, id) {
		a.names.freed[t.Primary.Name] = true
		a.replacePrimaryKeyWithRowID()
	}
	return nil
}

// dependents collects the objects that depend on a column or constraint and are dropped only with CASCADE.
type dependents struct {
	described    []string // for example "view v depends on column a of table t"
	cascaded     []string
	views        []*catalog.View
	routines     []*catalog.Function
	keys         []catalog.ForeignKey
	generated    []catalog.ColumnID
	policies     []policyName
	triggers     []catalog.Trigger
	rules        []dependentRule
	publications []catalog.Publication
}

func (d *dependents) add(what, on string) {
	d.described = append(d.described, what+" depends on "+on)
	d.cascaded = append(d.cascaded, what)
}

// columnDependents finds the views, policies, triggers, generated columns and foreign keys of other tables that depend
// on a column.
func (a *alteration) columnDependents(ctx context.Context, column *catalog.Column, what string) (dependents, error) {
	t, env := a.table, a.env
	var d dependents
	for i := range t.Columns {
		g := &t.Columns[i]
		if g.Dropped || g.Generated == "" || g.ID == column.ID {
			continue
		}
		b, err := env.binder.bindStored(ctx, t, g.Generated, g.Type, "column generation expressions")
		if err != nil {
			return d, err
		}
		if slices.Contains(b.columns, column.ID) {
			d.add("column "+quote(g.Name)+" of "+env.objects.describe(ctx, t), what)
			d.generated = append(d.generated, g.ID)
		}
	}
	for _, f := range t.ReferencedBy {
		if f.Table == t.ID || !f.HasActions() || !slices.Contains(f.ReferencedColumns, column.ID) {
			continue
		}
		other, err := env.catalog.TableByID(ctx, f.Table)
		if err != nil {
			return d, err
		}
		d.add("constraint "+quote(f.Name)+" on "+env.objects.describe(ctx, other), what)
		d.keys = append(d.keys, f)
	}
	var err error
	if d.policies, err = env.binder.policiesUsing(ctx, t, column.Name); err != nil {
		return d, err
	}
	for _, p := range d.policies {
		d.add(env.objects.describePolicy(ctx, p), what)
	}
	if d.publications, err = env.usingMemberships(ctx, t, column.ID); err != nil {
		return d, err
	}
	for _, p := range d.publications {
		d.add(env.describeMembership(ctx, t, p), what)
	}
	if d.triggers, err = env.binder.triggersUsing(ctx, t, column); err != nil {
		return d, err
	}
	for _, g := range d.triggers {
		d.add(env.objects.describeTrigger(ctx, t, g.Name), what)
	}
	if d.rules, err = env.rulesUsing(ctx, t, column.Name); err != nil {
		return d, err
	}
	for _, rule := range d.rules {
		d.add(rule.description, what)
	}
	if d.routines, err = env.binder.routinesUsing(ctx, t, column.Name); err != nil {
		return d, err
	}
	for _, f := range d.routines {
		d.add(env.objects.describe(ctx, f), what)
	}
	views, err := env.binder.viewsUsing(ctx, t, column.ID)
	if err != nil {
		return d, err
	}
	return d, d.addViews(ctx, env, views, what)
}

// addViews adds views that depend on an object, and the views that depend on those.
func (d *dependents) addViews(ctx context.Context, env *Env, views []*catalog.View, on string) error {
	for _, v := range views {
		d.add(env.objects.describe(ctx, v), on)
		d.views = append(d.views, v)
	}
	for i := 0; i < len(d.views); i++ {
		v := d.views[i]
		for _, id := range v.Dependents {
			r, err := env.catalog.RelationByID(ctx, id)
			if err != nil {
				return err
			}
			if o := asView(r); o != nil && (len(o.Rules) == 0 || slices.Contains(o.DependsOn, v.ID)) &&
				!slices.ContainsFunc(d.views, func(e *catalog.View) bool { return e.ID == o.ID }) {
				d.add(env.objects.describe(ctx, o), env.objects.describe(ctx, v))
				d.views = append(d.views, o)
			}
		}
	}
	return nil
}

// dropUsersOfKey is called when a primary key or unique constraint is dropped. It drops the views, rules and routines
// that are valid only with the key, because they name it in ON CONFLICT, or because they group by the primary key and
// select other columns without aggregating them. The error is 2BP01 if there are such objects and cascade is not set.
// The parameter what describes the key in messages.
func (a *alteration) dropUsersOfKey(ctx context.Context, ix *catalog.Index, what string, cascade bool) error {
	var d dependents
	if ix.Primary {
		views, err := a.env.binder.viewsWhere(ctx, a.table, func(c *bind.Context, query parser.Query) (bool, error) {
			tables, err := bind.PrimaryKeysUsed(c, query)
			return slices.Contains(tables, a.table.ID), err
		})
		if err == nil {
			err = d.addViews(ctx, a.env, views, what)
		}
		if err != nil {
			return err
		}
	}
	if err := a.addStatementsNeeding(ctx, &d, ix, what); err != nil || len(d.described) == 0 {
		return err
	}
	if !cascade {
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop %s because other objects depend on it", what).
			WithDetail("%s", joinLimited(d.described)).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	a.env.report.cascadeNotice(d.cascaded)
	return a.dropDependents(ctx, d)
}

// addStatementsNeeding adds the rules and SQL-standard routines that cannot be bound without a key of the table.
func (a *alteration) addStatementsNeeding(ctx context.Context, d *dependents, ix *catalog.Index, what string) error {
	env, without := a.env, catalog.Clone(a.old)
	if without.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == ix.ID }); ix.Primary {
		without.Primary.Name, without.Primary.Primary, without.Primary.Constraint = "", false, false
	}
	c := env.binder.storedContext(ctx)
	c.Resolver = replacedTable{c.Resolver, without}
	for _, id := range append([]catalog.ID{a.table.ID}, a.table.Dependents...) {
		r, err := env.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		f, _ := r.(*catalog.Function)
		for _, s := range catalog.StoredSQLOf(r) {
			if s.Rule == nil && (f == nil || !s.IsQuery) {
				continue
			}
			if catalog.IndexOfName(*s.Text, "ON CONSTRAINT "+quote(ix.Name), 0) < 0 {
				if _, err := printSQLIn(c, r, s, bind.Renaming{}); err == nil {
					continue
				} else if !strings.HasPrefix(pgerror.Code(err), "42") {
					return err
				}
			}
			if f != nil {
				d.add(env.objects.describe(ctx, f), what)
				d.routines = append(d.routines, f)
				break
			}
			rule := dependentRule{partID{id, s.Rule.OID}, env.objects.describeRule(ctx, r, s.Rule.Name)}
			if !slices.Contains(d.rules, rule) {
				d.add(rule.description, what)
				d.rules = append(d.rules, rule)
			}
		}
	}
	return nil
}

// replacedTable resolves names as its Resolver does, but to another version of one table.
type replacedTable struct {
	catalog.Resolver
	table *catalog.Table
}

func (r replacedTable) Relation(ctx context.Context, name catalog.Name) (catalog.Relation, error) {
	found, err := r.Resolver.Relation(ctx, name)
	if found != nil && found.Head().ID == r.table.ID {
		return r.table, err
	}
	return found, err
}

// dropDependents drops the dependents, as CASCADE requires.
func (a *alteration) dropDependents(ctx context.Context, d dependents) error {
	env := a.env
	if len(d.views)+len(d.routines) > 0 {
		r := env.newRemoval()
		r.cascade = true
		for _, v := range d.views {
			r.add(v)
		}
		for _, f := range d.routines {
			r.add(f)
		}
		// The statement stores its own copy of the table at the end, so the dependents must be removed from that copy
		// as well.
		a.table.Dependents = slices.DeleteFunc(a.table.Dependents, func(id catalog.ID) bool { return r.in[id] })
		forgetDroppedViews(a.table)
		if err := r.run(ctx, false); err != nil {
			return err
		}
	}
	for _, p := range d.publications {
		a.table.Publications = slices.DeleteFunc(a.table.Publications,
			func(m catalog.Membership) bool { return m.Publication == p.OID })
	}
	for _, p := range d.policies {
		if p.table.ID == a.table.ID {
			a.table.RemovePolicy(p.name)
		} else if err := env.objects.removePolicy(ctx, p); err != nil {
			return err
		}
	}
	for _, rule := range d.rules {
		if rule.relation == a.table.ID {
			a.table.Rules.Remove(rule.oid)
		} else if err := env.objects.removePart(ctx, rule.partID); err != nil {
			return err
		}
	}
	for _, g := range d.triggers {
		a.table.Triggers.Remove(g.OID)
	}
	for _, f := range d.keys {
		if err := a.dropReferencingKey(ctx, f); err != nil {
			return err
		}
	}
	for _, id := range d.generated {
		triggers, err := env.binder.triggersUsing(ctx, a.table, a.table.Column(id))
		if err != nil {
			return err
		}
		for _, g := range triggers {
			a.table.Triggers.Remove(g.OID)
		}
		a.dropElements(id)
		c := a.table.Column(id)
		c.Dropped, c.NotNull, c.Generated = true, false, ""
	}
	return nil
}

// dropElements drops the table's indexes, constraints and statistics objects that use a column.
func (a *alteration) dropElements(id catalog.ColumnID) {
	t := a.table
	t.RemoveIndexes(func(ix *catalog.Index) bool {
		if !t.UsesColumn(ix, id) {
			return false
		}
		a.clear.addIndex(t.ID, ix.ID)
		return true
	})
	t.Checks = slices.DeleteFunc(t.Checks, func(k catalog.Check) bool { return slices.Contains(k.Columns, id) })
	t.Statistics = slices.DeleteFunc(t.Statistics, func(o catalog.StatisticsObject) bool {
		return slices.Contains(o.Columns, id) || slices.Contains(o.Uses, id)
	})
	for _, f := range slices.Clone(t.ForeignKeys) {
		if slices.Contains(f.Columns, id) || f.ReferencedTable == t.ID && slices.Contains(f.ReferencedColumns, id) {
			a.dropOwnKey(f)
		}
	}
}
