package access

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
)

// QueryKind says how a Query selects rows.
type QueryKind uint8

// The kinds of queries. The zero Query selects no rows.
const (
	// Lists selects the rows that have entries in at least Least of Spans.
	Lists QueryKind = iota
	// Intersection selects the rows that all of Parts select.
	Intersection
	// Union selects the rows that any of Parts selects.
	Union
	// Everything selects all rows of the table, because the index cannot narrow them down.
	Everything
)

// Query selects rows by their entries in inverted indexes. It is immutable.
type Query struct {
	Kind  QueryKind
	Spans []Span
	// Least is above 1 only if each span is a single term. Zero means 1.
	Least int
	Parts []Query
}

// These queries select no rows and all rows.
var (
	NoRows  = Query{}
	AllRows = Query{Kind: Everything}
)

// IsEmpty reports whether the query selects no rows.
func (q Query) IsEmpty() bool { return q.Kind == Lists && len(q.Spans) == 0 }

// MaxTermBytes is the length at which terms are cut off, so that values of any size can be indexed.
const MaxTermBytes = 256

// endOfTerms sorts after every term.
var endOfTerms = strings.Repeat("\xff", MaxTermBytes+1)

// Span is a range of terms of one index column.
type Span struct {
	// start and end delimit the terms. end is exclusive, or empty if the span is the single term start.
	start, end string
	// keep, if set, rejects those terms of the range that cannot match. It is given the two numbers of a term that
	// levelTerm has made.
	keep func(low, high uint64) bool
	// seen, if set, gets a bit for the level of each term that Row meets. parts implements Parts. See BoxSearch.
	seen  *uint32
	parts func() []Span
	// onlyTerm says that a row has at most one term in the column, so that intersecting the rows of two spans is the
	// same as intersecting the spans.
	onlyTerm bool
	// list is the prefix of the column's keys, and segmented says that the index uses segments. Index.Query sets them.
	list      string
	segmented bool
}

func cut(term string) string { return term[:min(len(term), MaxTermBytes)] }

// TermSpan returns the span of one term.
func TermSpan(term string) Span { return Span{start: cut(term)} }

// rangeSpan returns the span of the terms from start up to but not including end.
func rangeSpan(start, end string) Span {
	if len(end) > MaxTermBytes && end != endOfTerms {
		end = successor(cut(end))
	}
	return Span{start: cut(start), end: end}
}

// PrefixSpan returns the span of the terms that begin with a prefix.
func PrefixSpan(prefix string) Span { return rangeSpan(prefix, prefixEnd(prefix)) }

// successor returns the smallest string that sorts after term.
func successor(term string) string { return term + "\x00" }

// prefixEnd returns the smallest string that sorts after all terms with a prefix.
func prefixEnd(prefix string) string {
	for n := min(len(prefix), MaxTermBytes); n > 0; n-- {
		if prefix[n-1] != 0xff {
			return prefix[:n-1] + string([]byte{prefix[n-1] + 1})
		}
	}
	return endOfTerms
}

// IsTerm reports whether the span is a single term. Its keys then consist of the start key and a primary key.
func (s *Span) IsTerm() bool { return s.end == "" }

// UsesSegments reports whether some of the span's entries may be segments.
func (s *Span) UsesSegments() bool { return s.segmented }

// Keys returns the span's keys as a half-open interval, in newly allocated memory.
func (s *Span) Keys() (start, end []byte) {
	start = keys.EncodeStringAscending([]byte(s.list), s.start)
	switch s.end {
	case "":
		return start, keys.PrefixEnd(start)
	case endOfTerms:
		return start, keys.PrefixEnd([]byte(s.list))
	}
	return start, keys.EncodeStringAscending([]byte(s.list), s.end)
}

// Row returns the primary key, without the primary index's prefix, in the key of one of the span's entries. It returns
// nil if the entry's term shows that the row cannot match. For a segment, the result is the argument of
// SegmentReader.Reset.
func (s *Span) Row(key []byte) ([]byte, error) {
	if s.keep == nil {
		return keys.SkipBytes(key[len(s.list):])
	}
	var buffer [levelTermBytes]byte
	row, term, err := keys.AppendDecodedBytes(buffer[:0], key[len(s.list):])
	if s.seen != nil && len(term) > 0 {
		*s.seen |= 1 << (term[0] - 1)
	}
	if len(term) != levelTermBytes || !s.keep(binary.BigEndian.Uint64(term[1:]), binary.BigEndian.Uint64(term[9:])) {
		return nil, err
	}
	return row, nil
}

