package plan

import "math/bits"

// ColumnSet is a set of column ids. The zero value is empty.
//
// It is a bitmap that leaves out the words before its first member. The columns of one part of a query have neighboring
// ids, so the size of a set does not depend on the size of the rest of the query.
type ColumnSet struct {
	first int // the number of the word at words[0]
	words []uint64
}

func ColumnSetOf(ids ...ColumnID) ColumnSet {
	var s ColumnSet
	s.AddAll(ids)
	return s
}

// end returns the number of the word after the last one.
func (s ColumnSet) end() int { return s.first + len(s.words) }

// word returns the word with a number.
func (s ColumnSet) word(w int) uint64 {
	if i := w - s.first; i >= 0 && i < len(s.words) {
		return s.words[i]
	}
	return 0
}

// cover makes room for the words from begin up to end.
func (s *ColumnSet) cover(begin, end int) {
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

func (s *ColumnSet) Add(id ColumnID) {
	w := int(id) / 64
	if w < s.first || w >= s.end() {
		s.cover(w, w+1)
	}
	s.words[w-s.first] |= 1 << (uint(id) % 64)
}

func (s *ColumnSet) AddAll(ids []ColumnID) {
	for _, id := range ids {
		s.Add(id)
	}
}

func (s *ColumnSet) Remove(id ColumnID) {
	if s.Has(id) {
		s.words[int(id)/64-s.first] &^= 1 << (uint(id) % 64)
	}
}

func (s *ColumnSet) Union(o ColumnSet) {
	if len(o.words) == 0 {
		return
	}
	s.cover(o.first, o.end())
	for i, w := range o.words {
		s.words[o.first-s.first+i] |= w
	}
}

func (s *ColumnSet) Subtract(o ColumnSet) {
	for w := max(s.first, o.first); w < min(s.end(), o.end()); w++ {
		s.words[w-s.first] &^= o.word(w)
	}
}

func (s ColumnSet) Has(id ColumnID) bool { return s.word(int(id)/64)&(1<<(uint(id)%64)) != 0 }

func (s ColumnSet) Empty() bool {
	for _, w := range s.words {
		if w != 0 {
			return false
		}
	}
	return true
}

func (s ColumnSet) Intersects(o ColumnSet) bool {
	for w := max(s.first, o.first); w < min(s.end(), o.end()); w++ {
		if s.word(w)&o.word(w) != 0 {
			return true
		}
	}
	return false
}

// SubsetOf reports whether every member is in o.
func (s ColumnSet) SubsetOf(o ColumnSet) bool {
	for i, w := range s.words {
		if w&^o.word(s.first+i) != 0 {
			return false
		}
	}
	return true
}

func (s ColumnSet) Clone() ColumnSet {
	return ColumnSet{first: s.first, words: append([]uint64(nil), s.words...)}
}

// IDs returns the members in rising order.
func (s ColumnSet) IDs() []ColumnID {
	var ids []ColumnID
	for i, w := range s.words {
		for ; w != 0; w &= w - 1 {
			ids = append(ids, ColumnID((s.first+i)*64+bits.TrailingZeros64(w)))
		}
	}
	return ids
}
