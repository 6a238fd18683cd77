package json

import (
	"iter"
	"strings"

	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Operators that extract one part of a stored JSON value scan its text, without building a tree.

// Structure marks the bytes that delimit values.
var Structure = [256]bool{'"': true, '{': true, '[': true, '}': true, ']': true, ',': true, ':': true}

// Skip returns the text after the first value of a valid JSON text.
func Skip(s string) string {
	depth := 0
	for i := 0; i < len(s); i++ {
		if !Structure[s[i]] {
			continue
		}
		switch s[i] {
		case '"':
			i = closingQuote(s, i+1)
		case '{', '[':
			depth++
		case '}', ']':
			depth--
			if depth < 0 {
				return s[i:]
			}
		case ',', ':':
			if depth == 0 {
				return s[i:]
			}
		}
	}
	return ""
}

// closingQuote returns the offset of the quote that ends the string whose contents begin at i, or len(s).
func closingQuote(s string, i int) int {
	for ; i < len(s) && s[i] != '"'; i++ {
		if s[i] == '\\' {
			i++
		}
	}
	return min(i, len(s))
}

// endsInString reports whether a part of a JSON text that begins outside of strings ends within one.
func endsInString(s string) bool {
	quotes := strings.Count(s, `"`)
	for i := strings.IndexByte(s, '\\'); i >= 0 && i+1 < len(s); i = strings.IndexByte(s, '\\') {
		if s[i+1] == '"' {
			quotes--
		}
		s = s[i+2:]
	}
	return quotes%2 == 1
}

// Next returns the value after a bracket, comma or colon, and the remaining text. It returns "" at the end of the
// array or object.
func Next(s string) (value, rest string) {
	if s == "" || s[0] == '}' || s[0] == ']' {
		return "", ""
	}
	rest = Skip(s[1:])
	return ascii.TrimSpace(s[1 : len(s)-len(rest)]), rest
}

// Field returns the text of the value that the JSON object s has for key, or "" if there is none. If the key occurs
// more than once, the last value wins. The caller sets binary for jsonb.
func Field(s, key string, binary bool) (found string, err error) {
	if binary {
		return jsonbField(s, key), nil
	}
	if !strings.HasPrefix(s, "{") {
		return "", nil
	}
	for name, s := Next(s); len(name) >= 2 && s != ""; name, s = Next(s) {
		text := name[1 : len(name)-1]
		if len(text) >= len(key) && strings.IndexByte(text, '\\') >= 0 {
			unescaped, err := Unquote(name)
			if err != nil {
				return "", err
			}
			text = unescaped
		}
		if text != key {
			s = Skip(s[1:])
		} else {
			found, s = Next(s)
		}
	}
	return found, nil
}

// jsonbField is jsonField for jsonb, in which a key has only one spelling and occurs only once.
func jsonbField(s, key string) string {
	if !strings.HasPrefix(s, "{") {
		return ""
	}
	for _, c := range []byte(key) {
		if c < ' ' || c == '"' || c == '\\' {
			quoted := AppendString(nil, key)
			key = string(quoted[1 : len(quoted)-1])
			break
		}
	}
	at := indexOfMember(s, key)
	if at < 0 {
		return ""
	}
	value, _ := Next(s[at+len(key)+len(`""`):])
	return value
}

// indexOfMember returns the offset of the member of a jsonb object whose key is spelled as given, or -1.
func indexOfMember(s, key string) int {
	// Before the first inner object, all keys are the object's own, and a search is faster than visiting each of them.
	flat := s
	if brace := strings.IndexByte(s[1:], '{'); brace >= 0 {
		flat = s[:1+brace]
	}
	at := indexOfKey(flat, key)
	switch {
	case at >= 0 && !endsInString(s[:at]):
		return at
	case at < 0 && len(flat) == len(s):
		return -1
	case at < 0 && !endsInString(flat):
		at = len(flat)
	default:
		at = 1
	}
	for depth := 0; at < len(s); at++ {
		switch s[at] {
		case '{':
			depth++
		case '}':
			depth--
		case '"':
			end := closingQuote(s, at+1)
			if depth == 0 && s[at+1:end] == key && strings.HasPrefix(s[end:], `":`) {
				return at
			}
			at = end
		}
	}
	return -1
}

// indexOfKey returns the first offset at which s has the text "key": with its quotes and colon, or -1.
func indexOfKey(s, key string) int {
	quoted := len(key) + len(`""`)
	for colon := quoted; colon < len(s); colon++ {
		n := strings.IndexByte(s[colon:], ':')
		if n < 0 {
			break
		}
		colon += n
		if s[colon-1] == '"' && s[colon-quoted] == '"' && s[colon-quoted+1:colon-1] == key {
			return colon - quoted
		}
	}
	return -1
}

// ArrayLength returns the number of elements in the valid text of an array.
func ArrayLength(s string) (n int64) {
	for value, s := Next(s); value != ""; value, s = Next(s) {
		n++
	}
	return n
}

// Members yields the keys and values of an object, or the elements of an array with empty keys. s must be valid.
// The keys and values are in JSON form.
func Members(s string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for value, rest := Next(s); value != ""; value, rest = Next(rest) {
			key := ""
			if s[0] == '{' {
				key = value
				value, rest = Next(rest)
			}
			if !yield(key, value) {
				return
			}
		}
	}
}

