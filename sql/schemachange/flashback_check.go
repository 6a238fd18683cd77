package schemachange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Rows and definitions from the same time agree with each other, so a flashback checks only the constraints that lead
// out of its scope: foreign keys, the bounds of partitions, and the constraints of domains. It reads each table where
// its rows are now, in the past or in the present, so a preview makes the same checks.

func (f *flashback) checkConstraints(ctx context.Context) error {
	for _, k := range f.crossingKeys() {
		if err := f.checkKey(ctx, &k); err != nil && !faultinject.Broken(faultinject.FlashbacksCheckForeignKeys) {
			if violation, ok := errors.AsType[*pgerror.Error](err); ok &&
				violation.Code == pgerror.ForeignKeyViolation {
				violation.Message = fmt.Sprintf("flashback would violate foreign key constraint %q of table %q", k.Name,
					violation.Table)
				violation.Hint = "Flash back both tables together, or change those rows first."
			}
			return err
		}
	}
	rebounded, err := f.reboundedPartitions(ctx)
	for i := 0; err == nil && i < len(rebounded); i++ {
		err = f.checkBounds(ctx, rebounded[i])
	}
	for _, t := range catalog.Only[*catalog.Table](f.target.contents) {
		if err == nil && (f.scope[t.ID] || f.isWhole()) {
			err = f.checkDomains(ctx, t)
			if err == nil {
				err = f.checkPublished(ctx, t)
			}
		}
	}
	return err
}

// seeing returns an environment for checks that resolves descriptors in a version.
func (f *flashback) seeing(v *schemaVersion) *Env {
	env := *f.env
	env.catalog, env.objects.catalog, env.binder.catalog = v.resolver, v.resolver, v.resolver
	return &env
}

// eachTargetRow passes the unexpired rows that a table has in the target to visit, in chunks. If onlyChanged is set, it
// may leave out those that the table has now. Only the given columns are decoded, or all if columns is nil.
func (f *flashback) eachTargetRow(
	ctx context.Context, t *catalog.Table, onlyChanged bool, columns []catalog.ColumnID,
	visit func(rows [][]types.Datum) error,
) error {
	expiry := t.Expiry()
	s, err := f.env.newRowScanner(t, func(id catalog.ColumnID) bool {
		return columns == nil || slices.Contains(columns, id) || (expiry != nil && expiry.Column == id)
	})
	if err != nil {
		return err
	}
	s.decoder.Chunks = rowenc.ChunksThrough(ctx, f.env.tx.db.ReadOnce)
	isExpired := func(row []types.Datum) bool {
		return expiry != nil && expiry.Expired(row[expiry.Column-1], f.env.types.StatementTime)
	}
	chunks := pairChunks{flush: func(pairs []kvpb.KeyValue) error {
		for len(pairs) > 0 {
			rows, err := s.decodeAll(pairs[:s.decoder.Fit(pairs)])
			pairs = pairs[len(rows):]
			if err != nil {
				return err
			}
			if err = visit(slices.DeleteFunc(rows, isExpired)); err != nil {
				return err
			}
		}
		return nil
	}}
	add := func(d difference) error {
		if f.scope[t.ID] && d.past == nil {
			return nil
		} else if f.scope[t.ID] {
			return chunks.add(d.key, d.past)
		}
		return chunks.add(d.key, d.present)
	}
	switch {
	case !f.scope[t.ID] && onlyChanged:
	case !f.scope[t.ID]:
		err = f.eachDifference(ctx, nil, rowPrefix(t), add)
	case onlyChanged && !slices.Contains(f.copiedIndexes(t), &t.Primary):
		err = f.eachChangedRow(ctx, t.ID, add)
	default:
		err = f.eachDifference(ctx, rowPrefix(t), nil, add)
	}
	if err != nil {
		return err
	}
	return chunks.finish()
}

// crossingKeys returns the foreign keys of the target whose rows come from both times.
func (f *flashback) crossingKeys() (crossing []catalog.ForeignKey) {
	for _, t := range catalog.Only[*catalog.Table](f.target.contents) {
		for _, k := range t.ForeignKeys {
			referenced := slices.Concat(f.target.family(k.ReferencedTable), f.present.family(k.ReferencedTable))
			if k.IsChecked() && slices.ContainsFunc(referenced, func(id catalog.ID) bool {
				return f.scope[id] != f.scope[t.ID]
			}) {
				crossing = append(crossing, k)
			}
		}
	}
	return crossing
}

