package txn

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// spanSet is a list of keys and spans with a size limit. Above the limit it is condensed by joining neighbors into
// wider spans, which is safe for both refreshes and intent resolution. It aliases the callers' keys, which must not be
// modified.
type spanSet struct {
	spans     []kvpb.Span
	sizeBytes int
	version   int // counts changes
	// bound limits sizeBytes. The default is maxSpanSetBytes.
	bound int
	// condensedBytes is sizeBytes after the last call of condense. It can exceed the bound, because some spans are
	// never joined.
	condensedBytes int
}

// The limit on lock spans keeps transaction records and EndTxn requests small. Read spans stay on the gateway, so they
// can be more precise.
const (
	maxSpanSetBytes = 256 << 10
	maxReadBytes    = 2 << 20
	spanOverhead    = 48
)

func (s *spanSet) maxBytes() int {
	if s.bound > 0 {
		return s.bound
	}
	return maxSpanSetBytes
}

func spanSize(s *kvpb.Span) int { return len(s.Key) + len(s.EndKey) + spanOverhead }

func (s *spanSet) add(span kvpb.Span) {
	s.version++
	s.spans = append(s.spans, span)
	s.sizeBytes += spanSize(&span)
	// A set that could not be condensed enough must grow before the next attempt, or each call would sort all of it.
	if s.sizeBytes > max(s.maxBytes(), s.condensedBytes+s.maxBytes()/2) {
		s.condense()
		s.condensedBytes = s.sizeBytes
	}
}

// joinedKeys is the number of consecutive keys of a large buffer that eachSpan covers with one span. Adding them
// individually would exceed the set's limit anyway, and condensing it repeatedly would cost more.
const joinedKeys = 32

// isLarge reports whether a value is so large that its key must be listed as a span rather than as a single key.
// Resolving an intent rewrites its value. A range resolves hundreds of single keys in one Raft command regardless of
// their size, and limits the bytes per command only for spans.
func isLarge(v kvpb.Provisional) bool { return len(v.Value) > 8<<10 }

// eachSpan calls add with spans that cover the keys of a buffer that is being flushed.
func (b sortedKeys) eachSpan(add func(kvpb.Span)) {
	many := len(b) > maxLinear*joinedKeys
	var span kvpb.Span
	var last []byte
	n, large := 0, false
	end := func() {
		if n > 1 || large {
			span.EndKey = keys.Next(last)
		}
		add(span)
	}
	for _, k := range b {
		hasRoom := many && n != joinedKeys
		if n > 0 && (!hasRoom || !mayJoin(&span, &kvpb.Span{Key: k.key})) {
			end()
			n = 0
		}
		if n == 0 {
			span = kvpb.Span{Key: k.key}
		}
		last, large = k.key, slices.ContainsFunc(k.versions, isLarge)
		n++
	}
	end()
}

// addWrites adds the keys that a commit writes, which are those of the requests and of the buffer. It lists them
// individually unless the set would have to join them anyway.
func (s *spanSet) addWrites(requests []kvpb.Request, b sortedKeys) {
	addKey := func(key []byte) {
		if !s.endsWith(key) {
			s.add(kvpb.Span{Key: key})
		}
	}
	for i := range requests {
		addKey(requests[i].Key)
	}
	if len(b)*spanOverhead > s.maxBytes() {
		b.eachSpan(s.add)
		return
	}
	for _, k := range b {
		addKey(k.key)
	}
}

// indexBounds returns a span for each index in which the requests have keys, from the lowest of them to the highest.
// Each other key gets a span of its own.
func indexBounds(requests []kvpb.Request) (spans []kvpb.Span) {
	positions := map[[2]uint32]int{}
	for i := range requests {
		key := requests[i].Key
		table, index, _, inIndex := keys.DecodeIndex(key)
		at, known := positions[[2]uint32{table, index}]
		switch {
		case !inIndex || index == 0:
			spans = append(spans, kvpb.Span{Key: key})
		case !known:
			positions[[2]uint32{table, index}] = len(spans)
			spans = append(spans, kvpb.Span{Key: key, EndKey: key})
		case bytes.Compare(spans[at].EndKey, key) < 0:
			spans[at].EndKey = key
		case bytes.Compare(key, spans[at].Key) < 0:
			spans[at].Key = key
		}
	}
	for _, at := range positions {
		spans[at].EndKey = keys.Next(spans[at].EndKey)
	}
	return spans
}

func (s *spanSet) empty() bool { return len(s.spans) == 0 }

