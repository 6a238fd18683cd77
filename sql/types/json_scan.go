package types

import (
	"iter"
	"strconv"
	"strings"
)

// Operators that extract one part of a stored JSON value scan its text, without building a tree.

var jsonStructure = [256]bool{'"': true, '{': true, '[': true, '}': true, ']': true, ',': true, ':': true}

// skipJSON returns the text after the first value of a valid JSON text.
func skipJSON(s string) string {
	depth := 0
	for i := 0; i < len(s); i++ {
		if !jsonStructure[s[i]] {
			continue
		}
		switch s[i] {
		case '"':
			i = closingQuote(s, i+1)
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth < 0 {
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

// nextJSON returns the value after a bracket, comma or colon, and the remaining text. It returns "" at the end of the
// array or object.
func nextJSON(s string) (value, rest string) {
	if s == "" || s[0] == '}' || s[0] == ']' {
		return "", ""
	}
	rest = skipJSON(s[1:])
	return trimSpace(s[1 : len(s)-len(rest)]), rest
}

// jsonField returns the text of the value that the JSON object s has for key, or "" if there is none. If the key occurs
// more than once, the last value wins. The caller sets binary for jsonb.
func jsonField(s, key string, binary bool) (found string, err error) {
	if binary {
		return jsonbField(s, key), nil
	}
	if !strings.HasPrefix(s, "{") {
		return "", nil
	}
	for name, s := nextJSON(s); len(name) >= 2 && s != ""; name, s = nextJSON(s) {
		text := name[1 : len(name)-1]
		if len(text) >= len(key) && strings.IndexByte(text, '\\') >= 0 {
			unescaped, err := jsonAsText(name)
			if err != nil {
				return "", err
			}
			text = unescaped.S
		}
		if text != key {
			s = skipJSON(s[1:])
		} else {
			found, s = nextJSON(s)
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
			quoted := AppendJSONString(nil, key)
			key = string(quoted[1 : len(quoted)-1])
			break
		}
	}
	at := indexOfMember(s, key)
	if at < 0 {
		return ""
	}
	value, _ := nextJSON(s[at+len(key)+len(`""`):])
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

// JSONArrayLength returns the number of elements in the valid text of an array.
func JSONArrayLength(s string) (n int64) {
	for value, s := nextJSON(s); value != ""; value, s = nextJSON(s) {
		n++
	}
	return n
}

// JSONMembers yields the keys and values of an object, or the elements of an array with empty keys. s must be valid.
// The keys and values are in JSON form.
func JSONMembers(s string) iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for value, rest := nextJSON(s); value != ""; value, rest = nextJSON(rest) {
			key := ""
			if s[0] == '{' {
				key = value
				value, rest = nextJSON(rest)
			}
			if !yield(key, value) {
				return
			}
		}
	}
}

// CanonicalJSONScalar returns the same text for all jsonb scalars that are equal, such as 1 and 1.0.
func CanonicalJSONScalar(s string) string {
	if isJSONNumber(s) {
		return withoutTrailingZeros(s)
	}
	return s
}

// jsonElement returns the text of an array element, or "" if there is none. A negative i counts from the end.
func jsonElement(s string, i int64) string {
	if !strings.HasPrefix(s, "[") {
		return ""
	}
	if i < 0 {
		i += JSONArrayLength(s)
	}
	for value, s := nextJSON(s); value != ""; value, s = nextJSON(s) {
		if i--; i == -1 {
			return value
		}
	}
	return ""
}

// jsonAt returns the text at a path of keys and indexes, or "" if there is none.
func jsonAt(ctx *Context, s string, path []Datum, binary bool) (_ string, err error) {
	for _, step := range path {
		if err := ctx.Interrupted(); err != nil {
			return "", err
		}
		if step.Null || s == "" {
			return "", err
		}
		if s[0] != '[' {
			s, err = jsonField(s, step.S, binary)
		} else if i, invalid := strconv.ParseInt(strings.TrimLeft(step.S, " \t\n\v\f\r"), 10, 32); invalid == nil {
			s = jsonElement(s, i)
		} else {
			s = ""
		}
	}
	return s, err
}

// jsonAsText converts a value's JSON text as ->> does. A string is unquoted, and null or a missing value becomes NULL.
func jsonAsText(s string) (Datum, error) {
	switch {
	case s == "" || s == "null":
		return DNull, nil
	case s[0] != '"' || len(s) < 2:
		return String(s), nil
	case strings.IndexByte(s, '\\') < 0:
		return String(s[1 : len(s)-1]), nil
	}
	v, err := mustJSON(s)
	if err != nil {
		return DNull, err
	}
	return String(v.String), nil
}

// jsonbContains reports whether s @> part, for two jsonb values in text form. The caller handles the special case that
// a top-level array contains a bare scalar. The check can take quadratic time, so it returns false early if the
// statement is canceled, and the caller must check ctx.Interrupted.
func jsonbContains(ctx *Context, s, part string) bool {
	switch {
	case s == part:
		return true
	case isJSONNumber(s) && isJSONNumber(part):
		return withoutTrailingZeros(s) == withoutTrailingZeros(part)
	case s[0] != part[0] || s[0] != '[' && s[0] != '{':
		return false
	}
	for wanted, rest := nextJSON(part); wanted != ""; wanted, rest = nextJSON(rest) {
		if ctx.Interrupted() != nil {
			return false
		}
		if part[0] == '[' {
			if !jsonbHasElement(ctx, s, wanted) {
				return false
			}
			continue
		}
		key, _ := jsonAsText(wanted) // cannot fail, because stored jsonb has only valid escapes
		mine := jsonbField(s, key.S)
		if wanted, rest = nextJSON(rest); mine == "" || !jsonbContains(ctx, mine, wanted) {
			return false
		}
	}
	return true
}

func isJSONNumber(s string) bool { return s[0] == '-' || isDigit(s[0]) }

func jsonbHasElement(ctx *Context, array, part string) bool {
	for value, rest := nextJSON(array); value != "" && ctx.Interrupted() == nil; value, rest = nextJSON(rest) {
		if jsonbContains(ctx, value, part) {
			return true
		}
	}
	return false
}

// lazyLevels is the depth to which lazyJSON puts off parsing. Each of those levels scans its text once more.
const lazyLevels = 4

// lazyJSON returns the value of a jsonb text. If that is an array or an object, its Items or Fields must be read only
// after a call of parsed. The result is not safe for concurrent use.
func lazyJSON(text string, levels int8) JSONValue {
	switch {
	case levels > 0 && strings.HasPrefix(text, "{"):
		return JSONValue{Kind: JSONObject, Raw: text, unparsed: levels}
	case levels > 0 && strings.HasPrefix(text, "["):
		return JSONValue{Kind: JSONArray, Raw: text, unparsed: levels}
	}
	p := jsonParser{text: text, build: true}
	v, _ := p.value("JSON value") // The text of a jsonb is valid.
	return v
}

// OpenJSONB returns the value of a jsonb text with its Items or Fields. Those of inner arrays and objects must be read
// only after a call of Open. The result is not safe for concurrent use.
func OpenJSONB(text string) *JSONValue { return new(lazyJSON(text, lazyLevels)).parsed() }

// Open fills in the Items or Fields of a part of the result of OpenJSONB, and returns v.
func (v *JSONValue) Open() *JSONValue { return v.parsed() }

// parsed fills in the Items or Fields of v if it lacks them, and returns v.
func (v *JSONValue) parsed() *JSONValue {
	if v.unparsed == 0 {
		return v
	}
	if v.Kind == JSONArray {
		v.Items = make([]JSONValue, 0, likelyChildren(v.Raw))
	} else {
		v.Fields = make([]JSONMember, 0, likelyChildren(v.Raw))
	}
	for key, value := range JSONMembers(v.Raw) {
		child := lazyJSON(value, v.unparsed-1)
		if v.Kind == JSONArray {
			v.Items = append(v.Items, child)
		} else {
			name, _ := (&jsonParser{text: key, build: true}).string()
			v.Fields = append(v.Fields, JSONMember{name, child})
		}
	}
	v.unparsed = 0
	return v
}
