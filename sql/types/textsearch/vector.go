package textsearch

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Limits of PostgreSQL's format.
const (
	maxPosition  = 1<<14 - 1
	maxPositions = 255 // per lexeme
	maxWord      = 1<<11 - 2
	maxText      = 1<<20 - 1 // bytes per vector or query
)

// Position is the one-based position of a lexeme in a document, with its weight.
type Position uint16

// NewPosition returns a position, clamped to the maximum. Weights range from 0 (D) to 3 (A).
func NewPosition(at, weight int) Position { return Position(weight<<14 | min(at, maxPosition)) }

// At returns the position without the weight.
func (p Position) At() int { return int(p & maxPosition) }

// Weight returns 0 for D to 3 for A.
func (p Position) Weight() int { return int(p >> 14) }

// Lexeme is a word of a Vector, with its sorted positions. A stripped lexeme has none.
type Lexeme struct {
	Word      string
	Positions []Position
}

// Vector is a tsvector value: lexemes in bytewise order, without duplicates.
type Vector []Lexeme

// NewVector sorts lexemes and merges duplicates. It returns 54000 if the vector is too large.
func NewVector(lexemes []Lexeme) (Vector, error) {
	slices.SortStableFunc(lexemes, func(a, b Lexeme) int { return strings.Compare(a.Word, b.Word) })
	v := make(Vector, 0, len(lexemes))
	for _, l := range lexemes {
		if n := len(v); n > 0 && v[n-1].Word == l.Word {
			v[n-1].Positions = append(v[n-1].Positions, l.Positions...)
			continue
		}
		// The positions of several lexemes may share one backing array. Clip the slice so that the append above cannot
		// overwrite those of another lexeme.
		l.Positions = slices.Clip(l.Positions)
		v = append(v, l)
	}
	return v.normalized()
}

// normalized completes a vector whose lexemes are sorted and distinct.
func (v Vector) normalized() (Vector, error) {
	for i := range v {
		v[i].Positions = normalPositions(v[i].Positions)
	}
	if size := v.textSize(); size > maxText {
		return nil, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"string is too long for tsvector (%d bytes, max %d bytes)", size, maxText)
	}
	return v, nil
}

// textSize returns the bytes that PostgreSQL would use to store the words and positions.
func (v Vector) textSize() int {
	size := 0
	for _, l := range v {
		size += len(l.Word)
		if len(l.Positions) > 0 {
			size += size&1 + 2 + 2*len(l.Positions)
		}
	}
	return size
}

// normalPositions sorts positions and removes duplicates, keeping the highest weight.
func normalPositions(positions []Position) []Position {
	ascending := min(len(positions), 1)
	for ascending < len(positions) && positions[ascending-1].At() < positions[ascending].At() {
		ascending++
	}
	if ascending == len(positions) {
		return positions[:min(len(positions), maxPositions)]
	}
	positions = slices.Clone(positions)
	slices.SortFunc(positions, func(a, b Position) int {
		if a.At() != b.At() {
			return a.At() - b.At()
		}
		return b.Weight() - a.Weight()
	})
	positions = slices.CompactFunc(positions, func(a, b Position) bool { return a.At() == b.At() })
	return positions[:min(len(positions), maxPositions)]
}

// Encode returns the vector in PostgreSQL's binary form.
func (v Vector) Encode() string {
	size := 4
	for _, l := range v {
		size += len(l.Word) + 3 + 2*len(l.Positions)
	}
	b := binary.BigEndian.AppendUint32(make([]byte, 0, size), uint32(len(v)))
	for _, l := range v {
		b = append(append(b, l.Word...), 0)
		b = binary.BigEndian.AppendUint16(b, uint16(len(l.Positions)))
		for _, p := range l.Positions {
			b = binary.BigEndian.AppendUint16(b, uint16(p))
		}
	}
	return string(b)
}