func (s *spanSet) reset() { *s = spanSet{version: s.version + 1, bound: s.bound} }

// endsWith reports whether key was the last one added. It cheaply avoids a duplicate for a key that is locked and then
// written.
func (s *spanSet) endsWith(key []byte) bool {
	n := len(s.spans)
	return n > 0 && len(s.spans[n-1].EndKey) == 0 && bytes.Equal(s.spans[n-1].Key, key)
}

// condense merges overlapping spans, and then joins neighbors until the set is at half its limit.
func (s *spanSet) condense() {
	s.spans = mergeSpans(s.spans)
	s.measure()
	for s.sizeBytes > s.maxBytes()/2 {
		// Join pairs of neighbors, which keeps the spans as narrow as possible.
		before := len(s.spans)
		joined := s.spans[:0]
		for i := 0; i < before; i++ {
			span := s.spans[i]
			if i+1 < before && mayJoin(&span, &s.spans[i+1]) {
				i++
				span.EndKey = endOf(&s.spans[i])
			}
			joined = append(joined, span)
		}
		s.spans = joined
		s.measure()
		if len(joined) == before {
			return
		}
	}
}

// joinClosest joins neighbors among sorted, disjoint spans until they take about maxBytes. It is slower than condense,
// but covers fewer additional keys, because it begins with the neighbors that have the longest common prefix.
func joinClosest(spans []kvpb.Span, maxBytes int) []kvpb.Span {
	type gap struct{ before, commonBytes int }
	var gaps []gap
	size := 0
	for i := range spans {
		size += spanSize(&spans[i])
		if i > 0 && mayJoin(&spans[i-1], &spans[i]) {
			gaps = append(gaps, gap{i, sharedPrefix(endOf(&spans[i-1]), spans[i].Key)})
		}
	}
	slices.SortStableFunc(gaps, func(a, b gap) int { return b.commonBytes - a.commonBytes })
	joinsPrevious := make([]bool, len(spans))
	for ; size > maxBytes && len(gaps) > 0; gaps = gaps[1:] {
		joinsPrevious[gaps[0].before] = true
		size -= spanSize(&spans[gaps[0].before])
	}
	var joined []kvpb.Span
	for i := range spans {
		if joinsPrevious[i] {
			joined[len(joined)-1].EndKey = endOf(&spans[i])
		} else {
			joined = append(joined, spans[i])
		}
	}
	return joined
}

func isTableKey(key []byte) bool { return bytes.Compare(key, keys.TableMin) >= 0 }

// mayJoin reports whether two spans may be joined. Spans of system keys may not, because leases and node records lie
// between them and change constantly. A schema change that also writes many rows could then never refresh. Transactions
// have few such spans. Nor may spans of different tables, because the writers of the tables in between would conflict.
func mayJoin(a, b *kvpb.Span) bool {
	first, _ := keys.TableOf(a.Key)
	second, _ := keys.TableOf(b.Key)
	return isTableKey(a.Key) && isTableKey(b.Key) && first == second && keys.MayShareSpan(a.Key, b.Key)
}

func (s *spanSet) measure() {
	s.sizeBytes = 0
	for i := range s.spans {
		s.sizeBytes += spanSize(&s.spans[i])
	}
}

func endOf(s *kvpb.Span) []byte {
	if len(s.EndKey) > 0 {
		return s.EndKey
	}
	return keys.Next(s.Key)
}

// mergeSpans returns the spans sorted, with overlapping ones merged.
func mergeSpans(spans []kvpb.Span) []kvpb.Span {
	if len(spans) < 2 {
		return spans
	}
	sorted := slices.Clone(spans)
	slices.SortFunc(sorted, func(a, b kvpb.Span) int { return bytes.Compare(a.Key, b.Key) })
	merged := sorted[:1]
	for _, span := range sorted[1:] {
		last := &merged[len(merged)-1]
		switch {
		case bytes.Equal(last.Key, span.Key) && len(span.EndKey) == 0:
			// The key repeats the previous key or the start of the previous span.
		case bytes.Equal(last.Key, span.Key) && len(last.EndKey) == 0:
			last.EndKey = span.EndKey
		case len(last.EndKey) > 0 && bytes.Compare(span.Key, last.EndKey) < 0:
			if len(span.EndKey) > 0 && bytes.Compare(last.EndKey, span.EndKey) < 0 {
				last.EndKey = span.EndKey
			}
		default:
			merged = append(merged, span)
		}
	}
	return merged
}
