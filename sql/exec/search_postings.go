package exec

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// This file evaluates an access.Query. A row is identified by its primary key, without the primary index's prefix. The
// evaluation proceeds in the order of those keys and a batch at a time, so a LIMIT ends it early.

// endOfRows sorts after every row.
const endOfRows = "\xff"

const (
	// firstPostings is the number of entries in the first batch of a search.
	firstPostings = 128
	// probePostings is the number of entries that an intersection reads to learn how dense a posting list is.
	probePostings = 32
	// postingsPerRow is about how many entries can be read in the time that it takes to fetch and check one row.
	postingsPerRow = 16
	// maxStreamedTerms is the largest union of terms that is merged while it is read. Larger ones are read at once.
	maxStreamedTerms = 4
	// postingOverhead is the memory for a buffered row, beyond its key.
	postingOverhead = 24
	// entryBytes is about how many bytes of a segment can be read in the time of one single entry.
	entryBytes = 48
	// segmentExpansion is about how many times more memory the rows of a segment take once they are decoded.
	segmentExpansion = 8
)

// postings is the stream of the rows that a query selects.
type postings interface {
	// advance reads about n more entries. That may move the horizon of the buffer. Rows below from are not wanted.
	advance(ctx context.Context, from string, n int) error
	buffer() *postingBuffer
}

// postingBuffer holds the rows of a stream that have been read but not taken.
type postingBuffer struct {
	// rows is sorted, and has all wanted rows below horizon.
	rows    []string
	horizon string
	// abandoned is set if the stream did not fit in memory. Any row at or above horizon may then be selected.
	abandoned bool
}

func (b *postingBuffer) buffer() *postingBuffer { return b }

// take removes the rows below end, and returns those that are not below from.
func (b *postingBuffer) take(from, end string) []string {
	last, _ := slices.BinarySearch(b.rows, end)
	first, _ := slices.BinarySearch(b.rows[:last], from)
	taken := b.rows[first:last:last]
	b.rows = b.rows[last:]
	return taken
}

// postingReader reads the entries of inverted indexes for one execution of a scan.
type postingReader struct {
	fetcher *fetcher // of the scan, for its statistics
	account account
	batch   txn.Batch
	buffer  kvpb.Buffer
	strings vector.StringArena
	// key is that of the entry that read is visiting.
	key []byte
}

func newPostingReader(f *fetcher) *postingReader {
	return &postingReader{fetcher: f, account: account{rt: f.rt}}
}

// postingSpan is the part of a span that has not been read.
type postingSpan struct {
	*access.Span
	keySpan
}

func postingSpanOf(s *access.Span) postingSpan {
	start, end := s.Keys()
	return postingSpan{s, keySpan{start, end}}
}

