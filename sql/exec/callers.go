package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/txn"
)

// Callers is the stack of a session's executions that are inside a call of Query.Open or Query.Next. While a routine or
// a trigger function runs, these are the statements that wait for it. The zero value is an empty stack. It is not safe
// for concurrent use.
//
// An execution buffers its writes and reads ahead, and calls routines without ending either, because most calls run no
// SQL statement and must not cost a round trip. The session calls Suspend when a routine does use the transaction.
type Callers struct {
	stack []*Prepared
	// firing are the tables whose triggers are running.
	firing []*catalog.Table
}

// noteWrite tells the waiting executions that the innermost one writes to a table. The receiver may be nil.
func (c *Callers) noteWrite(writer *runtime, table catalog.ID) {
	for i := 0; c != nil && i < len(c.stack) && c.stack[i].rt != writer; i++ {
		for _, w := range c.stack[i].rt.writers {
			if w.table.ID == table {
				w.nestedWrites++
			}
		}
	}
}

// Suspend stops the background reads of the waiting executions and sends their pending writes. The session must call it
// before a routine starts or resumes a statement, and also before a routine sets a savepoint, because a rollback to
// that savepoint must not undo the caller's writes.
//
// An error, such as a unique violation, belongs to the waiting statement. That statement fails with it even if the
// routine handles it.
func (c *Callers) Suspend(ctx context.Context) error {
	for _, p := range c.stack {
		if err := p.rt.suspend(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Plans returns the plans of the waiting executions, the outermost first. A schema change must leave their tables
// alone.
func (c *Callers) Plans() []*plan.Plan {
	plans := make([]*plan.Plan, len(c.stack))
	for i, p := range c.stack {
		plans[i] = p.plan
	}
	return plans
}

// TriggerTables returns the tables whose triggers are running or queued, and those that a referential action is
// changing. They are in use like the tables of Plans, which need not include them.
func (c *Callers) TriggerTables() []*catalog.Table {
	tables := slices.Clone(c.firing)
	for _, p := range c.stack {
		for _, w := range p.rt.writers {
			tables = append(tables, w.table)
		}
		for _, s := range p.rt.after.cascades {
			tables = append(tables, s.table)
		}
	}
	return tables
}

// Len returns the number of waiting executions.
func (c *Callers) Len() int { return len(c.stack) }

// View returns the read view of execution i, counted from the outermost.
func (c *Callers) View(i int) txn.View { return c.stack[i].rt.view }

// BytesFrom estimates the memory that execution i and the executions inside it hold without having charged it.
func (c *Callers) BytesFrom(i int) (bytes int64) {
	for _, p := range c.stack[i:] {
		bytes += p.Bytes() - p.plan.Bytes
	}
	return bytes
}

// Failed reports whether Suspend has failed for one of the executions.
func (c *Callers) Failed() bool {
	return slices.ContainsFunc(c.stack, func(p *Prepared) bool { return p.rt.failure != nil })
}

// enter pushes an execution, and leave pops it. The receiver is nil if there is no session.
func (c *Callers) enter(p *Prepared) {
	if c != nil {
		c.stack = append(c.stack, p)
	}
}

func (c *Callers) leave() {
	if c != nil {
		last := len(c.stack) - 1
		c.stack[last] = nil
		c.stack = c.stack[:last]
	}
}

// suspend prepares for another statement to use the transaction in the middle of this execution.
func (rt *runtime) suspend(ctx context.Context) error {
	rt.suspensions++
	rt.endCall()
	if err := rt.sendPending(ctx); err != nil {
		return err
	}
	return rt.maintainViews(ctx)
}

// sendPending sends the pending writes of all writers. It records a failure in rt.failure.
func (rt *runtime) sendPending(ctx context.Context) error {
	for _, w := range rt.writers {
		if rt.failure == nil && w.loaders == nil {
			rt.failure = w.send(ctx)
		}
	}
	return rt.failure
}

// outcome returns the error with which a step of the execution ends, given the error err that its operators returned.
func (rt *runtime) outcome(err error) error {
	if rt.failure != nil {
		return rt.failure
	}
	return err
}
