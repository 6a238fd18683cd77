package sql

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
)

// The statement cache and auto-parameterization.
//
// Clients of the simple protocol send the same statements repeatedly with different literals. Such queries have the
// same fingerprint, and share one syntax tree, plan and set of operators:
//
//	UPDATE t SET v = v + 3 WHERE k = 17 ─┐
//	UPDATE t SET v = v + 4 WHERE k = 18 ─┴─ UPDATE t SET v = v + ␀i WHERE k = ␀i → tree, plan, operators
//
// A literal is either open or fixed. An open literal becomes a parameter, so the plan is valid for all its values. A
// literal on which binding or planning may depend is fixed, which means that it is part of the cache key.

// maxCachedText is the length in bytes of the longest query string whose syntax tree and plan are cached.
const maxCachedText = parser.SmallText

// statementCache holds the syntax trees of a node, keyed by query string or by fingerprint.
type statementCache struct {
	statements  cache[string, *statementEntry]
	expressions cache[string, parser.Expression]
}

// cachedTreeBytes estimates the memory of a query string with its syntax tree. It need not be exact, so it serves both
// dialects.
func cachedTreeBytes(text string) int64 { return statementBytes + 40*int64(len(text)) }

// statementEntry is the cached result of parsing a query string, or all query strings with one fingerprint. It is
// immutable.
type statementEntry struct {
	key string
	// fixed holds the indexes of the literals that are not auto-parameterized, and whose text is therefore appended to
	// the fingerprint in the cache key. If there are any, a lookup takes two steps: the entry under the bare
	// fingerprint has no list and only supplies these indexes, and the entry under the full key has the statements.
	fixed []int
	list  []parser.Statement
	// parameterized maps each auto-parameterized constant in the tree to its index in sources.
	parameterized map[*parser.Constant]int
	sources       []literalSource
}

// literalSource identifies a literal of a query string. negative is set if the parser folded a minus sign into the
// constant.
type literalSource struct {
	index    int
	negative bool
}

// parseFunc parses a query string in some dialect.
type parseFunc func(text string) ([]parser.Statement, error)

// parse returns the statements of a query string, which it caches by its exact text. prefix is the key prefix of its
// dialect.
func (c *statementCache) parse(prefix, text string, parse parseFunc) ([]parser.Statement, error) {
	if len(text) > maxCachedText {
		return parse(text)
	}
	if e := c.statements.get(prefix + text); e != nil {
		return e.list, nil
	}
	text = strings.Clone(text) // Dynamic SQL can be part of a larger value.
	list, err := parse(text)
	if err != nil {
		return nil, err
	}
	key := prefix + text
	c.statements.put(key, &statementEntry{key: key, list: list}, cachedTreeBytes(text))
	return list, nil
}

// lookupFingerprint returns the cache entry for a query string, and parses the string to create the entry if necessary.
// The key is the string's fingerprint followed by the text of the literals that are not auto-parameterized. The result
// again is true if the entry already existed.
func (c *statementCache) lookupFingerprint(
	text string, l *postgres.Literals, parse parseFunc,
) (e *statementEntry, again bool, err error) {
	shape := string(l.Fingerprint)
	if e = c.statements.get(shape); e != nil && e.list == nil {
		e = c.statements.get(string(appendFixed(l.Fingerprint, text, l, e.fixed)))
	}
	if e != nil {
		return e, true, nil
	}
	list, err := parse(text)
	if err != nil {
		return nil, false, err
	}
	e = &statementEntry{key: shape, list: list}
	e.classifyLiterals(text, l)
	if len(e.fixed) == 0 {
		c.statements.put(e.key, e, cachedTreeBytes(text))
		return e, false, nil
	}
	e.key = string(appendFixed(l.Fingerprint, text, l, e.fixed))
	c.statements.put(shape, &statementEntry{key: shape, fixed: e.fixed}, int64(len(shape)+8*len(e.fixed)))
	c.statements.put(e.key, e, cachedTreeBytes(text))
	return e, false, nil
}

// classifyLiterals decides which literals of a query string become parameters, and records them in e.parameterized and
// e.sources. It records the others, which become part of the cache key, in e.fixed.
func (e *statementEntry) classifyLiterals(text string, l *postgres.Literals) {
	isOpen := make([]bool, len(l.List))
	// A query string with several statements is not auto-parameterized, because the error positions in its later
	// statements depend on the lengths of the earlier literals.
	if len(e.list) == 1 {
		for _, k := range bind.ParameterizableConstants(e.list[0].AST) {
			index, negative := l.Find(text, k)
			if index < 0 || isOpen[index] {
				continue
			}
			if e.parameterized == nil {
				e.parameterized = make(map[*parser.Constant]int)
			}
			isOpen[index] = true
			e.parameterized[k] = len(e.sources)
			e.sources = append(e.sources, literalSource{index, negative})
		}
	}
	for i, open := range isOpen {
		if !open {
			e.fixed = append(e.fixed, i)
		}
	}
}

