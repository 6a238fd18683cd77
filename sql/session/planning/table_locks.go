package planning

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// recorder is a resolver that records the tables that a plan depends on.
type recorder struct {
	catalog.Resolver
	lockedRelations
	virtual bool // a virtual table has been resolved
	// definitions are the views and routines that were resolved.
	definitions []catalog.Descriptor
	// relations are all tables, views and sequences that were resolved.
	relations []catalog.Relation
	// uncommitted is set if the current transaction has changed one of the resolved relations.
	uncommitted bool
}

func (r *recorder) note(d catalog.Relation) {
	if d == nil {
		return
	}
	if d.Head().Uncommitted {
		r.uncommitted = true
	}
	if t, ok := d.(*catalog.Table); ok && t != nil && !t.IsVirtual() && !slices.Contains(r.Tables, t) {
		r.Tables = append(r.Tables, t)
	}
	if t, ok := d.(*catalog.Table); ok && t != nil && t.IsVirtual() {
		r.virtual = true
	}
	if v, ok := d.(*catalog.View); ok && !slices.Contains(r.views, v) {
		r.views = append(r.views, v)
	}
	_, isDefinition := d.(catalog.Definition)
	if !isDefinition {
		r.relations = append(r.relations, d)
	}
	if isDefinition || d.Kind() == catalog.ViewKind {
		r.definitions = append(r.definitions, d)
	}
}

// snapshotSpans returns Cached.Spans for the plan that has been recorded.
func (r *recorder) snapshotSpans(p *plan.Plan) (spans []kvpb.Span) {
	if r.virtual || p.Volatile || p.CallsRoutines || p.Rewritten != nil {
		return nil
	}
	for _, t := range r.Tables {
		if len(t.Triggers) > 0 || len(t.MaintainedViews) > 0 {
			return nil
		}
		prefixes := [][]byte{keys.Table(uint32(t.ID))}
		if t.Tenant != 0 {
			prefixes = append(prefixes, keys.Group(uint32(t.Database)))
		}
		for _, prefix := range prefixes {
			spans = append(spans, kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)})
		}
	}
	return spans
}

func (r *recorder) Functions(ctx context.Context, name catalog.Name) ([]*catalog.Function, error) {
	found, err := r.Resolver.Functions(ctx, name)
	for _, f := range found {
		r.definitions = append(r.definitions, f)
	}
	return found, err
}

// buildRecorded builds a plan with a new recorder. It starts again if its names may have got other meanings meanwhile,
// or if a resolved view or routine has been replaced.
func (pl *Planner) buildRecorded(
	ctx context.Context, build func(catalog.Resolver) (*plan.Plan, error),
) (*plan.Plan, *recorder, error) {
	for {
		r, mark := &recorder{Resolver: pl.Tx.Catalog}, pl.Tx.Catalog.MarkNames()
		var p *plan.Plan
		var err error
		pl.Tx.Catalog.WhileBinding(func() { p, err = build(r) })
		isOutdated := pl.Tx.Catalog.NamesMayHaveChanged(mark) ||
			slices.ContainsFunc(r.definitions, pl.Tx.Catalog.HasNewerVersion)
		if ctx.Err() != nil || !isOutdated {
			return p, r, err
		}
	}
}

func (r *recorder) Relation(ctx context.Context, name catalog.Name) (catalog.Relation, error) {
	d, err := r.Resolver.Relation(ctx, name)
	if err == nil {
		r.note(d)
	}
	return d, err
}

func (r *recorder) RelationByID(ctx context.Context, id catalog.ID) (catalog.Relation, error) {
	d, err := r.Resolver.RelationByID(ctx, id)
	if err == nil {
		r.note(d)
	}
	return d, err
}

func (r *recorder) TableByID(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	t, err := r.Resolver.TableByID(ctx, id)
	if err == nil && t != nil {
		r.note(t)
	}
	return t, err
}

