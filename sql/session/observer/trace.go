package observer

import (
	"context"

	"github.com/cairndb/cairn/sql/session/client"
)

// TraceFunc is called before each statement with the client's query string. If the statement is to be traced, it
// returns the context in which to run it and a function to call afterwards. Otherwise it returns ctx and nil. It must
// be safe for concurrent use.
type TraceFunc func(ctx context.Context, query string) (_ context.Context, end func(TracedStatement))

// TracedStatement describes a statement that has ended.
type TracedStatement struct {
	Database, User string
	// Text has no strings or comments. SQLState is empty unless the statement has failed.
	Text, SQLState         string
	QueryID, Rows, Retries int64
}

// beginTrace may replace the statement's context by one that belongs to a trace.
func (o *Observer) beginTrace() {
	if trace := o.Trace; trace != nil {
		o.Types.Ctx, o.finishTrace = trace(o.Activity.Ctx, o.Statements.Query)
	}
}

func (o *Observer) endTrace(err error) {
	if o.finishTrace == nil {
		return
	}
	t := TracedStatement{
		Database: o.Request.Database, User: o.Request.User, Text: o.subject.TracedText(),
		QueryID: o.execution.Query, Rows: o.execution.Rows, Retries: o.execution.Retries,
	}
	if err != nil {
		t.SQLState = client.Cause(o.Types.Ctx, err).Code
	}
	o.finishTrace(t)
	o.Types.Ctx = o.Activity.Ctx
}
