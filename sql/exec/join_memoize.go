package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// maxMemoizedBytes bounds the results that one lateral join keeps.
const maxMemoizedBytes = 1 << 20

// memoized is the right side of a lateral join that has no volatile calls or row locks. It keeps small results by the
// values of the outer columns, so that its input runs once for each distinct combination of them.
type memoized struct {
	rt      *runtime
	input   Operator
	outer   []outerUse
	results map[string][][]types.Datum
	valid   validity
	account account

	key []byte
	// rows is the result for the current outer values, which key encodes. On a cache miss, recording is set while rows
	// is collected from the input. On a cache hit, hit is set and Next returns rows without running the input.
	rows           [][]types.Datum
	recording, hit bool
	out            vector.Batch
}

func (b *builder) memoized(input Operator, s schema, outer []outerUse) *memoized {
	return &memoized{rt: b.rt, input: input, outer: outer, results: map[string][][]types.Datum{},
		account: account{rt: b.rt}, out: vector.Batch{Columns: newVectors(s.types())}}
}

// forget drops the results. They are valid for one run of the join, because the input may also depend on the columns
// of queries further out or on the work table of a recursive query.
func (m *memoized) forget() {
	clear(m.results)
	m.account.release()
}

func (m *memoized) Open(ctx context.Context) error {
	if !m.valid.holds(m.rt) {
		m.forget()
		m.valid.renew(m.rt)
	}
	m.key = m.key[:0]
	for _, u := range m.outer {
		m.key = appendExactEncoding(m.key, u.t, m.rt.outerValue(u.id))
	}
	m.rows, m.hit = m.results[string(m.key)]
	if m.hit {
		return nil
	}
	m.recording = m.reserve(int64(len(m.key)) + 64)
	return m.input.Open(ctx)
}

// reserve accounts for more bytes of results, and reports whether they may be kept.
func (m *memoized) reserve(bytes int64) bool {
	return m.account.used+bytes <= maxMemoizedBytes && m.account.tryGrow(bytes)
}

func (m *memoized) Next(ctx context.Context) (*vector.Batch, error) {
	if m.hit {
		return m.replay(), nil
	}
	b, err := m.input.Next(ctx)
	switch {
	case err != nil || !m.recording:
		m.recording = false
	case b == nil:
		m.results[string(m.key)] = m.rows
	default:
		m.record(b)
	}
	return b, err
}

func (m *memoized) record(b *vector.Batch) {
	m.recording = len(m.rows)+b.Length <= vector.Size
	for n := 0; n < b.Length && m.recording; n++ {
		row := make([]types.Datum, len(m.out.Columns))
		for c := range row {
			row[c] = b.Columns[c].Datum(b.Row(n))
		}
		m.rows = append(m.rows, row)
		m.recording = m.reserve(int64(ValueBytes(b.Columns, b.Row(n))) + 48*int64(len(row)+1))
	}
}

// replay returns the kept rows as one batch, and nil afterwards.
func (m *memoized) replay() *vector.Batch {
	if len(m.rows) == 0 {
		return nil
	}
	prepareVectors(m.out.Columns, len(m.rows))
	for i, row := range m.rows {
		for c, v := range m.out.Columns {
			v.Set(i, row[c])
		}
	}
	m.out.Length, m.rows = len(m.rows), nil
	return &m.out
}

func (m *memoized) Close() error {
	if m.hit {
		return nil
	}
	return m.input.Close()
}
