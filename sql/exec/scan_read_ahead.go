package exec

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// scanAhead lets a long scan fetch, decode and filter in background goroutines, while the query processes earlier
// batches. Batches circulate through two channels:
//
//	free → read → full → Next → free
//
// While a goroutine runs, it has exclusive use of its scan. It stops before the query returns rows to the caller, which
// may then write. Batches that remain in full are returned first afterwards.
type scanAhead struct {
	// runtime.calls + 1 at the time when the scan was last added to runtime.reading, to add it only once per call
	call   uint64
	read   int // number of batches read during the current call of Query.Next
	free   chan *scanned
	full   chan scanResult
	lent   *scanned // the batch that Next returned last
	cancel context.CancelFunc
	done   chan struct{} // closed when the goroutines have exited; nil if there are none
	// helpers are the additional readers of a parallel scan. Each runs in its own goroutine and takes spans from parts.
	// See parallelize.
	helpers []*scan
	parts   <-chan keySpan
}

type scanResult struct {
	batch *scanned
	err   error
}

const (
	// aheadAfter is the number of batches that a scan must read within one call of Query.Next before it starts to read
	// ahead.
	aheadAfter = 8
	// aheadBatches is the number of batches that are buffered for each reader.
	aheadBatches = 4
)

// next returns the next batch, nil at the end.
func (s *scan) next(ctx context.Context) (*scanned, error) {
	a := &s.ahead
	if a.call != s.rt.calls+1 {
		a.call, a.read = s.rt.calls+1, 0
		s.rt.reading = append(s.rt.reading, s)
	}
	if a.lent != nil {
		a.free <- a.lent
		a.lent = nil
	}
	if a.done == nil {
		select {
		case r := <-a.full:
			return s.take(r)
		default:
		}
		a.read++
		if !s.beginAhead(ctx) {
			more, err := s.read(ctx, s.batch)
			if !more || err != nil {
				return nil, err
			}
			return s.batch, nil
		}
	}
	select {
	case r := <-a.full:
		return s.take(r)
	case <-a.done:
		if len(a.full) > 0 {
			return s.take(<-a.full)
		}
		s.pause()
		return nil, ctx.Err()
	}
}

// take returns a batch that was read ahead, or its error.
func (s *scan) take(r scanResult) (*scanned, error) {
	if r.err != nil {
		s.pause()
		s.ahead.free <- r.batch
		return nil, r.err
	}
	s.ahead.lent = r.batch
	return r.batch, nil
}

// canReadAhead reports whether the scan may run concurrently with the rest of its query.
func (s *scan) canReadAhead() bool {
	return s.left < 0 && s.fetcher.lock.Strength == 0 && !s.rt.writes && !s.rt.rowByRow &&
		s.source == nil && !s.skipping &&
		!slices.ContainsFunc(s.filter, func(condition scalar) bool { return !prepareConcurrent(condition) })
}

// beginAhead starts the goroutines if read-ahead is possible and worthwhile, and reports whether it did.
func (s *scan) beginAhead(ctx context.Context) bool {
	a := &s.ahead
	if a.parts == nil && a.read <= aheadAfter {
		return false
	}
	if a.parts == nil && !s.canReadAhead() {
		a.read = 0 // avoid repeating the test for every batch
		return false
	}
	readers := append([]*scan{s}, a.helpers...)
	if a.free == nil {
		batches := aheadBatches * len(readers)
		a.free, a.full = make(chan *scanned, batches), make(chan scanResult, batches)
		for range batches {
			batch := newScanned(s.types)
			if len(readers) > 1 {
				batch.items = s.compileProjection()
			}
			a.free <- batch
		}
	}
	reading, cancel := context.WithCancel(ctx) // Assigning to ctx would allocate it in every call.
	done := make(chan struct{})
	a.done, a.cancel = done, cancel
	var ended atomic.Int32
	for _, reader := range readers {
		go func() {
			a.fill(reading, reader)
			if int(ended.Add(1)) == len(readers) {
				close(done)
			}
		}()
	}
	return true
}

