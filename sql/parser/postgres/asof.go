package postgres

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// PostgreSQL's grammar has no AS OF SYSTEM TIME. This file finds the clause among the tokens, blanks it out so that
// offsets are preserved, and gives the rest to the grammar:
//
//	SELECT … FROM t AS OF SYSTEM TIME '-10s' WHERE …
//	                └─────── spaces ───────┘
//	BEGIN AS OF SYSTEM TIME '-10s', ISOLATION LEVEL …
//	      └ READ ONLY and spaces ┘
//
// The clause may follow FROM or end a query, outside of parentheses, or be one of the modes of a transaction.

// mentionsAsOf is a quick test for query strings that may contain AS OF SYSTEM TIME.
var mentionsAsOf = regexp.MustCompile(`(?i)\bOF\s+SYSTEM\s+TIME\b`)

const asOfName = "AS OF SYSTEM TIME"

// lexeme is a token with its offsets.
type lexeme struct {
	kind       token
	begin, end int
	level      int    // the number of enclosing parentheses
	word       string // in upper case, if it may be a keyword
}

func lexemes(text string) []lexeme {
	var all []lexeme
	level := 0
	s := scanner{text: text}
	for {
		kind := s.next()
		if kind == tokenEnd {
			return append(all, lexeme{kind: tokenEnd, begin: len(text), end: len(text)})
		}
		l := lexeme{kind: kind, begin: s.at, end: s.pos}
		own := text[s.at:s.pos]
		if isNameByte(own[0]) && (own[0] < '0' || own[0] > '9') {
			l.word = strings.ToUpper(own)
		}
		switch {
		case own == "(" || own == "[":
			l.level = level
			level++
		case own == ")" || own == "]":
			level = max(level-1, 0)
			l.level = level
		default:
			l.level = level
		}
		all = append(all, l)
	}
}

// afterAsOf lists the keywords that can follow AS OF SYSTEM TIME's timestamp expression, and so mark its end.
var afterAsOf = []string{
	"WHERE", "GROUP", "HAVING", "WINDOW", "ORDER", "LIMIT", "OFFSET", "FETCH", "FOR", "UNION", "INTERSECT", "EXCEPT",
	"READ", "ISOLATION", "NOT", "DEFERRABLE",
}

// asOfClause is one occurrence of AS OF SYSTEM TIME in a query string.
type asOfClause struct {
	begin, end int // including the operand
	operand    parser.Expression
	modes      bool // the clause is in BEGIN, START TRANSACTION or SET TRANSACTION, rather than in a query
}

// parseAsOf parses a query string that contains AS OF SYSTEM TIME. It returns false if there is no such clause.
func parseAsOf(text string) ([]parser.Statement, bool, error) {
	if !mentionsAsOf.MatchString(text) || len(text) > MaxStatementBytes {
		return nil, false, nil
	}
	clauses, err := findAsOf(text, lexemes(text))
	if err != nil || len(clauses) == 0 {
		return nil, false, err
	}
	rest := []byte(text)
	for _, c := range clauses {
		for i := c.begin; i < c.end; i++ {
			rest[i] = ' '
		}
		if c.modes {
			copy(rest[c.begin:], "READ ONLY")
		}
	}
	statements, err := Parse(string(rest))
	if err != nil {
		return nil, false, err
	}
	for _, c := range clauses {
		i := len(statements) - 1
		for i > 0 && statements[i].Offset > c.begin {
			i--
		}
		if i < 0 {
			return nil, false, pgerror.New(pgerror.Syntax, asOfName+" without a statement")
		}
		if err := attachAsOf(&statements[i], c, parser.Character(text, parser.Position(c.begin))); err != nil {
			return nil, false, err
		}
	}
	return statements, true, nil
}

