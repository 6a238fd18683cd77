// Package execution gives the executor the transaction, the settings and the resources of a session, and sends or
// stores the rows that a statement has computed without the executor.
package execution

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Environment connects the executor to a session's transaction, settings and resources.
type Environment struct {
	Client   client.Connection
	Memory   *limit.Memory
	Types    *types.Context
	Settings *scope.Settings
	Tx       *transaction.Transaction
	Dialect  dialect.Hooks

	// Disk holds the session's temporary files. It may be nil.
	Disk *exec.Disk
	// Base has the fields that are the same for all statements: the services of the node, and the callbacks through
	// which the executor plans and runs further statements. Fill lists them.
	Base exec.Env
}

// Fill gives the executor the session's transaction, settings and callbacks. It does not allocate.
func (en *Environment) Fill(e *exec.Env) {
	base, current := &en.Base, en.Settings.Current
	e.Session, e.Roles, e.Members, e.Views = base.Session, base.Roles, base.Members, base.Views
	e.BindExpression, e.BindTriggerCondition = base.BindExpression, base.BindTriggerCondition
	e.RunReferentialAction, e.TransactionID, e.Changed = base.RunReferentialAction, base.TransactionID, base.Changed
	e.RangeSpans, e.SplitKeys, e.Scans = base.RangeSpans, base.SplitKeys, base.Scans

	options := en.Tx.KV.Options()
	e.Txn, e.Resolver, e.Deferred, e.Callers = en.Tx.KV, en.Tx.Catalog, &en.Tx.Deferred, &en.Tx.Callers
	e.Isolation, e.InBlock, e.StableSnapshot = options.Isolation, en.Tx.State == transaction.InBlock, hlc.Timestamp{}
	if options.StableSnapshot {
		e.StableSnapshot = en.Tx.KV.TimestampOf(nil)
	}
	e.TransitionTables = nil
	if event := en.Tx.Trigger(); event != nil {
		e.TransitionTables = event.TransitionTables
	}

	e.Types, e.Memory, e.Disk = en.Types, en.Memory, en.Disk
	e.DiskLimit, e.LockTimeout, e.Replica = current.TempFileLimit, current.LockTimeout, current.Replica
	e.BatchRows, e.ForceSpill, e.ForceParallel = current.BatchRows, current.ForceSpill, current.ForceParallel
	e.ScanCache, e.Exchange = base.ScanCache, base.Exchange
	if current.DiscardCaches {
		e.ScanCache = nil
	}
	if !current.Distribute {
		e.Exchange = nil
	}
	en.Dialect.ConfigureExecutor(e)
}

// New returns a filled environment with the given parameter values.
func (en *Environment) New(parameters []types.Datum) *exec.Env {
	env := &exec.Env{Parameters: parameters}
	en.Fill(env)
	return env
}

// Collect runs a plan and returns its rows. It returns the errors of the statement.
func (en *Environment) Collect(
	ctx context.Context, plan *plan.Plan, parameters []types.Datum,
) (rows [][]types.Datum, affected int64, err error) {
	en.Tx.KV.Step()
	en.Dialect.SetStrict(plan.Strict)
	env := en.New(parameters)
	q, err := exec.Build(ctx, env, plan)
	if err != nil {
		return nil, 0, err
	}
	if err := q.Open(ctx); err != nil {
		return nil, 0, err
	}
	defer func() { _ = q.Close() }()
	q.Expect(0)
	for {
		b, err := q.Next(ctx)
		if err != nil {
			return nil, 0, err
		}
		if b == nil {
			return rows, q.RowsAffected(), nil
		}
		for i := range b.Length {
			row := make([]types.Datum, len(q.Columns))
			for j, c := range q.Columns {
				row[j] = b.Columns[c].Datum(b.Row(i))
			}
			rows = append(rows, row)
		}
	}
}

// NewRowList returns a list for rows of the given types, which spills to disk when the session's memory is exhausted.
func (en *Environment) NewRowList(columns []*types.T) *exec.RowList {
	env := &exec.Env{Memory: en.Memory, Disk: en.Disk, DiskLimit: en.Settings.Current.TempFileLimit}
	return exec.NewRowList(env, columns)
}
