package plpgsql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// compiler is a recursive-descent parser that builds a Routine. Its methods report an error by calling fail, which
// unwinds to Compile.
type compiler struct {
	ctx      context.Context
	host     Host
	routine  *Routine
	text     string
	validate bool

	tokens []token
	next   int // the index of the next token
	names  *namespace
	depth  int
	// line is the line number at the byte offset lineAt. See lineOf.
	line, lineAt int
}

// token is a token of the body. The token after the last has the empty Text.
type token struct{ postgres.Token }

func (t token) isEnd() bool { return t.Kind == postgres.Symbol && t.Text == "" }

// is reports whether the token is one of the given keywords or symbols.
func (t token) is(texts ...string) bool {
	return (t.Kind == postgres.Word || t.Kind == postgres.Symbol) && slices.Contains(texts, t.Text)
}

// reserved lists the keywords of PL/pgSQL that cannot be used as names without quotes.
var reserved = strings.Fields(`all begin by case declare else end execute for foreach from if in into loop not null or
	strict then to using when while`)

// isName reports whether the token can name a variable or a label.
func (t token) isName() bool {
	return t.Kind == postgres.QuotedName || t.Kind == postgres.Parameter ||
		(t.Kind == postgres.Word && !slices.Contains(reserved, t.Text))
}

// compileFailure is the panic value with which the compiler unwinds.
type compileFailure struct{ err error }

func (c *compiler) fail(err error) { panic(compileFailure{err}) }

func (c *compiler) check(err error) {
	if err != nil {
		c.fail(err)
	}
}

// positioned gives an error the position of a token.
func (c *compiler) positioned(t token, e *pgerror.Error) *pgerror.Error {
	return e.WithPosition(parser.Character(c.text, parser.Position(t.Start)))
}

func (c *compiler) failAt(t token, code, format string, args ...any) {
	c.fail(c.positioned(t, pgerror.Newf(code, format, args...)))
}

// failNear reports a syntax error that quotes the offending token.
func (c *compiler) failNear(t token, message string) {
	if t.isEnd() {
		c.failAt(t, pgerror.Syntax, "%s at end of input", message)
	}
	c.failAt(t, pgerror.Syntax, "%s at or near \"%s\"", message, c.text[t.Start:t.End])
}

// describe adds the line of the last statement to an error, unless its position will be shown in the client's
// statement.
func (c *compiler) describe(err error) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok || (c.validate && e.Position > 0) {
		return err
	}
	described := *e
	described.AddContext(fmt.Sprintf("compilation of PL/pgSQL function \"%s\" near line %d", c.routine.Name, c.line))
	return &described
}

// lineOf returns the line number of a token, counted from 1.
func (c *compiler) lineOf(t token) int {
	if t.Start < c.lineAt {
		c.line -= strings.Count(c.text[t.Start:c.lineAt], "\n")
	} else {
		c.line += strings.Count(c.text[c.lineAt:t.Start], "\n")
	}
	c.lineAt = t.Start
	return c.line
}

// peekAt returns the token that follows the next n.
func (c *compiler) peekAt(n int) token {
	if c.next+n < len(c.tokens) {
		return c.tokens[c.next+n]
	}
	return token{postgres.Token{Start: len(c.text), End: len(c.text)}}
}

func (c *compiler) peek() token { return c.peekAt(0) }

func (c *compiler) take() token {
	c.check(c.ctx.Err())
	t := c.peek()
	c.next++
	return t
}

// accept takes the next token if it is one of the given keywords or symbols.
func (c *compiler) accept(texts ...string) bool {
	ok := c.peek().is(texts...)
	if ok {
		c.next++
	}
	return ok
}

func (c *compiler) expect(texts ...string) token {
	t := c.take()
	if !t.is(texts...) {
		c.failNear(t, "syntax error")
	}
	return t
}

func (c *compiler) name() token {
	t := c.take()
	if !t.isName() {
		c.failNear(t, "syntax error")
	}
	return t
}

// peekNames returns the dotted name that begins at the next token, or nil. It has 2*len(names)-1 tokens.
func (c *compiler) peekNames() (names []string) {
	if !c.peek().isName() {
		return nil
	}
	names = append(names, c.peek().Text)
	for n := 1; c.peekAt(n).is("."); n += 2 {
		t := c.peekAt(n + 1)
		if t.Kind != postgres.Word && t.Kind != postgres.QuotedName {
			break
		}
		names = append(names, t.Text)
	}
	return names
}

func (c *compiler) skipNames(names []string) { c.next += 2*len(names) - 1 }

// peekVariable returns the variable that the next tokens name as a whole, and those names. The variable is nil if they
// name none.
func (c *compiler) peekVariable() (*variable, []string) {
	names := c.peekNames()
	if names == nil {
		return nil, nil
	}
	if v, rest := c.names.find(names); len(rest) == 0 {
		return v, names
	}
	return nil, names
}

