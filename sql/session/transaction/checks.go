package transaction

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// RequireBlock returns error 25P01 outside a transaction block.
func (tx *Transaction) RequireBlock(what string) error {
	if !tx.SpansStatements() && tx.State != FailedBlock {
		return pgerror.Newf(pgerror.NoActiveSQLTransaction, "%s can only be used in transaction blocks", what)
	}
	return nil
}

// ForbidBlock returns error 25001 if a statement that needs a transaction of its own, such as VACUUM, is in a
// transaction block, in a query string with several statements, or later in a pipeline. what names the statement.
// Otherwise it arranges for the statement to commit as soon as it ends, even if no Sync follows it.
func (tx *Transaction) ForbidBlock(what string) error {
	switch {
	case tx.State == InBlock || tx.MultiStatement:
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot run inside a transaction block", what)
	case tx.InRoutine():
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot be executed from a function", what)
	case tx.Pipelined:
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot be executed within a pipeline", what)
	}
	tx.MoreFollows = false
	return nil
}

// CheckWritable returns error 25006 in a READ ONLY transaction. what names the statement.
func (tx *Transaction) CheckWritable(what string) error {
	if tx.ReadOnly {
		return pgerror.Newf(pgerror.ReadOnlySQLTransaction, "cannot execute %s in a read-only transaction", what)
	}
	return nil
}

// CheckWritableIn returns error 25006 if a READ ONLY transaction writes to a relation in the given schema. As in
// PostgreSQL, writes to temporary relations are allowed, unless the KV transaction itself is read-only, as it is when
// it reads at a fixed timestamp. what names the statement.
func (tx *Transaction) CheckWritableIn(ctx context.Context, schema catalog.ID, what string) error {
	if tx.ReadOnly && !tx.KV.Options().ReadOnly {
		if d, err := tx.Catalog.SchemaByID(ctx, schema); err != nil || (d != nil && d.IsTemporary()) {
			return err
		}
	}
	return tx.CheckWritable(what)
}

// CheckPlanWritable is CheckWritableIn for each table that a plan changes or locks.
func (tx *Transaction) CheckPlanWritable(ctx context.Context, plan *plan.Plan, what string) error {
	for _, t := range slices.Concat(plan.Changed, plan.Locked) {
		if err := tx.CheckWritableIn(ctx, t.Schema, what); err != nil {
			return err
		}
	}
	return nil
}

// CheckFailed returns error 25P02 in a failed block, unless the statement ends the block or rolls back to a savepoint.
func (tx *Transaction) CheckFailed(ast parser.Node) error {
	if tx.State != FailedBlock {
		return nil
	}
	if t, ok := ast.(*parser.Transaction); ok {
		switch t.Kind {
		case parser.Commit, parser.Rollback, parser.RollbackTo, parser.PrepareTransaction:
			return nil
		}
	}
	return InFailedBlock()
}

// InFailedBlock returns error 25P02.
func InFailedBlock() error {
	return pgerror.New(pgerror.InFailedSQLTransaction,
		"current transaction is aborted, commands ignored until end of transaction block")
}

// SetChangingSchema sets ChangingSchema until restore is called.
func (tx *Transaction) SetChangingSchema(changing bool) (restore func()) {
	before := tx.ChangingSchema
	tx.ChangingSchema = changing
	return func() { tx.ChangingSchema = before }
}

// BeginScan implements schemachange.Session.Scanning.
func (tx *Transaction) BeginScan(t *catalog.Table) (done func()) {
	tx.scanned = t
	return func() { tx.scanned = nil }
}

// CheckNotScanned returns error 55006 if a plan writes to the table that a schema change is reading.
func (tx *Transaction) CheckNotScanned(uses []catalog.TableUse) error {
	if tx.scanned != nil && slices.Contains(uses, catalog.TableUse{ID: tx.scanned.ID, Mode: lock.RowExclusive}) {
		return pgerror.Newf(pgerror.ObjectInUse, "cannot modify %q while a schema change is reading it",
			tx.scanned.Name)
	}
	return nil
}

// UsePlan is called before a plan runs, with the tables that it writes or locks rows in. what names its statement. It
// returns the errors of CheckNotScanned and CheckPlanWritable.
func (tx *Transaction) UsePlan(ctx context.Context, p *plan.Plan, uses []catalog.TableUse, what string) error {
	if err := tx.CheckNotScanned(uses); err != nil {
		return err
	}
	tx.LockedRows = tx.LockedRows || len(p.Locked) > 0
	if !tx.ReadOnly || p.ReadOnly {
		return nil
	}
	return tx.CheckPlanWritable(ctx, p, what)
}
