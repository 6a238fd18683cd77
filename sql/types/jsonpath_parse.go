package types

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/regex"
)

// A jsonpath is stored in PostgreSQL's output form, with names quoted and operations parenthesized. It is parsed again
// when it is used.

// pathKind is the kind of a jsonpath node.
type pathKind uint8

const (
	pathNull pathKind = iota
	pathString
	pathNumber
	pathBool
	pathRoot     // $
	pathCurrent  // @
	pathVariable // $name
	pathLast     // last
	pathKey      // .name
	pathAnyKey   // .*
	pathDeep     // .**{first to last}
	pathIndexes  // a list of subscripts and ranges, as in [1, 3 to 5]
	pathAnyIndex // [*]
	pathFilter   // ?(left)
	pathMethod   // .text()
	pathArithmetic
	pathSign
	pathComparison
	pathStartsWith
	pathLikeRegex
	pathAnd
	pathOr
	pathNot
	pathIsUnknown
	pathExists
)

// pathItem is a node of a jsonpath: an operation or an accessor, linked to the accessors that follow it.
type pathItem struct {
	kind        pathKind
	text        string   // name, literal, operator, or the pattern of like_regex
	flags       string   // for like_regex
	modifiers   []string // the integer arguments of a method
	left, right *pathItem
	// indexes holds the start and end of each subscript range. The end is nil for a single subscript.
	indexes [][2]*pathItem
	// first and last are the level range of **. The value deepest represents the keyword last.
	first, last int64
	next        *pathItem
}

const deepest = 1<<32 - 1

// isPredicate reports whether the node evaluates to true, false or unknown.
func (p *pathItem) isPredicate() bool { return p.kind >= pathComparison && p.next == nil }

// maxPathItems bounds the recursion over a path.
const maxPathItems = 10000

type pathToken struct {
	kind byte // i(dentifier), s(tring), n(umber), v(ariable), 0 at the end, else an operator
	text string
	raw  string
}

type pathParser struct {
	ctx    *Context
	bytes  int64 // reserved so far
	text   string
	at     int
	token  pathToken
	err    error
	items  int
	depth  int // the nesting depth of subscripts, in which last is allowed
	filter int // the nesting depth of filters, in which @ is allowed
}

// jsonPath is a parsed path.
type jsonPath struct {
	lax  bool
	root *pathItem
}

func parseJSONPathText(ctx *Context, text string) (Datum, error) {
	p, err := compileJSONPath(ctx, text)
	if err != nil {
		return DNull, err
	}
	var b []byte
	if !p.lax {
		b = append(b, "strict "...)
	}
	return String(string(p.root.append(b, false, true))), nil
}

var compiledPaths regex.Cache[string, *jsonPath]

// compileJSONPath parses a path. The result may be shared, and must not be changed.
func compileJSONPath(ctx *Context, text string) (*jsonPath, error) {
	return regex.Cached(&compiledPaths, text, func(text string) (*jsonPath, error) { return readJSONPath(ctx, text) })
}

func readJSONPath(ctx *Context, text string) (*jsonPath, error) {
	p := &pathParser{ctx: ctx, text: text}
	p.advance()
	if p.token.kind == 0 && p.err == nil {
		return nil, invalidInput(JSONPath, text)
	}
	path := &jsonPath{lax: true}
	if p.keyword("strict") {
		path.lax = false
	} else {
		p.keyword("lax")
	}
	path.root = p.or()
	if p.token.kind != 0 {
		p.syntax()
	}
	return path, p.err
}

func (p *pathParser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
	p.token = pathToken{}
	p.at = len(p.text)
}

// syntax reports a syntax error at the next token. Like PostgreSQL's scanner, it quotes the character that ended a
// word, or the closing quote of a string.
func (p *pathParser) syntax() {
	near := p.token.raw
	switch p.token.kind {
	case 'i':
		near = ""
		if p.at < len(p.text) && ascii.IsSpace(p.text[p.at]) {
			near = p.text[p.at : p.at+1]
		}
	case 's':
		near = "\""
	}
	p.syntaxErrorNear("syntax error", near)
}

