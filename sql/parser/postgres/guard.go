package postgres

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	pgerrors "github.com/pganalyze/pg_query_go/v6/parser"

	"github.com/cairndb/cairn/sql/pgerror"
)

// libpg_query recurses on a C stack when it serializes its tree, once for each protobuf message, and does not check
// that stack. A tree that is too deep kills the process. Nested constructs cannot make such a tree, because each takes
// an entry of bison's stack for every two messages, and that stack is limited to 10,000 entries. A chain such as 1+1+1…
// can, because each operator adds a level. The guard therefore scans the tokens first, and limits the operators.
// Parentheses do not count, so an expression has the same height in the fully parenthesized form that pg_dump prints.
//
// PostgreSQL accepts about 4,500 operators with its default max_stack_depth.
const (
	// maxNesting is the size of bison's stack.
	maxNesting = 10_000
	// maxHeight bounds the operators on any path from the root of the tree to a leaf.
	maxHeight = 6000
	// maxMessages is the depth of the deepest tree that these limits allow.
	maxMessages = 2 * (maxNesting + maxHeight)
	// MaxStatementBytes limits the length of a query string.
	MaxStatementBytes = 64 << 20
)

// stackBytes returns an upper bound for the C stack that the grammar needs for a text that the guard admits. A byte of
// text adds at most two messages to the depth of the tree. With pg_query_go v6.2.5, a message takes up to 200 bytes in
// an optimized build. TestStackSuffices checks the bound for the compiler at hand.
func stackBytes(text string) int {
	const base, perMessage = 64 << 10, 240
	return base + perMessage*min(2*len(text), maxMessages)
}

func tooComplex(at int32) error {
	return pgerror.New(pgerror.StatementTooComplex, "statement is too complex").
		WithHint(
			"It nests expressions or chains operators more deeply than the parser allows. Use an IN list, " +
				"VALUES, or several statements.",
		).
		WithPosition(at)
}

func outOfRange(text string) error {
	return pgerror.Newf(pgerror.NumericValueOutOfRange, `value "%s" is out of range for type bigint`, text)
}

// guard rejects a query string that could overflow the stack of the parser or of a later stage.
func guard(text string) error {
	if len(text) > MaxStatementBytes {
		return pgerror.New(pgerror.ProgramLimitExceeded,
			fmt.Sprintf("the statement has %d bytes; the limit is %d", len(text), MaxStatementBytes)).
			WithHint("Load large data with COPY, or in several statements.")
	}
	if err := guardLexer(text); err != nil {
		return err
	}
	levels := make([]level, 1, 8)
	for s := (scanner{text: text}); ; {
		t := s.next()
		switch top := &levels[len(levels)-1]; t {
		case tokenEnd:
			return nil
		case tokenOpen:
			levels = append(levels, level{isCase: isNameByte(text[s.at])})
		case tokenClose:
			levels = closeLevel(levels, isNameByte(text[s.at]))
		case tokenSeparator:
			top.endOperand()
			if text[s.at] == ';' && len(levels) == 1 {
				*top = level{}
			}
		case tokenAnd:
			if top.inBetween {
				top.inBetween = false
			} else {
				top.endOperand()
				top.and = 1
			}
		case tokenOr:
			top.endOperand()
			top.or = 1
		case tokenClause:
			top.endOperand()
		case tokenBetween:
			top.inBetween = true
			top.operators++
		case tokenOperator:
			top.operators++
		case tokenCombiner:
			// CASE can also be a column label, as in "SELECT 1 case UNION ...". A real CASE cannot directly contain
			// JOIN or a set operator, so any that are still open here were labels. Close them.
			levels = closeCases(levels)
			levels[len(levels)-1].endOperand()
			levels[len(levels)-1].combiners++
		}
		if len(levels) > maxNesting+1 || levels[len(levels)-1].height() > maxHeight {
			return tooComplex(characterAt(text, s.at))
		}
	}
}

