// Package mysql is the front end for MySQL's dialect: pingcap's grammar, and the lowering of its tree
// to Cairn's.
//
//	text → tokens ─┬─ what drivers say in PostgreSQL's grammar (route.go) → parser/postgres ─┬→ parser.Statement
//	               └─ rewriting in place (rewrite.go) → pingcap's parser → lowering ─────────┘
//
// What means something else than in PostgreSQL becomes a lenient node or a call of a function of
// sql/types/mysqltypes. Names are folded to lower case, and a database is a schema. What can't be
// lowered is refused by name (0A000), and what has no effect is said in Statement.Notices.
package mysql

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"unicode/utf8"

	tidb "github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	tidbmysql "github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// Parser parses texts, one at a time. The zero value is ready.
type Parser struct{ grammar *tidb.Parser }

// Grammar returns the front end for texts in a mode whose size a client controls.
func Grammar(mode mysqltypes.Mode) parser.Grammar {
	return parser.Grammar{
		Parse: func(text string) ([]parser.Statement, error) { return new(Parser).Parse(text, mode) },
		Nodes: func(text string) int { return nodes(text, mode) },
	}
}

// paddingPerNode is how many of the blanks in front of a statement of PostgreSQL's count as a node. Each such statement
// is padded to its offset, so the work for many of them is quadratic.
const paddingPerNode = 4 << 10

// nodes is parser.Grammar.Nodes.
func nodes(query string, mode mysqltypes.Mode) (n int) {
	for s := (scanner{text: query, mode: mode}); s.position < len(query); {
		start, count := s, 0
		t := s.next()
		for ; t.kind != endOfText && query[t.begin] != ';'; t = s.next() {
			count++
		}
		// PostgreSQL's grammar may find tokens in what is a string or a comment here.
		if count > maxChain || start.reachesPostgres() {
			count = max(count, postgres.Nodes(query[start.position:t.begin])) + start.position/paddingPerNode
		}
		n += count
	}
	return n
}

// reachesPostgres reports whether PostgreSQL's grammar is given the next statement, or a part of it.
func (s scanner) reachesPostgres() bool {
	begin := s.position
	tokens, end := s.statement()
	own := strings.TrimLeft(s.text[begin:end], spaces)
	l := &lowering{text: s.text, mode: s.mode, tokens: tokens, begin: end - len(own), end: end}
	return len(tokens) > 0 && (l.wrappedQuery() > 0 || l.isPostgres())
}