func (p *pathParser) syntaxErrorNear(what, near string) {
	if near == "" {
		p.fail(pgerror.Newf(pgerror.Syntax, "%s at end of jsonpath input", what))
		return
	}
	p.fail(pgerror.Newf(pgerror.Syntax, "%s at or near \"%s\" of jsonpath input", what, near))
}

const pathSpecials = "?%$.[]{}()|&!=<>@#,*:-+/\\\" \t\n\r\f"

// advance reads the next token.
func (p *pathParser) advance() {
	for p.at < len(p.text) {
		if strings.IndexByte(" \t\n\r\f", p.text[p.at]) >= 0 {
			p.at++
		} else if strings.HasPrefix(p.text[p.at:], "/*") {
			end := strings.Index(p.text[p.at+2:], "*/")
			if end < 0 {
				p.syntaxErrorNear("unexpected end of comment", "")
				return
			}
			p.at += end + 4
		} else {
			break
		}
	}
	if p.at >= len(p.text) {
		p.token = pathToken{}
		return
	}
	start := p.at
	c := p.text[start]
	t := pathToken{kind: c}
	switch {
	case c == '"':
		t.kind, t.text = 's', p.quoted()
	case ascii.IsDigit(c) || (c == '.' && start+1 < len(p.text) && ascii.IsDigit(p.text[start+1])):
		t.kind, t.text = 'n', p.number()
	case c == '$' && start+1 < len(p.text) && p.text[start+1] == '"':
		p.at++
		t.kind, t.text = 'v', p.quoted()
	case c == '$' && start+1 < len(p.text) && p.text[start+1] != '\\' &&
		strings.IndexByte(pathSpecials, p.text[start+1]) < 0:
		p.at++
		t.kind, t.text = 'v', p.identifier()
	case c == '\\' || strings.IndexByte(pathSpecials, c) < 0:
		t.kind, t.text = 'i', p.identifier()
	default:
		p.at++
		for _, two := range []string{"==", "!=", "<>", "<=", ">=", "&&", "||", "**"} {
			if strings.HasPrefix(p.text[start:], two) {
				p.at = start + 2
			}
		}
		t.kind, t.text = 'o', p.text[start:p.at]
	}
	if p.err != nil {
		return
	}
	t.raw = p.text[start:p.at]
	p.token = t
}

func (p *pathParser) number() string {
	start := p.at
	digits := func() {
		p.at += ascii.SpanOf(p.text[p.at:], func(c byte) bool { return ascii.IsDigit(c) || c == '_' })
	}
	if hasBasePrefix(p.text[start:]) && p.text[start+2] != '_' {
		p.at += ascii.SpanOf(p.text[start:], func(c byte) bool { return strings.IndexByte(pathSpecials, c) < 0 })
		return p.numberSince(start)
	}
	digits()
	if whole := p.text[start:p.at]; len(whole) > 1 && whole[0] == '0' {
		p.syntaxErrorNear("trailing junk after numeric literal", whole[:2])
		return ""
	}
	if p.at < len(p.text) && p.text[p.at] == '.' {
		p.at++
		digits()
	}
	if p.at < len(p.text) && p.text[p.at]|0x20 == 'e' {
		mark := p.at
		p.at++
		if p.at < len(p.text) && (p.text[p.at] == '+' || p.text[p.at] == '-') {
			p.at++
		}
		first := p.at
		if digits(); p.at == first {
			p.at = min(first, len(p.text))
			p.syntaxErrorNear("trailing junk after numeric literal", p.text[start:mark+1])
			return ""
		}
	}
	if p.at < len(p.text) && strings.IndexByte(pathSpecials, p.text[p.at]) < 0 {
		_, size := utf8.DecodeRuneInString(p.text[p.at:])
		p.syntaxErrorNear("trailing junk after numeric literal", p.text[start:p.at+size])
		return ""
	}
	return p.numberSince(start)
}

