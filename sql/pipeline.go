package sql

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// A client of the extended protocol may send several Execute messages before one Sync. Outside a transaction block they
// form one implicit transaction, which may need a retry at any of them or at its commit. As long as none of their
// output has been sent, the session runs them again in order. The responses to the other messages between them are
// copied back into place:
//
//	output:  BindComplete │ rows, CommandComplete │ BindComplete │ rows, …
//	          (kept)        step 1, run again        (kept)        step 2, …

// pipelineStep is a completed statement of a pipeline.
type pipelineStep struct {
	prepared   *prepared
	parameters []types.Datum
	formats    []int16
	begin, end int64 // the position of its output; see Client.Mark
}

// These limit the size of a pipeline that can be retried.
const (
	maxPipelineSteps = 1000
	maxPipelineBytes = 1 << 20
)

// pipeline records the statements that an implicit transaction has run so far.
type pipeline struct {
	steps     []pipelineStep
	sizeBytes int
	// broken is set once the transaction has run a statement that cannot be replayed.
	broken bool
}

// remember records an executed portal as a step that a retry can replay. Its output lies between the Client.Mark
// positions begin and end. The parameter whole is true if the portal ran to completion without a row limit. If it did
// not, or the statement cannot be replayed for another reason, the pipeline is marked as broken.
func (l *pipeline) remember(p *portal, begin, end int64, whole bool) {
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
	step := pipelineStep{prepared: p.prepared, begin: begin, end: end}
	step.parameters = append(step.parameters, p.parameters...)
	step.formats = append(step.formats, p.formats...)
	l.steps = append(l.steps, step)
}

// retryPipeline retries an implicit transaction of several pipelined statements that has failed with err. It replays
// the statements that had completed, and then calls the callback rest to redo the statement or commit that failed. mark
// is the Client.Mark position at which the output of that failed work began. It returns err if a retry is not possible.
func (s *Session) retryPipeline(ctx context.Context, err error, mark int64, rest func() error) error {
	steps := s.tx.pipeline.steps
	if s.tx.state != implicit || s.tx.pipeline.broken || len(steps) == 0 {
		return err
	}
	between := make([][]byte, len(steps)) // the output that follows each step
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
	for attempt := 0; err != nil && txn.IsRetryable(err) && !isAmbiguous(err) && !s.tx.consumedInput &&
		!s.tx.continued && ctx.Err() == nil; attempt++ {
		if attempt == maxRetries || time.Since(began) > maxRetryTime || !s.client.Rewind(first) {
			return err
		}
		if err := backoff(ctx, attempt); err != nil {
			return err
		}
		s.notifications.rollbackTo(notificationMark{})
		s.restartTransaction(implicit)
		if err = s.replaySteps(ctx, steps, between); err == nil {
			err = rest()
		}
	}
	return err
}

func (s *Session) replaySteps(ctx context.Context, steps []pipelineStep, between [][]byte) error {
	for i := range steps {
		step := &steps[i]
		step.begin = s.client.Mark()
		if err := s.replayStep(ctx, step); err != nil {
			return err
		}
		step.end = s.client.Mark()
		s.client.Put(between[i])
	}
	return nil
}

func (s *Session) replayStep(ctx context.Context, step *pipelineStep) error {
	p := s.portals.create("", step.prepared, step.parameters, step.formats)
	defer s.portals.close(p)
	err := s.withStatementRetry(ctx, func() { s.portals.reset(p) }, func() error {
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
