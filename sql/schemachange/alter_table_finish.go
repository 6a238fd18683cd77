package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// finishAlteration completes the change of the table, and adapts the users of its row type.
func (a *alteration) finishAlteration(ctx context.Context) error {
	if err := checkPartitionedTable(a.table); err != nil {
		return err
	}
	if err := checkStillMaintainable(a.table); err != nil {
		return err
	}
	if err := a.checkTTLColumnKept(); err != nil {
		return err
	}
	if err := a.checkTenantKept(); err != nil {
		return err
	}
	if err := a.applyParameters(ctx); err != nil {
		return err
	}
	a.moveToTenant()
	if a.dependsOnExpiredRows() {
		if err := a.env.deleteExpired(ctx, a.old); err != nil {
			return err
		}
	}
	change := fieldChange{old: a.old, changed: a.table, fillsNew: a.addsDefault}
	for _, c := range a.table.VisibleColumns() {
		added := a.old.Column(c.ID) == nil
		isSet := func(s columnValue) bool { return s.column == c.ID }
		if added && (c.Missing != nil || slices.ContainsFunc(a.set, isSet)) {
			change.fillsNew = true
		}
	}
	if err := a.env.changeFields(ctx, change, func() error { return a.store(ctx) }); err != nil || !a.rewrite {
		return err
	}
	return a.env.rebuildViews(ctx, a.table)
}

// store writes rows and indexes, validates the new constraints, and stores the descriptors.
func (a *alteration) store(ctx context.Context) error {
	if err := a.fireRewrite(ctx); err != nil {
		return err
	}
	t, env := a.table, a.env
	separate := false
	switch {
	case a.rewrite:
		if err := env.assignNewIndexIDs(ctx, t, a.reserved); err != nil {
			return err
		}
		a.followRenumbering()
		separate = a.withinReservation()
		if err := a.rewriteRows(ctx, separate); err != nil {
			return err
		}
	case len(a.built) > 0:
		a.useReservation()
		separate = a.withinReservation()
		if err := a.buildIndexes(ctx, separate); err != nil {
			return err
		}
	default:
		separate = env.tx.canUseSeparateTxns(t)
	}
	if err := a.validate(ctx, separate); err != nil {
		return err
	}
	for _, q := range a.sequences {
		if err := env.create(ctx, q); err != nil {
			return err
		}
	}
	if err := env.catalog.Write(ctx, t); err != nil {
		return err
	}
	if err := a.writeReferenced(ctx); err != nil {
		return err
	}
	return env.cleanup.clearLater(ctx, a.clear)
}

// followRenumbering is called after a rewrite has given the table's indexes new IDs. Foreign keys refer to the
// referenced index by ID, so it updates the keys in the clones of other tables that the statement holds (a.referenced).
// Those clones are written last, and would otherwise restore the old IDs.
func (a *alteration) followRenumbering() {
	for _, f := range a.table.ReferencedBy {
		if other := a.referenced[f.Table]; other != nil {
			if i := slices.IndexFunc(other.ForeignKeys, func(o catalog.ForeignKey) bool {
				return o.OID == f.OID
			}); i >= 0 {
				other.ForeignKeys[i].ReferencedIndex = f.ReferencedIndex
			}
		}
	}
}

// useReservation replaces the IDs of the statement's new indexes with IDs from the block that beginAlteration reserved,
// if there is one. Only under reserved IDs may separate transactions write the entries (see reservation).
func (a *alteration) useReservation() {
	if a.reserved == nil {
		return
	}
	next := a.reserved.first
	for i, id := range a.built {
		for j := range a.table.Indexes {
			if ix := &a.table.Indexes[j]; ix.ID == id {
				ix.ID = next
				a.built[i] = next
				next++
			}
		}
	}
}

