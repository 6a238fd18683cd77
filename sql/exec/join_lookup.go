package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// lookupJoin looks up index entries for each input row. It preserves the input order if that matters.
type lookupJoin struct {
	*lookupReader
	decoder *rowDecoder
	output  *joinOutput
	batch   *vector.Batch // current input batch
	next    int           // row of batch whose candidates are being added
}

func (b *builder) lookupJoin(n *plan.LookupJoin) (Operator, schema, error) {
	l, s, err := b.lookupReader(n.Input, n.Equal, n.Table, n.Index, plan.Locking{})
	if err != nil {
		return nil, nil, err
	}
	l.counted = true
	if l.bounds.low, err = b.spanBound(n.Low); err != nil {
		return nil, nil, err
	}
	if l.bounds.high, err = b.spanBound(n.High); err != nil {
		return nil, nil, err
	}
	if l.required, err = b.conditions(conditionsOnKey(n.On, n.Index, n.Columns, n.Equal), s); err != nil {
		return nil, nil, err
	}
	right, wanted := tableSchema(n.Table, n.Columns)
	j := &lookupJoin{lookupReader: l}
	l.fetcher.firstOnly = (n.Kind == plan.Semi || n.Kind == plan.Anti) && len(n.On) == 0
	if j.decoder, err = b.rt.newDecoder(j.layout, wanted); err != nil {
		return nil, nil, err
	}
	j.output, s, err = b.joinOutput(n.Kind, s, right, n.On)
	return j, s, err
}

func (j *lookupJoin) Open(ctx context.Context) error {
	j.batch = nil
	j.output.reset()
	return j.lookupReader.Open(ctx)
}

func (j *lookupJoin) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if j.batch == nil {
			b, err := j.nextBatch(ctx)
			if err != nil || b == nil {
				return nil, err
			}
			j.batch, j.next = b, 0
		}
		done, err := j.add(ctx)
		out, err := j.output.flushBefore(err)
		if err != nil {
			return rowsThenError(out, err)
		}
		if done {
			j.batch = nil
		} else if j.output.decided() {
			j.skipRow(j.next)
		}
		if out != nil {
			return out, nil
		}
	}
}

// add adds candidate pairs until the output is full. It reports whether the input batch is finished.
func (j *lookupJoin) add(ctx context.Context) (done bool, err error) {
	for bytes := 0; ; j.advance() {
		if j.at == len(j.page) && j.output.n > 0 && !j.output.yieldsRight() && len(j.fetcher.spans) > 0 {
			return false, nil // A match among the candidates may make the next page unnecessary.
		}
		entry, upTo, err := j.peek(ctx)
		if err != nil {
			return false, err
		}
		for ; j.next < upTo; j.next++ {
			if j.output.full() {
				return false, nil
			}
			j.output.end(j.batch, j.batch.Row(j.next), j.next)
		}
		if entry == nil || j.output.full() || bytes >= vector.MaxBytes {
			return entry == nil, nil
		}
		if err := j.decoder.Prefetch(j.page[j.at:]); err != nil {
			return false, err
		}
		bytes += j.decoder.Bytes(entry.Value)
		to := j.output.add(j.batch, j.batch.Row(upTo))
		if err := j.decoder.DecodeTo(entry.Key, entry.Value, j.output.right, to); err != nil {
			return false, err
		}
	}
}
