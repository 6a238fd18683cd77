package exec

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// bidirectionalSearch executes plan.BidirectionalSearch as a symmetric hash join that ends early. It always reads from
// the side that has found fewer vertices. Once the sides have found all vertices within f and b edges of their starts,
// every path of up to f+b edges has a vertex on both sides. A path of f+b+1 edges is then known to be a shortest one.
//
// The vertices are kept in memory, so the search fails with 53200 if they exceed the budget.
type bidirectionalSearch struct {
	sides     [2]searchSide
	keys      int
	maxLength int64
	// best is the length of the shortest path so far, or maxLength+1.
	best int64
	done bool
	out  vector.Batch
}

// searchSide is one of the two searches.
type searchSide struct {
	input     Operator
	positions []int
	columns   []*vector.Vector
	store     *rowStore
	table     *hashTable
	// distance is that of the last vertex. complete is the distance up to which all vertices have been read, or -1
	// while the first distance is being read.
	distance, complete int64
	exhausted          bool
	// meeting is the row of store that lies on the shortest path so far.
	meeting int32
	out     vector.Batch
}

func (b *builder) bidirectionalSearch(n *plan.BidirectionalSearch) (Operator, schema, error) {
	s := &bidirectionalSearch{keys: n.Keys, maxLength: n.MaxLength}
	for i, columns := range [][]plan.ColumnID{n.ForwardColumns, n.BackwardColumns} {
		input, inputSchema, err := b.build(n.Inputs()[i])
		if err != nil {
			return nil, nil, err
		}
		side, ts := &s.sides[i], b.schemaOf(columns).types()
		if side.positions, err = inputSchema.positions(columns); err != nil {
			return nil, nil, err
		}
		side.input, side.store, side.out.Columns = input, newRowStore(b.rt, ts), newVectors(ts)
		side.table = newHashTable(side.store, firstNumbers(n.Keys))
		s.out.Columns = append(s.out.Columns, side.out.Columns...)
	}
	return s, b.schemaOf(n.Output()), nil
}

func (s *bidirectionalSearch) Open(ctx context.Context) error {
	s.best, s.done = s.maxLength+1, false
	for i := range s.sides {
		side := &s.sides[i]
		side.reset()
		if err := side.input.Open(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *searchSide) reset() {
	s.store.reset()
	s.table.reset()
	s.complete, s.exhausted = -1, false
}

func (s *bidirectionalSearch) Next(ctx context.Context) (*vector.Batch, error) {
	if s.done {
		return nil, nil
	}
	s.done = true
	for side, other := s.nextSide(); side != nil; side, other = s.nextSide() {
		if err := s.advance(ctx, side, other); err != nil {
			return nil, err
		}
	}
	if s.best > s.maxLength {
		return nil, nil
	}
	for i := range s.sides {
		side := &s.sides[i]
		side.store.emitOrdered(&side.out, []int32{side.meeting}, 0)
	}
	s.out.Length, s.out.Selection = 1, nil
	return &s.out, nil
}

// nextSide returns the side to read from and the other one, or nil if the result is known.
func (s *bidirectionalSearch) nextSide() (side, other *searchSide) {
	side, other = &s.sides[0], &s.sides[1]
	switch {
	case side.complete < 0 && !side.exhausted:
		return side, other
	case other.complete < 0 && !other.exhausted:
		return other, side
	case side.exhausted || other.exhausted || s.best <= side.complete+other.complete+1:
		return nil, nil
	case other.store.length < side.store.length:
		return other, side
	}
	return side, other
}

// advance reads a batch of vertices from one side, and looks them up on the other.
func (s *bidirectionalSearch) advance(ctx context.Context, side, other *searchSide) error {
	b, err := side.input.Next(ctx)
	side.exhausted = b == nil
	if err != nil || b == nil {
		return err
	}
	side.columns = pick(side.columns, b, side.positions)
	keys := side.columns[:s.keys]
	for n, hash := range side.table.hash(keys, rowsOf(b))[:b.Length] {
		i := b.Row(n)
		distance := side.columns[s.keys].Ints[i]
		if side.store.length > 0 && distance > side.distance {
			side.complete = distance - 1
		}
		side.distance = distance
		row, _ := side.table.findOrAdd(keys, side.columns, i, hash)
		if match := other.table.first(keys, i, hash); match >= 0 {
			if length := distance + other.store.columns[s.keys].ints[match]; length < s.best {
				s.best, side.meeting, other.meeting = length, int32(row), match
			}
		}
	}
	return side.store.charge()
}

func (s *bidirectionalSearch) Close() error {
	s.sides[0].reset()
	s.sides[1].reset()
	return cmp.Or(s.sides[0].input.Close(), s.sides[1].input.Close())
}
