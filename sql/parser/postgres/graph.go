package postgres

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"sort"
	"strings"
	"unicode/utf8"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// PostgreSQL 17's grammar lacks SQL/PGQ. graphParser parses its constructs by recursive descent, but leaves the
// expressions inside them to the grammar. For that it masks each construct as a VALUES list of the same length, whose
// items are a 0 and the expressions in their original places:
//
//	GRAPH_TABLE (g MATCH (a WHERE a.id = 1) COLUMNS (a.name AS n))
//	(VALUES(0               ,     a.id = 1          ,a.name     ))
//
// All positions in the grammar's tree are therefore those of the original text. The converter recognizes a masked list
// by the position of its 0, and moves the converted items into the construct's node.
//
// In statements that have the same form as one about views, the words PROPERTY GRAPH are masked as VIEW or TABLE.

// mentionsGraph is a quick test for query strings that may contain SQL/PGQ.
var mentionsGraph = regexp.MustCompile(`(?i)\bGRAPH(_TABLE)?\b`)

// construct is a part of a query string that has been masked as a VALUES list.
type construct struct {
	// node is a *parser.GraphTable, *parser.PropertyGraph, *parser.CreateGraph or *parser.AlterGraph.
	node any
	// slots are the fields of node that receive the expressions.
	slots []*parser.Expression
	// targets are the properties or columns in node. One that is a column reference has that name by default.
	targets []*parser.Target
}

// graphParser finds and masks the constructs of SQL/PGQ in a query string. After an error it behaves as if the text had
// ended, so that its callers need not check for errors.
type graphParser struct {
	text   string
	masked []byte
	tokens []lexeme
	at     int // the current token
	err    error

	constructs map[int32]*construct // by the offset of their 0
	current    *construct
	// onGraphs are the offsets of the words PROPERTY GRAPH that have been masked as VIEW or TABLE.
	onGraphs []int
	// first is the offset of the first construct, or -1.
	first int
	// ended is the token after the last expression. expressionEnds maps the offset of each comma or parenthesis that
	// follows an expression in the masked text to that token, for error messages.
	ended          lexeme
	expressionEnds map[int]lexeme
}

// parseGraphs parses a query string that PostgreSQL's grammar has rejected with the error refusal. It returns that
// error again if SQL/PGQ cannot be the reason.
func parseGraphs(c *converter, refusal error) (*pg.ParseResult, error) {
	if pgerror.Code(refusal) != pgerror.Syntax || !mentionsGraph.MatchString(c.text) {
		return nil, refusal
	}
	p := &graphParser{
		text: c.text, masked: []byte(c.text), tokens: lexemes(c.text), first: -1,
		constructs: map[int32]*construct{}, expressionEnds: map[int]lexeme{},
	}
	p.statements(c.stored)
	if p.first < 0 {
		return nil, refusal
	}
	e, ok := errors.AsType[*pgerror.Error](refusal)
	if ok && p.err != nil && e.Position < characterAt(c.text, p.first) {
		return nil, refusal
	}
	if p.err != nil {
		return nil, p.err
	}
	c.graphs = p
	tree, err := parseTree(string(p.masked))
	if err != nil {
		return nil, p.unmaskError(syntaxError(string(p.masked), err))
	}
	return tree, nil
}

// unmaskError makes an error about the masked text refer to the original text.
func (p *graphParser) unmaskError(err error) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok || e.Position == 0 {
		return err
	}
	offset := 0
	for n := int32(1); n < e.Position && offset < len(p.masked); n++ {
		_, size := utf8.DecodeRune(p.masked[offset:])
		offset += size
	}
	if end, incomplete := p.expressionEnds[offset]; incomplete {
		return p.errorNear(end)
	}
	if offset < len(p.text) && p.masked[offset] != p.text[offset] {
		i := sort.Search(len(p.tokens), func(i int) bool { return p.tokens[i].end > offset })
		return p.errorNear(p.tokens[i])
	}
	e.Position = characterAt(p.text, offset)
	return e
}

// statements masks the constructs in all statements.
func (p *graphParser) statements(stored bool) {
	for start := 0; !p.atEnd(); {
		switch {
		case p.is(";") && p.peek(0).level == 0:
			p.at++
			start = p.at
		case p.is("PROPERTY", "GRAPH"):
			p.graphStatement(start, stored)
		default:
			p.skip()
		}
	}
}

