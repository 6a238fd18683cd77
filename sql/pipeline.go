package sql

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// A client of the extended protocol may send several Executes before one Sync.
// Without a block they are one transaction, which may turn out to have to start
// again at any of them, or at its commit. As long as nothing of their output has
// left, they are run again, one by one, and what other messages have answered in
// between is put back in its place:
//
//	output:  BindComplete │ rows, CommandComplete │ BindComplete │ rows, …
//	          (kept)        step 1, run again        (kept)        step 2, …

// pipelineStep is a statement of an implicit transaction that others follow.
type pipelineStep struct {
	prepared   *prepared
	parameters []types.Datum
	formats    []int16
	begin, end int64 // of its output: see Client.Mark
}

// Bounds of what is kept to be run again.
const (
	maxPipelineSteps = 1000
	maxPipelineBytes = 1 << 20
)

// pipeline is what an implicit transaction has run so far.
type pipeline struct {
	steps     []pipelineStep
	sizeBytes int
	// broken: something was run that can't be run again.
	broken bool
}

// remember notes that a portal was run to its end, with its output from begin on.
func (l *pipeline) remember(s *Session, p *portal, begin int64, whole bool) {
	if l.broken {
		return
	}
	if !whole || p.cursor != nil || p.prepared == nil || !p.prepared.planned() || p.prepared.statement.AsOf != nil ||
		len(l.steps) == maxPipelineSteps {
		*l = pipeline{broken: true}
		return
	}
	for _, d := range p.parameters {
		l.sizeBytes += len(d.S) + 64
	}
	if l.sizeBytes > maxPipelineBytes {
		*l = pipeline{broken: true}
		return
	}
	step := pipelineStep{prepared: p.prepared, begin: begin, end: s.client.Mark()}
	step.parameters = append(step.parameters, p.parameters...)
	step.formats = append(step.formats, p.formats...)
	l.steps = append(l.steps, step)
}

// replaying runs an implicit transaction of several statements again, because err
// ended it, and then rest, whose output begins at mark. It returns err if that
// can't help.
func (s *Session) replaying(ctx context.Context, err error, mark int64, rest func() error) error {
	steps := s.tx.pipeline.steps
	if s.tx.state != implicit || s.tx.pipeline.broken || len(steps) == 0 {
		return err
	}
	between := make([][]byte, len(steps)) // what follows each step
	for i := range steps {
		end := mark
		if i+1 < len(steps) {
			end = steps[i+1].begin
		}
		output, ok := s.client.Output(steps[i].end, end)
		if !ok {
			return err
		}
		between[i] = output
	}
	first := steps[0].begin
	began := time.Now()
	for attempt := 0; err != nil && txn.IsRetryable(err) && !isAmbiguous(err) && !s.tx.consumed &&
		ctx.Err() == nil; attempt++ {
		if attempt == maxRetries || time.Since(began) > maxRetryTime || !s.client.Rewind(first) {
			return err
		}
		if err := pause(ctx, attempt); err != nil {
			return err
		}
		s.restart(implicit)
		if err = s.repeatSteps(ctx, steps, between); err == nil {
			err = rest()
		}
	}
	return err
}

func (s *Session) repeatSteps(ctx context.Context, steps []pipelineStep, between [][]byte) error {
	for i := range steps {
		step := &steps[i]
		step.begin = s.client.Mark()
		if err := s.repeatStep(ctx, step); err != nil {
			return err
		}
		step.end = s.client.Mark()
		s.client.Put(between[i])
	}
	return nil
}

func (s *Session) repeatStep(ctx context.Context, step *pipelineStep) error {
	p := s.newPortal("", step.prepared, step.parameters, step.formats)
	defer s.closePortal(p)
	err := s.repeating(ctx, func() { s.resetPortal(p) }, func() error {
		if err := s.startPortal(ctx, p); err != nil {
			return err
		}
		_, err := s.runPortal(ctx, p, 0)
		return err
	})
	if err == nil {
		s.client.Complete(p.tag())
	}
	return err
}