// withoutComments calls a function of libpg_query with the comments of text replaced by spaces. That library has made
// tokens of them, so it recurses for each, and fails for one within NULLS FIRST or between the parts of a string.
func withoutComments[T any](text string, call func(string) (T, error)) (T, error) {
	if !strings.Contains(text, "--") && !strings.Contains(text, "/*") {
		return call(text)
	}
	s := scanner{text: text, uncommented: []byte(text)}
	for s.next() != tokenEnd {
	}
	result, err := call(string(s.uncommented))
	if e, ok := errors.AsType[*pgerrors.Error](err); ok && e.Cursorpos > 0 {
		e.Cursorpos = int(unmaskedPosition(text, s.uncommented, int32(e.Cursorpos)))
	}
	return result, err
}

// unmaskedPosition converts the position of a character in masked, which has one space for each byte of some parts of
// text, to that in text.
func unmaskedPosition(text string, masked []byte, position int32) int32 {
	offset := 0
	for range position - 1 {
		_, size := utf8.DecodeRune(masked[offset:])
		offset += size
	}
	return characterAt(text, offset)
}

// maxRescannedBytes takes the lexer about a second.
const maxRescannedBytes = 1 << 26

// guardLexer rejects a text on which PostgreSQL's lexer, which cannot be interrupted, would take quadratic time. From
// the beginning of each operator and comment, the lexer reads to the end of the run of operator characters.
func guardLexer(text string) error {
	if len(text)*len(text) <= maxRescannedBytes {
		return nil
	}
	beginnings, rescanned := 0, 0
	for s := (scanner{text: text}); s.pos < len(text); {
		from := s.pos
		s.next()
		for i := from; i <= s.at && i < len(text); i++ { // the comments before a token, and its first byte
			if strings.IndexByte("~!@#^&|`?+-*/%<>=", text[i]) < 0 {
				beginnings = 0
			} else if i == s.at || strings.HasPrefix(text[i:], "/*") {
				beginnings++
			}
			rescanned += beginnings
		}
		if rescanned > maxRescannedBytes {
			return tooComplex(characterAt(text, from))
		}
	}
	return nil
}

// level is a statement, or a part of it in parentheses, in brackets or between CASE and END.
type level struct {
	isCase bool
	// inBetween is set if the next AND belongs to a BETWEEN.
	inBetween bool
	// combiners counts the joins and set operations in this level. Each adds one to the height of the tree. Unlike
	// operators, the count is not reset at a comma.
	combiners int
	// and and or are 1 if the level has that operator, whose chains are flat.
	and, or int
	// operators counts the operators in the current operand, and nested is the height of the highest level within it.
	operators, nested int
	// finished is the height of the highest operand before the current one.
	finished int
}

// height returns an upper bound for the operators on a path of the level's tree so far.
func (l *level) height() int {
	return l.combiners + l.and + l.or + max(l.finished, l.operators+l.nested)
}

func (l *level) endOperand() {
	l.finished, l.operators, l.nested = max(l.finished, l.operators+l.nested), 0, 0
}

// closeLevel pops the level that the current token closes. The token is END if isEnd is true, and otherwise a closing
// parenthesis or bracket. An END without an open CASE is ignored, because it is then a column label or the END
// statement.
func closeLevel(levels []level, isEnd bool) []level {
	if !isEnd {
		levels = closeCases(levels)
	}
	if len(levels) == 1 || levels[len(levels)-1].isCase != isEnd {
		return levels
	}
	return popLevel(levels)
}

func closeCases(levels []level) []level {
	for levels[len(levels)-1].isCase {
		levels = popLevel(levels)
	}
	return levels
}

func popLevel(levels []level) []level {
	last := len(levels) - 1
	levels[last-1].nested = max(levels[last-1].nested, levels[last].height())
	return levels[:last]
}

// Nodes implements parser.Grammar.Nodes for this dialect.
func Nodes(text string) (nodes int) {
	for s, tokens := (scanner{text: text}), 0; ; tokens++ {
		switch t := s.next(); {
		case t == tokenEnd: // After a syntax error, Tokens lists all of them, at half the cost of a node.
			return max(nodes, tokens/2)
		case t == tokenClose || text[s.at] == ',':
		case t == tokenOpen || text[s.at] == '\'' || text[s.at] == '$' || isDigit(text[s.at]):
			nodes++
		default: // A name or an operator counts twice, because its node has a child list that holds the name's strings.
			nodes += 2
		}
	}
}

func characterAt(text string, offset int) int32 {
	n := int32(1)
	for range text[:offset] {
		n++
	}
	return n
}