// findAsOf finds the clauses and parses their operands.
func findAsOf(text string, all []lexeme) (clauses []asOfClause, err error) {
	first := 0 // the first token of the current statement
	isWord := func(i int, word string) bool { return i < len(all) && all[i].word == word }
	for i := 0; i < len(all); i++ {
		l := &all[i]
		if l.kind == tokenSeparator && l.level == 0 && text[l.begin] == ';' {
			first = i + 1
			continue
		}
		if !isWord(i, "AS") || !isWord(i+1, "OF") || !isWord(i+2, "SYSTEM") || !isWord(i+3, "TIME") {
			continue
		}
		at := parser.Character(text, parser.Position(l.begin))
		if l.level > 0 {
			return nil, pgerror.Unsupported(asOfName + " in a subquery").
				WithHint("The clause applies to the whole query. Write it at the end of the query.").
				WithPosition(at)
		}
		c := asOfClause{begin: l.begin}
		switch verb := all[first].word; verb {
		case "SELECT", "WITH", "TABLE", "EXPLAIN", "VALUES":
		case "BEGIN", "START":
			c.modes = true
		case "SET":
			if c.modes = isWord(first+1, "TRANSACTION"); !c.modes {
				return nil, pgerror.Unsupported(asOfName + " for a session").WithPosition(at)
			}
		default:
			if all[first].kind != tokenOpen {
				return nil, pgerror.Unsupported(asOfName + " in " + verb).WithPosition(at)
			}
		}
		end := i + 4
		for end < len(all) && all[end].kind != tokenEnd && all[end].level >= l.level {
			if e := &all[end]; e.level == l.level && (e.kind == tokenSeparator || slices.Contains(afterAsOf, e.word)) {
				break
			}
			end++
		}
		if end == i+4 {
			return nil, pgerror.New(pgerror.Syntax, asOfName+" needs a timestamp").WithPosition(at)
		}
		c.end = all[end-1].end
		if c.operand, err = parseOperand(text[all[i+4].begin:c.end], at); err != nil {
			return nil, err
		}
		clauses = append(clauses, c)
		i = end - 1
	}
	return clauses, nil
}

// parseOperand parses the expression after AS OF SYSTEM TIME.
func parseOperand(text string, at int32) (parser.Expression, error) {
	list, err := parseGrammar("SELECT " + text)
	if err != nil {
		return nil, withoutPosition(err)
	}
	if len(list) == 1 && list[0].Parameters == 0 {
		if q, ok := list[0].AST.(*parser.Select); ok && len(q.Targets) == 1 && q.Targets[0].Expression != nil &&
			q.Targets[0].Alias == "" && len(q.From) == 0 {
			return q.Targets[0].Expression, nil
		}
	}
	if len(list) == 1 && list[0].Parameters > 0 {
		return nil, pgerror.Unsupported("a parameter in " + asOfName).WithPosition(at)
	}
	return nil, pgerror.Newf(pgerror.Syntax, "%s takes one expression", asOfName).WithPosition(at)
}

// attachAsOf stores the clause in its statement.
func attachAsOf(s *parser.Statement, c asOfClause, at int32) error {
	twice := pgerror.New(pgerror.Syntax, asOfName+" is given twice").WithPosition(at)
	var modes *parser.TransactionModes
	switch n := s.AST.(type) {
	case *parser.Transaction:
		modes = &n.Modes
	case *parser.Set:
		modes = n.Modes
	case *parser.Explain:
		if !isQuery(n.Statement) {
			return pgerror.Unsupported(asOfName + " in a statement other than a query").WithPosition(at)
		}
	default:
		if !isQuery(s.AST) {
			return pgerror.Unsupported(asOfName + " in a statement other than a query").WithPosition(at)
		}
	}
	if modes == nil {
		if s.AsOf != nil {
			return twice
		}
		s.AsOf = c.operand
		return nil
	}
	if modes.AsOf != nil {
		return twice
	}
	if modes.ReadOnly != nil && !*modes.ReadOnly {
		return pgerror.New(pgerror.Syntax, asOfName+" and READ WRITE exclude each other").WithPosition(at)
	}
	modes.AsOf = c.operand
	return nil
}

// isQuery reports whether a statement has the form of a read-only query.
func isQuery(n parser.Node) bool {
	switch n.(type) {
	case *parser.Select, *parser.SetOperation, *parser.Values:
		return true
	default:
		return false
	}
}
