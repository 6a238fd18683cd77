package vector

import "unsafe"

// StringArena allocates many strings from shared buffers. The buffers start small, so that a few strings are cheap. A
// buffer stays alive as long as any of its strings, so a caller that retains only a few of many strings should copy
// them into its own arena. The zero value is ready to use.
type Texts struct {
	piece []byte
	size  int
}

const (
	firstPiece = 64
	lastPiece  = 16 << 10
)

// Make returns a copy of b as a string.
func (t *Texts) Make(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	if len(b) > lastPiece/4 {
		return string(b)
	}
	if len(b) > cap(t.piece)-len(t.piece) {
		t.size = min(max(2*t.size, firstPiece), lastPiece)
		t.piece = make([]byte, 0, max(t.size, len(b)))
	}
	start := len(t.piece)
	t.piece = append(t.piece, b...)
	// The string is immutable, because the buffer is only ever appended to.
	return unsafe.String(&t.piece[start], len(b))
}

// Copy returns a copy of s that does not share its memory.
func (t *Texts) Copy(s string) string { return t.Make(unsafe.Slice(unsafe.StringData(s), len(s))) }
