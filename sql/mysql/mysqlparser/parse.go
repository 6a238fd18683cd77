// Package mysqlparser parses MySQL's dialect with pingcap's grammar, and lowers the result to Cairn's syntax tree.
//
//	text → tokens ─┬─ statements that drivers send (route.go) → parser/postgres ─────┬→ parser.Statement
//	               └─ in-place rewriting (rewrite.go) → pingcap's parser → lowering ─┘
//
// A construct whose meaning differs from PostgreSQL's becomes a node with LooseCoercion or MySQLSemantics set (see
// sql/parser/dialect_nodes.go), or a call of a function in sql/mysql/mysqltypes. Names are folded to lower case, and a
// MySQL database is a schema. A feature that cannot be lowered is rejected by name (0A000), and a clause that has no
// effect is reported in Statement.Notices.
package mysqlparser

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"unicode/utf8"

	tidb "github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	tidbmysql "github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Parser parses query strings. It is not safe for concurrent use. The zero value is ready to use.
type Parser struct{ grammar *tidb.Parser }

// Grammar returns the parser for a sql_mode, with the cost estimate that is needed for input of client-controlled size.
func Grammar(mode mysqltypes.Mode) parser.Grammar {
	return parser.Grammar{
		Parse: func(text string) ([]parser.Statement, error) { return new(Parser).Parse(text, mode) },
		Nodes: func(text string) int { return nodes(text, mode) },
	}
}

// paddingPerNode converts padding to nodes in the cost estimate: this many bytes count as one node. A statement that is
// passed to PostgreSQL's grammar is preceded by spaces up to its offset in the query string, to keep positions correct.
// The total work for many such statements is therefore quadratic, and must be counted.
const paddingPerNode = 4 << 10

// nodes implements parser.Grammar.Nodes.
func nodes(query string, mode mysqltypes.Mode) (n int) {
	for s := (scanner{text: query, mode: mode}); s.position < len(query); {
		start, count := s, 0
		t := s.next()
		for ; t.kind != endOfText && query[t.begin] != ';'; t = s.next() {
			count++
		}
		// Use PostgreSQL's count if it is higher, because its grammar may find many tokens in text that MySQL's rules
		// treat as one string or comment.
		if count > maxChain || start.reachesPostgres() {
			count = max(count, postgres.Nodes(query[start.position:t.begin])) + start.position/paddingPerNode
		}
		n += count
	}
	return n
}

// reachesPostgres reports whether all or part of the next statement goes to PostgreSQL's grammar.
func (s scanner) reachesPostgres() bool {
	begin := s.position
	tokens, end := s.statement()
	own := strings.TrimLeft(s.text[begin:end], spaces)
	l := &lowering{text: s.text, mode: s.mode, tokens: tokens, begin: end - len(own), end: end}
	return len(tokens) > 0 && (l.wrappedQuery() > 0 || l.isPostgres())
}