// skip moves past a token that the grammar will parse, or masks the GRAPH_TABLE that begins there.
func (p *graphParser) skip() {
	name := 2
	for p.spelling(name+1) == "." && name < 6 {
		name += 2
	}
	if p.is("GRAPH_TABLE", "(") && p.spelling(name+1) == "MATCH" {
		p.graphTable()
	} else {
		p.at++
	}
}

func (p *graphParser) peek(ahead int) lexeme {
	if p.err != nil {
		return p.tokens[len(p.tokens)-1]
	}
	return p.tokens[min(p.at+ahead, len(p.tokens)-1)]
}

func (p *graphParser) atEnd() bool { return p.peek(0).kind == tokenEnd }

func (p *graphParser) position() parser.Position { return parser.Position(p.peek(0).begin) }

// spelling returns the text of a token, in upper case if it is a word.
func (p *graphParser) spelling(ahead int) string {
	t := p.peek(ahead)
	return cmp.Or(t.word, p.text[t.begin:t.end])
}

// is reports whether the given tokens come next.
func (p *graphParser) is(tokens ...string) bool {
	for i, t := range tokens {
		if p.spelling(i) != t {
			return false
		}
	}
	return true
}

// accept blanks and skips the given tokens if they come next.
func (p *graphParser) accept(tokens ...string) bool {
	if !p.is(tokens...) {
		return false
	}
	for range tokens {
		p.take()
	}
	return true
}

func (p *graphParser) expect(tokens ...string) {
	for _, t := range tokens {
		if !p.accept(t) {
			p.fail(p.errorNear(p.peek(0)))
		}
	}
}

// take blanks the current token and returns its original text.
func (p *graphParser) take() string {
	t := p.peek(0)
	for i := t.begin; i < t.end; i++ {
		p.masked[i] = ' '
	}
	p.at++
	return p.text[t.begin:t.end]
}

func (p *graphParser) fail(err error) { p.err = cmp.Or(p.err, err) }

func (p *graphParser) errorNear(t lexeme) *pgerror.Error {
	near := "end of input"
	if t.kind != tokenEnd {
		near = `or near "` + p.text[t.begin:t.end] + `"`
	}
	return pgerror.New(pgerror.Syntax, "syntax error at "+near).WithPosition(characterAt(p.text, t.begin))
}

// refuse fails with 0A000 at the current token.
func (p *graphParser) refuse(feature, hint string) {
	e := pgerror.Unsupported(feature).WithPosition(characterAt(p.text, p.peek(0).begin))
	if hint != "" {
		e = e.WithHint("%s", hint)
	}
	p.fail(e)
}

// isName reports whether a token is a word or a quoted identifier.
func (p *graphParser) isName(ahead int) bool {
	t := p.peek(ahead)
	own := p.text[t.begin:t.end]
	if strings.HasPrefix(own, `"`) {
		return len(own) > 2 && strings.Count(own, `"`)%2 == 0
	}
	return t.word != "" && own[0] != '$' && !strings.ContainsAny(own, `'"`)
}

func (p *graphParser) name() string {
	if t := p.peek(0); strings.HasPrefix(strings.ToUpper(p.text[t.begin:t.end]), `U&"`) {
		p.refuse("a name with Unicode escapes in SQL/PGQ", "")
	}
	if !p.isName(0) {
		p.fail(p.errorNear(p.peek(0)))
		return ""
	}
	own := p.take()
	if own[0] == '"' {
		return types.TruncateName(strings.ReplaceAll(own[1:len(own)-1], `""`, `"`))
	}
	return types.TruncateName(strings.Map(lowerASCII, own))
}

func (p *graphParser) tableName() parser.TableName {
	t := parser.TableName{Position: p.position(), Name: p.name()}
	for t.Database == "" && p.accept(".") {
		t.Database, t.Schema, t.Name = t.Schema, t.Name, p.name()
	}
	return t
}

// list parses items that are separated by commas and enclosed in parentheses.
func (p *graphParser) list(item func()) {
	p.expect("(")
	for more := true; more; more = p.accept(",") {
		item()
	}
	p.expect(")")
}

// begin starts a construct by replacing the current token with mask, which must end with the 0.
func (p *graphParser) begin(node any, mask string) {
	offset := p.peek(0).begin
	p.take()
	copy(p.masked[offset:], mask)
	p.current = &construct{node: node}
	p.constructs[int32(offset+len(mask)-1)] = p.current
	if p.first < 0 {
		p.first = offset
	}
}

