package pgwire

import (
	"errors"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
)

var _ client.Connection = (*connection)(nil)

// Columns implements client.Connection.
func (c *connection) Columns(columns []plan.ResultColumn, formats []int16) {
	c.writer.columns(columns, formats)
	c.chargeOutput()
}

// Rows implements client.Connection.
func (c *connection) Rows(r *client.Rows) error {
	return c.writer.rows(c.session.StatementContext(), r)
}

// Complete implements client.Connection.
func (c *connection) Complete(tag client.CommandTag) { c.writer.complete(tag) }

// Empty implements client.Connection.
func (c *connection) Empty() { c.writer.emptyMessage('I') }

// Suspended implements client.Connection.
func (c *connection) Suspended() { c.writer.emptyMessage('s') }

// Notice implements client.Connection.
func (c *connection) Notice(severity string, e *pgerror.Error) {
	c.writer.notice(severity, e)
	c.chargeOutput()
}

// SendNoticesWithin implements client.Connection.
func (c *connection) SendNoticesWithin(delay time.Duration) {
	if c.session == nil {
		return // The notices of a login trigger must not overtake AuthenticationOk.
	}
	if w := &c.writer; w.pending == nil && w.err == nil && w.heldUntil == 0 {
		w.notices.schedule(w.sink, w.out, delay)
	}
}

// chargeOutput charges the buffered output to the session's memory account, and terminates the session if that fails.
// Flushing the buffer instead is not an option, because the statement may still be retried, which discards the rows
// that it has buffered.
func (c *connection) chargeOutput() {
	if e, ok := errors.AsType[*pgerror.Error](c.writer.charge(0)); ok {
		c.session.Terminate(e)
	}
}

// Full implements client.Connection.
func (c *connection) Full() bool { return c.writer.full() }

// Flush implements client.Connection.
func (c *connection) Flush() error {
	if c.session == nil { // A login trigger is running, and startupTimeout bounds the wait.
		return c.writer.flush()
	}
	return c.writer.flushDuring(c.session.StatementContext())
}

// Mark implements client.Connection.
func (c *connection) Mark() int64 { return c.writer.mark() }

// Rewind implements client.Connection.
func (c *connection) Rewind(mark int64) bool { return c.writer.rewind(mark) }

// Output implements client.Connection.
func (c *connection) Output(from, to int64) ([]byte, bool) { return c.writer.output(from, to) }

// Put implements client.Connection.
func (c *connection) Put(output []byte) { c.writer.out = append(c.writer.out, output...) }

// HoldUntil implements client.Connection.
func (c *connection) HoldUntil(mark int64) { c.writer.heldUntil = mark }

// SyncFollows implements client.Connection.
func (c *connection) SyncFollows() bool { return c.reader.peek() == 'S' }

// Interrupt implements client.Connection. It needs no lock, because c.conn does not change once there is a session.
func (c *connection) Interrupt() {
	now := time.Now()
	_ = c.conn.SetReadDeadline(now)
	_ = c.conn.SetWriteDeadline(now.Add(terminationGrace))
}
