package types

// PreventsRetry reports whether a call of the function keeps the session from retrying its statement. It is false for a
// user-defined function, because the calls and statements in its body are judged by themselves.
func (o *Overload) PreventsRetry() bool {
	return o.Volatility == 'v' && !o.UserDefined && !o.Has(RetrySafe)
}

// CountIrreversibleCalls makes each call increment Context.Irreversible if the function prevents a retry. It must be
// called after Eval or Rows has been set.
func (b *Bound) CountIrreversibleCalls() {
	if !b.PreventsRetry() {
		return
	}
	if b.Eval != nil {
		b.Eval = counted(b.Eval)
	}
	if b.Rows != nil {
		b.Rows = counted(b.Rows)
	}
}

func counted[Result any](call func(*Context, []Datum) (Result, error)) func(*Context, []Datum) (Result, error) {
	return func(ctx *Context, args []Datum) (Result, error) {
		if ctx != nil && ctx.Irreversible != nil {
			ctx.Irreversible.Add(1)
		}
		return call(ctx, args)
	}
}