// appendFixed appends to a cache key the text of the literals that are not auto-parameterized. The parameter fixed
// holds their indexes in l.
func appendFixed(key []byte, text string, l *postgres.Literals, fixed []int) []byte {
	for _, i := range fixed {
		key = append(append(key, 0, 0), text[l.List[i].Begin:l.List[i].End]...)
	}
	return key
}

// parseExpression parses an expression that the catalog stores as text, such as a default or a check constraint.
func (sp *sessionPlanner) parseExpression(text string) (parser.Expression, error) {
	s := sp.session
	expressions := &s.server.parsed.expressions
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

// maxCachedQueries limits the number of simple queries for which a session caches statements.
const maxCachedQueries = 256

// maxKeptStatements is the largest number of statements in a query string for which a session caches plans.
const maxKeptStatements = 16

// cachedQuery holds a session's statements for all simple queries with one cache key.
type cachedQuery struct {
	fixed []int // as in statementEntry
	list  []*prepared
}

// simpleStatements returns the statements of a simple query. If the session has cached a query with the same key, they
// already have plans and operators. A query is cached in the session once the node has seen its key twice.
func (ps *preparedStatements) simpleStatements(text string) ([]*prepared, error) {
	s := ps.session
	if len(text) > maxCachedText || s.settings.current.DiscardCaches {
		list, err := s.parse(text)
		return ps.newPrepared(text, list, nil), err
	}
	l := &s.frame.literals
	s.scan(text)
	if list, ok := ps.findSimple(text, l); ok {
		return list, nil
	}
	e, again, err := s.server.parsed.lookupFingerprint(text, l, s.parse)
	if err != nil {
		return nil, err
	}
	if !again {
		return ps.newPrepared(text, e.list, nil), nil
	}
	list := ps.newPrepared(text, e.list, e)
	ps.addSimple(text, l, e, list)
	return list, nil
}

// newPrepared wraps parsed statements for execution. e is their cache entry if they may be auto-parameterized, or nil.
func (ps *preparedStatements) newPrepared(text string, statements []parser.Statement, e *statementEntry) []*prepared {
	list := make([]*prepared, 0, len(statements))
	for _, st := range statements {
		if st.AST == nil {
			continue
		}
		p := &prepared{text: text, statement: st, syntax: ps.session.dialect.syntax()}
		if e != nil && e.parameterized != nil {
			p.template = e
		}
		list = append(list, p)
	}
	return list
}

// planPortal ensures that a portal's statement has a plan. For an auto-parameterized statement it also sets the
// portal's parameters from the literals of the running query.
func (sp *sessionPlanner) planPortal(ctx context.Context, p *portal) error {
	s := sp.session
	shape := p.prepared.template
	err := sp.ensurePlan(ctx, p.prepared)
	if shape == nil || err != nil && !isStatementError(err) {
		return err
	}
	if err == nil && !p.prepared.cached.needsLiterals && s.frame.readLiterals(&s.types, p) == nil &&
		sp.checkConstants(ctx, p) == nil {
		return nil
	}
	// The shared auto-parameterized plan failed, or it does not suit these literals. Parse and plan the query's own
	// text instead, so that the plan fits its literals and any error has the right wording and position.
	list, wrong := s.parse(s.frame.query)
	if wrong != nil {
		return wrong
	}
	p.prepared, p.parameters = s.prepared.newPrepared(s.frame.query, list, nil)[0], p.parameters[:0]
	if wrong = sp.ensurePlan(ctx, p.prepared); wrong == nil && err != nil {
		// This query is valid, so the planning error came from the literals of the earlier query whose syntax tree is
		// in the cache entry. Evict that entry.
		s.server.parsed.statements.forget(shape.key, shape)
		delete(s.prepared.simple, shape.key)
	}
	return wrong
}

// isStatementError reports whether a planning error may be caused by the statement's text, as opposed to a lock wait,
// cancellation or a lower layer.
func isStatementError(err error) bool {
	switch pgerror.Code(err)[:2] {
	case "40", "55", "57", "XX":
		return false
	}
	return true
}

// checkConstants evaluates the expressions that consist only of auto-parameterized literals and other constants, such
// as 1 / 0. Constant folding would have raised their errors during planning if the literals had not been replaced by
// parameters.
func (sp *sessionPlanner) checkConstants(ctx context.Context, p *portal) error {
	constants := p.prepared.cached.plan.ConstantExpressions
	if len(constants) == 0 {
		return nil
	}
	env := &exec.Env{Parameters: p.parameters}
	sp.session.fillEnv(env)
	e, err := exec.NewEvaluator(ctx, env, nil, nil, constants)
	if err == nil {
		_, err = e.Row(nil)
	}
	return err
}
