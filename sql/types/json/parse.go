package json

import (
	"fmt"
	"sort"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// Kind is the kind of a JSON value. The constants are in jsonb's sort order.
type Kind uint8

// The kinds of JSON values.
const (
	Null Kind = iota
	String
	Number
	Boolean
	Array
	Object
)

// Value is a parsed JSON value.
type Value struct {
	Kind Kind
	// unparsed is positive if Items or Fields have not been read from Raw yet, and searched is set once Field has
	// looked into Raw instead. See lazyJSON.
	unparsed int8
	searched bool
	// Raw is the value's text as it was written.
	Raw string
	// String is the value of a JSONString, without escapes.
	String string
	Bool   bool
	Items  []Value  // for an array
	Fields []Member // for an object, in input order and including duplicates
	// Typed is the SQL value to which a caller has converted a string, or nil. This package does not use it.
	Typed any
}

// Member is a field of an object.
type Member struct {
	Key   string
	Value Value
}

// Children yields the fields of an object, or the elements of an array with empty keys.
func (v *Value) Children(yield func(key string, child *Value) bool) {
	for i := range v.Items {
		if !yield("", &v.Items[i]) {
			return
		}
	}
	for i := range v.Fields {
		if !yield(v.Fields[i].Key, &v.Fields[i].Value) {
			return
		}
	}
}

// MaxDepth bounds recursion.
const MaxDepth = 6000

// Parse parses JSON text as the type json does. It returns 22P02 for invalid input.
func Parse(text string) (*Value, error) {
	p := parser{text: text, build: true}
	return p.document()
}

// ParseJSONB is like ParseJSON for the type jsonb, which also rejects \u0000 with 22P05.
func ParseJSONB(text string) (*Value, error) {
	p := parser{text: text, binary: true, build: true}
	return p.document()
}

// Validate returns 22P02 unless a text is valid JSON.
func Validate(text string) error {
	p := parser{text: text}
	_, err := p.document()
	return err
}

// parser reads JSON by recursive descent.
type parser struct {
	text   string
	at     int
	binary bool // parsing jsonb
	build  bool // build a tree instead of only validating
	decode bool // check that Unicode escapes are valid characters, even without build
	// normal, if not nil, is given each token as it is parsed, and writes the document in jsonb's normal form.
	normal *jsonbWriter
	depth  int
}

func (p *parser) document() (*Value, error) {
	p.space()
	v, err := p.value("JSON value")
	if err != nil {
		return nil, err
	}
	p.space()
	if p.at < len(p.text) {
		return nil, p.expected("end of input")
	}
	return &v, nil
}

var jsonSpace = [256]bool{' ': true, '\t': true, '\n': true, '\r': true}

func (p *parser) space() {
	for p.at < len(p.text) && jsonSpace[p.text[p.at]] {
		p.at++
	}
}

// tokenEnd returns the end of the token at p.at, for error messages.
func (p *parser) tokenEnd() int {
	c := p.text[p.at]
	if c >= utf8.RuneSelf || ascii.IsAlpha(c) || ascii.IsDigit(c) || c == '_' || c == '-' {
		n := p.at
		for n < len(p.text) &&
			(p.text[n] >= utf8.RuneSelf || ascii.IsAlphanumeric(p.text[n]) || p.text[n] == '_' || n == p.at) {
			n++
		}
		return n
	}
	if c == '"' {
		q := parser{text: p.text, at: p.at}
		if _, err := q.string(); err == nil {
			return q.at
		}
	}
	return p.at + 1
}

// validToken reports whether a valid token begins at p.at.
func (p *parser) validToken() bool {
	c := p.text[p.at]
	if strings.IndexByte(`{}[],:"`, c) >= 0 {
		return true
	}
	word := p.text[p.at:p.tokenEnd()]
	return word == "true" || word == "false" || word == "null" || ascii.IsDigit(c) || c == '-'
}

func (p *parser) failure(end int, detail string) *pgerror.Error {
	name := "json"
	e := pgerror.New(pgerror.InvalidTextRepresentation, "invalid input syntax for type "+name)
	e.Detail = detail
	e.Where = p.context(end)
	return e
}

// context returns the excerpt of the input that PostgreSQL shows in an error's CONTEXT.
func (p *parser) context(end int) string {
	line, start := 1, 0
	for i := 0; i < end && i < len(p.text); i++ {
		if p.text[i] == '\n' {
			line++
			start = i + 1
		}
	}
	from := start
	for end-from >= 50 {
		_, size := utf8.DecodeRuneInString(p.text[from:])
		from += size
	}
	if from-start <= 3 {
		from = start
	}
	prefix, suffix := "", ""
	if from > start {
		prefix = "..."
	}
	if end < len(p.text) && p.text[end] != '\n' && p.text[end] != '\r' {
		suffix = "..."
	}
	return fmt.Sprintf("JSON data, line %d: %s%s%s", line, prefix, p.text[from:end], suffix)
}

func (p *parser) expected(what string) error {
	if p.at >= len(p.text) {
		return p.failure(len(p.text), "The input string ended unexpectedly.")
	}
	end := p.tokenEnd()
	if c := p.text[p.at]; c == '-' || ascii.IsDigit(c) {
		q := parser{text: p.text, at: p.at}
		if err := q.number(); err != nil {
			return err
		}
		end = q.at
	} else if !p.validToken() {
		return p.failure(end, fmt.Sprintf("Token \"%s\" is invalid.", p.text[p.at:end]))
	}
	if p.text[p.at] == '"' {
		if _, err := (&parser{text: p.text, at: p.at}).string(); err != nil {
			return err
		}
	}
	return p.failure(end, fmt.Sprintf("Expected %s, but found \"%s\".", what, p.text[p.at:end]))
}

func (p *parser) value(what string) (Value, error) {
	start := p.at
	if p.at >= len(p.text) {
		return Value{}, p.expected(what)
	}
	var v Value
	var err error
	switch c := p.text[p.at]; {
	case c == '{':
		v, err = p.object()
	case c == '[':
		v, err = p.array()
	case c == '"':
		v.Kind = String
		v.String, err = p.string()
	case c == '-' || ascii.IsDigit(c):
		v.Kind = Number
		err = p.number()
	default:
		end := p.tokenEnd()
		switch p.text[p.at:end] {
		case "true":
			v = Value{Kind: Boolean, Bool: true}
		case "false":
			v = Value{Kind: Boolean}
		case "null":
		default:
			return v, p.expected(what)
		}
		p.at = end
	}
	v.Raw = p.text[start:p.at]
	if err != nil {
		return v, err
	}
	return v, p.normal.value(&v)
}

func (p *parser) enter() error {
	p.depth++
	if p.depth > MaxDepth {
		return pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded")
	}
	return nil
}

// likelyChildren returns the capacity with which to begin the list of the members or elements of a text.
func likelyChildren(text string) int { return min(1+strings.Count(text[:min(len(text), 512)], ","), 8) }

func (p *parser) object() (Value, error) {
	v := Value{Kind: Object}
	if err := p.enter(); err != nil {
		return v, err
	}
	defer func() { p.depth-- }()
	p.at++
	p.space()
	firstMember := p.normal.beginObject()
	if p.at < len(p.text) && p.text[p.at] == '}' {
		p.at++
		return v, p.normal.endObject(firstMember)
	}
	if p.build && p.depth == 1 {
		v.Fields = make([]Member, 0, likelyChildren(p.text))
	}
	for first := true; ; first = false {
		p.space()
		if p.at >= len(p.text) || p.text[p.at] != '"' {
			if first {
				return v, p.expected(`string or "}"`)
			}
			return v, p.expected("string")
		}
		key, err := p.string()
		if err != nil {
			return v, err
		}
		p.space()
		if p.at >= len(p.text) || p.text[p.at] != ':' {
			return v, p.expected(`":"`)
		}
		p.at++
		p.space()
		p.normal.beginMember(key)
		item, err := p.value("JSON value")
		if err != nil {
			return v, err
		}
		p.normal.endMember()
		if p.build {
			v.Fields = append(v.Fields, Member{key, item})
		}
		p.space()
		if p.at < len(p.text) && p.text[p.at] == '}' {
			p.at++
			return v, p.normal.endObject(firstMember)
		}
		if p.at >= len(p.text) || p.text[p.at] != ',' {
			return v, p.expected(`"," or "}"`)
		}
		p.at++
		p.normal.punctuation(", ")
	}
}

func (p *parser) array() (Value, error) {
	v := Value{Kind: Array}
	if err := p.enter(); err != nil {
		return v, err
	}
	defer func() { p.depth-- }()
	p.at++
	p.space()
	p.normal.punctuation("[")
	if p.at < len(p.text) && p.text[p.at] == ']' {
		p.at++
		p.normal.punctuation("]")
		return v, nil
	}
	for {
		p.space()
		item, err := p.value("JSON value")
		if err != nil {
			return v, err
		}
		if p.build {
			v.Items = append(v.Items, item)
		}
		p.space()
		if p.at < len(p.text) && p.text[p.at] == ']' {
			p.at++
			p.normal.punctuation("]")
			return v, nil
		}
		if p.at >= len(p.text) || p.text[p.at] != ',' {
			return v, p.expected(`"," or "]"`)
		}
		p.at++
		p.normal.punctuation(", ")
	}
}

func (p *parser) number() error {
	s := p.text
	i := p.at
	if s[i] == '-' {
		i++
	}
	digits := ascii.SpanOf(s[i:], ascii.IsDigit)
	bad := digits == 0 || (digits > 1 && s[i] == '0')
	i += digits
	if i < len(s) && s[i] == '.' {
		n := ascii.SpanOf(s[i+1:], ascii.IsDigit)
		bad = bad || n == 0
		i += 1 + n
	}
	if i < len(s) && s[i]|0x20 == 'e' {
		i++
		if i < len(s) && (s[i] == '+' || s[i] == '-') {
			i++
		}
		n := ascii.SpanOf(s[i:], ascii.IsDigit)
		bad = bad || n == 0
		i += n
	}
	start := i
	for i < len(s) && (ascii.IsAlpha(s[i]) || ascii.IsDigit(s[i]) || s[i] == '_' || s[i] >= utf8.RuneSelf) {
		i++
	}
	if bad || i > start {
		return p.failure(i, fmt.Sprintf("Token \"%s\" is invalid.", s[p.at:i]))
	}
	p.at = i
	return nil
}

// string reads a string and returns its value.
func (p *parser) string() (string, error) {
	start := p.at + 1
	i := start
	for i < len(p.text) && p.text[i] != '"' && p.text[i] != '\\' && p.text[i] >= ' ' {
		i++
	}
	if i < len(p.text) && p.text[i] == '"' {
		p.at = i + 1
		return p.text[start:i], nil
	}
	b := []byte(p.text[start:i])
	high := rune(0) // the first half of a surrogate pair
	for {
		if i >= len(p.text) {
			return "", p.failure(len(p.text), fmt.Sprintf("Token \"%s\" is invalid.", p.text[p.at:]))
		}
		c := p.text[i]
		if high != 0 && (c != '\\' || i+1 >= len(p.text) || p.text[i+1] != 'u') {
			return "", p.failure(i, "Unicode low surrogate must follow a high surrogate.")
		}
		switch {
		case c == '"':
			p.at = i + 1
			return string(b), nil
		case c < ' ':
			return "", p.failure(i, fmt.Sprintf("Character with value 0x%02x must be escaped.", c))
		case c != '\\':
			b = append(b, c)
			i++
			continue
		}
		i++
		if i >= len(p.text) {
			return "", p.failure(len(p.text), fmt.Sprintf("Token \"%s\" is invalid.", p.text[p.at:]))
		}
		if p.text[i] == 'u' {
			r, err := p.unicodeEscape(i)
			if err != nil {
				return "", err
			}
			i += 5
			if b, high, err = p.appendUnicode(b, r, high, i); err != nil {
				return "", err
			}
			continue
		}
		n := strings.IndexByte(`"\/bfnrt`, p.text[i])
		if n < 0 {
			_, size := utf8.DecodeRuneInString(p.text[i:])
			return "", p.failure(i+size, fmt.Sprintf("Escape sequence \"\\%s\" is invalid.", p.text[i:i+size]))
		}
		b = append(b, "\"\\/\b\f\n\r\t"[n])
		i++
	}
}

func (p *parser) unicodeEscape(i int) (rune, error) {
	r := rune(0)
	for n := 1; n <= 4; n++ {
		if i+n >= len(p.text) {
			return 0, p.failure(len(p.text), fmt.Sprintf("Token \"%s\" is invalid.", p.text[p.at:]))
		}
		digit, ok := ascii.HexDigit(p.text[i+n])
		if !ok {
			_, size := utf8.DecodeRuneInString(p.text[i+n:])
			return 0, p.failure(i+n+size, `"\u" must be followed by four hexadecimal digits.`)
		}
		r = r<<4 | rune(digit)
	}
	return r, nil
}

func (p *parser) appendUnicode(b []byte, r, high rune, end int) ([]byte, rune, error) {
	switch {
	case !p.build && !p.binary && !p.decode: // The json type does not interpret escapes.
		return b, 0, nil
	case r >= 0xd800 && r < 0xdc00:
		if high != 0 {
			return b, 0, p.failure(end, "Unicode high surrogate must not follow a high surrogate.")
		}
		return b, r, nil
	case r >= 0xdc00 && r < 0xe000:
		if high == 0 {
			return b, 0, p.failure(end, "Unicode low surrogate must follow a high surrogate.")
		}
		r = utf16.DecodeRune(high, r)
	case high != 0:
		return b, 0, p.failure(end, "Unicode low surrogate must follow a high surrogate.")
	case r == 0:
		e := pgerror.New(pgerror.UntranslatableCharacter, "unsupported Unicode escape sequence")
		e.Detail, e.Where = `\u0000 cannot be converted to text.`, p.context(end)
		return b, 0, e
	}
	return utf8.AppendRune(b, r), 0, nil
}

// AppendString appends s as a JSON string literal.
func AppendString(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0 // of the characters that have not been appended yet
	for i, c := range []byte(s) {
		if c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		b, start = append(b, s[start:i]...), i+1
		switch {
		case c >= ' ':
			b = append(b, '\\', c)
		case c == '\b':
			b = append(b, `\b`...)
		case c == '\f':
			b = append(b, `\f`...)
		case c == '\n':
			b = append(b, `\n`...)
		case c == '\r':
			b = append(b, `\r`...)
		case c == '\t':
			b = append(b, `\t`...)
		default:
			b = fmt.Appendf(b, `\u%04x`, c)
		}
	}
	return append(append(b, s[start:]...), '"')
}

// AppendJSONB appends the value in jsonb's normal form: separators are ": " and ", ", keys are ordered by length and
// then bytewise, the last duplicate key wins, and numbers are printed as numerics. It returns 22003 for a number that
// is out of range.
func (v *Value) AppendJSONB(b []byte) ([]byte, error) {
	if v.unparsed > 0 {
		return append(b, v.Raw...), nil
	}
	switch v.Kind {
	case String:
		return AppendString(b, v.String), nil
	case Number:
		if isNormalNumber(v.Raw) {
			break
		}
		d, err := decimal.FromText(v.Raw)
		if err != nil {
			return nil, err
		}
		return decimal.AppendText(b, d), nil
	case Array:
		b = append(b, '[')
		var err error
		for i := range v.Items {
			if i > 0 {
				b = append(b, ", "...)
			}
			if b, err = v.Items[i].AppendJSONB(b); err != nil {
				return nil, err
			}
		}
		return append(b, ']'), nil
	case Object:
		b = append(b, '{')
		var err error
		for i, f := range v.sortedFields() {
			if i > 0 {
				b = append(b, ", "...)
			}
			b = append(AppendString(b, f.Key), ": "...)
			if b, err = f.Value.AppendJSONB(b); err != nil {
				return nil, err
			}
		}
		return append(b, '}'), nil
	}
	return append(b, v.Raw...), nil
}

// sortedFields returns the fields in jsonb's order, keeping the last of any duplicates.
func (v *Value) sortedFields() []Member {
	sorted := true
	for i := 1; i < len(v.Fields) && sorted; i++ {
		sorted = CompareKeys(v.Fields[i-1].Key, v.Fields[i].Key) < 0
	}
	if sorted {
		return v.Fields
	}
	fields := append([]Member{}, v.Fields...)
	sort.SliceStable(fields, func(i, j int) bool { return CompareKeys(fields[i].Key, fields[j].Key) < 0 })
	kept := fields[:0]
	for i, f := range fields {
		if i+1 < len(fields) && fields[i+1].Key == f.Key {
			continue
		}
		kept = append(kept, f)
	}
	return kept
}

// CompareKeys orders the keys of an object as jsonb does: by length, and then by bytes.
func CompareKeys(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return strings.Compare(a, b)
}
