package postgres

import (
	"cmp"
	"reflect"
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
// The same goes for FOR SYSTEM_TIME AS OF of SQL:2011. asof_tables.go gives the clauses to their tables.

// mentionsAsOf is a quick test for query strings that may contain one of the clauses.
var mentionsAsOf = regexp.MustCompile(`(?i)\b(OF\s+SYSTEM\s+TIME|SYSTEM_TIME)\b`)

const asOfName, forSystemTimeName = "AS OF SYSTEM TIME", "FOR SYSTEM_TIME AS OF"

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

// afterFrom lists the tokens that can follow a list of tables, a query or a transaction mode.
var afterFrom = []string{
	"", ";", ",", ")", "WHERE", "GROUP", "HAVING", "WINDOW", "ORDER", "LIMIT", "OFFSET", "FETCH", "FOR", "UNION",
	"INTERSECT", "EXCEPT", "RETURNING", "WITH", "READ", "ISOLATION", "NOT", "DEFERRABLE",
}

// intervalFields can follow the text or the type of an interval.
var intervalFields = []string{"YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND"}

// asOfClause is one occurrence of either clause in a query string.
type asOfClause struct {
	*parser.SystemTime
	name        string
	first, next int // the indexes of its first token, and of the one after its operand
	parameters  int // the highest $n in the operand
	// modes is set in BEGIN, START TRANSACTION and SET TRANSACTION, and nested within parentheses. mayEndQuery is set
	// for AS OF SYSTEM TIME if no alias or join follows.
	modes, nested, mayEndQuery bool
	enclosing
}

// extent is a part of the query string. selects is set if it is a query.
type extent struct {
	begin, end parser.Position
	selects    bool
}

// enclosing has the innermost query or other parenthesized text around a token, and its arm of a set operation.
type enclosing struct{ query, arm *extent }

// asOfScanner finds the clauses among the tokens of a query string.
type asOfScanner struct {
	text string
	all  []lexeme
}

// spelling returns the text of a token, in upper case if it is a word. It is empty at the end.
func (s *asOfScanner) spelling(i int) string {
	if i >= len(s.all) {
		return ""
	}
	return cmp.Or(s.all[i].word, s.text[s.all[i].begin:s.all[i].end])
}

// is reports whether a sequence of tokens begins at an index.
func (s *asOfScanner) is(i int, sequence ...string) bool {
	for k, want := range sequence {
		if s.spelling(i+k) != want {
			return false
		}
	}
	return true
}

// at returns the position of a token for an error.
func (s *asOfScanner) at(i int) int32 {
	return parser.Character(s.text, parser.Position(s.all[i].begin))
}

// afterGroup returns the index after the token that closes a parenthesis, a bracket or CASE.
func (s *asOfScanner) afterGroup(i int) int {
	for depth := 0; s.all[i].kind != tokenEnd; i++ {
		switch s.all[i].kind {
		case tokenOpen:
			depth++
		case tokenClose:
			depth--
		}
		if depth == 0 {
			return i + 1
		}
	}
	return i
}

// parseAsOf parses a query string that contains one of the clauses. It returns false if there is none.
func parseAsOf(text string) ([]parser.Statement, bool, error) {
	if !mentionsAsOf.MatchString(text) || len(text) > MaxStatementBytes {
		return nil, false, nil
	}
	s := &asOfScanner{text, lexemes(text)}
	clauses, err := s.find()
	if err != nil || len(clauses) == 0 {
		return nil, false, err
	}
	rest := []byte(text)
	for _, c := range clauses {
		for i := int(c.Position); i < s.all[c.next-1].end; i++ {
			rest[i] = ' '
		}
		if c.modes {
			copy(rest[c.Position:], "READ ONLY")
		}
	}
	statements, err := parseWith(converter{text: string(rest), written: text})
	for i := 0; err == nil && i < len(statements); i++ {
		statement, n := &statements[i], 0
		for n < len(clauses) && int(clauses[n].Position) < statement.Offset+len(statement.Text) {
			n++
		}
		if n > 0 {
			err = s.attach(statement, clauses[:n])
		}
		clauses = clauses[n:]
	}
	if err != nil {
		return nil, false, err
	}
	return statements, true, nil
}

// find finds the clauses and parses their operands.
func (s *asOfScanner) find() (clauses []*asOfClause, _ error) {
	open := func(at parser.Position) enclosing {
		end := parser.Position(len(s.text))
		return enclosing{&extent{begin: at, end: end}, &extent{begin: at, end: end}}
	}
	stack, verb := []enclosing{open(0)}, 0 // verb is the first token of the current statement.
	for i := 0; i < len(s.all); i++ {
		top, at, word := &stack[len(stack)-1], parser.Position(s.all[i].begin), s.spelling(i)
		switch {
		case word == "(":
			stack = append(stack, open(at))
		case word == ")" && len(stack) > 1:
			top.query.end, top.arm.end, stack = at, at, stack[:len(stack)-1]
		case i > 0 && word != ";" && s.expectsName(i, word):
			// A keyword is a name here.
		case word == ";", word == "RETURNING", s.is(i, "INSERT", "INTO"), s.is(i, "ON", "CONFLICT"):
			top.query.end, top.arm.end = at, at
			*top = open(at)
			if word == ";" {
				verb = i + 1
			}
		case word == "SELECT", word == "TABLE":
			top.query.selects = true
		case word == "UNION", word == "INTERSECT", word == "EXCEPT":
			top.arm.end = at
			top.arm = open(at).arm
		case s.is(i, "AS", "OF", "SYSTEM", "TIME"), s.is(i, "FOR", "SYSTEM_TIME"):
			c, err := s.clauseAt(i, verb)
			if err != nil {
				return nil, err
			}
			c.enclosing, c.nested = *top, len(stack) > 1
			clauses, i = append(clauses, c), c.next-1
		}
	}
	return clauses, nil
}

// clauseAt parses the clause that begins at a token. verb is the first token of its statement.
func (s *asOfScanner) clauseAt(first, verb int) (*asOfClause, error) {
	const keywords = 4
	c := &asOfClause{name: asOfName, first: first}
	c.SystemTime = &parser.SystemTime{Position: parser.Position(s.all[first].begin)}
	switch {
	case first == verb:
		return nil, pgerror.New(pgerror.Syntax, asOfName+" without a statement")
	case s.is(first, "FOR", "SYSTEM_TIME", "AS", "OF"):
		c.name = forSystemTimeName
	case s.is(first, "FOR"):
		return nil, pgerror.Unsupported("FOR SYSTEM_TIME without AS OF").
			WithHint("cairn.row_changes lists the versions of rows between two times.").WithPosition(s.at(first))
	case s.is(verb, "BEGIN"), s.is(verb, "START"), s.is(verb, "SET", "TRANSACTION"):
		c.modes = true
	case s.is(verb, "SET"):
		return nil, pgerror.Unsupported(asOfName + " for a session").WithPosition(s.at(first))
	}
	c.next = s.afterOperand(first + keywords)
	if c.next == first+keywords {
		return nil, pgerror.New(pgerror.Syntax, c.name+" needs a timestamp").WithPosition(s.at(first))
	}
	c.mayEndQuery = c.name == asOfName &&
		(slices.Contains(afterFrom, s.spelling(c.next)) || s.is(c.next, "ON", "CONFLICT"))
	return c, s.parseOperand(c, s.all[first+keywords].begin, s.all[c.next-1].end)
}

// afterOperand returns the index of the token after an operand, which ends at the first name that follows a complete
// expression and cannot continue it.
func (s *asOfScanner) afterOperand(i int) int {
	isField := func(i int) bool { return slices.Contains(intervalFields, s.spelling(i)) }
	for complete, afterName, interval := false, false, false; ; {
		word, next := s.spelling(i), i+1
		isBareWord := s.all[i].word != "" && word[0] != '$' && !strings.Contains(word, "'")
		isName := isBareWord || strings.HasSuffix(word, `"`)
		switch {
		case s.is(i+1, "TIME", "ZONE") && (word == "AT" || word == "WITH" || word == "WITHOUT"):
			next, complete = i+3, word != "AT"
		case s.is(i, "AT", "LOCAL"), s.is(i, "DOUBLE", "PRECISION"), interval && word == "TO" && isField(i+1):
			next, complete = i+2, true
		case interval && complete && isField(i):
		case slices.Contains(afterFrom, word), complete && (isName || (word == "(" && !afterName)):
			return i
		case s.all[i].kind == tokenOpen:
			next, complete = s.afterGroup(i), true
		default:
			complete = isName || (s.all[i].kind == tokenOther && word != ":")
		}
		i, afterName, interval = next, isName, interval || word == "INTERVAL"
	}
}

// parseOperand parses the text between two offsets as the operand of c.
func (s *asOfScanner) parseOperand(c *asOfClause, begin, end int) error {
	const prefix = "SELECT "
	list, err := parseGrammar(prefix + s.text[begin:end])
	if err != nil {
		return withoutPosition(err)
	}
	q, ok := list[0].AST.(*parser.Select)
	if !ok || len(q.Targets) != 1 || q.Targets[0].Alias != "" || len(q.From) > 0 {
		return pgerror.Newf(pgerror.Syntax, "%s takes one expression", c.name).WithPosition(s.at(c.first))
	}
	c.Operand, c.parameters = q.Targets[0].Expression, list[0].Parameters
	walk(reflect.ValueOf(c.Operand), func(v reflect.Value) {
		if v.Type() == reflect.TypeFor[parser.Position]() && v.CanSet() && v.Int() > 0 {
			v.SetInt(v.Int() + int64(begin-len(prefix)))
		}
	})
	return nil
}

// attach stores the clauses of a statement in it.
func (s *asOfScanner) attach(statement *parser.Statement, clauses []*asOfClause) error {
	var modes *parser.TransactionModes
	switch n := statement.AST.(type) {
	case *parser.Transaction:
		modes = &n.Modes
	case *parser.Set:
		modes = n.Modes
	}
	c := clauses[0]
	switch {
	case modes == nil || !c.modes:
		return s.attachToTables(statement, clauses)
	case len(clauses) > 1:
		return s.givenTwice(clauses[1])
	case c.parameters > 0:
		return pgerror.Unsupported("a parameter in " + asOfName + " of a transaction").WithPosition(s.at(c.first))
	case modes.ReadOnly != nil && !*modes.ReadOnly:
		return pgerror.New(pgerror.Syntax, asOfName+" and READ WRITE exclude each other").WithPosition(s.at(c.first))
	}
	modes.AsOf = c.Operand
	return nil
}

func (s *asOfScanner) givenTwice(c *asOfClause) error {
	return pgerror.New(pgerror.Syntax, c.name+" is given twice").WithPosition(s.at(c.first))
}

// expectsName reports whether the token before token i, which is word, makes that a name even if it is a keyword.
func (s *asOfScanner) expectsName(i int, word string) bool {
	beginsQuery := word == "SELECT" || word == "TABLE"
	return s.is(i-1, ".") || (s.is(i-1, "AS") && !beginsQuery)
}
