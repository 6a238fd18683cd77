package exec

import (
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// like evaluates LIKE with a pattern that is the same for all rows of a batch.
type like struct {
	rt      *runtime
	text    scalar
	pattern single
	negated bool
	last    string // the pattern that parts was computed from
	parts   []string
	out     vector.Vector
}

// splitPattern splits a pattern at each % into a required prefix, substrings that must follow in order, and a required
// suffix. parts is nil if the pattern has no %, or has other special characters.
func (l *like) splitPattern(pattern string) {
	if l.last == pattern {
		return
	}
	l.last, l.parts = pattern, nil
	if strings.Contains(pattern, "%") && !strings.ContainsAny(pattern, `_\`) {
		l.parts = strings.Split(pattern, "%")
	}
}

// matches reports whether s matches the pattern that was last passed to splitPattern. It falls back to types.Like if
// the pattern could not be split.
func (l *like) matches(s string) (bool, error) {
	if l.parts == nil {
		return types.Like(l.rt.ctx, s, l.last, false)
	}
	last := len(l.parts) - 1
	s, found := strings.CutPrefix(s, l.parts[0])
	if !found {
		return false, nil
	}
	s, found = strings.CutSuffix(s, l.parts[last])
	if !found {
		return false, nil
	}
	for _, part := range l.parts[1:last] {
		at := strings.Index(s, part)
		if at < 0 {
			return false, nil
		}
		s = s[at+len(part):]
	}
	return true, nil
}

func (l *like) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := l.text.eval(b, r)
	if err != nil {
		return nil, err
	}
	pattern, err := l.pattern.value()
	if err != nil {
		return nil, err
	}
	l.out.Prepare(types.Boolean, r.end())
	if pattern.Null {
		l.out.SetAllNull()
		return &l.out, nil
	}
	l.out.CopyNulls(v)
	l.splitPattern(pattern.S)
	for n := range r.n {
		i := r.at(n)
		if l.out.Null(i) {
			continue
		}
		matched, err := l.matches(v.Strings[i])
		if err != nil {
			return nil, err
		}
		l.out.Ints[i] = bit(matched != l.negated)
	}
	return &l.out, nil
}
