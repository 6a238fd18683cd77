package sql

import "context"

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
func (o *observer) beginTrace() {
	s := o.session
	if trace := s.server.config.Trace; trace != nil {
		s.types.Ctx, o.finishTrace = trace(s.activity.ctx, s.frame.query)
	}
}

func (o *observer) endTrace(err error) {
	s := o.session
	if o.finishTrace == nil {
		return
	}
	t := TracedStatement{
		Database: s.request.Database, User: s.request.User, Text: o.subject.tracedText(),
		QueryID: o.execution.Query, Rows: o.execution.Rows, Retries: o.execution.Retries,
	}
	if err != nil {
		t.SQLState = causeOfFailure(s.types.Ctx, err).Code
	}
	o.finishTrace(t)
	s.types.Ctx = s.activity.ctx
}
