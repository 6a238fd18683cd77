package archive

import (
	"bytes"
	"container/heap"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Layer is a data file and the position of its backup in a chain, counted from the full backup.
type Layer struct {
	File
	Position int `json:"position"`
}

// Merge calls visit, in key order, for each key of a span that has a value at the timestamp at. position is that of
// the layer with the value. The arguments are valid only during the call. A file is open, and charged to budget, only
// while the current key is within its bounds.
func (a Archive) Merge(
	ctx context.Context, layers []Layer, span kvpb.Span, at hlc.Timestamp, budget budget.Pool,
	visit func(key, value []byte, position int) error,
) error {
	waiting := slices.SortedFunc(slices.Values(layers), func(a, b Layer) int { return bytes.Compare(a.First, b.First) })
	var open readerHeap
	defer func() {
		for _, r := range open {
			budget.Shrink(r.memory)
		}
	}()
	var decided []byte // the last key whose visible version has been found
	for len(open)+len(waiting) > 0 {
		if len(waiting) > 0 && (len(open) == 0 || bytes.Compare(waiting[0].First, open[0].Version.Key) <= 0) {
			if err := open.add(ctx, a, waiting[0], span.Key, budget); err != nil {
				return err
			}
			waiting = waiting[1:]
			continue
		}
		r := open[0]
		v := &r.Version
		if bytes.Compare(v.Key, span.EndKey) >= 0 {
			break
		}
		if v.Timestamp.LessEq(at) && !bytes.Equal(v.Key, decided) {
			decided = append(decided[:0], v.Key...)
			if v.Value != nil {
				if err := visit(v.Key, v.Value, r.position); err != nil {
					return err
				}
			}
		}
		if err := r.Next(ctx); err != nil {
			return err
		}
		if v.Key != nil {
			heap.Fix(&open, 0)
		} else {
			budget.Shrink(heap.Pop(&open).(*layerReader).memory)
		}
	}
	return nil
}

type layerReader struct {
	*Reader
	position int
	memory   int64
}

// readerHeap orders readers by their current key, and then from the newest version to the oldest.
type readerHeap []*layerReader

func (h *readerHeap) add(ctx context.Context, a Archive, l Layer, from []byte, budget budget.Pool) error {
	r, err := a.NewReader(ctx, l.File, from)
	if err != nil || r.Version.Key == nil {
		return err
	}
	memory := int64(cap(r.block))
	if err := budget.Grow(memory); err != nil {
		return err
	}
	heap.Push(h, &layerReader{r, l.Position, memory})
	return nil
}

func (h readerHeap) Len() int      { return len(h) }
func (h readerHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *readerHeap) Push(r any)   { *h = append(*h, r.(*layerReader)) }

func (h *readerHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

func (h readerHeap) Less(i, j int) bool {
	a, b := h[i], h[j]
	if order := bytes.Compare(a.Version.Key, b.Version.Key); order != 0 {
		return order < 0
	}
	if a.position != b.position { // A snapshot has no timestamps, but replaces the earlier backups.
		return a.position > b.position
	}
	return b.Version.Timestamp.Less(a.Version.Timestamp)
}