// Parse parses a query string of any number of statements. Errors are *pgerror.Error, with a position if one is known:
// 42601 for bad syntax, 54001 for excessive nesting, and 0A000 for unsupported features.
func (p *Parser) Parse(text string, mode mysqltypes.Mode) (statements []parser.Statement, _ error) {
	if !utf8.ValidString(text) {
		return nil, pgerror.New(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8"`).
			WithHint("Write binary data as 0x…, as mysqldump --hex-blob does.")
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
		// Replacing the preceding text with spaces keeps positions correct.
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

// wrapping parses a PREPARE ... AS or DECLARE ... FOR statement. The outer part is in PostgreSQL's syntax, and the
// inner statement, which begins at the token with index at, is in MySQL's.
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
		n.Query, out.AST = query, n
		if isQuery {
			return out, nil
		}
	}
	return out, pgerror.New(pgerror.Syntax, "a cursor can only be declared for a query")
}

func blanked(text string) string { return strings.Repeat(" ", len(text)) }

// grammarModes are the sql_mode flags that affect the grammar.
var grammarModes = map[mysqltypes.Mode]tidbmysql.SQLMode{
	mysqltypes.ANSIQuotes: tidbmysql.ModeANSIQuotes, mysqltypes.PipesAsConcat: tidbmysql.ModePipesAsConcat,
	mysqltypes.NoBackslashEscapes: tidbmysql.ModeNoBackslashEscapes,
	mysqltypes.HighNotPrecedence:  tidbmysql.ModeHighNotPrecedence,
	mysqltypes.RealAsFloat:        tidbmysql.ModeRealAsFloat,
}

// parse runs pingcap's grammar on the text of one statement. Tokens must have the same offsets in text as in l's
// statement, so that positions are correct. The returned tree stays valid after later calls, although the grammar
// reuses the slice that held it.
func (p *Parser) parse(l *lowering, text string) ast.StmtNode {
	if p.grammar == nil {
		p.grammar = tidb.New()
	}
	defer func() {
		if r := recover(); r != nil { // The grammar panics on a number of more than 81 digits.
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
	list, warnings, err := p.grammar.ParseSQL(l.withoutComments(text))
	switch {
	case err != nil:
		l.fail(l.syntaxError(err))
		return nil
	case len(list) != 1:
		l.fail(pgerror.New(pgerror.Syntax, "syntax error: not one statement"))
		return nil
	}
	for _, w := range warnings { // The grammar warns about clauses that it drops.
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

// syntaxError converts an error of the grammar to a client error.
func (l *lowering) syntaxError(err error) error {
	if feature := l.unparsableFeature(); feature != "" {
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

// lowering converts one statement to Cairn's syntax tree. It keeps the first error. Nodes built after an error may be
// nil and are discarded.
type lowering struct {
	text       string // the whole query string
	begin, end int    // this statement's offsets in text
	mode       mysqltypes.Mode
	tokens     []token
	parse      func(*lowering, string) ast.StmtNode

	// These fields are set by the method rewritten (rewrite.go). numbers maps the offset of each parameter to its
	// number. defaults has the offsets of the parentheses of each DEFAULT (...). newRow is the row alias in INSERT ...
	// VALUES (...) AS alias.
	numbers  map[int]int
	defaults [][2]int
	newRow   *parser.Alias

	// declared has the parameters of a stored function while its body is lowered.
	declared []declaredParameter
	// proposed resolves a name in ON DUPLICATE KEY UPDATE to a column of the new row. It is nil in other clauses.
	proposed func(*ast.ColumnName) string
	// generated holds the table's earlier generated columns while the expression of a generated column is lowered.
	// inlined counts their expansions.
	generated map[string]generatedColumn
	inlined   int
	// depth is the nesting depth of the current node, and averages is the number of AVG calls around it.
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

// failAt is like fail, and adds the position of a node.
func (l *lowering) failAt(n ast.Node, e *pgerror.Error) {
	l.fail(e.WithPosition(parser.Character(l.text, l.at(n))))
}

func (l *lowering) unsupported(feature string) { l.fail(pgerror.Unsupported(feature)) }

// refuseIf reports a feature as unsupported if the statement has it.
func (l *lowering) refuseIf(has bool, feature string) {
	if has {
		l.unsupported(feature)
	}
}

// unknownNode reports a node as unsupported, using the name of its Go type.
func (l *lowering) unknownNode(n any) {
	l.unsupported(reflect.Indirect(reflect.ValueOf(n)).Type().Name() + " of MySQL's grammar")
}

func (l *lowering) notice(format string, args ...any) {
	l.notices = append(l.notices, fmt.Sprintf(format, args...))
}

// at returns the position of a node. The grammar records positions only for expressions.
func (l *lowering) at(n ast.Node) parser.Position {
	if n == nil || n.OriginTextPosition() <= 0 {
		return parser.NoPosition
	}
	return parser.Position(l.begin + n.OriginTextPosition())
}

// maxDepth limits the depth of the tree, as the guard in parser/postgres does.
const maxDepth = 2000

// enter descends one level. It returns false if that is too deep or if an error has occurred. The caller defers leave.
func (l *lowering) enter() bool {
	l.depth++
	if l.depth > maxDepth {
		l.fail(tooComplex())
	}
	return l.err == nil
}

func (l *lowering) leave() { l.depth-- }

func tooComplex() error {
	return pgerror.New(pgerror.StatementTooComplex, "statement is too complex").
		WithHint("Split long chains of operators, or use IN with a list.")
}

// name folds an identifier to lower case and truncates it, as PostgreSQL's grammar does.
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
	return parser.TableName{Position: parser.NoPosition, Schema: name(t.Schema), Name: name(t.Name), MySQL: true}
}

func (l *lowering) tableNames(list []*ast.TableName) (out []parser.TableName) {
	for _, t := range list {
		out = append(out, l.tableName(t))
	}
	return out
}