// punctuate masks the previous token as a comma or a parenthesis of the current construct's list.
func (p *graphParser) punctuate(mark byte) {
	if p.err != nil {
		return
	}
	offset := p.tokens[p.at-1].begin
	p.masked[offset] = mark
	if len(p.current.slots) > 0 {
		p.expressionEnds[offset] = p.ended
	}
}

// expression leaves an expression to the grammar, and arranges for the result to be stored in slot.
func (p *graphParser) expression(slot *parser.Expression) {
	p.punctuate(',')
	own, begin, level := p.current, p.at, p.peek(0).level
	if p.is(")") || p.is("]") {
		level++
	}
	for !p.atEnd() && p.peek(0).level >= level {
		isKeyword := p.text[p.tokens[p.at-1].begin] != '.'
		beginsClause := isKeyword && (p.is("AS") || p.is("COLUMNS", "(") || p.is("ONE", "ROW"))
		endsExpression := p.peek(0).level == level && (p.is(",") || beginsClause)
		if p.is(";") || endsExpression {
			break
		}
		for _, predicate := range []string{"SOURCE", "DESTINATION", "LABELED", "DIRECTED"} {
			if p.is("IS", predicate) || p.is("IS", "NOT", predicate) {
				p.refuse("the predicate IS "+predicate, "")
			}
		}
		p.skip()
	}
	if p.at == begin {
		p.fail(p.errorNear(p.peek(0)))
	}
	p.current, p.ended = own, p.peek(0)
	own.slots = append(own.slots, slot)
}

// targets parses (expression [AS name], …).
func (p *graphParser) targets() (list []*parser.Target) {
	p.list(func() {
		t := &parser.Target{Position: p.position()}
		if p.expression(&t.Expression); p.accept("AS") {
			t.Alias = p.name()
		}
		list, p.current.targets = append(list, t), append(p.current.targets, t)
	})
	return list
}

// construct returns the construct that has been masked as s, with its expressions, or nil if s is an ordinary query.
func (c *converter) construct(s *pg.SelectStmt) any {
	if c.graphs == nil || len(s.GetValuesLists()) == 0 {
		return nil
	}
	items := s.ValuesLists[0].GetList().GetItems()
	zero := items[0].GetAConst()
	if zero == nil || c.graphs.constructs[zero.Location] == nil {
		return nil
	}
	k := c.graphs.constructs[zero.Location]
	if len(items) != len(k.slots)+1 || s.WithClause != nil || s.SortClause != nil || s.LimitCount != nil ||
		s.LimitOffset != nil || s.LockingClause != nil {
		c.syntaxError(zero.Location, "GRAPH_TABLE is allowed only as an item of FROM")
		return k.node
	}
	for i, slot := range k.slots {
		*slot = c.expression(items[i+1])
	}
	for _, t := range k.targets {
		if column, ok := t.Expression.(*parser.ColumnReference); ok && !column.Star {
			t.Alias = cmp.Or(t.Alias, last(column.Names))
		}
	}
	return k.node
}

// graphQuery returns a construct that was found in the place of a query.
func (c *converter) graphQuery(node any) parser.Query {
	if t, ok := node.(*parser.GraphTable); ok {
		c.syntaxError(int32(t.Position), "GRAPH_TABLE is allowed only as an item of FROM")
	}
	q, _ := node.(parser.Query)
	return q
}

// applyToGraphs corrects the kind of object in a statement in which PROPERTY GRAPH has been masked.
func (c *converter) applyToGraphs(statement parser.Node) {
	const graph = parser.ObjectGraph
	var objects []parser.ObjectName
	switch s := statement.(type) {
	case *parser.Drop:
		s.Kind, objects = graph, s.Objects
	case *parser.Grant:
		s.Kind, objects = graph, s.Objects
	case *parser.Rename:
		s.Kind, s.Altered = graph, graph
		if s.Part != "" {
			c.unsupported("this statement on a property graph", -1)
		}
	case *parser.SetSchema:
		s.Kind = graph
	case *parser.AlterTable:
		s.Kind = graph
	case *parser.Comment:
		s.Kind = graph
	default:
		c.unsupported("this statement on a property graph", -1)
	}
	for i := range objects {
		objects[i].Kind = graph
	}
}

// isOnGraph reports whether the words PROPERTY GRAPH have been masked as VIEW or TABLE between two offsets.
func (c *converter) isOnGraph(begin, end int) bool {
	if c.graphs == nil {
		return false
	}
	i, _ := slices.BinarySearch(c.graphs.onGraphs, begin)
	return i < len(c.graphs.onGraphs) && c.graphs.onGraphs[i] < end
}
