package postgres

import (
	"cmp"
	"strconv"
	"strings"
)

// Normalizer computes the identity of a statement for pg_stat_statements. Statements have the same ID if they differ
// only in constants, parameter numbers, comments, white space and the case of unquoted words:
//
//	select * from t where k = -5 order by 1  →  select * from t where k = $1 order by 1
//
// It works on tokens, so that it needs neither a syntax tree nor, for the ID, any allocation. Set the exported fields,
// call Scan or let another dialect's scanner call Add, and then read ID or Normalized.
type Normalizer struct {
	Text string
	// Parameters is the highest parameter number in Text. The constants get the numbers after it.
	Parameters int
	// KeepConstants makes the constants part of the identity.
	KeepConstants bool
	// MaxBytes is the length after which Normalized may omit the rest. If it is 0, only the ID is computed.
	MaxBytes int
	// OmitComments makes Normalized leave out the comments.
	OmitComments bool
	// Divert, if set, receives the tokens instead.
	Divert func(kind TokenKind, begin, end int)

	hash   uint64
	out    []byte
	copied int // the bytes of Text that out covers
	end    int // of the previous token

	previous     role
	previousWord string
	// signAt and hashBeforeSign are valid if previous is a sign, which becomes part of a following number.
	signAt         int
	hashBeforeSign uint64
	// ordering has a bit for each level of parentheses, lowest for the innermost. It is set within ORDER BY and GROUP
	// BY, where a number stands for a column.
	ordering    uint64
	inModifiers bool // within the parentheses of a type such as numeric(10, 2)
}

// role is the effect that a token has on the next one.
type role uint8

const (
	beforeOperand role = iota
	endsOperand
	sign
	beforeColumnNumber
	beforeTruthValue // IS or IS NOT
)