// fill fills batches from a reader until the reader is exhausted or ctx is canceled. After a cancellation, the reader
// can resume where it stopped.
func (a *scanAhead) fill(ctx context.Context, reader *scan) {
	defer budget.Join(ctx)()
	for budget.Check(ctx) == nil {
		select {
		case <-ctx.Done():
			return
		case batch := <-a.free:
			var more bool
			err := pgerror.Guard(func() (err error) {
				more, err = a.readInto(ctx, reader, batch)
				return err
			})
			if (err == nil && !more) || (err != nil && ctx.Err() != nil) {
				a.free <- batch
				return
			}
			if a.full <- (scanResult{batch, err}); err != nil {
				return
			}
		}
	}
}

// readInto reads one batch.
func (a *scanAhead) readInto(ctx context.Context, reader *scan, batch *scanned) (more bool, err error) {
	if more, err = reader.readParts(ctx, batch, a.parts); more && err == nil {
		// Evaluate the projection above the scan in this goroutine too. An error is ignored here: computed stays empty,
		// so the project operator evaluates the batch itself and reports the error at the right row.
		batch.computed, _ = appendValues(batch.computed[:0], batch.items, &batch.Batch)
	}
	return more, err
}

// compileProjection compiles a private copy of the projection's items. It returns nil if they cannot be evaluated
// concurrently.
func (s *scan) compileProjection() (items []scalar) {
	if s.projection == nil {
		return nil
	}
	columns, _ := tableSchema(s.node.Table, s.node.Columns)
	for _, item := range s.projection.Items {
		if plan.HasSubquery(item.Value) {
			return nil
		}
		compiled, err := (&builder{rt: s.rt, canRetryRowByRow: true}).scalar(item.Value, columns)
		if err != nil || !prepareConcurrent(compiled) {
			return nil
		}
		items = append(items, compiled)
	}
	return items
}

// pause stops the scan's background goroutines and prefetches.
func (s *scan) pause() {
	if s.ahead.done != nil {
		s.ahead.cancel()
		<-s.ahead.done
		s.ahead.done = nil
	}
	s.fetcher.stopAhead()
	for _, helper := range s.ahead.helpers {
		helper.fetcher.stopAhead()
	}
}

// endAhead calls pause and discards the batches that were read ahead.
func (s *scan) endAhead() {
	s.pause()
	for _, helper := range s.ahead.helpers {
		_ = helper.Close() // closing a scan cannot fail
	}
	s.ahead = scanAhead{call: s.ahead.call}
}

// prepareConcurrent reports whether an expression can be evaluated concurrently with the rest of its query, which
// requires that it shares only values that are constant in the execution. It computes these values now. If one fails,
// it returns false and no error, because the value may never be needed.
func prepareConcurrent(s scalar) bool {
	var parts []scalar
	switch s := s.(type) {
	case *variable, *constant, *fixedVector:
	case *parameter:
		_, err := s.value()
		return err == nil
	case *once:
		_, err := s.value()
		s.valid.pinned = true
		return err == nil
	case *perRow:
		if !s.sessionless {
			return false
		}
		settings := *s.rt.env.Types
		settings.SetSession(nil)
		s.contextCopy, s.copyExecution, parts = &settings, s.rt.execution, s.arguments
	case *meteredScalar:
		parts = []scalar{s.scalar}
	case *coalesce:
		parts = s.arguments
	case *binaryCall:
		parts = []scalar{s.left, s.right}
	case *unaryCall:
		parts = []scalar{s.argument}
	case *relabeled:
		parts = []scalar{s.argument}
	case *like:
		parts = []scalar{s.text, s.pattern}
	case *logic:
		parts = s.arguments
	case *not:
		parts = []scalar{s.argument}
	case *isNull:
		parts = []scalar{s.argument}
	case *isTruth:
		parts = []scalar{s.argument}
	case *sharedLeft:
		parts = []scalar{s.left, s.body}
	case *inSet:
		if s.fill() != nil {
			return false
		}
		s.valid.pinned, parts = true, []scalar{s.left}
	default:
		return false
	}
	return !slices.ContainsFunc(parts, func(part scalar) bool { return !prepareConcurrent(part) })
}
