package postgres

import (
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/parser"
)

// Literals holds the plain numbers and strings of a query string, and its fingerprint: the query string with each
// literal replaced by a marker for its kind. Queries with the same fingerprint differ only in the values of their
// literals, so they can share an entry of the statement cache:
//
//	UPDATE t SET v = 'x' WHERE k = -17  →  UPDATE t SET v = ␀s WHERE k = -␀i
//
// A query string with a token that this scanner does not handle, such as E'…', is its own fingerprint and has no
// literals. Both slices are valid until the next call of Scan.
type Literals struct {
	Fingerprint []byte
	List        []Literal

	copied int // the bytes of the query string that Fingerprint covers so far
}

// Literal is a number without a sign, or a string with its quotes.
type Literal struct {
	Kind       LiteralKind
	Begin, End int
}

// LiteralKind distinguishes literals to which the grammar gives different types.
type LiteralKind byte

// The kinds of literals: integers that fit 32 bits, those that need 64, numbers
// with a point, strings, and strings with a doubled quote.
const (
	IntegerLiteral LiteralKind = 'i'
	BigintLiteral  LiteralKind = 'b'
	DecimalLiteral LiteralKind = 'd'
	StringLiteral  LiteralKind = 's'
	QuotingLiteral LiteralKind = 'q'
)

// The kinds of token that a byte can begin.
const (
	beginsNothing = iota
	beginsName
	beginsNumber
	beginsString
	beginsQuotedName
	beginsComment
	beginsOther // a token that Scan does not handle
)

var begins = func() (table [256]uint8) {
	for c := range table {
		switch {
		case c >= '0' && c <= '9':
			table[c] = beginsNumber
		case c == '$' || c == 0:
			table[c] = beginsOther
		case isNameByte(byte(c)):
			table[c] = beginsName
		}
	}
	table['.'], table['\''], table['"'], table['-'], table['/'] = beginsNumber, beginsString, beginsQuotedName,
		beginsComment, beginsComment
	return table
}()

// Scan computes the literals and the fingerprint of a query string.
func (l *Literals) Scan(text string) {
	l.Begin("")
	for i := 0; i < len(text); {
		begin, kind := i, LiteralKind(0)
		switch begins[text[i]] {
		case beginsNothing:
			i++
			continue
		case beginsName:
			for i++; i < len(text) && isNameByte(text[i]); {
				i++
			}
			if i == begin+1 && i < len(text) && (text[i] == '\'' || text[i] == '&') {
				l.none(text) // E'…', U&'…'
				return
			}
			continue
		case beginsComment:
			s := scanner{text: text, pos: i}
			if s.skipSpace(); s.pos == i {
				s.pos++
			}
			i = s.pos
			continue
		case beginsQuotedName:
			s := scanner{text: text, pos: i}
			s.quoted('"', false)
			i = s.pos
			continue
		case beginsString:
			kind, i = stringAt(text, i)
		case beginsNumber:
			if text[i] == '.' && (i+1 == len(text) || text[i+1] < '0' || text[i+1] > '9') {
				i++
				continue
			}
			kind, i = numberAt(text, i)
		}
		if kind == 0 {
			l.none(text)
			return
		}
		l.add(text, Literal{Kind: kind, Begin: begin, End: i})
	}
	l.End(text)
}

// Begin starts a fingerprint with the prefix mark. Begin, Add and End let another dialect's scanner do the work of
// Scan.
func (l *Literals) Begin(mark string) {
	l.Fingerprint, l.List, l.copied = append(l.Fingerprint[:0], mark...), l.List[:0], 0
}

// Add records the number or quoted string text[begin:end] as the next literal, if it is a plain one.
func (l *Literals) Add(text string, begin, end int) {
	read := numberAt
	if text[begin] == '\'' {
		read = stringAt
	}
	if kind, own := read(text, begin); kind != 0 && own == end {
		l.add(text, Literal{Kind: kind, Begin: begin, End: end})
	}
}

