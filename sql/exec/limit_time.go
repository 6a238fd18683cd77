package exec

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// timeLimit executes a plan.Limit that has Milliseconds. It checks the time before each batch.
type timeLimit struct {
	Operator
	milliseconds scalar
	allowed      types.Datum
	began        time.Time // is zero before the first batch
}

func (b *builder) timeLimit(n *plan.Limit) (_ Operator, s schema, err error) {
	l := &timeLimit{}
	l.Operator, s, err = b.build(n.Input)
	if err == nil {
		l.milliseconds, err = b.scalar(n.Milliseconds, nil)
	}
	return l, s, err
}

func (l *timeLimit) Open(ctx context.Context) (err error) {
	l.began = time.Time{}
	l.allowed, err = evalOne(l.milliseconds)
	if err != nil {
		return err
	}
	return l.Operator.Open(ctx)
}

func (l *timeLimit) Next(ctx context.Context) (*vector.Batch, error) {
	if l.began.IsZero() {
		l.began = time.Now()
	}
	if 1000*time.Since(l.began).Seconds() >= l.allowed.Float() {
		return nil, nil
	}
	return l.Operator.Next(ctx)
}
