package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file implements the schema changes of tables with row TTL. See docs/design/row-ttl.md.

var ttlParameters = []string{
	catalog.TTLParameter, catalog.TTLColumnParameter, catalog.TTLJobIntervalParameter, catalog.TTLJobEnabledParameter,
}

// changesExpiry reports whether a subcommand can change which rows have expired.
func changesExpiry(c *parser.AlterCommand) bool {
	return slices.ContainsFunc(inheritedOptions(c), func(o parser.Option) bool {
		return o.Name == catalog.TTLParameter || o.Name == catalog.TTLColumnParameter
	})
}

// resetTableParameters is resetParameters for a table, whose other TTL parameters are reset along with ttl.
func resetTableParameters(recorded []string, options []parser.Option) []string {
	if slices.ContainsFunc(options, func(o parser.Option) bool {
		return o.Namespace == "" && o.Name == catalog.TTLParameter
	}) {
		for _, name := range ttlParameters {
			options = append(slices.Clip(options), parser.Option{Name: name})
		}
	}
	return resetParameters(recorded, options)
}

// checkExpiry returns an error unless the TTL parameters of a new or changed table are valid.
func (c *tableChange) checkExpiry() error {
	t := c.table
	if err := t.CheckExpiry(); err != nil {
		return err
	}
	if t.Expiry() != nil && c.schema.IsTemporary() {
		return pgerror.Unsupported("row TTL on a temporary table")
	}
	return nil
}

// requireParentsExpiry returns error 42P16 if a partitioned table has a TTL that its partition does not share.
func requireParentsExpiry(parent, partition *catalog.Table) error {
	want, own := parent.Expiry(), partition.Expiry()
	if want == nil || (own != nil && own.TTL == want.TTL && own.Column == partition.ColumnLike(parent, want.Column)) {
		return nil
	}
	return invalidTable("partition %q must have the same %s and %s as its parent %q", partition.Name,
		catalog.TTLParameter, catalog.TTLColumnParameter, parent.Name)
}

// checkTTLColumnKept returns error 2BP01 if the statement has dropped the TTL column, but not the TTL.
func (a *alteration) checkTTLColumnKept() error {
	before := a.old.Expiry()
	if before == nil || a.table.Column(before.Column) != nil {
		return nil
	}
	if name, _ := a.table.Parameter(catalog.TTLColumnParameter); name == a.old.Column(before.Column).Name {
		return pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop column %s of table %s because the table's TTL depends on it", quote(name), quote(a.old.Name)).
			WithHint("Use ALTER TABLE ... RESET (ttl) first.")
	}
	return nil
}

// dependsOnExpiredRows reports whether the statement reads the stored rows, or would make expired rows visible again.
func (a *alteration) dependsOnExpiredRows() bool {
	before, after := a.old.Expiry(), a.table.Expiry()
	if before == nil {
		return false
	}
	revealsRows := after == nil || after.Column != before.Column || after.TTL > before.TTL
	readsRows := a.rewrite || len(a.built)+len(a.notNullToValidate)+len(a.checksToValidate)+len(a.keysToValidate) > 0
	return revealsRows || readsRows
}

// deleteExpired deletes the expired rows of a table, if it has a TTL. A statement calls it before it builds an index or
// validates a constraint, which then need not tell such rows from others. The statement must have excluded other schema
// changes of the table, and must not yet have written index entries or rows that its stored descriptor lacks.
//
// If possible, each page is deleted in a separate transaction, which no client can observe. Those use the committed
// descriptor, because the statement may have shortened the TTL, and may still fail.
func (env *Env) deleteExpired(ctx context.Context, t *catalog.Table) error {
	if t.Expiry() == nil || t.IsPartitioned() {
		return nil
	}
	t, err := env.catalog.TableByID(ctx, t.ID)
	if err != nil {
		return err
	}
	separate := env.tx.canUseSeparateTxns(t)
	if separate {
		if t, err = env.tx.committedTable(ctx, t.ID); err != nil {
			return err
		}
	}
	deleted, err := env.deleteExpiredPages(ctx, t, separate)
	switch {
	case err != nil || deleted == 0:
		return err
	case !separate:
		env.tx.kv.Step()
		return nil
	case env.tx.kv.Options().Isolation.IsWeak():
		// The statement's snapshot still has the rows, and cannot move. The retry finds none to delete.
		return env.catalog.StaleDescriptorError(t.ID)
	}
	return env.tx.kv.MoveToPresent(ctx)
}

func (env *Env) deleteExpiredPages(ctx context.Context, t *catalog.Table, separate bool) (total int, err error) {
	defer env.session.ActAs(t.Owner)()
	execution := env.execution()
	execution.Logger = env.logger
	execution.BindExpression = func(
		ctx context.Context, t *catalog.Table, text catalog.StoredSQL, want *types.T,
	) (plan.Scalar, error) {
		b, err := env.binder.bindStored(ctx, t, text, want, "index expressions")
		return b.scalar, err
	}
	for from := []byte(nil); ; {
		var next []byte
		var deleted int
		page := func(ctx context.Context, x *txn.Txn) (err error) {
			var rowKeys [][]byte
			execution.Txn = x
			if rowKeys, next, err = exec.FindExpired(ctx, execution, t, from); err == nil {
				deleted, err = exec.DeleteExpired(ctx, execution, t, rowKeys, kvpb.WaitBlock)
			}
			return err
		}
		if separate {
			err = env.tx.db.Run(ctx, txn.Options{Name: "delete expired rows"}, page)
		} else {
			err = page(ctx, env.tx.kv)
		}
		total, from = total+deleted, next
		if err != nil || from == nil {
			return total, err
		}
	}
}