// Parse parses a text of any number of statements. Errors are *pgerror.Error, with a position where
// one is known: 42601 for bad syntax, 54001 for what is nested too deeply, 0A000 for what Cairn lacks.
func (p *Parser) Parse(text string, mode mysqltypes.Mode) (statements []parser.Statement, _ error) {
	if !utf8.ValidString(text) {
		return nil, pgerror.New(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8"`).
			WithHint("Write bytes as 0x…: mysqldump does with --hex-blob.")
	}
	if err := refuseAmbiguousQuotes(text, mode); err != nil {
		return nil, err
	}
	for s := (scanner{text: text, mode: mode}); s.position < len(text); {
		begin := s.position
		tokens, end := s.statement()
		if len(tokens) == 0 {
			continue
		}
		own := strings.TrimLeft(text[begin:end], spaces)
		l := &lowering{text: text, mode: mode, tokens: tokens, begin: end - len(own), end: end}
		statement, err := p.statement(l)
		if err != nil {
			return nil, err
		}
		statement.Text, statement.Offset = strings.TrimRight(own, spaces), l.begin
		statements = append(statements, statement)
	}
	return statements, nil
}

func (p *Parser) statement(l *lowering) (parser.Statement, error) {
	if at := l.wrappedQuery(); at > 0 {
		return p.wrapping(l, at)
	}
	if l.isPostgres() {
		// Spaces in the place of what comes before it keep positions right.
		list, err := postgres.Parse(blanked(l.text[:l.begin]) + l.text[l.begin:l.end])
		if err != nil || len(list) == 1 {
			return append(list, parser.Statement{})[0], err
		}
		return parser.Statement{},
			pgerror.New(pgerror.Syntax, "PostgreSQL's grammar and MySQL's end this statement at different places")
	}
	if err := l.guard(); err != nil {
		return parser.Statement{}, err
	}
	l.parse = p.parse
	node := l.tokenStatement()
	if node == nil && l.err == nil {
		if tree := p.parse(l, l.rewritten()); tree != nil {
			node = l.statement(tree)
		}
	}
	return parser.Statement{AST: node, Parameters: l.parameters, Notices: l.notices, Diagnostic: l.diagnostic}, l.err
}

// wrapping reads a statement of PostgreSQL's that ends in one of the session's dialect, from a token on.
func (p *Parser) wrapping(l *lowering, at int) (parser.Statement, error) {
	begin := l.tokens[at].begin
	outer, err := postgres.Parse(blanked(l.text[:l.begin]) + l.text[l.begin:begin] + " SELECT")
	if err != nil {
		return parser.Statement{}, err
	}
	out, err := p.statement(&lowering{text: l.text, mode: l.mode, tokens: l.tokens[at:], begin: begin, end: l.end})
	if err != nil {
		return out, err
	}
	query, isQuery := out.AST.(parser.Query)
	switch n := outer[0].AST.(type) {
	case *parser.Prepare:
		n.Query, out.AST, out.Parameters = out.AST, n, 0
		return out, nil
	case *parser.DeclareCursor:
		if n.Query, out.AST = query, n; isQuery {
			return out, nil
		}
	}
	return out, pgerror.New(pgerror.Syntax, "a cursor is declared for a query")
}

func blanked(text string) string { return strings.Repeat(" ", len(text)) }

// grammarModes are the modes that the grammar has to know.
var grammarModes = map[mysqltypes.Mode]tidbmysql.SQLMode{
	mysqltypes.ANSIQuotes: tidbmysql.ModeANSIQuotes, mysqltypes.PipesAsConcat: tidbmysql.ModePipesAsConcat,
	mysqltypes.NoBackslashEscapes: tidbmysql.ModeNoBackslashEscapes,
	mysqltypes.HighNotPrecedence:  tidbmysql.ModeHighNotPrecedence,
	mysqltypes.RealAsFloat:        tidbmysql.ModeRealAsFloat,
}

// parse gives the grammar one statement, whose places are those of l's. The slice that it returns is
// used again by its next call; the tree is not.
func (p *Parser) parse(l *lowering, text string) ast.StmtNode {
	if p.grammar == nil {
		p.grammar = tidb.New()
	}
	defer func() {
		if r := recover(); r != nil { // its driver of literals does so for a number of more than 81 digits
			p.grammar = nil
			l.fail(pgerror.Newf(pgerror.Syntax, "MySQL's grammar can't read this statement: %v", r))
		}
	}()
	mode := tidbmysql.ModeIgnoreSpace
	for ours, theirs := range grammarModes {
		if l.mode&ours != 0 {
			mode |= theirs
		}
	}
	p.grammar.SetSQLMode(mode)
	list, warnings, err := p.grammar.ParseSQL(text)
	switch {
	case err != nil:
		l.fail(l.syntaxError(err))
		return nil
	case len(list) != 1:
		l.fail(pgerror.New(pgerror.Syntax, "syntax error: not one statement"))
		return nil
	}
	for _, w := range warnings { // of what it drops
		if strings.Contains(w.Error(), "ignored") || strings.Contains(w.Error(), "not support") {
			l.notice("%s", grammarPlace.ReplaceAllString(w.Error(), ""))
		}
	}
	return list[0]
}

var (
	grammarPlace  = regexp.MustCompile(`(?s)^line \d+ column \d+ near "(.*)"`)
	grammarNumber = regexp.MustCompile(`(?s)^\[\w+:(\d+)\](.*)`)
)

// syntaxError words an error of the grammar.
func (l *lowering) syntaxError(err error) error {
	if feature := l.lackingFeature(); feature != "" {
		return pgerror.Unsupported(feature)
	}
	message := strings.TrimSpace(err.Error())
	if m := grammarNumber.FindStringSubmatch(message); m != nil {
		number := 0
		_, _ = fmt.Sscan(m[1], &number)
		return mysqltypes.Error(number, pgerror.Syntax, "%s", m[2])
	}
	m := grammarPlace.FindStringSubmatch(message)
	if m == nil {
		return pgerror.New(pgerror.Syntax, message)
	}
	at := l.end - len(m[1])
	if _, length, cut := strings.Cut(message[len(m[0]):], "(total length "); cut {
		_, _ = fmt.Sscanf(length, "%d", &at)
		at = l.end - at
	}
	e := pgerror.New(pgerror.Syntax, "syntax error at end of input")
	for _, t := range l.tokens {
		if t.end > at {
			e.Message = fmt.Sprintf(`syntax error at or near "%.100s"`, l.text[t.begin:t.end])
			at = t.begin
			break
		}
	}
	return e.WithPosition(parser.Character(l.text, parser.Position(max(at, 0)))).
		WithHint("The session's dialect is mysql.")
}

// lowering turns one statement. The first error sticks; after it nodes may be nil and are not used.
type lowering struct {
	text       string // all statements
	begin, end int    // of this one
	mode       mysqltypes.Mode
	tokens     []token
	parse      func(*lowering, string) ast.StmtNode

	// What rewriting has found: the numbers of parameters and the parentheses of defaults by their places,
	// and the names that an INSERT gives its new row.
	numbers  map[int]int
	defaults [][2]int
	newRow   *parser.Alias

	// proposed finds the column of the new row that a name in ON DUPLICATE KEY UPDATE means; nil elsewhere.
	proposed func(*ast.ColumnName) string
	// generated is that of the tableDefinition within the expression of a generated column; inlined counts its uses.
	generated map[string]generatedColumn
	inlined   int
	// depth is that of the node being lowered, averages how many calls of AVG it stands in.
	depth, averages int

	parameters int
	notices    []string
	diagnostic bool
	err        error
}

func (l *lowering) fail(err error) {
	if l.err == nil {
		l.err = err
	}
}

// failAt is fail for an error of a node's.
func (l *lowering) failAt(n ast.Node, e *pgerror.Error) {
	l.fail(e.WithPosition(parser.Character(l.text, l.at(n))))
}

func (l *lowering) unsupported(feature string) { l.fail(pgerror.Unsupported(feature)) }

// refuseIf is unsupported where a statement has the feature.
func (l *lowering) refuseIf(has bool, feature string) {
	if has {
		l.unsupported(feature)
	}
}

// unknownNode refuses a node by the name that the grammar has for it.
func (l *lowering) unknownNode(n any) {
	l.unsupported(reflect.Indirect(reflect.ValueOf(n)).Type().Name() + " of MySQL's grammar")
}

func (l *lowering) notice(format string, args ...any) {
	l.notices = append(l.notices, fmt.Sprintf(format, args...))
}

// at returns where a node stands; the grammar knows that of expressions only.
func (l *lowering) at(n ast.Node) parser.Position {
	if n == nil || n.OriginTextPosition() <= 0 {
		return parser.NoPosition
	}
	return parser.Position(l.begin + n.OriginTextPosition())
}

// maxDepth bounds how deep the tree is, as PostgreSQL's front end does.
const maxDepth = 2000

// enter goes one level down; false: that is too deep, or something has failed. The caller defers leave.
func (l *lowering) enter() bool {
	if l.depth++; l.depth > maxDepth {
		l.fail(tooComplex())
	}
	return l.err == nil
}

func (l *lowering) leave() { l.depth-- }

func tooComplex() error {
	return pgerror.New(pgerror.StatementTooComplex, "statement is too complex").
		WithHint("Split long chains of operators, or use IN with a list.")
}

// name folds a name and cuts it as PostgreSQL's grammar does.
func name(s ast.CIStr) string { return folded(s.O) }

func folded(s string) string {
	const maxNameBytes = 63
	s = strings.ToLower(s)
	return strings.ToValidUTF8(s[:min(len(s), maxNameBytes)], "")
}

func names(list []ast.CIStr) (out []string) {
	for _, s := range list {
		out = append(out, name(s))
	}
	return out
}

func (l *lowering) tableName(t *ast.TableName) parser.TableName {
	l.refuseIf(len(t.PartitionNames) > 0, "PARTITION")
	l.refuseIf(t.TableSample != nil, "TABLESAMPLE")
	l.refuseIf(t.AsOf != nil, "AS OF TIMESTAMP")
	return parser.TableName{Position: parser.NoPosition, Schema: name(t.Schema), Name: name(t.Name)}
}

func (l *lowering) tableNames(list []*ast.TableName) (out []parser.TableName) {
	for _, t := range list {
		out = append(out, l.tableName(t))
	}
	return out
}
