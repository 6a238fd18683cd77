package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/vector"
)

// stage is a node of a plan between a program's scan and its aggregate: a hash join with Join, a
// Filter with only Conditions, otherwise a Project.
type stage struct {
	Keep       []plan.ColumnID  `json:"keep,omitempty"`
	Computed   []computedColumn `json:"computed,omitempty"`
	Conditions []*expression    `json:"conditions,omitempty"`
	Join       *broadcastJoin   `json:"join,omitempty"`
}

// computedColumn is a plan.Item.
type computedColumn struct {
	ID    plan.ColumnID `json:"id"`
	Value *expression   `json:"value"`
}

// broadcastJoin is a hash join whose right side goes along to all who have rows of the left one. As a
// node of a plan it is that side.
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

// A program goes with the request for each page. It takes along at most so many bytes of sieves and
// rows, and so many rows for one join.
const (
	maxBroadcastBytes = pageBytes / 64
	maxBroadcastRows  = 16 * vector.Size
)

// isStage reports whether a node can work on each part of its first input by itself.
func isStage(n plan.Node) bool {
	switch n := n.(type) {
	case *plan.Project, *plan.Filter:
		return true
	case *plan.Join:
		return n.Method == plan.Hash && !n.Lateral && !n.NullAware && !n.NullEqual && n.Kind != plan.Right &&
			n.Kind != plan.Full
	}
	return false
}

// stage makes the next stage of a program of a node and its operator.
func (p *programmer) stage(n plan.Node, op Operator) (s stage) {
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
		if p.stays = p.stays || j.store.length > maxBroadcastRows || j.store.account.used > pageBytes; !p.stays {
			s.Join.Chunks = appendChunks(nil, j.store)
			p.stays = !p.takesAlong(len(s.Join.Chunks))
		}
	}
	return s
}

// takesAlong reports whether the program has room for so many more bytes, and counts them.
func (p *programmer) takesAlong(bytes int) bool {
	if p.carried+bytes > maxBroadcastBytes {
		return false
	}
	p.carried += bytes
	return true
}

// appendChunks appends a store's rows as block reads them.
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

// node is the reverse of programmer.stage.
func (s *stage) node(input plan.Node) (plan.Node, error) {
	conditions, err := scalarsOf(s.Conditions)
	switch j := s.Join; {
	case err != nil:
		return nil, err
	case j != nil && (len(j.Columns) != len(j.Types) || len(j.EqualLeft) != len(j.EqualRight)):
		return nil, errMissingPart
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
	block  block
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
		chunks: n.Chunks, block: block{page: newRowStore(b.rt, s.types())},
		out: vector.Batch{Columns: newVectors(s.types())},
	}, s, nil
}

func (r *broadcastRows) Open(context.Context) error {
	r.block.chunks = r.chunks
	return nil
}

func (r *broadcastRows) Next(context.Context) (*vector.Batch, error) {
	if len(r.block.chunks) == 0 {
		return nil, nil
	}
	return &r.out, r.block.next(&r.out)
}

func (r *broadcastRows) Close() error {
	r.block.page.reset()
	return nil
}
