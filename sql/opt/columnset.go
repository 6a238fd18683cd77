package opt

import "math/bits"

// columnSet is a set of column ids. The zero value is empty.
//
// It is a bitmap that leaves out the words before its first member. The columns of one part of a query have neighboring
// ids, so the size of a set does not depend on the size of the rest of the query.
type columnSet struct {
	first int // the number of the word at words[0]
	words []uint64
}

func columnSetOf(ids ...ColumnID) columnSet {
	var s columnSet
	s.addAll(ids)
	return s
}

// end returns the number of the word after the last one.
func (s columnSet) end() int { return s.first + len(s.words) }

// word returns the word with a number.
func (s columnSet) word(w int) uint64 {
	if i := w - s.first; i >= 0 && i < len(s.words) {
		return s.words[i]
	}
	return 0
}

// cover makes room for the words from begin up to end.
func (s *columnSet) cover(begin, end int) {
	begin &^= 3 // Most queries then have only sets that begin at zero and never move.
	if len(s.words) == 0 {
		s.first = begin
	} else if begin < s.first {
		begin = max(0, min(begin, s.first-len(s.words)))
		s.first, s.words = begin, append(make([]uint64, s.first-begin, s.end()-begin), s.words...)
	}
	for s.end() < end {
		s.words = append(s.words, 0)
	}
}

func (s *columnSet) add(id ColumnID) {
	w := int(id) / 64
	if w < s.first || w >= s.end() {
		s.cover(w, w+1)
	}
	s.words[w-s.first] |= 1 << (uint(id) % 64)
}

func (s *columnSet) addAll(ids []ColumnID) {
	for _, id := range ids {
		s.add(id)
	}
}

func (s *columnSet) remove(id ColumnID) {
	if s.has(id) {
		s.words[int(id)/64-s.first] &^= 1 << (uint(id) % 64)
	}
}

func (s *columnSet) union(o columnSet) {
	if len(o.words) == 0 {
		return
	}
	s.cover(o.first, o.end())
	for i, w := range o.words {
		s.words[o.first-s.first+i] |= w
	}
}

func (s *columnSet) subtract(o columnSet) {
	for w := max(s.first, o.first); w < min(s.end(), o.end()); w++ {
		s.words[w-s.first] &^= o.word(w)
	}
}

func (s columnSet) has(id ColumnID) bool { return s.word(int(id)/64)&(1<<(uint(id)%64)) != 0 }

func (s columnSet) empty() bool {
	for _, w := range s.words {
		if w != 0 {
			return false
		}
	}
	return true
}

func (s columnSet) intersects(o columnSet) bool {
	for w := max(s.first, o.first); w < min(s.end(), o.end()); w++ {
		if s.word(w)&o.word(w) != 0 {
			return true
		}
	}
	return false
}

// within reports whether every member is in o.
func (s columnSet) within(o columnSet) bool {
	for i, w := range s.words {
		if w&^o.word(s.first+i) != 0 {
			return false
		}
	}
	return true
}

func (s columnSet) clone() columnSet {
	return columnSet{first: s.first, words: append([]uint64(nil), s.words...)}
}

// ids returns the members in rising order.
func (s columnSet) ids() []ColumnID {
	var ids []ColumnID
	for i, w := range s.words {
		for ; w != 0; w &= w - 1 {
			ids = append(ids, ColumnID((s.first+i)*64+bits.TrailingZeros64(w)))
		}
	}
	return ids
}
