// Package postgres parses PostgreSQL's dialect. It runs PostgreSQL's own grammar (libpg_query, through pg_query_go)
// behind a guard that limits recursion, and converts the result to Cairn's syntax tree.
//
//	text → guard (nesting, operator chains) → libpg_query → protobuf → parser.Statement
//
// The converter is in statement.go, query.go, expression.go and the ddl files. asof.go and split_at.go add Cairn's own
// syntax, the graph files add SQL/PGQ, literals.go computes query fingerprints without parsing, and redact.go removes
// secrets from statements that are logged. lists.go takes long lists of constants off the grammar.
package postgres

import (
	"cmp"
	"errors"
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"
	pgerrors "github.com/pganalyze/pg_query_go/v6/parser"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres/cstack"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Grammar and StoredGrammar wrap Parse and ParseStored for input whose size a client controls.
var (
	Grammar       = parser.Grammar{Parse: Parse, Nodes: Nodes}
	StoredGrammar = parser.Grammar{Parse: ParseStored, Nodes: Nodes}
)

// Parse parses a query string of any number of statements. It is safe for concurrent use. Errors are *pgerror.Error
// with a position: 42601 for bad syntax, 54001 for input that is too complex to parse safely, and 0A000 for syntax that
// Cairn does not support.
func Parse(text string) ([]parser.Statement, error) {
	if i := strings.IndexByte(text, 0); i >= 0 {
		return nil, pgerror.New(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8": 0x00`)
	}
	statements, err := parseGrammar(text)
	// Cairn's extensions (AS OF SYSTEM TIME and SPLIT AT) are syntax errors to PostgreSQL's grammar, so they are only
	// tried after one.
	if pgerror.Code(err) != pgerror.Syntax {
		return statements, err
	}
	if s, ok, err := parseAsOf(text); ok || err != nil {
		return s, err
	}
	if s, ok, err := parseExtension(text); ok || err != nil {
		return s, err
	}
	return nil, err
}

// ParseStored is Parse for SQL from the catalog, in which the definition of a property graph is a statement.
func ParseStored(text string) ([]parser.Statement, error) {
	return parseWith(converter{text: text, stored: true})
}

// parseGrammar parses a query string that has none of Cairn's syntax extensions.
func parseGrammar(text string) ([]parser.Statement, error) { return parseWith(converter{text: text}) }

// parseWith parses c.text, and converts each of its statements with a copy of c.
func parseWith(c converter) ([]parser.Statement, error) {
	if err := guard(c.text); err != nil {
		return nil, err
	}
	if statements := parseElided(c); statements != nil {
		return statements, nil
	}
	return parseWhole(c)
}

// parseElided parses c.text without showing its long lists to the grammar. It returns nil if that is not possible.
func parseElided(c converter) []parser.Statement {
	var shorter string
	shorter, c.lists = elideLists(c.text)
	if c.lists == nil {
		return nil
	}
	tree, err := parseTree(shorter)
	if err != nil {
		return nil
	}
	statements, err := convertAll(c, tree)
	if err != nil || !c.lists.areInserted() {
		return nil
	}
	return statements
}

func parseWhole(c converter) ([]parser.Statement, error) {
	text := c.text
	tree, err := parseTree(text)
	if err != nil {
		tree, err = parseNotNulls(&c, err)
	}
	if err != nil {
		if tree, err = parseGraphs(&c, syntaxError(text, err)); err != nil {
			return nil, nameNewerSyntax(text, err)
		}
	}
	return convertAll(c, tree)
}

func convertAll(c converter, tree *pg.ParseResult) ([]parser.Statement, error) {
	statements := make([]parser.Statement, 0, len(tree.Stmts))
	for _, raw := range tree.Stmts {
		s, err := convert(c, raw)
		if err != nil {
			return nil, err
		}
		statements = append(statements, s)
	}
	return statements, nil
}

// parseTree is pg.Parse with room for the deepest tree that the guard admits.
func parseTree(text string) (*pg.ParseResult, error) {
	var encoded []byte
	var err error
	stackErr := cstack.Run(stackBytes(text), func() { encoded, err = withoutComments(text, pgerrors.ParseToProtobuf) })
	if stackErr != nil {
		return nil, pgerror.Newf(pgerror.OutOfMemory, "could not allocate a stack for the parser: %v", stackErr)
	}
	if err != nil {
		return nil, err
	}
	tree := &pg.ParseResult{}
	return tree, proto.UnmarshalOptions{RecursionLimit: maxMessages}.Unmarshal(encoded, tree)
}

func convert(c converter, raw *pg.RawStmt) (s parser.Statement, err error) {
	text := cmp.Or(c.written, c.text)
	begin, end := int(raw.StmtLocation), len(text)
	if raw.StmtLen > 0 {
		end = begin + int(raw.StmtLen)
	}
	own := text[begin:end]
	trimmed := strings.TrimLeft(own, " \t\r\n\f\v")
	s.Offset = begin + len(own) - len(trimmed)
	s.Text = strings.TrimRight(trimmed, " \t\r\n\f\v")
	s.LongNames = longNames(s.Text)
	c.statementText = s.Text
	s.AST = c.statement(raw.Stmt)
	if c.isOnGraph(begin, end) {
		c.applyToGraphs(s.AST)
	}
	s.Parameters = c.parameters
	return s, c.err
}

// syntaxError gives PostgreSQL's error its SQLSTATE and position.
func syntaxError(text string, err error) error {
	if _, hasCode := errors.AsType[*pgerror.Error](err); hasCode {
		return err
	}
	e, ok := errors.AsType[*pgerrors.Error](err)
	if !ok {
		// Decoding the protobuf message failed, because the tree exceeds protobuf's depth limit.
		return tooComplex(0)
	}
	if strings.Contains(e.Message, "stack depth limit") || strings.Contains(e.Message, "memory exhausted") {
		return tooComplex(0)
	}
	out := pgerror.New(pgerror.Syntax, e.Message)
	for _, c := range grammarErrors {
		if strings.HasPrefix(e.Message, c.message) {
			out.Code, out.Hint = c.code, c.hint
		}
	}
	if e.Cursorpos > 0 {
		// libpg_query counts characters already, from 1.
		out.Position = int32(e.Cursorpos)
	}
	if e.Message == "invalid Unicode escape" {
		out.Hint = `Unicode escapes must be \XXXX or \+XXXXXX.` // for U&'…'
		if strings.ContainsAny(characterAfter(text, e.Cursorpos), "uU") {
			out.Code, out.Hint = pgerror.InvalidEscapeSequence, `Unicode escapes must be \uXXXX or \UXXXXXXXX.`
		}
	}
	return out
}

// characterAfter returns the character after the nth one, counting from 1, or "" at the end of the text.
func characterAfter(text string, n int) string {
	for _, r := range text {
		n--
		if n < 0 {
			return string(r)
		}
	}
	return ""
}

// grammarErrors lists, by message prefix, the grammar's errors that have a hint or a SQLSTATE other than 42601.
// libpg_query reports neither.
var grammarErrors = []struct{ message, code, hint string }{
	{"invalid byte sequence", pgerror.CharacterNotInRepertoire, ""},
	{"frame ", pgerror.WindowingError, ""},
	{"precision for type float", pgerror.InvalidParameterValue, ""},
	{"column number must be in range", pgerror.InvalidParameterValue, ""},
	{"LIMIT #,# syntax is not supported", pgerror.Syntax, "Use separate LIMIT and OFFSET clauses."},
	{"missing argument", pgerror.Syntax, "Use NONE to denote the missing argument of a unary operator."},
	{
		"UNENCRYPTED PASSWORD", pgerror.FeatureNotSupported,
		"Remove UNENCRYPTED to store the password in encrypted form instead.",
	},
	{"MATCH PARTIAL", pgerror.FeatureNotSupported, ""},
	{"UNIQUE predicate", pgerror.FeatureNotSupported, ""},
	{"CREATE ASSERTION", pgerror.FeatureNotSupported, ""},
	{"CREATE SCHEMA IF NOT EXISTS cannot", pgerror.FeatureNotSupported, ""},
	{"CREATE EXTENSION ... FROM", pgerror.FeatureNotSupported, ""},
	{"CREATE OR REPLACE CONSTRAINT TRIGGER", pgerror.FeatureNotSupported, ""},
	{"current database cannot be changed", pgerror.FeatureNotSupported, ""},
	{"dropping an enum value", pgerror.FeatureNotSupported, ""},
	{"aggregates cannot have output arguments", pgerror.FeatureNotSupported, ""},
	{"WITH CHECK OPTION not supported on recursive views", pgerror.FeatureNotSupported, ""},
	{"a column list with ", pgerror.FeatureNotSupported, ""},
	{"CHECK constraints cannot be marked", pgerror.FeatureNotSupported, ""},
	{"UNIQUE constraints cannot be marked", pgerror.FeatureNotSupported, ""},
	{"PRIMARY KEY constraints cannot be marked", pgerror.FeatureNotSupported, ""},
	{"EXCLUDE constraints cannot be marked", pgerror.FeatureNotSupported, ""},
	{"FOREIGN KEY constraints cannot be marked", pgerror.FeatureNotSupported, ""},
}

// converter converts one statement to Cairn's syntax tree. It keeps the first error. Nodes built after an error may be
// nil and are discarded.
type converter struct {
	// notNulls has the offsets of the constraints that parseNotNulls has presented to the grammar as UNIQUE.
	notNulls      []int
	text          string
	written       string       // the query string, if text lacks its AS OF clauses
	statementText string       // the part of text that is being converted
	stored        bool         // see ParseStored
	graphs        *graphParser // nil unless text contains SQL/PGQ
	lists         *elidedLists // nil unless the grammar has seen only a part of text
	err           error
	parameters    int
}

func (c *converter) fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

func (c *converter) unsupported(feature string, at int32) {
	c.fail(pgerror.Unsupported(feature).WithPosition(parser.Character(c.text, position(at))))
}

func (c *converter) syntaxError(at int32, format string, arguments ...any) {
	c.fail(pgerror.Newf(pgerror.Syntax, format, arguments...).WithPosition(parser.Character(c.text, position(at))))
}

// position converts a libpg_query location to a Position. An unknown location is -1, or 0 if the field is absent.
func position(location int32) parser.Position { return parser.Position(location) }

// names returns the strings of a list of String nodes.
func names(list []*pg.Node) []string {
	if len(list) == 0 {
		return nil
	}
	out := make([]string, 0, len(list))
	for _, n := range list {
		if s := n.GetString_(); s != nil {
			out = append(out, s.Sval)
		}
	}
	return out
}

func last(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return list[len(list)-1]
}

func (c *converter) tableName(r *pg.RangeVar) parser.TableName {
	if r == nil {
		return parser.TableName{}
	}
	return parser.TableName{
		Position: position(r.Location), Database: r.Catalogname, Schema: r.Schemaname, Name: r.Relname, Only: !r.Inh,
	}
}

// qualified turns a list of names into a relation's name.
func (c *converter) qualified(list []string, at int32) parser.TableName {
	t := parser.TableName{Position: position(at)}
	switch len(list) {
	case 1:
		t.Name = list[0]
	case 2:
		t.Schema, t.Name = list[0], list[1]
	case 3:
		t.Database, t.Schema, t.Name = list[0], list[1], list[2]
	default:
		c.fail(pgerror.New(pgerror.Syntax, "improper qualified name (too many dotted names): "+strings.Join(list, ".")))
	}
	return t
}

func (c *converter) alias(a *pg.Alias) *parser.Alias {
	if a == nil {
		return nil
	}
	return &parser.Alias{Name: a.Aliasname, Columns: names(a.Colnames)}
}

func (c *converter) typeName(t *pg.TypeName) *parser.TypeName {
	if t == nil {
		return nil
	}
	name := names(t.Names)
	return &parser.TypeName{Position: position(t.Location), Names: name, Modifiers: c.expressions(t.Typmods),
		ArrayDepth: len(t.ArrayBounds), SetOf: t.Setof, Percent: t.PctType}
}

func (c *converter) typeNames(list []*pg.Node) []*parser.TypeName {
	var out []*parser.TypeName
	for _, n := range list {
		out = append(out, c.typeName(n.GetTypeName()))
	}
	return out
}