// withinReservation reports whether all indexes that are going to be written have reserved IDs, so that separate
// transactions may write them.
func (a *alteration) withinReservation() bool {
	if a.reserved == nil {
		return false
	}
	within := func(id catalog.IndexID) bool { return id >= a.reserved.first && id < a.reservedEnd }
	if !a.rewrite {
		return !slices.ContainsFunc(a.built, func(id catalog.IndexID) bool { return !within(id) })
	}
	return within(a.table.Primary.ID) &&
		!slices.ContainsFunc(a.table.Indexes, func(ix catalog.Index) bool { return !within(ix.ID) })
}

func (a *alteration) rewriteRows(ctx context.Context, separate bool) error {
	t, env := a.table, a.env
	transform, err := a.transform(ctx)
	if err != nil {
		return err
	}
	for i := range t.Columns {
		// The rewrite stores every column's value in every row, so no column needs a value for older rows any more.
		if t.Columns[i].Missing != nil {
			t.Columns[i].Missing = nil
		}
	}
	r := a.reserved
	if !separate {
		r = nil
	}
	// A rewritten table shows the newest rows to a REPEATABLE READ transaction. PostgreSQL does not rewrite a table for
	// a new primary key, so the rows that the transaction has read must not change here.
	rekeys := !slices.Equal(a.old.Primary.KeyColumnIDs(), t.Primary.KeyColumnIDs())
	if (rekeys && env.catalog.ScansNewestRows(t.ID)) || (env.tx.kv.IsBackdated() && a.replacesValues()) {
		if err := env.tx.kv.RefreshToPresent(ctx); err != nil {
			return err
		}
	}
	return env.rewrite(ctx, a.old, t, r, transform)
}

// replacesValues reports whether a USING clause does more than convert its own column. The transaction may have
// prepared for that only in the rows of its snapshot.
func (a *alteration) replacesValues() bool {
	for _, s := range a.set {
		if s.value == nil || s.after || a.old.Column(s.column) == nil {
			continue
		}
		used := plan.ColumnsOf(s.value)
		differs := func(c catalog.Column) bool { return used.Has(plan.ColumnID(c.ID)) != (c.ID == s.column) }
		if slices.ContainsFunc(a.old.Columns, differs) {
			return true
		}
	}
	return false
}

// transform returns a function that converts an old row into a new one, in place.
func (a *alteration) transform(ctx context.Context) (func(row []types.Datum) error, error) {
	env, t := a.env, a.table
	var before, after []plan.Scalar
	var beforeIDs, afterIDs []catalog.ColumnID
	var numbered []catalog.ColumnID
	for _, s := range a.set {
		switch {
		case s.value == nil:
			numbered = append(numbered, s.column)
		case s.after:
			after, afterIDs = append(after, s.value), append(afterIDs, s.column)
		default:
			before, beforeIDs = append(before, s.value), append(beforeIDs, s.column)
		}
	}
	constants := map[catalog.ColumnID]types.Datum{}
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Missing == nil || int(c.ID) <= len(a.old.Columns) {
			continue
		}
		d, err := decodeMissing(c)
		if err != nil {
			return nil, err
		}
		constants[c.ID] = d
	}
	first, err := env.evaluator(ctx, a.old, before...)
	if err != nil {
		return nil, err
	}
	last, err := env.evaluator(ctx, t, after...)
	if err != nil {
		return nil, err
	}
	numbers := a.numbers(numbered)
	width := len(a.old.Columns)
	return func(row []types.Datum) error {
		if len(before) > 0 {
			values, err := first.Row(row[:width])
			if err != nil {
				return err
			}
			for i, d := range values {
				row[beforeIDs[i]-1] = d
			}
		}
		for id, d := range constants {
			row[id-1] = d
		}
		for _, n := range numbers {
			d, err := n.next(a.env.tx.db.Clock())
			if err != nil {
				return err
			}
			row[n.column-1] = d
		}
		if len(after) > 0 {
			values, err := last.Row(row)
			if err != nil {
				return err
			}
			for i, d := range values {
				row[afterIDs[i]-1] = d
			}
		}
		return nil
	}, nil
}

