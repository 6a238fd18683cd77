package vector

import "unsafe"

// StringArena allocates many strings from shared buffers. The buffers start small, so that a few strings are cheap. A
// buffer stays alive as long as any of its strings, so a caller that retains only a few of many strings should copy
// them into its own arena. The zero value is ready to use.
type StringArena struct {
	buffer []byte
	size   int
}

const (
	minArenaBuffer = 64
	maxArenaBuffer = 16 << 10
)

// Make returns a copy of b as a string.
func (t *StringArena) Make(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	if len(b) > maxArenaBuffer/4 {
		return string(b)
	}
	if len(b) > cap(t.buffer)-len(t.buffer) {
		t.size = min(max(2*t.size, minArenaBuffer), maxArenaBuffer)
		t.buffer = make([]byte, 0, max(t.size, len(b)))
	}
	start := len(t.buffer)
	t.buffer = append(t.buffer, b...)
	// The string is immutable, because the buffer is only ever appended to.
	return unsafe.String(&t.buffer[start], len(b))
}

// Copy returns a copy of s that does not share its memory.
func (t *StringArena) Copy(s string) string {
	return t.Make(unsafe.Slice(unsafe.StringData(s), len(s)))
}