// AnyOf returns the query for the rows that have a term in one of the spans.
func AnyOf(spans ...Span) Query {
	return Query{Spans: slices.DeleteFunc(spans, func(s Span) bool { return !s.IsTerm() && s.start >= s.end })}
}

// AllOf returns the query for the rows that have a term in each of the spans. It may consider only some of them.
func AllOf(spans ...Span) Query {
	spans = sample(spans)
	parts := make([]Query, len(spans))
	for i, s := range spans {
		parts[i] = AnyOf(s)
	}
	return Intersect(parts...)
}

// MaxIntersected limits the parts of an intersection. Each costs a request, and leaving some out is always correct.
const MaxIntersected = 8

// Intersect returns a query for the rows that all parts select.
func Intersect(parts ...Query) Query {
	var kept []Query
	for _, p := range parts {
		switch {
		case p.IsEmpty():
			return NoRows
		case p.Kind == Intersection:
			kept = append(kept, p.Parts...)
		case p.Kind != Everything:
			kept = append(kept, p)
		}
	}
	kept = narrowRanges(kept)
	switch {
	case len(kept) == 0:
		return AllRows
	case len(kept) == 1:
		return kept[0]
	case slices.ContainsFunc(kept, Query.IsEmpty):
		return NoRows
	}
	return Query{Kind: Intersection, Parts: kept}
}

// sample returns at most MaxIntersected of the spans, evenly spaced.
func sample(spans []Span) []Span {
	if len(spans) <= MaxIntersected {
		return spans
	}
	some := make([]Span, MaxIntersected)
	for i := range some {
		some[i] = spans[i*(len(spans)-1)/(MaxIntersected-1)]
	}
	return some
}

// narrowRanges combines the parts of an intersection that are ranges of the same column, as for a > 1 AND a < 5.
func narrowRanges(parts []Query) (narrowed []Query) {
	isRange := func(q Query) bool { return len(q.Spans) == 1 && q.Spans[0].onlyTerm && !q.Spans[0].IsTerm() }
	for _, p := range parts {
		i := -1
		if isRange(p) {
			list := p.Spans[0].list
			i = slices.IndexFunc(narrowed, func(q Query) bool { return isRange(q) && q.Spans[0].list == list })
		}
		if i < 0 {
			narrowed = append(narrowed, p)
			continue
		}
		s := narrowed[i].Spans[0]
		s.start, s.end = max(s.start, p.Spans[0].start), min(s.end, p.Spans[0].end)
		narrowed[i] = AnyOf(s)
	}
	return narrowed
}

// Unite returns a query for the rows that any of the parts selects.
func Unite(parts ...Query) Query {
	var kept []Query
	var spans []Span
	for _, p := range parts {
		switch {
		case p.Kind == Everything:
			return AllRows
		case p.Kind == Lists && p.Least <= 1:
			spans = append(spans, p.Spans...)
		default:
			kept = append(kept, p)
		}
	}
	if len(spans) > 0 || len(kept) == 0 {
		kept = append(kept, Query{Spans: spans})
	}
	if len(kept) == 1 {
		return kept[0]
	}
	return Query{Kind: Union, Parts: kept}
}

// From restricts a result of CompareTerms to the terms that do not sort before first.
func (q Query) From(first string) Query {
	spans := slices.Clone(q.Spans)
	for i := range spans {
		spans[i].start = max(spans[i].start, first)
	}
	return AnyOf(spans...)
}

// inList makes all spans of a query that a codec has just returned refer to the keys with a prefix.
func (q Query) inList(list string, segmented bool) Query {
	for i := range q.Spans {
		q.Spans[i].list, q.Spans[i].segmented = list, segmented
	}
	for _, p := range q.Parts {
		p.inList(list, segmented)
	}
	return q
}

// coveringSpans returns spans that together contain an entry of each row that the query selects. The query must not be
// Everything.
func (q Query) coveringSpans() []Span {
	switch q.Kind {
	case Intersection:
		return q.Parts[0].coveringSpans()
	case Union:
		var spans []Span
		for _, p := range q.Parts {
			spans = append(spans, p.coveringSpans()...)
		}
		return spans
	}
	return q.Spans
}