// removesReferencedKeys reports whether the flashback may remove a key that a present foreign key references.
func (f *flashback) removesReferencedKeys(ctx context.Context, k *catalog.ForeignKey) (bool, error) {
	root, remaining := f.present.table(k.ReferencedTable), f.target.family(k.ReferencedTable)
	for _, id := range f.present.family(root.ID) {
		if !f.scope[id] {
			continue
		}
		t, now := f.target.table(id), f.present.table(id)
		ix := referencedIndex(now, &catalog.ForeignKey{ReferencedColumns: now.ColumnsLike(root, k.ReferencedColumns)})
		if !slices.Contains(remaining, id) || ix == nil || t.Index(ix.ID) == nil || len(f.copiedIndexes(t)) > 0 {
			return true, nil
		}
		var c catalog.RowChanges
		if err := f.eachChange(ctx, now.IndexPrefix(ix), countInto(&c)); err != nil || c.Deleted > 0 {
			return true, err
		}
	}
	return false, nil
}

// checkKey verifies a foreign key of the target. If the key holds now, and no referenced row is removed, only the rows
// that come back can violate it.
func (f *flashback) checkKey(ctx context.Context, k *catalog.ForeignKey) (err error) {
	t, source := f.target.table(k.Table), f.sourceOf(k.Table)
	own := keyWithOID(source.table(t.ID).ForeignKeys, k.OID)
	if t.IsPartitioned() || (k.NotValid && own == nil) {
		return nil
	}
	now, all := keyWithOID(cmp.Or(f.present.table(t.ID), &catalog.Table{}).ForeignKeys, k.OID), true
	if now != nil && (!now.NotValid || k.NotValid) {
		if all, err = f.removesReferencedKeys(ctx, now); err != nil {
			return err
		}
	}
	match, err := f.seeing(&f.target).keyChecker(t, f.target.table(k.ReferencedTable), k)
	if err != nil {
		return err
	}
	if err = f.Progress("checking foreign key " + k.Name); err != nil {
		return err
	}
	inTarget, inSource := f.lookUpIn(f.sourceOf), f.lookUpIn(func(catalog.ID) *schemaVersion { return source })
	return f.eachTargetRow(ctx, t, !all, k.Columns, func(rows [][]types.Datum) error {
		if err := match(ctx, rows, inTarget); pgerror.Code(err) != pgerror.ForeignKeyViolation || !k.NotValid {
			return err
		}
		// A key that is NOT VALID tolerates the rows that have violated it all along.
		matched, err := f.seeing(source).keyChecker(source.table(t.ID), source.table(own.ReferencedTable), own)
		for i := 0; err == nil && i < len(rows); i++ {
			err = match(ctx, rows[i:i+1], inTarget)
			if err != nil && pgerror.Code(matched(ctx, rows[i:i+1], inSource)) == pgerror.ForeignKeyViolation {
				err = nil
			}
		}
		return err
	})
}

// lookUpIn returns a sender of Gets that reads each table at the time of the version that sourceOf returns for it.
func (f *flashback) lookUpIn(sourceOf func(table catalog.ID) *schemaVersion) batchSender {
	return func(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
		responses := make([]kvpb.Response, len(b.Requests))
		for _, v := range []*schemaVersion{&f.past, &f.present} {
			var part txn.Batch
			var positions []int
			for i, r := range b.Requests {
				table, _, _, _ := keys.DecodeIndex(r.Key)
				if sourceOf(catalog.ID(table)) == v {
					part.Requests, positions = append(part.Requests, r), append(positions, i)
				}
			}
			if len(positions) == 0 {
				continue
			}
			reader, end := f.reader(ctx, v)
			found, err := reader.Send(ctx, &part)
			end()
			if err != nil {
				return nil, err
			}
			for i, at := range positions {
				responses[at] = found[i]
			}
		}
		return responses, nil
	}
}

