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
			for i++; i < len(s) && s[i] != '"'; i++ {
				if s[i] == '\\' {
					i++
				}
			}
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
// more than once, the last value wins. The caller sets unique for jsonb, which has no duplicate keys, so that the
// search can stop at the first match.
func jsonField(s, key string, unique bool) (found string, err error) {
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
		} else if found, s = nextJSON(s); unique {
			break
		}
	}
	return found, nil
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
func jsonAt(ctx *Context, s string, path []Datum, unique bool) (_ string, err error) {
	for _, step := range path {
		if err := ctx.Interrupted(); err != nil {
			return "", err
		}
		if step.Null || s == "" {
			return "", err
		}
		if s[0] != '[' {
			s, err = jsonField(s, step.S, unique)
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
		mine, _ := jsonField(s, key.S, true)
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