// failUnknownVariable reports that the next tokens should have named a variable.
func (c *compiler) failUnknownVariable() {
	if names := c.peekNames(); names != nil {
		c.failAt(c.peek(), pgerror.Syntax, "\"%s\" is not a known variable", strings.Join(names, "."))
	}
	c.failNear(c.peek(), "syntax error")
}

func (c *compiler) stringLiteral() string {
	t := c.take()
	if t.Kind != postgres.String {
		c.failNear(t, "syntax error")
	}
	value, err := t.StringValue()
	c.check(c.relocate(err, t, 7))
	return value
}

// span is a run of tokens, from the index begin up to end.
type span struct{ begin, end int }

func (c *compiler) textOf(s span) string {
	return c.text[c.tokens[s.begin].Start:c.tokens[s.end-1].End]
}

// skipUntil takes the tokens before the first of the terminators that is outside parentheses and brackets. what is
// "expression" or "statement", for errors.
func (c *compiler) skipUntil(what string, terminators ...string) span {
	s, depth := span{begin: c.next}, 0
	for ; depth > 0 || !c.peek().is(terminators...); c.next++ {
		switch t := c.peek(); {
		case t.is("(", "["):
			depth++
		case t.is(")", "]"):
			depth--
			if depth < 0 {
				c.failNear(t, "mismatched parentheses")
			}
		case (t.isEnd() || t.is(";")) && depth > 0:
			c.failNear(t, "mismatched parentheses")
		case t.isEnd():
			c.failNear(t, "syntax error")
		case t.is(";"):
			c.failAt(t, pgerror.Syntax, "missing \"%s\" at end of SQL %s",
				strings.ToUpper(strings.Join(terminators, " or ")), what)
		}
	}
	s.end = c.next
	if s.begin == s.end {
		if what == "statement" {
			c.failNear(c.peek(), "missing SQL statement")
		}
		c.failNear(c.peek(), "missing expression")
	}
	return s
}

// expression is an expression or a SQL statement, with the names that are visible to it.
type expression struct {
	statement Statement
	names     *namespace
}

// selectPrefix makes an expression a query.
const selectPrefix = "SELECT "

// expressionUntil compiles the expression that precedes the first of the terminators, which it does not take.
func (c *compiler) expressionUntil(terminators ...string) *expression {
	return c.expressionOf(c.skipUntil("expression", terminators...))
}

func (c *compiler) expressionOf(s span) *expression {
	text := c.textOf(s)
	return c.prepare(c.tokens[s.begin], selectSource(Expression, text, text))
}

func selectSource(kind SourceKind, text, list string) Source {
	return Source{Kind: kind, Text: text, SQL: selectPrefix + list, Offset: int32(len(selectPrefix))}
}

// queryUntil is like expressionUntil for a SQL statement.
func (c *compiler) queryUntil(terminators ...string) *expression {
	return c.queryOf(c.skipUntil("statement", terminators...))
}

func (c *compiler) queryOf(s span) *expression {
	text := c.textOf(s)
	return c.prepare(c.tokens[s.begin], Source{Text: text, SQL: text})
}

// prepare returns the expression for a source whose Text begins at a token.
func (c *compiler) prepare(first token, s Source) *expression {
	if c.validate {
		// A feature that Cairn lacks is only reported if the statement runs, so that the routine can be installed.
		if _, err := c.host.Parse(c.ctx, s.SQL); pgerror.Code(err) != pgerror.FeatureNotSupported {
			c.check(c.relocate(err, first, s.Offset))
		}
	}
	return &expression{statement: c.host.Prepare(s), names: c.names}
}

// relocate converts the position of an error, which may be nil, in a text that has offset characters before the token
// first, to a position in the body.
func (c *compiler) relocate(err error, first token, offset int32) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok {
		return err
	}
	moved := *e
	moved.Position = parser.Character(c.text, parser.Position(first.Start)) + max(e.Position-offset-1, 0)
	return &moved
}

// blanks returns one space for each character of text. Replacing a clause by them keeps the positions of errors valid.
func blanks(text string) string { return strings.Repeat(" ", utf8.RuneCountInString(text)) }

// compileRoutine compiles the whole body.
func (c *compiler) compileRoutine() {
	tokens, err := postgres.Tokens(c.text)
	c.check(err)
	c.tokens = make([]token, len(tokens))
	for i, t := range tokens {
		c.tokens[i] = token{t}
	}
	c.declareParameters()
	c.options()
	c.routine.body = c.block(c.optionalLabel())
	if c.accept(";"); !c.peek().isEnd() {
		c.failNear(c.peek(), "syntax error")
	}
}

var conflicts = map[string]bind.Conflict{
	"error": bind.ConflictIsError, "use_variable": bind.UseVariable, "use_column": bind.UseColumn,
}