// VectorLength returns the number of lexemes in a result of Encode.
func VectorLength(s string) int {
	if len(s) < 4 {
		return 0
	}
	return int(binary.BigEndian.Uint32([]byte(s[:4])))
}

// DecodeVector reads what Encode wrote.
func DecodeVector(s string) Vector {
	v, _ := decodeVector(s)
	return v
}

// decodeVector returns false for malformed input. It does not check the order of the lexemes.
func decodeVector(s string) (Vector, bool) {
	if len(s) < 4 {
		return nil, false
	}
	count := int(int32(s[0])<<24 | int32(s[1])<<16 | int32(s[2])<<8 | int32(s[3]))
	s = s[4:]
	if count < 0 || count > len(s)/3 {
		return nil, false
	}
	v := make(Vector, count)
	positions := make([]Position, 0, len(s)/4)
	for i := range v {
		end := strings.IndexByte(s, 0)
		if end < 0 || len(s) < end+3 {
			return nil, false
		}
		n := int(s[end+1])<<8 | int(s[end+2])
		v[i].Word, s = s[:end], s[end+3:]
		if len(s) < 2*n {
			return nil, false
		}
		start := len(positions)
		for j := range n {
			positions = append(positions, Position(s[2*j])<<8|Position(s[2*j+1]))
		}
		v[i].Positions, s = positions[start:len(positions):len(positions)], s[2*n:]
	}
	return v, s == ""
}

// ReadVector validates and decodes the binary form that a client sent.
func ReadVector(b string) (Vector, error) {
	v, ok := decodeVector(b)
	if !ok {
		return nil, pgerror.New(pgerror.InvalidBinaryRepresentation, "invalid tsvector")
	}
	for _, l := range v {
		switch {
		case len(l.Word) > maxWord:
			return nil, pgerror.New(pgerror.InvalidBinaryRepresentation, "invalid tsvector: lexeme too long")
		case len(l.Positions) > maxPositions+1:
			return nil, pgerror.New(pgerror.InvalidBinaryRepresentation, "unexpected number of tsvector positions")
		}
		for i := range l.Positions[min(1, len(l.Positions)):] {
			if l.Positions[i+1].At() <= l.Positions[i].At() {
				return nil, pgerror.New(pgerror.InvalidBinaryRepresentation, "position information is misordered")
			}
		}
	}
	return NewVector(v)
}

// String returns the text form.
func (v Vector) String() string {
	var b strings.Builder
	for i, l := range v {
		if i > 0 {
			b.WriteByte(' ')
		}
		writeQuoted(&b, l.Word)
		for j, p := range l.Positions {
			b.WriteByte(":,"[min(j, 1)])
			b.WriteString(itoa(p.At()))
			if p.Weight() > 0 {
				b.WriteByte("DCBA"[p.Weight()])
			}
		}
	}
	return b.String()
}

func writeQuoted(b *strings.Builder, word string) {
	b.WriteByte('\'')
	for i := range len(word) {
		if word[i] == '\'' || word[i] == '\\' {
			b.WriteByte(word[i])
		}
		b.WriteByte(word[i])
	}
	b.WriteByte('\'')
}

// SortKey returns a key whose bytewise order is PostgreSQL's order of vectors, in which shorter ones come first.
func (v Vector) SortKey() string {
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 128), uint32(8+4*len(v)+v.textSize()))
	b = binary.BigEndian.AppendUint32(b, uint32(len(v)))
	for _, l := range v {
		if len(l.Positions) > 0 {
			b = append(b, 0)
		} else {
			b = append(b, 1)
		}
		b = append(append(b, l.Word...), 0)
		if len(l.Positions) == 0 {
			continue
		}
		b = binary.BigEndian.AppendUint16(b, ^uint16(len(l.Positions)))
		for _, p := range l.Positions { // Later positions and higher weights sort first.
			b = binary.BigEndian.AppendUint16(b, ^uint16(p.At()<<2|p.Weight()))
		}
	}
	return string(b)
}