// numberSince returns the output form of the number that has just been read.
func (p *pathParser) numberSince(start int) string {
	d, err := parseNumeric(p.text[start:p.at])
	switch {
	case err == nil:
		return string(decimal.AppendText(nil, d.Decimal()))
	case pgerror.Code(err) == pgerror.InvalidTextRepresentation:
		p.syntaxErrorNear("trailing junk after numeric literal", p.text[start:p.at])
	default:
		p.fail(err)
	}
	return ""
}

func (p *pathParser) identifier() string {
	var b []byte
	for p.at < len(p.text) {
		c := p.text[p.at]
		if c == '\\' {
			b = p.escape(b)
			if p.err != nil {
				return ""
			}
			continue
		}
		if strings.IndexByte(pathSpecials, c) >= 0 {
			break
		}
		b = append(b, c)
		p.at++
	}
	return string(b)
}

func (p *pathParser) quoted() string {
	var b []byte
	for p.at++; p.at < len(p.text); {
		switch c := p.text[p.at]; c {
		case '"':
			p.at++
			return string(b)
		case '\\':
			b = p.escape(b)
			if p.err != nil {
				return ""
			}
		default:
			b = append(b, c)
			p.at++
		}
	}
	p.syntaxErrorNear("unexpected end of quoted string", "")
	return ""
}

// escape reads what follows a backslash.
func (p *pathParser) escape(b []byte) []byte {
	start := p.at
	p.at += 2
	if p.at > len(p.text) {
		p.syntaxErrorNear("unexpected end after backslash", "")
		return b
	}
	digits := ""
	switch c := p.text[p.at-1]; c {
	case 'b', 'f', 'n', 'r', 't', 'v':
		return append(b, "\b\f\n\r\t\v"[strings.IndexByte("bfnrtv", c)])
	case 'x':
		digits = p.text[p.at:min(p.at+2, len(p.text))]
		p.at += len(digits)
	case 'u':
		if strings.HasPrefix(p.text[p.at:], "{") {
			end := strings.IndexByte(p.text[p.at:], '}')
			if end < 0 {
				end = 0
			}
			digits = p.text[min(p.at+1, p.at+end) : p.at+end]
			p.at += end + 1
		} else {
			digits = p.text[p.at:min(p.at+4, len(p.text))]
			p.at += len(digits)
			if r, err := strconv.ParseUint(digits, 16, 32); err == nil && r>>10 == 0xd800>>10 &&
				strings.HasPrefix(p.text[p.at:], `\u`) && p.at+6 <= len(p.text) {
				if low, err := strconv.ParseUint(p.text[p.at+2:p.at+6], 16, 32); err == nil && low>>10 == 0xdc00>>10 {
					p.at += 6
					return utf8.AppendRune(b, rune(0x10000+(r&0x3ff)<<10+low&0x3ff))
				}
			}
		}
	default:
		_, size := utf8.DecodeRuneInString(p.text[p.at-1:])
		p.at += size - 1
		return append(b, p.text[start+1:p.at]...)
	}
	p.at = min(p.at, len(p.text))
	r, err := strconv.ParseUint(digits, 16, 32)
	if err != nil || r > utf8.MaxRune || r>>11 == 0xd800>>11 {
		p.syntaxErrorNear("invalid unicode sequence", p.text[start:p.at])
		return b
	}
	if r == 0 {
		p.fail(
			pgerror.New(pgerror.UntranslatableCharacter, "unsupported Unicode escape sequence").
				WithDetail("\\u0000 cannot be converted to text."),
		)
	}
	return utf8.AppendRune(b, rune(r))
}