// token is a class of tokens that the guard distinguishes.
type token uint8

const (
	tokenEnd token = iota
	tokenOther
	tokenOpen  // ( [ CASE
	tokenClose // ) ] END
	tokenSeparator
	tokenOperator // anything else that may add a level to the tree
	tokenAnd
	tokenOr
	tokenBetween
	tokenClause   // WHEN THEN, which end an operand as a comma does
	tokenCombiner // JOIN UNION INTERSECT EXCEPT
)

// scanner follows PostgreSQL's lexical rules (scan.l). It must begin a token wherever the lexer does, or else a text
// could hide tokens from the guard. TestScannerAgreesWithTheLexer checks that.
type scanner struct {
	text string
	pos  int
	at   int // where the last token began
	// afterDot is set if the last token was a dot, after which no word is a keyword.
	afterDot bool
	// uncommented is nil, or a copy of text in which the scanner replaces comments by spaces.
	uncommented []byte
}

func (s *scanner) peek(i int) byte {
	if s.pos+i < len(s.text) {
		return s.text[s.pos+i]
	}
	return 0
}

func (s *scanner) next() token {
	s.skipSpace()
	s.at = s.pos
	if s.pos >= len(s.text) {
		return tokenEnd
	}
	c, afterDot := s.text[s.pos], s.afterDot
	s.afterDot = c == '.' && !isDigit(s.peek(1))
	switch {
	case c == '(' || c == '[':
		s.pos++
		return tokenOpen
	case c == ')' || c == ']':
		s.pos++
		return tokenClose
	case c == ',' || c == ';':
		s.pos++
		return tokenSeparator
	case c == '\'':
		s.quoted('\'', false)
		return tokenOther
	case c == '"':
		s.quoted('"', false)
		return tokenOther
	case c == '$':
		s.dollar()
		return tokenOther
	case isDigit(c), c == '.' && isDigit(s.peek(1)):
		s.number()
		return tokenOther
	case isNameByte(c):
		if t := s.word(); !afterDot {
			return t
		}
		return tokenOther
	case c == ':' && s.peek(1) == ':':
		s.pos += 2
		return tokenOperator
	case c == '.' && s.peek(1) == '.':
		s.pos += 2
		return tokenOperator
	case c == '.':
		s.pos++
		return tokenOperator // Field selections such as a.b.c nest.
	default:
		// Each character counts as an operator, because a run of prefix operators such as "- - 1" nests.
		s.pos++
		return tokenOperator
	}
}

func isLineBreak(c byte) bool { return c == '\n' || c == '\r' }

// number skips a number, and the letters after it, which are an error.
func (s *scanner) number() {
	isHexadecimal := s.peek(0) == '0' && s.peek(1)|0x20 == 'x'
	for isDigit(s.peek(0)) || s.peek(0) == '_' {
		s.pos++
	}
	if s.peek(0) == '.' && s.peek(1) != '.' {
		s.pos++
	}
	for isNameByte(s.peek(0)) && s.peek(0) != '$' {
		hasSign := s.peek(1) == '+' || s.peek(1) == '-'
		if s.peek(0)|0x20 == 'e' && hasSign && isDigit(s.peek(2)) && !isHexadecimal {
			s.pos++
		}
		s.pos++
	}
}

// skipSpace skips spaces and comments. It reports whether a string could continue after them, which takes a line break
// and no block comment.
func (s *scanner) skipSpace() (continuesString bool) {
	start, hasBreak, hasBlock := s.pos, false, false
	for isSpace := true; isSpace; {
		switch c, begin := s.peek(0), s.pos; {
		case c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f' || c == '\v':
			s.pos, hasBreak = s.pos+1, hasBreak || isLineBreak(c)
		case c == '-' && s.peek(1) == '-':
			for s.pos < len(s.text) && !isLineBreak(s.text[s.pos]) {
				s.pos++
			}
		case c == '/' && s.peek(1) == '*':
			hasBlock = true
			if !s.comment() {
				s.blank(start, begin, false) // The lexer must report the unterminated comment.
				return false
			}
		default:
			isSpace = false
		}
	}
	s.blank(start, s.pos, hasBreak && !hasBlock)
	return hasBreak && !hasBlock
}