func (l *Literals) add(text string, literal Literal) {
	l.Fingerprint = append(append(l.Fingerprint, text[l.copied:literal.Begin]...), 0, byte(literal.Kind))
	l.List, l.copied = append(l.List, literal), literal.End
}

// End completes the fingerprint.
func (l *Literals) End(text string) { l.Fingerprint = append(l.Fingerprint, text[l.copied:]...) }

func (l *Literals) none(text string) {
	l.Fingerprint, l.List = append(l.Fingerprint[:0], text...), l.List[:0]
}

// stringAt scans '…'. It returns kind 0 if the string is unterminated or is not valid text.
func stringAt(text string, i int) (LiteralKind, int) {
	begin, kind, ascii := i, StringLiteral, true
	for i++; i < len(text); i++ {
		switch {
		case text[i] >= utf8.RuneSelf:
			ascii = false
		case text[i] == 0:
			return 0, i
		case text[i] == '\'':
			i++
			if i < len(text) && text[i] == '\'' {
				kind = QuotingLiteral
				continue
			}
			if !ascii && !utf8.ValidString(text[begin:i]) {
				return 0, i
			}
			return kind, i
		}
	}
	return 0, i
}

// numberAt scans digits with at most one decimal point. It returns kind 0 for other numbers.
func numberAt(text string, i int) (LiteralKind, int) {
	begin, points := i, 0
	for ; i < len(text) && ((text[i] >= '0' && text[i] <= '9') || text[i] == '.'); i++ {
		if text[i] == '.' {
			points++
		}
	}
	switch {
	case points > 1, i < len(text) && isNameByte(text[i]):
		return 0, i
	case points == 1:
		return DecimalLiteral, i
	}
	// Do not treat 2^31 and 2^63 as plain literals, because their type depends on a preceding minus sign. For example,
	// 2147483648 is an int8, but -2147483648 is an int4.
	n, err := strconv.ParseInt(text[begin:i], 10, 64)
	switch {
	case err != nil || n == 1<<31:
		return 0, i
	case n < 1<<31:
		return IntegerLiteral, i
	}
	return BigintLiteral, i
}

// Find returns the index of the literal from which a constant in the syntax tree of text was parsed, or -1. negative
// reports whether the constant includes a minus sign before the literal.
func (l *Literals) Find(text string, k *parser.Constant) (index int, negative bool) {
	at := int(k.Position)
	if at < 0 || at >= len(text) {
		return -1, false
	}
	negative = text[at] == '-'
	if negative {
		at++
	}
	i := sort.Search(len(l.List), func(i int) bool { return l.List[i].Begin >= at })
	if i == len(l.List) || strings.Trim(text[at:l.List[i].Begin], " ") != "" {
		return -1, false
	}
	own := l.List[i].Text(text)
	switch k.Kind {
	case parser.IntegerConstant:
		n, err := strconv.Atoi(own)
		if negative {
			n = -n
		}
		if l.List[i].Kind != IntegerLiteral || err != nil || n != int(k.Int) {
			return -1, false
		}
	case parser.NumberConstant:
		isNumber := l.List[i].Kind == BigintLiteral || l.List[i].Kind == DecimalLiteral
		if !isNumber || strings.TrimPrefix(k.Text, "-") != own || negative != strings.HasPrefix(k.Text, "-") {
			return -1, false
		}
	case parser.StringConstant:
		isString := l.List[i].Kind == StringLiteral || l.List[i].Kind == QuotingLiteral
		if !isString || negative || k.Text != own {
			return -1, false
		}
	default:
		return -1, false
	}
	return i, negative
}

// Text returns the digits of a number or the contents of a string.
func (l Literal) Text(text string) string {
	switch l.Kind {
	case StringLiteral:
		return text[l.Begin+1 : l.End-1]
	case QuotingLiteral:
		return strings.ReplaceAll(text[l.Begin+1:l.End-1], "''", "'")
	}
	return text[l.Begin:l.End]
}
