package sql

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// planAndLock builds a plan and takes the table locks that it needs. If a schema change commits while it waits for one
// of them, it builds the plan again.
func (tx *transaction) planAndLock(
	ctx context.Context, build func(catalog.Resolver) (*plan.Plan, error),
) (*plan.Plan, *recorder, []catalog.TableUse, error) {
	for {
		mark := tx.catalog.MarkNames()
		p, r, err := tx.buildRecorded(ctx, build)
		if err != nil {
			return nil, nil, nil, err
		}
		u := tableUses{ctx: ctx, resolver: r}
		for _, step := range p.Statements() {
			tx.catalog.WhileBinding(func() { err = u.visit(step.Root) })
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
		current, err := r.lockAll(ctx, tx.catalog, u.uses)
		if err != nil || (current && !tx.catalog.NamesMayHaveChanged(mark)) {
			return p, r, u.uses, err
		}
	}
}

// lockedRelations are the versions of the relations that a plan has resolved. Each of its executions locks them.
type lockedRelations struct {
	tables []*catalog.Table
	views  []*catalog.View
	// viewUses are the views through which the plan writes or locks rows.
	viewUses []catalog.TableUse
}

// lock takes the locks for another execution of a plan. It returns false if the statement must be planned again.
func (c *cachedPlan) lock(ctx context.Context, x *catalog.Transaction) (bool, error) {
	return c.lockAll(ctx, x, c.uses)
}

func (r *lockedRelations) lockAll(ctx context.Context, x *catalog.Transaction, uses []catalog.TableUse) (bool, error) {
	if current, err := x.LockStatementViews(ctx, r.views, r.viewUses); !current {
		return false, err
	}
	return x.LockStatementTables(ctx, r.tables, uses)
}

// viewLocker returns bind.Context.LockView for a resolver.
func (tx *transaction) viewLocker(ctx context.Context, resolver catalog.Resolver) func(catalog.TableUse) error {
	r, records := resolver.(*recorder)
	if !records {
		return nil
	}
	return func(u catalog.TableUse) error {
		r.viewUses = append(r.viewUses, u)
		// If the view changes during the wait, buildRecorded starts again.
		_, err := tx.catalog.LockStatementViews(ctx, nil, []catalog.TableUse{u})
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

// withLockYield runs a statement that takes strong table locks, such as ALTER TABLE or LOCK TABLE. While its lock
// request waits, other sessions queue behind it, and that alone can complete a cycle of waits. In that case the
// statement is undone and retried, which puts it behind them in the queue. PostgreSQL reorders the queue instead, with
// the same effect: no transaction fails merely because of the order of a lock queue.
func (s *Session) withLockYield(ctx context.Context, run func() error) error {
	var before sessionMark
	s.mark(&before, forRetry)
	output := s.client.Mark()
	for attempt := 0; ; attempt++ {
		err := run()
		deadlock, ok := errors.AsType[*kvpb.TransactionAbortedError](err)
		if !ok || len(deadlock.Cycle) == 0 || !kvpb.CanYield(deadlock.Cycle, 0) {
			return err
		}
		if !s.canRetryFrom(&before) || s.rewind(ctx, &before, retried) != nil {
			return err
		}
		// If the transaction already held a lock on the table before this statement, leaving the queue may not break
		// the cycle, so this can be a real deadlock. Report it if this is the youngest transaction in the cycle, or if
		// it has yielded once already.
		table, _, _, _ := keys.DecodeIndex(deadlock.Cycle[0].Wait.Key)
		younger := func(e kvpb.WaitEdge) bool {
			return deadlock.Cycle[0].Waiter.MinTimestamp.Less(e.Waiter.MinTimestamp)
		}
		hasLock := s.tx.catalog.Locker().HasAny(lock.ID(table))
		if hasLock && (attempt > 0 || !slices.ContainsFunc(deadlock.Cycle, younger)) {
			return err
		}
		s.client.Rewind(output) // Discard the attempt's notices, unless they have been sent.
		if err := backoff(ctx, attempt); err != nil {
			return err
		}
	}
}

// runLock runs LOCK TABLE.
func (s *Session) runLock(ctx context.Context, n *parser.LockTable) error {
	if err := s.tx.requireBlock("LOCK TABLE"); err != nil {
		return err
	}
	mode := lock.Mode(n.Mode)
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	s.tx.statements++ // A later statement must not restart the transaction, because that would release the locks.
	if n.NoWait {
		s.tx.catalog.Locker().SetWait(kvpb.WaitError, 0)
		defer s.tx.catalog.Locker().SetWait(kvpb.WaitBlock, s.settings.current.LockTimeout)
	}
	for i := range n.Tables {
		err := s.withLockYield(ctx, func() error { return s.lockTable(ctx, &n.Tables[i], mode) })
		if refused, ok := errors.AsType[*kvpb.LockNotAvailableError](err); ok && refused.Timeout == 0 {
			return pgerror.Newf(pgerror.LockNotAvailable, "could not obtain lock on relation \"%s\"", n.Tables[i].Name).
				WithCause(err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) lockTable(ctx context.Context, name *parser.TableName, mode lock.Mode) error {
	for {
		// The name is resolved without a lock, because two sessions that both held a weak lock would deadlock when they
		// upgrade it.
		r, err := s.resolveRelation(ctx, name, s.tx.catalog.Unlocked().Relation)
		if err != nil {
			return err
		}
		if err := s.lockRelation(ctx, r, name, mode); err != nil {
			return err
		}
		// After a wait, the name may resolve to another relation.
		if now, err := s.relationOf(ctx, name); err != nil || now.Head().ID == r.Head().ID {
			return err
		}
	}
}

// strongLockPrivileges each allow LOCK TABLE in the modes that block writers.
const strongLockPrivileges = catalog.MayUpdate | catalog.MayDelete | catalog.MayTruncate | catalog.MayMaintain

func (s *Session) lockRelation(
	ctx context.Context, r catalog.Relation, name *parser.TableName, mode lock.Mode,
) error {
	oneOf := strongLockPrivileges
	switch mode {
	case lock.AccessShare:
		oneOf |= catalog.MaySelect | catalog.MayInsert
	case lock.RowShare, lock.RowExclusive:
		oneOf |= catalog.MayInsert
	}
	if r.Kind() != catalog.SequenceKind {
		if err := s.requireOf(ctx, s.statementUser(), r, oneOf); err != nil {
			return err
		}
	}
	if r.Kind() == catalog.ViewKind && !s.tx.catalog.IsTemporary(r) {
		if err := s.tx.catalog.LockTable(ctx, catalog.TableUse{ID: r.Head().ID, Mode: mode}); err != nil {
			return err
		}
	}
	tables, err := s.lockedBy(ctx, r, name, oneOf)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if err := s.tx.catalog.LockTable(ctx, catalog.TableUse{ID: t.ID, Mode: mode}); err != nil {
			return err
		}
	}
	return nil
}

// lockedBy returns the tables that LOCK TABLE locks for a relation. For a view these are the underlying tables, on each
// of which the view's owner needs one of the given privileges.
func (s *Session) lockedBy(
	ctx context.Context, r catalog.Relation, name *parser.TableName, oneOf catalog.Privileges,
) ([]*catalog.Table, error) {
	switch r := r.(type) {
	case *catalog.Table:
		if r.IsVirtual() {
			return nil, nil // Statements cannot modify virtual tables.
		}
		if r.Foreign != nil {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot lock relation %q", r.Name).
				WithDetail("This operation is not supported for foreign tables.")
		}
		if name.Only {
			return []*catalog.Table{r}, nil
		}
		return catalog.Family(ctx, s.tx.catalog.Unlocked(), r)
	case *catalog.View:
		below := &recorder{Resolver: s.tx.catalog}
		query := &parser.Select{
			Targets: []parser.Target{
				{Expression: &parser.Constant{Position: parser.NoPosition, Kind: parser.NullConstant}},
			},
			From: []parser.TableExpression{&parser.TableReference{TableName: *name}},
		}
		c := s.planner.bindContext(ctx, below, "", nil)
		c.LockPrivileges = oneOf
		_, err := planner.Build(c, query)
		return below.tables, err
	default:
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot lock relation %q", r.Head().Name).
			WithDetail("This operation is not supported for sequences.")
	}
}