// planAndLock builds a plan and takes the table locks that it needs. If a schema change commits while it waits for one
// of them, it builds the plan again.
func (pl *Planner) planAndLock(
	ctx context.Context, build func(catalog.Resolver) (*plan.Plan, error),
) (*plan.Plan, *recorder, []catalog.TableUse, error) {
	for {
		mark := pl.Tx.Catalog.MarkNames()
		p, r, err := pl.buildRecorded(ctx, build)
		if err != nil {
			return nil, nil, nil, err
		}
		u := tableUses{ctx: ctx, resolver: r}
		for _, step := range p.Statements() {
			pl.Tx.Catalog.WhileBinding(func() { err = u.visit(step.Root) })
			if err != nil {
				return nil, nil, nil, err
			}
		}
		for _, t := range p.Changed { // No node writes the target of a MERGE that has only DO NOTHING.
			if t.View == nil {
				u.add(t.ID, lock.RowExclusive)
			}
		}
		for _, t := range p.Locked {
			u.add(t.ID, lock.RowShare)
		}
		current, err := r.lockAll(ctx, pl.Tx.Catalog, u.uses)
		if err != nil || (current && !pl.Tx.Catalog.NamesMayHaveChanged(mark)) {
			return p, r, u.uses, err
		}
	}
}

// lockedRelations are the versions of the relations that a plan has resolved. Each of its executions locks them.
type lockedRelations struct {
	Tables []*catalog.Table
	views  []*catalog.View
	// viewUses are the views through which the plan writes or locks rows.
	viewUses []catalog.TableUse
}

// Lock takes the locks for another execution of a plan. It returns false if the statement must be planned again. It
// returns the errors of waiting for a lock.
func (c *Cached) Lock(ctx context.Context, x *catalog.Transaction) (bool, error) {
	return c.lockAll(ctx, x, c.Uses)
}

func (r *lockedRelations) lockAll(ctx context.Context, x *catalog.Transaction, uses []catalog.TableUse) (bool, error) {
	if current, err := x.LockStatementViews(ctx, r.views, r.viewUses); !current {
		return false, err
	}
	return x.LockStatementTables(ctx, r.Tables, uses)
}

// viewLocker returns bind.Context.LockView for a resolver.
func (pl *Planner) viewLocker(ctx context.Context, resolver catalog.Resolver) func(catalog.TableUse) error {
	r, records := resolver.(*recorder)
	if !records {
		return nil
	}
	return func(u catalog.TableUse) error {
		r.viewUses = append(r.viewUses, u)
		// If the view changes during the wait, buildRecorded starts again.
		_, err := pl.Tx.Catalog.LockStatementViews(ctx, nil, []catalog.TableUse{u})
		return err
	}
}

// tableUses collects the tables that a plan writes or locks rows in, with PostgreSQL's lock modes. That includes the
// tables that its foreign keys check, and those that their actions change.
type tableUses struct {
	ctx      context.Context
	resolver catalog.Resolver
	uses     []catalog.TableUse
	followed []followedKey
}

// followedKey is a foreign key whose ON DELETE or ON UPDATE action was followed. Actions can form cycles.
type followedKey struct {
	oid     catalog.ID
	deletes bool
}

func (u *tableUses) add(id catalog.ID, mode lock.Mode) {
	i := slices.IndexFunc(u.uses, func(u catalog.TableUse) bool { return u.ID == id })
	if i < 0 {
		u.uses = append(u.uses, catalog.TableUse{ID: id, Mode: mode})
	} else {
		u.uses[i].Mode = max(u.uses[i].Mode, mode)
	}
}