// find returns the index of a word, or the index at which it would be inserted.
func (v Vector) find(word string) (int, bool) {
	return slices.BinarySearchFunc(v, word, func(l Lexeme, word string) int { return strings.Compare(l.Word, word) })
}

// Strip returns the vector without positions.
func (v Vector) Strip() Vector {
	stripped := make(Vector, len(v))
	for i, l := range v {
		stripped[i].Word = l.Word
	}
	return stripped
}

// WithWeight sets the weight of the given words, or of all words if words is nil.
func (v Vector) WithWeight(weight int, words []string) Vector {
	weighed := slices.Clone(v)
	change := func(l *Lexeme) {
		positions := make([]Position, len(l.Positions))
		for i, p := range l.Positions {
			positions[i] = NewPosition(p.At(), weight)
		}
		l.Positions = positions
	}
	if words == nil {
		for i := range weighed {
			change(&weighed[i])
		}
	}
	for _, word := range words {
		if i, ok := v.find(word); ok {
			change(&weighed[i])
		}
	}
	return weighed
}

// Without returns the vector without the words.
func (v Vector) Without(words []string) Vector {
	unwanted := make(map[string]bool)
	for _, word := range words {
		unwanted[word] = true
	}
	return slices.DeleteFunc(slices.Clone(v), func(l Lexeme) bool { return unwanted[l.Word] })
}

// Filter keeps the positions whose weight is in a bit mask, and drops lexemes that have no such position.
func (v Vector) Filter(weights int) Vector {
	var filtered Vector
	for _, l := range v {
		var positions []Position
		for _, p := range l.Positions {
			if weights>>p.Weight()&1 != 0 {
				positions = append(positions, p)
			}
		}
		if len(positions) > 0 {
			filtered = append(filtered, Lexeme{l.Word, positions})
		}
	}
	return filtered
}

// Concatenate returns the union of two vectors, with the positions of w shifted to follow those of v.
func (v Vector) Concatenate(w Vector) (Vector, error) {
	last := 0
	for _, l := range v {
		if n := len(l.Positions); n > 0 {
			last = max(last, l.Positions[n-1].At())
		}
	}
	merged := make(Vector, 0, len(v)+len(w))
	positions := make([]Position, 0, v.length()+w.length())
	for _, l := range w {
		start := len(positions)
		for len(v) > 0 && v[0].Word < l.Word {
			merged, v = append(merged, v[0]), v[1:]
		}
		if len(v) > 0 && v[0].Word == l.Word {
			positions, v = append(positions, v[0].Positions...), v[1:]
		}
		// Shifted positions are clamped to maxPosition, so stop after the first one that reaches it.
		for _, p := range l.Positions {
			if n := len(positions); n > start && positions[n-1].At() == maxPosition {
				break
			}
			positions = append(positions, NewPosition(p.At()+last, p.Weight()))
		}
		merged = append(merged, Lexeme{l.Word, slices.Clip(positions[start:])})
	}
	return append(merged, v...).normalized()
}

// ParseVector parses the text form. It returns 42601 for bad syntax, and 54000 if a word or the vector is too long.
func ParseVector(text string) (Vector, error) {
	var lexemes []Lexeme
	r := &wordReader{text: text}
	for {
		word, ok, err := r.word()
		if err != nil {
			return nil, err
		}
		if !ok {
			return NewVector(lexemes)
		}
		if len(word) > maxWord {
			return nil, pgerror.Newf(pgerror.ProgramLimitExceeded, "word is too long (%d bytes, max %d bytes)",
				len(word), maxWord)
		}
		l := Lexeme{Word: word}
		if r.at < len(text) && text[r.at] == ':' {
			if l.Positions, err = r.positions(); err != nil {
				return nil, err
			}
		}
		lexemes = append(lexemes, l)
	}
}