func (a *alteration) buildIndexes(ctx context.Context, separate bool) error {
	defer a.env.showIndexBuild("CREATE INDEX", false, a.table.ID)()
	b := indexBuild{
		env: a.env, source: a.old, target: a.table, separateTxns: separate, ingest: separate && a.env.tx.canLoad(),
	}
	transform, err := a.transform(ctx)
	if err != nil {
		return err
	}
	b.transform = transform
	for _, id := range a.built {
		if ix := a.table.Index(id); ix != nil {
			b.indexes = append(b.indexes, ix)
		}
	}
	if err := b.run(ctx); err != nil {
		return err
	}
	if err := b.validateConstraints(ctx); err != nil {
		return err
	}
	if separate {
		return a.env.cleanup.keepReservation(ctx, a.reserved)
	}
	return nil
}

// validate checks the existing rows against the new and changed constraints.
func (a *alteration) validate(ctx context.Context, separate bool) error {
	t, env := a.table, a.env
	if len(a.notNullToValidate) > 0 && !a.rewrite {
		var columns []*catalog.Column
		for _, id := range a.notNullToValidate {
			if c := t.Column(id); c != nil && c.NotNull {
				columns = append(columns, c)
			}
		}
		if len(columns) > 0 {
			if err := env.checkNotNull(ctx, t, separate, columns...); err != nil {
				return err
			}
		}
	}
	for _, name := range a.checksToValidate {
		for i := range t.Checks {
			if t.Checks[i].Name == name {
				if err := env.checkRows(ctx, t, separate, &t.Checks[i]); err != nil {
					return err
				}
			}
		}
	}
	for _, f := range t.ForeignKeys {
		if err := a.validateKey(ctx, &f, separate); err != nil {
			return err
		}
	}
	for _, f := range t.ReferencedBy {
		if f.Table == t.ID {
			continue
		}
		if err := a.validateKey(ctx, &f, separate); err != nil {
			return err
		}
	}
	return nil
}

// validateKey checks a foreign key from or to the altered table. If the statement has changed the type of one of its
// columns, it checks that the types can still be compared. If the key is in a.keysToValidate, it also checks the
// existing rows. Other keys are left alone.
func (a *alteration) validateKey(ctx context.Context, f *catalog.ForeignKey, separate bool) error {
	checkRows := slices.Contains(a.keysToValidate, f.OID)
	if !checkRows && !slices.Contains(a.retypedKeys, f.OID) {
		return nil
	}
	referencing, err := a.keyTable(ctx, f.Table)
	if err != nil {
		return err
	}
	referenced, err := a.keyTable(ctx, f.ReferencedTable)
	if err != nil {
		return err
	}
	if err := comparableKey(f, referencing, referenced); err != nil || !checkRows {
		return err
	}
	for _, other := range []*catalog.Table{referencing, referenced} {
		// Separate transactions cannot be used if the other table was created in this transaction, because they would
		// not see it.
		separate = separate && (other.ID == a.table.ID || a.env.tx.canUseSeparateTxns(other))
	}
	return a.env.checkForeignKey(ctx, referencing, separate, referenced, f)
}

// comparableKey returns an error unless each column of a foreign key can be compared with the one that it references.
func comparableKey(f *catalog.ForeignKey, referencing, referenced *catalog.Table) error {
	for i, id := range f.Columns {
		if err := comparableColumns(
			f.Name, referencing.Column(id), referenced.Column(f.ReferencedColumns[i]),
		); err != nil {
			return err
		}
	}
	return nil
}

// keyTable returns the table with the given ID, which is at one end of a foreign key that is being validated. It
// returns the statement's modified clone if there is one, and otherwise locks the table and returns its current
// descriptor.
func (a *alteration) keyTable(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	if id == a.table.ID {
		return a.table, nil
	}
	if t := a.referenced[id]; t != nil {
		return t, nil
	}
	t, err := a.env.catalog.TableByID(ctx, id)
	if err != nil {
		return nil, err
	}
	if a.online {
		_, err = a.env.catalog.LockStatementTables(ctx, nil, []catalog.TableUse{{ID: id, Mode: lock.RowShare}})
	} else {
		err = a.env.catalog.Lock(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	return a.env.catalog.TableByID(ctx, id)
}
