package access

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Terms collects the terms of one value without allocating for each.
type Terms struct {
	data  []byte
	ends  []int
	terms [][]byte
	// ctx pays for the list, which may grow to room bytes before it asks again. err is set if ctx has refused.
	ctx  *types.Context
	room int64
	held limit.Reservation
	err  error
}

// freeTermBytes is the size up to which a Terms is not charged.
const freeTermBytes = 1 << 20

// collect replaces the list with the terms of a value. They can take 35 times its memory, so they count against the
// session until release is called.
func (l *Terms) collect(ctx *types.Context, c Codec, v types.Datum) error {
	l.data, l.ends = l.data[:0], l.ends[:0]
	l.ctx, l.room, l.err = ctx, freeTermBytes, nil
	err := c.AddTerms(ctx, l, v)
	return cmp.Or(l.err, err)
}

// release frees the memory of a long list.
func (l *Terms) release() {
	if l.room > freeTermBytes {
		l.held.Release()
		*l = Terms{}
	}
}

func (l *Terms) size() int64 {
	const perTerm = 32 // an element of ends and one of terms
	return int64(len(l.data) + perTerm*len(l.ends))
}

// Add adds a copy of a term.
func (l *Terms) Add(term string) {
	if l.err != nil {
		return
	}
	l.data = append(l.data, cut(term)...)
	l.ends = append(l.ends, len(l.data))
	if l.size() > l.room {
		l.err = l.makeRoom()
	}
}

// makeRoom removes the duplicates, and reserves memory for as many terms again as remain.
func (l *Terms) makeRoom() error {
	distinct := l.sorted()
	l.data, l.ends = make([]byte, 0, len(l.data)), l.ends[:0]
	for _, term := range distinct {
		l.data = append(l.data, term...)
		l.ends = append(l.ends, len(l.data))
	}
	l.room = freeTermBytes + 2*l.size()
	if err := l.ctx.Interrupted(); err != nil || l.ctx == nil {
		return err
	}
	return l.held.Reserve(l.ctx.Budget, l.room)
}

// sorted returns the distinct terms in order. They are valid until the list changes.
func (l *Terms) sorted() [][]byte {
	l.terms = l.terms[:0]
	start := 0
	for _, end := range l.ends {
		l.terms, start = append(l.terms, l.data[start:end]), end
	}
	slices.SortFunc(l.terms, bytes.Compare)
	return slices.CompactFunc(l.terms, bytes.Equal)
}

// SpansOf returns a span for each distinct term of a value. It fails with 53200 if the terms do not fit in memory.
func SpansOf(ctx *types.Context, c Codec, v types.Datum) (spans []Span, _ error) {
	var terms Terms
	defer terms.release()
	if err := terms.collect(ctx, c, v); err != nil {
		return nil, err
	}
	for _, term := range terms.sorted() {
		spans = append(spans, TermSpan(string(term)))
	}
	return spans, nil
}