// CanonicalScalar returns the same text for all jsonb scalars that are equal, such as 1 and 1.0.
func CanonicalScalar(s string) string {
	if IsNumber(s) {
		return WithoutTrailingZeros(s)
	}
	return s
}

// Element returns the text of an array element, or "" if there is none. A negative i counts from the end.
func Element(s string, i int64) string {
	if !strings.HasPrefix(s, "[") {
		return ""
	}
	if i < 0 {
		i += ArrayLength(s)
	}
	for value, s := Next(s); value != ""; value, s = Next(s) {
		i--
		if i == -1 {
			return value
		}
	}
	return ""
}

// Contains reports whether s @> part, for two jsonb values in text form. The caller handles the special case that
// a top-level array contains a bare scalar. The check can take quadratic time, so it returns false early if the
// statement is canceled, and the caller must check limiter.Interrupted.
func Contains(limiter limit.Limiter, s, part string) bool {
	switch {
	case s == part:
		return true
	case IsNumber(s) && IsNumber(part):
		return WithoutTrailingZeros(s) == WithoutTrailingZeros(part)
	case s[0] != part[0] || (s[0] != '[' && s[0] != '{'):
		return false
	}
	for wanted, rest := Next(part); wanted != ""; wanted, rest = Next(rest) {
		if limiter.Interrupted() != nil {
			return false
		}
		if part[0] == '[' {
			if !HasElement(limiter, s, wanted) {
				return false
			}
			continue
		}
		key, _ := Unquote(wanted) // cannot fail, because stored jsonb has only valid escapes
		mine := jsonbField(s, key)
		wanted, rest = Next(rest)
		if mine == "" || !Contains(limiter, mine, wanted) {
			return false
		}
	}
	return true
}

// IsNumber reports whether the text of a value is that of a number.
func IsNumber(s string) bool { return s[0] == '-' || ascii.IsDigit(s[0]) }

// HasElement reports whether an element of a jsonb array contains part. See Contains.
func HasElement(limiter limit.Limiter, array, part string) bool {
	for value, rest := Next(array); value != "" && limiter.Interrupted() == nil; value, rest = Next(rest) {
		if Contains(limiter, value, part) {
			return true
		}
	}
	return false
}

// LazyLevels is the depth to which lazyJSON puts off parsing. Each of those levels scans its text once more.
const LazyLevels = 4

// Lazy returns the value of a jsonb text. If that is an array or an object, its Items or Fields must be read only
// after a call of parsed. The result is not safe for concurrent use.
func Lazy(text string, levels int8) Value {
	switch {
	case levels > 0 && strings.HasPrefix(text, "{"):
		return Value{Kind: Object, Raw: text, unparsed: levels}
	case levels > 0 && strings.HasPrefix(text, "["):
		return Value{Kind: Array, Raw: text, unparsed: levels}
	}
	p := parser{text: text, build: true}
	v, _ := p.value("JSON value") // The text of a jsonb is valid.
	return v
}

// OpenJSONB returns the value of a jsonb text with its Items or Fields. Those of inner arrays and objects must be read
// only after a call of Open. The result is not safe for concurrent use.
func OpenJSONB(text string) *Value { return new(Lazy(text, LazyLevels)).Parsed() }

// Open fills in the Items or Fields of a part of the result of OpenJSONB, and returns v.
func (v *Value) Open() *Value { return v.Parsed() }

// Parsed fills in the Items or Fields of v if it lacks them, and returns v.
func (v *Value) Parsed() *Value {
	if v.unparsed == 0 {
		return v
	}
	if v.Kind == Array {
		v.Items = make([]Value, 0, likelyChildren(v.Raw))
	} else {
		v.Fields = make([]Member, 0, likelyChildren(v.Raw))
	}
	for key, value := range Members(v.Raw) {
		child := Lazy(value, v.unparsed-1)
		if v.Kind == Array {
			v.Items = append(v.Items, child)
		} else {
			name, _ := (&parser{text: key, build: true}).string()
			v.Fields = append(v.Fields, Member{name, child})
		}
	}
	v.unparsed = 0
	return v
}

// HasKey reports whether key is a field of the object, a string in the array, or the string itself.
func HasKey(limiter limit.Limiter, text, key string) bool {
	if text[0] == '{' {
		return jsonbField(text, key) != ""
	}
	quoted := string(AppendString(nil, key))
	return text == quoted || (text[0] == '[' && HasElement(limiter, text, quoted))
}

// Unquote returns the value of the JSON text of a string, and the text of any other value unchanged.
func Unquote(s string) (string, error) {
	switch {
	case len(s) < 2 || s[0] != '"':
		return s, nil
	case strings.IndexByte(s, '\\') < 0:
		return s[1 : len(s)-1], nil
	}
	v, err := Parse(s)
	if err != nil {
		return "", err
	}
	return v.String, nil
}