func (u *tableUses) visit(n plan.Node) (err error) {
	switch n := n.(type) {
	case *plan.Insert:
		u.writes(n.Table, anyColumn)
		if n.OnConflict != nil && len(n.OnConflict.Set) > 0 {
			err = u.addReferencingTables(n.Table, false, func(id catalog.ColumnID) bool {
				return n.Table.Column(id).Generated != "" ||
					n.Table.Triggers.HasRowTrigger(catalog.Before, catalog.OnUpdate) ||
					slices.ContainsFunc(n.OnConflict.Set, func(v plan.ColumnValue) bool { return v.Column == id })
			})
		}
	case *plan.Update:
		u.writes(n.Table, n.Assigns)
		err = u.addReferencingTables(n.Table, false, n.Assigns)
	case *plan.Delete:
		u.add(n.Table.ID, lock.RowExclusive)
		err = u.addReferencingTables(n.Table, true, anyColumn)
	}
	for _, input := range n.Inputs() {
		if err == nil {
			err = u.visit(input)
		}
	}
	return err
}

func anyColumn(catalog.ColumnID) bool { return true }

// writes records the table locks for writing new values to t: RowExclusive on t itself, and RowShare on each table that
// a foreign key of t must check. The callback assigned reports whether the statement writes a column.
func (u *tableUses) writes(t *catalog.Table, assigned func(catalog.ColumnID) bool) {
	u.add(t.ID, lock.RowExclusive)
	for i := range t.ForeignKeys {
		if f := &t.ForeignKeys[i]; f.IsChecked() && slices.ContainsFunc(f.Columns, assigned) {
			u.add(f.ReferencedTable, lock.RowShare)
		}
	}
}

// addReferencingTables records the table locks that foreign keys referencing t need when rows of t are updated or, if
// the parameter deletes is set, deleted. The callback assigned reports whether the statement changes a column. A
// referencing table gets RowShare if it is only checked. If an action such as CASCADE modifies it, it gets
// RowExclusive, and its own foreign keys are followed in turn.
func (u *tableUses) addReferencingTables(t *catalog.Table, deletes bool, assigned func(catalog.ColumnID) bool) error {
	for i := range t.ReferencedBy {
		f := &t.ReferencedBy[i]
		if !f.HasActions() || !slices.ContainsFunc(f.ReferencedColumns, assigned) ||
			slices.Contains(u.followed, followedKey{f.OID, deletes}) {
			continue
		}
		u.followed = append(u.followed, followedKey{f.OID, deletes})
		action := f.OnUpdate
		if deletes {
			action = f.OnDelete
		}
		if action == catalog.NoAction || action == catalog.Restrict {
			u.add(f.Table, lock.RowShare)
			continue
		}
		referencing, err := u.resolver.TableByID(u.ctx, f.Table)
		if err != nil {
			return err
		}
		if deletes && action == catalog.Cascade {
			u.add(f.Table, lock.RowExclusive)
			err = u.addReferencingTables(referencing, true, anyColumn)
		} else {
			changed := func(id catalog.ColumnID) bool {
				return slices.Contains(f.Columns, id) || referencing.Column(id).Generated != "" ||
					referencing.Triggers.HasRowTrigger(catalog.Before, catalog.OnUpdate)
			}
			u.writes(referencing, changed)
			err = u.addReferencingTables(referencing, false, changed)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// TablesBelow returns the tables that a view reads. It returns error 42501 unless the view's owner has one of the given
// privileges on each.
func (pl *Planner) TablesBelow(
	ctx context.Context, name *parser.TableName, oneOf catalog.Privileges,
) ([]*catalog.Table, error) {
	below := &recorder{Resolver: pl.Tx.Catalog}
	query := &parser.Select{
		Targets: []parser.Target{
			{Expression: &parser.Constant{Position: parser.NoPosition, Kind: parser.NullConstant}},
		},
		From: []parser.TableExpression{&parser.TableReference{TableName: *name}},
	}
	c := pl.BindContext(ctx, below, "", nil)
	c.LockPrivileges = oneOf
	_, err := planner.Build(c, query)
	return below.Tables, err
}

// PlanWith calls a function that builds a plan, and takes the table locks that the plan needs. It returns the errors of
// that function and of waiting for a lock.
func (pl *Planner) PlanWith(ctx context.Context, build func(catalog.Resolver) (*plan.Plan, error)) (*plan.Plan, error) {
	p, _, _, err := pl.planAndLock(ctx, build)
	return p, err
}