// read reads up to n entries of the spans. For each that can match, it calls visit with the span's position, the row
// and the entry's value, which are valid only during the call. It returns what remains of the spans, in their memory.
func (r *postingReader) read(
	ctx context.Context, spans []postingSpan, n int, visit func(span int, row, value []byte) error,
) ([]postingSpan, error) {
	f := r.fetcher
	sent := spans[:min(len(spans), maxScans)]
	r.batch = txn.Batch{
		Requests: r.batch.Requests[:0], MaxKeys: int64(n), LockTimeout: f.rt.env.LockTimeout,
		TargetBytes: max(f.rt.env.Memory.Available(4*pageBytes)/4, minPageBytes),
	}
	for _, s := range sent {
		r.batch.Requests = append(r.batch.Requests, kvpb.Request{Kind: kvpb.Scan, Key: s.start, EndKey: s.end})
		if s.UsesSegments() {
			r.batch.TargetBytes = min(r.batch.TargetBytes, int64(n)*entryBytes)
		}
	}
	if len(sent) == 1 {
		r.batch.Requests[0].Buffer = &r.buffer
	}
	responses, err := f.send(f.measured(ctx), &r.batch)
	if err != nil {
		return nil, lockError(err, f.table)
	}
	f.count(responses)
	f.publishCount(sent[0].start)
	for i := range responses {
		for _, entry := range responses[i].Rows {
			row, err := sent[i].Row(entry.Key)
			if row != nil {
				r.key = entry.Key
				err = visit(i, row, entry.Value)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	unread := unreadSpans(spans, responses)
	if len(unread) > 0 { // The limit may have been reached within the first of them.
		parts := unread[0].Parts()
		if parts != nil {
			unread = append(postingSpansOf(parts), unread[1:]...)
		}
	}
	return unread, nil
}

func postingSpansOf(spans []access.Span) []postingSpan {
	all := make([]postingSpan, len(spans))
	for i := range spans {
		all[i] = postingSpanOf(&spans[i])
	}
	return all
}

// unreadSpans returns what remains of spans after the responses to scans of the first ones. It reuses the slice.
func unreadSpans(spans []postingSpan, responses []kvpb.Response) []postingSpan {
	first := len(responses)
	for i := range slices.Backward(responses) {
		if resume := responses[i].Resume; resume != nil {
			first--
			spans[first] = postingSpan{spans[i].Span, keySpan{slices.Clone(resume.Key), spans[i].end}}
		}
	}
	return spans[first:]
}

// postingsOf returns the stream for a query that is not access.Everything.
func (r *postingReader) postingsOf(q access.Query) postings {
	var parts []postings
	for _, part := range q.Parts {
		parts = append(parts, r.postingsOf(part))
	}
	if q.Kind == access.Intersection {
		return &intersection{parts: parts}
	}
	isRange := func(s access.Span) bool { return !s.IsTerm() }
	if len(q.Spans) > maxStreamedTerms || q.Least > 1 || slices.ContainsFunc(q.Spans, isRange) {
		return &postingSet{reader: r, least: max(q.Least, 1), spans: postingSpansOf(q.Spans)}
	}
	for i := range q.Spans {
		if span := postingSpanOf(&q.Spans[i]); span.UsesSegments() {
			parts = append(parts, &segmentedList{reader: r, unread: []postingSpan{span}})
		} else {
			parts = append(parts, &postingList{reader: r, whole: span})
		}
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return &union{parts: parts}
}

// postingList is the stream of one term, whose entries are stored in the order of their rows.
type postingList struct {
	postingBuffer
	reader *postingReader
	whole  postingSpan
}

func (l *postingList) advance(ctx context.Context, from string, n int) error {
	if l.horizon == endOfRows {
		return nil
	}
	rest := l.whole
	rest.start = append(slices.Clip(rest.start), max(from, l.horizon)...)
	left, err := l.reader.read(ctx, []postingSpan{rest}, n, func(_ int, row, _ []byte) error {
		l.rows = append(l.rows, l.reader.strings.Make(row))
		return nil
	})
	l.horizon = endOfRows
	if len(left) > 0 {
		l.horizon = string(left[0].start[len(l.whole.start):])
	}
	return err
}

// segmentedList is the stream of one term of an index that uses segments. The entries are stored in the order of their
// first rows, and can overlap. Unlike a postingList it cannot skip entries, because any of them may reach far ahead.
type segmentedList struct {
	postingBuffer
	reader *postingReader
	unread []postingSpan
	// open has the segments that have been read and have rows at or above the horizon.
	open []openSegment
}

type openSegment struct {
	access.SegmentReader
	charged int64 // bytes
}

func (l *segmentedList) advance(ctx context.Context, from string, n int) error {
	return l.advanceAmong(ctx, from, nil, n)
}

// advanceAmong is like advance, but up to the last of some sorted candidates it wants only those. Most rows then need
// not be copied.
func (l *segmentedList) advanceAmong(ctx context.Context, from string, candidates []string, n int) (err error) {
	if l.horizon == endOfRows || l.abandoned {
		return nil
	}
	from = max(from, l.horizon)
	first := len(l.rows)
	var last []byte // the first row of the last entry
	var charge int64
	l.unread, err = l.reader.read(ctx, l.unread, n, func(_ int, row, value []byte) error {
		if access.IsSegment(value) {
			s := openSegment{charged: int64(len(row)+len(value)) * segmentExpansion}
			if err := s.Reset(row, slices.Clone(value)); err != nil {
				return err
			}
			l.open, row, charge = append(l.open, s), s.Row(), charge+s.charged
		} else if string(row) >= from {
			l.rows = append(l.rows, l.reader.strings.Make(row))
		}
		last = append(last[:0], row...)
		return nil
	})
	if err != nil {
		return err
	}
	if !l.reader.account.tryGrow(charge) {
		l.abandoned, l.open, l.rows = true, nil, l.rows[:first]
		return nil
	}
	if len(l.unread) == 0 {
		l.horizon = endOfRows
	} else if last != nil {
		l.horizon = string(last) + "\x00"
	}
	return l.decodeToHorizon(from, candidates, first)
}

// decodeToHorizon adds the wanted rows of the open segments to l.rows, and closes the segments that have no more. The
// rows from the position first on come from the same entries, and are merged with them.
func (l *segmentedList) decodeToHorizon(from string, candidates []string, first int) error {
	open, overlaps := l.open[:0], false
	for i := range l.open {
		s, before := &l.open[i], len(l.rows)
		if err := l.decode(&s.SegmentReader, from, candidates); err != nil {
			return err
		}
		overlaps = overlaps || (first < before && before < len(l.rows) && l.rows[before] <= l.rows[before-1])
		if s.Valid() {
			open = append(open, *s)
		} else {
			l.reader.account.used -= s.charged
		}
	}
	clear(l.open[len(open):])
	l.open = open
	if overlaps {
		slices.Sort(l.rows[first:])
		l.rows = l.rows[:first+len(slices.Compact(l.rows[first:]))]
	}
	return nil
}

// decode appends the wanted rows of a segment that are below the horizon to l.rows.
func (l *segmentedList) decode(s *access.SegmentReader, from string, candidates []string) (err error) {
	inReach := func() bool {
		return err == nil && s.Valid() && (l.horizon == endOfRows || string(s.Row()) < l.horizon)
	}
	for inReach() && string(s.Row()) < from {
		err = s.Next()
	}
	skipped, _ := slices.BinarySearch(candidates, string(s.Row()))
	for candidates = candidates[skipped:]; len(candidates) > 0 && inReach(); {
		if string(s.Row()) < candidates[0] {
			err = s.Next()
			continue
		}
		if string(s.Row()) == candidates[0] {
			l.rows, err = append(l.rows, candidates[0]), s.Next()
		}
		candidates = candidates[1:]
	}
	if inReach() {
		l.rows = slices.Grow(l.rows, s.MaxRows())
	}
	for ; inReach(); err = s.Next() {
		l.rows = append(l.rows, l.reader.strings.Make(s.Row()))
	}
	return err
}

// postingSet is the stream of the rows that occur at least least times in some spans. The entries are not in the order
// of their rows, so it must read them all before it can return any.
type postingSet struct {
	postingBuffer
	reader   *postingReader
	spans    []postingSpan
	least    int
	unsorted []string
}

func (s *postingSet) advance(ctx context.Context, from string, n int) (err error) {
	if len(s.spans) == 0 {
		return nil
	}
	bytes := 0
	add := func(row []byte) {
		if string(row) >= from {
			s.unsorted, bytes = append(s.unsorted, s.reader.strings.Make(row)), bytes+len(row)+postingOverhead
		}
	}
	var segment access.SegmentReader
	s.spans, err = s.reader.read(ctx, s.spans, n, func(span int, row, value []byte) (err error) {
		if !s.spans[span].UsesSegments() || !access.IsSegment(value) {
			add(row)
			return nil
		}
		for err = segment.Reset(row, value); err == nil && segment.Valid(); err = segment.Next() {
			add(segment.Row())
		}
		return err
	})
	switch {
	case err != nil:
	case !s.reader.account.tryGrow(int64(bytes)):
		s.abandoned, s.spans, s.unsorted = true, nil, nil
	case len(s.spans) == 0:
		slices.Sort(s.unsorted)
		s.rows, s.horizon = s.unsorted[:0], endOfRows
		for rest := s.unsorted; len(rest) > 0; {
			row, count := rest[0], 0
			for ; len(rest) > 0 && rest[0] == row; rest = rest[1:] {
				count++
			}
			if count >= s.least {
				s.rows = append(s.rows, row)
			}
		}
	}
	return err
}

// union is the stream of the rows that are in any of its parts.
type union struct {
	postingBuffer
	parts []postings
}

func (u *union) advance(ctx context.Context, from string, n int) error {
	from, end := max(from, u.horizon), endOfRows
	for _, p := range u.parts {
		if p.buffer().horizon <= from {
			if err := p.advance(ctx, from, n); err != nil {
				return err
			}
		}
		if p.buffer().abandoned {
			u.abandoned = true
			return nil
		}
		end = min(end, p.buffer().horizon)
	}
	if end <= from {
		return nil
	}
	var rows []string
	for _, p := range u.parts {
		rows = append(rows, p.buffer().take(from, end)...)
	}
	slices.Sort(rows)
	u.rows, u.horizon = append(u.rows, slices.Compact(rows)...), end
	return nil
}

// intersection is the stream of the rows that are in all of its parts, and of some others.
//
// In each round, the part that is sparsest at the current position supplies the candidates. Each other part then
// removes candidates, but only if reading its entries costs less than fetching the candidates would. A term that most
// rows have thus costs almost nothing. The scan's filter rejects the rows that remain wrongly.
type intersection struct {
	postingBuffer
	parts []postings
}

func (x *intersection) advance(ctx context.Context, from string, n int) error {
	from = max(from, x.horizon)
	if from == endOfRows {
		return nil
	}
	if err := x.probe(ctx, from, probePostings); err != nil {
		return err
	}
	if len(x.parts) > 0 && x.parts[0].buffer().horizon <= from {
		// No part has produced rows yet, which happens if all must be read completely.
		if err := x.probe(ctx, from, n); err != nil {
			return err
		}
	} else if len(x.parts) > 0 && len(x.parts[0].buffer().rows) < n {
		if err := x.parts[0].advance(ctx, from, n); err != nil {
			return err
		}
	}
	x.abandoned = len(x.parts) == 0
	if x.abandoned || x.parts[0].buffer().horizon <= from {
		return nil
	}
	end := x.parts[0].buffer().horizon
	candidates, err := x.narrow(ctx, x.parts[0].buffer().take(from, end))
	x.rows, x.horizon = append(x.rows, candidates...), end
	return err
}

// probe reads n entries of each part that has none at or above from. It then removes the parts that were abandoned, and
// sorts the others by how far their entries reach.
func (x *intersection) probe(ctx context.Context, from string, n int) error {
	for _, p := range x.parts {
		if p.buffer().take("", from); p.buffer().horizon > from {
			continue
		}
		if err := p.advance(ctx, from, n); err != nil {
			return err
		}
		if b := p.buffer(); b.horizon == endOfRows && len(b.rows) <= 1 {
			break // No other part can save much.
		}
	}
	x.parts = slices.DeleteFunc(x.parts, func(p postings) bool { return p.buffer().abandoned })
	slices.SortStableFunc(x.parts, func(a, b postings) int {
		return strings.Compare(b.buffer().reach(), a.buffer().reach())
	})
	return nil
}

// reach returns a key that sorts later the sparser the stream is.
func (b *postingBuffer) reach() string {
	if len(b.rows) > probePostings {
		return b.rows[probePostings]
	}
	if b.horizon == endOfRows {
		return endOfRows + string([]byte{byte(probePostings - len(b.rows))})
	}
	return b.horizon
}

// narrow removes the candidates that one of the other parts is found to lack.
func (x *intersection) narrow(ctx context.Context, candidates []string) ([]string, error) {
	dense := false // One posting list was too dense to be read, and so are those that follow it.
	for _, p := range x.parts[1:] {
		if len(candidates) == 0 {
			break
		}
		b, first, last := p.buffer(), candidates[0], candidates[len(candidates)-1]
		budget := postingsPerRow * len(candidates)
		if started := b.horizon != ""; b.horizon <= last && budget > probePostings && !(dense && started) {
			var err error
			if l, ok := p.(*segmentedList); ok {
				err = l.advanceAmong(ctx, first, candidates, min(budget, 4*lastPageRows))
			} else {
				err = p.advance(ctx, first, min(budget, 4*lastPageRows))
			}
			if err != nil {
				return nil, err
			}
			dense = dense || (started && b.horizon <= last)
		}
		known := b.take(first, min(b.horizon, last+"\x00"))
		candidates = slices.DeleteFunc(candidates, func(row string) bool {
			for len(known) > 0 && known[0] < row {
				known = known[1:]
			}
			return row < b.horizon && (len(known) == 0 || known[0] != row)
		})
	}
	return candidates, nil
}