// Scan calls Add for each token of Text, by PostgreSQL's lexical rules.
func (n *Normalizer) Scan() {
	for s := (scanner{text: n.Text}); s.next() != tokenEnd; {
		kind := Symbol
		switch first, last := s.text[s.at], s.text[s.pos-1]; {
		case begins[first] == beginsNumber && (first != '.' || last != '.'):
			kind = Integer
		case last == '\'', first == '$' && last == '$':
			kind = String
		case first == '$':
			kind = Parameter
		case last == '"':
			kind = QuotedName
		case isNameByte(first):
			kind = Word
		}
		n.Add(kind, s.at, s.pos)
	}
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// Add processes the token Text[begin:end]. The kind Integer stands for any number.
func (n *Normalizer) Add(kind TokenKind, begin, end int) {
	if n.Divert != nil {
		n.Divert(kind, begin, end)
		return
	}
	token, next := n.Text[begin:end], endsOperand
	n.skipComments(begin)
	n.end = end
	switch {
	case kind == Parameter:
		n.mix("?", 0)
	case n.isConstant(kind, token):
		if kind == Integer && n.previous == sign {
			begin, n.hash = n.signAt, n.hashBeforeSign
		}
		n.replace(begin, end)
	case kind == Word:
		next, n.previousWord = n.roleOfWord(token), token
		n.mix(token, 'a'-'A')
	case kind == Symbol:
		next, n.signAt, n.hashBeforeSign = n.roleOfSymbol(token[0]), begin, n.hash
		n.mix(token, 0)
	default:
		n.mix(token, 0)
	}
	n.previous = next
	if kind != Word {
		n.previousWord = ""
	}
}

func (n *Normalizer) isConstant(kind TokenKind, token string) bool {
	switch {
	case n.KeepConstants:
		return false
	case kind == Integer:
		return !n.inModifiers && n.previous != beforeColumnNumber
	case kind == Word:
		return n.previous != beforeTruthValue && isOneOf(token, "true", "false", "null")
	}
	return kind == String
}

func isOneOf(word string, list ...string) bool {
	for _, w := range list {
		if len(w) == len(word) && w[0] == word[0]|0x20 && strings.EqualFold(w, word) {
			return true
		}
	}
	return false
}

func (n *Normalizer) roleOfWord(word string) role {
	switch {
	case isOneOf(word, "is"), n.previous == beforeTruthValue && isOneOf(word, "not"):
		return beforeTruthValue
	case isOneOf(word, "by"):
		n.ordering |= 1
		return beforeColumnNumber
	case isOneOf(word, "select", "having", "limit", "offset", "set", "returning"):
		n.ordering &^= 1
		return beforeOperand
	case isOneOf(word, "where", "and", "or", "not", "between", "case", "when", "then", "else", "on", "from"):
		return beforeOperand
	}
	return endsOperand
}

func (n *Normalizer) roleOfSymbol(c byte) role {
	switch {
	case c == '(' || c == '[':
		n.ordering <<= 1
		n.inModifiers = isOneOf(n.previousWord, "numeric", "decimal", "varchar", "char", "character", "varying", "bit",
			"time", "timestamp", "timestamptz", "vector")
	case c == ')' || c == ']':
		n.ordering, n.inModifiers = n.ordering>>1, false
		return endsOperand
	case c == ',' && n.ordering&1 != 0:
		return beforeColumnNumber
	case c == '-' && n.previous != endsOperand:
		return sign
	}
	return beforeOperand
}

// mix adds a token to the hash in the manner of FNV-1a, which all nodes compute alike. fold is added to capitals.
func (n *Normalizer) mix(token string, fold byte) {
	const prime = 1099511628211
	hash := n.hash
	for i := range len(token) {
		c := token[i]
		if c >= 'A' && c <= 'Z' {
			c += fold
		}
		hash = (hash ^ uint64(c)) * prime
	}
	n.hash = hash * prime
}

// replace puts the next parameter in the place of a constant.
func (n *Normalizer) replace(begin, end int) {
	n.mix("?", 0)
	if n.copyTo(begin); len(n.out) < n.MaxBytes {
		n.Parameters++
		n.out = strconv.AppendInt(append(n.out, '$'), int64(n.Parameters), 10)
	}
	n.copied = end
}

// skipComments implements OmitComments for the text between the previous token and the offset next.
func (n *Normalizer) skipComments(next int) {
	if !n.OmitComments || next <= n.end || strings.TrimSpace(n.Text[n.end:next]) == "" {
		return
	}
	n.copyTo(n.end)
	if n.end > 0 && next < len(n.Text) && len(n.out) < n.MaxBytes {
		n.out = append(n.out, ' ')
	}
	n.copied = next
}

func (n *Normalizer) copyTo(end int) {
	if room := n.MaxBytes - len(n.out); room > 0 && end > n.copied {
		n.out = append(n.out, n.Text[n.copied:min(end, n.copied+room)]...)
	}
	n.copied = end
}

// ID returns the statement's identity, which is never 0.
func (n *Normalizer) ID() int64 { return int64(cmp.Or(n.hash, 1)) }

// Normalized returns Text with parameters in the place of its constants. If it is cut, it may end within a character.
func (n *Normalizer) Normalized() string {
	n.skipComments(len(n.Text))
	n.copyTo(len(n.Text))
	return string(n.out)
}

// QueryID returns the Normalizer.ID of a query or DML statement.
func QueryID(text string) int64 {
	n := Normalizer{Text: text}
	tokens := Normalizer{Text: text, Divert: func(kind TokenKind, begin, end int) {
		if text[begin:end] != ";" {
			n.Add(kind, begin, end)
		}
	}}
	tokens.Scan()
	return n.ID()
}

// Enclosed returns the query within PREPARE, DECLARE, COPY or CREATE TABLE AS, and "" for other statements.
func Enclosed(text string) string {
	s := scanner{text: text}
	if s.next() == tokenEnd || !isOneOf(text[s.at:s.pos], "prepare", "declare", "copy", "create") {
		return ""
	}
	isCopy := isOneOf(text[s.at:s.pos], "copy")
	for depth, opened := 0, 0; s.next() != tokenEnd; {
		switch token := text[s.at:s.pos]; {
		case token == "(":
			depth, opened = depth+1, cmp.Or(opened, s.pos)
		case token == ")" && isCopy && depth == 1:
			return text[opened:s.at]
		case token == ")":
			depth--
		case depth == 0 && isOneOf(token, "as", "for"):
			return text[s.pos:]
		}
	}
	return ""
}