// reboundedPartitions returns the partitions of the target whose rows were written under another partition constraint.
// An example is the default partition of a table to which another partition comes back.
func (f *flashback) reboundedPartitions(ctx context.Context) (found []*catalog.Table, _ error) {
	if f.isWhole() {
		return nil, nil
	}
	ids := f.changedIDs()
	for _, id := range ids {
		t := f.target.table(id)
		if t != nil && t.IsPartitioned() {
			ids = append(ids, f.target.family(t.Partitioning.Default)...)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		t, source := f.target.table(id), f.sourceOf(id)
		if t == nil || !t.IsPartition() || t.IsPartitioned() {
			continue
		}
		before, beforeErr := partition.Constraint(ctx, source.resolver, source.table(id), bind.StoreConstant)
		after, afterErr := partition.Constraint(ctx, f.target.resolver, t, bind.StoreConstant)
		if err := cmp.Or(beforeErr, afterErr); err != nil {
			return nil, err
		}
		if before != after {
			found = append(found, t)
		}
	}
	return found, nil
}

func (f *flashback) checkBounds(ctx context.Context, t *catalog.Table) error {
	restore, err := f.env.session.ValidateAs(ctx, t.Owner)
	if err != nil {
		return err
	}
	defer restore()
	check, err := f.seeing(&f.target).boundsChecker(ctx, t,
		"flashback would violate the partition constraint of relation %q")
	if err != nil {
		return err
	}
	return f.eachTargetRow(ctx, t, false, nil, check)
}

// checkPublished returns the error of an UPDATE or a DELETE of rows that a subscriber could not find.
func (f *flashback) checkPublished(ctx context.Context, t *catalog.Table) (err error) {
	c := cmp.Or(f.rows[t.ID], &catalog.RowChanges{})
	if c.Updated > 0 {
		err = catalog.CheckReplicaIdentity(ctx, f.target.resolver, t, catalog.OnUpdate)
	}
	if c.Deleted > 0 && err == nil {
		err = catalog.CheckReplicaIdentity(ctx, f.target.resolver, t, catalog.OnDelete)
	}
	return err
}

// checkDomains verifies the rows of a table against the constraints that its domains did not have at their time.
func (f *flashback) checkDomains(ctx context.Context, t *catalog.Table) error {
	if f.isComputed(t) {
		return nil
	}
	restore, err := f.env.session.ValidateAs(ctx, t.Owner)
	if err != nil {
		return err
	}
	defer restore()
	for _, c := range t.StoredColumns() {
		conditions, err := f.addedConditions(ctx, f.sourceOf(t.ID), c.Type)
		if err == nil && len(conditions) > 0 {
			err = f.eachTargetRow(ctx, t, false, []catalog.ColumnID{c.ID}, func(rows [][]types.Datum) (err error) {
				for i := 0; err == nil && i < len(rows); i++ {
					err = conditions.check(rows[i][c.ID-1])
				}
				return err
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// valueConditions are functions that return an error for an invalid value.
type valueConditions []func(types.Datum) error

func (all valueConditions) check(values ...types.Datum) error {
	for _, condition := range all {
		for _, d := range values {
			if err := condition(d); err != nil {
				return err
			}
		}
	}
	return nil
}

// addedConditions returns the conditions that the values of a type, at any depth, must meet in the target but need not
// meet in source.
func (f *flashback) addedConditions(
	ctx context.Context, source *schemaVersion, t *types.T,
) (all valueConditions, err error) {
	if domain, ok := f.target.Get(catalog.ID(t.Domain)).(*catalog.Type); ok {
		all, err = f.addedConditions(ctx, source, domain.Base)
		before, _ := source.Get(domain.ID).(*catalog.Type)
		for _, k := range domain.Checks {
			held := func(old catalog.Check) bool { return old.OID == k.OID && !old.NotValid }
			if err == nil && !k.NotValid && (before == nil || !slices.ContainsFunc(before.Checks, held)) {
				all = append(all, nil)
				all[len(all)-1], err = f.domainCondition(ctx, domain, k)
			}
		}
		return all, err
	}
	within := func(part *types.T, check func(valueConditions, types.Datum) error) {
		var inner valueConditions
		if err == nil && part != nil {
			inner, err = f.addedConditions(ctx, source, part)
		}
		if len(inner) > 0 {
			all = append(all, func(d types.Datum) error {
				if d.Null {
					return nil
				}
				return check(inner, d)
			})
		}
	}
	within(t.Elem, func(inner valueConditions, d types.Datum) error { return inner.check(d.Array().Elems...) })
	for i, field := range t.Fields {
		within(field.Type, func(inner valueConditions, d types.Datum) error { return inner.check(d.Tuple().Elems[i]) })
	}
	within(t.Subtype, func(valueConditions, types.Datum) error {
		return pgerror.Unsupported("a flashback of ranges over a domain that has gained a constraint")
	})
	return all, err
}

func (f *flashback) domainCondition(
	ctx context.Context, domain *catalog.Type, k catalog.Check,
) (func(types.Datum) error, error) {
	env := f.seeing(&f.target)
	violation := pgerror.Newf(pgerror.CheckViolation, "flashback would violate constraint %q of domain %s", k.Name,
		domain.SQLName())
	if k.IsNotNull() {
		violation.Code = pgerror.NotNullViolation
		return func(d types.Datum) error {
			if d.Null {
				return violation
			}
			return nil
		}, nil
	}
	b, err := env.binder.bindStored(ctx, domain.ValueTable(), k.Expr, types.Boolean, "check constraints")
	if err != nil {
		return nil, err
	}
	e, err := env.evaluator(ctx, domain.ValueTable(), b.scalar)
	return func(d types.Datum) error {
		out, err := e.Row([]types.Datum{d})
		if err != nil || out[0].Null || out[0].Bool() {
			return err
		}
		return violation
	}, err
}
