package mysqlparser

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// rewritten returns the statement in a form that the grammar accepts. Every token keeps its offset:
//
//	$2                       → ?                  the number is recorded in l.numbers
//	E'a\\b', '…'::date       → 'a\\b', '…'        drivers interpolate values like this
//	LIMIT '5'                → LIMIT 5            likewise
//	VALUES (…) AS new ON …   → VALUES (…) ON …    the alias is recorded in l.newRow
//	DEFAULT (a + 1)          → CHECK (a + 1)      the grammar allows few expressions as defaults
//	… WITH CHECK OPTION      → …                  the grammar requires LOCAL or CASCADED
//	COLLATE unknown_to_it_ci → COLLATE utf8mb4_general_ci
func (l *lowering) rewritten() string {
	r := rewriter{l, []byte(l.text[l.begin:l.end])}
	l.numbers = map[int]int{}
	defining, marks, upserts := l.is(0, "CREATE|ALTER"), 0, false
	for i, t := range l.tokens {
		own := l.source(i, i)
		switch n, err := 0, error(nil); {
		case own == "?":
			marks++
			l.numbers[t.begin] = marks
		case t.kind == word && own[0] == '$':
			if n, err = strconv.Atoi(own[1:]); err == nil {
				l.numbers[t.begin] = n
				r.put(i, i, "?")
			}
		case t.kind == text:
			r.driverLiteral(i)
		case t.kind != word:
		case defining && l.is(i, "DEFAULT", "(") && !l.is(i-1, "SET"):
			l.defaults = append(l.defaults, [2]int{l.tokens[i+1].begin, l.tokens[l.closing(i+1)].end})
			r.put(i, i, "CHECK")
		case len(own) > len(insensitiveCollation) && (l.is(i-1, "COLLATE") || l.is(i-2, "COLLATE", "=")) &&
			strings.HasSuffix(strings.ToLower(own), "_ci"):
			r.put(i, i, insensitiveCollation)
		case defining && i == len(l.tokens)-1 && l.is(i-2, "WITH", "CHECK", "OPTION"):
			r.put(i-2, i, "")
		case t.depth == 0 && !upserts && l.is(i, "ON", "DUPLICATE", "KEY"):
			upserts = true
			r.rowAlias(i - 1)
		}
	}
	if marks > 0 && marks < len(l.numbers) {
		l.fail(pgerror.New(pgerror.Syntax, "a statement cannot mix ? and $1 parameters"))
	}
	return string(r.out)
}

// maxHintBytes limits the optimizer hints that the grammar sees in one statement. They only cause notices.
const maxHintBytes = 4 << 10

// withoutComments replaces the comments in a text with spaces, so that the grammar reads only the tokens that the guard
// has counted. Its lexer would recurse for each comment, and take some of them for SQL.
func (l *lowering) withoutComments(text string) string {
	out, hints := []byte(text), 0
	for s := (scanner{text: text, mode: l.mode}); s.position < len(text); {
		from := s.position
		between := text[from:s.next().begin]
		if strings.HasPrefix(text[from+len(between):], "/*") {
			l.fail(pgerror.New(pgerror.Syntax, "unterminated /* comment"))
		}
		comments := strings.Trim(between, spaces)
		isHint := strings.HasPrefix(comments, "/*+") && strings.Index(comments, "*/") == len(comments)-2
		if isHint && hints+len(comments) <= maxHintBytes {
			hints += len(comments)
		} else if comments != "" {
			// A space would turn those signs into a comment.
			l.refuseIf(strings.HasSuffix(text[:from], "--"), "a comment directly after two minus signs")
			copy(out[from:], blanked(between))
		}
	}
	if l.err != nil {
		return ""
	}
	return string(out)
}

// insensitiveCollation is a collation that the grammar knows. Cairn treats all collations that end in _ci alike.
const insensitiveCollation = "utf8mb4_general_ci"

type rewriter struct {
	*lowering
	out []byte
}

// put overwrites a range of tokens with a string, padded with spaces.
func (r rewriter) put(first, last int, with string) {
	for _, t := range r.tokens[first : last+1] {
		copy(r.out[t.begin-r.begin:], blanked(r.text[t.begin:t.end]))
	}
	copy(r.out[r.tokens[first].begin-r.begin:], with)
}

func (r rewriter) driverLiteral(i int) {
	t := r.tokens[i]
	if r.is(i-1, "E") && r.tokens[i-1].end == t.begin {
		r.put(i-1, i-1, "")
	}
	inLimit := r.is(i-1, "LIMIT|OFFSET") || (r.is(i-3, "LIMIT") && r.is(i-1, ","))
	switch digits := strings.TrimLeft(r.text[t.begin:t.end], `'\`); {
	case r.is(i+1, ":", ":", "date|time|timestamp|timestamptz|uuid"):
		r.put(i+1, i+3, "")
	case inLimit && len(digits) > 1 && strings.Trim(digits, "0123456789") == "'":
		r.put(i, i, digits[:len(digits)-1])
	case r.is(i+1, ":", ":", "bytea") && strings.HasPrefix(digits, "x"):
		r.put(i, i+3, "x'"+digits[1:])
	}
}

// rowAlias removes and records a row alias, AS name [(columns)], that ends at the token with index last.
func (r rewriter) rowAlias(last int) {
	for i, t := range r.tokens[:last+1] {
		if t.depth == 0 && r.is(i, "SELECT|TABLE") {
			return // In INSERT ... SELECT, a trailing alias names a table of the query, not the new row.
		}
	}
	alias, at := &parser.Alias{}, last
	if r.is(at, ")") {
		for at--; at > 0 && r.tokens[at].depth > 0; at-- {
			if !r.is(at, ",") {
				alias.Columns = append(alias.Columns, r.identifier(at))
			}
		}
		slices.Reverse(alias.Columns)
		at--
	}
	if r.is(at-1, "AS") {
		alias.Name, r.newRow = r.identifier(at), alias
		r.put(at-1, last, "")
	}
}