// options compiles the lines such as "#variable_conflict use_column" at the start of a body.
func (c *compiler) options() {
	r := c.routine
	r.conflict = conflicts[c.host.Setting("plpgsql.variable_conflict")]
	r.printStrictParams = c.host.Setting("plpgsql.print_strict_params") == "on"
	for c.accept("#") {
		switch c.expect("option", "print_strict_params", "variable_conflict").Text {
		case "option":
			c.expect("dump") // PostgreSQL prints the compiled tree to the server's standard output.
		case "variable_conflict":
			r.conflict = conflicts[c.expect("error", "use_variable", "use_column").Text]
		default:
			value := c.name()
			if !value.is("on", "off") {
				c.fail(pgerror.Newf(pgerror.Internal, "unrecognized print_strict_params option %s", value.Text))
			}
			r.printStrictParams = value.Text == "on"
		}
	}
}

// extraCheck returns "ERROR" or "WARNING" if plpgsql.extra_errors or plpgsql.extra_warnings enables a check, and
// otherwise "".
func extraCheck(host Host, check string) string {
	enables := func(setting string) bool {
		value := host.Setting(setting)
		return value == "all" || strings.Contains(value, check)
	}
	switch {
	case enables("plpgsql.extra_errors"):
		return "ERROR"
	case enables("plpgsql.extra_warnings"):
		return "WARNING"
	}
	return ""
}

// report returns e if severity is "ERROR", and otherwise sends it to the client.
func report(host Host, severity string, e *pgerror.Error) error {
	if severity == "ERROR" {
		return e
	}
	return host.Notice(severity, e)
}

// statement is a compiled statement.
type statement interface {
	where() *location
	run(f *frame) (flow, error)
}

func (l *location) where() *location { return l }

// at returns the location of a statement that begins with a token. what is its name in the CONTEXT of errors.
func (c *compiler) at(first token, what string) location {
	return location{line: c.lineOf(first), what: "at " + what}
}

// maxDepth limits the nesting of statements, so that running them needs little stack between two checks. PostgreSQL's
// grammar allows about 3,300 levels.
const maxDepth = 5000

// statements compiles statements up to the keyword that ends or continues the enclosing construct.
func (c *compiler) statements() (list []statement) {
	c.depth++
	if c.depth > maxDepth {
		c.failAt(c.peek(), pgerror.StatementTooComplex, "statements are nested too deeply")
	}
	for !c.peek().is("end", "else", "when") && (!c.peek().is("elsif", "elseif", "exception") || c.atAssignment()) {
		c.check(c.ctx.Err())
		if s := c.statement(); s != nil {
			list = append(list, s)
		}
	}
	c.depth--
	return list
}

// statement compiles one statement with its semicolon. It returns nil for NULL.
func (c *compiler) statement() statement {
	if c.lineOf(c.peek()); c.atAssignment() {
		return c.assignment()
	}
	label := c.optionalLabel()
	first := c.peek()
	switch {
	case first.is("declare", "begin"):
		b := c.block(label)
		c.expect(";")
		return b
	case first.is("loop", "while", "for", "foreach"):
		return c.loop(label)
	case label != "" || (!first.is("if", "case", "execute", "null") && !first.isName()):
		c.failNear(first, "syntax error")
	case first.Kind != postgres.Word:
		return c.sqlStatement()
	}
	return c.keywordStatement(first)
}

func (c *compiler) keywordStatement(first token) statement {
	switch first.Text {
	case "null":
		c.take()
		c.expect(";")
		return nil
	case "if":
		return c.ifStatement()
	case "case":
		return c.caseStatement()
	case "exit", "continue":
		return c.exit()
	case "return":
		return c.returnStatement()
	case "raise":
		return c.raise()
	case "assert":
		return c.assert()
	case "get":
		return c.getDiagnostics()
	case "perform":
		return c.perform()
	case "execute":
		return c.execute()
	case "call", "do":
		return c.call()
	case "commit", "rollback":
		return c.endTransaction()
	case "open":
		return c.open()
	case "fetch", "move":
		return c.fetch()
	case "close":
		return c.close()
	}
	return c.sqlStatement()
}

// optionalLabel compiles <<label>>, and returns "" if there is none.
func (c *compiler) optionalLabel() string {
	if !c.accept("<<") {
		return ""
	}
	label := c.name().Text
	c.expect(">>")
	return label
}

// endLabel compiles the optional label after END or END LOOP.
func (c *compiler) endLabel(label string) {
	switch t := c.peek(); {
	case !t.isName():
	case label == "":
		c.failAt(t, pgerror.Syntax, "end label \"%s\" specified for unlabeled block", t.Text)
	case label != t.Text:
		c.failAt(t, pgerror.Syntax, "end label \"%s\" differs from block's label \"%s\"", t.Text, label)
	default:
		c.take()
	}
}
