package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/vector"
)

// fragmentOperator is the wire form of a plan node between a fragment's scan and its aggregate. It is a hash join if
// Join is set, otherwise a Filter if it has Conditions, and otherwise a Project.
type fragmentOperator struct {
	Keep       []plan.ColumnID  `json:"keep,omitempty"`
	Computed   []computedColumn `json:"computed,omitempty"`
	Conditions []*expression    `json:"conditions,omitempty"`
	Join       *broadcastJoin   `json:"join,omitempty"`
}

// computedColumn is the wire form of a plan.Item.
type computedColumn struct {
	ID    plan.ColumnID `json:"id"`
	Value *expression   `json:"value"`
}

// broadcastJoin is a hash join whose right side is sent to every node that has rows of the left side. As a plan.Node it
// produces that right side.
type broadcastJoin struct {
	Kind       plan.JoinKind        `json:"kind"`
	EqualLeft  []plan.ColumnID      `json:"equalLeft"`
	EqualRight []plan.ColumnID      `json:"equalRight"`
	Columns    []plan.ColumnID      `json:"columns"`
	Types      []catalog.StoredType `json:"types"`
	Chunks     []byte               `json:"chunks"`
}

// Output implements plan.Node.
func (n *broadcastJoin) Output() []plan.ColumnID { return n.Columns }

// Inputs implements plan.Node.
func (*broadcastJoin) Inputs() []plan.Node { return nil }

// Estimated implements plan.Node.
func (*broadcastJoin) Estimated() *plan.Estimate { return &plan.Estimate{} }

// A fragment is sent with the request for every page, so its size is bounded. maxBroadcastBytes limits its Bloom
// filters and broadcast rows together, and maxBroadcastRows limits the rows of one join.
const (
	maxBroadcastBytes = pageBytes / 64
	maxBroadcastRows  = 16 * vector.Size
)

// canPushDown reports whether a plan node can run on the leaseholders. That requires that it gives the same rows when
// it is applied separately to each range's part of its first input. A right or full join does not, because it must see
// all left rows to know which right rows are unmatched.
func canPushDown(n plan.Node) bool {
	switch n := n.(type) {
	case *plan.Project, *plan.Filter:
		return true
	case *plan.Join:
		return n.Method == plan.Hash && !n.Lateral && !n.NullAware && !n.NullEqual && n.Kind != plan.Right &&
			n.Kind != plan.Full
	}
	return false
}

// operator serializes a plan node. For a join, it takes the right side's rows from op.
func (p *fragmentBuilder) operator(n plan.Node, op Operator) (s fragmentOperator) {
	switch n := n.(type) {
	case *plan.Filter:
		s.Keep, s.Conditions = n.Output(), p.expressions(n.Conditions)
	case *plan.Project:
		s.Keep = n.Keep
		for _, item := range n.Items {
			s.Computed = append(s.Computed, computedColumn{item.ID, p.expression(item.Value)})
		}
		for _, item := range n.Items {
			p.columns = append(p.columns, column{item.ID, item.Value.Type()})
		}
	case *plan.Join:
		j := op.(*hashJoin)
		s.Join = &broadcastJoin{Kind: n.Kind, EqualLeft: n.EqualLeft, EqualRight: n.EqualRight}
		for _, c := range j.rightSchema {
			s.Join.Columns, s.Join.Types = append(s.Join.Columns, c.id), append(s.Join.Types, p.storedType(c.t))
		}
		p.columns = append(p.columns, j.rightSchema...)
		s.Conditions = p.expressions(n.On)
		if p.unsupported = p.unsupported || j.store.length > maxBroadcastRows ||
			j.store.account.used > pageBytes; !p.unsupported {
			s.Join.Chunks = appendChunks(nil, j.store)
			p.unsupported = !p.reserve(len(s.Join.Chunks))
		}
	}
	return s
}

// reserve adds bytes to the fragment's payload if they fit within maxBroadcastBytes, and reports whether they did.
func (p *fragmentBuilder) reserve(bytes int) bool {
	if p.payloadBytes+bytes > maxBroadcastBytes {
		return false
	}
	p.payloadBytes += bytes
	return true
}

// appendChunks encodes a store's rows in the format that resultReader reads.
func appendChunks(b []byte, s *rowStore) []byte {
	order := make([]int32, s.length)
	for i := range order {
		order[i] = int32(i)
	}
	file := &tempFile{}
	for rows := range slices.Chunk(order, vector.Size) {
		b = file.appendChunk(b, s, rows)
	}
	return b
}

// node is the inverse of fragmentBuilder.operator.
func (s *fragmentOperator) node(input plan.Node) (plan.Node, error) {
	conditions, err := scalarsOf(s.Conditions)
	switch j := s.Join; {
	case err != nil:
		return nil, err
	case j != nil && (len(j.Columns) != len(j.Types) || len(j.EqualLeft) != len(j.EqualRight)):
		return nil, errMalformedFragment
	case j != nil:
		return &plan.Join{
			Kind: j.Kind, Method: plan.Hash, Left: input, Right: j, EqualLeft: j.EqualLeft, EqualRight: j.EqualRight,
			On: conditions,
		}, nil
	case len(conditions) > 0:
		return &plan.Filter{Input: input, Conditions: conditions}, nil
	}
	project := &plan.Project{Input: input, Keep: s.Keep}
	for _, c := range s.Computed {
		value, err := c.Value.scalar()
		if err != nil {
			return nil, err
		}
		project.Items = append(project.Items, plan.Item{ID: c.ID, Value: value})
	}
	return project, nil
}

// broadcastRows yields the right side of a broadcastJoin.
type broadcastRows struct {
	chunks []byte
	reader resultReader
	out    vector.Batch
}

func (b *builder) broadcastJoin(n *broadcastJoin) (Operator, schema, error) {
	var s schema
	for i, id := range n.Columns {
		t, err := typeOfStored(&n.Types[i])
		if err != nil {
			return nil, nil, err
		}
		s = append(s, column{id, t})
	}
	return &broadcastRows{
		chunks: n.Chunks, reader: resultReader{page: newRowStore(b.rt, s.types())},
		out: vector.Batch{Columns: newVectors(s.types())},
	}, s, nil
}

func (r *broadcastRows) Open(context.Context) error {
	r.reader.chunks = r.chunks
	return nil
}

func (r *broadcastRows) Next(context.Context) (*vector.Batch, error) {
	if len(r.reader.chunks) == 0 {
		return nil, nil
	}
	return &r.out, r.reader.next(&r.out)
}

func (r *broadcastRows) Close() error {
	r.reader.page.reset()
	return nil
}
