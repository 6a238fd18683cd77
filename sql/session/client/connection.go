// Package client describes the connection of a session: the request that has opened it, the output that the session
// writes to it, and the form in which errors and notices reach it.
//
// Output is buffered, and can be taken back until it has been sent. That is what lets a session retry a statement.
// Package pgwire implements Connection for real clients, and jobs use Silent.
package client

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Connection is the connection to which a session writes its output. The output is buffered until the protocol requires
// a flush or the buffer is full. As long as it is buffered, the session can discard it and retry the statement.
type Connection interface {
	// Columns describes the columns of the rows that follow (RowDescription).
	Columns(columns []plan.ResultColumn, formats []int16)
	// Rows sends rows (DataRow).
	Rows(r *Rows) error
	// Complete reports the end of a statement (CommandComplete).
	Complete(tag CommandTag)
	// Empty answers an empty statement (EmptyQueryResponse).
	Empty()
	// Suspended reports that a portal has reached the row limit of Execute (PortalSuspended).
	Suspended()
	// Notice sends a NoticeResponse. severity is WARNING, NOTICE, INFO, LOG or DEBUG.
	Notice(severity string, e *pgerror.Error)
	// SendNoticesWithin sends the buffered notices after at most delay, ahead of the other output if that is still
	// buffered. It does not block. The statement cannot be retried once they have been sent.
	SendNoticesWithin(delay time.Duration)

	// Full reports whether the buffered output has reached results_buffer_size.
	Full() bool
	// Flush sends the buffered output in the middle of a statement. The statement cannot be retried afterwards.
	Flush() error

	// Mark returns the current position in the output stream. Rewind discards the output after a mark and returns true,
	// unless some of that output has already been sent. If only notices have, it discards the rest but returns false.
	Mark() int64
	Rewind(mark int64) bool
	// Output returns the output between two marks, or false if some of it has already been sent. The result is valid
	// until the output changes. Put appends a copy of such a result to the output.
	Output(from, to int64) ([]byte, bool)
	Put(output []byte)
	// HoldUntil keeps all output from being sent, until it is called with 0. Meanwhile, Rows and Flush fail instead of
	// sending the output once it has grown beyond the given mark.
	HoldUntil(mark int64)
	// SyncFollows reports whether the client's next message is a Sync, in which case the statement that is about to run
	// may commit. It does not wait for the message to arrive.
	SyncFollows() bool

	// Interrupt wakes the connection if it is blocked on a read or write, so that it checks sql.Session.Terminated. It
	// is safe for concurrent use.
	Interrupt()
	// Wake tells the connection that notifications are waiting (see sql.Session.NextNotification). It does not block,
	// and is safe for concurrent use.
	Wake()
	// SendNotifications sends the notifications that are waiting, as the connection does between transactions.
	SendNotifications()

	// CopyIn asks the client for the data of COPY FROM STDIN. CopyInData returns the next piece, which is valid until
	// the next call. It returns io.EOF at the end of the data, and a *pgerror.Error if the client aborts.
	CopyIn(columns int, binary bool) error
	CopyInData() ([]byte, error)
	// CopyOut begins the output of COPY TO STDOUT, CopyOutData sends one row, and CopyOutDone ends the output.
	CopyOut(columns int, binary bool)
	CopyOutData(row []byte) error
	CopyOutDone()
	// CopyBoth begins a replication stream, whose output is that of COPY. CopyBothData is as in replication.Connection.
	CopyBoth()
	CopyBothData(context.Context) ([]byte, error)
}

// Rows describes the rows [Begin, End) of a batch. It is valid only during the call of Connection.Rows.
type Rows struct {
	Types     *types.Context
	Columns   []plan.ResultColumn
	Positions []int   // the index in Batch.Columns of each result column
	Formats   []int16 // as in Bind: empty for text, one for all columns, or one per column
	Batch     *vector.Batch

	Begin, End int

	// Query is set for the rows of a query that has not finished. See Release.
	Query interface{ ReleaseOutput() error }
}

// Release must be called before Connection.Rows sends buffered rows to the client. If it returns an error, the rows
// must stay in the buffer, and Connection.Rows must return the error.
func (r *Rows) Release() error {
	if r.Query == nil {
		return nil
	}
	return r.Query.ReleaseOutput()
}

// Format returns the format of column i: 0 for text or 1 for binary.
func (r *Rows) Format(i int) int16 { return FormatOf(r.Formats, i) }

// FormatOf returns the format of value i, given a list of formats as in Bind.
func FormatOf(formats []int16, i int) int16 {
	switch len(formats) {
	case 0:
		return 0
	case 1:
		return formats[0]
	default:
		return formats[i]
	}
}

// CommandTag is the tag of a CommandComplete message, for example "INSERT 0 3" or "BEGIN".
type CommandTag struct {
	Name    string
	Rows    int64
	Counted bool // whether the tag includes Rows
}

// BindArguments holds the contents of a Bind message. The slices are valid only during the call of sql.Session.Bind.
type BindArguments struct {
	ParameterFormats []int16
	Parameters       [][]byte // a nil element is NULL
	ResultFormats    []int16
}

// Description is the answer to Describe.
type Description struct {
	Parameters []*types.T // set only for a statement
	// Columns is nil if the statement returns no rows.
	Columns []plan.ResultColumn
	Formats []int16 // set only for a portal
	// ColumnsFailed is set if the accompanying error concerns only the columns. The connection then still describes the
	// parameters before it reports the error.
	ColumnsFailed bool
}
