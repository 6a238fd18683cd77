package sql

import (
	"context"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Clients of the simple protocol send the same statements again and again with
// other values in them. Such texts have one shape, and what was found out of one of
// them serves all:
//
//	UPDATE t SET v = v + 3 WHERE k = 17 ─┐
//	UPDATE t SET v = v + 4 WHERE k = 18 ─┴─ UPDATE t SET v = v + ␀i WHERE k = ␀i → tree, plan, operators
//
// A plan doesn't know the values of open literals, so it holds for all of them.
// Literals that a plan may depend on are fixed: they belong to the key.

// maxCachedText is the length in bytes of the longest text whose tree and plan are shared.
const maxCachedText = parser.SmallText

// textCache holds syntax trees by their text, or by their shape.
type textCache struct {
	statements  cache[string, *textEntry]
	expressions cache[string, parser.Expression]
}

// cachedTreeBytes estimates the memory of a text with its tree. It need not be exact, so it serves both dialects.
func cachedTreeBytes(text string) int64 { return statementBytes + 40*int64(len(text)) }

// textEntry is what is known of a text, or of all texts of a shape. It is
// immutable.
type textEntry struct {
	key string
	// fixed are the literals whose texts belong to the key, after their shape. The
	// entry of the shape alone has no list, and leads there.
	fixed []int
	list  []parser.Statement
	// open are the constants whose values are those of the text that runs, each with
	// its place in sources.
	open    map[*parser.Constant]int
	sources []literalSource
}

// literalSource is a literal of a text, with the sign that the constant has.
type literalSource struct {
	index    int
	negative bool
}

// frontEnd reads a text in some dialect.
type frontEnd func(text string) ([]parser.Statement, error)

// parse returns a text's statements; mark is that of its dialect.
func (c *textCache) parse(mark, text string, parse frontEnd) ([]parser.Statement, error) {
	if len(text) > maxCachedText {
		return parse(text)
	}
	if e := c.statements.get(mark + text); e != nil {
		return e.list, nil
	}
	list, err := parse(text)
	if err != nil {
		return nil, err
	}
	key := mark + text
	c.statements.put(key, &textEntry{key: key, list: list}, cachedTreeBytes(text))
	return list, nil
}

// shaped returns what is known of texts like this one; again: one was asked for
// before.
func (c *textCache) shaped(text string, l *postgres.Literals, parse frontEnd) (e *textEntry, again bool, err error) {
	shape := string(l.Shape)
	if e = c.statements.get(shape); e != nil && e.list == nil {
		e = c.statements.get(string(appendFixed(l.Shape, text, l, e.fixed)))
	}
	if e != nil {
		return e, true, nil
	}
	list, err := parse(text)
	if err != nil {
		return nil, false, err
	}
	e = &textEntry{key: shape, list: list}
	e.findOpen(text, l)
	if len(e.fixed) == 0 {
		c.statements.put(e.key, e, cachedTreeBytes(text))
		return e, false, nil
	}
	e.key = string(appendFixed(l.Shape, text, l, e.fixed))
	c.statements.put(shape, &textEntry{key: shape, fixed: e.fixed}, int64(len(shape)+8*len(e.fixed)))
	c.statements.put(e.key, e, cachedTreeBytes(text))
	return e, false, nil
}

// findOpen finds out which of the text's literals are open and which are fixed.
func (e *textEntry) findOpen(text string, l *postgres.Literals) {
	isOpen := make([]bool, len(l.List))
	// With several statements places in the later ones would depend on the literals.
	if len(e.list) == 1 {
		for _, k := range bind.ParameterizableConstants(e.list[0].AST) {
			index, negative := l.Find(text, k)
			if index < 0 || isOpen[index] {
				continue
			}
			if e.open == nil {
				e.open = make(map[*parser.Constant]int)
			}
			isOpen[index] = true
			e.open[k] = len(e.sources)
			e.sources = append(e.sources, literalSource{index, negative})
		}
	}
	for i, open := range isOpen {
		if !open {
			e.fixed = append(e.fixed, i)
		}
	}
}

// appendFixed makes the key of texts that also have certain literals in common.
func appendFixed(key []byte, text string, l *postgres.Literals, fixed []int) []byte {
	for _, i := range fixed {
		key = append(append(key, 0, 0), text[l.List[i].Begin:l.List[i].End]...)
	}
	return key
}

// parseExpression parses an expression, as the catalog stores defaults and checks.
func (s *Session) parseExpression(text string) (parser.Expression, error) {
	expressions := &s.server.texts.expressions
	e := expressions.get(text)
	if e != nil {
		return e, nil
	}
	list, err := postgres.StoredGrammar.ParseWithin(s.types.Ctx, s.memory, "SELECT "+text)
	if err != nil {
		return nil, err
	}
	if len(list) == 1 {
		if q, ok := list[0].AST.(*parser.Select); ok && len(q.Targets) == 1 {
			e = q.Targets[0].Expression
		}
	}
	if e == nil {
		return nil, pgerror.Newf(pgerror.Syntax, "\"%s\" is not an expression", text)
	}
	expressions.put(text, e, postgres.StoredGrammar.TreeBytes(text))
	return e, nil
}

// maxSessionTexts bounds the texts that a session keeps statements of.
const maxSessionTexts = 256

// maxKeptStatements bounds the statements of a text whose plans a session keeps.
const maxKeptStatements = 16

// sessionText is what a session keeps of a text, or of all texts of a shape.
type sessionText struct {
	fixed []int // as in textEntry
	list  []*prepared
}

// statementsOf returns the statements of a simple query. For a text whose like came
// before they are those of that time, with their plans.
func (s *Session) statementsOf(text string) ([]*prepared, error) {
	if len(text) > maxCachedText {
		list, err := s.parse(text)
		return s.preparedOf(text, list, nil), err
	}
	l := &s.literals
	s.scan(text)
	known, ok := s.texts[string(l.Shape)]
	if ok && known.list == nil {
		s.textKey = appendFixed(append(s.textKey[:0], l.Shape...), text, l, known.fixed)
		known, ok = s.texts[string(s.textKey)]
	}
	if ok && !slices.ContainsFunc(known.list, func(p *prepared) bool { return p.busy }) {
		return known.list, nil
	}
	e, again, err := s.server.texts.shaped(text, l, s.parse)
	if err != nil {
		return nil, err
	}
	if !again {
		return s.preparedOf(text, e.list, nil), nil
	}
	list := s.preparedOf(text, e.list, e)
	if len(s.texts) >= maxSessionTexts {
		clear(s.texts)
	}
	if len(e.fixed) > 0 {
		s.texts[string(l.Shape)] = sessionText{fixed: e.fixed}
	}
	s.texts[e.key] = sessionText{list: list}
	s.idleBytes += cachedTreeBytes(text)
	for _, p := range list {
		p.kept = len(list) <= maxKeptStatements
	}
	return list, nil
}

// preparedOf makes statements of a text ready to be prepared.
func (s *Session) preparedOf(text string, statements []parser.Statement, e *textEntry) []*prepared {
	list := make([]*prepared, 0, len(statements))
	for _, st := range statements {
		if st.AST == nil {
			continue
		}
		p := &prepared{text: text, statement: st, dialect: s.dialect()}
		if e != nil && e.open != nil {
			p.open = e
		}
		list = append(list, p)
	}
	return list
}

// planPortal makes sure that a portal has a plan, and gives it the values of its
// text's open literals.
func (s *Session) planPortal(ctx context.Context, p *portal) error {
	shape := p.prepared.open
	err := s.currentPlan(ctx, p.prepared)
	if shape == nil || err != nil && !isAboutText(err) {
		return err
	}
	if err == nil && !p.prepared.cached.literal && s.readLiterals(p) == nil && s.checkConstants(ctx, p) == nil {
		return nil
	}
	// What is wrong with this text is said in its own words, and with its own places.
	list, wrong := s.parse(s.query)
	if wrong != nil {
		return wrong
	}
	p.prepared, p.parameters = s.preparedOf(s.query, list, nil)[0], p.parameters[:0]
	if wrong = s.currentPlan(ctx, p.prepared); wrong == nil && err != nil {
		// The text that the shape is known by is a bad one.
		s.server.texts.statements.forget(shape.key, shape)
		delete(s.texts, shape.key)
	}
	return wrong
}

// isAboutText reports whether an error of planning may be one of the statement's
// words: not of waiting for locks, nor of the layers below.
func isAboutText(err error) bool {
	switch pgerror.Code(err)[:2] {
	case "40", "55", "57", "XX":
		return false
	}
	return true
}

// readLiterals makes the portal's parameters of the text's open literals.
func (s *Session) readLiterals(p *portal) error {
	open := p.prepared.cached.plan.AutoParameters
	p.parameters = p.parameters[:0]
	for i := range open {
		d, err := s.literal(p.prepared.open.sources[open[i].Number])
		if err != nil {
			return err
		}
		if d, err = open[i].Value(&s.types, d); err != nil {
			return err
		}
		p.parameters = append(p.parameters, d)
	}
	return nil
}

// checkConstants works out what the text says of constants alone.
func (s *Session) checkConstants(ctx context.Context, p *portal) error {
	constants := p.prepared.cached.plan.ConstantExpressions
	if len(constants) == 0 {
		return nil
	}
	env := &exec.Env{Parameters: p.parameters}
	s.fillEnv(env)
	e, err := exec.NewEvaluator(ctx, env, nil, nil, constants)
	if err == nil {
		_, err = e.Row(nil)
	}
	return err
}

// literal returns the number or the string of a literal of the text that runs.
func (s *Session) literal(from literalSource) (types.Datum, error) {
	l := s.literals.List[from.index]
	text := l.Text(s.query)
	switch l.Kind {
	case postgres.IntegerLiteral, postgres.BigintLiteral:
		n, err := strconv.ParseInt(text, 10, 64)
		if from.negative {
			n = -n
		}
		return types.Int(n), err
	case postgres.DecimalLiteral:
		if from.negative {
			text = "-" + text
		}
		return types.Parse(&s.types, types.Numeric, text)
	}
	return types.String(text), nil
}