// blank replaces a run of spaces and comments in s.uncommented by spaces, except for its line breaks if withBreak is
// set.
func (s *scanner) blank(from, to int, withBreak bool) {
	for i := from; s.uncommented != nil && i < to; i++ {
		if !withBreak || !isLineBreak(s.text[i]) {
			s.uncommented[i] = ' '
		}
	}
}

// comment skips a block comment, which may be nested. It returns false if the text ends first.
func (s *scanner) comment() bool {
	depth := 0
	for s.pos < len(s.text) {
		switch {
		case s.text[s.pos] == '/' && s.peek(1) == '*':
			depth++
			s.pos += 2
		case s.text[s.pos] == '*' && s.peek(1) == '/':
			depth--
			s.pos += 2
			if depth == 0 {
				return true
			}
		default:
			s.pos++
		}
	}
	return false
}

// quoted skips a string or a quoted name; a doubled quote stands for one.
func (s *scanner) quoted(quote byte, backslash bool) {
	s.pos++
	for s.pos < len(s.text) {
		switch c := s.text[s.pos]; {
		case c == quote && s.peek(1) == quote:
			s.pos += 2
		case c == quote:
			s.pos++
			if !backslash || !s.continues() {
				return
			}
		case c == '\\' && backslash:
			s.pos = min(s.pos+2, len(s.text))
		default:
			s.pos++
		}
	}
}

// continues is called at the end of an E'...' string. If a line break separates it from another opening quote, SQL
// treats the two parts as one string, in which backslashes are still escapes. continues then moves past that quote and
// returns true.
func (s *scanner) continues() bool {
	ahead := *s
	if !ahead.skipSpace() || ahead.peek(0) != '\'' {
		return false
	}
	s.pos = ahead.pos + 1
	return true
}

// dollar skips $1, a dollar-quoted string, or else the dollar sign.
func (s *scanner) dollar() {
	if isDigit(s.peek(1)) {
		for s.pos++; isDigit(s.peek(0)); {
			s.pos++
		}
		return
	}
	end := s.pos + 1
	for end < len(s.text) && isNameByte(s.text[end]) && s.text[end] != '$' {
		end++
	}
	if end == len(s.text) || s.text[end] != '$' {
		s.pos++
		return
	}
	tag := s.text[s.pos : end+1]
	s.pos = end + 1
	for s.pos < len(s.text) {
		if s.text[s.pos] == '$' && len(s.text)-s.pos >= len(tag) && s.text[s.pos:s.pos+len(tag)] == tag {
			s.pos += len(tag)
			return
		}
		s.pos++
	}
}

func isNameByte(c byte) bool {
	isLetter := (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
	return isLetter || (c >= '0' && c <= '9') || c == '_' || c == '$' || c >= 0x80
}

func (s *scanner) word() token {
	begin := s.pos
	for s.pos < len(s.text) && isNameByte(s.text[s.pos]) {
		s.pos++
	}
	w := s.text[begin:s.pos]
	if s.peek(0) == '\'' && len(w) == 1 && strings.Contains("eEbBxXnN", w) {
		// E'…' has backslash escapes. B, X and N strings do not.
		s.quoted('\'', w == "e" || w == "E")
		return tokenOther
	}
	isUnicodePrefix := (w == "u" || w == "U") && s.peek(0) == '&'
	if isUnicodePrefix && (s.peek(1) == '\'' || s.peek(1) == '"') {
		s.pos++
		s.quoted(s.peek(0), false)
		return tokenOther
	}
	return keyword(w)
}

// keyword returns the kind of a word.
func keyword(w string) token {
	var lower [len("intersect")]byte
	if len(w) > len(lower) {
		return tokenOther
	}
	for i := range len(w) {
		lower[i] = w[i] | 0x20
	}
	switch string(lower[:len(w)]) {
	case "case":
		return tokenOpen
	case "end":
		return tokenClose
	case "and":
		return tokenAnd
	case "between":
		return tokenBetween
	case "or":
		return tokenOr
	case "when", "then":
		return tokenClause
	case "join", "union", "intersect", "except":
		return tokenCombiner
	case "not", "is", "like", "ilike", "similar", "in", "collate", "at", "isnull", "notnull", "operator", "explain",
		"prepare", "overlaps":
		return tokenOperator
	}
	return tokenOther
}
