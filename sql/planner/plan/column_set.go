package plan

import "math/bits"

// ColumnSet is a set of column IDs. The zero value is empty. A copy shares memory with the original, so call Clone
// before modifying one.
//
// It is a bitmap that omits the words before its first member. The columns of one part of a query have neighboring IDs,
// so the size of a set does not depend on the size of the rest of the query.
type ColumnSet struct {
	first int // position of words[0] in the complete bitmap
	words []uint64
}

// ColumnSetOf returns the set of the given columns.
func ColumnSetOf(ids ...ColumnID) ColumnSet {
	var s ColumnSet
	s.AddAll(ids)
	return s
}

func keyColumnSet(keys []OrderKey) ColumnSet {
	var s ColumnSet
	for _, k := range keys {
		s.Add(k.ID)
	}
	return s
}

func tableColumnSet(lists ...[]TableColumn) ColumnSet {
	var s ColumnSet
	for _, columns := range lists {
		for _, c := range columns {
			s.Add(c.ID)
		}
	}
	return s
}

// addOptional adds id unless it is 0, which stands for no column.
func (s *ColumnSet) addOptional(id ColumnID) {
	if id != 0 {
		s.Add(id)
	}
}

// end returns the position after the last stored word.
func (s ColumnSet) end() int { return s.first + len(s.words) }

// word returns the word at position w of the complete bitmap.
func (s ColumnSet) word(w int) uint64 {
	if i := w - s.first; i >= 0 && i < len(s.words) {
		return s.words[i]
	}
	return 0
}

// cover extends the stored words to include the positions [begin, end).
func (s *ColumnSet) cover(begin, end int) {
	// Round down to a multiple of four words (256 columns). The sets of most queries then begin at word 0 and never
	// have to be extended at the front.
	begin &^= 3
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

// Add adds a column to s.
func (s *ColumnSet) Add(id ColumnID) {
	w := int(id) / 64
	if w < s.first || w >= s.end() {
		s.cover(w, w+1)
	}
	s.words[w-s.first] |= 1 << (uint(id) % 64)
}

// AddAll adds columns to s.
func (s *ColumnSet) AddAll(ids []ColumnID) {
	for _, id := range ids {
		s.Add(id)
	}
}

// Remove removes a column from s, if it is a member.
func (s *ColumnSet) Remove(id ColumnID) {
	if s.Has(id) {
		s.words[int(id)/64-s.first] &^= 1 << (uint(id) % 64)
	}
}

// Union adds the members of o to s.
func (s *ColumnSet) Union(o ColumnSet) {
	if len(o.words) == 0 {
		return
	}
	s.cover(o.first, o.end())
	for i, w := range o.words {
		s.words[o.first-s.first+i] |= w
	}
}

// Subtract removes the members of o from s.
func (s *ColumnSet) Subtract(o ColumnSet) {
	for w := max(s.first, o.first); w < min(s.end(), o.end()); w++ {
		s.words[w-s.first] &^= o.word(w)
	}
}

// Intersect removes the columns that are not in o.
func (s *ColumnSet) Intersect(o ColumnSet) {
	for i := range s.words {
		s.words[i] &= o.word(s.first + i)
	}
}

// Has reports whether a column is a member of s.
func (s ColumnSet) Has(id ColumnID) bool { return s.word(int(id)/64)&(1<<(uint(id)%64)) != 0 }

// Empty reports whether s has no members.
func (s ColumnSet) Empty() bool {
	for _, w := range s.words {
		if w != 0 {
			return false
		}
	}
	return true
}

// Intersects reports whether s and o have a member in common.
func (s ColumnSet) Intersects(o ColumnSet) bool {
	for w := max(s.first, o.first); w < min(s.end(), o.end()); w++ {
		if s.word(w)&o.word(w) != 0 {
			return true
		}
	}
	return false
}

// SubsetOf reports whether every member of s is in o.
func (s ColumnSet) SubsetOf(o ColumnSet) bool {
	for i, w := range s.words {
		if w&^o.word(s.first+i) != 0 {
			return false
		}
	}
	return true
}

// Clone returns a copy of s that can be modified independently.
func (s ColumnSet) Clone() ColumnSet {
	return ColumnSet{first: s.first, words: append([]uint64(nil), s.words...)}
}

// IDs returns the members in ascending order.
func (s ColumnSet) IDs() []ColumnID {
	var ids []ColumnID
	for i, w := range s.words {
		for ; w != 0; w &= w - 1 {
			ids = append(ids, ColumnID((s.first+i)*64+bits.TrailingZeros64(w)))
		}
	}
	return ids
}