// keyword consumes the next token if it is the given word, and reports whether it did.
func (p *pathParser) keyword(word string) bool {
	if p.token.kind == 'i' && strings.EqualFold(p.token.text, word) {
		p.advance()
		return true
	}
	return false
}

func (p *pathParser) operator(symbol string) bool {
	if p.token.kind == 'o' && p.token.text == symbol {
		p.advance()
		return true
	}
	return false
}

func (p *pathParser) expect(symbol string) {
	if !p.operator(symbol) {
		p.syntax()
	}
}

func (p *pathParser) item(i pathItem) *pathItem {
	p.items++
	if p.items > maxPathItems {
		p.fail(pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded"))
	}
	// itemBytes is far more than a pathItem takes, because it also covers the stack frames of the recursive parser. The
	// text is counted separately, because a number such as 1e1000 is stored in expanded form.
	const itemBytes = 2048
	p.bytes += itemBytes + 3*int64(len(i.text))
	if err := p.ctx.Reserve(p.bytes); err != nil {
		p.fail(err)
	}
	return &i
}

// predicate reports a syntax error unless its operand is a predicate. The method value does the opposite.
func (p *pathParser) predicate(i *pathItem) *pathItem {
	if p.err == nil && !i.isPredicate() {
		p.syntax()
	}
	return i
}

func (p *pathParser) value(i *pathItem) *pathItem {
	if p.err == nil && i.isPredicate() {
		p.syntax()
	}
	return i
}

func (p *pathParser) or() *pathItem {
	left := p.and()
	for p.operator("||") {
		left = p.item(pathItem{kind: pathOr, text: "||", left: p.predicate(left), right: p.predicate(p.and())})
	}
	return left
}

func (p *pathParser) and() *pathItem {
	left := p.not()
	for p.operator("&&") {
		left = p.item(pathItem{kind: pathAnd, text: "&&", left: p.predicate(left), right: p.predicate(p.not())})
	}
	return left
}

func (p *pathParser) not() *pathItem {
	if p.operator("!") {
		if p.token.text != "(" && !strings.EqualFold(p.token.text, "exists") {
			p.syntax()
		}
		return p.item(pathItem{kind: pathNot, left: p.predicate(p.primary())})
	}
	return p.comparison()
}

func (p *pathParser) comparison() *pathItem {
	left := p.sum()
	if p.token.kind == 'o' {
		operator := p.token.text
		switch operator {
		case "<>":
			operator = "!="
		case "==", "!=", "<", "<=", ">", ">=":
		default:
			return left
		}
		p.advance()
		return p.item(pathItem{kind: pathComparison, text: operator, left: p.value(left), right: p.value(p.sum())})
	}
	switch {
	case p.keyword("starts"):
		if !p.keyword("with") {
			p.syntax()
		}
		if p.token.kind != 's' && p.token.kind != 'v' {
			p.syntax()
		}
		return p.item(pathItem{kind: pathStartsWith, text: "starts with", left: p.value(left), right: p.primary()})
	case p.keyword("like_regex"):
		if p.token.kind != 's' {
			p.syntax()
		}
		i := p.item(pathItem{kind: pathLikeRegex, text: p.token.text, left: p.value(left)})
		if p.advance(); p.keyword("flag") {
			if p.token.kind != 's' {
				p.syntax()
			}
			i.flags = p.regexFlags(p.token.text)
			p.advance()
		}
		if p.err == nil {
			if _, err := regex.Compile(p.ctx, i.text, pathExpressionOptions(i.flags)); err != nil {
				p.fail(err)
			}
		}
		return i
	}
	return left
}

// regexFlags validates the flags of like_regex, and returns them in canonical order without duplicates.
func (p *pathParser) regexFlags(flags string) string {
	for i := range len(flags) {
		if strings.IndexByte("ismxq", flags[i]) < 0 {
			_, size := utf8.DecodeRuneInString(flags[i:])
			p.fail(pgerror.New(pgerror.Syntax, "invalid input syntax for type jsonpath").
				WithDetail("Unrecognized flag character \"%s\" in LIKE_REGEX predicate.", flags[i:i+size]))
			return ""
		}
	}
	var b []byte
	for _, flag := range []byte("ismxq") {
		if strings.IndexByte(flags, flag) >= 0 {
			b = append(b, flag)
		}
	}
	if strings.Contains(flags, "x") && !strings.Contains(flags, "q") {
		p.fail(
			pgerror.New(pgerror.FeatureNotSupported,
				"XQuery \"x\" flag (expanded regular expressions) is not implemented"),
		)
	}
	return string(b)
}

// pathExpressionOptions turns XQuery's flags into PostgreSQL's.
func pathExpressionOptions(flags string) regex.Options {
	has := func(flag string) bool { return strings.Contains(flags, flag) }
	return regex.Options{
		IgnoreCase: has("i"), Literal: has("q"), DotExcludesNewline: !has("s") && !has("q"),
		LineAnchors: has("m") && !has("q"),
	}
}

func (p *pathParser) sum() *pathItem {
	left := p.product()
	for p.token.kind == 'o' && (p.token.text == "+" || p.token.text == "-") {
		operator := p.token.text
		p.advance()
		left = p.item(pathItem{kind: pathArithmetic, text: operator, left: p.value(left), right: p.value(p.product())})
	}
	return left
}

func (p *pathParser) product() *pathItem {
	left := p.signed()
	for p.token.kind == 'o' && (p.token.text == "*" || p.token.text == "/" || p.token.text == "%") {
		operator := p.token.text
		p.advance()
		left = p.item(pathItem{kind: pathArithmetic, text: operator, left: p.value(left), right: p.value(p.signed())})
	}
	return left
}

func (p *pathParser) signed() *pathItem {
	if p.token.kind != 'o' || (p.token.text != "+" && p.token.text != "-") {
		return p.primary()
	}
	i := p.item(pathItem{kind: pathSign, text: p.token.text})
	p.advance()
	i.left = p.value(p.signed())
	if p.err == nil && i.left.kind == pathNumber && i.left.next == nil {
		if i.text == "-" && strings.Trim(i.left.text, "0.") != "" {
			if rest, negative := strings.CutPrefix(i.left.text, "-"); negative {
				i.left.text = rest
			} else {
				i.left.text = "-" + i.left.text
			}
		}
		return i.left
	}
	return i
}

// primary parses a literal, a variable or a parenthesized expression, with its accessors.
func (p *pathParser) primary() *pathItem {
	i := p.item(pathItem{text: p.token.text})
	switch t := p.token; {
	case t.kind == 's':
		i.kind = pathString
	case t.kind == 'n':
		i.kind = pathNumber
	case t.kind == 'v':
		i.kind = pathVariable
	case t.kind == 'i' && t.text == "null":
		i.kind = pathNull
	case t.kind == 'i' && (t.text == "true" || t.text == "false"):
		i.kind = pathBool
	case t.kind == 'i' && strings.EqualFold(t.text, "last"):
		i.kind = pathLast
		if p.depth == 0 {
			p.fail(pgerror.New(pgerror.Syntax, "LAST is allowed only in array subscripts"))
		}
	case t.kind == 'i' && strings.EqualFold(t.text, "exists"):
		p.advance()
		p.expect("(")
		i.kind, i.left = pathExists, p.value(p.or())
		p.expect(")")
		return i
	case t.raw == "$":
		i.kind = pathRoot
	case t.raw == "@":
		i.kind = pathCurrent
		if p.filter == 0 {
			p.fail(pgerror.New(pgerror.Syntax, "@ is not allowed in root expressions"))
		}
	case t.raw == "(":
		p.advance()
		i = p.or()
		p.expect(")")
		if p.keyword("is") {
			if !p.keyword("unknown") {
				p.syntax()
			}
			return p.item(pathItem{kind: pathIsUnknown, left: p.predicate(i)})
		}
		return p.accessors(i)
	default:
		p.syntax()
		return i
	}
	p.advance()
	return p.accessors(i)
}

func (p *pathParser) accessors(first *pathItem) *pathItem {
	last := first
	for last.next != nil {
		last = last.next
	}
	for p.err == nil && p.token.kind == 'o' {
		switch {
		case p.operator("."):
			last.next = p.member()
		case p.operator("["):
			last.next = p.subscript()
		case p.operator("?"):
			p.expect("(")
			p.filter++
			last.next = p.item(pathItem{kind: pathFilter, left: p.predicate(p.or())})
			p.filter--
			p.expect(")")
		default:
			return first
		}
		last = last.next
	}
	return first
}

func (p *pathParser) member() *pathItem {
	switch {
	case p.operator("*"):
		return p.item(pathItem{kind: pathAnyKey})
	case p.operator("**"):
		i := p.item(pathItem{kind: pathDeep, last: deepest})
		if p.operator("{") {
			i.first = p.level()
			i.last = i.first
			if p.keyword("to") {
				i.last = p.level()
			}
			p.expect("}")
		}
		return i
	case p.token.kind == 'i' || p.token.kind == 's':
		i := p.item(pathItem{kind: pathKey, text: p.token.text})
		word := p.token.kind == 'i'
		p.advance()
		if !word || p.token.raw != "(" {
			return i
		}
		i.kind, i.text = pathMethod, strings.ToLower(i.text)
		switch i.text {
		case "type", "size", "abs", "floor", "ceiling", "double", "keyvalue", "bigint", "boolean", "date", "integer",
			"number", "string":
			return p.methodModifiers(i, 0)
		case "time", "time_tz", "timestamp", "timestamp_tz":
			return p.methodModifiers(i, 1)
		case "decimal":
			return p.methodModifiers(i, 2)
		case "datetime":
			if p.advance(); p.token.kind == 's' {
				i.left = p.item(pathItem{kind: pathString, text: p.token.text})
				p.advance()
			}
			p.expect(")")
			return i
		}
	}
	p.syntax()
	return &pathItem{}
}

// methodModifiers parses the parentheses of a method that has at most the given number of integer arguments.
func (p *pathParser) methodModifiers(method *pathItem, most int) *pathItem {
	p.expect("(")
	for p.err == nil && len(method.modifiers) < most && p.token.raw != ")" {
		if len(method.modifiers) > 0 {
			p.expect(",")
		}
		sign := ""
		if method.text == "decimal" && !p.operator("+") && p.operator("-") {
			sign = "-"
		}
		if !p.atInteger() {
			p.syntax()
		}
		method.modifiers = append(method.modifiers, sign+p.token.text)
		p.advance()
	}
	p.expect(")")
	return method
}

// atInteger reports whether the token is a number without a decimal point or an exponent.
func (p *pathParser) atInteger() bool {
	return p.token.kind == 'n' && (hasBasePrefix(p.token.raw) || !strings.ContainsAny(p.token.raw, ".eE"))
}

func (p *pathParser) level() int64 {
	if p.keyword("last") {
		return deepest
	}
	n, err := strconv.ParseInt(p.token.text, 10, 32)
	if !p.atInteger() || err != nil {
		p.syntax()
	}
	p.advance()
	return n
}

func (p *pathParser) subscript() *pathItem {
	if p.operator("*") {
		p.expect("]")
		return p.item(pathItem{kind: pathAnyIndex})
	}
	i := p.item(pathItem{kind: pathIndexes})
	p.depth++
	defer func() { p.depth-- }()
	for {
		index := [2]*pathItem{p.value(p.sum())}
		if p.keyword("to") {
			index[1] = p.value(p.sum())
		}
		i.indexes = append(i.indexes, index)
		if !p.operator(",") {
			break
		}
	}
	p.expect("]")
	return i
}
