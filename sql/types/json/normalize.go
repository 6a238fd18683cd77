package json

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Normalize converts a text to jsonb's normal form in one pass, without building a tree.
func Normalize(limiter limit.Limiter, text string) (string, error) {
	p := parser{text: text, binary: true, normal: &jsonbWriter{limiter: limiter, out: make([]byte, 0, len(text)+16)}}
	if _, err := p.document(); err != nil {
		return "", err
	}
	return string(p.normal.out), nil
}

// A jsonbWriter receives the parts of a document from the parser and writes them in jsonb's normal form. Its methods
// do nothing if it is nil.
type jsonbWriter struct {
	limiter limit.Limiter
	out     []byte
	// members holds the members of the open objects, starting with the outermost.
	members []jsonbMember
	// expansion is the number of bytes by which numbers have grown when written without an exponent, as 1e1000 does.
	// The writer reserves that memory itself, because the guard's estimate is based on the length of the input.
	expansion int64
}

// outputCopies covers a growing buffer and the result.
const outputCopies = 3

// A jsonbMember is a key and its value, which are out[start:end].
type jsonbMember struct {
	key        string
	start, end int
}

func (w *jsonbWriter) punctuation(s string) {
	if w != nil {
		w.out = append(w.out, s...)
	}
}

// value writes v if it is a scalar. It does nothing for an array or object, whose contents were already written piece
// by piece as the parser read them.
func (w *jsonbWriter) value(v *Value) (err error) {
	if w == nil || !v.IsScalar() {
		return nil
	}
	before := len(w.out)
	if w.out, err = v.AppendJSONB(w.out); err != nil {
		return err
	}
	if longer := len(w.out) - before - len(v.Raw); longer > 0 {
		w.expansion += int64(longer)
		if err := w.limiter.Reserve(outputCopies * w.expansion); err != nil {
			return err
		}
	}
	return w.limiter.Interrupted()
}

// beginObject writes the opening brace. It returns the index in w.members at which the object's members start, which
// the caller must pass to endObject.
func (w *jsonbWriter) beginObject() (firstMember int) {
	if w == nil {
		return 0
	}
	w.out = append(w.out, '{')
	return len(w.members)
}

func (w *jsonbWriter) beginMember(key string) {
	if w != nil {
		w.members = append(w.members, jsonbMember{key: key, start: len(w.out)})
		w.out = append(AppendString(w.out, key), ": "...)
	}
}

func (w *jsonbWriter) endMember() {
	if w != nil {
		w.members[len(w.members)-1].end = len(w.out)
	}
}

func (w *jsonbWriter) endObject(firstMember int) error {
	if w == nil {
		return nil
	}
	members := w.members[firstMember:]
	for i := 1; i < len(members); i++ {
		if CompareKeys(members[i-1].key, members[i].key) >= 0 {
			w.reorder(members)
			break
		}
	}
	w.out, w.members = append(w.out, '}'), w.members[:firstMember]
	return w.limiter.Interrupted()
}

// reorder rewrites the members of the innermost object in key order, keeping the last of any duplicates.
func (w *jsonbWriter) reorder(members []jsonbMember) {
	start := members[0].start
	written := slices.Clone(w.out[start:])
	slices.SortFunc(members, func(a, b jsonbMember) int {
		if c := CompareKeys(a.key, b.key); c != 0 {
			return c
		}
		return b.start - a.start
	})
	w.out = w.out[:start]
	for i, m := range slices.CompactFunc(members, func(a, b jsonbMember) bool { return a.key == b.key }) {
		if i > 0 {
			w.out = append(w.out, ", "...)
		}
		w.out = append(w.out, written[m.start-start:m.end-start]...)
	}
}

// isNormalNumber reports whether a JSON number is written as jsonb writes it and is within the range of numeric.
func isNormalNumber(s string) bool {
	whole, fraction, _ := strings.Cut(s, ".")
	return len(whole) <= decimal.MaxIntegral && len(fraction) <= decimal.MaxScale && whole != "-0" &&
		strings.IndexByte(s, 'e') < 0 && strings.IndexByte(s, 'E') < 0
}
