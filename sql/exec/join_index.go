package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// indexJoin fetches table rows by the primary keys in its input. Each fetched row has the same position in the output
// batch as its input row.
type indexJoin struct {
	*lookupReader
	node      *plan.IndexJoin
	decoder   *rowDecoder
	keep      []int
	filter    []scalar
	columns   []*vector.Vector
	batch     *vector.Batch // current input batch, while some of its rows remain to be fetched
	found     int           // number of rows of batch that were fetched
	selection []int32
	passed    []int32
	out       vector.Batch
}

func (b *builder) indexJoin(n *plan.IndexJoin) (Operator, schema, error) {
	key := make([]plan.Scalar, len(n.PrimaryKey))
	for i, id := range n.PrimaryKey {
		key[i] = &plan.Variable{ID: id, T: n.Table.Column(n.Table.Primary.Columns[i].Column).Type}
	}
	l, s, err := b.lookupReader(n.Input, key, n.Table, &n.Table.Primary, n.Lock)
	if err != nil {
		return nil, nil, err
	}
	l.fetcher.statementRows, l.fetcher.filtered = true, len(n.Filter) > 0
	l.nullKeys = n.Table.StoresAggregateStates()
	out, wanted := tableSchema(n.Table, n.Columns)
	j := &indexJoin{lookupReader: l, node: n, columns: newVectors(out.types())}
	if j.decoder, err = b.rt.newDecoder(j.layout, wanted); err != nil {
		return nil, nil, err
	}
	if j.keep, err = s.positions(n.Keep); err != nil {
		return nil, nil, err
	}
	for _, p := range j.keep {
		out = append(out, s[p])
	}
	if j.filter, err = b.conditions(n.Filter, out); err != nil {
		return nil, nil, err
	}
	return j, out, nil
}

func (j *indexJoin) Open(ctx context.Context) error {
	j.batch = nil
	return j.lookupReader.Open(ctx)
}

func (j *indexJoin) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if j.batch == nil {
			b, err := j.nextBatch(ctx)
			if err != nil || b == nil {
				return nil, err
			}
			j.batch, j.found = b, 0
		}
		j.out.Columns = append(j.out.Columns[:0], j.columns...)
		for _, p := range j.keep {
			j.out.Columns = append(j.out.Columns, j.batch.Columns[p])
		}
		if err := j.read(ctx); err != nil {
			return nil, err
		}
		r, passed, err := selectUntilError(j.filter, &j.out, rows{j.selection, len(j.selection)}, j.passed)
		j.passed, j.out.Selection, j.out.Length = passed, r.selection, r.n
		if r.n > 0 || err != nil {
			return rowsThenError(&j.out, err)
		}
	}
}

// read fetches the next rows for the batch, up to vector.MaxBytes, and decodes them at the positions of their input
// rows.
func (j *indexJoin) read(ctx context.Context) error {
	b := j.batch
	j.selection = j.selection[:0]
	if j.found > 0 { // Release the values of earlier parts of the batch.
		for _, v := range j.columns {
			*v = vector.Vector{Type: v.Type}
		}
	}
	prepareVectors(j.columns, b.End())
	for bytes := 0; bytes < vector.MaxBytes; j.advance() {
		entry, n, err := j.peek(ctx)
		if err != nil {
			return err
		}
		if entry == nil {
			j.batch = nil
			break
		}
		if err := j.decoder.Prefetch(j.page[j.at:]); err != nil {
			return err
		}
		if err := j.decoder.DecodeTo(entry.Key, entry.Value, j.columns, b.Row(n)); err != nil {
			return err
		}
		j.selection = append(j.selection, int32(b.Row(n)))
		j.found, bytes = j.found+1, bytes+j.decoder.Bytes(entry.Value)
	}
	if j.batch == nil && j.found < b.Length && j.node.Lock == (plan.Locking{}) {
		return pgerror.Newf(pgerror.DataCorrupted, "index entries of table %q point to rows that do not exist",
			j.node.Table.Name)
	}
	return nil
}
